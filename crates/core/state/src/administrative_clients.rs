//! Clients whose tokens may use the REST API or SCIM.

use super::inheritance::CLIENT_STATUS;
use quorate_policy::api::{READ_SCOPE, SCIM_PRIVILEGED_SCOPE, SCIM_SCOPE, WRITE_SCOPE};
use serde_json::Value;

/// Scopes of the REST API and of SCIM.
pub const ADMINISTRATIVE_SCOPES: [&str; 4] = [READ_SCOPE, WRITE_SCOPE, SCIM_SCOPE, SCIM_PRIVILEGED_SCOPE];

/// Returns the [`ADMINISTRATIVE_SCOPES`] in a client's own document. Inherited ones give no privilege.
pub fn administrative_scopes(client: &Value) -> impl Iterator<Item = &str> {
    let (section, _) = CLIENT_STATUS;
    let lists = ["scopes", "defaultScopes"].map(|name| &client[section][name]);
    let entries = lists.into_iter().filter_map(Value::as_array).flatten().filter_map(Value::as_str);

    // An entry may continue with a text for the consent page.
    let names = entries.filter_map(|entry| entry.split('|').next());
    names.filter(|name| ADMINISTRATIVE_SCOPES.contains(name))
}

/// Whether a client has one of the [`ADMINISTRATIVE_SCOPES`].
pub fn is_administrative(client: &Value) -> bool {
    administrative_scopes(client).next().is_some()
}
