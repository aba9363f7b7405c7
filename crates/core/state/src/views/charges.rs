//! What users, clients and realms hold of the state's memory, summed over its actors (ADR 58).

mod creators;

use crate::holders::{self, Creator, Holder};
use arc_swap::ArcSwap;
use creators::{Creators, Sum};
use quorate_raft::{
    ClientId, Document, DocumentKey, Kind, RealmPath,
    grant_sets::quota::{Amount, Origin, Usage},
    limits::SHARDS,
    table::keys::normalized,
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
    objects: Ledger<Holder>,
    creators: Mutex<Creators>,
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

    /// Counts a document that stays in memory for its holders, in place of its former version.
    pub(crate) fn replace_object(&self, key: &DocumentKey, former: Option<&Document>, next: Option<&Document>) {
        let holdings = |document: &Document| holders::of(key, &document.body, &document.references);
        for (holder, bytes) in next.into_iter().flat_map(holdings) {
            self.objects.resize(&holder, 0, bytes);
        }
        for (holder, bytes) in former.into_iter().flat_map(holdings) {
            self.objects.resize(&holder, bytes, 0);
        }

        if key.kind == Kind::OAuth2Client {
            match next.map(|client| Creator::of_client(&key.realm, client)) {
                Some(creators) => self.creators().set(key, creators),
                None => self.creators().delete(key, |client| self.credentials_of_client(client) > 0),
            }
        }
    }

    fn creators(&self) -> MutexGuard<'_, Creators> {
        self.creators.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn credentials_of_client(&self, client: &DocumentKey) -> u64 {
        let id = ClientId(client.id.clone());
        self.tokens_of_client(&client.realm, &id).bytes + self.device_requests_of(&client.realm, &id)
    }

    /// Returns the parties for which a client's credentials count too.
    pub fn creators_of(&self, client: &DocumentKey) -> Vec<Creator> {
        self.creators().of(client)
    }

    /// Returns the size of the tokens, codes and pending requests of a creator's clients. It reads each client's sums.
    pub fn credentials_of_creator(&self, creator: &Creator) -> u64 {
        let clients = match self.creators().begin_sum(creator) {
            Sum::Known(bytes) => return bytes,
            Sum::Due(clients) => clients,
        };

        let bytes = clients.iter().map(|client| self.credentials_of_client(client)).sum();
        self.creators().finish_sum(creator, bytes);
        bytes
    }

    fn in_all_shards(&self, bytes: impl Fn(&Usage) -> u64) -> u64 {
        self.tokens.iter().map(|usage| bytes(&usage.load())).sum()
    }

    /// Returns the sizes of a user's access tokens and codes. An origin may occur once for each shard.
    pub fn tokens_of_user(&self, user: &DocumentKey) -> Vec<(Origin, u64)> {
        let name = normalized(&user.id);
        self.tokens.iter().flat_map(|usage| usage.load().of_user(&user.realm, &name)).collect()
    }

    /// Returns the size of a client's backchannel requests, and of the requests of its devices.
    pub fn device_requests_of(&self, realm: &RealmPath, client: &ClientId) -> u64 {
        self.in_all_shards(|usage| usage.of_devices(realm, client))
    }

    /// Returns the size of the documents in memory that count for a user, a client or an owner.
    pub fn objects_of(&self, holder: &Holder) -> u64 {
        self.objects.get(holder)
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
