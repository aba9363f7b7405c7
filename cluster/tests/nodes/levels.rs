//! Format levels (G10): a cluster writes nothing above its level, which rises only when every member supports it.

use crate::harness::{Cluster, free_addrs, plain};
use futures_util::StreamExt;
use quorate_cluster::{
    AdminError, Operation, Peer, ProposeError,
    wire::{self, Frames, Hello, MAX_FRAME, PeerResponse, Request},
};
use quorate_raft::{ActorSet, Command, FormatLevel, Outcome, Timestamp, formats::Leveled};
use tokio::{io::AsyncWriteExt, net::TcpListener};
use tokio_util::codec::FramedRead;

/// Listens like a node of an older release, which closes the connection on a request above its level.
async fn older_node(addr: &str, supported: FormatLevel) {
    let listener = TcpListener::bind(addr).await.expect("a free port");
    tokio::spawn(async move {
        while let Ok((stream, _)) = listener.accept().await {
            tokio::spawn(async move {
                let (reader, mut writer) = stream.into_split();
                let mut requests = FramedRead::new(reader, Frames::<Request>::new(MAX_FRAME));
                while let Some(Ok((id, request))) = requests.next().await {
                    let response = match request {
                        request if request.level() > supported => return,
                        Request::Hello(hello) => {
                            PeerResponse::Welcome(Hello { from: hello.to, to: hello.from, ..hello })
                        }
                        Request::SupportedLevel => PeerResponse::SupportedLevel(supported.into()),
                        Request::Clock => PeerResponse::Clock(Timestamp(1)),
                        _ => PeerResponse::Unknown,
                    };
                    drop(writer.write_all(&wire::frame(id, &response).expect("fits")).await);
                }
            });
        }
    });
}

async fn assert_rejected(cluster: &Cluster, operation: Operation, reason: &str) {
    let result = cluster.node(1).admin(operation).await;
    assert!(matches!(&result, Err(AdminError::Rejected(why)) if why.contains(reason)), "{result:?}");
}

#[tokio::test]
async fn the_level_waits_for_every_member() {
    let mut cluster = Cluster::of(3).await;
    cluster.stop(3).await;
    assert_rejected(&cluster, Operation::Upgrade, "node 3 does not respond").await;
    assert_eq!(plain(cluster.node(1)).level(), FormatLevel::L1);

    cluster.restart(3).await;
    cluster.until(3, "ready", |health| health.ready).await;
    for _ in 0..2 {
        cluster.node(1).admin(Operation::Upgrade).await.expect("raised");
    }
    for id in cluster.ids() {
        cluster.node(id).read_barrier().await.expect("a quorum");
        assert_eq!(plain(cluster.node(id)).level(), FormatLevel::LATEST);
    }
}

#[tokio::test]
async fn an_older_member_keeps_the_level_down_and_cannot_join_after_it_rose() {
    for supported in [FormatLevel::L1, FormatLevel::L2, FormatLevel::L3] {
        let cluster = Cluster::of(1).await;
        let addr = free_addrs(1).remove(0);
        older_node(&addr, supported).await;
        let add = || Operation::Add { id: 2, peer: Peer { addr: addr.clone(), http: String::new() } };
        let reason = format!("node 2 runs an older build, which supports format level {supported} but");

        cluster.node(1).admin(add()).await.expect("added at level 1");
        assert_rejected(&cluster, Operation::Upgrade, &reason).await;
        assert_eq!(plain(cluster.node(1)).level(), FormatLevel::L1);

        cluster.node(1).admin(Operation::Remove { id: 2 }).await.expect("removed");
        cluster.node(1).admin(Operation::Upgrade).await.expect("raised");
        assert_rejected(&cluster, add(), &reason).await;
    }
}

#[tokio::test]
async fn a_command_above_the_level_is_not_proposed() {
    let cluster = Cluster::of(1).await;
    let node = cluster.node(1);
    for command in [Command::ComputeDigest, Command::RaiseLevel(FormatLevel::L3)] {
        let rejected = Err(ProposeError::NeedsLevel(FormatLevel::L3));
        assert_eq!(node.submit(node.new_proposal(command.clone())).await, rejected);
        assert_eq!(node.propose(command).await, rejected);
    }
    node.admin(Operation::Upgrade).await.expect("raised");
    assert_eq!(node.propose(Command::ComputeDigest).await, Ok(Outcome::Done));
}
