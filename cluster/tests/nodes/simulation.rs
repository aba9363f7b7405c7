//! Whole nodes with default settings on a simulated network and simulated disks, in simulated time (ADR 45).
//!
//! ```sh
//! TEST_SEED=100 TEST_SEEDS=50 cargo test --workspace --test nodes simulation
//! ```
//! A seed determines the faults, the clients, the election timeouts and the choices of tokio's `select!`. The last needs
//! `--cfg tokio_unstable`, which `.cargo/config.toml` sets. `seeds` describes the variables.

#![cfg(test)]

pub mod actors;
mod clocks;
mod expiry;
mod failover;
mod forwarding;
mod history;
mod leases;
mod membership;
mod network;
mod random_faults;
#[path = "../../../raft/tests/replicated/simulation/rng.rs"]
mod rng;
#[path = "../../../raft/tests/replicated/simulation/seeds.rs"]
mod seeds;
mod stalls;
mod steps;
mod world;

use crate::harness::small_log;
use quorate_cluster::{Operation, Settings};
use quorate_raft::{
    Command, DocumentKey, Kind, Outcome, Precondition, RealmPath, Write,
    documents::{Change, WriteDocuments},
};
use seeds::seeds;
use std::time::Duration;
use world::{IN_TIME, World, peer};

/// The limits up to which the default settings must work.
const FAR: Duration = Duration::from_millis(150);
const SLOW_FLUSH: Duration = Duration::from_millis(300);
const NARROW: usize = 10_000_000 / 8;

const SECOND: Duration = Duration::from_secs(1);

fn worlds(nodes: u64, adjust: fn(&mut Settings)) -> impl Iterator<Item = World> {
    seeds(1, 5).map(move |seed| World::start(seed, nodes, adjust))
}

/// Like [`worlds`], before any node has started.
fn empty_worlds(nodes: u64, adjust: fn(&mut Settings)) -> impl Iterator<Item = World> {
    seeds(1, 5).map(move |seed| World::empty(seed, nodes, adjust))
}

fn defaults(_: &mut Settings) {}

fn write_document(world: &mut World, at: u64, id: &str, bytes: usize) {
    let key = DocumentKey::new(&RealmPath::root(), Kind::Settings, id);
    let change = Change::Put { body: vec![b' '; bytes].into(), references: Vec::new(), new_generation: false };
    let command = Command::WriteDocuments(WriteDocuments(vec![Write { key, when: Precondition::Any, change }]));
    let outcome = world.call(at, async |client| client.node.propose(command).await);
    assert!(matches!(outcome, Ok(Outcome::Written(_))), "{outcome:?}");
}

#[test]
fn an_idle_cluster_between_regions_keeps_its_leader_and_serves() {
    for mut world in worlds(3, defaults).chain(worlds(5, defaults)) {
        let term = world.health(1).term;
        world.network().round_trip = FAR;
        world.run(SECOND * 8);
        world.expect_service(&world.ids(), SECOND);
        assert_eq!(world.health(1).term, term);
        assert_eq!(world.call(1, async |client| client.node.round_trips()[&2]), FAR);
    }
}

#[test]
fn a_distant_follower_becomes_ready_again_without_writes() {
    for mut world in worlds(3, defaults) {
        world.network().round_trip = FAR;
        let (leader, followers) = world.roles();
        let term = world.health(leader).term;
        world.cut(&followers[..1], &world.ids());
        world.run(SECOND * 5);
        world.heal();
        world.expect_ready(&followers);
        world.kill(followers[0]);
        world.boot(followers[0]);
        world.expect_ready(&followers);
        assert_eq!(world.health(leader).term, term);
    }
}

#[test]
fn a_connection_opens_although_its_handshakes_take_longer_than_a_request_may() {
    let hasty = |settings: &mut Settings| {
        let timing = &mut settings.timing;
        [timing.heartbeat, timing.election_min, timing.election_max] = [30, 90, 110].map(Duration::from_millis);
    };
    for mut world in worlds(3, hasty) {
        world.network().round_trip = FAR;
        world.run(SECOND * 15);
        let (_, followers) = world.roles();
        world.kill(followers[0]);
        world.boot(followers[0]);
        world.expect_service(&followers, IN_TIME);
    }
}

#[test]
fn a_leader_without_a_quorum_does_not_block_its_successor() {
    for round_trip in [Duration::ZERO, FAR] {
        for mut world in worlds(5, defaults) {
            world.network().round_trip = round_trip;
            world.load_all();
            world.run(SECOND * 7);
            let (leader, followers) = world.roles();
            world.kill(followers[0]);
            world.cut(&[leader], &followers[2..]);
            world.expect_service(&followers[1..], IN_TIME);
        }
    }
}

#[test]
fn failover_on_a_lan_is_fast() {
    for mut world in worlds(3, defaults) {
        let (leader, followers) = world.roles();
        world.kill(leader);
        world.expect_service(&followers, Duration::from_millis(300));
        world.boot(leader);
        world.expect_ready(&[leader]);
        let (leader, followers) = world.roles();
        world.pause(leader);
        world.expect_service(&followers, Duration::from_millis(1500));
    }
}

#[test]
fn slow_disks_and_distance_together_cause_no_failure_and_allow_an_election() {
    for mut world in worlds(3, defaults).chain(worlds(5, defaults)) {
        let (leader, followers) = world.roles();
        let term = world.health(leader).term;
        world.network().round_trip = FAR;
        world.set_flush(SLOW_FLUSH);
        world.load_all();
        world.run(SECOND * 3);
        for _ in 0..100 {
            world.run(SECOND / 10);
            world.ids().into_iter().for_each(|id| assert_eq!(world.health(id).reason, None, "node {id}"));
        }
        assert_eq!((world.history.lock().unwrap().failures, world.health(leader).term), (0, term));
        world.kill(leader);
        world.expect_service(&followers, IN_TIME);
    }
}

#[test]
fn large_entries_cross_a_narrow_link_once() {
    for mut world in worlds(3, defaults) {
        let (leader, followers) = world.roles();
        world.kill(followers[0]);
        world.network().bytes_per_second = Some(NARROW);
        write_document(&mut world, followers[1], "large", 1_500_000);
        // Now the transfer takes longer than any timeout.
        world.network().bytes_per_second = Some(NARROW / 5);
        world.boot(followers[0]);
        world.expect_service(&followers, SECOND * 9);
        for follower in followers {
            let carried = world.network().carried[&(leader, follower)];
            assert!(carried < 1_600_000, "{carried} bytes to node {follower}");
        }
    }
}

#[test]
fn a_follower_that_hears_the_leader_but_cannot_call_it_is_not_ready() {
    for mut world in worlds(3, defaults) {
        let (leader, followers) = world.roles();
        world.network().cannot_connect.insert(followers[0]);
        assert!(world.admin(leader, Operation::TransferLeader { to: Some(followers[1]) }));
        world.run(IN_TIME);
        let health = world.health(followers[0]);
        assert_eq!((health.ready, health.leader), (false, Some(followers[1])));
        world.heal();
        world.expect_ready(&followers);
    }
}

#[test]
fn a_node_that_is_killed_during_its_first_snapshot_catches_up() {
    for mut world in worlds(1, small_log) {
        (0..300).for_each(|number| write_document(&mut world, 1, &number.to_string(), 1000));
        world.expect("the log is purged", IN_TIME, |world| world.health(1).purged > 0);
        world.network().bytes_per_second = Some(NARROW / 10);
        world.boot(2);
        assert!(world.admin(1, Operation::Add { id: 2, peer: peer(2) }));
        world.expect("a transfer", IN_TIME, |world| world.network().carried.get(&(1, 2)) > Some(&100_000));
        assert_eq!(world.health(2).members, []);
        world.kill(2);
        world.boot(2);
        world.expect_ready(&[2]);
    }
}

#[test]
fn a_restart_while_another_host_is_gone_ends_the_outage_at_once() {
    for mut world in worlds(3, defaults) {
        let (leader, followers) = world.roles();
        world.cut(&followers[..1], &world.ids());
        world.kill(followers[1]);
        world.expect("the leader steps down", IN_TIME, |world| world.health(leader).leader.is_none());
        world.boot(followers[1]);
        world.expect_service(&[leader, followers[1]], IN_TIME);
    }
}

#[test]
fn leadership_returns_to_the_preferred_node_without_a_failed_request() {
    for mut world in worlds(3, |settings| settings.preferred_leaders = [3].into()) {
        world.network().round_trip = FAR;
        world.load(1);
        let leads = |world: &World| world.health(1).leader == Some(3) && world.health(3).ready;
        world.expect("node 3 leads", SECOND * 15, leads);
        world.kill(3);
        world.expect_service(&[1, 2], IN_TIME);
        world.boot(3);
        world.expect("node 3 leads again", SECOND * 18, leads);
        assert_eq!(world.history.lock().unwrap().failures, 0);
    }
}
