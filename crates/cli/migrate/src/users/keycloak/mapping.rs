//! The protocol mappers of a client in an export, and the roles that they can see.

use super::{
    client_scopes::{Scopes, scope_mappings},
    export::Export,
    history::Reading,
    roles::Role,
};
use crate::users::json::{list, text};
use quorate_app::state::user_profile::{GIVEN_NAME, MAIL, SURNAME};
use quorate_tokens::settings::claim_mappings::Place;
use serde_json::Value;
use std::collections::BTreeSet;

/// Properties of a user in Keycloak, each with the name of its attribute here.
pub(super) const USER_PROPERTIES: [(&str, &str); 3] =
    [("email", MAIL.name), ("firstName", GIVEN_NAME.name), ("lastName", SURNAME.name)];

pub(super) const REALM_ROLES: &str = "oidc-usermodel-realm-role-mapper";
pub(super) const CLIENT_ROLES: &str = "oidc-usermodel-client-role-mapper";
pub(super) const GROUPS: &str = "oidc-group-membership-mapper";

/// Protocol mapper.
#[derive(Clone, Copy)]
pub(super) struct Mapper<'e> {
    pub declaration: &'e Value,
    /// Client scope that has it; `None` for the client's own.
    pub scope: Option<&'e str>,
}

impl<'e> Mapper<'e> {
    pub fn kind(self) -> &'e str {
        text(&self.declaration["protocolMapper"])
    }

    pub fn config(self, name: &str) -> &'e str {
        match &self.declaration["config"][name] {
            Value::Bool(true) => "true",
            Value::Bool(false) => "false",
            other => text(other),
        }
    }

    pub fn claim(self) -> &'e str {
        self.config("claim.name")
    }

    /// Returns the audience that it adds; empty if it adds none.
    pub fn audience(self) -> &'e str {
        match self.config("included.client.audience") {
            "" => self.config("included.custom.audience"),
            client => client,
        }
    }

    /// Whether Keycloak applies it to introspection responses.
    pub fn is_introspected(self) -> bool {
        match self.config("introspection.token.claim") {
            "" => self.config("access.token.claim") == "true",
            flag => flag == "true",
        }
    }

    pub fn maps_roles(self) -> bool {
        [REALM_ROLES, CLIENT_ROLES].contains(&self.kind())
    }

    /// Whether it fills `realm_access` or `resource_access`, as the built-in scope `roles` does.
    pub fn is_standard(self) -> bool {
        match self.kind() {
            REALM_ROLES => self.claim() == "realm_access.roles",
            CLIENT_ROLES => self.claim() == "resource_access.${client_id}.roles",
            _ => false,
        }
    }

    pub fn selects(self, role: &Role) -> bool {
        match (self.kind(), role.client.as_deref()) {
            (REALM_ROLES, None) => true,
            (CLIENT_ROLES, Some(client)) => ["", client].contains(&self.config("usermodel.clientRoleMapping.clientId")),
            _ => false,
        }
    }

    /// Returns the text that it puts in front of each role.
    pub fn role_prefix(self) -> &'e str {
        match self.kind() {
            REALM_ROLES => self.config("usermodel.realmRoleMapping.rolePrefix"),
            _ => self.config("usermodel.clientRoleMapping.rolePrefix"),
        }
    }
}

/// A client with the mappers that apply to all its tokens.
pub(super) struct Mapping<'e> {
    pub export: &'e Export,
    pub client: &'e Value,
    pub client_id: &'e str,
    pub mappers: Vec<Mapper<'e>>,
    /// Whether it has the scope `roles`, and the export leaves that scope to Keycloak.
    pub has_built_in_roles_scope: bool,
    /// Roles that its tokens may have; `None` for all.
    pub role_scope: Option<BTreeSet<Role>>,
    /// Roles that a mapper renames, for all or some of its tokens.
    pub renamed_roles: Vec<&'e str>,
    pub reading: Reading,
}

impl<'e> Mapping<'e> {
    pub fn new(export: &'e Export, client: &'e Value, scopes: &Scopes<'e>) -> Self {
        let client_id = text(&client["clientId"]);
        let has_full_scope = client["fullScopeAllowed"].as_bool().unwrap_or(client["consentRequired"] != true);
        let role_scope = (!has_full_scope).then(|| {
            let own = export.hierarchy.roles().filter(|role| role.client.as_deref() == Some(client_id));
            let mut roles = scope_mappings(export, "client", client_id);
            roles.extend(own.cloned());
            roles.extend(scopes.default.iter().flat_map(|scope| scope_mappings(export, "clientScope", scope)));
            export.hierarchy.expand(roles)
        });

        let has_built_in_roles_scope =
            scopes.default.contains(&"roles") && export.find("clientScopes", "name", "roles").is_null();
        let own = list(&client["protocolMappers"]).iter().map(|declaration| Mapper { declaration, scope: None });
        let mut mapping = Self {
            export,
            client,
            client_id,
            mappers: own.collect(),
            has_built_in_roles_scope,
            role_scope,
            renamed_roles: Vec::new(),
            reading: scopes.reading,
        };

        for scope in &scopes.default {
            mapping.mappers.extend(mapping.mappers_of(scope));
        }

        let optional = scopes.optional.iter().filter(|_| !scopes.reading.is_first());
        let optional = optional.flat_map(|scope| mapping.mappers_of(scope));
        let renaming =
            mapping.mappers.iter().copied().chain(optional).filter(|it| it.kind() == "oidc-role-name-mapper");
        mapping.renamed_roles = renaming.map(|mapper| mapper.config("role")).collect();
        mapping
    }

    pub fn mappers_of(&self, scope: &'e str) -> impl Iterator<Item = Mapper<'e>> + use<'e> {
        let export: &'e Export = self.export;
        let declarations = list(&export.find("clientScopes", "name", scope)["protocolMappers"]).iter();
        declarations
            .filter(|declaration| declaration["protocol"] != "saml")
            .map(move |declaration| Mapper { declaration, scope: Some(scope) })
    }

    /// Returns the roles that the client's tokens may have under their own names.
    pub fn visible_roles(&self) -> impl Iterator<Item = &'e Role> {
        let export: &'e Export = self.export;
        export.hierarchy.roles().filter(move |role| {
            role.group().is_some()
                && self.role_scope.as_ref().is_none_or(|scope| scope.contains(*role))
                && !self.is_renamed(role)
        })
    }

    pub fn is_renamed(&self, role: &Role) -> bool {
        self.renamed_roles.iter().any(|name| role.is_named(name))
    }

    /// Whether access tokens have only the claims of mappers that say so.
    pub fn is_lightweight(&self) -> bool {
        self.client["attributes"]["client.use.lightweight.access.token.enabled"] == "true"
    }

    /// Returns the places that get the claim of a mapper.
    pub fn places(&self, mapper: Mapper<'_>) -> Vec<Place> {
        let switch = |place| match place {
            Place::UserInfo if !mapper.config("userinfo.token.claim").is_empty() => "userinfo.token.claim",
            Place::IdToken | Place::UserInfo => "id.token.claim",
            Place::AccessToken if self.is_lightweight() => "lightweight.claim",
            Place::AccessToken => "access.token.claim",
        };
        Place::ALL.into_iter().filter(|place| mapper.config(switch(*place)) == "true").collect()
    }
}
