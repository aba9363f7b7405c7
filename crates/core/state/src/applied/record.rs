//! Which files have applied which objects. From format level 6 on, applies that share no object guard no common
//! document (ADR 71).
//!
//! | document                 | content                                                                            |
//! |--------------------------|------------------------------------------------------------------------------------|
//! | `applied`                | the objects of files that describe the whole realm; below level 6, the whole record |
//! | `applied-object/KIND ID` | the sources of one object, in place of what `applied` says about it                |
//! | `applied-last`           | time and author of the last apply; the last writer wins                            |

use crate::{
    records::{
        Unreadable,
        changes::{AppliedObject, ApplyStamp, LastApply, ObjectIds, Sources},
    },
    views::Views,
};
use quorate_raft::{FormatLevel, Precondition, RealmPath, Write};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

/// Sources by kind and id of their object.
pub type SourcesByObject = BTreeMap<(String, String), Sources>;

impl LastApply {
    /// Creates a record of these objects.
    pub fn new(at: u64, by: String, objects: &SourcesByObject) -> Self {
        let mut last = Self { at, by, ..Self::default() };

        for ((kind, id), sources) in objects {
            for source in sources {
                let listed = match source {
                    Some(name) => last.sources.entry(name.clone()).or_default(),
                    None => &mut last.objects,
                };
                listed.entry(kind.clone()).or_default().insert(id.clone());
            }
        }
        last
    }

    /// Returns the sources of the objects whose kind and id are wanted.
    pub fn by_object(&self, is_wanted: impl Fn(&str, &str) -> bool) -> SourcesByObject {
        let named = self.sources.iter().map(|(name, objects)| (Some(name), objects));
        let mut found = SourcesByObject::new();

        for (source, objects) in named.chain([(None, &self.objects)]) {
            for (kind, ids) in objects {
                for id in ids.iter().filter(|id| is_wanted(kind, id)) {
                    found.entry((kind.clone(), id.clone())).or_default().insert(source.cloned());
                }
            }
        }
        found
    }
}

/// Whether a realm was ever applied.
pub(super) fn exists(views: &Views, realm: &RealmPath) -> bool {
    views.entry(&ApplyStamp::key(realm)).is_some() || views.entry(&LastApply::key(realm)).is_some()
}

/// Returns the document with the objects of the files that describe the whole realm.
pub(super) fn of_realm(views: &Views, realm: &RealmPath) -> Result<Option<Arc<LastApply>>, Unreadable> {
    views.cached(&LastApply::key(realm))
}

/// Returns the sources of the objects whose kind and id are wanted.
pub fn sources(
    views: &Views,
    realm: &RealmPath,
    is_wanted: impl Fn(&str, &str) -> bool,
) -> Result<SourcesByObject, Unreadable> {
    let mut found = of_realm(views, realm)?.map(|listed| listed.by_object(&is_wanted)).unwrap_or_default();

    for (key, row) in views.list::<AppliedObject>(realm) {
        if let Some((kind, id)) = key.name().split_once(' ')
            && is_wanted(kind, id)
        {
            found.insert((kind.to_owned(), id.to_owned()), row.entry.record(&key)?.sources.clone());
        }
    }

    found.retain(|_, sources| !sources.is_empty());
    Ok(found)
}

/// Returns the sources of one object.
pub fn sources_of(views: &Views, realm: &RealmPath, kind: &str, id: &str) -> Result<Sources, Unreadable> {
    if let Some(own) = views.get(&AppliedObject::key(realm, kind, id))? {
        return Ok(own.sources);
    }

    let Some(listed) = of_realm(views, realm)? else { return Ok(Sources::new()) };
    let has_object = |objects: &ObjectIds| objects.get(kind).is_some_and(|ids| ids.contains(id));
    let named = listed.sources.iter().filter(|(_, objects)| has_object(objects)).map(|(name, _)| Some(name.clone()));

    Ok(named.chain(has_object(&listed.objects).then_some(None)).collect())
}

/// Returns a source that has applied an object; an empty name for the files that describe the whole realm.
pub fn source_of(views: &Views, realm: &RealmPath, kind: &str, id: &str) -> Result<Option<String>, Unreadable> {
    let sources = sources_of(views, realm, kind, id)?;

    Ok((!sources.is_empty()).then(|| sources.into_iter().flatten().next().unwrap_or_default()))
}

/// Returns the last apply in a realm, with the objects whose kind and id are wanted.
pub fn last(
    views: &Views,
    realm: &RealmPath,
    is_wanted: impl Fn(&str, &str) -> bool,
) -> Result<Option<LastApply>, Unreadable> {
    let listed = of_realm(views, realm)?.map(|listed| ApplyStamp { at: listed.at, by: listed.by.clone() });
    let Some(stamp) = views.get(&ApplyStamp::key(realm))?.or(listed) else { return Ok(None) };

    Ok(Some(LastApply::new(stamp.at, stamp.by, &sources(views, realm, is_wanted)?)))
}

/// An apply that is to be recorded.
pub struct NewApply {
    /// Universal id of its author.
    pub by: String,
    /// The stored entries that it replaces.
    pub before: SourcesByObject,
    /// The entries in their place.
    pub after: SourcesByObject,
    /// Whether these are all entries of the realm, and not only those of an owner.
    pub is_complete: bool,
}

impl NewApply {
    /// Returns the writes that record it.
    pub fn writes(&self, views: &Views, realm: &RealmPath) -> Result<Vec<Write>, Unreadable> {
        let at = views.now().unix_secs();
        let key = LastApply::key(realm);
        let stored = views.cached_with_revision(&key)?;
        let when = stored.as_ref().map_or(Precondition::Absent, |(revision, _)| Precondition::Revision(*revision));
        let listed = stored.map(|(_, listed)| listed).unwrap_or_default();
        let list = |objects: &SourcesByObject| key.put(when, &LastApply::new(at, self.by.clone(), objects));

        if views.format_level() < FormatLevel::L6 {
            let mut all = listed.by_object(|_, _| true);
            all.retain(|object, _| !self.before.contains_key(object));
            all.extend(self.after.clone());
            return Ok(vec![list(&all)]);
        }

        let stamp = ApplyStamp { at, by: self.by.clone() };
        let mut writes = vec![ApplyStamp::key(realm).put(Precondition::Any, &stamp)];
        let mut objects: BTreeSet<&(String, String)> = self.before.keys().chain(self.after.keys()).collect();

        let whole = of_whole_realm(&self.after);
        if self.is_complete && whole != of_whole_realm(&self.before) {
            // The list comes last, so the named sources in it have their own documents when it drops them.
            for object in objects {
                writes.extend(self.write_of(views, realm, object, &whole)?);
            }
            writes.push(list(&whole));
            return Ok(writes);
        }

        objects.retain(|object| self.before.get(*object) != self.after.get(*object));
        let ids: BTreeSet<&str> = objects.iter().map(|(_, id)| id.as_str()).collect();
        let listed = listed.by_object(|_, id| ids.contains(id));

        for object in objects {
            writes.extend(self.write_of(views, realm, object, &listed)?);
        }
        Ok(writes)
    }

    /// Returns the write of an object's document. It has one only if its sources are not those `listed` for the realm.
    fn write_of(
        &self,
        views: &Views,
        realm: &RealmPath,
        object: &(String, String),
        listed: &SourcesByObject,
    ) -> Result<Option<Write>, Unreadable> {
        let (kind, id) = object;
        let key = AppliedObject::key(realm, kind, id);
        let (stored, when) = views.get_for_update(&key)?;

        if self.after.get(object) == listed.get(object) {
            return Ok(stored.map(|_| key.delete(when)));
        }

        let record = AppliedObject { sources: self.after.get(object).cloned().unwrap_or_default() };
        let is_stored = stored.is_some_and(|it| it.sources == record.sources);
        Ok((!is_stored).then(|| key.put(when, &record)))
    }
}

/// Returns the entries of the files that describe the whole realm.
fn of_whole_realm(objects: &SourcesByObject) -> SourcesByObject {
    let listed = objects.iter().filter(|(_, sources)| sources.contains(&None));

    listed.map(|(object, _)| (object.clone(), Sources::from([None]))).collect()
}
