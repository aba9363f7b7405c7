//! The record of scheduled backups.

pub mod name;

use crate::records::key::Key;
use name::Name;
use quorate_raft::RealmPath;
use serde::{Deserialize, Serialize};

/// The cluster's record of its last backup.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct BackupLedger {
    /// Cluster that began it. A restored one begins its own, and so never removes the backups that it came from.
    pub cluster: String,
    /// Number in the names of its backups.
    pub series: u64,
    /// Time at which it was begun, in seconds since the epoch.
    pub since: u64,
    /// Last backup that passed its check.
    pub latest: Option<Latest>,
}

/// Backup that passed its check.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Latest {
    /// Its name.
    pub name: Name,
    /// Its size.
    pub bytes: u64,
    /// Description of its place.
    pub place: String,
}

impl BackupLedger {
    /// Returns its key.
    pub fn key() -> Key<Self> {
        Key::new(&RealmPath::root(), "")
    }
}
