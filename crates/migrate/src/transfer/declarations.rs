//! Declarations: short hand-written files in YAML or JSON.
//!
//! | top-level key                         | content                                                 |
//! |---------------------------------------|---------------------------------------------------------|
//! | `apis`                                | APIs by name, as in the REST API                        |
//! | `workloadIssuers`, `workload-issuers` | workload issuers by name, as in REST ([`issuers`])      |
//! | `clients`                             | OAuth 2.0 clients by id, in a short form ([`clients`])  |
//! | `teams`                               | teams by name, as in the REST API                       |
//! | `realm`                               | the realm of the document's objects                     |
//! | `x-…`                                 | ignored: a place for YAML anchors                       |
//!
//! Any other key or field is an error. [`detection`] tells these files from others in a directory.

pub mod clients;
pub mod detection;
pub mod issuers;

use super::{Contents, Item, Kind, placeholders, realm_named, yaml::Node};
use quorate_crest::Object;
use quorate_policy::api::{Api, Team};
use serde_json::Value;
use std::path::{Path, PathBuf};

/// Top-level keys with objects, and the member of their kind.
const SECTIONS: [(&str, &str); 5] = [
    ("teams", "teams"),
    ("apis", "apis"),
    ("workloadIssuers", "workloadIssuers"),
    ("workload-issuers", "workloadIssuers"),
    ("clients", "application"),
];

/// Place of a declared object in its file.
#[derive(Clone, Debug, PartialEq)]
pub struct Origin {
    /// The file.
    pub file: PathBuf,
    /// The object with its lines, if they are known.
    node: Option<Node>,
}

impl Origin {
    /// Returns the file and line of a field such as `access[2].scopes`; of the object itself if `field` is empty.
    pub fn of(&self, field: &str) -> String {
        match &self.node {
            Some(node) => format!("{}: line {}", self.file.display(), node.line_of(field)),
            None => self.file.display().to_string(),
        }
    }

    /// Adds the place of the field that a server's error message names.
    pub fn locate(&self, message: &str) -> String {
        // The field is the last word before the first colon.
        let field = message.split_once(": ").and_then(|(before, _)| before.rsplit(' ').next());
        format!("{}: {message}", self.of(field.unwrap_or_default()))
    }
}

/// Invalid field of an object.
#[derive(Debug, PartialEq, Eq)]
pub struct InvalidField {
    /// Path within the object.
    pub field: String,
    /// What is wrong with it.
    pub problem: String,
}

fn invalid<T>(field: &str, problem: impl Into<String>) -> Result<T, InvalidField> {
    Err(InvalidField { field: field.to_owned(), problem: problem.into() })
}

/// Reads one document. `node` has its lines, `realm` is the default realm, and `values` fill placeholders in `realm`.
/// The objects still have to pass [`normalize`].
///
/// # Errors
/// The first invalid top-level key, with file and line.
pub fn read(
    file: &Path,
    document: &Object,
    node: Option<&Node>,
    realm: &str,
    values: &[(String, String)],
) -> Result<Contents, String> {
    let origin = |node: Option<&Node>| Origin { file: file.to_owned(), node: node.cloned() };
    let error = |field: &str, problem: &str| format!("{}: {field}: {problem}", origin(node).of(field));
    let realm = match document.get("realm") {
        None => realm.to_owned(),
        Some(Value::String(name)) if !name.is_empty() => realm_named(&placeholders::filled(name, values)),
        Some(_) => return Err(error("realm", "must be the name of a realm, or / for the top-level realm")),
    };
    let mut contents = Contents::default();
    for (key, objects) in document.iter().filter(|(key, _)| *key != "realm" && !key.starts_with("x-")) {
        let section = SECTIONS.iter().find(|(known, _)| known == key);
        let Some(kind) = section.and_then(|(_, member)| Kind::of_member(member)) else {
            return Err(error(key, "unknown key; use apis, workloadIssuers, clients, teams or realm"));
        };
        contents.declared_realms.insert(realm.clone());
        let objects = mapping(objects).ok_or_else(|| error(key, "must be a mapping from names to their fields"))?;
        for (id, body) in objects {
            let field = format!("{key}.{id}");
            let body = mapping(&body).ok_or_else(|| error(&field, "must be a mapping of fields"))?;
            if id.is_empty() {
                return Err(error(key, "a name must not be empty"));
            }
            let origin = Some(origin(node.and_then(|node| node.get(key)?.get(&id))));
            let subtype = kind.fixed_subtype().map(str::to_owned);
            contents.items.push(Item { origin, ..Item::new(kind, realm.clone(), subtype, id, body) });
        }
    }
    Ok(contents)
}

/// Returns the members of a mapping. A key without a value has none.
fn mapping(value: &Value) -> Option<Object> {
    if value.is_null() { Some(Object::new()) } else { value.as_object().cloned() }
}

/// Validates an API or a short client, and converts it to the form in which the server returns it. Placeholders must
/// already be filled. Other objects are validated by the server.
///
/// # Errors
/// The first invalid field.
pub fn normalize(item: &mut Item) -> Result<(), InvalidField> {
    if item.kind.member == "apis" {
        item.body = api(&item.id, item.body.clone())?;
    } else if item.kind.member == "teams" {
        match Team::parse(&item.id, &Value::Object(item.body.clone())) {
            Ok(team) => item.body = team.to_json().as_object().cloned().unwrap_or_default(),
            Err(error) => return invalid(&error.field, error.problem),
        }
    } else if clients::is_short(item) {
        item.body = clients::attributes(&item.body)?;
    } else if item.kind.member == "workloadIssuers" {
        issuers::convert(&mut item.body, item.origin.as_ref().and_then(|origin| origin.node.as_ref()))?;
    }
    Ok(())
}

fn api(name: &str, mut body: Object) -> Result<Object, InvalidField> {
    for (field, value) in &body {
        if let Some(why) = placeholders::refusal(&placeholders::in_value(value)) {
            return invalid(field, format!("{why}, or give them with --set NAME=VALUE"));
        }
    }
    to_number(&mut body, "tokenLifetime");
    to_number(&mut body, "maxStaleSeconds");
    ["allowPreflight", "allowEncodedSlashes", "forwardGroups"]
        .iter()
        .for_each(|field| to_boolean(body.get_mut(*field)));
    for (list, field) in [("access", "selfRegistered"), ("routes", "public")] {
        let entries = body.get_mut(list).and_then(Value::as_array_mut).into_iter().flatten();
        entries.for_each(|entry| to_boolean(entry.get_mut(field)));
    }
    match Api::parse(name, &Value::Object(body)) {
        Ok(api) => Ok(api.to_json().as_object().cloned().unwrap_or_default()),
        Err(error) => invalid(&error.field, error.problem),
    }
}

/// Converts a field to a number if it is the text of one.
fn to_number(body: &mut Object, field: &str) {
    if let Some(number) = body.get(field).and_then(|value| value.as_str()?.parse::<u64>().ok()) {
        body.insert(field.to_owned(), number.into());
    }
}

/// Converts a value to a boolean if it is the text of one.
fn to_boolean(value: Option<&mut Value>) {
    if let Some(value) = value
        && let Some(flag) = boolean(value)
    {
        *value = flag.into();
    }
}

/// Reads a boolean in the spellings of YAML 1.1 and 1.2.
fn boolean(value: &Value) -> Option<bool> {
    value.as_bool().or_else(|| match value.as_str()?.to_ascii_lowercase().as_str() {
        "true" | "yes" | "on" => Some(true),
        "false" | "no" | "off" => Some(false),
        _ => None,
    })
}
