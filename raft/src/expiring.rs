//! A map whose records are deleted at a log time (G6, G8).

use crate::{buckets::Buckets, time::Timestamp, token::TokenHash};
use std::{collections::BTreeSet, sync::Arc};

/// A record of an [`ExpiringMap`].
pub(crate) trait Expiring {
    /// Returns the log time at which the record is deleted.
    fn deleted_at(&self) -> Timestamp;
}

/// Records by hash, with an index by the time of their deletion.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct ExpiringMap<T> {
    records: Buckets<Arc<T>>,
    // INVARIANT: one entry for each record, except in a `frozen` copy.
    deletions: BTreeSet<(Timestamp, TokenHash)>,
}

impl<T> Default for ExpiringMap<T> {
    fn default() -> Self {
        Self { records: Buckets::default(), deletions: BTreeSet::new() }
    }
}

impl<T: Expiring> ExpiringMap<T> {
    /// Returns all records.
    pub(crate) fn records(&self) -> &Buckets<Arc<T>> {
        &self.records
    }

    /// Inserts a record, and returns the one that it replaces.
    pub(crate) fn insert(&mut self, hash: TokenHash, record: Arc<T>) -> Option<Arc<T>> {
        let deleted_at = record.deleted_at();
        let former = self.records.insert(hash, record);
        if let Some(former) = &former {
            self.deletions.remove(&(former.deleted_at(), hash));
        }
        self.deletions.insert((deleted_at, hash));
        former
    }

    /// Removes a record and returns it.
    pub(crate) fn remove(&mut self, hash: TokenHash) -> Option<Arc<T>> {
        let record = self.records.remove(&hash)?;
        self.deletions.remove(&(record.deleted_at(), hash));
        Some(record)
    }

    /// Returns the key of the record to delete first, if its time has come at `now`.
    pub(crate) fn due(&self, now: Timestamp) -> Option<TokenHash> {
        self.deletions.first().filter(|(when, _)| *when <= now).map(|&(_, hash)| hash)
    }

    /// Returns the time of the next deletion.
    pub(crate) fn next_deletion(&self) -> Option<Timestamp> {
        self.deletions.first().map(|&(when, _)| when)
    }

    /// Returns a cheap copy without the index, for a snapshot.
    pub(crate) fn frozen(&self) -> Self {
        Self { records: self.records.clone(), deletions: BTreeSet::new() }
    }
}
