//! Settings for tokens that are issued as macaroons.

use quorate_app::state::settings::Attributes;
use quorate_crypto::macaroon::{MacaroonFormat, VerifiedCaveat};
use std::fmt;

/// Form of the macaroons that a client gets.
#[derive(Clone)]
pub struct MacaroonTemplate {
    pub(crate) format: MacaroonFormat,
    /// Caveats of the refresh token for which they are issued.
    pub(crate) caveats: Vec<VerifiedCaveat>,
}

impl fmt::Debug for MacaroonTemplate {
    /// Omits the caveats, because they may contain keys.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("MacaroonTemplate").field("format", &self.format).finish_non_exhaustive()
    }
}

impl MacaroonTemplate {
    /// Reads the provider's groups; `None` if it issues no macaroons.
    pub fn compile(core: Attributes<'_>, advanced: Attributes<'_>) -> Option<Self> {
        let format = match advanced.text("macaroonTokenFormat") {
            Some("V1") => MacaroonFormat::V1,
            _ => MacaroonFormat::V2,
        };
        core.flag("macaroonTokensEnabled", false).then_some(Self { format, caveats: Vec::new() })
    }
}
