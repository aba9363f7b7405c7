//! The key of a record, which also determines its type.

use crate::{unreadable::Unreadable, writes};
use quorate_raft::{Document, DocumentKey, Kind, Precondition, RealmPath, Write, documents::Change};
use serde::{Serialize, de::DeserializeOwned};
use serde_json::json;
use std::{marker::PhantomData, ops::Deref};

/// A type of stored record.
pub trait Record: Send + Sync + 'static {
    /// Its id, or the prefix of its ids. A type with several uses has one for each.
    const IDS: &'static [&'static str];

    /// The first of [`IDS`](Self::IDS).
    const PREFIX: &'static str = Self::IDS[0];

    /// Returns what follows the prefix in `key`; `None` if the key is not of this type.
    fn name_in(key: &DocumentKey) -> Option<&str> {
        name_after(Self::IDS, key)
    }

    /// Whether `key` has the id or the prefix of this type.
    fn is_at(key: &DocumentKey) -> bool {
        Self::name_in(key).is_some()
    }
}

fn name_after<'k>(ids: &[&str], key: &'k DocumentKey) -> Option<&'k str> {
    if key.kind != Kind::Settings {
        return None;
    }

    ids.iter().find_map(|id| key.id.strip_prefix(*id).filter(|name| name.is_empty() || id.ends_with('/')))
}

/// Key of a record of the type `R`.
pub struct Key<R>(DocumentKey, PhantomData<fn() -> R>);

impl<R: Record> Key<R> {
    pub(super) fn new(realm: &RealmPath, name: &str) -> Self {
        if name.is_empty() {
            Self::with_id(realm, R::PREFIX)
        } else {
            Self::with_id(realm, &[R::PREFIX, name].concat())
        }
    }

    pub(crate) fn with_id(realm: &RealmPath, id: &str) -> Self {
        Self(DocumentKey::new(realm, Kind::Settings, id), PhantomData)
    }

    /// Returns what follows the prefix.
    pub fn name(&self) -> &str {
        R::name_in(&self.0).unwrap_or_default()
    }

    /// Returns the key of the record's document.
    pub fn untyped(self) -> DocumentKey {
        self.0
    }

    /// Returns the write that deletes the record.
    pub fn delete(&self, when: Precondition) -> Write {
        writes::delete(self.0.clone(), when)
    }

    /// Returns a condition for the other writes of a log entry.
    pub fn require(&self, when: Precondition) -> Write {
        Write { key: self.0.clone(), when, change: Change::Keep }
    }
}

impl<R: Serialize> Key<R> {
    /// Returns the write that stores a record, with its fields in alphabetical order.
    pub fn put(&self, when: Precondition, record: &R) -> Write {
        self.put_referencing(when, record, Vec::new())
    }

    /// Like [`put`](Self::put), with documents that must exist as long as the record does.
    pub fn put_referencing(&self, when: Precondition, record: &R, references: Vec<DocumentKey>) -> Write {
        writes::put(self.0.clone(), when, &json!(record), references, false)
    }
}

impl<R: DeserializeOwned> Key<R> {
    /// Parses the document that is stored under this key.
    pub fn parse(&self, document: &Document) -> Result<R, Unreadable> {
        serde_json::from_slice(&document.body).map_err(|_| Unreadable::logged(&self.0))
    }
}

impl<R> Deref for Key<R> {
    type Target = DocumentKey;

    fn deref(&self) -> &DocumentKey {
        &self.0
    }
}

impl<R> PartialEq for Key<R> {
    fn eq(&self, other: &Self) -> bool {
        self.0 == other.0
    }
}
