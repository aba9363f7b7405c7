//! Adds and removes single members, at a cost that does not depend on the size of the group (ADR 61).
//!
//! The index of references tells which document has a member. New members go into the group's own document, which every
//! change writes anyway. When that has a few hundred, they move to a segment together.

use super::{DOCUMENT_BYTES, MAX_MEMBERS, body, group_id, member_bytes, members, segment_id, write};
use crate::state::views::{Object, Views};
use quorate_raft::{
    DocumentKey, FormatLevel, Kind, LogPosition, Precondition, Write,
    documents::{Change, StoredDocuments},
};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

/// Size of the members in a group's own document from which they move, in bytes.
const OWN_BYTES: usize = 12 << 10;

/// Number of members in the changed documents from which an edit is as large as a log entry should be.
const FULL_MEMBERS: usize = 2500;

/// The group has its maximum number of members.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("A group cannot have more than {MAX_MEMBERS} members")]
pub struct GroupFull;

/// Changes of one group. Its methods block on the disk.
pub struct GroupEdit {
    documents: Arc<StoredDocuments>,
    key: DocumentKey,
    /// Revision of the group; `None` for a new one.
    pub revision: Option<LogPosition>,
    /// Body of its own document.
    pub body: Object,
    /// Members of its own document, and of the segments that have changed.
    changed: BTreeMap<Arc<str>, BTreeSet<Arc<str>>>,
    /// Older releases would overlook the members of segments.
    has_segments: bool,
}

impl GroupEdit {
    /// Starts to change a group; `None` if it does not exist.
    pub fn open(views: &Views, key: &DocumentKey) -> Option<Self> {
        let mut edit = Self::create(views, key, Object::new());
        let own = edit.documents.get(key).filter(|_| *group_id(&key.id) == *key.id)?;
        (edit.revision, edit.body) = (Some(own.revision), body(&own));
        edit.changed.insert(key.id.clone(), members(&own).into_iter().collect());
        Some(edit)
    }

    /// Starts to create a group.
    pub fn create(views: &Views, key: &DocumentKey, body: Object) -> Self {
        let (documents, has_segments) = (views.stored.current(), views.format_level() >= FormatLevel::L2);
        let changed = BTreeMap::from([(key.id.clone(), BTreeSet::new())]);
        Self { documents, key: key.clone(), revision: None, body, changed, has_segments }
    }

    fn document_key(&self, id: &Arc<str>) -> DocumentKey {
        DocumentKey { id: id.clone(), ..self.key.clone() }
    }

    fn members_in(&mut self, id: &Arc<str>) -> &mut BTreeSet<Arc<str>> {
        let (key, documents) = (self.document_key(id), &self.documents);
        self.changed.entry(id.clone()).or_insert_with(|| documents.get(&key).iter().flat_map(members).collect())
    }

    /// Returns the id of the document that has a user.
    fn holder(&self, user: &Arc<str>) -> Option<Arc<str>> {
        let stored = || {
            let referrers = self.documents.referrers(&DocumentKey::new(&self.key.realm, Kind::User, user)).into_iter();
            let mut ids = referrers.filter(|by| by.kind == Kind::Group && by.realm == self.key.realm).map(|by| by.id);
            ids.find(|id| *group_id(id) == *self.key.id && !self.changed.contains_key(id))
        };
        self.changed.iter().find(|(_, members)| members.contains(user)).map(|(id, _)| id.clone()).or_else(stored)
    }

    /// Removes a user. Returns whether it was a member.
    pub fn remove(&mut self, user: &Arc<str>) -> bool {
        self.holder(user).is_some_and(|id| self.members_in(&id).remove(user))
    }

    /// Adds a user. Returns whether it was no member.
    ///
    /// # Errors
    /// See [`GroupFull`].
    pub fn add(&mut self, user: &Arc<str>) -> Result<bool, GroupFull> {
        if self.holder(user).is_some() {
            return Ok(false);
        }
        let own = self.key.id.clone();
        if self.has_segments && self.changed.get(&own).is_some_and(|members| self.bytes(members) >= OWN_BYTES) {
            self.move_to_segment()?;
        }
        Ok(self.members_in(&own).insert(user.clone()))
    }

    fn bytes<'m>(&self, members: impl IntoIterator<Item = &'m Arc<str>>) -> usize {
        members.into_iter().map(|user| member_bytes(&self.key.realm, user)).sum()
    }

    /// Moves the members of the own document to the first segment with room. Only this reads the whole group.
    fn move_to_segment(&mut self) -> Result<(), GroupFull> {
        let own = self.key.id.clone();
        let stored = self.documents.range(&self.key.realm, Kind::Group, &own);
        let size = |(key, document): (DocumentKey, quorate_raft::Document)| {
            (key.id, (document.references.len(), self.bytes(document.references.iter().map(|user| &user.id))))
        };
        let mut sizes: BTreeMap<_, _> = stored.take_while(|(key, _)| *group_id(&key.id) == *own).map(size).collect();
        sizes.extend(self.changed.iter().map(|(id, members)| (id.clone(), (members.len(), self.bytes(members)))));
        if sizes.values().map(|(count, _)| count).sum::<usize>() >= MAX_MEMBERS {
            return Err(GroupFull);
        }
        let moving = sizes.get(&own).map_or(0, |(_, bytes)| *bytes);
        let has_room = |id: &Arc<str>| sizes.get(id).is_none_or(|(_, bytes)| bytes + moving <= DOCUMENT_BYTES);
        let segment = (1..).map(|number| segment_id(&own, number)).find(has_room).ok_or(GroupFull)?;
        let moved = std::mem::take(self.members_in(&own));
        self.members_in(&segment).extend(moved);
        Ok(())
    }

    /// Whether further changes belong into another log entry.
    pub fn is_full(&self) -> bool {
        self.changed.values().map(BTreeSet::len).sum::<usize>() >= FULL_MEMBERS
    }

    /// Returns the writes for one log entry. It is rejected if somebody else has changed the group.
    pub fn writes(mut self) -> Vec<Write> {
        let list = |members: BTreeSet<Arc<str>>| Vec::from_iter(members);
        let own = list(self.changed.remove(&self.key.id).unwrap_or_default());
        let when = self.revision.map_or(Precondition::Absent, Precondition::Revision);
        let mut writes = vec![write(&self.key, when, std::mem::take(&mut self.body), &own)];
        for (id, members) in std::mem::take(&mut self.changed) {
            let key = self.document_key(&id);
            if !members.is_empty() {
                writes.push(write(&key, Precondition::Any, Object::new(), &list(members)));
            } else if self.documents.get(&key).is_some() {
                writes.push(Write { key, when: Precondition::Any, change: Change::Delete });
            }
        }
        writes
    }
}
