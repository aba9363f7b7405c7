//! Vote check: confirms the leader for a linearizable read (G2) by the vote of one follower, instead of by heartbeats
//! to all. The nodes and the simulation both use [`VoteCheck`], and differ only in how its messages travel.
//!
//! A heartbeat shows one thing: that a follower had voted for no later leader, at some time after the read began. Its
//! saved vote shows the same, because a vote counts only once it is saved. If that follower and the leader are a
//! quorum, as two of three nodes are, a read needs two messages, and none passes through the Raft core.
//!
//! | who reads  | request                    | response                   |
//! |------------|----------------------------|----------------------------|
//! | a follower | its [`VoteCheck::vote`]    | [`VoteCheck::read_index`]  |
//! | the leader | to one of its [`partners`] | their [`VoteCheck::vote`]  |
//!
//! Whenever the check confirms nothing, the caller falls back to heartbeats. What it assumes of openraft is tested in
//! `tests/replicated/openraft_assumptions.rs`.

use crate::store::{LogId, Saved, TypeConfig, Vote};
use openraft::{ServerState, metrics::RaftServerMetrics, raft::AppendEntriesRequest};
use std::{
    collections::BTreeSet,
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
};

/// A node's role and membership, as openraft reports them.
type Metrics = RaftServerMetrics<TypeConfig>;

/// The vote that a follower had saved at some time after a read began.
#[derive(Clone, Copy, Debug)]
pub struct FollowerVote {
    /// Id of the follower.
    pub id: u64,
    /// Its [`VoteCheck::vote`].
    pub vote: Vote,
}

impl FollowerVote {
    /// Whether it shows, without other nodes, that the leader with `vote` had no successor.
    fn confirms(self, vote: Vote, voters: &[BTreeSet<u64>]) -> bool {
        self.vote.leader_id == vote.leader_id && is_quorum([self.id, vote.leader_id.node_id], voters)
    }
}

/// Whether two nodes are a quorum. `voters` has two sets while the membership changes.
fn is_quorum(pair: [u64; 2], voters: &[BTreeSet<u64>]) -> bool {
    voters.iter().all(|voters| 2 * voters.iter().filter(|id| pair.contains(id)).count() > voters.len())
}

/// Returns the other voters that are a quorum together with this node. With more than three voters, there are none.
pub fn partners(metrics: &Metrics) -> impl Iterator<Item = u64> + '_ {
    let (me, voters) = (metrics.id, metrics.membership_config.membership().get_joint_config());
    voters.first().into_iter().flatten().copied().filter(move |id| *id != me && is_quorum([me, *id], voters))
}

/// Highest index that this node has called committed in a message. openraft tells followers before it tells the store,
/// so a read on a follower may have shown that entry already, and no later read may miss it.
#[derive(Default)]
struct Announced(AtomicU64);

impl Announced {
    fn raise(&self, committed: Option<LogId>) {
        self.0.fetch_max(committed.map_or(0, |committed| committed.index), Ordering::SeqCst);
    }

    /// Returns the read index of the leader with `vote`. Before it has committed an entry of its own, it has none: it
    /// does not know how much its predecessor has committed.
    fn read_index(&self, vote: Vote, committed: LogId) -> Option<u64> {
        (committed.leader_id == vote.leader_id).then(|| committed.index.max(self.0.load(Ordering::SeqCst)))
    }
}

/// One node's side of the vote check. Clones share their state.
#[derive(Clone)]
pub struct VoteCheck {
    saved: Saved,
    announced: Arc<Announced>,
}

impl VoteCheck {
    /// Creates the check for the node with this log.
    pub fn new(saved: Saved) -> Self {
        Self { saved, announced: Arc::default() }
    }

    /// Records the commit index in `request`. Call it before every such request is sent: from then on, a follower may
    /// apply up to that index.
    pub fn announce(&self, request: &AppendEntriesRequest<TypeConfig>) {
        self.announced.raise(request.leader_commit);
    }

    /// Returns this node's vote, for the leader. Call it after the read has begun.
    pub fn vote(&self) -> Option<Vote> {
        self.saved.vote()
    }

    /// Returns the index that the reading node must apply first, if `follower` confirms this node as the leader.
    pub fn read_index(&self, metrics: &Metrics, follower: FollowerVote) -> Option<u64> {
        // Metrics lag. They only show that this process has won an election, so that the saved vote is not that of an
        // earlier run. Their membership is at most one change behind, and the quorums of two such memberships overlap.
        let vote = self.saved.vote().filter(|vote| vote.leader_id.node_id == metrics.id)?;
        let voters = metrics.membership_config.membership().get_joint_config();
        let is_confirmed = metrics.state == ServerState::Leader && follower.confirms(vote, voters);
        self.announced.read_index(vote, self.saved.committed()?).filter(|_| is_confirmed)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_follower_confirms_its_own_leader_if_the_two_are_a_quorum() {
        let leader = Vote::new_committed(5, 1);
        let three: &[&[u64]] = &[&[1, 2, 3]];
        for (id, vote, voters, expected) in [
            (2, leader, three, true),
            (2, leader, &[&[1, 2]], true),
            (2, Vote::new(6, 3), three, false),
            (2, Vote::new(5, 3), three, false),
            (4, leader, three, false),
            (1, leader, three, false),
            (2, leader, &[&[1, 2, 3, 4]], false),
            (2, leader, &[&[2, 3, 4]], false),
            (2, leader, &[&[1, 2, 3], &[1, 2, 4]], true),
            (2, leader, &[&[1, 2, 3], &[1, 3, 4]], false),
        ] {
            let voters: Vec<BTreeSet<u64>> = voters.iter().map(|ids| ids.iter().copied().collect()).collect();
            assert_eq!(
                FollowerVote { id, vote }.confirms(leader, &voters),
                expected,
                "node {id} with {vote} of {voters:?}"
            );
        }
    }

    #[test]
    fn the_read_index_covers_what_followers_were_told() {
        let (vote, announced) = (Vote::new_committed(5, 1), Announced::default());
        let entry = |term, index| LogId::new(Vote::new(term, 1).leader_id, index);
        assert_eq!(announced.read_index(vote, entry(4, 7)), None, "the entry of an earlier term");
        assert_eq!(announced.read_index(vote, entry(5, 8)), Some(8));
        [Some(entry(5, 10)), Some(entry(5, 9)), None].into_iter().for_each(|committed| announced.raise(committed));
        assert_eq!(announced.read_index(vote, entry(5, 8)), Some(10));
        assert_eq!(announced.read_index(vote, entry(5, 11)), Some(11));
    }
}
