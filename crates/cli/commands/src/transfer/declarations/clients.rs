//! Secrets of clients as a file itself has them, before references are resolved.

use crate::transfer::{Item, variables::is_variable, yaml::Node};
use quorate_files::{InvalidField, ObjectKind, clients::REFERENCE};
use quorate_policy::api::boolean_in_file;
use serde_json::Value;

/// Whether an object is a client in the short form.
pub fn is_short(item: &Item) -> bool {
    item.origin.is_some() && item.kind.is(ObjectKind::Client)
}

/// Returns an error for each secret that is probably not meant as it is written.
pub fn mistakes_in_secrets(item: &Item) -> Vec<InvalidField> {
    let Some(origin) = item.origin.as_ref().filter(|_| is_short(item)) else { return Vec::new() };
    let node = |field: &str| origin.node.as_ref()?.get(field);

    let only = item.body.get("secret").map(|secret| ("secret".to_owned(), secret, node("secret")));
    let listed = item.body.get("secrets").and_then(Value::as_array).into_iter().flatten().enumerate();
    let listed =
        listed.map(|(index, it)| (format!("secrets[{index}]"), it, node("secrets").and_then(|list| list.at(index))));

    let error = |(field, secret, node): (String, _, _)| Some(InvalidField { field, problem: mistake(secret, node)? });
    only.into_iter().chain(listed).filter_map(error).collect()
}

fn mistake(secret: &Value, node: Option<&Node>) -> Option<String> {
    let secret = secret.as_str().unwrap_or_default();
    let unquoted = node.and_then(Node::unquoted);

    let problem = if unquoted == Some("") {
        // A template leaves this behind if its variable is not set.
        format!("must be a text that is not empty, or null to remove the secret; {REFERENCE}")
    } else if unquoted.is_some_and(is_keyword) {
        format!("a word such as `none` or `false` is no secret; write null to remove the secret, or {REFERENCE}")
    } else if !secret.contains("&{") && is_variable(secret) {
        // Stored as written, this text would be a secret that anyone can guess.
        format!("looks like a variable of another tool, which is not expanded; {REFERENCE}")
    } else if secret.ends_with('\n') {
        "ends with a line break; write it on one line, or begin the block with `|-`".to_owned()
    } else {
        return None;
    };

    Some(problem)
}

/// Whether a text is `none`, or a boolean of YAML 1.1.
fn is_keyword(text: &str) -> bool {
    ["none", "y", "n"].iter().any(|word| text.eq_ignore_ascii_case(word)) || boolean_in_file(&text.into()).is_some()
}
