//! Test support: checks that an OpenAPI document is consistent.

use super::OPENAPI;
use serde_json::Value;

/// Returns the component to which a value refers, or else the value itself.
fn resolved<'v>(document: &'v Value, value: &'v Value) -> &'v Value {
    let pointer = value["$ref"].as_str().and_then(|reference| reference.strip_prefix('#'));
    pointer.and_then(|pointer| document.pointer(pointer)).unwrap_or(value)
}

/// Fails unless a key with a query names just one action and its realm, and has only a POST.
fn check_action(query: &str, entry: &Value) {
    let name = query.trim_end_matches("&realm={realm}");
    assert!(name.chars().all(|c| c.is_ascii_alphabetic()), "{query}");

    let mut members = entry.as_object().expect("an entry").keys();
    assert!(members.all(|member| member == "post" || member == "parameters"), "{query}");
}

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
        let route = match path.split_once("?_action=") {
            Some((route, query)) => {
                check_action(query, entry);
                route
            }
            None => path.as_str(),
        };
        assert!(route.starts_with('/') && !route.contains(['#', '?']), "{path}");

        let declared: Vec<&str> = entry["parameters"]
            .as_array()
            .into_iter()
            .flatten()
            .filter_map(|p| resolved(document, p)["name"].as_str())
            .collect();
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
