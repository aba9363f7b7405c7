//! The time at which a realm was created. It separates the realm's audit events from those of a deleted realm with its path.

use super::views::Views;
use crate::clock;
use quorate_raft::{DocumentKey, Kind, Precondition, RealmPath, Write, documents::Change};
use serde_json::json;

const ID: &str = "realm-created";

/// Returns the write for the log entry that creates a realm.
pub fn record(realm: &RealmPath) -> Write {
    let body = json!({"at": clock::now().0}).to_string().into_bytes().into();
    let change = Change::Put { body, references: Vec::new(), new_generation: false };

    Write { key: DocumentKey::new(realm, Kind::Settings, ID), when: Precondition::Any, change }
}

/// Returns the time in milliseconds since 1970; `None` for the top-level realm, and for those created before release 0.5.
pub fn time(views: &Views, realm: &RealmPath) -> Option<u64> {
    views.document(realm, Kind::Settings, ID)?.json()["at"].as_u64()
}
