//! `?_api=complete`: the OpenAPI document for client generators, which is also `docs/reference/openapi.json`. Unlike
//! `?_api`, it is the same for all realms, and it names its types.
//!
//! | part                                        | code                       |
//! |---------------------------------------------|----------------------------|
//! | REST resources                              | [`quorate_crest::openapi`] |
//! | types of policies                           | `policies`                 |
//! | OAuth 2.0 and OpenID Connect                | `oauth2`                   |
//! | endpoints for gateways                      | `gateway`                  |
//! | content without a named type                | `maps`                     |
//! | values with one of several types            | `unions`                   |
//! | references in place of what would repeat    | `shared`                   |

mod gateway;
mod maps;
mod oauth2;
mod policies;
mod shared;
mod unions;

use serde_json::{Map, Value, json};

const ROOT: &str = "/realms/root";

/// Completes the document of the REST resources of the top-level realm. `deployment` is the URL with the context path.
pub fn complete(mut document: Value, deployment: &str) -> Value {
    policies::add_types(&mut document);

    let rest = document["paths"].as_object_mut().map(std::mem::take).unwrap_or_default();
    let rest = rest.into_iter().map(|(path, item)| for_any_realm("/json", &path, item));
    let oauth2 = oauth2::paths().map(|(path, item)| for_any_realm("/oauth2", &format!("{ROOT}/{path}"), item));
    document["paths"] = rest.chain(oauth2).chain(gateway::paths()).collect();

    document["servers"] = json!([{ "url": deployment }]);
    document["info"]["title"] = json!("Quorate");
    document["info"]["description"] = json!(
        "OAuth 2.0, OpenID Connect, checks by gateways, and administration. The parameter `realm` selects the realm."
    );

    let components = &mut document["components"];
    components["parameters"]["realm"] = json!({
        "name": "realm", "in": "query", "description": "Path of the realm, such as `/alpha`; the default is `/`",
        "schema": {"type": "string"},
    });
    components["parameters"]["realmOfAction"] = json!({
        "name": "realm", "in": "path", "required": true, "description": "Path of the realm, such as `/` or `/alpha`",
        "schema": {"type": "string", "minLength": 1},
    });
    components["securitySchemes"]["clientSecret"] = json!({"type": "http", "scheme": "basic"});
    for (name, schema) in oauth2::schemas().into_iter().chain(gateway::schemas()) {
        components["schemas"][name] = schema;
    }

    maps::declare(&mut document);
    unions::use_one_of(&mut document["components"]["schemas"]);
    shared::move_to_components(&mut document);
    document
}

/// Returns a path below `service` with its item. A parameter replaces the realm in the path, which would override it.
fn for_any_realm(service: &str, path: &str, mut item: Value) -> (String, Value) {
    let key = format!("{service}{}", path.trim_start_matches(ROOT));
    if !path.starts_with(ROOT) {
        return (key, item);
    }

    operations(&mut item).for_each(remove_realm_from_id);

    // Generated clients cannot add a query parameter to the query in the key of an action.
    if key.contains('?') {
        add_parameter(&mut item, "realmOfAction");
        return (key + "&realm={realm}", item);
    }

    operations(&mut item).for_each(|operation| add_parameter(operation, "realm"));
    (key, item)
}

fn operations(item: &mut Value) -> impl Iterator<Item = &mut Value> {
    item.as_object_mut().into_iter().flat_map(Map::values_mut).filter(|member| member.is_object())
}

fn remove_realm_from_id(operation: &mut Value) {
    if let Some(Value::String(id)) = operation.get_mut("operationId") {
        *id = id.trim_start_matches("realms_root_").to_owned();
    }
}

/// Adds a shared parameter to an operation or a path.
fn add_parameter(target: &mut Value, name: &str) {
    let reference = json!({"$ref": format!("#/components/parameters/{name}")});

    match &mut target["parameters"] {
        Value::Array(parameters) => parameters.push(reference),
        absent => *absent = Value::Array(vec![reference]),
    }
}

/// Returns the schema of an object. Each entry has the names of members, separated by spaces, and their schema.
fn object(members: &[(&str, &Value)]) -> Value {
    let properties = members
        .iter()
        .flat_map(|(names, schema)| names.split_whitespace().map(|name| (name.to_owned(), (*schema).clone())));
    json!({ "type": "object", "properties": Map::from_iter(properties) })
}
