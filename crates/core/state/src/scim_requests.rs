//! The last SCIM requests that this node has served, for the console (ADR 80). They are kept in memory.

use super::scim_problems::printable;
use quorate_raft::RealmPath;
use serde::{Deserialize, Serialize};
use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet},
    sync::{Arc, Mutex, MutexGuard, PoisonError},
};

/// Maximum number of requests, and of failures, that are kept for a realm.
pub const MAX_REQUESTS: usize = 50;

/// Maximum number of realms with records. Beyond it, the realm that was used least recently loses them (G8).
const MAX_REALMS: usize = 128;

/// Maximum number of a realm's clients whose last request is kept.
const MAX_CLIENTS: usize = 32;

/// An authenticated request.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ScimRequest {
    /// Its time, in milliseconds since 1970.
    pub at: u64,
    /// Id of its client.
    pub client: Arc<str>,
    /// Its method, and its path below the base URL. The query is left out, because filters contain personal data.
    pub request: String,
    /// Status of the response.
    pub status: u16,
    /// Why it was rejected, or applied only in part.
    pub problem: Option<String>,
    /// End of its token, in milliseconds since 1970. Nodes of release 0.5 do not report it.
    #[serde(default)]
    pub token_expires: Option<u64>,
}

/// What is known of a realm's SCIM requests. Lists have the newest first.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct ScimLog {
    /// The last requests.
    pub requests: Vec<ScimRequest>,
    /// The last requests with a problem. Successful ones do not displace them.
    pub failures: Vec<ScimRequest>,
    /// The last request of each client.
    pub of_clients: Vec<ScimRequest>,
    /// Time of the last request without a valid token. Anybody can send one, so nothing else is kept of it.
    pub last_unauthorized: Option<u64>,
    /// Attributes that were ignored, by client.
    pub ignored: BTreeMap<Arc<str>, BTreeSet<String>>,
}

impl ScimLog {
    fn last_use(&self) -> Option<u64> {
        self.requests.first().map(|request| request.at)
    }

    /// Adds other records, and keeps the newest.
    pub fn merge(&mut self, other: Self) {
        let lists = [
            (&mut self.requests, other.requests),
            (&mut self.failures, other.failures),
            (&mut self.of_clients, other.of_clients),
        ];
        for (own, theirs) in lists {
            own.splice(0..0, theirs);
            own.sort_by_key(|request| Reverse(request.at));
        }

        let mut seen = BTreeSet::new();
        self.of_clients.retain(|request| seen.insert(request.client.clone()));
        self.of_clients.truncate(MAX_CLIENTS);
        self.requests.truncate(MAX_REQUESTS);
        self.failures.truncate(MAX_REQUESTS);

        self.last_unauthorized = self.last_unauthorized.max(other.last_unauthorized);
        for (client, names) in other.ignored {
            self.ignored.entry(client).or_default().extend(names);
        }
    }
}

/// The records of all realms.
#[derive(Debug, Default)]
pub struct ScimRequests(Mutex<BTreeMap<RealmPath, ScimLog>>);

impl ScimRequests {
    fn locked(&self) -> MutexGuard<'_, BTreeMap<RealmPath, ScimLog>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn add(&self, realm: &RealmPath, added: ScimLog) {
        let mut all = self.locked();
        all.entry(realm.clone()).or_default().merge(added);

        if all.len() > MAX_REALMS
            && let Some(least) = all.iter().min_by_key(|(_, log)| log.last_use()).map(|(realm, _)| realm.clone())
        {
            all.remove(&least);
        }
    }

    /// Returns the records of a realm.
    pub fn of_realm(&self, realm: &RealmPath) -> ScimLog {
        self.locked().get(realm).cloned().unwrap_or_default()
    }

    /// Records an authenticated request.
    pub fn record(&self, realm: &RealmPath, served: ScimRequest) {
        let served = ScimRequest {
            request: printable(&served.request),
            problem: served.problem.as_deref().map(printable),
            ..served
        };

        let failures = served.problem.iter().map(|_| served.clone()).collect();
        let requests = vec![served];
        self.add(realm, ScimLog { of_clients: requests.clone(), requests, failures, ..ScimLog::default() });
    }

    /// Records a request without a valid token.
    pub fn record_unauthorized(&self, realm: &RealmPath, at: u64) {
        self.add(realm, ScimLog { last_unauthorized: Some(at), ..ScimLog::default() });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn request(at: u64, client: &str, problem: Option<&str>) -> ScimRequest {
        let problem = problem.map(str::to_owned);
        ScimRequest {
            at,
            client: client.into(),
            request: "PUT Users/a".to_owned(),
            status: 200,
            problem,
            token_expires: None,
        }
    }

    #[test]
    fn a_busy_client_displaces_neither_failures_nor_other_clients() {
        let records = ScimRequests::default();
        let realm = RealmPath::root();
        records.record(&realm, request(1, "okta", Some("a\u{1b}b")));
        (2..200).for_each(|at| records.record(&realm, request(at, "entra", None)));

        let log = records.locked()[&realm].clone();
        assert_eq!((log.requests.len(), log.requests[0].at), (MAX_REQUESTS, 199));
        assert_eq!(log.failures, [request(1, "okta", Some("ab"))]);
        assert_eq!(log.of_clients.iter().map(|it| it.at).collect::<Vec<_>>(), [199, 1]);
    }

    #[test]
    fn requests_without_a_token_displace_no_realm() {
        let records = ScimRequests::default();
        records.record(&RealmPath::root(), request(1, "okta", None));
        (0..2 * MAX_REALMS).for_each(|n| records.record_unauthorized(&format!("/r{n}").as_str().into(), 2));

        assert_eq!(records.locked().len(), MAX_REALMS);
        assert!(records.locked().contains_key(&RealmPath::root()));
    }
}
