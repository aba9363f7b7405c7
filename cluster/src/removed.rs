//! Finds out whether this node was removed from the cluster, or replaced by another process.
//!
//! The leader stops sending entries to such a node, which may therefore never see its removal. To that node, it looks like
//! a lost quorum, in which it may serve stale permits. So a node whose barriers fail asks the others. The verdict is not
//! stored: a removed node can be added again.

use crate::{
    shared::Shared,
    wire::{
        PeerResponse, Request,
        admin::{AdminResponse, Operation},
        health::Health,
    },
};
use futures_util::{StreamExt, stream::FuturesUnordered};
use openraft::async_runtime::watch::WatchReceiver;
use std::{
    sync::{Arc, atomic::Ordering},
    time::Duration,
};
use tokio::time::sleep;

/// Time for which barriers fail before the other nodes are asked. Their responses arrive before stale permits begin.
const SUSPICIOUS: Duration = Duration::from_millis(300);

/// Pause between two examinations.
const PAUSE: Duration = Duration::from_millis(100);

/// Timeout of one question.
const TIMEOUT: Duration = Duration::from_secs(1);

/// This node's own view of its membership.
struct OwnView {
    id: u64,
    /// Index of the entry with its newest membership.
    membership_index: u64,
    /// Its address in that membership, if it is in it.
    listed_address: Option<String>,
    /// The address that it announces.
    own_address: String,
    last_log: u64,
    term: u64,
}

impl OwnView {
    /// Whether the state of another node shows that this one is removed or replaced.
    fn is_removed_by(&self, other: &Health) -> bool {
        if !other.ready || other.applied < self.membership_index {
            return false;
        }
        let Some(member) = other.members.iter().find(|member| member.id == self.id) else { return true };

        let address = &member.peer.addr;
        let is_elsewhere = *address != self.own_address && Some(address) != self.listed_address.as_ref();
        let has_foreign_entries = member.matched.is_some_and(|matched| matched > self.last_log);
        let leads_foreign_term = other.leader == Some(self.id) && other.term > self.term;
        is_elsewhere || has_foreign_entries || leads_foreign_term
    }
}

impl Shared {
    /// Whether this node is known to be removed or replaced.
    pub fn is_removed(&self) -> bool {
        self.removed.load(Ordering::Relaxed)
    }

    fn own_view(&self) -> OwnView {
        let id = self.settings.node_id;
        let metrics = self.raft.metrics();
        let metrics = metrics.borrow_watched();
        let stored = &metrics.membership_config;

        OwnView {
            id,
            membership_index: stored.log_id().as_ref().map_or(0, |log_id| log_id.index),
            listed_address: stored.membership().get_node(&id).map(|peer| peer.addr.clone()),
            own_address: self.settings.me.addr.clone(),
            last_log: metrics.last_log_index.unwrap_or(0),
            term: metrics.current_term,
        }
    }

    /// Returns whether this node counts as removed from now on.
    async fn examine_membership(&self) -> bool {
        let is_listed = self.own_view().listed_address.is_some();
        // A new node is in none of the memberships that it replays, and has not served yet.
        if !is_listed && self.health_state.has_served() {
            return true;
        }
        let is_suspicious = self.is_removed() || self.leases.failing_for(&self.settings) >= SUSPICIOUS;
        if !is_suspicious || self.excluded().is_some() {
            return false;
        }

        // A replacement can have the same id and address, so only a request from the leader proves that this process is a member.
        self.is_removed_by_any_other().await || (self.is_removed() && !self.hears_leader())
    }

    async fn is_removed_by_any_other(&self) -> bool {
        let others = self.members().into_iter().filter(|member| member.id != self.settings.node_id);
        let mut responses: FuturesUnordered<_> =
            others.map(|member| self.health_of(member.id, member.peer.addr)).collect();

        while let Some(response) = responses.next().await {
            // The view is taken after the response, so that it has all entries that the other node knows this one to have.
            if response.is_some_and(|health| self.own_view().is_removed_by(&health)) {
                return true;
            }
        }
        false
    }

    async fn health_of(&self, id: u64, address: String) -> Option<Health> {
        let peer = self.peers.get(id).unwrap_or_else(|| self.peers.register(id, &address));

        match peer.news.call(&Request::Admin(Operation::Status), TIMEOUT).await {
            Ok(PeerResponse::Admin(Ok(AdminResponse::Status(status)))) => Some(status.health),
            Ok(_) | Err(_) => None,
        }
    }
}

/// Keeps [`Shared::is_removed`] current, and logs its changes.
pub(crate) async fn run(shared: Arc<Shared>) {
    let node = shared.settings.node_id;
    loop {
        sleep(PAUSE).await;
        let is_removed = shared.examine_membership().await;

        match (shared.removed.swap(is_removed, Ordering::Relaxed), is_removed) {
            (false, true) => tracing::warn!(
                node,
                "this node was removed from the cluster, or replaced by another process, and permits nothing. Stop it"
            ),
            (true, false) => tracing::info!(node, "this node is a member of the cluster again"),
            (false, false) | (true, true) => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::wire::health::{Member, Role};
    use quorate_raft::store::Peer;

    fn view() -> OwnView {
        OwnView {
            id: 3,
            membership_index: 10,
            listed_address: Some("former".into()),
            own_address: "present".into(),
            last_log: 20,
            term: 4,
        }
    }

    fn listing(id: u64, address: &str, matched: Option<u64>) -> Health {
        let peer = Peer { addr: address.into(), http: String::new() };
        let members = vec![Member { id, role: Role::Voter, peer, matched }];
        Health { ready: true, applied: 30, members, ..Health::unknown(1) }
    }

    #[test]
    fn only_a_current_member_can_tell_that_a_node_is_removed() {
        let without = listing(2, "other", None);

        assert!(view().is_removed_by(&without));
        assert!(!view().is_removed_by(&Health { ready: false, ..without.clone() }));
        assert!(!view().is_removed_by(&Health { applied: 9, ..without }));
    }

    #[test]
    fn a_replacement_has_another_address_or_entries_that_this_node_lacks() {
        for (address, matched, is_replaced) in
            [("former", None, false), ("present", Some(20), false), ("new", None, true), ("present", Some(21), true)]
        {
            assert_eq!(view().is_removed_by(&listing(3, address, matched)), is_replaced, "{address} {matched:?}");
        }
    }

    #[test]
    fn a_replacement_leads_a_term_that_this_node_has_not_reached() {
        let led = |leader, term| Health { leader: Some(leader), term, ..listing(3, "present", None) };

        assert!(view().is_removed_by(&led(3, 5)));
        assert!(!view().is_removed_by(&led(3, 4)));
        assert!(!view().is_removed_by(&led(2, 5)));
    }
}
