//! Background tasks: advance log time, limit the size of the log, and keep a usable snapshot.

use crate::{shared::Shared, types::LogId};
use openraft::async_runtime::watch::WatchReceiver;
use quorate_base::telemetry;
use quorate_raft::Command;
use std::{sync::Arc, time::Duration};
use tokio::{
    sync::watch,
    time::{Instant, MissedTickBehavior, interval, sleep},
};

/// Shortest interval at which the leader writes an entry only to advance log time.
const TICK: Duration = Duration::from_millis(250);

/// Shortest pause between two ticks that remove what has accumulated.
const STEP_PAUSE: Duration = Duration::from_millis(5);

/// Interval at which the size of the log is checked.
const MEASURE: Duration = Duration::from_millis(500);

/// Pause after a snapshot failed, for example because the disk is full.
const NEXT_TRY: Duration = Duration::from_secs(30);

/// Maximum size of the log, in bytes, that is kept for slow followers although a snapshot contains it.
const KEPT: u64 = 64 << 20;

/// Interval at which the snapshot is verified, unless that of the state digests is set.
const VERIFY: Duration = Duration::from_secs(300);

/// Shortest interval between two writes of the committed position.
const RECORD: Duration = Duration::from_millis(10);

/// Advances log time when an item should expire and no other entry does it. One entry removes a bounded number of
/// expired items, so further ticks follow while some remain. They take at most half of the actors' time.
pub(crate) async fn tick(shared: Arc<Shared>) {
    let leads = || *shared.leader.borrow() == Some(shared.settings.node_id);
    let now = || shared.clock_estimate.now(shared.reading(), shared.applied.borrow().at);
    let mut ticker = interval(TICK);
    ticker.set_missed_tick_behavior(MissedTickBehavior::Delay);
    loop {
        ticker.tick().await;
        if !leads() {
            continue;
        }

        // What expires from now on waits for the next interval. The estimate of the time can also go back.
        let began = now();
        let is_due = || (shared.settings.next_expiration)().is_some_and(|expiration| expiration <= began.min(now()));
        while leads() && is_due() {
            let started = Instant::now();
            if let Err(e) = shared.propose(Command::Tick).await {
                tracing::debug!(error = %e, "cannot advance log time");
                break;
            }
            sleep(started.elapsed().clamp(STEP_PAUSE, TICK)).await;
        }
    }
}

/// Takes a snapshot when the log has grown enough or the last one is damaged, and purges the entries that it contains. openraft limits the log by
/// the number of entries, this task by their size.
pub(crate) async fn snapshot(shared: Arc<Shared>) {
    let mut ticker = interval(MEASURE);
    ticker.set_missed_tick_behavior(MissedTickBehavior::Delay);
    let (mut asked, mut since) = (None, Instant::now());
    telemetry::count_damaged_snapshots(0);
    loop {
        ticker.tick().await;
        let (taken, due) = (shared.growth.snapshots(), shared.growth.is_due(shared.settings.limits.snapshot_after));
        let is_damaged = shared.snapshots().and_then(|it| it.current()).is_some_and(|it| it.snapshot.is_damaged());
        if (due || is_damaged) && (asked != Some(taken) || since.elapsed() > NEXT_TRY) {
            telemetry::count_damaged_snapshots(u64::from(is_damaged && asked != Some(taken)));
            (asked, since) = (Some(taken), Instant::now());
            if let Err(e) = shared.raft.trigger().snapshot().await {
                tracing::debug!(error = %e, "cannot trigger a snapshot");
            }
        }
        let (snapshot, purged) = {
            let metrics = shared.raft.metrics();
            let metrics = metrics.borrow_watched();
            let index = |id: &Option<LogId>| id.as_ref().map_or(0, |id| id.index);
            (index(&metrics.snapshot), index(&metrics.purged))
        };
        let needless = shared.growth.last(KEPT).map_or(0, |first| first.saturating_sub(1)).min(snapshot);
        if needless > purged
            && let Err(e) = shared.raft.trigger().purge_log(needless).await
        {
            tracing::debug!(error = %e, "cannot purge the log");
        }
    }
}

/// Writes the committed position soon after it changes. Otherwise it waits for the next entry, and a node that is killed
/// before then would not know that it had applied its last entries.
pub(crate) async fn record_committed(shared: Arc<Shared>) {
    let mut applied = shared.applied.clone();
    while applied.changed().await.is_ok() {
        shared.saved.record_committed();
        sleep(RECORD).await;
    }
}

/// Verifies the current snapshot at intervals. It may lie unread for weeks, and is needed at the next start.
pub(crate) async fn verify_snapshot(shared: Arc<Shared>) {
    loop {
        sleep(shared.settings.digest_interval.unwrap_or(VERIFY)).await;
        if let Some(current) = shared.snapshots().and_then(|snapshots| snapshots.current())
            && let Err(error) = current.snapshot.verify().await
        {
            tracing::debug!(%error, "the snapshot was not verified");
        }
    }
}

/// Publishes the current leader, and updates the addresses of the peers. An excluded node has no leader, so all its
/// reads and proposals fail.
pub(crate) async fn observe(shared: Arc<Shared>, leader: watch::Sender<Option<u64>>) {
    let mut metrics = shared.raft.server_metrics();
    loop {
        {
            let now = metrics.borrow_and_update();
            let current = now.current_leader.filter(|_| !shared.volumes.is_behind());
            if *leader.borrow() != current {
                shared.peers.renew_forwarding_links();
            }
            // A follower still reports a leader that no longer responds. This is enough to know which node to ask.
            leader.send_if_modified(|before| std::mem::replace(before, current) != current);
            for (id, peer) in now.membership_config.membership().nodes() {
                if *id != shared.settings.node_id {
                    shared.peers.register(*id, &peer.addr);
                }
            }
        }
        tokio::select! {
            () = shared.volumes.fell_behind.notified() => {}
            changed = metrics.changed() => if changed.is_err() {
                leader.send_replace(None);
                return;
            },
        }
    }
}
