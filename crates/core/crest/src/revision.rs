//! Decisions that are based on at least a given revision (ADR 53).

use crate::error::Error;
use actix_web::{HttpRequest, http::header::HeaderName};
use quorate_app::app::AppState;
use quorate_raft::LogPosition;

/// Request header: decide with at least this revision, which was returned by a write. An extension of this server.
pub const AT_LEAST_HEADER: &str = "X-Quorate-At-Least";

/// The same name, parsed once for lookups.
static AT_LEAST: HeaderName = HeaderName::from_static("x-quorate-at-least");

/// Checks that the state is at least as new as `request` demands. The read barrier has passed, so the views show
/// everything acknowledged before. If they do not show the revision, the cluster may not have reached it; one more log
/// entry makes this certain.
///
/// # Errors
/// Status 400 for an invalid revision, 412 for one that the cluster has not reached, 503 without quorum.
pub async fn at_least(app: &AppState, request: &HttpRequest) -> Result<(), Error> {
    let Some(header) = request.headers().get(&AT_LEAST) else {
        return Ok(());
    };
    let revision = header.to_str().ok().and_then(|text| text.parse().ok()).map(LogPosition);
    let invalid = || Error::bad_request(format!("Invalid value for header {AT_LEAST_HEADER}"));
    let revision = revision.ok_or_else(invalid)?;
    match app.has_reached(revision).await? {
        true => Ok(()),
        false => Err(Error::new(412, format!("Revision {} has not been reached", revision.0))),
    }
}
