//! Budgets for the records that callers can create without authenticating. Each kind has its own, so that a flood of
//! one kind neither blocks another nor takes the memory for tokens. A node counts the requests that it has accepted.

use quorate_base::text::network::owner_of;
use quorate_raft::{DurationMs, limits::MAX_JOURNEYS_BYTES};
use std::{
    collections::{BTreeMap, HashMap, hash_map::Entry},
    net::IpAddr,
    sync::{Mutex, PoisonError},
};
use tokio::time::Instant;

/// Number of records up to which an address may exceed the budget of all, by at most that budget again. So a flood
/// from a few addresses does not lock out other users.
const FEW: u64 = 20;

/// Kind of a record.
#[derive(Clone, Copy, Debug)]
pub enum Pending {
    /// Request of a device (RFC 8628).
    DeviceCode,
    /// Submitted step of a journey, which is remembered to prevent a replay.
    JourneyStep,
    /// Journey that waits for its link.
    SuspendedJourney,
}

#[derive(Clone, Copy, Default)]
struct Held {
    records: u64,
    bytes: u64,
}

/// Budget of one kind.
#[derive(Default)]
struct Budget {
    max_bytes: u64,
    max_per_address: Held,
    bytes: u64,
    by_address: HashMap<Option<IpAddr>, Held>,
    /// Reservations by the minute in which they end.
    by_end: BTreeMap<(u64, Option<IpAddr>), Held>,
}

impl Budget {
    /// Reserves `bytes` from the minute `now` to the minute `end`, if they fit.
    fn reserve(&mut self, address: Option<IpAddr>, bytes: u64, now: u64, end: u64) -> bool {
        self.expire(now);
        let held = self.by_address.get(&address).copied().unwrap_or_default();
        let max_bytes = self.max_bytes.saturating_mul(if held.records < FEW { 2 } else { 1 });
        let fits = self.bytes < max_bytes
            && held.records < self.max_per_address.records
            && held.bytes < self.max_per_address.bytes;
        if fits {
            self.bytes += bytes;
            for held in [self.by_address.entry(address).or_default(), self.by_end.entry((end, address)).or_default()] {
                held.records += 1;
                held.bytes += bytes;
            }
        }
        fits
    }

    fn expire(&mut self, now: u64) {
        while let Some(first) = self.by_end.first_entry().filter(|first| first.key().0 < now) {
            let ((_, address), ended) = first.remove_entry();
            self.bytes -= ended.bytes;
            if let Entry::Occupied(mut held) = self.by_address.entry(address) {
                held.get_mut().records -= ended.records;
                held.get_mut().bytes -= ended.bytes;
                if held.get().records == 0 {
                    held.remove();
                }
            }
        }
    }
}

/// Budgets of all kinds.
pub(super) struct AnonymousBudgets {
    started: Instant,
    device_codes: Mutex<Budget>,
    journey_steps: Mutex<Budget>,
    suspended_journeys: Mutex<Budget>,
}

impl AnonymousBudgets {
    /// Derives the budgets from that of the whole state.
    pub fn new(state_bytes: u64) -> Self {
        let budget = |max_bytes: u64, addresses: u64, records| {
            let max_per_address = Held { records, bytes: max_bytes / addresses };
            Mutex::new(Budget { max_bytes, max_per_address, ..Budget::default() })
        };
        Self {
            started: Instant::now(),
            device_codes: budget(state_bytes / 64, 2, 1000),
            journey_steps: budget(state_bytes / 32, 2, u64::MAX),
            suspended_journeys: budget(MAX_JOURNEYS_BYTES as u64 / 4, 8, u64::MAX),
        }
    }

    /// Reserves `bytes` for `life`, and returns whether they fit.
    pub fn reserve(&self, kind: Pending, address: Option<IpAddr>, bytes: u64, life: DurationMs) -> bool {
        let budget = match kind {
            Pending::DeviceCode => &self.device_codes,
            Pending::JourneyStep => &self.journey_steps,
            Pending::SuspendedJourney => &self.suspended_journeys,
        };
        let seconds = self.started.elapsed().as_secs();
        let (now, end) = (seconds / 60, (seconds + life.0 / 1000) / 60);
        budget.lock().unwrap_or_else(PoisonError::into_inner).reserve(address.map(owner_of), bytes, now, end)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_flood_leaves_room_for_other_addresses_and_expires() {
        let max_per_address = Held { records: 60, bytes: u64::MAX };
        let mut budget = Budget { max_bytes: 100, max_per_address, ..Budget::default() };
        let mut flood = |host: u8, now| {
            (0..1000).filter(|_| budget.reserve(Some([192, 0, 2, host].into()), 1, now, now + 5)).count()
        };
        assert_eq!([1, 2, 3, 4, 5, 6, 7, 8].map(|host| flood(host, 0)), [60, 40, 20, 20, 20, 20, 20, 0]);
        assert_eq!((flood(1, 5), flood(1, 6)), (0, 60));
        assert_eq!((budget.by_address.len(), budget.by_end.len(), budget.bytes), (1, 1, 60));
    }

    #[test]
    fn an_ipv6_network_is_one_address_and_kinds_are_separate() {
        let budgets = AnonymousBudgets::new(1 << 30);
        let reserve = |kind, host: u16| {
            budgets.reserve(kind, Some([0x2001, 0xdb8, 0, 0, 0, 0, 0, host].into()), 1, DurationMs(600_000))
        };
        assert_eq!((0..1500).filter(|host| reserve(Pending::DeviceCode, *host)).count(), 1000);
        assert!(reserve(Pending::JourneyStep, 1));
    }
}
