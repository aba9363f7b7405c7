//! A map with random keys (hashes or ids) that can be copied very fast while writes continue. It consists of many small
//! sorted maps, and each is copied on the first write after a freeze. Freezing costs one reference count per bucket.
//! A write to a frozen bucket copies that bucket: about a hundred entries if there are a million in total.
//!
//! The number of buckets grows with the entries, because a `BTreeMap` allocates room for eleven entries with its first one.

use crate::{ids::ProposalId, token::TokenHash};
use std::{collections::BTreeMap, sync::Arc};

const MAX_BUCKETS: usize = 1 << 13;

/// Average number of entries in a bucket above which their number is doubled.
const BUCKET_ENTRIES: usize = 16;

/// Key whose first bits are practically random.
pub trait Key: Ord {
    /// Returns the first 16 bits. They must sort like the keys.
    fn head(&self) -> u16;
}

impl Key for TokenHash {
    fn head(&self) -> u16 {
        let [high, low, ..] = self.0;
        u16::from_be_bytes([high, low])
    }
}

impl Key for ProposalId {
    fn head(&self) -> u16 {
        (self.0 >> 112) as u16
    }
}

/// Map that can be frozen. See the module documentation. Iterates in key order, whatever the order of the writes (G9).
#[derive(Clone, Debug)]
pub struct Buckets<V, K = TokenHash> {
    /// Their number is a power of two, or zero until the first write.
    buckets: Vec<Arc<BTreeMap<K, V>>>,
    len: usize,
}

impl<V, K> Default for Buckets<V, K> {
    fn default() -> Self {
        Self { buckets: Vec::new(), len: 0 }
    }
}

impl<V: PartialEq, K: PartialEq> PartialEq for Buckets<V, K> {
    fn eq(&self, other: &Self) -> bool {
        self.iter().eq(other.iter())
    }
}

/// Returns the index of a key's bucket among `count`. That is its first bits, so that bucket order is key order.
fn bucket(key: &impl Key, count: usize) -> usize {
    (usize::from(key.head()) * count) >> u16::BITS
}

/// Returns the number of buckets for a number of entries.
fn buckets_for(entries: usize) -> usize {
    entries.div_ceil(BUCKET_ENTRIES).next_power_of_two().min(MAX_BUCKETS)
}

impl<V, K> Buckets<V, K> {
    /// Returns all entries in key order.
    pub fn iter(&self) -> impl Iterator<Item = (&K, &V)> {
        self.buckets.iter().flat_map(|bucket| bucket.iter())
    }
}

impl<V: Clone, K: Key + Clone> Buckets<V, K> {
    /// Returns the number of entries.
    pub fn len(&self) -> usize {
        self.len
    }

    /// Whether the map is empty.
    pub fn is_empty(&self) -> bool {
        self.len == 0
    }

    /// Returns the value under `key`.
    pub fn get(&self, key: &K) -> Option<&V> {
        self.buckets.get(self.index_of(key))?.get(key)
    }

    /// Returns the keys from `first` on that are in its bucket: at least all with the same head.
    pub fn bucket_from(&self, first: &K) -> impl Iterator<Item = &K> + use<'_, V, K> {
        self.buckets
            .get(self.index_of(first))
            .map(|bucket| bucket.range(first..))
            .unwrap_or_default()
            .map(|(key, _)| key)
    }

    /// Stores `value` under `key`. Returns the previous value.
    pub fn insert(&mut self, key: K, value: V) -> Option<V> {
        if self.buckets.len() < buckets_for(self.len + 1) {
            self.grow();
        }

        let index = self.index_of(&key);
        let former = Arc::make_mut(&mut self.buckets[index]).insert(key, value);
        self.len += usize::from(former.is_none());
        former
    }

    /// Removes and returns the value under `key`. Copies nothing if there is none.
    pub fn remove(&mut self, key: &K) -> Option<V> {
        let index = self.index_of(key);
        let bucket = self.buckets.get_mut(index).filter(|bucket| bucket.contains_key(key))?;
        let former = Arc::make_mut(bucket).remove(key);
        self.len -= usize::from(former.is_some());
        former
    }

    fn index_of(&self, key: &K) -> usize {
        bucket(key, self.buckets.len())
    }

    /// Splits each bucket in two, or creates the first one.
    fn grow(&mut self) {
        if self.buckets.is_empty() {
            return self.buckets.push(Arc::default());
        }

        let count = 2 * self.buckets.len();
        for whole in std::mem::replace(&mut self.buckets, Vec::with_capacity(count)) {
            let (lower, upper) =
                Arc::unwrap_or_clone(whole).into_iter().partition(|(key, _)| bucket(key, count) & 1 == 0);
            self.buckets.extend([Arc::new(lower), Arc::new(upper)]);
        }
    }
}

/// Of equal keys, the last one wins. Fastest if the entries are already sorted.
impl<V: Clone, K: Key + Clone> FromIterator<(K, V)> for Buckets<V, K> {
    fn from_iter<I: IntoIterator<Item = (K, V)>>(entries: I) -> Self {
        let mut sorted: Vec<_> = entries.into_iter().collect();
        sorted.sort_by(|(a, _), (b, _)| a.cmp(b));

        let count = buckets_for(sorted.len());
        let mut sorted = sorted.into_iter().peekable();
        let next_bucket = |index| {
            let own = std::iter::from_fn(|| sorted.next_if(|(key, _)| bucket(key, count) == index));
            Arc::new(BTreeMap::from_iter(own))
        };

        let buckets: Vec<_> = (0..count).map(next_bucket).collect();
        Self { len: buckets.iter().map(|bucket| bucket.len()).sum(), buckets }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn key(n: u32) -> TokenHash {
        let mut bytes = [0; 32];
        bytes[..4].copy_from_slice(&n.wrapping_mul(0x9E37_79B9).to_be_bytes());
        TokenHash(bytes)
    }

    #[test]
    fn a_map_that_was_never_written_is_like_one_that_was_emptied() {
        let (mut unused, mut emptied) = (Buckets::<u32>::default(), Buckets::default());
        emptied.insert(key(1), 1);
        assert_ne!(unused, emptied);
        emptied.remove(&key(1));
        assert_eq!((unused.remove(&key(1)), unused.get(&key(1))), (None, None));
        assert_eq!((unused.bucket_from(&key(0)).count(), unused.buckets.capacity()), (0, 0));
        assert_eq!(unused, emptied);
    }

    #[test]
    fn the_buckets_grow_with_the_entries_and_lose_none() {
        let mut map: Buckets<u32> = (0..100).map(|n| (key(n), n)).collect();
        let frozen = map.clone();
        assert_eq!(map.buckets.len(), 8);

        for n in 100..140_000 {
            map.insert(key(n), n);
        }

        assert_eq!((map.buckets.len(), map.len()), (MAX_BUCKETS, 140_000));
        assert!((0..140_000).all(|n| map.get(&key(n)) == Some(&n)));
        assert!(map.iter().is_sorted());
        assert!(frozen.iter().eq(map.iter().filter(|(_, n)| **n < 100)));
    }

    #[test]
    fn a_frozen_copy_does_not_see_later_writes_and_order_is_the_hashes() {
        let mut live = Buckets::default();
        for n in 0..5000 {
            assert_eq!(live.insert(key(n), n), None);
        }
        let frozen = live.clone();
        for n in 0..2500 {
            assert_eq!(live.remove(&key(n)), Some(n));
        }
        assert_eq!(live.remove(&key(0)), None);
        assert_eq!((live.len(), frozen.len()), (2500, 5000));
        assert_eq!(live.iter().count(), 2500);
        assert!(frozen.iter().zip(frozen.iter().skip(1)).all(|((a, _), (b, _))| a < b));
        assert_eq!(frozen.get(&key(7)), Some(&7));
        assert_eq!(live.get(&key(7)), None);
        let at_once: Buckets<u32> = live.iter().map(|(key, n)| (*key, *n)).collect();
        assert_eq!((&at_once, at_once.len()), (&live, 2500));
    }
}
