//! Attributes that journeys could write while users had no record of [`unverified`] ones (ADR 69).
//!
//! Release 0.4 keeps no such record. So each realm collects the attributes that its journeys may write, until the
//! collection is [closed](closing) at format level 6. They count for nobody until the leader has listed them in every
//! user who has a value, and has deleted the realm's collection.

use super::{unverified, writable_in_journeys};
use crate::{
    layers::{Layers, MANAGED_USERS},
    records::{
        Unreadable,
        migrations::{AttributesRecorded, UnrecordedAttributes},
    },
    views::Views,
};
use quorate_raft::{Kind, Precondition, RealmPath, Write};

/// Returns the write which states that every node records the writers of attributes.
pub fn closing() -> Write {
    AttributesRecorded::key().put(Precondition::Any, &AttributesRecorded {})
}

/// Whether nothing is added to the collections.
pub fn is_closed(views: &Views) -> bool {
    views.entry(&AttributesRecorded::key()).is_some()
}

/// Returns the attributes in a realm's collection.
pub fn names(views: &Views, realm: &RealmPath) -> Result<Vec<String>, Unreadable> {
    Ok(views.get(&UnrecordedAttributes::key(realm))?.map(|collection| collection.attributes).unwrap_or_default())
}

/// Returns the attributes in a realm's collection, and those that its journeys may write now.
pub fn pending(views: &Views, realm: &RealmPath) -> Result<Vec<String>, Unreadable> {
    let mut all = names(views, realm)?;

    let settings = Layers::of(views, realm, MANAGED_USERS);
    for name in writable_in_journeys(&settings).filter(|name| unverified::is_assigned(name)) {
        if !all.iter().any(|known| known == name) {
            all.push(name.to_owned());
        }
    }
    Ok(all)
}

/// Returns the write that adds the attributes which the realm's journeys may write; `None` if there is nothing to add.
pub fn addition(views: &Views, realm: &RealmPath) -> Result<Option<Write>, Unreadable> {
    if is_closed(views) {
        return Ok(None);
    }

    let key = UnrecordedAttributes::key(realm);
    let (stored, when) = views.get_for_update(&key)?;
    let count = stored.map_or(0, |collection| collection.attributes.len());
    let attributes = pending(views, realm)?;

    Ok((attributes.len() > count).then(|| key.put(when, &UnrecordedAttributes { attributes })))
}

/// Returns the [`addition`]s that must be part of `writes`, because those replace the settings.
pub fn additions_for(views: &Views, writes: &[Write]) -> Result<Vec<Write>, Unreadable> {
    let mut realms = Vec::new();
    for Write { key, .. } in writes.iter().filter(|write| *write.key.id == *MANAGED_USERS) {
        match key.kind {
            Kind::GlobalService => realms = views.realms(),
            Kind::Service if !realms.contains(&key.realm) => realms.push(key.realm.clone()),
            _ => {}
        }
    }

    realms.iter().filter_map(|realm| addition(views, realm).transpose()).collect()
}
