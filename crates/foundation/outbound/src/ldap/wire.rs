//! Connections to directory servers, below the LDAP client.
//!
//! | requirement                                                               | implemented in |
//! |---------------------------------------------------------------------------|----------------|
//! | nothing that came before the encryption counts after it (RFC 4513 §3.1.1) | `start_tls`    |
//! | a server cannot fill the memory or the stack of this process              | `relay`        |
//! | unused connections are closed                                             | `relay`        |

use super::{Security, Server, ServerFailure, ber};
use crate::web_client::open;
use bytes::BytesMut;
use ldap3::{Ldap, LdapConnAsync, LdapConnSettings, StdStream};
use quorate_base::text::egress::EgressPolicy;
use rustls_pki_types::ServerName;
use std::{io, time::Duration};
use tokio::{
    io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt},
    net::{TcpStream, UnixStream},
    time::timeout,
};
use tokio_rustls::TlsConnector;

/// Time for which an unused connection stays open. Most servers and firewalls wait longer.
const IDLE: Duration = Duration::from_secs(60);

/// Maximum number of bytes that a server may send until the next request.
const MAX_REPLIES: usize = 4 << 20;

/// Request to encrypt the connection (RFC 4511 §4.14.1): message 1, extended request, with its object identifier.
const START_TLS: &[u8] = b"\x30\x1d\x02\x01\x01\x77\x18\x80\x161.3.6.1.4.1.1466.20037";

/// Opens a connection. The task that drives it ends with the last clone of the client.
pub(super) async fn connect(
    server: &Server,
    security: Security,
    reach: Option<EgressPolicy>,
    tls: &TlsConnector,
) -> Result<Ldap, ServerFailure> {
    let host = server.host.trim_matches(['[', ']']);
    let not_allowed = || ServerFailure::not_allowed(server, security);
    let reach = reach.ok_or_else(not_allowed)?;
    let mut tcp = open(host, server.port, reach, "").await.map_err(|error| match error.kind() {
        io::ErrorKind::PermissionDenied => not_allowed(),
        _ => error.into(),
    })?;
    tcp.set_nodelay(true)?;
    if security == Security::StartTls {
        start_tls(&mut tcp).await?;
    }
    let (ours, theirs) = UnixStream::pair()?;
    match security {
        Security::Plain => drop(tokio::spawn(relay(tcp, ours))),
        Security::Tls | Security::StartTls => {
            let name = ServerName::try_from(host.to_owned()).map_err(io::Error::other)?;
            drop(tokio::spawn(relay(tls.connect(name, tcp).await?, ours)));
        }
    }
    let settings = LdapConnSettings::new().set_std_stream(StdStream::Unix(theirs.into_std()?));
    let (connection, client) = LdapConnAsync::with_settings(settings, "ldapi:///").await?;
    tokio::spawn(async move {
        if let Err(error) = connection.drive().await {
            tracing::debug!(%error, "directory connection ended");
        }
    });
    Ok(client)
}

/// Asks a server to encrypt the connection. The TLS handshake follows.
async fn start_tls(tcp: &mut TcpStream) -> io::Result<()> {
    tcp.write_all(START_TLS).await?;
    let mut reply = BytesMut::new();
    let size = loop {
        match ber::message(&reply)? {
            Some(size) => break size,
            None if tcp.read_buf(&mut reply).await? == 0 => return Err(io::ErrorKind::UnexpectedEof.into()),
            None => {}
        }
    };
    let message = ber::split(&reply).map(|(message, _)| message.content).unwrap_or_default();
    let result = ber::elements(message).nth(1).and_then(|response| ber::split(response.content));
    if result.is_none_or(|(code, _)| code.content != [0]) {
        return Err(io::Error::other("it refuses to encrypt the connection"));
    }
    // Somebody in between could answer the requests that follow, before they are encrypted.
    match size == reply.len() {
        true => Ok(()),
        false => Err(io::Error::other("it says more than it was asked")),
    }
}

/// Passes requests on to `server`, and those of its messages that the client can parse without harm.
async fn relay(mut server: impl AsyncRead + AsyncWrite + Unpin, mut client: UnixStream) {
    if let Err(error) = pass(&mut server, &mut client).await {
        tracing::debug!(%error, "a connection to a directory is closed");
    }
    drop(timeout(IDLE, server.shutdown()).await);
}

async fn pass(server: &mut (impl AsyncRead + AsyncWrite + Unpin), client: &mut UnixStream) -> io::Result<()> {
    let (mut requests, mut replies) = (BytesMut::with_capacity(1 << 10), BytesMut::with_capacity(8 << 10));
    let mut left = MAX_REPLIES;
    loop {
        let read = async {
            tokio::select! {
                read = client.read_buf(&mut requests) => read,
                read = server.read_buf(&mut replies) => read,
            }
        };
        if timeout(IDLE, read).await?? == 0 {
            return Ok(());
        }
        if !requests.is_empty() {
            left = MAX_REPLIES;
            timeout(IDLE, server.write_all(&requests)).await??;
            timeout(IDLE, server.flush()).await??;
            requests.clear();
        }
        while let Some(size) = ber::message(&replies)? {
            left = left.checked_sub(size).ok_or_else(|| io::Error::other("its replies are too long"))?;
            timeout(IDLE, client.write_all(&replies.split_to(size))).await??;
        }
    }
}
