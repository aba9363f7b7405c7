//! The scopes that grant a privilege at this server. Only a client's profile can grant them: no script, policy, API or
//! registration.

use super::{client::Client, provider::Provider};
use crate::error::{Code, Error, Result};
use quorate_app::{app::AppState, identity::issuers::MICROSERVICES};
use quorate_policy::api::PRIVILEGED_SCOPES;
use quorate_raft::{Kind, RealmPath};
use serde_json::Value;
use std::sync::Arc;

/// Returns the scopes with which the microservices introspect and exchange tokens, from the document of that service.
pub fn of_microservices(service: &Value) -> [&str; 2] {
    [("introspectScope", "introspect"), ("exchangeScope", "exchange")]
        .map(|(name, default)| service[name].as_str().filter(|scope| !scope.is_empty()).unwrap_or(default))
}

/// Whether a scope grants a privilege in `realm`.
pub fn is_privileged(app: &AppState, realm: &RealmPath, scope: &str) -> bool {
    let service = || app.document(realm, Kind::Service, MICROSERVICES);
    PRIVILEGED_SCOPES.contains(&scope)
        || *Provider::of(app, realm).registration.scope == *scope
        || service().is_some_and(|service| of_microservices(service.json()).contains(&scope))
}

/// Whether a script or policy may grant a scope to `client`.
pub fn may_be_granted(app: &AppState, realm: &RealmPath, client: &Client, scope: &str) -> bool {
    client.scope(scope).is_some() || !is_privileged(app, realm, scope)
}

/// Checks that a client which anybody could have added gets no scope that the realm's settings make a privilege. It may
/// have registered that scope earlier. The fixed ones can only come from an administrator.
///
/// # Errors
/// `invalid_scope`.
pub fn check_client(app: &AppState, realm: &RealmPath, client: &Client, scope: &[Arc<str>]) -> Result<()> {
    let is_by_settings = |scope: &str| !PRIVILEGED_SCOPES.contains(&scope) && is_privileged(app, realm, scope);
    let Some(scope) = scope.iter().find(|scope| client.is_unknown && is_by_settings(scope)) else {
        return Ok(());
    };
    let description =
        format!("The scope {scope} grants a privilege. An administrator must vouch for the client first.");
    Err(Error::new(Code::InvalidScope, description))
}

#[cfg(test)]
mod tests {
    use super::PRIVILEGED_SCOPES;
    use crate::settings::{client::*, config::values::REGISTRATION_SCOPE};

    #[test]
    fn every_scope_with_a_privilege_is_listed() {
        let used = [INTROSPECT_ALL, INTROSPECT_ANY_REALM, EVALUATE, MANAGE_STREAMS, READ_STREAMS];
        assert!(
            used.iter()
                .chain([&REGISTRATION_SCOPE, &crate::settings::uma::PROTECTION_SCOPE])
                .all(|scope| PRIVILEGED_SCOPES.contains(scope))
        );
    }
}
