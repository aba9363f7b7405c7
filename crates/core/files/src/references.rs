//! The names of other objects in an object.

use quorate_policy::api::comparison::Loss;
use quorate_raft::Kind;
use serde_json::Value;

/// What a named object is to the one that names it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    /// A caller in a rule, a condition or a binding.
    Caller,
    /// An owner.
    Owner,
    /// A member or a subgroup.
    Member,
    /// An API that accepts the tokens of an issuer.
    Audience,
    /// A group whose members may sign in, or get a claim or a header.
    SelectedGroup,
    /// The issuer of workloads.
    Issuer,
    /// A name that gives nothing, as in a test or a restriction.
    Mention,
}

impl Role {
    /// Whether the entry ends with the named object. The document then has a reference to it, which the log removes.
    ///
    /// Other entries stay: without its last entry, a list of selected groups would admit everybody.
    pub const fn ends_with_target(self) -> bool {
        matches!(self, Self::Caller | Self::Owner | Self::Member | Self::Audience)
    }

    /// Returns what the deletion of the named object takes from the one that names it.
    pub const fn loss(self) -> Option<Loss> {
        match self {
            Self::Caller => Some(Loss::Rules),
            Self::Owner => Some(Loss::Owner),
            Self::Member => Some(Loss::Member),
            Self::Audience | Self::SelectedGroup => Some(Loss::Access),
            Self::Issuer => Some(Loss::Workloads),
            Self::Mention => None,
        }
    }
}

/// A name in an entry of a list.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Reference {
    /// The kind of the named document.
    pub kind: Kind,
    /// Its name, or in a document its id.
    pub name: String,
    /// What it is to the object.
    pub role: Role,
    /// JSON pointer to the list, or to the mapping whose keys are names.
    pub list: String,
    /// Position of the entry.
    pub index: usize,
}

/// Collects the references of one object.
pub(crate) struct Collector<'o> {
    object: &'o Value,
    found: Vec<Reference>,
}

impl<'o> Collector<'o> {
    pub const fn of(object: &'o Value) -> Self {
        Self { object, found: Vec::new() }
    }

    /// Adds the entries of a list of names, or the keys of a mapping.
    pub fn names(&mut self, list: &str, kind: Kind, role: Role) {
        let names: Vec<Option<&str>> = match self.object.pointer(list) {
            Some(Value::Array(entries)) => entries.iter().map(Value::as_str).collect(),
            Some(Value::Object(members)) => members.keys().map(|name| Some(name.as_str())).collect(),
            _ => Vec::new(),
        };

        for (index, name) in names.into_iter().enumerate() {
            self.add(list, index, kind, name, role);
        }
    }

    /// Adds the names in a list of mappings such as `{client: orders, group: sales}`.
    pub fn entries(&mut self, list: &str, role: Role) {
        const MEMBERS: [(&str, Kind); 5] = [
            ("client", Kind::OAuth2Client),
            ("user", Kind::User),
            ("group", Kind::Group),
            ("team", Kind::Team),
            ("issuer", Kind::WorkloadIssuer),
        ];
        let entries = self.object.pointer(list).and_then(Value::as_array).into_iter().flatten();

        for (index, entry) in entries.enumerate() {
            for (member, kind) in MEMBERS {
                self.add(list, index, kind, entry[member].as_str(), role);
            }
        }
    }

    pub fn add(&mut self, list: &str, index: usize, kind: Kind, name: Option<&str>, role: Role) {
        // Patterns, such as `*` and `tenant-{id}`, name no single user or group.
        let is_pattern = |name: &str| {
            matches!(kind, Kind::User | Kind::Group)
                && role != Role::Member
                && (name.ends_with('*') || name.contains('{'))
        };

        if let Some(name) = name.filter(|name| !is_pattern(name)) {
            self.found.push(Reference { kind, name: name.to_owned(), role, list: list.to_owned(), index });
        }
    }

    pub fn finish(self) -> Vec<Reference> {
        self.found
    }
}
