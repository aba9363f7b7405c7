//! The documents about the master key: its record, and its last rotation. They are settings, because a restore drops the
//! documents with signing keys.
//!
//! A cluster that has never rotated its key has no rotation. A running cluster writes the record from format level 6 on.

use super::views::Views;
use quorate_crypto::keys::{
    RING,
    master::{KeyRecord, MasterKeys, Rotation},
};
use quorate_raft::{DocumentKey, Kind, LogPosition, RealmPath};
use serde::Deserialize;
use std::sync::{Arc, LazyLock};

/// Key of the document with the last rotation.
pub static ROTATION: LazyLock<DocumentKey> =
    LazyLock::new(|| DocumentKey::new(&RealmPath::root(), Kind::Settings, "master-key"));

/// Key of the document with the record.
pub static RECORD: LazyLock<DocumentKey> =
    LazyLock::new(|| DocumentKey::new(&RealmPath::root(), Kind::Settings, "master-key-id"));

/// A rotation, with the revision of its document.
pub type StoredRotation = (LogPosition, Arc<Rotation>);

/// Returns the last rotation.
pub fn rotation(views: &Views) -> Option<StoredRotation> {
    let entry = views.entry(&ROTATION)?;
    let parsed = entry.typed(|json| Rotation::deserialize(json).ok().map(Arc::new));
    Some((entry.document.revision, Option::clone(&parsed)?))
}

/// Returns the record, if it is [binding](KeyRecord::is_binding).
pub fn record(views: &Views) -> Option<Arc<KeyRecord>> {
    let parsed = views.entry(&RECORD)?.typed(|json| KeyRecord::deserialize(json).ok().map(Arc::new));
    let has_signing_keys = || views.document(&RealmPath::root(), Kind::Keys, RING).is_some();
    Option::clone(&parsed).filter(|record| record.is_binding(has_signing_keys))
}

/// Lets `master` follow the last rotation, and compares it with the record.
pub fn follow(views: &Views, master: &MasterKeys) {
    // Read first, because the record of a new key is written after its rotation.
    let record = record(views);
    let last = rotation(views).map(|(_, rotation)| rotation);

    if let Some(rotation) = &last {
        master.follow(rotation);
    }
    master.compare(record.as_deref(), last.as_deref());
}
