//! Disk space of the data directory. Writes are rejected while there is still enough space to take a snapshot (which
//! lets the log shrink), to stop, and to start again.
//!
//! | free space                       | effect                                                                           |
//! |----------------------------------|----------------------------------------------------------------------------------|
//! | less than twice what is needed   | logs a warning                                                                   |
//! | less than what is needed         | transfers leadership; as leader, accepts only essential commands                 |
//! | less than a quarter of [`FLOOR`] | as follower, accepts no entries either; the leader sends them again later        |

use crate::{shared::Shared, watchdog::Fault};
use quorate_raft::Command;
use std::{
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};
use tokio::time::{MissedTickBehavior, interval};

/// Space for a stop and a start, in addition to the next snapshot. sled then writes an index of its file and starts a
/// new segment.
const FLOOR: u64 = 32 << 20;

/// On a small disk, at most one part in this many is kept free.
const SMALL: u64 = 8;

/// Interval at which the disk space is checked.
const MEASURE: Duration = Duration::from_secs(1);

/// Disk space of the data directory, in bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Space {
    /// Free space for this process.
    pub free: u64,
    /// Free space below which writes are rejected.
    pub needed: u64,
}

impl Space {
    fn is_short(self) -> bool {
        self.free < self.needed
    }

    pub(crate) fn is_nearly_short(self) -> bool {
        self.free / 2 < self.needed
    }
}

/// Result of the last check.
pub(crate) struct DiskMonitor {
    free: AtomicU64,
    needed: AtomicU64,
    /// Free space below which a follower accepts no entries, in bytes.
    last: AtomicU64,
}

impl Default for DiskMonitor {
    fn default() -> Self {
        Self { free: AtomicU64::new(u64::MAX), needed: AtomicU64::new(0), last: AtomicU64::new(0) }
    }
}

impl DiskMonitor {
    pub fn space(&self) -> Space {
        Space { free: self.free.load(Ordering::Relaxed), needed: self.needed.load(Ordering::Relaxed) }
    }

    /// Whether a follower must reject entries.
    pub fn is_exhausted(&self) -> bool {
        self.space().free < self.last.load(Ordering::Relaxed)
    }
}

impl Shared {
    /// Whether there is enough space for `command`, or it must not wait for a larger disk.
    pub fn has_space_for(&self, command: &Command) -> bool {
        !self.disk_space.space().is_short() || (self.settings.is_essential)(command)
    }
}

/// Checks the disk space while the node runs.
pub(crate) async fn run(shared: Arc<Shared>) {
    let mut ticker = interval(MEASURE);
    ticker.set_missed_tick_behavior(MissedTickBehavior::Delay);
    let mut before = Space { free: u64::MAX, needed: 0 };
    loop {
        ticker.tick().await;
        let Ok(disk) = rustix::fs::statvfs(&shared.settings.data_dir) else { continue };
        // The state store may need as much again for a merge.
        let next_snapshot = 2 * shared.growth.snapshot_bytes() + shared.growth.since_snapshot();
        let floor = FLOOR.min(disk.f_blocks * disk.f_frsize / SMALL);
        let mut now = Space { free: disk.f_bavail * disk.f_frsize, needed: floor + next_snapshot };
        if before.is_short() {
            now.needed += floor / 2; // avoids switching back and forth every second
        }
        shared.disk_space.last.store(floor / 4, Ordering::Relaxed);
        shared.disk_space.free.store(now.free, Ordering::Relaxed);
        shared.disk_space.needed.store(now.needed, Ordering::Relaxed);
        let (free_mb, needed_mb) = (now.free >> 20, now.needed >> 20);
        match (before.is_short(), now.is_short()) {
            (false, true) => {
                tracing::error!(
                    free_mb,
                    needed_mb,
                    "disk nearly full: writes are rejected, reads and revocations continue; free or add disk space"
                );
                shared.hand_over(None, Fault::DiskFull).await;
            }
            (true, false) => tracing::info!(free_mb, "disk space recovered: writes are accepted again"),
            _ if now.is_nearly_short() && !before.is_nearly_short() => {
                tracing::warn!(free_mb, needed_mb, "low disk space: writes will be rejected below `needed_mb`");
            }
            _ => {}
        }
        before = now;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_follower_rejects_entries_only_when_its_last_reserve_is_used() {
        let disk_space = DiskMonitor::default();
        assert!(!disk_space.space().is_short() && !disk_space.is_exhausted(), "before the first measurement");
        disk_space.free.store(8, Ordering::Relaxed);
        disk_space.needed.store(32, Ordering::Relaxed);
        disk_space.last.store(8, Ordering::Relaxed);
        assert!(disk_space.space().is_short() && !disk_space.is_exhausted());
        disk_space.free.store(7, Ordering::Relaxed);
        assert!(disk_space.is_exhausted());
    }
}
