//! Health of this node.
//!
//! *Live* means that a restart would not help: the raft core runs and the store has not failed. *Ready* means that a
//! request sent to this node will probably succeed: it has heard from a leader within the lease, or as leader from a
//! quorum, and its own probe has passed recently. Both are computed for each health check from timestamps, so a node
//! that was suspended is not ready when it resumes.

use crate::{
    elections::NO_CANDIDATE,
    shared::Shared,
    sync::lock,
    types::Metrics,
    wire::health::{Health, Member, Reason, Role},
};
use openraft::{Instant as _, ServerState, async_runtime::watch::WatchReceiver};
use quorate_raft::FormatLevel;
use std::{
    sync::{
        Arc, Mutex,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};
use tokio::{sync::watch, time::Instant};

/// How often [`Node::watch_health`](crate::Node::watch_health) checks.
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// Pause between two probes, and the time for which a successful one counts.
const PROBE_PAUSE: Duration = Duration::from_millis(500);
const PROBE_VALIDITY: Duration = Duration::from_secs(3);

/// Events since the start of the node that its health depends on.
#[derive(Default)]
pub(crate) struct HealthState {
    /// Time of the last successful probe.
    probed: Mutex<Option<Instant>>,
    leaving: AtomicBool,
}

impl HealthState {
    /// Whether the node has been able to serve since its start.
    pub fn has_served(&self) -> bool {
        lock(&self.probed).is_some()
    }

    /// Whether the node is shutting down.
    pub fn is_leaving(&self) -> bool {
        self.leaving.load(Ordering::Relaxed)
    }

    /// Records that the node is shutting down. Returns whether this is the first call.
    pub fn leave(&self) -> bool {
        !self.leaving.swap(true, Ordering::Relaxed)
    }
}

impl Shared {
    /// Returns the current health of this node.
    pub fn health(&self) -> Health {
        let metrics = self.raft.metrics();
        let metrics = metrics.borrow_watched();
        let reason = self.reason(&metrics);
        let applied = self.applied.borrow().index().unwrap_or(0);
        let committed = metrics.cluster_committed.as_ref().map_or(0, |id| id.index).max(applied);
        Health {
            live: reason != Some(Reason::Failed),
            ready: reason.is_none(),
            reason,
            id: self.settings.node_id,
            leader: metrics.current_leader,
            term: metrics.current_term,
            last_log: metrics.last_log_index.unwrap_or(0),
            committed,
            applied,
            lag: committed - applied,
            snapshot: metrics.snapshot.as_ref().map_or(0, |id| id.index),
            purged: metrics.purged.as_ref().map_or(0, |id| id.index),
            members: members(&metrics),
        }
    }

    /// Returns all members of the cluster, sorted by id.
    pub fn members(&self) -> Vec<Member> {
        members(&self.raft.metrics().borrow_watched())
    }

    fn reason(&self, metrics: &Metrics) -> Option<Reason> {
        if self.failed.borrow().is_some() {
            return Some(Reason::Failed);
        }
        if self.health_state.is_leaving() {
            return Some(Reason::ShuttingDown);
        }
        if let Some(excluded) = self.excluded() {
            return Some(excluded);
        }
        if self.is_removed() {
            // Older nodes cannot decode this reason.
            return Some(if self.actors.level() >= FormatLevel::L6 { Reason::Removed } else { Reason::NoLeader });
        }
        if self.clocks.are_wrong() {
            return Some(Reason::ClockWrong);
        }
        if metrics.state == ServerState::Leader {
            let alone = metrics.membership_config.membership().voter_ids().eq([self.settings.node_id]);
            let heard =
                metrics.last_quorum_acked.as_ref().is_some_and(|at| at.elapsed() < self.lease() + self.allowance());
            if !alone && !heard {
                return Some(Reason::NoQuorum);
            }
        } else if metrics.current_term > 0 && metrics.vote.leader_id.node_id == NO_CANDIDATE {
            return Some(Reason::NoQuorum); // it has stepped down
        } else if metrics.current_leader.is_none() || !self.hears_leader() {
            return Some(Reason::NoLeader);
        }
        let validity = PROBE_VALIDITY + self.allowance();
        match *lock(&self.health_state.probed) {
            Some(at) if at.elapsed() < validity => None,
            Some(_) if metrics.cluster_committed <= metrics.last_applied => Some(Reason::NoQuorum),
            // Older nodes cannot decode this reason.
            Some(_) if self.actors.level() >= FormatLevel::L5 => Some(Reason::Behind),
            Some(_) | None => Some(Reason::Starting),
        }
    }

    /// Whether a read passes, and proposals can be sent to the leader.
    async fn can_serve(&self) -> bool {
        if self.renewing_barrier().await.is_err() {
            return false;
        }
        let leader = self.leader.borrow().filter(|leader| *leader != self.settings.node_id);
        match leader.and_then(|leader| self.peers.get(leader)) {
            Some(leader) => leader.proposals.connection().await.is_ok(),
            None => true,
        }
    }
}

/// Returns all nodes of the effective membership, sorted by id.
pub(crate) fn members(metrics: &Metrics) -> Vec<Member> {
    let membership = metrics.membership_config.membership();
    let voters: std::collections::BTreeSet<u64> = membership.voter_ids().collect();
    let matched = |id: &u64| metrics.replication.as_ref()?.get(id)?.as_ref().map(|log_id| log_id.index);
    let mut members: Vec<Member> = membership
        .nodes()
        .map(|(id, peer)| Member {
            id: *id,
            role: if voters.contains(id) { Role::Voter } else { Role::Learner },
            peer: peer.clone(),
            matched: matched(id),
        })
        .collect();
    members.sort_by_key(|member| member.id);
    members
}

/// State of the log messages about leader changes and lost quorum.
#[derive(Default)]
struct HealthLog {
    leader: Option<u64>,
    silent_since: Option<Instant>,
    silence: bool,
}

impl HealthLog {
    /// How long there may be no leader before this is logged. Elections take less time.
    const ELECTION: Duration = Duration::from_secs(3);

    fn log_changes(&mut self, now: &Health) {
        let Health { id: node, term, leader, reason, .. } = *now;
        if leader.is_some() && leader != self.leader {
            self.leader = leader;
            tracing::info!(
                node,
                leader,
                term,
                "{}",
                if leader == Some(node) { "this node is the leader" } else { "another node is the leader" }
            );
        }
        match reason {
            Some(Reason::NoLeader | Reason::NoQuorum) => {
                let since = *self.silent_since.get_or_insert_with(Instant::now);
                if !self.silence && since.elapsed() >= Self::ELECTION {
                    self.silence = true;
                    tracing::error!(
                        node,
                        "quorum lost: this node responds with 503 until a quorum is reachable; run `quorate cluster \
                         status`, and start the nodes that are down"
                    );
                }
            }
            Some(_) => self.silent_since = None,
            None => {
                self.silent_since = None;
                if std::mem::take(&mut self.silence) {
                    tracing::info!(node, "quorum restored");
                }
            }
        }
    }
}

/// Publishes changes of health, and logs those that matter to operators.
pub(crate) async fn run(shared: Arc<Shared>, health: watch::Sender<Health>) {
    let mut ticker = tokio::time::interval(POLL_INTERVAL);
    ticker.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
    let mut health_log = HealthLog::default();
    loop {
        ticker.tick().await;
        let now = shared.health();
        if !shared.is_removed() {
            health_log.log_changes(&now);
        }
        health.send_if_modified(|before| {
            let news = *before != now;
            *before = now;
            news
        });
    }
}

/// Checks continually that this node can serve requests. Hearing the leader does not show that: the leader may have no
/// quorum, a firewall may block the other direction, or this node may be far behind.
pub(crate) async fn probe(shared: Arc<Shared>) {
    loop {
        let has_passed = shared.can_serve().await;
        if has_passed && lock(&shared.health_state.probed).replace(Instant::now()).is_none() {
            tracing::info!(node = shared.settings.node_id, "caught up with the leader");
        }
        tokio::time::sleep(if has_passed { PROBE_PAUSE } else { POLL_INTERVAL }).await;
    }
}
