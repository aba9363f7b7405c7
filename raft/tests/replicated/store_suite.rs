//! openraft's own storage suite, on files and over the disk in memory.

use openraft::{
    StorageError,
    testing::log::{StoreBuilder, Suite},
};
use quorate_raft::{
    state::PlainActors,
    store::{
        Disks, LogStore, Machine, TypeConfig,
        memory::{Faults, MemoryDisk},
        open, open_on,
    },
};
use std::sync::Arc;
use tempfile::TempDir;

type Built<G> = Result<(G, LogStore, Machine), StorageError<TypeConfig>>;

struct OnFiles;

impl StoreBuilder<TypeConfig, LogStore, Machine, TempDir> for OnFiles {
    async fn build(&self) -> Built<TempDir> {
        let dir = TempDir::new().expect("a directory");
        let opened = open(dir.path(), Arc::new(PlainActors::default())).await.expect("opens");
        Ok((dir, opened.log, opened.machine))
    }
}

struct InMemory;

impl StoreBuilder<TypeConfig, LogStore, Machine> for InMemory {
    async fn build(&self) -> Built<()> {
        let faults = Faults::new();
        let disks = Disks { log: Arc::new(MemoryDisk::new(&faults)), snap: Arc::new(MemoryDisk::new(&faults)) };
        let opened = open_on(disks, Arc::new(PlainActors::default())).await.expect("opens");
        Ok(((), opened.log, opened.machine))
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_suite_passes_on_files() {
    Suite::test_all(OnFiles).await.expect("the suite");
}

#[tokio::test]
async fn the_suite_passes_in_memory() {
    Suite::test_all(InMemory).await.expect("the suite");
}
