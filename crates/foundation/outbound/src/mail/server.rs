//! Mail servers: how they are reached, and how this server logs in.

use super::{
    Failure, MailMessage,
    oauth2::{OAuth2Client, Tokens},
    wire::{self, Wire},
};
use crate::web_client::addresses;
use lettre::transport::smtp::{
    authentication::{Credentials, DEFAULT_MECHANISMS, Mechanism},
    client::AsyncSmtpConnection,
    commands::{Data, Mail, Rcpt},
    extension::{ClientId, Extension, MailBodyParameter, MailParameter},
};
use quorate_base::{boxed, text::egress::EgressPolicy};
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
    /// Client for XOAUTH2. The password is then its secret.
    pub oauth2: Option<OAuth2Client>,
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
    #[boxed]
    pub(super) async fn connect(
        &self,
        reach: EgressPolicy,
        tls: &TlsConnector,
        tokens: &Tokens,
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
        if let Some(Login { username, password, oauth2 }) = &self.login {
            let (mechanisms, missing) = match oauth2 {
                Some(_) => (&[Mechanism::Xoauth2][..], "the mail server does not offer AUTH XOAUTH2"),
                None => (
                    DEFAULT_MECHANISMS,
                    "the mail server offers neither AUTH PLAIN nor LOGIN: for XOAUTH2, set oauth2TokenEndpoint",
                ),
            };
            connection.server_info().get_auth_mechanism(mechanisms).ok_or(Failure::Invalid(missing))?;
            let secret = match oauth2 {
                Some(client) => Box::pin(tokens.get(client, password)).await?,
                None => password.clone(),
            };
            let accepted = connection.auth(mechanisms, &Credentials::new(username.clone(), secret.to_string())).await;
            accepted.map_err(|error| Failure::before(&error))?;
        }
        Ok(connection)
    }
}

/// Sends the commands that precede the content of a message.
pub(super) async fn send_envelope(connection: &mut AsyncSmtpConnection, message: &MailMessage) -> Result<(), Failure> {
    let mut parameters = Vec::new();
    // Everything but the local parts of addresses is encoded as ASCII.
    if !message.message.is_ascii() {
        if !connection.server_info().supports_feature(Extension::SmtpUtfEight) {
            return Err(Failure::Invalid("the mail server does not offer SMTPUTF8, which an address needs"));
        }
        parameters = vec![MailParameter::SmtpUtfEight, MailParameter::Body(MailBodyParameter::EightBitMime)];
    }
    let failed = |error| Failure::before(&error);
    connection.command(Mail::new(message.envelope.from().cloned(), parameters)).await.map_err(failed)?;
    for recipient in message.envelope.to() {
        connection.command(Rcpt::new(recipient.clone(), Vec::new())).await.map_err(failed)?;
    }
    connection.command(Data).await.map(drop).map_err(failed)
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
