//! The fields that a file omits. In version 2 they get their defaults, unless that would remove a credential or a
//! restriction, or what a revert of the file cannot restore.

use super::{
    defaults, keys,
    table::{
        ATTRIBUTES, GRANT_TYPES, RESPONSE_TYPES, SCOPES, declared_type, entries, get, is_inherited, is_protected,
        member, set,
    },
};
use crate::section::{Declared, omission};
use quorate_crest::Object;
use quorate_policy::api::{InvalidApi, WORKLOADS};
use quorate_tokens::settings::config::client::SCHEMA;
use serde_json::{Value, json};

/// Adds to the `declared` attributes the values that a new client would have in the `omitted` fields. What the `existing`
/// client inherits from its agent group stays inherited.
pub fn with_defaults(declared: &Object, omitted: &[&str], existing: &Object) -> Object {
    let mut complete = declared.clone();
    // The defaults also depend on the values that stay.
    let mut known = declared.clone();
    let mut to_reset = Vec::new();

    for (field, place) in ATTRIBUTES {
        let stored = member(existing, place).cloned().unwrap_or_default();
        let is_inherited = is_inherited(existing, place);

        match (member(declared, place), omitted.contains(&field)) {
            // A secret implies the client's type.
            (Some(implied), true) if is_inherited && stored["value"] == *implied => set(&mut complete, place, stored),
            (Some(_), _) => {}
            (None, true) if !is_inherited => to_reset.push(place),
            (None, _) => set(&mut known, place, stored),
        }
    }

    // No field states the response types. Without a type, they follow the grant types, unless somebody has chosen others.
    let of_former_grants = SCHEMA.plain(&defaults::of(existing));
    if declared_type(&known).or(declared_type(existing)).is_none()
        && !is_inherited(existing, RESPONSE_TYPES)
        && get(existing, RESPONSE_TYPES) == get(&of_former_grants, RESPONSE_TYPES)
    {
        to_reset.push(RESPONSE_TYPES);
    }

    let of_new_client = SCHEMA.plain(&defaults::of(&known));
    for place in to_reset {
        if get(existing, place) != get(&of_new_client, place) {
            set(&mut complete, place, member(&of_new_client, place).cloned().unwrap_or_default());
        }
    }

    if omitted.contains(&WORKLOADS) && existing.contains_key(WORKLOADS) {
        complete.insert(WORKLOADS.to_owned(), json!([]));
    }
    complete
}

/// Returns the omissions that a file of version 2 must not have.
pub fn errors(declared: &Declared, existing: &Object) -> Vec<InvalidApi> {
    let error = |field: &&str| {
        let (content, removal) = match *field {
            "secret" => ("a secret", Some("null")),
            "keys" => ("keys or certificates", Some("[]")),
            "allowedGroups" => ("the limit on who may sign in", Some("[]")),
            "mfa" => ("the requirement on logins of a certain class", Some("false")),
            "consent" => ("an administrator's decision to skip consent", Some("ask")),
            "backchannelLogoutUri" => ("an address that only administrators can give", Some("null")),
            _ => ("a value that only administrators can give", None),
        };
        omission(field, content, removal, &format!("{field}: {{keep: true}}"))
    };

    let protected = declared.omitted.iter().filter(|field| is_protected(existing, field));
    let mut errors: Vec<InvalidApi> = protected.map(error).collect();

    if errors.iter().all(|error| error.field != "grantTypes") {
        errors.extend(grants_lost_by_type(declared, existing));
    }
    errors
}

/// A secret that is kept beside `keys` would not work, but would work again when the keys are removed.
pub fn unusable_secret(declared: &Declared, existing: &Object) -> Option<InvalidApi> {
    let is_kept = declared.kept.contains(&"secret") && is_protected(existing, "secret");

    (is_kept && keys::are_required(&declared.body)).then(|| InvalidApi {
        field: "secret".to_owned(),
        problem: "a client with `keys` cannot use the secret that it has; write `secret: null`".to_owned(),
    })
}

/// A new type must not stop a flow that the client uses today.
fn grants_lost_by_type(declared: &Declared, existing: &Object) -> Option<InvalidApi> {
    let next_type = declared_type(&declared.body).filter(|next| Some(*next) != declared_type(existing))?;
    let lost = lost_entries(declared, existing, GRANT_TYPES);

    (!lost.is_empty()).then(|| InvalidApi {
        field: "grantTypes".to_owned(),
        problem: format!(
            "the client has {}, which the type {} lacks; state the grant types that it keeps",
            lost.join(", "),
            next_type.name()
        ),
    })
}

/// Returns the entries of a list that the omissions would remove in version 2.
fn lost_entries<'e>(declared: &Declared, existing: &'e Object, list: (&'static str, &'static str)) -> Vec<&'e str> {
    let complete = with_defaults(&declared.body, &declared.omitted, existing);
    if member(&declared.body, list).is_some() || member(&complete, list).is_none() {
        return Vec::new();
    }

    let lost = entries(existing, list).iter().filter(|entry| !entries(&complete, list).contains(entry));
    lost.filter_map(Value::as_str).collect()
}

/// Returns the omitted fields in which a client keeps a credential or scopes, because its file has no version.
pub fn still_in_force(declared: &Declared, existing: &Object) -> Vec<&'static str> {
    let keeps_access = |field: &&str| match *field {
        "secret" => is_protected(existing, field),
        WORKLOADS => existing.contains_key(WORKLOADS),
        "scopes" => {
            let only_scopes = Declared { omitted: vec!["scopes"], ..declared.clone() };
            !lost_entries(&only_scopes, existing, SCOPES).is_empty()
        }
        _ => false,
    };

    declared.omitted.iter().copied().filter(keeps_access).collect()
}
