//! The members that imports have given to a group, and not withdrawn. One of them that the group lacks was removed here (ADR 47).
//!
//! The record belongs to a name, as the source's does, and outlives the group. A user is in it under the name in its id, so
//! a later holder of that name does not get what was removed. It is a series of documents with short digests, of which only
//! the last one grows, so a large group does not rewrite it with each batch.

use super::sources::{self, MemberSources};
use crate::{
    principal::{name_of, original_name, user_id},
    records::{Unreadable, imports::ImportedMembers},
    sources::Source,
    views::Views,
};
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use quorate_crypto::secrets::sha256;
use quorate_raft::{Document, DocumentKey, FormatLevel, Kind, LogPosition, Precondition, RealmPath, Write};
use std::{collections::HashSet, sync::Arc};

/// Length of a digest, in characters. Two of a group's 250 000 names have the same 54 bits once in 500 000 such groups,
/// and then the second user is reported as removed.
const DIGEST_CHARS: usize = 9;

/// Number of digests in a document.
const PAGE: usize = 4096;

/// A stored page, with its revision.
type Page = (LogPosition, Arc<ImportedMembers>);

/// The record of the groups with one name.
pub struct ImportRecord {
    /// Key that the first group with the name has had.
    group: DocumentKey,
    pages: Vec<Page>,
    digests: HashSet<[u8; DIGEST_CHARS]>,
    /// Whether the members that imports have given have the source `import`, or have had it.
    has_source: bool,
}

/// Returns the name under which the record has a subgroup. No user has a name with a tab.
pub fn subgroup_entry(name: &str) -> Arc<str> {
    format!("\t{}", user_id(name)).into()
}

fn digest(user: &str) -> [u8; DIGEST_CHARS] {
    let text = URL_SAFE_NO_PAD.encode(sha256(user.as_bytes()));
    text.as_bytes().first_chunk().copied().unwrap_or_default()
}

fn digests_in((_, page): &Page) -> &[u8] {
    page.members.as_bytes()
}

/// A group that an import has named, or that has imported members.
pub struct ImportedGroup {
    /// Its present name.
    pub name: String,
    /// Whether it may have a member or subgroup that only an import has given.
    pub is_open: bool,
}

fn has_imported_member(document: &Document) -> bool {
    let subgroups = super::subgroups_with_sources(&super::body(document));

    sources::of_document(document).values().chain(subgroups.values()).any(|it| *it == MemberSources::IMPORT)
}

/// Returns those of a realm. After a rename or an export, such a group has no record. Blocks on the disk.
///
/// # Errors
/// If a record cannot be read.
pub fn imported_groups(views: &Views, realm: &RealmPath) -> Result<Vec<ImportedGroup>, Unreadable> {
    let rows = views.stored_rows(realm, Kind::Group);
    let mut imported = Vec::new();

    for id in rows.ids().filter(|id| super::group_id(id) == &**id) {
        let name = name_of(views, &DocumentKey::new(realm, Kind::Group, &id));
        let record = ImportRecord::of(views, realm, &name)?;
        let is_open =
            record.needs_review() || super::documents(&rows, &id).any(|row| has_imported_member(&row.entry.document));

        imported.extend((is_open || record.exists()).then_some(ImportedGroup { name, is_open }));
    }
    Ok(imported)
}

impl ImportRecord {
    /// Reads the record of the groups with this name.
    ///
    /// # Errors
    /// If a page cannot be read.
    pub fn of(views: &Views, realm: &RealmPath, name: &str) -> Result<Self, Unreadable> {
        let group = DocumentKey::new(realm, Kind::Group, &user_id(name));
        let read = |number: usize| views.cached_with_revision(&ImportedMembers::key(&group, number)).transpose();
        let pages = (0..).map_while(read).collect::<Result<Vec<Page>, Unreadable>>()?;
        let digests = pages.iter().flat_map(|page| digests_in(page).as_chunks().0).copied().collect();
        let has_source = pages.first().map_or(views.format_level() >= FormatLevel::L7, |(_, page)| page.has_source);

        Ok(Self { group, pages, digests, has_source })
    }

    /// Whether a membership with these sources may be one that release 0.5 has imported, and recorded as an
    /// administrator's. `entry` is a user's id, or the result of [`subgroup_entry`].
    pub fn is_from_earlier_import(&self, entry: &str, sources: MemberSources) -> bool {
        !self.has_source && sources.includes(MemberSources::ADMINISTRATOR) && self.has(original_name(entry))
    }

    /// Whether release 0.5 has begun the record, and no administrator has reviewed its memberships.
    pub const fn needs_review(&self) -> bool {
        self.exists() && !self.has_source
    }

    /// Returns the write which states that no membership is [from an earlier import](Self::is_from_earlier_import).
    pub fn closing(self) -> Option<Write> {
        let first = self.pages.first().filter(|_| !self.has_source)?.clone();

        Some(Self { has_source: true, ..self }.write(0, digests_in(&first)))
    }

    /// Returns the sources of a membership after the import has withdrawn it; `None` if it ends.
    pub fn after_withdrawal(&self, sources: MemberSources) -> Option<MemberSources> {
        let is_kept = self.has_source && sources != MemberSources::IMPORT;

        if is_kept { Some(sources) } else { sources.without(&Source::Import) }
    }

    /// Whether the group was ever imported.
    pub const fn exists(&self) -> bool {
        !self.pages.is_empty()
    }

    /// Whether an import has named this member.
    pub fn has(&self, user: &str) -> bool {
        self.digests.contains(&digest(user))
    }

    /// Returns the writes that record the group with these members.
    pub fn adding(&self, users: &[Arc<str>]) -> Vec<Write> {
        let new: Vec<u8> =
            users.iter().map(|user| digest(user)).filter(|it| !self.digests.contains(it)).flatten().collect();
        if self.exists() && new.is_empty() {
            return Vec::new();
        }
        let all = [self.pages.last().map_or(&[][..], digests_in), &new].concat();
        // A group without members gets an empty document.
        let pages = all.chunks(PAGE * DIGEST_CHARS).chain(all.is_empty().then_some(&[][..]));
        pages.zip(self.pages.len().saturating_sub(1)..).map(|(digests, number)| self.write(number, digests)).collect()
    }

    /// Returns the writes that take these members out of the record.
    pub fn removing(&self, users: impl Iterator<Item = Arc<str>>) -> Vec<Write> {
        let removed: HashSet<_> = users.map(|user| digest(&user)).collect();
        let mut writes = Vec::new();
        for (number, page) in self.pages.iter().enumerate() {
            let all = digests_in(page);
            let kept: Vec<u8> =
                all.as_chunks().0.iter().filter(|it| !removed.contains(*it)).flatten().copied().collect();
            writes.extend((kept.len() < all.len()).then(|| self.write(number, &kept)));
        }
        writes
    }

    fn write(&self, number: usize, digests: &[u8]) -> Write {
        let stored = self.pages.get(number);
        let when = stored.map_or(Precondition::Absent, |(revision, _)| Precondition::Revision(*revision));
        let page =
            ImportedMembers { members: String::from_utf8_lossy(digests).into_owned(), has_source: self.has_source };
        ImportedMembers::key(&self.group, number).put(when, &page)
    }
}
