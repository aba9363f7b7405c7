//! The claim `may_act` (RFC 8693 §4.4): who may act for the subject of a token.
//!
//! | rule                                                                | implemented in                    |
//! |---------------------------------------------------------------------|-----------------------------------|
//! | a script, policies or the client's settings set it at issuance      | `scripts::may_act`, [`named_by`]  |
//! | `client_id` names the clients that may exchange the token           | [`allows`]                        |
//! | `sub` names those for whom they may act, who prove it by a token    | [`allows`]                        |
//! | what the claim leaves open, only a policy can allow                 | [`Permission::ByPolicy`]          |

use super::actor::Actor;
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

/// Returns the names in a member of the claim, which is one name or a list.
pub fn names<'c>(may_act: &'c Value, member: &str) -> Vec<&'c str> {
    match may_act.get(member) {
        Some(Value::Array(names)) => names.iter().filter_map(Value::as_str).collect(),
        Some(Value::String(name)) => vec![name.as_str()],
        _ => Vec::new(),
    }
}

/// Answer of a token to the question who may act for its subject.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Permission {
    /// The client may, for this actor.
    Given,
    /// The token does not say; a policy may.
    ByPolicy,
}

/// Returns whether the claim lets `client` exchange the token, for `actor` if there is one.
///
/// # Errors
/// The reason why it forbids it, for audit and log.
pub fn allows(
    may_act: &Value,
    client: &str,
    actor: Option<Actor<'_>>,
    needs_no_actor: bool,
) -> Result<Permission, &'static str> {
    if !names(may_act, "client_id").contains(&client) {
        return Err("`may_act` of the subject's token does not name this client in `client_id`");
    }
    match (actor, may_act.get("sub")) {
        (None, None) => Ok(Permission::Given),
        (None, Some(_)) if needs_no_actor => Ok(Permission::Given),
        (None, Some(_)) => {
            Err("`may_act` of the subject's token names actors in `sub`, and the request has no actor_token")
        }
        (Some(_), None) => Ok(Permission::ByPolicy),
        (Some(actor), Some(_)) if names(may_act, "sub").into_iter().any(|name| actor.is_called(name)) => {
            Ok(Permission::Given)
        }
        (Some(_), Some(_)) => Err("`may_act` of the subject's token does not name the actor in `sub`"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::exchange::presented::Presented;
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

    #[actix_web::test]
    async fn who_may_act_is_named_by_client_and_subject() {
        let ((app, _), realm) = (quorate_app::testing::app().await, "/".into());
        let (bob, carol) = (Presented::user("bob"), Presented::user("carol"));
        let (shop, both) =
            (json!({"client_id": ["shop"]}), json!({"client_id": "shop", "sub": ["(usr!bob)", "(age!carol)"]}));
        let (given, by_policy) = (Some(Permission::Given), Some(Permission::ByPolicy));
        for (claim, client, actor, may) in [
            (&shop, "shop", None, given),
            (&shop, "stock", None, None),
            (&shop, "shop", Some(&bob), by_policy),
            (&both, "shop", Some(&bob), given),
            (&both, "stock", Some(&bob), None),
            (&both, "shop", Some(&carol), None),
            (&both, "shop", None, None),
            (&json!({}), "shop", None, None),
            (&json!({"sub": "bob"}), "shop", Some(&bob), None),
        ] {
            let actor = actor.map(|token| Actor::of(&app, &realm, Some(token), client));
            assert_eq!(allows(claim, client, actor, false).ok(), may, "{claim} {client} {}", actor.is_some());
        }
        assert_eq!(allows(&both, "shop", None, true).ok(), given, "switched on");
    }

    #[test]
    fn settings_of_a_client_become_the_claim() {
        let of = |settings: Value| named_by(Attributes::of(&settings));
        assert_eq!(of(json!({"mayActClients": ["a"], "mayActSubjects": []})), Some(json!({"client_id": ["a"]})));
        assert_eq!(of(json!({"mayActSubjects": ["bob"]})), None, "no client");
        assert_eq!(of(json!({})), None);
    }
}
