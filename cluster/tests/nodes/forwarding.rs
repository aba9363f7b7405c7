//! Reads and proposals that are forwarded to the leader, from several threads and over connections that fail.

use crate::harness::{Cluster, TIMEOUT, active, free_addrs, must_issue, plaintext, revoke};
use futures_util::{StreamExt, future::join_all};
use quorate_cluster::{
    Node, Operation,
    wire::{self, Frames, MAX_FRAME, Request},
};
use quorate_raft::{Outcome, state::PlainActors};
use std::{
    sync::{Arc, Mutex, Weak, mpsc},
    thread,
    time::Duration,
};
use tokio::{
    io::{AsyncWriteExt, copy},
    net::{TcpListener, TcpStream},
    runtime::{Builder, Runtime},
    sync::oneshot,
    task::spawn_blocking,
    time::{sleep, timeout},
};
use tokio_util::{codec::FramedRead, sync::CancellationToken};

fn runtime() -> Runtime {
    Builder::new_current_thread().enable_all().build().expect("a runtime")
}

/// Issues token `n` on one node and revokes it on the next; the third must see both at once.
async fn issue_and_revoke([issuer, revoker, reader]: &[Node<PlainActors>; 3], n: u64) {
    must_issue(issuer, n).await;
    reader.read_barrier().await.expect("a quorum");
    assert!(active(reader, n), "token {n} was issued");
    assert_eq!(revoker.propose(revoke(n)).await, Ok(Outcome::Done));
    reader.read_barrier().await.expect("a quorum");
    assert!(!active(reader, n), "token {n} was revoked");
}

fn nodes(cluster: &Cluster) -> [Node<PlainActors>; 3] {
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

/// Goal: a follower's proposals and reads go to the next leader (G1).
#[tokio::test]
async fn forwarding_follows_the_leader() {
    let mut cluster = Cluster::of(3).await;
    let (leader, follower) = (cluster.leader().await, cluster.follower().await);
    must_issue(cluster.node(follower), 1).await;
    cluster.kill(leader);
    must_issue(cluster.node(follower), 2).await;
    cluster.assert_everywhere(1, true).await;
    cluster.assert_everywhere(2, true).await;
}

/// Connections that have carried proposals. One that is cancelled stays open, but passes nothing on.
type Carriers = Arc<Mutex<Vec<Weak<CancellationToken>>>>;

/// Passes one connection on to a node, like a firewall.
async fn relay(from: TcpStream, to: String, carriers: Carriers) -> std::io::Result<()> {
    let ((requests, mut back), (mut responses, mut on)) =
        (from.into_split(), TcpStream::connect(to).await?.into_split());
    let forgotten = Arc::new(CancellationToken::new());
    let forward = async {
        let mut requests = FramedRead::new(requests, Frames::<Request>::new(MAX_FRAME));
        while let Some(Ok((id, request))) = requests.next().await {
            if matches!(request, Request::Propose(_)) {
                carriers.lock().expect("whole").push(Arc::downgrade(&forgotten));
            }
            if !forgotten.is_cancelled() {
                on.write_all(&wire::frame(id, &request).expect("a frame")).await?;
            }
        }
        Ok(())
    };
    tokio::select! {
        ended = forward => ended,
        ended = copy(&mut responses, &mut back) => ended.map(drop),
    }
}

/// Starts three nodes that reach each other through relays, and lets a follower propose. Returns that follower, too.
async fn behind_relays() -> (Cluster, Carriers, u64) {
    let (mut cluster, carriers) = (Cluster::empty(3, plaintext, |_| {}), Carriers::default());
    for (id, inner) in (1..).zip(free_addrs(3)) {
        let mut settings = cluster.settings(id);
        let outer = TcpListener::bind(settings.listen).await.expect("the address is free");
        settings.listen = inner.parse().expect("an address");
        cluster.start_with(settings).await.expect("starts");
        let carriers = carriers.clone();
        tokio::spawn(async move {
            while let Ok((stream, _)) = outer.accept().await {
                tokio::spawn(relay(stream, inner.clone(), carriers.clone()));
            }
        });
    }
    for id in cluster.ids() {
        cluster.until(id, "ready", |health| health.ready).await;
    }
    let follower = cluster.follower().await;
    must_issue(cluster.node(follower), 1).await;
    (cluster, carriers, follower)
}

fn open(carriers: &Carriers) -> Vec<Arc<CancellationToken>> {
    carriers.lock().expect("whole").iter().filter_map(Weak::upgrade).collect()
}

/// Goal: a connection that has died without a sign costs a proposal one attempt, not its response.
#[tokio::test]
async fn a_proposal_is_retried_when_its_connection_stalls() {
    let (cluster, carriers, follower) = behind_relays().await;
    assert_eq!(open(&carriers).iter().map(|connection| connection.cancel()).count(), 1);
    assert_eq!(cluster.node(follower).propose(revoke(1)).await, Ok(Outcome::Done));
}

/// Goal: no idle connection to a former leader waits for the day on which it leads again.
#[tokio::test]
async fn connections_to_a_former_leader_are_closed() {
    let (cluster, carriers, follower) = behind_relays().await;
    assert_eq!(open(&carriers).len(), 1);
    cluster.node(follower).admin(Operation::TransferLeader { to: Some(follower) }).await.expect("handed over");
    let closed = async {
        while !open(&carriers).is_empty() {
            sleep(Duration::from_millis(10)).await;
        }
    };
    timeout(TIMEOUT, closed).await.expect("closed");
}
