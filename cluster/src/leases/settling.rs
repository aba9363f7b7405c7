//! Waits until removals are settled. Every node does, whatever its own settings.
//!
//! The leader collects the reports of holders. Followers ask the leader, and each node has its own timers in case there
//! is no response. A refused connection settles nothing: a firewall also refuses for a process that still serves.

use crate::{
    read::ReadError,
    shared::{Node, Shared},
    sync::lock,
    types::LogId,
    wire::{PeerResponse, Request},
};
use quorate_base::telemetry;
use quorate_raft::removal::Removal;
use std::{
    sync::{Arc, atomic::Ordering},
    time::Duration,
};
use tokio::time::{Instant, sleep, sleep_until, timeout};

/// Time for which a node holds back its response until it can confirm an entry. The caller then asks again.
const LONG_POLL: Duration = Duration::from_secs(1);

/// Pause after a request that confirmed nothing.
const PAUSE: Duration = Duration::from_millis(20);

/// Whether a log that has reached `reached` contains the entry `asked`. An index alone could be that of another history.
fn includes(reached: LogId, asked: LogId) -> bool {
    reached.index >= asked.index && reached.leader_id >= asked.leader_id
}

impl Shared {
    fn is_settled(&self) -> bool {
        self.leases.applying.removal() <= self.leases.awaited.load(Ordering::SeqCst)
    }

    /// Waits until all removals are settled that this node's views have shown before the call.
    pub async fn settled(&self) -> Result<(), ReadError> {
        self.settled_from(Removal::OfTokens).await
    }

    async fn settled_from(&self, at_least: Removal) -> Result<(), ReadError> {
        if self.is_settled() {
            return Ok(());
        }

        let announced = self.leases.applying.removal();
        timeout(self.settings.timing.read, self.applied(announced)).await.map_err(|_| ReadError::NoQuorum)?;
        let removal = self.applied.borrow().removals.last(at_least).min(announced);
        self.settled_up_to(removal).await?;

        if at_least == Removal::OfTokens {
            self.leases.awaited.fetch_max(announced, Ordering::SeqCst);
        }
        Ok(())
    }

    /// Waits until the changes of the roster that this node has applied are settled, and the removals.
    pub async fn roster_settled(&self) -> Result<(), ReadError> {
        let index = self.applied.borrow().removals.index_to_confirm();
        self.settled_up_to(index).await
    }

    async fn settled_up_to(&self, index: u64) -> Result<(), ReadError> {
        let mut settled = self.leases.settled.subscribe();
        // `self` keeps the channel open.
        let reached = async { drop(settled.wait_for(|settled| *settled >= index).await) };
        self.stop.run_until_cancelled(reached).await.ok_or(ReadError::ShuttingDown)
    }

    /// Responds to [`Request::Applied`].
    pub async fn confirm_applied(&self, entry: LogId) -> Option<LogId> {
        timeout(LONG_POLL, self.applied(entry.index)).await.ok()?;
        self.applied.borrow().log_id
    }

    /// Responds to [`Request::Settled`].
    pub async fn confirm_settled(&self, entry: LogId) -> Option<LogId> {
        let applied = self.confirm_applied(entry).await?;
        let index = self.applied.borrow().removals.index_to_confirm().min(entry.index);
        timeout(LONG_POLL, self.settled_up_to(index)).await.ok()?.ok()?;
        Some(applied)
    }

    /// Asks a member to confirm an entry. Returns whether it did; if not, after a pause.
    pub async fn ask_to_confirm(&self, id: u64, request: fn(LogId) -> Request, entry: LogId) -> bool {
        if let Some(peer) = self.peers.get(id)
            && let Ok(PeerResponse::Confirmed(reached)) =
                peer.leases.call(&request(entry), LONG_POLL + self.lease()).await
            && includes(reached, entry)
        {
            return true;
        }
        sleep(PAUSE).await;
        false
    }

    /// Waits until the last entry that holders confirm is after the index that `known` returns, and returns it.
    pub async fn next_to_confirm(&self, known: impl Fn() -> u64) -> LogId {
        let mut applied = self.applied.clone();
        let reached = applied.wait_for(|it| it.removals.index_to_confirm() > known()).await;
        let entry = reached.ok().and_then(|it| it.removals.to_confirm());
        match entry {
            Some(entry) => entry,
            None => std::future::pending().await, // the node is stopping
        }
    }
}

impl Node {
    /// Whether [`settled`](Self::settled) has nothing to wait for. Costs two atomic loads.
    pub fn is_settled(&self) -> bool {
        self.0.is_settled()
    }

    /// Waits until no node can permit against a removal that this node's views have shown before the call (G16). Call it
    /// after reading the views, and before telling anybody. It takes at most the longest duration in the roster.
    ///
    /// # Errors
    /// If this node stops, or does not finish the entry that it is applying. The caller must then report nothing.
    pub async fn settled(&self) -> Result<(), ReadError> {
        self.0.settled().await
    }

    /// Like [`settled`](Self::settled), for a response that can report no removal of a lesser kind.
    ///
    /// # Errors
    /// As [`settled`](Self::settled).
    pub async fn settled_from(&self, at_least: Removal) -> Result<(), ReadError> {
        self.0.settled_from(at_least).await
    }
}

/// Advances the settled index by reports and timers.
pub(crate) async fn run(shared: Arc<Shared>) {
    let (leases, mut has_timed_out) = (&shared.leases, false);
    loop {
        let applied = shared.applied.borrow().clone();
        let (last, now) = (applied.removals.index_to_confirm(), Instant::now());
        let (settled, due) = {
            let mut evidence = lock(&leases.evidence);
            evidence.record_removal(last, now);
            evidence.record_report(shared.settings.node_id, last);
            (evidence.settled(&applied.roster, last, now), evidence.next_timeout(&applied.roster, now))
        };
        if leases.record_settled(settled) && has_timed_out {
            telemetry::count_settle_timeout();
        }
        has_timed_out = tokio::select! {
            _ = shared.next_to_confirm(|| last) => false,
            () = leases.reported.notified() => false,
            () = sleep_until(due.unwrap_or(now)), if due.is_some() => true,
        };
    }
}

/// Asks the leader about each removal that is not settled, with one request in flight.
pub(crate) async fn follow(shared: Arc<Shared>) {
    let (mut leader, me) = (shared.leader.clone(), shared.settings.node_id);
    loop {
        let asked = leader.borrow_and_update().filter(|leader| *leader != me);
        let ask = async {
            let Some(asked) = asked else { return std::future::pending().await };
            loop {
                let entry = shared.next_to_confirm(|| *shared.leases.settled.borrow()).await;
                let has_other_holders = shared.applied.borrow().roster.holders.keys().any(|id| *id != me);
                if !has_other_holders || shared.ask_to_confirm(asked, Request::Settled, entry).await {
                    shared.leases.record_settled(entry.index);
                }
            }
        };
        tokio::select! {
            () = ask => {}
            changed = leader.changed() => if changed.is_err() {
                return std::future::pending().await; // Raft has stopped, which is reported elsewhere
            },
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use openraft::{impls::leader_id_adv::LeaderId, vote::RaftLeaderId};

    #[test]
    fn a_longer_log_of_an_earlier_leader_confirms_nothing() {
        let id = |term, index| LogId::new(LeaderId::new(term, 1), index);
        let reached = [id(3, 7), id(4, 9), id(3, 6), id(2, 9), id(4, 6)];
        assert_eq!(reached.map(|reached| includes(reached, id(3, 7))), [true, true, false, false, false]);
    }
}
