//! Counters of a declared API. The API holds them, so its series begin at 0 when it is created, and end when it is
//! deleted.

use super::{API_CALLER_CHECKS, API_CHECKS, API_TOKEN_REQUESTS, Series, label};
use std::{
    collections::BTreeMap,
    sync::{
        Mutex, MutexGuard, PoisonError,
        atomic::{AtomicU64, Ordering::Relaxed},
    },
};

/// Checks and token requests of one API on this node.
#[derive(Debug, Default)]
pub struct ApiCounts {
    allowed_checks: AtomicU64,
    /// By outcome.
    denied_checks: Mutex<BTreeMap<&'static str, u64>>,
    allowed_callers: AtomicU64,
    denied_callers: AtomicU64,
    issued_tokens: AtomicU64,
    denied_tokens: AtomicU64,
}

impl ApiCounts {
    /// Counts a check that has passed.
    pub fn check_allowed(&self) {
        self.allowed_checks.fetch_add(1, Relaxed);
    }

    /// Counts a check that was denied, or would have been without report mode.
    pub fn check_denied(&self, outcome: &'static str) {
        *self.denied_checks().entry(outcome).or_default() += 1;
    }

    /// Counts a check that has passed because of its token.
    pub fn caller_allowed(&self) {
        self.allowed_callers.fetch_add(1, Relaxed);
    }

    /// Counts a check that was denied although the realm has issued its token.
    pub fn caller_denied(&self) {
        self.denied_callers.fetch_add(1, Relaxed);
    }

    /// Counts an access token for the API.
    pub fn token_issued(&self) {
        self.issued_tokens.fetch_add(1, Relaxed);
    }

    /// Counts a request for a token that got none of the API's scopes.
    pub fn token_denied(&self) {
        self.denied_tokens.fetch_add(1, Relaxed);
    }

    /// Returns the number of checks that have passed.
    pub fn allowed_total(&self) -> u64 {
        self.allowed_checks.load(Relaxed)
    }

    /// Returns the number of checks that were denied, or would have been without report mode.
    pub fn denied_total(&self) -> u64 {
        self.denied_checks().values().sum()
    }

    fn denied_checks(&self) -> MutexGuard<'_, BTreeMap<&'static str, u64>> {
        self.denied_checks.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns the series of these APIs. Each is given by its realm, its name and its counts.
    pub fn series<'a>(apis: impl IntoIterator<Item = (&'a str, &'a str, &'a Self)>) -> [Series; 3] {
        let mut checks = Series::empty(API_CHECKS);
        let mut callers = Series::empty(API_CALLER_CHECKS);
        let mut tokens = Series::empty(API_TOKEN_REQUESTS);

        for (realm, api, counts) in apis {
            let add = |series: &mut Series, outcome: &str, count: u64| {
                series.push(&[(label::REALM, realm), (label::API, api), (label::OUTCOME, outcome)], count as f64);
            };

            add(&mut checks, "allowed", counts.allowed_checks.load(Relaxed));
            let denied = counts.denied_checks().clone();
            for (outcome, count) in denied {
                add(&mut checks, outcome, count);
            }

            add(&mut callers, "allowed", counts.allowed_callers.load(Relaxed));
            add(&mut callers, "denied", counts.denied_callers.load(Relaxed));

            add(&mut tokens, "issued", counts.issued_tokens.load(Relaxed));
            add(&mut tokens, "denied", counts.denied_tokens.load(Relaxed));
        }
        [checks, callers, tokens]
    }
}
