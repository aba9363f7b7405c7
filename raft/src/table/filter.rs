//! Bloom filter of a run. All bits of a key are in one word, so a lookup is one memory access. The layout is stored,
//! and must not change with the version of a library.

use serde::{Deserialize, Serialize};

/// With two bytes for each key, about one absent key in 250 passes.
const KEYS_PER_WORD: u64 = 4;
const BITS_PER_KEY: u32 = 6;

#[derive(Serialize, Deserialize)]
pub struct Filter(Vec<u64>);

impl Filter {
    pub fn with_capacity(keys: u64) -> Self {
        Self(vec![0; (keys / KEYS_PER_WORD + 1) as usize])
    }

    /// Returns the word, chosen by the high bits of the hash, and the bits in it, chosen by the low ones.
    fn position(&self, hash: u64) -> (usize, u64) {
        let word = (u128::from(hash) * self.0.len() as u128) >> u64::BITS;
        (word as usize, (0..BITS_PER_KEY).fold(0, |bits, n| bits | 1 << (hash >> (6 * n) & 63)))
    }

    pub fn insert(&mut self, hash: u64) {
        let (word, bits) = self.position(hash);
        self.0[word] |= bits;
    }

    pub fn may_contain(&self, hash: u64) -> bool {
        let (word, bits) = self.position(hash);
        self.0[word] & bits == bits
    }
}
