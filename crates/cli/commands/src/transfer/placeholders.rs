//! Placeholders such as `&{fqdn}` or `&{am.server.protocol|https}`. Exports of hosted services and of file-based
//! configuration contain them for values that differ between installations. The values are not in the file.

use serde_json::Value;
use std::collections::BTreeSet;

/// Maximum length of a placeholder, in bytes.
const LONGEST: usize = 256;

/// Returns the placeholders in a text.
pub fn in_text(text: &str) -> BTreeSet<&str> {
    let starts = text.match_indices("&{").map(|(at, _)| at);
    let placeholder = |at: usize| {
        let rest = text.get(at..)?;
        let end = rest.find('}').filter(|end| (3..LONGEST).contains(end))?;
        let named = rest.get(2..end)?.chars().all(|c| !c.is_whitespace() && !c.is_control() && !"\"{&".contains(c));
        rest.get(..=end).filter(|_| named)
    };
    starts.filter_map(placeholder).collect()
}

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

/// Returns a text without the placeholders that have a value in `given`, or else a default of their own.
pub fn filled(text: &str, given: &[(String, String)]) -> String {
    let filled = |piece: &str| {
        let Some(placeholder) = in_text(piece).pop_first() else { return piece.to_owned() };
        let inner = placeholder.trim_start_matches("&{").trim_end_matches('}');
        let (name, default) = inner.split_once('|').map_or((inner, None), |(name, default)| (name, Some(default)));
        let own = given.iter().rfind(|(known, _)| known == name).map(|(_, value)| value.as_str());
        piece.replace(placeholder, own.or(default).unwrap_or(placeholder))
    };
    text.split_inclusive('}').map(filled).collect()
}

/// Replaces the placeholders in all strings of a value, as [`filled`] does.
pub fn fill(value: &mut Value, given: &[(String, String)]) {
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
    use serde_json::json;

    #[test]
    fn placeholders_get_the_given_value_or_their_default() {
        let mut body = json!({"a": ["&{scheme|https}://&{fqdn|x}/&{other}"], "b": {"$int": "&{port|25}"}});
        fill(&mut body, &[assignment("fqdn=a=b").expect("valid")]);
        assert_eq!(body, json!({"a": ["https://a=b/&{other}"], "b": 25}));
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
        assert_eq!(in_text(&format!("&{{{}}}", "x".repeat(LONGEST))), BTreeSet::new());
    }
}
