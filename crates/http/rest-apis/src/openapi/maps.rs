//! Content without a named type is a plain map, in requests and in responses.
//!
//! Generated clients rename the members that a schema declares, and drop the others. If only the request declared the
//! settings of a client, writing back what was read would silently lose those with another spelling.

use super::operations;
use serde_json::{Map, Value, json};

const SCHEMA: &str = "/content/application~1json/schema";

/// Declares the maps of a document.
pub(crate) fn declare(document: &mut Value) {
    let items = document["paths"].as_object_mut().into_iter().flatten();

    for (_, item) in items.filter(|(key, _)| !is_action(key)) {
        operations(item).filter(|operation| returns_map(operation)).for_each(accept_map);
    }

    open_untyped_objects(document);
}

fn is_action(key: &str) -> bool {
    key.contains('?')
}

fn returns_map(operation: &Value) -> bool {
    let mut results = ["200", "201"].into_iter().filter_map(|status| operation["responses"][status].pointer(SCHEMA));

    results.any(is_untyped_object)
}

/// Replaces the schema of the request, unless it is that of a patch.
fn accept_map(operation: &mut Value) {
    let schema = operation.get_mut("requestBody").and_then(|body| body.pointer_mut(SCHEMA));

    if let Some(schema) = schema.filter(|schema| schema["properties"].is_object()) {
        *schema = json!({"type": "object", "description": "Members by name. `GET …?_api` at this path lists them."});
    }
}

/// Declares that an object without members of its own may have any. Generated clients otherwise reject or drop them.
fn open_untyped_objects(value: &mut Value) {
    if is_untyped_object(value)
        && let Value::Object(keywords) = value
    {
        // A client would add its own spellings of `_id` and `_rev`, which the server rejects in a request.
        keywords.remove("properties");
        keywords.insert("additionalProperties".to_owned(), true.into());
    }

    match value {
        Value::Array(elements) => elements.iter_mut().for_each(open_untyped_objects),
        Value::Object(members) => members.values_mut().for_each(open_untyped_objects),
        _ => {}
    }
}

fn is_untyped_object(schema: &Value) -> bool {
    let mut members = schema["properties"].as_object().into_iter().flat_map(Map::keys);

    schema["type"] == "object"
        && schema["additionalProperties"].is_null()
        && members.all(|name| name == "_id" || name == "_rev")
}
