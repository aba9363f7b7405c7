//! Adds and removes single members, at a cost that does not depend on the size of the group (ADR 61).
//!
//! The index of references tells which document has a member. New members go into the group's own document, which every
//! change writes anyway. When that has a few hundred, they move to a segment together.

use super::{
    DOCUMENT_BYTES, MAX_MEMBERS, body, group_id, member_bytes, segment_id,
    sources::{self, MemberSources, Members},
    write,
};
use crate::{
    sources::Source,
    views::{Object, Views},
};
use quorate_raft::{
    DocumentKey, FormatLevel, Kind, LogPosition, Precondition, Write,
    documents::{Change, StoredDocuments},
};
use std::{collections::BTreeMap, sync::Arc};

/// Size of the members in a group's own document from which they move, in bytes.
const OWN_BYTES: usize = 12 << 10;

/// Number of members in the changed documents from which an edit is as large as a log entry should be.
const FULL_MEMBERS: usize = 2500;

/// The group has its maximum number of members.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("A group cannot have more than {MAX_MEMBERS} members")]
pub struct GroupFull;

/// Membership of one user.
struct Membership {
    /// Id of the document that has the user.
    document: Arc<str>,
    /// Sources in that document.
    recorded: MemberSources,
    /// Those, completed from the user's document.
    sources: MemberSources,
}

fn stored_members(documents: &StoredDocuments, key: &DocumentKey) -> Members {
    documents.get(key).map(|document| sources::of_document(&document)).unwrap_or_default()
}

/// Changes of one group. Its methods block on the disk.
pub struct GroupEdit {
    documents: Arc<StoredDocuments>,
    key: DocumentKey,
    /// Revision of the group; `None` for a new one.
    pub revision: Option<LogPosition>,
    /// Body of its own document.
    pub body: Object,
    /// Members of its own document, and of the segments that have changed.
    changed: BTreeMap<Arc<str>, Members>,
    /// Members of the segments that were only read.
    unchanged: BTreeMap<Arc<str>, Members>,
    /// Older releases would overlook the members of segments, and mix up their sources.
    level: FormatLevel,
}

impl GroupEdit {
    /// Starts to change a group; `None` if it does not exist.
    pub fn open(views: &Views, key: &DocumentKey) -> Option<Self> {
        let mut edit = Self::create(views, key, Object::new());
        let own = edit.documents.get(key).filter(|_| *group_id(&key.id) == *key.id)?;

        edit.revision = Some(own.revision);
        edit.body = body(&own);
        edit.changed.insert(key.id.clone(), sources::of_document(&own));
        Some(edit)
    }

    /// Starts to create a group.
    pub fn create(views: &Views, key: &DocumentKey, body: Object) -> Self {
        Self {
            documents: views.stored.current(),
            key: key.clone(),
            revision: None,
            body,
            changed: BTreeMap::from([(key.id.clone(), Members::new())]),
            unchanged: BTreeMap::new(),
            level: views.format_level(),
        }
    }

    fn document_key(&self, id: &Arc<str>) -> DocumentKey {
        DocumentKey { id: id.clone(), ..self.key.clone() }
    }

    fn user_key(&self, user: &str) -> DocumentKey {
        DocumentKey::new(&self.key.realm, Kind::User, user)
    }

    /// Returns the members of a document in order to change them.
    fn members_in(&mut self, id: &Arc<str>) -> &mut Members {
        let key = self.document_key(id);
        let read = || self.unchanged.remove(id).unwrap_or_else(|| stored_members(&self.documents, &key));

        self.changed.entry(id.clone()).or_insert_with(read)
    }

    /// Returns the membership of a user.
    fn find(&mut self, user: &Arc<str>) -> Option<Membership> {
        let user_key = self.user_key(user);
        let changed = self.changed.iter().find_map(|(id, members)| Some((id.clone(), *members.get(user)?)));

        let (document, recorded) = match changed {
            Some(found) => found,
            None => {
                let key = sources::document_with(&self.documents, &user_key, &self.key.id)?;
                if self.changed.contains_key(&key.id) {
                    return None;
                }

                let read = || stored_members(&self.documents, &key);
                let members = self.unchanged.entry(key.id.clone()).or_insert_with(read);
                (key.id.clone(), *members.get(user)?)
            }
        };

        let sources = recorded.resolved(&self.documents, &user_key, &self.key.id);
        Some(Membership { document, recorded, sources })
    }

    /// Returns the sources of a user's membership; `None` if the user is not a member.
    pub fn sources_of(&mut self, user: &Arc<str>) -> Option<MemberSources> {
        self.find(user).map(|membership| membership.sources)
    }

    /// Withdraws the membership that `source` has given to a user; see [`MemberSources::without`]. Returns whether that
    /// changed anything. The user stays a member if another source gives the group.
    pub fn remove(&mut self, user: &Arc<str>, source: &Source) -> bool {
        let Some(Membership { document, sources, .. }) = self.find(user) else { return false };

        match sources.without(source) {
            Some(rest) if rest == sources => return false,
            Some(rest) => self.members_in(&document).insert(user.clone(), rest),
            None => self.members_in(&document).remove(user),
        };
        true
    }

    /// Records that `source` gives the group to a user, who may be a member already. Returns whether that changed anything.
    ///
    /// # Errors
    /// See [`GroupFull`].
    pub fn add(&mut self, user: &Arc<str>, source: &Source) -> Result<bool, GroupFull> {
        let added = MemberSources::at_level(self.level, source);

        if let Some(Membership { document, recorded, sources }) = self.find(user) {
            let next = sources.with(added);
            let changes = added != MemberSources::UNKNOWN && next != recorded;
            if changes {
                self.members_in(&document).insert(user.clone(), next);
            }
            return Ok(changes);
        }

        let own = self.key.id.clone();
        let is_large = self.changed.get(&own).is_some_and(|members| self.bytes(members.keys()) >= OWN_BYTES);
        if is_large && self.level >= FormatLevel::L2 {
            self.move_to_segment()?;
        }
        self.members_in(&own).insert(user.clone(), added);
        Ok(true)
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
        sizes
            .extend(self.changed.iter().map(|(id, members)| (id.clone(), (members.len(), self.bytes(members.keys())))));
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
        self.changed.values().map(Members::len).sum::<usize>() >= FULL_MEMBERS
    }

    /// Returns the writes for one log entry. It is rejected if somebody else has changed the group.
    pub fn writes(mut self) -> Vec<Write> {
        let own = self.changed.remove(&self.key.id).unwrap_or_default();
        let when = self.revision.map_or(Precondition::Absent, Precondition::Revision);
        let mut writes = vec![write(&self.key, when, std::mem::take(&mut self.body), &own)];
        for (id, members) in std::mem::take(&mut self.changed) {
            let key = self.document_key(&id);
            if !members.is_empty() {
                writes.push(write(&key, Precondition::Any, Object::new(), &members));
            } else if self.documents.get(&key).is_some() {
                writes.push(Write { key, when: Precondition::Any, change: Change::Delete });
            }
        }
        writes
    }
}
