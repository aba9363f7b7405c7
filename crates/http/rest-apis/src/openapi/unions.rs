//! Values that have one of several JSON types, such as a host: a string, or an object with a base path.

use serde_json::Value;

/// Writes each union that includes a named type as `oneOf`, with plain references. In any other form, the generator
/// for TypeScript drops the other alternatives, and reads a string as `{}`.
pub(crate) fn use_one_of(value: &mut Value) {
    match value {
        Value::Array(elements) => elements.iter_mut().for_each(use_one_of),
        Value::Object(keywords) => {
            if let Some(Value::Array(alternatives)) = keywords.get("anyOf")
                && alternatives.iter().any(|alternative| without_description(alternative)["$ref"].is_string())
            {
                let alternatives = alternatives.iter().map(without_description).cloned().collect();

                keywords.remove("anyOf");
                keywords.insert("oneOf".to_owned(), alternatives);
            }
            keywords.values_mut().for_each(use_one_of);
        }
        _ => {}
    }
}

/// A reference with a description is wrapped in `allOf`. Returns that reference, or else the schema itself.
fn without_description(schema: &Value) -> &Value {
    schema.pointer("/allOf/0").unwrap_or(schema)
}
