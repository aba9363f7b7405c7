//! Keeps the writer of a busy single node from sleeping.
//!
//! Its entries pass from thread to thread so quickly that a processor falls asleep just before it is needed, and on a
//! virtual machine waking it takes longer than the work. So the writer stays awake for a moment after an entry with several
//! drafts, and offers its processor to all other threads meanwhile.
//!
//! That does harm beside threads that compute for long: they keep the processor, which a thread that wakes up would get at
//! once. So a long turn of another thread ends it for a while.

use std::{convert::Infallible, time::Duration};
use tokio::time::Instant;

/// Time awake for each draft of an entry but the first, so that the price follows the load. The limit is enough for a fast
/// disk; beside the flush of a slow one, waking up does not matter.
const PER_DRAFT: Duration = Duration::from_micros(200);
const AT_MOST: Duration = Duration::from_millis(1);

/// After a turn that took longer than this, the writer does not stay awake for a multiple of that turn, up to a limit.
const LONG_TURN: Duration = Duration::from_millis(1);
const PAUSE_IN_TURNS: u32 = 20;
const LONGEST_PAUSE: Duration = Duration::from_secs(1);

/// When the writer stays awake. See the module documentation.
pub(super) struct Awake {
    until: Instant,
    not_before: Instant,
}

impl Awake {
    pub fn new(now: Instant) -> Self {
        Self { until: now, not_before: now }
    }

    /// Notes that an entry with so many drafts has begun.
    pub fn after_entry(&mut self, drafts: usize, now: Instant) {
        if now >= self.not_before {
            let others = u32::try_from(drafts.saturating_sub(1)).unwrap_or(u32::MAX);
            self.until = self.until.max(now + PER_DRAFT.saturating_mul(others).min(AT_MOST));
        }
    }

    fn after_turn(&mut self, turn: Duration, now: Instant) {
        if turn > LONG_TURN {
            (self.until, self.not_before) = (now, now + (turn * PAUSE_IN_TURNS).min(LONGEST_PAUSE));
        }
    }

    /// Keeps this thread from sleeping for the time that is left. Never ends: the caller waits for something else.
    pub async fn stay(&mut self) -> Infallible {
        while Instant::now() < self.until {
            tokio::task::yield_now().await;
            let offered = Instant::now();
            std::thread::yield_now();
            self.after_turn(offered.elapsed(), Instant::now());
        }
        std::future::pending().await
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns how long the writer stays awake after an entry at `now`.
    fn after(awake: &mut Awake, drafts: usize, now: Instant) -> Duration {
        awake.after_entry(drafts, now);
        awake.until.saturating_duration_since(now)
    }

    #[test]
    fn the_time_awake_follows_the_load_up_to_a_limit() {
        let now = Instant::now();
        let times = [1, 2, 3, 512, usize::MAX].map(|drafts| after(&mut Awake::new(now), drafts, now));
        assert_eq!(times, [Duration::ZERO, PER_DRAFT, 2 * PER_DRAFT, AT_MOST, AT_MOST]);
    }

    #[test]
    fn a_long_turn_of_another_thread_brings_a_pause() {
        let (now, long, hour) = (Instant::now(), 3 * LONG_TURN, Duration::from_secs(3600));
        for (turn, pause) in [(long, long * PAUSE_IN_TURNS), (hour, LONGEST_PAUSE)] {
            let mut awake = Awake::new(now);
            awake.after_turn(LONG_TURN, now);
            assert_eq!(after(&mut awake, 100, now), AT_MOST, "a short turn changes nothing");
            awake.after_turn(turn, now);
            assert_eq!(after(&mut awake, 100, now), Duration::ZERO);
            assert_eq!(after(&mut awake, 100, now + pause - LONG_TURN), Duration::ZERO);
            assert_eq!(after(&mut awake, 100, now + pause), AT_MOST);
        }
    }
}
