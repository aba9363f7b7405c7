//! A [`Disk`] on sled 0.34, with the workarounds that make it reliable. Nothing on the commit path uses it, because
//! each flush wakes all threads of sled.
//!
//! | behaviour of sled                                       | workaround                                |
//! |---------------------------------------------------------|-------------------------------------------|
//! | overwrites moved pages after a mere `sync_file_range`   | [`sync`](super::sync) makes it an fsync   |
//! | cannot open after a half-written `snap.….generating`    | the file is deleted before opening        |
//! | never syncs the file `conf`                             | synced after opening                      |
//! | writes leaves over 128 KiB to `blobs/`, never synced    | small records (5.5 KiB); [`Disk::check`]  |
//! | may panic while it opens or reads a damaged file        | every call is caught and becomes an error |
//! | two processes in one directory destroy the data         | [`Lock`], taken before anything is opened |
//! | a `Db` releases its file some time after it was dropped | opening is retried                        |

use super::{
    disk::{Change, Disk, Tree, Visit},
    fatal::is_shortage,
    records::corrupt,
};
use std::{
    fs::{File, TryLockError},
    io,
    ops::{Bound, ControlFlow},
    panic::{AssertUnwindSafe, catch_unwind},
    path::{Path, PathBuf},
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    thread,
    time::Duration,
};
use tokio::sync::watch;

/// Size of sled's cache. A small one is enough, because sled is mainly read at the start.
const CACHE_BYTES: u64 = 8 << 20;
/// Number of retries, and the pause between them, while the file is still locked by its previous user.
const RETRIES: u32 = 200;
const RETRY_AFTER: Duration = Duration::from_millis(10);

/// Exclusive lock on a data directory. Held as long as a disk in it is open.
pub struct Lock {
    _file: File,
    /// Closed after the file, because fields are dropped in this order.
    released: watch::Sender<()>,
}

impl Lock {
    /// Takes `<dir>/LOCK`. Creates the directory if it does not exist.
    ///
    /// # Errors
    /// `ResourceBusy` if another process, or another part of this one, holds it.
    pub fn take(dir: &Path) -> io::Result<Self> {
        std::fs::create_dir_all(dir)?;
        let path = dir.join("LOCK");
        let file = File::options().create(true).truncate(false).write(true).open(&path)?;
        match file.try_lock() {
            Ok(()) => Ok(Self { _file: file, released: watch::Sender::new(()) }),
            Err(TryLockError::WouldBlock) => Err(io::Error::new(
                io::ErrorKind::ResourceBusy,
                format!("data directory {} is in use by another node", dir.display()),
            )),
            Err(TryLockError::Error(error)) => Err(error),
        }
    }

    /// Returns a channel that closes when the lock is released.
    pub fn released(&self) -> watch::Receiver<()> {
        self.released.subscribe()
    }
}

/// Disk on sled. See the module documentation.
pub struct SledDisk {
    db: sled::Db,
    /// Whether anything was written since the last fsync.
    changed: Arc<AtomicBool>,
    /// sled's file, for a separate `fdatasync`.
    data: File,
    blobs: PathBuf,
    /// Declared after `db`, so that it is dropped later.
    lock: Arc<Lock>,
}

impl SledDisk {
    /// Opens the database in `dir`, on a separate thread.
    ///
    /// # Errors
    /// Errors of sled; `InvalidData` if it panics because of damaged data.
    pub fn open(dir: &Path, lock: Arc<Lock>) -> io::Result<Self> {
        // Only `Disk::fsync` flushes.
        Self::open_with(
            dir,
            lock,
            sled::Config::new().cache_capacity(CACHE_BYTES).flush_every_ms(None).mode(sled::Mode::HighThroughput),
        )
    }

    /// As [`open`](Self::open), for large databases: sled flushes and reclaims space in the background.
    pub fn open_lazy(dir: &Path, lock: Arc<Lock>, cache_bytes: u64) -> io::Result<Self> {
        Self::open_with(dir, lock, sled::Config::new().cache_capacity(cache_bytes).mode(sled::Mode::LowSpace))
    }

    fn open_with(dir: &Path, lock: Arc<Lock>, config: sled::Config) -> io::Result<Self> {
        #[cfg(target_os = "linux")]
        super::sync::put_in_place();
        remove_half_written(dir)?;
        let config = config.path(dir);
        let opener = thread::Builder::new().name("sled-open".into()).spawn(move || open(&config))?;
        let db = opener.join().unwrap_or_else(|_| Err(corrupt("sled could not open its file")))?;
        let data = File::options().read(true).write(true).open(dir.join("db"))?;
        File::open(dir.join("conf"))?.sync_all()?;
        let disk = Self { db, changed: Arc::new(AtomicBool::new(true)), data, blobs: dir.join("blobs"), lock };
        // The directory entries are new, too.
        File::open(dir)?.sync_all()?;
        disk.fsync()?;
        Ok(disk)
    }

    /// Waits until sled has released its file, which happens some time after the drop.
    pub fn close(self) -> io::Result<()> {
        let Self { db, data, .. } = self;
        drop(db);
        for _ in 0..RETRIES {
            match data.try_lock() {
                Ok(()) => return Ok(()),
                Err(TryLockError::WouldBlock) => thread::sleep(RETRY_AFTER),
                Err(TryLockError::Error(error)) => return Err(error),
            }
        }
        Err(io::Error::new(io::ErrorKind::ResourceBusy, "timed out waiting for sled to release its file"))
    }
}

/// Deletes files that sled was writing when the process ended. It renames them when they are complete.
fn remove_half_written(dir: &Path) -> io::Result<()> {
    let files = match std::fs::read_dir(dir) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(()),
        files => files?,
    };
    for file in files {
        let file = file?;
        let name = file.file_name();
        let name = name.to_string_lossy();
        if name.starts_with("snap.") && name.ends_with(".generating") {
            std::fs::remove_file(file.path())?;
        }
    }
    Ok(())
}

fn open(config: &sled::Config) -> io::Result<sled::Db> {
    let mut left = RETRIES;
    loop {
        match config.open() {
            Err(error) if left > 0 && error.to_string().contains("could not acquire lock") => {
                left -= 1;
                thread::sleep(RETRY_AFTER);
            }
            other => return other.map_err(io_error),
        }
    }
}

/// Converts an error of sled, and keeps the kind of an I/O error.
fn io_error(error: sled::Error) -> io::Error {
    match error {
        sled::Error::Io(error) => error,
        sled::Error::Corruption { .. } => corrupt(error),
        other => io::Error::other(other.to_string()),
    }
}

/// Runs a call into sled, and turns a panic into an error.
fn guarded<T>(call: impl FnOnce() -> sled::Result<T>) -> io::Result<T> {
    match catch_unwind(AssertUnwindSafe(call)) {
        Ok(result) => result.map_err(io_error),
        Err(panic) => {
            let said = panic.downcast_ref::<String>().map(String::as_str).or(panic.downcast_ref::<&str>().copied());
            Err(io::Error::other(format!("sled panicked: {}", said.unwrap_or("no message"))))
        }
    }
}

impl Disk for SledDisk {
    fn tree(&self, name: &str) -> io::Result<Arc<dyn Tree>> {
        let tree = guarded(|| self.db.open_tree(name))?;
        self.changed.store(true, Ordering::Release);
        Ok(Arc::new(SledTree { tree, changed: self.changed.clone(), _lock: self.lock.clone() }))
    }

    fn trees(&self) -> io::Result<Vec<String>> {
        let names = guarded(|| Ok(self.db.tree_names()))?;
        Ok(names.iter().filter_map(|name| std::str::from_utf8(name).ok()).map(String::from).collect())
    }

    fn drop_tree(&self, name: &str) -> io::Result<()> {
        self.changed.store(true, Ordering::Release);
        guarded(|| self.db.drop_tree(name)).map(|_| ())
    }

    fn fsync(&self) -> io::Result<()> {
        if !self.changed.swap(false, Ordering::AcqRel) {
            return Ok(());
        }
        guarded(|| self.db.flush())?;
        // On other systems, sled calls `File::sync_all` itself, which is `F_FULLFSYNC` on macOS.
        #[cfg(target_os = "linux")]
        if !super::sync::is_in_place() {
            self.data.sync_data()?;
        }
        Ok(())
    }

    fn check(&self) -> io::Result<()> {
        let mut found = match std::fs::read_dir(&self.blobs) {
            Ok(found) => found,
            Err(error) if error.kind() == io::ErrorKind::NotFound || is_shortage(&error) => return Ok(()),
            Err(error) => return Err(error),
        };
        match found.next() {
            None => Ok(()),
            Some(_) => Err(io::Error::other("sled wrote a blob file, which is never fsynced")),
        }
    }

    fn latency(&self) -> Option<Duration> {
        None
    }
}

struct SledTree {
    tree: sled::Tree,
    changed: Arc<AtomicBool>,
    /// A tree keeps its database open, so it also keeps the lock.
    _lock: Arc<Lock>,
}

impl Tree for SledTree {
    fn put(&self, key: &[u8], value: &[u8]) -> io::Result<()> {
        self.changed.store(true, Ordering::Release);
        guarded(|| self.tree.insert(key, value)).map(|_| ())
    }

    fn write(&self, mut changes: Vec<Change>) -> io::Result<()> {
        self.changed.store(true, Ordering::Release);
        if changes.len() > 1 {
            let mut batch = sled::Batch::default();
            for change in changes {
                match change {
                    Change::Put(key, value) => batch.insert(key, value),
                    Change::Remove(key) => batch.remove(key),
                }
            }
            return guarded(|| self.tree.apply_batch(batch));
        }
        // A single change needs no batch.
        match changes.pop() {
            Some(Change::Put(key, value)) => self.put(&key, &value),
            Some(Change::Remove(key)) => guarded(|| self.tree.remove(key)).map(|_| ()),
            None => Ok(()),
        }
    }

    fn get(&self, key: &[u8]) -> io::Result<Option<Vec<u8>>> {
        Ok(guarded(|| self.tree.get(key))?.map(|value| value.to_vec()))
    }

    fn floor(&self, key: &[u8]) -> io::Result<Option<(Vec<u8>, Vec<u8>)>> {
        let found = guarded(|| self.tree.range::<&[u8], _>(..=key).next_back().transpose())?;
        Ok(found.map(|(key, value)| (key.to_vec(), value.to_vec())))
    }

    fn scan(&self, from: &[u8], visit: Visit<'_>) -> io::Result<()> {
        let mut records = self.tree.range::<&[u8], _>((Bound::Included(from), Bound::Unbounded));
        while let Some((key, value)) = guarded(|| records.next().transpose())? {
            if let ControlFlow::Break(()) = visit(&key, &value)? {
                break;
            }
        }
        Ok(())
    }
}
