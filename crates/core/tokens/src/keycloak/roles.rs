//! The names that roles and groups of Keycloak have here. A role is a group: `role/NAME` for the realm, and
//! `client-role/CLIENT/NAME` for a client. A group is named by its path, without the first slash.

/// Start of the names for the roles of the realm.
pub const REALM_ROLES: &str = "role/";

/// Start of the names for the roles of clients.
pub const CLIENT_ROLES: &str = "client-role/";

/// Start of the name of a group whose path would be taken for a role.
const RENAMED: &str = "group/";

/// Role of the realm or of a client.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Role {
    /// Id of its client; `None` for the realm.
    pub client: Option<String>,
    /// Its name.
    pub name: String,
}

impl Role {
    /// Creates a role.
    pub fn new(client: Option<&str>, name: &str) -> Self {
        Self { client: client.map(str::to_owned), name: name.to_owned() }
    }

    /// Returns the role that a group stands for. Ids of clients can be URLs, so the last slash ends the id.
    pub fn of_group(group: &str) -> Option<Self> {
        let (client, name) = match group.strip_prefix(REALM_ROLES) {
            Some(name) => (None, name),
            None => group.strip_prefix(CLIENT_ROLES)?.rsplit_once('/').map(|(client, name)| (Some(client), name))?,
        };
        (!name.is_empty() && client != Some("")).then(|| Self::new(client, name))
    }

    /// Returns the name of its group.
    pub fn group_name(&self) -> String {
        format!("{}{}", prefix(self.client.as_deref()), self.name)
    }
}

/// Returns the start of the names of the groups for the roles of a client, or of the realm.
pub fn prefix(client: Option<&str>) -> String {
    client.map_or_else(|| REALM_ROLES.to_owned(), |client| format!("{CLIENT_ROLES}{client}/"))
}

/// Whether `entry` is valid in a list of roles.
pub(crate) fn is_role(entry: &str) -> bool {
    Role::of_group(entry).is_some_and(|role| role.name != "*")
}

/// Whether `entry` is valid in `roleScope`.
pub(crate) fn is_scope_entry(entry: &str) -> bool {
    entry.strip_prefix(CLIENT_ROLES) == Some("*") || Role::of_group(entry).is_some()
}

/// The roles that a client's tokens may have.
#[derive(Clone, Debug, Default)]
pub struct RoleScope {
    has_all_client_roles: bool,
    /// The name `*` stands for all roles of an owner.
    roles: Vec<Role>,
}

impl RoleScope {
    /// Reads the entries of `roleScope`.
    pub fn new(entries: &[impl AsRef<str>]) -> Self {
        let entries = || entries.iter().map(AsRef::as_ref);
        Self {
            has_all_client_roles: entries().any(|entry| entry.strip_prefix(CLIENT_ROLES) == Some("*")),
            roles: entries().filter_map(Role::of_group).collect(),
        }
    }

    /// Whether the tokens may have this role.
    pub fn includes(&self, role: &Role) -> bool {
        let is_listed =
            |listed: &Role| listed.client == role.client && (listed.name == "*" || listed.name == role.name);
        (self.has_all_client_roles && role.client.is_some()) || self.roles.iter().any(is_listed)
    }
}

/// Whether a name is reserved for roles. Names of groups are compared without regard to case.
fn is_reserved(name: &str) -> bool {
    let lowercase = name.to_lowercase();
    lowercase.starts_with(REALM_ROLES) || lowercase.starts_with(CLIENT_ROLES)
}

/// Returns the name for a group path: `/staff/sales` becomes `staff/sales`. No group gets the name of a role.
pub fn group_name(path: &str) -> String {
    let name = path.trim_start_matches('/');
    if is_reserved(name) { format!("{RENAMED}{name}") } else { name.to_owned() }
}

/// A group as Keycloak names it.
#[derive(Debug, PartialEq, Eq)]
pub struct Group<'g> {
    /// Its path, without the first slash.
    pub path: &'g str,
    /// Its name within its parent.
    pub name: &'g str,
}

impl<'g> Group<'g> {
    /// Returns the group with this name here; `None` for a role. A name can have slashes, so only `all`, the groups of
    /// one of its members, tell where the name of its parent ends.
    pub fn of(name: &'g str, all: &[impl AsRef<str>]) -> Option<Self> {
        if is_reserved(name) {
            return None;
        }
        let is_member = |group: &str| all.iter().any(|other| other.as_ref() == group);

        let original = name.strip_prefix(RENAMED).filter(|path| is_reserved(path) && !is_member("group"));
        let path = original.unwrap_or(name);

        let is_parent = |parent: &str| is_member(parent) || is_member(&group_name(parent));
        let parent_end = path.rmatch_indices('/').map(|(at, _)| at).find(|at| path.get(..*at).is_some_and(is_parent));
        Some(Self { path, name: parent_end.and_then(|at| path.get(at + 1..)).unwrap_or(path) })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_role_is_read_back_from_its_group() {
        for role in [Role::new(None, "a/b"), Role::new(Some("wiki"), "admin"), Role::new(Some("https://a/b"), "c")] {
            assert_eq!(Role::of_group(&role.group_name()), Some(role));
        }
        for group in ["staff", "role/", "client-role/wiki", "client-role//x", "group/role/x"] {
            assert_eq!(Role::of_group(group), None, "{group}");
        }
    }

    #[test]
    fn a_scope_includes_only_the_roles_of_its_owners() {
        let scope = RoleScope::new(&["role/editor", "client-role/wiki/*"]);
        for (client, name, expected) in [
            (None, "editor", true),
            (None, "admin", false),
            (Some("wiki"), "admin", true),
            (Some("wiki/old"), "admin", false),
            (Some("shop"), "editor", false),
        ] {
            assert_eq!(scope.includes(&Role::new(client, name)), expected, "{client:?} {name}");
        }

        assert!(!RoleScope::default().includes(&Role::new(None, "editor")));
        assert!(!RoleScope::new(&["client-role/*"]).includes(&Role::new(None, "editor")));
    }

    #[test]
    fn a_slash_in_a_name_does_not_make_a_subgroup() {
        let all = ["staff", "staff/sales", "not/admin", "role", "group/role/x", "role/editor"];
        let named = |name| Group::of(name, &all).map(|group| (group.path, group.name));

        assert_eq!(named("staff/sales"), Some(("staff/sales", "sales")));
        assert_eq!(named("not/admin"), Some(("not/admin", "not/admin")));
        assert_eq!(named("group/role/x"), Some(("role/x", "x")));
        assert_eq!(named("role/editor"), None);
    }
}
