//! Compares the clocks of the nodes, and excludes a node whose clock is wrong from leadership (ADR 23).
//!
//! Each node asks the voters for their time every few seconds. It asks at once when its own clock was set, which it
//! detects by comparison with the monotonic clock. A node that differs by more than [`MAX_CLOCK_ERROR`] from a quorum
//! is not ready, transfers leadership and does not stand for election until its clock is right again. Log time is not
//! affected: a leader continues from the current log time at the pace of its monotonic clock. Only the time of a
//! quorum corrects log time, never the leader's clock alone.
//!
//! | situation                               | decision                                                             |
//! |-----------------------------------------|----------------------------------------------------------------------|
//! | no quorum agrees, or can be asked       | no clock counts as wrong; log time keeps its pace                    |
//! | a node of a build that does not respond | counts as not reached; it is asked again after a minute              |
//! | a leader that has just started          | waits until clocks agree, at most [`FIRST`], before its first entry  |
//! | no other node can lead                  | the node with the wrong clock leads, and uses the time of the quorum |
//! | a single voter                          | its clock counts, see [`SETTLING`](quorate_raft::time::SETTLING)     |

use crate::{
    settings::host_uptime,
    shared::{Node, Shared},
    wire::{PeerResponse, Request, admin::AdminError, health::Role},
    write::Written,
};
use futures_util::future::join_all;
use quorate_raft::{
    Command, DurationMs, Timestamp,
    time::{Comparison, MAX_CLOCK_ERROR, MAX_STEERED, Reading, Sample},
};
use std::{
    sync::{
        Arc,
        atomic::{AtomicBool, AtomicU64, Ordering},
    },
    time::Duration,
};
use tokio::{
    sync::watch,
    time::{Instant, MissedTickBehavior, interval, timeout},
};

/// Interval at which a node checks its own clock and log time.
const POLL_INTERVAL: Duration = Duration::from_millis(250);

/// Interval between comparisons: normally, and while the last comparison found a problem.
const ROUTINE: Duration = Duration::from_secs(5);
const URGENT: Duration = Duration::from_secs(1);

/// Timeout for the response of a node.
const TIMEOUT: Duration = Duration::from_millis(500);

/// Longest time that the first entry of a restarted node waits until clocks agree.
const FIRST: Duration = Duration::from_secs(2);

/// During this time after its start, a node concludes nothing if no other node responds.
const START: DurationMs = DurationMs::from_secs(10);

/// How long a node with a wrong clock waits for another leader before it may stand for election itself.
const LEADERLESS: Duration = Duration::from_secs(2);

/// A clock counts as set if it moved by more than this against the monotonic clock between two checks.
const SET: DurationMs = DurationMs(500);

/// Result of asking the voters for their time.
struct Compared {
    comparison: Comparison,
    /// Ids of other voters whose clocks are right.
    right: Vec<u64>,
    /// Whether any node reacted, or there is no other node to ask.
    heard: bool,
}

/// Result of the last comparison.
pub(crate) struct Clocks {
    began: Instant,
    last: watch::Sender<Option<Comparison>>,
    /// Uptime of the host at `began`, and the milliseconds since then that the host was suspended. The monotonic clock
    /// does not count suspended time.
    uptime: Duration,
    suspended: AtomicU64,
    /// Whether this node has caught up since its start. Entries that it applies from then on are recent.
    live: AtomicBool,
    /// Whether an entry has already waited for clocks to agree. Later entries do not wait.
    waited: AtomicBool,
}

impl Default for Clocks {
    fn default() -> Self {
        Self {
            began: Instant::now(),
            last: watch::Sender::new(None),
            uptime: host_uptime(),
            suspended: AtomicU64::new(0),
            live: AtomicBool::new(false),
            waited: AtomicBool::new(false),
        }
    }
}

impl Clocks {
    /// Whether this node's clock differs from that of a quorum by more than the allowed error.
    pub fn are_wrong(&self) -> bool {
        self.last.borrow().is_some_and(Comparison::is_wrong)
    }

    fn steady(&self) -> DurationMs {
        let running = u64::try_from(self.began.elapsed().as_millis()).unwrap_or(u64::MAX);
        DurationMs(running.saturating_add(self.suspended.load(Ordering::Relaxed)))
    }

    /// Updates the time that the host was suspended. Call it after the host's clock has moved.
    fn notice_suspension(&self) {
        let suspended = host_uptime().saturating_sub(self.uptime).saturating_sub(self.began.elapsed());
        let suspended = u64::try_from(suspended.as_millis()).unwrap_or(u64::MAX);
        if suspended > self.suspended.load(Ordering::Relaxed) + SET.0 {
            self.suspended.store(suspended, Ordering::Relaxed);
        }
    }
}

impl Node {
    /// Returns how far this node's clock is ahead of the time of a quorum, in milliseconds, or `None` when no
    /// quorum agrees.
    pub fn clock_error(&self) -> Option<i64> {
        match *self.0.clocks.last.borrow() {
            Some(Comparison::Agreed { difference } | Comparison::Alone { difference }) => Some(-difference),
            Some(Comparison::Undecided) | None => None,
        }
    }

    /// Corrects log time after wrong clocks have moved it into the future, if this node is the leader. Everything with
    /// a lifetime expires; documents stay.
    ///
    /// # Errors
    /// See [`AdminError`].
    pub async fn reset_time(&self) -> Result<(), AdminError> {
        self.0.reset_time().await
    }

    /// Returns how far log time is ahead of the time of a quorum, in milliseconds. Times in tokens are log times.
    pub fn log_time_error(&self) -> Option<i64> {
        self.0.log_time_error()
    }
}

impl Shared {
    /// Reads both clocks of this host.
    pub fn reading(&self) -> Reading {
        Reading { wall: (self.settings.clock)(), steady: self.clocks.steady() }
    }

    /// See [`Node::log_time_error`].
    fn log_time_error(&self) -> Option<i64> {
        self.clock_estimate.ahead(self.reading(), self.applied.borrow().at)
    }

    /// Returns the timestamp for the next entry of this node.
    pub async fn timestamp(&self) -> Timestamp {
        if !self.clock_estimate.is_sure() && !self.clocks.waited.load(Ordering::Relaxed) {
            let mut last = self.clocks.last.subscribe();
            let _ = timeout(FIRST, last.wait_for(|_| self.clock_estimate.is_sure())).await; // else uses the current estimate
            self.clocks.waited.store(true, Ordering::Relaxed);
        }
        self.clock_estimate.timestamp(self.reading(), self.applied.borrow().at)
    }

    fn leads(&self) -> bool {
        *self.leader.borrow() == Some(self.settings.node_id)
    }

    /// Asks a voter for its time. `Err` means that it closed the connection, as builds do that do not know the request.
    async fn ask_for_time(&self, id: u64) -> Result<Option<Sample>, ()> {
        let Some(peer) = self.peers.get(id) else { return Ok(None) };
        if peer.news.has_hung_up() {
            return Err(());
        }
        // The time to connect must not count as round trip.
        let Ok(Ok(_)) = timeout(TIMEOUT, peer.news.connection()).await else { return Ok(None) };
        let asked = self.clocks.steady();
        match peer.news.call_if_known(&Request::Clock, TIMEOUT).await.ok_or(())? {
            Ok(PeerResponse::Clock(theirs)) => Ok(Some(Sample::new(theirs, asked, self.clocks.steady()))),
            Ok(_) | Err(_) => Ok(None),
        }
    }

    /// Compares this node's clock with those of the voters.
    async fn compare(&self) -> Compared {
        let me = self.settings.node_id;
        let voters: Vec<u64> =
            self.members().iter().filter(|member| member.role == Role::Voter).map(|member| member.id).collect();
        let asked = voters.iter().copied().filter(|id| *id != me);
        let responses = join_all(asked.map(|id| async move { (id, self.ask_for_time(id).await) })).await;
        let has_older_build = responses.iter().any(|(_, response)| response.is_err());
        let samples: Vec<_> = responses.into_iter().filter_map(|(id, response)| Some((id, response.ok()??))).collect();
        let others: Vec<Sample> = samples.iter().map(|(_, sample)| *sample).collect();
        let comparison = self.clock_estimate.compare(self.reading(), voters.contains(&me), &others, voters.len());
        let heard = !others.is_empty() || has_older_build || matches!(comparison, Comparison::Alone { .. });
        let right =
            samples.iter().filter(|(_, sample)| self.clock_estimate.confirms(sample)).map(|(id, _)| *id).collect();
        Compared { comparison, right, heard }
    }

    /// Gives up leadership because this node's clock is wrong, unless no other node can lead.
    async fn defer_to_others(&self, right: &[u64]) {
        if self.leads() {
            for &id in right {
                match self.transfer(Some(id)).await {
                    Ok(()) => {
                        tracing::info!(
                            node = self.settings.node_id,
                            to = id,
                            "leadership transferred because of clock skew"
                        );
                        break;
                    }
                    Err(e) => tracing::debug!(to = id, error = %e, "leadership transfer failed"),
                }
            }
        }
        let led = timeout(LEADERLESS, self.read_barrier()).await.is_ok_and(|passed| passed.is_ok());
        self.elections.defers_to_others.store(led, Ordering::Relaxed);
    }

    /// Logs changes since the last comparison.
    fn log_changes(&self, before: Option<Comparison>, now: Comparison) {
        let node = self.settings.node_id;
        let was_wrong = before.is_some_and(Comparison::is_wrong);
        match now {
            Comparison::Agreed { difference } if now.is_wrong() && !was_wrong => tracing::error!(
                node,
                ahead_ms = -difference,
                "clock skew: this node's clock differs from that of a quorum, so it is not ready and does not lead; \
                 synchronize it (NTP)"
            ),
            Comparison::Agreed { .. } | Comparison::Alone { .. } if was_wrong && !now.is_wrong() => {
                tracing::info!(node, "clock skew resolved");
            }
            Comparison::Alone { difference } if difference.unsigned_abs() > MAX_CLOCK_ERROR.0 => {
                let held = matches!(before, Some(Comparison::Alone { difference }) if difference.unsigned_abs() > MAX_CLOCK_ERROR.0);
                if !held {
                    tracing::warn!(
                        node,
                        by_ms = -difference,
                        "the system clock jumped; log time follows it in one minute, and tokens and sessions expire \
                         accordingly. If the clock is wrong, correct it before then"
                    );
                }
            }
            Comparison::Undecided if matches!(before, Some(Comparison::Agreed { .. })) => {
                tracing::warn!(
                    node,
                    "no quorum agrees on the time, or too few nodes respond; log time advances by the monotonic clock"
                );
            }
            _ => {}
        }
    }
}

impl Shared {
    /// Corrects log time after wrong clocks have moved it into the future, if this node is the leader. A new era
    /// begins: everything with a lifetime expires, as if that time had passed. Documents stay.
    pub async fn reset_time(&self) -> Result<(), AdminError> {
        if self.compare().await.comparison == Comparison::Undecided {
            return Err(AdminError::rejected("no quorum agrees on the time: synchronize the clocks first"));
        }
        let ahead = self.log_time_error().unwrap_or_default();
        if ahead <= MAX_CLOCK_ERROR.0 as i64 {
            return Err(AdminError::rejected("log time is already correct"));
        }
        let me = self.settings.node_id;
        for id in self.members().into_iter().map(|member| member.id).filter(|id| *id != me) {
            // Builds before 0.2 would show times of the new era wrongly; and they do not know the request.
            if !matches!(self.ask_for_time(id).await, Ok(Some(_))) {
                return Err(AdminError::rejected(format!("node {id} does not respond, or runs a release before 0.2")));
            }
        }
        if !self.clock_estimate.end_era(self.reading(), self.applied.borrow().at) {
            return Err(AdminError::rejected("no quorum agrees on the time: synchronize the clocks first"));
        }
        match self.write(vec![self.new_proposal(Command::Tick)], 0).await {
            Written::Done { .. } => {
                tracing::warn!(node = me, ahead_ms = ahead, "log time was reset; all tokens and sessions have expired");
                Ok(())
            }
            Written::NotLeader(leader) => Err(AdminError::NotLeader(leader)),
            Written::Unknown => Err(AdminError::Unknown),
        }
    }
}

/// Compares clocks while the node runs.
pub(crate) async fn run(shared: Arc<Shared>) {
    let caught_up = async {
        while shared.read_barrier().await.is_err() {
            if shared.stop.is_cancelled() {
                return;
            }
        }
        shared.clocks.live.store(true, Ordering::Relaxed);
        std::future::pending::<()>().await;
    };
    tokio::join!(caught_up, follow(&shared), compare(&shared));
}

/// Keeps the clock estimate up to date with log time.
async fn follow(shared: &Shared) {
    let mut ticker = interval(POLL_INTERVAL);
    ticker.set_missed_tick_behavior(MissedTickBehavior::Delay);
    let mut was_ahead = false;
    loop {
        ticker.tick().await;
        let applied = shared.applied.borrow().at;
        let live = shared.clocks.live.load(Ordering::Relaxed);
        shared.clock_estimate.follow(shared.clocks.steady(), applied, live, shared.leads());
        let ahead = live && shared.log_time_error().is_some_and(|ahead| ahead > MAX_STEERED.0 as i64);
        if ahead && !was_ahead {
            tracing::warn!(
                node = shared.settings.node_id,
                ahead_ms = shared.log_time_error(),
                "a wrong clock has moved log time into the future: lifetimes are correct, but timestamps in tokens \
                 are wrong; see `quorate cluster reset-time`"
            );
        }
        was_ahead = ahead;
    }
}

async fn compare(shared: &Shared) {
    let mut ticker = interval(POLL_INTERVAL);
    ticker.set_missed_tick_behavior(MissedTickBehavior::Delay);
    let mut due = Instant::now();
    let mut before = shared.reading();
    loop {
        ticker.tick().await;
        let now = shared.reading();
        let passed = now.steady.0 - before.steady.0;
        let was_set = now.wall.0.abs_diff(before.wall.0 + passed) > SET.0;
        if was_set {
            shared.clocks.notice_suspension();
        }
        before = shared.reading();
        if shared.members().is_empty() || (Instant::now() < due && !was_set) {
            continue;
        }
        let Compared { comparison, right, heard } = shared.compare().await;
        if !heard && now.steady < START {
            continue; // no conclusion yet: the others may also be starting
        }
        let former = shared.clocks.last.send_replace(Some(comparison));
        shared.log_changes(former, comparison);
        let pressing = comparison.is_wrong() || comparison == Comparison::Undecided;
        if comparison.is_wrong() {
            shared.defer_to_others(&right).await;
        } else if former.is_some_and(Comparison::is_wrong) {
            shared.elections.defers_to_others.store(false, Ordering::Relaxed);
        }
        due = Instant::now() + if pressing { URGENT } else { ROUTINE };
    }
}
