//! Outgoing mail, by SMTP (RFC 5321).
//!
//! | requirement                                                                     | implemented in            |
//! |---------------------------------------------------------------------------------|---------------------------|
//! | one letter, in 10 seconds at most                                               | [`Mailer::send`]          |
//! | in the background, and finished before the node stops                           | [`Mailer::in_background`] |
//! | a letter that the server may have is not sent again                             | [`Failure::is_temporary`] |
//! | only public servers, unless the configuration names the host                    | [`MailerSettings`]              |
//! | certificates are verified                                                       | [`server`]                |
//! | no line breaks in headers, limited sizes                                        | [`message`]                |
//! | addresses, contents and passwords never appear in the log                       | [`Failure`]               |

pub mod message;
pub mod mock_smtp;
pub mod oauth2;
pub mod server;
mod wire;

pub use message::{Content, MailMessage};
pub use server::{Login, Security, Server};

use crate::gate::Gate;
use lettre::transport::smtp;
use metrics::counter;
use quorate_base::{
    telemetry::{MAILS, label, trace},
    text::egress::{AllowedHost, EgressPolicy},
};
use rustls::{ClientConfig, RootCertStore};
use std::{error::Error, io, sync::Arc, time::Duration};
use tokio::{
    sync::Semaphore,
    time::{Instant, timeout, timeout_at},
};
use tokio_rustls::TlsConnector;

/// Time for the end of the conversation, after the server has confirmed.
const GOODBYE: Duration = Duration::from_millis(500);

/// Maximum number of letters that wait on this node.
const MAX_WAITING: u32 = 1000;

/// Maximum number of connections to mail servers.
const MAX_CONNECTIONS: usize = 16;

/// Settings for outgoing mail.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MailerSettings {
    /// Mail servers that may have any address.
    pub allowed_hosts: Vec<AllowedHost>,
    /// Whether other servers with public addresses may be used. Administrators of realms choose them.
    pub public_hosts: bool,
    /// Time for one letter: to resolve the name, to connect, and until the server has confirmed.
    pub time: Duration,
}

impl Default for MailerSettings {
    fn default() -> Self {
        Self { allowed_hosts: Vec::new(), public_hosts: true, time: Duration::from_secs(10) }
    }
}

/// Reason why a letter was not sent. Has no text of the server, which often repeats addresses.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Failure {
    /// The letter cannot be sent to any server.
    #[error("{0}")]
    Invalid(&'static str),
    /// The configuration does not allow the server.
    #[error("the configuration does not allow the mail server: name it in `mail.allowed_hosts` if realms may use it")]
    NotAllowed,
    /// No connection.
    #[error("no connection to the mail server: {0}")]
    Unreachable(String),
    /// The token endpoint for XOAUTH2 issued no token.
    #[error("no access token for the mail server: {0}")]
    NoToken(String),
    /// The server has refused the letter or the login.
    #[error("the mail server refused with code {code}")]
    Rejected {
        /// Code of the reply (RFC 5321 §4.2).
        code: String,
        /// Whether a later attempt may succeed.
        is_temporary: bool,
    },
    /// The server did not reply before it got the letter.
    #[error("the mail server did not reply in time")]
    Late,
    /// The server may have the letter: the connection ended, or time was over, before it confirmed.
    #[error("the mail server did not confirm the mail: it may have arrived or not")]
    Unclear,
    /// The claim on the letter failed: see [`Mailer::send_claimed`].
    #[error("another node may be sending the mail")]
    NotClaimed,
}

impl Failure {
    /// Whether to try again. Where the server may have the letter, a second one could arrive.
    pub const fn is_temporary(&self) -> bool {
        match self {
            Self::Unreachable(_) | Self::NoToken(_) | Self::Late => true,
            Self::Rejected { is_temporary, .. } => *is_temporary,
            Self::Invalid(_) | Self::NotAllowed | Self::Unclear | Self::NotClaimed => false,
        }
    }

    /// Returns the reason for an error before the server got the letter.
    fn before(error: &smtp::Error) -> Self {
        Self::told(error).unwrap_or_else(|| {
            let mut source = error.source();
            while let Some(cause) = source {
                if let Some(cause) = cause.downcast_ref::<io::Error>() {
                    return Self::Unreachable(cause.to_string());
                }
                source = cause.source();
            }
            Self::Unreachable("it does not speak SMTP as configured".to_owned())
        })
    }

    /// Returns the reason for an error after the first command about the letter.
    fn after(error: &smtp::Error) -> Self {
        Self::told(error).unwrap_or(Self::Unclear)
    }

    fn told(error: &smtp::Error) -> Option<Self> {
        if error.is_client() {
            return Some(Self::Invalid("the mail server lacks an extension that the mail needs"));
        }
        error.status().map(|code| Self::Rejected { code: code.to_string(), is_temporary: error.is_transient() })
    }
}

/// Sends mail for this node. Cheap to clone.
#[derive(Clone)]
pub struct Mailer(Option<Arc<Shared>>);

struct Shared {
    settings: MailerSettings,
    tls: TlsConnector,
    gate: Gate,
    /// Places for waiting letters.
    waiting: Arc<Semaphore>,
    /// Places for connections.
    connections: Semaphore,
    tokens: oauth2::Tokens,
}

impl Mailer {
    /// Creates a mailer that trusts the CAs in `roots`.
    pub fn new(settings: MailerSettings, roots: RootCertStore) -> Self {
        Self::with_gate(settings, roots, Gate::default())
    }

    /// Like [`new`](Self::new), for messages that first wait for `gate`.
    pub fn with_gate(settings: MailerSettings, roots: RootCertStore, gate: Gate) -> Self {
        // One provider for the whole process; installing it again has no effect.
        drop(rustls::crypto::aws_lc_rs::default_provider().install_default());
        let tls = Arc::new(ClientConfig::builder().with_root_certificates(roots).with_no_client_auth()).into();
        Self(Some(Arc::new(Shared {
            settings,
            tls,
            gate,
            waiting: Arc::new(Semaphore::new(MAX_WAITING as usize)),
            connections: Semaphore::new(MAX_CONNECTIONS),
            tokens: oauth2::Tokens::default(),
        })))
    }

    /// Creates a mailer that drops all letters, for trials.
    pub const fn mute() -> Self {
        Self(None)
    }

    /// Sends a letter and waits for the server's confirmation.
    ///
    /// # Errors
    /// [`Failure`], after 10 seconds at the latest.
    pub async fn send(&self, server: &Server, letter: &MailMessage) -> Result<(), Failure> {
        self.send_claimed(server, letter, async { true }).await
    }

    /// Like [`send`](Self::send), but awaits `claim` once the server has answered, and sends the letter only if it is true.
    ///
    /// # Errors
    /// [`Failure`].
    pub async fn send_claimed(
        &self,
        server: &Server,
        letter: &MailMessage,
        claim: impl Future<Output = bool>,
    ) -> Result<(), Failure> {
        let Some(shared) = &self.0 else { return Ok(()) };
        let span = trace::child_span!("mail", "client");
        let sent = trace::fail_unless_ok(&span, "not_sent", shared.deliver(server, letter, claim)).await;
        if sent != Err(Failure::NotClaimed) {
            counter!(MAILS, label::OUTCOME => if sent.is_ok() { "sent" } else { "failed" }).increment(1);
        }
        sent
    }

    /// Runs an attempt to send a letter on this thread, without waiting for it. Drops it if too many others wait.
    pub fn in_background(&self, attempt: impl Future<Output = ()> + 'static) {
        let Some(shared) = &self.0 else { return };
        let Ok(place) = shared.waiting.clone().try_acquire_owned() else {
            counter!(MAILS, label::OUTCOME => "failed").increment(1);
            return tracing::warn!("mail delivery not attempted: {MAX_WAITING} messages are already queued");
        };
        tokio::task::spawn_local(async move {
            attempt.await;
            drop(place);
        });
    }

    /// Waits until no letters wait, `most` at the longest.
    pub async fn settle(&self, most: Duration) {
        if let Some(shared) = &self.0
            && timeout(most, shared.waiting.acquire_many(MAX_WAITING)).await.is_err()
        {
            let left = MAX_WAITING as usize - shared.waiting.available_permits();
            tracing::warn!(left, "shutting down with mail deliveries in progress");
        }
    }
}

impl Shared {
    async fn deliver(
        &self,
        server: &Server,
        letter: &MailMessage,
        claim: impl Future<Output = bool>,
    ) -> Result<(), Failure> {
        self.gate.pass().await.then_some(()).ok_or(Failure::Late)?;
        let end = Instant::now() + self.settings.time;
        let reach = self.reach(server).ok_or(Failure::NotAllowed)?;
        let connect = async {
            let place = self.connections.acquire().await;
            server.connect(reach, &self.tls, &self.tokens, letter.domain()).await.map(|connection| (connection, place))
        };
        let (mut connection, _place) = timeout_at(end, connect).await.unwrap_or(Err(Failure::Late))?;
        let left = end.saturating_duration_since(Instant::now());
        if !claim.await {
            return Err(Failure::NotClaimed);
        }
        // The server has no message before the final dot (RFC 5321 §4.1.1.4), so a failure until then can be retried.
        let end = Instant::now() + left;
        timeout_at(end, server::send_envelope(&mut connection, letter)).await.unwrap_or(Err(Failure::Late))?;
        match timeout_at(end, connection.message(&letter.message)).await {
            Ok(Ok(_)) => {
                // The server has the letter, however the conversation ends.
                drop(timeout(GOODBYE, connection.quit()).await);
                Ok(())
            }
            Ok(Err(error)) => Err(Failure::after(&error)),
            Err(_) => Err(Failure::Unclear),
        }
    }

    /// Returns the addresses that a server may have; `None` if it may not be used.
    fn reach(&self, server: &Server) -> Option<EgressPolicy> {
        let MailerSettings { allowed_hosts, public_hosts, .. } = &self.settings;
        match allowed_hosts.iter().any(|allowed| allowed.includes(&server.host, server.port)) {
            true => Some(EgressPolicy::Anywhere),
            false => public_hosts.then_some(EgressPolicy::Public),
        }
    }
}

#[cfg(test)]
mod tests;
