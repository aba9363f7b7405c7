//! Settings for refresh tokens.

use super::config::{provider::ProviderConfig, values::Lifetime};
use quorate_raft::DurationMs;

/// Settings for refresh tokens that result from provider and client.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RefreshSettings {
    /// Whether a grant gets a refresh token.
    pub issued: bool,
    /// Whether each use replaces the token.
    pub replaced: bool,
    /// Lifetime. `None`: the token does not expire.
    pub ttl: Option<DurationMs>,
    /// Time for which the former token still works after it was replaced.
    pub grace: DurationMs,
}

/// Longest grace period for replaced refresh tokens, seconds.
const MAX_GRACE: u64 = 120;

impl RefreshSettings {
    pub(super) fn compile(config: &ProviderConfig) -> Self {
        Self {
            issued: config.core.issue_refresh_token,
            replaced: config.core.issue_refresh_token_on_refreshed_token,
            ttl: ttl(config.core.refresh_token_lifetime),
            grace: grace(config.advanced.refresh_token_grace_period),
        }
    }
}

/// Converts a configured lifetime; `None` if tokens do not expire.
pub(super) fn ttl(lifetime: Lifetime) -> Option<DurationMs> {
    match lifetime {
        Lifetime::Forever => None,
        Lifetime::Seconds(seconds) => Some(DurationMs::from_secs(seconds)),
    }
}

/// Converts and caps a configured grace period.
pub(super) fn grace(seconds: u64) -> DurationMs {
    DurationMs::from_secs(seconds.min(MAX_GRACE))
}
