//! Tells declarations from exports, and from unrelated files in the same directory, such as those of CI or Compose.
//!
//! A document with a misspelled or missing top-level key is recognized by its fields, so that it gets an error instead
//! of being skipped.

use super::{Version, is_header};
use crate::transfer::{Kind, amster};
use quorate_crest::Object;
use quorate_files::{ObjectKind, clients::table::TYPE, section};
use quorate_tokens::settings::config::values::DeclaredType;
use serde_json::Value;

/// Sets of fields that unrelated files are unlikely to have without others.
const TYPICAL: [&[&str]; 5] = [&["scopes"], &["issuer", "clients"], &["secret"], &["grantTypes"], &["redirectUris"]];

/// A key that many other tools have, such as Prometheus for its list of rules.
const GROUPS: &str = "groups";

/// Whether a document is meant as a declaration.
pub fn is_declaration(document: &Object) -> bool {
    document.iter().any(|(key, value)| match value {
        // Other tools have lists of clients.
        Value::Array(_) if key == "clients" => {
            document.keys().all(|other| other == key || (other == "version" && Version::of(document).is_some()))
        }
        _ if key == GROUPS => has_groups(document, value),
        _ if is_section(key) => true,
        Value::Object(members) => is_object(members) || members.values().filter_map(Value::as_object).any(is_object),
        _ => false,
    })
}

/// Whether the value of `groups` in a document is that of a declaration.
fn has_groups(document: &Object, value: &Value) -> bool {
    let is_alone = document.keys().all(|key| key == GROUPS || is_header(key));
    let has_field = |group: &Value| section(ObjectKind::Group).fields().iter().any(|field| group.get(field).is_some());

    match value {
        Value::Object(groups) => is_alone || groups.values().any(has_field),
        Value::Null => is_alone,
        _ => is_alone && document.contains_key("realm"),
    }
}

/// Whether a JSON file has a member that only exports have. They may contain APIs and workload issuers, too.
pub fn is_export(document: &Object) -> bool {
    let is_of_export = |key: &str| matches!(key, "meta" | "global") || Kind::of_member(key).is_some();
    amster::is_one(document)
        || document.iter().any(|(key, value)| value.is_object() && is_of_export(key) && !is_section(key))
}

/// Whether a file is a JSON Schema, such as the one that editors need beside the declarations.
pub fn is_json_schema(document: &Object) -> bool {
    let dialect = document.get("$schema").and_then(Value::as_str);

    dialect.is_some_and(|url| url.contains("://json-schema.org/")) && document.contains_key("properties")
}

/// Whether a text that cannot be parsed has a top-level key of a declaration.
pub fn has_section(text: &str) -> bool {
    let has_rules = text.lines().any(|line| line.trim_start().starts_with("- name:"));
    let mut keys = text.lines().filter_map(|line| line.split_once(':')).map(|(key, _)| key.trim_matches(['"', '\'']));

    keys.any(|key| is_section(key) && !(key == GROUPS && has_rules))
}

fn is_section(key: &str) -> bool {
    quorate_files::kind_under(key).is_some()
}

/// Whether these are the fields of an API, a workload issuer or a short client.
fn is_object(fields: &Object) -> bool {
    let known =
        [ObjectKind::Api, ObjectKind::WorkloadIssuer, ObjectKind::Client].map(|kind| section(kind).fields()).concat();
    let is_known = |name: &String| known.contains(&name.as_str());

    // A security scheme of Swagger has `scopes` and a `type`, too.
    let is_client_type = |value: &Value| value.as_str().and_then(DeclaredType::from_name).is_some();

    fields.keys().all(is_known)
        && fields.get(TYPE).is_none_or(is_client_type)
        && TYPICAL.iter().any(|names| names.iter().all(|name| fields.contains_key(*name)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::transfer::yaml;

    #[test]
    fn declarations_are_told_from_other_files() {
        for (text, expected) in [
            ("apis:", true),
            ("{realm: alpha, clients: {orders: }}", true),
            ("clients: [orders]", true),
            ("api: {stock: {scopes: [read]}}", true),
            ("stock: {scopes: [read]}", true),
            ("client: {orders: {secret: x}}", true),
            ("workloadIssuer: {k8s: {issuer: x, clients: []}}", true),
            ("{api: {dashboard: true}, entryPoints: {web: {address: x}}}", false),
            ("{server: {port: 1}, clients: [{url: x}]}", false),
            ("services: {web: {image: x}}", false),
            ("outputs: {version: {description: x}}", false),
            ("securityDefinitions: {oauth: {type: oauth2, scopes: {}}}", false),
        ] {
            let document = yaml::documents(text).expect(text)[0].to_json();
            assert_eq!(is_declaration(document.as_object().expect(text)), expected, "{text}");
        }
    }
}
