//! Settings of provider and client for token exchange (RFC 8693).

use quorate_app::state::settings::Attributes;
use std::sync::Arc;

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

/// Token exchange settings of a client.
#[derive(Clone, Debug, Default)]
pub struct ExchangeSettings {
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

impl ExchangeSettings {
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
    pub fn level_for(&self, subject_level: i32) -> i32 {
        self.auth_level.min(subject_level)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{Value, json};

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
