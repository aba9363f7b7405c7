//! Wrong clocks, and clocks that are set while nodes run. Lifetimes do not depend on a single clock.

use super::{SECOND, defaults, empty_worlds, world::World, worlds};
use crate::harness::{TIMEOUT, issue, issue_for, plain};
use quorate_cluster::{Health, Node, Operation, Reason};
use quorate_raft::{
    Command, DocumentKey, DurationMs, Kind, Outcome, Precondition, RealmPath, Rejection, Write,
    documents::{Change, WriteDocuments},
};
use std::time::Duration;

const HOUR: i64 = 3_600_000;
const YEAR: i64 = 365 * 24 * HOUR;

/// Starts one node for each clock error, without waiting for them to be ready.
fn with_clock_errors(errors: &[i64]) -> impl Iterator<Item = World> {
    empty_worlds(errors.len() as u64, defaults).map(move |mut world| {
        for (id, error) in (1..).zip(errors) {
            world.set_clock_error(id, *error);
            world.boot(id);
        }

        world
    })
}

/// Writes an entry, and returns the difference between log time and the true time, in milliseconds.
fn log_error(world: &mut World, id: u64, token: u64) -> u64 {
    world.must_issue(id, token);
    world.inspect(id, Node::log_time).0.abs_diff(world.true_time().0)
}

/// Issues a token for two seconds, waits until it has expired, and checks its actual lifetime.
#[track_caller]
fn assert_lifetime_is_kept(world: &mut World, id: u64, token: u64) {
    let begun = world.now;
    let issued = world.propose(id, issue_for(token, DurationMs::from_secs(2)));
    assert!(matches!(issued, Ok(Outcome::Issued { .. })), "{issued:?}");

    world.repeat_until("the token expires", |world| {
        world.run(Duration::from_millis(20));
        world.read_barrier(id).expect("a quorum");
        !world.is_active(id, token)
    });

    let lived = world.now - begun;
    assert!((Duration::from_millis(1900)..SECOND * 5).contains(&lived), "2 s became {lived:?}");
}

fn reports_a_year_ahead(world: &World) -> bool {
    world.inspect(1, Node::log_time_error).is_some_and(|error| error > YEAR - HOUR)
}

/// Goal: a node whose clock is an hour ahead does not lead, reports this, does not affect tokens, and recovers when the
/// clock is right.
#[test]
fn a_node_with_a_wrong_clock_steps_down() {
    for mut world in with_clock_errors(&[HOUR, 0, 0]) {
        let has_other_leader = |health: &Health| health.ready && health.leader.is_some_and(|leader| leader != 1);
        for id in 2..=3 {
            world.until(id, "ready under a leader with a right clock", has_other_leader);
        }

        world.until(1, "aware of its clock", |health| health.reason == Some(Reason::ClockWrong));
        assert!(log_error(&mut world, 1, 1) < 10_000, "log time is that of the majority");

        // The node with the wrong clock does not stand for election, so the others elect another leader.
        let leader = world.leader();
        world.stop(leader);
        world.boot(leader);
        world.until(leader, "ready again", has_other_leader);
        world.assert_everywhere(1, true);

        world.set_clock_error(1, 0);
        world.until(1, "ready once its clock is right", |health| health.ready);
        assert!(world.inspect(1, Node::clock_error).is_some_and(|error| error.abs() < 10_000));
    }
}

/// Goal: a single node that was started with its clock a year ahead keeps lifetimes when its clock is right again.
#[test]
fn a_start_a_year_ahead_costs_no_lifetimes_later() {
    for mut world in with_clock_errors(&[YEAR]) {
        world.expect_ready(&[1]);
        world.must_issue(1, 1);
        world.stop(1);

        world.set_clock_error(1, 0);
        world.boot(1);
        world.expect_ready(&[1]);

        assert_lifetime_is_kept(&mut world, 1, 2);
        world.assert_everywhere(1, true);
        assert!(reports_a_year_ahead(&world));
    }
}

/// Goal: an operator corrects log time after it was moved into the future. Everything with a lifetime has expired, also
/// after a restart. Documents stay. A copy of an earlier proposal has no effect (G3).
#[test]
fn log_time_is_reset_by_an_operator() {
    for mut world in with_clock_errors(&[YEAR; 3]) {
        world.expect_ready(&world.ids());

        let key = DocumentKey::new(&RealmPath::root(), Kind::User, "alice");
        let change = Change::Put { body: b"{}".as_slice().into(), references: Vec::new(), new_generation: false };
        let write = Write { key: key.clone(), when: Precondition::Absent, change };
        let written = world.propose(1, Command::WriteDocuments(WriteDocuments(vec![write])));
        assert!(matches!(written, Ok(Outcome::Written(_))), "{written:?}");
        world.must_issue(2, 1);

        let proposal = world.inspect(3, |node| node.new_proposal(issue(2)));
        let submit_copy = |node: Node| {
            let copy = proposal.clone();
            async move { node.submit(copy).await }
        };

        (1..=3).for_each(|id| world.set_clock_error(id, 0));
        world.expect("the error is reported", TIMEOUT, reports_a_year_ahead);
        world.assert_everywhere(1, true);

        let leader = world.leader();
        let reset = |node: Node| async move { node.reset_time().await };
        assert_eq!(world.on(leader, reset), Ok(()));
        assert!(world.on(leader, reset).is_err(), "log time is already correct");

        assert_eq!(world.on(1, submit_copy), Ok(Outcome::Rejected(Rejection::Untimely)));
        for id in world.ids() {
            world.must_issue(id, 10 + id);
            assert!(world.inspect(id, Node::log_time).unix_millis().abs_diff(world.true_time().0) < 10_000);
        }

        for id in world.ids() {
            world.stop(id);
            world.boot(id);
            world.expect_ready(&[id]);

            world.assert_everywhere(1, false);
            world.assert_everywhere(10 + id, true);

            let has_document = world.inspect(id, |node| plain(node).0.lock().unwrap().documents.get(&key).is_some());
            assert!(has_document, "documents stay");
        }
        assert_eq!(world.on(1, submit_copy), Ok(Outcome::Rejected(Rejection::Untimely)));
    }
}

/// Goal: setting the clock of a single running node, in either direction, does not change any lifetime.
#[test]
fn a_clock_that_is_set_while_a_node_runs_changes_no_lifetime() {
    for mut world in worlds(1, defaults) {
        world.must_issue(1, 1); // for an hour

        for (token, error) in [(2, 2 * HOUR), (3, -2 * HOUR)] {
            world.set_clock_error(1, error);
            assert_lifetime_is_kept(&mut world, 1, token);
            assert!(log_error(&mut world, 1, 10 + token) < 10_000);
        }

        world.assert_everywhere(1, true);
    }
}

/// Goal: two nodes that disagree, without a quorum, continue to issue tokens, and lifetimes stay the same after a
/// leader change.
#[test]
fn two_clocks_that_disagree_stop_nothing() {
    for mut world in with_clock_errors(&[2 * HOUR, 0]) {
        world.expect_ready(&world.ids());
        world.must_issue(1, 1);

        for token in [2, 3] {
            let leader = world.leader();
            assert_lifetime_is_kept(&mut world, leader, token);
            world.assert_everywhere(1, true);

            let other = 3 - leader;
            assert_eq!(world.try_admin(leader, Operation::TransferLeader { to: Some(other) }), Ok(()));
            world.until(leader, "led by the other", |health| health.leader == Some(other));
        }
    }
}
