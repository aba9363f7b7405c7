//! Requests of scripts to other servers.
//!
//! | host                             | by https                  | by http | addresses                     |
//! |----------------------------------|---------------------------|---------|-------------------------------|
//! | named in `scripts.allowed_hosts` | yes                       | yes     | all                           |
//! | another                          | if `scripts.public_hosts` | no      | public ones of other machines |
//!
//! An address is checked after a name was resolved, and that address is connected to. Certificates are always verified,
//! and redirects are left to the script. All workers share the open connections.

use super::{Failure, MAX_RESPONSE, Origin, Request, Response, text};
use hyper::body::Bytes;
use quorate_base::text::egress::{AllowedHost, EgressPolicy, name};
use quorate_outbound::web_client::{Egress, NoResponse, WebClient};
use std::{
    sync::{Mutex, PoisonError},
    time::{Duration, Instant},
};
use url::Url;

/// Minimum time between two warnings about failed requests.
const WARN_EVERY: Duration = Duration::from_secs(60);

/// Settings for requests of scripts.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct OutgoingSettings {
    /// Hosts that may be called by http and at any address.
    pub allowed_hosts: Vec<AllowedHost>,
    /// Whether other hosts may be called by https at public addresses.
    pub public_hosts: bool,
    /// Whether requests to this server take the way of all others.
    pub call_home_over_network: bool,
}

/// HTTP client of this node for the requests of scripts.
pub struct Outgoing {
    settings: OutgoingSettings,
    /// Client for hosts that the configuration names.
    allowed: WebClient,
    /// Client for all others. It has its own connections.
    public: WebClient,
    warned: Mutex<Option<Instant>>,
}

impl Outgoing {
    /// Creates the client. It uses the CAs and the proxy of `egress`.
    pub fn new(settings: OutgoingSettings, egress: impl Into<Egress>) -> Self {
        let egress = egress.into();
        let advice = "the host has no public address: name it in `scripts.allowed_hosts` if scripts may call it";
        let client = |reach| WebClient::new(egress.clone(), reach, advice);
        Self {
            settings,
            allowed: client(EgressPolicy::Anywhere),
            public: client(EgressPolicy::Public),
            warned: Mutex::default(),
        }
    }

    /// Returns the settings.
    pub fn settings(&self) -> &OutgoingSettings {
        &self.settings
    }

    /// Returns the client for the host of `url`, if scripts may call it.
    fn client(&self, url: &Url) -> Result<&WebClient, Failure> {
        let host = || name(url).unwrap_or_default().to_owned();
        if self.settings.allowed_hosts.iter().any(|allowed| allowed.covers(url)) {
            Ok(&self.allowed)
        } else if !self.settings.public_hosts {
            Err(Failure::NotAllowed(host()))
        } else if url.scheme() != "https" {
            Err(Failure::NotSecure(host()))
        } else {
            Ok(&self.public)
        }
    }

    /// Sends a request to another server.
    pub(super) async fn send(&self, request: Request, url: &Url) -> Result<Response, Failure> {
        let client = self.client(url)?;
        let mut target = url.clone();
        target.set_fragment(None);
        let mut message = hyper::Request::builder().method(&*request.method).uri(target.as_str());
        for (name, value) in &request.headers {
            message = message.header(name, value.as_bytes());
        }
        let message = message.body(Bytes::from(request.body).into());
        let message = message.map_err(|_| Failure::Invalid("the request is not valid"))?;
        let (head, body) = client.send(message, MAX_RESPONSE).await?.into_parts();
        let headers = head.headers.iter().map(|(name, value)| (name.to_string(), text(value.as_bytes())));
        let (status, headers) = (head.status.as_u16(), headers.collect());
        Ok(Response { status, headers, body: text(&body), cause: None })
    }

    /// Logs that a request failed: as a warning once a minute, so that a server that is down does not flood the log.
    pub(super) fn report(&self, origin: &Origin<'_>, failure: &Failure) {
        let mut warned = self.warned.lock().unwrap_or_else(PoisonError::into_inner);
        let (id, name, realm) = (origin.id, origin.name, origin.realm.as_str());
        if warned.is_none_or(|warned| warned.elapsed() >= WARN_EVERY) {
            *warned = Some(Instant::now());
            tracing::warn!(script = name, id, realm, cause = %failure, "an HTTP request of a script failed");
        } else {
            tracing::debug!(script = name, id, realm, cause = %failure, "an HTTP request of a script failed");
        }
    }
}

impl From<NoResponse> for Failure {
    fn from(error: NoResponse) -> Self {
        match error {
            NoResponse::TooLarge => Self::TooLarge,
            NoResponse::Stale(cause) | NoResponse::Broken(cause) => Self::Broken(cause),
        }
    }
}
