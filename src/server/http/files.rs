//! Limit of open files. Connections, disk and peers share it, and the first operation that exceeds it fails.

use rustix::process::{Resource, getrlimit, setrlimit};
use std::{fs, io, path::Path};

/// Minimum and maximum number of descriptors reserved for disk, peers and everything except HTTP connections. The
/// reserve is a quarter of the limit, within this range.
const RESERVE: (u64, u64) = (128, 4096);

/// Highest limit that the system accepts, whatever the allowed maximum is. macOS reports no maximum, but may reject
/// more than `OPEN_MAX`.
const CEILING: Option<u64> = if cfg!(target_os = "macos") { Some(10_240) } else { None };

/// Raises the limit of open files to the allowed maximum and returns it. `None`: no limit.
pub fn raise_limit() -> Option<u64> {
    let mut limit = getrlimit(Resource::Nofile);
    let highest = limit.maximum.into_iter().chain(CEILING).min();
    if limit.current.is_some_and(|current| highest.is_none_or(|highest| current < highest)) {
        let before = limit.current;
        limit.current = highest;
        if let Err(error) = setrlimit(Resource::Nofile, limit) {
            tracing::warn!(%error, limit = before, "the limit of open files could not be raised");
            return before;
        }
    }
    limit.current
}

/// Returns the number of HTTP connections that a limit of open files allows.
pub fn room_for_connections(limit: Option<u64>) -> usize {
    let Some(limit) = limit else { return usize::MAX };
    let reserve = (limit / 4).clamp(RESERVE.0, RESERVE.1);
    usize::try_from(limit.saturating_sub(reserve).max(limit / 4).max(1)).unwrap_or(usize::MAX)
}

/// Returns the number of open files; `None` if it cannot be determined.
pub fn open() -> Option<u64> {
    match fs::read_dir(Path::new("/dev/fd")) {
        // The directory itself is open while it is read.
        Ok(entries) => Some((entries.count() as u64).saturating_sub(1)),
        Err(error) if is_exhausted(&error) => getrlimit(Resource::Nofile).current,
        Err(_) => None,
    }
}

/// Whether an operation failed because no descriptor was available, in this process or in the whole system.
pub fn is_exhausted(error: &io::Error) -> bool {
    let codes = [rustix::io::Errno::MFILE, rustix::io::Errno::NFILE];
    codes.iter().any(|code| error.raw_os_error() == Some(code.raw_os_error()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn connections_leave_room_for_disk_and_peers() {
        for (limit, room) in [(256, 128), (400, 272), (1024, 768), (65_536, 61_440), (64, 16)] {
            assert_eq!(room_for_connections(Some(limit)), room, "{limit}");
        }
        assert_eq!(room_for_connections(None), usize::MAX);
    }

    #[test]
    fn open_files_are_counted() {
        let held: Vec<_> = (0..100).map(|_| fs::File::open("/dev/null").expect("opens")).collect();
        // Other tests open and close files at the same time.
        assert!(open().expect("visible") >= held.len() as u64);
        assert!(is_exhausted(&io::Error::from(rustix::io::Errno::MFILE)));
        assert!(!is_exhausted(&io::ErrorKind::NotFound.into()));
    }
}
