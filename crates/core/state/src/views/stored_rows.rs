//! The users or groups of a realm, for listings and searches.

use super::{entry::Entry, ordered::Row};
use quorate_raft::{Document, DocumentKey, Kind, RealmPath, documents::StoredDocuments};
use std::sync::Arc;

/// A consistent view of them, sorted by id. Reads block on the disk, and do not fill the cache of parsed documents.
#[derive(Clone, Debug)]
pub struct StoredRows {
    pub(super) documents: Arc<StoredDocuments>,
    pub(super) realm: RealmPath,
    pub(super) kind: Kind,
}

fn row((key, document): (DocumentKey, Document)) -> Row {
    Row::new(key.id, Arc::new(Entry::new(Arc::new(document))))
}

impl StoredRows {
    /// Returns the number of rows, without reading them.
    pub fn count(&self) -> usize {
        self.documents.count(&self.realm, self.kind)
    }

    /// Returns the row with this id.
    pub fn get(&self, id: &str) -> Option<Row> {
        let key = DocumentKey::new(&self.realm, self.kind, id);
        self.documents.get(&key).map(|document| row((key, document)))
    }

    /// Returns the rows from the id `from` on. Ids of users and groups are in lower case.
    pub fn since(&self, from: &str) -> impl Iterator<Item = Row> + use<> {
        self.documents.range(&self.realm, self.kind, from).map(row)
    }

    /// Returns all ids.
    pub fn ids(&self) -> impl Iterator<Item = Arc<str>> + use<> {
        self.documents.ids(&self.realm, self.kind)
    }

    /// Whether an attribute has an index.
    pub fn is_indexed(&self, attribute: &str) -> bool {
        self.kind == Kind::User && self.documents.is_indexed(&self.realm, attribute)
    }

    /// Returns the ids of the rows that have `value` in an [indexed](Self::is_indexed) attribute, in any spelling.
    pub fn ids_with(&self, attribute: &str, value: &str) -> impl Iterator<Item = Arc<str>> + use<> {
        self.documents.users_with(&self.realm, attribute, value)
    }
}
