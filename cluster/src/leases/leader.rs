//! The leader's part: it collects the reports of holders, releases those that do not respond, and deletes rows whose
//! release is settled. Safety depends on none of this. It only shortens the waits.

use crate::{shared::Shared, sync::lock, wire::Request};
use futures_util::{StreamExt, stream::FuturesUnordered};
use openraft::{Instant as _, async_runtime::watch::WatchReceiver};
use quorate_raft::roster::{ReleaseCause, RosterCommand};
use std::{collections::BTreeSet, sync::Arc, time::Duration};
use tokio::time::{Instant, sleep};

/// Time for which a holder may leave a heartbeat or a removal unanswered, besides the allowance for latency.
const UNRESPONSIVE: Duration = Duration::from_millis(500);

/// Interval at which a holder is examined.
const TICK: Duration = Duration::from_millis(50);

/// Supervises the holders whenever this node leads.
pub(crate) async fn run(shared: Arc<Shared>) {
    let mut leader = shared.leader.clone();
    loop {
        let leads = *leader.borrow_and_update() == Some(shared.settings.node_id);
        tokio::select! {
            () = supervise_all(&shared), if leads => {}
            changed = leader.changed() => if changed.is_err() {
                return std::future::pending().await; // Raft has stopped, which is reported elsewhere
            },
        }
    }
}

async fn supervise_all(shared: &Shared) {
    let (mut supervised, mut tasks) = (BTreeSet::new(), FuturesUnordered::new());
    loop {
        let applied = shared.applied.borrow().clone();
        for id in applied.roster.holders.keys().copied().filter(|id| supervised.insert(*id)) {
            tasks.push(async move {
                tokio::select! {
                    () = collect_reports(shared, id), if id != shared.settings.node_id => id,
                    () = manage_row(shared, id) => id,
                }
            });
        }
        tokio::select! {
            Some(id) = tasks.next() => {
                supervised.remove(&id);
            }
            _ = shared.next_to_confirm(|| applied.removals.index_to_confirm()) => {}
        }
    }
}

/// Asks a holder to confirm each removal and each change of the roster, with one request in flight.
async fn collect_reports(shared: &Shared, id: u64) {
    let mut reported = 0;
    loop {
        let entry = shared.next_to_confirm(|| reported).await;
        if shared.ask_to_confirm(id, Request::Applied, entry).await {
            reported = entry.index;
            shared.leases.record_report(id, reported);
        }
    }
}

/// Releases a holder and deletes its row when that is due. Returns when the row is gone.
async fn manage_row(shared: &Shared, id: u64) {
    // Since when this leader could have heard the holder.
    let mut attentive_since = Instant::now();
    loop {
        let before = Instant::now();
        sleep(TICK).await;
        // If this node was paused or is cut off, the silence is not the holder's fault.
        if before.elapsed() > UNRESPONSIVE / 2 || !hears_quorum(shared) {
            attentive_since = Instant::now();
        }
        let Some(holder) = shared.applied.borrow().roster.holders.get(&id).copied() else { return };
        if let Some(released) = holder.released {
            let has_ended = lock(&shared.leases.evidence).has_ended(id, &holder, Instant::now());
            if has_ended {
                shared.change_roster(RosterCommand::Forget { node: id, released }).await;
            }
        } else if !shared.members().iter().any(|member| member.id == id) {
            shared.release(id, ReleaseCause::Removed).await;
        } else if id != shared.settings.node_id
            && silence(shared, id).min(attentive_since.elapsed()) > time_limit(shared, id)
            && shared.release(id, ReleaseCause::Unresponsive).await
        {
            tracing::info!(member = id, "released the read lease of a member that did not respond in time");
        }
    }
}

/// The allowance covers only voters, but a learner may be farther away.
fn time_limit(shared: &Shared, id: u64) -> Duration {
    let round_trip = shared.latency.round_trips().get(&id).copied().unwrap_or_default();
    UNRESPONSIVE + shared.allowance().max(round_trip * 2)
}

fn hears_quorum(shared: &Shared) -> bool {
    let limit = UNRESPONSIVE / 2 + shared.allowance();
    let metrics = shared.raft.metrics();
    let metrics = metrics.borrow_watched();
    metrics.membership_config.membership().voter_ids().eq([shared.settings.node_id])
        || metrics.last_quorum_acked.as_ref().is_some_and(|at| at.elapsed() < limit)
}

/// Returns for how long a holder has left a heartbeat or a removal unanswered.
fn silence(shared: &Shared, id: u64) -> Duration {
    let of_removal = {
        let evidence = lock(&shared.leases.evidence);
        evidence.first_removal_after(evidence.report_of(id)).map_or(Duration::ZERO, |applied| applied.elapsed())
    };
    let metrics = shared.raft.metrics();
    let metrics = metrics.borrow_watched();
    let heard = metrics.heartbeat.as_ref().and_then(|all| *all.get(&id)?);
    // The heartbeat after the last answered one is sent an interval later.
    heard.map_or(Duration::MAX, |at| at.elapsed().saturating_sub(shared.settings.timing.heartbeat)).max(of_removal)
}
