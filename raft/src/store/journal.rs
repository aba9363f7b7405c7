//! Log entries in plain files. Data are only appended, and an fsync is one `fdatasync`.
//!
//! ```text
//! <log>/entries/<n>   frames, see `frames`, then zeros        n counts from 1, without gaps
//! body begins with    u64 BE: how much of the file was safe when the frame was written; in its first frame, of the file before
//! ```
//! Only the newest file is written to. When it is long enough, a new file follows after the next fsync. The oldest
//! file is deleted when no record in it is needed any more. Zeros are written ahead, so that most fsyncs do not
//! change the file length and need not wait for the journal of the file system.
//!
//! Bytes after the last complete frame were never covered by an fsync, and are cut off. If a later frame shows that
//! they were flushed, the disk has lost data that it had confirmed. Then the whole log is rejected.

use super::{
    disk::{Change, Tree, Visit, lock, walk},
    frames::{self, HEAD, Place, frame},
    records::corrupt,
    sled_disk::Lock,
};
use std::{
    collections::{BTreeMap, VecDeque},
    fs::{self, File},
    io,
    ops::Bound,
    os::unix::fs::FileExt,
    path::{Path, PathBuf},
    sync::{Arc, Mutex},
};

/// Length after which a new file is started.
const LONG: u64 = 16 << 20;
/// Zeros are written ahead up to a multiple of this length.
const AHEAD: u64 = 256 << 10;
/// Size of the flushed length at the start of a body.
const SAFE: usize = 8;

/// Log in plain files. See the module documentation.
pub struct Journal {
    path: PathBuf,
    /// Kept open, so that an fsync needs no new file descriptor.
    folder: File,
    state: Mutex<State>,
    /// Locked during an fsync, so that a second caller does not return before the first fsync is complete.
    syncing: Mutex<()>,
    _lock: Arc<Lock>,
}

struct State {
    /// Location of each record: number of the file, and position in it.
    places: BTreeMap<Vec<u8>, (u64, Place)>,
    /// All files, the oldest first.
    parts: VecDeque<Part>,
    /// Number of the oldest file.
    first: u64,
    /// Position of the next frame in the newest file.
    end: u64,
    /// Flushed length of the newest file.
    safe: u64,
    /// Length of the newest file, including zeros.
    length: u64,
    /// Flushed length of the file before it.
    before: u64,
    /// Whether the directory entry of the newest file is flushed.
    named: bool,
}

struct Part {
    file: Arc<File>,
    /// Number of records in it that are still needed.
    needed: usize,
}

impl Journal {
    /// Opens the directory at `path`, or creates it.
    ///
    /// # Errors
    /// Errors of the disk; `InvalidData` if it has lost data that it had confirmed.
    pub fn open(path: &Path, lock: Arc<Lock>) -> io::Result<Arc<Self>> {
        fs::create_dir_all(path)?;
        let mut numbers = Vec::new();
        for entry in fs::read_dir(path)? {
            numbers.extend(entry?.file_name().to_str().and_then(|name| name.parse::<u64>().ok()));
        }
        numbers.sort_unstable();
        // The oldest files are deleted first. After a crash, one of them may exist again.
        let gap = numbers.windows(2).rposition(|pair| matches!(pair, [one, next] if one + 1 != *next));
        let left_over = gap.map_or(0, |gap| gap + 1);
        for number in numbers.drain(..left_over) {
            fs::remove_file(path.join(number.to_string()))?;
        }
        let mut state = State::new(numbers.first().copied().unwrap_or(1));
        let newest = numbers.last().copied();
        for number in numbers {
            state.read(&path.join(number.to_string()), Some(number) == newest)?;
        }
        if state.parts.is_empty() {
            state.follow(path)?;
        }
        let folder = File::open(path)?;
        Ok(Arc::new(Self {
            path: path.into(),
            folder,
            state: Mutex::new(state),
            syncing: Mutex::default(),
            _lock: lock,
        }))
    }

    /// Returns one of the trees in this log. They differ in the first byte of their keys.
    pub fn tree(self: &Arc<Self>, mark: u8) -> Arc<dyn Tree> {
        Arc::new(JournalTree { journal: self.clone(), mark })
    }

    /// Flushes everything that was written before, so that it survives a power failure.
    ///
    /// # Errors
    /// Errors of the disk.
    pub fn fsync(&self) -> io::Result<()> {
        let _one_at_a_time = lock(&self.syncing);
        let (file, end, named) = {
            let state = lock(&self.state);
            if state.safe == state.end && (state.named || state.end == 0) {
                return Ok(());
            }
            (state.newest()?, state.end, state.named)
        };
        // Without the lock, so that readers can continue.
        file.sync_data()?;
        if !named {
            self.folder.sync_all()?;
        }
        let mut state = lock(&self.state);
        (state.safe, state.named) = (end, true);
        if state.end == end {
            while state.parts.len() > 1 && state.parts.front().is_some_and(|oldest| oldest.needed == 0) {
                fs::remove_file(self.path.join(state.first.to_string()))?;
                state.parts.pop_front();
                state.first += 1;
            }
            if end >= LONG {
                state.follow(&self.path)?;
            }
        }
        Ok(())
    }

    fn write(&self, changes: &[Change]) -> io::Result<()> {
        if changes.is_empty() {
            return Ok(());
        }
        let mut state = lock(&self.state);
        let safe = if state.end == 0 { state.before } else { state.safe };
        let frame = frame(&safe.to_be_bytes(), changes)?;
        let file = state.newest()?;
        // A header of zeros after the frame marks it as the last one.
        let needed = state.end + (frame.len() + HEAD) as u64;
        if needed > state.length {
            let length = needed.next_multiple_of(AHEAD);
            let zeros = vec![0; usize::try_from(length - state.length).map_err(io::Error::other)?];
            file.write_all_at(&zeros, state.length)?;
            state.length = length;
        }
        file.write_all_at(&frame, state.end)?;
        state.note(frame.get(HEAD..).unwrap_or_default())
    }

    fn value(&self, number: u64, place: Place) -> io::Result<Vec<u8>> {
        let file = {
            let state = lock(&self.state);
            let part = number.checked_sub(state.first).and_then(|n| state.parts.get(usize::try_from(n).ok()?));
            part.map(|part| part.file.clone()).ok_or_else(|| corrupt("a record was removed while it was read"))?
        };
        let mut value = vec![0; place.length];
        file.read_exact_at(&mut value, place.at)?;
        Ok(value)
    }
}

impl State {
    fn new(first: u64) -> Self {
        let (places, parts) = (BTreeMap::new(), VecDeque::new());
        Self { places, parts, first, end: 0, safe: 0, length: 0, before: 0, named: false }
    }

    /// Returns the number of the newest file.
    fn last(&self) -> u64 {
        self.first + (self.parts.len() as u64).saturating_sub(1)
    }

    fn newest(&self) -> io::Result<Arc<File>> {
        self.parts.back().map(|part| part.file.clone()).ok_or_else(|| corrupt("the log has no file"))
    }

    /// Starts the next file. The previous one must be flushed completely.
    fn follow(&mut self, folder: &Path) -> io::Result<()> {
        let number = self.first + self.parts.len() as u64;
        let path = folder.join(number.to_string());
        let file = File::options().read(true).write(true).create(true).truncate(true).open(path)?;
        self.parts.push_back(Part { file: Arc::new(file), needed: 0 });
        (self.before, self.end, self.safe, self.length, self.named) = (self.end, 0, 0, 0, false);
        Ok(())
    }

    /// Reads the next file.
    fn read(&mut self, path: &Path, is_newest: bool) -> io::Result<()> {
        let file = File::options().read(true).write(true).open(path)?;
        let bytes = fs::read(path)?;
        self.parts.push_back(Part { file: Arc::new(file), needed: 0 });
        (self.before, self.end) = (self.end, 0);
        while let Some((safe, body)) = usize::try_from(self.end).ok().and_then(|end| whole(bytes.get(end..)?)) {
            // For the oldest file, the length of the previous one is unknown.
            if self.end == 0 && self.parts.len() > 1 && safe != self.before {
                return Err(lost(path));
            }
            self.note(body)?;
        }
        let end = usize::try_from(self.end).map_err(io::Error::other)?;
        let rest = bytes.get(end..).unwrap_or_default();
        let written = rest.iter().rposition(|&byte| byte != 0).map_or(0, |last| last + 1);
        if (1..written).any(|at| knows_better(self.end, at, rest.get(at..written).unwrap_or_default())) {
            return Err(lost(path));
        }
        if is_newest {
            // Remove the remaining bytes, so that they never follow a new frame.
            let file = self.newest()?;
            file.set_len(self.end)?;
            file.sync_all()?;
            (self.safe, self.length) = (self.end, self.end);
        }
        Ok(())
    }

    /// Applies the changes in the body of the frame at the end of the file.
    fn note(&mut self, body: &[u8]) -> io::Result<()> {
        let (start, number) = (self.end + (HEAD + SAFE) as u64, self.last());
        let Self { places, parts, first, .. } = self;
        frames::changes(start, body.get(SAFE..).unwrap_or_default(), |key, place| {
            let former = match place {
                Some(place) => {
                    parts.back_mut().into_iter().for_each(|newest| newest.needed += 1);
                    places.insert(key.into(), (number, place))
                }
                None => places.remove(key),
            };
            let part = former.and_then(|(number, _)| parts.get_mut(usize::try_from(number - *first).ok()?));
            part.into_iter().for_each(|part| part.needed -= 1);
        })?;
        self.end += (HEAD + body.len()) as u64;
        Ok(())
    }
}

/// Reads the frame at the start of `bytes`, if it is complete. Returns the flushed length in it, and its body.
fn whole(bytes: &[u8]) -> Option<(u64, &[u8])> {
    let (head, rest) = bytes.split_first_chunk::<HEAD>()?;
    let body = rest.get(..frames::promised(*head)?)?;
    let (safe, _) = body.split_first_chunk::<SAFE>()?;
    frames::is_whole(*head, body).then_some((u64::from_be_bytes(*safe), body))
}

/// Whether `bytes`, which begin `after` bytes behind the last readable frame, begin with a frame that shows that more
/// was flushed.
fn knows_better(end: u64, after: usize, bytes: &[u8]) -> bool {
    // Most positions hold no frame, which the first bytes show.
    let safe = bytes.get(HEAD..).and_then(|body| body.split_first_chunk::<SAFE>()).map(|(safe, _)| *safe);
    let safe = safe.map_or(0, u64::from_be_bytes);
    (end + 1..=end + after as u64).contains(&safe) && whole(bytes).is_some()
}

fn lost(path: &Path) -> io::Error {
    corrupt(format_args!(
        "{} lacks entries that had been flushed: the disk has lost acknowledged writes",
        path.display()
    ))
}

struct JournalTree {
    journal: Arc<Journal>,
    mark: u8,
}

impl JournalTree {
    fn key(&self, key: &[u8]) -> Vec<u8> {
        let mut marked = Vec::with_capacity(1 + key.len());
        marked.push(self.mark);
        marked.extend_from_slice(key);
        marked
    }

    /// Returns the first or last record in `range`. The keys in `range` include the first byte of the tree.
    fn first(&self, range: (Bound<&[u8]>, Bound<&[u8]>), last: bool) -> io::Result<Option<(Vec<u8>, Vec<u8>)>> {
        let found = {
            let state = lock(&self.journal.state);
            let mut range = state.places.range::<[u8], _>(range);
            let found = if last { range.next_back() } else { range.next() };
            found.map(|(key, place)| (key.clone(), *place))
        };
        let Some((key, (number, place))) = found else { return Ok(None) };
        Ok(Some((key.get(1..).unwrap_or_default().into(), self.journal.value(number, place)?)))
    }
}

impl Tree for JournalTree {
    fn put(&self, key: &[u8], value: &[u8]) -> io::Result<()> {
        self.journal.write(&[Change::Put(self.key(key), value.into())])
    }

    fn write(&self, changes: Vec<Change>) -> io::Result<()> {
        let marked = changes.into_iter().map(|change| match change {
            Change::Put(key, value) => Change::Put(self.key(&key), value),
            Change::Remove(key) => Change::Remove(self.key(&key)),
        });
        self.journal.write(&marked.collect::<Vec<_>>())
    }

    fn get(&self, key: &[u8]) -> io::Result<Option<Vec<u8>>> {
        let place = lock(&self.journal.state).places.get(&self.key(key)).copied();
        place.map(|(number, place)| self.journal.value(number, place)).transpose()
    }

    fn floor(&self, key: &[u8]) -> io::Result<Option<(Vec<u8>, Vec<u8>)>> {
        self.first((Bound::Included(&[self.mark]), Bound::Included(&self.key(key))), true)
    }

    fn scan(&self, from: &[u8], visit: Visit<'_>) -> io::Result<()> {
        walk(from, visit, |from| {
            let from = from.map(|key| self.key(key));
            self.first((from.as_ref().map(Vec::as_slice), Bound::Excluded(&[self.mark + 1])), false)
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::ops::ControlFlow;
    use tempfile::TempDir;

    type Records = Vec<(Vec<u8>, Vec<u8>)>;

    fn open(dir: &Path) -> io::Result<Arc<Journal>> {
        Journal::open(&dir.join("entries"), Arc::new(Lock::take(dir)?))
    }

    fn all(journal: &Arc<Journal>, mark: u8) -> Records {
        let mut found = Vec::new();
        let mut visit = |key: &[u8], value: &[u8]| {
            found.push((key.to_vec(), value.to_vec()));
            Ok(ControlFlow::Continue(()))
        };
        journal.tree(mark).scan(b"", &mut visit).expect("read");
        found
    }

    fn files(dir: &Path) -> Vec<String> {
        let names = fs::read_dir(dir.join("entries")).expect("there");
        let mut names: Vec<_> =
            names.map(|entry| entry.expect("one").file_name().into_string().expect("text")).collect();
        names.sort();
        names
    }

    /// A crash can cut the file at any length, and leave any byte unwritten. Afterwards, the log holds a prefix of the
    /// writes that includes everything an fsync covered, or it is rejected.
    #[test]
    fn a_damaged_end_costs_nothing_that_was_safe() {
        let dir = TempDir::new().expect("a directory");
        let path = dir.path().join("entries/1");
        let (mut states, mut ends, mut safe) = (vec![vec![]], vec![0], 0);
        {
            let journal = open(dir.path()).expect("opens");
            let tree = journal.tree(1);
            let put = |key: &[u8], value: &[u8]| Change::Put(key.into(), value.into());
            for (number, changes) in [
                vec![put(b"b", b"1")],
                vec![put(b"a", b"22"), put(b"c", b""), Change::Remove(b"b".into())],
                vec![put(b"a", b"3"), Change::Remove(b"none".into())],
                vec![put(b"d", b"4")],
            ]
            .into_iter()
            .enumerate()
            {
                tree.write(changes).expect("written");
                states.push(all(&journal, 1));
                ends.push(lock(&journal.state).end);
                if number == 1 {
                    journal.fsync().expect("safe");
                    safe = number + 1;
                }
            }
            assert_eq!(tree.floor(b"b").expect("read"), Some((b"a".to_vec(), b"3".to_vec())));
            assert_eq!((tree.get(b"c").expect("read"), tree.get(b"b").expect("read")), (Some(vec![]), None));
            assert!(all(&journal, 0).is_empty() && all(&journal, 2).is_empty(), "others have their own");
        }
        let written = fs::read(&path).expect("read");
        let end = usize::try_from(ends[4]).expect("small");
        let check = |damaged: &[u8], place: usize, what: &str| {
            fs::write(&path, damaged).expect("written");
            let kept = ends.iter().rposition(|&end| end <= place as u64).expect("at least the start");
            match open(dir.path()) {
                Ok(journal) => {
                    assert_eq!(all(&journal, 1), states[kept], "{what} {place}");
                    // The next write replaces the damaged end, and nothing of it remains.
                    journal.tree(1).put(b"z", b"next").expect("written");
                    drop(journal);
                    let next = [states[kept].as_slice(), &[(b"z".to_vec(), b"next".to_vec())]].concat();
                    assert_eq!(all(&open(dir.path()).expect("opens"), 1), next);
                }
                Err(error) => {
                    assert_eq!(error.kind(), io::ErrorKind::InvalidData, "{error}");
                    assert!(kept < safe, "{what} {place} harms nothing that was safe: {error}");
                }
            }
            kept
        };
        for place in 0..=end {
            check(&written[..place], place, "cut at");
        }
        let mut rejected = 0;
        for place in 0..end {
            let mut damaged = written.clone();
            damaged[place] ^= 0x20;
            let kept = check(&damaged, place, "flipped at");
            rejected += usize::from(kept < safe && open(dir.path()).is_err());
        }
        assert_eq!(rejected, usize::try_from(ends[safe]).expect("small"), "later frames know what was safe");
    }

    #[test]
    fn files_follow_one_another_and_the_oldest_go() {
        let dir = TempDir::new().expect("a directory");
        let value = vec![7; 1 << 20];
        let journal = open(dir.path()).expect("opens");
        let (tree, other) = (journal.tree(0), journal.tree(1));
        for n in 0..40u8 {
            tree.put(&[n], &value).expect("written");
            other.put(b"last", &[n]).expect("written");
            journal.fsync().expect("safe");
        }
        assert_eq!(files(dir.path()), ["1", "2", "3"]);
        (0..20u8).for_each(|n| tree.write(vec![Change::Remove(vec![n])]).expect("removed"));
        journal.fsync().expect("safe");
        assert_eq!(files(dir.path()), ["2", "3"]);
        let left = all(&journal, 0);
        assert_eq!(left.iter().map(|(key, _)| key[0]).collect::<Vec<_>>(), (20..40).collect::<Vec<_>>());
        drop((tree, other, journal));
        // A deleted file that exists again after a crash.
        fs::write(dir.path().join("entries/0"), b"old").expect("written");
        let journal = open(dir.path()).expect("opens");
        assert!(all(&journal, 0) == left && all(&journal, 1) == [(b"last".to_vec(), vec![39])]);
        drop(journal);
        // The end of a file that is not the newest is lost.
        let file = File::options().write(true).open(dir.path().join("entries/2")).expect("there");
        file.set_len(3 << 20).expect("cut");
        assert_eq!(open(dir.path()).err().map(|error| error.kind()), Some(io::ErrorKind::InvalidData));
    }
}
