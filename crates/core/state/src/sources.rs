//! The sources of what is recorded about a user: blocks, memberships and verified addresses (ADR 68).
//!
//! Several parties write one account. Each fact records who stated it, so that no party undoes another's decision.

pub mod blocks;

use serde::{Deserialize, Serialize};
use std::{
    collections::{BTreeMap, BTreeSet},
    fmt,
    sync::Arc,
};

/// A party that states facts about users.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(into = "String", try_from = "String")]
pub enum Source {
    /// Any administrator, or the help desk.
    Administrator,
    /// The user.
    User,
    /// The account lockout, or a journey's lockout node.
    Lockout,
    /// An import from another system.
    Import,
    /// The SCIM client with this id.
    Scim(Arc<str>),
    /// The identity provider with this name.
    Provider(Arc<str>),
    /// The directory of the node or module `TYPE/ID`.
    Directory(Arc<str>),
    /// Releases before 0.5 did not record the source.
    Unknown,
}

impl Source {
    /// Parses the form in which a source is displayed and stored.
    pub fn parse(text: &str) -> Option<Self> {
        match text.split_once(':') {
            Some(("scim", client)) => Some(Self::Scim(client.into())),
            Some(("provider", name)) => Some(Self::Provider(name.into())),
            Some(("directory", id)) => Some(Self::Directory(id.into())),
            Some(_) => None,
            None => [Self::Administrator, Self::User, Self::Lockout, Self::Import, Self::Unknown]
                .into_iter()
                .find(|source| source.to_string() == text),
        }
    }

    /// Whether this is another system that keeps the realm up to date.
    pub const fn is_upstream(&self) -> bool {
        matches!(self, Self::Scim(_) | Self::Provider(_) | Self::Directory(_))
    }
}

impl fmt::Display for Source {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Administrator => f.write_str("administrator"),
            Self::User => f.write_str("user"),
            Self::Lockout => f.write_str("lockout"),
            Self::Import => f.write_str("import"),
            Self::Scim(client) => write!(f, "scim:{client}"),
            Self::Provider(name) => write!(f, "provider:{name}"),
            Self::Directory(id) => write!(f, "directory:{id}"),
            Self::Unknown => f.write_str("unknown"),
        }
    }
}

impl From<Source> for String {
    fn from(source: Source) -> Self {
        source.to_string()
    }
}

impl TryFrom<String> for Source {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        Self::parse(&text).ok_or_else(|| format!("{text} is not a source"))
    }
}

/// A set of values, each with the sources that have stated it. A value stays while one source states it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Sourced<T: Ord>(BTreeMap<Source, BTreeSet<T>>);

impl<T: Ord> Default for Sourced<T> {
    fn default() -> Self {
        Self(BTreeMap::new())
    }
}

impl<T: Ord> Sourced<T> {
    /// Returns the values that a source has stated.
    pub fn of(&self, source: &Source) -> impl Iterator<Item = &T> + use<'_, T> {
        self.0.get(source).into_iter().flatten()
    }

    /// Replaces the values of a source.
    pub fn set(&mut self, source: Source, values: impl IntoIterator<Item = T>) {
        self.0.insert(source, values.into_iter().collect());
        self.0.retain(|_, values| !values.is_empty());
    }

    /// Adds a value of a source.
    pub fn insert(&mut self, source: Source, value: T) {
        self.0.entry(source).or_default().insert(value);
    }

    /// Returns the sources that have stated a value.
    pub fn sources_of<'s>(&'s self, value: &'s T) -> impl Iterator<Item = &'s Source> {
        self.0.iter().filter(move |(_, values)| values.contains(value)).map(|(source, _)| source)
    }

    /// Keeps only the statements for which `is_kept` holds.
    pub fn retain(&mut self, mut is_kept: impl FnMut(&Source, &T) -> bool) {
        for (source, values) in &mut self.0 {
            values.retain(|value| is_kept(source, value));
        }
        self.0.retain(|_, values| !values.is_empty());
    }

    /// Returns each source with its values.
    pub fn iter(&self) -> impl Iterator<Item = (&Source, &BTreeSet<T>)> {
        self.0.iter()
    }

    /// Whether no source states anything.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}
