//! Tokens that expire while no request or no leader advances log time.

use super::{FAR, SECOND, defaults, history::Client, world::IN_TIME, worlds};
use crate::harness::{active, issue_for};
use futures_util::FutureExt;
use quorate_cluster::Node;
use quorate_raft::{DurationMs, Outcome};
use std::time::Duration;
use tokio::task::JoinHandle;

const TOKEN: u64 = 1 << 40;

async fn first_read_shows_token(client: Client) -> bool {
    while client.node.read_barrier().await.is_err() {}

    active(&client.node, TOKEN)
}

/// The followers have the token's entry, but do not know that it is committed. So neither has applied it when it is elected.
#[test]
fn a_new_leader_shows_no_token_that_expired_in_its_unapplied_entries() {
    for mut world in worlds(3, defaults) {
        world.network().round_trip = FAR;
        world.run(SECOND * 2);
        let (leader, followers) = world.roles();

        let (before, command) = (world.health(leader).last_log, issue_for(TOKEN, DurationMs::from_secs(2)));
        let issued = world.spawn(leader, async |client| client.node.propose(command).await);
        world.expect("the entry arrives", IN_TIME, |world| {
            followers.iter().all(|id| world.health(*id).last_log > before)
        });

        // The acknowledgements are in flight, and still reach the leader.
        world.run(FAR / 4);
        world.cut(&[leader], &followers);
        world.cut(&followers[..1], &followers[1..]);
        world.run(SECOND * 8);

        let issued = issued.now_or_never().unwrap().unwrap();
        assert!(matches!(issued, Ok(Outcome::Issued { .. })), "{issued:?}");
        world.kill(leader);
        for id in &followers {
            assert!(!world.is_active(*id, TOKEN), "node {id} has applied the entry");
        }

        let reads: Vec<_> = followers.iter().map(|id| world.spawn(*id, first_read_shows_token)).collect();
        world.heal();
        world.expect("the reads", IN_TIME * 2, |_| reads.iter().all(JoinHandle::is_finished));
        for read in reads {
            assert!(!read.now_or_never().unwrap().unwrap(), "a read shows the expired token");
        }
    }
}

/// Goal: items expire on all nodes by log time, even without requests (G6, G8).
#[test]
fn the_leader_ticks_when_something_is_due() {
    for mut world in worlds(3, defaults) {
        let issued = world.propose(1, issue_for(TOKEN, DurationMs(1500)));
        let Ok(Outcome::Issued { expires, .. }) = issued else { panic!("{issued:?}") };
        assert!(world.is_active(1, TOKEN));

        for id in world.ids() {
            world.expect("the token is removed", IN_TIME, |world| {
                world.inspect(id, Node::log_time) >= expires && !world.is_active(id, TOKEN)
            });
        }
        assert!(world.true_time() >= expires, "the token expired early");

        let applied = world.health(1).applied;
        world.run(Duration::from_millis(600));
        assert_eq!(world.health(1).applied, applied, "nothing is due, so nothing is written");
    }
}
