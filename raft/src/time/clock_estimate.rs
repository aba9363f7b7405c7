//! A node's estimate of log time between log entries, and how a leader continues log time.
//!
//! Log time advances at the pace of monotonic clocks, which cannot be set. A new leader continues from the current log
//! time, whatever the wall clock of its host shows. So nothing expires early or late because the leader changes. The
//! nodes compare their wall clocks, and the time of a quorum only corrects log time (ADR 23):
//!
//! | log time is                      | correction                                                                 |
//! |----------------------------------|----------------------------------------------------------------------------|
//! | behind the agreed time           | moves to it at once, because that time has passed without entries          |
//! | ahead by [`MAX_STEERED`] or less | runs slower, see [`SLOWER`], until it is right                             |
//! | ahead by more                    | keeps its pace until an operator ends its era ([`ClockEstimate::end_era`]) |
//!
//! The caller reads the clocks, so that the simulation can use the same code as production.

use super::{DurationMs, Timestamp};
use crate::limits::PROPOSAL_WINDOW_MS;
use std::sync::{Mutex, MutexGuard, PoisonError};

/// Largest allowed difference between a clock and the clocks of a quorum. Hosts with NTP stay within milliseconds,
/// and hosts without it drift by about a second a day. Most verifiers of JWTs allow for at most a minute (RFC 7519
/// §4.1.4).
pub const MAX_CLOCK_ERROR: DurationMs = DurationMs::from_secs(10);

/// Largest lead of log time that is corrected by running slower.
pub const MAX_STEERED: DurationMs = DurationMs::from_secs(3600);

/// Log time that is ahead runs slower by one part in this many. So a lifetime of one hour is extended by at most seven
/// minutes.
pub const SLOWER: u64 = 10;

/// How long a single running voter ignores its own clock after it was set by more than [`MAX_CLOCK_ERROR`]. This gives
/// time to correct a mistake. It is not longer because a virtual machine that was paused looks the same, and during
/// this time its ID tokens are issued in the past.
pub const SETTLING: DurationMs = DurationMs::from_secs(60);

/// How long the time of a quorum stays valid while no node responds. Quartz clocks drift by less than a second
/// meanwhile.
const MEMORY: DurationMs = DurationMs::from_secs(3600);

/// Maximum delay after which linearizable reads show an item as expired. A leader writes the time to the log more often
/// than that. After a pause without a leader, reads wait until it has done so.
pub const OVERDUE: DurationMs = DurationMs(500);

/// A follower's estimate may be ahead of the log by this much, because entries arrive late. If it is further ahead, the
/// estimate was wrong.
const LATENCY: DurationMs = DurationMs::from_secs(1);

/// Both clocks of a host, read together.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Reading {
    /// Wall clock of the host.
    pub wall: Timestamp,
    /// Monotonic clock: time since some moment in the past.
    pub steady: DurationMs,
}

/// Wall clock minus steady clock, in milliseconds. Constant until the wall clock is set.
type Offset = i64;

fn difference(one: u64, other: u64) -> i64 {
    let difference = i128::from(one) - i128::from(other);
    i64::try_from(difference).unwrap_or(if difference < 0 { i64::MIN } else { i64::MAX })
}

impl Reading {
    fn offset(self) -> Offset {
        difference(self.wall.0, self.steady.0)
    }

    /// Returns the time of day for another offset.
    fn at(self, offset: Offset) -> Timestamp {
        Timestamp(self.steady.0.saturating_add_signed(offset))
    }
}

/// Clock of another node, as measured by this one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Sample {
    offset: Offset,
    /// Half of the round trip.
    error: u64,
}

impl Sample {
    /// Creates a sample: the other node responded `wall` at some time between `asked` and `received` on this node's
    /// steady clock.
    pub fn new(wall: Timestamp, asked: DurationMs, received: DurationMs) -> Self {
        let error = received.0.saturating_sub(asked.0) / 2;
        Self { offset: difference(wall.0, asked.0 + error), error }
    }

    /// Returns the offset nearest to `offset` within the error of this sample.
    fn nearest(&self, offset: Offset) -> Offset {
        let error = i64::try_from(self.error).unwrap_or(i64::MAX);
        offset.clamp(self.offset.saturating_sub(error), self.offset.saturating_add(error))
    }

    fn agrees(&self, other: &Self) -> bool {
        self.offset.abs_diff(other.offset) <= MAX_CLOCK_ERROR.0 + self.error + other.error
    }
}

/// Result of a comparison of clocks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Comparison {
    /// The clocks of a quorum of voters agree on the time.
    Agreed {
        /// Their clocks minus this node's, in milliseconds.
        difference: i64,
    },
    /// This node is the only voter.
    Alone {
        /// The clock that log time follows minus this node's, in milliseconds. Not 0 for a while after the clock was set.
        difference: i64,
    },
    /// No quorum agrees, or too few responded.
    Undecided,
}

impl Comparison {
    /// Whether this node's clock is known to be wrong. Without a quorum, no clock is.
    pub fn is_wrong(self) -> bool {
        matches!(self, Self::Agreed { difference } if difference.unsigned_abs() > MAX_CLOCK_ERROR.0)
    }
}

/// Best known source for the time of day.
#[derive(Clone, Copy, Debug)]
struct Source {
    offset: Offset,
    /// Whether it may correct log time. Otherwise it only tells how much time has passed since the last entry.
    corrects: bool,
}

/// Estimate of log time. See the module documentation.
#[derive(Debug, Default)]
pub struct ClockEstimate(Mutex<State>);

#[derive(Debug, Default)]
struct State {
    /// Log time at the moment `since`.
    at: Timestamp,
    since: DurationMs,
    /// Whether log time has run slower since then.
    slower: bool,
    /// Whether log time was tracked without a gap. Not after a start, because the time since the last entry is unknown.
    followed: bool,
    /// Whether this node had caught up at the last call of `follow`.
    live: bool,
    /// Applied log time at the last call of `follow`.
    applied: Timestamp,
    source: Option<Source>,
    /// The last agreement of a quorum, and when it was found.
    agreed: Option<(Offset, DurationMs)>,
    /// The clock that a single voter follows, and when it was last confirmed or set.
    own: Option<(Offset, DurationMs)>,
}

impl State {
    fn now(&self, steady: DurationMs) -> Timestamp {
        let passed = steady.0.saturating_sub(self.since.0);
        self.at + DurationMs(if self.slower { passed - passed / SLOWER } else { passed })
    }

    /// Like [`Self::now`], but also right after a start, when the time since the last entry was not counted.
    fn estimate(&self, reading: Reading, applied: Timestamp) -> Timestamp {
        let now = self.now(reading.steady).max(applied);
        if self.followed {
            return now;
        }
        let day = reading.at(self.source.map_or(reading.offset(), |source| source.offset));
        now.max(day.in_era_of(now))
    }

    fn set(&mut self, at: Timestamp, steady: DurationMs) {
        (self.at, self.since, self.slower) = (at, steady, false);
    }

    /// Moves the estimate forward to the log time that is applied on this node.
    fn hear(&mut self, steady: DurationMs, applied: Timestamp) {
        if applied > self.now(steady) {
            self.set(applied, steady);
        }
    }

    /// Returns the log time for an entry that this node writes.
    fn advance(&mut self, reading: Reading) -> Timestamp {
        let now = self.now(reading.steady);
        let source = self.source.unwrap_or(Source { offset: reading.offset(), corrects: false });
        let day = reading.at(source.offset).in_era_of(now);
        if day > now && (source.corrects || !self.followed) {
            // A guess counts only once its entry is applied, because this node may not be the leader.
            if source.corrects {
                self.set(day, reading.steady);
            }
            return day;
        }
        let slower = source.corrects && day < now && now <= day + MAX_STEERED;
        if slower != self.slower {
            self.set(now, reading.steady);
            self.slower = slower;
        }
        now
    }

    /// Returns the time that a quorum of the voters' clocks agree on, or `None`.
    fn majority(own: Option<Sample>, others: &[Sample], voters: usize) -> Option<Offset> {
        let clocks: Vec<Sample> = own.into_iter().chain(others.iter().copied()).collect();
        let agreeing = |with: &Sample| {
            let agreeing = clocks.iter().filter(|clock| clock.agrees(with));
            let mut offsets: Vec<Offset> = agreeing.map(|clock| clock.nearest(with.offset)).collect();
            offsets.sort_unstable();
            offsets
        };
        // This node's own clock first: it is right if a quorum agrees with it, even if others do not.
        let together = clocks.iter().map(agreeing).find(|offsets| offsets.len() > voters / 2)?;
        together.get((together.len() - 1) / 2).copied()
    }
}

impl ClockEstimate {
    fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Compares this node's clock with the clocks of the `others` that responded. `voters` is the number of voters, and
    /// `votes` tells whether this node is one.
    pub fn compare(&self, reading: Reading, votes: bool, others: &[Sample], voters: usize) -> Comparison {
        let mut state = self.state();
        let (own, steady) = (reading.offset(), reading.steady);
        if votes && voters == 1 {
            let (followed, since) = state.own.unwrap_or((own, steady));
            let settled = own.abs_diff(followed) <= MAX_CLOCK_ERROR.0 || steady.0 >= since.0 + SETTLING.0;
            let followed = if settled { own } else { followed };
            state.own = Some((followed, if settled { steady } else { since }));
            state.source = Some(Source { offset: followed, corrects: true });
            return Comparison::Alone { difference: difference_of(followed, own) };
        }
        state.own = None;
        let sample = Sample { offset: own, error: 0 };
        if let Some(offset) = State::majority(votes.then_some(sample), others, voters) {
            state.agreed = Some((offset, steady));
        }
        match state.agreed.filter(|(_, when)| steady.0 <= when.0 + MEMORY.0) {
            Some((offset, _)) => {
                state.source = Some(Source { offset, corrects: true });
                Comparison::Agreed { difference: difference_of(offset, own) }
            }
            None => {
                // Use the clock that is furthest behind: at least that much time has passed.
                let offset = others.iter().map(|other| other.offset).chain([own]).min().unwrap_or(own);
                state.source = Some(Source { offset, corrects: false });
                Comparison::Undecided
            }
        }
    }

    /// Whether the clock of another node is one of the quorum.
    pub fn confirms(&self, other: &Sample) -> bool {
        let agreed = self.state().agreed;
        agreed.is_some_and(|(offset, _)| other.agrees(&Sample { offset, error: 0 }))
    }

    /// Updates the estimate with the log time that is applied on this node. Call it a few times a second. `live` must
    /// be false while a restarted node catches up, because it then applies old entries. `leads` tells whether this node
    /// writes log time itself.
    pub fn follow(&self, steady: DurationMs, applied: Timestamp, live: bool, leads: bool) {
        let mut state = self.state();
        let was_live = std::mem::replace(&mut state.live, live);
        if applied == state.applied {
            return;
        }
        state.applied = applied;
        if !leads && state.now(steady) > applied + LATENCY {
            state.set(applied, steady);
        }
        state.hear(steady, applied);
        // The entries that a node has applied when it has just caught up may be older than an outage of unknown length.
        state.followed |= live && was_live;
    }

    /// Returns the time for an entry that this node writes as leader. `applied` is the log time applied on this node.
    pub fn timestamp(&self, reading: Reading, applied: Timestamp) -> Timestamp {
        let mut state = self.state();
        state.hear(reading.steady, applied);
        state.advance(reading)
    }

    /// Whether a node that becomes leader knows the time: it has tracked log time without a gap, or clocks agree.
    /// Otherwise it should wait until clocks agree. If it does not, log time may jump forward later, and what was
    /// issued until then expires early.
    pub fn is_sure(&self) -> bool {
        let state = self.state();
        state.followed || state.source.is_some_and(|source| source.corrects)
    }

    /// Ends the era of log time. From then on, this node as leader writes the time that clocks agree on, in a new era
    /// that is later than everything before. Returns whether clocks agree.
    pub fn end_era(&self, reading: Reading, applied: Timestamp) -> bool {
        let mut state = self.state();
        state.hear(reading.steady, applied);
        let day = state.source.filter(|source| source.corrects).map(|source| reading.at(source.offset));
        let Some(next) = day.and_then(|day| day.in_era_after(state.now(reading.steady))) else { return false };
        state.set(next, reading.steady);
        true
    }

    /// Returns this node's estimate of the current log time.
    pub fn now(&self, reading: Reading, applied: Timestamp) -> Timestamp {
        self.state().estimate(reading, applied)
    }

    /// Whether an item that expires at `next` should have expired by now, although log time has not reached `next`.
    /// Readers ignore expired records that are not removed yet. These hide the next expiration, which may then be at any
    /// time after `applied`.
    ///
    /// A node that is not [sure](Self::is_sure) of the time cannot rule this out: a clock that is behind hides how long
    /// all nodes were down. So its reads wait for an entry, which waits for the comparison of clocks.
    pub fn is_overdue(&self, reading: Reading, applied: Timestamp, next: Option<Timestamp>) -> bool {
        let Some(next) = next else { return false };
        let state = self.state();
        let estimate = state.estimate(reading, applied);
        let now = match state.source.filter(|source| source.corrects) {
            // An entry that arrived late has set the estimate back. The next entry would have the agreed time.
            Some(source) => estimate.max(reading.at(source.offset).in_era_of(estimate)),
            None if state.followed => estimate,
            None => return true,
        };
        next.max(applied) + OVERDUE < now
    }

    /// Returns the deadline for a new proposal: half a window from now. So the proposal is timely as long as the
    /// estimate is wrong by less than half a window, in either direction.
    pub fn deadline(&self, reading: Reading, applied: Timestamp) -> Timestamp {
        self.now(reading, applied) + DurationMs(PROPOSAL_WINDOW_MS / 2)
    }

    /// Corrects the estimate after an entry rejected a proposal as untimely. `applied` is the log time of that entry.
    pub fn correct(&self, steady: DurationMs, applied: Timestamp) {
        let mut state = self.state();
        state.set(applied, steady);
        state.followed = true;
    }

    /// Returns how far log time is ahead of the time that clocks agree on, in milliseconds, or `None` if they do not agree.
    pub fn ahead(&self, reading: Reading, applied: Timestamp) -> Option<i64> {
        let state = self.state();
        let source = state.source.filter(|source| source.corrects)?;
        let now = state.estimate(reading, applied);
        Some(difference(now.0, reading.at(source.offset).in_era_of(now).0))
    }
}

fn difference_of(one: Offset, other: Offset) -> i64 {
    one.saturating_sub(other)
}

#[cfg(test)]
mod tests {
    use super::*;

    const HOUR: i64 = 3_600_000;
    const YEAR: i64 = 365 * 24 * HOUR;
    /// True time when the steady clocks show 0.
    const START: i64 = 2 * YEAR;

    /// Clocks of a host, `passed` milliseconds after the start. Its wall clock is wrong by `off` milliseconds.
    fn host(passed: u64, off: i64) -> Reading {
        Reading { wall: day(passed).plus(off), steady: DurationMs(passed) }
    }

    fn day(passed: u64) -> Timestamp {
        Timestamp(passed).plus(START)
    }

    impl Timestamp {
        fn plus(self, milliseconds: i64) -> Self {
            Self(self.0.saturating_add_signed(milliseconds))
        }
    }

    /// Sample of a node whose clock is wrong by `off` milliseconds.
    fn other(passed: u64, off: i64) -> Sample {
        Sample::new(day(passed).plus(off), DurationMs(passed - 2), DurationMs(passed + 2))
    }

    #[test]
    fn a_quorum_judges_clocks() {
        let judge = |own: i64, others: &[i64], voters| {
            let others: Vec<Sample> = others.iter().map(|off| other(1000, *off)).collect();
            ClockEstimate::default().compare(host(1000, own), true, &others, voters)
        };
        let agreed = |difference| Comparison::Agreed { difference };
        assert_eq!(judge(HOUR, &[0, 30], 3), agreed(-HOUR));
        assert!(judge(HOUR, &[0, 30], 3).is_wrong() && judge(-YEAR, &[0, 30], 3).is_wrong());
        assert_eq!(judge(0, &[30, HOUR], 3), agreed(0));
        // A drift of a few seconds is allowed. A clock is right if it agrees with a quorum, even if others disagree.
        assert!(!judge(0, &[8000, 16_000], 3).is_wrong() && !judge(16_000, &[8000, 0], 3).is_wrong());
        // Without a quorum, no clock is wrong.
        for (own, others, voters) in [(HOUR, vec![0], 2), (0, vec![HOUR, YEAR], 3), (HOUR, vec![0], 3), (0, vec![], 3)]
        {
            assert_eq!(judge(own, &others, voters), Comparison::Undecided);
        }
        assert_eq!(judge(YEAR, &[], 1), Comparison::Alone { difference: 0 });
        // A learner's clock is checked, but does not count for the quorum.
        let learner = ClockEstimate::default().compare(host(1000, HOUR), false, &[other(1000, 0)], 1);
        assert!(learner.is_wrong());
    }

    #[test]
    fn a_slow_response_makes_no_clock_wrong() {
        let slow = Sample::new(day(0), DurationMs(0), DurationMs(30_000));
        let comparison = ClockEstimate::default().compare(host(30_000, 0), true, &[slow], 2);
        assert!(matches!(comparison, Comparison::Agreed { .. }) && !comparison.is_wrong(), "{comparison:?}");
    }

    #[test]
    fn an_agreement_is_remembered_while_no_node_responds() {
        let clock_estimate = ClockEstimate::default();
        clock_estimate.compare(host(1000, HOUR), true, &[other(1000, 0), other(1000, 0)], 3);
        assert!(clock_estimate.compare(host(2000, HOUR), true, &[], 3).is_wrong());
        assert!(!clock_estimate.compare(host(3000, 0), true, &[], 3).is_wrong(), "it was set right meanwhile");
        assert_eq!(clock_estimate.compare(host(5_000_000, HOUR), true, &[], 3), Comparison::Undecided);
    }

    #[test]
    fn a_guess_that_was_not_written_is_forgotten() {
        let clock_estimate = ClockEstimate::default();
        assert_eq!(clock_estimate.timestamp(host(1000, HOUR), day(0)), day(1000).plus(HOUR));
        clock_estimate.compare(host(2000, HOUR), true, &[other(2000, 0), other(2000, 0)], 3);
        assert!(clock_estimate.timestamp(host(2000, HOUR), day(0)) < day(2100));
    }

    #[test]
    fn a_new_leader_goes_on_from_where_log_time_is() {
        for off in [-YEAR, -HOUR, 0, HOUR, YEAR] {
            let clock_estimate = ClockEstimate::default();
            clock_estimate.follow(DurationMs(1000), day(1000), true, false);
            clock_estimate.compare(host(1000, off), true, &[other(1000, 0)], 3);
            let at = clock_estimate.timestamp(host(61_000, off), day(1000)).0.abs_diff(day(61_000).0);
            assert!(at < 10, "off by {off}: {at}");
        }
    }

    #[test]
    fn what_was_there_at_a_start_is_not_news() {
        let (clock_estimate, now) = (ClockEstimate::default(), host(HOUR as u64, 0));
        clock_estimate.follow(now.steady, day(0), true, false);
        assert!(!clock_estimate.is_sure(), "all nodes may have been down for an hour");
        assert!(clock_estimate.timestamp(now, day(0)).0.abs_diff(day(HOUR as u64).0) < 10);
        let later = host(HOUR as u64 + 500, YEAR);
        clock_estimate.follow(later.steady, day(HOUR as u64 + 400), true, false);
        assert!(clock_estimate.is_sure(), "it was written just now");
    }

    #[test]
    fn a_start_does_not_make_log_time_look_wrong() {
        let (clock_estimate, now) = (ClockEstimate::default(), host(YEAR as u64, 0));
        clock_estimate.compare(now, true, &[], 1);
        assert_eq!(clock_estimate.ahead(now, Timestamp(0)), Some(0), "nothing is applied yet");
        clock_estimate.follow(now.steady, day(0), false, false);
        assert_eq!(clock_estimate.ahead(now, day(0)), Some(0), "the last entry is a year old");
        assert_eq!(clock_estimate.ahead(now, now.wall.plus(HOUR)), Some(HOUR), "an entry is from the future");
    }

    #[test]
    fn time_that_nobody_counted_has_passed() {
        // After a start: with an agreeing quorum, and with only the clock that is furthest behind.
        for (others, voters) in [(vec![other(HOUR as u64, 0); 2], 3), (vec![other(HOUR as u64, 0)], 2)] {
            let (clock_estimate, now) = (ClockEstimate::default(), host(HOUR as u64, YEAR));
            clock_estimate.follow(now.steady, day(0), false, false);
            clock_estimate.compare(now, true, &others, voters);
            assert!(clock_estimate.timestamp(now, day(0)).0.abs_diff(day(HOUR as u64).0) < 10);
        }
        // Before the first comparison, the clock of the host is used.
        assert_eq!(ClockEstimate::default().timestamp(host(5, 0), Timestamp(0)), day(5));
    }

    #[test]
    fn after_a_start_anything_may_be_overdue_until_the_time_is_known() {
        let (clock_estimate, now) = (ClockEstimate::default(), host(60_000, -HOUR));
        let is_overdue = |next: Option<u64>| clock_estimate.is_overdue(now, day(0), next.map(day));
        assert!(is_overdue(Some(3000)), "nothing was compared");
        assert!(!is_overdue(None), "nothing expires");
        clock_estimate.compare(now, true, &[other(60_000, 0)], 3);
        assert!(is_overdue(Some(3000)), "no quorum agrees");
        clock_estimate.compare(now, true, &[other(60_000, 0); 2], 3);
        assert!(is_overdue(Some(3000)) && !is_overdue(Some(61_000)));

        // Without an agreement, reads need no further entries once the node follows log time.
        let undecided = ClockEstimate::default();
        undecided.follow(now.steady, day(0), true, true);
        undecided.follow(now.steady, day(100), true, true);
        assert!(!undecided.is_overdue(now, day(100), Some(day(3000))));
    }

    #[test]
    fn an_entry_that_arrives_late_hides_nothing_that_is_overdue() {
        let (clock_estimate, now) = (ClockEstimate::default(), host(60_000, 0));
        clock_estimate.follow(DurationMs(0), day(0), true, false);
        clock_estimate.compare(now, true, &[other(60_000, 0)], 3);
        clock_estimate.follow(now.steady, day(100), true, false);
        assert!(clock_estimate.is_overdue(now, day(100), Some(day(3000))));
        assert!(!clock_estimate.is_overdue(now, day(100), Some(day(61_000))));
    }

    #[test]
    fn log_time_that_is_ahead_is_steered_back_or_keeps_its_pace() {
        for (ahead, after) in [(60_000, 0), (YEAR, YEAR)] {
            let clock_estimate = ClockEstimate::default();
            let mut last = day(0).plus(ahead);
            clock_estimate.follow(DurationMs(0), last, true, true);
            for passed in (0..700_000).step_by(1000) {
                clock_estimate.compare(host(passed, 0), true, &[], 1);
                let next = clock_estimate.timestamp(host(passed, 0), last);
                assert!(passed == 0 || (900..=1001).contains(&(next.0 - last.0)), "{last:?} {next:?}");
                last = next;
            }
            assert!(last.0.abs_diff(day(699_000).plus(after).0) <= 1000, "{last:?}");
        }
    }

    #[test]
    fn a_single_voter_follows_a_clock_that_was_set_only_after_a_while() {
        let clock_estimate = ClockEstimate::default();
        let timestamp = |passed, off| {
            clock_estimate.compare(host(passed, off), true, &[], 1);
            clock_estimate.timestamp(host(passed, off), Timestamp(0))
        };
        assert_eq!(timestamp(0, 0), day(0));
        assert_eq!(timestamp(1000, HOUR), day(1000));
        assert_eq!(timestamp(50_000, HOUR), day(50_000));
        assert_eq!(timestamp(60_000, HOUR), day(60_000).plus(HOUR), "it has had time to be corrected");
        assert_eq!(timestamp(61_000, 0), day(61_000).plus(HOUR), "never backwards");
    }

    #[test]
    fn the_estimate_follows_the_log_and_is_corrected_by_it() {
        let (clock_estimate, half) = (ClockEstimate::default(), DurationMs(PROPOSAL_WINDOW_MS / 2));
        assert_eq!(clock_estimate.deadline(host(0, 0), Timestamp(900)), day(0) + half, "after a start: the clock");
        assert_eq!(clock_estimate.deadline(host(0, -YEAR), day(7)), day(7) + half, "log time never runs backwards");
        for log in [day(0).plus(-HOUR), day(0).plus(HOUR)] {
            clock_estimate.correct(DurationMs(1000), log);
            assert_eq!(clock_estimate.deadline(host(1050, 0), log), log + DurationMs(50) + half);
        }
        // A former leader had written a time that was not committed.
        clock_estimate.follow(DurationMs(2000), day(2000), true, false);
        assert_eq!(clock_estimate.now(host(2000, 0), day(2000)), day(2000));
    }

    #[test]
    fn an_era_ends_when_clocks_agree_and_everything_before_it_is_past() {
        let (clock_estimate, led_away) = (ClockEstimate::default(), day(0).plus(YEAR));
        assert!(!clock_estimate.end_era(host(0, 0), led_away), "nothing was compared");
        clock_estimate.compare(host(0, 0), true, &[], 1);
        assert!(clock_estimate.timestamp(host(0, 0), led_away) >= led_away);
        assert!(clock_estimate.ahead(host(0, 0), led_away).is_some_and(|ahead| ahead == YEAR));
        assert!(clock_estimate.end_era(host(1000, 0), led_away));
        let next = clock_estimate.timestamp(host(2000, 0), led_away);
        assert!(next > led_away + DurationMs(YEAR as u64) && next.unix_millis() == day(2000).0);
        assert_eq!(clock_estimate.ahead(host(2000, 0), next), Some(0));
    }
}
