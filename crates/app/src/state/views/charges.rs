//! What users, clients and realms hold of the state's memory, summed over its actors (ADR 58).

use arc_swap::ArcSwap;
use quorate_raft::{
    ClientId, DocumentKey, OwnerId, RealmPath,
    grant_sets::quota::{Amount, Usage},
    limits::SHARDS,
};
use std::{
    collections::{HashMap, hash_map::Entry},
    hash::Hash,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
};

/// Bytes by payer. No entry is zero.
struct Ledger<K>(Mutex<HashMap<K, u64>>);

impl<K> Default for Ledger<K> {
    fn default() -> Self {
        Self(Mutex::default())
    }
}

impl<K: Clone + Eq + Hash> Ledger<K> {
    fn locked(&self) -> MutexGuard<'_, HashMap<K, u64>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn resize(&self, payer: &K, before: u64, after: u64) {
        match self.locked().entry(payer.clone()) {
            Entry::Occupied(entry) if entry.get() + after <= before => drop(entry.remove()),
            Entry::Occupied(mut entry) => *entry.get_mut() = entry.get() + after - before,
            Entry::Vacant(entry) if after > 0 => drop(entry.insert(after)),
            Entry::Vacant(_) => {}
        }
    }

    fn get(&self, payer: &K) -> u64 {
        self.locked().get(payer).copied().unwrap_or(0)
    }
}

/// The view. All sizes are estimates, in bytes.
#[derive(Default)]
pub struct Charges {
    tokens: [ArcSwap<Usage>; SHARDS as usize],
    sessions_by_subject: Ledger<DocumentKey>,
    sessions: Ledger<RealmPath>,
    documents: Ledger<RealmPath>,
}

impl Charges {
    pub(crate) fn publish_tokens(&self, shard: usize, usage: &Usage) {
        self.tokens[shard].store(Arc::new(usage.clone()));
    }

    pub(crate) fn resize_session(&self, subject: &DocumentKey, before: u64, after: u64) {
        if before != after {
            self.sessions_by_subject.resize(subject, before, after);
            self.sessions.resize(&subject.realm, before, after);
        }
    }

    pub(crate) fn resize_document(&self, realm: &RealmPath, before: u64, after: u64) {
        self.documents.resize(realm, before, after);
    }

    fn in_all_shards(&self, bytes: impl Fn(&Usage) -> u64) -> u64 {
        self.tokens.iter().map(|usage| bytes(&usage.load())).sum()
    }

    /// Returns the size of a user's access tokens and codes.
    pub fn tokens_of_user(&self, realm: &RealmPath, user: &OwnerId) -> u64 {
        self.in_all_shards(|usage| usage.of_user(realm, user))
    }

    /// Returns the tokens and codes of a client.
    pub fn tokens_of_client(&self, realm: &RealmPath, client: &ClientId) -> Amount {
        let amounts = self.tokens.iter().map(|usage| usage.load().of_client(realm, client));
        amounts.fold(Amount::default(), |sum, one| Amount {
            tokens: sum.tokens + one.tokens,
            bytes: sum.bytes + one.bytes,
        })
    }

    /// Returns the size of the sessions of a user or an agent.
    pub fn sessions_of(&self, subject: &DocumentKey) -> u64 {
        self.sessions_by_subject.get(subject)
    }

    /// Returns the size of a realm's documents that stay in memory.
    pub fn documents_of(&self, realm: &RealmPath) -> u64 {
        self.documents.get(realm)
    }

    /// Returns the size of a realm's tokens, codes and sessions.
    pub fn credentials_of(&self, realm: &RealmPath) -> u64 {
        self.sessions.get(realm) + self.in_all_shards(|usage| usage.of_realm(realm))
    }
}
