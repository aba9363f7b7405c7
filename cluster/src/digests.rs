//! Periodic comparison of the replicas' state (G9).
//!
//! The leader writes an entry that makes every node compute a digest of its state at that entry. Each node then asks the
//! others for theirs. A difference is logged and counted, and has no other effect: with two different digests, nothing
//! tells which one is right.

use crate::{
    shared::{Node, Shared},
    sync::lock,
    wire::{PeerResponse, Request},
};
use futures_util::future::join_all;
use quorate_raft::{
    Command,
    store::{Digest, Digests},
};
use std::{
    collections::{BTreeMap, VecDeque},
    sync::Arc,
    time::Duration,
};
use tokio::time::{Instant, sleep};

/// Number of its own digests that a node keeps for slower members.
const KEPT: usize = 4;

/// Interval at which members are asked for a digest that they did not have yet.
const RETRY: Duration = Duration::from_secs(1);

/// Time after its computation for which a digest is requested from other members.
const WINDOW: Duration = Duration::from_secs(120);

/// Timeout of one request.
const TIMEOUT: Duration = Duration::from_secs(2);

/// Result of the comparisons on one node.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Agreement {
    /// Number of comparisons with other members since this node started.
    pub comparisons: u64,
    /// Members whose state differed from this node's at the last comparison with them.
    pub differing: Vec<u64>,
}

/// Digests of this node, and what comparing them has shown.
#[derive(Default)]
pub(crate) struct Comparisons {
    /// The newest digests, oldest first, each with the time of its computation.
    own: VecDeque<(Digest, Instant)>,
    /// The last comparison with each member.
    last: BTreeMap<u64, Compared>,
    count: u64,
}

#[derive(Clone, Copy)]
struct Compared {
    index: u64,
    differs: bool,
}

/// While this node is the leader: writes an entry that asks for digests, once in each `interval`.
pub(crate) async fn request(shared: Arc<Shared>, interval: Duration) {
    loop {
        sleep(interval).await;
        if *shared.leader.borrow() == Some(shared.settings.node_id)
            && shared.members().len() > 1
            && let Err(error) = shared.propose(Command::ComputeDigest).await
        {
            tracing::debug!(%error, "cannot request state digests");
        }
    }
}

/// Computes this node's digests.
pub(crate) async fn compute(shared: Arc<Shared>, digests: Digests) {
    loop {
        match digests.next().await {
            Ok(digest) => {
                let own = &mut lock(&shared.comparisons).own;
                if own.len() == KEPT {
                    own.pop_front();
                }
                own.push_back((digest, Instant::now()));
            }
            Err(error) => tracing::warn!(%error, "cannot compute the state digest; trying again at the next interval"),
        }
    }
}

/// Compares this node's recent digests with those of the other members.
pub(crate) async fn compare(shared: Arc<Shared>) {
    loop {
        sleep(RETRY).await;
        let others = shared.members().into_iter().map(|member| member.id).filter(|id| *id != shared.settings.node_id);
        let others: Vec<u64> = others.collect();
        lock(&shared.comparisons).last.retain(|id, _| others.contains(id));
        join_all(others.into_iter().map(|id| shared.compare_with(id))).await;
    }
}

impl Shared {
    /// Returns the digests that this node keeps, oldest first.
    pub fn digests(&self) -> Vec<Digest> {
        lock(&self.comparisons).own.iter().map(|(digest, _)| *digest).collect()
    }

    /// Compares the newest digest that both nodes have, unless this was done already.
    async fn compare_with(&self, member: u64) -> Option<()> {
        let before = {
            let comparisons = lock(&self.comparisons);
            let (newest, computed) = comparisons.own.back()?;
            let before = comparisons.last.get(&member).copied();
            if computed.elapsed() > WINDOW || before.is_some_and(|before| before.index == newest.index) {
                return None;
            }
            before
        };
        let Ok(PeerResponse::Digests(theirs)) = self.peers.get(member)?.news.call(&Request::Digests, TIMEOUT).await
        else {
            return None;
        };
        let counterpart =
            |own: &Digest| theirs.iter().find(|other| (other.index, other.encoding) == (own.index, own.encoding));
        let (own, other) = self.digests().into_iter().rev().find_map(|own| Some((own, *counterpart(&own)?)))?;
        if before.is_some_and(|before| before.index >= own.index) {
            return None;
        }
        let (node, differs) = (self.settings.node_id, own != other);
        if differs {
            tracing::error!(
                node,
                member,
                ?own,
                ?other,
                "the replicated state of this node differs from that of another member. Stop the node that differs from the \
                 majority, move its data directory away, start it with an empty one, and run `quorate cluster replace`"
            );
        } else if before.is_some_and(|before| before.differs) {
            tracing::info!(node, member, "the replicated state of both nodes matches again");
        }
        let mut comparisons = lock(&self.comparisons);
        comparisons.last.insert(member, Compared { index: own.index, differs });
        comparisons.count += 1;
        Some(())
    }
}

impl Node {
    /// Returns whether this node's state agreed with that of the other members when it was last compared.
    pub fn agreement(&self) -> Agreement {
        let comparisons = lock(&self.0.comparisons);
        let differing = comparisons.last.iter().filter(|(_, compared)| compared.differs).map(|(id, _)| *id);
        Agreement { comparisons: comparisons.count, differing: differing.collect() }
    }
}
