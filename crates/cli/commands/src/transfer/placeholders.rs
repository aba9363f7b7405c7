//! Placeholders such as `&{fqdn}` or `&{am.server.protocol|https}`. Exports of hosted services and of file-based
//! configuration contain them for values that differ between installations. The values are not in the file.

use super::{Item, report::printable};
use quorate_files::placeholders::{AMPERSAND, rewrite};
use serde_json::Value;
use std::{cell::RefCell, collections::BTreeSet};

pub use quorate_files::placeholders::{escape, escaped, in_text};

/// Returns the placeholders in all strings of a value.
pub fn in_value(value: &Value) -> BTreeSet<&str> {
    match value {
        Value::String(text) => in_text(text),
        Value::Array(items) => items.iter().flat_map(in_value).collect(),
        Value::Object(members) => members.values().flat_map(in_value).collect(),
        _ => BTreeSet::new(),
    }
}

/// Parses `NAME=VALUE` of the command line.
///
/// # Errors
/// If there is no `=`.
pub fn assignment(text: &str) -> Result<(String, String), &'static str> {
    text.split_once('=').map(|(name, value)| (name.to_owned(), value.to_owned())).ok_or("write it as NAME=VALUE")
}

/// The values of `--set`.
#[derive(Default)]
pub struct Values<'v> {
    given: &'v [(String, String)],
    used: RefCell<BTreeSet<&'v str>>,
}

impl<'v> Values<'v> {
    /// Takes names with their values. Of two with the same name, the later one counts.
    pub fn of(given: &'v [(String, String)]) -> Self {
        Self { given, used: RefCell::default() }
    }

    fn get(&self, name: &str) -> Option<&'v str> {
        let (name, value) = self.given.iter().rfind(|(known, _)| known == name)?;

        self.used.borrow_mut().insert(name);
        Some(value)
    }

    /// Prints a warning for each name that no placeholder has asked for. A note in a report would fail `--strict`.
    pub fn warn_of_unused(&self) {
        let given: BTreeSet<&str> = self.given.iter().map(|(name, _)| name.as_str()).collect();

        for name in given.difference(&self.used.borrow()).map(|name| printable(name)) {
            eprintln!(
                "quorate: warning: --set {name} has no effect, because no value in the files has &{{{name}}}; check its name"
            );
        }
    }
}

/// Returns a text without the placeholders that have a value in `given`, or else a default of their own. The result
/// is still to be [`unescaped`], which leaves the given values as they are.
pub fn filled(text: &str, given: &Values<'_>) -> String {
    let filled = |piece: &str| {
        let Some(placeholder) = in_text(piece).pop_first() else { return piece.to_owned() };
        let inner = placeholder.trim_start_matches("&{").trim_end_matches('}');
        let (name, default) = inner.split_once('|').map_or((inner, None), |(name, default)| (name, Some(default)));
        let value = given.get(name).map(|value| value.replace(AMPERSAND, &escaped(AMPERSAND)));

        piece.replace(placeholder, value.as_deref().or(default).unwrap_or(placeholder))
    };
    text.split_inclusive('}').map(filled).collect()
}

/// Replaces the placeholders in all strings of a value, as [`filled`] does.
pub fn fill(value: &mut Value, given: &Values<'_>) {
    match value {
        Value::String(text) => *text = filled(text, given),
        Value::Array(items) => items.iter_mut().for_each(|item| fill(item, given)),
        Value::Object(members) => {
            members.values_mut().for_each(|member| fill(member, given));
            // A placeholder may be wrapped in its type: `{"$int": "&{port}"}`.
            let text = |of_type: &str| members.get(of_type).and_then(Value::as_str).filter(|_| members.len() == 1);
            let parsed = text("$bool").or(text("$int")).and_then(|text| text.parse::<Value>().ok());
            let list = text("$list").map(|text| text.split(',').filter(|item| !item.is_empty()).collect::<Value>());
            if let Some(plain) = parsed.or(list).or_else(|| text("$string").map(Value::from)) {
                *value = plain;
            }
        }
        _ => {}
    }
}

/// Returns a text with `&` in place of its escapes.
pub fn unescaped(text: &str) -> String {
    text.replace(AMPERSAND, "&")
}

impl Item {
    /// Records all placeholders of the body as having no value.
    #[must_use]
    pub fn with_unfilled(mut self) -> Self {
        self.unfilled = self.body.values().flat_map(in_value).map(str::to_owned).collect();
        self
    }

    /// Records the placeholders that have got no value, and replaces the escapes. Nothing may be filled in afterwards.
    #[must_use]
    pub fn unescaped(self) -> Self {
        let mut item = self.with_unfilled();
        item.unfilled.remove(AMPERSAND);

        item.id = unescaped(&item.id);
        item.body.values_mut().for_each(|value| rewrite(value, unescaped));
        item
    }

    /// Returns the reason why some of its values cannot be written, if they have placeholders without a value.
    pub fn placeholders_in<'v>(&self, values: impl IntoIterator<Item = &'v Value>) -> Option<String> {
        let found = values.into_iter().flat_map(in_value).filter(|text| self.unfilled.contains(*text));

        refusal(&found.collect()).map(|why| format!("{why}, or give them with --set NAME=VALUE"))
    }
}

/// Returns the error message for placeholders; `None` if there are none.
pub fn refusal(found: &BTreeSet<&str>) -> Option<String> {
    const SHOWN: usize = 10;
    let names: Vec<&str> = found.iter().take(SHOWN).copied().collect();
    let more = if found.len() > SHOWN { ", …" } else { "" };
    (!names.is_empty()).then(|| format!("write the values of your system in place of {}{more}", names.join(", ")))
}

#[cfg(test)]
mod tests {
    use super::*;
    use quorate_files::placeholders::{SECRET, escaped_name};
    use serde_json::json;

    #[test]
    fn placeholders_get_the_given_value_or_their_default() {
        let mut body = json!({"a": ["&{scheme|https}://&{fqdn|x}/&{other}"], "b": {"$int": "&{port|25}"}});
        fill(&mut body, &Values::of(&[assignment("fqdn=a=b").expect("valid")]));
        assert_eq!(body, json!({"a": ["https://a=b/&{other}"], "b": 25}));
    }

    proptest::proptest! {
        #[test]
        fn an_escaped_text_is_read_as_it_was(text in r"(&|\{|\}|&\{|a|\||secret:|char:amp\}|\\| ){0,12}") {
            let mut value = json!(escaped(&text));
            fill(&mut value, &Values::of(&[("a".to_owned(), "filled".to_owned())]));
            proptest::prop_assert!(!value.to_string().contains(SECRET));

            let item = crate::transfer::tests::item("policy", None, &filled(&escaped_name(&text), &Values::default()), json!({"description": value})).unescaped();

            proptest::prop_assert_eq!(item.placeholders_in(item.body.values()), None);
            proptest::prop_assert_eq!(&item.body["description"], &json!(text));
            proptest::prop_assert_eq!(item.id, text);
        }
    }

    #[test]
    fn placeholders_are_named_once() {
        let body =
            json!({"a": ["https://&{fqdn}:443/*", "https://&{fqdn}/"], "b": {"c": "&{am.server.protocol|https}"}});
        let found = in_value(&body);
        assert_eq!(found, ["&{am.server.protocol|https}", "&{fqdn}"].into());
        let told = refusal(&found).expect("a refusal");
        assert_eq!(told, "write the values of your system in place of &{am.server.protocol|https}, &{fqdn}");
        for other in ["", "&{}", "&{ x }", "a && {b}", "&{a", "if (a &{b: 1}) \"}", "&&{{x}}"] {
            assert_eq!(refusal(&in_text(other)), None, "{other}");
        }
        assert_eq!(in_text(&format!("&{{{}}}", "x".repeat(256))), BTreeSet::new());
    }
}
