//! Validation of a client's value for an attribute, and the attribute's JSON schema.

use crate::error::Error;
use quorate_app::state::{
    principal::is_name,
    settings::{Attribute, Form},
    views::Object,
};
use serde_json::{Value, json};

/// Largest integer: attributes are 32 bits wide.
const MAX_INT: i64 = i32::MAX as i64;

/// Maximum number of entries of a list or map.
const MAX_ENTRIES: usize = 10_000;

/// Converts a client's value to the stored form; `null` means unset.
pub(super) fn coerce(attribute: &Attribute, value: &Value) -> Result<Value, Error> {
    let entries = value.as_array().map(Vec::len).or_else(|| value.as_object().map(Object::len));
    Error::at_most(attribute.label, entries.unwrap_or_default(), MAX_ENTRIES, "entries")?;
    let coerced = match (attribute.form, value) {
        (_, Value::Null) => return Ok(attribute.default.value()),
        (Form::Text(_) | Form::Choice(_) | Form::Unset | Form::Group, Value::String(text)) if text.is_empty() => {
            return Ok(attribute.default.value());
        }
        (Form::Flag, Value::Bool(_)) => Some(value.clone()),
        (Form::Flag, Value::String(text)) if text.eq_ignore_ascii_case("true") => Some(true.into()),
        (Form::Flag, Value::String(text)) if text.eq_ignore_ascii_case("false") => Some(false.into()),
        (Form::Int(least), Value::Number(number)) => integer(number.as_i64(), least),
        (Form::Int(least), Value::String(text)) => integer(text.parse().ok(), least),
        (Form::Range(least, most), _) => return in_range(attribute, value, least, most),
        (Form::Text(check), Value::String(text)) => check(text).then(|| value.clone()),
        (Form::Group, Value::String(text)) => is_name(text).then(|| value.clone()),
        (Form::Choice(of), Value::String(text)) => choose(of, text),
        (Form::Choice(of), Value::Bool(flag)) => choose(of, &flag.to_string()),
        (Form::List(check), Value::Array(values)) => list(values, check),
        (Form::List(check), Value::String(_)) => list(std::slice::from_ref(value), check),
        (Form::Map, Value::Object(map)) => map.values().all(Value::is_string).then(|| value.clone()),
        _ => None,
    };
    coerced.ok_or_else(|| Error::invalid_value(attribute.label))
}

/// Returns the JSON schema of an attribute, without help text.
pub(super) fn json_schema(attribute: &Attribute, order: usize) -> Value {
    let (kind, more) = match attribute.form {
        Form::Flag => ("boolean", json!({})),
        Form::Int(_) => ("integer", json!({})),
        Form::Range(least, most) => ("integer", json!({"minimum": least, "maximum": most})),
        Form::List(_) => ("array", json!({"items": {"type": "string"}})),
        Form::Map => ("object", json!({"patternProperties": {".*": {"type": "string"}}})),
        Form::Choice(of) => ("string", json!({"enum": of})),
        Form::Secret => ("string", json!({"format": "password"})),
        Form::Text(_) | Form::Unset | Form::Dropped | Form::Group | Form::Others => ("string", json!({})),
    };
    let mut schema = json!({
        "title": attribute.label, "description": "", "propertyOrder": order * 100, "required": false, "type": kind,
        "exampleValue": "",
    });
    if let (Value::Object(schema), Value::Object(more)) = (&mut schema, more) {
        schema.extend(more);
    }
    schema
}

fn integer(number: Option<i64>, least: i64) -> Option<Value> {
    number.filter(|number| (least..=MAX_INT).contains(number)).map(Value::from)
}

fn in_range(attribute: &Attribute, value: &Value, least: i64, most: i64) -> Result<Value, Error> {
    let number = value.as_i64().or_else(|| value.as_str()?.parse().ok());

    match number.filter(|number| (least..=most).contains(number)) {
        Some(number) => Ok(number.into()),
        None => Err(Error::bad_request(format!("{} must be an integer from {least} to {most}", attribute.name))),
    }
}

fn choose(of: &[&str], text: &str) -> Option<Value> {
    of.iter().find(|known| known.eq_ignore_ascii_case(text)).map(|known| (*known).into())
}

fn list(values: &[Value], check: fn(&str) -> bool) -> Option<Value> {
    let (mut strings, mut seen) = (Vec::new(), std::collections::HashSet::new());
    for value in values.iter().filter(|value| !value.is_null()) {
        let text = match value {
            Value::String(text) => text.clone(),
            Value::Number(number) => number.to_string(),
            _ => return None,
        };
        if !check(&text) {
            return None;
        }
        // A list is a set: duplicates are dropped.
        if seen.insert(text.clone()) {
            strings.push(Value::String(text));
        }
    }
    Some(Value::Array(strings))
}
