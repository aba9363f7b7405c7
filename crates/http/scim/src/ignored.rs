//! Finds and reports what a write contains and this server ignores (RFC 7644 §3.3).

use crate::{
    context::Context,
    patch,
    schema::{Attribute, Mutability},
    values::{elements, is_empty, member},
};
use quorate_app::state::scim_problems::Problem;
use quorate_crest::Object;
use serde_json::Value;
use std::collections::BTreeSet;

/// Maximum number of unknown attributes that are reported for a request.
const MAX_NAMES: usize = 32;

/// The attributes of a request that may have no effect.
#[derive(Debug, Default)]
struct Ignored {
    unknown: BTreeSet<String>,
    has_password: bool,
}

impl Ignored {
    fn add_unknown(&mut self, name: String) {
        if self.unknown.len() < MAX_NAMES {
            self.unknown.insert(name);
        }
    }

    /// Searches the members of a resource, or of a complex value whose path is `prefix`.
    fn search_members(&mut self, schema: &Attribute, prefix: &str, sent: &Object) {
        for (name, value) in sent.iter().filter(|(name, value)| !is_schemas(name) && !is_empty(value)) {
            match schema.direct_member(name) {
                Some(attribute) => self.search_value(attribute, value),
                None => self.add_unknown(format!("{prefix}{name}")),
            }
        }
    }

    fn search_value(&mut self, attribute: &Attribute, sent: &Value) {
        match attribute.mutability {
            Mutability::ReadOnly => {}
            Mutability::WriteOnly => self.has_password |= !is_empty(sent),
            Mutability::ReadWrite | Mutability::Immutable => {
                let prefix = format!("{}{}", attribute.name, if attribute.is_extension() { ':' } else { '.' });
                for members in elements(sent).iter().filter_map(Value::as_object) {
                    self.search_members(attribute, &prefix, members);
                }
            }
        }
    }

    fn search_target(&mut self, schema: &Attribute, path: &str, sent: &Value) {
        match patch::target(schema, path) {
            Ok(Some((attributes, _))) => {
                if let Some(last) = attributes.last() {
                    self.search_value(last, sent);
                }
            }
            Ok(None) => self.add_unknown(without_filter(path)),
            // The request has failed for this, and that is reported.
            Err(_) => {}
        }
    }

    fn search_operations(&mut self, schema: &Attribute, request: &Object) {
        let operations = member(request, "Operations").map(elements).unwrap_or_default();

        for operation in operations.iter().filter_map(Value::as_object) {
            let value = member(operation, "value").unwrap_or(&Value::Null);
            match member(operation, "path").and_then(Value::as_str).filter(|path| !path.is_empty()) {
                Some(path) => self.search_target(schema, path, value),
                None => {
                    for (path, value) in value.as_object().into_iter().flatten().filter(|(name, _)| !is_schemas(name)) {
                        self.search_target(schema, path, value);
                    }
                }
            }
        }
    }
}

fn is_schemas(name: &str) -> bool {
    name.eq_ignore_ascii_case("schemas")
}

/// Removes the filter from a path, because it has values of the user.
fn without_filter(path: &str) -> String {
    let before = path.split_once('[').map_or(path, |(before, _)| before);
    let after = path.rsplit_once(']').map_or("", |(_, after)| after);
    format!("{before}{after}")
}

/// Reports what was ignored in the body of a successful write.
pub fn report(context: &Context<'_>, schema: &Attribute, body: &Object) {
    let method = context.call.request.method().as_str();
    let mut ignored = Ignored::default();
    match method {
        "PATCH" => ignored.search_operations(schema, body),
        _ => ignored.search_members(schema, "", body),
    }

    if ignored.has_password && !context.directory.may_set_passwords() {
        context.report(if method == "POST" { Problem::InitialPassword } else { Problem::NewPassword });
    }
    for name in &ignored.unknown {
        context.report(Problem::UnknownAttribute(name));
    }
}
