//! Fast replacement of a leader whose process has ended.
//!
//! Followers normally wait until the leader's lease expires before they stand for election, because a slow network can
//! look like a dead leader. But if the leader's process ends, its operating system closes the connections, and its port
//! refuses new ones. A follower that sees both does not wait: it ends its own lease to the leader and asks for votes.
//!
//! Safety does not depend on this check being right. Votes still follow Raft's rules, and no read relies on a lease
//! (C-5). A pre-vote comes first, and every node that still hears from the leader rejects it. So a single node behind a
//! firewall, or a mistake of an operator, cannot replace a working leader. If there are no such signs (a suspended
//! process, a lost host, a cut cable), the normal election timeout applies.

use crate::{shared::Shared, wire::health::Role};
use std::{io, sync::Arc, time::Duration};
use tokio::{sync::mpsc, time::sleep};

/// Length of the queue of closed connections to check. More entries than peers add no information.
pub(crate) const DEPARTURES: usize = 64;

/// Number of checks after a peer has closed its connection, and the pause between them. Its port may close a little later.
const CHECKS: u32 = 5;
const BETWEEN_CHECKS: Duration = Duration::from_millis(5);

/// Number of requests for votes, and the time between them. Other nodes may detect the failure a little later.
const CALLS: u32 = 5;
const BETWEEN_CALLS: Duration = Duration::from_millis(60);

/// Delay between candidates, so that they do not all ask for votes at once.
const HEAD_START: Duration = Duration::from_millis(15);

/// Checks peers that have closed their connection to this node.
pub(crate) async fn run(shared: Arc<Shared>, mut departed: mpsc::Receiver<u64>) {
    while let Some(peer) = departed.recv().await {
        if *shared.leader.borrow() == Some(peer) && shared.is_gone(peer).await {
            shared.succeed(peer).await;
        }
    }
}

impl Shared {
    /// Whether the port of `peer` refuses connections. Any other result is no proof that the process has ended.
    async fn is_gone(&self, peer: u64) -> bool {
        let Some(peer) = self.peers.get(peer) else { return false };
        for _ in 0..CHECKS {
            match peer.control.dial().await {
                Ok(_) => return false,
                Err(e) if e.kind() == io::ErrorKind::ConnectionRefused => return true,
                Err(_) => sleep(BETWEEN_CHECKS).await,
            }
        }
        false
    }

    /// Stands for election, unless another node is faster.
    async fn succeed(&self, dead: u64) {
        let me = self.settings.node_id;
        tracing::warn!(node = me, leader = dead, "the leader is down; starting fast failover");
        let Some(vote) = self.followed().filter(|vote| vote.leader_id.node_id == dead) else { return };
        self.elections.record_ended(vote);
        if self.clocks.are_wrong() {
            return; // other nodes are preferred, see `clocks`
        }
        let members = self.members();
        let voters = members.iter().filter(|member| member.role == Role::Voter && member.id != dead);
        let Some(rank) = voters.map(|voter| voter.id).position(|id| id == me) else { return };
        let mut leader = self.leader.clone();
        sleep(HEAD_START * u32::try_from(rank).unwrap_or(u32::MAX)).await;
        for _ in 0..CALLS {
            if *leader.borrow_and_update() != Some(dead) || self.followed() != Some(vote) {
                return;
            }
            self.campaign().await;
            tokio::select! {
                () = sleep(BETWEEN_CALLS + self.allowance() / 2) => {}
                _ = leader.changed() => {}
            }
        }
    }
}
