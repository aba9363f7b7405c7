//! Hides the references of APIs to deleted documents while their removal is in progress (ADR 58).

use quorate_app::{
    app::reference_purge,
    state::views::{Entry, Views},
};
use quorate_raft::{Document, DocumentKey};
use std::{collections::HashSet, sync::Arc};

/// The deleted documents that APIs still reference.
pub struct UnfinishedDeletions(HashSet<DocumentKey>);

impl UnfinishedDeletions {
    /// Reads them. Read the APIs afterwards: a deletion that ends in between has then changed them.
    pub fn of(views: &Views) -> Self {
        Self(reference_purge::unfinished(views).into_iter().collect())
    }

    /// Returns a stored API as these deletions will leave it, but with its present revision.
    pub fn apply(&self, entry: &Arc<Entry>) -> Arc<Entry> {
        if !entry.document.references.iter().any(|target| self.0.contains(target)) {
            return entry.clone();
        }

        let mut document = Document::clone(&entry.document);
        document.references.retain(|target| !self.0.contains(target));
        Arc::new(Entry::new(Arc::new(document)))
    }
}
