//! Lost and outdated data directories.

use crate::harness::{
    Cluster, active, copy, empty, fill, is_unavailable, issue, must_issue, others, plaintext, replace, revoke,
    small_log, step,
};
use quorate_cluster::{
    AdminError, Health, Operation, Reason, Role,
    wire::{
        admin::AdminResponse,
        status::{ClusterStatus, Condition, FaultTolerance},
        volumes::Step,
    },
};
use quorate_raft::Outcome;
use std::{fs, path::Path, time::Duration};
use tokio::time::{Instant, sleep};

async fn cluster_status(cluster: &Cluster, id: u64) -> ClusterStatus {
    match cluster.node(id).admin(Operation::ClusterStatus).await {
        Ok(AdminResponse::ClusterStatus(cluster_status)) => cluster_status,
        other => panic!("{other:?}"),
    }
}

fn condition(cluster_status: &ClusterStatus, id: u64) -> Option<Condition> {
    cluster_status.members.iter().find(|seen| seen.member.id == id).map(|seen| seen.condition)
}

/// Goal: a node that lost its data directory does not help to form a quorum that lacks acknowledged entries (G1, G3).
#[tokio::test]
async fn a_node_that_lost_its_data_does_not_vote() {
    let mut cluster = Cluster::of(3).await;
    must_issue(cluster.node(1), 1).await;
    let survivor = cluster.leader().await;
    let [away, loser] = others(&cluster, &[survivor])[..] else { panic!("three nodes") };
    cluster.stop(away).await;
    assert_eq!(cluster.node(survivor).propose(revoke(1)).await, Ok(Outcome::Done));
    cluster.kill(survivor);
    cluster.stop(loser).await;
    empty(&cluster, loser);
    cluster.restart(loser).await;
    cluster.restart(away).await;

    let told = |health: &Health| health.reason == Some(Reason::VolumeLost);
    cluster.until(loser, "aware of its loss", told).await;
    assert!(is_unavailable(&cluster.node(away).propose(issue(2)).await));
    let seen = cluster_status(&cluster, away).await;
    assert_eq!(
        (condition(&seen, loser), condition(&seen, survivor)),
        (Some(Condition::Empty), Some(Condition::Unreachable))
    );
    assert_eq!((seen.leader, seen.fault_tolerance()), (None, FaultTolerance::Lacks(1)));

    cluster.restart(survivor).await;
    cluster.until(away, "ready", |health| health.ready).await;
    for id in [away, survivor] {
        cluster.node(id).read_barrier().await.expect("a quorum");
        assert!(!active(cluster.node(id), 1), "a revoked token came back on node {id}");
    }
    assert!(told(&cluster.node(loser).health()), "it is still out");
    // A node without data accepts operations like any other.
    assert_eq!(cluster_status(&cluster, loser).await.fault_tolerance(), FaultTolerance::Tolerates(0));
    assert_eq!(replace(&cluster, loser, loser).await.last(), Some(&Step::Promoted));
    cluster.until(loser, "ready", |health| health.ready).await;
    cluster.assert_everywhere(1, false).await;
}

/// Goal: two nodes that lost their data do not create a second cluster, but wait for the third.
#[tokio::test]
async fn two_nodes_that_lost_their_data_create_no_cluster() {
    let mut cluster = Cluster::of(3).await;
    must_issue(cluster.node(1), 1).await;
    for id in 1..=3 {
        cluster.stop(id).await;
    }
    for id in [1, 2] {
        empty(&cluster, id);
        cluster.restart(id).await;
    }
    sleep(Duration::from_secs(2)).await; // creating a cluster takes a tenth of that
    for id in [1, 2] {
        let health = cluster.node(id).health();
        assert_eq!((health.reason, health.last_log, health.term), (Some(Reason::VolumeBlank), 0, 0));
    }
    cluster.restart(3).await;
    for id in [1, 2] {
        cluster.until(id, "aware of its loss", |health| health.reason == Some(Reason::VolumeLost)).await;
    }
    assert!(cluster.node(3).health().last_log > 0, "the third has its data");
}

/// Goal: a node is replaced under load, whichever node is leader, and afterwards it works fully.
#[tokio::test]
async fn a_node_is_replaced_under_load() {
    let mut cluster = Cluster::with(3, plaintext, small_log).await;
    let loser = cluster.follower().await;
    fill(cluster.node(loser), 1_000_000, 600).await;
    cluster.stop(loser).await;
    empty(&cluster, loser);
    cluster.restart(loser).await;
    let rest = others(&cluster, &[loser]);
    let writers: Vec<_> = rest
        .iter()
        .map(|id| {
            let first = id * 10_000;
            cluster.on(*id, move |node| async move {
                let (mut n, begun) = (first, Instant::now());
                while begun.elapsed() < Duration::from_secs(4) {
                    must_issue(&node, n).await;
                    n += 1;
                }
                first..n
            })
        })
        .collect();

    let mut steps = Vec::new();
    while steps.last() != Some(&Step::Promoted) {
        match step(&cluster, rest[0], loser).await {
            Ok(step) => steps.push(step),
            Err(error @ AdminError::Rejected(_)) => panic!("{error} after {steps:?}"),
            Err(_) => continue,
        }
        // The next leader continues where this one stopped.
        let _ = cluster.node(rest[0]).admin(Operation::TransferLeader { to: None }).await;
    }
    assert_eq!(steps[..2], [Step::Removed, Step::Added]);
    let mut issued = Vec::new();
    for writer in writers {
        issued.extend(writer.await.expect("every token is issued"));
    }
    cluster.until(loser, "ready", |health| health.ready).await;
    assert_eq!(step(&cluster, rest[0], loser).await, Ok(Step::Complete));
    assert_eq!(cluster_status(&cluster, loser).await.fault_tolerance(), FaultTolerance::Tolerates(1));

    cluster.kill(rest[1]);
    must_issue(cluster.node(loser), 1).await;
    cluster.node(loser).read_barrier().await.expect("a quorum");
    for n in issued {
        assert!(active(cluster.node(loser), n), "token {n}");
    }
}

/// Goal: the leader no longer relies on entries that a learner has lost, and the learner is replaced like any other node.
#[tokio::test]
async fn a_learner_that_lost_its_data_is_replaced() {
    let mut cluster = Cluster::of(1).await;
    must_issue(cluster.node(1), 1).await;
    let settings = cluster.newcomer(2);
    let peer = settings.me.clone();
    cluster.start_with(settings.clone()).await.expect("starts");
    cluster.node(1).admin(Operation::Add { id: 2, peer }).await.expect("added");
    cluster.until(2, "ready", |health| health.ready).await;
    // A learner is ready before it has flushed and confirmed what it has applied.
    let has_heard = |health: &Health| health.members.iter().any(|member| member.id == 2 && member.matched.is_some());
    cluster.until(1, "told what the learner has", has_heard).await;
    cluster.stop(2).await;
    empty(&cluster, 2);
    cluster.start_with(settings).await.expect("starts");
    let promoted = cluster.node(1).admin(Operation::Promote { id: 2 }).await;
    assert!(matches!(promoted, Err(AdminError::Rejected(_))), "{promoted:?}");
    let steps = replace(&cluster, 1, 2).await;
    assert_eq!(steps[..2], [Step::Removed, Step::Added]);
    cluster.until(2, "ready", |health| health.ready).await;
    cluster.assert_everywhere(1, true).await;
    assert_eq!(cluster.node(1).members()[1].role, Role::Voter);
}

/// Goal: a node that comes back with an older copy of its data directory takes no part in the cluster, and can be replaced.
#[tokio::test]
async fn a_node_with_an_old_copy_of_its_data_does_not_vote() {
    let mut cluster = Cluster::of(3).await;
    must_issue(cluster.node(1), 1).await;
    let old = cluster.follower().await;
    let (dir, aside) = (cluster.data_dir(old), cluster.dir().path().join("copy"));
    cluster.stop(old).await;
    copy(&dir, &aside).expect("copies");
    cluster.restart(old).await;
    cluster.until(old, "ready", |health| health.ready).await;
    must_issue(cluster.node(old), 2).await;
    // The entry was committed without this node's response. Wait until the leader has received it.
    let leader = cluster.node(old).leader().expect("a leader");
    let has_heard = |health: &Health| {
        health.members.iter().any(|member| member.id == old && member.matched == Some(health.last_log))
    };
    cluster.until(leader, "told what the other node has", has_heard).await;
    cluster.stop(old).await;
    empty(&cluster, old);
    fs::rename(&aside, &dir).expect("moves");
    cluster.restart(old).await;
    let behind = |health: &Health| health.reason == Some(Reason::VolumeBehind);
    cluster.until(old, "aware of its state", behind).await;
    let other = others(&cluster, &[old])[0];
    must_issue(cluster.node(other), 3).await;
    assert!(matches!(step(&cluster, other, old).await, Err(AdminError::Rejected(_))), "its directory is not empty");

    // The directory stays marked as outdated, even when no other node runs.
    for id in cluster.ids() {
        cluster.stop(id).await;
    }
    cluster.restart(old).await;
    assert!(behind(&cluster.node(old).health()));
    cluster.stop(old).await;
    empty(&cluster, old);
    for id in 1..=3 {
        cluster.restart(id).await;
    }
    cluster.until(other, "ready", |health| health.ready).await;
    assert_eq!(replace(&cluster, other, old).await.last(), Some(&Step::Promoted));
    cluster.until(old, "ready", |health| health.ready).await;
    for n in 1..=3 {
        cluster.assert_everywhere(n, true).await;
    }
}

/// Goal: other users cannot read the data, in a new and in an existing directory.
#[tokio::test]
async fn the_data_directory_is_private() {
    use std::os::unix::fs::PermissionsExt;
    let mut cluster = Cluster::empty(1, plaintext, |_| {});
    let mode = |dir: &Path| fs::metadata(dir).expect("there").permissions().mode() & 0o777;
    let dir = cluster.data_dir(1);
    cluster.start(1).await.expect("starts");
    assert_eq!(mode(&dir), 0o700);
    cluster.stop(1).await;
    fs::set_permissions(&dir, fs::Permissions::from_mode(0o755)).expect("ours");
    cluster.start(1).await.expect("starts");
    assert_eq!(mode(&dir), 0o700);

    // A directory with other files keeps its mode. Only the store's own subdirectories are protected.
    let mut shared = Cluster::empty(1, plaintext, |_| {});
    let dir = shared.data_dir(1);
    fs::create_dir(&dir).expect("made");
    fs::set_permissions(&dir, fs::Permissions::from_mode(0o755)).expect("ours");
    fs::write(dir.join("notes.txt"), "x").expect("writes");
    shared.start(1).await.expect("starts");
    assert_eq!((mode(&dir), mode(&dir.join("log")), mode(&dir.join("snapshots"))), (0o755, 0o700, 0o700));
}
