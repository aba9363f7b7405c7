//! Settings of the provider for pushed authorization requests (RFC 9126).

use super::config::provider::AdvancedConfig;

/// Longest lifetime, seconds.
const MAX_LIFETIME: u64 = 3600;

/// Provider settings for pushed requests.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ParSettings {
    /// Whether all requests have to be pushed.
    pub is_required: bool,
    /// Time within which the browser has to present the reference, seconds.
    pub lifetime: u64,
}

impl ParSettings {
    pub(super) fn compile(advanced: &AdvancedConfig) -> Self {
        let lifetime = match advanced.par_request_uri_lifetime {
            0 => AdvancedConfig::par_request_uri_lifetime().default_value(),
            seconds => seconds,
        };
        Self { is_required: advanced.require_pushed_authorization_requests, lifetime: lifetime.min(MAX_LIFETIME) }
    }
}
