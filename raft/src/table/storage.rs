//! What the tables of a node share: one sled tree, the cache of its blocks, and two background threads.
//!
//! ```text
//! key  run, u64 BE ‖ block, u32 BE ‖ chunk, u32 BE        run 0 holds the checkpoint
//! ```

use crate::store::{
    disk::{Change, Disk, Tree, lock, lower_thread_priority},
    records::corrupt,
};
use bytes::Bytes;
use quick_cache::{Weighter, sync::Cache};
use serde::{Deserialize, Serialize};
use std::{
    collections::BTreeSet,
    io,
    ops::ControlFlow,
    sync::{
        Arc, Mutex,
        atomic::{AtomicBool, AtomicU64, Ordering},
        mpsc,
    },
    thread,
};
use tokio::sync::watch;

/// Default of `store.cache_bytes`. Blocks get a half, parsed documents three eighths, and sled's pages an eighth.
pub const DEFAULT_CACHE_BYTES: u64 = 64 << 20;

/// Largest value in sled. It evicts pages only after every 16 384 accesses, whatever its cache size, so pages must be small.
const CHUNK_BYTES: usize = 1280;

/// Size and CRC-32 of a stored block.
#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct BlockSum {
    bytes: u32,
    crc: u32,
}

impl BlockSum {
    fn of(block: &[u8]) -> Self {
        Self { bytes: block.len() as u32, crc: crc32fast::hash(block) }
    }
}

#[derive(Clone)]
pub(super) struct BlockWeight;

impl Weighter<(u64, usize), Bytes> for BlockWeight {
    fn weight(&self, _: &(u64, usize), block: &Bytes) -> u64 {
        block.len() as u64 + 128
    }
}

/// Queue of background jobs. Flushes have their own, so that a long merge does not hold up writers.
#[derive(Clone, Copy)]
pub(super) enum Queue {
    Flush,
    Merge,
}

type Job = Box<dyn FnOnce() + Send>;

pub(super) struct Backend {
    pub tree: Arc<dyn Tree>,
    pub disk: Arc<dyn Disk>,
}

/// Storage for [`Table`](super::Table)s. It is never the only copy of anything. Cheap to clone.
#[derive(Clone)]
pub struct StateStore(Arc<Shared>);

struct Shared {
    /// `None` after [`StateStore::close`].
    backend: Mutex<Option<Arc<Backend>>>,
    cache: Cache<(u64, usize), Bytes, BlockWeight>,
    buffer_bytes: usize,
    /// `None` on a simulated disk, where jobs run at once.
    queues: Option<[mpsc::Sender<Job>; 2]>,
    finished_jobs: AtomicU64,
    next_run: AtomicU64,
    /// Runs of the stored checkpoint, which outlive the process.
    pinned: Mutex<BTreeSet<u64>>,
    /// The first error.
    failure: watch::Sender<Option<String>>,
    /// Whether an owner stops after an error. It stays set, because reads can still fail while the owner shuts down.
    is_watched: AtomicBool,
}

pub(super) fn key(run: u64, block: u32, chunk: u32) -> [u8; 16] {
    (u128::from(run) << 64 | u128::from(block) << 32 | u128::from(chunk)).to_be_bytes()
}

fn run_of(key: &[u8]) -> u64 {
    key.first_chunk().copied().map_or(0, u64::from_be_bytes)
}

#[derive(Debug, thiserror::Error)]
#[error("the state store is closed")]
struct Closed;

pub(super) fn is_closed(error: &io::Error) -> bool {
    error.get_ref().is_some_and(|cause| cause.is::<Closed>())
}

fn start_worker(name: &str) -> io::Result<mpsc::Sender<Job>> {
    let (sender, jobs) = mpsc::channel::<Job>();
    thread::Builder::new().name(name.into()).spawn(move || {
        lower_thread_priority();
        jobs.into_iter().for_each(|job| job());
    })?;
    Ok(sender)
}

impl StateStore {
    /// Creates the store on `disk`. Each table buffers up to a sixteenth of `cache_bytes`.
    ///
    /// # Errors
    /// Errors of the disk, or if no thread can be started.
    pub fn new(disk: Arc<dyn Disk>, cache_bytes: u64) -> io::Result<Self> {
        let tree = disk.tree("state")?;
        let queues = match disk.latency() {
            None => Some([start_worker("state-flush")?, start_worker("state-merge")?]),
            Some(_) => None,
        };
        let store = Self(Arc::new(Shared {
            backend: Mutex::new(Some(Arc::new(Backend { tree, disk }))),
            cache: Cache::with_weighter((cache_bytes >> 13) as usize + 1, cache_bytes / 2, BlockWeight),
            buffer_bytes: (cache_bytes.min(DEFAULT_CACHE_BYTES) / 16) as usize,
            queues,
            // Differs from a new table's count, so that it looks for a merge at once.
            finished_jobs: AtomicU64::new(1),
            next_run: AtomicU64::new(1),
            pinned: Mutex::default(),
            failure: watch::Sender::default(),
            is_watched: AtomicBool::new(false),
        }));
        store.0.next_run.fetch_add(store.stored_runs()?.pop().unwrap_or(0), Ordering::Relaxed);
        Ok(store)
    }

    /// Releases the files, although tables may still exist. These must not be read any more.
    pub fn close(&self) {
        if self.0.queues.is_some() {
            let backend = lock(&self.0.backend).take();
            drop(backend);
        }
    }

    pub(super) fn backend(&self) -> io::Result<Arc<Backend>> {
        lock(&self.0.backend).clone().ok_or_else(|| io::Error::other(Closed))
    }

    pub(super) fn writable(&self) -> io::Result<Arc<Backend>> {
        if self.has_failed() { Err(io::Error::other("an earlier read or write has failed")) } else { self.backend() }
    }

    /// Stops writing, because sled cannot continue after an error. Not even what it has accepted stays readable, so the
    /// owner of the store has to stop.
    pub(crate) fn fail(&self, error: &io::Error) {
        if !is_closed(error) {
            self.0.failure.send_if_modified(|first| first.is_none() && first.replace(error.to_string()).is_none());
        }
    }

    /// Whether a read or a write has failed.
    pub fn has_failed(&self) -> bool {
        self.0.failure.borrow().is_some()
    }

    /// Returns a channel that gets the first error.
    pub fn watch_failure(&self) -> watch::Receiver<Option<String>> {
        self.0.is_watched.store(true, Ordering::Release);
        self.0.failure.subscribe()
    }

    pub(super) fn is_watched(&self) -> bool {
        self.0.is_watched.load(Ordering::Acquire)
    }

    pub(super) fn cache(&self) -> &Cache<(u64, usize), Bytes, BlockWeight> {
        &self.0.cache
    }

    pub(super) fn buffer_bytes(&self) -> usize {
        self.0.buffer_bytes
    }

    pub(super) fn new_run_id(&self) -> u64 {
        self.0.next_run.fetch_add(1, Ordering::Relaxed)
    }

    pub(super) fn finished_jobs(&self) -> u64 {
        self.0.finished_jobs.load(Ordering::Acquire)
    }

    pub(super) fn spawn(&self, queue: Queue, work: impl FnOnce(&Self) + Send + 'static) {
        let store = self.clone();
        let job = move || {
            work(&store);
            store.0.finished_jobs.fetch_add(1, Ordering::Release);
        };
        match &self.0.queues {
            Some(queues) => queues[queue as usize]
                .send(Box::new(job))
                .unwrap_or_else(|_| self.fail(&io::Error::other("a background thread has ended"))),
            None => job(),
        }
    }

    pub(super) fn write_block(&self, run: u64, number: u32, block: &[u8]) -> io::Result<BlockSum> {
        let backend = self.writable()?;
        (0..)
            .zip(block.chunks(CHUNK_BYTES))
            .try_for_each(|(chunk, bytes)| backend.tree.put(&key(run, number, chunk), bytes))?;
        Ok(BlockSum::of(block))
    }

    pub(super) fn read_block(&self, run: u64, number: u32, sum: BlockSum) -> io::Result<Vec<u8>> {
        let (backend, mut block) = (self.backend()?, Vec::with_capacity(sum.bytes as usize));
        for chunk in 0..sum.bytes.div_ceil(CHUNK_BYTES as u32) {
            block.extend(backend.tree.get(&key(run, number, chunk))?.unwrap_or_default());
        }
        if BlockSum::of(&block) == sum {
            Ok(block)
        } else {
            Err(corrupt(format_args!("block {number} of run {run} is missing or damaged")))
        }
    }

    /// Replaces the set of runs that [`release`](Self::release) keeps.
    pub(super) fn pin(&self, runs: BTreeSet<u64>) {
        *lock(&self.0.pinned) = runs;
    }

    /// Deletes a run in the background, unless it is pinned.
    pub(super) fn release(&self, run: u64) {
        if !lock(&self.0.pinned).contains(&run) {
            self.spawn(Queue::Merge, move |store| store.delete(run).unwrap_or_else(|error| store.fail(&error)));
        }
    }

    fn delete(&self, run: u64) -> io::Result<()> {
        self.writable()?.tree.scan(&key(run, 0, 0), &mut |key, _| {
            if run_of(key) != run {
                return Ok(ControlFlow::Break(()));
            }
            self.writable()?.tree.write(vec![Change::Remove(key.into())]).map(ControlFlow::Continue)
        })
    }

    /// Returns the ids of all runs on the disk, complete or not, in ascending order.
    pub(super) fn stored_runs(&self) -> io::Result<Vec<u64>> {
        let (backend, mut runs) = (self.backend()?, Vec::<u64>::new());
        loop {
            let (from, mut found) = (runs.last().map_or(1, |last| last + 1), None);
            backend.tree.scan(&key(from, 0, 0), &mut |key, _| {
                found = Some(run_of(key));
                Ok(ControlFlow::Break(()))
            })?;
            match found {
                Some(run) if run >= from => runs.push(run),
                Some(_) => return Err(corrupt("keys are out of order")),
                None => return Ok(runs),
            }
        }
    }
}
