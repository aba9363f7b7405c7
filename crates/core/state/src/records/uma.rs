//! Records of User-Managed Access (ADR 33).

pub mod resource;

use crate::records::key::{Key, Record};
use quorate_crypto::secrets::sha256;
use quorate_raft::RealmPath;
use resource::ProtectedResource;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

impl ProtectedResource {
    /// Returns its key.
    pub fn key(realm: &RealmPath, id: &str) -> Key<Self> {
        Key::new(realm, id)
    }
}

fn hashed(name: &str) -> String {
    format!("{:032x}", sha256(name.as_bytes()).first_chunk().copied().map_or(0, u128::from_be_bytes))
}

/// Relation of a user or client to a resource. The variants are in the order of the ids of [`IndexEntry`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Relation {
    /// The user owns it.
    Owner,
    /// The user is among its [parties](ProtectedResource::parties).
    Party,
    /// The user has an open request for it.
    Requester,
    /// The client has registered it.
    Server,
}

/// A label that sorts resources.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Label {
    #[serde(default)]
    pub id: String,
    pub name: String,
    pub r#type: String,
    #[serde(default, rename = "resourceSetIds")]
    pub resources: BTreeSet<String>,
}

/// A user's own labels.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct UserLabels {
    /// The labels.
    pub labels: Vec<Label>,
}

impl UserLabels {
    /// Returns its key.
    pub fn key(realm: &RealmPath, user: &str) -> Key<Self> {
        Key::new(realm, &hashed(user))
    }
}

/// Its revision orders an owner's registrations, for the quota and for unique names.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct RegistrationsGuard {}

impl RegistrationsGuard {
    /// Returns its key.
    pub fn key(realm: &RealmPath, owner: &str) -> Key<Self> {
        Key::new(realm, &hashed(owner))
    }
}

/// Finds a resource by a user or client. It is written with the resource.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct IndexEntry {}

impl IndexEntry {
    /// Returns the key that relates the user or client `name` to the resource `id`.
    pub fn key(realm: &RealmPath, relation: Relation, name: &str, id: &str) -> Key<Self> {
        Key::with_id(realm, &format!("{}{}/{id}", Self::IDS[relation as usize], hashed(name)))
    }
}
