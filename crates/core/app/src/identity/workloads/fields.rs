//! Reads the fields of a JSON object, with errors that name the field. `null` counts as absent.

use crate::{audit::redact::bounded, state::views::Object};
use serde_json::Value;

/// A field with an invalid value.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{field}: {problem}")]
pub struct InvalidField {
    /// Path of the field, such as `clients[0].claims`.
    pub field: String,
    /// What is wrong, and what to do.
    pub problem: String,
}

impl InvalidField {
    /// Creates the error.
    pub fn new(field: impl Into<String>, problem: impl Into<String>) -> Self {
        Self { field: field.into(), problem: problem.into() }
    }
}

/// Object without unknown fields.
pub(super) struct Fields<'f> {
    object: &'f Object,
    /// Path of the object, with a dot at the end unless it is the document.
    prefix: String,
}

impl<'f> Fields<'f> {
    pub(super) fn new(object: &'f Object, prefix: String, known: &[&str]) -> Result<Self, InvalidField> {
        let fields = Self { object, prefix };
        match object.keys().find(|name| !known.contains(&name.as_str())) {
            Some(name) => Err(fields.invalid(name, format!("unknown field; the fields are {}", known.join(", ")))),
            None => Ok(fields),
        }
    }

    pub(super) fn invalid(&self, name: &str, problem: impl Into<String>) -> InvalidField {
        InvalidField::new(format!("{}{}", self.prefix, bounded(name)), problem)
    }

    pub(super) fn get(&self, name: &str) -> Option<&'f Value> {
        self.object.get(name).filter(|value| !value.is_null())
    }

    pub(super) fn text(&self, name: &str, max_bytes: usize) -> Result<Option<&'f str>, InvalidField> {
        let text = |value: &'f Value| value.as_str().filter(|text| text.len() <= max_bytes);
        let invalid = || self.invalid(name, format!("must be a string of at most {max_bytes} bytes"));
        self.get(name).map(|value| text(value).ok_or_else(invalid)).transpose()
    }
}
