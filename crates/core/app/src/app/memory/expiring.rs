//! Counts of small records by their payer. A record counts until it expires.

use quorate_raft::{Timestamp, limits::SMALL_RECORD_BYTES};
use std::{
    collections::{BTreeMap, HashMap, hash_map::Entry},
    hash::{BuildHasher, Hash, RandomState},
    sync::{Mutex, MutexGuard, PoisonError},
};

#[derive(Default)]
struct Counts {
    /// Entries by the hash of their payer.
    by_payer: HashMap<u64, u64>,
    /// Entries by the minute in which they end, and their payer.
    by_end: BTreeMap<(u64, u64), u64>,
}

impl Counts {
    fn add(&mut self, charge: &Charge) {
        *self.by_payer.entry(charge.payer).or_default() += charge.count;
        *self.by_end.entry((charge.end, charge.payer)).or_default() += charge.count;
    }

    fn subtract(&mut self, payer: u64, count: u64) {
        if let Entry::Occupied(mut held) = self.by_payer.entry(payer) {
            *held.get_mut() -= count;
            if *held.get() == 0 {
                held.remove();
            }
        }
    }
}

/// Entries that were counted for one record.
pub(super) struct Charge {
    payer: u64,
    /// The minute in which they end.
    end: u64,
    count: u64,
}

/// Entries by payer.
#[derive(Default)]
pub(super) struct ExpiringCounts {
    hasher: RandomState,
    counts: Mutex<Counts>,
}

const fn minute(at: Timestamp) -> u64 {
    at.0 / 60_000
}

impl ExpiringCounts {
    fn at(&self, now: Timestamp) -> MutexGuard<'_, Counts> {
        let mut counts = self.counts.lock().unwrap_or_else(PoisonError::into_inner);
        while let Some(first) = counts.by_end.first_entry().filter(|first| first.key().0 < minute(now)) {
            let ((_, payer), ended) = first.remove_entry();
            counts.subtract(payer, ended);
        }
        counts
    }

    /// Counts an entry from `now` until it ends.
    pub fn add(&self, payer: impl Hash, now: Timestamp, until: Timestamp) -> Charge {
        self.add_many(payer, 1, now, until)
    }

    /// Counts a record that is as large as `count` entries.
    pub fn add_many(&self, payer: impl Hash, count: u64, now: Timestamp, until: Timestamp) -> Charge {
        let charge = Charge { payer: self.hasher.hash_one(payer), end: minute(until), count };
        self.at(now).add(&charge);
        charge
    }

    /// Counts an entry unless its payer has one. Returns whether it was counted.
    pub fn add_first(&self, payer: impl Hash, now: Timestamp, until: Timestamp) -> bool {
        let charge = Charge { payer: self.hasher.hash_one(payer), end: minute(until), count: 1 };
        let mut counts = self.at(now);

        let is_first = !counts.by_payer.contains_key(&charge.payer);
        if is_first {
            counts.add(&charge);
        }
        is_first
    }

    /// Takes back the charge for a record that was not stored, unless it has ended.
    pub fn refund(&self, charge: &Charge, now: Timestamp) {
        let mut counts = self.at(now);
        let key = (charge.end, charge.payer);
        let Some(ending) = counts.by_end.get_mut(&key) else { return };

        let count = charge.count.min(*ending);
        *ending -= count;
        if *ending == 0 {
            counts.by_end.remove(&key);
        }
        counts.subtract(charge.payer, count);
    }

    /// Returns the size of a payer's entries.
    pub fn bytes(&self, payer: impl Hash, now: Timestamp) -> u64 {
        self.at(now).by_payer.get(&self.hasher.hash_one(payer)).map_or(0, |count| count * SMALL_RECORD_BYTES)
    }
}
