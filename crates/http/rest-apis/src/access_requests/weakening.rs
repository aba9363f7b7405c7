//! Rules that a requested rule weakens. A caller needs only one rule, so a new rule with fewer conditions lifts those of an
//! existing one, although that rule stays.

use crate::apis::subjects;
use quorate_base::text::hex;
use quorate_crypto::secrets::sha256;
use quorate_policy::api::{AccessRule, Api};
use serde_json::{Value, json};

/// Returns the rules of an API that are in force at `now`, in milliseconds, and that `requested` weakens.
pub(super) fn weakened<'a>(api: &'a Api, requested: &AccessRule, now: i64) -> Vec<&'a AccessRule> {
    let in_force = api.access.iter().filter(|existing| !existing.has_expired(now));
    in_force.filter(|existing| overlap(requested, existing) && lifts_a_condition(requested, existing)).collect()
}

/// Returns a text that is equal for equal lists of rules.
pub(super) fn digest(rules: &[&AccessRule]) -> String {
    hex::encode(&sha256(json!(rules).to_string().as_bytes()))
}

/// Whether both rules can grant the same scope in the same token.
fn overlap(one: &AccessRule, other: &AccessRule) -> bool {
    let share_a_subject = subjects::overlap(&one.subject, &other.subject);
    let share_a_scope = one.scopes.iter().any(|scope| other.scopes.contains(scope));

    one.client == other.client && share_a_subject && share_a_scope
}

/// Whether `existing` has a condition that `requested` lacks, or has in a weaker form. Each field of a rule counts as a
/// condition unless it is named here.
fn lifts_a_condition(requested: &AccessRule, existing: &AccessRule) -> bool {
    let declared = requested.to_json();
    let is_kept = |name: &str, value: &Value| match name {
        "client" | "user" | "group" | "scopes" | "reason" => true,
        "maxAge" => requested.login.max_age.is_some() && requested.login.max_age <= existing.login.max_age,
        "expires" => requested.expires.is_some() && requested.expires <= existing.expires,
        _ => declared[name] == *value,
    };
    existing.members().any(|(name, value)| !is_kept(name, &value))
}
