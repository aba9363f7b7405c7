//! Resources in a query result, and their serialization. Short results are written at once. For long ones, the stored
//! documents are kept, and each becomes an [`Item`] when it is written. This limits memory, and lets the HTTP worker
//! handle other requests in between. A large resource is created and serialized in a [turn](crate::turns).

use crate::{
    error::Error,
    item::{Fields, Item, Shown},
    pretty,
    query::Listing,
    response::ResponseFormat,
    turns::{Place, Turn},
    version::Protocol,
};
use actix_web::{
    body::{BodyStream, BoxBody, MessageBody},
    web::Bytes,
};
use futures_util::stream;
use quorate_app::state::settings::levels;
use quorate_app::state::views::{Row, StoredRows, offload_administrative};
use quorate_raft::RealmPath;
use serde::{Serialize, Serializer, ser::SerializeMap};
use std::{collections::BTreeSet, convert::Infallible, fmt, sync::Arc};

/// Largest number of resources that are written at once.
const SHORT: usize = 100;

/// Target size of a chunk, bytes; this is about half a millisecond of work.
const PIECE: usize = 16 << 10;

/// Converts a stored document to a resource.
type Make = Arc<dyn Fn(&Row) -> Item + Send + Sync>;

/// Resources in the order of the result.
#[derive(Clone, Default)]
pub struct Items {
    parts: Vec<Part>,
    /// Positions of the large resources.
    large: BTreeSet<usize>,
    /// Where the request waits for the turns of those.
    place: Option<Place>,
}

#[derive(Clone)]
enum Part {
    Ready(Vec<Item>),
    Stored(Vec<Row>, Make),
    /// Ids of rows that are read when they are written.
    OnDisk(StoredRows, Vec<Arc<str>>, Make),
}

impl Items {
    fn of(part: Part) -> Self {
        Self { parts: vec![part], ..Self::default() }
    }

    /// Creates items from stored documents; `make` converts each when it is needed.
    pub fn stored(rows: Vec<Row>, make: impl Fn(&Row) -> Item + Send + Sync + 'static) -> Self {
        Self::of(Part::Stored(rows, Arc::new(make)))
    }

    /// As [`stored`](Self::stored), for rows in the state store. Blocks to read a short result at once, unless
    /// there are positions of `large` resources.
    pub(super) fn on_disk(
        rows: StoredRows,
        ids: Vec<Arc<str>>,
        large: BTreeSet<usize>,
        make: impl Fn(&Row) -> Item + Send + Sync + 'static,
    ) -> Self {
        let items = Self { large, ..Self::of(Part::OnDisk(rows, ids, Arc::new(make))) };
        if items.is_short() { items.into_iter().collect::<Vec<_>>().into() } else { items }
    }

    fn is_short(&self) -> bool {
        self.len() <= SHORT && self.large.is_empty()
    }

    /// Joins the realm's queue if there are large resources. Fails with 429 if it is full.
    pub(super) fn admit(&mut self, realm: &RealmPath) -> Result<(), Error> {
        if !self.large.is_empty() {
            self.place = Some(Place::of_reader(realm)?);
        }
        Ok(())
    }

    /// Returns the number of resources.
    pub fn len(&self) -> usize {
        let len = |part: &Part| match part {
            Part::Ready(items) => items.len(),
            Part::Stored(rows, _) => rows.len(),
            Part::OnDisk(_, ids, _) => ids.len(),
        };
        self.parts.iter().map(len).sum()
    }

    /// Whether there are no resources.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Appends `others`.
    pub fn append(&mut self, others: Self) {
        let offset = self.len();
        self.large.extend(others.large.into_iter().map(|position| offset + position));
        self.parts.extend(others.parts);
    }

    /// Returns copies of all resources, each created when it is needed.
    pub fn iter(&self) -> impl Iterator<Item = Item> {
        self.clone().into_iter()
    }
}

impl From<Vec<Item>> for Items {
    fn from(items: Vec<Item>) -> Self {
        Self::of(Part::Ready(items))
    }
}

impl IntoIterator for Items {
    type Item = Item;
    type IntoIter = Box<dyn Iterator<Item = Item> + Send>;

    fn into_iter(self) -> Self::IntoIter {
        Box::new(self.parts.into_iter().flat_map(|part| -> Self::IntoIter {
            match part {
                Part::Ready(items) => Box::new(items.into_iter()),
                Part::Stored(rows, make) => Box::new(rows.into_iter().map(move |row| make(&row.unread()))),
                Part::OnDisk(rows, ids, make) => {
                    Box::new(ids.into_iter().filter_map(move |id| Some(make(&rows.get(&id)?))))
                }
            }
        }))
    }
}

impl PartialEq for Items {
    fn eq(&self, other: &Self) -> bool {
        self.iter().eq(other.iter())
    }
}

impl fmt::Debug for Items {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.iter()).finish()
    }
}

/// Members of a query result after `result`.
struct Rest<'l> {
    listing: &'l Listing,
    cookie: Option<&'l str>,
}

impl Serialize for Rest<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut map = serializer.serialize_map(None)?;
        map.serialize_entry("resultCount", &self.listing.items.len())?;
        map.serialize_entry("pagedResultsCookie", &self.cookie)?;
        map.serialize_entry("totalPagedResultsPolicy", self.listing.policy)?;
        map.serialize_entry("totalPagedResults", &self.listing.total)?;
        map.serialize_entry("remainingPagedResults", &self.listing.remaining)?;
        if self.listing.only_owned {
            map.serialize_entry("filteredByOwnership", &true)?;
        }
        map.end()
    }
}

/// Serializes resources in chunks.
struct Pieces {
    items: Box<dyn Iterator<Item = Item> + Send>,
    /// Positions of the large resources. Each begins a chunk.
    large: BTreeSet<usize>,
    place: Option<Place>,
    fields: Fields,
    manner: ResponseFormat,
    names_only: bool,
    written: usize,
    /// Text after the last resource; taken when it is written.
    end: Option<Vec<u8>>,
}

impl Pieces {
    fn is_before_large(&self) -> bool {
        self.large.contains(&self.written)
    }

    fn write_item(&mut self, text: &mut Vec<u8>, item: Item) {
        if self.written > 0 {
            text.extend(if self.manner.pretty { b", ".as_slice() } else { b"," });
        }
        self.written += 1;
        if self.names_only {
            return pretty::append(text, &item.id, self.manner.pretty, 1);
        }
        let item = self.fields.apply(item);
        let shown = Shown { item: &item, protocol: self.manner.protocol, id_in_v1: self.manner.id_in_v1 };
        pretty::append(text, &shown, self.manner.pretty, 1);
    }
}

impl Iterator for Pieces {
    type Item = Vec<u8>;

    fn next(&mut self) -> Option<Vec<u8>> {
        let mut text = Vec::with_capacity(PIECE + PIECE / 4);
        if self.written == 0 && self.end.is_some() {
            text.extend(if self.manner.pretty { b"{\n  \"result\" : [ ".as_slice() } else { b"{\"result\":[" });
        }
        while text.len() < PIECE {
            let Some(item) = self.items.next() else {
                let end = self.end.take()?;
                text.extend(if self.manner.pretty && self.written > 0 { b" ]".as_slice() } else { b"]" });
                text.extend(end);
                return Some(text);
            };
            self.write_item(&mut text, item);
            if self.is_before_large() {
                break;
            }
        }
        Some(text)
    }
}

/// Serializes a query result with all its members, `result` first.
pub(super) fn listing(mut listing: Listing, cookie: Option<&str>, fields: Fields, manner: ResponseFormat) -> BoxBody {
    let mut end = pretty::write(&Rest { listing: &listing, cookie }, manner.pretty);
    if let Some(brace) = end.first_mut() {
        *brace = b',';
    }
    body(std::mem::take(&mut listing.items), listing.names_only, fields, manner, end)
}

/// Serializes the resources that an action returns, with `result` as the only member.
pub(super) fn result(items: Items, manner: ResponseFormat) -> BoxBody {
    let end = if manner.pretty { b"\n}".as_slice() } else { b"}" };
    body(items, false, Fields::All, ResponseFormat { protocol: Protocol::V2_1, ..manner }, end.into())
}

fn body(items: Items, names_only: bool, fields: Fields, manner: ResponseFormat, end: Vec<u8>) -> BoxBody {
    let is_short = items.is_short();
    let is_on_disk = items.parts.iter().any(|part| matches!(part, Part::OnDisk(..)));
    let large = items.large.clone();
    let place = items.place.clone();
    let pieces =
        Pieces { items: items.into_iter(), large, place, fields, manner, names_only, written: 0, end: Some(end) };
    if is_short {
        return pieces.collect::<Vec<_>>().concat().boxed();
    }
    let level = levels::current();
    BodyStream::new(stream::unfold(pieces, move |mut pieces| async move {
        tokio::task::yield_now().await;
        // The turn ends before the chunk is sent, so a slow client does not hold it.
        let turn = match pieces.place.clone().filter(|_| pieces.is_before_large()) {
            Some(place) => place.turn().await,
            None => Turn::for_small(),
        };
        let next = move || {
            let _turn = turn;
            Some((levels::sync_scope(level, || pieces.next())?, pieces))
        };
        let (piece, pieces) = if is_on_disk { offload_administrative(next).await } else { next() }?;
        Some((Ok::<_, Infallible>(Bytes::from(piece)), pieces))
    }))
    .boxed()
}

#[cfg(test)]
mod tests {
    use super::*;
    use actix_web::body::to_bytes;
    use serde_json::json;

    fn numbered(count: usize) -> Listing {
        let item =
            |n: usize| Item::new(format!("u{n}"), None, json!({"n": [n, {}]}).as_object().cloned().expect("one"));
        let items = (0..count).map(item).collect::<Vec<_>>().into();
        Listing { items, policy: "NONE", total: -1, remaining: 3, names_only: false, only_owned: false, next: None }
    }

    #[actix_web::test]
    async fn large_resources_do_not_change_the_text() {
        let text = async |all: Listing| {
            let body = listing(all, None, Fields::All, ResponseFormat::default());
            to_bytes(body).await.expect("a body")
        };
        let mut with_large = numbered(5);
        with_large.items.large = BTreeSet::from([0, 1, 4]);
        with_large.items.admit(&RealmPath::from("/items")).expect("a place");

        assert_eq!(text(with_large).await, text(numbered(5)).await);
    }

    /// The chunks together are the same text as the whole result.
    #[actix_web::test]
    async fn the_pieces_are_the_whole() {
        for (count, pretty, names_only) in [0, 1, 2, SHORT, SHORT + 1, 5000]
            .into_iter()
            .flat_map(|count| [(count, false, false), (count, true, false), (count, true, true), (count, false, true)])
        {
            let manner = ResponseFormat { pretty, protocol: Protocol::V2_1, ..ResponseFormat::default() };
            let all = Listing { names_only, ..numbered(count) };
            let result = all.items.iter().map(|item| match names_only {
                true => item.id.into(),
                false => json!({"_id": item.id, "n": item.content["n"]}),
            });
            let whole = json!({"result": result.collect::<Vec<_>>(), "resultCount": count, "pagedResultsCookie": "c",
                "totalPagedResultsPolicy": "NONE", "totalPagedResults": -1, "remainingPagedResults": 3});
            let text = to_bytes(listing(all, Some("c"), Fields::All, manner)).await.expect("a body");
            let text = String::from_utf8(text.to_vec()).expect("text");
            let read: serde_json::Value = serde_json::from_str(&text).expect("JSON");
            assert_eq!(read, whole);
            // Also checks the order of members, which a parsed value does not keep.
            let members = ["result", "resultCount", "pagedResultsCookie", "totalPagedResultsPolicy"];
            let places: Vec<usize> = members.iter().filter_map(|name| text.find(&format!("\"{name}\""))).collect();
            assert!(places.len() == members.len() && places.is_sorted(), "{places:?}");
            if pretty && count == 1 && !names_only {
                let start =
                    "{\n  \"result\" : [ {\n    \"_id\" : \"u0\",\n    \"n\" : [ 0, { } ]\n  } ],\n  \"resultCount\"";
                assert!(text.starts_with(start), "{text}");
            }
        }
    }
}
