//! The loopback port to which the browser brings the authorization response (RFC 8252 §7.3).
//!
//! Every program on the machine and every web page can reach it, so only a request with the right `state` has an effect.

use quorate_app::state::cli_client::CALLBACK_PATH;
use quorate_crypto::secrets;
use std::{
    collections::{BTreeMap, VecDeque},
    io::{self, ErrorKind, Read, Write},
    net::{Ipv4Addr, TcpListener, TcpStream},
    thread,
    time::{Duration, Instant},
};
use url::form_urlencoded;

/// Longest time that a login may take.
const TIMEOUT: Duration = Duration::from_secs(600);

const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// Most open connections. Browsers open some in advance, and may never use them.
const MAX_CONNECTIONS: usize = 32;

/// Longest request, bytes. It has the cookies of all other ports of this address.
const MAX_REQUEST_BYTES: usize = 64 << 10;

/// An authorization response.
pub(super) struct Response {
    /// The authorization code, if the user has allowed the request.
    pub code: Option<String>,
    /// The parameter `iss`.
    pub issuer: Option<String>,
    /// The reason, if there is no code.
    pub error: String,
}

impl Response {
    /// Reads an HTTP request; `None` unless it answers the authorization request with this `state`.
    fn parse(request: &[u8], state: &str) -> Option<Self> {
        let request = String::from_utf8_lossy(request);
        let (target, _) = request.strip_prefix("GET ")?.split_once(' ')?;
        let query = target.strip_prefix(CALLBACK_PATH)?.strip_prefix('?')?;

        let mut parameters: BTreeMap<String, String> = form_urlencoded::parse(query.as_bytes()).into_owned().collect();
        if !secrets::equal(parameters.get("state")?.as_bytes(), state.as_bytes()) {
            return None;
        }

        let error = parameters.remove("error_description").or_else(|| parameters.remove("error"));
        Some(Self {
            code: parameters.remove("code"),
            issuer: parameters.remove("iss"),
            error: error.unwrap_or_else(|| "the response has no code".to_owned()),
        })
    }
}

/// A connection, with the part of its request that has arrived.
struct Connection {
    stream: TcpStream,
    request: Vec<u8>,
}

impl Connection {
    /// Reads what has arrived. Returns whether more of the request is to come.
    fn receive(&mut self) -> bool {
        let room = MAX_REQUEST_BYTES.saturating_sub(self.request.len());
        let read = (&self.stream).take(room as u64).read_to_end(&mut self.request);

        let is_open = read.is_err_and(|error| error.kind() == ErrorKind::WouldBlock);
        is_open && !self.request.windows(4).any(|bytes| bytes == b"\r\n\r\n")
    }

    fn respond(mut self, status: &str, text: &str) {
        let response = format!(
            "HTTP/1.1 {status}\r\nContent-Type: text/plain; charset=utf-8\r\nContent-Length: {}\r\n\
             Cache-Control: no-store\r\nConnection: close\r\n\r\n{text}",
            text.len()
        );

        // The login does not depend on this page.
        drop(self.stream.write_all(response.as_bytes()));
    }
}

/// The open port.
pub(super) struct Listener {
    socket: TcpListener,
    redirect_uri: String,
}

impl Listener {
    /// Opens a port; a free one for 0.
    pub(super) fn bind(port: u16) -> io::Result<Self> {
        let socket = TcpListener::bind((Ipv4Addr::LOCALHOST, port)).map_err(|error| {
            io::Error::other(format!("cannot listen on 127.0.0.1:{port}: {error}; use another --port, or --device"))
        })?;
        socket.set_nonblocking(true)?;

        let redirect_uri = format!("http://{}{CALLBACK_PATH}", socket.local_addr()?);
        Ok(Self { socket, redirect_uri })
    }

    /// Returns the URI that leads to the port.
    pub(super) fn redirect_uri(&self) -> &str {
        &self.redirect_uri
    }

    /// Waits for the response to the authorization request with this `state`.
    pub(super) fn wait(&self, state: &str) -> io::Result<Response> {
        let deadline = Instant::now() + TIMEOUT;
        let mut open = VecDeque::new();

        while Instant::now() < deadline {
            if let Ok((stream, _)) = self.socket.accept() {
                stream.set_nonblocking(true)?;
                open.push_front(Connection { stream, request: Vec::new() });
                open.truncate(MAX_CONNECTIONS);
            }

            for mut connection in std::mem::take(&mut open) {
                if connection.receive() {
                    open.push_back(connection);
                } else if let Some(response) = Response::parse(&connection.request, state) {
                    connection
                        .respond("200 OK", "You can close this page. The terminal shows the result of the login.");
                    return Ok(response);
                } else {
                    connection.respond("404 Not Found", "This request does not belong to the running `quorate login`.");
                }
            }
            thread::sleep(POLL_INTERVAL);
        }

        Err(io::Error::other(
            "no browser has completed the login: run `quorate login` again. If the browser is on another machine, use \
             --device, or forward the port of --port",
        ))
    }
}
