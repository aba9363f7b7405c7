//! What a node does when it is alive, but makes no progress (ADR 58). A disk that hangs reports no error, and neither does a
//! thread that is blocked.
//!
//! | no progress of   | transfers leadership                            | stops                                           |
//! |------------------|-------------------------------------------------|-------------------------------------------------|
//! | the log's writer | after [`SLOW_WRITE`]                            | after [`HANGING_WRITE`]                         |
//! | the actors       | if another voter stays ahead for [`SLOW_APPLY`] | if it does so for [`HANGING_APPLY`]             |
//!
//! An entry that is slow on all nodes causes neither: another leader would be just as slow.

use crate::{
    shared::{Node, Shared},
    wire::health::Role,
};
use futures_util::{StreamExt, stream::FuturesUnordered};
use openraft::async_runtime::watch::WatchReceiver;
use quorate_base::telemetry;
use quorate_raft::store::Progress;
use std::{
    sync::{Arc, atomic::Ordering},
    time::Duration,
};
use tokio::time::{Instant, MissedTickBehavior, interval, sleep};

const SLOW_WRITE: Duration = Duration::from_secs(2);
const HANGING_WRITE: Duration = Duration::from_secs(20);

/// Time after which the other voters are asked how far they are, and for which one of them may then be ahead.
const SLOW_APPLY: Duration = Duration::from_secs(1);
const HANGING_APPLY: Duration = Duration::from_secs(40);

/// Interval at which progress is checked. Shorter writes are not measured.
const SAMPLE: Duration = Duration::from_millis(50);

/// Pause between two questions to the other voters.
const ASK_AGAIN: Duration = Duration::from_millis(250);

/// Fault because of which a leader transfers leadership.
#[derive(Clone, Copy)]
pub(crate) enum Fault {
    SlowLog,
    SlowApply,
    DiskFull,
}

impl Fault {
    const ALL: [Self; 3] = [Self::SlowLog, Self::SlowApply, Self::DiskFull];

    const fn label(self) -> &'static str {
        match self {
            Self::SlowLog => "slow_log",
            Self::SlowApply => "slow_apply",
            Self::DiskFull => "disk_full",
        }
    }
}

/// Monitors the log's writer.
pub(crate) async fn watch_log(shared: Arc<Shared>) {
    shared.log_writes.time_flushes(telemetry::time_log_flush);
    Fault::ALL.into_iter().for_each(|fault| telemetry::count_handovers(fault.label(), 0));

    let (progress, mut ticker) = (&shared.log_writes, interval(SAMPLE));
    ticker.set_missed_tick_behavior(MissedTickBehavior::Delay);
    let (mut writing, mut since, mut warned) = (None, Instant::now(), false);
    loop {
        ticker.tick().await;
        let now = progress.current();
        if now.is_none() || now != writing {
            (writing, since, warned) = (now, Instant::now(), false);
            continue;
        }
        shared.latency.record_write(since.elapsed() + SAMPLE);
        if since.elapsed() > HANGING_WRITE {
            let seconds = HANGING_WRITE.as_secs();
            tracing::error!(seconds, "Raft log write timed out; stopping this node. Check its disk");
            return progress.give_up("writing the log");
        }
        if since.elapsed() > SLOW_WRITE && !warned {
            warned = true;
            let seconds = SLOW_WRITE.as_secs();
            tracing::warn!(seconds, "slow Raft log write; transferring leadership if this node is the leader");
            shared.hand_over(None, Fault::SlowLog).await;
        }
    }
}

/// Monitors the actors.
pub(crate) async fn watch_apply(shared: Arc<Shared>, progress: Progress) {
    loop {
        let work = progress.current();
        let (started, is_unfinished) = (Instant::now(), || work.is_some() && progress.current() == work);
        sleep(SAMPLE).await;
        while is_unfinished() && started.elapsed() < SLOW_APPLY {
            sleep(SAMPLE).await;
        }
        let (mut behind_since, mut has_warned) = (None, false);
        // Nodes apply entries in different groups, so one that waits for the same entry may still be a little ahead.
        let committed = shared.raft.metrics().borrow_watched().cluster_committed.map_or(0, |last| last.index);
        while is_unfinished() {
            let ahead = shared.voter_ahead(committed).await.filter(|_| is_unfinished());
            let behind_for = ahead.map(|_| behind_since.get_or_insert_with(Instant::now).elapsed()).unwrap_or_default();
            shared.elections.is_stalled.store(behind_for >= SLOW_APPLY, Ordering::Relaxed);
            let entry = shared.applied.borrow().index().map_or(0, |last| last + 1);
            // A node that replays its log after a start would only meet the same entry again.
            if behind_for >= HANGING_APPLY && shared.health_state.has_served() {
                tracing::error!(
                    entry,
                    "this node does not apply the log, although others do; stopping. Check its disk"
                );
                return progress.give_up("applying the log");
            }
            if behind_for >= SLOW_APPLY {
                if !std::mem::replace(&mut has_warned, true) {
                    tracing::warn!(
                        entry,
                        "this node does not apply the log, although others do; transferring leadership if it is the \
                         leader. Check its disk"
                    );
                }
                shared.hand_over(ahead, Fault::SlowApply).await;
            }
            sleep(ASK_AGAIN).await;
        }
        shared.elections.is_stalled.store(false, Ordering::Relaxed);
    }
}

impl Shared {
    /// Transfers leadership, if this node has it and another can take it.
    pub(crate) async fn hand_over(&self, to: Option<u64>, fault: Fault) {
        let leader = *self.leader.borrow();
        if leader != Some(self.settings.node_id) {
            return;
        }

        telemetry::count_handovers(fault.label(), 1);
        if let Err(error) = self.transfer(to).await {
            tracing::debug!(%error, "cannot transfer leadership");
        }
    }

    /// Returns the first voter that reports to have applied the entry `committed`, and more than this node.
    async fn voter_ahead(&self, committed: u64) -> Option<u64> {
        let (me, applied) = (self.settings.node_id, self.applied.borrow().index().unwrap_or(0));
        let others = self.members().into_iter().filter(|member| member.role == Role::Voter && member.id != me);
        let mut reports: FuturesUnordered<_> =
            others.map(|member| async move { (member.id, self.request_report(member.id).await) }).collect();
        while let Some((id, result)) = reports.next().await {
            if result.report().is_some_and(|report| report.applied > applied && report.applied >= committed) {
                return Some(id);
            }
        }
        None
    }
}

impl Node {
    /// Returns when the Raft core has handled a message, or has ended with a [`Fatal`](crate::Fatal) error. This needs no
    /// other node.
    pub async fn ping_core(&self) {
        drop(self.0.raft.with_raft_state(|_| ()).await);
    }

    /// Whether this node is installing a snapshot. If that takes long, the Raft core waits for it.
    pub fn is_installing_snapshot(&self) -> bool {
        self.0.leases.applying.is_installing()
    }
}
