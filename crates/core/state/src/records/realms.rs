//! Records about realms.

use crate::{records::key::Key, writes::put};
use quorate_raft::{Precondition, RealmPath, Write};
use serde::{Deserialize, Serialize};
use serde_json::json;

/// When a realm was created. Releases before 0.5 did not record it.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct RealmCreation {
    /// Time, in milliseconds since 1970.
    pub at: u64,
}

impl RealmCreation {
    /// Returns its key.
    pub fn key(realm: &RealmPath) -> Key<Self> {
        Key::new(realm, "")
    }
}

/// Settings of the top-level realm, which has no document of a realm.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct TopLevelRealm {
    /// Its aliases.
    pub aliases: Vec<String>,
}

impl TopLevelRealm {
    /// Returns its key.
    pub fn key() -> Key<Self> {
        Key::new(&RealmPath::root(), "")
    }
}

/// Reserves an alias, so that only one realm gets it.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct RealmAlias {
    /// Path of that realm.
    pub realm: String,
}

impl RealmAlias {
    /// Returns its key.
    pub fn key(alias: &str) -> Key<Self> {
        Key::new(&RealmPath::root(), &alias.to_lowercase())
    }
}

/// Written when a realm's OAuth 2.0 provider is deleted. Its generation ends all tokens of the realm.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ProviderDeletion {}

impl ProviderDeletion {
    /// Returns its key.
    pub fn key(realm: &RealmPath) -> Key<Self> {
        Key::new(realm, "")
    }

    /// Returns the write that starts a new generation.
    pub fn write(realm: &RealmPath) -> Write {
        put(Self::key(realm).untyped(), Precondition::Any, &json!(Self {}), Vec::new(), true)
    }
}
