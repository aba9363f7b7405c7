//! Memory of this process, which grows with the number of live tokens and sessions, and its limit. Only Linux reports
//! them; elsewhere both are unknown, and their metrics are left out.

use rustix::process::{Resource, getrlimit};
use std::{fs, path::Path};

/// Root of the control groups.
const GROUPS: &str = "/sys/fs/cgroup";

/// Returns the resident memory of this process in bytes; `None` if it cannot be determined.
pub fn used() -> Option<u64> {
    let pages = proc_file("self/statm")?;
    Some(pages.split(' ').nth(1)?.parse::<u64>().ok()? * rustix::param::page_size() as u64)
}

/// Returns the resident memory of a script worker, without the program that it shares with the node; 0 if it has ended.
pub fn used_by_worker(process_id: u32) -> u64 {
    let pages = proc_file(&format!("{process_id}/statm")).unwrap_or_default();
    let field = |index| pages.split(' ').nth(index).and_then(|pages| pages.parse::<u64>().ok()).unwrap_or(0);
    field(1).saturating_sub(field(2)) * rustix::param::page_size() as u64
}

/// Returns the bytes beyond which the system ends this process: the lowest of the limits of its control groups, its
/// `RLIMIT_DATA`, and the memory of the machine.
pub fn limit() -> Option<u64> {
    if !cfg!(target_os = "linux") {
        return None;
    }
    let groups = proc_file("self/cgroup").unwrap_or_default();
    let version_2 = group_limit(&groups, "0::/", Path::new(GROUPS), "memory.max");
    let version_1 = group_limit(&groups, ":memory:/", &Path::new(GROUPS).join("memory"), "memory.limit_in_bytes");
    [version_2, version_1, getrlimit(Resource::Data).current, machine()].into_iter().flatten().min()
}

/// Returns the lowest limit in `file` of the group that follows `marker` in `groups`, and of its parents below `root`.
fn group_limit(groups: &str, marker: &str, root: &Path, file: &str) -> Option<u64> {
    let group = root.join(groups.lines().find_map(|line| Some(line.split_once(marker)?.1)).unwrap_or_default());
    let groups = group.ancestors().take_while(|dir| dir.starts_with(root));
    groups.filter_map(|dir| fs::read_to_string(dir.join(file)).ok()?.trim().parse().ok()).min()
}

fn machine() -> Option<u64> {
    let memory = proc_file("meminfo")?;
    let total = memory.lines().find_map(|line| line.strip_prefix("MemTotal:"))?;
    Some(total.trim().strip_suffix("kB")?.trim().parse::<u64>().ok()? * 1024)
}

/// Reads a file of Linux's `/proc`.
fn proc_file(name: &str) -> Option<String> {
    if cfg!(target_os = "linux") { fs::read_to_string(Path::new("/proc").join(name)).ok() } else { None }
}

#[cfg(test)]
#[cfg(target_os = "linux")]
mod tests {
    use super::*;

    #[test]
    fn memory_in_use_is_below_its_limit() {
        let (used, limit) = (used().expect("Linux"), limit().expect("Linux"));
        assert!(1 << 20 < used && used < limit && limit <= machine().expect("Linux"), "{used} {limit}");
    }
}
