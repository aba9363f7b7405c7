//! Connection to a mail server below its commands.
//!
//! | requirement                                                        | implemented in |
//! |--------------------------------------------------------------------|----------------|
//! | nothing that came before the encryption counts after it (RFC 3207) | [`start_tls`]  |
//! | a server cannot fill the memory with its replies                   | [`Wire`]       |

use super::Failure;
use lettre::transport::smtp::client::AsyncTokioStream;
use std::{
    fmt, io,
    net::{Ipv4Addr, SocketAddr},
    pin::Pin,
    task::{Context, Poll, ready},
};
use tokio::{
    io::{AsyncBufReadExt, AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, BufReader, ReadBuf},
    net::TcpStream,
};

/// Maximum size of all replies of a server, in bytes.
const MAX_REPLIES: usize = 64 << 10;

/// Greeting of a server that has greeted before the encryption. The client expects one on every connection.
const GREETING: &[u8] = b"220 encrypted\r\n";

/// Connection whose replies have a limited size.
#[derive(Debug)]
pub(super) struct Wire<S> {
    stream: S,
    /// Text that is read before the first reply.
    greeting: &'static [u8],
    /// Number of bytes that the server may still send.
    left: usize,
}

impl<S> Wire<S> {
    /// Creates a connection on which the server greets.
    pub(super) fn new(stream: S) -> Box<Self> {
        Box::new(Self { stream, greeting: b"", left: MAX_REPLIES })
    }

    /// Creates a connection on which the server does not greet again.
    pub(super) fn greeted(stream: S) -> Box<Self> {
        Box::new(Self { stream, greeting: GREETING, left: MAX_REPLIES })
    }
}

impl<S> AsyncTokioStream for Wire<S>
where
    S: AsyncRead + AsyncWrite + Send + Sync + Unpin + fmt::Debug,
{
    fn peer_addr(&self) -> io::Result<SocketAddr> {
        // Nobody asks for it.
        Ok((Ipv4Addr::UNSPECIFIED, 0).into())
    }
}

impl<S: AsyncRead + Unpin> AsyncRead for Wire<S> {
    fn poll_read(mut self: Pin<&mut Self>, context: &mut Context<'_>, into: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        if let Some((first, rest)) = self.greeting.split_at_checked(into.remaining().min(self.greeting.len()))
            && !first.is_empty()
        {
            into.put_slice(first);
            self.greeting = rest;
            return Poll::Ready(Ok(()));
        }
        let before = into.filled().len();
        ready!(Pin::new(&mut self.stream).poll_read(context, into))?;
        let read = into.filled().len() - before;
        match self.left.checked_sub(read) {
            Some(left) => self.left = left,
            None => return Poll::Ready(Err(io::Error::other("its replies are too long"))),
        }
        Poll::Ready(Ok(()))
    }
}

impl<S: AsyncWrite + Unpin> AsyncWrite for Wire<S> {
    fn poll_write(mut self: Pin<&mut Self>, context: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write(context, bytes)
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(context)
    }
}

/// Asks a server to encrypt the connection (RFC 3207 §4). The TLS handshake follows.
pub(super) async fn start_tls(tcp: &mut TcpStream, hello: &str) -> Result<(), Failure> {
    let mut replies = BufReader::new(tcp.take(MAX_REPLIES as u64));
    let mut said = String::new();
    for (command, code) in [("", "220"), (&*format!("EHLO {hello}\r\n"), "250"), ("STARTTLS\r\n", "220")] {
        if command == "STARTTLS\r\n"
            && !said.lines().any(|line| line.get(4..).unwrap_or_default().trim().eq_ignore_ascii_case("STARTTLS"))
        {
            return Err(Failure::Invalid("the mail server does not offer STARTTLS"));
        }
        let reply = async {
            replies.get_mut().get_mut().write_all(command.as_bytes()).await?;
            reply(&mut replies).await
        };
        said = reply.await.map_err(|error| Failure::Unreachable(error.to_string()))?;
        if !said.starts_with(code) {
            return Err(Failure::Rejected {
                code: said.chars().take(3).collect(),
                is_temporary: said.starts_with('4'),
            });
        }
    }
    // Somebody in between could answer the commands that follow, before they are encrypted.
    match replies.buffer().is_empty() {
        true => Ok(()),
        false => Err(Failure::Unreachable("it says more than it was asked".to_owned())),
    }
}

/// Reads a reply (RFC 5321 §4.2.1). Each of its lines begins with a code of three digits and one more character.
async fn reply(from: &mut (impl AsyncBufReadExt + Unpin)) -> io::Result<String> {
    let mut said = String::new();
    loop {
        let start = said.len();
        from.read_line(&mut said).await?;
        match said.as_bytes().get(start..).unwrap_or_default() {
            [a, b, c, next, _, ..] if [a, b, c].into_iter().all(u8::is_ascii_digit) && next.is_ascii() => {
                if *next != b'-' {
                    return Ok(said);
                }
            }
            _ => return Err(io::Error::other("it does not speak SMTP")),
        }
    }
}
