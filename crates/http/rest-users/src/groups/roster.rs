//! Distribution of a group's members over its documents, and of their changes over log entries.
//!
//! Every entry that changes a segment also writes the group's own document, under the condition of its revision. So
//! that revision stands for the whole group, and of two concurrent changes only one succeeds.

use quorate_app::{
    app::{AppState, WriteError, delete, pace},
    identity::names::group_tombstone,
    state::{
        groups::{
            DOCUMENT_BYTES, documents, member_bytes, segment_id,
            sources::{self, MemberSources, Members},
            write,
        },
        views::StoredRows,
    },
};
use quorate_crest::{Call, Object};
use quorate_raft::{DocumentKey, FormatLevel, LogPosition, Precondition, Write};
use std::{collections::BTreeMap, sync::Arc};
use tokio::time::Instant;

/// Number of segments that one log entry writes or deletes. Each has about a thousand members to check and to index.
const SEGMENTS_AT_ONCE: usize = 2;

/// Returns the size to which a document is filled now. Older releases would overlook the members of segments.
pub fn capacity(app: &AppState) -> usize {
    if app.format_level() < FormatLevel::L2 { usize::MAX } else { DOCUMENT_BYTES }
}

/// Members of a group by the id of their document.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct Roster(BTreeMap<Arc<str>, Members>);

impl Roster {
    /// Reads the members of a group. `rows` are the realm's groups.
    pub fn of(rows: &StoredRows, group: &str) -> Self {
        Self(documents(rows, group).map(|row| (row.id.clone(), sources::of_document(&row.entry.document))).collect())
    }

    /// Returns all members, sorted.
    pub fn members(&self) -> Vec<Arc<str>> {
        let mut all: Vec<Arc<str>> = self.0.values().flat_map(Members::keys).cloned().collect();
        all.sort();
        all
    }

    /// Returns all members with their sources.
    pub fn with_sources(&self) -> Members {
        self.0.values().flatten().map(|(user, sources)| (user.clone(), *sources)).collect()
    }

    /// Returns the number of members.
    pub fn count(&self) -> usize {
        self.0.values().map(Members::len).sum()
    }

    /// Returns the number of documents.
    pub fn document_count(&self) -> usize {
        self.0.len()
    }

    /// Whether the user is a member.
    pub fn has(&self, user: &Arc<str>) -> bool {
        self.0.values().any(|members| members.contains_key(user))
    }

    /// Returns the roster with the members that stay.
    #[must_use]
    pub fn keeping(&self, stays: impl Fn(&Arc<str>) -> bool) -> Self {
        self.changing(|user, sources| stays(user).then_some(sources))
    }

    /// Returns the roster in which each member has the sources that `change` returns, or has left.
    #[must_use]
    pub fn changing(&self, change: impl Fn(&Arc<str>, MemberSources) -> Option<MemberSources>) -> Self {
        self.changing_with(&change)
    }

    /// Not generic, so that the code that builds the maps is compiled once.
    fn changing_with(&self, change: &dyn Fn(&Arc<str>, MemberSources) -> Option<MemberSources>) -> Self {
        let changed = |members: &Members| -> Members {
            members.iter().filter_map(|(user, sources)| Some((user.clone(), change(user, *sources)?))).collect()
        };

        Self(self.0.iter().map(|(id, members)| (id.clone(), changed(members))).collect())
    }

    /// Returns the roster with further members, in the first documents that have room.
    #[must_use]
    pub fn adding(&self, group: &DocumentKey, users: &[Arc<str>], given_by: MemberSources, capacity: usize) -> Self {
        let size = |user: &Arc<str>| member_bytes(&group.realm, user);
        let (mut next, mut users) = (self.clone(), users.iter().peekable());
        let mut ids = std::iter::once(group.id.clone()).chain((1..).map(|number| segment_id(&group.id, number)));
        while users.peek().is_some()
            && let Some(id) = ids.next()
        {
            let members = next.0.entry(id).or_default();
            let mut used: usize = members.keys().map(size).sum();
            while let Some(user) = users.next_if(|_| used < capacity) {
                used += size(user);
                members.insert(user.clone(), given_by);
            }
        }
        next
    }

    /// Returns the writes that turn this roster into `next`, and store `body` in the group's own document.
    pub fn change(&self, next: &Self, group: &DocumentKey, when: Precondition, body: &Object) -> GroupChange {
        let own = write(group, when, body.clone(), next.members_in(&group.id));
        let changed = next.0.iter().filter(|(id, members)| **id != group.id && self.members_in(id) != *members);
        let segments = changed.map(|(id, members)| {
            let key = DocumentKey { id: id.clone(), ..group.clone() };
            match members.is_empty() {
                true => delete(key, Precondition::Any),
                false => write(&key, Precondition::Any, Object::new(), members),
            }
        });
        GroupChange { own, segments: segments.collect(), guards: Vec::new() }
    }

    /// Deletes the group, and records that its id was used. A large one loses its members first, in several log entries.
    ///
    /// # Errors
    /// The first refusal. Earlier entries stay in effect.
    pub async fn delete(
        &self,
        call: &Call<'_>,
        group: &DocumentKey,
        when: Precondition,
        body: &Object,
    ) -> Result<(), WriteError> {
        let emptied = self.change(&self.keeping(|_| false), group, when, body);
        let mut writes = match emptied.is_atomic() {
            true => GroupChange { own: delete(group.clone(), when), ..emptied }.writes(),
            false => vec![delete(group.clone(), Precondition::Revision(emptied.store(call).await?))],
        };

        writes.push(group_tombstone(group));
        call.write_all(writes).await.map(drop)
    }

    fn members_in(&self, document: &str) -> &Members {
        static NONE: Members = Members::new();
        self.0.get(document).unwrap_or(&NONE)
    }
}

/// Writes of one group.
pub struct GroupChange {
    own: Write,
    segments: Vec<Write>,
    /// Writes and conditions that a new group or new subgroups need in the first log entry.
    pub guards: Vec<Write>,
}

impl GroupChange {
    /// Returns the writes for one log entry.
    pub fn writes(self) -> Vec<Write> {
        std::iter::once(self.own).chain(self.segments).chain(self.guards).collect()
    }

    /// Whether [`store`](Self::store) takes one log entry.
    pub fn is_atomic(&self) -> bool {
        self.segments.len() <= SEGMENTS_AT_ONCE
    }

    /// Stores the change in as many log entries as it needs; returns the group's new revision.
    ///
    /// # Errors
    /// The first refusal. Earlier entries stay in effect.
    pub async fn store(self, call: &Call<'_>) -> Result<LogPosition, WriteError> {
        let at_once = if self.is_atomic() { SEGMENTS_AT_ONCE } else { 1 };
        let Self { mut own, segments, mut guards } = self;
        let mut entries = segments.chunks(at_once).map(<[Write]>::to_vec).peekable();
        loop {
            let started = Instant::now();
            let entry = Self {
                own: own.clone(),
                segments: entries.next().unwrap_or_default(),
                guards: std::mem::take(&mut guards),
            };
            let revision = call.write_all(entry.writes()).await?;
            if entries.peek().is_none() {
                return Ok(revision);
            }
            own.when = Precondition::Revision(revision);
            pace::after_step(started).await;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::groups::key;
    use quorate_app::testing;
    use quorate_raft::{RealmPath, Rejection};

    /// The log decides: a user who is being deleted cannot join a group.
    #[actix_web::test]
    async fn a_member_must_exist() {
        let ((app, _), root) = (testing::app().await, RealmPath::root());
        let members = Members::from([("nobody".into(), MemberSources::ADMINISTRATOR)]);
        let dangling = write(&key(&root, "b"), Precondition::Absent, Object::new(), &members);
        assert!(matches!(
            testing::write(&app, vec![dangling]).await,
            Err(WriteError::Rejected(Rejection::Dangling(_)))
        ));
        assert_eq!(app.views().groups_of(&root, "nobody").join(" "), "", "a rejected write leaves no trace");
    }
}
