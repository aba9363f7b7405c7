//! Compares collected attributes with those in a user's profile.

use crate::journey::{
    objects::{COLLECTED, ManagedUser, collected},
    state::Journey,
};
use serde_json::Value;
use std::collections::BTreeSet;

/// Removes the collected attributes `names`, except those whose value `user` has.
pub(super) fn keep_only_values_of(user: &ManagedUser, names: BTreeSet<String>, journey: &mut Journey) {
    for name in names {
        if !collected(&journey.state, &name).is_some_and(|value| has_value(user, &name, &value)) {
            journey.state.remove_member(COLLECTED, &name);
        }
    }
}

/// Whether `value` is a string among the user's values of an attribute, ignoring the case of ASCII letters.
pub(super) fn has_value(user: &ManagedUser, attribute: &str, value: &Value) -> bool {
    let is_same = |own: &Value| own.as_str().zip(value.as_str()).is_some_and(|(own, it)| own.eq_ignore_ascii_case(it));
    match user.value(attribute) {
        Some(Value::Array(values)) => values.iter().any(is_same),
        own => own.as_ref().is_some_and(is_same),
    }
}
