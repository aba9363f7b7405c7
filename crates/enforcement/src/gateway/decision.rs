//! The decision on a request, from its routes and its caller. Checks and explanations share it.

use super::{denial::Denial, path, routes::Reached};
use quorate_policy::api::{Api, Enforcement};
use std::sync::Arc;

/// Decides whether a request may pass. `granted` has the scopes of its token, or why no token counts.
///
/// A caller without a valid token does not learn what is wrong with the path.
pub(super) fn decide(
    reached: &Result<Reached<'_>, Denial>,
    granted: Result<&[Arc<str>], &Denial>,
) -> Result<(), Denial> {
    if reached.as_ref().is_ok_and(Reached::is_public) {
        return Ok(());
    }
    let granted = granted.map_err(Denial::clone)?;
    let reached = reached.as_ref().map_err(Denial::clone)?;
    match reached.routes().all(|(_, route)| route.requirement.is_met_by(granted)) {
        true => Ok(()),
        false => Err(Denial::InsufficientScope(reached.required(granted))),
    }
}

/// Whether a request that is denied passes all the same. One with dot segments never does: the gateway or a server may
/// take it to another API, which enforces its rules.
pub(super) fn is_only_reported(api: &Api, path: Option<&str>) -> bool {
    api.gateway.enforcement == Enforcement::Report && path.is_none_or(|path| path::reject_dot_segments(path).is_ok())
}
