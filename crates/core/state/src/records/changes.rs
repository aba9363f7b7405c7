//! Records of changes to the configuration: applies, edits since the last one, and earlier versions.

use crate::records::key::Key;
use quorate_raft::{DocumentKey, RealmPath};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// Ids of objects by their kind in files, followed by `/` and their type if they have one.
pub type ObjectIds = BTreeMap<String, BTreeSet<String>>;

/// Names of sources. `None` stands for the files that describe the whole realm.
pub type Sources = BTreeSet<Option<String>>;

/// Last apply in a realm.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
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
    /// Returns its key.
    pub fn key(realm: &RealmPath) -> Key<Self> {
        Key::new(realm, "")
    }
}

/// Time and author of the last apply, from format level 6 on.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ApplyStamp {
    /// Time, in seconds since 1970.
    pub at: u64,
    /// Universal id of the author.
    pub by: String,
}

impl ApplyStamp {
    /// Returns its key.
    pub fn key(realm: &RealmPath) -> Key<Self> {
        Key::new(realm, "")
    }
}

/// Replaces what [`LastApply`] says about one object.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct AppliedObject {
    /// The sources that have applied it.
    pub sources: Sources,
}

impl AppliedObject {
    /// Returns its key.
    pub fn key(realm: &RealmPath, kind: &str, id: &str) -> Key<Self> {
        Key::new(realm, &format!("{kind} {id}"))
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
    /// What it has removed from an API's `access` or a group's members; `None` if that is not known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub removed: Option<Vec<RemovedEntry>>,
}

/// An access rule or a member that an edit has removed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", rename_all_fields = "camelCase")]
pub enum RemovedEntry {
    /// A rule. Its user or group is left out, because another name can stand for the same people.
    Rule {
        /// Its client; `None` for all self-registered ones.
        client: Option<String>,
        /// Whether the client acted for users.
        is_for_users: bool,
        /// Its scopes.
        scopes: Vec<String>,
    },
    /// A user: the id in the record, and the present name in responses.
    Member(String),
}

/// Edits of a document since the last apply.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct EditedDocument {
    /// Name of the document, see [`name`](crate::applied::name).
    pub document: String,
    /// Whether it did not exist at the last apply.
    pub is_new: bool,
    /// Latest edits, oldest first.
    pub edits: Vec<Edit>,
    /// Fields of a file that were edited before the last apply, and that no apply has set since. From format level 7 on.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub unreconciled: BTreeSet<String>,
}

impl EditedDocument {
    /// Returns its key.
    pub fn key(realm: &RealmPath, document: &str) -> Key<Self> {
        Key::new(realm, document)
    }
}

/// Earlier versions of a document. It is read from the state store.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct VersionHistory {
    /// JSON array of [versions](crate::history::EarlierVersion), compressed with DEFLATE, in Base64.
    pub deflated: String,
}

impl VersionHistory {
    /// Returns its key.
    pub fn key(of: &DocumentKey) -> Key<Self> {
        Key::new(&of.realm, &format!("{:?}/{}", of.kind, of.id))
    }
}
