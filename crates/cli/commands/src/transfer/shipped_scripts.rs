//! Recognizes the scripts that AM ships by their code. An export's authors and dates do not show an edit of its files.

use super::scripts;
use quorate_base::text::hex;
use quorate_crest::Object;
use quorate_crypto::secrets::sha256;
use quorate_scripts::built_in::{self, BuiltIn};
use regex::Regex;
use serde_json::Value;
use std::sync::LazyLock;

/// Lines with the id of a built-in script, and the [`digest`] of a version that AM ships.
const DIGESTS: &str = include_str!("shipped_scripts.txt");

/// Comments and imports that begin a line. They differ between releases of AM with the same code.
static IGNORED: LazyLock<Option<Regex>> =
    LazyLock::new(|| Regex::new(r"(?m)^\s*(?://[^\r\n\u2028\u2029]*|/\*(?s:.*?)\*/|import (?:static )?[\w.]+;?)").ok());

/// Returns the SHA-256 of a script's code, without indentation and empty lines.
fn digest(source: &str) -> Option<String> {
    // Some exports have the source as a JSON string, also repeatedly.
    let mut source = source.to_owned();
    while let Ok(inner) = serde_json::from_str(&source) {
        source = inner;
    }

    let code = IGNORED.as_ref()?.replace_all(&source, "");
    let lines: Vec<&str> = code.lines().map(str::trim).filter(|line| !line.is_empty()).collect();

    Some(hex::encode(&sha256(lines.join("\n").as_bytes())))
}

fn digest_of(script: &Object) -> Option<String> {
    let encoded = scripts::to_api(script.get("script")?)?;

    digest(&scripts::text(&encoded)?)
}

/// Whether AM or this server ships code with the digest `wanted` as `built_in`.
fn has_version(built_in: &BuiltIn, wanted: &str) -> bool {
    let is_of_am = DIGESTS.lines().any(|line| line.split_once(' ') == Some((built_in.id, wanted)));

    is_of_am || digest(&built_in.script().source).is_some_and(|own| own == wanted)
}

/// Whether an exported script has the code that is shipped under its id.
pub fn is_unchanged(id: &str, script: &Object) -> bool {
    built_in::find(id).is_some_and(|built_in| digest_of(script).is_some_and(|digest| has_version(built_in, &digest)))
}

/// Returns the built-in script of which an exported one is an unchanged copy.
pub fn original_of(script: &Object) -> Option<&'static BuiltIn> {
    let context = script.get("context").and_then(Value::as_str)?;
    let digest = digest_of(script)?;

    built_in::SCRIPTS.iter().find(|built_in| built_in.script().context == context && has_version(built_in, &digest))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_code_changes_the_digest() {
        let plain = digest("a();\nb();").expect("a digest");

        for (source, is_same) in [
            ("/*\r\n * 2024\r\n */\r\nimport a.B\r\n  a();\r\n\r\n// c();\r\nb();\r\n", true),
            (r#""a();\nb();""#, true),
            ("/* */ c(); /* */\na();\nb();", false),
            ("// comment\rc();\na();\nb();", false),
            ("import a.B; c();\na();\nb();", false),
            ("a();\n// b();", false),
        ] {
            assert_eq!(digest(source).expect("a digest") == plain, is_same, "{source}");
        }
    }
}
