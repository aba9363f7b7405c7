//! Test support: checks that an OpenAPI document is consistent.

use super::OPENAPI;
use serde_json::Value;

/// Fails if the document is not valid OpenAPI.
pub fn check(document: &Value) {
    fn references<'v>(value: &'v Value, found: &mut Vec<&'v str>) {
        match value {
            Value::Object(members) => {
                found.extend(members.get("$ref").and_then(Value::as_str));
                members.values().for_each(|value| references(value, found));
            }
            Value::Array(values) => values.iter().for_each(|value| references(value, found)),
            _ => {}
        }
    }
    assert_eq!(document["openapi"], OPENAPI);
    let mut found = Vec::new();
    references(document, &mut found);
    for reference in found {
        let pointer = reference.strip_prefix('#').expect("within the document");
        assert!(document.pointer(pointer).is_some(), "{reference}");
    }
    let mut ids = std::collections::BTreeSet::new();
    for (path, entry) in document["paths"].as_object().expect("paths") {
        assert!(path.starts_with('/') && !path.contains(['#', '?']), "{path}");
        let declared: Vec<&str> =
            entry["parameters"].as_array().into_iter().flatten().filter_map(|p| p["name"].as_str()).collect();
        let named: Vec<&str> = path.split(['{', '}']).skip(1).step_by(2).collect();
        assert_eq!(named, declared, "{path}");
        for (method, operation) in entry.as_object().expect("an entry").iter().filter(|(name, _)| *name != "parameters")
        {
            let id = operation["operationId"].as_str().expect("an id");
            assert!(ids.insert(id.to_owned()), "{id} twice");
            let answers = operation["responses"].as_object().expect("answers");
            assert!(answers.keys().any(|code| code.starts_with('2')), "{method} {path}");
            for code in ["400", "403", "404", "500", "503"] {
                assert!(answers.contains_key(code) || answers.contains_key("default"), "{method} {path} {code}");
            }
            for parameter in operation["parameters"].as_array().expect("parameters") {
                let named =
                    parameter.get("$ref").is_some() || parameter["name"].is_string() && parameter["in"].is_string();
                assert!(named, "{parameter}");
            }
            assert!(operation.get("requestBody").is_none() || !["get", "delete"].contains(&method.as_str()));
        }
    }
}
