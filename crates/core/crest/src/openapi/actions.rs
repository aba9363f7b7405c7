//! One operation for each action, so that a generated client has its request and result types.
//!
//! OpenAPI allows one POST for each key of `paths`, so the key contains the action: `/apis/{id}?_action=test`. Such an
//! operation must have no query parameters: generated clients would append them after a second `?`, or replace the
//! query with them. A fragment does not work either, because some clients append the query to it and send neither.

use super::{answer, body, for_openapi, put};
use crate::{Action, named_schema};
use serde_json::{Map, Value, json};

/// Adds an action of `path`. It has the headers, errors, tags and credentials of the operation `common`.
pub(super) fn add(paths: &mut Map<String, Value>, path: &str, common: &Value, action: &Action) {
    let id = common["operationId"].as_str().unwrap_or_default();
    let parameters = common["parameters"].as_array().into_iter().flatten();

    let mut operation = common.clone();
    operation["operationId"] = format!("{id}_{}", action.name).into();
    operation["summary"] = action.text.into();
    operation["parameters"] = parameters.filter(|parameter| parameter["in"] == "header").cloned().collect();
    operation["requestBody"] = request(action);
    operation["responses"] = responses(common, action);

    let entry = Map::from_iter([("post".to_owned(), operation)]);
    put(paths, &format!("{path}?_action={}", action.name), entry);
}

fn request(action: &Action) -> Value {
    let schema = (action.request)();
    let definition = named_schema::definition(&schema).unwrap_or(&schema);

    body(for_openapi(&schema), definition.get("required").is_some())
}

fn responses(common: &Value, action: &Action) -> Value {
    let (status, success) = match action.response {
        Some(schema) => ("200", answer("The result", for_openapi(&schema()))),
        None => ("204", json!({"description": "Done"})),
    };

    let mut responses = common["responses"].as_object().cloned().unwrap_or_default();
    responses.retain(|code, _| !code.starts_with('2'));
    responses.insert(status.to_owned(), success);
    Value::Object(responses)
}
