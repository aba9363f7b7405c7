//! Reads [records](crate::records). A missing record is `None`, and one that cannot be parsed is an error.

use super::{Entry, Row, Views};
use crate::records::{Key, Record, Unreadable};
use quorate_raft::{Kind, LogPosition, Precondition, RealmPath};
use serde::de::DeserializeOwned;
use std::sync::Arc;

impl Views {
    /// Returns a record, which is parsed for this call. Blocks on the disk where [`entry`](Self::entry) does.
    pub fn get<R: DeserializeOwned>(&self, key: &Key<R>) -> Result<Option<R>, Unreadable> {
        self.entry(key).map(|entry| key.parse(&entry.document)).transpose()
    }

    /// Like [`get`](Self::get), with the condition that the record is still as it was read.
    pub fn get_for_update<R: DeserializeOwned>(&self, key: &Key<R>) -> Result<(Option<R>, Precondition), Unreadable> {
        let Some(entry) = self.entry(key) else { return Ok((None, Precondition::Absent)) };

        Ok((Some(key.parse(&entry.document)?), Precondition::Revision(entry.document.revision)))
    }

    /// Returns a record that is read often. It is parsed once for each revision, and then stays in memory.
    pub fn cached<R: Record + DeserializeOwned>(&self, key: &Key<R>) -> Result<Option<Arc<R>>, Unreadable> {
        self.entry(key).map(|entry| entry.record(key)).transpose()
    }

    /// Like [`cached`](Self::cached), with the record's revision.
    pub fn cached_with_revision<R: Record + DeserializeOwned>(
        &self,
        key: &Key<R>,
    ) -> Result<Option<(LogPosition, Arc<R>)>, Unreadable> {
        let Some(entry) = self.entry(key) else { return Ok(None) };

        Ok(Some((entry.document.revision, entry.record(key)?)))
    }

    /// Returns the document of a type of record that a realm has at most once.
    pub fn single_record<R: Record>(&self, realm: &RealmPath) -> Option<Arc<Entry>> {
        self.document(realm, Kind::Settings, R::PREFIX)
    }

    /// Returns a realm's records of one type, sorted and not yet parsed. The type must stay in memory.
    pub fn list<R: Record>(&self, realm: &RealmPath) -> Vec<(Key<R>, Row)> {
        self.list_below(&Key::with_id(realm, R::PREFIX))
    }

    /// Like [`list`](Self::list), for the ids that start with that of `prefix`, which is in lower case.
    pub fn list_below<R: Record>(&self, prefix: &Key<R>) -> Vec<(Key<R>, Row)> {
        let rows = self.rows(&prefix.realm, Kind::Settings);
        let below = rows.since(&prefix.id).take_while(|row| row.id.starts_with(&*prefix.id));

        below.map(|row| (Key::with_id(&prefix.realm, &row.id), row.clone())).collect()
    }
}
