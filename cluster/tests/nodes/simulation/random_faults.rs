//! Random schedules of faults. Every read is checked for linearizability, and each round ends with a liveness check.

use super::{
    FAR, SECOND, seeds,
    world::{IN_TIME, World, peer},
};
use crate::harness::small_log;
use quorate_cluster::{Operation, Role};
use std::time::Duration;

/// Applies a fault to a random node, which is often the leader.
pub fn inject(world: &mut World) {
    let ids = world.ids();
    let [any, other] = [(); 2].map(|()| *world.rng.pick(&ids).unwrap());
    let victim = world.health(any).leader.filter(|id| ids.contains(id) && world.rng.per_mille(600)).unwrap_or(any);
    let fault = world.rng.within(0..8);
    println!("{:?}: fault {fault} at node {victim}, with node {other}", world.now);
    match fault {
        0 => world.cut(&[victim], &ids),
        1 => world.cut(&[victim], &[other]),
        2 => world.network().lost.extend(ids.iter().map(|id| (*id, victim))),
        3 => world.network().lost.extend(ids.iter().map(|id| (victim, *id))),
        4 => world.pause(victim),
        5 => drop(world.spawn(victim, async |client| client.node.admin(Operation::TransferLeader { to: None }).await)),
        6 => world.set_hanging(victim, true),
        _ => {
            world.kill(victim);
            wait(world);
            world.boot(victim);
        }
    }
}

pub fn wait(world: &mut World) {
    let time = world.rng.millis(0..2500);
    world.run(time);
}

pub fn start(seed: u64, nodes: u64) -> World {
    let mut world = World::start(seed, nodes, small_log);
    world.network().round_trip = *world.rng.pick(&[Duration::ZERO, FAR / 5, FAR]).unwrap();
    let flush = world.rng.millis(1..30);
    world.set_flush(flush);
    world.load_all();
    world.run(SECOND);
    world
}

pub fn assert_was_used(world: &World) {
    let history = world.history.lock().unwrap();
    assert!(
        history.reads > 20 && history.revocations > 0,
        "{} reads, {} revocations",
        history.reads,
        history.revocations
    );
}

#[test]
fn overlapping_faults_give_no_wrong_result_and_end_with_their_cause() {
    for seed in seeds(2, 20) {
        let mut world = start(seed, 3 + seed % 2 * 2);
        for _ in 0..5 {
            for _ in 0..world.rng.within(1..4) {
                inject(&mut world);
                wait(&mut world);
            }
            world.heal();
            world.expect_service(&world.ids(), IN_TIME);
        }
        assert_was_used(&world);
    }
}

/// Links outside of a random quorum fail at random. A leader may stay with another quorum, so the check is that some
/// quorum is ready, and that every ready node serves.
#[test]
fn a_connected_quorum_serves_and_ready_nodes_can_serve() {
    for seed in seeds(3, 20) {
        let mut world = start(seed, 3 + seed % 3);
        let ids = world.ids();
        for _ in 0..3 {
            let mut quorum = ids.clone();
            while quorum.len() > ids.len() / 2 + 1 {
                quorum.remove(world.rng.within(0..quorum.len() as u64) as usize);
            }
            for link in ids.iter().flat_map(|a| ids.iter().map(move |b| (*a, *b))) {
                if !(quorum.contains(&link.0) && quorum.contains(&link.1)) && world.rng.per_mille(450) {
                    world.network().lost.insert(link);
                }
            }
            println!("{:?}: lost {:?}", world.now, world.network().lost);
            world.run(IN_TIME);
            let ready: Vec<u64> = ids.iter().copied().filter(|id| world.health(*id).ready).collect();
            world.expect("a ready quorum", Duration::ZERO, |_| ready.len() >= quorum.len());
            world.expect_service(&ready, SECOND * 2);
            world.heal();
            world.expect_service(&ids, IN_TIME);
        }
        assert_was_used(&world);
    }
}

#[test]
fn membership_changes_complete_despite_faults() {
    for seed in seeds(2, 20) {
        let mut world = start(seed, 3);
        if seed % 2 == 1 {
            world.check_at_all();
        }
        world.boot(4);
        for (id, role, operation) in [
            (4, Some(Role::Learner), Operation::Add { id: 4, peer: peer(4) }),
            (4, Some(Role::Voter), Operation::Promote { id: 4 }),
            (1, None, Operation::Remove { id: 1 }),
        ] {
            let first_attempt = operation.clone();
            world.spawn(2, async |client| client.node.admin(first_attempt).await);
            let delay = world.rng.millis(0..400);
            world.run(delay);
            inject(&mut world);
            wait(&mut world);
            world.heal();
            world.expect_service(&[2, 3], IN_TIME);
            for _ in 0..2 {
                world.admin(2, operation.clone()); // rejected if an earlier attempt has succeeded
                world.run(SECOND * 2);
            }
            assert_eq!(world.health(2).members.iter().find(|member| member.id == id).map(|member| member.role), role);
        }
        world.expect_service(&[2, 3, 4], IN_TIME);
        assert_was_used(&world);
    }
}

#[cfg(tokio_unstable)]
#[test]
fn one_seed_is_one_history() {
    let history_of = |seed| {
        let mut world = start(seed, 3);
        world.check_at_all();

        let (leader, _) = world.roles();
        world.kill(leader);
        world.boot(leader);

        for _ in 0..3 {
            inject(&mut world);
            wait(&mut world);
        }
        world.heal();
        world.expect_service(&world.ids(), IN_TIME);

        let nodes: Vec<_> = world.ids().into_iter().map(|id| world.health(id)).collect();
        format!("{nodes:?}\n{:?}\n{:?}", world.network().carried, world.history.lock().unwrap())
    };

    for seed in seeds(1, 5) {
        let histories = [history_of(seed), history_of(seed)];

        let _replay = seeds::Replay(seed);
        assert_eq!(histories[0], histories[1]);
    }
}
