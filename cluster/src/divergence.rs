//! Protection against a leader whose log lacks committed entries.
//!
//! Raft elects no such leader unless a node has lost data that it had acknowledged, and `restart` cannot detect every
//! such loss. A node that has applied the lost entries must not follow that leader: it would keep their effects, skip
//! the leader's entries with the same indexes, and return different results from then on.
//!
//! | who      | check                                                                                          |
//! |----------|------------------------------------------------------------------------------------------------|
//! | follower | compares every `Append` and snapshot with its committed entries, before openraft sees it       |
//! | leader   | before a snapshot, sends the log id that it has at the follower's applied index: see `network` |
//! | leader   | serves a follower's reads and proposals only after that follower has accepted one of its entries |
//!
//! A follower that finds a conflict keeps its data and leaves the cluster, as a node with an outdated directory does.

use crate::{
    shared::Shared,
    types::{Entry, LogId, SnapshotMeta, Vote},
};
use quorate_raft::store::Divergence;
use std::time::Duration;
use tokio::time::timeout;

/// How long a new leader holds a follower's request until that follower has accepted one of its entries.
const FIRST_ENTRY: Duration = Duration::from_millis(300);

impl Shared {
    /// Whether a message of the leader with `vote` agrees with this node's committed entries. If not, this node leaves
    /// the cluster. `ids` are the log ids that the message names.
    pub async fn agrees_with(&self, vote: Vote, ids: [Option<LogId>; 2], entries: &[Entry]) -> bool {
        match self.saved.find_divergence(vote, ids, entries).await {
            Ok(None) => !self.volumes.is_behind(),
            Ok(Some(Divergence { committed, conflicting })) => {
                let (me, leader) = (self.settings.node_id, vote.leader_id.node_id);
                self.exclude(&format!(
                    "this node's log has diverged from the leader's: entry {committed} is committed here, but node \
                     {leader} has entry {conflicting}. The other nodes have lost acknowledged writes, probably because \
                     one was restored from an old disk image, so revoked tokens may be active there. This node serves \
                     no requests. Keep its data directory, which holds the lost writes. Either rebuild the cluster \
                     from it with `quorate cluster restore`, or accept the loss: move it away, start the node with an \
                     empty one, and run `quorate cluster replace {me}`. See \"Diverged logs\" in docs/operations/disaster-recovery.md"
                ));
                false
            }
            Err(_) => false, // the store has stopped, and reports the cause itself
        }
    }

    /// As [`agrees_with`](Self::agrees_with), for a snapshot.
    pub async fn agrees_with_snapshot(&self, vote: Vote, meta: &SnapshotMeta) -> bool {
        self.agrees_with(vote, [meta.last_log_id, *meta.last_membership.log_id()], &[]).await
    }

    /// Returns this node's saved vote if it is for itself, and the node is not excluded.
    fn own_vote(&self) -> Option<Vote> {
        self.saved.vote().filter(|vote| vote.leader_id.node_id == self.settings.node_id && !self.volumes.is_behind())
    }

    /// Whether `follower` has accepted an entry of this leader's term. Until then, a log index may refer to different
    /// entries on the two nodes, so the follower must not be given one to wait for.
    pub fn shares_log_with(&self, follower: u64) -> bool {
        self.own_vote().zip(self.peers.get(follower)).is_some_and(|(vote, peer)| peer.has_entry_of(vote))
    }

    /// As [`shares_log_with`](Self::shares_log_with), but waits briefly, because a term begins with such an entry.
    pub async fn wait_for_shared_log(&self, follower: Option<u64>) -> bool {
        let peer = follower.and_then(|id| self.peers.get(id));
        let Some((vote, peer)) = self.own_vote().zip(peer) else { return false };
        peer.has_entry_of(vote) || timeout(FIRST_ENTRY, peer.wait_for_entry_of(vote)).await.is_ok()
    }
}
