//! A leader is cut off, and its successor acknowledges a write. Then only the vote check's messages reach the former
//! leader: any other message would tell it of the new term.

use super::{
    node::Node,
    seeds::{Replay, seeds},
    world::{self, IDS, World},
};
use openraft::{ServerState, async_runtime::WatchReceiver as _};
use quorate_raft::vote_check::FollowerVote;
use std::{sync::Arc, time::Duration};
use tokio::time::{sleep, timeout};

/// Waits until one of `nodes` acknowledges a write as the leader. Returns it with the index of the entry.
pub async fn acknowledged_write(nodes: &[Arc<Node>]) -> (Arc<Node>, u64) {
    for node in nodes.iter().cycle().take(1000) {
        if let Ok(Ok((index, _))) = timeout(Duration::from_secs(3), node.clone().tick()).await {
            return (node.clone(), index);
        }
        sleep(Duration::from_millis(20)).await;
    }
    panic!("no leader");
}

fn vote_of(node: &Node) -> FollowerVote {
    FollowerVote { id: node.life.id, vote: node.vote_check.vote().expect("a vote") }
}

fn read_index(leader: &Node, follower: FollowerVote) -> Option<u64> {
    leader.vote_check.read_index(&leader.raft.server_metrics().borrow_watched(), follower)
}

async fn schedule(world: &Arc<World>) {
    world.start_cluster().await;
    let mut others = world.network.nodes();
    let (deposed, first) = acknowledged_write(&others).await;
    others.retain(|node| node.life != deposed.life);
    for node in &others {
        assert!(node.has_applied(first, Duration::from_secs(5)).await);
    }
    let earlier_vote = vote_of(&others[0]);

    for other in IDS {
        world.network.cut(deposed.life.id, other);
        world.network.cut(other, deposed.life.id);
    }
    let (_, second) = acknowledged_write(&others).await;
    world.oracle.made_visible(second);

    assert_eq!(deposed.raft.server_metrics().borrow_watched().state, ServerState::Leader, "it believes that it leads");
    let stale = read_index(&deposed, earlier_vote).expect("only the follower's vote decides");
    assert!((first..second).contains(&stale), "a read at {stale} would miss entry {second}");
    for node in &others {
        assert_eq!(read_index(&deposed, vote_of(node)), None, "confirmed by node {}", node.life.id);
    }
    assert!(!deposed.read_barrier(&world.network).await);
}

/// G2: a leader that has a successor without knowing it confirms no read.
#[test]
fn a_deposed_leader_confirms_no_read() {
    for seed in seeds(5, 5) {
        let _replay = Replay(seed);
        assert_eq!(world::simulate(seed, schedule).violation, None, "seed {seed}");
    }
}
