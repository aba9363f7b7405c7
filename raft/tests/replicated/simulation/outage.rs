//! A token expires while all nodes are down. Two of them return and elect a leader. One of the two has a clock that is
//! behind, so the leader cannot tell how long the outage was until the third returns.

use super::{
    deposed_leader::acknowledged_write,
    node::Node,
    seeds::{Replay, seeds},
    world::{self, IDS, World},
};
use crate::support::words;
use quorate_raft::{DurationMs, Outcome, Proposal, ProposalId};
use std::{sync::Arc, time::Duration};
use tokio::time::{sleep, timeout};

const LIFE: DurationMs = DurationMs::from_secs(3);
const OUTAGE: Duration = Duration::from_secs(600);
const BEHIND: i64 = -3_600_000;

/// Waits until a node leads, without a write.
async fn elected(world: &World) -> Arc<Node> {
    for _ in 0..1000 {
        for node in world.network.nodes() {
            if node.raft.current_leader().await == Some(node.life.id) {
                return node;
            }
        }
        sleep(Duration::from_millis(10)).await;
    }
    panic!("no leader");
}

async fn schedule(world: &Arc<World>) {
    for (id, off) in IDS.into_iter().zip([BEHIND, 0, 0]) {
        world.set_clock(id, off);
    }
    world.start_cluster().await;
    let (leader, _) = acknowledged_write(&world.network.nodes()).await;
    let command = words::issue("a", &words::alpha(), "web", LIFE);
    let proposal = Proposal { id: ProposalId(100), deadline: leader.deadline(), command };
    let (_, outcomes) = leader.clone().propose(vec![proposal]).await.expect("it leads");
    assert!(matches!(outcomes.as_slice(), [Outcome::Issued { .. }]), "{outcomes:?}");
    let expires = leader.applied.borrow().at + LIFE;

    IDS.into_iter().for_each(|id| world.crash(id));
    sleep(OUTAGE).await;
    world.clone().start(1).await;
    world.clone().start(2).await;
    let leader = elected(world).await;
    let read = async || leader.read_barrier(&world.network).await.then(|| leader.applied.borrow().at);
    if let Ok(Some(at)) = timeout(Duration::from_millis(200), read()).await {
        assert!(at >= expires, "a read at {at:?} shows a token that expired at {expires:?}");
    }

    world.clone().start(3).await;
    for _ in 0..10 {
        if let Some(at) = read().await {
            return assert!(at >= expires, "a read at {at:?} shows a token that expired at {expires:?}");
        }
    }
    panic!("no read succeeds");
}

/// G6: after an outage, reads wait for the comparison of clocks, as writes do.
#[test]
fn a_clock_that_is_behind_hides_no_outage_from_reads() {
    for seed in seeds(5, 5) {
        let _replay = Replay(seed);
        assert_eq!(world::simulate(seed, schedule).violation, None, "seed {seed}");
    }
}
