//! Gateway checks of an API: the number of allowed calls by client and route, and recent denials.
//!
//! Anyone can cause a denial, so every list is bounded, and one caller cannot displace the records of all others.

use super::DENIAL_AGE_MS;
use serde::{Deserialize, Serialize};
use std::{
    cmp::Reverse,
    collections::{BTreeMap, HashMap},
    net::IpAddr,
    sync::{
        Arc, Mutex, PoisonError, RwLock,
        atomic::{AtomicU64, Ordering::Relaxed},
    },
};

/// Maximum number of routes with a count of their own, summed over an API's clients, and maximum number of clients.
const MAX_CALLS: usize = 2000;

/// Maximum size of the names in these counts, in bytes.
const MAX_CALL_BYTES: usize = 192 << 10;

/// Maximum number of denials of an API.
const MAX_DENIALS: usize = 300;

/// Maximum number of denials of one client. Callers without a known client count as one.
const MAX_DENIALS_PER_CLIENT: usize = 100;

/// Maximum size of the texts in the denials of an API, in bytes.
const MAX_DENIAL_BYTES: usize = 128 << 10;

/// Allowed requests of a client to a route.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Calls {
    /// Id of the client; `None` for requests without a token.
    pub client: Option<Arc<str>>,
    /// Name of the route; `None` if the API has none, and for the sum of routes beyond the limit.
    pub route: Option<Arc<str>>,
    /// Number of requests.
    pub count: u64,
    /// Time of the last one.
    pub last: u64,
}

/// Requests that were denied for the same reason, or would have been.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeniedCheck {
    /// Id of the client, if a token of this realm names it.
    pub client: Option<Arc<str>>,
    /// User for whom the client acted.
    pub user: Option<Arc<str>>,
    /// HTTP method; empty if the gateway reported none.
    pub method: Arc<str>,
    /// Name of the route that matched.
    pub route: Option<Arc<str>>,
    /// Path of the last request, without its query.
    pub path: Arc<str>,
    /// Address of the last caller.
    pub address: Option<IpAddr>,
    /// Reason, as in the metrics.
    pub outcome: Arc<str>,
    /// Scopes that the route requires, and that the caller did not have.
    pub missing: Vec<Arc<str>>,
    /// Whether the requests passed, because the API only reports denials.
    pub passed: bool,
    /// Number of requests.
    pub count: u64,
    /// Time of the last one.
    pub last: u64,
}

impl DeniedCheck {
    /// Whether both are counted together. Without a route the path tells requests apart, and without a client the address.
    fn is_like(&self, other: &Self) -> bool {
        (&self.client, &self.user, &self.route) == (&other.client, &other.user, &other.route)
            && (&self.method, &self.outcome, self.passed) == (&other.method, &other.outcome, other.passed)
            && (self.route.is_some() || self.path == other.path)
            && (self.client.is_some() || self.address == other.address)
    }

    fn bytes(&self) -> usize {
        let optional = [&self.client, &self.user, &self.route].into_iter().flatten();
        optional.chain([&self.method, &self.path]).chain(&self.missing).map(|text| text.len()).sum()
    }
}

/// Adds a denial to a list in which the newest comes last.
fn add_denial(denials: &mut Vec<DeniedCheck>, mut denial: DeniedCheck) {
    if let Some(index) = denials.iter().rposition(|other| other.is_like(&denial)) {
        denial.count = denial.count.saturating_add(denials.remove(index).count);
        denials.push(denial);
        return;
    }
    let client = denial.client.clone();
    denials.push(denial);
    loop {
        let own = || denials.iter().filter(|denial| denial.client == client);
        let has_its_share = own().count() > MAX_DENIALS_PER_CLIENT
            || own().map(DeniedCheck::bytes).sum::<usize>() > MAX_DENIAL_BYTES / 3;
        let is_full =
            denials.len() > MAX_DENIALS || denials.iter().map(DeniedCheck::bytes).sum::<usize>() > MAX_DENIAL_BYTES;
        let oldest = denials.iter().position(|denial| !has_its_share || denial.client == client);
        match oldest.filter(|_| has_its_share || is_full) {
            Some(oldest) => drop(denials.remove(oldest)),
            None => return,
        }
    }
}

/// Gateway checks of one API.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Checks {
    /// Allowed requests; after a merge, sorted by client and route.
    pub calls: Vec<Calls>,
    /// Denials; after a merge, newest first.
    pub denials: Vec<DeniedCheck>,
}

impl Checks {
    /// Whether nothing is recorded.
    pub fn is_empty(&self) -> bool {
        self.calls.is_empty() && self.denials.is_empty()
    }

    /// Adds up equal entries, and applies the limits.
    pub(super) fn merge(&mut self, now: u64) {
        self.calls.sort_by_key(|calls| Reverse(calls.last));
        let (mut kept, mut bytes) = (BTreeMap::<_, Calls>::new(), 0);
        for mut calls in self.calls.drain(..) {
            if !kept.contains_key(&(calls.client.clone(), calls.route.clone())) {
                bytes += calls.client.iter().chain(&calls.route).map(|name| name.len()).sum::<usize>();
                calls.route.take_if(|_| kept.len() >= MAX_CALLS || bytes > MAX_CALL_BYTES);
            }
            let has_room = kept.len() < 2 * MAX_CALLS;
            let key = (calls.client.clone(), calls.route.clone());
            match kept.get_mut(&key) {
                Some(sum) => sum.count = sum.count.saturating_add(calls.count),
                None if has_room => drop(kept.insert(key, calls)),
                None => {}
            }
        }
        self.calls = kept.into_values().collect();

        self.denials.sort_by_key(|denial| denial.last);
        let mut kept = Vec::new();
        let recent = self.denials.drain(..).filter(|denial| denial.last + DENIAL_AGE_MS > now);
        recent.for_each(|denial| add_denial(&mut kept, denial));
        self.denials = kept.into_iter().rev().collect();
    }

    /// Returns the clients that it names, with repetitions.
    pub fn clients(&self) -> impl Iterator<Item = &Arc<str>> {
        self.calls.iter().map(|calls| &calls.client).chain(self.denials.iter().map(|denial| &denial.client)).flatten()
    }

    pub(super) fn retain_clients(&mut self, keep: impl Fn(&str) -> bool) {
        self.calls.retain(|calls| calls.client.as_deref().is_none_or(&keep));
        self.denials.retain(|denial| denial.client.as_deref().is_none_or(&keep));
    }

    /// Whether it has an entry that `stored` lacks, or one that is later by more than `tolerance` milliseconds. The
    /// entries without a client count as one, so that strangers cannot cause a write each time.
    pub(super) fn is_ahead_of(&self, stored: &Self, tolerance: u64) -> bool {
        let is_ahead = |last: u64, former: Option<u64>| former.is_none_or(|former| last > former + tolerance);
        let calls: HashMap<_, _> = stored.calls.iter().map(|it| ((&it.client, &it.route), it.last)).collect();
        let former = |denial: &DeniedCheck| {
            let is_same =
                |other: &&DeniedCheck| other.is_like(denial) || (other.client.is_none() && denial.client.is_none());
            stored.denials.iter().filter(is_same).map(|other| other.last).max()
        };
        self.calls.iter().any(|it| is_ahead(it.last, calls.get(&(&it.client, &it.route)).copied()))
            || self.denials.iter().any(|denial| is_ahead(denial.last, former(denial)))
    }
}

#[derive(Debug, Default)]
struct Tally {
    count: AtomicU64,
    last: AtomicU64,
}

impl Tally {
    fn add(&self, now: u64) {
        self.count.fetch_add(1, Relaxed);
        self.last.fetch_max(now, Relaxed);
    }
}

/// Counts by client and route. An empty name stands for none.
#[derive(Debug, Default)]
struct Tallies {
    by_client: HashMap<Arc<str>, HashMap<Arc<str>, Tally>>,
    len: usize,
}

impl Tallies {
    fn get(&self, client: &str, route: &str) -> Option<&Tally> {
        let routes = self.by_client.get(client)?;
        routes.get(route).or_else(|| routes.get("").filter(|_| self.len >= MAX_CALLS))
    }

    fn retain(&mut self, mut keep: impl FnMut(&str, &str, &mut Tally) -> bool) {
        self.by_client.retain(|client, routes| {
            routes.retain(|route, tally| keep(client, route, tally));
            !routes.is_empty()
        });
        self.len = self.by_client.values().map(HashMap::len).sum();
    }
}

/// The checks of one API at this node that are not stored yet.
#[derive(Debug, Default)]
pub struct CheckRecorder {
    calls: RwLock<Tallies>,
    /// Oldest first.
    denials: Mutex<Vec<DeniedCheck>>,
}

impl CheckRecorder {
    /// Records an allowed request. If the client has called the route before, this allocates nothing and takes only a
    /// shared lock.
    pub fn allowed(&self, client: Option<&str>, route: Option<&str>, now: u64) {
        let (client, route) = (client.unwrap_or_default(), route.unwrap_or_default());
        if let Some(tally) = self.calls.read().unwrap_or_else(PoisonError::into_inner).get(client, route) {
            return tally.add(now);
        }
        let calls = &mut *self.calls.write().unwrap_or_else(PoisonError::into_inner);
        if calls.len < 2 * MAX_CALLS {
            let route = if calls.len < MAX_CALLS { route } else { "" };
            let routes = calls.by_client.entry(client.into()).or_default();
            calls.len += usize::from(!routes.contains_key(route));
            routes.entry(route.into()).or_default().add(now);
        }
    }

    /// Records a denial.
    pub fn denied(&self, denial: DeniedCheck) {
        add_denial(&mut self.denials.lock().unwrap_or_else(PoisonError::into_inner), denial);
    }

    pub(super) fn snapshot(&self) -> Checks {
        let named = |name: &Arc<str>| Some(name.clone()).filter(|name| !name.is_empty());
        let mut calls = Vec::new();
        for (client, routes) in &self.calls.read().unwrap_or_else(PoisonError::into_inner).by_client {
            calls.extend(routes.iter().map(|(route, Tally { count, last })| Calls {
                client: named(client),
                route: named(route),
                count: count.load(Relaxed),
                last: last.load(Relaxed),
            }));
        }
        Checks { calls, denials: self.denials.lock().unwrap_or_else(PoisonError::into_inner).clone() }
    }

    /// Subtracts a snapshot that has been stored.
    pub(super) fn subtract(&self, stored: &Checks) {
        let counts: HashMap<(&str, &str), u64> = (stored.calls.iter())
            .map(|it| ((it.client.as_deref().unwrap_or_default(), it.route.as_deref().unwrap_or_default()), it.count))
            .collect();
        self.calls.write().unwrap_or_else(PoisonError::into_inner).retain(|client, route, tally| {
            let count = tally.count.get_mut();
            *count = count.saturating_sub(counts.get(&(client, route)).copied().unwrap_or_default());
            *count > 0
        });
        self.denials.lock().unwrap_or_else(PoisonError::into_inner).retain_mut(|denial| {
            let same = stored.denials.iter().find(|other| other.is_like(denial));
            denial.count = denial.count.saturating_sub(same.map_or(0, |same| same.count));
            denial.count > 0
        });
    }

    pub(super) fn forget(&self, client: &str) {
        self.calls.write().unwrap_or_else(PoisonError::into_inner).retain(|other, _, _| other != client);
        self.denials.lock().unwrap_or_else(PoisonError::into_inner).retain(|it| it.client.as_deref() != Some(client));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn denial(client: Option<&str>, path: &str, last: u64) -> DeniedCheck {
        DeniedCheck {
            client: client.map(Into::into),
            user: None,
            method: "GET".into(),
            route: None,
            path: path.into(),
            address: None,
            outcome: "no_route".into(),
            missing: Vec::new(),
            passed: false,
            count: 1,
            last,
        }
    }

    #[test]
    fn routes_beyond_the_limit_count_towards_their_client() {
        let recorder = CheckRecorder::default();
        (0..5000).for_each(|route| recorder.allowed(Some("orders"), Some(&format!("/{route}")), 1));
        let mut checks = recorder.snapshot();
        assert_eq!(checks.calls.len(), MAX_CALLS + 1);
        checks.calls.extend(
            (0..100)
                .map(|n| Calls { route: Some(format!("/x{n}").into()), ..checks.calls[0].clone() })
                .map(|calls| Calls { count: 1, ..calls })
                .collect::<Vec<_>>(),
        );
        checks.merge(1);
        assert!(checks.calls.len() <= MAX_CALLS + 1);
        assert_eq!(checks.calls.iter().map(|calls| calls.count).sum::<u64>(), 5100);
    }

    #[test]
    fn strangers_displace_no_client_and_cause_no_further_write() {
        let recorder = CheckRecorder::default();
        recorder.denied(denial(Some("orders"), "/", 1));
        recorder.denied(denial(None, "/", 1));
        let stored = recorder.snapshot();
        (0..500).for_each(|n| recorder.denied(denial(None, &format!("/{n}"), 2)));
        let checks = recorder.snapshot();
        assert_eq!((checks.denials.len(), &checks.denials[0]), (MAX_DENIALS_PER_CLIENT + 1, &stored.denials[0]));
        assert!(!checks.is_ahead_of(&stored, 10) && checks.is_ahead_of(&stored, 0));
        (0..500).for_each(|n| recorder.denied(denial(Some(&n.to_string()), "/", 3)));
        assert_eq!(recorder.snapshot().denials.len(), MAX_DENIALS);
    }

    #[test]
    fn checks_during_a_save_are_counted_once() {
        let recorder = CheckRecorder::default();
        let record = |now| {
            recorder.allowed(Some("orders"), None, now);
            recorder.denied(denial(None, "/", now));
        };
        record(1);
        let mut stored = recorder.snapshot();
        record(2);
        recorder.subtract(&stored);
        let left = recorder.snapshot();
        stored.calls.extend(left.calls);
        stored.denials.extend(left.denials);
        stored.merge(2);
        assert_eq!(stored.calls, [Calls { client: Some("orders".into()), route: None, count: 2, last: 2 }]);
        assert_eq!(stored.denials, [DeniedCheck { count: 2, ..denial(None, "/", 2) }]);
    }
}
