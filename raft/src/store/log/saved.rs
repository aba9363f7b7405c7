//! Access to the log from outside the raft core: the saved vote, the committed entries, and the check that a leader's
//! log contains them.

use super::{LogStore, Shared};
use crate::{
    codec,
    store::{Entry, LogId, Vote, writer::Io},
};
use std::{
    io,
    sync::{Arc, Weak},
};
use tokio::sync::mpsc;

/// The log as openraft has saved it, for callers that cannot wait for its core. Does not keep the store open.
#[derive(Clone)]
pub struct Saved {
    shared: Weak<Shared>,
    queue: mpsc::WeakUnboundedSender<Io>,
}

/// Proof that a leader's log lacks entries that this node knows to be committed. Raft rules this out unless a node has
/// lost data that it had acknowledged.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Divergence {
    /// Last entry that this node knows to be committed.
    pub committed: LogId,
    /// Entry of the leader that contradicts it, or an entry before it.
    pub conflicting: LogId,
}

impl LogStore {
    /// Returns a view of this log that stays up to date.
    pub fn saved(&self) -> Saved {
        Saved { shared: Arc::downgrade(&self.shared), queue: self.queue.downgrade() }
    }
}

impl Saved {
    /// Returns the vote on disk. No later vote of this node counts anywhere yet, not even for itself.
    pub fn vote(&self) -> Option<Vote> {
        self.shared.upgrade()?.state().vote
    }

    /// Returns the last entry that is known to be committed. This node has applied no later one from its log.
    pub fn committed(&self) -> Option<LogId> {
        self.shared.upgrade()?.state().committed
    }

    /// Returns the log id of the entry at `index`, even if it was purged. `None` if this node never had the entry, or no
    /// longer remembers its id.
    pub fn log_id_at(&self, index: u64) -> Option<LogId> {
        self.shared.upgrade()?.state().history.log_id_at(index)
    }

    /// Writes the committed position without waiting for the next entry, so that it survives the end of the process.
    /// It is not flushed, which would delay that entry.
    pub fn record_committed(&self) {
        if let Some(queue) = self.queue.upgrade() {
            drop(queue.send(Io::RecordCommitted)); // if the writer has stopped, the store has reported why
        }
    }

    /// Compares a message of the leader with `vote` with this node's committed entries. `ids` are the log ids that the
    /// message names, and `entries` the entries that it carries.
    ///
    /// openraft does not make this check: it assumes that every entry up to its commit index matches the leader's.
    ///
    /// # Errors
    /// The store is closed, or the log cannot be read.
    pub async fn find_divergence(
        &self,
        vote: Vote,
        ids: [Option<LogId>; 2],
        entries: &[Entry],
    ) -> io::Result<Option<Divergence>> {
        let shared = self.shared.upgrade().ok_or(io::ErrorKind::NotConnected)?;
        let committed = {
            let state = shared.state();
            let Some(committed) = state.last_committed().max(state.purged) else { return Ok(None) };
            // A deposed leader may lack committed entries. openraft rejects its messages.
            if vote.leader_id < committed.leader_id || state.vote.is_some_and(|own| vote.leader_id < own.leader_id) {
                return Ok(None);
            }
            let mut ids = ids.into_iter().flatten().chain(entries.iter().map(|entry| entry.log_id));
            if let Some(conflicting) = ids.find(|id| state.history.contradicts(committed, *id)) {
                return Ok(Some(Divergence { committed, conflicting }));
            }
            committed
        };
        // A leader that has forgotten its votes can win a term twice, and then reuses log ids for other content. Logs
        // that differ do so up to their end, so one entry is enough. Reading all would slow down every leader change.
        let Some(last) = entries.iter().rfind(|entry| entry.log_id.index <= committed.index) else { return Ok(None) };
        let index = last.log_id.index;
        let differs = match shared.some(index, index + 1).await?.first() {
            Some(own) => codec::encode(own)? != codec::encode(last)?,
            None => false, // purged
        };
        Ok(differs.then_some(Divergence { committed, conflicting: last.log_id }))
    }
}
