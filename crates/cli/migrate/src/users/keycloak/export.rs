//! Everything in an export except its users. It can be spread over several files, in any order.

use super::{
    history::{History, Reading},
    links,
    options::KeycloakOptions,
    roles::{self, Hierarchy, Role},
    service_account,
};
use crate::users::json::{list, text};
use quorate_crest::Object;
use serde_json::{Value, json};
use std::{
    collections::{BTreeMap, BTreeSet},
    path::PathBuf,
};

/// Required actions that enroll a passkey.
pub(super) const PASSKEY_ACTIONS: [&str; 2] = ["webauthn-register", "webauthn-register-passwordless"];

/// What one file contributes.
#[derive(Default)]
pub struct Part {
    pub(super) realm: Option<String>,
    /// Members of the realm other than its name, users, groups and clients.
    pub(super) settings: Object,
    pub(super) groups: Vec<Value>,
    pub(super) clients: Vec<Value>,
    pub(super) has_federated_users: bool,
    has_unverified_addresses: bool,
    linked_providers: BTreeSet<String>,
    assigned_roles: BTreeSet<Role>,
    /// Roles that the record of each user names; `None` if there are no users.
    common_roles: Option<BTreeSet<Role>>,
    /// Roles that the record of some user names.
    users_roles: BTreeSet<Role>,
    /// Ids of the clients whose service account is disabled.
    disabled_services: BTreeSet<String>,
    /// The record of each client's service account.
    service_accounts: BTreeMap<String, Value>,
}

impl Part {
    /// Keeps what the conversion of clients must know about a user.
    pub(super) fn note_user(&mut self, user: &Value) {
        self.assigned_roles.extend(Role::assigned_to(user));
        self.linked_providers.extend(links::of(user).into_keys());
        let Some(client) = user["serviceAccountClientId"].as_str() else {
            self.has_unverified_addresses |= !text(&user["email"]).is_empty() && user["emailVerified"] != true;
            self.users_roles.extend(Role::assigned_to(user));
            return self.keep_common(Role::assigned_to(user).into_iter().collect());
        };

        if user["enabled"] != true {
            self.disabled_services.insert(client.to_owned());
        }
        let members = service_account::MEMBERS.map(|name| (name, user[name].clone()));
        self.service_accounts.insert(client.to_owned(), Value::from_iter(members));
    }

    fn keep_common(&mut self, mut roles: BTreeSet<Role>) {
        if let Some(common) = &self.common_roles {
            roles.retain(|role| common.contains(role));
        }
        self.common_roles = Some(roles);
    }

    fn add(&mut self, other: Self) -> Result<(), String> {
        for (name, value) in other.settings {
            if self.settings.get(&name).is_some_and(|earlier| *earlier != value) {
                return Err(format!("`{name}` differs from that in another file: import one export at a time"));
            }
            self.settings.insert(name, value);
        }

        if let Some(roles) = other.common_roles {
            self.keep_common(roles);
        }
        self.realm = self.realm.take().or(other.realm);
        self.groups.extend(other.groups);
        self.clients.extend(other.clients);
        self.has_federated_users |= other.has_federated_users;
        self.has_unverified_addresses |= other.has_unverified_addresses;
        self.assigned_roles.extend(other.assigned_roles);
        self.users_roles.extend(other.users_roles);
        self.linked_providers.extend(other.linked_providers);
        self.disabled_services.extend(other.disabled_services);
        self.service_accounts.extend(other.service_accounts);
        Ok(())
    }
}

/// Configuration of a Keycloak realm.
pub(crate) struct Export {
    /// File that messages about the clients name.
    pub path: PathBuf,
    /// What the user has asked for.
    pub options: KeycloakOptions,
    /// Name of the realm in Keycloak.
    pub(super) realm: Option<String>,
    /// Whether each client that exists here has the token profile. An import does not change that.
    pub(super) existing_profiles: BTreeMap<String, bool>,
    /// The history of each client that exists here.
    pub(super) histories: BTreeMap<String, History>,
    pub(super) settings: Value,
    pub(super) clients: Vec<Value>,
    pub(super) hierarchy: Hierarchy,
    /// Roles that all users are known to have; `None` if the files have no users.
    pub(super) common_roles: Option<BTreeSet<Role>>,
    /// Roles that some user or group is known to have.
    pub(super) users_roles: BTreeSet<Role>,
    pub(super) disabled_services: BTreeSet<String>,
    pub(super) service_accounts: BTreeMap<String, Value>,
    pub(super) has_federated_users: bool,
    pub(super) has_unverified_addresses: bool,
    /// Aliases of the identity providers to which some user is linked.
    pub(super) linked_providers: BTreeSet<String>,
    /// Whether the cluster accepts the settings of clients that need this level.
    pub(super) has_format_level_7: bool,
    /// Whether the realm's own file is missing, so that its settings are unknown.
    pub has_only_users: bool,
}

impl Export {
    /// Joins the parts of several files; `None` if there are none.
    pub fn join(parts: impl Iterator<Item = (PathBuf, Part)>) -> Result<Option<Self>, String> {
        let mut whole = Part::default();
        let mut path = None;
        for (file, part) in parts {
            if path.is_none() || !part.clients.is_empty() {
                path = Some(file.clone());
            }
            whole.add(part).map_err(|error| format!("{}: {error}", file.display()))?;
        }
        Ok(path.map(|path| Self::new(path, whole)))
    }

    pub(super) fn new(path: PathBuf, whole: Part) -> Self {
        let has_only_users = whole.settings.is_empty() && whole.groups.is_empty() && whole.clients.is_empty();
        let settings = Value::Object(whole.settings);
        let hierarchy = Hierarchy::new(&settings["roles"], &whole.groups, whole.assigned_roles);
        Self {
            path,
            options: KeycloakOptions::default(),
            realm: whole.realm,
            existing_profiles: BTreeMap::new(),
            histories: BTreeMap::new(),
            common_roles: whole.common_roles.map(|roles| hierarchy.expand(Vec::from_iter(roles))),
            users_roles: hierarchy.expand(whole.users_roles.into_iter().chain(hierarchy.roles_of_groups()).collect()),
            hierarchy,
            settings,
            clients: whole.clients,
            disabled_services: whole.disabled_services,
            service_accounts: whole.service_accounts,
            has_federated_users: whole.has_federated_users,
            has_unverified_addresses: whole.has_unverified_addresses,
            linked_providers: whole.linked_providers,
            has_format_level_7: true,
            has_only_users,
        }
    }

    /// Returns each name that several roles or groups would have here, with their descriptions.
    pub fn ambiguous_names(&self) -> Vec<(String, Vec<String>)> {
        self.hierarchy.ambiguous_names()
    }

    /// Returns the roles that Keycloak gives to every new user.
    pub(super) fn default_roles(&self, reading: Reading) -> BTreeSet<Role> {
        let default = self.settings["defaultRole"]["name"].as_str().map(|name| Role::new(None, name));
        match default.filter(|role| self.hierarchy.roles().any(|declared| declared == role)) {
            Some(role) => self.hierarchy.expand(vec![role]),
            None => roles::built_in_defaults(reading).into_iter().collect(),
        }
    }

    /// Returns the roles of a client's service account.
    pub(super) fn roles_of_service_account(&self, client: &str, reading: Reading) -> BTreeSet<Role> {
        match self.service_accounts.get(client) {
            Some(account) => self.hierarchy.roles_of(account),
            None if reading.is_first() => BTreeSet::new(),
            // Keycloak has written the file, so the account exists elsewhere, and may have lost any role.
            None if !self.settings["keycloakVersion"].is_null() => BTreeSet::new(),
            // Keycloak creates it when it reads the file.
            None => &self.default_roles(reading) | &self.hierarchy.roles_of(&self.new_user()),
        }
    }

    /// Whether some user, group or service account in the files has a role.
    pub(super) fn is_assigned(&self, role: &Role) -> bool {
        let mut accounts = self.service_accounts.values();

        self.users_roles.contains(role) || accounts.any(|account| self.hierarchy.roles_of(account).contains(role))
    }

    /// Returns the roles and groups that Keycloak gives to every new user, in the form of a user's record.
    pub(super) fn new_user(&self) -> Value {
        // Releases before 13 have lists instead of one composite role.
        let of_realm = list(&self.settings["defaultRoles"]).iter().chain(self.settings["defaultRole"].get("name"));
        let of_clients = self.clients.iter().map(|client| (text(&client["clientId"]), client["defaultRoles"].clone()));

        json!({
            "realmRoles": Vec::from_iter(of_realm),
            "clientRoles": Value::from_iter(of_clients),
            "groups": self.settings["defaultGroups"],
        })
    }

    /// Returns the history of the client with this id, or that with which a new one starts.
    pub(super) fn history(&self, id: &str) -> History {
        let reading = if self.has_format_level_7 { Reading::Second } else { Reading::First };

        self.histories.get(id).copied().unwrap_or(History { reading, had_prefixes: false })
    }

    /// Whether the client with this id has the token profile `keycloak` after the import.
    pub(super) fn gives_profile(&self, id: &str) -> bool {
        self.existing_profiles.get(id).copied().unwrap_or(!self.options.no_token_profile)
    }

    /// Returns the element of a list of the realm whose member `key` has this value; null if there is none.
    pub(super) fn find(&self, name: &str, key: &str, value: &str) -> &Value {
        list(&self.settings[name]).iter().find(|element| element[key] == value).unwrap_or(&Value::Null)
    }

    /// Whether Keycloak carries out this required action.
    pub(super) fn is_action_enabled(&self, alias: &str) -> bool {
        self.find("requiredActions", "alias", alias)["enabled"] != false
    }

    /// Returns the required actions that each new user gets.
    pub(super) fn default_actions(&self) -> impl Iterator<Item = &str> {
        let actions = list(&self.settings["requiredActions"]).iter();
        actions
            .filter(|action| action["defaultAction"] == true && action["enabled"] != false)
            .map(|action| text(&action["alias"]))
    }
}

/// Whether a required action enrolls a second factor.
pub(super) fn is_enrollment(action: &str) -> bool {
    action == "CONFIGURE_TOTP" || PASSKEY_ACTIONS.contains(&action)
}
