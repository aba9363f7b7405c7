//! Tells the denials of an API's callers from those of scanners and stray requests, for the alerts. No response depends
//! on it.

use crate::credentials;
use actix_web::HttpRequest;
use metrics::counter;
use quorate_app::{app::AppState, state::views::DeclaredApi};
use quorate_base::telemetry::UNMATCHED_CALLER_CHECKS;
use quorate_policy::api::{AccessRule, RuleClient};
use quorate_raft::RealmPath;
use quorate_tokens::active::{self, Issuance};

fn issuance(app: &AppState, check: &HttpRequest) -> Option<Issuance> {
    active::issuance(app, check, &credentials::offered(check)?)
}

/// Whether a check has an unexpired token that the realm has issued for the API, or to a client that its rules name. The
/// token need not be active.
pub(crate) fn is_caller_of(app: &AppState, realm: &RealmPath, declared: &DeclaredApi, check: &HttpRequest) -> bool {
    let Some(issued) = issuance(app, check).filter(|issued| issued.realm == realm.as_str()) else { return false };
    let names_client = |rule: &AccessRule| matches!(&rule.client, RuleClient::Named(id) if **id == *issued.client);

    issued.api.as_deref() == Some(&*declared.api.name) || declared.api.access.iter().any(names_client)
}

/// Counts a check that matches no API, if it has an unexpired token of this server. That shows that a declaration or a
/// gateway is wrong.
pub(crate) fn count_unmatched(app: &AppState, check: &HttpRequest) {
    if issuance(app, check).is_some() {
        counter!(UNMATCHED_CALLER_CHECKS).increment(1);
    }
}
