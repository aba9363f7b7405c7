//! What the state machine publishes: how far it has applied the log, and what the actors are changing now.

use super::LogId;
use crate::{roster::Roster, time::Timestamp};
use std::sync::{
    Arc,
    atomic::{AtomicU64, Ordering::SeqCst},
};

/// Position up to which the log is applied on this node. Published after the views show all of it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Applied {
    /// Last entry that is visible to reads.
    pub log_id: Option<LogId>,
    /// Log time at that entry.
    pub at: Timestamp,
    /// Entry at or after the last [removal](crate::removal). A snapshot counts as one.
    pub removal: Option<LogId>,
    /// Roster at the last entry.
    pub roster: Arc<Roster>,
}

impl Applied {
    /// Returns the index of the last entry.
    pub fn index(&self) -> Option<u64> {
        self.log_id.map(|id| id.index)
    }

    /// Returns the index of [`removal`](Self::removal); 0 if there is none.
    pub fn removal_index(&self) -> u64 {
        self.removal.map_or(0, |id| id.index)
    }
}

/// Changes of the views that have begun, and may not be in [`Applied`] yet. Published before the views show any of them.
#[derive(Debug, Default)]
pub struct Applying {
    removal: AtomicU64,
    /// Odd while a snapshot is installed.
    installs: AtomicU64,
}

impl Applying {
    /// Returns an index at or after every removal that the views show and that may have to be settled. It stands still
    /// while the roster is empty.
    pub fn removal(&self) -> u64 {
        self.removal.load(SeqCst)
    }

    /// Returns a number that changes with each snapshot; `None` while one replaces the views, one after the other.
    pub fn generation(&self) -> Option<u64> {
        Some(self.installs.load(SeqCst)).filter(|installs| installs % 2 == 0)
    }

    pub(super) fn announce_removal(&self, last: Option<LogId>) {
        self.removal.fetch_max(last.map_or(0, |id| id.index), SeqCst);
    }

    /// Marks the beginning or the end of the installation of a snapshot.
    pub(super) fn step_install(&self) {
        self.installs.fetch_add(1, SeqCst);
    }
}
