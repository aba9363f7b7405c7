//! Interface to the disk: sorted trees of small records, and fsync. Everything above it (packing, truncation,
//! purge, snapshots) is the same code for real disks and for the memory disk, which can simulate a power failure.
//!
//! An implementation must guarantee:
//! - A write is visible to reads at once.
//! - Writes before a successful [`Disk::fsync`] survive a crash.
//! - Of later writes, a crash keeps a prefix, in the order of the writes.
//! - One [`Tree::write`] is kept or lost as a whole.
//!
//! After any error from a write or an fsync, the disk is not used any more.

use std::{
    io,
    ops::{Bound, ControlFlow},
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    thread,
    time::Duration,
};
use tokio::sync::oneshot;

/// Storage for trees. A node has two disks, one for the log and one for snapshots, so that writing a snapshot does not
/// slow down the log's fsyncs.
pub trait Disk: Send + Sync + 'static {
    /// Returns the tree with this name. Creates it if necessary.
    fn tree(&self, name: &str) -> io::Result<Arc<dyn Tree>>;

    /// Returns the names of all trees.
    fn trees(&self) -> io::Result<Vec<String>>;

    /// Deletes a tree with its contents.
    fn drop_tree(&self, name: &str) -> io::Result<()>;

    /// Flushes everything that was written before, so that it survives a power failure.
    fn fsync(&self) -> io::Result<()>;

    /// Checks that the assumptions behind [`Disk::fsync`] still hold.
    fn check(&self) -> io::Result<()>;

    /// `None`: calls block on hardware, so they must run on a thread that may block. `Some`: calls return at once on
    /// any thread, and the caller should let this time pass before an fsync (simulation).
    fn latency(&self) -> Option<Duration>;
}

/// Records, sorted by key.
pub trait Tree: Send + Sync + 'static {
    /// Stores a record. Replaces an existing one.
    fn put(&self, key: &[u8], value: &[u8]) -> io::Result<()>;

    /// Applies all changes atomically.
    fn write(&self, changes: Vec<Change>) -> io::Result<()>;

    /// Returns the record under `key`.
    fn get(&self, key: &[u8]) -> io::Result<Option<Vec<u8>>>;

    /// Returns the record with the greatest key that is less than or equal to `key`.
    fn floor(&self, key: &[u8]) -> io::Result<Option<(Vec<u8>, Vec<u8>)>>;

    /// Calls `visit` for records in key order, starting at `from`, until it stops or fails.
    fn scan(&self, from: &[u8], visit: Visit<'_>) -> io::Result<()>;
}

/// Callback that gets the key and value of a record.
pub type Visit<'a> = &'a mut dyn FnMut(&[u8], &[u8]) -> io::Result<ControlFlow<()>>;

/// Implements [`Tree::scan`] without holding a lock while `visit` runs. `next` returns the first record after a bound.
pub(super) fn walk(
    from: &[u8],
    visit: Visit<'_>,
    next: impl Fn(Bound<&[u8]>) -> io::Result<Option<(Vec<u8>, Vec<u8>)>>,
) -> io::Result<()> {
    let mut from = Bound::Included(from.to_vec());
    while let Some((key, value)) = next(from.as_ref().map(Vec::as_slice))? {
        if visit(&key, &value)?.is_break() {
            break;
        }
        from = Bound::Excluded(key);
    }
    Ok(())
}

/// One change of a [`Tree::write`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Change {
    /// Stores a record. Replaces an existing one.
    Put(Vec<u8>, Vec<u8>),
    /// Removes a record, if there is one.
    Remove(Vec<u8>),
}

/// Disks of one node.
#[derive(Clone)]
pub struct Disks {
    /// Disk for the log, vote, committed index, identity.
    pub log: Arc<dyn Disk>,
    /// Disk for snapshots.
    pub snap: Arc<dyn Disk>,
}

/// Runs `work`, which uses `disk`, on a thread that may block.
pub(super) async fn run_blocking<T: Send + 'static>(
    disk: &Arc<dyn Disk>,
    work: impl FnOnce() -> io::Result<T> + Send + 'static,
) -> io::Result<T> {
    match disk.latency() {
        None => tokio::task::spawn_blocking(work).await.map_err(io::Error::other)?,
        Some(latency) => {
            settle(latency).await;
            work()
        }
    }
}

/// Lowers the priority of the current thread. At niceness 5, it gets about a third of a normal share when all cores are
/// busy. If that is not allowed, the priority stays normal.
#[cfg(target_os = "linux")]
pub(crate) fn lower_thread_priority() {
    const NICENESS: i32 = 5;
    if let Err(error) = rustix::process::setpriority_process(None, NICENESS) {
        tracing::debug!(%error, name = thread::current().name(), "cannot lower the thread's priority");
    }
}

/// Keeps the priority: only Linux has a niceness per thread. Elsewhere, `setpriority` would slow down the whole process.
#[cfg(not(target_os = "linux"))]
pub(crate) fn lower_thread_priority() {}

/// Runs long work with low priority on a separate thread, so that it does not slow down requests.
pub(super) async fn run_low_priority<T: Send + 'static>(
    disk: &Arc<dyn Disk>,
    work: impl FnOnce() -> io::Result<T> + Send + 'static,
) -> io::Result<T> {
    if disk.latency().is_some() {
        return run_blocking(disk, work).await;
    }
    in_background("raft-snapshot", work).await
}

/// Runs `work` on a new thread with low priority.
pub(super) async fn in_background<T: Send + 'static>(
    name: &'static str,
    work: impl FnOnce() -> io::Result<T> + Send + 'static,
) -> io::Result<T> {
    let (done, result) = oneshot::channel();
    let task = move || {
        lower_thread_priority();
        drop(done.send(work())); // the node is stopping
    };
    thread::Builder::new().name(name.into()).spawn(task)?;
    result.await.map_err(|_| io::Error::other(format!("the thread {name} panicked")))?
}

/// Waits for the simulated latency.
pub(super) async fn settle(latency: Duration) {
    if !latency.is_zero() {
        tokio::time::sleep(latency).await;
    }
}

/// Locks a mutex and ignores poisoning: no critical section of the store leaves a value half changed when it panics.
pub(crate) fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
