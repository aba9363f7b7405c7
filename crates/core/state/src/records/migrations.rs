//! The progress of migrations of stored users.

use crate::records::key::Key;
use quorate_raft::RealmPath;
use serde::{Deserialize, Serialize};

/// Exists once the users that SCIM renamed under release 0.4 are indexed.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct RenamedUsersMigrated {}

impl RenamedUsersMigrated {
    /// Returns its key.
    pub fn key() -> Key<Self> {
        Key::new(&RealmPath::root(), "")
    }
}

/// Attributes that a realm's journeys could write before their writers were recorded (ADR 69).
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct UnrecordedAttributes {
    /// Their names.
    pub attributes: Vec<String>,
}

impl UnrecordedAttributes {
    /// Returns its key.
    pub fn key(realm: &RealmPath) -> Key<Self> {
        Key::new(realm, "")
    }
}

/// Exists once every node records the writers of attributes.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct AttributesRecorded {}

impl AttributesRecorded {
    /// Returns its key.
    pub fn key() -> Key<Self> {
        Key::new(&RealmPath::root(), "")
    }
}
