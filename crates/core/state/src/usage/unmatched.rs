//! Requests that a gateway has checked, and that belong to no API of the realm: their hosts, and samples of them.

use crate::usage::{
    DAY_MS,
    bounded::{self, Bounded, Dropped, Limits, Record},
    locked,
};
use serde::{Deserialize, Serialize};
use std::{
    collections::HashMap,
    net::IpAddr,
    sync::{Arc, Mutex},
};

/// A host with such requests.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct UnmatchedHost {
    /// Name in lower case, without a port.
    pub host: Arc<str>,
    /// Number of requests.
    pub count: u64,
    /// Time of the last one.
    pub last: u64,
}

impl Record for UnmatchedHost {
    /// The last two labels: the caller chooses the host, and can invent any number of them below a domain.
    type Source = Box<str>;

    const LIMITS: Limits = Limits { records: 1000, records_of_source: 1000, bytes: 64 << 10, age_ms: 100 * DAY_MS };

    fn source(&self) -> Box<str> {
        let start = self.host.rmatch_indices('.').nth(1).map_or(0, |(at, _)| at + 1);

        self.host[start..].into()
    }

    fn is_like(&self, other: &Self) -> bool {
        self.host == other.host
    }

    fn is_anonymous(&self) -> bool {
        true
    }

    fn bytes(&self) -> usize {
        self.host.len()
    }

    fn last(&self) -> u64 {
        self.last
    }

    fn count_mut(&mut self) -> &mut u64 {
        &mut self.count
    }
}

/// Requests with one host, method and path.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct UnmatchedRequest {
    /// Name of the host in lower case, without a port.
    pub host: Arc<str>,
    /// HTTP method; empty if the gateway reported none.
    pub method: Arc<str>,
    /// Path, without its query.
    pub path: Arc<str>,
    /// Address of the last caller.
    pub address: Option<IpAddr>,
    /// Number of requests.
    pub count: u64,
    /// Time of the last one.
    pub last: u64,
}

impl Record for UnmatchedRequest {
    type Source = Arc<str>;

    const LIMITS: Limits = Limits { records: 500, records_of_source: 100, bytes: 96 << 10, age_ms: 30 * DAY_MS };

    fn source(&self) -> Arc<str> {
        self.host.clone()
    }

    fn is_like(&self, other: &Self) -> bool {
        (&self.method, &self.path) == (&other.method, &other.path)
    }

    fn is_anonymous(&self) -> bool {
        true
    }

    fn bytes(&self) -> usize {
        self.host.len() + self.method.len() + self.path.len()
    }

    fn last(&self) -> u64 {
        self.last
    }

    fn count_mut(&mut self) -> &mut u64 {
        &mut self.count
    }
}

/// The unmatched requests of a realm.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Unmatched {
    /// Their hosts, newest first.
    pub hosts: Vec<UnmatchedHost>,
    /// Requests whose hosts are not listed.
    pub dropped_hosts: Dropped,
    /// Samples, newest first.
    pub requests: Vec<UnmatchedRequest>,
    /// Requests that have no sample.
    pub dropped_requests: Dropped,
}

impl Unmatched {
    /// Returns the union of `parts`, within the limits. Counts are added, so no request may be in two parts.
    pub fn merged(parts: impl IntoIterator<Item = Self>, now: u64) -> Self {
        let mut all = Self::default();
        for part in parts {
            all.hosts.extend(part.hosts);
            all.dropped_hosts.add(part.dropped_hosts);
            all.requests.extend(part.requests);
            all.dropped_requests.add(part.dropped_requests);
        }

        bounded::merge(&mut all.hosts, &mut all.dropped_hosts, now);
        bounded::merge(&mut all.requests, &mut all.dropped_requests, now);
        all
    }

    /// Returns the time from which every host is listed, if no node has lost a record from `recorded_since` on.
    pub fn complete_since(&self, recorded_since: u64, now: u64) -> u64 {
        let oldest = now.saturating_sub(UnmatchedHost::LIMITS.age_ms);

        recorded_since.max(oldest).max(self.dropped_hosts.end())
    }

    /// Whether it has a host that `stored` lacks, or one that is later by more than `tolerance` milliseconds. A new host
    /// counts only until the list has been full, so that strangers cannot cause a write each time.
    pub fn is_ahead_of(&self, stored: &Self, tolerance: u64) -> bool {
        let known: HashMap<_, _> = stored.hosts.iter().map(|it| (&it.host, it.last)).collect();

        self.dropped_hosts.is_ahead_of(stored.dropped_hosts, tolerance)
            || self.hosts.iter().any(|it| match known.get(&it.host) {
                Some(former) => it.last > former + tolerance,
                None => stored.dropped_hosts.is_empty(),
            })
    }
}

/// The unmatched requests of a realm at this node that are not stored yet.
#[derive(Debug, Default)]
pub struct UnmatchedRecorder {
    hosts: Mutex<Bounded<UnmatchedHost>>,
    requests: Mutex<Bounded<UnmatchedRequest>>,
}

impl UnmatchedRecorder {
    /// Records a request.
    pub fn record(&self, request: UnmatchedRequest) {
        locked(&self.hosts).add(UnmatchedHost { host: request.host.clone(), count: request.count, last: request.last });
        locked(&self.requests).add(request);
    }

    /// Returns what is recorded.
    pub fn snapshot(&self) -> Unmatched {
        let (requests, dropped_requests) = locked(&self.requests).snapshot();
        let (hosts, dropped_hosts) = locked(&self.hosts).snapshot();

        Unmatched { hosts, dropped_hosts, requests, dropped_requests }
    }

    /// Subtracts a [`snapshot`](Self::snapshot) that has been stored.
    pub fn subtract(&self, stored: &Unmatched) {
        locked(&self.hosts).subtract(&stored.hosts, stored.dropped_hosts);
        locked(&self.requests).subtract(&stored.requests, stored.dropped_requests);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn request(host: &str, last: u64) -> UnmatchedRequest {
        UnmatchedRequest { host: host.into(), method: "GET".into(), path: "/".into(), address: None, count: 1, last }
    }

    #[test]
    fn invented_hosts_displace_no_other_domain_and_are_counted() {
        let recorder = UnmatchedRecorder::default();
        recorder.record(request("api.example.com", 1));
        (0..1500).for_each(|n| recorder.record(request(&format!("a.{n}.example.net"), 2)));
        let all = Unmatched::merged([recorder.snapshot()], 3);

        assert_eq!((all.hosts.len(), &*all.hosts[999].host), (1000, "api.example.com"));
        assert_eq!((all.dropped_hosts, all.complete_since(0, 3)), (Dropped { count: 501, last: 2 }, 3));

        recorder.subtract(&recorder.snapshot());
        recorder.record(request("new.example.net", 3));
        let next = Unmatched::merged([all.clone(), recorder.snapshot()], 3);

        assert_eq!(next.dropped_hosts.count, 502);
        assert!(!next.is_ahead_of(&all, 10));
    }
}
