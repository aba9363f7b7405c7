//! Records about policy sets and resource types.

use crate::records::key::Key;
use quorate_raft::RealmPath;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};
use std::collections::BTreeMap;

/// Question with its expected answer. Its subject is a set of claims, never a token (G5).
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct SavedQuestion {
    pub claims: Map<String, Value>,
    pub resource: String,
    pub action: String,
    #[serde(default)]
    pub environment: BTreeMap<String, Vec<String>>,
    pub expected: bool,
}

/// The questions that are kept with a policy set, which the record references.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct PolicyQuestions {
    /// The questions.
    pub questions: Vec<SavedQuestion>,
}

impl PolicyQuestions {
    /// Returns its key.
    pub fn key(realm: &RealmPath, set: &str) -> Key<Self> {
        Key::new(realm, &set.to_lowercase())
    }
}

/// Reserves a resource type's name, in any letter case, so that only one of two concurrent writers gets it. It is
/// created and deleted with the type. A type of an older realm gets it at its next change.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ResourceTypeName {
    /// Id of the resource type.
    pub uuid: String,
}

impl ResourceTypeName {
    /// Returns its key.
    pub fn key(realm: &RealmPath, name: &str) -> Key<Self> {
        Key::new(realm, &name.to_lowercase())
    }
}
