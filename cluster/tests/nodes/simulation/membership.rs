//! Membership changes.

use super::{
    SECOND, defaults, empty_worlds,
    world::{OTHER_HOST, World, peer},
    worlds,
};
use crate::harness::{fill, small_log};
use futures_util::FutureExt;
use quorate_cluster::{AdminError, ClusterId, Health, Member, Node, Operation, Role, Settings, Timing, admin::Client};
use std::time::Duration;

/// Runs `work` with an operator's connection to node `id`.
fn as_operator<F>(world: &mut World, id: u64, work: impl FnOnce(Client) -> F + Send + 'static) -> F::Output
where
    F: Future<Output: Send + 'static> + Send + 'static,
{
    let sockets = world.sockets(OTHER_HOST);

    world.on(id, |_| async move {
        let operator = Client::connect_simulated(&peer(id).addr, sockets).await.expect("connects");
        work(operator).await
    })
}

fn is_rejected<T>(result: &Result<T, AdminError>) -> bool {
    matches!(result, Err(AdminError::Rejected(_)))
}

fn role(health: &Health, id: u64) -> Option<Role> {
    health.members.iter().find(|member| member.id == id).map(|member| member.role)
}

/// Node 4 knows its HTTP address, but not its peer address. The log is small, so it needs a snapshot.
fn with_newcomer(settings: &mut Settings) {
    small_log(settings);
    settings.me.http = format!("http://node-{}", settings.node_id);

    if settings.node_id == 4 {
        settings.me.addr.clear();
    }
}

/// Goal: an operator adds and removes nodes, through any node, without losing data.
#[test]
fn a_node_is_added_promoted_and_removed() {
    for mut world in worlds(3, with_newcomer) {
        world.must_issue(1, 1);
        world.on(1, |node| async move { fill(&node, 100, 700).await });
        world.until(1, "purged", |health| health.purged > 0);

        let (_, followers) = world.roles();
        world.boot(4);
        assert!(!world.health(4).ready, "it belongs to no cluster yet");

        as_operator(&mut world, followers[0], |operator| async move {
            assert_eq!(operator.add(4, peer(4)).await, Ok(()));
            assert!(is_rejected(&operator.add(4, peer(4)).await), "twice");
            assert!(is_rejected(&operator.add(5, peer(4)).await), "one address, two ids");
        });
        world.expect_ready(&[4]);
        world.assert_everywhere(1, true);
        assert_eq!(world.inspect(4, Node::cluster), world.inspect(1, Node::cluster));

        let is_announced = |member: &Member| member.id == 4 && member.peer.http == "http://node-4";
        let health = world.until(4, "known by its HTTP address", |health| health.members.iter().any(is_announced));
        assert_eq!(health.members[3].peer.addr, peer(4).addr, "the node keeps the name under which it was added");

        let promoted = as_operator(&mut world, followers[0], |operator| async move { operator.promote(4).await });
        assert_eq!(promoted, Ok(()));

        let leader = world.leader();
        world.until(leader, "aware of a voter", |health| role(health, 4) == Some(Role::Voter));
        world.must_issue(4, 2);
        world.assert_everywhere(2, true);

        let gone = followers[1];
        assert_eq!(world.try_admin(leader, Operation::Remove { id: gone }), Ok(()));
        world.stop(gone);

        let health = world.until(leader, "aware of the removal", |health| role(health, gone).is_none());
        assert_eq!(health.members.len(), 3);
        world.must_issue(4, 3);
        world.assert_everywhere(3, true);
    }
}

/// Goal: a leader can be removed; another one leads.
#[test]
fn a_leader_is_removed() {
    for mut world in worlds(3, defaults) {
        let (leader, followers) = world.roles();

        assert_eq!(world.try_admin(followers[0], Operation::Remove { id: leader }), Ok(()));
        world.until(followers[0], "led by another", |health| health.leader.is_some_and(|now| now != leader));
        world.stop(leader);

        world.must_issue(followers[0], 1);
        world.assert_everywhere(1, true);
    }
}

/// Goal: leadership is transferred to the requested node, and impossible operations change nothing.
#[test]
fn leadership_is_transferred() {
    for mut world in worlds(3, defaults) {
        let (_, followers) = world.roles();
        let successor = followers[0];
        let transfer = |world: &mut World, to: Option<u64>| {
            as_operator(world, successor, move |operator| async move { operator.transfer_leader(to).await })
        };

        assert_eq!(transfer(&mut world, Some(successor)), Ok(()));
        assert_eq!(world.leader(), successor);

        assert_eq!(transfer(&mut world, None), Ok(()));
        assert_ne!(world.leader(), successor);

        let status = as_operator(&mut world, successor, |operator| async move {
            for impossible in [
                Operation::Add { id: 0, peer: peer(1) },
                Operation::Promote { id: 9 },
                Operation::Remove { id: 9 },
                Operation::TransferLeader { to: Some(9) },
            ] {
                let response = operator.ask(impossible.clone()).await;
                assert!(is_rejected(&response), "{impossible:?}: {response:?}");
            }

            operator.status().await.expect("responds")
        });

        assert_eq!(status.health.id, successor);
        assert_eq!(status.cluster, world.inspect(1, Node::cluster));
        world.must_issue(1, 1);
    }
}

/// Goal: simultaneous operations are processed one after the other.
#[test]
fn changes_wait_for_each_other() {
    for mut world in worlds(1, defaults) {
        let additions = [2, 3, 4, 5].map(|id| {
            world.spawn(1, |client| async move { client.node.admin(Operation::Add { id, peer: peer(id) }).await })
        });

        for addition in additions {
            assert_eq!(world.join(addition).map(drop), Ok(()));
        }
        assert_eq!(world.inspect(1, Node::members).len(), 5);
    }
}

/// Goal: a node that announces its addresses while it is being removed does not become a member again.
#[test]
fn an_announcement_does_not_undo_a_removal() {
    for mut world in worlds(1, defaults) {
        assert!(world.admin(1, Operation::Add { id: 2, peer: peer(2) }));
        world.until(1, "one of two", |health| health.members.len() == 2);

        let (removed, announced) = world.on(1, |leader| async move {
            let removal = leader.admin(Operation::Remove { id: 2 });
            let announcement = leader.admin(Operation::Announce { id: 2, peer: peer(2) });
            tokio::join!(biased; removal, announcement)
        });

        assert_eq!(removed.map(drop), Ok(()));
        assert!(is_rejected(&announced), "{announced:?}");
        world.until(1, "alone", |health| health.members.len() == 1);
    }
}

/// Goal: of two nodes that are added with the same address at the same time, one is rejected.
#[test]
fn two_nodes_do_not_get_one_address() {
    for mut world in worlds(1, defaults) {
        let (first, second) = world.on(1, |leader| async move {
            let add = |id| leader.admin(Operation::Add { id, peer: peer(2) });
            tokio::join!(add(2), add(3))
        });

        assert!(
            first.is_ok() && is_rejected(&second) || second.is_ok() && is_rejected(&first),
            "{first:?}, {second:?}"
        );
    }
}

/// Goal: the last voter cannot be removed.
#[test]
fn the_last_voter_cannot_be_removed() {
    for mut world in worlds(1, defaults) {
        let removed = world.try_admin(1, Operation::Remove { id: 1 });
        assert!(is_rejected(&removed), "{removed:?}");
    }
}

/// Goal: nodes can start in any order. A cluster forms when all of its first members run, because nodes that lost their
/// data look the same as new ones.
#[test]
fn a_cluster_forms_when_all_its_members_are_there() {
    for mut world in empty_worlds(3, defaults) {
        world.boot(3);
        world.run(Duration::from_millis(300));
        world.boot(2);
        world.run(SECOND);
        assert_eq!((world.health(2).last_log, world.health(3).last_log), (0, 0));

        world.boot(1);
        world.expect_ready(&[2]);
        world.must_issue(3, 1);

        world.expect_ready(&[1]);
        world.assert_everywhere(1, true);
    }
}

/// Goal: every node derives the same cluster from the same list, and a different one from a different list.
#[test]
fn a_cluster_id_depends_on_the_whole_list() {
    let of = |list: &[(u64, &'static str)]| ClusterId::of(list.iter().copied());
    assert_eq!(of(&[(1, "a:1"), (2, "b:2")]), of(&[(1, "a:1"), (2, "b:2")]));
    assert_ne!(of(&[(1, "a:1"), (2, "b:2")]), of(&[(1, "a:1"), (3, "b:2")]));
    assert_ne!(of(&[(1, "a:1"), (2, "b:2")]), of(&[(1, "a:1"), (2, "b:3")]));
    assert_eq!(of(&[(1, "a:1")]).to_string().len(), 32);
}

/// Goal: a node that returns at another address is found there.
#[test]
fn a_node_moves() {
    for mut world in worlds(3, defaults) {
        let (_, followers) = world.roles();
        let mover = followers[0];
        world.must_issue(mover, 1);
        world.stop(mover);

        let new_host = 4;
        let disks = world.image(mover);
        world.restore_image(new_host, disks);
        world.boot_as(new_host, mover);

        let is_there = |member: &Member| member.id == mover && member.peer == peer(new_host);
        world.until(new_host, "found", |health| health.ready && health.members.iter().any(is_there));
        world.must_issue(new_host, 2);

        world.assert_everywhere(1, true);
        world.assert_everywhere(2, true);
    }
}

/// Goal: leadership is not transferred to a node that is down.
#[test]
fn the_dead_inherit_nothing() {
    for mut world in worlds(3, defaults) {
        let (leader, followers) = world.roles();
        world.kill(followers[0]);
        world.run(Timing::default().election_max * 3); // no recent contact

        let transferred = world.try_admin(leader, Operation::TransferLeader { to: Some(followers[0]) });
        assert!(is_rejected(&transferred), "{transferred:?}");
        world.must_issue(leader, 1);

        assert_eq!(world.try_admin(leader, Operation::TransferLeader { to: None }), Ok(()));
        assert_eq!(world.leader(), followers[1]);
        world.must_issue(followers[1], 2);
    }
}

/// Goal: a single voter skips the read barrier only while it has no learner, which could apply an entry first (G2).
#[test]
fn a_single_voter_with_a_learner_does_not_skip_the_read_barrier() {
    for mut world in worlds(1, defaults) {
        let first_poll = |node: Node| async move { node.read_barrier().now_or_never() };
        world.must_issue(1, 1);
        assert_eq!(world.on(1, first_poll), Some(Ok(())));

        world.boot(2);
        assert!(world.admin(1, Operation::Add { id: 2, peer: peer(2) }));
        world.expect_ready(&[2]);
        assert_eq!(world.on(1, first_poll), None);

        world.stop(2);
        assert_eq!(world.read_barrier(1), Ok(()), "the learner need not respond");
    }
}
