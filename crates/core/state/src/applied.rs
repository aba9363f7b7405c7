//! Record of the last `quorate apply` in a realm, and of who has changed which document since.
//!
//! A realm that was never applied has neither. Edits are written in the log entry of their change, one document for each
//! changed one. The next apply that describes the document deletes them. So there are never more of them than documents
//! at an apply and now (G8).

pub mod record;

pub use record::{LastApply, ObjectIds};

use super::{
    groups::group_id,
    views::{Entry, Views},
};
use quorate_raft::{DocumentKey, Kind, RealmPath};
use serde::{Deserialize, Serialize};

const FOLDER: &str = "applied/";

/// Beginnings of the ids of settings that administrators write. Other settings are indexes and data of users.
const WRITTEN_SETTINGS: [&str; 3] = ["environment/", "node-type/", "top-level-realm"];

/// Maximum number of edits that are kept of one document.
const MAX_EDITS: usize = 10;

/// Effect of an edit on its document.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Operation {
    /// The document was created.
    Created,
    /// The document was changed.
    Changed,
    /// The document was deleted.
    Deleted,
}

/// One change of a document.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Edit {
    /// Time, in seconds since 1970.
    pub at: u64,
    /// Universal id of the author.
    pub by: String,
    /// Effect on the document.
    pub operation: Operation,
    /// Names of the changed members, without their values (G5).
    pub members: Vec<String>,
}

/// Edits of a document since the last apply.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct EditedDocument {
    /// Name of the document, see [`name`].
    pub document: String,
    /// Whether it did not exist at the last apply.
    pub is_new: bool,
    /// Latest edits, oldest first.
    pub edits: Vec<Edit>,
}

/// Returns the name of a document within its realm. All documents of a large group have the same name.
pub fn name(key: &DocumentKey) -> String {
    let id = if key.kind == Kind::Group { group_id(&key.id) } else { &key.id };
    format!("{:?} {id}", key.kind)
}

/// Whether a document holds the edits of another one.
pub fn is_edits(key: &DocumentKey) -> bool {
    key.kind == Kind::Settings && key.id.starts_with(FOLDER)
}

/// Returns the key for the edits of a document; `None` if they are not kept. Of users, only those in the files count.
pub fn edits_key(views: &Views, of: &DocumentKey) -> Option<DocumentKey> {
    let realm = if of.kind == Kind::Realm { RealmPath(of.id.clone()) } else { of.realm.clone() };
    if !record::exists(views, &realm) {
        return None;
    }

    let is_kept = match of.kind {
        Kind::Keys | Kind::AccessRequest => false,
        Kind::Settings => WRITTEN_SETTINGS.iter().any(|start| of.id.starts_with(start)),
        Kind::User => record::of_realm(views, &realm)?.objects.get("user").is_some_and(|users| users.contains(&*of.id)),
        _ => true,
    };
    is_kept.then(|| DocumentKey::new(&realm, Kind::Settings, &format!("{FOLDER}{}", name(of))))
}

fn parsed(entry: &Entry) -> Option<EditedDocument> {
    entry.glance(|json| EditedDocument::deserialize(json).ok())
}

/// Returns the edited documents of a realm whose kind and id are wanted, with the keys of their edits.
pub fn edited(
    views: &Views,
    realm: &RealmPath,
    is_wanted: impl Fn(&str, &str) -> bool,
) -> Vec<(DocumentKey, EditedDocument)> {
    let rows = views.rows(realm, Kind::Settings);
    let own = rows.since(FOLDER).take_while(|row| row.id.starts_with(FOLDER));
    let wanted = own.filter(|row| row.id[FOLDER.len()..].split_once(' ').is_some_and(|(kind, id)| is_wanted(kind, id)));

    wanted.filter_map(|row| Some((DocumentKey::new(realm, Kind::Settings, &row.id), parsed(&row.entry)?))).collect()
}

/// Returns the edits at `key` with one more. `None` if a document that was created since the last apply is deleted again.
pub fn extended(views: &Views, key: &DocumentKey, document: String, edit: Edit) -> Option<EditedDocument> {
    let first = || EditedDocument { document, is_new: edit.operation == Operation::Created, edits: Vec::new() };
    let mut edited = views.entry(key).and_then(|entry| parsed(&entry)).unwrap_or_else(first);
    if edited.is_new && edit.operation == Operation::Deleted {
        return None;
    }
    edited.edits.push(edit);
    edited.edits.drain(..edited.edits.len().saturating_sub(MAX_EDITS));
    Some(edited)
}

/// Path of the REST resource, below a realm.
pub const PATH: &str = "realm-config/applied";
