//! Groups of users: members and privileges.
//!
//! The id of a group's document is the group's name in lower case. The document contains `username`, attributes,
//! `uniqueMember` with the ids of users of the same realm, and `privileges` with the names of its privileges. It
//! references the documents of its members, so the log ensures that members exist. Deleting a user also removes it from
//! its groups, in the same log entry.
//!
//! A large group does not fit into one log entry. Its further members are in *segments*: documents of the same kind
//! with `uniqueMember` only. A member is in exactly one document of its group.
//!
//! A group's own document also references its [subgroups](nesting).

pub mod edit;
pub mod nesting;

use crate::state::{
    privileges::{Privilege, Privileges},
    views::{Object, Row, StoredRows},
};
use quorate_raft::{Document, DocumentKey, Kind, LogPosition, Precondition, RealmPath, Write, documents::Change};
use serde::Deserialize;
use serde_json::Value;
use std::sync::Arc;

/// Member of a stored group that lists its members.
pub const MEMBERS: &str = "uniqueMember";

/// Member of a stored group that lists its privileges.
pub const PRIVILEGES: &str = "privileges";

/// Member of a stored group that lists its subgroups. Its references decide: see [`body`].
pub const SUBGROUPS: &str = "subgroups";

/// Member of a stored user with the ids of the groups that each identity provider or directory has put it into.
pub const UPSTREAM: &str = "_upstreamGroups";

/// Member of a stored user or group with the attributes that a SCIM client has sent.
pub const SCIM: &str = "_scim";

/// Maximum number of members of a group: about as many values as one request can have.
pub const MAX_MEMBERS: usize = 250_000;

/// Size to which a document is filled with members, in bytes. That is about a thousand, and all nodes read each new one
/// from disk while they apply the entry. Release 0.3 filled documents to 128 KiB.
pub const DOCUMENT_BYTES: usize = 32 << 10;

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

fn referenced(document: &Document, kind: Kind) -> Vec<Arc<str>> {
    let mut ids: Vec<_> = document.references.iter().filter(|key| key.kind == kind).map(|key| key.id.clone()).collect();
    ids.sort_unstable();
    ids.dedup();
    ids
}

/// Returns the ids of the users in one document of a group, sorted.
pub fn members(document: &Document) -> Vec<Arc<str>> {
    referenced(document, Kind::User)
}

/// Returns the body of a group's own document, without the subgroups that were deleted since it was written.
pub fn body(document: &Document) -> Object {
    let mut body = serde_json::from_slice(&document.body).unwrap_or_default();
    set_subgroups(&mut body, &referenced(document, Kind::Group));
    body
}

/// Returns the ids of the subgroups in a [`body`].
pub fn subgroups(body: &Object) -> Vec<Arc<str>> {
    body.get(SUBGROUPS)
        .and_then(Value::as_array)
        .into_iter()
        .flatten()
        .filter_map(Value::as_str)
        .map(Arc::from)
        .collect()
}

/// Replaces the subgroups in a body. New ones need [`nesting::check`].
pub fn set_subgroups(body: &mut Object, ids: &[Arc<str>]) {
    let ids: std::collections::BTreeSet<&str> = ids.iter().map(|id| &**id).collect();
    match ids.is_empty() {
        true => drop(body.remove(SUBGROUPS)),
        false => drop(body.insert(SUBGROUPS.into(), ids.into_iter().collect())),
    }
}

/// Returns the size that a member adds to a document, in bytes.
pub fn member_bytes(realm: &RealmPath, user: &str) -> usize {
    realm.as_str().len() + 2 * user.len() + 19
}

/// Returns the write that stores a document with these members. It references them and the subgroups, so they must exist.
pub fn write(key: &DocumentKey, when: Precondition, mut body: Object, members: &[Arc<str>]) -> Write {
    body.insert(MEMBERS.into(), members.iter().map(|id| Value::from(&**id)).collect());
    let users = members.iter().map(|id| (Kind::User, id.clone()));
    let all = users.chain(subgroups(&body).into_iter().map(|id| (Kind::Group, id)));
    let references = all.map(|(kind, id)| DocumentKey { realm: key.realm.clone(), kind, id }).collect();
    let body = Value::Object(body).to_string().into_bytes().into();
    Write { key: key.clone(), when, change: Change::Put { body, references, new_generation: false } }
}

/// Returns the body of a new group.
pub fn new_body(name: &str) -> Object {
    Object::from_iter([("username".to_owned(), name.into()), ("cn".to_owned(), Value::from([name]))])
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
    /// Whether a SCIM client manages it.
    pub is_provisioned: bool,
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
            #[serde(rename = "_scim")]
            scim: Value,
        }
        let Fields { username, privileges, scim } = serde_json::from_slice(body).unwrap_or_default();
        let privileges = privileges.iter().filter_map(Value::as_str).filter_map(Privilege::parse).collect();
        Self { name: username.as_str().unwrap_or(id).into(), privileges, revision, is_provisioned: !scim.is_null() }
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
