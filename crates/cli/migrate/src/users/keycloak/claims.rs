//! The claims `roles` and `groups` of a client without the token profile, from its own mappers and from those of its
//! client scopes.

use super::{
    client_scopes::{Scopes, scope_mappings},
    export::Export,
    mapping::{GROUPS, Mapper, Mapping},
    roles::{self, Role},
};
use crate::users::json::text;
use quorate_tokens::settings::claim_mappings::Place;
use serde_json::Value;
use std::collections::BTreeSet;

/// Mappers that Keycloak adds by itself. Their claims describe the session or name audiences, and tokens here lack them.
const AUTOMATIC: [&str; 2] = ["oidc-usersessionmodel-note-mapper", "oidc-audience-resolve-mapper"];

/// Entry of `claimGroups` that gives no value. Without any entry, the claim would have all groups and roles.
pub(super) const NO_GROUPS: &str = "none=";

/// Settings of a client for the two claims.
#[derive(Default)]
pub(super) struct Claims {
    pub role_groups: BTreeSet<String>,
    /// Entries of `roleGroups` among which the administrator chooses.
    pub ambiguous_roles: Vec<String>,
    /// Empty if the client has no scope `groups`.
    pub claim_groups: BTreeSet<String>,
    /// Names of the mappers whose claims are missing here.
    pub left_out: Vec<String>,
    /// Differences from Keycloak's claims.
    pub notes: Vec<String>,
}

impl Claims {
    pub fn of(export: &Export, client: &Value, scopes: &Scopes<'_>) -> Self {
        let mapping = Mapping::new(export, client, scopes);
        let mut claims = Self::default();

        for mapper in mapping.mappers.iter().copied() {
            let is_about_access = mapper.maps_roles() || mapper.kind() == GROUPS;
            if mapper.maps_roles() && mapper.claim() == "roles" {
                claims.role_groups.extend(mapping.role_entries(mapper));
            } else if mapping.gives_groups(mapper) {
                claims.claim_groups.extend(mapping.group_entries(mapper));
            } else if !mapper.is_standard()
                && !AUTOMATIC.contains(&mapper.kind())
                && (mapper.scope.is_none() || is_about_access)
            {
                claims.left_out.push(text(&mapper.declaration["name"]).to_owned());
            }
        }

        // These apply only if a request names the scope, which is also when the claim appears here.
        for mapper in mapping.mappers_of("groups").filter(|_| scopes.optional.contains(&"groups")) {
            if mapping.gives_groups(mapper) {
                claims.claim_groups.extend(mapping.group_entries(mapper));
            } else {
                claims.left_out.push(text(&mapper.declaration["name"]).to_owned());
            }
        }
        let has_group_mapper = mapping.mappers.iter().any(|mapper| mapper.kind() == GROUPS);
        if claims.claim_groups.is_empty() && (has_group_mapper || scopes.all().any(|scope| scope == "groups")) {
            claims.claim_groups.insert(NO_GROUPS.to_owned());
        }

        // If any mapper writes `roles`, the application gives that claim a meaning of its own.
        let optional = scopes.optional.iter().flat_map(|scope| mapping.mappers_of(scope));
        if !mapping.mappers.iter().copied().chain(optional).any(|mapper| mapper.claim() == "roles") {
            claims.replace_standard_claims(&mapping);
        }
        claims
    }

    /// Puts the roles of the realm and of the client itself into `roles`, instead of Keycloak's two claims.
    fn replace_standard_claims(&mut self, mapping: &Mapping<'_>) {
        let id = mapping.client_id;
        let is_relevant = |role: &&Role| role.client.as_deref().is_none_or(|client| client == id);
        let mut roles: BTreeSet<&Role> = mapping.standard_roles().filter(is_relevant).collect();
        if roles.is_empty() {
            return;
        }
        self.notes.push(
            "its tokens have the claim roles instead of realm_access and resource_access, also ID tokens and userinfo"
                .to_owned(),
        );

        // The application could not tell such a role of the realm from its own.
        let of_client = mapping.export.hierarchy.roles().filter(|role| role.client.as_deref() == Some(id));
        let is_ambiguous = |name: &&str| roles.contains(&Role::new(None, name));
        let ambiguous: Vec<&str> = of_client.map(|role| role.name.as_str()).filter(is_ambiguous).collect();
        if !ambiguous.is_empty() {
            let choices = roles.iter().filter(|role| ambiguous.contains(&role.name.as_str()));
            self.ambiguous_roles = choices.filter_map(|role| entry(&role.group()?, &role.name)).collect();
            roles.retain(|role| !ambiguous.contains(&role.name.as_str()));
            self.notes.push(format!(
                "roles lacks {}, which both the realm and the client have: add one of each to its roleGroups",
                ambiguous.join(", ")
            ));
        }

        self.role_groups = mapping.entries(&roles, "", true);
    }
}

impl<'e> Mapping<'e> {
    /// Returns the roles of which a user needs one for a mapper to apply; `None` if it applies to all users.
    fn required_roles(&self, mapper: Mapper<'_>) -> Option<BTreeSet<Role>> {
        let roles = scope_mappings(self.export, "clientScope", mapper.scope?);
        (!roles.is_empty()).then(|| self.export.hierarchy.expand(roles))
    }

    /// Returns the roles that a mapper puts into the claim of each user who has them.
    fn roles_of(&self, mapper: Mapper<'_>) -> BTreeSet<&'e Role> {
        let required = self.required_roles(mapper);
        let selected = self.visible_roles().filter(|role| mapper.selects(role));
        selected.filter(|role| required.as_ref().is_none_or(|required| required.contains(*role))).collect()
    }

    /// Returns the roles in `realm_access` and `resource_access`.
    fn standard_roles(&self) -> impl Iterator<Item = &'e Role> {
        let is_plain = |mapper: &Mapper<'_>| {
            mapper.is_standard() && mapper.role_prefix().is_empty() && !self.places(*mapper).is_empty()
        };
        let mapped = self.mappers.iter().copied().filter(is_plain).flat_map(|mapper| self.roles_of(mapper));
        mapped.chain(self.visible_roles().filter(|_| self.has_built_in_roles_scope))
    }

    /// Returns the end of the entries for a mapper, which names the places of its claim; `None` if there is no place.
    fn entry_end(&self, mapper: Mapper<'_>) -> Option<String> {
        let places = Vec::from_iter(self.places(mapper).into_iter().map(Place::name));
        match places.len() {
            0 => None,
            count if count == Place::ALL.len() => Some(String::new()),
            _ => Some(format!("|{}", places.join(" "))),
        }
    }

    fn role_entries(&self, mapper: Mapper<'_>) -> Vec<String> {
        let Some(places) = self.entry_end(mapper) else { return Vec::new() };
        let applies_to_all = self.required_roles(mapper).is_none();
        let entries = self.entries(&self.roles_of(mapper), mapper.role_prefix(), applies_to_all);
        entries.into_iter().map(|entry| entry + &places).collect()
    }

    /// Returns entries of `roleGroups` that give exactly these roles. A wildcard stands for all roles of an owner, if
    /// `includes_later_roles` and the client's scope would also include roles that are created later.
    fn entries(&self, roles: &BTreeSet<&Role>, role_prefix: &str, includes_later_roles: bool) -> BTreeSet<String> {
        let owners: BTreeSet<Option<&str>> = roles.iter().map(|role| role.client.as_deref()).collect();
        let mut entries = BTreeSet::new();
        for owner in owners {
            let prefix = roles::prefix(owner);
            let lowercase = prefix.to_lowercase();
            let is_matched =
                |role: &&Role| role.group().is_some_and(|name| name.to_lowercase().starts_with(&lowercase));
            let is_wanted = |role: &Role| role.client.as_deref() == owner && roles.contains(&role);
            let is_in_scope = self.role_scope.is_none() || owner == Some(self.client_id);

            if includes_later_roles
                && is_in_scope
                && role_prefix.is_empty()
                && self.export.hierarchy.roles().filter(is_matched).all(is_wanted)
            {
                entries.insert(format!("{prefix}*"));
            } else {
                let own = roles.iter().filter(|role| role.client.as_deref() == owner);
                entries.extend(own.filter_map(|role| entry(&role.group()?, &format!("{role_prefix}{}", role.name))));
            }
        }
        entries
    }

    /// Whether a mapper puts the groups of every user into the claim `groups`.
    fn gives_groups(&self, mapper: Mapper<'_>) -> bool {
        mapper.kind() == GROUPS && mapper.claim() == "groups" && self.required_roles(mapper).is_none()
    }

    fn group_entries(&self, mapper: Mapper<'_>) -> Vec<String> {
        let Some(places) = self.entry_end(mapper) else { return Vec::new() };
        let has_full_path = mapper.config("full.path") == "true";
        let entries = self.export.hierarchy.groups().filter_map(|(path, name)| {
            let value = if has_full_path { path } else { name };
            entry(&roles::group_name(path), value)
        });
        entries.map(|entry| entry + &places).collect()
    }
}

/// Returns the entry that gives the members of a group a value; `None` if the server would read another value.
fn entry(group: &str, value: &str) -> Option<String> {
    (value == value.trim() && !value.contains(['=', '|'])).then(|| format!("{group}={value}"))
}
