//! The document with the last rotation of the master key. A cluster that has never rotated its key has none.

use super::views::Views;
use quorate_crypto::keys::master::Rotation;
use quorate_raft::{DocumentKey, Kind, LogPosition, RealmPath};
use serde::Deserialize;
use std::sync::{Arc, LazyLock};

/// Key of the document. It is a setting, because a restore drops the documents with signing keys.
pub static KEY: LazyLock<DocumentKey> =
    LazyLock::new(|| DocumentKey::new(&RealmPath::root(), Kind::Settings, "master-key"));

/// Returns the last rotation, with the revision of its document.
pub fn rotation(views: &Views) -> Option<(LogPosition, Arc<Rotation>)> {
    let entry = views.entry(&KEY)?;
    let parsed = entry.typed(|json| Rotation::deserialize(json).ok().map(Arc::new));
    Some((entry.document.revision, Option::clone(&parsed)?))
}
