//! Settings of providers and clients for backchannel authentication (CIBA Core §4).

use super::{client::Client, security_profile::Profile};
use quorate_app::{app::site::SiteSettings, state::settings::Attributes};
use quorate_crypto::jose::SignatureAlgorithm;
use quorate_raft::{Span, limits::MAX_CODE_SECS};
use serde::{Deserialize, Serialize};

/// Way in which a client gets its tokens (CIBA Core §5).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum DeliveryMode {
    /// It asks until the user has decided.
    Poll,
    /// It is told when to ask.
    Ping,
    /// They are sent to it.
    Push,
}

impl DeliveryMode {
    /// Names of all modes.
    pub const NAMES: [&str; 3] = ["poll", "ping", "push"];
}

/// The provider's `cibaConfig`.
#[derive(Clone, Debug)]
pub struct BackchannelSettings {
    /// Longest lifetime of a request.
    pub ttl: Span,
    /// Shortest time between two polls.
    pub interval: Span,
    /// Algorithms with which clients may sign requests. All are asymmetric (CIBA Core §7.1.1).
    pub algorithms: Vec<SignatureAlgorithm>,
}

impl BackchannelSettings {
    /// Reads the settings.
    pub fn compile(group: Attributes<'_>) -> Self {
        let named = group.list("supportedCibaSigningAlgorithms").unwrap_or_else(|| vec!["ES256", "PS256"]);
        let algorithms = named.into_iter().filter_map(SignatureAlgorithm::parse);
        Self {
            ttl: Span::from_secs(group.number("cibaAuthReqIdLifetime").unwrap_or(600).clamp(1, MAX_CODE_SECS)),
            interval: Span::from_secs(group.number("cibaMinimumPollingInterval").unwrap_or(2).clamp(1, 60)),
            algorithms: algorithms.filter(|algorithm| algorithm.asymmetric().is_some()).collect(),
        }
    }
}

/// Settings of a client.
#[derive(Clone, Debug)]
pub struct BackchannelClient {
    /// Way in which it gets its tokens.
    pub mode: DeliveryMode,
    /// Address for pings and pushes.
    pub endpoint: Option<Box<str>>,
    /// Algorithm with which it signs requests; `None` for all that the provider allows.
    pub algorithm: Option<SignatureAlgorithm>,
    /// Whether it may send plain parameters.
    pub may_send_unsigned: bool,
}

impl BackchannelClient {
    /// Reads the client's advanced group.
    pub fn compile(advanced: Attributes<'_>) -> Self {
        let algorithm = advanced.text("backchannel_authentication_request_signing_alg");
        Self {
            mode: match advanced.text("backchannel_token_delivery_mode") {
                Some("ping") => DeliveryMode::Ping,
                Some("push") => DeliveryMode::Push,
                _ => DeliveryMode::Poll,
            },
            endpoint: advanced.text("backchannel_client_notification_endpoint").map(Into::into),
            algorithm: algorithm.and_then(SignatureAlgorithm::parse),
            may_send_unsigned: algorithm.is_none() && advanced.flag("backchannel_unsigned_requests", false),
        }
    }
}

/// Checks whether the settings of a client let it get tokens.
///
/// # Errors
/// The setting that has to change.
pub fn check(client: &Client, profile: Option<Profile>, front: &SiteSettings) -> Result<(), &'static str> {
    let BackchannelClient { mode, endpoint, .. } = &client.backchannel;
    if client.public {
        return Err("Backchannel authentication is for confidential clients");
    }
    if *mode != DeliveryMode::Poll && !endpoint.as_deref().is_some_and(|url| front.may_call(url)) {
        return Err("The modes ping and push need a backchannel_client_notification_endpoint with https");
    }
    if *mode == DeliveryMode::Push && (profile.is_some() || client.must_prove_key || client.certificate.binds_tokens) {
        return Err("Pushed tokens cannot be bound to a key or a certificate: use the mode poll or ping");
    }
    Ok(())
}
