//! Reads the values of a declaration, and names the field in each error.

use crate::error::excerpt;
use serde_json::{Map, Value};
use std::{
    collections::{BTreeMap, HashSet},
    sync::Arc,
};

/// Maximum number of scopes of an API.
pub const MAX_SCOPES: usize = 200;
/// Maximum length of the name of an API or a scope, in bytes.
pub const MAX_NAME: usize = 128;
/// Maximum length of a description, path or resource indicator, in bytes.
pub const MAX_TEXT: usize = 1024;

/// Invalid field of a declaration.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("Invalid {field}: {problem}.")]
pub struct InvalidApi {
    /// Path of the field, such as `access[2].scopes`.
    pub field: String,
    /// What is wrong with it.
    pub problem: String,
}

pub(super) type Result<T> = std::result::Result<T, InvalidApi>;
pub(super) type Scopes = BTreeMap<Arc<str>, String>;

/// The way in which a declaration writes numbers and booleans.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Scalars {
    /// With their JSON types, as in a REST request.
    Typed,
    /// Also as text, as in a file: a YAML scalar or a filled placeholder has the type of its field.
    Text,
}

/// Reads a boolean, or its text in the spellings of YAML 1.1 and 1.2.
pub fn boolean_in_file(value: &Value) -> Option<bool> {
    value.as_bool().or_else(|| match value.as_str()?.to_ascii_lowercase().as_str() {
        "true" | "yes" | "on" => Some(true),
        "false" | "no" | "off" => Some(false),
        _ => None,
    })
}

/// Reads a whole number, or its text.
pub fn number_in_file(value: &Value) -> Option<u64> {
    value.as_u64().or_else(|| value.as_str()?.parse().ok())
}

/// The step from a field to one below it.
#[derive(Clone, Copy)]
enum Step<'v> {
    Member(&'v str),
    Element(usize),
    Descendant(&'v str),
}

/// A value of the declaration, with its place. Read numbers and booleans with [`number`](Self::number) and
/// [`boolean`](Self::boolean), so that they work in files.
pub(super) struct Field<'v> {
    /// Only an error spells out the path: every node parses each API while it applies the log.
    parent: Option<(&'v Field<'v>, Step<'v>)>,
    scalars: Scalars,
    pub value: &'v Value,
}

impl<'v> Field<'v> {
    /// Returns a declaration in JSON.
    pub const fn root(value: &'v Value) -> Self {
        Self::root_with(value, Scalars::Typed)
    }

    /// Returns a declaration.
    pub const fn root_with(value: &'v Value, scalars: Scalars) -> Self {
        Self { parent: None, scalars, value }
    }

    const fn child(&'v self, step: Step<'v>, value: &'v Value) -> Self {
        Self { parent: Some((self, step)), scalars: self.scalars, value }
    }

    /// Returns the path, such as `access[2].scopes`. That of the root is empty.
    fn path(&self) -> String {
        let Some((parent, step)) = self.parent else { return String::new() };
        let above = parent.path();
        let separator = if above.is_empty() { "" } else { "." };

        match step {
            Step::Member(name) => format!("{above}{separator}{}", excerpt(name)),
            Step::Element(index) => format!("{above}[{index}]"),
            Step::Descendant(path) => format!("{above}{separator}{path}"),
        }
    }

    pub fn invalid<T>(&self, problem: impl Into<String>) -> Result<T> {
        let path = self.path();
        let field = if path.is_empty() { "body".to_owned() } else { path };

        Err(InvalidApi { field, problem: problem.into() })
    }

    /// Returns a member; a missing one is `null`.
    pub fn member(&'v self, name: &'v str) -> Self {
        self.child(Step::Member(name), &self.value[name])
    }

    /// Returns a field at a path below this one, such as `when[1].group`, only to name it in an error.
    pub const fn descendant(&'v self, path: &'v str) -> Self {
        self.child(Step::Descendant(path), &Value::Null)
    }

    pub fn optional(self) -> Option<Self> {
        Some(self).filter(|field| !field.value.is_null())
    }

    /// Returns a member whose absence means "all". A key without a value, as YAML reads one whose entries are commented
    /// out, must not mean that.
    pub fn restriction(&'v self, name: &'v str, without: &str) -> Result<Self> {
        let member = self.member(name);
        match self.value.get(name) {
            Some(Value::Null) => {
                member.invalid(format!("has no value; add an entry, or leave out the key to {without}"))
            }
            _ => Ok(member),
        }
    }

    /// Checks that this is an object with no other members than `known` and `ignored`.
    pub fn object(&self, known: &[&str], ignored: &[&str]) -> Result<&'v Map<String, Value>> {
        let Some(members) = self.value.as_object() else { return self.invalid("must be an object") };
        match members.keys().find(|name| !known.contains(&name.as_str()) && !ignored.contains(&name.as_str())) {
            Some(name) => self.member(name).invalid(format!("unknown field; use one of {}", known.join(", "))),
            None => Ok(members),
        }
    }

    pub fn text(&self) -> Result<&'v str> {
        match self.value.as_str() {
            Some(text) if text.len() <= MAX_TEXT => Ok(text),
            Some(_) => self.invalid(format!("must have at most {MAX_TEXT} bytes")),
            None if self.value.is_null() => self.invalid("is required"),
            None => self.invalid("must be a string"),
        }
    }

    pub fn name(&self) -> Result<Arc<str>> {
        let text = self.text()?;
        if text.is_empty() { self.invalid("must not be empty") } else { Ok(text.into()) }
    }

    /// Parses each element of a list; `null` is an empty list.
    pub fn list<T>(&'v self, most: usize, parse: impl Fn(&Self) -> Result<T>) -> Result<Vec<T>> {
        let elements = match self.value {
            Value::Null => return Ok(Vec::new()),
            Value::Array(elements) if elements.len() <= most => elements,
            Value::Array(_) => return self.invalid(format!("must have at most {most} elements")),
            _ => return self.invalid("must be a list"),
        };
        let element = |(index, value)| parse(&self.child(Step::Element(index), value));
        elements.iter().enumerate().map(element).collect()
    }

    /// Returns the value if it is a whole number.
    pub fn number(&self) -> Option<u64> {
        match self.scalars {
            Scalars::Typed => self.value.as_u64(),
            Scalars::Text => number_in_file(self.value),
        }
    }

    /// Returns the value if it is a boolean.
    pub fn boolean(&self) -> Option<bool> {
        match self.scalars {
            Scalars::Typed => self.value.as_bool(),
            Scalars::Text => boolean_in_file(self.value),
        }
    }

    /// Parses a boolean whose default is false.
    pub fn flag(&self) -> Result<bool> {
        match self.boolean() {
            Some(flag) => Ok(flag),
            None if self.value.is_null() => Ok(false),
            None => self.invalid("must be true or false"),
        }
    }

    /// Parses one of some words, in any letter case.
    pub fn choice<T: Copy>(&self, choices: &[(&str, T)]) -> Result<Option<T>> {
        let is_named = |name: &str| self.value.as_str().is_some_and(|text| text.eq_ignore_ascii_case(name));
        match choices.iter().find(|(name, _)| is_named(name)) {
            None if !self.value.is_null() => {
                let names: Vec<String> = choices.iter().map(|(name, _)| format!("`{name}`")).collect();
                self.invalid(format!("must be {}", names.join(" or ")))
            }
            found => Ok(found.map(|(_, choice)| *choice)),
        }
    }

    /// Parses a list of the API's scopes.
    pub fn scopes(&self, scopes: &Scopes) -> Result<Vec<Arc<str>>> {
        if self.value.is_null() {
            return self.invalid("is required");
        }
        let scope = |field: &Field<'_>| {
            let name = field.text()?;
            match scopes.get_key_value(name) {
                Some((name, _)) => Ok(name.clone()),
                None => field.invalid(format!("the API has no scope `{}`; add it to `scopes`", excerpt(name))),
            }
        };
        self.list(MAX_SCOPES, scope).map(distinct)
    }
}

/// Whether `text` can be part of a resource in policies: it has no wildcard, and nothing that URLs normalize.
pub(super) fn is_name(text: &str, punctuation: &str) -> bool {
    text.len() <= MAX_NAME
        && text.split('/').all(|segment| segment.starts_with(|c: char| c.is_ascii_alphanumeric()))
        && text.chars().all(|c| c.is_ascii_alphanumeric() || punctuation.contains(c))
}

pub(super) fn distinct<T: Clone + Eq + std::hash::Hash>(mut list: Vec<T>) -> Vec<T> {
    let mut seen = HashSet::new();
    list.retain(|element| seen.insert(element.clone()));
    list
}
