//! Exchange of tokens (RFC 8693): a service gets a token of its own that names the person it works for.
//!
//! | source    | requirement                                               | implemented in           |
//! |-----------|-----------------------------------------------------------|--------------------------|
//! | 8693 §2.1 | the request, and what it may get                          | [`decision`]             |
//! | 8693 §3   | kinds of token                                            | [`TokenType`]            |
//! | 8693 §2.1 | the tokens that a client presents, checked like any other | [`presented`]            |
//! | 8693 §4.4 | who may act for the subject                               | [`may_act`], [`actor`]   |
//! | 8693 §4.1 | who acts, and who acted before                            | `acting`                 |
//! | G3        | the end of a token ends all that came of it               | [`origin`]               |
//! |           | never more scope, never a longer life than the subject's  | [`Rules`], [`Exchanged`] |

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
use quorate_app::state::settings::Attributes;
use quorate_raft::{Span, Stamp};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::sync::Arc;

/// Longest chain of those who act for each other. More would be a loop between services.
const MAX_ACTING: usize = 5;

/// Longest chain of exchanges.
const MAX_EXCHANGES: usize = 10;

/// Kind of token that can be exchanged.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TokenType {
    /// Access token.
    Access,
    /// ID token.
    Id,
}

impl TokenType {
    /// All kinds.
    pub const ALL: [Self; 2] = [Self::Access, Self::Id];

    /// Name in requests and responses (RFC 8693 §3).
    pub const fn name(self) -> &'static str {
        match self {
            Self::Access => "urn:ietf:params:oauth:token-type:access_token",
            Self::Id => "urn:ietf:params:oauth:token-type:id_token",
        }
    }

    /// Returns the kind with this name.
    pub fn parse(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|kind| kind.name() == name)
    }
}

/// Exchanges that a provider allows: `tokenExchangeClasses` and `tokenValidatorClasses`.
#[derive(Clone, Debug)]
pub struct Conversions(Vec<(TokenType, TokenType)>);

impl Conversions {
    /// Reads the provider's advanced group. The names of AM's classes after the bar have no meaning here.
    pub fn compile(advanced: Attributes<'_>) -> Self {
        let listed = advanced.list("tokenExchangeClasses");
        let accepted = advanced.list("tokenValidatorClasses");
        let names = |entry: &str| entry.split('|').next().unwrap_or_default().to_owned();
        let all = || TokenType::ALL.into_iter().flat_map(|from| TokenType::ALL.map(|to| (from, to)));
        let is_listed = |(from, to): (TokenType, TokenType)| {
            let conversion = format!("{}=>{}", from.name(), to.name());
            listed.as_ref().is_none_or(|entries| entries.iter().any(|entry| names(entry) == conversion))
                && accepted.as_ref().is_none_or(|entries| entries.iter().any(|entry| names(entry) == from.name()))
        };
        Self(all().filter(|conversion| is_listed(*conversion)).collect())
    }

    /// Whether tokens of the kind `from` can become tokens of the kind `to`.
    pub fn allow(&self, from: TokenType, to: TokenType) -> bool {
        self.0.contains(&(from, to))
    }
}

/// Rules for exchanges by a client.
#[derive(Clone, Debug, Default)]
pub struct Rules {
    /// Highest authentication level of the tokens that it gets.
    pub auth_level: i32,
    /// Audiences that it may name.
    pub audiences: Vec<Arc<str>>,
    /// Whether it may get more scope than the subject's token has.
    pub widens_scope: bool,
    /// Whether its tokens live on when the subject's token ends.
    pub outlives_subject: bool,
    /// Whether it may do without the token of an actor, though the subject's token names actors.
    pub needs_no_actor: bool,
    /// Policy set that says who may exchange the tokens of this client.
    pub may_act_policy_set: Option<Box<str>>,
}

impl Rules {
    /// Reads the client's advanced group.
    pub fn compile(advanced: Attributes<'_>) -> Self {
        let audiences = advanced.list("allowedResourceServerAudienceValues").unwrap_or_default();
        Self {
            auth_level: advanced.number("tokenExchangeAuthLevel").and_then(|level| level.try_into().ok()).unwrap_or(0),
            audiences: audiences.into_iter().map(Into::into).collect(),
            widens_scope: advanced.flag("tokenExchangeWidensScope", false),
            outlives_subject: advanced.flag("tokenExchangeOutlivesSubject", false),
            needs_no_actor: advanced.flag("tokenExchangeNeedsNoActor", false),
            may_act_policy_set: advanced.text("mayActPolicySet").map(Into::into),
        }
    }

    /// Returns the authentication level of a new token: the client's, but never more than the subject has reached.
    pub fn level_for(&self, subject: &Presented) -> i32 {
        self.auth_level.min(subject.auth_level)
    }
}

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

    #[test]
    fn a_provider_can_take_conversions_away() {
        let of = |group: Value| Conversions::compile(Attributes::of(&group));
        let (access, id) = (TokenType::Access, TokenType::Id);
        assert!(TokenType::ALL.into_iter().all(|to| of(json!({})).allow(id, to)));
        let one = format!("{}=>{}|org.example.Any", access.name(), id.name());
        let some = of(json!({"tokenExchangeClasses": [one]}));
        assert!(some.allow(access, id) && !some.allow(access, access) && !some.allow(id, access));
        let accepted = of(json!({"tokenValidatorClasses": [format!("{}|x", id.name())]}));
        assert!(accepted.allow(id, access) && !accepted.allow(access, access));
    }
}
