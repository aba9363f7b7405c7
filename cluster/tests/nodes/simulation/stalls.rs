//! Nodes that are alive, but do not apply the log (ADR 58).

use super::{
    FAR, SECOND, defaults,
    world::{IN_TIME, World},
    worlds,
};
use quorate_cluster::{AdminResponse, Operation, Reason};
use std::time::Duration;

fn loaded(round_trip: Duration) -> impl Iterator<Item = World> {
    worlds(3, defaults).map(move |mut world| {
        assert!(world.admin(1, Operation::Upgrade));
        world.network().round_trip = round_trip;
        world.load_all();
        world.run(SECOND * 2);
        world
    })
}

#[test]
fn a_leader_whose_actors_hang_transfers_leadership() {
    for mut world in loaded(Duration::ZERO).chain(loaded(FAR)) {
        let (leader, followers) = world.roles();
        world.set_hanging(leader, true);
        world.expect_service(&followers, IN_TIME);
        world.expect("the reason", IN_TIME, |world| world.health(leader).reason == Some(Reason::Behind));
        let status = world.call(followers[0], async |client| client.node.admin(Operation::ClusterStatus).await);
        let Ok(AdminResponse::ClusterStatus(status)) = status else { panic!("{status:?}") };
        assert_eq!(status.voters(), (3, 2), "{status:?}");
        world.heal();
        world.expect_service(&world.ids(), IN_TIME);
    }
}

#[test]
fn a_node_whose_actors_hang_does_not_become_the_leader() {
    for mut world in worlds(5, defaults) {
        world.load_all();
        let (leader, followers) = world.roles();
        world.set_hanging(followers[0], true);
        world.run(SECOND * 4);
        world.kill(leader);
        world.expect_service(&followers[1..], SECOND * 2);
    }
}

#[test]
fn an_entry_that_is_slow_on_all_nodes_causes_no_transfer() {
    for mut world in loaded(Duration::ZERO) {
        let (leader, _) = world.roles();
        let term = world.health(leader).term;
        world.ids().into_iter().for_each(|id| world.set_hanging(id, true));
        world.run(SECOND * 50);
        world.heal();
        world.expect_service(&world.ids(), IN_TIME);
        assert_eq!(world.health(leader).term, term);
    }
}

#[test]
#[should_panic(expected = "store stopped while applying the log")]
fn a_node_whose_actors_keep_hanging_stops() {
    for mut world in loaded(Duration::ZERO) {
        let (_, followers) = world.roles();
        world.set_hanging(followers[0], true);
        world.run(SECOND * 50);
    }
}
