//! Groups of users: members and privileges.
//!
//! The id of a group's document is the group's name in lower case. The document contains `username`, attributes,
//! `uniqueMember` with the ids of users of the same realm, and `privileges` with the names of its privileges. It
//! references the documents of its members, so the log ensures that members exist. Deleting a user also removes it from
//! its groups, in the same log entry.
//!
//! A large group does not fit into one log entry. Its further members are in *segments*: documents of the same kind
//! with `uniqueMember` only. A member is in exactly one document of its group.

use crate::state::{
    privileges::{Privilege, Privileges},
    views::{Row, StoredRows},
};
use quorate_raft::{Document, LogPosition};
use serde::Deserialize;
use serde_json::Value;
use std::sync::Arc;

/// Member of a stored group that lists its members.
pub const MEMBERS: &str = "uniqueMember";

/// Member of a stored group that lists its privileges.
pub const PRIVILEGES: &str = "privileges";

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

/// Returns a group's own document, then its segments. `rows` are the realm's groups.
pub fn documents(rows: &StoredRows, group: &str) -> impl Iterator<Item = Row> {
    rows.since(group).take_while(move |row| group_id(&row.id) == group)
}

/// Returns the ids of the members in one document of a group, sorted.
pub fn members(document: &Document) -> Vec<Arc<str>> {
    let mut members: Vec<Arc<str>> = document.references.iter().map(|user| user.id.clone()).collect();
    members.sort_unstable();
    members.dedup();
    members
}

/// What stays in memory of a group: all that a login or a token needs.
#[derive(Clone, Debug)]
pub struct GroupSummary {
    /// Name as it is spelled.
    pub name: Arc<str>,
    /// Privileges of the members.
    pub privileges: Privileges,
    /// Revision of the group.
    pub revision: LogPosition,
}

impl GroupSummary {
    /// Reads the own document of the group `id`.
    pub fn of(id: &str, document: &Document) -> Self {
        Self::of_body(id, &document.body, document.revision)
    }

    pub(super) fn of_body(id: &str, body: &[u8], revision: LogPosition) -> Self {
        #[derive(Default, Deserialize)]
        #[serde(default)]
        struct Fields {
            username: Value,
            privileges: Vec<Value>,
        }
        let Fields { username, privileges } = serde_json::from_slice(body).unwrap_or_default();
        let privileges = privileges.iter().filter_map(Value::as_str).filter_map(Privilege::parse).collect();
        Self { name: username.as_str().unwrap_or(id).into(), privileges, revision }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unknown_privileges_are_ignored() {
        let body = Arc::from(&br#"{"privileges": ["PolicyAdmin", "Unknown", 7]}"#[..]);
        let document = Document { body, revision: LogPosition(1), generation: LogPosition(1), references: vec![] };
        assert_eq!(GroupSummary::of("ops", &document).privileges, Privileges::from_iter([Privilege::PolicyAdmin]));
    }
}
