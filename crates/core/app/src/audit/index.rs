//! Index of the audit files, in sled. It tells a search which chunks of a file can contain its events.
//!
//! A thread of its own reads the files, so recording does not depend on it. The index is local and derived: what is
//! missing or damaged is read again. Each file has its own table, which is dropped with the file.
//!
//! ```text
//! 'c' ‖ start of a chunk, u64 BE      its end, and the times of its events
//! index 't': hash of a term → start of a chunk
//! ```

use super::{files::Directory, topic::Topic};
use crate::state::principal::user_id;
use quorate_crypto::secrets::sha256;
use quorate_raft::{
    codec,
    store::OpenStateStore,
    table::{Checkpoint, Table, keys::index_entry},
};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::{
    collections::{BTreeMap, BTreeSet, HashSet},
    fs::File,
    io::{self, BufRead, BufReader, Seek, SeekFrom},
    ops::Range,
    os::unix::fs::FileExt,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    thread,
    time::{Duration, Instant},
};

/// Minimum size of a chunk, in bytes. The rest of a file is searched without the index.
const CHUNK_BYTES: u64 = 64 << 10;
const CACHE_BYTES: u64 = 8 << 20;

/// Intervals at which the files are read, and at which the index is flushed.
const UPDATE: Duration = Duration::from_secs(2);
const FLUSH: Duration = Duration::from_secs(60);

const CHUNK: u8 = b'c';
const TERM: u8 = b't';

/// What an event can be searched by.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(super) enum Field {
    Realm,
    Object,
    Person,
    Transaction,
    Result,
}

/// A field with a value, or with a word of it.
pub(super) type Term = (Field, String);

impl Field {
    /// Returns the terms of a value. Names are split into words, because a search may give only a part of an id.
    pub fn terms(self, value: &str) -> Vec<Term> {
        match self {
            Self::Realm | Self::Transaction | Self::Result => vec![(self, value.to_owned())],
            Self::Object | Self::Person => {
                // The lower case of a sigma depends on its neighbors.
                let value = user_id(value).replace('ς', "σ");
                value
                    .split(|c: char| !c.is_alphanumeric())
                    .filter(|word| !word.is_empty())
                    .map(|word| (self, word.to_owned()))
                    .collect()
            }
        }
    }
}

fn values(event: &Value) -> [Term; 7] {
    let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
    [
        (Field::Realm, event["realm"].as_str().unwrap_or("/").to_owned()),
        (Field::Object, text(&event["objectId"])),
        (Field::Person, text(&event["userId"])),
        (Field::Person, text(&event["runAs"])),
        (Field::Person, text(&event["principal"][0])),
        (Field::Transaction, text(&event["transactionId"])),
        (Field::Result, text(&event["result"])),
    ]
}

fn term_key((field, text): &Term, chunk: &[u8]) -> Vec<u8> {
    index_entry(TERM, &[&[*field as u8], &sha256(text.as_bytes())[..8]], chunk)
}

/// Whole lines of a file, with the earliest and the latest time of their events.
#[derive(Serialize, Deserialize)]
pub(super) struct Chunk {
    pub bytes: Range<u64>,
    pub earliest: String,
    pub latest: String,
}

/// Hash of the beginning of a file, which has the id of its first event. Unlike the name, it survives a rotation.
type FileId = [u8; 32];

fn file_id(file: &File) -> Option<FileId> {
    let mut head = [0; 4096];
    file.read_exact_at(&mut head, 0).ok().map(|()| sha256(&head))
}

/// Index of one file.
#[derive(Clone, Debug, Default)]
pub(super) struct FileIndex {
    /// Number of bytes that are indexed.
    pub end: u64,
    table: Table,
}

impl FileIndex {
    /// Returns the chunks that have all `terms`, the last one first.
    pub fn chunks(&self, terms: &[Term]) -> impl Iterator<Item = Chunk> {
        let starts = |term| -> BTreeSet<[u8; 8]> {
            self.table.scan(&term_key(term, &[])).filter_map(|(key, _)| key.last_chunk().copied()).collect()
        };
        let common = terms.iter().map(starts).reduce(|one, other| &one & &other).unwrap_or_default();
        common
            .into_iter()
            .rev()
            .filter_map(|start| codec::decode(&self.table.get(&[&[CHUNK], &start[..]].concat())?).ok())
    }

    /// Adds the chunks that are complete.
    fn extend(&mut self, mut file: &File) -> io::Result<()> {
        file.seek(SeekFrom::Start(self.end))?;
        let (mut lines, mut line, mut at) = (BufReader::new(file), Vec::new(), self.end);
        let (mut found, mut times) = (HashSet::new(), BTreeSet::new());
        while lines.read_until(b'\n', &mut line)? > 0 && line.ends_with(b"\n") {
            if let Ok(event) = serde_json::from_slice::<Value>(&line) {
                found.extend(values(&event));
                times.insert(event["timestamp"].as_str().unwrap_or_default().to_owned());
            }
            at += line.len() as u64;
            line.clear();
            if at - self.end >= CHUNK_BYTES {
                let start = self.end.to_be_bytes();
                let terms: HashSet<Term> = found.drain().flat_map(|(field, value)| field.terms(&value)).collect();
                self.table.update_index(Vec::new(), terms.iter().map(|term| term_key(term, &start)).collect());
                let [earliest, latest] = [times.first(), times.last()].map(|time| time.cloned().unwrap_or_default());
                self.table.insert(
                    [&[CHUNK], &start[..]].concat(),
                    codec::encode(&Chunk { bytes: self.end..at, earliest, latest })?,
                );
                times.clear();
                self.end = at;
            }
        }
        Ok(())
    }
}

/// The indexes of all files, for searches.
#[derive(Debug, Default)]
pub(super) struct AuditIndex(Mutex<BTreeMap<FileId, FileIndex>>);

impl AuditIndex {
    /// Starts to index the files in `directory`, until the result is dropped.
    pub fn start(directory: Directory) -> io::Result<Arc<Self>> {
        let index = Arc::<Self>::default();
        let (weak, mut indexer, mut has_warned) = (Arc::downgrade(&index), Indexer::new(directory), false);
        thread::Builder::new().name("audit-index".into()).spawn(move || {
            while let Some(result) = weak.upgrade().map(|index| indexer.update(&index)) {
                if let Err(error) = &result && !has_warned {
                    tracing::warn!(%error, "cannot update the audit index; searches may be incomplete. Check audit.directory");
                }
                has_warned = result.is_err();
                thread::sleep(UPDATE);
            }
        })?;
        Ok(index)
    }

    fn files(&self) -> MutexGuard<'_, BTreeMap<FileId, FileIndex>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns the index of a file. It is empty if the file is not indexed.
    pub fn of(&self, file: &File) -> FileIndex {
        file_id(file).and_then(|id| self.files().get(&id).cloned()).unwrap_or_default()
    }
}

/// Writes the index.
pub(super) struct Indexer {
    directory: Directory,
    /// Opened when a file is large enough to need it.
    store: Option<OpenStateStore>,
    flushed: Option<Instant>,
}

impl Indexer {
    pub fn new(directory: Directory) -> Self {
        Self { directory, store: None, flushed: None }
    }

    /// Indexes what was added to the files, and forgets deleted files.
    pub fn update(&mut self, index: &AuditIndex) -> io::Result<()> {
        let mut present = HashSet::new();
        // `access` has an event for every request, which would cost too much.
        let (topics, directories) =
            (Topic::ALL.into_iter().filter(|topic| *topic != Topic::Access), self.directory.with_reported());
        for file in topics.flat_map(|topic| directories.iter().flat_map(move |directory| directory.files(topic))) {
            let file = file?;
            let length = file.metadata()?.len();
            let Some(id) = file_id(&file).filter(|_| length >= CHUNK_BYTES) else { continue };
            present.insert(id);
            let opened = match &self.store {
                Some(opened) => opened,
                None => {
                    let opened = OpenStateStore::standalone(&self.directory.path.join(".index"), CACHE_BYTES)?;
                    *index.files() = stored_files(&opened);
                    self.store.insert(opened)
                }
            };
            if opened.store.has_failed() {
                return Err(io::Error::other("its store cannot be written"));
            }
            let known = index.files().get(&id).filter(|known| known.end <= length).cloned();
            let mut known = known.unwrap_or_else(|| FileIndex { end: 0, table: Table::new(&opened.store) });
            if length - known.end >= CHUNK_BYTES {
                known.extend(&file)?;
            }
            known.table.compact();
            index.files().insert(id, known);
        }
        index.files().retain(|id, _| present.contains(id));
        self.flush(index)
    }

    fn flush(&mut self, index: &AuditIndex) -> io::Result<()> {
        let Some(opened) = self.store.as_mut().filter(|_| self.flushed.is_none_or(|at| at.elapsed() > FLUSH)) else {
            return Ok(());
        };
        let files = index.files().clone();
        let position = codec::encode(&files.iter().map(|(id, file)| (id, file.end)).collect::<Vec<_>>())?;
        if opened.checkpoint().is_none_or(|checkpoint| checkpoint.position() != position) {
            let tables: Vec<&Table> = files.values().map(|file| &file.table).collect();
            opened.commit(Checkpoint::prepare(&opened.store, position, &tables));
            // The same tables, without their buffers.
            *index.files() = stored_files(opened);
            self.flushed = Some(Instant::now());
        }
        Ok(())
    }
}

fn stored_files(opened: &OpenStateStore) -> BTreeMap<FileId, FileIndex> {
    let Some(checkpoint) = opened.checkpoint() else { return BTreeMap::new() };
    let files: Vec<(FileId, u64)> = codec::decode(checkpoint.position()).unwrap_or_default();
    files.into_iter().zip(checkpoint.tables()).map(|((id, end), table)| (id, FileIndex { end, table })).collect()
}
