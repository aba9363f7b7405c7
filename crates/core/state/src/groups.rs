//! Groups of users: members and privileges.
//!
//! The id of a group's document is its identity, which is formed from its first [name](naming). The document contains
//! that name as `username`, attributes, `uniqueMember` with the ids of users of the same realm, their [sources], and
//! `privileges` with the names of its privileges. It references the documents of its members, so the log ensures that
//! members exist. Deleting a user also removes it from its groups, in the same log entry.
//!
//! A large group does not fit into one log entry. Its further members are in *segments*: documents of the same kind
//! with `uniqueMember` only. A member is in exactly one document of its group.
//!
//! A group's own document also references its [subgroups](nesting).

pub mod declared;
pub mod edit;
pub mod exported;
pub(super) mod ids;
pub mod import_record;
pub mod naming;
pub mod nesting;
pub mod protection;
pub mod reused_names;
pub mod sources;
pub(super) mod summary;
pub mod unknown;
pub mod withdrawal;

pub use ids::{EVERYBODY, group_id, segment_id};
pub use summary::{GroupSummary, name_for};

use crate::views::{Object, Row, StoredRows};
use ids::referenced;
use quorate_raft::{Document, DocumentKey, Kind, Precondition, RealmPath, Write, documents::Change};
use serde_json::Value;
use sources::{MemberSources, Members};
use std::sync::Arc;

/// Member of a stored group that lists its members.
pub const MEMBERS: &str = "uniqueMember";

/// Member of a stored group that lists its privileges.
pub const PRIVILEGES: &str = "privileges";

/// Member of a stored group that lists its subgroups. Its references decide: see [`body`].
pub const SUBGROUPS: &str = "subgroups";

/// Member of a stored user with the ids of the groups that each identity provider or directory has put it into.
pub const UPSTREAM: &str = crate::members::UPSTREAM_GROUPS.name;

/// Member of a stored user or group with the attributes that a SCIM client has sent.
pub const SCIM: &str = crate::members::SCIM.name;

/// Member of a stored group with the time of its creation (RFC 3339). Releases before 0.5 did not record it.
pub const CREATED: &str = "_created";

/// Member of a stored group with the time of its last write (RFC 3339).
pub const MODIFIED: &str = "_modified";

/// Members of a stored group that say when and by whom it was written, and are no difference between two versions.
pub const BOOKKEEPING: [&str; 4] = [CREATED, MODIFIED, sources::MEMBER_SOURCES, sources::SUBGROUP_SOURCES];

/// Maximum number of members of a group: about as many values as one request can have.
pub const MAX_MEMBERS: usize = 250_000;

/// Size to which a document is filled with members, in bytes. That is about a thousand, and all nodes read each new one
/// from disk while they apply the entry. Release 0.3 filled documents to 128 KiB.
pub const DOCUMENT_BYTES: usize = 32 << 10;

/// Returns a group's own document, then its segments. `rows` are the realm's groups.
pub fn documents(rows: &StoredRows, group: &str) -> impl Iterator<Item = Row> {
    rows.since(group).take_while(move |row| group_id(&row.id) == group)
}

/// Returns the ids of the users in one document of a group, sorted.
pub fn members(document: &Document) -> Vec<Arc<str>> {
    referenced(document, Kind::User)
}

/// Returns the body of a group's own document, without the subgroups that were deleted since it was written.
pub fn body(document: &Document) -> Object {
    let mut body = serde_json::from_slice(&document.body).unwrap_or_default();
    set_subgroups(&mut body, &referenced(document, Kind::Group), MemberSources::UNKNOWN);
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

/// Returns the subgroups in a [`body`], each with its sources.
pub fn subgroups_with_sources(body: &Object) -> Members {
    subgroups(body).into_iter().map(|id| (id.clone(), sources::of_subgroup(body, &id))).collect()
}

/// Replaces the subgroups in a body. Those that stay keep their sources. New ones get `given_by`, and need
/// [`nesting::check`].
pub fn set_subgroups(body: &mut Object, ids: &[Arc<str>], given_by: MemberSources) {
    let former = subgroups_with_sources(body);
    let next = ids.iter().map(|id| (id.clone(), former.get(id).copied().unwrap_or(given_by))).collect();

    set_subgroups_with_sources(body, &next);
}

/// Replaces the subgroups in a body, and their sources.
pub fn set_subgroups_with_sources(body: &mut Object, subgroups: &Members) {
    sources::record_subgroups(body, subgroups);
    match subgroups.is_empty() {
        true => drop(body.remove(SUBGROUPS)),
        false => drop(body.insert(SUBGROUPS.into(), subgroups.keys().map(|id| &**id).collect())),
    }
}

/// Returns the size that a member adds to a document, in bytes.
pub fn member_bytes(realm: &RealmPath, user: &str) -> usize {
    realm.as_str().len() + 2 * user.len() + 19
}

/// Returns the write that stores a document with these members. It references them and the subgroups, so they must exist.
pub fn write(key: &DocumentKey, when: Precondition, mut body: Object, members: &Members) -> Write {
    body.insert(MEMBERS.into(), members.keys().map(|id| Value::from(&**id)).collect());
    sources::record_members(&mut body, members);
    if *group_id(&key.id) == *key.id {
        body.insert(MODIFIED.into(), timestamp().into());
    }

    let users = members.keys().map(|id| (Kind::User, id.clone()));
    let all = users.chain(subgroups(&body).into_iter().map(|id| (Kind::Group, id)));
    let references = all.map(|(kind, id)| DocumentKey { realm: key.realm.clone(), kind, id }).collect();
    let body = Value::Object(body).to_string().into_bytes().into();
    Write { key: key.clone(), when, change: Change::Put { body, references, new_generation: false } }
}

/// Returns the current time in the form `2024-01-08T23:27:23Z`.
fn timestamp() -> String {
    let seconds = i64::try_from(crate::clock::now().0 / 1000).unwrap_or(i64::MAX);
    jiff::Timestamp::from_second(seconds).unwrap_or_default().to_string()
}
