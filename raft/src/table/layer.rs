//! The layers of a table. A layer begins as a full buffer or as several runs, and a background job turns it into one
//! run with the same content. So all clones of a table benefit from the job, and none can notice it.

use super::{
    merge::{Merge, Source},
    run::Run,
    storage::{Queue, StateStore},
};
use crate::store::disk::lock;
use bytes::Bytes;
use imbl::OrdMap;
use std::{
    io,
    ops::Bound,
    sync::{Arc, Mutex},
};

/// Memory of a buffered record beside its key and value.
const RECORD_OVERHEAD: usize = 160;

/// A run is merged with the newer ones when these have so many times its records.
const GROWTH: u64 = 3;

/// Recent writes, in memory.
#[derive(Clone, Default)]
pub struct Buffer {
    records: OrdMap<Bytes, Option<Bytes>>,
    bytes: usize,
}

fn size(key_length: usize, value: Option<&Bytes>) -> usize {
    RECORD_OVERHEAD + key_length + value.map_or(0, Bytes::len)
}

impl Buffer {
    pub fn bytes(&self) -> usize {
        self.bytes
    }

    pub fn is_same(&self, other: &Self) -> bool {
        self.records.ptr_eq(&other.records)
    }

    pub fn insert(&mut self, key: Bytes, value: Option<Bytes>) {
        let length = key.len();
        self.bytes += size(length, value.as_ref());
        self.bytes -= self.records.insert(key, value).map_or(0, |former| size(length, former.as_ref()));
    }

    /// Removes a record without leaving a tombstone.
    pub fn remove(&mut self, key: &[u8]) {
        self.bytes -= self.records.remove(key).map_or(0, |former| size(key.len(), former.as_ref()));
    }

    pub fn get(&self, key: &[u8]) -> Option<Option<Bytes>> {
        self.records.get(key).cloned()
    }

    pub fn scan(&self, from: &Bytes) -> Source {
        let (records, mut from) = (self.records.clone(), Bound::Included(from.clone()));
        Box::new(std::iter::from_fn(move || {
            let (key, value) = records.range::<_, Bytes>((from.as_ref(), Bound::Unbounded)).next()?;
            from = Bound::Excluded(key.clone());
            Some(Ok((key.clone(), value.clone())))
        }))
    }

    pub fn write(&self, store: &StateStore) -> io::Result<Run> {
        let records = self.records.iter().map(|(key, value)| Ok((key.clone(), value.clone())));
        Run::write(store, records, self.records.len() as u64)
    }
}

#[derive(Clone)]
enum Content {
    Buffer(Buffer),
    /// Newest first. There are several while a merge is pending.
    Runs(Arc<[Arc<Run>]>),
}

pub struct Layer {
    content: Mutex<Content>,
    /// Whether no older layer exists, so that a merge can drop tombstones.
    is_oldest: bool,
    /// Held while the layer is written.
    writing: Mutex<()>,
}

impl Layer {
    fn new(content: Content, is_oldest: bool) -> Arc<Self> {
        Arc::new(Self { content: Mutex::new(content), is_oldest, writing: Mutex::default() })
    }

    pub fn of_run(run: Arc<Run>) -> Arc<Self> {
        Self::new(Content::Runs([run].into()), false)
    }

    /// Creates a layer, and starts to write it.
    pub fn of_buffer(buffer: Buffer, store: &StateStore) -> Arc<Self> {
        Self::new(Content::Buffer(buffer), false).scheduled(store, Queue::Flush)
    }

    fn scheduled(self: Arc<Self>, store: &StateStore, queue: Queue) -> Arc<Self> {
        let layer = Arc::downgrade(&self);
        store.spawn(queue, move |store| layer.upgrade().into_iter().for_each(|layer| layer.write(store)));
        self
    }

    fn content(&self) -> Content {
        lock(&self.content).clone()
    }

    /// Turns the layer into one run. After an error it stays as it is, and remains readable.
    pub fn write(&self, store: &StateStore) {
        let _writing = lock(&self.writing);
        let written = match self.content() {
            Content::Buffer(buffer) => buffer.write(store),
            Content::Runs(runs) if runs.len() == 1 => return,
            Content::Runs(runs) => Merge::new(runs.iter().map(|run| run.scan(&Bytes::new(), &Bytes::new())).collect())
                .and_then(|all| {
                    let kept = all.filter(|record| !(self.is_oldest && matches!(record, Ok((_, None)))));
                    Run::write(store, kept, runs.iter().map(|run| run.records()).sum())
                }),
        };
        match written {
            Ok(run) => {
                let former = std::mem::replace(&mut *lock(&self.content), Content::Runs([Arc::new(run)].into()));
                drop(former); // after the lock, which readers need
            }
            Err(error) => store.fail(&error),
        }
    }

    pub fn unwritten_bytes(&self) -> usize {
        match self.content() {
            Content::Buffer(buffer) => buffer.bytes,
            Content::Runs(_) => 0,
        }
    }

    /// Returns the runs, unless the layer is still in memory.
    pub fn runs(&self) -> Option<Arc<[Arc<Run>]>> {
        match self.content() {
            Content::Buffer(_) => None,
            Content::Runs(runs) => Some(runs),
        }
    }

    /// See [`Run::get`].
    pub fn get(&self, key: &[u8], hash: u64) -> io::Result<Option<Option<Bytes>>> {
        match self.content() {
            Content::Buffer(buffer) => Ok(buffer.get(key)),
            Content::Runs(runs) => {
                runs.iter().filter(|run| run.may_contain(hash)).find_map(|run| run.get(key).transpose()).transpose()
            }
        }
    }

    /// See [`Run::is_cached`].
    pub fn is_cached(&self, key: &[u8], hash: u64) -> Option<bool> {
        match self.content() {
            Content::Buffer(buffer) => buffer.get(key).map(|_| true),
            Content::Runs(runs) => runs.iter().filter(|run| run.may_contain(hash)).find_map(|run| run.is_cached(key)),
        }
    }

    /// Returns the sources of a scan, without the runs that lack `term`.
    pub fn scan(&self, prefix: &Bytes, from: &Bytes, term: Option<u64>) -> Vec<Source> {
        match self.content() {
            Content::Buffer(buffer) => vec![buffer.scan(from)],
            Content::Runs(runs) => runs
                .iter()
                .filter(|run| term.is_none_or(|hash| run.may_contain(hash)))
                .map(|run| run.scan(prefix, from))
                .collect(),
        }
    }
}

/// Starts a merge if one is due and none is pending, and returns the new layers.
///
/// Runs grow geometrically, so their number is logarithmic. All are merged when the newer ones have half as many
/// records as the oldest, which bounds the space of overwritten and removed records.
pub fn compacted(layers: &[Arc<Layer>], store: &StateStore) -> Option<Vec<Arc<Layer>>> {
    let start = layers.iter().rposition(|layer| layer.runs().is_none()).map_or(0, |last| last + 1);
    let single = |layer: &Arc<Layer>| layer.runs().filter(|runs| runs.len() == 1).map(|runs| runs[0].clone());
    let runs: Vec<Arc<Run>> = layers[start..].iter().map(single).collect::<Option<_>>()?;
    let (mut newer, mut due) = (0, None);
    for (count, run) in (1..).zip(&runs) {
        let threshold = if count == runs.len() { run.records() / 2 } else { run.records() * GROWTH };
        if newer > threshold {
            due = Some(count);
        }
        newer += run.records();
    }
    let count = due?;
    let merged = Layer::new(Content::Runs(runs[..count].into()), count == runs.len()).scheduled(store, Queue::Merge);
    Some([&layers[..start], &[merged], &layers[start + count..]].concat())
}
