//! Nodes that are restored from an old disk image, and the diverged logs that can result.

use crate::harness::{
    Cluster, RawPeer, TIMEOUT, active, copy, empty, fill, is_unavailable, issue, must_issue, others, plaintext,
    replace, revoke, small_log,
};
use quorate_cluster::{
    Health, Operation, Reason, Settings,
    types::{AppendRequest, AppendResponse, LogId, Vote},
    wire::{
        PeerResponse, Purpose, Request,
        volumes::{Mark, Step},
    },
};
use quorate_raft::Outcome;
use std::{fs, time::Duration};
use tokio::time::{Instant, sleep};

fn is_excluded(health: &Health) -> bool {
    health.reason == Some(Reason::VolumeBehind)
}

fn wait_forever(settings: &mut Settings) {
    settings.timing.restart_wait = Duration::from_secs(3600);
}

/// Returns what node `at` remembers of the disk of node `of`.
async fn mark(cluster: &Cluster, at: u64, of: u64) -> Option<Mark> {
    let mut peer = RawPeer::connect(&cluster.addr(at), Some(of), Purpose::Append).await;
    match peer.call(&Request::Volume).await {
        PeerResponse::Volume(report) => report.mark,
        other => panic!("{other:?}"),
    }
}

/// Waits until node `at` knows that node `of` has flushed the entry at `index`.
async fn until_marked(cluster: &Cluster, at: u64, of: u64, index: u64) {
    let deadline = Instant::now() + TIMEOUT;
    while mark(cluster, at, of).await.and_then(|mark| mark.last).is_none_or(|last| last.index < index) {
        assert!(Instant::now() < deadline, "node {at} does not learn that node {of} has entry {index}");
        sleep(Duration::from_millis(10)).await;
    }
}

/// Nodes after token 1 was revoked by `restored` and `survivor` alone.
struct Accident {
    /// Killed, and its directory replaced by an image from before the revocation.
    restored: u64,
    /// Runs, and has applied the revocation.
    survivor: u64,
    /// Stopped before the revocation.
    lagging: u64,
    /// Index of the last entry that the survivor has applied.
    lost: u64,
}

/// Restores the leader, or else a follower, from an image. It lacks `more` entries and the revocation of token 1.
async fn accident(cluster: &mut Cluster, of_leader: bool, more: u64) -> Accident {
    must_issue(cluster.node(1), 1).await;
    cluster.assert_everywhere(1, true).await;
    let leader = cluster.leader().await;
    let [follower, lagging] = others(cluster, &[leader])[..] else { panic!("three nodes") };
    let (restored, survivor) = if of_leader { (leader, follower) } else { (follower, leader) };
    cluster.stop(lagging).await;
    let image = cluster.dir().path().join("image");
    copy(&cluster.data_dir(restored), &image).expect("copies"); // the cluster is idle
    for n in 0..more {
        must_issue(cluster.node(survivor), 100 + n).await;
    }
    assert_eq!(cluster.node(survivor).propose(revoke(1)).await, Ok(Outcome::Done));
    let settled = cluster.until(survivor, "settled", |health| health.applied == health.last_log).await;
    until_marked(cluster, survivor, restored, settled.applied).await;
    cluster.kill(restored);
    // Waits until the store of the killed node has closed its files.
    fs::File::open(cluster.data_dir(restored).join("LOCK")).and_then(|file| file.lock()).expect("locks");
    fs::rename(cluster.data_dir(restored), cluster.dir().path().join("discarded")).expect("moves");
    fs::rename(image, cluster.data_dir(restored)).expect("moves");

    // Until the kill, the leader could commit an entry of its own, such as the time.
    let lost = cluster.node(survivor).health().applied;
    Accident { restored, survivor, lagging, lost }
}

/// Starts the two nodes that lack the revocation while the survivor is down, so that nothing can prevent their quorum.
async fn elect_without_survivor(cluster: &mut Cluster, accident: &Accident) {
    cluster.stop(accident.survivor).await;
    for id in [accident.restored, accident.lagging] {
        cluster.restart(id).await;
    }
    for id in [accident.restored, accident.lagging] {
        cluster.until(id, "ready", |health| health.ready).await;
    }
}

/// Restarts the survivor, and checks that it serves nothing, keeps its log, and stays out until it is replaced.
async fn assert_survivor_stays_out(cluster: &mut Cluster, accident: &Accident) {
    let Accident { restored, survivor, lagging, lost } = *accident;
    cluster.restart(survivor).await;
    let node = cluster.node(survivor);
    let (read, write) = tokio::join!(node.read_barrier(), node.propose(issue(2)));
    assert!(read.is_err() && is_unavailable(&write), "{read:?}, {write:?}");
    let health = cluster.until(survivor, "excluded", is_excluded).await;
    assert_eq!(health.applied, lost);
    assert!(!active(cluster.node(survivor), 1), "it keeps the revocation");
    must_issue(cluster.node(lagging), 3).await;

    cluster.stop(survivor).await;
    let reason = fs::read_to_string(cluster.data_dir(survivor).join("BEHIND")).expect("a reason");
    assert!(reason.contains("diverged") && reason.contains("quorate cluster replace"), "{reason}");
    cluster.restart(survivor).await;
    assert!(is_excluded(&cluster.node(survivor).health()));
    assert!(cluster.node(survivor).read_barrier().await.is_err());

    cluster.stop(survivor).await;
    empty(cluster, survivor);
    cluster.restart(survivor).await;
    assert_eq!(replace(cluster, restored, survivor).await.last(), Some(&Step::Promoted));
    cluster.until(survivor, "ready", |health| health.ready).await;
    cluster.assert_everywhere(3, true).await;
}

/// Goal: a follower remembers what its leader has flushed, so an old image of the leader is detected (G1, G3).
#[tokio::test]
async fn an_old_image_of_the_leader_is_detected() {
    let mut cluster = Cluster::of(3).await;
    let Accident { restored, survivor, lagging, .. } = accident(&mut cluster, true, 0).await;
    cluster.restart(restored).await;
    cluster.restart(lagging).await;
    cluster.until(restored, "excluded", is_excluded).await;
    assert!(cluster.node(restored).read_barrier().await.is_err());
    for id in [survivor, lagging] {
        cluster.until(id, "ready", |health| health.ready).await;
        cluster.node(id).read_barrier().await.expect("a quorum");
        assert!(!active(cluster.node(id), 1), "node {id}");
    }
}

/// Goal: an old image and a lagging node elect no leader while the node that knows better is unreachable.
#[tokio::test]
async fn an_old_image_waits_for_an_unreachable_peer() {
    for of_leader in [true, false] {
        let mut cluster = Cluster::with(3, plaintext, wait_forever).await;
        let Accident { restored, survivor, lagging, .. } = accident(&mut cluster, of_leader, 0).await;
        let frozen = cluster.freeze(survivor);
        cluster.restart(restored).await;
        cluster.restart(lagging).await;
        for id in [restored, lagging] {
            assert!(cluster.node(id).read_barrier().await.is_err(), "node {id} serves");
        }
        drop(frozen);
        cluster.until(restored, "excluded", is_excluded).await;
        cluster.until(lagging, "ready", |health| health.ready).await;
        cluster.node(lagging).read_barrier().await.expect("a quorum");
        assert!(!active(cluster.node(lagging), 1));
    }
}

/// Goal: a peer that was restarted has no mark, but its applied entries still keep the shorter logs from winning.
#[tokio::test]
async fn an_old_image_defers_to_a_restarted_peer_with_more_entries() {
    let mut cluster = Cluster::with(3, plaintext, wait_forever).await;
    let Accident { restored, survivor, lagging, lost } = accident(&mut cluster, true, 0).await;
    cluster.stop(survivor).await;
    // The survivor is too slow to stand for election itself, until it is restarted again.
    let mut slow = cluster.settings(survivor);
    (slow.timing.election_min, slow.timing.election_max) = (Duration::from_secs(600), Duration::from_secs(601));
    cluster.start_with(slow).await.expect("starts");
    cluster.until(survivor, "recovered", |health| health.applied == lost).await;
    cluster.restart(restored).await;
    cluster.restart(lagging).await;
    assert!(cluster.node(restored).read_barrier().await.is_err());
    cluster.stop(survivor).await;
    cluster.restart(survivor).await;
    for id in 1..=3 {
        cluster.until(id, "ready", |health| health.ready).await;
    }
    cluster.assert_everywhere(1, false).await;
}

/// Goal: after a crash of the leader, a peer that never responds delays the remaining quorum only for a limited time,
/// and its late response excludes no node.
#[tokio::test]
async fn a_crashed_leader_stops_waiting_for_an_unreachable_peer() {
    let mut cluster =
        Cluster::with(3, plaintext, |settings| settings.timing.restart_wait = Duration::from_secs(2)).await;
    must_issue(cluster.node(1), 1).await;
    let (leader, silent) = (cluster.leader().await, cluster.follower().await);
    until_marked(&cluster, silent, leader, cluster.node(1).health().applied).await;
    let frozen = cluster.freeze(silent);
    cluster.kill(leader);
    cluster.restart(leader).await;
    cluster.until(leader, "ready", |health| health.ready).await;
    must_issue(cluster.node(leader), 2).await;
    drop(frozen);
    cluster.until(silent, "caught up", |_| active(cluster.node(silent), 2)).await;
    cluster.node(leader).admin(Operation::TransferLeader { to: Some(silent) }).await.expect("transferred");
    must_issue(cluster.node(leader), 3).await;
    cluster.assert_everywhere(3, true).await;
}

/// Goal: leaders that crash under load are not taken for old images.
#[tokio::test]
async fn a_crashed_leader_rejoins() {
    let mut cluster = Cluster::of(3).await;
    for round in 1..=4 {
        let leader = cluster.leader().await;
        for writer in 0..8 {
            cluster.on(leader, move |node| async move {
                for n in (round * 8 + writer) * 100_000.. {
                    drop(node.propose(issue(n)).await);
                }
            });
        }
        let busy = cluster.node(leader).health().applied + 20;
        cluster.until(leader, "under load", |health| health.applied >= busy).await;
        cluster.kill(leader);
        cluster.restart(leader).await;
        cluster.until(leader, "ready", |health| health.ready).await;
    }
}

/// Goal: a commit index does not count as flushed by the leader, which may have lost that entry in a normal crash.
#[tokio::test]
async fn an_announced_commit_is_not_part_of_the_mark() {
    let mut cluster = Cluster::of(3).await;
    let (leader, follower) = (cluster.leader().await, cluster.follower().await);
    let vote = Vote::new_committed(cluster.node(leader).health().term, leader);
    for id in others(&cluster, &[follower]) {
        cluster.kill(id);
    }
    let leader_commit = Some(LogId::new(vote.leader_id, 1000));
    let heartbeat = AppendRequest { vote, prev_log_id: None, entries: Vec::new(), leader_commit };
    let mut peer = RawPeer::connect(&cluster.addr(follower), Some(leader), Purpose::Append).await;
    let response = peer.call(&Request::Append(heartbeat)).await;
    assert!(
        matches!(response, PeerResponse::Append(AppendResponse::Success | AppendResponse::HigherVote(_))),
        "{response:?}"
    );
    assert!(mark(&cluster, follower, leader).await.and_then(|mark| mark.last) < leader_commit);
}

/// Goal: a node does not follow a leader whose log ends before the node's committed entries.
#[tokio::test]
async fn a_node_rejects_a_leader_with_a_shorter_log() {
    let mut cluster = Cluster::of(3).await;
    let accident = accident(&mut cluster, true, 20).await;
    elect_without_survivor(&mut cluster, &accident).await;
    assert!(cluster.node(accident.restored).health().last_log < accident.lost);
    assert_survivor_stays_out(&mut cluster, &accident).await;
}

/// Goal: a node does not follow a leader that has other entries in the place of the node's committed ones.
#[tokio::test]
async fn a_node_rejects_a_leader_with_other_entries() {
    let mut cluster = Cluster::of(3).await;
    let accident = accident(&mut cluster, true, 0).await;
    elect_without_survivor(&mut cluster, &accident).await;
    fill(cluster.node(accident.restored), 1000, accident.lost + 50).await;
    assert_survivor_stays_out(&mut cluster, &accident).await;
}

/// Goal: a node does not install a snapshot that lacks its committed entries, although the snapshot is newer.
#[tokio::test]
async fn a_node_rejects_a_snapshot_of_another_history() {
    let mut cluster = Cluster::with(3, plaintext, small_log).await;
    let accident = accident(&mut cluster, true, 0).await;
    elect_without_survivor(&mut cluster, &accident).await;
    let survivors = [accident.restored, accident.lagging];
    let mut next = 1000;
    while survivors.iter().any(|id| cluster.node(*id).health().purged <= accident.lost + 1) {
        must_issue(cluster.node(accident.restored), next).await;
        next += 1;
    }
    // The next leader has only its disk to tell which entries it has purged.
    for id in survivors {
        cluster.stop(id).await;
    }
    for id in survivors {
        cluster.restart(id).await;
    }
    cluster.until(accident.lagging, "ready", |health| health.ready).await;
    assert_survivor_stays_out(&mut cluster, &accident).await;
}
