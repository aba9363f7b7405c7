//! Disk of the log. Entries and the committed index are in a [`Journal`], the tree "meta" is in sled. In version 1
//! of the data directory, all are in sled.

use super::{
    disk::{Disk, Tree},
    journal::Journal,
    sled_disk::{Lock, SledDisk},
};
use std::{io, path::Path, sync::Arc, time::Duration};

/// Disk of the log. See the module documentation.
pub struct LogDisk {
    entries: Option<Arc<Journal>>,
    rest: SledDisk,
}

impl LogDisk {
    /// Opens the journal in the directory `dir`, or creates it. The directory also contains the database `rest`.
    ///
    /// # Errors
    /// See [`Journal::open`].
    pub fn open(dir: &Path, rest: SledDisk, lock: &Arc<Lock>) -> io::Result<Self> {
        Ok(Self { entries: Some(Journal::open(&dir.join("entries"), lock.clone())?), rest })
    }

    /// Returns the log of a data directory of version 1.
    pub const fn of_version_1(all: SledDisk) -> Self {
        Self { entries: None, rest: all }
    }

    /// Closes all files, and waits until they are released.
    pub fn close(self) -> io::Result<()> {
        drop(self.entries);
        self.rest.close()
    }
}

impl Disk for LogDisk {
    fn tree(&self, name: &str) -> io::Result<Arc<dyn Tree>> {
        match (name, &self.entries) {
            ("log", Some(entries)) => Ok(entries.tree(0)),
            ("committed", Some(entries)) => Ok(entries.tree(1)),
            ("committed", None) => self.rest.tree("meta"),
            _ => self.rest.tree(name),
        }
    }

    fn trees(&self) -> io::Result<Vec<String>> {
        let in_journal = self.entries.iter().flat_map(|_| ["committed", "log"].map(String::from));
        Ok(in_journal.chain(self.rest.trees()?).collect())
    }

    fn drop_tree(&self, name: &str) -> io::Result<()> {
        self.rest.drop_tree(name)
    }

    fn fsync(&self) -> io::Result<()> {
        self.rest.fsync()?;
        self.entries.as_ref().map_or(Ok(()), |entries| entries.fsync())
    }

    fn check(&self) -> io::Result<()> {
        self.rest.check()
    }

    fn latency(&self) -> Option<Duration> {
        None
    }
}
