//! One run of a simulated node, from its start to its crash.

use super::{
    network::{Life, Links, Mood, Network},
    oracle::Oracle,
    world::IDS,
};
use futures_util::{
    FutureExt,
    future::{BoxFuture, join_all},
};
use openraft::{
    Config, Raft, ReadPolicy,
    async_runtime::WatchReceiver as _,
    errors::{ClientWriteError, Fatal, LinearizableReadError, RaftError},
    raft::SnapshotResponse,
    raft::linearizable_read::LinearizerOption,
};
use quorate_raft::{
    ActorSet, Batch, Command, Committed, DurationMs, FormatLevel, Frozen, Outcome, Proposal, ProposalId, State,
    Timestamp,
    apply::Effects,
    roster::Roster,
    state::PlainActors,
    store::{Applied, Disks, LogId, Machine, Snapshot, Snapshots, TypeConfig, Vote, open_on},
    time::{ClockEstimate, Comparison, Reading, Sample},
    vote_check::{FollowerVote, VoteCheck, partners},
};
use std::{
    fmt::Debug,
    io,
    sync::{
        Arc, PoisonError,
        atomic::{AtomicBool, AtomicI64, AtomicUsize, Ordering},
    },
    time::Duration,
};
use tokio::{
    sync::watch,
    time::{Instant, timeout},
};

/// State of a node, checked by the oracle.
pub struct Watched {
    id: u64,
    oracle: Arc<Oracle>,
    plain: PlainActors,
}

impl Watched {
    pub fn read<T>(&self, read: impl FnOnce(&State) -> T) -> T {
        read(&self.plain.0.lock().unwrap_or_else(PoisonError::into_inner))
    }
}

impl ActorSet for Watched {
    fn apply(&self, batch: Vec<Committed<Command>>) -> BoxFuture<'_, Effects> {
        Box::pin(async move {
            let known: Vec<_> =
                batch.iter().map(|committed| (committed.log_position, committed.id, committed.at)).collect();
            let effects = self.plain.apply(batch).await;
            for ((log_position, id, at), outcome) in known.into_iter().zip(&effects.outcomes) {
                self.oracle.applied(self.id, log_position, id, at, outcome);
            }
            effects
        })
    }

    fn freeze(&self) -> BoxFuture<'_, Frozen> {
        self.plain.freeze()
    }

    fn install(&self, state: State) -> BoxFuture<'_, ()> {
        self.plain.install(state)
    }

    fn level(&self) -> FormatLevel {
        self.plain.level()
    }

    fn roster(&self) -> Roster {
        self.plain.roster()
    }
}

/// The simulation begins two years after the epoch, so that a clock can be a year behind.
const BEGIN: i64 = 2 * 365 * 86_400_000;

/// Interval at which a node checks the time, and the number of these checks after which it compares its clock with the
/// others.
const POLL_INTERVAL: Duration = Duration::from_millis(100);
const COMPARE: u32 = 5;

/// One read in this many skips the vote check and is confirmed by heartbeats, as all reads are in larger clusters.
const BY_HEARTBEATS: usize = 5;

/// Clock with an error in milliseconds, which can be set during the run.
#[derive(Clone)]
pub struct Clock {
    pub start: Instant,
    pub off: Arc<AtomicI64>,
}

impl Clock {
    pub fn now(&self) -> Timestamp {
        let true_time = self.start.elapsed().as_millis() as i64 + BEGIN;
        Timestamp((true_time + self.off.load(Ordering::Relaxed)).unsigned_abs())
    }

    pub fn read(&self) -> Reading {
        Reading { wall: self.now(), steady: DurationMs(self.start.elapsed().as_millis() as u64) }
    }
}

/// Reason why a proposal has no outcome.
#[derive(Clone, Copy, Debug)]
pub enum Unsettled {
    /// The proposal was not written. Contains the leader, if known.
    NotLeader(Option<u64>),
    /// The proposal may have been written.
    Unknown,
}

/// Simulated node. See the module documentation.
pub struct Node {
    pub life: Life,
    pub raft: Raft<TypeConfig, Machine>,
    pub actors: Arc<Watched>,
    pub applied: watch::Receiver<Applied>,
    pub fatal: watch::Receiver<Option<quorate_raft::store::Fatal>>,
    snapshots: Snapshots,
    clock: Clock,
    clock_estimate: ClockEstimate,
    pub vote_check: VoteCheck,
    /// Number of reads that have begun.
    reads: AtomicUsize,
    /// Notified after each comparison of clocks.
    compared: watch::Sender<()>,
    /// Whether an entry has already waited in vain for clocks to agree. Later entries do not wait.
    waited: AtomicBool,
    oracle: Arc<Oracle>,
}

impl Node {
    /// Starts a node from the content of its disks.
    pub async fn start(
        life: Life,
        disks: Disks,
        clock: Clock,
        config: Arc<Config>,
        network: &Arc<Network>,
        oracle: &Arc<Oracle>,
    ) -> io::Result<Arc<Self>> {
        let actors = Arc::new(Watched { id: life.id, oracle: oracle.clone(), plain: PlainActors::default() });
        let opened = open_on(disks, actors.clone()).await?;
        opened.identity.claim_node(life.id).await?;
        let (applied, fatal, snapshots) = (opened.applied, opened.fatal, opened.snapshots);
        oracle.restored(life.id, applied.borrow().index(), applied.borrow().at);
        let vote_check = VoteCheck::new(opened.log.saved());
        let links = Links { network: network.clone(), from: life, vote_check: vote_check.clone() };
        let raft = Raft::new(life.id, config, links, opened.log, opened.machine).await.map_err(io::Error::other)?;
        let node = Arc::new(Self {
            life,
            raft,
            actors,
            applied,
            fatal,
            snapshots,
            clock,
            clock_estimate: ClockEstimate::default(),
            vote_check,
            reads: AtomicUsize::new(0),
            compared: watch::Sender::new(()),
            waited: AtomicBool::new(false),
            oracle: oracle.clone(),
        });
        tokio::spawn(node.clone().keep_time(network.clone()));
        Ok(node)
    }

    /// Compares clocks and tracks log time, and advances it if there are no other entries. In production, the crate
    /// `cluster` does this.
    async fn keep_time(self: Arc<Self>, network: Arc<Network>) {
        let (mut live, mut look) = (false, 0);
        while !network.lives(self.life) {
            tokio::time::sleep(Duration::from_millis(1)).await;
        }
        while network.lives(self.life) {
            if look % COMPARE == 0 {
                self.compare(&network).await;
                live = live || self.read_barrier(&network).await;
            }
            look += 1;
            let leads = self.raft.current_leader().await == Some(self.life.id);
            let (reading, applied) = (self.clock.read(), self.applied.borrow().at);
            self.clock_estimate.follow(reading.steady, applied, live, leads);
            let next = self.actors.read(State::next_expiration);
            if leads && next.is_some_and(|next| next <= self.clock_estimate.now(reading, applied)) {
                drop(timeout(POLL_INTERVAL, self.clone().tick()).await);
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }

    async fn compare(&self, network: &Arc<Network>) {
        let ask = |id| async move {
            let asked = self.clock.read().steady;
            let call =
                network.call(Mood::Plain, self.life, id, (), |node, ()| async move { Some(node.clock.now()) }.boxed());
            let theirs = timeout(Duration::from_millis(300), call).await.ok()?.ok()?;
            Some(Sample::new(theirs, asked, self.clock.read().steady))
        };
        let others = join_all(IDS.into_iter().filter(|id| *id != self.life.id).map(ask)).await;
        let others: Vec<Sample> = others.into_iter().flatten().collect();
        let comparison = self.clock_estimate.compare(self.clock.read(), true, &others, IDS.len());
        self.compared.send_replace(());
        match comparison {
            comparison if comparison.is_wrong() => self.oracle.count("clocks found wrong"),
            Comparison::Undecided => self.oracle.count("clocks that nobody could judge"),
            _ => {}
        }
    }

    /// Writes an entry without effect, if this node is the leader.
    pub async fn tick(self: Arc<Self>) -> Result<(u64, Vec<Outcome>), Unsettled> {
        let (id, deadline) = (ProposalId(u128::from(self.life.id)), Timestamp::default());
        self.propose(vec![Proposal { id, deadline, command: Command::Tick }]).await
    }

    /// Waits until reads from this node reflect everything that was acknowledged before the call. Returns whether this
    /// succeeded.
    pub async fn read_barrier(self: &Arc<Self>, network: &Arc<Network>) -> bool {
        let visible = self.oracle.visible_index();
        let Some(leader) = self.raft.current_leader().await else { return false };
        let number = self.reads.fetch_add(1, Ordering::Relaxed);
        let by_vote = !number.is_multiple_of(BY_HEARTBEATS);
        let index = if leader != self.life.id {
            self.index_from_leader(network, leader, by_vote).await
        } else if by_vote && let Some(index) = self.index_from_partner(network, number).await {
            Some(index)
        } else {
            self.clone().read_index().await
        };
        let Some(index) = index.filter(|_| network.lives(self.life)) else { return false };
        self.oracle.check_read_index(self.life.id, index, visible);
        let has_passed = self.has_applied(index, Duration::from_secs(2)).await && network.lives(self.life);
        if has_passed {
            self.oracle.made_visible(self.applied.borrow().index().unwrap_or_default());
        }
        has_passed
    }

    /// Requests the read index from the leader. With `by_vote`, the request contains this follower's vote.
    async fn index_from_leader(&self, network: &Arc<Network>, leader: u64, by_vote: bool) -> Option<u64> {
        let vote = self.vote_check.vote().filter(|_| by_vote).map(|vote| FollowerVote { id: self.life.id, vote });
        let call = network.call(Mood::Plain, self.life, leader, vote, |node, vote| {
            async move {
                match vote.and_then(|vote| node.index_by_vote(vote, "reads of followers confirmed by a vote")) {
                    Some(index) => Some(index),
                    None => node.read_index().await,
                }
            }
            .boxed()
        });
        timeout(Duration::from_secs(1), call).await.ok()?.ok()
    }

    /// Requests the vote of one follower for the leader's read with this `number`, and returns the read index.
    async fn index_from_partner(&self, network: &Arc<Network>, number: usize) -> Option<u64> {
        let candidates: Vec<u64> = partners(&self.raft.server_metrics().borrow_watched()).collect();
        let id = candidates[number.checked_rem(candidates.len())?];
        let call =
            network.call(Mood::Plain, self.life, id, (), |node, ()| async move { node.vote_check.vote() }.boxed());
        let vote = timeout(Duration::from_millis(400), call).await.ok()?.ok()?;
        self.index_by_vote(FollowerVote { id, vote }, "reads of leaders confirmed by a vote")
    }

    /// Returns the read index, if `follower` confirms this node as the leader. A success is counted as `event`.
    fn index_by_vote(&self, follower: FollowerVote, event: &'static str) -> Option<u64> {
        let knows_earlier_terms = self.applied.borrow().has_reached_term(follower.vote.leader_id.term);
        if !knows_earlier_terms || self.is_overdue() {
            return None;
        }
        let index = self.vote_check.read_index(&self.raft.server_metrics().borrow_watched(), follower);
        self.oracle.count(if index.is_some() { event } else { "vote checks failed" });
        index
    }

    /// Whether something should have expired by now, but log time has not reached that point.
    fn is_overdue(&self) -> bool {
        let (applied, next) = (self.applied.borrow().at, self.actors.read(State::next_expiration));
        self.clock_estimate.is_overdue(self.clock.read(), applied, next)
    }

    /// Returns the response, if the node can give one. A panic of the node counts as a violation.
    pub fn note<T, E: Debug>(&self, result: Result<T, RaftError<TypeConfig, E>>) -> Option<T> {
        match result {
            Ok(response) => Some(response),
            Err(RaftError::Fatal(fatal)) => self.note_fatal(Err(fatal)),
            Err(RaftError::APIError(_)) => None,
        }
    }

    pub fn note_fatal<T>(&self, result: Result<T, Fatal<TypeConfig>>) -> Option<T> {
        if let Err(Fatal::Panicked) = &result {
            self.oracle.violated(format!("node {} panicked", self.life.id));
        }
        result.ok()
    }

    /// Returns the deadline for new proposals of this node.
    pub fn deadline(&self) -> Timestamp {
        self.clock_estimate.deadline(self.clock.read(), self.applied.borrow().at)
    }

    /// Corrects the estimate of log time after the log rejected a proposal of this node as untimely.
    pub fn correct(&self) {
        self.clock_estimate.correct(self.clock.read().steady, self.applied.borrow().at);
    }

    /// Writes proposals with a timestamp, if this node is the leader.
    pub async fn propose(self: Arc<Self>, proposals: Vec<Proposal>) -> Result<(u64, Vec<Outcome>), Unsettled> {
        // This node may not know yet whether it is the leader. In any case, it must know the time first.
        if !self.clock_estimate.is_sure() && !self.waited.load(Ordering::Relaxed) {
            let mut compared = self.compared.subscribe();
            let sure = compared.wait_for(|()| self.clock_estimate.is_sure());
            if timeout(Duration::from_secs(2), sure).await.is_err()
                && self.raft.current_leader().await == Some(self.life.id)
                && self.raft.metrics().borrow_watched().running_state.is_ok()
            {
                self.waited.store(true, Ordering::Relaxed);
                self.oracle.guessed();
            }
        }
        let at = self.clock_estimate.timestamp(self.clock.read(), self.applied.borrow().at);
        let batch = Batch { at, proposals };
        match self.raft.client_write(batch).await {
            Ok(written) => Ok((written.log_id.index, written.data.0)),
            Err(RaftError::APIError(ClientWriteError::ForwardToLeader(forward))) => {
                Err(Unsettled::NotLeader(forward.leader_id))
            }
            Err(error) => {
                self.note::<(), _>(Err(error));
                Err(Unsettled::Unknown)
            }
        }
    }

    /// Returns the index that a node must apply before a read, if heartbeats confirm this node as the leader.
    async fn read_index(self: Arc<Self>) -> Option<u64> {
        let confirmed = self.confirm_leadership().await?;

        let mut applied = self.applied.clone();
        let earlier_terms = applied.wait_for(|applied| applied.has_reached_term(confirmed.leader_id.term));
        timeout(Duration::from_secs(2), earlier_terms).await.ok()?.ok()?;
        if !self.is_overdue() {
            return Some(confirmed.index);
        }

        // As in production, the entry is written even if the read stops waiting.
        let tick = tokio::spawn(self.clone().tick());
        let (index, _) = timeout(Duration::from_millis(500), tick).await.ok()?.ok()?.ok()?;
        Some(index)
    }

    /// Returns an entry of this node's term that covers all committed ones, if heartbeats confirm it as the leader.
    async fn confirm_leadership(&self) -> Option<LogId> {
        let policy = LinearizerOption::from(ReadPolicy::ReadIndex).with_wait_timeout(Duration::from_millis(500));
        match self.raft.get_read_linearizer(policy).await {
            Ok(linearizer) => {
                self.oracle.count("reads confirmed by heartbeats");
                Some(*linearizer.read_log_id().log_id())
            }
            Err(RaftError::APIError(
                LinearizableReadError::ForwardToLeader(_) | LinearizableReadError::QuorumNotEnough(_),
            )) => None,
            Err(error) => self.note(Err(error)),
        }
    }

    /// Waits until this node has applied the entry at `index`.
    pub async fn has_applied(&self, index: u64, time_limit: Duration) -> bool {
        let mut applied = self.applied.clone();
        let reached = applied.wait_for(|applied| applied.index().is_some_and(|at| at >= index));
        matches!(timeout(time_limit, reached).await, Ok(Ok(_)))
    }

    /// Describes the state of the node, for the analysis of a failure.
    pub fn describe(&self) -> String {
        let Life { id, epoch } = self.life;
        let metrics = self.raft.metrics().borrow_watched().clone();
        format!("node {id}, life {epoch}: {metrics}, store {:?}", *self.fatal.borrow())
    }

    /// Takes a snapshot from a leader: part by part, then installs it.
    pub async fn receive(self: Arc<Self>, vote: Vote, snapshot: Snapshot) -> Option<SnapshotResponse<TypeConfig>> {
        let mut receiver = self.snapshots.receive(snapshot.meta.clone(), snapshot.snapshot.sum()).await.ok()?;
        loop {
            let parts = snapshot.snapshot.read(receiver.next(), 32 << 10).await.ok()?;
            if parts.is_empty() {
                break;
            }
            tokio::time::sleep(Duration::from_millis(1)).await;
            receiver.push(parts).await.ok()?;
        }
        let received = receiver.finish().await.ok()?;
        self.oracle.count("snapshots received");
        self.note_fatal(self.raft.install_full_snapshot(vote, received).await)
    }
}
