//! How near a realm is to its quotas, for metrics and the security review.

use crate::app::AppState;
use quorate_raft::RealmPath;

/// How much of a quota a realm uses.
#[derive(Clone, Copy, Debug)]
pub struct QuotaUse {
    /// `objects` for the quota of its documents, or `total` for that of everything in it.
    pub name: &'static str,
    /// What it holds, in bytes.
    pub bytes: u64,
    /// The most that it may hold now, in bytes. This shrinks while other realms grow.
    pub allowance: u64,
}

impl QuotaUse {
    /// Returns the part that is in use. From 1 on, writes that add data are rejected.
    pub fn ratio(&self) -> f64 {
        self.bytes as f64 / self.allowance.max(1) as f64
    }
}

impl AppState {
    /// Returns how much a realm uses of each of its quotas.
    pub fn quota_use(&self, realm: &RealmPath) -> [QuotaUse; 2] {
        let limits = &self.0.memory;
        let of = |name, quota, bytes| QuotaUse { name, bytes, allowance: self.allowance(quota, bytes) };

        [
            of("objects", limits.documents, self.bytes_of_documents(realm)),
            of("total", limits.realm, self.bytes_of_realm(realm)),
        ]
    }
}
