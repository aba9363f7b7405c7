//! Exchange of tokens (RFC 8693): a service gets a token of its own that names the person it works for.
//!
//! | source    | requirement                                               | implemented in           |
//! |-----------|-----------------------------------------------------------|--------------------------|
//! | 8693 §2.1 | the request, and what it may get                          | [`decision`]             |
//! | 8693 §3   | kinds of token                                            | `settings::exchange`     |
//! | 8693 §2.1 | the tokens that a client presents, checked like any other | [`presented`]            |
//! | 8693 §4.4 | who may act for the subject                               | [`may_act`], [`actor`]   |
//! | 8693 §4.1 | who acts, and who acted before                            | `acting`                 |
//! | G3        | the end of a token ends all that came of it               | [`origin`]               |
//! |           | never more scope, never a longer life than the subject's  | [`Exchanged`]            |

pub mod actor;
pub mod behind;
pub mod decision;
pub mod may_act;
pub mod may_act_policy;
pub mod origin;
pub mod presented;
pub mod record;

use crate::tokens::{audience_claim::Addressees, modification::Content};
use origin::Origin;
use presented::Presented;
use quorate_raft::{Span, Stamp};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::sync::Arc;

/// Longest chain of those who act for each other. More would be a loop between services.
const MAX_ACTING: usize = 5;

/// Longest chain of exchanges.
const MAX_EXCHANGES: usize = 10;

/// Properties of tokens for which others were exchanged, or for which the client has named addressees.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Exchanged {
    /// Who acts for the subject: the claim `act`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub act: Option<Value>,
    /// Tokens whose end ends these.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub origins: Vec<Origin>,
    /// Time at which the first of them expires.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub until: Option<Stamp>,
    /// Addressees beside the client.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub audience: Vec<Arc<str>>,
}

impl Exchanged {
    /// Returns the properties of tokens for which `subject` is exchanged, and which end with it and with the token of the
    /// `actor`. `None` if too many exchanges stand behind them.
    pub fn of(subject: &Presented, actor: Option<&Presented>) -> Option<Self> {
        let act = acting(actor.map(|actor| &*actor.sub), subject.act.clone())?;
        let of_actor = actor.into_iter().flat_map(|actor| &actor.origins).cloned();
        let of_actor = of_actor.map(|origin| Origin { is_of_actor: true, ..origin });
        (subject.exchanges() <= MAX_EXCHANGES).then(|| Self {
            act,
            origins: subject.origins.iter().cloned().chain(of_actor).collect(),
            until: Some(actor.map_or(subject.expires, |actor| subject.expires.min(actor.expires))),
            audience: Vec::new(),
        })
    }

    /// Returns the properties of tokens for which nothing was exchanged; `None` if they are for the client alone.
    pub fn addressed(audience: Vec<Arc<str>>) -> Option<Self> {
        (!audience.is_empty()).then(|| Self { audience, ..Self::default() })
    }

    /// Returns the content of an access token for `client` that is issued `now`.
    pub fn shape(self, content: Content, client: &str, now: Stamp) -> Content {
        let Content { mut modification, mut ttl, .. } = content;
        if let Some(until) = self.until {
            ttl = ttl.min(Span(until.0.saturating_sub(now.0)));
        }
        if !self.audience.is_empty() {
            let named = modification.aud.unwrap_or_else(|| Addressees::one(client));
            modification.aud = Some(named.and(&self.audience));
        }
        (modification.act, modification.origins) = (self.act, self.origins);
        Content { modification, ttl, ..content }
    }
}

/// Returns the claim `act` for a token of a subject whose present token has `before`: the one who acts now stands
/// outside, those who acted before inside (RFC 8693 §4.1). Without an actor, nothing changes. Returns `None` if there
/// are too many.
fn acting(actor: Option<&str>, before: Option<Value>) -> Option<Option<Value>> {
    let Some(actor) = actor else { return Some(before) };
    let mut depth = 1;
    let mut inner = before.as_ref();
    while let Some(act) = inner {
        (depth, inner) = (depth + 1, act.get("act"));
        if depth > MAX_ACTING {
            return None;
        }
    }
    Some(Some(match before {
        Some(before) => json!({"sub": actor, "act": before}),
        None => json!({"sub": actor}),
    }))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn five_may_act_for_each_other_and_their_names_stay_in_order() {
        let mut act = None;
        for name in ["a", "b", "c", "d", "e"] {
            act = acting(Some(name), act).expect("not too many");
        }
        let all =
            json!({"sub": "e", "act": {"sub": "d", "act": {"sub": "c", "act": {"sub": "b", "act": {"sub": "a"}}}}});
        assert_eq!(act, Some(all.clone()));
        assert_eq!(acting(None, Some(all.clone())), Some(Some(all.clone())), "nobody new");
        assert_eq!(acting(Some("f"), Some(all)), None);
    }
}
