//! The other members, as their leader sees them.

use crate::{health::members, shared::Node};
use openraft::{Instant as _, ServerState, async_runtime::watch::WatchReceiver};
use std::time::Duration;

/// Another member of the cluster, as seen by its leader.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Follower {
    /// Id of the member.
    pub id: u64,
    /// Number of entries in the leader's log that the member is not known to have.
    pub lacks: u64,
    /// Time since the member last responded; `None` if it has not responded to this leader yet.
    pub silent: Option<Duration>,
}

impl Node {
    /// Returns all other members if this node leads, else none.
    pub fn followers(&self) -> Vec<Follower> {
        let metrics = self.0.raft.metrics();
        let metrics = metrics.borrow_watched();
        if metrics.state != ServerState::Leader {
            return Vec::new();
        }
        let last = metrics.last_log_index.unwrap_or(0);
        let heard = |id| metrics.heartbeat.as_ref().and_then(|all| *all.get(&id)?);
        members(&metrics)
            .into_iter()
            .filter(|member| member.id != self.0.settings.node_id)
            .map(|member| Follower {
                id: member.id,
                lacks: last.saturating_sub(member.matched.unwrap_or(0)),
                silent: heard(member.id).map(|at| at.elapsed()),
            })
            .collect()
    }
}
