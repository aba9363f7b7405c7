//! The claim `may_act` (RFC 8693 §4.4), as the settings of a client or the attributes of a policy define it.

use super::config::client::AdvancedClientConfig;
use serde_json::{Map, Value, json};

/// Name of the claim.
pub const CLAIM: &str = "may_act";

/// Largest number of clients or subjects.
const MAX_ACTORS: usize = 50;

/// Attribute that names the actors.
pub const SUBJECTS: &str = AdvancedClientConfig::may_act_subjects().name();

/// Returns the claim for the response attributes of a policy, which have the same names as those of a client.
pub fn named_by(attributes: &Value) -> Option<Value> {
    let (clients, subjects) = (AdvancedClientConfig::may_act_clients(), AdvancedClientConfig::may_act_subjects());
    claim(&clients.read(attributes.get(clients.name())), &subjects.read(attributes.get(subjects.name())))
}

/// Returns the claim that lets `clients` act for `subjects`; `None` if it would be invalid.
pub(super) fn claim(clients: &[Box<str>], subjects: &[Box<str>]) -> Option<Value> {
    let members = [("client_id", clients), ("sub", subjects)];
    let members = members.into_iter().filter(|(_, names)| !names.is_empty());
    let claim = Value::Object(Map::from_iter(members.map(|(name, names)| (name.to_owned(), json!(names)))));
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
        let of = |settings: Value| named_by(&settings);
        assert_eq!(of(json!({"mayActClients": ["a"], "mayActSubjects": []})), Some(json!({"client_id": ["a"]})));
        assert_eq!(of(json!({"mayActSubjects": ["bob"]})), None, "no client");
        assert_eq!(of(json!({})), None);
    }
}
