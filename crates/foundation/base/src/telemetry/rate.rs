//! Counts of the last hour, for the console of an installation that has no Prometheus.

use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

const MINUTES: u64 = 60;

/// Access tokens that this process has issued.
pub static ISSUED_TOKENS: PerMinute = PerMinute::new();

/// Ring of counters. Each has its minute in the upper half, and the count in the lower.
pub struct PerMinute([AtomicU64; MINUTES as usize]);

impl PerMinute {
    const fn new() -> Self {
        Self([const { AtomicU64::new(0) }; MINUTES as usize])
    }

    fn slot(&self, minute: u64) -> &AtomicU64 {
        &self.0[(minute % MINUTES) as usize]
    }

    /// Counts an event.
    pub fn record(&self, unix_secs: u64) {
        let minute = unix_secs / 60;
        let slot = self.slot(minute);
        if slot.load(Relaxed) >> 32 < minute {
            slot.fetch_max(minute << 32, Relaxed);
        }
        slot.fetch_add(1, Relaxed);
    }

    /// Returns the counts of 60 minutes, ending with the current one.
    pub fn last_hour(&self, unix_secs: u64) -> Vec<u32> {
        let count = |minute: u64| {
            Some(self.slot(minute).load(Relaxed)).filter(|slot| slot >> 32 == minute).map_or(0, |slot| slot as u32)
        };
        (0..MINUTES).rev().map(|age| count((unix_secs / 60).saturating_sub(age))).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn counts_expire_after_an_hour() {
        let rate = PerMinute::new();
        [6000, 6059, 6120].into_iter().for_each(|time| rate.record(time));
        assert_eq!(rate.last_hour(6120)[56..], [0, 2, 0, 1]);
        rate.record(9600);
        assert_eq!(rate.last_hour(9720).iter().sum::<u32>(), 1);
    }
}
