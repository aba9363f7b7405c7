//! Confirms the leader by the vote of one follower, instead of by heartbeats to all.
//!
//! A heartbeat shows one thing: that a follower had voted for no later leader, at some time after the read began. Its
//! saved vote shows the same, because a vote counts only once it is saved. If that follower, the *witness*, is a quorum
//! together with the leader, as two of three nodes are, a round is two messages, and none passes through a raft core.
//!
//! | who reads  | messages                                                                 |
//! |------------|--------------------------------------------------------------------------|
//! | a follower | it is its own witness: `ReadIndexFor` has its vote, the answer the index |
//! | the leader | `SavedVote` to the follower that has lately been the quickest            |
//!
//! Whenever this confirms nothing, heartbeats decide.

use super::ASK;
use crate::{
    Shared,
    lane::Lane,
    peers::lock,
    types::{LogId, Vote},
    wire::{Answer, Request},
};
use openraft::{ServerState, async_runtime::watch::WatchReceiver};
use quorate_raft::Owners;
use std::{
    collections::{BTreeMap, BTreeSet},
    pin::pin,
    sync::{
        Arc, Mutex,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};
use tokio::time::{Instant, timeout};

/// Time after which heartbeats are sent although the witness may still answer: all that a silent follower costs a read.
const HEAD_START: Duration = Duration::from_millis(5);

/// Time after which a follower that was slower than another is tried again.
const MEMORY: Duration = Duration::from_secs(1);

/// Follower, with the vote that it had after a read began.
#[derive(Clone, Copy)]
pub(crate) struct Witness {
    pub id: u64,
    pub vote: Vote,
}

impl Witness {
    /// Whether it shows, without other nodes, that the leader with `vote` had no successor.
    fn confirms(self, vote: Vote, voters: &[BTreeSet<u64>]) -> bool {
        self.vote.leader_id == vote.leader_id && is_quorum([self.id, vote.leader_id.node_id], voters)
    }
}

/// Whether two nodes are a quorum. `voters` has two sets while the membership changes.
fn is_quorum(pair: [u64; 2], voters: &[BTreeSet<u64>]) -> bool {
    voters.iter().all(|voters| 2 * voters.iter().filter(|id| pair.contains(id)).count() > voters.len())
}

/// Highest index that this node has called committed in a message. openraft tells followers before it tells the store,
/// so a read on a follower may have shown that entry already, and no later read may miss it (G2).
#[derive(Default)]
pub(crate) struct Announced(AtomicU64);

impl Announced {
    pub fn raise(&self, committed: Option<LogId>) {
        self.0.fetch_max(committed.map_or(0, |committed| committed.index), Ordering::SeqCst);
    }

    /// Returns the read index of the leader with `vote`. Before it has committed an entry of its own, it has none: it does
    /// not know how much its predecessor has committed.
    fn read_index(&self, vote: Vote, committed: LogId) -> Option<u64> {
        (committed.leader_id == vote.leader_id).then(|| committed.index.max(self.0.load(Ordering::SeqCst)))
    }
}

/// How long each follower took for its last answer, and when that was.
#[derive(Default)]
struct Delays(BTreeMap<u64, (Duration, Instant)>);

impl Delays {
    fn note(&mut self, id: u64, took: Duration, now: Instant) {
        self.0.retain(|_, (_, at)| now - *at < MEMORY);
        self.0.insert(id, (took, now));
    }

    /// Returns one of `followers` that has not been asked lately, or else the quickest.
    fn quickest(&self, followers: impl Iterator<Item = u64>) -> Option<u64> {
        followers.min_by_key(|id| self.0.get(id).map(|(took, _)| *took))
    }
}

/// State for being a witness, and for using one.
#[derive(Default)]
pub(crate) struct Witnesses {
    pub announced: Arc<Announced>,
    delays: Mutex<Delays>,
}

impl<O: Owners> Shared<O> {
    /// Returns this node's vote, to tell `leader`. `None` if this node would not answer its heartbeats, either.
    pub fn vote_for(&self, leader: u64) -> Option<Vote> {
        self.saved.vote().filter(|_| self.is_recognised_by(leader))
    }

    /// Returns the read index, if `witness` confirms this node as leader and log time need not be written first.
    pub fn witnessed_index(&self, witness: Witness) -> Option<u64> {
        if self.is_overdue() {
            return None;
        }
        // Metrics lag. They only show that this process has won an election, so that the saved vote is not that of an earlier
        // run. Their membership is at most one change behind, and the quorums of two such memberships overlap.
        let metrics = self.raft.server_metrics();
        let metrics = metrics.borrow_watched();
        let (saved, announced) = (&self.saved, &self.witnesses.announced);
        let vote = saved.vote().filter(|vote| vote.leader_id.node_id == self.settings.node_id)?;
        let voters = metrics.membership_config.membership().get_joint_config();
        let is_confirmed = metrics.state == ServerState::Leader && witness.confirms(vote, voters);
        announced.read_index(vote, saved.committed()?).filter(|_| is_confirmed)
    }

    /// Returns the read index for the leader's own reads.
    pub(super) async fn own_index(&self, lane: &Lane) -> Option<u64> {
        let by_heartbeats = || Box::pin(async { self.read_index().await.ok() });
        let Some(id) = self.choose_witness() else { return by_heartbeats().await };
        let (began, mut asked) = (Instant::now(), pin!(self.ask_for_vote(lane, id)));
        let (index, took) = match timeout(HEAD_START, &mut asked).await {
            Ok(Some(index)) => (Some(index), began.elapsed()),
            Ok(None) => (by_heartbeats().await, ASK),
            Err(_) => tokio::select! {
                Some(index) = asked => (Some(index), began.elapsed()),
                index = by_heartbeats() => (index, ASK),
            },
        };
        lock(&self.witnesses.delays).note(id, took, Instant::now());
        index
    }

    fn choose_witness(&self) -> Option<u64> {
        let metrics = self.raft.server_metrics();
        let metrics = metrics.borrow_watched();
        let (me, voters) = (self.settings.node_id, metrics.membership_config.membership().get_joint_config());
        let followers = voters.first()?.iter().copied().filter(|id| *id != me && is_quorum([me, *id], voters));
        lock(&self.witnesses.delays).quickest(followers)
    }

    /// Returns the read index, if the follower `id` confirms this node as leader.
    async fn ask_for_vote(&self, lane: &Lane, id: u64) -> Option<u64> {
        let peer = self.peers.get(id)?;
        match lane.to(&peer).reads.call_if_known(&Request::SavedVote, ASK).await? {
            Ok(Answer::SavedVote(vote)) => self.witnessed_index(Witness { id, vote }),
            Ok(_) | Err(_) => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_witness_confirms_its_own_leader_if_the_two_are_a_quorum() {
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
            assert_eq!(Witness { id, vote }.confirms(leader, &voters), expected, "node {id} with {vote} of {voters:?}");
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

    #[test]
    fn the_quickest_follower_is_asked_and_the_other_one_now_and_then() {
        let (mut delays, start) = (Delays::default(), Instant::now());
        let mut answer = |id, millis, after| {
            delays.note(id, Duration::from_millis(millis), start + after);
            delays.quickest([2, 3].into_iter())
        };
        assert_eq!(answer(2, 4, Duration::ZERO), Some(3), "not asked yet");
        assert_eq!(answer(3, 1, Duration::ZERO), Some(3));
        assert_eq!(answer(3, 1, MEMORY), Some(2), "it may be quicker by now");
        assert_eq!(answer(2, 4, MEMORY), Some(3));
        assert_eq!(answer(3, 400, MEMORY), Some(2));
    }
}
