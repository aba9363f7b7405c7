//! Simulated power failures while a store works on a real directory: the next start finds everything that was reported
//! durable.
//!
//! A power failure leaves each file with the length that it had when its last `fsync` or `fdatasync` began, and with
//! the content that was written. Data may reach the disk in any order, but the new length of a file is in the journal
//! of the file system, which a sync commits. In this way, sled 0.34 lost pages that it had moved to the end of its file
//! after it had overwritten their old location.
//!
//! Linux only: the test replaces `fsync` and `fdatasync`, and on macOS the standard library calls neither.

#![cfg(target_os = "linux")]
#![allow(unsafe_code, reason = "replaces functions of the C library, which pass raw file descriptors")]

use openraft::{
    StorageHelper,
    storage::{IOFlushed, RaftLogReader, RaftLogStorage, RaftSnapshotBuilder, RaftStateMachine},
    type_config::TypeConfigExt,
};
use quorate_raft::{
    state::PlainActors,
    store::{Entry, Opened, TypeConfig, Vote, open},
};
use std::{
    collections::BTreeMap,
    ffi::c_int,
    fs::{self, File},
    io,
    mem::ManuallyDrop,
    os::{fd::FromRawFd, unix::fs::MetadataExt},
    path::Path,
    sync::{
        Arc, Mutex, PoisonError, RwLock,
        atomic::{AtomicBool, AtomicU64, Ordering},
    },
    time::Duration,
};
use tempfile::TempDir;

#[path = "replicated/support/entries.rs"]
mod entries;
use entries::{NODE, document, id, normal};

/// Length of each file when its last sync began, by inode, with the number of that sync, because syncs overlap.
static SYNCED: Mutex<Option<BTreeMap<u64, (u64, u64)>>> = Mutex::new(None);
static SYNCS: Mutex<u64> = Mutex::new(0);
/// Syncs take a read lock, a simulated power failure takes the write lock.
static POWER: RwLock<()> = RwLock::new(());

fn noted(file: c_int, sync: impl FnOnce(&File) -> rustix::io::Result<()>) -> c_int {
    let _on = POWER.read().unwrap_or_else(PoisonError::into_inner);
    // SAFETY: the caller's descriptor stays open during the call, and is not closed here.
    let file = ManuallyDrop::new(unsafe { File::from_raw_fd(file) });
    let (number, before) = {
        let mut syncs = SYNCS.lock().unwrap_or_else(PoisonError::into_inner);
        *syncs += 1;
        (*syncs, file.metadata().expect("an open file"))
    };
    std::thread::sleep(Duration::from_millis(1)); // so that power failures happen during a sync
    if sync(&file).is_err() {
        return -1;
    }
    let mut synced = SYNCED.lock().unwrap_or_else(PoisonError::into_inner);
    let last = synced.get_or_insert_default().entry(before.ino()).or_default();
    *last = (*last).max((number, before.len()));
    0
}

// SAFETY: name and types are those of the C library's function, which the standard library calls.
#[unsafe(no_mangle)]
extern "C" fn fdatasync(file: c_int) -> c_int {
    noted(file, |file| rustix::fs::fdatasync(file))
}

// SAFETY: as above.
#[unsafe(no_mangle)]
extern "C" fn fsync(file: c_int) -> c_int {
    noted(file, |file| rustix::fs::fsync(file))
}

/// Returns what a file is asked for; `None` if the store has removed or renamed it since the directory was read. Syncs stand
/// still meanwhile, so the store needs neither the old name nor the new one yet.
fn still_there<T>(asked: io::Result<T>) -> Option<T> {
    match asked {
        Err(error) if error.kind() == io::ErrorKind::NotFound => None,
        asked => Some(asked.expect("readable")),
    }
}

/// Copies `from` as a power failure leaves it.
fn cut(from: &Path, to: &Path) {
    fs::create_dir_all(to).expect("made");
    for entry in fs::read_dir(from).expect("read") {
        let entry = entry.expect("an entry");
        let (path, copy) = (entry.path(), to.join(entry.file_name()));
        if entry.file_type().expect("a type").is_dir() {
            cut(&path, &copy);
            continue;
        }
        let Some(inode) = still_there(entry.metadata()).map(|file| file.ino()) else { continue };
        let synced = SYNCED.lock().unwrap_or_else(PoisonError::into_inner);
        let length = synced.as_ref().and_then(|synced| synced.get(&inode)).map_or(0, |&(_, length)| length);
        let Some(written) = still_there(fs::copy(&path, &copy)) else { continue };
        File::options().write(true).open(&copy).expect("opens").set_len(length.min(written)).expect("cut");
    }
}

/// Appends large and small entries, takes snapshots and purges, until `stop` is set.
async fn work(mut store: Opened, told: Arc<AtomicU64>, stop: Arc<AtomicBool>) {
    store.identity.claim_node(NODE).await.expect("ours");
    store.log.save_vote(&Vote::new_committed(1, NODE)).await.expect("voted");
    let mut next = 0;
    while !stop.load(Ordering::Relaxed) {
        // Eight of 300 KB in one group, as many clients cause them, or a few small ones.
        let size = if next % 48 < 32 { 300_000 } else { 500 };
        let group: Vec<Entry> = (next..next + 8).map(|n| normal(1, n, vec![document(n % 64, size)])).collect();
        let last = group[7].log_id;
        let (done, flushed) = TypeConfig::oneshot();
        store.log.append(group.clone(), IOFlushed::signal(done)).await.expect("appends");
        flushed.await.expect("answered").expect("durable");
        told.store(last.index + 1, Ordering::SeqCst);
        store.log.save_committed(Some(last)).await.expect("noted");
        let entries = futures_util::stream::iter(group.into_iter().map(|entry| Ok((entry, None))));
        store.machine.apply(entries).await.expect("applied");
        next += 8;
        if next % 40 == 0 {
            store.machine.get_snapshot_builder().await.build_snapshot().await.expect("a snapshot");
            store.log.purge(id(1, next - 17)).await.expect("purged");
        }
    }
    let released = store.released;
    drop((store.log, store.machine, store.snapshots));
    released.wait().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_power_cut_loses_no_acknowledged_write() {
    const CUTS: u64 = 40;
    const ENTRIES: u64 = 200;
    let dir = TempDir::new().expect("a directory");
    let (data, told, stop) = (dir.path().join("data"), Arc::<AtomicU64>::default(), Arc::<AtomicBool>::default());
    let store = open(&data, Arc::new(PlainActors::default())).await.expect("opens");
    let working = tokio::spawn(work(store, told.clone(), stop.clone()));

    // A slow machine needs more cuts, until enough entries are written.
    let needs_entries = || told.load(Ordering::SeqCst) <= ENTRIES && !working.is_finished();
    for number in (0..).take_while(|number| *number < CUTS || needs_entries()) {
        tokio::time::sleep(Duration::from_millis(7 + 37 * number % 101)).await;
        let left = dir.path().join("left");
        let told = {
            let _off = POWER.write().unwrap_or_else(PoisonError::into_inner);
            let told = told.load(Ordering::SeqCst);
            cut(&data, &left);
            told
        };
        let actors = Arc::<PlainActors>::default();
        let store = open(&left, actors.clone()).await;
        let mut store = store.unwrap_or_else(|error| panic!("cut {number} after {told} entries: {error}"));
        let Opened { log, machine, .. } = &mut store;
        let recovered = StorageHelper::new(log, machine).with_id(NODE).get_initial_state().await;
        recovered.unwrap_or_else(|error| panic!("cut {number} after {told} entries: {error}"));
        let state = log.get_log_state().await.expect("there");
        let (begin, end) = (state.last_purged_log_id.map_or(0, |id| id.index + 1), state.last_log_id);
        assert!(end.map_or(0, |id| id.index + 1) >= told, "cut {number}: the log ends at {end:?} of {told}");
        let entries = log.get_log_reader().await.try_get_log_entries(begin..).await.expect("read");
        assert!(entries.iter().map(|entry| entry.log_id.index).eq(begin..end.map_or(0, |id| id.index + 1)));
        let released = store.released;
        drop((store.log, store.machine, store.snapshots));
        released.wait().await;
        fs::remove_dir_all(&left).expect("removed");
    }
    stop.store(true, Ordering::Relaxed);
    working.await.expect("worked");
    assert!(told.load(Ordering::SeqCst) > ENTRIES, "too little happened: {told:?}");
}
