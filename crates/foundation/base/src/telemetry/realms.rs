//! Counters by realm. Only realms that exist have series, and each has all its outcomes from 0.

use super::{REALM_LOGINS, SCIM_REQUESTS, Series, label};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{Mutex, MutexGuard, PoisonError},
};

/// Logins that have ended.
pub static LOGINS: RealmCounter = RealmCounter::new(REALM_LOGINS, &["success", "failure"]);

/// Requests to the SCIM endpoints.
pub static SCIM: RealmCounter = RealmCounter::new(SCIM_REQUESTS, &["authenticated", "invalid_token", "no_token"]);

/// All counters by realm.
pub static ALL: [&RealmCounter; 2] = [&LOGINS, &SCIM];

/// Counts by realm, and then by outcome.
type Counts = BTreeMap<String, BTreeMap<&'static str, u64>>;

/// A counter with the labels `realm` and `outcome`.
#[derive(Debug)]
pub struct RealmCounter {
    name: &'static str,
    outcomes: &'static [&'static str],
    counts: Mutex<Counts>,
}

impl RealmCounter {
    const fn new(name: &'static str, outcomes: &'static [&'static str]) -> Self {
        Self { name, outcomes, counts: Mutex::new(BTreeMap::new()) }
    }

    fn counts(&self) -> MutexGuard<'_, Counts> {
        self.counts.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Counts an event in a realm that exists.
    pub fn increment(&self, realm: &str, outcome: &'static str) {
        debug_assert!(self.outcomes.contains(&outcome), "{} has no outcome {outcome}", self.name);

        let mut counts = self.counts();
        let of_realm = counts.entry(realm.to_owned()).or_default();
        *of_realm.entry(outcome).or_default() += 1;
    }

    /// Drops the counts of all realms but these.
    pub fn retain(&self, realms: &BTreeSet<&str>) {
        self.counts().retain(|realm, _| realms.contains(realm.as_str()));
    }

    /// Returns the series of these realms.
    pub fn series(&self, realms: &BTreeSet<&str>) -> Series {
        let counts = self.counts().clone();

        let mut series = Series::empty(self.name);
        for &realm in realms {
            for &outcome in self.outcomes {
                let count = counts.get(realm).and_then(|of_realm| of_realm.get(outcome)).copied().unwrap_or(0);
                series.push(&[(label::REALM, realm), (label::OUTCOME, outcome)], count as f64);
            }
        }
        series
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn text(counter: &RealmCounter, realms: &[&str]) -> String {
        let mut text = String::new();
        counter.series(&realms.iter().copied().collect()).write(&mut text);
        text
    }

    #[test]
    fn series_begin_at_zero_and_end_with_their_realm() {
        let counter = RealmCounter::new(REALM_LOGINS, &["success", "failure"]);
        counter.increment("/alpha", "failure");

        let both = text(&counter, &["/", "/alpha"]);
        assert!(both.contains(r#"{realm="/",outcome="failure"} 0"#), "{both}");
        assert!(both.contains(r#"{realm="/alpha",outcome="failure"} 1"#), "{both}");
        assert!(!text(&counter, &["/"]).contains("alpha"));

        counter.retain(&BTreeSet::from(["/"]));
        assert!(counter.counts().is_empty());
    }
}
