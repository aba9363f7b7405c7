//! Tests without faults.

use crate::harness::{Cluster, active, issue, must_issue, now, plain, revoke};
use futures_util::future::join_all;
use quorate_cluster::{Operation, ProposeError, ReadError, Role};
use quorate_raft::{
    Command, DurationMs, Kind, Outcome, Precondition, Proposal, ProposalId, RealmPath, Rejection, Timestamp, TokenHash,
    Write,
    blacklist::BlacklistJti,
    documents::{Change, DocumentKey, WriteDocuments},
    limits::{MAX_STEP_RECORDS, PROPOSAL_WINDOW_MS},
};
use rustix::time::{ClockId, clock_gettime};
use std::{sync::Arc, time::Duration};

/// Goal: every node reflects what any node has acknowledged (G2), and every node knows all members.
#[tokio::test]
async fn a_token_issued_anywhere_is_active_everywhere_until_it_is_revoked_anywhere() {
    let cluster = Cluster::of(3).await;
    for (id, other) in [(1, 2), (2, 3), (3, 1)] {
        must_issue(cluster.node(id), id).await;
        assert!(active(cluster.node(id), id), "the response waited for the local apply");
        cluster.assert_everywhere(id, true).await;
        assert_eq!(cluster.node(other).propose(revoke(id)).await, Ok(Outcome::Done));
        cluster.assert_everywhere(id, false).await;
    }
    let health = cluster
        .until(1, "told all addresses", |health| health.members.iter().all(|member| !member.peer.http.is_empty()))
        .await;
    let members: Vec<_> = health.members.iter().map(|m| (m.id, m.role, m.peer.http.as_str())).collect();
    let voter = Role::Voter;
    assert_eq!(members, [(1, voter, "http://node-1"), (2, voter, "http://node-2"), (3, voter, "http://node-3")]);
}

/// Goal: a single node is a working cluster.
#[tokio::test]
async fn one_node_is_enough_if_there_is_one() {
    let mut cluster = Cluster::of(1).await;
    must_issue(cluster.node(1), 1).await;
    cluster.assert_everywhere(1, true).await;
    cluster.stop(1).await;
    cluster.start(1).await.expect("the directory is free after a stop");
    cluster.assert_everywhere(1, true).await;
}

/// Goal: a single node reads without asking others only as long as it is the only voter (G2). With a second voter that
/// does not respond, its read barrier does not pass.
#[tokio::test]
async fn one_of_two_does_not_read_alone() {
    let mut cluster = Cluster::of(1).await;
    must_issue(cluster.node(1), 1).await;
    cluster.node(1).read_barrier().await.expect("alone");
    let settings = cluster.newcomer(2);
    let peer = settings.me.clone();
    cluster.start_with(settings).await.expect("starts");
    for operation in [Operation::Add { id: 2, peer }, Operation::Promote { id: 2 }] {
        cluster.node(1).admin(operation).await.expect("done");
        cluster.assert_everywhere(1, true).await;
    }
    cluster.kill(2);
    assert_eq!(cluster.node(1).read_barrier().await, Err(ReadError::NoQuorum));
    cluster.restart(2).await;
    cluster.assert_everywhere(1, true).await;
}

/// Goal: a repeated proposal gets its first outcome (G4, C-2), on any node.
#[tokio::test]
async fn a_repeated_id_gets_its_first_outcome() {
    let cluster = Cluster::of(3).await;
    let key = DocumentKey::new(&RealmPath::root(), Kind::User, "alice");
    let change = Change::Put { body: b"{}".as_slice().into(), references: Vec::new(), new_generation: false };
    let create = WriteDocuments(vec![Write { key: key.clone(), when: Precondition::Absent, change }]);
    let deadline = now() + DurationMs::from_secs(60);
    let proposal = |id| Proposal { id: ProposalId(id), deadline, command: Command::WriteDocuments(create.clone()) };

    let first = cluster.node(1).submit(proposal(1)).await.expect("a quorum");
    assert!(matches!(first, Outcome::Written(_)), "{first:?}");
    for id in cluster.ids() {
        assert_eq!(cluster.node(id).submit(proposal(1)).await, Ok(first.clone()));
    }
    let other = cluster.node(2).submit(proposal(2)).await;
    assert_eq!(other, Ok(Outcome::Rejected(Rejection::Exists(key))));
}

/// Goal: a copy that comes after its deadline has no effect, and gets a rejection that says so (G3; ADR 9).
#[tokio::test]
async fn a_copy_after_its_deadline_has_no_effect() {
    let cluster = Cluster::of(3).await;
    let proposal = cluster.node(1).new_proposal(issue(1));
    let late = Proposal { deadline: now(), ..proposal.clone() };
    let far = Proposal { deadline: proposal.deadline + DurationMs(PROPOSAL_WINDOW_MS), ..proposal.clone() };
    for id in cluster.ids() {
        for untimely in [&late, &far] {
            let response = cluster.node(id).submit(untimely.clone()).await;
            assert_eq!(response, Ok(Outcome::Rejected(Rejection::Untimely)));
        }
    }
    cluster.assert_everywhere(1, false).await;
    assert!(matches!(cluster.node(2).submit(proposal).await, Ok(Outcome::Issued { .. })));
    cluster.assert_everywhere(1, true).await;
}

/// Goal: nodes whose clocks differ by ten minutes still serve requests, whichever is leader. The log corrects their
/// estimate of log time.
#[tokio::test]
async fn wrong_clocks_are_corrected_by_the_log() {
    const OFF: DurationMs = DurationMs::from_secs(600);
    let mut cluster = Cluster::with(3, crate::harness::plaintext, |settings| {
        settings.clock = match settings.node_id {
            1 => Arc::new(|| now() + OFF),
            2 => Arc::new(|| Timestamp(now().0 - OFF.0)),
            _ => Arc::new(now),
        };
    })
    .await;
    for id in cluster.ids() {
        must_issue(cluster.node(id), id).await;
    }
    let leader = cluster.leader().await;
    cluster.stop(leader).await;
    for id in cluster.ids() {
        cluster.until(id, "ready", |health| health.ready).await;
        must_issue(cluster.node(id), 10 + id).await;
        assert_eq!(cluster.node(id).propose(revoke(id)).await, Ok(Outcome::Done));
        cluster.assert_everywhere(id, false).await;
        cluster.assert_everywhere(10 + id, true).await;
    }
}

/// Goal: many clients on all nodes get their own outcomes, and share entries.
#[tokio::test]
async fn concurrent_proposals_share_entries_and_get_their_own_outcomes() {
    let cluster = Cluster::of(3).await;
    let before = cluster.node(1).health().applied;
    let clients: Vec<_> = (0..64u64)
        .map(|client| {
            cluster.on(1 + client % 3, move |node| async move {
                for n in (0..20).map(|n| 1000 + client * 20 + n) {
                    must_issue(&node, n).await;
                    assert!(active(&node, n));
                }
            })
        })
        .collect();
    for client in clients {
        client.await.expect("every token is issued");
    }
    for n in 1000..1000 + 64 * 20 {
        assert!(active(cluster.node(1), n) || cluster.node(1).health().lag > 0, "token {n}");
    }
    let entries = cluster.node(1).health().applied - before;
    assert!(entries < 64 * 20 / 2, "1280 proposals took {entries} entries");
}

/// Goal: the leader writes as many ticks as the steps of an expiry take, also without requests (G8).
#[tokio::test]
async fn records_that_expire_together_are_removed_without_traffic() {
    let cluster = Cluster::of(3).await;
    cluster.node(1).admin(Operation::Upgrade).await.expect("raised");

    let until = now() + DurationMs::from_secs(5);
    let revocations = (0..3 * MAX_STEP_RECORDS).map(|n| {
        let mut jti = TokenHash([0; 32]);
        jti.0[..size_of::<usize>()].copy_from_slice(&n.to_le_bytes());
        cluster.node(1).propose(Command::BlacklistJti(BlacklistJti { jti, until }))
    });
    for outcome in join_all(revocations).await {
        assert_eq!(outcome, Ok(Outcome::Done));
    }

    for id in cluster.ids() {
        let node = cluster.node(id);
        let stored = || plain(node).0.lock().expect("whole").blacklist.entries().len();
        cluster.until(id, "rid of the records", |_| node.log_time() >= until && stored() == 0).await;
    }
}

/// Goal: proposals that are too large or too many are rejected at once (C-7).
#[tokio::test]
async fn limits_are_enforced_on_admission() {
    let cluster = Cluster::with(1, crate::harness::plaintext, |settings| settings.limits.in_flight = 4).await;
    let body = vec![b' '; quorate_raft::limits::MAX_PROPOSAL_BYTES];
    let change = Change::Put { body: body.into(), references: Vec::new(), new_generation: false };
    let key = DocumentKey::new(&RealmPath::root(), Kind::User, "large");
    let large = Command::WriteDocuments(WriteDocuments(vec![Write { key, when: Precondition::Any, change }]));
    assert_eq!(cluster.node(1).propose(large).await, Err(ProposeError::TooLarge));

    let frozen = cluster.freeze(1);
    let node = cluster.node(1).clone();
    let waiting: Vec<_> = (0..4)
        .map(|n| {
            let node = node.clone();
            tokio::spawn(async move { node.propose(issue(n)).await })
        })
        .collect();
    tokio::task::yield_now().await;
    while node.propose(revoke(99)).await != Err(ProposeError::Overloaded) {}
    drop(frozen);
    for response in waiting {
        assert!(matches!(response.await.expect("no panic"), Ok(Outcome::Issued { .. })));
    }
}

/// Goal: the writer does not busy-wait: a node needs no CPU time after a burst of proposals.
#[tokio::test]
async fn a_single_node_is_idle_after_a_burst() {
    const QUIET: Duration = Duration::from_secs(1);
    let cluster = Cluster::of(1).await;
    let node = cluster.node(1);
    for first in [0, 100, 200] {
        join_all((first..first + 100).map(|n| must_issue(node, n))).await;
    }
    assert!((0..300).all(|n| active(node, n)));
    let used = cluster.on(1, |_| async {
        let before = clock_gettime(ClockId::ThreadCPUTime);
        tokio::time::sleep(QUIET).await;
        Duration::try_from(clock_gettime(ClockId::ThreadCPUTime) - before).expect("time does not run backwards")
    });
    let used = used.await.expect("no panic");
    assert!(used < QUIET / 4, "{used:?} of processor time without a request");
}
