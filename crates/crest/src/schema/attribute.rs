//! Attributes of a schema: types, validation and defaults.

use crate::{Error, Object};
use quorate_app::state::principal::is_name;
use serde_json::{Map, Value, json};

/// Largest integer: attributes are 32 bits wide.
const MAX_INT: i64 = i32::MAX as i64;

/// Maximum number of entries of a list or map.
const MAX_ENTRIES: usize = 10_000;

/// AM's marker for "nothing selected". It is stored and returned unchanged.

/// Type of an attribute's value.
#[derive(Clone, Copy, Debug)]
pub enum Form {
    /// Boolean.
    Flag,
    /// Integer with this minimum.
    Int(i64),
    /// String that passes the check.
    Text(fn(&str) -> bool),
    /// One of these strings. Letter case is ignored; the spelling listed here is stored.
    Choice(&'static [&'static str]),
    /// List of strings that each pass the check.
    List(fn(&str) -> bool),
    /// Map of strings.
    Map,
    /// Attribute that AM has and this server does not support. A value is refused, because it would have no effect.
    Unset,
    /// Write-only. [`Schema::read`](super::Schema::read) returns it separately; it is never stored or shown here.
    Secret,
    /// Accepted but not stored; shown as unset.
    Dropped,
    /// Name of a group; never wrapped, never inherited.
    Group,
    /// Stands for all unlisted attributes. They are stored unchanged, within size limits.
    Others,
}

/// Default value.
#[derive(Clone, Copy, Debug)]
pub enum Default {
    /// No default: the attribute is unset.
    None,
    /// No default, and not shown while unset, so that AM can read what is exported from here.
    Hidden,
    /// Boolean.
    Flag(bool),
    /// Integer.
    Int(i64),
    /// String.
    Text(&'static str),
    /// List of strings.
    List(&'static [&'static str]),
    /// Empty map.
    Map,
}

impl Default {
    pub(super) fn value(self) -> Value {
        match self {
            Self::None | Self::Hidden => Value::Null,
            Self::Flag(flag) => flag.into(),
            Self::Int(number) => number.into(),
            Self::Text(text) => text.into(),
            Self::List(list) => list.into(),
            Self::Map => Value::Object(Map::new()),
        }
    }
}

/// Attribute of a schema.
#[derive(Clone, Copy, Debug)]
pub struct Attribute {
    /// Name in the API.
    pub name: &'static str,
    /// Label in the console and in error messages.
    pub label: &'static str,
    /// Type of the value.
    pub form: Form,
    /// Value of an attribute that is not set.
    pub default: Default,
}

impl Attribute {
    /// Creates a boolean attribute.
    pub const fn flag(name: &'static str, label: &'static str, default: bool) -> Self {
        Self { name, label, form: Form::Flag, default: Default::Flag(default) }
    }

    /// Creates an integer attribute with the minimum `least`.
    pub const fn int(name: &'static str, label: &'static str, least: i64, default: i64) -> Self {
        Self { name, label, form: Form::Int(least), default: Default::Int(default) }
    }

    /// Creates a string attribute that accepts any string and is unset by default.
    pub const fn text(name: &'static str, label: &'static str) -> Self {
        Self { name, label, form: Form::Text(any), default: Default::None }
    }

    /// Creates a string attribute whose value must pass `check`; unset by default.
    pub const fn checked(name: &'static str, label: &'static str, check: fn(&str) -> bool) -> Self {
        Self { name, label, form: Form::Text(check), default: Default::None }
    }

    /// Creates a string attribute with a default.
    pub const fn default_text(name: &'static str, label: &'static str, default: &'static str) -> Self {
        Self { name, label, form: Form::Text(any), default: Default::Text(default) }
    }

    /// Creates a string attribute whose value must pass `check`, with a default.
    pub const fn checked_or(
        name: &'static str,
        label: &'static str,
        check: fn(&str) -> bool,
        default: &'static str,
    ) -> Self {
        Self { name, label, form: Form::Text(check), default: Default::Text(default) }
    }

    /// Creates an attribute whose value is one of `of`. An empty `default` means unset.
    pub const fn choice(
        name: &'static str,
        label: &'static str,
        of: &'static [&'static str],
        default: &'static str,
    ) -> Self {
        let default = if default.is_empty() { Default::None } else { Default::Text(default) };
        Self { name, label, form: Form::Choice(of), default }
    }

    /// Creates a list attribute that accepts any strings; empty by default.
    pub const fn list(name: &'static str, label: &'static str) -> Self {
        Self::list_of(name, label, any, &[])
    }

    /// Creates a list attribute whose strings must pass `check`.
    pub const fn list_of(
        name: &'static str,
        label: &'static str,
        check: fn(&str) -> bool,
        default: &'static [&'static str],
    ) -> Self {
        Self { name, label, form: Form::List(check), default: Default::List(default) }
    }

    /// Creates a map attribute; empty by default.
    pub const fn map(name: &'static str, label: &'static str) -> Self {
        Self { name, label, form: Form::Map, default: Default::Map }
    }

    /// Creates an attribute of type [`Form::Unset`].
    pub const fn unset(name: &'static str, label: &'static str) -> Self {
        Self { name, label, form: Form::Unset, default: Default::None }
    }

    /// Creates an attribute of type [`Form::Secret`].
    pub const fn secret(name: &'static str, label: &'static str) -> Self {
        Self { name, label, form: Form::Secret, default: Default::None }
    }

    /// Creates an attribute of type [`Form::Dropped`].
    pub const fn dropped(name: &'static str, label: &'static str) -> Self {
        Self { name, label, form: Form::Dropped, default: Default::None }
    }

    /// Creates an attribute of type [`Form::Group`].
    pub const fn group(name: &'static str, label: &'static str) -> Self {
        Self { name, label, form: Form::Group, default: Default::None }
    }

    /// Creates an attribute of type [`Form::Others`].
    pub const fn others(label: &'static str) -> Self {
        Self { name: "", label, form: Form::Others, default: Default::None }
    }

    /// Returns the stored value from the section's values `own`, else the default; `null` if unset. Returns `None` for
    /// secrets, whose values are not stored here, for [`Form::Others`], and for [`Default::Hidden`].
    pub(super) fn shown(&self, own: Option<&Object>) -> Option<Value> {
        let stored = match self.form {
            Form::Secret | Form::Others => return None,
            Form::Dropped => None,
            _ => own.and_then(|own| own.get(self.name)).cloned(),
        };
        let value = stored.unwrap_or_else(|| self.default.value());
        (!value.is_null() || !matches!(self.default, Default::Hidden)).then_some(value)
    }

    /// Whether it is never wrapped.
    pub(super) fn is_bare(&self) -> bool {
        matches!(self.form, Form::Secret | Form::Unset | Form::Group)
    }

    /// Whether a group can set it: secrets, unsupported attributes and the group's name cannot be shared.
    pub fn is_shared(&self) -> bool {
        !self.is_bare()
    }

    /// Converts a client's value to the stored form; `null` means unset.
    pub(super) fn coerce(&self, value: &Value) -> Result<Value, Error> {
        let entries = value.as_array().map(Vec::len).or_else(|| value.as_object().map(Object::len));
        Error::at_most(self.label, entries.unwrap_or_default(), MAX_ENTRIES, "entries")?;
        let coerced = match (self.form, value) {
            (_, Value::Null) => return Ok(self.default.value()),
            (Form::Text(_) | Form::Choice(_) | Form::Unset | Form::Group, Value::String(text)) if text.is_empty() => {
                return Ok(self.default.value());
            }
            (Form::Flag, Value::Bool(_)) => Some(value.clone()),
            (Form::Flag, Value::String(text)) if text.eq_ignore_ascii_case("true") => Some(true.into()),
            (Form::Flag, Value::String(text)) if text.eq_ignore_ascii_case("false") => Some(false.into()),
            (Form::Int(least), Value::Number(number)) => integer(number.as_i64(), least),
            (Form::Int(least), Value::String(text)) => integer(text.parse().ok(), least),
            (Form::Text(check), Value::String(text)) => check(text).then(|| value.clone()),
            (Form::Group, Value::String(text)) => is_name(text).then(|| value.clone()),
            (Form::Choice(of), Value::String(text)) => choose(of, text),
            (Form::Choice(of), Value::Bool(flag)) => choose(of, &flag.to_string()),
            (Form::List(check), Value::Array(values)) => list(values, check),
            (Form::List(check), Value::String(_)) => list(std::slice::from_ref(value), check),
            (Form::Map, Value::Object(map)) => map.values().all(Value::is_string).then(|| value.clone()),
            _ => None,
        };
        coerced.ok_or_else(|| Error::invalid_value(self.label))
    }

    pub(super) fn json_schema(&self, order: usize) -> Value {
        let (kind, more) = match self.form {
            Form::Flag => ("boolean", json!({})),
            Form::Int(_) => ("integer", json!({})),
            Form::List(_) => ("array", json!({"items": {"type": "string"}})),
            Form::Map => ("object", json!({"patternProperties": {".*": {"type": "string"}}})),
            Form::Choice(of) => ("string", json!({"enum": of})),
            Form::Secret => ("string", json!({"format": "password"})),
            Form::Text(_) | Form::Unset | Form::Dropped | Form::Group | Form::Others => ("string", json!({})),
        };
        let mut schema = json!({
            "title": self.label, "description": "", "propertyOrder": order * 100, "required": false, "type": kind,
            "exampleValue": "",
        });
        if let (Value::Object(schema), Value::Object(more)) = (&mut schema, more) {
            schema.extend(more);
        }
        schema
    }
}

fn integer(number: Option<i64>, least: i64) -> Option<Value> {
    number.filter(|number| (least..=MAX_INT).contains(number)).map(Value::from)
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

/// Accepts any string.
pub fn any(_: &str) -> bool {
    true
}
