//! The reference of API files, from their JSON Schema.

use super::{check, row, table_header};
use quorate_files::schema::{self, alternatives};
use serde_json::Value;
use std::collections::BTreeSet;

const INTRODUCTION: &str = "\
An API file is YAML or JSON with these keys. Keys that begin with `x-` are ignored, and any other key or field is an error.
A value can have a placeholder `&{NAME}`, which `--set NAME=VALUE` fills; `&{char:amp}{NAME}` is that text itself. [Validation](validate.md) describes how to check a file
in an editor or a pipeline.
";

fn is_keep(schema: &Value) -> bool {
    schema["required"][0] == "keep"
}

fn type_of(schema: &Value) -> String {
    let one = |schema: &Value| {
        if let Some(values) = schema["enum"].as_array() {
            let values: Vec<String> = values.iter().map(|value| format!("`{value}`").replace('"', "")).collect();
            return values.join(", ");
        }

        match schema["type"].as_str().or(schema["type"][0].as_str()) {
            Some("array") => format!("list of {}", type_of(&schema["items"])),
            Some("object") if is_keep(schema) => "`{keep: true}`".to_owned(),
            Some("object") => "mapping".to_owned(),
            Some("integer") if schema["maximum"].is_number() => {
                format!("{} to {}", schema["minimum"], schema["maximum"])
            }
            other => other.unwrap_or("any").to_owned(),
        }
    };

    let without_placeholders = alternatives(schema).into_iter().filter(|it| it["patternErrorMessage"].is_null());
    without_placeholders.map(one).collect::<Vec<_>>().join(" or ")
}

fn fields_of(object: &Value) -> Vec<&str> {
    object["properties"].as_object().into_iter().flatten().map(|(name, _)| name.as_str()).collect()
}

fn table(object: &Value, fields: &[&str]) -> String {
    let mut text = table_header(&["field", "type", "description"]);

    for name in fields {
        let field = &object["properties"][*name];
        let description = field["description"].as_str().unwrap_or_else(|| panic!("{name} has no description"));
        let is_required = object["required"].as_array().into_iter().flatten().any(|required| required == name);

        let name = format!("`{name}`{}", if is_required { " (required)" } else { "" });
        text += &row(&[&name, &type_of(field), description.trim_end_matches('.')]);
    }
    text
}

/// Returns a table for each mapping within a value.
fn nested(path: &str, schema: &Value) -> String {
    let mut text = String::new();

    for alternative in alternatives(schema).into_iter().filter(|alternative| !is_keep(alternative)) {
        if let Some(items) = alternative.get("items") {
            text += &nested(&format!("{path}[]"), items);
        }

        let fields = fields_of(alternative);
        if !fields.is_empty() {
            text += &format!("\n### `{path}`\n{}", table(alternative, &fields));
            text.extend(fields.iter().map(|name| nested(&format!("{path}.{name}"), &alternative["properties"][*name])));
        }
    }
    text
}

#[test]
fn api_files_are_up_to_date() {
    let (document, sections) = (schema::document(), quorate_files::KINDS.map(quorate_files::section));
    let keys: Vec<&str> =
        ["version", "realm", "$schema"].into_iter().chain(sections.iter().map(|it| it.outline().key)).collect();
    let mut body = format!("{INTRODUCTION}{}", table(&document, &keys));

    for section in sections {
        let (key, fields) = (section.outline().key, section.fields());
        let object = &document["properties"][key]["additionalProperties"];
        let parsed = BTreeSet::from_iter(fields.iter().copied());
        assert_eq!(BTreeSet::from_iter(fields_of(object)), parsed, "the schema and the parser of {key} differ");

        body += &format!("\n## `{key}`\n{}", table(object, &fields));
        body.extend(fields.iter().map(|name| nested(&format!("{key}.NAME.{name}"), &object["properties"][*name])));
    }
    check("file.md", "Fields of API files", &body);
}
