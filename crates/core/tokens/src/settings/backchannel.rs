//! Settings of providers and clients for backchannel authentication (CIBA Core §4).

use super::{
    client::Client,
    config::{client::AdvancedClientConfig, provider::CibaConfig},
    security_profile::Profile,
};
use quorate_app::app::site::SiteSettings;
use quorate_crypto::jose::SignatureAlgorithm;
use quorate_raft::{DurationMs, limits::MAX_CODE_SECS};

pub use super::config::values::DeliveryMode;

/// The provider's `cibaConfig`.
#[derive(Clone, Debug)]
pub struct BackchannelSettings {
    /// Longest lifetime of a request.
    pub ttl: DurationMs,
    /// Shortest time between two polls.
    pub interval: DurationMs,
    /// Algorithms with which clients may sign requests. All are asymmetric (CIBA Core §7.1.1).
    pub algorithms: Vec<SignatureAlgorithm>,
}

impl BackchannelSettings {
    pub(super) fn compile(config: &CibaConfig) -> Self {
        let algorithms =
            config.supported_ciba_signing_algorithms.iter().filter_map(|name| SignatureAlgorithm::parse(name));
        Self {
            ttl: DurationMs::from_secs(config.ciba_auth_req_id_lifetime.clamp(1, MAX_CODE_SECS)),
            interval: DurationMs::from_secs(config.ciba_minimum_polling_interval.clamp(1, 60)),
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
    pub(super) fn compile(advanced: &AdvancedClientConfig) -> Self {
        let algorithm = advanced.backchannel_authentication_request_signing_alg.as_deref();
        Self {
            mode: advanced.backchannel_token_delivery_mode.unwrap_or(DeliveryMode::Poll),
            endpoint: advanced.backchannel_client_notification_endpoint.clone(),
            algorithm: algorithm.and_then(SignatureAlgorithm::parse),
            may_send_unsigned: algorithm.is_none() && advanced.backchannel_unsigned_requests,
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
