//! Messages of the vote check, which confirms the leader by the vote of one follower. [`quorate_raft::vote_check`]
//! makes the decision, and explains why it is safe.
//!
//! | who reads  | messages                                                       |
//! |------------|----------------------------------------------------------------|
//! | a follower | `ReadIndexFor` has its vote, the response has the read index   |
//! | the leader | `SavedVote` to the follower that has recently been the fastest |
//!
//! Whenever this confirms nothing, heartbeats decide.

use super::REQUEST_TIMEOUT;
use crate::{
    shared::Shared,
    sync::lock,
    types::Vote,
    wire::{PeerResponse, Request},
};
use openraft::async_runtime::watch::WatchReceiver;
use quorate_raft::vote_check::{FollowerVote, partners};
use std::{collections::BTreeMap, pin::pin, time::Duration};
use tokio::time::{Instant, timeout};

/// Time after which heartbeats are sent although the vote may still arrive: all that a silent follower costs a read.
const HEAD_START: Duration = Duration::from_millis(5);

/// Time after which a follower that was slower than another is tried again.
const MEMORY: Duration = Duration::from_secs(1);

/// How long each follower took for its last response, and when that was.
#[derive(Default)]
pub(crate) struct Delays(BTreeMap<u64, (Duration, Instant)>);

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

impl Shared {
    /// Returns this node's vote, to tell `leader`. `None` if this node would not respond to its heartbeats, either.
    pub fn vote_for(&self, leader: u64) -> Option<Vote> {
        self.vote_check.vote().filter(|_| self.is_recognised_by(leader))
    }

    /// Returns the read index, if `follower` confirms this node as leader and log time need not be written first.
    pub fn index_by_vote(&self, follower: FollowerVote) -> Option<u64> {
        let knows_earlier_terms = self.applied.borrow().has_reached_term(follower.vote.leader_id.term);
        if !knows_earlier_terms || self.is_overdue() {
            return None;
        }
        let metrics = self.raft.server_metrics();
        let metrics = metrics.borrow_watched();
        self.vote_check.read_index(&metrics, follower)
    }

    /// Returns the read index for the leader's own reads.
    pub(super) async fn own_index(&self) -> Option<u64> {
        let by_heartbeats = || Box::pin(async { self.read_index().await.ok() });
        let Some(id) = self.choose_partner() else { return by_heartbeats().await };
        let (began, mut asked) = (Instant::now(), pin!(self.ask_for_vote(id)));
        let (index, took) = match timeout(HEAD_START, &mut asked).await {
            Ok(Some(index)) => (Some(index), began.elapsed()),
            Ok(None) => (by_heartbeats().await, REQUEST_TIMEOUT),
            Err(_) => tokio::select! {
                Some(index) = asked => (Some(index), began.elapsed()),
                index = by_heartbeats() => (index, REQUEST_TIMEOUT),
            },
        };
        lock(&self.vote_delays).note(id, took, Instant::now());
        index
    }

    fn choose_partner(&self) -> Option<u64> {
        let metrics = self.raft.server_metrics();
        let metrics = metrics.borrow_watched();
        lock(&self.vote_delays).quickest(partners(&metrics))
    }

    /// Returns the read index, if the follower `id` confirms this node as leader.
    async fn ask_for_vote(&self, id: u64) -> Option<u64> {
        let peer = self.peers.get(id)?;
        match peer.reads.call_if_known(&Request::SavedVote, REQUEST_TIMEOUT).await? {
            Ok(PeerResponse::SavedVote(vote)) => self.index_by_vote(FollowerVote { id, vote }),
            Ok(_) | Err(_) => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_quickest_follower_is_asked_and_the_other_one_now_and_then() {
        let (mut delays, start) = (Delays::default(), Instant::now());
        let mut response = |id, millis, after| {
            delays.note(id, Duration::from_millis(millis), start + after);
            delays.quickest([2, 3].into_iter())
        };
        assert_eq!(response(2, 4, Duration::ZERO), Some(3), "not asked yet");
        assert_eq!(response(3, 1, Duration::ZERO), Some(3));
        assert_eq!(response(3, 1, MEMORY), Some(2), "it may be quicker by now");
        assert_eq!(response(2, 4, MEMORY), Some(3));
        assert_eq!(response(3, 400, MEMORY), Some(2));
    }
}
