//! Wrong clocks, and clocks that are set while nodes run. Lifetimes do not depend on a single clock.

use crate::harness::{Cluster, TIMEOUT, active, issue_for, must_issue, now, plaintext};
use quorate_cluster::{Node, Reason, Settings};
use quorate_raft::{
    Command, DocumentKey, DurationMs, Kind, Outcome, Precondition, RealmPath, Rejection, Timestamp, Write,
    documents::{Change, WriteDocuments},
    state::PlainActors,
};
use std::{
    sync::{
        Arc,
        atomic::{AtomicI64, Ordering},
    },
    time::Duration,
};
use tokio::time::{Instant, sleep};

const HOUR: i64 = 3_600_000;
const YEAR: i64 = 365 * 24 * HOUR;

fn off_by(milliseconds: i64) -> Timestamp {
    Timestamp(now().0.saturating_add_signed(milliseconds))
}

/// Writes an entry, and returns the difference between log time and the true time, in milliseconds.
async fn log_error(node: &Node<PlainActors>, token: u64) -> u64 {
    must_issue(node, token).await;
    node.log_time().0.abs_diff(now().0)
}

/// Issues token `n` for `life`, waits until it has expired, and returns its actual lifetime.
async fn life_of(node: &Node<PlainActors>, n: u64, life: Duration) -> Duration {
    let begun = Instant::now();
    let issued = node.propose(issue_for(n, DurationMs(life.as_millis() as u64))).await;
    assert!(matches!(issued, Ok(Outcome::Issued { .. })), "{issued:?}");
    loop {
        node.read_barrier().await.expect("a quorum");
        if !active(node, n) {
            return begun.elapsed();
        }
        assert!(begun.elapsed() < life + TIMEOUT, "token {n} lives on");
        sleep(Duration::from_millis(20)).await;
    }
}

/// Goal: a node whose clock is an hour ahead does not lead, reports this, does not affect tokens, and recovers when the
/// clock is right.
#[tokio::test]
async fn a_node_with_a_wrong_clock_steps_down() {
    static OFF: AtomicI64 = AtomicI64::new(HOUR);
    let mut cluster = Cluster::empty(3, plaintext, |settings: &mut Settings| {
        if settings.node_id == 1 {
            settings.clock = Arc::new(|| off_by(OFF.load(Ordering::Relaxed)));
        }
    });
    for id in 1..=3 {
        cluster.start(id).await.expect("starts");
    }
    for id in 2..=3 {
        cluster
            .until(id, "ready under a leader with a right clock", |h| h.ready && h.leader.is_some_and(|l| l != 1))
            .await;
    }
    cluster.until(1, "aware of its clock", |health| health.reason == Some(Reason::ClockWrong)).await;
    assert!(log_error(cluster.node(1), 1).await < 10_000, "log time is that of the majority");

    // The node with the wrong clock does not stand for election, so the others elect another leader.
    let leader = cluster.leader().await;
    cluster.stop(leader).await;
    cluster.restart(leader).await;
    cluster.until(leader, "ready again", |h| h.ready && h.leader.is_some_and(|l| l != 1)).await;
    cluster.assert_everywhere(1, true).await;

    OFF.store(0, Ordering::Relaxed);
    cluster.until(1, "ready once its clock is right", |health| health.ready).await;
    assert!(cluster.node(1).clock_error().is_some_and(|error| error.abs() < 10_000));
}

/// Goal: a single node that was started with its clock a year ahead keeps lifetimes when its clock is right again.
#[tokio::test]
async fn a_start_a_year_ahead_costs_no_lifetimes_later() {
    static OFF: AtomicI64 = AtomicI64::new(YEAR);
    let mut cluster = Cluster::with(1, plaintext, |settings: &mut Settings| {
        settings.clock = Arc::new(|| off_by(OFF.load(Ordering::Relaxed)));
    })
    .await;
    must_issue(cluster.node(1), 1).await;
    cluster.stop(1).await;
    OFF.store(0, Ordering::Relaxed);
    cluster.start(1).await.expect("starts");
    cluster.until(1, "ready", |health| health.ready).await;
    let lived = life_of(cluster.node(1), 2, Duration::from_secs(2)).await;
    assert!((Duration::from_millis(1900)..Duration::from_secs(5)).contains(&lived), "2 s became {lived:?}");
    cluster.assert_everywhere(1, true).await;
    assert!(
        cluster.node(1).log_time_error().is_some_and(|error| error > YEAR - HOUR),
        "it says how far it was led away"
    );
}

/// Goal: an operator corrects log time after it was moved into the future. Everything with a lifetime has expired, also
/// after a restart. Documents stay. A copy of an earlier proposal has no effect (G3).
#[tokio::test]
async fn log_time_is_reset_by_an_operator() {
    static OFF: AtomicI64 = AtomicI64::new(YEAR);
    let mut cluster = Cluster::with(3, plaintext, |settings: &mut Settings| {
        settings.clock = Arc::new(|| off_by(OFF.load(Ordering::Relaxed)));
    })
    .await;
    let key = DocumentKey::new(&RealmPath::root(), Kind::User, "alice");
    let change = Change::Put { body: b"{}".as_slice().into(), references: Vec::new(), new_generation: false };
    let write = Write { key: key.clone(), when: Precondition::Absent, change };
    let written = cluster.node(1).propose(Command::WriteDocuments(WriteDocuments(vec![write]))).await;
    assert!(matches!(written, Ok(Outcome::Written(_))), "{written:?}");
    must_issue(cluster.node(2), 1).await;
    let copy = cluster.node(3).new_proposal(issue_for(2, DurationMs::from_secs(3600)));

    OFF.store(0, Ordering::Relaxed);
    let deadline = Instant::now() + TIMEOUT;
    while cluster.node(1).log_time_error().is_none_or(|error| error < YEAR - HOUR) {
        assert!(Instant::now() < deadline, "nobody notices");
        sleep(Duration::from_millis(50)).await;
    }
    cluster.assert_everywhere(1, true).await;
    let leader = cluster.leader().await;
    assert_eq!(cluster.node(leader).reset_time().await, Ok(()));
    assert!(cluster.node(leader).reset_time().await.is_err(), "it is right now");

    assert_eq!(cluster.node(1).submit(copy.clone()).await, Ok(Outcome::Rejected(Rejection::Untimely)));
    for id in cluster.ids() {
        must_issue(cluster.node(id), 10 + id).await;
        assert!(cluster.node(id).log_time().unix_millis().abs_diff(now().0) < 10_000);
    }
    for id in cluster.ids() {
        cluster.stop(id).await;
        cluster.start(id).await.expect("starts");
        cluster.until(id, "ready", |health| health.ready).await;
        cluster.assert_everywhere(1, false).await;
        cluster.assert_everywhere(10 + id, true).await;
        let actors = cluster.node(id).actors().0.lock().expect("whole");
        assert!(actors.documents.get(&key).is_some(), "documents stay");
    }
    assert_eq!(cluster.node(1).submit(copy).await, Ok(Outcome::Rejected(Rejection::Untimely)));
}

/// Goal: setting the clock of a single running node, in either direction, does not change any lifetime.
#[tokio::test]
async fn a_clock_that_is_set_while_a_node_runs_changes_no_lifetime() {
    static OFF: AtomicI64 = AtomicI64::new(0);
    let cluster = Cluster::with(1, plaintext, |settings: &mut Settings| {
        settings.clock = Arc::new(|| off_by(OFF.load(Ordering::Relaxed)));
    })
    .await;
    let node = cluster.node(1);
    must_issue(node, 1).await; // for an hour
    for (n, off) in [(2, 2 * HOUR), (3, -2 * HOUR)] {
        OFF.store(off, Ordering::Relaxed);
        let lived = life_of(node, n, Duration::from_secs(2)).await;
        assert!((Duration::from_millis(1900)..Duration::from_secs(5)).contains(&lived), "2 s became {lived:?}");
        assert!(log_error(node, 10 + n).await < 10_000);
    }
    cluster.assert_everywhere(1, true).await;
}

/// Goal: two nodes that disagree, without a quorum, continue to issue tokens, and lifetimes stay the same after a
/// leader change.
#[tokio::test]
async fn two_clocks_that_disagree_stop_nothing() {
    let cluster = Cluster::with(2, plaintext, |settings: &mut Settings| {
        if settings.node_id == 1 {
            settings.clock = Arc::new(|| off_by(2 * HOUR));
        }
    })
    .await;
    must_issue(cluster.node(1), 1).await;
    for n in [2, 3] {
        let leader = cluster.leader().await;
        let lived = life_of(cluster.node(leader), n, Duration::from_secs(2)).await;
        assert!((Duration::from_millis(1900)..Duration::from_secs(6)).contains(&lived), "2 s became {lived:?}");
        cluster.assert_everywhere(1, true).await;
        let other = 3 - leader;
        let handed = cluster.node(leader).admin(quorate_cluster::Operation::TransferLeader { to: Some(other) }).await;
        assert!(handed.is_ok(), "{handed:?}");
        cluster.until(leader, "led by the other", |health| health.leader == Some(other)).await;
    }
}
