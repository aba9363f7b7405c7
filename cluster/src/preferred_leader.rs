//! Moves leadership to a preferred node, usually one at the site where most writes begin.
//!
//! The preferred node requests the transfer, because only it knows whether it is fit to lead. Elections ignore the
//! preference, so it never delays a failover.

use crate::{
    shared::Shared,
    wire::{admin::Operation, health::Role},
};
use std::{sync::Arc, time::Duration};
use tokio::time::{Instant, sleep};

/// Interval between two checks.
const INTERVAL: Duration = Duration::from_millis(500);

/// Time for which a node must be fit before it requests leadership. It doubles after each request, so that a node that
/// cannot keep leadership does not keep interrupting writes.
const FIRST_WAIT: Duration = Duration::from_secs(10);
const LONGEST_WAIT: Duration = Duration::from_secs(600);

/// Duration of a log write from which a node does not request leadership.
const SLOW_WRITE: Duration = Duration::from_secs(1);

impl Shared {
    /// Whether the leader is not a preferred one, and this node could replace it.
    fn should_take_over(&self) -> bool {
        let (health, reached) = (self.health(), self.latency.round_trips());
        let voters = || health.members.iter().filter(|member| member.role == Role::Voter).map(|member| member.id);
        let reaches_quorum = 2 * (1 + voters().filter(|id| reached.contains_key(id)).count()) > voters().count();
        health.ready
            && health.leader.is_some_and(|leader| !self.settings.preferred_leaders.contains(&leader))
            && voters().any(|id| id == health.id)
            && reaches_quorum
            && !self.disk_space.space().is_nearly_short()
            && self.latency.slowest_write() < SLOW_WRITE
    }
}

/// Requests leadership whenever this node, which is a preferred one, should take over.
pub(crate) async fn run(shared: Arc<Shared>) {
    let me = shared.settings.node_id;
    // Preferred nodes take turns, so that they do not all ask at once.
    let rank = shared.settings.preferred_leaders.range(..me).count();
    let first_wait = FIRST_WAIT + Duration::from_secs(3 * rank as u64);
    let (mut fit_since, mut requested, mut wait) = (Instant::now(), Instant::now(), first_wait);
    loop {
        sleep(INTERVAL).await;
        if !shared.should_take_over() {
            fit_since = Instant::now();
            if requested.elapsed() >= LONGEST_WAIT {
                wait = first_wait;
            }
        } else if fit_since.elapsed() >= wait {
            match shared.admin(Operation::TransferLeader { to: Some(me) }, true).await {
                Ok(_) => tracing::info!(node = me, "leadership was transferred to this preferred node"),
                Err(error) => tracing::warn!(node = me, %error, "cannot transfer leadership to this preferred node"),
            }
            (fit_since, requested, wait) = (Instant::now(), Instant::now(), (wait * 2).min(LONGEST_WAIT));
        }
    }
}
