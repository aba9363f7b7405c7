//! A map of a view that a trial can copy in constant time (ADR 71).

use super::lookup::{LookupMap, NameRef};
use imbl::OrdMap;
use quorate_raft::RealmPath;
use std::{
    hash::Hash,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
};

/// Map with one writer and many readers.
pub(crate) struct ForkableMap<K, V> {
    /// Shares its nodes with all forks.
    sorted: Mutex<OrdMap<K, V>>,
    /// The same entries, for lookups without a lock. A fork has none.
    hashed: Option<LookupMap<K, V>>,
}

impl<K, V> Default for ForkableMap<K, V> {
    fn default() -> Self {
        Self { sorted: Mutex::new(OrdMap::new()), hashed: Some(LookupMap::default()) }
    }
}

impl<V: Clone> ForkableMap<(RealmPath, Arc<str>), V> {
    /// Like [`with`](Self::with), by the parts of the key.
    pub fn with_name<T>(&self, realm: &RealmPath, name: &str, read: impl FnOnce(&V) -> T) -> Option<T> {
        match &self.hashed {
            Some(hashed) => hashed.pin().get(&NameRef(realm, name)).map(read),
            None => self.with(&(realm.clone(), name.into()), read),
        }
    }
}

impl<K: Clone + Hash + Ord, V: Clone> ForkableMap<K, V> {
    fn sorted(&self) -> MutexGuard<'_, OrdMap<K, V>> {
        self.sorted.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns an independent map with the same entries.
    pub fn fork(&self) -> Self {
        Self { sorted: Mutex::new(self.snapshot()), hashed: None }
    }

    /// Returns the entries as they are now.
    pub fn snapshot(&self) -> OrdMap<K, V> {
        self.sorted().clone()
    }

    pub fn is_empty(&self) -> bool {
        self.hashed.as_ref().map_or_else(|| self.sorted().is_empty(), |hashed| hashed.is_empty())
    }

    /// Calls `read` with a value, if there is one.
    pub fn with<T>(&self, key: &K, read: impl FnOnce(&V) -> T) -> Option<T> {
        match &self.hashed {
            Some(hashed) => hashed.pin().get(key).map(read),
            None => self.snapshot().get(key).map(read),
        }
    }

    pub fn get(&self, key: &K) -> Option<V> {
        self.with(key, V::clone)
    }

    /// Stores or removes a value, and returns the former one.
    pub fn set(&self, key: K, value: Option<V>) -> Option<V> {
        if let Some(hashed) = &self.hashed {
            let hashed = hashed.pin();
            match &value {
                Some(value) => hashed.insert(key.clone(), value.clone()),
                None => hashed.remove(&key),
            };
        }

        match value {
            Some(value) => self.sorted().insert(key, value),
            None => self.sorted().remove(&key),
        }
    }
}
