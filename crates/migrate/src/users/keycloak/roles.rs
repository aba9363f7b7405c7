//! Roles of Keycloak become groups: `role/NAME` for the realm, and `client-role/CLIENT/NAME` for a client. A composite role
//! is a subgroup of the roles that it includes.

use crate::users::{
    Group, Record,
    json::{list, text},
};
use serde_json::Value;

/// Client whose roles are the rights of administrators.
pub const MANAGEMENT: &str = "realm-management";

/// Clients that are parts of Keycloak.
pub const BUILT_IN_CLIENTS: [&str; 6] =
    ["account", "account-console", "admin-cli", "broker", MANAGEMENT, "security-admin-console"];

/// Roles that only switch on features of Keycloak.
const BUILT_IN: [&str; 3] = ["offline_access", "uma_authorization", "uma_protection"];

/// Returns the start of the names of the groups for the roles of a client, or of the realm.
pub fn prefix(client: Option<&str>) -> String {
    client.map_or_else(|| "role/".to_owned(), |client| format!("client-role/{client}/"))
}

fn group(client: Option<&str>, role: &str) -> Option<String> {
    let is_built_in = BUILT_IN.contains(&role) || client.is_some_and(|client| BUILT_IN_CLIENTS.contains(&client));
    (!is_built_in).then(|| format!("{}{role}", prefix(client)))
}

/// Whether this is the group of the role that Keycloak gives to every new user.
pub fn is_default(group: &str) -> bool {
    group.starts_with("role/default-roles-")
}

/// Returns the elements of the realm's list, and of each client's list with its id.
fn all<'v>(of_realm: &'v Value, of_clients: &'v Value) -> impl Iterator<Item = (Option<&'v str>, &'v Value)> {
    let clients = of_clients.as_object().into_iter().flatten().map(|(client, roles)| (Some(client.as_str()), roles));
    [(None, of_realm)]
        .into_iter()
        .chain(clients)
        .flat_map(|(client, roles)| list(roles).iter().map(move |role| (client, role)))
}

/// Returns the groups for lists of role names.
pub fn groups(of_realm: &Value, of_clients: &Value) -> Vec<String> {
    all(of_realm, of_clients).filter_map(|(client, role)| group(client, text(role))).collect()
}

/// Returns the groups for the member `roles` of a realm.
pub fn declared(roles: &Value) -> Vec<Record> {
    let declare = |(client, role): (_, &Value)| {
        let name = group(client, text(&role["name"]))?;
        // Descriptions of Keycloak's own roles are keys of translations.
        let description = Some(text(&role["description"])).filter(|text| !text.is_empty() && !text.starts_with("${"));
        let parents = groups(&role["composites"]["realm"], &role["composites"]["client"]);
        Some(Record::Group(Group {
            origin: name.clone(),
            name,
            description: description.map(str::to_owned),
            parents,
            ..Group::default()
        }))
    };
    all(&roles["realm"], &roles["client"]).filter_map(declare).collect()
}
