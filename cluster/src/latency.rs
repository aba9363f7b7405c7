//! Measures the round trip to each member and the duration of log writes. Timeouts grow with both, so the default
//! settings fail over quickly on a LAN, and still work between regions or on slow disks.

use crate::{
    shared::{Node, Shared},
    sync::lock,
    wire::{Request, health::Role},
};
use futures_util::future::join_all;
use std::{
    collections::{BTreeMap, VecDeque},
    sync::{Arc, Mutex},
    time::Duration,
};
use tokio::time::{Instant, sleep};

/// Pause between two measurements of the round trips, and the timeout of one.
const INTERVAL: Duration = Duration::from_secs(1);
const TIMEOUT: Duration = Duration::from_secs(2);

/// Time for which a measurement counts.
const WINDOW: Duration = Duration::from_secs(6);

/// Shortest time between two warnings about high latency.
const WARN_EVERY: Duration = Duration::from_secs(300);

/// Recent measurements of one duration.
#[derive(Default)]
struct Samples(VecDeque<(Instant, Duration)>);

impl Samples {
    fn record(&mut self, value: Duration) {
        self.0.retain(|(at, _)| at.elapsed() < WINDOW);
        self.0.push_back((Instant::now(), value));
    }

    fn recent(&self) -> impl Iterator<Item = Duration> {
        self.0.iter().filter(|(at, _)| at.elapsed() < WINDOW).map(|(_, value)| *value)
    }
}

/// Recent latencies of this node.
#[derive(Default)]
pub(crate) struct Latency {
    round_trips: Mutex<BTreeMap<u64, Samples>>,
    /// Longest round trip to a voter. Learners do not delay elections.
    farthest_voter: Mutex<Duration>,
    writes: Mutex<Samples>,
}

impl Latency {
    /// Records that a write to the log has taken at least `time`.
    pub fn record_write(&self, time: Duration) {
        lock(&self.writes).record(time);
    }

    /// Returns the duration of the slowest recent write to the log.
    pub fn slowest_write(&self) -> Duration {
        lock(&self.writes).recent().max().unwrap_or_default()
    }

    /// Returns the round trip to each member that has responded recently. It is the shortest measurement, because
    /// the others include queues and pauses.
    pub fn round_trips(&self) -> BTreeMap<u64, Duration> {
        lock(&self.round_trips).iter().filter_map(|(id, samples)| Some((*id, samples.recent().min()?))).collect()
    }

    /// Returns the time of one round trip and one write, which each step of an election takes.
    fn step(&self) -> Duration {
        self.slowest_write() + *lock(&self.farthest_voter)
    }
}

impl Node {
    /// Returns the round trip to each other member that has responded within the last seconds.
    pub fn round_trips(&self) -> BTreeMap<u64, Duration> {
        self.0.latency.round_trips()
    }
}

impl Shared {
    /// Returns the time that is added to timeouts for the current latencies. It has a limit, so that one stalled write
    /// does not delay a failover for long.
    pub fn allowance(&self) -> Duration {
        (self.latency.step() * 2).min(self.settings.timing.quorum_timeout())
    }

    async fn measure_round_trip(&self, id: u64) -> Option<()> {
        let peer = self.peers.get(id)?;
        // The connection for votes is kept open too, so that an election does not begin with handshakes.
        let (connected, _) = tokio::join!(peer.news.connection(), peer.control.connection());
        connected.ok()?;
        let sent = Instant::now();
        peer.news.call_if_known(&Request::Clock, TIMEOUT).await?.ok()?;
        lock(&self.latency.round_trips).entry(id).or_default().record(sent.elapsed());
        Some(())
    }
}

/// Measures round trips while the node runs.
pub(crate) async fn run(shared: Arc<Shared>) {
    let (latency, mut warned) = (&shared.latency, None::<Instant>);
    loop {
        let mut members = shared.members();
        members.retain(|member| member.id != shared.settings.node_id);
        lock(&latency.round_trips).retain(|id, _| members.iter().any(|member| member.id == *id));
        join_all(members.iter().map(|member| shared.measure_round_trip(member.id))).await;

        let round_trips = latency.round_trips();
        let voters = members.iter().filter(|member| member.role == Role::Voter);
        let farthest = voters.filter_map(|voter| round_trips.get(&voter.id).copied()).max().unwrap_or_default();
        *lock(&latency.farthest_voter) = farthest;

        let is_too_high = !members.is_empty() && latency.step() * 2 > shared.settings.timing.quorum_timeout();
        if is_too_high && warned.is_none_or(|at| at.elapsed() >= WARN_EVERY) {
            warned = Some(Instant::now());
            tracing::warn!(
                round_trip_ms = farthest.as_millis(),
                disk_write_ms = latency.slowest_write().as_millis(),
                "the network or the disk is too slow for the Raft timeouts, so elections may fail: check both, or raise \
                 `raft.election_timeout_max_ms` on all nodes"
            );
        }
        sleep(INTERVAL).await;
    }
}
