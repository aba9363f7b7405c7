//! Numbers of an API's gateway checks over time, for installations without Prometheus (ADR 80).
//!
//! A check only increments the API's counters. Their growth is assigned to the current interval whenever they are
//! [sampled](History::sample).

use crate::usage::locked;
use serde::{Deserialize, Serialize};
use std::{collections::VecDeque, sync::Mutex};

/// Numbers of gateway checks.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Counts {
    /// Checks that have passed.
    pub allowed: u64,
    /// Checks that were denied, also in report mode.
    pub denied: u64,
}

impl Counts {
    /// Adds other counts to these.
    pub const fn add(&mut self, other: Self) {
        self.allowed = self.allowed.saturating_add(other.allowed);
        self.denied = self.denied.saturating_add(other.denied);
    }
}

/// A time span that ends now.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Period {
    /// 60 intervals of a minute.
    Hour,
    /// 48 intervals of half an hour.
    Day,
}

impl Period {
    /// Returns the length of its intervals, in milliseconds.
    pub const fn interval(self) -> u64 {
        match self {
            Self::Hour => 60_000,
            Self::Day => 1_800_000,
        }
    }

    /// Returns the number of its intervals.
    pub const fn intervals(self) -> u64 {
        match self {
            Self::Hour => 60,
            Self::Day => 48,
        }
    }

    /// Returns the number of its first interval, counted from 1970. The last one contains `now`.
    pub const fn first(self, now: u64) -> u64 {
        (now / self.interval() + 1).saturating_sub(self.intervals())
    }
}

/// The intervals of a period that have checks, by their number, oldest first.
#[derive(Debug, Default)]
struct Intervals(VecDeque<(u64, Counts)>);

impl Intervals {
    fn add(&mut self, period: Period, counts: Counts, now: u64) {
        let current = now / period.interval();
        match self.0.back_mut() {
            Some((last, known)) if *last >= current => known.add(counts),
            _ => self.0.push_back((current, counts)),
        }

        self.0.retain(|(number, _)| *number >= period.first(now));
    }

    fn of(&self, period: Period, now: u64) -> Vec<Counts> {
        let counts = |wanted: u64| self.0.iter().find(|(number, _)| *number == wanted).map(|(_, counts)| *counts);
        let first = period.first(now);

        (first..first + period.intervals()).map(|number| counts(number).unwrap_or_default()).collect()
    }
}

#[derive(Debug, Default)]
struct Samples {
    /// The counters at the last sample.
    totals: Counts,
    hour: Intervals,
    day: Intervals,
}

/// The checks of one API that this node has made in the last day.
#[derive(Debug, Default)]
pub struct History(Mutex<Samples>);

impl History {
    /// Assigns the growth of the API's counters to the intervals that contain `now`.
    pub fn sample(&self, totals: Counts, now: u64) {
        let mut samples = locked(&self.0);

        // A concurrent sample may have read the counters later, and locked first.
        let added = Counts {
            allowed: totals.allowed.saturating_sub(samples.totals.allowed),
            denied: totals.denied.saturating_sub(samples.totals.denied),
        };
        if added == Counts::default() {
            return;
        }

        samples.totals.add(added);
        samples.hour.add(Period::Hour, added, now);
        samples.day.add(Period::Day, added, now);
    }

    /// Returns the counts of each interval of a period, oldest first; `None` if it has no check.
    pub fn of(&self, period: Period, now: u64) -> Option<Vec<Counts>> {
        let samples = locked(&self.0);
        let intervals = match period {
            Period::Hour => &samples.hour,
            Period::Day => &samples.day,
        };

        Some(intervals.of(period, now)).filter(|all| all.iter().any(|counts| *counts != Counts::default()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MINUTE: u64 = 60_000;
    const START: u64 = 30_000_000 * MINUTE;

    const fn counts(allowed: u64, denied: u64) -> Counts {
        Counts { allowed, denied }
    }

    #[test]
    fn growth_belongs_to_the_interval_of_its_sample() {
        let history = History::default();
        history.sample(counts(5, 1), START);
        history.sample(counts(7, 1), START + 10);
        history.sample(counts(6, 1), START + 20);
        history.sample(counts(8, 4), START + 2 * MINUTE);

        let hour = history.of(Period::Hour, START + 2 * MINUTE).unwrap();
        assert_eq!(hour[57..], [counts(7, 1), counts(0, 0), counts(1, 3)]);
        assert_eq!(history.of(Period::Day, START + 2 * MINUTE).unwrap()[47], counts(8, 4));
        assert_eq!(history.of(Period::Hour, START + 62 * MINUTE), None);
    }

    #[test]
    fn old_intervals_are_dropped() {
        let history = History::default();
        for minute in 0..3000 {
            history.sample(counts(minute + 1, 0), START + minute * MINUTE);
        }

        let samples = locked(&history.0);
        assert_eq!((samples.hour.0.len(), samples.day.0.len()), (60, 48));
    }
}
