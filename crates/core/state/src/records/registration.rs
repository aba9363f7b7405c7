//! Records about clients that have registered themselves.

use crate::records::key::{Key, Record};
use quorate_raft::RealmPath;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// When a user last authorized a client that nobody has vouched for.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ClientUse {
    /// Time, in milliseconds.
    pub at: u64,
}

impl ClientUse {
    /// Returns its key.
    pub fn key(realm: &RealmPath, client: &str) -> Key<Self> {
        Key::new(realm, client)
    }
}

/// How much of their quota of registrations the applicants have used.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct RegistrationQuota {
    /// By digest of the applicant, the time at which its registrations are paid off at the steady rate.
    pub addresses: BTreeMap<String, u64>,
}

impl RegistrationQuota {
    /// Returns the key of the quota of network addresses, for registrations without a token.
    pub fn of_addresses(realm: &RealmPath) -> Key<Self> {
        Key::with_id(realm, Self::IDS[0])
    }

    /// Returns the key of the quota of users, for clients with a metadata document.
    pub fn of_users(realm: &RealmPath) -> Key<Self> {
        Key::with_id(realm, Self::IDS[1])
    }
}
