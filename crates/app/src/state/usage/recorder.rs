//! Usage of one API that this node has seen, in memory.

use super::{Denial, Usage, UsedGrant, checks::CheckRecorder, has_room, is_at_client_limit};
use std::{
    collections::HashMap,
    sync::{
        Arc, Mutex, MutexGuard, PoisonError, RwLock, RwLockReadGuard, RwLockWriteGuard,
        atomic::{AtomicU64, Ordering::Relaxed},
    },
};

/// Maximum number of clients of an API (G8). Beyond it, self-registered ones are dropped first, then the least recent.
const MAX_CLIENTS: usize = 4096;

/// Maximum length of the scope of a denial, in characters. The client chooses this text.
const MAX_SCOPE_CHARS: usize = 128;

/// Times at which a client last got each scope.
#[derive(Debug, Default)]
struct ClientRecord {
    self_registered: bool,
    scopes: HashMap<Arc<str>, AtomicU64>,
}

impl ClientRecord {
    fn last(&self) -> Option<u64> {
        self.scopes.values().map(|last| last.load(Relaxed)).max()
    }
}

type Clients = HashMap<Arc<str>, ClientRecord>;

/// Records the usage of one API, from its creation to its deletion.
#[derive(Debug)]
pub struct UsageRecorder {
    since: u64,
    clients: RwLock<Clients>,
    /// Denials that are not stored yet, oldest first.
    denials: Mutex<Vec<Denial>>,
    /// Gateway checks that are not stored yet.
    pub checks: CheckRecorder,
}

impl UsageRecorder {
    /// Creates a recorder that begins at `since`.
    pub fn new(since: u64) -> Self {
        Self { since, clients: RwLock::default(), denials: Mutex::default(), checks: CheckRecorder::default() }
    }

    fn clients(&self) -> RwLockReadGuard<'_, Clients> {
        self.clients.read().unwrap_or_else(PoisonError::into_inner)
    }

    fn clients_mut(&self) -> RwLockWriteGuard<'_, Clients> {
        self.clients.write().unwrap_or_else(PoisonError::into_inner)
    }

    fn denials(&self) -> MutexGuard<'_, Vec<Denial>> {
        self.denials.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Records that a client got a token with `scope`, which the API has. If it got that scope before, this allocates
    /// nothing and takes only a shared lock.
    pub fn issued(&self, client: &str, self_registered: bool, scope: &Arc<str>, now: u64) {
        if let Some(last) = self.clients().get(client).and_then(|record| record.scopes.get(scope)) {
            last.fetch_max(now, Relaxed);
            return;
        }
        let mut clients = self.clients_mut();
        if clients.len() >= MAX_CLIENTS && !clients.contains_key(client) {
            let rank = |record: &ClientRecord| (!record.self_registered, record.last());
            let least = clients.iter().min_by_key(|(_, record)| rank(record));
            let Some((id, _)) = least.filter(|(_, record)| record.self_registered || !self_registered) else { return };
            let id = id.clone();
            clients.remove(&id);
        }
        let record = clients.entry(client.into()).or_default();
        record.self_registered = self_registered;
        record.scopes.entry(scope.clone()).or_default().fetch_max(now, Relaxed);
    }

    /// Records that a client, for itself or for `user`, was denied `scope`.
    pub fn denied(&self, client: &str, user: Option<&str>, scope: &str, now: u64) {
        let scope = scope.char_indices().nth(MAX_SCOPE_CHARS).map_or(scope, |(end, _)| &scope[..end]);
        let mut denials = self.denials();
        if let Some(index) = denials.iter().position(|denial| denial.key() == (client, user, scope)) {
            let former = denials.remove(index);
            denials.push(Denial { count: former.count + 1, last: now, ..former });
            return;
        }
        if !has_room(&denials, client) {
            let only_own = is_at_client_limit(&denials, client);
            let oldest = denials.iter().position(|denial| !only_own || *denial.client == *client);
            denials.remove(oldest.unwrap_or_default());
        }
        let (client, user, scope) = (client.into(), user.map(Into::into), scope.into());
        denials.push(Denial { client, user, scope, count: 1, last: now });
    }

    /// Returns all issued scopes, and the denials and checks that are not stored yet.
    pub fn snapshot(&self) -> Usage {
        let mut grants = Vec::new();
        for (client, ClientRecord { self_registered, scopes }) in self.clients().iter() {
            grants.extend(scopes.iter().map(|(scope, last)| UsedGrant {
                client: client.clone(),
                scope: scope.clone(),
                last: last.load(Relaxed),
                self_registered: *self_registered,
            }));
        }
        Usage {
            since: self.since,
            grants,
            denials: self.denials().iter().rev().cloned().collect(),
            checks: self.checks.snapshot(),
        }
    }

    /// Subtracts the denials and checks of a [`snapshot`](Self::snapshot) that has been stored.
    pub fn subtract(&self, stored: &Usage) {
        self.checks.subtract(&stored.checks);
        self.denials().retain_mut(|denial| {
            let same = stored.denials.iter().find(|other| other.key() == denial.key());
            denial.count = denial.count.saturating_sub(same.map_or(0, |same| same.count));
            denial.count > 0
        });
    }

    /// Drops the scopes for which `is_declared` returns false, so that changes of the API do not accumulate.
    pub(crate) fn retain_scopes(&self, is_declared: impl Fn(&str) -> bool) {
        self.clients_mut().values_mut().for_each(|record| record.scopes.retain(|scope, _| is_declared(scope)));
    }

    /// Drops the usage of a deleted client.
    pub(crate) fn forget(&self, client: &str) {
        self.checks.forget(client);
        self.clients_mut().remove(client);
        self.denials().retain(|denial| *denial.client != *client);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::state::usage::{MAX_DENIALS, MAX_DENIALS_PER_CLIENT};

    #[test]
    fn denials_are_bounded_in_number_and_size() {
        let recorder = UsageRecorder::new(0);
        recorder.denied("orders", None, "write", 1);
        (0..500).for_each(|n| recorder.denied("noisy", None, &format!("{n}{}", "é".repeat(1000)), 2));
        let denials = recorder.snapshot().denials;
        assert_eq!(denials.len(), MAX_DENIALS_PER_CLIENT + 1);
        assert!(denials[0].scope.starts_with("499") && denials[0].scope.chars().count() == MAX_SCOPE_CHARS);
        assert_eq!(denials[MAX_DENIALS_PER_CLIENT].key(), ("orders", None, "write"));
        (0..500).for_each(|n| recorder.denied(&format!("c{n}"), None, "read", 3));
        assert_eq!(recorder.snapshot().denials.len(), MAX_DENIALS);
    }

    #[test]
    fn denials_during_a_save_are_kept() {
        let recorder = UsageRecorder::new(0);
        ["read", "write"].into_iter().for_each(|scope| recorder.denied("web", Some("ada"), scope, 1));
        let stored = recorder.snapshot();
        recorder.denied("web", Some("ada"), "read", 2);
        recorder.subtract(&stored);
        let left: Vec<_> = recorder.snapshot().denials.into_iter().map(|it| (it.scope, it.count, it.last)).collect();
        assert_eq!(left, [(Arc::from("read"), 1, 2)]);
    }

    #[test]
    fn clients_are_bounded() {
        let (recorder, read) = (UsageRecorder::new(0), Arc::from("read"));
        recorder.issued("orders", false, &read, 1);
        (0..MAX_CLIENTS + 5).for_each(|n| recorder.issued(&format!("agent{n}"), true, &read, 2));
        let grants = recorder.snapshot().grants;
        assert_eq!(grants.len(), MAX_CLIENTS);
        assert!(grants.iter().any(|grant| &*grant.client == "orders"));
    }
}
