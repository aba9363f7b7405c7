//! An owner does not choose which of a client's privileges, keys and restrictions follow its agent group. With a copy of an
//! inherited value, the client would keep what an administrator ends in the group.

use super::{
    client_attributes::{self, Attribute},
    forbidden,
};
use quorate_app::state::inheritance;
use quorate_crest::{Error, Object, schema::AttributePath};
use quorate_policy::error::excerpt;
use quorate_tokens::settings::{client::Client, config::client::SCHEMA};
use serde_json::Value;
use std::collections::BTreeSet;

/// Returns the attributes that a client inherits after an owner has replaced `former` by `next`. Both include
/// inherited values.
///
/// # Errors
/// 403 if the owner changes an inherited privilege or key, or an inherited restriction without tightening it.
pub fn after_owner(next: &Value, former: &Value) -> Result<Vec<AttributePath>, Error> {
    let plain = |body: &Value| Value::Object(SCHEMA.plain(body.as_object().unwrap_or(&Object::new())));
    let next_values = plain(next);
    let former_values = plain(former);
    let skips_consent = Client::compile(former).consent_implied;
    let mut inherited = Vec::new();

    for place @ (section, name) in SCHEMA.heritable() {
        let attribute = client_attributes::of(name);
        let receives_codes_unasked = skips_consent && name == "redirectionUris";
        if matches!(attribute, Attribute::Free | Attribute::Uris) && !receives_codes_unasked {
            inherited.extend(inheritance::inherits(next, place).then_some(place));
            continue;
        }

        // A lower number could still exceed a later one of the group.
        let value = &former_values[section][name];
        let is_tightened =
            !value.is_number() && matches!(attribute, Attribute::Restriction(it) if it.is_tightened(former, next));
        if is_tightened || !inheritance::inherits(former, place) {
            continue;
        }

        if !is_same(&next_values[section][name], value) {
            let shown = value.to_string();
            let problem = format!(
                "the client inherits {} from its agent group; send that, or ask an administrator",
                excerpt(&shown)
            );
            return Err(forbidden(name, problem));
        }
        inherited.push(place);
    }
    Ok(inherited)
}

/// Compares lists in any order.
fn is_same(one: &Value, other: &Value) -> bool {
    let entries = |list: &Vec<Value>| list.iter().map(Value::to_string).collect::<BTreeSet<_>>();

    one == other || one.as_array().zip(other.as_array()).is_some_and(|(one, other)| entries(one) == entries(other))
}
