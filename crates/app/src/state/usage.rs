//! Usage of an API, for access reviews: when each client last got each scope, recent denials, and gateway [`checks`].
//!
//! Each node records in memory ([`recorder`]). The usage of the cluster is the [merge](Usage::merged) of what the nodes
//! hold and of the API's stored usage, which [`crate::app::usage`] updates rarely. Times are milliseconds since 1970.

pub mod checks;
pub mod recorder;

use checks::Checks;
use serde::{Deserialize, Serialize};
use std::{
    cmp::Reverse,
    collections::{BTreeMap, HashMap},
    sync::Arc,
};

/// Maximum size of the grants of an API, in bytes: their names, and [`GRANT_OVERHEAD`] for each (G8).
const MAX_GRANT_BYTES: usize = 512 << 10;

/// Size of a stored grant without its names, in bytes.
const GRANT_OVERHEAD: usize = 48;

/// Maximum number of denials of an API.
const MAX_DENIALS: usize = 100;

/// Maximum number of denials of one client, so that it cannot displace all others.
const MAX_DENIALS_PER_CLIENT: usize = 25;

/// Time after which a denial that has not recurred is dropped, in milliseconds.
const DENIAL_AGE_MS: u64 = 30 * 24 * 60 * 60 * 1000;

/// Last issue of a scope to a client.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct UsedGrant {
    /// Id of the client.
    pub client: Arc<str>,
    /// Scope, in short form.
    pub scope: Arc<str>,
    /// Time of the last issue.
    pub last: u64,
    /// Whether the client registered itself. Anyone may create such clients, so they never displace others.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub self_registered: bool,
}

/// Denials of one scope to a client and a subject.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Denial {
    /// Id of the client.
    pub client: Arc<str>,
    /// User for whom the client acted, if any.
    pub user: Option<Arc<str>>,
    /// Scope, in short form. The API may not have it.
    pub scope: Arc<str>,
    /// Number of denied requests.
    pub count: u64,
    /// Time of the last one.
    pub last: u64,
}

impl Denial {
    fn key(&self) -> (&str, Option<&str>, &str) {
        (&self.client, self.user.as_deref(), &self.scope)
    }
}

/// Usage of one API.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Usage {
    /// Time from which issued scopes are known.
    pub since: u64,
    /// Issued scopes; after a merge, sorted by client and scope.
    pub grants: Vec<UsedGrant>,
    /// Denials; after a merge, newest first.
    pub denials: Vec<Denial>,
    /// Gateway checks. Release 0.3 neither sends nor stores them.
    #[serde(default, skip_serializing_if = "Checks::is_empty")]
    pub checks: Checks,
}

impl Usage {
    /// Returns the union with `others`, within the limits. Counts are added, so no denial may be in two parts.
    #[must_use]
    pub fn merged(mut self, others: impl IntoIterator<Item = Self>, now: u64) -> Self {
        for other in others {
            self.since = self.since.min(other.since);
            self.grants.extend(other.grants);
            self.denials.extend(other.denials);
            self.checks.calls.extend(other.checks.calls);
            self.checks.denials.extend(other.checks.denials);
        }
        self.checks.merge(now);
        self.merge_grants();
        self.merge_denials(now);
        self
    }

    fn merge_grants(&mut self) {
        self.grants.sort_by_key(|grant| (grant.self_registered, Reverse(grant.last)));
        let (mut kept, mut bytes) = (BTreeMap::new(), 0);
        for grant in self.grants.drain(..) {
            let key = (grant.client.clone(), grant.scope.clone());
            if let Some(UsedGrant { last, .. }) = kept.get_mut(&key) {
                *last = grant.last.max(*last);
                continue;
            }
            bytes += grant.client.len() + grant.scope.len() + GRANT_OVERHEAD;
            if bytes <= MAX_GRANT_BYTES {
                kept.insert(key, grant);
            } else if !grant.self_registered {
                // Otherwise the grant would look unused.
                self.since = self.since.max(grant.last + 1);
            }
        }
        self.grants = kept.into_values().collect();
    }

    fn merge_denials(&mut self, now: u64) {
        self.denials.sort_by_key(|denial| Reverse(denial.last));
        let mut kept: Vec<Denial> = Vec::new();
        for denial in self.denials.drain(..).filter(|denial| denial.last + DENIAL_AGE_MS > now) {
            if let Some(same) = kept.iter_mut().find(|other| other.key() == denial.key()) {
                same.count = same.count.saturating_add(denial.count);
            } else if has_room(&kept, &denial.client) {
                kept.push(denial);
            }
        }
        self.denials = kept;
    }

    /// Keeps only what concerns the clients for which `keep` returns true.
    pub fn retain_clients(&mut self, keep: impl Fn(&str) -> bool) {
        self.grants.retain(|grant| keep(&grant.client));
        self.denials.retain(|denial| keep(&denial.client));
        self.checks.retain_clients(keep);
    }

    /// Whether it has other entries than `stored`, or one that is later by more than `tolerance` milliseconds.
    pub fn is_ahead_of(&self, stored: &Self, tolerance: u64) -> bool {
        let is_ahead = |last: u64, former: Option<&u64>| former.is_none_or(|former| last > former + tolerance);
        let grants: HashMap<_, _> = stored.grants.iter().map(|it| ((&it.client, &it.scope), it.last)).collect();
        let denials: HashMap<_, _> = stored.denials.iter().map(|it| (it.key(), it.last)).collect();
        self.denials.len() != stored.denials.len()
            || self.checks.is_ahead_of(&stored.checks, tolerance)
            || self.grants.iter().any(|it| is_ahead(it.last, grants.get(&(&it.client, &it.scope))))
            || self.denials.iter().any(|it| is_ahead(it.last, denials.get(&it.key())))
    }
}

fn is_at_client_limit(denials: &[Denial], client: &str) -> bool {
    denials.iter().filter(|denial| *denial.client == *client).count() >= MAX_DENIALS_PER_CLIENT
}

fn has_room(denials: &[Denial], client: &str) -> bool {
    denials.len() < MAX_DENIALS && !is_at_client_limit(denials, client)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn grant(client: &str, last: u64, self_registered: bool) -> UsedGrant {
        UsedGrant { client: client.into(), scope: "read".into(), last, self_registered }
    }

    fn denial(client: &str, scope: &str, count: u64, last: u64) -> Denial {
        Denial { client: client.into(), user: None, scope: scope.into(), count, last }
    }

    fn usage(since: u64, grants: Vec<UsedGrant>, denials: Vec<Denial>) -> Usage {
        Usage { since, grants, denials, checks: Checks::default() }
    }

    #[test]
    fn a_merge_keeps_the_latest_times_and_adds_counts() {
        let one = usage(5, vec![grant("b", 10, false), grant("a", 30, false)], vec![denial("a", "write", 2, 10)]);
        let other = usage(3, vec![grant("b", 20, false)], vec![denial("a", "write", 3, 15), denial("b", "x", 1, 40)]);
        let denials = vec![denial("b", "x", 1, 40), denial("a", "write", 5, 15)];
        let merged = one.merged([other], 50);
        assert_eq!(merged, usage(3, vec![grant("a", 30, false), grant("b", 20, false)], denials));
        assert_eq!(merged.merged([], 20 + DENIAL_AGE_MS).denials, [denial("b", "x", 1, 40)]);
    }

    #[test]
    fn self_registered_clients_do_not_displace_others() {
        let many = |self_registered| (100..20_000).map(move |n| grant(&format!("c{n}"), n, self_registered));
        let with_old = |self_registered| many(self_registered).chain([grant("orders", 7, false)]).collect();
        let merged = usage(1, with_old(true), Vec::new()).merged([], 0);
        assert!(merged.grants.len() < 10_000 && merged.grants.contains(&grant("orders", 7, false)));
        assert_eq!(merged.since, 1);

        let merged = usage(1, with_old(false), Vec::new()).merged([], 0);
        assert_eq!(Some(merged.since), merged.grants.iter().map(|grant| grant.last).min(), "nothing earlier is known");
    }

    #[test]
    fn only_new_entries_and_large_steps_are_ahead() {
        let at = |issued, denied| usage(1, vec![grant("a", issued, false)], vec![denial("a", "x", 1, denied)]);
        let stored = at(100, 100);
        assert!(!at(110, 110).is_ahead_of(&stored, 10));
        assert!(at(111, 100).is_ahead_of(&stored, 10) && at(100, 111).is_ahead_of(&stored, 10));
        assert!(Usage { grants: vec![grant("b", 100, false)], ..stored.clone() }.is_ahead_of(&stored, 10));
    }
}
