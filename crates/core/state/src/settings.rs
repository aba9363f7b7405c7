//! Declaration and reading of stored configuration (ADR 39).
//!
//! [`settings_group!`](crate::settings_group) declares the attributes of a section once, and derives a typed struct,
//! the REST schema and the defaults from that. [`Attributes`] reads by name, for documents without a declaration.

mod attribute;
mod group;
pub mod levels;
mod types;

pub use attribute::{Attribute, AttributePath, Default, Effect, Form, Section, any};
pub use group::{Key, SettingsGroup, concat};
pub use types::{AttributeType, EMPTY, EmptyMap, Literal, Pairs, text};

use serde_json::Value;

/// Attributes of a section, read by name with the same leniency as typed ones.
#[derive(Clone, Copy)]
pub struct Attributes<'v>(Option<&'v Value>);

impl<'v> Attributes<'v> {
    /// Returns the member `group` of a document.
    pub fn group(document: &'v Value, group: &str) -> Self {
        Self(document.get(group))
    }

    /// Returns the attributes of `section` itself.
    pub const fn of(section: &'v Value) -> Self {
        Self(Some(section))
    }

    fn get(self, name: &str) -> Option<&'v Value> {
        self.0?.get(name)
    }

    /// Returns a string, unless it is empty or [`EMPTY`].
    pub fn text(self, name: &str) -> Option<&'v str> {
        text(self.get(name)?)
    }

    /// Returns a boolean.
    pub fn flag(self, name: &str, default: bool) -> bool {
        self.get(name).and_then(bool::parse).unwrap_or(default)
    }

    /// Returns a non-negative number.
    pub fn number(self, name: &str) -> Option<u64> {
        u64::parse(self.get(name)?)
    }

    /// Returns a list of strings; `None` if the attribute is absent.
    pub fn list(self, name: &str) -> Option<Vec<&'v str>> {
        types::list(self.get(name)?)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn old_spellings_are_understood_and_wrong_types_are_absent() {
        let document = json!({ "g": { "t": "x", "e": "[Empty]", "b": "TRUE", "n": "7", "neg": -1, "l": ["a", null, 1], "z": null } });
        let group = Attributes::group(&document, "g");
        assert_eq!((group.text("t"), group.text("e"), group.text("n2")), (Some("x"), None, None));
        assert_eq!((group.flag("b", false), group.flag("t", true), group.flag("z", true)), (true, true, true));
        assert_eq!((group.number("n"), group.number("neg"), group.number("t")), (Some(7), None, None));
        assert_eq!((group.list("l"), group.list("z"), group.list("b")), (Some(vec!["a"]), None, Some(vec!["TRUE"])));
        assert!(!Attributes::group(&json!(null), "g").flag("b", false));
    }
}
