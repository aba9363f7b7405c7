//! Names of the users whose id is not their name, for the member lists of groups.
//!
//! A short list reads each user. Once such reads have cost as much as a scan of the realm, the realm is scanned, and the
//! actor of the documents keeps the result up to date. From then on, a list reads no user.

use quorate_raft::{Document, DocumentKey, Kind, RealmPath, documents::StoredDocuments, table::keys::normalized};
use serde::Deserialize;
use std::{
    collections::HashMap,
    sync::{Arc, Mutex, MutexGuard, Once, PoisonError},
};

/// Number of users that a scan reads in the time of one lookup.
const SCANNED_PER_LOOKUP: usize = 8;

/// Number of names that are looked up while the actor waits.
const NAMES_AT_ONCE: usize = 1024;

/// The view.
#[derive(Default)]
pub(crate) struct RenamedUsers(papaya::HashMap<RealmPath, Arc<Realm>>);

struct Realm {
    scan: Once,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    /// Number of users that lists have asked for.
    lookups: usize,
    phase: Phase,
    /// Names by id. During the scan, `None` overrides the outdated name that it may find.
    names: HashMap<Arc<str>, Option<Arc<str>>>,
}

#[derive(Clone, Copy, Default)]
enum Phase {
    #[default]
    Untracked,
    Scanning,
    Complete,
}

/// Returns a user's name in normal form, unless that is its id.
fn other_name(id: &str, body: &[u8]) -> Option<Arc<str>> {
    #[derive(Deserialize)]
    struct Fields {
        #[serde(rename = "_scimUserName")]
        name: Option<String>,
    }

    let name = normalized(&serde_json::from_slice::<Fields>(body).ok()?.name?);
    (name != id).then(|| name.into())
}

impl Realm {
    fn new() -> Arc<Self> {
        Arc::new(Self { scan: Once::new(), state: Mutex::default() })
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Counts the lookups of a list, and returns the total.
    fn count(&self, lookups: usize) -> usize {
        let mut state = self.state();
        state.lookups = state.lookups.saturating_add(lookups);
        state.lookups
    }

    fn scan(&self, current: impl Fn() -> Arc<StoredDocuments>, realm: &RealmPath) {
        // First, so that the actor notes every change that the scan does not see.
        self.state().phase = Phase::Scanning;

        for (key, body, _) in current().bodies(realm, Kind::User) {
            if let Some(name) = other_name(&key.id, &body) {
                self.state().names.entry(key.id).or_insert(Some(name));
            }
        }

        let mut state = self.state();
        state.names.retain(|_, name| name.is_some());
        state.phase = Phase::Complete;
    }
}

impl RenamedUsers {
    /// Returns the names of users in normal form. `current` returns the published documents. Blocks on the disk.
    pub(super) fn names(
        &self,
        current: impl Fn() -> Arc<StoredDocuments>,
        realm: &RealmPath,
        ids: &[Arc<str>],
    ) -> Vec<Arc<str>> {
        let known = self.0.pin().get_or_insert_with(realm.clone(), Realm::new).clone();
        let documents = current();

        let cost = known.count(ids.len()).saturating_mul(SCANNED_PER_LOOKUP);
        if !known.scan.is_completed() && cost <= documents.count(realm, Kind::User) {
            let read = |id: &str| other_name(id, &documents.get(&DocumentKey::new(realm, Kind::User, id))?.body);
            return ids.iter().map(|id| read(id).unwrap_or_else(|| id.clone())).collect();
        }

        known.scan.call_once_force(|_| known.scan(current, realm));

        let mut names = Vec::with_capacity(ids.len());
        for some in ids.chunks(NAMES_AT_ONCE) {
            let state = known.state();
            names.extend(some.iter().map(|id| state.names.get(id).cloned().flatten().unwrap_or_else(|| id.clone())));
        }
        names
    }

    /// Notes a write or the deletion of a user, after it was published.
    pub fn note(&self, key: &DocumentKey, user: Option<&Document>) {
        let Some(known) = self.0.pin().get(&key.realm).cloned() else { return };
        let name = || other_name(&key.id, &user?.body);

        let mut state = known.state();
        match state.phase {
            Phase::Untracked => {}
            Phase::Scanning => drop(state.names.insert(key.id.clone(), name())),
            Phase::Complete => match name() {
                Some(name) => drop(state.names.insert(key.id.clone(), Some(name))),
                None => drop(state.names.remove(&key.id)),
            },
        }
    }

    /// Forgets everything, after users have changed without being noted.
    pub fn clear(&self) {
        self.0.pin().clear();
    }
}
