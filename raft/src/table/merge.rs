//! Merges sorted sources into one. Of records with the same key, the one from the newest source remains.

use bytes::Bytes;
use std::{
    cmp::Reverse,
    collections::{BinaryHeap, binary_heap::PeekMut},
    io,
};

/// A key with its value. `None` is a tombstone: it hides the values in older sources.
pub type Record = (Bytes, Option<Bytes>);

/// Records in ascending order of their keys.
pub type Source = Box<dyn Iterator<Item = io::Result<Record>> + Send>;

#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Head {
    key: Bytes,
    source: usize,
    value: Option<Bytes>,
}

pub struct Merge {
    sources: Vec<Source>,
    /// The next record of each source.
    heads: BinaryHeap<Reverse<Head>>,
}

impl Merge {
    /// Takes the sources newest first.
    pub fn new(mut sources: Vec<Source>) -> io::Result<Self> {
        let mut heads = BinaryHeap::with_capacity(sources.len());
        for (source, records) in sources.iter_mut().enumerate() {
            heads.extend(records.next().transpose()?.map(|(key, value)| Reverse(Head { key, source, value })));
        }
        Ok(Self { sources, heads })
    }

    fn pop(&mut self) -> io::Result<Option<Head>> {
        let Some(mut first) = self.heads.peek_mut() else { return Ok(None) };
        let source = first.0.source;
        Ok(Some(match self.sources[source].next().transpose()? {
            Some((key, value)) => std::mem::replace(&mut first.0, Head { key, source, value }),
            None => PeekMut::pop(first).0,
        }))
    }

    fn next_record(&mut self) -> io::Result<Option<Record>> {
        let Some(Head { key, value, .. }) = self.pop()? else { return Ok(None) };
        while self.heads.peek().is_some_and(|older| older.0.key == key) {
            self.pop()?;
        }
        Ok(Some((key, value)))
    }
}

impl Iterator for Merge {
    type Item = io::Result<Record>;

    fn next(&mut self) -> Option<Self::Item> {
        self.next_record().transpose()
    }
}
