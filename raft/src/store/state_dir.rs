//! Opens a sled database whose content can be rebuilt. Whatever is wrong with it, it is replaced by an empty one.

use super::{
    disk::Disk,
    fatal::is_shortage,
    memory::{Faults, MemoryDisk},
    sled_disk::{Lock, SledDisk},
};
use crate::table::{Checkpoint, StateStore};
use std::{fs, io, path::Path, sync::Arc};

/// File that exists while the store is verified. sled can abort the process on damaged data, and would do so at every start.
const OPENING: &str = "OPENING";

/// Cache of a simulated store. It is so small that a few commands cause flushes and merges.
const SIMULATED_CACHE_BYTES: u64 = 16 << 10;

/// A state store with its current checkpoint. Dropping it closes the store.
pub struct OpenStateStore {
    /// The store.
    pub store: StateStore,
    checkpoint: Option<Checkpoint>,
}

impl Drop for OpenStateStore {
    fn drop(&mut self) {
        self.store.close();
    }
}

impl OpenStateStore {
    /// Opens the store on `disk`, and verifies its checkpoint.
    ///
    /// # Errors
    /// Errors of the disk; `InvalidData` if the store is damaged.
    pub fn on(disk: Arc<dyn Disk>, cache_bytes: u64) -> io::Result<Self> {
        let mut opened = Self { store: StateStore::new(disk, cache_bytes)?, checkpoint: None };
        opened.checkpoint = Checkpoint::load(&opened.store)?;
        Ok(opened)
    }

    pub(super) fn in_memory() -> io::Result<Self> {
        Self::on(Arc::new(MemoryDisk::new(&Faults::default())), SIMULATED_CACHE_BYTES)
    }

    /// Opens a store outside of a node's data directory, or creates one.
    ///
    /// # Errors
    /// If another process uses `dir`, or not even an empty store can be created.
    pub fn standalone(dir: &Path, cache_bytes: u64) -> io::Result<Self> {
        Self::open(dir, &Arc::new(Lock::take(dir)?), cache_bytes)
    }

    /// Opens `<parent>/state`, or creates it.
    pub(super) fn open(parent: &Path, lock: &Arc<Lock>, cache_bytes: u64) -> io::Result<Self> {
        let dir = parent.join("state");
        let attempt = || {
            fs::create_dir_all(&dir)?;
            if dir.join(OPENING).exists() {
                return Err(io::Error::other("the process ended during the last attempt to open it"));
            }
            fs::File::create(dir.join(OPENING))?;
            let opened = SledDisk::open_lazy(&dir, lock.clone(), cache_bytes / 8)
                .and_then(|disk| Self::on(Arc::new(disk), cache_bytes));
            fs::remove_file(dir.join(OPENING))?;
            opened
        };
        match attempt() {
            Err(error) if !is_shortage(&error) => {
                tracing::warn!(%error, path = %dir.display(), "cannot use the state store; deleting it, to be rebuilt");
                fs::remove_dir_all(&dir)?;
                attempt()
            }
            opened => opened,
        }
    }

    /// Returns the checkpoint that a restart would find.
    pub fn checkpoint(&self) -> Option<&Checkpoint> {
        self.checkpoint.as_ref()
    }

    /// Commits a prepared checkpoint. After a failure, the next start rebuilds the store.
    pub fn commit(&mut self, prepared: io::Result<Checkpoint>) {
        match prepared.and_then(|checkpoint| checkpoint.commit().map(|()| checkpoint)) {
            Ok(checkpoint) => self.checkpoint = Some(checkpoint),
            Err(error) => self.store.fail(&error),
        }
    }
}
