//! Changes to the JSON Schema of a section's fields.

use quorate_crest::Object;
use serde_json::{Value, json};

/// Lets each field of an object be `{keep: true}`, other than the `fixed` ones.
pub fn with_keep(mut object: Value, fixed: &[&str]) -> Value {
    let keep = json!({"const": true, "description": "Leaves this field as it is on the server. Needs `version: 2`."});
    let kept = json!({"type": "object", "required": ["keep"], "properties": {"keep": keep}});

    for (name, field) in object["properties"].as_object_mut().into_iter().flat_map(Object::iter_mut) {
        if !fixed.contains(&name.as_str()) {
            allow(field, kept.clone());
        }
    }
    object
}

/// Adds an alternative to a schema. The description stays outside, where editors look for it.
pub fn allow(schema: &mut Value, alternative: Value) {
    let description = schema.as_object_mut().and_then(|keywords| keywords.remove("description"));

    *schema = json!({"anyOf": [schema.take(), alternative]});
    if let Some(description) = description {
        schema["description"] = description;
    }
}
