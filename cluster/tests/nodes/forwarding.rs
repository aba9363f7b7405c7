//! Reads and proposals that are forwarded to the leader from several threads. See also `simulation::forwarding`.

use crate::harness::{Cluster, active, must_issue, revoke};
use futures_util::future::join_all;
use quorate_cluster::Node;
use quorate_raft::Outcome;
use std::{sync::mpsc, thread};
use tokio::{
    runtime::{Builder, Runtime},
    sync::oneshot,
    task::spawn_blocking,
};

fn runtime() -> Runtime {
    Builder::new_current_thread().enable_all().build().expect("a runtime")
}

/// Issues token `n` on one node and revokes it on the next; the third must see both at once.
async fn issue_and_revoke([issuer, revoker, reader]: &[Node; 3], n: u64) {
    must_issue(issuer, n).await;
    reader.read_barrier().await.expect("a quorum");
    assert!(active(reader, n), "token {n} was issued");
    assert_eq!(revoker.propose(revoke(n)).await, Ok(Outcome::Done));
    reader.read_barrier().await.expect("a quorum");
    assert!(!active(reader, n), "token {n} was revoked");
}

fn nodes(cluster: &Cluster) -> [Node; 3] {
    [1, 2, 3].map(|id| cluster.node(id).clone())
}

/// Goal: G2 and G3 hold for callers on many threads.
#[tokio::test]
async fn many_threads_read_what_was_written_on_other_nodes() {
    let cluster = Cluster::of(3).await;
    let threads = (0..7).map(|thread| {
        let mut nodes = nodes(&cluster);
        let work = async move {
            for n in 0..30 {
                nodes.rotate_left(1);
                issue_and_revoke(&nodes, thread * 100 + n).await;
            }
        };
        spawn_blocking(|| runtime().block_on(work))
    });
    join_all(threads).await.into_iter().for_each(|ended| ended.expect("no panic"));
}

/// Goal: other callers do not depend on a stalled thread, and a thread does not depend on its first runtime.
#[tokio::test]
async fn stalled_worker_does_not_block_other_workers() {
    let cluster = Cluster::of(3).await;
    let ((began, has_begun), (go_on, may_go_on)) = (oneshot::channel(), mpsc::channel::<()>());
    let own = nodes(&cluster);
    let thread = thread::spawn(move || {
        let first = runtime();
        first.block_on(async {
            issue_and_revoke(&own, 1).await;
        });
        let _ = (began.send(()), may_go_on.recv());
        drop(first);
        runtime().block_on(issue_and_revoke(&own, 3));
    });
    has_begun.await.expect("no panic");
    issue_and_revoke(&nodes(&cluster), 2).await;
    drop(go_on);
    spawn_blocking(|| thread.join()).await.expect("joined").expect("no panic");
}
