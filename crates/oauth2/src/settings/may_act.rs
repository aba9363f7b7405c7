//! The claim `may_act` (RFC 8693 §4.4), as the settings of a client or the attributes of a policy define it.

use quorate_app::state::settings::Attributes;
use serde_json::{Map, Value};

/// Name of the claim.
pub const CLAIM: &str = "may_act";

/// Largest number of clients or subjects.
const MAX_ACTORS: usize = 50;

/// Attribute that names the actors.
pub const SUBJECTS: &str = "mayActSubjects";

/// Returns the claim for the attributes `mayActClients` and `mayActSubjects` of a client or a policy.
pub fn named_by(attributes: Attributes<'_>) -> Option<Value> {
    let named = |name: &str| attributes.list(name).unwrap_or_default();
    let members = [("client_id", named("mayActClients")), ("sub", named(SUBJECTS))];
    let members = members.into_iter().filter(|(_, names)| !names.is_empty());
    let claim = Value::Object(Map::from_iter(members.map(|(name, names)| (name.to_owned(), names.into()))));
    is_valid(&claim).then_some(claim)
}

/// Whether a value names the clients that may act, and perhaps their subjects. Any other value must not be issued:
/// whoever reads it could let more clients act than it means.
pub fn is_valid(may_act: &Value) -> bool {
    let is_text = |value: &Value| value.as_str().is_some_and(|text| !text.is_empty());
    let are_actors = |value: &Value| match value {
        Value::Array(names) => !names.is_empty() && names.len() <= MAX_ACTORS && names.iter().all(is_text),
        value => is_text(value),
    };
    may_act.get("client_id").is_some_and(are_actors) && may_act.get("sub").is_none_or(are_actors)
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn the_claim_names_clients() {
        for valid in [
            json!({"client_id": "a"}),
            json!({"client_id": ["a", "b"], "sub": "(usr!bob)", "more": 1}),
            json!({"client_id": "a", "sub": ["x"]}),
        ] {
            assert!(is_valid(&valid), "{valid}");
        }
        for invalid in [
            json!("a"),
            json!({"sub": "bob"}),
            json!({"client_id": ""}),
            json!({"client_id": []}),
            json!({"client_id": ["a", 1]}),
            json!({"client_id": vec!["a"; MAX_ACTORS + 1]}),
            json!({"client_id": "a", "sub": null}),
        ] {
            assert!(!is_valid(&invalid), "{invalid}");
        }
    }

    #[test]
    fn settings_of_a_client_become_the_claim() {
        let of = |settings: Value| named_by(Attributes::of(&settings));
        assert_eq!(of(json!({"mayActClients": ["a"], "mayActSubjects": []})), Some(json!({"client_id": ["a"]})));
        assert_eq!(of(json!({"mayActSubjects": ["bob"]})), None, "no client");
        assert_eq!(of(json!({})), None);
    }
}
