//! The store protects committed entries from a leader that lacks them, also after a restart.

use crate::support::entries::{NODE, document, id, normal};
use futures_util::stream;
use openraft::{
    entry::RaftEntry,
    storage::{IOFlushed, RaftLogStorage, RaftSnapshotBuilder, RaftStateMachine},
    type_config::TypeConfigExt,
};
use quorate_raft::{
    state::PlainActors,
    store::{
        Disks, Divergence, Entry, LogId, Opened, TypeConfig, Vote,
        memory::{Faults, MemoryDisk},
        open_on,
    },
};
use std::sync::Arc;

/// Terms of the entries 0 to 7. Those up to index 5 are committed.
const TERMS: [u64; 8] = [1, 1, 2, 2, 4, 4, 4, 4];

fn entries() -> Vec<Entry> {
    (0..).zip(TERMS).map(|(index, term)| normal(term, index, vec![document(index, 10)])).collect()
}

struct Node {
    store: Opened,
    log: MemoryDisk,
    snap: MemoryDisk,
}

impl Node {
    async fn open(log: MemoryDisk, snap: MemoryDisk) -> Self {
        let disks = Disks { log: Arc::new(log.clone()), snap: Arc::new(snap.clone()) };
        Self { store: open_on(disks, Arc::new(PlainActors::default())).await.expect("opens"), log, snap }
    }

    /// Returns a node that has voted in term 5, and has the entries of [`TERMS`].
    async fn new() -> Self {
        let faults = Faults::new();
        let mut node = Self::open(MemoryDisk::new(&faults), MemoryDisk::new(&faults)).await;
        node.store.log.save_vote(&Vote::new_committed(5, NODE)).await.expect("votes");
        node.append(entries()).await;
        node.store.log.save_committed(Some(id(4, 5))).await.expect("commits");
        node
    }

    async fn append(&mut self, entries: Vec<Entry>) {
        let (done, flushed) = TypeConfig::oneshot();
        self.store.log.append(entries, IOFlushed::signal(done)).await.expect("appends");
        flushed.await.expect("a result").expect("flushes");
    }

    /// Applies `entries`, and takes a snapshot.
    async fn snapshot(&mut self, entries: Vec<Entry>) {
        let entries = stream::iter(entries.into_iter().map(|entry| Ok((entry, None))));
        self.store.machine.apply(entries).await.expect("applies");
        self.store.machine.get_snapshot_builder().await.build_snapshot().await.expect("a snapshot");
    }

    /// Returns the next process after this one was killed.
    async fn restarted(&self) -> Self {
        let faults = Faults::new();
        Self::open(self.log.crash(usize::MAX, &faults), self.snap.crash(usize::MAX, &faults)).await
    }

    async fn divergence(&self, term: u64, named: Option<LogId>, entries: &[Entry]) -> Option<Divergence> {
        let vote = Vote::new_committed(term, NODE);
        self.store.log.saved().find_divergence(vote, [named, None], entries).await.expect("reads")
    }

    async fn assert_protects_entry_5(&mut self) {
        for same in [id(1, 0), id(2, 3), id(4, 5), id(4, 7), id(6, 6), id(6, 100)] {
            assert_eq!(self.divergence(6, Some(same), &[]).await, None, "{same}");
        }
        for conflicting in [id(6, 2), id(6, 5), id(2, 5), id(2, 4), id(3, 3), id(2, 6), id(3, 100)] {
            let expected = Some(Divergence { committed: id(4, 5), conflicting });
            assert_eq!(self.divergence(6, Some(conflicting), &[]).await, expected);
            assert_eq!(self.divergence(6, None, &[Entry::new_blank(conflicting)]).await, expected);
        }
        self.store.log.truncate_after(Some(id(4, 5))).await.expect("uncommitted entries may be removed");
        self.append(vec![Entry::new_blank(id(5, 6))]).await;
        assert!(self.store.log.truncate_after(Some(id(4, 4))).await.is_err());
        assert!(self.store.fatal.borrow().is_some(), "the store stops");
        let mut next = self.restarted().await;
        assert_eq!(next.store.log.get_log_state().await.expect("a log").last_log_id, Some(id(5, 6)));
    }
}

#[tokio::test]
async fn committed_entries_are_protected() {
    Node::new().await.assert_protects_entry_5().await;
}

#[tokio::test]
async fn a_recorded_commit_is_protected_after_a_restart() {
    let mut node = Node::new().await;
    node.store.log.saved().record_committed();
    // The writer works in order, so this waits for the request above.
    node.store.log.save_vote(&Vote::new_committed(5, NODE)).await.expect("votes");
    node.restarted().await.assert_protects_entry_5().await;
}

#[tokio::test]
async fn entries_of_a_snapshot_are_protected_after_a_restart() {
    let mut node = Node::new().await;
    node.snapshot(entries()[..=5].to_vec()).await;
    node.store.log.purge(id(2, 3)).await.expect("purges");
    node.restarted().await.assert_protects_entry_5().await;
}

#[tokio::test]
async fn a_deposed_leader_may_lack_committed_entries() {
    let node = Node::new().await;
    for term in [3, 4] {
        assert_eq!(node.divergence(term, Some(id(3, 5)), &[]).await, None);
    }
}

#[tokio::test]
async fn a_reused_log_id_is_detected_by_its_content() {
    let node = Node::new().await;
    assert_eq!(node.divergence(5, None, &entries()).await, None);
    let other = [entries()[4].clone(), normal(4, 5, vec![document(99, 10)])];
    assert_eq!(node.divergence(5, None, &other).await, Some(Divergence { committed: id(4, 5), conflicting: id(4, 5) }));
}

#[tokio::test]
async fn log_ids_outlive_a_purge_except_for_entries_that_a_snapshot_replaced() {
    let mut node = Node::new().await;
    // The state of a leader's snapshot, which has other entries from index 6 on.
    let mut leaders = entries()[..=5].to_vec();
    leaders.extend((6..=9).map(|index| Entry::new_blank(id(5, index))));
    node.snapshot(leaders).await;
    node.store.log.purge(id(5, 9)).await.expect("purges");
    node.append(vec![Entry::new_blank(id(5, 10))]).await;
    for node in [node.restarted().await, node] {
        let saved = node.store.log.saved();
        let terms: Vec<_> = (0..12).map(|index| saved.log_id_at(index).map_or(0, |id| id.leader_id.term)).collect();
        assert_eq!(terms, [1, 1, 2, 2, 4, 4, 0, 0, 0, 5, 5, 0], "0 is unknown");
    }
}
