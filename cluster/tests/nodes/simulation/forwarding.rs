//! Reads and proposals that are forwarded to the leader over connections that fail.

use super::{
    defaults, empty_worlds,
    network::Sockets,
    world::{OTHER_HOST, World, peer},
    worlds,
};
use crate::harness::{TIMEOUT, revoke};
use futures_util::StreamExt;
use quorate_cluster::{
    Operation, Settings,
    tls::{Reader, SimulatedNetwork, Writer},
    wire::{self, Frames, MAX_FRAME, Request},
};
use quorate_raft::Outcome;
use std::sync::{Arc, Mutex, Weak};
use tokio::io::{AsyncWriteExt, copy};
use tokio_util::{codec::FramedRead, sync::CancellationToken};

/// Goal: a follower's proposals and reads go to the next leader (G1).
#[test]
fn forwarding_follows_the_leader() {
    for mut world in worlds(3, defaults) {
        let (leader, followers) = world.roles();
        world.must_issue(followers[0], 1);

        world.kill(leader);
        world.must_issue(followers[0], 2);

        world.assert_everywhere(1, true);
        world.assert_everywhere(2, true);
    }
}

/// Connections that have carried proposals. One that is cancelled stays open, but passes nothing on.
type Carriers = Arc<Mutex<Vec<Weak<CancellationToken>>>>;

/// Passes one connection on to a node, like a firewall.
async fn relay(
    (requests, mut back): (Reader, Writer),
    sockets: Arc<Sockets>,
    to: u64,
    carriers: Carriers,
) -> std::io::Result<()> {
    let (mut responses, mut on) = sockets.connect(&to.to_string()).await?;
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

fn relay_host(id: u64) -> u64 {
    OTHER_HOST + id
}

fn behind_relays(settings: &mut Settings) {
    settings.me = peer(relay_host(settings.node_id));
    settings.bootstrap = Some((1..=3).map(|id| (id, peer(relay_host(id)).addr)).collect());
}

/// Starts three nodes and their relays, and lets a follower propose. Returns that follower, too.
fn start_with_relays(world: &mut World) -> (Carriers, u64) {
    let carriers = Carriers::default();

    for id in 1..=3 {
        let sockets = world.sockets(relay_host(id));
        let carriers = carriers.clone();

        world.boot(id);
        world.spawn(id, |_| async move {
            loop {
                let connection = sockets.accept().await;
                tokio::spawn(relay(connection, sockets.clone(), id, carriers.clone()));
            }
        });
    }
    world.expect_ready(&world.ids());

    let (_, followers) = world.roles();
    world.must_issue(followers[0], 1);

    (carriers, followers[0])
}

fn open(carriers: &Carriers) -> Vec<Arc<CancellationToken>> {
    carriers.lock().expect("whole").iter().filter_map(Weak::upgrade).collect()
}

/// Goal: a connection that has died without a sign costs a proposal one attempt, not its response.
#[test]
fn a_proposal_is_retried_when_its_connection_stalls() {
    for mut world in empty_worlds(3, behind_relays) {
        let (carriers, follower) = start_with_relays(&mut world);

        assert_eq!(open(&carriers).iter().map(|connection| connection.cancel()).count(), 1);
        assert_eq!(world.propose(follower, revoke(1)), Ok(Outcome::Done));
    }
}

/// Goal: no idle connection to a former leader waits for the day on which it leads again.
#[test]
fn connections_to_a_former_leader_are_closed() {
    for mut world in empty_worlds(3, behind_relays) {
        let (carriers, follower) = start_with_relays(&mut world);
        assert_eq!(open(&carriers).len(), 1);

        assert!(world.admin(follower, Operation::TransferLeader { to: Some(follower) }));
        world.expect("the connection is closed", TIMEOUT, |_| open(&carriers).is_empty());
    }
}
