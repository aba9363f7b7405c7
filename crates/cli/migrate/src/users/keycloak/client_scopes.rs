//! The client scopes of a client, and which of them it gets here.

use super::{export::Export, roles::Role};
use crate::users::json::{list, text};
use quorate_policy::api::PRIVILEGED_SCOPES;
use quorate_tokens::{scope_list::is_scope, settings::privileged};
use serde_json::Value;

pub(super) const OFFLINE: &str = "offline_access";

/// Scopes that Keycloak gives to every client, and does not list in tokens.
const HIDDEN: [&str; 5] = ["acr", "basic", "roles", "service_account", "web-origins"];

/// Client scopes of a client.
pub(super) struct Scopes<'e> {
    pub default: Vec<&'e str>,
    pub optional: Vec<&'e str>,
}

impl<'e> Scopes<'e> {
    /// A client that lists no scopes has those of the realm.
    pub fn of(export: &'e Export, client: &'e Value) -> Self {
        let listed = |default: &'e Value, optional: &'e Value| {
            let names = |scopes| list(scopes).iter().map(text).collect();
            (!default.is_null() || !optional.is_null())
                .then(|| Self { default: names(default), optional: names(optional) })
        };

        let realm = &export.settings;
        listed(&client["defaultClientScopes"], &client["optionalClientScopes"])
            .or_else(|| listed(&realm["defaultDefaultClientScopes"], &realm["defaultOptionalClientScopes"]))
            .unwrap_or_else(|| Self { default: vec!["profile", "email", "roles"], optional: Vec::new() })
    }

    /// Like [`of`](Self::of), with the optional scopes that Keycloak gives to a client if the export names none.
    pub fn with_built_in(export: &'e Export, client: &'e Value) -> Self {
        let mut scopes = Self::of(export, client);

        let of_client = ["defaultClientScopes", "optionalClientScopes"].map(|name| &client[name]);
        let of_realm = ["defaultDefaultClientScopes", "defaultOptionalClientScopes"].map(|name| &export.settings[name]);
        if of_client.into_iter().chain(of_realm).all(Value::is_null) {
            scopes.optional = vec!["address", "phone", "microprofile-jwt"];
            scopes.optional.extend((!is_limited_to_roles(export, OFFLINE)).then_some(OFFLINE));
        }

        // This one is for SAML.
        for list in [&mut scopes.default, &mut scopes.optional] {
            list.retain(|scope| {
                *scope != "role_list" && export.find("clientScopes", "name", scope)["protocol"] != "saml"
            });
        }
        scopes
    }

    /// Whether a scope applies to all tokens, and none lists it.
    pub fn is_hidden_default(&self, export: &Export, scope: &str) -> bool {
        self.default.contains(&scope) && !is_listed_in_tokens(export, scope)
    }

    pub fn all(&self) -> impl Iterator<Item = &'e str> {
        self.default.iter().chain(&self.optional).copied()
    }
}

/// Whether Keycloak gave a scope only to users with certain roles. Here, every user of a client can get its scopes.
pub(super) fn is_limited_to_roles(export: &Export, scope: &str) -> bool {
    let roles = scope_mappings(export, "clientScope", scope);
    if scope != OFFLINE {
        return !roles.is_empty();
    }

    // This one always needs the role of its name, which all users have by default.
    let role = Role::new(None, OFFLINE);
    let is_usual = roles.is_empty() || roles.contains(&role);
    !is_usual || export.common_roles.as_ref().is_some_and(|common| !common.contains(&role))
}

/// Whether tokens list a scope in their claim `scope`.
pub(super) fn is_listed_in_tokens(export: &Export, scope: &str) -> bool {
    let declaration = export.find("clientScopes", "name", scope);
    if declaration.is_null() {
        !HIDDEN.contains(&scope)
    } else {
        declaration["attributes"]["include.in.token.scope"] != "false"
    }
}

/// Whether a client may get a scope with this name: it is valid, and gives no privilege at this server.
pub(super) fn has_usable_name(scope: &str, provider: &Value) -> bool {
    let is_privileged = PRIVILEGED_SCOPES.contains(&scope)
        || privileged::of_microservices(&Value::Null).contains(&scope)
        || provider["clientDynamicRegistrationConfig"]["dynamicClientRegistrationScope"] == scope;
    is_scope(scope) && !scope.contains('|') && !is_privileged
}

/// Returns the roles that are mapped to the scope of a `client` or `clientScope`.
pub(super) fn scope_mappings(export: &Export, kind: &str, name: &str) -> Vec<Role> {
    let of_clients = export.settings["clientScopeMappings"].as_object().into_iter().flatten();
    let of_clients = of_clients.map(|(client, mappings)| (Some(client.as_str()), mappings));

    let mut roles = Vec::new();
    for (owner, mappings) in of_clients.chain([(None, &export.settings["scopeMappings"])]) {
        for mapping in list(mappings).iter().filter(|mapping| mapping[kind] == name) {
            roles.extend(list(&mapping["roles"]).iter().map(|role| Role::new(owner, text(role))));
        }
    }
    roles
}
