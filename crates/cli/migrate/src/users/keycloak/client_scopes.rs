//! The client scopes of a client, and which of them it gets here.

use super::{export::Export, history::Reading, roles::Role};
use crate::users::json::{list, text};
use quorate_policy::api::PRIVILEGED_SCOPES;
use quorate_tokens::{scope_list::is_scope, settings::privileged};
use serde_json::Value;

pub(super) const OFFLINE: &str = "offline_access";

/// Scopes that Keycloak gives to every client, and does not list in tokens.
const HIDDEN: [&str; 5] = ["acr", "basic", "roles", "service_account", "web-origins"];

/// Scopes that Keycloak creates, and gives to each new client by default and as optional ones.
const BUILT_IN_DEFAULT: [&str; 3] = ["profile", "email", "roles"];
const BUILT_IN_OPTIONAL: [&str; 3] = ["address", "phone", "microprofile-jwt"];

/// Attribute of a realm with which Keycloak creates its own scopes, although the file declares some.
pub(super) const CREATE_BUILT_IN: &str = "CreateDefaultClientScopes";

/// Client scopes of a client.
pub(super) struct Scopes<'e> {
    pub default: Vec<&'e str>,
    pub optional: Vec<&'e str>,
    /// Those that it names or would usually have, but that Keycloak neither finds in the files nor creates.
    pub undeclared: Vec<&'e str>,
    /// The rules for them and their mappers.
    pub reading: Reading,
}

impl<'e> Scopes<'e> {
    /// A client that lists no scopes has those of the realm.
    pub fn of(export: &'e Export, client: &'e Value, reading: Reading) -> Self {
        let listed = |default: &'e Value, optional: &'e Value| {
            let names = |scopes| list(scopes).iter().map(text).collect();
            (!default.is_null() || !optional.is_null()).then(|| Self {
                default: names(default),
                optional: names(optional),
                undeclared: Vec::new(),
                reading,
            })
        };

        let realm = &export.settings;
        listed(&client["defaultClientScopes"], &client["optionalClientScopes"])
            .or_else(|| listed(&realm["defaultDefaultClientScopes"], &realm["defaultOptionalClientScopes"]))
            .unwrap_or_else(|| Self {
                default: BUILT_IN_DEFAULT.into(),
                optional: Vec::new(),
                undeclared: Vec::new(),
                reading,
            })
    }

    /// Like [`of`](Self::of), with the scopes that Keycloak adds by itself, and without those that it does not find.
    pub fn with_built_in(export: &'e Export, client: &'e Value, reading: Reading) -> Self {
        let mut scopes = Self::of(export, client, reading);

        if client["defaultClientScopes"].is_null() && client["optionalClientScopes"].is_null() {
            match reading {
                Reading::First => scopes.add_usual_optional(export),
                Reading::Second => scopes.add_built_in(export),
            }
        }

        // This one is for SAML.
        for list in [&mut scopes.default, &mut scopes.optional] {
            list.retain(|scope| {
                *scope != "role_list" && export.find("clientScopes", "name", scope)["protocol"] != "saml"
            });
            scopes.undeclared.extend(list.extract_if(.., |scope| !reading.is_first() && !exists(export, scope)));
        }

        // Tokens here are the same without these.
        scopes.undeclared.retain(|scope| *scope == "roles" || !(HIDDEN.contains(scope) || *scope == "openid"));
        scopes
    }

    /// Adds Keycloak's own optional scopes, if the realm names no defaults.
    fn add_usual_optional(&mut self, export: &Export) {
        let lists = ["defaultDefaultClientScopes", "defaultOptionalClientScopes"];

        if lists.into_iter().all(|name| export.settings[name].is_null()) {
            self.optional.extend(BUILT_IN_OPTIONAL);
            self.optional.extend((!is_limited_to_roles(export, OFFLINE)).then_some(OFFLINE));
        }
    }

    /// Adds the scopes that Keycloak creates, which become defaults of the realm.
    fn add_built_in(&mut self, export: &Export) {
        if !creates_built_in(export) && export.settings["defaultDefaultClientScopes"].is_null() {
            self.undeclared.append(&mut self.default);
        }

        let present = Vec::from_iter(self.all());
        let is_added = |scope: &&str| {
            !present.contains(scope) && exists(export, scope) && export.find("clientScopes", "name", scope).is_null()
        };
        let is_offline_used = !is_limited_to_roles(export, OFFLINE) || export.is_assigned(&Role::new(None, OFFLINE));

        self.default.extend(BUILT_IN_DEFAULT.into_iter().filter(is_added));
        self.optional.extend(BUILT_IN_OPTIONAL.into_iter().chain(is_offline_used.then_some(OFFLINE)).filter(is_added));
    }

    /// Whether a scope applies to all tokens, and none lists it.
    pub fn is_hidden_default(&self, export: &Export, scope: &str) -> bool {
        self.default.contains(&scope) && !is_listed_in_tokens(export, scope)
    }

    pub fn all(&self) -> impl Iterator<Item = &'e str> {
        self.default.iter().chain(&self.optional).copied()
    }
}

fn creates_built_in(export: &Export) -> bool {
    export.settings["clientScopes"].is_null() || export.settings["attributes"][CREATE_BUILT_IN] == "true"
}

/// Whether Keycloak has a scope after it has imported the files.
fn exists(export: &Export, scope: &str) -> bool {
    let is_built_in = [&BUILT_IN_DEFAULT[..], &BUILT_IN_OPTIONAL, &HIDDEN, &["organization"]].concat().contains(&scope);

    scope == OFFLINE
        || (creates_built_in(export) && is_built_in)
        || !export.find("clientScopes", "name", scope).is_null()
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
