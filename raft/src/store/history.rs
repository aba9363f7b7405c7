//! Which leader wrote which entry, also for entries that were purged. A snapshot names only its last entry, so this is
//! the only way to tell whether it continues the log of another node.

use super::LogId;
use serde::{Deserialize, Serialize};

/// Maximum number of runs that are kept for purged entries.
const PURGED_RUNS: usize = 256;

/// Consecutive entries of one leader. The fields are part of the format.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Run {
    first: u64,
    last: LogId,
}

/// Log ids of this node's entries, in log order. Has gaps where the node received a snapshot instead of entries.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct History(Vec<Run>);

impl History {
    /// Returns the log id of the entry at `index`, if it is known.
    pub fn log_id_at(&self, index: u64) -> Option<LogId> {
        let run = self.0.get(self.0.partition_point(|run| run.last.index < index))?;
        (run.first <= index).then(|| LogId::new(run.last.leader_id, index))
    }

    /// Adds an entry at the end.
    pub fn push(&mut self, id: LogId) {
        match self.0.last_mut() {
            Some(run) if run.last.leader_id == id.leader_id && run.last.index + 1 == id.index => run.last = id,
            _ => self.0.push(Run { first: id.index, last: id }),
        }
    }

    /// Removes the entries from index `from` on.
    pub fn truncate(&mut self, from: u64) {
        self.0.retain(|run| run.first < from);
        if let Some(run) = self.0.last_mut() {
            run.last.index = run.last.index.min(from - 1);
        }
    }

    /// Records that the log was purged up to `upto`. Returns the history of the purged entries, which has to be saved.
    /// Entries below the index `uncommitted` are known to be committed.
    pub fn purge(&mut self, upto: LogId, uncommitted: u64) -> Self {
        if self.log_id_at(upto.index) != Some(upto) {
            // A leader's snapshot replaces the log. It need not contain this node's uncommitted entries.
            self.truncate(uncommitted.min(upto.index));
            self.push(upto);
        }
        let purged_runs = self.0.partition_point(|run| run.first <= upto.index);
        self.0.drain(..purged_runs.saturating_sub(PURGED_RUNS));
        let mut purged = self.clone();
        purged.truncate(upto.index + 1);
        purged
    }

    /// Whether a log that contains the entry `other` cannot also contain this node's entries up to `committed`.
    pub fn contradicts(&self, committed: LogId, other: LogId) -> bool {
        // Within one log, leader ids never decrease.
        if other.index > committed.index {
            other.leader_id < committed.leader_id
        } else if other.index == committed.index {
            other != committed
        } else {
            other.leader_id > committed.leader_id || self.log_id_at(other.index).is_some_and(|own| own != other)
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{codec, store::TypeConfig};

    fn id(term: u64, index: u64) -> LogId {
        openraft::testing::log_id::<TypeConfig>(term, 1, index)
    }

    #[test]
    fn the_encoding_is_pinned() {
        let mut history = History::default();
        [id(1, 0), id(3, 1), id(3, 2)].into_iter().for_each(|id| history.push(id));
        assert_eq!(codec::encode(&history).expect("encodes"), [2, 2, 0, 1, 1, 0, 1, 3, 1, 2]);
    }

    #[test]
    fn only_the_newest_purged_runs_are_kept() {
        let mut history = History::default();
        (0..1000).for_each(|index| history.push(id(index, index)));
        assert_eq!(history.purge(id(899, 899), 900).0.len(), PURGED_RUNS);
        let oldest = 900 - PURGED_RUNS as u64;
        assert_eq!(history.log_id_at(oldest - 1), None);
        assert_eq!(history.log_id_at(oldest), Some(id(oldest, oldest)));
        assert_eq!(history.log_id_at(999), Some(id(999, 999)));
    }
}
