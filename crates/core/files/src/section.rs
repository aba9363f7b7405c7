//! The trait of a section. It has no default methods, so a section that lacks a rule does not compile.

use crate::{references::Reference, version::Version};
use quorate_app::{
    app::difference::DocumentDifference,
    identity::agent_secret::{self, SECOND_SECRET, VERIFIER},
    state::records::changes::RemovedEntry,
};
use quorate_crest::Object;
use quorate_policy::api::{
    InvalidApi,
    comparison::{Comparison, Dependent, Loss, ObjectKind},
};
use quorate_raft::{Document, DocumentKey, FormatLevel, Kind, RealmPath};
use quorate_tokens::settings::client_secret::{NO_EXPIRY, Secrets};
use serde::{Deserialize, Serialize};
use serde_json::Value;

/// The rules for the objects under one top-level key of a file.
///
/// An *object* has the form of its REST resource, which for a client is AM's. Its *fields* are those of the file.
pub trait Section: Sync {
    /// Returns its constant properties.
    fn outline(&self) -> Outline;

    /// Returns the fields that a file can have, in the order for readers.
    fn fields(&self) -> Vec<&'static str>;

    /// Returns the JSON Schema of an object's fields.
    fn schema(&self) -> Value;

    /// Returns the key of an object's document. The name of a group must be its id.
    fn document(&self, realm: &RealmPath, name: &str) -> DocumentKey;

    /// Checks the fields of an object, and adds the defaults that do not depend on the server.
    ///
    /// # Errors
    /// The first invalid field.
    fn read(&self, name: &str, fields: Object, version: Version) -> Result<Declared, InvalidApi>;

    /// Decides the omitted fields by the `stored` object, which is null if it does not exist.
    fn complete(&self, declared: &Declared, version: Version, stored: &Value) -> Completion;

    /// Returns the names of other objects in an object, or in its document.
    fn references(&self, object: &Value) -> Vec<Reference>;

    /// Says what a change means for access.
    fn effects(&self, change: &Change<'_>) -> Comparison;

    /// Returns the dependents for whose loss a change needs confirmation.
    fn confirmed_dependents(&self, change: &Change<'_>) -> Confirmed;

    /// Whether a change that widens a field may give back something of what edits have `removed`.
    fn may_restore(&self, change: &Change<'_>, field: &str, removed: &[RemovedEntry]) -> bool;

    /// Returns the fields of a file of version 2 whose apply would not change an object.
    fn declaration(&self, name: &str, object: &Object) -> Declaration;
}

/// The constant properties of a section.
#[derive(Clone, Copy, Debug)]
pub struct Outline {
    /// Its top-level key.
    pub key: &'static str,
    /// Its description in the schema.
    pub description: &'static str,
    /// The first version of files that can have it.
    pub since: Version,
    /// The first version of files whose objects need [`Section::complete`].
    pub completed_since: Option<Version>,
    /// Whether a read with `asFile=true` has more of what a file needs than a list does.
    pub has_file_form: bool,
    /// Whether several sources can declare an object, unless its [`Completion`] says otherwise.
    pub can_be_shared: bool,
}

/// An object as its file states it.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Declared {
    /// What it sets, in the form of the REST resource.
    pub body: Object,
    /// The fields that it neither states nor keeps, among those that it could keep.
    pub omitted: Vec<&'static str>,
    /// The fields that are `{keep: true}`.
    pub kept: Vec<&'static str>,
    /// Something in it that older nodes would misread, with the format level that it needs.
    pub needs: Option<(FormatLevel, &'static str)>,
}

impl Declared {
    /// Creates an object that is written as a whole.
    pub(crate) fn whole(body: &Value) -> Self {
        Self { body: body.as_object().cloned().unwrap_or_default(), ..Self::default() }
    }
}

/// The write of a declared object.
#[derive(Debug, Default)]
pub struct Completion {
    /// Its body.
    pub body: Object,
    /// The omissions that would remove what a revert of the file cannot restore.
    pub errors: Vec<InvalidApi>,
    /// The omitted fields that keep a credential or scopes, because the file has no version.
    pub still_in_force: Vec<&'static str>,
    /// Whether another source may declare the same object.
    pub can_be_shared: bool,
}

impl Completion {
    /// Writes an object as it is declared.
    pub(crate) fn as_declared(declared: &Declared) -> Self {
        Self { body: declared.body.clone(), ..Self::default() }
    }
}

/// Returns the error for an omission. `removal` is the value that removes the content, and `keep` the line that keeps it.
pub(crate) fn omission(field: &str, content: &str, removal: Option<&str>, keep: &str) -> InvalidApi {
    let pronoun = if content.ends_with('s') { "them" } else { "it" };
    let removal = removal.map(|value| format!(", write `{field}: {value}` to remove {pronoun}")).unwrap_or_default();

    InvalidApi {
        field: field.to_owned(),
        problem: format!("omitting it would remove {content}; state its value{removal}, or write `{keep}`"),
    }
}

pub(crate) fn invalid<T>(field: &str, problem: impl Into<String>) -> Result<T, InvalidApi> {
    Err(InvalidApi { field: field.to_owned(), problem: problem.into() })
}

/// The change of one object. Null stands for an absent version.
#[derive(Clone, Copy)]
pub struct Change<'c> {
    /// Its name.
    pub name: &'c str,
    /// The server's version.
    pub before: &'c Value,
    /// The next version.
    pub after: &'c Value,
    /// What happens to its secrets, which neither version shows.
    pub secret: Option<SecretChange>,
    /// The present time, in milliseconds since 1970.
    pub now: i64,
}

/// What a write does to the secrets of an object.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum SecretChange {
    /// It gets another secret.
    Replaced,
    /// A client gets another secret, and the replaced one works for a limited time.
    Overlapping,
    /// A client with a type gets another current secret, and keeps one that works.
    Rotated,
    /// Only its second secret ends.
    SecondEnded,
    /// It has no secret afterwards.
    Removed,
}

impl SecretChange {
    /// Finds it in the `difference` between two versions of a document.
    pub fn between(
        kind: Kind,
        before: Option<&Document>,
        after: Option<&Document>,
        difference: &DocumentDifference,
    ) -> Option<Self> {
        let after = after.filter(|_| kind == Kind::OAuth2Client && !difference.secrets.is_empty())?;
        let keeps_tokens = before.is_some_and(|before| before.generation == after.generation);

        let parsed = |document: &Document| serde_json::from_slice::<Value>(&document.body).unwrap_or_default();
        let body = parsed(after);
        let earlier = before.and_then(|before| Secrets::compile(&parsed(before)).former);
        let added = Secrets::compile(&body).former.filter(|former| earlier.as_ref() != Some(former));

        Some(if body.get(VERIFIER).is_none() {
            Self::Removed
        } else if difference.secrets == [SECOND_SECRET] {
            Self::SecondEnded
        } else if added.is_some_and(|former| former.until != NO_EXPIRY) {
            Self::Overlapping
        } else if keeps_tokens && agent_secret::has_type(&body) {
            Self::Rotated
        } else {
            Self::Replaced
        })
    }
}

/// The dependents for whose loss a change needs confirmation. A withdrawal needs none.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Confirmed {
    /// None.
    Nobody,
    /// The clients whose workloads pass to another team.
    HandedOver,
    /// Those that lose rules or an owner, and the clients that lose workloads.
    Interrupted,
    /// All.
    Everybody,
}

impl Confirmed {
    /// Whether a dependent is among them.
    pub fn includes(self, dependent: &Dependent) -> bool {
        match (self, dependent.loses) {
            (Self::Nobody, _) => false,
            (Self::HandedOver, _) => dependent.is_handed_over,
            (Self::Interrupted, Loss::Workloads) => dependent.kind == ObjectKind::Client,
            (Self::Interrupted, loses) => matches!(loses, Loss::Rules | Loss::Owner),
            (Self::Everybody, _) => true,
        }
    }
}

/// A stored object as a file would declare it.
#[derive(Debug, Default)]
pub struct Declaration {
    /// Its fields. Those that the section does not have are ignored.
    pub fields: Object,
    /// Names of its secrets and settings that these fields would not give to a new object.
    pub missing: Vec<String>,
}

impl Declaration {
    /// Declares an object whose members are its fields.
    pub(crate) fn of(object: &Object) -> Self {
        Self { fields: object.clone(), missing: Vec::new() }
    }

    /// Removes those of the named lists that are empty.
    pub(crate) fn without_empty(mut self, lists: &[&str]) -> Self {
        self.fields
            .retain(|name, value| !(lists.contains(&name.as_str()) && value.as_array().is_some_and(Vec::is_empty)));
        self
    }
}
