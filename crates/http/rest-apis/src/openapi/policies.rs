//! Types of policies in OpenAPI. Subjects and conditions come from the catalogue of the policy engine.

use super::object;
use quorate_crest::{named_schema::reference, openapi::for_openapi};
use quorate_policy::catalogue::{self, Item};
use serde_json::{Value, json};

/// Returns one object with the members of all types. Generators handle this better than a recursive `oneOf`.
fn tree(name: &str, types: &[Item]) -> Value {
    let names: Vec<_> = types.iter().map(|item| item.name).collect();
    let mut tree =
        json!({"type": "object", "required": ["type"], "properties": {"type": {"type": "string", "enum": names}}});
    let members = |item: &Item| item.content["config"]["properties"].as_object().cloned().unwrap_or_default();
    for (member, schema) in types.iter().flat_map(members) {
        let users: Vec<_> =
            types.iter().filter(|item| members(item).contains_key(&member)).map(|item| item.name).collect();
        tree["properties"][&member] = match member.as_str() {
            "subject" | "condition" => reference(name),
            "subjects" | "conditions" => json!({"type": "array", "items": reference(name)}),
            _ => {
                let mut schema = for_openapi(&schema);
                schema["description"] = format!("For {}", users.join(", ")).into();
                schema["nullable"] = true.into();
                schema
            }
        };
    }
    tree
}

/// Adds the schemas, and uses them in the operations of `policies`.
pub(super) fn add_types(document: &mut Value) {
    let [text, boolean] = &["string", "boolean"].map(|name| json!({ "type": name }));
    let list = |items: &Value| json!({"type": "array", "items": items});
    let schemas = &mut document["components"]["schemas"];
    schemas["PolicySubject"] = tree("PolicySubject", &catalogue::subject_types());
    schemas["PolicyCondition"] = tree("PolicyCondition", &catalogue::condition_types(false));
    schemas["Policy"] = object(&[
        ("_id _rev name applicationName resourceTypeUuid", text),
        ("description", &json!({"type": "string", "nullable": true})),
        ("active", boolean),
        ("resources", &list(text)),
        ("actionValues", &json!({"type": "object", "additionalProperties": boolean})),
        ("subject", &reference("PolicySubject")),
        ("condition", &reference("PolicyCondition")),
        ("resourceAttributes", &list(&object(&[("type propertyName", text), ("propertyValues", &list(text))]))),
    ]);
    for (operation, inside) in [
        ("/get/responses/200", "/properties/result/items"),
        ("/post/requestBody", ""),
        ("/post/responses/201", ""),
        ("~1{id}/get/responses/200", ""),
        ("~1{id}/put/requestBody", ""),
        ("~1{id}/put/responses/200", ""),
        ("~1{id}/put/responses/201", ""),
    ] {
        if let Some(schema) = document.pointer_mut(&format!(
            "/paths/~1realms~1root~1policies{operation}/content/application~1json/schema{inside}"
        )) {
            *schema = reference("Policy");
        }
    }
}
