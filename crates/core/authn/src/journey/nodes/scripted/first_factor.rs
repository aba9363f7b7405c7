//! Whether a script has verified a first factor. The server cannot see what a script checks, so its node declares that.

use super::exchange::{self, Script};
use crate::journey::node::NodeContext;

/// Member of a node's configuration with the outcome that verifies a first factor.
pub const OUTCOME_SETTING: &str = "firstFactorOutcome";

/// Parts of the names of outcomes with which scripts usually reject a password.
const REJECTIONS: [&str; 10] =
    ["false", "fail", "error", "invalid", "wrong", "incorrect", "denied", "reject", "locked", "retry"];

/// The outcomes with which one run of a script verifies a first factor.
#[derive(Clone, Copy)]
pub(super) enum FirstFactor<'n> {
    /// None.
    Never,
    /// The one that the node declares.
    Declared(&'n str),
    /// Each that is no rejection. In realms of releases up to 0.4, this holds for a script that gets a password.
    Assumed,
}

impl<'n> FirstFactor<'n> {
    /// Returns the rule for a script that is about to run.
    pub(super) fn of(visit: &NodeContext<'_, '_>, script: &Script<'_>, declared: Option<&'n str>) -> Self {
        match declared {
            Some(outcome) => Self::Declared(outcome),
            None if !visit.context.settings.security.script_factors_need_declaration
                && gets_password(visit, script) =>
            {
                Self::Assumed
            }
            None => Self::Never,
        }
    }

    /// Whether the script has verified a first factor if it ends with `outcome`.
    pub(super) fn is_verified_by(self, outcome: &str) -> bool {
        match self {
            Self::Never => false,
            Self::Declared(declared) => outcome == declared,
            Self::Assumed => {
                let outcome = outcome.to_lowercase().replace([' ', '_', '-'], "").replace("noerror", "");
                !REJECTIONS.iter().any(|part| outcome.contains(part))
            }
        }
    }
}

/// Whether a script can read a password: one that a node has collected, or the response to its own callback.
fn gets_password(visit: &NodeContext<'_, '_>, script: &Script<'_>) -> bool {
    let is_visible = script.inputs.is_empty() || script.inputs.iter().any(|key| key == "*" || key == "password");
    let is_collected = visit.journey.state.text("password").is_some();

    (is_visible && is_collected) || visit.answers.iter().any(exchange::is_password)
}
