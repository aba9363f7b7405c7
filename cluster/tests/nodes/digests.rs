//! Comparison of the replicas' state (G9).

use crate::harness::{Cluster, TIMEOUT, must_issue, plain, plaintext, revoke, small_log};
use quorate_cluster::{Agreement, Operation, Settings};
use quorate_raft::{Committed, DurationMs, LogPosition, ProposalId};
use std::time::Duration;
use tokio::time::{Instant, sleep};

fn compare_often(settings: &mut Settings) {
    small_log(settings);
    settings.digest_interval = Some(Duration::from_millis(500));
}

/// Waits until the comparisons on a node meet `condition`, and issues tokens meanwhile.
async fn until(cluster: &Cluster, id: u64, next_token: &mut u64, condition: impl Fn(&Agreement) -> bool) {
    let deadline = Instant::now() + TIMEOUT;
    while !condition(&cluster.node(id).agreement()) {
        assert!(Instant::now() < deadline, "node {id}: {:?}", cluster.node(id).agreement());
        must_issue(cluster.node(id), *next_token).await;
        *next_token += 1;
        sleep(Duration::from_millis(5)).await;
    }
}

#[tokio::test]
async fn replicas_agree_under_load_and_a_lost_token_is_noticed() {
    let mut cluster = Cluster::with(3, plaintext, compare_often).await;
    cluster.node(1).admin(Operation::Upgrade).await.expect("raised");
    let mut next_token = 0;
    for restarted in [false, true] {
        if restarted {
            cluster.stop(2).await;
            cluster.restart(2).await;
        }
        for id in cluster.ids() {
            let before = cluster.node(id).agreement().comparisons;
            until(&cluster, id, &mut next_token, |agreement| agreement.comparisons >= before + 4).await;
            assert!(cluster.node(id).agreement().differing.is_empty(), "node {id}");
        }
    }

    // Node 3 alone revokes a token.
    let at = cluster.node(3).log_time();
    let stray = Committed {
        log_position: LogPosition(1),
        at,
        id: ProposalId(1),
        deadline: at + DurationMs(1),
        command: revoke(0),
    };
    plain(cluster.node(3)).0.lock().expect("not poisoned").apply(vec![stray]);
    for (id, expected) in [(1, &[3][..]), (2, &[3]), (3, &[1, 2])] {
        until(&cluster, id, &mut next_token, |agreement| agreement.differing == expected).await;
    }
}
