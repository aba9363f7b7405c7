//! The version of the tables that a restart finds. Runs that were written after it are discarded then, and the log
//! repeats their changes.

use super::{
    Table,
    layer::Layer,
    run::{Run, RunAddress},
    storage::{self, StateStore},
};
use crate::{
    codec,
    store::records::{corrupt, seal, setting},
};
use serde::{Deserialize, Serialize};
use std::{collections::BTreeSet, io, sync::Arc, thread};

/// Version of blocks, directories, keys and indexes. A store with another version is rebuilt, so there is no migration.
const VERSION: u32 = 1;

/// Number of threads that verify a checkpoint. They also wait for the disk, so it may exceed the number of cores.
const VERIFYING_THREADS: usize = 4;

#[derive(Serialize, Deserialize)]
struct Manifest {
    version: u32,
    position: Vec<u8>,
    tables: Vec<Vec<RunAddress>>,
}

impl Manifest {
    fn runs(&self) -> BTreeSet<u64> {
        self.tables.iter().flatten().map(|run| run.id).collect()
    }
}

/// Tables that are completely stored. Keep a committed checkpoint until the next one is committed: dropping it then
/// deletes the runs that only it has.
pub struct Checkpoint {
    store: StateStore,
    position: Vec<u8>,
    /// The runs of each table, newest first.
    tables: Vec<Vec<Arc<Run>>>,
}

impl Checkpoint {
    /// Writes what `tables` have only in memory, and flushes it. `position` identifies their content.
    ///
    /// # Errors
    /// Errors of the disk.
    pub fn prepare(store: &StateStore, position: Vec<u8>, tables: &[&Table]) -> io::Result<Self> {
        let runs_of = |table: &&Table| {
            let mut runs = Vec::new();
            if table.buffer.bytes() > 0 {
                runs.push(Arc::new(table.buffer.write(store)?));
            }
            for layer in table.layers.iter() {
                if layer.unwritten_bytes() > 0 {
                    layer.write(store);
                }
                runs.extend_from_slice(&layer.runs().ok_or_else(|| io::Error::other("a buffer was not written"))?);
            }
            Ok(runs)
        };
        let tables = tables.iter().map(runs_of).collect::<io::Result<_>>()?;
        store.writable()?.disk.fsync()?;
        Ok(Self { store: store.clone(), position, tables })
    }

    /// Makes this the checkpoint that [`load`](Self::load) finds.
    ///
    /// # Errors
    /// Errors of the disk.
    pub fn commit(&self) -> io::Result<()> {
        let tables = self.tables.iter().map(|runs| runs.iter().map(|run| run.address()).collect()).collect();
        let manifest = Manifest { version: VERSION, position: self.position.clone(), tables };
        let (backend, key) = (self.store.writable()?, storage::key(0, 0, 0));
        backend.tree.put(&key, &seal(&key, &codec::encode(&manifest)?))?;
        backend.disk.fsync()?;
        self.store.pin(manifest.runs());
        Ok(())
    }

    /// Reads and verifies the checkpoint of a store that was just opened, and deletes all other runs.
    ///
    /// # Errors
    /// If any part of it is missing or damaged.
    pub fn load(store: &StateStore) -> io::Result<Option<Self>> {
        let manifest = setting::<Manifest>(&*store.backend()?.tree, &storage::key(0, 0, 0))?;
        let checkpoint = manifest.map(|manifest| Self::open(store, manifest)).transpose()?;
        store.stored_runs()?.into_iter().for_each(|run| store.release(run));
        Ok(checkpoint)
    }

    fn open(store: &StateStore, manifest: Manifest) -> io::Result<Self> {
        if manifest.version != VERSION {
            return Err(corrupt("it was written by another release"));
        }
        store.pin(manifest.runs());
        let open = |runs: Vec<RunAddress>| runs.into_iter().map(|run| Run::open(store, run).map(Arc::new)).collect();
        let tables = manifest.tables.into_iter().map(open).collect::<io::Result<_>>()?;
        let checkpoint = Self { store: store.clone(), position: manifest.position, tables };
        checkpoint.verify()?;
        Ok(checkpoint)
    }

    fn verify(&self) -> io::Result<()> {
        let verify = |share| self.tables.iter().flatten().try_for_each(|run| run.verify(share, VERIFYING_THREADS));
        thread::scope(|scope| {
            let start =
                |share| thread::Builder::new().name("state-verify".into()).spawn_scoped(scope, move || verify(share));
            let threads: [_; VERIFYING_THREADS] = std::array::from_fn(start);
            threads.into_iter().enumerate().try_for_each(|(share, thread)| match thread {
                Ok(thread) => thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic)),
                // A shortage of threads must not count as damage.
                Err(_) => verify(share),
            })
        })
    }

    /// Returns the position that was given to [`prepare`](Self::prepare).
    pub fn position(&self) -> &[u8] {
        &self.position
    }

    /// Returns the tables, in the order in which they were given.
    pub fn tables(&self) -> Vec<Table> {
        let table = |runs: &Vec<Arc<Run>>| Table {
            layers: Arc::new(runs.iter().cloned().map(Layer::of_run).collect()),
            ..Table::new(&self.store)
        };
        self.tables.iter().map(table).collect()
    }
}
