//! A list of records with limits. Anyone can cause a record, so visitors from the internet lose theirs first, and then the
//! source with the most of them. What is lost is counted. Details have a limit of their own, so they displace no record.

use serde::{Deserialize, Serialize};
use std::{cmp::Reverse, collections::BTreeMap, fmt::Debug, mem};

/// Requests whose records did not fit into a list.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Dropped {
    /// Number of requests.
    pub count: u64,
    /// Time of the last one.
    pub last: u64,
}

impl Dropped {
    /// Whether nothing was dropped.
    pub const fn is_empty(&self) -> bool {
        self.count == 0
    }

    /// Returns the time from which nothing was dropped.
    pub const fn end(self) -> u64 {
        if self.is_empty() { 0 } else { self.last.saturating_add(1) }
    }

    pub fn add(&mut self, other: Self) {
        if !other.is_empty() {
            self.count = self.count.saturating_add(other.count);
            self.last = self.last.max(other.last);
        }
    }

    /// Whether it ends later than `stored`, by more than `tolerance` milliseconds.
    pub const fn is_ahead_of(self, stored: Self, tolerance: u64) -> bool {
        self.end() > stored.end().saturating_add(tolerance)
    }
}

/// Limits of a list.
pub(crate) struct Limits {
    pub records: usize,
    pub records_of_source: usize,
    /// Sum of [`Record::bytes`].
    pub bytes: usize,
    /// Time after which a record that has not recurred ends, in milliseconds.
    pub age_ms: u64,
}

/// Requests that are counted together.
pub trait Record: Clone + Debug {
    /// Whoever causes records.
    type Source: Ord + Clone + Debug;

    const LIMITS: Limits;

    /// Maximum sum of [`detail_bytes`](Self::detail_bytes).
    const MAX_DETAIL_BYTES: usize = 0;

    fn source(&self) -> Self::Source;

    /// Whether it counts together with another record of the same source.
    fn is_like(&self, other: &Self) -> bool;

    /// Whether it takes no credentials to cause it. Among sources of one size, such a one loses a record first.
    fn is_anonymous(&self) -> bool;

    /// Whether anyone on the internet can cause it. Such a record never displaces one of another kind.
    fn is_public(&self) -> bool {
        false
    }

    /// Returns the size that counts towards the limit.
    fn bytes(&self) -> usize;

    /// Returns the size of the details that the record can do without. It is not part of [`bytes`](Self::bytes).
    fn detail_bytes(&self) -> usize {
        0
    }

    /// Returns `None` if it has no details. The record with the highest rank loses one first.
    fn detail_rank(&self) -> Option<usize> {
        None
    }

    /// Removes the least useful detail.
    fn drop_detail(&mut self) {}

    /// Returns the time of the last request.
    fn last(&self) -> u64;

    fn count_mut(&mut self) -> &mut u64;

    /// Takes over what an earlier record like it has, besides the count.
    fn absorb(&mut self, _earlier: Self) {}
}

/// Records within their limits.
#[derive(Debug)]
pub(crate) struct Bounded<R: Record> {
    /// Each list has a record, and begins with the oldest.
    by_source: BTreeMap<R::Source, Vec<R>>,
    len: usize,
    bytes: usize,
    detail_bytes: usize,
    pub dropped: Dropped,
    /// Time from which only [public](Record::is_public) records were dropped.
    pub internal_since: u64,
}

impl<R: Record> Default for Bounded<R> {
    fn default() -> Self {
        Self {
            by_source: BTreeMap::new(),
            len: 0,
            bytes: 0,
            detail_bytes: 0,
            dropped: Dropped::default(),
            internal_since: 0,
        }
    }
}

impl<R: Record> Bounded<R> {
    /// Adds a record that is not older than the others.
    pub fn add(&mut self, mut record: R) {
        let source = record.source();
        let own = self.by_source.entry(source.clone()).or_default();

        if let Some(index) = own.iter().rposition(|other| other.is_like(&record)) {
            let mut earlier = own.remove(index);
            self.len -= 1;
            self.bytes -= earlier.bytes();
            self.detail_bytes -= earlier.detail_bytes();

            let count = record.count_mut();
            *count = count.saturating_add(*earlier.count_mut());
            record.absorb(earlier);
        }

        self.len += 1;
        self.bytes += record.bytes();
        self.detail_bytes += record.detail_bytes();
        own.push(record);

        if own.len() > R::LIMITS.records_of_source {
            self.drop_oldest_of(&source);
        }
        self.drop_beyond(R::LIMITS.records);
        self.limit_details();
    }

    /// Drops records until at most `max` are left, and they are within the limit of bytes.
    fn drop_beyond(&mut self, max: usize) {
        while self.len > max || self.bytes > R::LIMITS.bytes {
            let Some(loser) = self.first_to_lose() else { return };
            self.drop_oldest_of(&loser);
        }
    }

    /// Among records of one rank, the newest loses a detail: it is the most likely to recur.
    fn limit_details(&mut self) {
        while self.detail_bytes > R::MAX_DETAIL_BYTES {
            let records = self.by_source.values_mut().flatten();
            let with_details = records.filter(|it| it.detail_rank().is_some());
            let Some(loser) = with_details.max_by_key(|it| (it.detail_rank(), it.last())) else { return };

            self.detail_bytes -= loser.detail_bytes();
            loser.drop_detail();
            self.detail_bytes += loser.detail_bytes();
        }
    }

    fn first_to_lose(&self) -> Option<R::Source> {
        let rank = |own: &[R]| own.first().map(|it| (it.is_public(), own.len(), it.is_anonymous(), Reverse(it.last())));

        self.by_source.iter().max_by_key(|(_, own)| rank(own)).map(|(source, _)| source.clone())
    }

    fn drop_oldest_of(&mut self, source: &R::Source) {
        let Some(own) = self.by_source.get_mut(source) else { return };
        let mut oldest = own.remove(0);
        if own.is_empty() {
            self.by_source.remove(source);
        }

        self.len -= 1;
        self.bytes -= oldest.bytes();
        self.detail_bytes -= oldest.detail_bytes();
        self.dropped.add(Dropped { count: *oldest.count_mut(), last: oldest.last() });
        if !oldest.is_public() {
            self.internal_since = self.internal_since.max(oldest.last().saturating_add(1));
        }
    }

    /// Returns the records, newest first, and what was dropped.
    pub fn snapshot(&self) -> (Vec<R>, Dropped) {
        let mut records: Vec<R> = self.by_source.values().flat_map(|own| own.iter().rev()).cloned().collect();
        records.sort_by_key(|record| Reverse(record.last()));

        (records, self.dropped)
    }

    /// Removes records without counting them as dropped. `keep` may change their counts.
    pub fn retain(&mut self, mut keep: impl FnMut(&mut R) -> bool) {
        self.by_source.retain(|_, own| {
            own.retain_mut(&mut keep);
            !own.is_empty()
        });

        self.len = self.by_source.values().map(Vec::len).sum();
        self.bytes = self.by_source.values().flatten().map(R::bytes).sum();
        self.detail_bytes = self.by_source.values().flatten().map(R::detail_bytes).sum();
    }

    /// Subtracts an earlier state that has been stored.
    pub fn subtract(&mut self, stored: &[R], dropped: Dropped) {
        for mut stored in stored.iter().cloned() {
            let own = self.by_source.get_mut(&stored.source());
            let Some(same) = own.and_then(|own| own.iter_mut().find(|other| other.is_like(&stored))) else { continue };

            let count = same.count_mut();
            *count = count.saturating_sub(*stored.count_mut());
        }

        self.retain(|record| *record.count_mut() > 0);
        self.dropped.count = self.dropped.count.saturating_sub(dropped.count);
    }
}

/// Adds up the records that are alike, applies the limits, and sorts them newest first. Returns the time from which this
/// has dropped only [public](Record::is_public) records.
pub fn merge<R: Record>(records: &mut Vec<R>, dropped: &mut Dropped, now: u64) -> u64 {
    shorten(records, dropped, R::LIMITS.records, now)
}

/// Like [`merge`], but keeps at most `max` records.
pub fn shorten<R: Record>(records: &mut Vec<R>, dropped: &mut Dropped, max: usize, now: u64) -> u64 {
    let is_recent = |last: u64| last.saturating_add(R::LIMITS.age_ms) > now;

    let mut oldest_first = mem::take(records);
    oldest_first.reverse();
    oldest_first.sort_by_key(R::last);

    let mut list = Bounded::<R>::default();
    if is_recent(dropped.last) {
        list.dropped.add(*dropped);
    }
    for record in oldest_first.into_iter().filter(|record| is_recent(record.last())) {
        list.add(record);
    }
    list.drop_beyond(max);

    (*records, *dropped) = list.snapshot();
    list.internal_since
}
