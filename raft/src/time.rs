//! Replicated time (log time). The leader sets a [`Timestamp`] when it writes an entry. All decisions in the replicated
//! state use this time, never the clock of a node (G6).
//!
//! Log time never runs backwards. If wrong clocks have moved it far into the future, an operator ends its *era*. The
//! next era begins at the true time, and compares as later than the whole previous one. So everything with an
//! expiration time in the previous era has expired, by the normal comparison, and no copy of a proposal from then has
//! an effect (ADR 9, ADR 23).

mod clock_estimate;

pub use clock_estimate::{
    ClockEstimate, Comparison, MAX_CLOCK_ERROR, MAX_STEERED, OVERDUE, Reading, SETTLING, SLOWER, Sample,
};

use serde::{Deserialize, Serialize};
use std::ops::Add;

/// Number of bits of a [`Timestamp`] that count milliseconds, enough for nearly nine thousand years. The higher bits
/// count eras.
const ERA: u32 = 48;

/// Milliseconds since the Unix epoch, in log time. The highest 16 bits are the era, which is nearly always 0.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Timestamp(pub u64);

/// Duration in milliseconds.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct DurationMs(pub u64);

impl DurationMs {
    /// Converts seconds to a duration. Saturates.
    pub const fn from_secs(seconds: u64) -> Self {
        Self(seconds.saturating_mul(1000))
    }
}

impl Timestamp {
    /// Returns whole seconds, rounded down, including the era. For tokens that only this cluster reads.
    pub const fn secs(self) -> u64 {
        self.0 / 1000
    }

    /// Returns milliseconds since the Unix epoch, without the era.
    pub const fn unix_millis(self) -> u64 {
        self.0 & ((1 << ERA) - 1)
    }

    /// Returns seconds since the Unix epoch, rounded down, without the era: for `exp`, `iat`, `auth_time`.
    pub const fn unix_secs(self) -> u64 {
        self.unix_millis() / 1000
    }

    /// Returns the era.
    pub const fn era(self) -> u64 {
        self.0 >> ERA
    }

    /// Creates a timestamp from seconds since the Unix epoch and an era. Saturates.
    pub const fn from_unix_secs(seconds: u64, era: u64) -> Self {
        Self(Self(seconds.saturating_mul(1000)).unix_millis() | era << ERA)
    }

    /// Returns this time in the era of `other`. For clocks and external times, which have no eras.
    #[must_use]
    pub const fn in_era_of(self, other: Self) -> Self {
        Self(other.0 >> ERA << ERA | self.unix_millis())
    }

    /// Returns this time in the era after that of `other`, or `None` after the last era.
    pub const fn in_era_after(self, other: Self) -> Option<Self> {
        match (other.0 >> ERA) + 1 {
            next if next >> (u64::BITS - ERA) == 0 => Some(Self(next << ERA | self.unix_millis())),
            _ => None,
        }
    }
}

impl Add<DurationMs> for Timestamp {
    type Output = Self;

    /// Saturates, so that a very long duration never wraps into the past.
    fn add(self, duration: DurationMs) -> Self {
        Self(self.0.saturating_add(duration.0))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_era_is_later_than_all_before_it_and_shows_the_same_time_of_day() {
        let (led_away, day) = (Timestamp(9_000_000), Timestamp(1_234_567));
        let next = day.in_era_after(led_away).expect("there is another");
        assert!(next > led_away + DurationMs(1 << 40));
        assert_eq!((next.unix_millis(), next.unix_secs()), (1_234_567, 1234));
        assert_eq!(day.in_era_of(next), next);
        assert_eq!(next.in_era_of(led_away), day);
        assert_eq!(day.in_era_after(Timestamp(u64::MAX)), None);
    }
}
