//! Finds the verified email addresses that several users have. Releases before 0.5 let administrators, imports and SCIM
//! create them.

use crate::{
    app::{AppState, addresses},
    state::views::offload_administrative,
};
use quorate_raft::{FormatLevel, Kind, RealmPath, documents::StoredDocuments};
use std::{
    collections::{BTreeMap, HashSet},
    hash::{BuildHasher, RandomState},
    sync::{Arc, atomic::Ordering},
};

/// Shared addresses of a realm, each with the ids of its users.
pub type SharedAddresses = BTreeMap<String, Vec<Arc<str>>>;

/// Returns the realms that have shared addresses. For each, it returns at most `most` addresses, and as many users of each.
pub async fn find(app: &AppState, most: usize) -> Vec<(RealmPath, SharedAddresses)> {
    let views = app.views();
    if views.is_free_of_shared_addresses.load(Ordering::Acquire) {
        return Vec::new();
    }

    // Once all nodes reserve addresses, no new one becomes shared.
    let is_final = app.format_level() >= FormatLevel::L6;

    let mut found = Vec::new();
    for realm in views.realms() {
        let documents = views.stored.current();
        let searched = realm.clone();
        let shared = offload_administrative(move || in_realm(&documents, &searched, most)).await;
        if !shared.is_empty() {
            found.push((realm, shared));
        }
    }

    views.is_free_of_shared_addresses.store(is_final && found.is_empty(), Ordering::Release);
    found
}

/// Reads all users of a realm. Only a hash of each address stays in memory.
fn in_realm(documents: &StoredDocuments, realm: &RealmPath, most: usize) -> SharedAddresses {
    let hasher = RandomState::new();
    let mut seen = HashSet::new();
    let mut shared = SharedAddresses::new();

    for (_, body, _) in documents.bodies(realm, Kind::User) {
        for address in addresses::verified(&serde_json::from_slice(&body).unwrap_or_default()) {
            if seen.insert(hasher.hash_one(&address)) || shared.contains_key(&address) {
                continue;
            }

            let users: Vec<Arc<str>> = addresses::holders(documents, realm, &address).take(most).collect();
            if users.len() > 1 {
                shared.insert(address, users);
            }
            if shared.len() == most {
                return shared;
            }
        }
    }
    shared
}
