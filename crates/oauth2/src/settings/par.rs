//! Settings of the provider for pushed authorization requests (RFC 9126).

use quorate_app::state::settings::Attributes;

/// Default lifetime of a reference, seconds.
const LIFETIME: u64 = 90;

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
    /// Reads the provider's advanced group.
    pub fn compile(advanced: Attributes<'_>) -> Self {
        let lifetime = advanced.number("parRequestUriLifetime").filter(|seconds| *seconds > 0);
        Self {
            is_required: advanced.flag("requirePushedAuthorizationRequests", false),
            lifetime: lifetime.unwrap_or(LIFETIME).min(MAX_LIFETIME),
        }
    }
}
