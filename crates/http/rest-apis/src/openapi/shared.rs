//! Replaces the responses and parameters that most operations have by references.

use quorate_crest::error::reason;
use serde_json::{Map, Value, json};

/// Moves error responses and the header `Accept-API-Version` to `components`.
pub(crate) fn move_to_components(document: &mut Value) {
    let mut components = document["components"].take();

    let items = document["paths"].as_object_mut().into_iter().flat_map(Map::values_mut);
    for operation in items.filter_map(Value::as_object_mut).flat_map(Map::values_mut) {
        for (status, response) in operation.get_mut("responses").and_then(Value::as_object_mut).into_iter().flatten() {
            if let Some(name) = error_name(status, response) {
                share(&mut components, "responses", &name, response);
            }
        }

        for parameter in operation.get_mut("parameters").and_then(Value::as_array_mut).into_iter().flatten() {
            if let Some(name) = version_header_name(parameter) {
                share(&mut components, "parameters", &name, parameter);
            }
        }
    }

    document["components"] = components;
}

/// Returns a name such as `NotFoundError` for a response that is an error.
fn error_name(status: &str, response: &Value) -> Option<String> {
    let status = status.parse().ok().filter(|status| *status >= 400)?;
    let (_, schema) = response["content"]["application/json"]["schema"]["$ref"].as_str()?.rsplit_once('/')?;

    Some(format!("{}{schema}", reason(status).replace(' ', "")))
}

/// Returns a name such as `requiredVersion1.0-2.1` for the header of a resource with these versions.
fn version_header_name(parameter: &Value) -> Option<String> {
    if parameter["name"] != "Accept-API-Version" {
        return None;
    }

    let (_, versions) = parameter["schema"]["pattern"].as_str()?.strip_suffix(")$")?.rsplit_once('(')?;
    let kind = if parameter["required"] == true { "requiredVersion" } else { "version" };

    Some(format!("{kind}{}", versions.replace('\\', "").replace('|', "-")))
}

/// Replaces `value` by a reference, unless `name` already stands for something else.
fn share(components: &mut Value, section: &str, name: &str, value: &mut Value) {
    let component = &mut components[section][name];
    if component.is_null() {
        *component = value.clone();
    }

    if component == value {
        *value = json!({"$ref": format!("#/components/{section}/{name}")});
    }
}
