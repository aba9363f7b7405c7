//! A [`Disk`] of plain files, for snapshots, which are written once and in order. Each tree is a file, to which
//! [`frames`] are only appended. When a file is opened, it is read up to the first incomplete frame, which was never
//! covered by an fsync. An fsync flushes the files that have grown, and then the directory if names in it have changed.

use super::{
    disk::{Change, Disk, Tree, Visit, lock, walk},
    frames::{self, HEAD, Place, frame},
    sled_disk::Lock,
};
use std::{
    collections::BTreeMap,
    fs::File,
    io::{self, BufReader, Read},
    ops::Bound,
    os::unix::fs::FileExt,
    path::{Path, PathBuf},
    sync::{
        Arc, Mutex,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

/// A file with more unneeded bytes than this is rewritten when it is opened.
const WASTE: u64 = 64 << 10;
/// A file is flushed whenever it has grown by this much. One flush of a whole snapshot would stall those of the log.
const FLUSH_EVERY: u64 = 8 << 20;
/// Size of the reads with which a file is opened.
const READ_BUFFER: usize = 256 << 10;
/// Suffix of a file that is being rewritten.
const ASIDE: &str = ".new";

/// Disk of plain files. See the module documentation.
pub struct FileDisk {
    path: PathBuf,
    /// Kept open, so that an fsync needs no new file descriptor.
    folder: File,
    trees: Mutex<BTreeMap<String, Arc<FileTree>>>,
    /// Whether files were created or deleted since the last fsync.
    renamed: AtomicBool,
    /// Locked during an fsync, so that a second caller does not return before the first fsync is complete.
    syncing: Mutex<()>,
    lock: Option<Arc<Lock>>,
}

impl FileDisk {
    /// Opens the directory at `path`, or creates it. Holds `lock` as long as the disk is in use.
    pub fn open(path: &Path, lock: Option<Arc<Lock>>) -> io::Result<Self> {
        std::fs::create_dir_all(path)?;
        let (folder, trees) = (File::open(path)?, Mutex::default());
        Ok(Self { path: path.into(), folder, trees, renamed: AtomicBool::new(true), syncing: Mutex::default(), lock })
    }
}

impl Disk for FileDisk {
    fn tree(&self, name: &str) -> io::Result<Arc<dyn Tree>> {
        let mut trees = lock(&self.trees);
        if let Some(tree) = trees.get(name) {
            return Ok(tree.clone());
        }
        let tree = Arc::new(FileTree::open(&self.path.join(name), &self.folder, self.lock.clone())?);
        self.renamed.store(true, Ordering::Release);
        trees.insert(name.into(), tree.clone());
        Ok(tree)
    }

    fn trees(&self) -> io::Result<Vec<String>> {
        let mut names = Vec::new();
        for entry in std::fs::read_dir(&self.path)? {
            match entry?.file_name().into_string() {
                Ok(name) if !name.ends_with(ASIDE) => names.push(name),
                _ => {}
            }
        }
        names.sort();
        Ok(names)
    }

    fn drop_tree(&self, name: &str) -> io::Result<()> {
        lock(&self.trees).remove(name);
        self.renamed.store(true, Ordering::Release);
        match std::fs::remove_file(self.path.join(name)) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
            _ => Ok(()),
        }
    }

    fn fsync(&self) -> io::Result<()> {
        let _one_at_a_time = lock(&self.syncing);
        let grown: Vec<_> = lock(&self.trees).values().cloned().collect();
        grown.iter().try_for_each(|tree| tree.sync())?;
        if self.renamed.swap(false, Ordering::AcqRel) {
            self.folder.sync_all()?;
        }
        Ok(())
    }

    fn check(&self) -> io::Result<()> {
        Ok(())
    }

    fn latency(&self) -> Option<Duration> {
        None
    }
}

struct FileTree {
    file: File,
    records: Mutex<Records>,
    /// Whether the file has grown since the last fsync.
    grown: AtomicBool,
    /// Keeps the data directory locked while the tree is in use.
    _lock: Option<Arc<Lock>>,
}

/// Location of each record's value, and of the next frame.
#[derive(Default)]
struct Records {
    places: BTreeMap<Vec<u8>, Place>,
    end: u64,
}

impl FileTree {
    fn open(path: &Path, folder: &File, lock: Option<Arc<Lock>>) -> io::Result<Self> {
        let open = || File::options().read(true).write(true).create(true).truncate(false).open(path);
        let mut file = open()?;
        let mut records = Records::read(&file)?;
        let needed: u64 = records.places.values().map(|place| place.length as u64).sum();
        if records.end > 2 * needed + WASTE {
            records.rewrite(&file, path, folder)?;
            file = open()?;
            records = Records::read(&file)?;
        }
        Ok(Self { file, records: Mutex::new(records), grown: AtomicBool::new(false), _lock: lock })
    }

    fn sync(&self) -> io::Result<()> {
        // Without the lock, so that readers can continue. Later writes set the flag again.
        if self.grown.swap(false, Ordering::AcqRel) { self.file.sync_data() } else { Ok(()) }
    }

    fn value(&self, place: Place) -> io::Result<Vec<u8>> {
        let mut value = vec![0; place.length];
        self.file.read_exact_at(&mut value, place.at)?;
        Ok(value)
    }

    /// Returns the first or last record in `range`.
    fn first(&self, range: (Bound<&[u8]>, Bound<&[u8]>), last: bool) -> io::Result<Option<(Vec<u8>, Vec<u8>)>> {
        let found = {
            let records = lock(&self.records);
            let mut range = records.places.range::<[u8], _>(range);
            let found = if last { range.next_back() } else { range.next() };
            found.map(|(key, place)| (key.clone(), *place))
        };
        found.map(|(key, place)| Ok((key, self.value(place)?))).transpose()
    }
}

impl Records {
    /// Reads frames up to the first incomplete one.
    fn read(file: &File) -> io::Result<Self> {
        let (mut records, mut rest, length) =
            (Self::default(), BufReader::with_capacity(READ_BUFFER, file), file.metadata()?.len());
        let mut body = Vec::new();
        while length - records.end >= HEAD as u64 {
            let mut head = [0; HEAD];
            rest.read_exact(&mut head)?;
            let Some(size) = frames::promised(head) else { break };
            if length - records.end < (HEAD + size) as u64 {
                break;
            }
            body.resize(size, 0);
            rest.read_exact(&mut body)?;
            if !frames::is_whole(head, &body) {
                break;
            }
            records.note(&body)?;
        }
        Ok(records)
    }

    /// Applies the changes of a frame at the end of the file.
    fn note(&mut self, body: &[u8]) -> io::Result<()> {
        let start = self.end + HEAD as u64;
        frames::changes(start, body, |key, place| {
            match place {
                Some(place) => self.places.insert(key.into(), place),
                None => self.places.remove(key),
            };
        })?;
        self.end = start + body.len() as u64;
        Ok(())
    }

    /// Writes a new file that contains only the current records, and replaces the old one with it.
    fn rewrite(&self, file: &File, path: &Path, folder: &File) -> io::Result<()> {
        let mut aside = path.as_os_str().to_owned();
        aside.push(ASIDE);
        let mut frames = Vec::new();
        for (key, place) in &self.places {
            let mut value = vec![0; place.length];
            file.read_exact_at(&mut value, place.at)?;
            frames.extend(frame(&[], &[Change::Put(key.clone(), value)])?);
        }
        std::fs::write(&aside, frames)?;
        File::open(&aside)?.sync_all()?;
        std::fs::rename(&aside, path)?;
        folder.sync_all()
    }
}

impl Tree for FileTree {
    fn put(&self, key: &[u8], value: &[u8]) -> io::Result<()> {
        self.write(vec![Change::Put(key.into(), value.into())])
    }

    fn write(&self, changes: Vec<Change>) -> io::Result<()> {
        if changes.is_empty() {
            return Ok(());
        }
        let frame = frame(&[], &changes)?;
        let mut records = lock(&self.records);
        self.grown.store(true, Ordering::Release);
        // The remains of a failed write are after the end, and the next write overwrites them.
        self.file.write_all_at(&frame, records.end)?;
        if records.end % FLUSH_EVERY + frame.len() as u64 >= FLUSH_EVERY {
            self.file.sync_data()?;
        }
        records.note(&frame[HEAD..])
    }

    fn get(&self, key: &[u8]) -> io::Result<Option<Vec<u8>>> {
        let place = lock(&self.records).places.get(key).copied();
        place.map(|place| self.value(place)).transpose()
    }

    fn floor(&self, key: &[u8]) -> io::Result<Option<(Vec<u8>, Vec<u8>)>> {
        self.first((Bound::Unbounded, Bound::Included(key)), true)
    }

    fn scan(&self, from: &[u8], visit: Visit<'_>) -> io::Result<()> {
        walk(from, visit, |from| self.first((from, Bound::Unbounded), false))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::ops::ControlFlow;
    use tempfile::TempDir;

    fn all(disk: &FileDisk, tree: &str) -> Vec<(Vec<u8>, Vec<u8>)> {
        let mut found = Vec::new();
        let tree = disk.tree(tree).expect("a tree");
        let mut visit = |key: &[u8], value: &[u8]| {
            found.push((key.to_vec(), value.to_vec()));
            Ok(ControlFlow::Continue(()))
        };
        tree.scan(b"", &mut visit).expect("read");
        found
    }

    /// After a crash has cut the file at any length, it holds a prefix of the writes, each of them complete.
    #[test]
    fn a_cut_file_holds_a_prefix_of_the_writes() {
        let dir = TempDir::new().expect("a directory");
        let disk = FileDisk::open(dir.path(), None).expect("opens");
        let (tree, mut states, mut ends) = (disk.tree("t").expect("a tree"), vec![vec![]], vec![0]);
        let path = dir.path().join("t");
        let put = |key: &[u8], value: &[u8]| Change::Put(key.into(), value.into());
        for changes in [
            vec![put(b"b", b"1")],
            vec![put(b"a", b"22"), put(b"c", b""), Change::Remove(b"b".into())],
            vec![put(b"a", b"3"), Change::Remove(b"none".into())],
        ] {
            tree.write(changes).expect("written");
            states.push(all(&disk, "t"));
            ends.push(std::fs::metadata(&path).expect("there").len());
        }
        assert_eq!(states[3], [(b"a".to_vec(), b"3".to_vec()), (b"c".to_vec(), vec![])]);
        assert_eq!(tree.floor(b"b").expect("read"), Some((b"a".to_vec(), b"3".to_vec())));
        disk.fsync().expect("safe");
        let whole = std::fs::read(&path).expect("read");
        for length in 0..=whole.len() {
            std::fs::write(&path, &whole[..length]).expect("written");
            let cut = FileDisk::open(dir.path(), None).expect("opens");
            let kept = ends.iter().rposition(|&end| end <= length as u64).expect("at least the start");
            assert_eq!(all(&cut, "t"), states[kept], "cut to {length}");
            // The next write replaces the damaged end.
            cut.tree("t").expect("a tree").put(b"z", b"next").expect("written");
            let again = FileDisk::open(dir.path(), None).expect("opens");
            assert_eq!(all(&again, "t").last(), Some(&(b"z".to_vec(), b"next".to_vec())));
        }
    }

    #[test]
    fn a_file_of_old_values_is_written_anew() {
        let dir = TempDir::new().expect("a directory");
        let disk = FileDisk::open(dir.path(), None).expect("opens");
        let tree = disk.tree("meta").expect("a tree");
        (0..2000u32).for_each(|n| tree.put(b"current", &[n as u8; 100]).expect("written"));
        tree.put(b"node", b"7").expect("written");
        let path = dir.path().join("meta");
        assert!(std::fs::metadata(&path).expect("there").len() > 200_000);
        let disk = FileDisk::open(dir.path(), None).expect("opens");
        let expected = [(b"current".to_vec(), vec![1999u32 as u8; 100]), (b"node".to_vec(), b"7".to_vec())];
        assert_eq!(all(&disk, "meta"), expected);
        assert!(std::fs::metadata(&path).expect("there").len() < 200);
        assert_eq!(disk.trees().expect("names"), ["meta"]);
        disk.drop_tree("meta").expect("dropped");
        assert_eq!(all(&disk, "meta"), []);
    }
}
