//! The time from which a node knows that no record was lost.
//!
//! Records that are not stored yet end with their process. So that time advances when the node starts without having
//! stored everything, and when another node leaves the cluster, which it may have done in the same way.

use crate::usage::locked;
use std::{
    collections::BTreeSet,
    sync::{
        Mutex,
        atomic::{AtomicU64, Ordering::Relaxed},
    },
};

/// What one node knows about lost records.
#[derive(Debug, Default)]
pub struct Continuity {
    since: AtomicU64,
    /// Ids of the other nodes.
    peers: Mutex<BTreeSet<u64>>,
}

impl Continuity {
    /// Returns the time from which no record is known to be lost.
    pub fn since(&self) -> u64 {
        self.since.load(Relaxed)
    }

    /// Notes that records from before `time` may be lost.
    pub fn lost_until(&self, time: u64) {
        self.since.fetch_max(time, Relaxed);
    }

    /// Notes the ids of the other nodes of the cluster.
    pub fn observe(&self, peers: BTreeSet<u64>, now: u64) {
        let mut known = locked(&self.peers);
        if !known.is_subset(&peers) {
            self.lost_until(now);
        }

        *known = peers;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_node_that_leaves_may_take_records_with_it() {
        let continuity = Continuity::default();
        continuity.lost_until(5);

        continuity.observe([2].into(), 10);
        continuity.observe([2, 3].into(), 20);
        assert_eq!(continuity.since(), 5);

        continuity.observe([3].into(), 30);
        continuity.observe([3].into(), 40);
        assert_eq!(continuity.since(), 30);
    }
}
