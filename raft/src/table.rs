//! Sorted maps that can outgrow memory: the long-lived state of the actors (ADR 48).
//!
//! A [`Table`] collects writes in a buffer. A full buffer is written to sled in the background, as an immutable
//! *sorted run* of compressed blocks, and runs are merged as they accumulate. Nothing is changed in place, so a clone
//! of a table is a consistent view that costs a few reference counts. Snapshots, dry runs and readers all use clones.
//!
//! The content of a table depends only on the writes (G9). How it is divided into runs differs between nodes.
//!
//! Read `keys` (index entries), `layer` (buffers and runs, and when they are merged), `run` (the stored format),
//! `filter`, `merge`, `storage` (sled, the cache and background threads), and `checkpoint` (what a restart finds).

mod checkpoint;
mod filter;
pub mod keys;
mod layer;
mod merge;
mod run;
mod storage;
#[cfg(test)]
mod tests;

pub use checkpoint::Checkpoint;
pub use storage::{DEFAULT_CACHE_BYTES, StateStore};

use crate::codec;
use bytes::Bytes;
use layer::{Buffer, Layer};
use merge::{Merge, Record};
use serde::{Serialize, de::DeserializeOwned};
use std::{cell::Cell, fmt, io, sync::Arc, thread, time::Duration};

/// Number of full buffers that may wait for the disk. Beyond it, the writer waits too (G8).
const MAX_UNWRITTEN: usize = 3;

/// Time that a node gets for its orderly stop after a failed read.
const STOP: Duration = Duration::from_secs(15);

thread_local! {
    static TOUCHED: Cell<u64> = const { Cell::new(0) };
}

/// Returns the number of records that this thread has read, skipped or written in any table.
pub fn records_touched() -> u64 {
    TOUCHED.get()
}

fn touch() {
    TOUCHED.set(TOUCHED.get() + 1);
}

/// Sorted map of bytes. The default table has no store, and stays in memory.
///
/// Reads may block on the disk. They do not return errors, because no caller could decide anything without the record:
/// a failed read stops the process (G7).
#[derive(Clone, Default)]
pub struct Table {
    store: Option<StateStore>,
    buffer: Buffer,
    /// Earlier writes, newest first.
    layers: Arc<Vec<Arc<Layer>>>,
    /// Number of background jobs that had finished at the last [`compact`](Self::compact).
    seen_jobs: u64,
}

impl fmt::Debug for Table {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Table").field("layers", &self.layers.len()).finish_non_exhaustive()
    }
}

impl PartialEq for Table {
    fn eq(&self, other: &Self) -> bool {
        self.scan(&[]).eq(other.scan(&[]))
    }
}

impl Table {
    /// Creates an empty table in `store`.
    pub fn new(store: &StateStore) -> Self {
        Self { store: Some(store.clone()), ..Self::default() }
    }

    /// Stores a value.
    pub fn insert(&mut self, key: Vec<u8>, value: Vec<u8>) {
        self.write(key, Some(value.into_boxed_slice().into()));
    }

    /// Removes a value, if there is one.
    pub fn remove(&mut self, key: Vec<u8>) {
        if !self.layers.is_empty() {
            return self.write(key, None);
        }
        touch();
        self.buffer.remove(&key);
    }

    /// Replaces the index entries `former` by `next`, without writing those that are in both.
    pub fn update_index(&mut self, mut former: Vec<Vec<u8>>, mut next: Vec<Vec<u8>>) {
        former.sort_unstable();
        next.sort_unstable();
        for key in former.iter().filter(|key| next.binary_search(key).is_err()) {
            self.remove(key.clone());
        }
        for key in next.into_iter().filter(|key| former.binary_search(key).is_err()) {
            self.insert(key, Vec::new());
        }
    }

    fn write(&mut self, key: Vec<u8>, value: Option<Bytes>) {
        touch();
        self.buffer.insert(key.into_boxed_slice().into(), value);
        let Some(store) = self.store.as_ref().filter(|store| self.buffer.bytes() >= store.buffer_bytes()) else {
            return;
        };
        let layer = Layer::of_buffer(std::mem::take(&mut self.buffer), store);
        Arc::make_mut(&mut self.layers).insert(0, layer);
        if let Some(overdue) = self.layers.get(MAX_UNWRITTEN).filter(|layer| layer.unwritten_bytes() > 0) {
            overdue.write(store);
        }
        self.compact();
    }

    /// Starts a merge of runs in the background, if one is due. Cheap enough to call for every command.
    pub fn compact(&mut self) {
        let Some(store) = &self.store else { return };
        let finished = store.finished_jobs();
        if std::mem::replace(&mut self.seen_jobs, finished) != finished
            && let Some(layers) = layer::compacted(&self.layers, store)
        {
            self.layers = Arc::new(layers);
        }
    }

    /// Returns the value of a key.
    pub fn get(&self, key: &[u8]) -> Option<Bytes> {
        touch();
        let (hash, store) = (keys::hash(key), self.store.as_ref());
        self.buffer.get(key).or_else(|| self.layers.iter().find_map(|layer| readable(store, layer.get(key, hash))))?
    }

    /// Whether [`get`](Self::get), or a short [`scan`](Self::scan) for an index term, needs no disk access right now.
    pub fn is_cached(&self, key: &[u8]) -> bool {
        let hash = keys::hash(key);
        self.buffer.get(key).is_some()
            || self.layers.iter().find_map(|layer| layer.is_cached(key, hash)).unwrap_or(true)
    }

    /// Returns the keys that start with `prefix` and their values, in order. Later writes do not affect the iterator.
    pub fn scan(&self, prefix: &[u8]) -> impl Iterator<Item = (Bytes, Bytes)> + Send + use<> {
        self.scan_from(prefix, prefix)
    }

    /// As [`scan`](Self::scan), without the keys before `from`.
    pub fn scan_from(&self, prefix: &[u8], from: &[u8]) -> impl Iterator<Item = (Bytes, Bytes)> + Send + use<> {
        self.scan_with_tombstones(prefix, from).filter_map(|(key, value)| Some((key, value?)))
    }

    /// As [`scan_from`](Self::scan_from), but also returns some removed keys, so that a caller can bound its work.
    /// Which ones differs between nodes.
    pub(crate) fn scan_with_tombstones(
        &self,
        prefix: &[u8],
        from: &[u8],
    ) -> impl Iterator<Item = Record> + Send + use<> {
        let (term, prefix, from) =
            (keys::term_hash(prefix), Bytes::copy_from_slice(prefix), Bytes::copy_from_slice(from));
        let mut sources = vec![self.buffer.scan(&from)];
        sources.extend(self.layers.iter().flat_map(|layer| layer.scan(&prefix, &from, term)));
        let store = self.store.clone();
        let records = readable(store.as_ref(), Merge::new(sources)).map(move |record| readable(store.as_ref(), record));
        records.take_while(move |(key, _)| key.starts_with(&prefix)).inspect(|_| touch())
    }

    /// Whether `other` is a clone of this table, and neither has changed since.
    pub fn is_same(&self, other: &Self) -> bool {
        self.buffer.is_same(&other.buffer) && Arc::ptr_eq(&self.layers, &other.layers)
    }
}

/// Encodes a value of a table.
pub(crate) fn encode(value: &impl Serialize) -> Vec<u8> {
    codec::encode(value).unwrap_or_else(|error| unreachable!("records consist of plain data: {error}"))
}

/// Decodes a value of a table.
pub(crate) fn decode<T: DeserializeOwned>(value: &[u8]) -> T {
    readable(None, codec::decode(value).map_err(Into::into))
}

/// Decodes the first fields of a value.
pub(crate) fn decode_prefix<T: DeserializeOwned>(value: &[u8]) -> T {
    readable(None, codec::decode_prefix(value).map_err(Into::into)).0
}

/// Returns the result of a read, or stops the process.
fn readable<T>(store: Option<&StateStore>, result: io::Result<T>) -> T {
    result.unwrap_or_else(|error| {
        if storage::is_closed(&error) {
            // The node has shut down. This ends the task that outlived it, without a panic message.
            std::panic::resume_unwind(Box::new(error));
        }
        if let Some(store) = store.filter(|store| store.is_watched()) {
            store.fail(&error);
            // This thread has no result to return, so it waits while the node transfers leadership and exits.
            thread::sleep(STOP);
        }
        tracing::error!(%error, "cannot read the state store; aborting. Check the disk. The next start rebuilds a damaged store");
        std::process::abort()
    })
}
