//! Linearizable reads. A read barrier ends when this node has applied everything that was acknowledged before the
//! barrier began.
//!
//! A round asks the leader for its *read index*: the index up to which it knows the log to be committed, at least its
//! own first entry. Then the leader confirms with a heartbeat round to a quorum, **begun after the request arrived**,
//! that there was no other leader at that time. The round ends when this node has applied that index. All reads that
//! were waiting when a round began share it. Later reads wait for the next round, because the running one may have
//! taken its index before an acknowledgement that the later caller has already seen.
//!
//! # The follower as a witness
//! A heartbeat shows one thing: that a follower had voted for no later leader, at some time after the read began. A
//! follower that asks for the read index can say that itself, so it sends its vote along. If it is a quorum together with
//! the leader, as two of three nodes are, the leader answers without heartbeats: a round is two messages instead of six.
//!
//! # Why no lease
//! With a lease, a leader could answer without asking other nodes. But a lease is only safe if the clocks and the
//! memory of the nodes that granted it are right, and both fail in practice:
//! - A virtual machine that is suspended and resumed (live migration, a suspended laptop) may not notice that time has
//!   passed. Its lease looks valid although another leader was elected long ago. (After `SIGSTOP` alone, a later check
//!   fails correctly, because the monotonic clock kept running. A check made just before the pause is also harmless,
//!   because the read then *began* before the pause. Only a stopped clock is dangerous.)
//! - A follower that granted the lease and restarted has forgotten it, and may help to elect another leader at once.
//!
//! Either case could show a revoked token as active (G3). A shared round costs one exchange of small messages for all
//! waiting reads, which is less than the rest of a request costs. So no read uses a lease.
//!
//! # Time
//! Reads use log time to decide whether something has expired. Log time advances with entries. While there are no other
//! writes, the leader writes the time when the next item expires. After a time without a leader, this has not happened
//! yet. So a leader that finds something overdue writes the time before it answers (`is_overdue`), and no read shows
//! what has expired meanwhile.
//!
//! # Single voter
//! A leader asks no other node if it is the only voter, in the current membership and in every membership change that
//! has begun. No other node can be elected or commit anything before this node gives up its vote, which takes two
//! rounds through its log. Everything that was acknowledged was applied on this node first. What an earlier run of this
//! node acknowledged is applied as soon as an entry of the current term is. From then on, the barrier passes
//! immediately.
//!
//! A pause *during* a round is harmless. Every heartbeat that counts was acknowledged after the index was taken, by a
//! follower that had not yet voted for a later leader. At that moment no later leader had committed anything. So the
//! read can be ordered there, however late the acknowledgement is noticed.

use crate::{
    Shared,
    peers::{CallError, Peer, lock},
    types::Vote,
    wire::{Answer, Request},
    write::Written,
};
use futures_util::{StreamExt, stream::FuturesUnordered};
use openraft::{
    ReadPolicy, ServerState,
    async_runtime::watch::WatchReceiver,
    errors::{LinearizableReadError, RaftError},
    raft::linearizable_read::LinearizerOption,
};
use quorate_raft::{Command, Owners};
use std::{
    collections::BTreeSet,
    sync::{Arc, Mutex},
    time::Duration,
};
use tokio::{
    sync::{Notify, oneshot},
    time::{Instant, timeout},
};

/// Maximum number of rounds in flight.
const ROUNDS: usize = 2;

/// Timeouts of one attempt: to get the index, and to apply up to it.
const ASK: Duration = Duration::from_millis(400);
const APPLY: Duration = Duration::from_secs(1);

/// Pause before a round is retried.
const PAUSE: Duration = Duration::from_millis(20);

/// Time for which a leader that closed the connection gets the request that older builds know.
const HUNG_UP: Duration = Duration::from_secs(10);

/// Error of a read that cannot be linearizable now. The caller may retry later. It must not answer from local state
/// (G7).
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ReadError {
    /// No leader with a quorum answered in time.
    #[error("the cluster has no quorum")]
    NoQuorum,
    /// This node is shutting down.
    #[error("the node is shutting down")]
    ShuttingDown,
}

type Waiter = oneshot::Sender<()>;

/// Callers that wait for the next round.
#[derive(Default)]
pub(crate) struct Reads {
    waiting: Mutex<Vec<Waiter>>,
    came: Notify,
    /// Last leader that closed the connection, and when.
    hung_up: Mutex<Option<(u64, Instant)>>,
}

/// Follower that asks for the read index, with the vote that it had after its read began.
#[derive(Clone, Copy)]
pub(crate) struct Witness {
    pub id: u64,
    pub vote: Vote,
}

impl Witness {
    /// Whether it shows, without other nodes, that the leader with `vote` had no successor. `voters` has two sets while the
    /// membership changes.
    fn confirms(self, vote: Vote, voters: &[BTreeSet<u64>]) -> bool {
        let is_present = |id: &&u64| **id == self.id || **id == vote.leader_id.node_id;
        self.vote.leader_id == vote.leader_id
            && voters.iter().all(|voters| 2 * voters.iter().filter(is_present).count() > voters.len())
    }
}

impl Reads {
    fn take(&self) -> Vec<Waiter> {
        std::mem::take(&mut *lock(&self.waiting))
    }
}

impl<O: Owners> Shared<O> {
    /// Waits until reads from this node's owners reflect everything that any node acknowledged before this call.
    pub async fn read_barrier(&self) -> Result<(), ReadError> {
        if self.stop.is_cancelled() {
            return Err(ReadError::ShuttingDown);
        }
        if self.is_alone() && !self.is_overdue() {
            return Ok(());
        }
        let (waiter, done) = oneshot::channel();
        lock(&self.reads.waiting).push(waiter);
        self.reads.came.notify_one();
        tokio::select! {
            done = timeout(self.settings.timing.read, done) => match done {
                Ok(Ok(())) => Ok(()),
                Ok(Err(_)) => Err(ReadError::ShuttingDown), // the waiter was dropped with the task below
                Err(_) => Err(ReadError::NoQuorum),
            },
            () = self.stop.cancelled() => Err(ReadError::ShuttingDown),
        }
    }

    /// Whether this node is the leader and the only voter, and has applied an entry of its current term. See the module.
    pub fn is_alone(&self) -> bool {
        let metrics = self.raft.metrics();
        let metrics = metrics.borrow_watched();
        let (led, applied) = (metrics.current_term, metrics.last_applied.as_ref());
        let me = self.settings.node_id;
        metrics.running_state.is_ok()
            && metrics.state == ServerState::Leader
            && applied.is_some_and(|applied| applied.leader_id.term == led)
            && metrics.membership_config.membership().get_joint_config().iter().all(|voters| voters.iter().eq([&me]))
    }

    /// Whether something should have expired by now, but log time has not reached that point.
    fn is_overdue(&self) -> bool {
        self.reckoning.is_overdue(self.reading(), self.applied.borrow().at, (self.settings.next_expiration)())
    }

    /// Returns the index that a node must apply before a read, if this node is the leader. Else returns the leader, if
    /// known.
    pub async fn read_index(&self, witness: Option<Witness>) -> Result<u64, Option<u64>> {
        if self.is_overdue() && *self.leader.borrow() == Some(self.settings.node_id) {
            // Written before the read is answered: otherwise the read would show expired items.
            let tick = self.draft(Command::Tick);
            match timeout(ASK, self.write(vec![tick], 0)).await {
                Ok(Written::Done { .. }) => {}
                Ok(Written::NotLeader(leader)) => return Err(leader),
                Ok(Written::Unknown) | Err(_) => return Err(None),
            }
        }
        if let Some(witness) = witness
            && let Some(index) = self.witnessed_index(witness).await
        {
            return Ok(index);
        }
        let policy = LinearizerOption::from(ReadPolicy::ReadIndex).with_wait_timeout(ASK);
        match self.raft.get_read_linearizer(policy).await {
            Ok(linearizer) => Ok(linearizer.read_log_id().index()),
            Err(RaftError::APIError(LinearizableReadError::ForwardToLeader(forward))) => Err(forward.leader_id),
            Err(_) => Err(None),
        }
    }

    /// Returns the read index, if `witness` confirms this node as leader.
    async fn witnessed_index(&self, witness: Witness) -> Option<u64> {
        // From the raft core itself: its metrics may lack a vote that it has just given.
        let index = self.raft.with_raft_state(move |state| {
            let (vote, voters) =
                (*state.vote_ref(), state.membership_state.effective().membership().get_joint_config());
            // Before it has committed an entry of its own, a leader does not know how much its predecessor has committed.
            let committed = state.local_committed().filter(|committed| committed.leader_id == vote.leader_id)?;
            (state.server_state == ServerState::Leader && witness.confirms(vote, voters)).then_some(committed.index)
        });
        index.await.ok()?
    }

    async fn ask_for_index(&self, leader: u64) -> Option<u64> {
        if leader == self.settings.node_id {
            return self.read_index(None).await.ok();
        }
        let peer = self.peers.get(leader)?;
        let answer = match self.ask_as_witness(leader, &peer).await {
            Some(answer) => answer,
            None => peer.control.call(&Request::ReadIndex, ASK).await,
        };
        match answer {
            Ok(Answer::ReadIndex(index)) => Some(index),
            Ok(_) | Err(CallError::NotSent(_) | CallError::Lost | CallError::Late) => None,
        }
    }

    /// Asks for the read index with this node's vote. `None` if the leader may not know that request, or if this node would
    /// not answer its heartbeats, either.
    async fn ask_as_witness(&self, leader: u64, peer: &Peer) -> Option<Result<Answer, CallError>> {
        let has_hung_up = lock(&self.reads.hung_up).is_some_and(|(id, at)| id == leader && at.elapsed() < HUNG_UP);
        if has_hung_up || !self.is_recognised_by(leader) {
            return None;
        }
        let vote = self.raft.with_raft_state(|state| *state.vote_ref()).await.ok()?;
        match peer.reads.call(&Request::ReadIndexFor(vote), ASK).await {
            Err(CallError::Lost) => {
                *lock(&self.reads.hung_up) = Some((leader, Instant::now()));
                None
            }
            answer => Some(answer),
        }
    }

    /// Makes one attempt of a round. Returns whether it succeeded.
    async fn try_round(&self) -> bool {
        let mut leader = self.leader.clone();
        let Some(at) = *leader.borrow_and_update() else { return false };
        let index = tokio::select! {
            index = self.ask_for_index(at) => index,
            _ = leader.wait_for(|now| *now != Some(at)) => None,
        };
        match index {
            Some(index) => timeout(APPLY, self.applied(index)).await.is_ok(),
            None => false,
        }
    }

    async fn round(&self) {
        let mut sharing = self.reads.take();
        loop {
            sharing.retain(|waiter| !waiter.is_closed());
            if sharing.is_empty() {
                return;
            }
            if self.try_round().await {
                for waiter in sharing {
                    let _ = waiter.send(()); // the caller may have stopped waiting
                }
                return;
            }
            self.settle(PAUSE).await;
            sharing.append(&mut self.reads.take()); // the next attempt begins after their arrival
        }
    }
}

/// Runs rounds while callers wait.
pub(crate) async fn run<O: Owners>(shared: Arc<Shared<O>>) {
    let mut rounds = FuturesUnordered::new();
    loop {
        tokio::select! {
            Some(()) = rounds.next() => {}
            () = shared.reads.came.notified(), if rounds.len() < ROUNDS => rounds.push(shared.round()),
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
}
