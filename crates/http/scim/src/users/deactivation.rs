//! The deactivation of a user. It grants nothing, so it does not depend on anything else in its request.

use super::ACTIVE;
use crate::{
    context::Context,
    error::Result,
    schema::USER,
    values::{boolean, elements, member},
};
use quorate_app::{
    app::{Purpose, put},
    state::{
        attributes::stamped,
        leavers,
        user_profile::{STATUS, Status},
        views::Entry,
    },
};
use quorate_crest::Object;
use quorate_raft::{DocumentKey, Precondition};
use serde_json::Value;

/// Reads a boolean, also from a list or from an object with `value`.
fn flag(sent: &Value) -> Option<bool> {
    match sent {
        Value::Array(values) => values.iter().filter_map(flag).min(),
        Value::Object(members) => flag(member(members, "value").or_else(|| member(members, ACTIVE))?),
        _ => boolean(sent),
    }
}

/// Returns what the value at a path says about `active`.
fn at_path(path: &str, sent: &Value) -> Option<bool> {
    let path = path.trim();
    if path.is_empty() || path.eq_ignore_ascii_case(USER.name) {
        return in_members(sent.as_object()?);
    }

    USER.direct_member(path).filter(|attribute| attribute.name == ACTIVE).and_then(|_| flag(sent))
}

/// Returns what the members of a resource say about `active`. If they disagree, it is `false`.
fn in_members(sent: &Object) -> Option<bool> {
    sent.iter().filter_map(|(name, value)| at_path(name, value)).min()
}

fn in_operation(operation: &Object) -> Option<bool> {
    let verb = member(operation, "op")?.as_str()?;
    if !["add", "replace"].iter().any(|known| known.eq_ignore_ascii_case(verb)) {
        return None;
    }

    let path = member(operation, "path").and_then(Value::as_str).unwrap_or_default();
    at_path(path, member(operation, "value")?)
}

/// Whether the body of a POST or PUT has `active: false`. The rest of it may be invalid.
pub fn is_in_resource(sent: &Object) -> bool {
    in_members(sent) == Some(false)
}

/// Whether the last operation that sets `active` sets it to `false`. The other operations may be invalid.
pub fn is_in_patch(request: &Object) -> bool {
    let operations = member(request, "Operations").map(elements).unwrap_or_default();
    operations.iter().rev().filter_map(Value::as_object).find_map(in_operation) == Some(false)
}

/// Stores only the client's deactivation of a user. Fails with 412 if the user has changed since `entry`.
pub async fn store(context: &Context<'_>, key: &DocumentKey, entry: &Entry) -> Result<()> {
    let user = entry.json();

    context.check_privileges(leavers::is_local_administrator(&context.directory.views, key, user))?;

    let mut body = user.as_object().cloned().unwrap_or_default();
    if !leavers::deactivate(&mut body, &context.source()) {
        return Ok(());
    }
    stamped(&mut body);

    let was_active = STATUS.get(user) == Status::Active;
    let when = Precondition::Revision(entry.document.revision);
    let write = put(key.clone(), when, &Value::Object(body), Vec::new(), was_active);
    context.call.write_for(Purpose::EndAccess, vec![write]).await?;
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_deactivation_is_found_in_every_form() {
        let set = |path: &str, value: Value| json!({"op": "Replace", "path": path, "value": value});
        let off = set("active", false.into());

        for (operations, expected) in [
            (json!([7, {"op": "move"}, off]), true),
            (json!([off, set("active", "maybe".into())]), true),
            (json!([off, {"op": "remove", "path": "active"}]), true),
            (json!([set(&format!("{}:Active", USER.name), "False".into())]), true),
            (json!([set("active", json!([{"$ref": null, "value": "False"}]))]), true),
            (json!([{"op": "add", "value": {"active": true, "ACTIVE": false}}]), true),
            (json!([{"op": "add", "value": {(USER.name): {"active": false}}}]), true),
            (json!([off, set("active", true.into())]), false),
            (json!([set("urn:example:User:active", false.into())]), false),
            (json!([set("urn:example:User", json!({"active": false}))]), false),
            (json!([set("emails[type eq \"work\"].primary", false.into())]), false),
        ] {
            let request = Object::from_iter([("Operations".to_owned(), operations.clone())]);
            assert_eq!(is_in_patch(&request), expected, "{operations}");
        }
    }
}
