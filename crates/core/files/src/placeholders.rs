//! The syntax of placeholders such as `&{fqdn}` or `&{am.server.protocol|https}`, which the commands fill.
//!
//! `&{char:amp}` stands for `&`, so `&{char:amp}{name}` is the text `&{name}`.

use serde_json::Value;
use std::collections::BTreeSet;

/// Stands for `&`. It has the form of a placeholder, so that releases without the escape reject it and do not store it.
pub const AMPERSAND: &str = "&{char:amp}";

/// Start of a reference to a secret.
pub const SECRET: &str = "&{secret:";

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

/// Returns a text as a file has to write it.
pub fn escaped(text: &str) -> String {
    let is_misread = !in_text(text).is_empty() || text.contains(SECRET);

    if is_misread { text.replace("&{", &format!("{AMPERSAND}{{")) } else { text.to_owned() }
}

/// Returns the name of an object as a file has to write it. In a name, a placeholder without a value is no error.
pub fn escaped_name(name: &str) -> String {
    let is_misread = in_text(name).iter().any(|placeholder| *placeholder == AMPERSAND || placeholder.contains('|'));

    if is_misread { escaped(name) } else { name.to_owned() }
}

/// Escapes all strings of a value.
pub fn escape(value: &mut Value) {
    rewrite(value, escaped);
}

/// Changes each string of a value that may have a placeholder.
pub fn rewrite(value: &mut Value, change: fn(&str) -> String) {
    match value {
        Value::String(text) if text.contains("&{") => *text = change(text),
        Value::Array(items) => items.iter_mut().for_each(|item| rewrite(item, change)),
        Value::Object(members) => members.values_mut().for_each(|member| rewrite(member, change)),
        _ => {}
    }
}
