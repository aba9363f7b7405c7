//! Attributes that journeys could write while users had no record of [`unverified`] ones (ADR 69).
//!
//! Release 0.4 keeps no such record. So each realm collects the attributes that its journeys may write, until the
//! collection is [closed](closing) at format level 6. They count for nobody until the leader has listed them in every
//! user who has a value, and has deleted the realm's collection.

use super::{unverified, writable_in_journeys};
use crate::{
    layers::{Layers, MANAGED_USERS},
    views::{Entry, Views},
    writes::put,
};
use quorate_raft::{DocumentKey, Kind, Precondition, RealmPath, Write};
use serde_json::json;

/// Member of a collection with the names.
const ATTRIBUTES: &str = "attributes";

/// Returns the key of a realm's collection.
pub fn key(realm: &RealmPath) -> DocumentKey {
    DocumentKey::new(realm, Kind::Settings, "migration/unrecorded-attributes")
}

/// Returns the key of the document that closes all collections.
pub fn closing_key() -> DocumentKey {
    DocumentKey::new(&RealmPath::root(), Kind::Settings, "migration/attributes-recorded")
}

/// Returns the write which states that every node records the writers of attributes.
pub fn closing() -> Write {
    put(closing_key(), Precondition::Any, &json!({}), Vec::new(), false)
}

/// Whether nothing is added to the collections.
pub fn is_closed(views: &Views) -> bool {
    views.entry(&closing_key()).is_some()
}

/// Returns the attributes in a collection.
pub fn names(collection: &Entry) -> Vec<String> {
    unverified::texts(collection.json().get(ATTRIBUTES)).map(str::to_owned).collect()
}

/// Returns the attributes in a realm's collection, and those that its journeys may write now.
pub fn pending(views: &Views, realm: &RealmPath) -> Vec<String> {
    let mut all = views.entry(&key(realm)).as_deref().map(names).unwrap_or_default();

    let settings = Layers::of(views, realm, MANAGED_USERS);
    for name in writable_in_journeys(&settings).filter(|name| unverified::is_assigned(name)) {
        if !all.iter().any(|known| known == name) {
            all.push(name.to_owned());
        }
    }
    all
}

/// Returns the write that adds the attributes which the realm's journeys may write; `None` if there is nothing to add.
pub fn addition(views: &Views, realm: &RealmPath) -> Option<Write> {
    if is_closed(views) {
        return None;
    }

    let stored = views.entry(&key(realm));
    let count = stored.as_deref().map_or(0, |collection| names(collection).len());
    let all = pending(views, realm);

    let when = stored.map_or(Precondition::Absent, |entry| Precondition::Revision(entry.document.revision));
    (all.len() > count).then(|| put(key(realm), when, &json!({ATTRIBUTES: all}), Vec::new(), false))
}

/// Returns the [`addition`]s that must be part of `writes`, because those replace the settings.
pub fn additions_for(views: &Views, writes: &[Write]) -> Vec<Write> {
    let mut realms = Vec::new();
    for Write { key, .. } in writes.iter().filter(|write| *write.key.id == *MANAGED_USERS) {
        match key.kind {
            Kind::GlobalService => realms = views.realms(),
            Kind::Service if !realms.contains(&key.realm) => realms.push(key.realm.clone()),
            _ => {}
        }
    }

    realms.iter().filter_map(|realm| addition(views, realm)).collect()
}
