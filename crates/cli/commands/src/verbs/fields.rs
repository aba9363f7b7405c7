//! The fields of a new object, from a file and from arguments such as `scopes=read,write`.

use super::{collection::Result, resource::Resource};
use crate::transfer::{self, input, references, yaml};
use quorate_crest::Object;
use quorate_files::{ObjectKind, schema};
use serde_json::Value;
use std::{collections::BTreeSet, path::Path};

/// Field of a new user with the groups that it joins.
pub(super) const GROUPS: &str = "groups";

/// Returns the fields in `file`, overridden by `assignments`. References to secrets are resolved.
pub(super) fn read(resource: &Resource, file: Option<&Path>, assignments: &[String]) -> Result<Object> {
    let kind = resource.kind()?;
    let mut fields = match file {
        Some(path) => in_file(resource, path).map_err(|error| format!("{}: {error}", path.display()))?,
        None => Object::new(),
    };

    let mut named = BTreeSet::new();
    for assignment in assignments {
        // The argument is not quoted, because it may be a password.
        let (name, text) = assignment.split_once('=').ok_or("write each field after the name as FIELD=VALUE")?;
        if !named.insert(name) {
            return Err(format!("{name} is given twice: write a list as {name}='[one, other]'").into());
        }

        let value = value_of(resource, name, text).map_err(|error| format!("{name}: {error}"))?;
        let is_secret = resource.secret == Some(name) || (references::is_secret(kind, name) && value.is_string());
        let is_reference = |value: &Value| value.as_str().is_some_and(|text| text.starts_with("&{secret:"));
        let has_plain_entry = name == "secrets" && value.as_array().is_some_and(|list| !list.iter().all(is_reference));
        if has_plain_entry || (is_secret && !text.starts_with("&{secret:")) {
            let remedy = if resource.secret.is_some() { "--secret-file" } else { "--file" };
            return Err(format!("{name} would be visible in the process list: use {remedy}").into());
        }
        fields.insert(name.to_owned(), value);
    }

    let lookup = |name: &str| {
        references::secret(name, None).map_err(|_| "set its variable SECRET_NAME, or use --secret-file".to_owned())
    };
    references::resolve(kind, &mut fields, &lookup)?;
    Ok(fields)
}

fn in_file(resource: &Resource, path: &Path) -> Result<Object> {
    let text = input::read(path)?;
    let value = transfer::parse(&text).map(Value::Object).or_else(|_| parse(resource, &text))?;

    let Value::Object(mut fields) = value else { return Err("must be a mapping of fields".into()) };
    if resource.section_key().is_some_and(|section| fields.get(section).is_some_and(Value::is_object)) {
        return Err("is an API file: use `quorate apply`, or give only the fields of one object".into());
    }

    // The output of `get -o json` has what the server sets, and the name of the original.
    let kind = resource.kind()?;
    let read_only: &[&str] = if kind.is(ObjectKind::Client) { &["credentials", "sources", "status"] } else { &[] };
    for name in ["_id", "_rev", "username", kind.id].iter().chain(kind.ignored).chain(read_only) {
        fields.remove(*name);
    }
    Ok(fields)
}

fn value_of(resource: &Resource, name: &str, text: &str) -> Result<Value> {
    if text.starts_with(['[', '{', '"']) {
        return parse(resource, text);
    }

    if is_list(resource, name) {
        // An unset shell variable must not become an empty list, which means "all" for routes.
        if text.split(',').any(|element| element.trim().is_empty()) {
            return Err("has an empty value; write [] for an empty list".into());
        }
        return Ok(text.split(',').map(str::trim).collect());
    }

    Ok(yaml::typed(text).filter(|_| infers_types(resource)).unwrap_or_else(|| text.into()))
}

fn parse(resource: &Resource, text: &str) -> Result<Value> {
    match yaml::documents(text)?.as_slice() {
        [node] if infers_types(resource) => Ok(node.to_typed_json()),
        [node] => Ok(node.to_json()),
        _ => Err("must have exactly one YAML document".into()),
    }
}

/// Whether `true` and `7` are a boolean and a number. The kinds of API files convert each field themselves, and users have
/// only text.
fn infers_types(resource: &Resource) -> bool {
    resource.section_key().is_none() && resource.member != "user"
}

fn is_list(resource: &Resource, field: &str) -> bool {
    match resource.kind().ok().and_then(|kind| kind.section()) {
        Some(section) => schema::is_list(section, field),
        None => matches!((resource.member, field), ("user", GROUPS) | ("realm", "aliases")),
    }
}
