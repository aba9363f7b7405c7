//! Owners of APIs and clients, and the teams within whose names and hosts they create objects.

use super::{
    field::{Field, Result, distinct, is_name},
    gateway::{ApiHost, base_path, host_key},
    wire,
    workloads::{ALLOWED_WORKLOADS, WorkloadSelector},
};
use serde_json::Value;
use std::sync::Arc;

/// Maximum number of owners of an object, and of members of a team.
pub const MAX_OWNERS: usize = 50;

/// Maximum number of hosts of a team.
const MAX_TEAM_HOSTS: usize = 200;

/// Maximum number of groups, and of attributes, that a team may name.
const MAX_ALLOWED_NAMES: usize = 200;

/// Somebody who may manage an object.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Owner {
    /// The members of a team, by its name.
    Team(Arc<str>),
    /// The members of a group, by its name.
    Group(Arc<str>),
    /// A client that acts for itself, by its id.
    Client(Arc<str>),
}

impl Owner {
    /// Parses the member `owners` of an object; `None` if it has none.
    ///
    /// # Errors
    /// The first invalid field.
    pub fn list_in(object: &Value) -> Result<Option<Vec<Self>>> {
        let root = Field::root(object);
        let owners = root.restriction("owners", "keep the current owners")?;
        owners.optional().map(|owners| owners.list(MAX_OWNERS, Self::parse).map(distinct)).transpose()
    }

    fn parse(field: &Field<'_>) -> Result<Self> {
        let members = field.object(wire::fields::<wire::Owner>(), &[])?;
        match members.keys().next().filter(|_| members.len() == 1).map(String::as_str) {
            Some("team") => field.member("team").name().map(Self::Team),
            Some("group") => field.member("group").name().map(Self::Group),
            Some(_) => field.member("client").name().map(Self::Client),
            None => field.invalid("must have exactly one of `team`, `group` and `client`"),
        }
    }

    /// Whether it is a team. Other owners are *direct*: their rights do not end with a membership.
    pub const fn is_team(&self) -> bool {
        matches!(self, Self::Team(_))
    }

    /// Returns the field that names it, and its name.
    pub fn parts(&self) -> (&'static str, &str) {
        match self {
            Self::Team(name) => ("team", name),
            Self::Group(name) => ("group", name),
            Self::Client(id) => ("client", id),
        }
    }

    /// Returns a list as it is declared.
    pub fn list_to_json(owners: &[Self]) -> Value {
        wire::to_json(&Self::list_to_wire(owners))
    }

    pub(super) fn list_to_wire(owners: &[Self]) -> Vec<wire::Owner> {
        owners.iter().map(Self::to_wire).collect()
    }

    fn to_wire(&self) -> wire::Owner {
        let nobody = wire::Owner::default();

        match self.clone() {
            Self::Team(name) => wire::Owner { team: Some(name), ..nobody },
            Self::Group(name) => wire::Owner { group: Some(name), ..nobody },
            Self::Client(id) => wire::Owner { client: Some(id), ..nobody },
        }
    }
}

/// A host, or a part of one, at which a team may serve APIs.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct TeamHost {
    /// In lower case; with a leading dot, it stands for all names below it.
    host: String,
    /// Without a final slash; empty for the whole host.
    path: Box<str>,
}

impl TeamHost {
    fn parse(field: &Field<'_>) -> Result<Self> {
        let text = field.text()?;
        let (authority, path) = text.split_at(text.find('/').unwrap_or(text.len()));
        let name = authority.strip_prefix("*.").unwrap_or(authority);
        let host = host_key(name).filter(|_| !name.contains(':'));
        let Some((host, path)) = host.zip(if path.is_empty() { Some("") } else { base_path(path) }) else {
            return field.invalid("must be like hr.example.com, *.hr.example.com or api.example.com/hr");
        };
        Ok(Self { host: if name == authority { host } else { format!(".{host}") }, path: path.into() })
    }

    /// Whether it has everything below `path` at a [host](host_key).
    pub fn covers(&self, host: &str, path: &str) -> bool {
        let has_host = if self.host.starts_with('.') { host.ends_with(&self.host) } else { self.host == host };
        has_host && path.strip_prefix(&*self.path).is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
    }

    /// Whether `host` is the wildcard that stands for its host, and some request below `path` belongs to it.
    pub fn is_matched_by_wildcard(&self, host: &str, path: &str) -> bool {
        !self.host.starts_with('.')
            && ApiHost::wildcard_for(&self.host).is_some_and(|wildcard| wildcard == host)
            && super::base_paths_overlap(&self.path, path)
    }

    /// Whether some request belongs to both.
    pub fn overlaps(&self, other: &Self) -> bool {
        let is_below = |one: &Self, two: &Self| two.host.starts_with('.') && one.host.ends_with(&two.host);
        (self.host == other.host || is_below(self, other) || is_below(other, self))
            && super::base_paths_overlap(&self.path, &other.path)
    }

    /// Whether it stands for all names below a host.
    pub fn is_wildcard(&self) -> bool {
        self.host.starts_with('.')
    }

    /// Whether it is an exact host, and has some of the requests below `path` at a host or a wildcard.
    fn has_part_of(&self, host: &str, path: &str) -> bool {
        (self.host == host && super::base_paths_overlap(&self.path, path)) || self.is_matched_by_wildcard(host, path)
    }

    fn text(&self) -> String {
        format!("{}{}{}", if self.host.starts_with('.') { "*" } else { "" }, self.host, self.path)
    }
}

/// Groups that a team may name in its APIs.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum AllowedGroup {
    /// One group: its name in a request, and its id in a stored declaration.
    One(Arc<str>),
    /// The groups whose present names begin with this text. It is declared with a final `*`.
    Prefix(Arc<str>),
}

impl AllowedGroup {
    fn parse(field: &Field<'_>) -> Result<Self> {
        let name = field.name()?;

        Ok(name.strip_suffix('*').map_or_else(|| Self::One(name.clone()), |prefix| Self::Prefix(prefix.into())))
    }

    fn text(&self) -> String {
        match self {
            Self::One(name) => name.to_string(),
            Self::Prefix(prefix) => format!("{prefix}*"),
        }
    }
}

/// Declaration of a team.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Team {
    /// Name, in lower case.
    pub name: Arc<str>,
    /// Text for administrators.
    pub description: Option<String>,
    /// Start of the names of the APIs and clients that its members create.
    pub prefix: Arc<str>,
    /// Where its APIs may be served.
    pub hosts: Vec<TeamHost>,
    /// Groups and clients.
    pub members: Vec<Owner>,
    /// Groups that its APIs may name. With `None`, conditions of routes name none, and access rules any.
    pub allowed_groups: Option<Vec<AllowedGroup>>,
    /// Attributes of users that the conditions of its routes may compare.
    pub allowed_attributes: Vec<Arc<str>>,
    /// Workloads that it may bind to its clients.
    pub allowed_workloads: Vec<WorkloadSelector>,
}

impl Team {
    /// Parses the declaration of the team `name`.
    ///
    /// # Errors
    /// The first invalid field.
    pub fn parse(name: &str, declaration: &Value) -> Result<Self> {
        let team = Field::root(declaration);
        team.object(wire::fields::<wire::Team>(), &["_id", "_rev"])?;
        if !is_name(name, "._-") || name != name.to_ascii_lowercase() {
            return team.member("name").invalid("use lower-case ASCII letters, digits, `.`, `_` and `-`");
        }
        if team.member("name").optional().is_some_and(|field| field.value != name) {
            return team.member("name").invalid(format!("must be `{name}`; a team cannot be renamed"));
        }
        let prefix = team.member("prefix").name()?;
        if !is_name(&prefix, "._-") {
            return team.member("prefix").invalid("must be the start of a name, such as `hr-`");
        }
        let member = |field: &Field<'_>| match Owner::parse(field)? {
            Owner::Team(_) => field.invalid("must be a `group` or a `client`"),
            member => Ok(member),
        };
        let description = team.member("description").optional().map(|field| field.text()).transpose()?;

        let groups = team.restriction("allowedGroups", "let access rules name any group")?.optional();
        let groups = groups.map(|field| field.list(MAX_ALLOWED_NAMES, AllowedGroup::parse)).transpose()?;
        let attributes = team.member("allowedAttributes").list(MAX_ALLOWED_NAMES, |field| field.name())?;

        Ok(Self {
            name: name.into(),
            description: description.map(str::to_owned),
            prefix,
            hosts: distinct(team.member("hosts").list(MAX_TEAM_HOSTS, TeamHost::parse)?),
            members: distinct(team.member("members").list(MAX_OWNERS, member)?),
            allowed_groups: groups.map(distinct),
            allowed_attributes: distinct(attributes),
            allowed_workloads: WorkloadSelector::list_in(declaration, ALLOWED_WORKLOADS)?,
        })
    }

    /// Whether release 0.4 can read the declaration. Its nodes would ignore the whole team otherwise.
    pub fn is_readable_by_release_0_4(&self) -> bool {
        self.allowed_groups.is_none() && self.allowed_attributes.is_empty() && self.allowed_workloads.is_empty()
    }

    /// Whether a name begins with its prefix. Names of APIs are unique in any letter case, so case is ignored.
    pub fn has_name(&self, name: &str) -> bool {
        name.get(..self.prefix.len()).is_some_and(|start| start.eq_ignore_ascii_case(&self.prefix))
    }

    /// Whether it has everything below `path` at a host. An exact host of another of the realm's `teams` wins over its
    /// wildcards.
    pub fn has_address(&self, host: &str, path: &str, teams: &[Arc<Self>]) -> bool {
        let is_of_other_team = || {
            let others = teams.iter().filter(|team| team.name != self.name);
            others.flat_map(|team| &team.hosts).any(|theirs| theirs.has_part_of(host, path))
        };

        self.hosts.iter().any(|own| own.covers(host, path) && !(own.is_wildcard() && is_of_other_team()))
    }

    /// Returns the JSON that is stored and shown.
    pub fn to_json(&self) -> Value {
        wire::to_json(&wire::Team {
            name: Some(self.name.clone()),
            description: self.description.clone(),
            prefix: self.prefix.clone(),
            hosts: Some(self.hosts.iter().map(TeamHost::text).collect()),
            members: Some(Owner::list_to_wire(&self.members)),
            allowed_groups: self.allowed_groups.as_ref().map(|groups| groups.iter().map(AllowedGroup::text).collect()),
            allowed_attributes: wire::non_empty(self.allowed_attributes.clone()),
            allowed_workloads: wire::non_empty(self.allowed_workloads.iter().map(WorkloadSelector::to_wire)),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn host(text: &str) -> TeamHost {
        TeamHost::parse(&Field::root(&json!(text))).unwrap()
    }

    #[test]
    fn a_host_covers_only_whole_labels_and_segments() {
        for (own, name, path, is_covered) in [
            ("HR.example.com", "hr.example.com", "", true),
            ("hr.example.com", "x.hr.example.com", "", false),
            ("*.hr.example.com", "a.b.hr.example.com", "/v1", true),
            ("*.hr.example.com", "xhr.example.com", "", false),
            ("*.hr.example.com", "hr.example.com", "", false),
            ("api.example.com/hr/", "api.example.com", "/hr/v1", true),
            ("api.example.com/hr", "api.example.com", "/hrx", false),
            ("api.example.com/hr", "api.example.com", "", false),
        ] {
            assert_eq!(host(own).covers(name, path), is_covered, "{own} {name}{path}");
        }
        for text in ["", "*", "https://a", "a:80", "a/../b", "a.*"] {
            assert!(TeamHost::parse(&Field::root(&json!(text))).is_err(), "{text}");
        }
    }

    #[test]
    fn a_wildcard_stands_for_the_hosts_with_one_more_label() {
        for (own, path, is_matched) in [
            ("hr.example.com", "/v1", true),
            ("api.example.com/hr", "", true),
            ("api.example.com/hr", "/shop", false),
            ("a.hr.example.com", "", false),
            ("*.example.com", "", false),
        ] {
            assert_eq!(host(own).is_matched_by_wildcard("*.example.com", path), is_matched, "{own} {path}");
        }
    }

    #[test]
    fn an_empty_list_of_groups_is_not_a_missing_one() {
        let parse = |groups: Value| Team::parse("hr", &json!({"prefix": "hr-", "allowedGroups": groups}));

        for groups in [json!([]), json!(["support", "tenant-*", "*"])] {
            let team = parse(groups.clone()).unwrap();
            assert!(!team.is_readable_by_release_0_4());
            assert_eq!(team.to_json()["allowedGroups"], groups);
        }
        assert_eq!(parse(Value::Null).unwrap_err().field, "allowedGroups");
        assert!(Team::parse("hr", &json!({"prefix": "hr-"})).unwrap().is_readable_by_release_0_4());
    }

    #[test]
    fn hosts_overlap_if_a_request_belongs_to_both() {
        for (one, other, overlap) in [
            ("a.com", "a.com/x", true),
            ("*.a.com", "b.a.com", true),
            ("*.a.com", "*.b.a.com", true),
            ("*.a.com", "a.com", false),
            ("a.com/x", "a.com/y", false),
        ] {
            assert_eq!((host(one).overlaps(&host(other)), host(other).overlaps(&host(one))), (overlap, overlap));
        }
    }
}
