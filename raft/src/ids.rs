//! Identifiers. Each has its own type, so that they cannot be mixed up.

use serde::{Deserialize, Serialize};
use std::{
    fmt,
    sync::{Arc, LazyLock},
};

macro_rules! name {
    ($(#[$doc:meta])* $name:ident) => {
        $(#[$doc])*
        #[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
        pub struct $name(pub Arc<str>);

        impl $name {
            /// Returns the name as text.
            pub fn as_str(&self) -> &str {
                &self.0
            }
        }

        impl From<&str> for $name {
            fn from(text: &str) -> Self {
                Self(text.into())
            }
        }

        impl From<String> for $name {
            fn from(text: String) -> Self {
                Self(text.into())
            }
        }

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str(&self.0)
            }
        }
    };
}

name!(
    /// Path of a realm: `/` for the top-level realm, otherwise `/alpha`, `/alpha/beta`.
    RealmPath
);
name!(
    /// Id of an OAuth 2.0 client, case-sensitive, unique within its realm.
    ClientId
);
name!(
    /// Id of a resource owner: the user's id, or the client's own id for client credentials.
    OwnerId
);

impl RealmPath {
    /// Returns the top-level realm.
    pub fn root() -> Self {
        // Each request needs it several times.
        static ROOT: LazyLock<RealmPath> = LazyLock::new(|| RealmPath::from("/"));
        ROOT.clone()
    }

    /// Whether this realm is `other` or is below it.
    pub fn is_within(&self, other: &Self) -> bool {
        let (own, other) = (self.as_str(), other.as_str());
        other == "/" || own.strip_prefix(other).is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
    }
}

/// Id of a proposal. A retry has the same id (G4). Random, 128 bits.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct ProposalId(pub u128);

impl fmt::Display for ProposalId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:032x}", self.0)
    }
}

/// Id of a grant (`authGrantId`), shared by all codes and tokens of one authorization. Not a secret.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct GrantId(pub [u8; 20]);

/// Position in the log: entry index, and position inside the entry. It grows with every applied proposal, never
/// repeats, and is the same on every replica. Used for revisions and generations.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct LogPosition(pub u64);

impl LogPosition {
    /// Returns the index of the log entry.
    pub const fn index(self) -> u64 {
        self.0 >> 16
    }

    /// Returns the position of the proposal at `position` in entry `index`.
    pub const fn new(index: u64, position: u16) -> Self {
        Self(index << 16 | position as u64)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_realm_lies_within_itself_and_its_ancestors_only() {
        let within = |a: &str, b: &str| RealmPath::from(a).is_within(&RealmPath::from(b));
        assert!(within("/alpha", "/"));
        assert!(within("/alpha/beta", "/alpha"));
        assert!(within("/alpha", "/alpha"));
        assert!(!within("/alphabet", "/alpha"));
        assert!(!within("/", "/alpha"));
    }
}
