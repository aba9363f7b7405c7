//! Which files have applied which objects. From format level 6 on, applies that share no object guard no common
//! document (ADR 71).
//!
//! | document                 | content                                                                            |
//! |--------------------------|------------------------------------------------------------------------------------|
//! | `applied`                | the objects of files that describe the whole realm; below level 6, the whole record |
//! | `applied-object/KIND ID` | the sources of one object, in place of what `applied` says about it                |
//! | `applied-last`           | time and author of the last apply; the last writer wins                            |

use crate::{
    views::{Entry, Views},
    writes::{delete, put, unchanged},
};
use quorate_raft::{DocumentKey, FormatLevel, Kind, Precondition, RealmPath, Write};
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use serde_json::json;
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

const OF_REALM: &str = "applied";
const OF_OBJECT: &str = "applied-object/";
const STAMP: &str = "applied-last";

/// Ids of objects by their kind in files, followed by `/` and their type if they have one.
pub type ObjectIds = BTreeMap<String, BTreeSet<String>>;

/// Names of sources. `None` stands for the files that describe the whole realm.
pub type Sources = BTreeSet<Option<String>>;

/// Sources by kind and id of their object.
pub type SourcesByObject = BTreeMap<(String, String), Sources>;

/// Last apply in a realm.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LastApply {
    /// Time, in seconds since 1970.
    pub at: u64,
    /// Universal id of the administrator.
    pub by: String,
    /// Objects of the files that describe the whole realm.
    pub objects: ObjectIds,
    /// Objects of the files that describe only a part of it, by the name of their source.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub sources: BTreeMap<String, ObjectIds>,
}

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

#[derive(Serialize, Deserialize)]
struct Stamp {
    at: u64,
    by: String,
}

#[derive(Serialize, Deserialize)]
struct ObjectRecord {
    sources: Sources,
}

fn key(realm: &RealmPath, id: &str) -> DocumentKey {
    DocumentKey::new(realm, Kind::Settings, id)
}

fn parsed<T: DeserializeOwned + Send + Sync + 'static>(entry: &Entry) -> Option<Arc<T>> {
    Option::clone(&entry.typed(|json| T::deserialize(json).ok().map(Arc::new)))
}

/// Whether a document holds time and author of the last apply.
pub fn is_stamp(key: &DocumentKey) -> bool {
    key.kind == Kind::Settings && *key.id == *STAMP
}

/// Whether a realm was ever applied.
pub(super) fn exists(views: &Views, realm: &RealmPath) -> bool {
    [STAMP, OF_REALM].iter().any(|id| views.entry(&key(realm, id)).is_some())
}

/// Returns the document with the objects of the files that describe the whole realm.
pub(super) fn of_realm(views: &Views, realm: &RealmPath) -> Option<Arc<LastApply>> {
    parsed(&*views.entry(&key(realm, OF_REALM))?)
}

/// Returns the sources of the objects whose kind and id are wanted.
pub fn sources(views: &Views, realm: &RealmPath, is_wanted: impl Fn(&str, &str) -> bool) -> SourcesByObject {
    let mut found = of_realm(views, realm).map(|listed| listed.by_object(&is_wanted)).unwrap_or_default();

    let rows = views.rows(realm, Kind::Settings);
    for row in rows.since(OF_OBJECT) {
        let Some(object) = row.id.strip_prefix(OF_OBJECT) else { break };

        if let Some((kind, id)) = object.split_once(' ')
            && is_wanted(kind, id)
            && let Some(record) = parsed::<ObjectRecord>(&row.entry)
        {
            found.insert((kind.to_owned(), id.to_owned()), record.sources.clone());
        }
    }

    found.retain(|_, sources| !sources.is_empty());
    found
}

/// Returns a source that has applied an object; an empty name for the files that describe the whole realm.
pub fn source_of(views: &Views, realm: &RealmPath, kind: &str, id: &str) -> Option<String> {
    let (_, found) = sources(views, realm, |other_kind, other| other == id && other_kind == kind).pop_first()?;

    Some(found.into_iter().flatten().next().unwrap_or_default())
}

/// Returns the last apply in a realm, with the objects whose kind and id are wanted.
pub fn last(views: &Views, realm: &RealmPath, is_wanted: impl Fn(&str, &str) -> bool) -> Option<LastApply> {
    let (at, by) = match views.entry(&key(realm, STAMP)).and_then(|entry| parsed::<Stamp>(&entry)) {
        Some(stamp) => (stamp.at, stamp.by.clone()),
        None => of_realm(views, realm).map(|listed| (listed.at, listed.by.clone()))?,
    };

    Some(LastApply::new(at, by, &sources(views, realm, is_wanted)))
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
    pub fn writes(&self, views: &Views, realm: &RealmPath) -> Vec<Write> {
        let at = views.now().unix_secs();
        let stored = views.entry(&key(realm, OF_REALM));
        let listed = stored.as_deref().and_then(parsed::<LastApply>).unwrap_or_default();
        let list = |objects: &SourcesByObject| {
            let when = unchanged(stored.as_ref().map(|entry| &*entry.document));
            put(key(realm, OF_REALM), when, &json!(LastApply::new(at, self.by.clone(), objects)), Vec::new(), false)
        };

        if views.format_level() < FormatLevel::L6 {
            let mut all = listed.by_object(|_, _| true);
            all.retain(|object, _| !self.before.contains_key(object));
            all.extend(self.after.clone());
            return vec![list(&all)];
        }

        let stamp = Stamp { at, by: self.by.clone() };
        let mut writes = vec![put(key(realm, STAMP), Precondition::Any, &json!(stamp), Vec::new(), false)];
        let mut objects: BTreeSet<&(String, String)> = self.before.keys().chain(self.after.keys()).collect();

        let whole = of_whole_realm(&self.after);
        if self.is_complete && whole != of_whole_realm(&self.before) {
            // The list comes last, so the named sources in it have their own documents when it drops them.
            writes.extend(objects.into_iter().filter_map(|object| self.write_of(views, realm, object, &whole)));
            writes.push(list(&whole));
            return writes;
        }

        objects.retain(|object| self.before.get(*object) != self.after.get(*object));
        let ids: BTreeSet<&str> = objects.iter().map(|(_, id)| id.as_str()).collect();
        let listed = listed.by_object(|_, id| ids.contains(id));

        writes.extend(objects.into_iter().filter_map(|object| self.write_of(views, realm, object, &listed)));
        writes
    }

    /// Returns the write of an object's document. It has one only if its sources are not those `listed` for the realm.
    fn write_of(
        &self,
        views: &Views,
        realm: &RealmPath,
        object: &(String, String),
        listed: &SourcesByObject,
    ) -> Option<Write> {
        let (kind, id) = object;
        let key = key(realm, &format!("{OF_OBJECT}{kind} {id}"));
        let stored = views.entry(&key);
        let when = unchanged(stored.as_ref().map(|entry| &*entry.document));

        if self.after.get(object) == listed.get(object) {
            return stored.map(|_| delete(key, when));
        }

        let record = ObjectRecord { sources: self.after.get(object).cloned().unwrap_or_default() };
        let is_stored =
            stored.as_deref().and_then(parsed::<ObjectRecord>).is_some_and(|it| it.sources == record.sources);

        (!is_stored).then(|| put(key, when, &json!(record), Vec::new(), false))
    }
}

/// Returns the entries of the files that describe the whole realm.
fn of_whole_realm(objects: &SourcesByObject) -> SourcesByObject {
    let listed = objects.iter().filter(|(_, sources)| sources.contains(&None));

    listed.map(|(object, _)| (object.clone(), Sources::from([None]))).collect()
}
