//! A bounded index of parsed keys. It owns none of them: an entry is removed when the last handle to its key is
//! dropped, so a retired key leaves the cache together with the key ring or JWK set that contained it.

use crate::{jose::algorithm::Algorithm, secrets::sha256};
use std::{
    collections::BTreeMap,
    sync::{Arc, PoisonError, RwLock, Weak},
};

/// Name of the algorithm and SHA-256 of the encoded key, so that the index contains no private keys.
type Fingerprint = (&'static str, [u8; 32]);

/// Parsed keys by their encoding.
pub(super) struct Cache<K: 'static> {
    capacity: usize,
    entries: RwLock<BTreeMap<Fingerprint, Weak<Cached<K>>>>,
}

/// A parsed key, which can be found in its cache until it is dropped.
pub(super) struct Cached<K: 'static> {
    pub(super) key: K,
    cache: &'static Cache<K>,
    fingerprint: Fingerprint,
}

impl<K> Cache<K> {
    pub(super) const fn new(capacity: usize) -> Self {
        Self { capacity, entries: RwLock::new(BTreeMap::new()) }
    }

    /// Returns the parsed form of `encoded`, if it is cached.
    pub(super) fn get(&self, algorithm: Algorithm, encoded: &[u8]) -> Option<Arc<Cached<K>>> {
        let fingerprint = (algorithm.name(), sha256(encoded));
        self.entries.read().unwrap_or_else(PoisonError::into_inner).get(&fingerprint)?.upgrade()
    }

    /// Caches `key` as the parsed form of `encoded` while the returned handle exists. Owners of the same key share one
    /// entry. If the cache is full, the handle works, but [`get`](Self::get) does not find it.
    pub(super) fn insert(&'static self, algorithm: Algorithm, encoded: &[u8], key: K) -> Arc<Cached<K>> {
        let fingerprint = (algorithm.name(), sha256(encoded));
        let mut entries = self.entries.write().unwrap_or_else(PoisonError::into_inner);
        if let Some(shared) = entries.get(&fingerprint).and_then(Weak::upgrade) {
            return shared;
        }
        let cached = Arc::new(Cached { key, cache: self, fingerprint });
        if entries.len() < self.capacity {
            entries.insert(fingerprint, Arc::downgrade(&cached));
        }
        cached
    }
}

impl<K> Drop for Cached<K> {
    fn drop(&mut self) {
        let mut entries = self.cache.entries.write().unwrap_or_else(PoisonError::into_inner);
        // Another thread may have inserted the same key again since the last handle was dropped.
        if entries.get(&self.fingerprint).is_some_and(|entry| entry.strong_count() == 0) {
            entries.remove(&self.fingerprint);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_entry_is_removed_with_its_last_handle() {
        static CACHE: Cache<u8> = Cache::new(8);
        let [first, second] = [1, 2].map(|key| CACHE.insert(Algorithm::ES256, b"a", key));
        assert!(Arc::ptr_eq(&first, &second));
        assert!(CACHE.get(Algorithm::ES384, b"a").is_none() && CACHE.get(Algorithm::ES256, b"b").is_none());
        drop(first);
        assert_eq!(CACHE.get(Algorithm::ES256, b"a").map(|cached| cached.key), Some(1));
        drop(second);
        assert!(CACHE.entries.read().expect("not poisoned").is_empty());
    }

    #[test]
    fn a_full_cache_does_not_grow() {
        static CACHE: Cache<u8> = Cache::new(2);
        let [first, _second, third] = [1, 2, 3].map(|key| CACHE.insert(Algorithm::ES256, &[key], key));
        assert_eq!([1, 2, 3].map(|key| CACHE.get(Algorithm::ES256, &[key]).is_some()), [true, true, false]);
        assert_eq!(third.key, 3);
        drop(first);
        let _again = CACHE.insert(Algorithm::ES256, &[3], 3);
        drop(third);
        assert!(CACHE.get(Algorithm::ES256, &[3]).is_some(), "an uncached handle does not remove another's entry");
    }
}
