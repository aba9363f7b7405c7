//! Settings for tokens that are issued as macaroons.

use super::config::{provider::ProviderConfig, values::MacaroonVersion};
use quorate_crypto::macaroon::{MacaroonFormat, VerifiedCaveat};
use std::fmt;

/// Form of the macaroons that a client gets.
#[derive(Clone)]
pub struct MacaroonTemplate {
    pub format: MacaroonFormat,
    /// Caveats of the refresh token for which they are issued.
    pub caveats: Vec<VerifiedCaveat>,
}

impl fmt::Debug for MacaroonTemplate {
    /// Omits the caveats, because they may contain keys.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("MacaroonTemplate").field("format", &self.format).finish_non_exhaustive()
    }
}

impl MacaroonTemplate {
    /// Returns `None` if the provider issues no macaroons.
    pub(super) fn compile(config: &ProviderConfig) -> Option<Self> {
        let format = match config.advanced.macaroon_token_format {
            MacaroonVersion::V1 => MacaroonFormat::V1,
            MacaroonVersion::V2 => MacaroonFormat::V2,
        };
        config.core.macaroon_tokens_enabled.then_some(Self { format, caveats: Vec::new() })
    }
}
