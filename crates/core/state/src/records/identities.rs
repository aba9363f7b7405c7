//! Records that keep the names and subjects of identities unique (ADR 67). They are read from the state store, except
//! for the guards of groups.

use crate::{principal::syntax::user_id, records::key::Key};
use quorate_base::text::hex;
use quorate_crypto::secrets::sha256;
use quorate_policy::api::Owner;
use quorate_raft::RealmPath;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// Returns the digest of a name, which is the same in any letter case.
fn digest(name: &str) -> String {
    hex::encode(&sha256(user_id(name).as_bytes()))
}

/// Keeps an id from new users.
#[derive(Debug, Serialize, Deserialize)]
#[serde(untagged, deny_unknown_fields)]
pub enum UserTombstone {
    /// A deleted user had the id.
    User {
        /// Whether the user was a thing.
        thing: bool,
        /// The user's claim `sub`, if that was not the id.
        subject: Option<String>,
    },
    /// The id is the subject of a client.
    Client {},
}

impl UserTombstone {
    /// Returns its key.
    pub fn key(realm: &RealmPath, id: &str) -> Key<Self> {
        Key::new(realm, &digest(id))
    }
}

/// Records that SCIM has deleted a person, so that no login creates an account again. Needs format level 7.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Deprovisioned {}

impl Deprovisioned {
    /// Returns the key for a user name.
    pub fn of_name(realm: &RealmPath, name: &str) -> Key<Self> {
        Key::new(realm, &digest(&format!("name {name}")))
    }

    /// Returns the key for an `externalId`, or for the tie to a directory entry.
    pub fn of_identifier(realm: &RealmPath, identifier: &str) -> Key<Self> {
        Key::new(realm, &digest(&format!("identifier {identifier}")))
    }
}

/// Keeps an id from new groups.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct GroupTombstone {
    /// The group that got the name by a rename, and with it the references to this unused id.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub taken_by: Option<String>,
}

impl GroupTombstone {
    /// Returns its key.
    pub fn key(realm: &RealmPath, id: &str) -> Key<Self> {
        Key::new(realm, &digest(id))
    }
}

/// Records the deletion of a client or agent, or reserves the other spellings of an existing one's name.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct AgentTombstone {
    /// Who may use the name again. `None` in a reservation of spellings, and before release 0.5.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub owners: Option<Vec<FormerOwner>>,
    /// Whether a file of version 2 has deleted it, so that an administrator's file may create it again. Needs format level 7.
    #[serde(default, rename = "isPruned", skip_serializing_if = "std::ops::Not::not")]
    pub is_pruned: bool,
}

impl AgentTombstone {
    /// Returns its key.
    pub fn key(realm: &RealmPath, name: &str) -> Key<Self> {
        Key::new(realm, &digest(name))
    }
}

/// The hashes of the secrets that a client has had, oldest first. As a record, it passes them from a deleted client to the
/// next one with its name. Needs format level 8.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct PastSecrets {
    /// Those that neither an owner nor a file can set again.
    pub replaced: Vec<String>,
    /// The others.
    pub ended: Vec<String>,
    /// The fingerprints of the keys that neither an owner nor a file can set again.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub replaced_keys: Vec<String>,
    /// Those of the other past keys.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub ended_keys: Vec<String>,
}

impl PastSecrets {
    /// Returns its key. The letter case of a client's name counts.
    pub fn key(realm: &RealmPath, client: &str) -> Key<Self> {
        Key::new(realm, &hex::encode(&sha256(client.as_bytes())))
    }
}

/// An owner of a deleted client.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct FormerOwner(#[serde(with = "StoredOwner")] pub Owner);

#[derive(Serialize, Deserialize)]
#[serde(remote = "Owner", rename_all = "lowercase")]
enum StoredOwner {
    Team(Arc<str>),
    Group(Arc<str>),
    Client(Arc<str>),
}

/// Reserves a value of the claim `sub`. It outlives its holder.
#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum SubjectReservation {
    /// For the user with this id.
    User(String),
    /// For the client with this id.
    Client(String),
}

impl SubjectReservation {
    /// Returns its key.
    pub fn key(realm: &RealmPath, subject: &str) -> Key<Self> {
        Key::new(realm, &digest(subject))
    }
}

/// Written by a user who gets a name in another way than as its first holder.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct NameReservation {
    /// Id of the user.
    pub user: Arc<str>,
}

impl NameReservation {
    /// Returns its key.
    pub fn key(realm: &RealmPath, name: &str) -> Key<Self> {
        Key::new(realm, &digest(name))
    }
}

/// Records who has given up a name that is not in their id.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct FormerName {
    /// Id of the user; `None` after several users.
    pub user: Option<Arc<str>>,
}

impl FormerName {
    /// Returns its key.
    pub fn key(realm: &RealmPath, name: &str) -> Key<Self> {
        Key::new(realm, &digest(name))
    }
}

/// Reserves a verified email address.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct AddressReservation {
    /// Id of the user.
    pub user: Arc<str>,
}

impl AddressReservation {
    /// Returns its key.
    pub fn key(realm: &RealmPath, address: &str) -> Key<Self> {
        Key::new(realm, &digest(address))
    }
}

/// Closes the names that look like that of a self-registered user.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct LookReservation {}

impl LookReservation {
    /// Returns its key.
    pub fn key(realm: &RealmPath, skeleton: &str) -> Key<Self> {
        Key::new(realm, &digest(skeleton))
    }
}

/// Written by each rename of a group. Its revision is a condition of every creation and rename.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct GroupNamesGuard {}

impl GroupNamesGuard {
    /// Returns its key.
    pub fn key(realm: &RealmPath) -> Key<Self> {
        Key::new(realm, "")
    }
}

/// Written with each new subgroup, so that concurrent changes cannot form a cycle.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct GroupNestingGuard {}

impl GroupNestingGuard {
    /// Returns its key.
    pub fn key(realm: &RealmPath) -> Key<Self> {
        Key::new(realm, "")
    }
}
