//! What a user's groups mean for one client: whether the user may sign in to it, and with which roles.

use crate::state::{
    principal::{user_id, user_key},
    views::Views,
};
use quorate_raft::RealmPath;
use std::collections::BTreeSet;

/// Source of a role.
#[derive(Clone, Debug)]
enum RoleRule {
    /// The members of the group with this id have this role.
    Group(String, String),
    /// Each group whose name starts so gives the rest of its name.
    Prefix(String),
}

/// A client's settings about groups.
#[derive(Clone, Debug, Default)]
pub struct ClientGroups {
    /// Ids of the groups whose members may sign in; empty for all users.
    allowed: Vec<String>,
    roles: Vec<RoleRule>,
}

impl ClientGroups {
    /// Reads the settings `allowedGroups` and `roleGroups`. An entry that names no group matches nobody.
    pub fn new(allowed: &[Box<str>], roles: &[Box<str>]) -> Self {
        let rule = |entry: &str| match (entry.rsplit_once('='), entry.strip_suffix('*')) {
            (Some((group, role)), _) => RoleRule::Group(user_id(group.trim()), role.trim().to_owned()),
            (None, Some(prefix)) => RoleRule::Prefix(prefix.to_owned()),
            (None, None) => RoleRule::Group(user_id(entry), entry.to_owned()),
        };
        Self {
            allowed: allowed.iter().map(|name| user_id(name.trim())).collect(),
            roles: roles.iter().map(|entry| rule(entry.trim())).collect(),
        }
    }

    /// Whether the user with this name may sign in.
    pub fn admits(&self, views: &Views, realm: &RealmPath, user: &str) -> bool {
        self.allowed.is_empty() || {
            let own = views.groups_of(realm, &user_key(views, realm, user).id);
            own.iter().any(|id| self.allowed.iter().any(|allowed| **allowed == **id))
        }
    }

    /// Returns the roles of the user with this name; `None` if the client has no roles.
    pub fn roles(&self, views: &Views, realm: &RealmPath, user: &str) -> Option<BTreeSet<String>> {
        self.roles.first()?;
        let mut roles = BTreeSet::new();
        for name in views.group_names(realm, user) {
            roles.extend(self.roles.iter().filter_map(|rule| match rule {
                RoleRule::Group(id, role) => (user_id(&name) == *id).then(|| role.clone()),
                RoleRule::Prefix(prefix) => {
                    let (start, role) = name.split_at_checked(prefix.len())?;
                    (user_id(start) == user_id(prefix)).then(|| role.to_owned())
                }
            }));
        }
        roles.remove("");
        Some(roles)
    }
}
