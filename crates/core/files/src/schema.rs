//! The JSON Schema of API files.
//!
//! It is derived from the schemas of the REST API. This module adds only what is different in a file.

use crate::{KINDS, keywords::allow, section::Section};
use serde_json::{Value, json};

/// Returns the schema of an object in a section.
fn of_object(section: &dyn Section) -> Value {
    let mut object = section.schema();

    adapt(&mut object);
    object
}

/// Whether a field takes a list, and no boolean or text.
pub fn is_list(section: &dyn Section, field: &str) -> bool {
    let object = of_object(section);
    let takes = |name: &str| {
        let mut alternatives = alternatives(&object["properties"][field]).into_iter();
        alternatives.any(|schema| schema["type"] == name && schema.get("pattern").is_none())
    };

    takes("array") && !takes("boolean") && !takes("string")
}

/// Returns the schema of a file. It uses draft 7, which all editors support.
pub fn document() -> Value {
    let mut properties = json!({
        "$schema": {"type": "string", "description": "Path or URL of this schema, for editors."},
        "version": {
            "type": "integer",
            "enum": [2],
            "description": "With 2, the file is complete: a field that it leaves out returns to its default.",
        },
        "realm": {"type": "string", "description": "Realm of the objects; `--realm` or the login's if it is left out."},
        "workload-issuers": {"$ref": "#/properties/workloadIssuers", "doNotSuggest": true},
    });

    for section in KINDS.map(crate::section) {
        let outline = section.outline();
        let mut object = of_object(section);
        if object.get("required").is_none() {
            object["type"] = json!(["object", "null"]);
        }

        properties[outline.key] =
            json!({"type": ["object", "null"], "description": outline.description, "additionalProperties": object});
    }

    json!({
        "$schema": "http://json-schema.org/draft-07/schema#",
        "title": "Quorate API file",
        "type": "object",
        "properties": properties,
        "patternProperties": {"^x-": {"description": "Ignored: a place for YAML anchors."}},
        "additionalProperties": false,
        "dependencies": {"restrictions": ["version"]},
    })
}

/// Returns the schemas of which a value must match one.
pub fn alternatives(schema: &Value) -> Vec<&Value> {
    match schema["anyOf"].as_array() {
        Some(listed) => listed.iter().flat_map(alternatives).collect(),
        None => vec![schema],
    }
}

/// Converts a schema of the REST API: files have no unknown fields, and may have placeholders.
fn adapt(schema: &mut Value) {
    let Some(keywords) = schema.as_object_mut() else { return };
    keywords.remove("format");

    for (keyword, value) in keywords.iter_mut() {
        match (keyword.as_str(), value) {
            ("properties", Value::Object(fields)) => fields.values_mut().for_each(adapt),
            ("anyOf", Value::Array(listed)) => listed.iter_mut().for_each(adapt),
            ("items" | "additionalProperties", inner) => adapt(inner),
            ("type", types) if types.as_array().is_some_and(|types| types.len() == 1) => *types = types[0].take(),
            ("description", Value::String(text)) => *text = text.replace('\n', " "),
            _ => {}
        }
    }

    if keywords.contains_key("properties") {
        keywords.insert("additionalProperties".to_owned(), false.into());
    }
    let is_nullable = keywords.remove("nullable").is_some();

    if schema.get("enum").is_some() || schema["type"] == "integer" || schema["type"] == "boolean" {
        let message = "Expected a value of this field's type, or a placeholder such as &{NAME}.";
        allow(schema, json!({"type": "string", "pattern": "&\\{.+\\}", "patternErrorMessage": message}));
    }
    if is_nullable {
        allow(schema, json!({"type": "null"}));
    }
}
