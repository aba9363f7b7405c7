//! Measures the log, to decide when a snapshot is due and how much of the log to keep.

use super::disk::lock;
use std::{
    collections::VecDeque,
    sync::{
        Mutex,
        atomic::{AtomicU64, Ordering},
    },
};

/// Size of the log above which it need not reach that of the snapshot, but only the fraction 1 / [`LARGE_DIVISOR`] of it.
/// The log takes disk space, a restart after a crash replays it, and the checkpoint keeps the records that it replaced.
const LARGE_LOG: u64 = 256 << 20;
const LARGE_DIVISOR: u64 = 8;

/// Size of the log since the current snapshot, and size of that snapshot.
#[derive(Debug, Default)]
pub struct Growth {
    appended: AtomicU64,
    covered: AtomicU64,
    size: AtomicU64,
    taken: AtomicU64,
    marks: Mutex<Marks>,
}

/// Positions in the log, about [`MARK`] bytes apart.
#[derive(Debug, Default)]
struct Marks {
    /// Index of an entry, and the bytes of all entries before it.
    places: VecDeque<(u64, u64)>,
    total: u64,
}

/// Distance between two marks, in bytes.
const MARK: u64 = 1 << 20;

impl Marks {
    fn add(&mut self, index: u64, bytes: usize) {
        // Truncated entries still count, because the result need not be exact.
        while self.places.back().is_some_and(|&(marked, _)| marked >= index) {
            self.places.pop_back();
        }
        if self.places.back().is_none_or(|&(_, before)| self.total - before >= MARK) {
            self.places.push_back((index, self.total));
        }
        self.total += bytes as u64;
    }
}

impl Growth {
    /// Returns the bytes of log entries appended since the current snapshot was taken.
    pub fn since_snapshot(&self) -> u64 {
        self.appended().saturating_sub(self.covered.load(Ordering::Relaxed))
    }

    /// Returns the size of the current snapshot in bytes, or 0 if there is none.
    pub fn snapshot_bytes(&self) -> u64 {
        self.size.load(Ordering::Relaxed)
    }

    /// Whether a snapshot should be taken. The threshold is at least `floor` bytes of log, and grows with the snapshot, so
    /// that the cost of snapshots is a bounded share of the cost of writing.
    pub fn is_due(&self, floor: u64) -> bool {
        let size = self.snapshot_bytes();
        self.since_snapshot() > size.min(LARGE_LOG).max(size / LARGE_DIVISOR).max(floor)
    }

    /// Returns the number of snapshots taken or installed since the start.
    pub fn snapshots(&self) -> u64 {
        self.taken.load(Ordering::Relaxed)
    }

    /// Returns the index at which the last `bytes` of the log begin, or a slightly earlier one. Returns `None` if the
    /// log is shorter.
    pub fn last(&self, bytes: u64) -> Option<u64> {
        let mut marks = lock(&self.marks);
        let total = marks.total;
        while marks.places.get(1).is_some_and(|&(_, before)| total - before >= bytes) {
            marks.places.pop_front();
        }
        marks.places.front().filter(|&&(_, before)| total - before >= bytes).map(|&(index, _)| index)
    }

    pub(super) fn appended(&self) -> u64 {
        self.appended.load(Ordering::Relaxed)
    }

    /// Counts an entry that is not part of the current snapshot.
    pub(super) fn append(&self, index: u64, bytes: usize) {
        self.appended.fetch_add(bytes as u64, Ordering::Relaxed);
        self.found(index, bytes);
    }

    /// Counts an entry that the current snapshot also contains.
    pub(super) fn found(&self, index: u64, bytes: usize) {
        lock(&self.marks).add(index, bytes);
    }

    pub(super) fn snapshot(&self, covered: u64, size: u64) {
        self.covered.store(covered, Ordering::Relaxed);
        self.size.store(size, Ordering::Relaxed);
        self.taken.fetch_add(1, Ordering::Relaxed);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_log_of_a_large_state_stays_a_fraction_of_it() {
        for (snapshot_mib, log_mib) in [(1, 64), (100, 100), (1300, 256), (8000, 1000)] {
            let growth = Growth::default();
            growth.snapshot(0, snapshot_mib << 20);
            growth.append(1, log_mib << 20);
            assert!(!growth.is_due(64 << 20));
            growth.append(2, 1);
            assert!(growth.is_due(64 << 20));
        }
    }
}
