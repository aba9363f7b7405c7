//! Formats of a script's text: base64 in the REST API; an array of lines, a string, or base64 in files.

use base64::{Engine, engine::general_purpose::STANDARD};
use serde_json::{Value, json};

/// Converts to the format of the REST API; `None` if the value is not a script.
pub fn to_api(value: &Value) -> Option<Value> {
    let text = match value {
        Value::Array(lines) => {
            let lines: Vec<&str> = lines.iter().map(Value::as_str).collect::<Option<_>>()?;
            lines.join("\n")
        }
        Value::String(text) if text.starts_with('"') => serde_json::from_str(text).unwrap_or_else(|_| text.clone()),
        Value::String(text) if decoded(text).is_some() => return Some(value.clone()),
        Value::String(text) => text.clone(),
        _ => return None,
    };
    Some(encoded(&text))
}

/// Returns the text of a script in the format of the REST API.
pub fn text(value: &Value) -> Option<String> {
    decoded(value.as_str()?)
}

/// Encodes a text for the REST API.
pub fn encoded(text: &str) -> Value {
    json!(STANDARD.encode(text))
}

/// Returns the name of the file to which frodo extracted the text: `file://X.script.js`.
pub fn file_of(value: &Value) -> Option<&str> {
    value.as_str()?.strip_prefix("file://")
}

/// Converts the content of such a file to the format of the REST API. frodo writes libraries in base64 if the server
/// returns their source where AM does not.
pub fn of_file(content: &str) -> Value {
    let base64 = content.trim_end();
    let is_text = |text: &str| !text.is_empty() && text.chars().all(|c| !c.is_control() || c.is_whitespace());
    match decoded(base64).filter(|text| is_text(text)) {
        Some(_) => json!(base64),
        None => encoded(content),
    }
}

/// Whether two scripts in base64 have the same text. Line endings and trailing line breaks are ignored: editors and
/// version control change them, and they do not affect the script.
pub fn is_same(one: &Value, other: &Value) -> bool {
    let text = |value: &Value| {
        let text = value.as_str().and_then(decoded)?.replace("\r\n", "\n");
        Some(text.trim_end_matches('\n').to_owned())
    };
    one == other || text(one).is_some_and(|own| Some(own) == text(other))
}

/// Converts to an array of lines, as used in files. A value that is not base64 of a text is unchanged.
pub fn to_lines(value: &Value) -> Value {
    match value.as_str().and_then(decoded) {
        Some(text) => json!(text.split('\n').collect::<Vec<_>>()),
        None => value.clone(),
    }
}

fn decoded(text: &str) -> Option<String> {
    String::from_utf8(STANDARD.decode(text).ok()?).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn scripts_in_all_forms() {
        let api = json!(STANDARD.encode("var a = 1;\n\"x\""));
        for form in [
            json!(["var a = 1;", "\"x\""]),
            json!("var a = 1;\n\"x\""),
            json!("\"var a = 1;\\n\\\"x\\\"\""),
            api.clone(),
        ] {
            assert_eq!(to_api(&form), Some(api.clone()), "{form}");
        }
        assert_eq!(to_api(&json!(null)), None);
        assert_eq!(to_api(&json!([1])), None);
        assert_eq!(to_lines(&api), json!(["var a = 1;", "\"x\""]));
        assert_eq!(to_api(&to_lines(&api)), Some(api.clone()));
        assert!(is_same(&encoded("a;\r\nb;"), &encoded("a;\nb;\n")) && !is_same(&encoded("a;\nb;"), &encoded("a; b;")));
        assert_eq!(file_of(&json!("file://X.script.js")), Some("X.script.js"));
        assert_eq!(of_file(&format!("{}\n", api.as_str().expect("text"))), api);
        for text in ["var a = 1;\n", "\"use strict\";", "true", "outcome1", ""] {
            assert_eq!(of_file(text), encoded(text), "{text}");
        }
    }
}
