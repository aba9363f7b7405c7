//! Declarations: short hand-written files in YAML or JSON.
//!
//! | top-level key                                  | content                                      |
//! |------------------------------------------------|----------------------------------------------|
//! | that of a [`Section`](quorate_files::Section)  | its objects by name                          |
//! | `realm`                                        | the realm of the document's objects          |
//! | `version`                                      | the [`Version`] of the file                  |
//! | `x-…`, `$schema`                               | ignored: for YAML anchors, and for editors   |
//!
//! Any other key or field is an error. [`detection`] tells these files from others in a directory. [`clients`] and
//! [`issuers`] find the mistakes that only the text of a file shows.

pub mod all_errors;
pub mod clients;
pub mod detection;
pub mod issuers;

use super::{Contents, Item, Kind, placeholders, realm_named, yaml::Node};
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use quorate_crest::Object;
use quorate_files::{Declared, ObjectKind};
pub use quorate_files::{InvalidField, Version};
use quorate_raft::FormatLevel;
use serde_json::Value;
use std::path::{Path, PathBuf};

/// Whether a top-level key is about the document, and has no objects.
fn is_header(key: &str) -> bool {
    matches!(key, "version" | "realm" | "$schema") || key.starts_with("x-")
}

/// Place of a declared object in its file, and how it is declared there.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Origin {
    /// The file.
    pub file: PathBuf,
    /// The object with its lines, if they are known.
    node: Option<Node>,
    /// Version of the file.
    pub version: Version,
    /// The fields of a client or group that it neither states nor keeps. [`normalize`] finds them.
    pub omitted: Vec<&'static str>,
    /// Those that are `{keep: true}`.
    pub kept: Vec<&'static str>,
    /// Something in it that needs a format level.
    pub needs: Option<(FormatLevel, &'static str)>,
}

impl Origin {
    /// Creates the origin of an object that has no lines of its own in `file`.
    pub fn of_document(file: &Path, version: Version) -> Self {
        Self { file: file.to_owned(), version, ..Self::default() }
    }

    /// Returns the file and line of a field such as `access[2].scopes`; of the object itself if `field` is empty.
    pub fn of(&self, field: &str) -> String {
        match &self.node {
            Some(node) => format!("{}: line {}", self.file.display(), node.line_of(field)),
            None => self.file.display().to_string(),
        }
    }
}

/// Reads one document. `node` has its lines, `realm` is the default realm, and `values` fill placeholders in `realm`.
/// The objects still have to pass [`normalize`].
///
/// # Errors
/// An invalid `version` or `realm`, with file and line. Other mistakes are in [`Contents::errors`].
pub fn read(
    file: &Path,
    document: &Object,
    node: Option<&Node>,
    realm: &str,
    values: &placeholders::Values<'_>,
) -> Result<Contents, String> {
    let origin = |node: Option<&Node>| Origin { file: file.to_owned(), node: node.cloned(), ..Origin::default() };
    let error = |field: &str, problem: &str| format!("{}: {field}: {problem}", origin(node).of(field));
    let version =
        Version::of(document).ok_or_else(|| error("version", "must be 2, the only version of this release"))?;
    let realm = match document.get("realm") {
        None => realm.to_owned(),
        Some(Value::String(name)) if !name.is_empty() => realm_named(&placeholders::filled(name, values)),
        Some(_) => return Err(error("realm", "must be the name of a realm, or / for the top-level realm")),
    };
    let mut contents = Contents::default();
    for (key, objects) in document.iter().filter(|(key, _)| !is_header(key)) {
        let Some(declared) = quorate_files::kind_under(key) else {
            let problem =
                "unknown key; use apis, workloadIssuers, clients, groups, teams, restrictions, realm or version";
            contents.errors.push(error(key, problem));
            continue;
        };
        let Some(kind) = Kind::declared(declared) else { continue };
        if version < quorate_files::section(declared).outline().since {
            contents.errors.push(error(key, "needs `version: 2` at the top of the file"));
        }
        contents.declared_realms.insert(realm.clone());
        contents.realms_of_version_2.extend((version == Version::Two).then(|| realm.clone()));
        let Some(objects) = mapping(objects) else {
            contents.errors.push(error(key, "must be a mapping from names to their fields"));
            continue;
        };
        for (id, body) in objects {
            let field = format!("{key}.{id}");
            let Some(body) = mapping(&body) else {
                contents.errors.push(error(&field, "must be a mapping of fields"));
                continue;
            };
            if id.is_empty() {
                contents.errors.push(error(key, "a name must not be empty"));
                continue;
            }
            let origin = Some(Origin { version, ..origin(node.and_then(|node| node.get(key)?.get(&id))) });
            let subtype = kind.fixed_subtype().map(str::to_owned);
            contents.items.push(Item { origin, ..Item::new(kind, realm.clone(), subtype, id, body) });
        }
    }
    Ok(contents)
}

/// Returns the object that creates the realm of a file. It leaves an existing realm as it is. In version 2, the realm
/// gets the recommended settings.
pub fn new_realm(file: &Path, realm: &str, version: Version) -> Option<Item> {
    let (parent, name) = realm.rsplit_once('/')?;
    let body = Object::from_iter([
        ("name".to_owned(), name.into()),
        ("parentPath".to_owned(), realm_named(parent).into()),
        ("active".to_owned(), true.into()),
        ("aliases".to_owned(), Value::Array(Vec::new())),
    ]);

    let item = Item::new(Kind::of_member("realm")?, "/".to_owned(), None, URL_SAFE_NO_PAD.encode(realm), body);
    Some(Item { origin: Some(Origin::of_document(file, version)), ..item })
}

/// Returns the members of a mapping. A key without a value has none.
fn mapping(value: &Value) -> Option<Object> {
    if value.is_null() { Some(Object::new()) } else { value.as_object().cloned() }
}

/// Checks the fields of an object that has a section, and converts it to the form in which the server returns it.
/// Placeholders must already be filled. The clients and groups of exports have that form, and the server checks them.
///
/// # Errors
/// The first invalid field.
pub fn normalize(item: &mut Item) -> Result<(), InvalidField> {
    let Some(section) = item.kind.section().filter(|_| item.origin.is_some() || item.kind.exact) else { return Ok(()) };

    // The parser of an API would take a placeholder for an invalid value.
    for (field, value) in item.body.iter().filter(|_| item.kind.is(ObjectKind::Api)) {
        if let Some(problem) = item.placeholders_in([value]) {
            return Err(InvalidField { field: field.clone(), problem });
        }
    }

    let Declared { body, omitted, kept, needs } = section.read(&item.id, item.body.clone(), item.version())?;
    item.body = body;
    if let Some(origin) = &mut item.origin {
        origin.omitted = omitted;
        origin.kept = kept;
        origin.needs = needs;
    }
    Ok(())
}

/// Returns an object after [`normalize`].
///
/// # Errors
/// All of its invalid fields.
pub fn normalized(item: &Item) -> Result<Item, Vec<InvalidField>> {
    all_errors::check(&item.body, |body| {
        let mut item = Item { body, ..item.clone() };
        normalize(&mut item).map(|()| item)
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::transfer::yaml;
    use quorate_policy::api::wire;
    use serde_json::json;

    const EVERY_FIELD: &str = r#"
name: stock
description: 1.10
resources: [https://stock.example.com]
scopes: {read: no, write: 007}
tokenFormat: opaque
tokenLifetime: 60
access:
  - {client: web, user: "*", scopes: [write], mfa: true, maxAge: 300, expires: 2077-03-31, reason: 42}
  - {selfRegistered: yes, group: on, scopes: [read], mfa: false}
routes:
  - {methods: [GET], path: /health, public: true}
  - {methods: [POST], path: /items, scopes: [write], mfa: True, maxAge: 60}
implementedBy: [5678]
introspectors: [1234]
hosts: [stock.example.com]
basePath: /v1
enforcement: report
allowPreflight: true
allowEncodedSlashes: on
allowEncodedDelimiters: yes
strictPaths: yes
server: chi
senderConstraint: dpop
forwardGroups: true
maxStaleSeconds: 30
requireSecondPerson: yes
tests:
  - {method: GET, path: /v1/health, expect: 200}
owners: [{group: true}]
"#;

    fn api(name: &str, fields: Object) -> Result<Object, InvalidField> {
        quorate_files::section(ObjectKind::Api).read(name, fields, Version::Unversioned).map(|declared| declared.body)
    }

    fn body_of(text: &str) -> Object {
        yaml::documents(text).unwrap()[0].to_json().as_object().unwrap().clone()
    }

    #[test]
    fn a_scalar_has_the_type_of_its_field() {
        let body = body_of(EVERY_FIELD);
        assert!(
            wire::fields::<wire::Api>().iter().all(|field| body.contains_key(*field)),
            "add the new field to this test"
        );

        let read = Value::Object(api("stock", body).unwrap());

        for (pointer, expected) in [
            ("/access/0/mfa", json!(true)),
            ("/access/0/maxAge", json!(300)),
            ("/access/0/reason", json!("42")),
            ("/access/1/selfRegistered", json!(true)),
            ("/access/1/group", json!("on")),
            ("/routes/0/public", json!(true)),
            ("/routes/1/mfa", json!(true)),
            ("/routes/1/maxAge", json!(60)),
            ("/description", json!("1.10")),
            ("/scopes", json!({"read": "no", "write": "007"})),
            ("/tokenLifetime", json!(60)),
            ("/implementedBy", json!(["5678"])),
            ("/introspectors", json!(["1234"])),
            ("/allowPreflight", json!(true)),
            ("/allowEncodedSlashes", json!(true)),
            ("/allowEncodedDelimiters", json!(true)),
            ("/strictPaths", json!(true)),
            ("/forwardGroups", json!(true)),
            ("/maxStaleSeconds", json!(30)),
            ("/requireSecondPerson", json!(true)),
            ("/tests/0/expect", json!(200)),
            ("/owners", json!([{"group": "true"}])),
        ] {
            assert_eq!(read.pointer(pointer), Some(&expected), "{pointer}");
        }
        assert!(read["access"][1].get("mfa").is_none());
    }

    #[test]
    fn a_requirement_that_cannot_be_read_is_an_error() {
        for (member, field) in
            [("mfa: required", "mfa"), ("mfa: ", "mfa"), ("maxAge: 5m", "maxAge"), ("maxAge: -1", "maxAge")]
        {
            let body = body_of(&format!("scopes: [a]\nroutes: [{{path: /, scopes: [a], {member}}}]"));

            assert_eq!(api("stock", body).unwrap_err().field, format!("routes[0].{field}"), "{member}");
        }
    }
}
