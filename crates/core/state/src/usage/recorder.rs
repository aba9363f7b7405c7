//! Usage of one API that this node has seen, in memory.

use crate::usage::{
    Denial, Dropped, Usage, UsedGrant,
    bounded::Bounded,
    checks::CheckRecorder,
    history::{Counts, History},
    locked,
};
use quorate_base::telemetry::ApiCounts;
use std::{
    collections::HashMap,
    sync::{
        Arc, Mutex, PoisonError, RwLock, RwLockReadGuard, RwLockWriteGuard,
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
    /// Denials that are not stored yet.
    denials: Mutex<Bounded<Denial>>,
    /// Gateway checks that are not stored yet.
    pub checks: CheckRecorder,
    /// Its metrics.
    pub counts: ApiCounts,
    /// Its checks over time.
    pub history: History,
}

impl UsageRecorder {
    /// Creates a recorder that begins at `since`.
    pub fn new(since: u64) -> Self {
        Self {
            since,
            clients: RwLock::default(),
            denials: Mutex::default(),
            checks: CheckRecorder::default(),
            counts: ApiCounts::default(),
            history: History::default(),
        }
    }

    /// Adds the checks since the last call to the history.
    pub fn sample(&self, now: u64) {
        let totals = Counts { allowed: self.counts.allowed_total(), denied: self.counts.denied_total() };
        self.history.sample(totals, now);
    }

    fn clients(&self) -> RwLockReadGuard<'_, Clients> {
        self.clients.read().unwrap_or_else(PoisonError::into_inner)
    }

    fn clients_mut(&self) -> RwLockWriteGuard<'_, Clients> {
        self.clients.write().unwrap_or_else(PoisonError::into_inner)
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

    /// Records that a client, for itself or for `user`, was denied `scope`, but got others.
    pub fn denied(&self, client: &str, user: Option<&str>, scope: &str, now: u64) {
        self.add_denial(client, user, scope, None, now);
    }

    /// Like [`denied`](Self::denied), for a request that got no scope, and so no token.
    pub fn refused(&self, client: &str, user: Option<&str>, scope: &str, now: u64) {
        self.add_denial(client, user, scope, Some(now), now);
    }

    fn add_denial(&self, client: &str, user: Option<&str>, scope: &str, refused: Option<u64>, now: u64) {
        let scope = scope.char_indices().nth(MAX_SCOPE_CHARS).map_or(scope, |(end, _)| &scope[..end]);
        let (client, user, scope) = (client.into(), user.map(Into::into), scope.into());

        locked(&self.denials).add(Denial { client, user, scope, named: true, refused, count: 1, last: now });
    }

    /// Counts denials that get no record.
    pub fn dropped(&self, count: u64, now: u64) {
        locked(&self.denials).dropped.add(Dropped { count, last: now });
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

        let (denials, dropped_denials) = locked(&self.denials).snapshot();
        let checks = self.checks.snapshot();

        Usage { since: self.since, grants, denials, dropped_denials, checks, recorded_since: None }
    }

    /// Subtracts the denials and checks of a [`snapshot`](Self::snapshot) that has been stored.
    pub fn subtract(&self, stored: &Usage) {
        self.checks.subtract(&stored.checks);
        locked(&self.denials).subtract(&stored.denials, stored.dropped_denials);
    }

    /// Drops the scopes for which `is_declared` returns false, so that changes of the API do not accumulate.
    pub fn retain_scopes(&self, is_declared: impl Fn(&str) -> bool) {
        self.clients_mut().values_mut().for_each(|record| record.scopes.retain(|scope, _| is_declared(scope)));
    }

    /// Drops the usage of a deleted client.
    pub fn forget(&self, client: &str) {
        self.checks.forget(client);
        self.clients_mut().remove(client);
        locked(&self.denials).retain(|denial| *denial.client != *client);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::usage::bounded::Record;

    #[test]
    fn denials_are_bounded_in_number_and_size() {
        let recorder = UsageRecorder::new(0);
        recorder.denied("orders", None, "write", 1);
        (0..500).for_each(|n| recorder.denied("noisy", None, &format!("{n}{}", "é".repeat(1000)), 2));
        let Usage { denials, dropped_denials, .. } = recorder.snapshot();
        assert!(denials.iter().map(Denial::bytes).sum::<usize>() <= Denial::LIMITS.bytes);
        assert_eq!(dropped_denials, Dropped { count: 501 - denials.len() as u64, last: 2 });
        assert!(denials[0].scope.starts_with("499") && denials[0].scope.chars().count() == MAX_SCOPE_CHARS);
        assert_eq!(denials.last().unwrap().key(), ("orders", None, "write"));
        (0..500).for_each(|n| recorder.denied(&format!("c{n}"), None, "read", 3));
        assert_eq!(recorder.snapshot().denials.len(), Denial::LIMITS.records);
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
