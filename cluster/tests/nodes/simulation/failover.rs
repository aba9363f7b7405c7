//! Nodes that stop, crash, freeze and return.

use super::{
    SECOND, defaults,
    network::Sockets,
    world::{OTHER_HOST, World},
    worlds,
};
use crate::harness::{TIMEOUT, active, is_unavailable, issue, must_issue, revoke};
use futures_util::{FutureExt, StreamExt};
use quorate_cluster::{
    Node, ProposeError, ReadError, Reason, Settings,
    tls::{Reader, SimulatedNetwork, Writer},
    types::{AppendResponse, Vote},
    wire::{self, Frames, Hello, MAX_FRAME, PeerResponse, Purpose, Request},
};
use quorate_raft::Outcome;
use std::{ops::Range, sync::Arc, time::Duration};
use tokio::{io::AsyncWriteExt, sync::watch, time::Instant};
use tokio_util::codec::FramedRead;

/// Time for which [`keep_issuing`] runs.
const WRITING: Duration = Duration::from_secs(4);

/// Issues tokens from number `first` on, and returns their numbers.
async fn keep_issuing(node: Node, first: u64) -> Range<u64> {
    let begun = Instant::now();
    let mut next = first;

    while begun.elapsed() < WRITING {
        must_issue(&node, next).await;
        next += 1;
    }

    first..next
}

/// Goal: a leader transfers leadership before it stops, so clients hardly notice.
#[test]
fn a_leader_that_stops_transfers_leadership() {
    for mut world in worlds(3, defaults) {
        let leader = world.leader();
        world.must_issue(leader, 1);

        let begun = world.now;
        world.stop(leader);
        let took = world.now - begun;
        assert!(took < SECOND * 5, "stopping took {took:?}");

        let successor = world.leader();
        assert_ne!(successor, leader);
        world.must_issue(successor, 2);

        world.boot(leader);
        world.assert_everywhere(1, true);
        world.assert_everywhere(2, true);
    }
}

/// Goal: the leader, and nobody else, tells which member is down and how much it lacks.
#[test]
fn a_leader_sees_who_is_behind() {
    for mut world in worlds(3, defaults) {
        let (leader, followers) = world.roles();
        world.kill(followers[0]);
        world.must_issue(leader, 1);

        let silence = SECOND / 2;
        world.expect("the leader sees it", TIMEOUT, |world| {
            let [first, second] = world.inspect(leader, Node::followers)[..] else { return false };
            let (gone, other) = if first.id == followers[0] { (first, second) } else { (second, first) };
            let (missing, present) = (gone.silent.unwrap_or(Duration::MAX), other.silent.unwrap_or(Duration::MAX));
            gone.lacks > 0 && other.lacks == 0 && missing > silence && present < silence
        });
        assert!(world.inspect(followers[1], Node::followers).is_empty());
    }
}

/// Goal: entries in flight while a follower starts are processed in order. If a leader got "I lack entry 5" after "I
/// have entry 5", it would assume lost data, and stop.
#[test]
fn a_follower_comes_back_amid_writes() {
    for mut world in worlds(3, defaults) {
        let (leader, followers) = world.roles();
        let writers = [0, 1000, 2000, 3000].map(|first| world.spawn(leader, |client| keep_issuing(client.node, first)));

        let last_restart = world.now + WRITING - Duration::from_millis(300);
        while world.now < last_restart {
            world.stop(followers[0]);
            world.boot(followers[0]);
            world.expect_ready(&followers[..1]);
        }

        for writer in writers {
            let issued = world.join(writer);
            world.assert_everywhere(issued.end - 1, true);
        }
        assert_eq!(world.leader(), leader, "nobody had a reason to replace it");
    }
}

/// Goal: a leader crash costs a moment, and nothing that was acknowledged (G1). The next leader serves waiting callers.
#[test]
fn proposals_survive_the_leaders_death() {
    for mut world in worlds(3, defaults) {
        let (leader, followers) = world.roles();
        let writers: Vec<_> =
            followers.iter().map(|id| world.spawn(*id, |client| keep_issuing(client.node, id * 1000))).collect();

        world.run(SECOND / 2);
        world.kill(leader);

        for writer in writers {
            let issued = world.join(writer);
            assert!(issued.end - issued.start > 10, "{issued:?}");
            issued.for_each(|token| world.assert_everywhere(token, true));
        }

        world.boot(leader);
        world.expect_ready(&[leader]);
        world.assert_everywhere(followers[0] * 1000, true);
    }
}

fn slow_elections(settings: &mut Settings) {
    settings.timing.election_min = SECOND * 4;
    settings.timing.election_max = SECOND * 5;
    settings.timing.propose = SECOND * 8;
}

/// Goal: a leader whose process has ended is replaced at once, long before its lease would have expired.
#[test]
fn a_dead_leader_is_replaced_at_once() {
    for mut world in worlds(3, slow_elections) {
        let (leader, followers) = world.roles();
        world.must_issue(followers[0], 1);

        let begun = world.now;
        world.kill(leader);
        world.must_issue(followers[0], 2);
        let took = world.now - begun;

        assert!(took < Duration::from_millis(1500), "{took:?}");
        world.assert_everywhere(1, true);
    }
}

/// Goal: a frozen leader is replaced within a second and a half, because it does not respond.
#[test]
fn a_frozen_leader_is_replaced_in_time() {
    for mut world in worlds(3, defaults) {
        let (leader, followers) = world.roles();

        let begun = world.now;
        world.pause(leader);
        world.must_issue(followers[0], 1);
        let took = world.now - begun;

        assert!(took > Duration::from_millis(300), "it was deposed too early: {took:?}");
        assert!(took < Duration::from_millis(1500), "{took:?}");

        world.resume();
        world.expect_ready(&[leader]);
        world.assert_everywhere(1, true);
    }
}

/// Goal: without a quorum no wrong response is given (G7), and the cluster recovers by itself when a quorum returns.
#[test]
fn two_of_three_down_is_unavailable_and_heals_by_itself() {
    for mut world in worlds(3, defaults) {
        world.must_issue(1, 1);
        let (survivor, followers) = world.roles();
        followers.iter().for_each(|id| world.kill(*id));

        let begun = world.now;
        let (written, read) =
            world.on(survivor, |node| async move { tokio::join!(node.propose(issue(2)), node.read_barrier()) });
        let took = world.now - begun;

        assert!(is_unavailable(&written), "{written:?}");
        assert_eq!(read, Err(ReadError::NoQuorum));
        assert!(took < SECOND * 8, "{took:?}");

        let health = world.until(survivor, "not ready", |health| !health.ready);
        assert!(matches!(health.reason, Some(Reason::NoQuorum | Reason::NoLeader)), "{health:?}");
        assert!(health.live, "a restart would not help");
        assert_eq!(world.propose(survivor, issue(3)), Err(ProposeError::NoQuorum));

        world.boot(followers[0]);
        world.expect_ready(&[survivor]);
        world.must_issue(survivor, 4);

        world.assert_everywhere(1, true);
        world.assert_everywhere(3, false);
        world.assert_everywhere(4, true);
    }
}

/// Goal: a leader that was frozen while another took over does not respond from its old state (G3), whether the read
/// began before or after it resumed.
#[test]
fn a_leader_that_wakes_up_deposed_does_not_show_a_revoked_token() {
    for mut world in worlds(3, defaults) {
        let (old, followers) = world.roles();
        world.must_issue(old, 1);
        world.pause(old);

        world.repeat_until("the token is revoked", |world| {
            let outcome = world.propose(followers[0], revoke(1));
            assert!(outcome == Ok(Outcome::Done) || is_unavailable(&outcome), "{outcome:?}");
            outcome.is_ok()
        });
        assert!(world.is_active(old, 1), "the frozen node has not heard of it");

        // The first poll begins the read while the node is still frozen.
        let shows_token = |node: Node| async move { node.read_barrier().await.is_ok() && active(&node, 1) };
        let early_read = shows_token(world.inspect(old, Node::clone)).shared();
        world.advance_paused_clock(old);
        world.inspect(old, |_| early_read.clone().now_or_never());

        world.repeat_until("it is not ready, even while frozen", |world| {
            world.run(SECOND / 100);
            world.advance_paused_clock(old);
            !world.health(old).ready
        });

        let reads = [world.spawn(old, |_| early_read), world.spawn(old, |client| shows_token(client.node))];
        world.resume();
        for read in reads {
            assert!(!world.join(read), "a revoked token was seen as active");
        }

        world.expect_ready(&[old]);
        world.assert_everywhere(1, false);
    }
}

/// Keeps a leader without a quorum from stepping down during a test.
fn late_step_down(settings: &mut Settings) {
    settings.timing.election_max = TIMEOUT;
}

/// Kills the followers. Returns the leader, its term and the ids of the dead.
fn kill_followers(world: &mut World) -> (u64, u64, Vec<u64>) {
    world.must_issue(1, 1);
    let (leader, followers) = world.roles();
    world.read_barrier(leader).expect("a quorum");
    let term = world.health(leader).term;

    followers.iter().for_each(|id| world.kill(*id));
    world.repeat_until("no quorum", |world| world.read_barrier(leader).is_err());

    (leader, term, followers)
}

/// Asks `leader` for a read index, as the node `from` with `vote`.
fn ask_read_index(world: &mut World, leader: u64, from: u64, vote: Vote) -> PeerResponse {
    let sockets = world.sockets(OTHER_HOST);
    let hello = Hello { cluster: None, from: Some(from), to: Some(leader), purpose: Purpose::Control };

    world.on(leader, |_| async move {
        let (reader, mut writer) = sockets.connect(&leader.to_string()).await.expect("listens");
        for (id, request) in (0..).zip([Request::Hello(hello), Request::ReadIndexFor(vote)]) {
            writer.write_all(&wire::frame(id, &request).expect("a frame")).await.expect("sent");
        }

        let mut responses = FramedRead::new(reader, Frames::<PeerResponse>::new(MAX_FRAME)).skip(1);
        responses.next().await.expect("a response").expect("a frame").1
    })
}

/// Goal: a follower's vote replaces the heartbeats of a read, unless it shows that there may be a later leader (G2).
#[test]
fn a_leader_responds_to_a_vote_check_only_if_the_follower_still_follows_it() {
    for mut world in worlds(3, late_step_down) {
        let (leader, term, others) = kill_followers(&mut world);
        let own = Vote::new_committed(term, leader);
        let mut ask = |from, vote| ask_read_index(&mut world, leader, from, vote);

        assert!(matches!(ask(others[0], own), PeerResponse::ReadIndex(_)));
        assert!(matches!(ask(others[0], Vote::new(term + 1, others[1])), PeerResponse::NotLeader(_)));
        assert!(matches!(ask(9, own), PeerResponse::NotLeader(_)), "only a voter can confirm");
    }
}

/// Takes the place of the follower `id`. It tells `vote` and rejects heartbeats; without one it is an older
/// build, which accepts heartbeats and closes the connection when it is asked for its vote.
async fn stand_in(sockets: Arc<Sockets>, id: u64, vote: watch::Receiver<Option<Vote>>) {
    loop {
        let connection = sockets.accept().await;
        tokio::spawn(serve_as(id, connection, vote.clone()));
    }
}

async fn serve_as(id: u64, (reader, mut writer): (Reader, Writer), vote: watch::Receiver<Option<Vote>>) {
    let mut requests = FramedRead::new(reader, Frames::<Request>::new(MAX_FRAME));

    while let Some(Ok((number, request))) = requests.next().await {
        let response = match (request, *vote.borrow()) {
            (Request::Hello(hello), _) => PeerResponse::Welcome(Hello { from: Some(id), to: hello.from, ..hello }),
            (Request::SavedVote, Some(vote)) => PeerResponse::SavedVote(vote),
            (Request::SavedVote, None) => return,
            (Request::Append(_), None) => PeerResponse::Append(AppendResponse::Success),
            (Request::Append(_), Some(_)) => PeerResponse::Rejected(wire::PeerRejection::Unavailable),
            _ => continue,
        };
        writer.write_all(&wire::frame(number, &response).expect("a frame")).await.expect("sent");
    }
}

/// Goal: a follower's vote confirms the leader's own reads, unless it is for a later leader (G2). An older build confirms
/// them by heartbeats (G10).
#[test]
fn a_leader_reads_only_while_the_follower_that_it_asks_still_follows_it() {
    for mut world in worlds(3, late_step_down) {
        let (leader, term, others) = kill_followers(&mut world);
        let own = Vote::new_committed(term, leader);
        let later = Vote::new(term + 1, others[1]);

        let told = watch::Sender::new(Some(own));
        world.spawn(leader, |_| stand_in(world.sockets(others[0]), others[0], told.subscribe()));

        // After a failed check, the leader may ask the dead follower next, and then wait for heartbeats that only this
        // stand-in rejects. A follower that died during a request is also taken for an older build for a while.
        for (vote, expected) in [(Some(own), Ok(())), (Some(later), Err(ReadError::NoQuorum)), (None, Ok(()))] {
            told.send_replace(Some(own));
            world.repeat_until("confirmed by the vote", |world| world.read_barrier(leader).is_ok());

            told.send_replace(vote);
            assert_eq!(world.read_barrier(leader), expected, "{vote:?}");
        }
    }
}

/// Goal: the leader's reads go on whichever follower is silent.
#[test]
fn a_leader_reads_with_either_follower() {
    for mut world in worlds(3, defaults) {
        world.must_issue(1, 1);
        let (leader, followers) = world.roles();

        for silent in followers {
            world.pause(silent);
            for _ in 0..5 {
                assert_eq!(world.read_barrier(leader), Ok(()), "without node {silent}");
            }
            world.resume();
        }
    }
}
