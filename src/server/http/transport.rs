//! Byte stream of a connection, with or without TLS, that records how much the client reads.

use super::connections::{Connection, Ticket};
use actix_web::rt::net::TcpStream;
use quorate_app::identity::origin::certificate::Certificate;
use std::{
    io::{self, IoSlice},
    pin::Pin,
    sync::Arc,
    task::{Context, Poll},
};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio_rustls::server::TlsStream;

/// Socket, with or without TLS.
pub enum Socket {
    /// Cleartext.
    Plain(TcpStream),
    /// TLS, after the handshake.
    Tls(Box<TlsStream<TcpStream>>),
}

/// Socket with its slot among the connections. Fields are dropped in this order, so the slot is freed after the
/// descriptor.
pub struct Transport {
    socket: Socket,
    ticket: Ticket,
}

impl Transport {
    /// Creates the stream of an admitted connection.
    pub const fn new(socket: Socket, ticket: Ticket) -> Self {
        Self { socket, ticket }
    }

    /// Returns the certificate of the client, if it has sent one.
    pub fn certificate(&self) -> Option<Certificate> {
        match &self.socket {
            Socket::Plain(_) => None,
            Socket::Tls(stream) => Certificate::new(stream.get_ref().1.peer_certificates()?),
        }
    }

    /// Returns the connection.
    pub fn connection(&self) -> &Arc<Connection> {
        self.ticket.connection()
    }
}

macro_rules! with {
    ($socket:expr, $io:ident => $call:expr) => {
        match $socket {
            Socket::Plain($io) => $call,
            Socket::Tls($io) => $call,
        }
    };
}

impl AsyncRead for Transport {
    fn poll_read(self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        with!(&mut self.get_mut().socket, io => Pin::new(io).poll_read(cx, buf))
    }
}

impl Transport {
    fn note(&self, written: Poll<io::Result<usize>>) -> Poll<io::Result<usize>> {
        match &written {
            Poll::Ready(Ok(bytes)) => self.connection().sent(*bytes),
            Poll::Ready(Err(_)) => {}
            Poll::Pending => self.connection().blocked(),
        }
        written
    }
}

impl AsyncWrite for Transport {
    fn poll_write(self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &[u8]) -> Poll<io::Result<usize>> {
        let this = self.get_mut();
        let written = with!(&mut this.socket, io => Pin::new(io).poll_write(cx, buf));
        this.note(written)
    }

    fn poll_write_vectored(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bufs: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        let this = self.get_mut();
        let written = with!(&mut this.socket, io => Pin::new(io).poll_write_vectored(cx, bufs));
        this.note(written)
    }

    fn is_write_vectored(&self) -> bool {
        with!(&self.socket, io => io.is_write_vectored())
    }

    fn poll_flush(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        let this = self.get_mut();
        let flushed = with!(&mut this.socket, io => Pin::new(io).poll_flush(cx));
        match &flushed {
            Poll::Ready(Ok(())) => this.connection().flushed(),
            Poll::Ready(Err(_)) => {}
            Poll::Pending => this.connection().blocked(),
        }
        flushed
    }

    fn poll_shutdown(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        with!(&mut self.get_mut().socket, io => Pin::new(io).poll_shutdown(cx))
    }
}
