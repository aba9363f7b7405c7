//! Whether anything in a realm relies on second factors, apart from its MFA policy.
//!
//! The tests err towards reliance: a wrong "yes" only makes a user verify a factor before a change of credentials.

use super::mfa;
use crate::state::{
    layers::{Layers, PROVIDER},
    views::Views,
};
use quorate_raft::{Kind, RealmPath};
use serde_json::Value;

/// Section of the provider's settings with the authentication context classes.
const OPENID: &str = "advancedOIDCConfig";

/// Types of the nodes that verify a user's registered device.
const VERIFIERS: [&str; 3] = ["OathTokenVerifierNode", "WebAuthnAuthenticationNode", "DeviceSigningVerifierNode"];

/// Types of the policy conditions that can tell which journey or nodes a login has passed.
const LOGIN_CONDITIONS: [&str; 7] =
    ["AuthLevel", "AuthScheme", "AuthenticateToService", "ResourceEnvIP", "Script", "SessionProperty", "Transaction"];

/// Whether an API, a client, the provider or a policy of a realm can require a second factor.
pub fn is_on_mfa(views: &Views, realm: &RealmPath) -> bool {
    is_required_by_api(views, realm) || is_class_configured(views, realm) || is_journey_required(views, realm)
}

fn is_required_by_api(views: &Views, realm: &RealmPath) -> bool {
    !views.apis.matching(realm, |api| api.requires_mfa()).is_empty()
}

/// Whether the provider, a client, a group of clients or a policy names the class or the method of MFA.
fn is_class_configured(views: &Views, realm: &RealmPath) -> bool {
    let provider = Layers::of(views, realm, PROVIDER);
    let defaults = provider.value(OPENID, "defaultACR").and_then(Value::as_array);

    defaults.is_some_and(|classes| classes.iter().any(|class| class == mfa::CLASS))
        || has_string(views, realm, Kind::OAuth2Client, &[mfa::CLASS])
        || has_string(views, realm, Kind::AgentGroup, &[mfa::CLASS])
        || has_string(views, realm, Kind::Policy, &[mfa::CLASS, "mfa"])
}

/// Whether some journey verifies a device, and the provider or a policy can require a particular journey.
fn is_journey_required(views: &Views, realm: &RealmPath) -> bool {
    let nodes = views.rows(realm, Kind::Node);
    let mut node_types = nodes.iter().filter_map(|row| row.id.split('/').next());
    if !node_types.any(|node_type| VERIFIERS.contains(&node_type)) {
        return false;
    }

    let provider = Layers::of(views, realm, PROVIDER);
    let mapping = provider.value(OPENID, "loaMapping").and_then(Value::as_object);

    mapping.is_some_and(|classes| !classes.is_empty()) || has_string(views, realm, Kind::Policy, &LOGIN_CONDITIONS)
}

/// Whether a document of this kind contains one of these JSON strings. No document is parsed.
fn has_string(views: &Views, realm: &RealmPath, kind: Kind, strings: &[&str]) -> bool {
    let quoted: Vec<String> = strings.iter().map(|string| format!("\"{string}\"")).collect();
    let rows = views.rows(realm, kind);
    let mut bodies = rows.iter().filter_map(|row| str::from_utf8(&row.entry.document.body).ok());

    bodies.any(|body| quoted.iter().any(|string| body.contains(string)))
}
