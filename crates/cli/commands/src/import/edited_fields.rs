//! The fields of a declared object that somebody has edited since an apply last set them.

use crate::transfer::Item;
use quorate_app::identity::agent_secret::SECOND_SECRET;
use quorate_app::state::{
    applied::{self, ALL_FIELDS, MAX_EDITED_MEMBERS, MAX_EDITS},
    groups::MEMBERS,
    principal::original_name,
    records::changes::{Edit, EditedDocument, Operation, RemovedEntry},
};
use quorate_files::clients::table::field_in_file;
use quorate_raft::RealmPath;
use std::collections::BTreeSet;

/// Edited fields, by their names in files.
pub enum EditedFields {
    /// The record does not rule out any field.
    All,
    /// The caller cannot read the record, so every field counts.
    Unknown,
    /// Only these. The second member has what the edits have removed from `access` or `members`, if all of it is known.
    Listed(BTreeSet<String>, Option<Vec<RemovedEntry>>),
}

impl EditedFields {
    /// Finds those of an object among the edits of its realm; `None` if nobody has edited it.
    pub fn of(item: &Item, edited: &[EditedDocument]) -> Option<Self> {
        let name = without_number(&document(item)?);
        let own: Vec<&EditedDocument> = edited.iter().filter(|it| without_number(&it.document) == name).collect();

        Self::in_records(&own)
    }

    /// Returns those in the records of one object.
    pub fn in_records(own: &[&EditedDocument]) -> Option<Self> {
        let edits: Vec<&Edit> = own.iter().flat_map(|it| &it.edits).collect();
        let mut fields: BTreeSet<String> = own.iter().flat_map(|it| &it.unreconciled).cloned().collect();

        let covers_all = |edit: &&Edit| match edit.operation {
            Operation::Created => false,
            Operation::Changed => edit.members.len() >= MAX_EDITED_MEMBERS,
            Operation::Deleted => true,
        };
        if edits.len() >= MAX_EDITS || edits.iter().any(covers_all) || fields.contains(ALL_FIELDS) {
            return Some(Self::All);
        }

        // An apply that leaves a field keeps only its name.
        let changes = edits.iter().filter(|edit| edit.operation == Operation::Changed);
        let removed: Option<Vec<_>> = changes.map(|edit| edit.removed.clone()).collect();
        let removed = removed.filter(|_| fields.is_empty()).map(|lists| lists.concat());

        let members = edits.iter().flat_map(|edit| &edit.members);
        fields.extend(members.map(|member| field_of(member).to_owned()));
        (!fields.is_empty()).then_some(Self::Listed(fields, removed))
    }

    /// Whether a field is among them.
    pub fn contains(&self, field: &str) -> bool {
        match self {
            Self::All | Self::Unknown => true,
            Self::Listed(fields, _) => fields.contains(field),
        }
    }

    /// Returns what the edits have removed, if that is known.
    pub fn removed(&self) -> Option<&[RemovedEntry]> {
        match self {
            Self::All | Self::Unknown => None,
            Self::Listed(_, removed) => removed.as_deref(),
        }
    }
}

/// Returns the field that sets a member of a stored document.
pub fn field_of(member: &str) -> &str {
    // Other kinds have members with the names of a client's attributes, but none in a section.
    let is_of_client = member.contains(['/', '.']) || ["userpassword", SECOND_SECRET].contains(&member);

    if member == MEMBERS { "members" } else { field_in_file(member).filter(|_| is_of_client).unwrap_or(member) }
}

/// Returns the name of a document in lower case, and as files have it: they call the group `staff~~2` by its name.
pub fn without_number(document: &str) -> String {
    original_name(document).to_lowercase()
}

/// Returns the name of the document of an object that can be declared, as edits have it, in lower case.
pub fn document(item: &Item) -> Option<String> {
    let key = item.kind.section()?.document(&RealmPath::from(item.realm.as_str()), &item.id);

    Some(applied::name(&key).to_lowercase())
}
