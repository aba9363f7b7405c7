//! Returns the free memory of glibc's heaps to the operating system (G8).
//!
//! glibc has up to eight heaps for each core, and keeps each at its peak size. Snapshots, digests and long searches run
//! on changing threads, so each of them would leave tens of megabytes in another heap. jemalloc needs no help.

use super::http::memory;
use std::{io, thread, time::Duration};

/// Growth of resident memory after which the heaps are trimmed. That locks each of them for milliseconds, so a node
/// whose memory is level never does it.
const GROWTH: u64 = 64 << 20;
const INTERVAL: Duration = Duration::from_secs(1);

/// Starts the thread that watches resident memory until the process ends.
pub fn start() -> io::Result<()> {
    let watch = || {
        let mut lowest = memory::used().unwrap_or(0);
        loop {
            thread::sleep(INTERVAL);
            lowest = trim_if_grown(lowest).unwrap_or(lowest);
        }
    };
    thread::Builder::new().name("heap-trim".into()).spawn(watch).map(drop)
}

/// Takes and returns the lowest resident memory since the last trim.
fn trim_if_grown(lowest: u64) -> Option<u64> {
    let used = memory::used()?;
    if used < lowest + GROWTH {
        return Some(used.min(lowest));
    }
    trim();
    memory::used()
}

#[expect(unsafe_code, reason = "neither the standard library nor rustix wraps `malloc_trim`")]
fn trim() {
    // SAFETY: the function has no preconditions, is thread-safe, and releases only memory that is not allocated.
    unsafe { libc::malloc_trim(0) };
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::hint::black_box;

    #[test]
    fn free_memory_between_live_allocations_is_returned() {
        let before = memory::used().unwrap();
        let blocks: Vec<_> = (0..8192).map(|_| black_box(vec![1_u8; 64 << 10])).collect();
        let live: Vec<_> = blocks.into_iter().step_by(16).collect();
        let peak = memory::used().unwrap();
        let after = trim_if_grown(before).unwrap();
        assert!(after + (256 << 20) < peak, "{before} {peak} {after}");
        drop(black_box(live));
    }
}
