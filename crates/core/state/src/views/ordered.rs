//! Documents of one kind in one realm, sorted by id; used by listings. A reader keeps its snapshot as long as it needs
//! without blocking anyone. A change copies a few hundred rows and shares the rest.

use super::{entry::Entry, members::Members};
use std::sync::{Arc, OnceLock};

/// Maximum number of rows in one piece. A change copies one piece and the list of pieces: with 100 000 rows, both have
/// about this size.
const PIECE: usize = 256;

/// One document.
#[derive(Clone, Debug)]
pub struct Row {
    /// Id in lower case, used for sorting. Allows case-insensitive lookups without a scan.
    pub folded: Arc<str>,
    /// Id of the document.
    pub id: Arc<str>,
    /// Document, the same entry as in [`Views::entry`](super::Views::entry).
    pub entry: Arc<Entry>,
    // Stored here instead of in the entry, so that a scan over all rows reads entries only for its results.
    members: OnceLock<Members>,
}

impl Row {
    /// Creates the row of a document.
    pub fn new(id: Arc<str>, entry: Arc<Entry>) -> Self {
        Self { folded: fold(&id), id, entry, members: OnceLock::new() }
    }

    /// Returns the compact members of the document, created on first use. The document's JSON is not cached for this.
    pub fn members(&self) -> &Members {
        self.members.get_or_init(|| Members::parse(&self.entry.document.body))
    }

    /// Whether [`members`](Self::members) returns without parsing.
    pub fn has_members(&self) -> bool {
        self.members.get().is_some()
    }

    fn place(&self) -> (&str, &str) {
        (&self.folded, &self.id)
    }

    /// Returns the row for a single use: the JSON of a document that is not cached yet stays uncached.
    pub fn unread(&self) -> Self {
        Self { entry: self.entry.unread(), ..self.clone() }
    }
}

/// Returns an id in lower case. If it is in lower case already, it is not copied.
fn fold(id: &Arc<str>) -> Arc<str> {
    if id.bytes().all(|byte| byte.is_ascii() && !byte.is_ascii_uppercase()) {
        return id.clone();
    }
    let folded = id.to_lowercase();
    if *folded == **id { id.clone() } else { folded.into() }
}

/// Sorted documents, see the module.
#[derive(Clone, Debug, Default)]
pub struct Ordered {
    // INVARIANT: no piece is empty; rows ascend by (folded, id) within and across pieces.
    pieces: Arc<Vec<Arc<Vec<Row>>>>,
    len: usize,
}

impl Ordered {
    /// Returns the number of rows.
    pub fn len(&self) -> usize {
        self.len
    }

    /// Whether there are no rows.
    pub fn is_empty(&self) -> bool {
        self.len == 0
    }

    /// Whether both are the same snapshot.
    pub fn is_same(&self, other: &Self) -> bool {
        (self.is_empty() && other.is_empty()) || Arc::ptr_eq(&self.pieces, &other.pieces)
    }

    /// Returns all rows in order.
    pub fn iter(&self) -> impl Iterator<Item = &Row> {
        self.pieces.iter().flat_map(|piece| piece.iter())
    }

    /// Returns the rows whose lower-case id is at least `folded`, found by binary search.
    pub fn since<'o>(&'o self, folded: &str) -> impl Iterator<Item = &'o Row> + use<'o> {
        let piece = self.pieces.partition_point(|piece| piece.last().is_some_and(|last| *last.folded < *folded));
        let from = self.pieces.get(piece).map_or(0, |piece| piece.partition_point(|row| *row.folded < *folded));
        self.pieces.iter().skip(piece).flat_map(|piece| piece.iter()).skip(from)
    }

    /// Returns the document with exactly this id.
    pub fn get(&self, id: &Arc<str>) -> Option<Arc<Entry>> {
        let folded = fold(id);
        let place = (&*folded, &**id);

        let at = self.pieces.partition_point(|piece| piece.last().is_some_and(|last| last.place() < place));
        let piece = self.pieces.get(at)?;
        let row = piece.binary_search_by(|row| row.place().cmp(&place)).ok()?;
        piece.get(row).map(|row| row.entry.clone())
    }

    /// Stores or removes a document.
    pub fn set(&mut self, id: &Arc<str>, entry: Option<Arc<Entry>>) {
        let row = entry.map(|entry| Row::new(id.clone(), entry));
        let folded = fold(id);
        let place = (&*folded, &**id);
        let at = self.pieces.partition_point(|piece| piece.last().is_some_and(|last| last.place() < place));
        match row {
            Some(row) => self.insert(at, row),
            None => self.remove(at, place),
        }
    }

    fn insert(&mut self, at: usize, row: Row) {
        let pieces = Arc::make_mut(&mut self.pieces);
        // A row after all others goes into the last piece.
        let at = at.min(pieces.len().saturating_sub(1));
        let Some(piece) = pieces.get_mut(at) else {
            pieces.push(Arc::new(vec![row]));
            self.len = 1;
            return;
        };
        let rows = Arc::make_mut(piece);
        match rows.binary_search_by(|known| known.place().cmp(&row.place())) {
            Ok(same) => {
                if let Some(slot) = rows.get_mut(same) {
                    *slot = row;
                }
            }
            Err(between) => {
                rows.insert(between, row);
                self.len += 1;
                if rows.len() > PIECE {
                    let upper = rows.split_off(PIECE / 2);
                    pieces.insert(at + 1, Arc::new(upper));
                }
            }
        }
    }

    fn remove(&mut self, at: usize, place: (&str, &str)) {
        let found = self.pieces.get(at).and_then(|piece| piece.binary_search_by(|row| row.place().cmp(&place)).ok());
        let Some(row) = found else {
            return;
        };
        let pieces = Arc::make_mut(&mut self.pieces);
        if let Some(piece) = pieces.get_mut(at) {
            let rows = Arc::make_mut(piece);
            rows.remove(row);
            self.len -= 1;
            if rows.is_empty() {
                pieces.remove(at);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use quorate_raft::{Document, LogPosition};
    use std::collections::BTreeMap;

    fn entry(revision: u64) -> Arc<Entry> {
        let document = Document {
            body: Arc::from(*b"{}"),
            revision: LogPosition(revision),
            generation: LogPosition(0),
            references: vec![],
        };
        Arc::new(Entry::new(Arc::new(document)))
    }

    fn ids(ordered: &Ordered) -> Vec<String> {
        ordered.iter().map(|row| row.id.to_string()).collect()
    }

    /// Compared with a sorted map over a few thousand writes; snapshots of readers do not change.
    #[test]
    fn it_is_a_sorted_map_that_readers_may_keep() {
        let (mut ordered, mut model) = (Ordered::default(), BTreeMap::new());
        let mut dice: u64 = 1;
        let mut held = Vec::new();
        for step in 0..6000_u64 {
            dice = dice.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
            let id: Arc<str> = format!("{}{}", if dice >> 60 == 0 { "U" } else { "u" }, (dice >> 33) % 1500).into();
            if (dice >> 20).is_multiple_of(3) {
                ordered.set(&id, None);
                model.remove(&(id.to_lowercase(), id.clone()));
            } else {
                ordered.set(&id, Some(entry(step)));
                model.insert((id.to_lowercase(), id.clone()), step);
            }
            if step % 1000 == 0 {
                held.push((ordered.clone(), ids(&ordered)));
            }
        }
        let rows: Vec<((String, Arc<str>), u64)> = ordered
            .iter()
            .map(|row| ((row.folded.to_string(), row.id.clone()), row.entry.document.revision.0))
            .collect();
        assert_eq!(rows, model.clone().into_iter().collect::<Vec<_>>());
        assert_eq!(ordered.len(), model.len());
        assert!(ordered.pieces.len() > 2 && ordered.pieces.iter().all(|piece| !piece.is_empty()));
        for from in ["", "u", "u7", "u700", "u7000", "z"] {
            let found: Vec<String> = ordered.since(from).map(|row| row.id.to_string()).collect();
            let expected: Vec<String> =
                model.keys().filter(|(folded, _)| folded.as_str() >= from).map(|(_, id)| id.to_string()).collect();
            assert_eq!(found, expected, "{from}");
        }
        for (reader, as_it_was) in held {
            assert_eq!(ids(&reader), as_it_was);
        }
    }

    #[test]
    fn nothing_is_left_of_what_was_removed() {
        let mut ordered = Ordered::default();
        let id: Arc<str> = "a".into();
        ordered.set(&id, None);
        assert!(ordered.is_empty() && ordered.is_same(&Ordered::default()));
        ordered.set(&id, Some(entry(1)));
        ordered.set(&"b".into(), None);
        assert_eq!(ordered.len(), 1);
        ordered.set(&id, None);
        assert!(ordered.is_empty() && ordered.pieces.is_empty());
    }
}
