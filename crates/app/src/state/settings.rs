//! Access to stored configuration. Booleans and numbers may also be strings, as old clients send them. A value of the
//! wrong type counts as absent, so the documented default applies.

use serde_json::Value;

/// Group of attributes, such as `coreOAuth2ClientConfig`.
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
        self.0?.get(name).filter(|value| !value.is_null())
    }

    /// Returns a string. `[Empty]` is AM's notation for "no value".
    pub fn text(self, name: &str) -> Option<&'v str> {
        self.get(name)?.as_str().filter(|text| !text.is_empty() && *text != "[Empty]")
    }

    /// Returns a boolean.
    pub fn flag(self, name: &str, default: bool) -> bool {
        match self.get(name) {
            Some(Value::Bool(flag)) => *flag,
            Some(Value::String(text)) if text.eq_ignore_ascii_case("true") => true,
            Some(Value::String(text)) if text.eq_ignore_ascii_case("false") => false,
            _ => default,
        }
    }

    /// Returns a non-negative number.
    pub fn number(self, name: &str) -> Option<u64> {
        match self.get(name)? {
            Value::String(text) => text.parse().ok(),
            number => number.as_u64(),
        }
    }

    /// Returns a number that may be negative.
    pub fn signed(self, name: &str) -> Option<i64> {
        match self.get(name)? {
            Value::String(text) => text.parse().ok(),
            number => number.as_i64(),
        }
    }

    /// Returns the members of a map of strings, in its order. Empty names and values are left out.
    pub fn pairs(self, name: &str) -> Vec<(Box<str>, Box<str>)> {
        let members = self.get(name).and_then(Value::as_object).into_iter().flatten();
        let pairs = members.filter_map(|(name, value)| Some((name.as_str(), value.as_str()?)));
        let filled = pairs.filter(|(name, value)| !name.is_empty() && !value.is_empty());
        filled.map(|(name, value)| (name.into(), value.into())).collect()
    }

    /// Returns a list of strings; `None` if the attribute is absent.
    pub fn list(self, name: &str) -> Option<Vec<&'v str>> {
        match self.get(name)? {
            Value::Array(values) => Some(values.iter().filter_map(Value::as_str).collect()),
            Value::String(one) => Some(vec![one]),
            _ => None,
        }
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
