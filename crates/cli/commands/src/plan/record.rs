//! Record of applied objects. It decides which objects count as removed from the files, and so what `--prune` deletes.
//!
//! Exports describe a whole realm. Declarations describe only their own objects, so that teams can share a realm: they
//! are recorded under their *source*, and a run considers only its own sources. An object belongs to one source until
//! another one takes it over. Several sources may declare a client without a type, as long as they agree on it.

use crate::transfer::{Item, Kind, Realm, Shape};
use quorate_app::state::{
    principal::user_id,
    records::changes::{LastApply, ObjectIds},
};
use quorate_crest::Object;
use serde_json::{Value, json};
use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet},
    path::{self, Path, PathBuf},
};

/// Source under which objects are recorded; `None` for files that describe the whole realm.
pub type Owner = Option<String>;

/// Returns the words for a source in a report.
pub fn describe(owner: &Owner) -> String {
    owner.as_ref().map_or("the files of the whole realm".to_owned(), |name| format!("the source {name}"))
}

fn can_be_shared(kind: &Kind) -> bool {
    kind.section().is_some_and(|section| section.outline().can_be_shared)
}

/// Whether a source is named by its path, as it is without `--source`.
fn is_path(name: &str) -> bool {
    Path::new(name).is_absolute()
}

/// Paths on the command line, with the names of their sources.
#[derive(Clone, Debug, Default)]
pub struct Scope(Vec<(PathBuf, String)>);

impl Scope {
    /// Creates the scope of `paths`. Without a `name` for all of them, each is named by its absolute path.
    pub fn new(paths: &[PathBuf], name: Option<&str>) -> Self {
        Self(paths.iter().map(|path| (path.clone(), name.map_or_else(|| absolute(path), str::to_owned))).collect())
    }

    /// Whether neither these sources nor `other` have a name of their own.
    pub fn is_unnamed_like(&self, other: &Owner) -> bool {
        other.as_deref().is_some_and(is_path) && self.0.iter().all(|(_, name)| is_path(name))
    }

    fn has(&self, source: &str) -> bool {
        self.0.iter().any(|(_, own)| own == source)
    }

    fn source_of(&self, item: &Item) -> Option<String> {
        let file = &item.origin.as_ref()?.file;
        self.0.iter().find(|(path, _)| file.starts_with(path)).map(|(_, name)| name.clone())
    }
}

/// Returns an absolute path. A symbolic link at its end stays, because the target of a mounted file changes.
fn absolute(path: &Path) -> String {
    let path = path::absolute(path).unwrap_or_else(|_| path.to_owned());
    let resolved = match path.parent().zip(path.file_name()) {
        Some((parent, name)) => parent.canonicalize().map(|parent| parent.join(name)),
        None => path.canonicalize(),
    };
    resolved.unwrap_or(path).display().to_string()
}

/// Object that was applied before and is no longer in the files.
pub struct Removed {
    /// The object, without content.
    pub item: Item,
    /// The other sources that still have it.
    pub shared_with: Vec<Owner>,
    owners: Vec<Owner>,
}

impl Removed {
    /// Whether an API file had it, and not only an export.
    pub fn was_declared(&self) -> bool {
        self.owners.iter().any(Option::is_some)
    }

    /// Returns a note if it is a client that stays because other sources have it.
    pub fn sharing_note(&self) -> Option<String> {
        if self.shared_with.is_empty() || !can_be_shared(self.item.kind) {
            return None;
        }

        let others = Vec::from_iter(self.shared_with.iter().map(describe)).join(" and ");
        let id = &self.item.id;

        Some(format!(
            "it keeps working, with its credentials, because it was also applied from {others}: prune it there too, \
             or run `quorate delete client {id}`"
        ))
    }
}

/// Objects of a realm by their owner. No entry is empty.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Record(BTreeMap<Owner, ObjectIds>);

/// Returns the kind and the id of an object in the record; `None` for kinds that are never deleted.
fn entry(item: &Item) -> Option<(String, String)> {
    if matches!(item.kind.shape, Shape::Realm | Shape::Singleton) || item.kind.member == "secret" {
        return None;
    }
    let kind = item.subtype.iter().fold(item.kind.member.to_owned(), |member, subtype| format!("{member}/{subtype}"));
    Some((kind, if item.kind.ignores_case { user_id(&item.id) } else { item.id.clone() }))
}

/// Whether two objects have the same entry in the record.
pub fn is_same(one: &Item, other: &Item) -> bool {
    entry(one) == entry(other)
}

impl Record {
    /// Returns the record of the last apply.
    pub fn of(last: Option<&LastApply>) -> Self {
        let Some(LastApply { objects, sources, .. }) = last else { return Self::default() };
        let sources = sources.iter().map(|(name, objects)| (Some(name.clone()), objects.clone()));
        Self(sources.chain([(None, objects.clone())]).filter(|(_, objects)| !objects.is_empty()).collect())
    }

    /// Replaces the objects of `scope`, and those of the whole realm if `is_whole`, by `items`. Returns the objects
    /// that they no longer have, in the order of deletion.
    pub fn replace(&mut self, realm: &Realm, items: &[Item], scope: &Scope, is_whole: bool) -> Vec<Removed> {
        let owners = scope.0.iter().map(|(_, name)| Some(name.clone())).chain(is_whole.then_some(None));
        let mut former: BTreeMap<(String, String), Vec<Owner>> = BTreeMap::new();
        for owner in owners {
            for (kind, ids) in self.0.remove(&owner).unwrap_or_default() {
                ids.into_iter().for_each(|id| former.entry((kind.clone(), id)).or_default().push(owner.clone()));
            }
        }
        for item in items {
            let Some(entry) = entry(item) else { continue };
            let was_own = former.remove(&entry).is_some();
            let can_be_shared = can_be_shared(item.kind);

            // An export contains the objects of all sources, and leaves them there.
            if is_whole && !(can_be_shared && was_own) && self.other_source(item, scope, is_whole).is_some() {
                continue;
            }
            if !can_be_shared {
                self.release(&entry);
            }
            self.add(scope.source_of(item).filter(|_| !is_whole), entry);
        }
        let removed = former.into_iter().filter_map(|((kind, id), owners)| {
            let shared_with = self.holders(&kind, &id).cloned().collect();
            let (member, subtype) =
                kind.split_once('/').map_or((kind.as_str(), None), |(one, other)| (one, Some(other)));
            let item =
                Item::new(Kind::of_member(member)?, realm.clone(), subtype.map(str::to_owned), id, Object::new());
            Some(Removed { item, shared_with, owners })
        });
        let mut removed: Vec<Removed> = removed.collect();
        removed.sort_by_cached_key(|removed| Reverse(removed.item.kind.order()));
        removed
    }

    /// Returns how many of `items` count against the server's limit at least. Only a trial finds the exact number.
    pub fn least_counted(&self, items: &[Item], scope: &Scope, is_whole: bool) -> usize {
        let mut counted: BTreeSet<_> = items.iter().filter_map(entry).collect();
        let described = counted.clone();
        let mut possibly_renamed = 0;

        // The objects of a whole realm count each time, and those of a source only when they are new.
        for (owner, objects) in self.0.iter().filter(|(owner, _)| owner.is_some() || !is_whole) {
            let is_own = is_whole || scope.0.iter().any(|(_, own)| owner.as_ref() == Some(own));

            for (kind, ids) in objects {
                // Users and groups are recorded by their ids, and files have their names.
                let can_be_renamed = is_own && matches!(kind.as_str(), "user" | "userGroup");

                for entry in ids.iter().map(|id| (kind.clone(), id.clone())) {
                    counted.remove(&entry);
                    possibly_renamed += usize::from(can_be_renamed && !described.contains(&entry));
                }
            }
        }
        counted.len().saturating_sub(possibly_renamed)
    }

    /// Returns another source that has `item`.
    pub fn other_source(&self, item: &Item, scope: &Scope, is_whole: bool) -> Option<Owner> {
        let (kind, id) = entry(item)?;
        let is_own = |owner: &Owner| owner.as_ref().map_or(is_whole, |name| scope.has(name));
        self.holders(&kind, &id).find(|owner| !is_own(owner)).cloned()
    }

    /// Whether a source of `scope` has `item`.
    pub fn has_own(&self, item: &Item, scope: &Scope) -> bool {
        let Some((kind, id)) = entry(item) else { return false };

        self.holders(&kind, &id).flatten().any(|name| scope.has(name))
    }

    fn holders(&self, kind: &str, id: &str) -> impl Iterator<Item = &Owner> {
        let has_object = move |objects: &ObjectIds| objects.get(kind).is_some_and(|ids| ids.contains(id));

        self.0.iter().filter(move |(_, objects)| has_object(objects)).map(|(owner, _)| owner)
    }

    /// Removes an object from all other sources than that of this run.
    pub fn take_over(&mut self, item: &Item, scope: &Scope, is_whole: bool) {
        self.assign(item, scope.source_of(item).filter(|_| !is_whole));
    }

    /// Makes `owner` the only source of an object.
    pub fn assign(&mut self, item: &Item, owner: Owner) {
        let Some(entry) = entry(item) else { return };
        self.release(&entry);
        self.add(owner, entry);
    }

    /// Returns the objects of all sources, without content and type.
    pub fn items(&self, realm: &Realm) -> Vec<Item> {
        let mut items = Vec::new();
        for (kind, ids) in self.0.values().flatten() {
            let Some(kind) = kind.split('/').next().and_then(Kind::of_member) else { continue };
            items.extend(ids.iter().map(|id| Item::new(kind, realm.clone(), None, id.clone(), Object::new())));
        }
        items
    }

    /// Puts a removed object back.
    pub fn keep(&mut self, removed: &Removed) {
        let Some(entry) = entry(&removed.item) else { return };
        removed.owners.iter().for_each(|owner| self.add(owner.clone(), entry.clone()));
    }

    fn add(&mut self, owner: Owner, (kind, id): (String, String)) {
        self.0.entry(owner).or_default().entry(kind).or_default().insert(id);
    }

    /// Removes an object from all owners.
    fn release(&mut self, (kind, id): &(String, String)) {
        self.0.retain(|_, objects| {
            if objects.get_mut(kind).is_some_and(|ids| ids.remove(id) && ids.is_empty()) {
                objects.remove(kind);
            }
            !objects.is_empty()
        });
    }

    /// Returns a remark for `--prune` if there are objects that it does not consider.
    pub fn remark(&self, scope: &Scope, is_whole: bool) -> Option<String> {
        let own: BTreeSet<&str> = scope.0.iter().map(|(_, name)| name.as_str()).collect();
        let is_other = |owner: &Owner| owner.as_deref().map_or(!is_whole, |name| !own.contains(name));
        let others = self.0.keys().filter(|owner| is_other(owner)).count();
        (others > 0).then(|| format!("--prune leaves out what was applied from other sources ({others}): see --source"))
    }

    /// Returns the content of the request that stores the record.
    pub fn to_json(&self) -> Value {
        let sources: BTreeMap<&String, &ObjectIds> =
            self.0.iter().filter_map(|(owner, objects)| Some((owner.as_ref()?, objects))).collect();
        json!({"objects": self.0.get(&None).cloned().unwrap_or_default(), "sources": sources})
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::transfer::tests::item;

    #[test]
    fn only_objects_that_the_server_will_count_are_counted() {
        let scope = Scope::new(&[PathBuf::from("own")], Some("own"));
        let items = ["a", "b", "c"].map(|name| item("userGroup", None, name, json!({})));

        for (owner, recorded, is_whole, expected) in [
            (Some("own"), "a", false, 2),
            (Some("own"), "renamed", false, 2),
            (Some("other"), "x", false, 3),
            (Some("other"), "a", true, 2),
            (None, "a", true, 3),
        ] {
            let mut record = Record::default();
            record.add(owner.map(str::to_owned), ("userGroup".to_owned(), recorded.to_owned()));

            assert_eq!(record.least_counted(&items, &scope, is_whole), expected, "{owner:?} {recorded} {is_whole}");
        }
    }
}
