//! Writes of SCIM clients that this node has not applied in full. They are counted, logged, and kept for the security
//! review, because an identity provider may not show them to anyone.

use crate::clock;
use metrics::counter;
use quorate_base::telemetry::{SCIM_PROBLEMS, label};
use quorate_raft::{DurationMs, RealmPath, Timestamp};
use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
};

/// Time for which a problem is kept after its last occurrence.
const RETENTION: DurationMs = DurationMs::from_secs(24 * 60 * 60);

/// Maximum number of clients whose problems are kept. Those of further clients are only counted and logged.
const MAX_CLIENTS: usize = 1024;

/// Maximum number of ignored attributes that are kept for a client.
const MAX_ATTRIBUTES: usize = 32;

/// Maximum length of a text from a request, in characters.
const MAX_CHARACTERS: usize = 400;

/// What was not applied.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Problem<'p> {
    /// The write got an error response with this detail.
    Rejected(&'p str),
    /// Only a part of the write was applied. The text says which, and why.
    Partial(&'p str),
    /// The schema does not have this attribute.
    UnknownAttribute(&'p str),
    /// The client may not set passwords, and has sent one for a new user. Okta always does.
    InitialPassword,
    /// The client may not set passwords, and has sent one for an existing user.
    NewPassword,
}

impl Problem<'_> {
    const fn label(self) -> &'static str {
        match self {
            Self::Rejected(_) => "rejected",
            Self::Partial(_) => "partial",
            Self::UnknownAttribute(_) => "ignored_attribute",
            Self::InitialPassword | Self::NewPassword => "ignored_password",
        }
    }
}

/// Writes of a client that were rejected, entirely or in part.
#[derive(Clone, Debug)]
pub struct Failures {
    /// Their number since the last day without one.
    pub count: u64,
    /// The last request, and why it failed.
    pub last: String,
    at: Timestamp,
}

/// The recent problems of one client.
#[derive(Clone, Debug, Default)]
pub struct ClientProblems {
    /// Its failed writes.
    pub failures: Option<Failures>,
    /// Its ignored attributes, each with the time of its last occurrence.
    pub ignored: BTreeMap<String, Timestamp>,
}

impl ClientProblems {
    fn add_failure(&mut self, last: String, at: Timestamp) {
        let count = self.failures.as_ref().map_or(0, |failures| failures.count) + 1;
        self.failures = Some(Failures { count, last, at });
    }

    /// Returns whether the attribute is new in the list.
    fn add_ignored(&mut self, name: String, at: Timestamp) -> bool {
        let has_room = self.ignored.len() < MAX_ATTRIBUTES || self.ignored.contains_key(&name);
        has_room && self.ignored.insert(name, at).is_none()
    }

    /// Removes what has expired, and returns whether anything is left.
    fn expire(&mut self, now: Timestamp) -> bool {
        self.failures.take_if(|failures| failures.at + RETENTION <= now);
        self.ignored.retain(|_, at| *at + RETENTION > now);

        self.failures.is_some() || !self.ignored.is_empty()
    }
}

type ByClient = BTreeMap<(RealmPath, Arc<str>), ClientProblems>;

/// The recent problems of all clients.
#[derive(Debug, Default)]
pub struct ScimProblems(Mutex<ByClient>);

pub(super) fn printable(text: &str) -> String {
    text.chars().filter(|c| !c.is_control()).take(MAX_CHARACTERS).collect()
}

impl ScimProblems {
    fn recent(&self, now: Timestamp) -> MutexGuard<'_, ByClient> {
        let mut all = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        all.retain(|_, problems| problems.expire(now));
        all
    }

    /// Records a problem of a `request`, which is given by its method and path.
    pub fn record(&self, realm: &RealmPath, client: &Arc<str>, request: &str, problem: Problem<'_>) {
        counter!(SCIM_PROBLEMS, label::OUTCOME => problem.label()).increment(1);

        let now = clock::now();
        let mut all = self.recent(now);
        let key = (realm.clone(), client.clone());
        let mut problems = all.remove(&key).unwrap_or_default();

        let mut ignore = |name: &str| {
            let attribute = printable(name);
            if problems.add_ignored(attribute.clone(), now) {
                tracing::warn!(%realm, client = &**client, %attribute, "an attribute from a SCIM client is ignored");
            }
        };
        match problem {
            Problem::InitialPassword => {}
            Problem::NewPassword => ignore("password"),
            Problem::UnknownAttribute(name) => ignore(name),
            Problem::Rejected(detail) | Problem::Partial(detail) => {
                let failure = format!("{}: {}", printable(request), printable(detail));
                tracing::warn!(%realm, client = &**client, outcome = problem.label(), %failure, "a SCIM write failed");
                problems.add_failure(failure, now);
            }
        }

        if all.len() < MAX_CLIENTS {
            all.insert(key, problems);
        }
    }

    /// Returns the clients of a realm that had problems in the last 24 hours.
    pub fn of_realm(&self, realm: &RealmPath) -> Vec<(Arc<str>, ClientProblems)> {
        let all = self.recent(clock::now());
        let own = all.iter().filter(|((other, _), _)| other == realm);
        own.map(|((_, client), problems)| (client.clone(), problems.clone())).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn problems_are_bounded_and_expire() {
        let problems = ScimProblems::default();
        let realm = RealmPath::root();
        let client: Arc<str> = Arc::from("entra");
        for number in 0..100 {
            problems.record(&realm, &client, "PUT", Problem::UnknownAttribute(&format!("custom{number}")));
            problems.record(&realm, &client, "PUT", Problem::Rejected("a\u{1b}b"));
        }

        let (_, kept) = problems.of_realm(&realm).remove(0);
        assert_eq!(kept.ignored.len(), MAX_ATTRIBUTES);
        assert_eq!(kept.failures.map(|failures| (failures.count, failures.last)), Some((100, "PUT: ab".to_owned())));
        assert!(problems.of_realm(&"/other".into()).is_empty());
        assert!(problems.recent(clock::now() + RETENTION).is_empty());
    }
}
