//! Members that restrict access, but stand where they have no effect. They are errors, because an operation would require
//! less than its author means.

use super::{
    document::Document,
    operations::{ANY_METHOD, MORE_PATHS, WHEN},
};
use crate::transfer::yaml;
use serde_json::Value;

/// Start of the names of the extensions for this command.
const PREFIX: &str = "x-quorate";

const SECURITY: &str = "security";

/// Members of a document with its paths.
const SECTIONS: [&str; 2] = ["paths", MORE_PATHS];

const COMPONENTS: &str = "components";

/// Members of `components`, and in Swagger of the document, with parts that operations refer to.
const SHARED: [&str; 3] = ["parameters", "requestBodies", "responses"];

/// Number of keys that lead to an operation.
const OPERATION_DEPTH: usize = 3;

/// Number of keys that lead to the members of a response. Below them, the document's author chooses the names.
const MAX_DEPTH: usize = 6;

/// Whether a member is meant for this command.
pub(super) fn is_own_extension(name: &str) -> bool {
    name.to_ascii_lowercase().starts_with(PREFIX)
}

/// Rejects the members of `owner` that are about access, except the `known` ones.
pub(super) fn reject(document: &Document<'_>, field: &str, owner: &Value, known: &[&str]) -> Result<(), String> {
    let names = owner.as_object().into_iter().flatten().map(|(name, _)| name.as_str());

    for name in names.filter(|name| !known.contains(name)) {
        if is_own_extension(name) {
            return Err(error(document, &format!("{field}.{name}"), WHEN));
        }
        if name.eq_ignore_ascii_case(SECURITY) {
            return Err(error(document, &format!("{field}.{name}"), SECURITY));
        }
    }
    Ok(())
}

/// Rejects the members about access in parameters, bodies and responses, which are otherwise not read.
pub(super) fn reject_in_content(document: &Document<'_>) -> Result<(), String> {
    let parsed = serde_json::from_str::<Value>(document.text).or_else(|_| {
        let nodes = yaml::documents_without(document.text, is_skipped);
        nodes.map(|nodes| nodes.first().map(yaml::Node::to_json).unwrap_or_default())
    });
    let root = match parsed {
        Ok(root) => root,
        Err(mistake) => {
            let finding = format!(
                "Parameters and responses are not searched for a misplaced `{SECURITY}` or `{WHEN}` ({mistake})"
            );
            document.note("paths", &finding);
            return Ok(());
        }
    };

    for section in SECTIONS {
        reject_within(document, section, &root[section], 1)?;
    }
    for kind in SHARED {
        for (field, parts) in
            [(kind.to_owned(), &root[kind]), (format!("{COMPONENTS}.{kind}"), &root[COMPONENTS][kind])]
        {
            for (name, part) in parts.as_object().into_iter().flatten() {
                reject_within(document, &format!("{field}.{name}"), part, MAX_DEPTH - 1)?;
            }
        }
    }
    Ok(())
}

/// Whether a member lies beyond those that are searched.
fn is_skipped(keys: &[String]) -> bool {
    let is_beyond_shared = |keys: &[String]| match keys {
        [] => false,
        [kind, within @ ..] => within.len() > 2 || !SHARED.contains(&kind.as_str()),
    };

    match keys {
        [section, ..] if SECTIONS.contains(&section.as_str()) => keys.len() > MAX_DEPTH,
        [section, within @ ..] if section == COMPONENTS => is_beyond_shared(within),
        _ => is_beyond_shared(keys),
    }
}

/// Whether a field has a value of the API, in which any member may occur.
fn is_data(field: &str) -> bool {
    field.contains(".parameters[") && (field.ends_with("].example") || field.ends_with("].default"))
}

/// Searches a value to which `depth` keys and indexes lead.
fn reject_within(document: &Document<'_>, field: &str, value: &Value, depth: usize) -> Result<(), String> {
    if depth >= MAX_DEPTH || is_data(field) {
        return Ok(());
    }

    for (index, item) in value.as_array().into_iter().flatten().enumerate() {
        reject_within(document, &format!("{field}[{index}]"), item, depth + 1)?;
    }
    for (name, member) in value.as_object().into_iter().flatten() {
        let field = format!("{field}.{name}");
        if depth > OPERATION_DEPTH && is_own_extension(name) {
            return Err(error(document, &field, WHEN));
        }
        // A schema, property, header or example with this name is not a list.
        if depth > OPERATION_DEPTH && name.eq_ignore_ascii_case(SECURITY) && member.is_array() {
            return Err(error(document, &field, SECURITY));
        }
        if name == ANY_METHOD || !(name.starts_with("x-") || name == SECURITY) {
            reject_within(document, &field, member, depth + 1)?;
        }
    }
    Ok(())
}

fn error(document: &Document<'_>, field: &str, member: &str) -> String {
    let problem = format!("would have no effect; write `{member}` directly in each operation that it is meant for");
    document.error(field.trim_start_matches('.'), &problem)
}
