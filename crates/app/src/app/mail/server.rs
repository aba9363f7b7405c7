//! Mail servers: how they are reached, and how this server logs in.

use super::{
    Failure,
    wire::{self, Wire},
};
use crate::app::web_client::addresses;
use lettre::transport::smtp::{
    authentication::{Credentials, DEFAULT_MECHANISMS},
    client::AsyncSmtpConnection,
    extension::ClientId,
};
use quorate_base::text::egress::EgressPolicy;
use rustls_pki_types::ServerName;
use std::{io, time::Duration};
use tokio::{net::TcpStream, time::timeout};
use tokio_rustls::TlsConnector;
use zeroize::Zeroizing;

/// Time to connect to one of a host's addresses.
const CONNECT: Duration = Duration::from_secs(3);

/// Encryption of the connection.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Security {
    /// None.
    Plain,
    /// TLS from the beginning (RFC 8314).
    #[default]
    Tls,
    /// TLS after `STARTTLS` (RFC 3207). Without it, nothing is sent.
    StartTls,
}

impl Security {
    /// Reads AM's names: `NON_SSL`, `SSL` and `START_TLS` of nodes; `Non SSL`, `SSL` and `Start TLS` of the service. `NONE`
    /// is what earlier releases of this server called `NON_SSL`.
    pub fn named(name: &str) -> Option<Self> {
        let letters: String = name.chars().filter(char::is_ascii_alphabetic).collect();
        match letters.to_ascii_lowercase().as_str() {
            "nonssl" | "none" => Some(Self::Plain),
            "ssl" => Some(Self::Tls),
            "starttls" => Some(Self::StartTls),
            _ => None,
        }
    }
}

/// Name and password at a mail server.
#[derive(Clone)]
pub struct Login {
    /// Name.
    pub username: String,
    /// Password.
    pub password: Zeroizing<String>,
}

/// Server that takes mail for delivery.
#[derive(Clone)]
pub struct Server {
    /// Name or address.
    pub host: String,
    /// Port.
    pub port: u16,
    /// Encryption.
    pub security: Security,
    /// How to log in, if the server wants that.
    pub login: Option<Login>,
}

impl Server {
    /// Opens a connection to the first address within `reach` that accepts, and logs in. `hello` is the domain with
    /// which this server introduces itself (RFC 5321 §4.1.1.1).
    pub(super) async fn connect(
        &self,
        reach: EgressPolicy,
        tls: &TlsConnector,
        hello: &str,
    ) -> Result<AsyncSmtpConnection, Failure> {
        let unreachable = |error: io::Error| Failure::Unreachable(error.to_string());
        let host = self.host.trim_matches(['[', ']']);
        let mut tcp = open(host, self.port, reach).await?;
        let name = || ServerName::try_from(host.to_owned()).map_err(|error| unreachable(io::Error::other(error)));
        let hello_name = ClientId::Domain(hello.to_owned());
        let greeted = match self.security {
            Security::Plain => AsyncSmtpConnection::connect_with_transport(Wire::new(tcp), &hello_name).await,
            Security::Tls => {
                let secure = tls.connect(name()?, tcp).await.map_err(unreachable)?;
                AsyncSmtpConnection::connect_with_transport(Wire::new(secure), &hello_name).await
            }
            Security::StartTls => {
                wire::start_tls(&mut tcp, hello).await?;
                let secure = tls.connect(name()?, tcp).await.map_err(unreachable)?;
                AsyncSmtpConnection::connect_with_transport(Wire::greeted(secure), &hello_name).await
            }
        };
        let mut connection = greeted.map_err(|error| Failure::before(&error))?;
        if let Some(Login { username, password }) = &self.login {
            let login = Credentials::new(username.clone(), password.to_string());
            let accepted = connection.auth(DEFAULT_MECHANISMS, &login).await;
            accepted.map_err(|error| Failure::before(&error))?;
        }
        Ok(connection)
    }
}

/// Connects to the first address of a host that is within `reach` and accepts.
async fn open(host: &str, port: u16, reach: EgressPolicy) -> Result<TcpStream, Failure> {
    let unreachable = |error: io::Error| Failure::Unreachable(error.to_string());
    let mut last = Failure::NotAllowed;
    for address in addresses(host, port, reach).await.map_err(unreachable)? {
        match timeout(CONNECT, TcpStream::connect(address)).await {
            Ok(Ok(stream)) => {
                stream.set_nodelay(true).map_err(unreachable)?;
                return Ok(stream);
            }
            Ok(Err(error)) => last = unreachable(error),
            Err(_) => last = Failure::Late,
        }
    }
    Err(last)
}
