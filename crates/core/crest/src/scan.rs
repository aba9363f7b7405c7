//! Queries over stored documents, without copying them. Filters by id use a lookup, filters by the beginning of an id
//! use a range, and `eq` on an indexed attribute of users uses the index.
//! Other filters read the stored [`Members`](quorate_app::state::views::Members). Sorting keeps only the results
//! up to the end of the page, and only the results on the page become an [`Item`].
//!
//! | rule                                                                     | implemented in           |
//! |--------------------------------------------------------------------------|--------------------------|
//! | strings are case-insensitive, including ids; rows are sorted accordingly | `Span`                   |
//! | evaluation of filters                                                    | `Test`                   |
//! | `_queryId` of identities is a pattern for ids                            | [`Rows::takes_patterns`] |
//! | sort, then skip, then take; missing values come first                    | [`Query::scan`], `Least` |
//!
//! A resource implements [`Rows`] to map stored documents to its representation. It calls [`Query::search`] with
//! [`AppState::rows`](quorate_app::app::AppState::rows). Searches of many rows run on a separate thread.

mod compiled;
mod least;
mod source;

pub use source::Source;

use crate::{
    cookie::{Key, Position},
    error::Error,
    filter::{Assertion, Filter, Operator},
    item::Item,
    items::Items,
    pointer::{Names, Pointer},
    query::{Listing, Query, Select, Totals, wildcard},
};
use compiled::{ComparedValue, StoredMember, Test, place};
use least::Least;
use quorate_app::state::views::{Row, Scalar, StoredRows, Values, offload, offload_administrative};
use serde_json::Value;
use source::Found;
use std::{borrow::Cow, cmp::Ordering, iter, ops::ControlFlow, sync::Arc};
use tokio::sync::Semaphore;

/// Largest number of rows to search on the thread of an HTTP worker; this takes a few hundred microseconds.
const FEW: usize = 2_000;

/// Limits concurrent long searches; others wait.
static LONG_SEARCHES: Semaphore = Semaphore::const_new(2);

/// Runs slow work on a separate thread, so that it does not block other requests.
///
/// # Errors
/// 500 if `work` panics.
pub async fn aside<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> Result<T, Error> {
    let turn = LONG_SEARCHES.acquire().await;
    let done = tokio::task::spawn_blocking(move || {
        let _turn = turn; // until the work is done, even if nobody waits for it any more
        work()
    });
    done.await.map_err(|_| Error::plain(500))
}

/// Returns at most `most` rows whose stored member `name` is `text`, or has it among its values. Letter case is ignored.
///
/// # Errors
/// 500 if the search panics.
pub async fn with_text(rows: StoredRows, name: &str, text: &str, most: usize) -> Result<Vec<Row>, Error> {
    let wanted = ComparedValue::Text(&Operator::Equal, text.to_lowercase());
    with_member(rows, name, text, most, move |mut values| wanted.fits(&mut values)).await
}

/// As [`with_text`], for values in which letter case counts.
///
/// # Errors
/// 500 if the search panics.
pub async fn with_exactly(rows: StoredRows, name: &str, text: &str, most: usize) -> Result<Vec<Row>, Error> {
    let wanted = text.as_bytes().to_vec();
    let is_it = move |value: Scalar<'_>| match value {
        Scalar::Ascii(value) | Scalar::Text { whole: value, .. } => value == wanted,
        Scalar::Other | Scalar::Bool(_) | Scalar::Number(_) => false,
    };
    with_member(rows, name, text, most, move |mut values| values.any(&is_it)).await
}

async fn with_member(
    rows: StoredRows,
    name: &str,
    text: &str,
    most: usize,
    fits: impl Fn(Values<'_>) -> bool + Send + 'static,
) -> Result<Vec<Row>, Error> {
    let (name, text, is_indexed) = (name.to_owned(), text.to_owned(), rows.is_indexed(name));
    let search = move || {
        let fits = |row: &Row| row.members().get(&name).is_some_and(&fits);
        if is_indexed {
            return rows.ids_with(&name, &text).filter_map(|id| rows.get(&id)).filter(fits).take(most).collect();
        }
        let folded = text.to_lowercase();
        rows.since("").filter(|row| compiled::may_contain(row, &folded) && fits(row)).take(most).collect()
    };
    if is_indexed { Ok(offload(search).await) } else { aside(search).await }
}

/// Location of a member, which is the same for all rows. It is determined once per query.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FieldLocation<'m> {
    /// In the document under this name, ignoring case; shown as it is stored.
    Stored(&'m str),
    /// As [`Stored`](Self::Stored), under the first of these names that the document has.
    FirstStored(&'m str, &'m str),
    /// Not shown, so callers must not be able to search for it.
    Nowhere,
    /// Computed by [`Rows::member`].
    Made,
}

/// Maps stored documents to the representation that callers see. A clone is kept with the results, and renders them
/// when the response is written.
pub trait Rows: Clone + Send + Sync + 'static {
    /// Whether `member` is another name of the id, ignoring case. `_id` always is one.
    fn is_id(&self, member: &str) -> bool;

    /// Whether `_queryId` is a pattern for ids.
    fn takes_patterns(&self) -> bool {
        false
    }

    /// Returns the name of a row in lower case, for patterns.
    fn name<'r>(&self, row: &'r Row) -> Cow<'r, str> {
        Cow::Borrowed(&row.folded)
    }

    /// Returns the ids of the rows whose name may begin with `start` although their id does not; `None` if any row may.
    fn renamed(&self, _: &StoredRows, _start: &str) -> Option<Vec<Arc<str>>> {
        Some(Vec::new())
    }

    /// Returns the ids of the rows that may have this name although it is not their id; `None` if any row may.
    fn holders(&self, rows: &StoredRows, name: &str) -> Option<Vec<Arc<str>>> {
        let successors = format!("{}~~", name.to_lowercase());
        let successors = rows.since(&successors).map(|row| row.id).take_while(|id| id.starts_with(&successors));

        Some(successors.chain(self.renamed(rows, name)?).collect())
    }

    /// Whether a row belongs to this resource.
    fn has(&self, _: &Row) -> bool {
        true
    }

    /// Whether all rows belong to this resource, so that they can be counted without reading them.
    fn has_all(&self) -> bool {
        false
    }

    /// Returns the location of `member`. For any location except [`FieldLocation::Made`], rows are compared without calling
    /// [`member`](Self::member), which must give the same result.
    fn place<'m>(&self, _: &'m str) -> FieldLocation<'m> {
        FieldLocation::Made
    }

    /// Returns the value that [`item`](Self::item) would show as `member`, borrowed if it is stored in that form.
    /// Returns `None` for members that are not shown: callers must not be able to search for them.
    fn member<'r>(&self, row: &'r Row, member: &str) -> Option<Cow<'r, Value>>;

    /// Whether the stored row with this id needs a [turn](crate::turns) to become an [`item`](Self::item).
    fn is_large(&self, _id: &str) -> bool {
        false
    }

    /// Returns the representation of a row.
    fn item(&self, row: &Row) -> Item;
}

/// Range of lower-case ids, from `from` (inclusive) to `to` (exclusive).
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Span {
    from: String,
    /// `None` for a range without end.
    to: Option<String>,
}

impl Span {
    fn all() -> Self {
        Self { from: String::new(), to: None }
    }

    fn one(id: &str) -> Self {
        let from = id.to_lowercase();
        Self { to: Some(format!("{from}\0")), from }
    }

    fn beginning(head: &str) -> Self {
        let from = head.to_lowercase();
        // Greater than all ids with this prefix, because no character is greater than the last.
        Self { to: (!from.is_empty()).then(|| format!("{from}{}", char::MAX)), from }
    }

    fn is_one(&self) -> bool {
        self.to.as_deref().and_then(|to| to.strip_suffix('\0')) == Some(&self.from)
    }

    /// Returns the rows in this range. On disk, a lookup reads one block, and a range one of every sorted run.
    fn rows<'r, S: Source>(&self, rows: &'r S) -> impl Iterator<Item = Cow<'r, Row>> {
        let (one, range) = match rows.stored().filter(|_| self.is_one()) {
            Some(stored) => (stored.get(&self.from).map(Cow::Owned), None),
            None => (None, Some(rows.since(&self.from))),
        };
        let is_inside = |row: &Cow<'r, Row>| self.to.as_deref().is_none_or(|to| *row.folded < *to);
        one.into_iter().chain(range.into_iter().flatten().take_while(is_inside))
    }
}

/// Returns the ranges of rows that `filter` can select, in order and without overlaps.
fn spans(filter: &Filter, of: &impl Rows, index: Option<&StoredRows>) -> Vec<Span> {
    merged(bounds(filter, of, index))
}

/// Returns ranges in order and without overlaps. `None` stands for all rows.
fn merged(spans: Option<Vec<Span>>) -> Vec<Span> {
    let mut spans = spans.unwrap_or_else(|| vec![Span::all()]);
    spans.sort_unstable();
    let mut apart: Vec<Span> = Vec::with_capacity(spans.len());
    for span in spans {
        match apart.last_mut() {
            Some(last) if last.to.as_ref().is_none_or(|to| span.from < *to) => {
                last.to = match (last.to.take(), span.to) {
                    (Some(a), Some(b)) => Some(a.max(b)),
                    _ => None,
                };
            }
            _ => apart.push(span),
        }
    }
    apart
}

/// Returns ranges that contain all rows with this name; `None` if any row may have it.
fn named(name: &str, of: &impl Rows, stored: Option<&StoredRows>) -> Option<Vec<Span>> {
    let others = stored.map_or(Some(Vec::new()), |rows| of.holders(rows, name))?;
    Some(others.iter().map(|id| Span::one(id)).chain([Span::one(name)]).collect())
}

/// Like [`named`], for the names that begin with `start`.
fn named_beginning(start: &str, of: &impl Rows, stored: Option<&StoredRows>) -> Option<Vec<Span>> {
    let others = stored.map_or(Some(Vec::new()), |rows| of.renamed(rows, start))?;
    Some(others.iter().map(|id| Span::one(id)).chain([Span::beginning(start)]).collect())
}

/// Returns ranges that contain all rows for `filter`; `None` if any row may match.
fn bounds(filter: &Filter, of: &impl Rows, index: Option<&StoredRows>) -> Option<Vec<Span>> {
    match filter {
        Filter::Literal(false) => Some(Vec::new()),
        Filter::Compare(pointer, operator, Assertion::Text(text)) => {
            let [member] = pointer.elements() else {
                return None;
            };
            let id = member == "_id" || of.is_id(member);
            match operator {
                Operator::Equal if id => named(text, of, index),
                Operator::StartsWith if id && !text.is_empty() => named_beginning(text, of, index),
                Operator::Equal => {
                    let index = index
                        .filter(|rows| rows.is_indexed(member) && of.place(member) == FieldLocation::Stored(member))?;
                    let spans: Vec<Span> =
                        index.ids_with(member, text).take(FEW + 1).map(|id| Span::one(&id)).collect();
                    (spans.len() <= FEW).then_some(spans)
                }
                _ => None,
            }
        }
        // One part that limits the range is enough. Takes the best one: exact ids before prefixes.
        Filter::And(parts) => parts
            .iter()
            .filter_map(|part| bounds(part, of, index))
            .min_by_key(|spans| spans.iter().map(|span| if span.is_one() { 1 } else { 1000 }).sum::<usize>()),
        Filter::Or(parts) => parts
            .iter()
            .map(|part| bounds(part, of, index))
            .collect::<Option<Vec<_>>>()
            .map(|spans| spans.into_iter().flatten().collect()),
        Filter::Literal(true) | Filter::Compare(..) | Filter::Present(_) | Filter::Not(_) => None,
    }
}

/// Returns the value at `pointer` in a row.
fn find<'r>(row: &'r Row, pointer: &Pointer, of: &impl Rows) -> Option<Cow<'r, Value>> {
    let (member, rest) = pointer.elements().split_first()?;
    let value = of.member(row, member)?;
    if rest.is_empty() {
        return Some(value);
    }
    let rest = Pointer::of(rest.iter().cloned());
    match value {
        Cow::Borrowed(value) => rest.resolve(value, Names::AnyCase).map(Cow::Borrowed),
        Cow::Owned(value) => rest.resolve(&value, Names::AnyCase).cloned().map(Cow::Owned),
    }
}

/// Sort key of a row.
type RowKey<'r> = Key<Cow<'r, [u8]>>;

/// Matching row with its sort keys. Most queries have one sort key, which then needs no allocation.
struct Keyed<'r> {
    first: RowKey<'r>,
    others: Vec<RowKey<'r>>,
    row: Found<'r>,
}

impl<'r> Keyed<'r> {
    fn keys(&self) -> impl Iterator<Item = &RowKey<'r>> {
        iter::once(&self.first).chain(&self.others)
    }
}

/// Sort key, prepared for many rows.
enum PreparedSortKey<'q> {
    Stored(StoredMember<'q>),
    Nowhere,
    Made(&'q Pointer),
}

impl<'q> PreparedSortKey<'q> {
    fn of(pointer: &'q Pointer, of: &impl Rows) -> Self {
        match place(pointer, of) {
            Some(FieldLocation::Stored(name)) => Self::Stored(StoredMember(name, None)),
            Some(FieldLocation::FirstStored(name, other)) => Self::Stored(StoredMember(name, Some(other))),
            Some(FieldLocation::Made) => Self::Made(pointer),
            // The whole document cannot be used for sorting.
            Some(FieldLocation::Nowhere) | None => Self::Nowhere,
        }
    }

    /// Returns the key of a row, shortened if a cookie will contain it.
    fn key<'r>(&self, row: &'r Row, of: &impl Rows, bounded: bool) -> RowKey<'r> {
        match self {
            Self::Nowhere => Key::Missing,
            Self::Stored(name) => {
                let key: fn(_) -> RowKey<'r> = if bounded { Key::short_of_values } else { Key::of_values };
                key(name.of(row))
            }
            Self::Made(pointer) => {
                let key: fn(_) -> Key = if bounded { Key::short } else { Key::of };
                key(find(row, pointer, of).as_deref()).into()
            }
        }
    }
}

impl Query {
    /// Runs the query on `rows`, which `of` maps to resources, without blocking other requests.
    ///
    /// # Errors
    /// 501 if the resource does not support the query.
    pub async fn search(&self, rows: impl Source, of: impl Rows, totals: Totals) -> Result<Listing, Error> {
        let is_stored = rows.stored().is_some();
        let query = self.clone();
        // Most searches are short, and must not wait for long ones.
        let attempt = move || match query.scan_if_short(&rows, &of, totals) {
            Some(listing) => ControlFlow::Break(listing),
            None => ControlFlow::Continue(move || query.scan(&rows, &of, totals)),
        };
        match if is_stored { offload_administrative(attempt).await } else { attempt() } {
            ControlFlow::Break(listing) => listing,
            ControlFlow::Continue(long_search) => aside(long_search).await?,
        }
    }

    /// Runs the query, unless it has to read more than [`FEW`] rows.
    fn scan_if_short(&self, rows: &impl Source, of: &impl Rows, totals: Totals) -> Option<Result<Listing, Error>> {
        let mut touched = 0;
        let listing = self.scan_counting(rows, of, totals, FEW + 1, &mut touched);
        (touched <= FEW).then_some(listing)
    }

    /// Runs the query on the current thread; see [`search`](Self::search).
    ///
    /// # Errors
    /// 501 if the resource does not support the query.
    pub fn scan(&self, rows: &impl Source, of: &impl Rows, totals: Totals) -> Result<Listing, Error> {
        self.scan_counting(rows, of, totals, usize::MAX, &mut 0)
    }

    /// As [`scan`](Self::scan), but stops after `limit` rows. Adds the number of rows that it read to `touched`.
    fn scan_counting(
        &self,
        rows: &impl Source,
        of: &impl Rows,
        totals: Totals,
        limit: usize,
        touched: &mut usize,
    ) -> Result<Listing, Error> {
        self.check_paging(totals)?;
        let everything = Filter::Literal(true);
        let (filter, pattern) = match &self.select {
            Select::Filter(filter) => (filter, None),
            Select::Id(pattern) if of.takes_patterns() => (&everything, Some(pattern.to_lowercase())),
            Select::Id(_) | Select::Expression(_) => return Err(Error::no_query("null")),
        };
        let spans = match pattern.as_deref() {
            None => spans(filter, of, rows.stored()),
            Some(pattern) => merged(match pattern.split_once('*') {
                Some(("", _)) => None,
                Some((head, _)) => named_beginning(head, of, rows.stored()),
                None if pattern.is_empty() => None,
                None => named(pattern, of, rows.stored()),
            }),
        };
        let test = Test::of(filter, of);
        let selected = |row: &Cow<'_, Row>| {
            let fits = match pattern.as_deref() {
                Some(pattern) => pattern.is_empty() || wildcard(pattern, &of.name(row)),
                None => test.passes(row, of),
            };
            fits && of.has(row)
        };

        let (from, most) = match self.page_size {
            0 => (0, usize::MAX),
            size => (self.offset, size),
        };
        let has_cookies = self.has_cookies(totals);
        let is_unfiltered = matches!(test, Test::Always(true)) && matches!(pattern.as_deref(), None | Some("" | "*"));
        if let Some(all) =
            rows.stored().filter(|_| is_unfiltered && of.has_all() && self.sort.is_empty() && !has_cookies)
        {
            return Ok(self.listing(
                shown(
                    rows,
                    all.ids().take(limit).inspect(|_| *touched += 1).skip(from).take(most).map(Found::Stored),
                    of,
                ),
                None,
                all.count(),
                totals,
            ));
        }
        let visited = spans.iter().flat_map(|span| span.rows(rows)).take(limit);
        let matches = visited.inspect(|_| *touched += 1).filter(selected);
        if self.sort.is_empty() {
            // Rows are ordered by id, so the id is the position.
            let after = if has_cookies { self.after()?.map(|position| place_of(&position.id)) } else { None };
            let (mut count, mut following) = (0, 0);
            let mut page: Vec<Found<'_>> = Vec::new();
            for row in matches {
                count += 1;
                if after.as_ref().is_some_and(|after| (&*row.folded, &*row.id) <= (after.0.as_str(), after.1)) {
                    continue;
                }
                if following >= from && page.len() < most {
                    page.push(Found::of(row));
                }
                following += 1;
            }
            let more = has_cookies && following.saturating_sub(from) > page.len();
            let next = page.last().filter(|_| more).map(|row| Position { keys: Vec::new(), id: row.id().to_string() });
            return Ok(self.listing(shown(rows, page, of), next, count, totals));
        }
        let mut by = self.sort.iter().map(|key| PreparedSortKey::of(&key.pointer, of));
        let (lead, others) = (by.next().unwrap_or(PreparedSortKey::Nowhere), by.collect::<Vec<_>>());
        let after = if has_cookies { self.after()? } else { None };
        let after = after.map(|position| {
            let keys: Vec<RowKey<'_>> = position.keys.iter().cloned().map(Key::into).collect();
            (keys, place_of(&position.id))
        });
        // Each row has a unique id. With the id as last criterion the order is total, so the sort need not be stable.
        let order = |a: &Keyed<'_>, b: &Keyed<'_>| {
            self.order(a.keys(), b.keys()).then_with(|| a.row.place().cmp(&b.row.place()))
        };
        let end = from.saturating_add(most);
        let (mut count, mut following) = (0, 0_usize);
        let mut least = Least::new(end, order);
        for row in matches {
            count += 1;
            let key = |by: &PreparedSortKey<'_>| match &row {
                Cow::Borrowed(row) => by.key(row, of, has_cookies),
                Cow::Owned(row) => Key::to_owned(&by.key(row, of, has_cookies)).into(),
            };
            let keyed = Keyed { first: key(&lead), others: others.iter().map(key).collect(), row: Found::of(row) };
            if let Some((keys, (folded, id))) = &after {
                let order = self.order(keyed.keys(), keys);
                if order.then_with(|| keyed.row.place().cmp(&(folded.as_str(), id))) != Ordering::Greater {
                    continue;
                }
            }
            following += 1;
            least.offer(keyed);
        }
        let page = least.into_sorted(from);
        let last = page.last().filter(|_| has_cookies && end < following);
        let next =
            last.map(|last| Position { keys: last.keys().map(Key::to_owned).collect(), id: last.row.id().to_string() });
        Ok(self.listing(shown(rows, page.into_iter().map(|keyed| keyed.row), of), next, count, totals))
    }
}

/// Returns rows that become resources when the response is written.
fn shown<'r>(rows: &impl Source, found: impl IntoIterator<Item = Found<'r>>, of: &impl Rows) -> Items {
    let (of, found) = (of.clone(), found.into_iter());
    match rows.stored().cloned() {
        None => Items::stored(found.filter_map(Found::resident).cloned().collect(), move |row| of.item(row)),
        Some(rows) => {
            let ids: Vec<Arc<str>> = found.map(|row| row.id().clone()).collect();
            let large =
                ids.iter().enumerate().filter(|(_, id)| of.is_large(id)).map(|(position, _)| position).collect();

            Items::on_disk(rows, ids, large, move |row| of.item(row))
        }
    }
}

/// Returns the sort position of a row with this id.
fn place_of(id: &str) -> (String, &str) {
    (id.to_lowercase(), id)
}

#[cfg(test)]
mod tests;
