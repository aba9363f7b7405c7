//! Raft's timers: when a leader sends heartbeats or steps down, and when a follower stands for election (ADR 7).
//!
//! openraft's own timers are disabled. It uses the heartbeat interval as the timeout of a heartbeat, and the election
//! timeout as the timeout of a vote, so settings that fail over quickly cannot tolerate distance or slow disks.
//!
//! | role      | event                                              | action                                 |
//! |-----------|----------------------------------------------------|----------------------------------------|
//! | leader    | `heartbeat` has passed                             | sends heartbeats                       |
//! | leader    | no quorum has responded within `quorum_timeout`    | steps down                             |
//! | follower  | heard the leader within its lease (`election_max`) | rejects votes and pre-votes            |
//! | follower  | the lease and a random election timeout are over   | starts a pre-vote                      |
//! | candidate | no leader after a random election timeout          | starts a pre-vote                      |
//!
//! Each of the timeouts grows by `Shared::allowance`. They affect only availability: openraft still decides every vote,
//! and no read relies on the leader's lease (C-5).

use crate::{
    shared::Shared,
    sync::lock,
    types::{LogId, TransferRequest, Vote},
};
use openraft::{Instant as _, ServerState, async_runtime::watch::WatchReceiver, raft::VoteRequest};
use quorate_raft::store::Runtime;
use std::{
    sync::{
        Arc, Mutex,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};
use tokio::time::{Instant, MissedTickBehavior, interval};

/// Interval at which the timers are checked.
const TICK: Duration = Duration::from_millis(20);

/// Id that no node has. A leader steps down by voting for it in the next term, which every real candidate of that term
/// outranks.
pub(crate) const NO_CANDIDATE: u64 = 0;

/// State that decides whether this node votes and stands for election.
#[derive(Default)]
pub(crate) struct Elections {
    /// Last contact with a leader.
    contact: Mutex<Option<Instant>>,
    /// Vote of a leader whose process is known to have ended.
    ended_leader: Mutex<Option<Vote>>,
    /// Set until a restarted node has asked its peers about its data directory.
    pub awaits_peers: AtomicBool,
    /// Set while this node's clock is wrong and another node leads.
    pub defers_to_others: AtomicBool,
    /// Set while this node does not apply the log, and another voter does.
    pub is_stalled: AtomicBool,
}

impl Elections {
    /// Creates the state of a node that has just started.
    pub fn new(awaits_peers: bool) -> Self {
        Self { awaits_peers: awaits_peers.into(), ..Self::default() }
    }

    /// Records a contact with a leader.
    pub fn record_contact(&self) {
        *lock(&self.contact) = Some(Instant::now());
    }

    /// Ends the lease of the leader with `vote`.
    pub fn record_ended(&self, vote: Vote) {
        *lock(&self.ended_leader) = Some(vote);
    }

    fn had_contact_within(&self, time: Duration) -> bool {
        lock(&self.contact).is_some_and(|at| at.elapsed() < time)
    }
}

impl Shared {
    /// Returns the time for which a contact between leader and follower counts as recent.
    pub fn lease(&self) -> Duration {
        self.settings.timing.election_max + self.allowance()
    }

    /// Whether this node has heard from a leader within the lease.
    pub fn hears_leader(&self) -> bool {
        self.elections.had_contact_within(self.lease())
    }

    /// Returns the vote of the other node that this one follows.
    pub fn followed(&self) -> Option<Vote> {
        self.saved.vote().filter(|vote| vote.committed && vote.leader_id.node_id != self.settings.node_id)
    }

    /// Returns whether this node is free to vote for a new leader. If so, also ends openraft's much longer lease.
    pub async fn release_lease(&self) -> bool {
        let Some(vote) = self.followed() else { return true };
        if self.hears_leader() && *lock(&self.elections.ended_leader) != Some(vote) {
            return false;
        }
        // A follower ends its lease when the leader transfers leadership to another node. The vote names the leader
        // that is meant, so a newer one is not affected.
        self.raft.handle_transfer_leader(TransferRequest::new(vote, vote.leader_id.node_id, None)).await.is_ok()
    }

    /// Starts a pre-vote, if this node may stand for election. Returns whether it did.
    pub async fn campaign(&self) -> bool {
        let is_barred = self.excluded().is_some()
            || self.elections.awaits_peers.load(Ordering::Relaxed)
            || self.elections.defers_to_others.load(Ordering::Relaxed)
            || self.elections.is_stalled.load(Ordering::Relaxed);
        // The write may be a vote, whose election a new one would abort.
        let is_writing = self.log_writes.current().is_some();
        !is_barred && !is_writing && self.release_lease().await && self.raft.trigger().elect(true).await.is_ok()
    }

    /// Makes this node a follower, if it is still the leader of `term`.
    pub async fn step_down(&self, term: u64) {
        let vote = Vote::new(term + 1, NO_CANDIDATE);
        let last_log_id = Some(LogId::new(vote.leader_id, 0));
        let leadership_transfer_from = Some(Vote::new_committed(term, self.settings.node_id));

        let voted = self.raft.vote(VoteRequest { vote, last_log_id, leadership_transfer_from });
        // A disk that hangs, or a stopped Raft, is reported elsewhere.
        drop(tokio::time::timeout(self.lease(), voted).await);
    }

    fn random_election_timeout(&self) -> Duration {
        let timing = self.settings.timing;
        Runtime::random_duration(timing.election_min..timing.election_max)
    }
}

/// Runs the timers while the node runs.
pub(crate) async fn run(shared: Arc<Shared>) {
    let mut metrics = shared.raft.server_metrics();
    loop {
        let (vote, state) = {
            let now = metrics.borrow_and_update();
            (now.vote, now.state)
        };
        let timers = async {
            match state {
                ServerState::Leader => lead(&shared, vote).await,
                _ => follow(&shared, vote).await,
            }
            std::future::pending().await
        };
        // Each new vote restarts the timers.
        tokio::select! {
            biased;
            changed = metrics.wait_until(|now| (now.vote, now.state) != (vote, state)) => if changed.is_err() {
                return;
            },
            () = timers => {}
        }
    }
}

/// Sends heartbeats until no quorum responds. A leader that went on would keep the followers that still hear it from
/// electing another.
async fn lead(shared: &Shared, vote: Vote) {
    let (me, timing, elected) = (shared.settings.node_id, shared.settings.timing, Instant::now());
    let mut ticker = interval(timing.heartbeat);
    ticker.set_missed_tick_behavior(MissedTickBehavior::Delay);
    loop {
        ticker.tick().await;
        let (is_only_voter, acknowledged) = {
            let metrics = shared.raft.metrics();
            let metrics = metrics.borrow_watched();
            let acknowledged = metrics.last_quorum_acked.as_ref().map(|at| at.elapsed());
            (metrics.membership_config.membership().voter_ids().eq([me]), acknowledged)
        };
        let silence = acknowledged.unwrap_or(Duration::MAX).min(elected.elapsed());
        if !is_only_voter && silence > timing.quorum_timeout() + shared.allowance() {
            tracing::info!(node = me, "stepping down as leader: no quorum has responded recently");
            return shared.step_down(vote.leader_id.term).await;
        }
        if shared.volumes.is_behind() || shared.raft.trigger().heartbeat().await.is_err() {
            return;
        }
    }
}

/// Stands for election whenever there is no leader for an election timeout.
async fn follow(shared: &Shared, vote: Vote) {
    let mut ticker = interval(TICK);
    ticker.set_missed_tick_behavior(MissedTickBehavior::Delay);
    let mut timeout = shared.random_election_timeout();
    // The election behind this vote needs time to complete.
    let mut due = Instant::now() + timeout + shared.allowance();
    loop {
        ticker.tick().await;
        let has_no_rival = {
            let metrics = shared.raft.server_metrics();
            let metrics = metrics.borrow_watched();
            let is_running = metrics.state == ServerState::Candidate && shared.restart.has_voted_since_start(vote);
            !is_running && metrics.membership_config.membership().voter_ids().eq([shared.settings.node_id])
        };
        let has_leader = vote.committed && shared.elections.had_contact_within(shared.lease() + timeout);
        if (has_no_rival || (!has_leader && Instant::now() >= due)) && shared.campaign().await {
            timeout = shared.random_election_timeout();
            due = Instant::now() + timeout;
            tokio::time::sleep_until(due).await;
        }
    }
}
