//! Report mode lets every request pass, so an owner could get around holds with it.

use quorate_crest::Error;
use quorate_policy::api::{Api, Enforcement};
use quorate_rest::ownership::Manager;
use serde_json::Value;

pub(super) fn begins(former: &Api, next: &Api) -> bool {
    former.gateway.enforcement == Enforcement::Enforce && next.gateway.enforcement == Enforcement::Report
}

/// Checks that an owner does not end a held sender constraint by report mode. `stored` is the body of `former`.
///
/// # Errors
/// 403.
pub(crate) fn check(manager: &Manager<'_>, stored: &Value, former: &Api, next: &Api) -> Result<(), Error> {
    let is_held = || manager.held_names(stored).iter().any(|name| name == "senderConstraint");
    if !begins(former, next) || !is_held() {
        return Ok(());
    }

    let message = "Not allowed enforcement: an administrator holds senderConstraint, which has no effect in report mode; \
                   keep enforcing, or ask for its release.";
    Err(Error::new(403, message))
}
