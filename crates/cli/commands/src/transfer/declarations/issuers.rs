//! Workload issuers in files: the types of their values, and their write-only bearer token.

use crate::transfer::{Item, yaml::Node};
use quorate_app::identity::workloads::config::{BEARER_TOKEN, HAS_BEARER_TOKEN};
use quorate_crest::Object;
use quorate_files::ObjectKind;
use quorate_policy::api::{ALLOWED_WORKLOADS, WORKLOADS};
use serde_json::Value;

/// Returns an error for each claim whose type is ambiguous, in the bindings of an issuer or a client, and in the allowed
/// workloads of a team. Claims match only with their type, and platforms differ: GitHub sends ids and flags as strings.
pub fn ambiguous_claims(item: &Item) -> Vec<String> {
    let list = match item.kind.declared_as {
        Some(ObjectKind::WorkloadIssuer) => "clients",
        Some(ObjectKind::Client) => WORKLOADS,
        Some(ObjectKind::Team) => ALLOWED_WORKLOADS,
        Some(ObjectKind::Api | ObjectKind::Group | ObjectKind::Restriction) | None => return Vec::new(),
    };
    let node = item.origin.as_ref().and_then(|origin| origin.node.as_ref());

    let mut errors = Vec::new();
    for (index, binding) in item.body.get(list).and_then(Value::as_array).into_iter().flatten().enumerate() {
        let claims = node.and_then(|node| node.get(list)?.at(index)?.get("claims"));
        for (name, value) in binding["claims"].as_object().into_iter().flatten() {
            let is_ambiguous = claims.and_then(|claims| claims.get(name)).is_some_and(Node::is_ambiguous);
            let Some(text) = value.as_str().filter(|_| is_ambiguous) else { continue };
            let (kind, tag) = if matches!(text, "true" | "false") { ("boolean", "bool") } else { ("number", "int") };
            let problem = format!("write \"{text}\" if the token has a string, or !!{tag} {text} if it has a {kind}");
            errors.push(item.message(&format!("{list}[{index}].claims.{name}"), &problem));
        }
    }
    errors
}

/// Whether an issuer was exported from a server that had a bearer token, and the token was not added to the file.
pub fn lacks_token(body: &Object) -> bool {
    body.get(HAS_BEARER_TOKEN) == Some(&Value::Bool(true)) && !body.contains_key(BEARER_TOKEN)
}
