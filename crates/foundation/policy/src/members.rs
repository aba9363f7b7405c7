//! Reads members of a JSON object with type checks.

use crate::error::{Error, excerpt};
use serde_json::{Map, Value};

/// Error for a member of the wrong JSON type. Each resource has its own wording for it.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("Member '{member}' must be {expected}")]
pub(crate) struct WrongType {
    pub member: &'static str,
    pub expected: &'static str,
}

/// Conversion for policies, subjects and conditions.
impl From<WrongType> for Error {
    fn from(wrong: WrongType) -> Self {
        Error::json(wrong.to_string())
    }
}

/// JSON object to read. A `null` member counts as absent.
#[derive(Clone, Copy)]
pub(crate) struct Members<'a>(pub &'a Map<String, Value>);

impl<'a> Members<'a> {
    pub fn of(value: &'a Value, member: &'static str) -> Result<Self, WrongType> {
        value.as_object().map(Self).ok_or(WrongType { member, expected: "an object" })
    }

    pub fn value(&self, member: &str) -> Option<&'a Value> {
        self.0.get(member).filter(|value| !value.is_null())
    }

    pub fn text(&self, member: &'static str) -> Result<Option<&'a str>, WrongType> {
        self.typed(member, "a string", Value::as_str)
    }

    /// Returns a required text that is not blank.
    pub fn required_text(&self, member: &'static str) -> Result<String, Error> {
        let text = self.text(member)?.filter(|text| !text.trim().is_empty());
        Ok(text.ok_or(Error::PropertyMissing(member))?.to_owned())
    }

    pub fn boolean(&self, member: &'static str) -> Result<Option<bool>, WrongType> {
        self.typed(member, "a boolean", Value::as_bool)
    }

    pub fn integer(&self, member: &'static str) -> Result<Option<i64>, WrongType> {
        self.typed(member, "an integer", Value::as_i64)
    }

    pub fn values(&self, member: &'static str) -> Result<Option<&'a [Value]>, WrongType> {
        self.typed(member, "an array", |value| value.as_array().map(Vec::as_slice))
    }

    /// Returns an array of strings without duplicates, in the order sent.
    pub fn texts(&self, member: &'static str) -> Result<Option<Vec<String>>, WrongType> {
        let all = |value: &'a Value| {
            let mut seen = std::collections::HashSet::new();
            let texts: Option<Vec<&str>> = value.as_array()?.iter().map(Value::as_str).collect();
            Some(texts?.into_iter().filter(|text| seen.insert(*text)).map(str::to_owned).collect())
        };
        self.typed(member, "an array of strings", all)
    }

    /// Returns the `type` of a subject, condition or response attribute.
    pub fn kind(&self, what: &'static str) -> Result<&'a str, Error> {
        self.text("type")?.ok_or_else(|| Error::json(format!("Member 'type' of a {what} is missing")))
    }

    pub fn unknown_kind(&self, what: &'static str, kind: &str) -> Error {
        Error::json(format!("Unknown {what} type '{}'", excerpt(kind)))
    }

    /// Returns the first member that is not in `allowed`.
    pub fn stranger(&self, allowed: &[&[&str]]) -> Option<&'a str> {
        let known = |name: &str| allowed.iter().any(|names| names.contains(&name));
        self.0.keys().map(String::as_str).find(|name| !known(name))
    }

    /// Rejects members that the type of a subject, condition or attribute does not have.
    pub fn only(&self, allowed: &[&[&str]]) -> Result<(), Error> {
        match self.stranger(allowed) {
            None => Ok(()),
            Some(name) => Err(Error::json(format!("Unrecognized member '{}'", excerpt(name)))),
        }
    }

    fn typed<T>(
        &self,
        member: &'static str,
        expected: &'static str,
        read: impl FnOnce(&'a Value) -> Option<T>,
    ) -> Result<Option<T>, WrongType> {
        self.value(member).map(|value| read(value).ok_or(WrongType { member, expected })).transpose()
    }
}
