//! The claim `may_act` (RFC 8693 §4.4): who may act for the subject of a token.
//!
//! | rule                                                             | implemented in                 |
//! |------------------------------------------------------------------|--------------------------------|
//! | a script, policies or the client's settings set it at issuance   | `scripts::may_act`, `named_by` |
//! | `client_id` names the clients that may exchange the token        | [`allows`]                     |
//! | `sub` names those for whom they may act, who prove it by a token | [`allows`]                     |
//! | what the claim leaves open, only a policy can allow              | [`Permission::ByPolicy`]       |

use super::actor::Actor;
use serde_json::Value;

pub use quorate_tokens::settings::may_act::{CLAIM, is_valid};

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
        (Some(actor), Some(_)) if names(may_act, "sub").into_iter().any(|name| actor.has_name(name)) => {
            Ok(Permission::Given)
        }
        (Some(_), Some(_)) => Err("`may_act` of the subject's token does not name the actor in `sub`"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::exchange::presented;
    use crate::exchange::presented::Presented;
    use serde_json::json;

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
            let actor = actor.map(|token| presented::actor(&app, &realm, Some(token), client));
            assert_eq!(allows(claim, client, actor, false).ok(), may, "{claim} {client} {}", actor.is_some());
        }
        assert_eq!(allows(&both, "shop", None, true).ok(), given, "switched on");
    }
}
