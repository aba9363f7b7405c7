//! Plans or applies one document for a caller of the REST API, as a [partial](super::partial) apply.
//!
//! Its values are literal. Nothing here fills a placeholder, or reads a file or a variable of the node.

use super::{
    Choices, Mode, partial,
    realm::{RealmFiles, Removal, Run},
    record::Scope,
    report::{ObjectReport, RealmReport, RealmResult},
};
use crate::{
    admin::{Access, Session},
    import::{self, Stopped, sources},
    transfer::{
        Contents, Item, Kind,
        declarations::{self, InvalidField, Origin, Version},
        placeholders, realm_named,
    },
};
use quorate_app::app::staging_copy::Purpose;
use quorate_crest::Object;
use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::Value;
use std::{collections::BTreeMap, path::PathBuf};

/// Stands for the name of the file in messages.
const DOCUMENT: &str = "document";

/// The objects to write and to delete. The other objects of the source stay as they are.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct DocumentRequest {
    /// A file of version 2. Placeholders in it are not filled.
    document: Option<Object>,
    /// The name under which the objects are tracked, as with `--source`.
    source: String,
    /// The names of the objects to delete, by the top-level key of their kind, such as `clients`.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    delete: BTreeMap<String, Vec<String>>,
    /// The names of the objects whose changes are confirmed, as with `--confirm`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    confirm: Vec<String>,
    /// Whether objects move here from other sources, as with `--take-over`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    take_over: bool,
}

/// The result of a request.
pub enum Outcome {
    /// The report of a plan that can be applied, or of an apply that has succeeded.
    Done(Value),
    /// Nothing has changed.
    Failed {
        /// The first reason.
        message: String,
        /// The report.
        report: Value,
    },
    /// The commit has got no response, for this reason.
    Unknown(String),
}

impl DocumentRequest {
    /// Plans the request in `realm`.
    ///
    /// # Errors
    /// If it is malformed, or the caller cannot start a trial.
    pub fn plan(self, session: Session, realm: &str) -> Result<Outcome, Stopped> {
        self.run(session.in_realm(realm, Access::Plan), realm, Mode::Plan)
    }

    /// Applies the request in `realm`.
    ///
    /// # Errors
    /// If it is malformed, or the caller cannot start a trial.
    pub fn apply(self, session: Session, realm: &str) -> Result<Outcome, Stopped> {
        self.run(session.in_realm(realm, Access::Write), realm, Mode::Apply)
    }

    fn run(self, mut session: Session, realm: &str, mode: Mode) -> Result<Outcome, Stopped> {
        if self.source.is_empty() {
            return Err(malformed("source: must be a name, such as that of the repository"));
        }

        let mut contents = read(self.document, realm)?;
        let deletions = deletions(&self.delete, &contents.items, realm)?;

        let invalid = normalize(&mut contents)?;
        if !invalid.is_empty() {
            let mut report = RealmReport::new(realm.to_owned(), None, invalid, Vec::new());
            report.result = RealmResult::Failed;
            return Ok(outcome(&report, mode, Vec::new()));
        }

        if mode == Mode::Plan {
            session.try_out(Purpose::Plan)?;
        }
        let (mut work, contents) = import::begin(session, contents, vec![realm.to_owned()])?;
        work.confirm(&self.confirm);

        let files = RealmFiles {
            realm: realm.to_owned(),
            items: contents.items,
            left: contents.left,
            is_declared: true,
            version: Version::Two,
            deletions: Some(deletions),
        };
        let choices = Choices {
            mode,
            removal: Removal::Prune,
            strict: false,
            take_over: self.take_over,
            restore_deleted: false,
            confirmed: self.confirm,
        };

        let mut run = Run::new(work, choices, Scope::new(&[DOCUMENT.into()], Some(&self.source)));
        let report = run.realm(&files)?;
        Ok(outcome(&report, mode, run.take_warnings()))
    }
}

fn malformed(problem: impl Into<String>) -> Stopped {
    Stopped::Unreadable(vec![problem.into()])
}

/// Returns the objects of a document as they are written.
fn read(document: Option<Object>, realm: &str) -> Result<Contents, Stopped> {
    let mut document = document.unwrap_or_else(|| Object::from_iter([("version".to_owned(), 2.into())]));
    if Version::of(&document) != Some(Version::Two) {
        return Err(malformed("document: version: must be 2"));
    }

    let is_this_realm = |name: &Value| name.as_str().is_some_and(|name| realm_named(name).eq_ignore_ascii_case(realm));
    if document.remove("realm").is_some_and(|name| !is_this_realm(&name)) {
        return Err(malformed(format!("document: realm: the request is for the realm {realm}; remove the field")));
    }

    let no_values = placeholders::Values::default();
    let mut contents = declarations::read(DOCUMENT.as_ref(), &document, None, realm, &no_values).map_err(malformed)?;
    contents.realms_of_version_2.insert(realm.to_owned());

    if contents.errors.is_empty() { Ok(contents) } else { Err(Stopped::Unreadable(contents.errors)) }
}

/// Returns the objects that a request names for deletion.
fn deletions(names: &BTreeMap<String, Vec<String>>, written: &[Item], realm: &str) -> Result<Vec<Item>, Stopped> {
    let origin = Origin::of_document(DOCUMENT.as_ref(), Version::Two);
    let mut items = Vec::new();

    for (key, names) in names {
        let kind = quorate_files::kind_under(key).and_then(Kind::declared);
        let kind = kind.ok_or_else(|| malformed(format!("delete: {key}: must be a top-level key, such as apis")))?;

        for name in names {
            let item = Item { origin: Some(origin.clone()), ..partial::named(kind, realm, name) };
            if name.is_empty() {
                return Err(malformed(format!("delete: {key}: a name must not be empty")));
            }
            if written.iter().any(|other| super::record::is_same(other, &item)) {
                return Err(malformed(format!("delete: {key}: {name} is also in the document; remove one of the two")));
            }

            items.push(item);
        }
    }
    Ok(items)
}

/// Converts the objects to the form of their resources. Returns a report for each invalid field.
fn normalize(contents: &mut Contents) -> Result<Vec<ObjectReport>, Stopped> {
    let mut valid = Vec::new();
    let mut invalid = Vec::new();

    for item in &contents.items {
        let mut errors = declarations::clients::mistakes_in_secrets(item);
        match declarations::normalized(item) {
            Ok(item) => valid.push((item, PathBuf::from(DOCUMENT))),
            Err(found) => errors.extend(found),
        }

        invalid.extend(errors.into_iter().map(|InvalidField { field, problem }| {
            let report = ObjectReport::failed(item, format!("{field}: {problem}"));
            ObjectReport { field: Some(field), ..report }
        }));
    }

    let mut duplicates = Vec::new();
    contents.items = sources::unique(valid, &mut duplicates);

    if duplicates.is_empty() { Ok(invalid) } else { Err(Stopped::Unreadable(duplicates)) }
}

fn outcome(report: &RealmReport, mode: Mode, warnings: Vec<String>) -> Outcome {
    let mut json = report.to_json();
    json["text"] = report.changes(mode, true).join("\n").into();
    json["warnings"] = warnings.into();

    match report.result {
        RealmResult::Matches | RealmResult::Differs | RealmResult::Applied => Outcome::Done(json),
        RealmResult::Failed => Outcome::Failed { message: report.first_failure(), report: json },
        RealmResult::Unknown => Outcome::Unknown(report.why.clone().unwrap_or_default()),
    }
}
