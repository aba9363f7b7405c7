//! The records that the server stores for itself, as documents of [`Kind::Settings`]. Their ids and JSON are released formats.

use crate::views::Views;
use quorate_raft::{DocumentKey, Kind, RealmPath};
use serde::{Serialize, de::DeserializeOwned};

/// A type of stored record.
pub trait Record: Serialize + DeserializeOwned {
    /// Start of the ids of these records. If a realm has only one, it is the whole id.
    const PREFIX: &'static str;

    /// Returns the key of the record `name`, which is empty if a realm has only one.
    fn key(realm: &RealmPath, name: &str) -> DocumentKey {
        DocumentKey::new(realm, Kind::Settings, &format!("{}{name}", Self::PREFIX))
    }
}

/// A stored record does not have the form of its type.
#[derive(Clone, Debug, thiserror::Error)]
#[error("the stored record `{}` of the realm {} cannot be read: restore a backup", .0.id, .0.realm)]
pub struct Unreadable(pub DocumentKey);

impl Views {
    /// Returns the record at `key`, if there is one.
    ///
    /// # Errors
    /// If it cannot be read.
    pub fn get<R: Record>(&self, key: &DocumentKey) -> Result<Option<R>, Unreadable> {
        let Some(entry) = self.entry(key) else { return Ok(None) };

        serde_json::from_slice(&entry.document.body).map(Some).map_err(|_| Unreadable(key.clone()))
    }
}
