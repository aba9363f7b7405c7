//! Events of one realm, numbered without gaps, and the streams that read them.

use crate::{
    documents::DocumentKey,
    events::{Fact, StreamId},
    ids::LogPosition,
    limits::EVENT_AGE_MS,
    time::{DurationMs, Timestamp},
};
use serde::{Deserialize, Serialize};
use std::{
    collections::{BTreeMap, BTreeSet, VecDeque},
    sync::Arc,
};

/// Number of events in a chunk. Copies of a feed share their chunks, so a write copies only the chunk that it changes.
const CHUNK: u64 = 512;

/// An event in a feed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Record {
    /// Place in the feed, from 1.
    pub number: u64,
    /// Log time of the change.
    pub at: Timestamp,
    /// Content of the event.
    pub fact: Fact,
}

/// Status of a stream. The order of the variants is part of the log format.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Status {
    /// Events are delivered.
    Enabled,
    /// Events are kept for later.
    Paused,
    /// Events are neither delivered nor kept.
    Disabled,
}

/// Subscription of a receiver to the events of its realm.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Stream {
    /// Document of the client or agent that owns the stream.
    pub receiver: DocumentKey,
    /// Which events it wants and how, as JSON. Secrets in it are sealed (G5).
    pub settings: Arc<str>,
    /// Status of the stream.
    pub status: Status,
    /// Log position of the last change of settings or status.
    pub revision: LogPosition,
    /// Number of the event up to which the stream needs none any more.
    pub position: u64,
    /// Numbers of later events that it has acknowledged.
    pub acknowledged: BTreeSet<u64>,
    /// Time of the last verification.
    pub verified: Option<Timestamp>,
}

/// Events and streams of a realm. Cheap to clone.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Feed {
    // INVARIANT: the chunks hold exactly the numbers after `dropped` up to `last`, and none is empty.
    dropped: u64,
    last: u64,
    chunks: BTreeMap<u64, Arc<VecDeque<Arc<Record>>>>,
    pub(super) streams: BTreeMap<StreamId, Arc<Stream>>,
}

impl Feed {
    /// Returns the number of the last event that is no longer kept.
    pub const fn dropped(&self) -> u64 {
        self.dropped
    }

    /// Returns the number of the last event.
    pub const fn last(&self) -> u64 {
        self.last
    }

    /// Returns how many events are kept.
    pub const fn held(&self) -> u64 {
        self.last - self.dropped
    }

    /// Returns the streams, by id.
    pub const fn streams(&self) -> &BTreeMap<StreamId, Arc<Stream>> {
        &self.streams
    }

    /// Returns the kept events after the one with this number, in order.
    pub fn after(&self, number: u64) -> impl Iterator<Item = &Arc<Record>> {
        let chunks = self.chunks.range(number / CHUNK..).flat_map(|(_, chunk)| chunk.iter());
        chunks.skip_while(move |record| record.number <= number)
    }

    /// Returns the positions of the streams for which events are kept.
    fn positions(&self) -> impl Iterator<Item = u64> {
        self.streams.values().filter(|stream| stream.status != Status::Disabled).map(|stream| stream.position)
    }

    /// Whether events are kept for any stream.
    pub(super) fn is_read(&self) -> bool {
        self.positions().next().is_some()
    }

    /// Returns the time at which the oldest event is dropped.
    pub(super) fn next_expiration(&self) -> Option<Timestamp> {
        self.after(self.dropped).next().map(|oldest| oldest.at + DurationMs(EVENT_AGE_MS))
    }

    pub(super) fn push(&mut self, at: Timestamp, fact: Fact) {
        self.last += 1;
        let chunk = self.chunks.entry(self.last / CHUNK).or_default();
        Arc::make_mut(chunk).push_back(Arc::new(Record { number: self.last, at, fact }));
    }

    pub(super) fn drop_oldest(&mut self) {
        let Some(mut first) = self.chunks.first_entry() else { return };
        Arc::make_mut(first.get_mut()).pop_front();
        self.dropped += 1;
        if first.get().is_empty() {
            first.remove();
        }
    }

    /// Drops the events that no stream needs any more.
    pub(super) fn drop_acknowledged(&mut self) {
        let settled = self.positions().min().unwrap_or(self.last);
        (self.dropped..settled).for_each(|_| self.drop_oldest());
    }

    /// Returns an empty feed whose next event follows the one with this number.
    pub(super) fn following(dropped: u64, streams: BTreeMap<StreamId, Arc<Stream>>) -> Self {
        Self { dropped, last: dropped, chunks: BTreeMap::new(), streams }
    }
}
