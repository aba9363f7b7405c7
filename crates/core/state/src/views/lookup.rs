//! Lookups in the views of the configuration. A request makes dozens of them, so they allocate no key.

use papaya::Equivalent;
use quorate_raft::{DocumentKey, Kind, RealmPath};
use std::sync::Arc;

/// Concurrent map with a fast hash function. Its seed is random, so callers cannot prepare keys that collide.
pub type LookupMap<K, V> = papaya::HashMap<K, V, foldhash::quality::RandomState>;

/// A borrowed [`DocumentKey`]. Its fields have the same order, so that the hashes are equal.
#[derive(Hash)]
pub(super) struct DocumentRef<'k> {
    pub realm: &'k RealmPath,
    pub kind: Kind,
    pub id: &'k str,
}

impl Equivalent<DocumentKey> for DocumentRef<'_> {
    fn equivalent(&self, key: &DocumentKey) -> bool {
        self.kind == key.kind && *self.id == *key.id && *self.realm == key.realm
    }
}

/// A borrowed pair of a realm and a name.
#[derive(Hash)]
pub(super) struct NameRef<'k>(pub &'k RealmPath, pub &'k str);

impl Equivalent<(RealmPath, Arc<str>)> for NameRef<'_> {
    fn equivalent(&self, (realm, name): &(RealmPath, Arc<str>)) -> bool {
        *self.1 == **name && self.0 == realm
    }
}
