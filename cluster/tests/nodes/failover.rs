//! Nodes that restart on real disks. `simulation::failover` has the tests that depend on time.

use crate::harness::{Cluster, fill, must_issue, plain, plaintext, small_log};
use quorate_cluster::Health;

/// Goal: a node that has stopped can start again at once, with its data.
#[tokio::test]
async fn the_directory_is_free_after_a_stop() {
    let mut cluster = Cluster::of(3).await;
    let leader = cluster.leader().await;
    must_issue(cluster.node(leader), 1).await;

    cluster.stop(leader).await;
    cluster.start(leader).await.expect("the directory is free");

    cluster.until(leader, "ready", |health| health.ready).await;
    cluster.assert_everywhere(1, true).await;
}

/// Goal: after all nodes were killed at once, everything acknowledged is still there (G1).
#[tokio::test]
async fn everything_is_there_after_all_were_killed() {
    let mut cluster = Cluster::of(3).await;
    for n in 0..50 {
        must_issue(cluster.node(1 + n % 3), n).await;
    }
    for id in 1..=3 {
        cluster.kill(id);
    }
    for id in 1..=3 {
        cluster.restart(id).await;
    }
    for id in 1..=3 {
        cluster.until(id, "ready", |health| health.ready).await;
    }
    for n in 0..50 {
        cluster.assert_everywhere(n, true).await;
    }
}

/// Goal: a node that needs purged entries gets a snapshot, while writes continue.
#[tokio::test]
async fn a_node_that_lags_gets_a_snapshot() {
    let mut cluster = Cluster::with(3, plaintext, small_log).await;
    let laggard = cluster.follower().await;
    cluster.kill(laggard);
    let leader = cluster.leader().await;
    let behind = cluster.node(leader).health().last_log;
    let next = fill(cluster.node(leader), 0, behind + 1200).await;
    cluster.until(leader, "purged", |health| health.purged > behind).await;
    cluster.restart(laggard).await;
    must_issue(cluster.node(leader), next).await;
    // The state machine reports an installed snapshot as applied before Raft's metrics name it.
    let has_snapshot = |health: &Health| health.ready && health.lag == 0 && health.snapshot > behind;
    cluster.until(laggard, "caught up by a snapshot", has_snapshot).await;
    for n in [0, next / 2, next] {
        cluster.assert_everywhere(n, true).await;
    }
    cluster.kill(laggard);
    cluster.restart(laggard).await;
    cluster.until(laggard, "back from its snapshot", |health| health.ready && health.lag == 0).await;
    cluster.assert_everywhere(next, true).await;
    let state = |id| plain(cluster.node(id)).0.lock().expect("whole").clone();
    assert!(state(laggard) == state(leader), "a node that went by snapshots has the state of one that read the log");
}
