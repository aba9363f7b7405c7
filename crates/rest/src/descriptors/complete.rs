//! `?_api=complete`: the OpenAPI document for client generators. Unlike `?_api`, it is the same for all realms, and has
//! the OAuth 2.0 endpoints and the types of policies.

use super::{oauth2, policies};
use serde_json::{Map, Value, json};

const ROOT: &str = "/realms/root";

/// Converts the document of the top-level realm. `deployment` is the URL with the context path.
pub(super) fn document(mut document: Value, deployment: &str) -> Value {
    policies::add_types(&mut document);
    let rest = document["paths"].as_object_mut().map(std::mem::take).unwrap_or_default();
    let all = rest
        .into_iter()
        .map(|(path, item)| ("/json", path, item))
        .chain(oauth2::paths().map(|(path, item)| ("/oauth2", format!("{ROOT}/{path}"), item)));
    let paths: Map<String, Value> = all
        .map(|(service, path, mut item)| {
            if path.starts_with(ROOT) {
                item.as_object_mut().into_iter().flat_map(Map::values_mut).for_each(add_realm);
            }
            // A realm in the path would override the parameter.
            (format!("{service}{}", path.trim_start_matches(ROOT)), item)
        })
        .collect();
    document["paths"] = paths.into();
    document["servers"] = json!([{ "url": deployment }]);
    document["info"]["title"] = json!("Quorate");
    document["info"]["description"] =
        json!("OAuth 2.0, OpenID Connect and administration. The parameter `realm` selects the realm.");
    let components = &mut document["components"];
    components["parameters"]["realm"] = json!({
            "name": "realm", "in": "query", "description": "Path of the realm, such as `/alpha`; the default is `/`",
            "schema": {"type": "string"},
    });
    components["securitySchemes"]["clientSecret"] = json!({"type": "http", "scheme": "basic"});
    components["securitySchemes"]["accessToken"] = json!({"type": "http", "scheme": "bearer"});
    for (name, schema) in oauth2::schemas() {
        components["schemas"][name] = schema;
    }
    document
}

fn add_realm(operation: &mut Value) {
    if let Some(Value::String(id)) = operation.get_mut("operationId") {
        *id = id.trim_start_matches("realms_root_").to_owned();
    }
    if let Some(Value::Array(parameters)) = operation.get_mut("parameters") {
        parameters.push(json!({"$ref": "#/components/parameters/realm"}));
    }
}

/// Returns a reference to a named schema.
pub(super) fn reference(name: &str) -> Value {
    json!({ "$ref": format!("#/components/schemas/{name}") })
}

/// Returns the schema of an object. Each entry has the names of members, separated by spaces, and their schema.
pub(super) fn object(members: &[(&str, &Value)]) -> Value {
    let properties = members
        .iter()
        .flat_map(|(names, schema)| names.split_whitespace().map(|name| (name.to_owned(), (*schema).clone())));
    json!({ "type": "object", "properties": Map::from_iter(properties) })
}
