//! Ids of the documents of groups.

use quorate_raft::{Document, Kind};
use std::sync::Arc;

/// Id of the group of all authenticated users of a realm. It has privileges, but no list of members.
pub const EVERYBODY: &str = "allauthenticatedusers";

/// Separator of group and number in the id of a segment. No name contains it, and it sorts before all that names do.
const SEGMENT: char = '\t';

/// Returns the document id of a group's segment.
pub fn segment_id(group: &str, number: usize) -> Arc<str> {
    format!("{group}{SEGMENT}{number}").into()
}

/// Returns the id of the group to which a document belongs.
pub fn group_id(document: &str) -> &str {
    document.split_once(SEGMENT).map_or(document, |(group, _)| group)
}

/// Returns the ids of the users or subgroups in a document, sorted.
pub(super) fn referenced(document: &Document, kind: Kind) -> Vec<Arc<str>> {
    let mut ids: Vec<_> = document.references.iter().filter(|key| key.kind == kind).map(|key| key.id.clone()).collect();
    ids.sort_unstable();
    ids.dedup();
    ids
}
