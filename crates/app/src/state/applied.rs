//! Record of the last `quorate apply` in a realm, and of who has changed which document since.
//!
//! A realm that was never applied has neither. Edits are written in the log entry of their change, one document for each
//! changed one. The next apply that describes the document deletes them. So there are never more of them than documents
//! at an apply and now (G8).

use super::{
    groups::group_id,
    views::{Entry, Views},
};
use quorate_raft::{DocumentKey, Kind, RealmPath};
use serde::{Deserialize, Serialize};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

const RECORD: &str = "applied";
const FOLDER: &str = "applied/";

/// Beginnings of the ids of settings that administrators write. Other settings are indexes and data of users.
const WRITTEN_SETTINGS: [&str; 3] = ["environment/", "node-type/", "top-level-realm"];

/// Maximum number of edits that are kept of one document.
const MAX_EDITS: usize = 10;

/// Ids of objects by their kind in files, followed by `/` and their type if they have one.
pub type ObjectIds = BTreeMap<String, BTreeSet<String>>;

/// Last apply in a realm.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LastApply {
    /// Time, in seconds since 1970.
    pub at: u64,
    /// Universal id of the administrator.
    pub by: String,
    /// Objects of the files that describe the whole realm.
    pub objects: ObjectIds,
    /// Objects of the files that describe only a part of it, by the name of their source.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub sources: BTreeMap<String, ObjectIds>,
}

impl LastApply {
    /// Returns the source that has applied an object; an empty name for the files that describe the whole realm.
    pub fn source_of(&self, kind: &str, id: &str) -> Option<&str> {
        let sources = self.sources.iter().map(|(name, objects)| (name.as_str(), objects));
        let mut all = sources.chain([("", &self.objects)]);
        all.find(|(_, objects)| objects.get(kind).is_some_and(|ids| ids.contains(id))).map(|(name, _)| name)
    }
}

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

/// Returns the key of a realm's record.
pub fn record_key(realm: &RealmPath) -> DocumentKey {
    DocumentKey::new(realm, Kind::Settings, RECORD)
}

/// Returns the last apply in a realm.
pub fn last(views: &Views, realm: &RealmPath) -> Option<Arc<LastApply>> {
    let parsed = views.entry(&record_key(realm))?.typed(|json| LastApply::deserialize(json).ok().map(Arc::new));
    Option::clone(&parsed)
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
    let last = last(views, &realm)?;
    let is_kept = match of.kind {
        Kind::Keys | Kind::AccessRequest => false,
        Kind::Settings => WRITTEN_SETTINGS.iter().any(|start| of.id.starts_with(start)),
        Kind::User => last.objects.get("user").is_some_and(|users| users.contains(&*of.id)),
        _ => true,
    };
    is_kept.then(|| DocumentKey::new(&realm, Kind::Settings, &format!("{FOLDER}{}", name(of))))
}

fn parsed(entry: &Entry) -> Option<EditedDocument> {
    entry.glance(|json| EditedDocument::deserialize(json).ok())
}

/// Returns the edited documents of a realm, with the keys of their edits.
pub fn edited(views: &Views, realm: &RealmPath) -> Vec<(DocumentKey, EditedDocument)> {
    let rows = views.rows(realm, Kind::Settings);
    let own = rows.since(FOLDER).take_while(|row| row.id.starts_with(FOLDER));
    own.filter_map(|row| Some((DocumentKey::new(realm, Kind::Settings, &row.id), parsed(&row.entry)?))).collect()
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
