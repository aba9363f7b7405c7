//! Roles of Keycloak become groups: `role/NAME` for the realm, and `client-role/CLIENT/NAME` for a client. A composite role
//! is a subgroup of the roles that it includes.

use super::history::Reading;
use crate::users::json::{list, text};
use quorate_app::state::principal::user_id;
use quorate_tokens::keycloak::roles as naming;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

pub use naming::prefix;

/// Client whose roles let users see and edit their own account.
pub const ACCOUNT: &str = "account";

/// Client whose roles are the rights of administrators.
pub const MANAGEMENT: &str = "realm-management";

/// Clients that are parts of Keycloak.
pub const BUILT_IN_CLIENTS: [&str; 6] =
    [ACCOUNT, "account-console", "admin-cli", "broker", MANAGEMENT, "security-admin-console"];

/// Roles that only switch on features of Keycloak.
const BUILT_IN: [&str; 3] = ["offline_access", "uma_authorization", "uma_protection"];

/// Role of the realm or of a client.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Role {
    /// `None` for the realm.
    pub client: Option<String>,
    pub name: String,
}

impl Role {
    pub fn new(client: Option<&str>, name: &str) -> Self {
        Self { client: client.map(str::to_owned), name: name.to_owned() }
    }

    /// Returns the roles that the record of a user or group names.
    pub fn assigned_to(record: &Value) -> Vec<Self> {
        Self::listed(&record["realmRoles"], &record["clientRoles"])
    }

    fn listed(of_realm: &Value, of_clients: &Value) -> Vec<Self> {
        all(of_realm, of_clients).map(|(client, role)| Self::new(client, text(role))).collect()
    }

    /// Returns the name of its group; `None` for a role of Keycloak itself.
    pub fn group(&self) -> Option<String> {
        let client = self.client.as_deref();
        let is_built_in =
            BUILT_IN.contains(&self.name.as_str()) || client.is_some_and(|client| BUILT_IN_CLIENTS.contains(&client));
        (!is_built_in).then(|| self.setting())
    }

    /// Returns its name in the settings of a client, which is that of its group if it has one.
    pub fn setting(&self) -> String {
        format!("{}{}", prefix(self.client.as_deref()), self.name)
    }

    /// Whether the server reads [`setting`](Self::setting) as this role.
    pub fn has_clear_name(&self) -> bool {
        self.name != "*" && !self.name.is_empty() && (self.client.is_none() || !self.name.contains('/'))
    }

    /// Whether it gives rights in Keycloak's administration or identity brokering, which applications cannot use here.
    pub fn is_administrative(&self) -> bool {
        self.client.as_deref().is_some_and(|client| client != ACCOUNT && BUILT_IN_CLIENTS.contains(&client))
    }

    /// Whether the configuration of an authenticator means this role. It has `CLIENT.ROLE` for the role of a client.
    pub fn is_named(&self, name: &str) -> bool {
        match &self.client {
            Some(client) => name == format!("{client}.{}", self.name),
            None => name == self.name,
        }
    }
}

/// Returns the name for a group path in an export.
pub fn group_name(path: &str) -> String {
    naming::group_name(&unescaped(path))
}

/// Keycloak can write a slash in the name of a group as `~/`.
fn unescaped(path: &str) -> String {
    path.replace("~/", "/")
}

/// Whether this is the group of the role that Keycloak gives to every new user.
pub fn is_default(group: &str) -> bool {
    group.starts_with("role/default-roles-")
}

/// Returns the roles that Keycloak gives to every new user, unless a realm changes them.
pub(super) fn built_in_defaults(reading: Reading) -> Vec<Role> {
    let of_realm = ["offline_access", "uma_authorization"].map(|name| Role::new(None, name));
    let of_account = ["manage-account", "view-profile"].map(|name| Role::new(Some(ACCOUNT), name));
    let included = (!reading.is_first()).then(account_links);

    of_realm.into_iter().chain(of_account).chain(included).collect()
}

fn account_links() -> Role {
    Role::new(Some(ACCOUNT), "manage-account-links")
}

/// Returns the elements of the realm's list, and of each client's list with its id.
fn all<'v>(of_realm: &'v Value, of_clients: &'v Value) -> impl Iterator<Item = (Option<&'v str>, &'v Value)> {
    let clients = of_clients.as_object().into_iter().flatten().map(|(client, roles)| (Some(client.as_str()), roles));
    [(None, of_realm)]
        .into_iter()
        .chain(clients)
        .flat_map(|(client, roles)| list(roles).iter().map(move |role| (client, role)))
}

/// Returns the groups for roles.
pub fn groups(roles: Vec<Role>) -> Vec<String> {
    roles.iter().filter_map(Role::group).collect()
}

/// Returns the roles that the declaration of a composite role includes.
pub fn included(declaration: &Value) -> Vec<Role> {
    Role::listed(&declaration["composites"]["realm"], &declaration["composites"]["client"])
}

/// Returns each role in the member `roles` of a realm, with its declaration.
pub fn declared(roles: &Value) -> impl Iterator<Item = (Role, &Value)> {
    all(&roles["realm"], &roles["client"]).map(|(client, role)| (Role::new(client, text(&role["name"])), role))
}

/// The roles and groups of a realm, with the roles that each of them gives.
#[derive(Default)]
pub struct Hierarchy {
    /// Each role with those that it includes.
    roles: BTreeMap<Role, Vec<Role>>,
    /// The groups with each path. There can be several, because a name can have slashes.
    groups: BTreeMap<String, Vec<Group>>,
    /// Names of the attributes that some group has, in lower case.
    group_attributes: BTreeSet<String>,
    /// Whether the files themselves have the role [`account_links`].
    names_account_links: bool,
}

struct Group {
    name: String,
    /// Its own roles, and those of the groups above it.
    roles: Vec<Role>,
}

impl Hierarchy {
    /// Reads the members `roles` and `groups` of a realm. Keycloak also creates the roles that are only `assigned`.
    pub fn new(roles: &Value, groups: &[Value], assigned: BTreeSet<Role>) -> Self {
        let mut hierarchy = Self::default();
        hierarchy.mention(assigned);

        for (role, declaration) in declared(roles) {
            hierarchy.mention(included(declaration));
            hierarchy.roles.insert(role, included(declaration));
        }
        for group in groups {
            hierarchy.add_group("", &[], group);
        }

        hierarchy.names_account_links = hierarchy.roles.contains_key(&account_links());

        // Keycloak creates the default role with these composites, if the export does not declare it.
        let is_undeclared =
            |role: &&Role| is_default(&role.setting()) && declared(roles).all(|(other, _)| other != **role);
        for role in Vec::from_iter(hierarchy.roles().filter(is_undeclared).cloned()) {
            hierarchy.mention(built_in_defaults(Reading::Second));
            hierarchy.roles.insert(role, built_in_defaults(Reading::Second));
        }
        hierarchy
    }

    /// Whether a reading knows of a role.
    pub(super) fn is_known(&self, role: &Role, reading: Reading) -> bool {
        !reading.is_first() || self.names_account_links || *role != account_links()
    }

    fn mention(&mut self, roles: impl IntoIterator<Item = Role>) {
        for role in roles {
            self.roles.entry(role).or_default();
        }
    }

    fn add_group(&mut self, parent: &str, inherited: &[Role], group: &Value) {
        let path = format!("{parent}/{}", text(&group["name"]));
        let mut roles = Role::assigned_to(group);
        self.mention(roles.clone());
        roles.extend_from_slice(inherited);

        let attributes = group["attributes"].as_object().into_iter().flatten();
        self.group_attributes.extend(attributes.map(|(name, _)| name.to_lowercase()));

        for child in list(&group["subGroups"]) {
            self.add_group(&path, &roles, child);
        }
        self.groups.entry(path).or_default().push(Group { name: text(&group["name"]).to_owned(), roles });
    }

    pub fn roles(&self) -> impl Iterator<Item = &Role> {
        self.roles.keys()
    }

    /// Returns the roles that are assigned to some group.
    pub fn roles_of_groups(&self) -> impl Iterator<Item = Role> {
        self.groups.values().flatten().flat_map(|group| group.roles.clone())
    }

    pub fn has_group_attribute(&self, name: &str) -> bool {
        self.group_attributes.contains(&name.to_lowercase())
    }

    /// Returns the path and the name of each group.
    pub fn groups(&self) -> impl Iterator<Item = (&str, &str)> {
        self.groups.iter().flat_map(|(path, groups)| groups.iter().map(|group| (path.as_str(), group.name.as_str())))
    }

    /// Returns each name that several roles or groups would have here, with their descriptions.
    pub fn ambiguous_names(&self) -> Vec<(String, Vec<String>)> {
        let roles = self.roles().filter_map(|role| {
            let owner = role.client.as_deref().unwrap_or("the realm");
            Some((role.group()?, format!("the role `{}` of {owner}", role.name)))
        });
        let groups = self.groups().map(|(path, name)| (group_name(path), format!("the group `{name}` at {path}")));

        let mut by_id = BTreeMap::<String, (String, Vec<String>)>::new();
        for (name, description) in roles.chain(groups) {
            let (_, descriptions) = by_id.entry(user_id(&name)).or_insert_with(|| (name, Vec::new()));
            descriptions.push(description);
        }
        by_id.into_values().filter(|(_, descriptions)| descriptions.len() > 1).collect()
    }

    /// Returns the groups to which a path in the record of a user may refer.
    fn groups_at(&self, path: &Value) -> &[Group] {
        let path = format!("/{}", text(path).trim_start_matches('/'));
        let groups = self.groups.get(&path).or_else(|| self.groups.get(&unescaped(&path)));
        groups.map(Vec::as_slice).unwrap_or_default()
    }

    /// Whether a path in the record of a user fits several groups, so that the user's roles are unknown.
    pub fn has_ambiguous_group(&self, user: &Value) -> bool {
        list(&user["groups"]).iter().any(|path| self.groups_at(path).len() > 1)
    }

    /// Returns these roles and all that they include.
    pub fn expand(&self, mut pending: Vec<Role>) -> BTreeSet<Role> {
        let mut expanded = BTreeSet::new();
        while let Some(role) = pending.pop() {
            if !expanded.contains(&role) {
                pending.extend(self.roles.get(&role).into_iter().flatten().cloned());
                expanded.insert(role);
            }
        }
        expanded
    }

    /// Returns all roles of a user: its own, those of its groups, and those that they include.
    pub fn roles_of(&self, user: &Value) -> BTreeSet<Role> {
        let mut roles = Role::assigned_to(user);
        for group in list(&user["groups"]).iter().flat_map(|path| self.groups_at(path)) {
            roles.extend_from_slice(&group.roles);
        }
        self.expand(roles)
    }
}
