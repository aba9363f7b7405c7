//! Connection of an administration command to a server: URL checks, TLS options and limits.

use super::options::variable;
use hyper::{Request, body::Bytes, header::CONTENT_LENGTH};
use quorate_base::text::{percent, uri::is_loopback};
use quorate_crest::error::{CAUSE_HEADER, Cause, FIELD_HEADER};
use quorate_outbound::{
    tls::{certificates, private_key, roots},
    web_client::{
        Options,
        blocking::{BlockingClient, Limits},
        proxy::Proxy,
        tls_builder,
    },
};
use rustls::RootCertStore;
use serde::{Deserialize, Serialize};
use std::{io, path::PathBuf, time::Duration};
use url::Url;

/// Timeout for connecting, and for a server that sends nothing.
const TIMEOUT: Duration = Duration::from_secs(30);

const LIMITS: Limits = Limits { max_body: 64 << 20, read_timeout: TIMEOUT, total_timeout: Duration::from_secs(3600) };

/// TLS options of a command.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct TlsOptions {
    /// PEM file with CAs to trust instead of the system's.
    pub ca: Option<PathBuf>,
    /// PEM files of a client certificate and its key.
    pub identity: Option<(PathBuf, PathBuf)>,
    /// Whether plain HTTP to other machines is allowed.
    pub plaintext: bool,
}

/// HTTP response.
#[derive(Debug)]
pub struct Response {
    /// HTTP status.
    pub status: u16,
    /// Body.
    pub body: Vec<u8>,
    /// Warnings of the server about a successful request.
    pub warnings: Vec<String>,
    /// What the headers say about an error.
    pub fault: Fault,
}

/// The cause of an error, and the field that it is about.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Fault {
    /// The cause.
    pub cause: Option<Cause>,
    /// The path of the field.
    pub field: Option<String>,
}

impl Fault {
    /// Reads them from a response. `header` returns the value for a name.
    pub fn in_headers<'h>(header: impl Fn(&'static str) -> Option<&'h [u8]>) -> Self {
        let cause = header(CAUSE_HEADER).and_then(|name| Cause::parse(str::from_utf8(name).ok()?));

        Self { cause, field: header(FIELD_HEADER).and_then(percent::decode) }
    }
}

/// Client for one server.
pub struct Remote {
    client: BlockingClient,
    /// Scheme, host and port.
    origin: String,
}

impl Remote {
    /// Creates a client for the server at `url`. Sends nothing yet.
    ///
    /// # Errors
    /// For an invalid URL, unusable files, or plain HTTP to another machine without permission.
    pub fn new(url: &str, tls: &TlsOptions) -> io::Result<Self> {
        let url = parse(url)?;
        let options = match url.scheme() {
            "https" => https_options(tls)?,
            _ if tls.plaintext || is_loopback(url.as_str()) => Options::trusting(RootCertStore::empty()),
            _ => {
                return Err(io::Error::other(
                    "plain HTTP to another machine would expose the administrator's password: use https, or --plaintext",
                ));
            }
        };
        let proxy = if is_loopback(url.as_str()) { Proxy::default() } else { proxy() };
        let options = Options { proxy, connect_timeout: TIMEOUT, title_case_headers: true, ..options };
        Ok(Self { client: BlockingClient::new(options, LIMITS)?, origin: url.origin().ascii_serialization() })
    }

    /// Sends a request for `target`, a path with its query, and waits for the response.
    ///
    /// # Errors
    /// If the request is invalid or there is no response.
    pub fn send(&self, method: &str, target: &str, headers: &[(&str, &str)], body: &[u8]) -> io::Result<Response> {
        let mut request = Request::builder().method(method).uri(format!("{}{target}", self.origin));
        for (name, value) in headers {
            request = request.header(*name, *value);
        }
        let request = request.header(CONTENT_LENGTH, body.len()).body(Bytes::copy_from_slice(body).into());
        let request = request.map_err(|error| io::Error::other(format!("invalid request: {error}")))?;
        let (head, body) = self.client.send(request).map_err(io::Error::other)?.into_parts();
        let warnings = head.headers.get_all("warning").into_iter();
        let warnings = warnings.filter_map(|value| warning(str::from_utf8(value.as_bytes()).ok()?));
        Ok(Response {
            status: head.status.as_u16(),
            body: body.into(),
            warnings: warnings.map(str::to_owned).collect(),
            fault: Fault::in_headers(|name| Some(head.headers.get(name)?.as_bytes())),
        })
    }
}

/// Returns the text of a `Warning` header in which the server comments on written data.
pub fn warning(value: &str) -> Option<&str> {
    value.strip_prefix("299 Quorate \"")?.strip_suffix('"')
}

fn parse(text: &str) -> io::Result<Url> {
    let url = Url::parse(text).ok().filter(|url| matches!(url.scheme(), "http" | "https"));
    let url = url.ok_or_else(|| {
        io::Error::other(
            "--url must be http://HOST[:PORT] or https://HOST[:PORT], with the context path unless that is /am",
        )
    })?;
    if !url.username().is_empty() || url.password().is_some() {
        return Err(io::Error::other(
            "credentials in --url are visible in the process list: use --user and --password-file",
        ));
    }
    Ok(url)
}

/// Returns the forward proxy that the usual variables name.
fn proxy() -> Proxy {
    let first = |names: &[&str]| names.iter().find_map(|name| variable(name)).unwrap_or_default();
    let https = first(&["HTTPS_PROXY", "https_proxy", "ALL_PROXY", "all_proxy"]);
    let http = first(&["HTTP_PROXY", "http_proxy", "ALL_PROXY", "all_proxy"]);
    Proxy::new(&https, &http, &first(&["NO_PROXY", "no_proxy"]), true)
}

fn https_options(tls: &TlsOptions) -> io::Result<Options> {
    let mut trusted = RootCertStore::empty();
    match &tls.ca {
        Some(file) => roots::add_file(&mut trusted, file)?,
        None => {
            trusted = roots::system().map_err(|error| io::Error::other(format!("{error}; or pass a CA with --ca")))?;
        }
    }
    let Some((certificate, key)) = &tls.identity else { return Ok(Options::trusting(trusted)) };
    let tls = tls_builder(trusted).with_client_auth_cert(certificates(certificate)?, private_key(key)?);
    Ok(Options { tls: tls.map_err(io::Error::other)?, ..Options::trusting(RootCertStore::empty()) })
}

#[cfg(test)]
mod tests {
    use super::*;
    use quorate_outbound::web_client::testing::scripted_server;

    #[test]
    fn warnings_about_written_data_are_parsed() {
        assert_eq!(warning("299 Quorate \"a has no effect: b\""), Some("a has no effect: b"));
        assert_eq!(warning("100 CREST \"Accept-API-Version should be included in the request.\""), None);
    }

    #[test]
    fn connections_are_reused_and_reopened_for_all_body_encodings() {
        let (url, received) = scripted_server(vec![
            vec![
                "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nhi",
                "HTTP/1.1 404 Not Found\r\ntransfer-encoding: chunked\r\n\r\n3;x=y\r\nabc\r\n2\r\nde\r\n0\r\nX: y\r\n\r\n",
                "HTTP/1.1 204 No Content\r\n\r\n",
            ],
            vec!["HTTP/1.1 200 OK\r\nConnection: close\r\n\r\nto the end"],
            vec!["nonsense\r\n\r\n"],
        ])
        .expect("a server");
        let remote = Remote::new(&url, &TlsOptions::default()).expect("a client");
        let post = |path: &str| remote.send("POST", path, &[("A", "b")], b"body");
        let text = |response: io::Result<Response>| {
            let response = response.expect("a response");
            (response.status, String::from_utf8(response.body).expect("text"))
        };
        assert_eq!(text(post("/1")), (200, "hi".into()));
        assert_eq!(text(post("/2")), (404, "abcde".into()));
        assert_eq!(text(post("/3")), (204, String::new()));
        assert_eq!(text(post("/4")), (200, "to the end".into()));
        assert!(post("/5").is_err());
        let received = received.join().expect("no panic").expect("valid requests");
        assert_eq!(received, ["/1", "/2", "/3", "/4", "/5"].map(|path| format!("POST {path} HTTP/1.1")));
        let injected = remote.send("GET", "/", &[("A", "b\r\nC: d")], b"").expect_err("one header stays one");
        assert!(injected.to_string().starts_with("invalid request"), "{injected}");
    }

    #[test]
    fn only_a_request_on_a_reused_connection_is_sent_again() {
        const OK: &str = "HTTP/1.1 204 No Content\r\n\r\n";
        // An empty response closes the connection after the request was read.
        let (url, received) = scripted_server(vec![vec![""], vec![OK, ""], vec![OK]]).expect("a server");
        let remote = Remote::new(&url, &TlsOptions::default()).expect("a client");
        assert_eq!(["/1", "/2", "/3"].map(|path| remote.send("PUT", path, &[], b"").is_ok()), [false, true, true]);
        let received = received.join().expect("no panic").expect("valid requests");
        assert_eq!(received, ["/1", "/2", "/3", "/3"].map(|path| format!("PUT {path} HTTP/1.1")));
    }

    #[test]
    fn passwords_stay_on_this_machine_or_are_encrypted() {
        let plain = TlsOptions { plaintext: true, ..TlsOptions::default() };
        for (url, tls, is_allowed) in [
            ("http://127.0.0.1:8080", &TlsOptions::default(), true),
            ("http://localhost:8080", &TlsOptions::default(), true),
            ("http://[::1]:8080", &TlsOptions::default(), true),
            ("http://am.example.com", &TlsOptions::default(), false),
            ("http://am.example.com", &plain, true),
            ("http://u:p@localhost", &plain, false),
            ("ftp://localhost", &plain, false),
            ("localhost:8080", &plain, false),
        ] {
            assert_eq!(Remote::new(url, tls).is_ok(), is_allowed, "{url}");
        }
    }
}
