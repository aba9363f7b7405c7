//! Index of the access tokens and codes that were issued for users.

use crate::principal::syntax::user_id;
use quorate_raft::TokenHash;
use std::{
    collections::BTreeSet,
    hash::{BuildHasher, RandomState},
    sync::{Mutex, PoisonError},
};

/// Hashes of tokens and codes by a hash of the user's name.
#[derive(Default)]
pub struct ByOwner {
    entries: Mutex<BTreeSet<(u64, TokenHash)>>,
    hasher: RandomState,
}

impl ByOwner {
    pub fn set(&self, owner: &str, hash: TokenHash, is_stored: bool) {
        let entry = (self.hasher.hash_one(user_id(owner)), hash);
        let mut entries = self.entries.lock().unwrap_or_else(PoisonError::into_inner);
        if is_stored {
            entries.insert(entry)
        } else {
            entries.remove(&entry)
        };
    }

    /// Returns candidates for the users with this name. The caller has to compare owner and realm.
    pub fn get(&self, owner: &str) -> Vec<TokenHash> {
        let owner = self.hasher.hash_one(user_id(owner));
        let entries = self.entries.lock().unwrap_or_else(PoisonError::into_inner);
        entries.range((owner, TokenHash([0; 32]))..=(owner, TokenHash([u8::MAX; 32]))).map(|(_, hash)| *hash).collect()
    }
}
