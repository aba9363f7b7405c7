//! Schemas with names, from which generated clients get their types.
//!
//! Such a schema is self-contained: it is a reference, beside the definitions of all types that it uses.
//!
//! ```json
//! {"$ref": "#/components/schemas/Team", "components": {"schemas": {"Team": {}, "Owner": {}}}}
//! ```
//!
//! A document for client generators collects the definitions. All other descriptors have them inline.

use schemars::{JsonSchema, Schema, generate::SchemaSettings, transform::RecursiveTransform};
use serde_json::{Map, Value, json};

const PREFIX: &str = "#/components/schemas/";

/// Returns the schema of a type that is not recursive. An `Option` may be left out, but is not `null`, unless it has
/// `#[schemars(extend("nullable" = true))]`.
pub fn of<T: JsonSchema>() -> Value {
    let settings = SchemaSettings::default().with(|settings| settings.definitions_path = "/components/schemas".into());
    let mut generator = settings.with_transform(RecursiveTransform(simplify)).into_generator();

    let mut schema = generator.subschema_for::<T>().to_value();
    schema["components"]["schemas"] = generator.take_definitions(true).into();
    schema
}

/// Gives a name to the schema of content that has no type.
pub fn named(name: &str, definition: Value) -> Value {
    let mut schema = reference(name);
    schema["components"]["schemas"][name] = definition;
    schema
}

/// Returns a reference to a definition.
pub fn reference(name: &str) -> Value {
    json!({"$ref": format!("{PREFIX}{name}")})
}

/// Removes the `null` of an `Option`, and the formats of Rust's unsigned numbers.
fn simplify(schema: &mut Schema) {
    let Some(schema) = schema.as_object_mut() else { return };

    if let Some(Value::Array(types)) = schema.get_mut("type") {
        types.retain(|name| name != "null");
    }

    if let Some(Value::Array(alternatives)) = schema.get_mut("anyOf") {
        alternatives.retain(|alternative| alternative["type"] != "null");

        if let [Value::Object(only)] = alternatives.as_mut_slice() {
            let only = std::mem::take(only);
            schema.remove("anyOf");
            add_missing(schema, only);
        }
    }

    if schema.get("format").and_then(Value::as_str).is_some_and(|format| format.starts_with("uint")) {
        schema.insert("format".to_owned(), "int64".into());
    }
}

/// Adds keywords that a schema lacks. So the description of a field wins over that of its type.
fn add_missing(schema: &mut Map<String, Value>, keywords: Map<String, Value>) {
    for (keyword, value) in keywords {
        schema.entry(keyword).or_insert(value);
    }
}

/// Returns the name to which a schema refers.
pub(crate) fn name(schema: &Value) -> Option<&str> {
    schema.get("$ref")?.as_str()?.strip_prefix(PREFIX)
}

/// Returns the definitions of a schema, by name.
pub(crate) fn definitions(schema: &Value) -> impl Iterator<Item = (&String, &Value)> {
    schema["components"]["schemas"].as_object().into_iter().flatten()
}

/// Returns the definition to which a schema refers.
pub(crate) fn definition(schema: &Value) -> Option<&Value> {
    schema["components"]["schemas"].get(name(schema)?)
}

/// Returns a schema without references. One without a name is unchanged.
pub fn inlined(schema: &Value) -> Value {
    let mut inlined = definition(schema).unwrap_or(schema).clone();
    replace_references(&mut inlined, &schema["components"]["schemas"]);
    inlined
}

fn replace_references(value: &mut Value, definitions: &Value) {
    let definition = name(value).and_then(|name| definitions[name].as_object());

    match value {
        Value::Array(elements) => elements.iter_mut().for_each(|element| replace_references(element, definitions)),
        Value::Object(members) => {
            if let Some(definition) = definition {
                members.remove("$ref");
                add_missing(members, definition.clone());
            }
            members.values_mut().for_each(|member| replace_references(member, definitions));
        }
        _ => {}
    }
}
