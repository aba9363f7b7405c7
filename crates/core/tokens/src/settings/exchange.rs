//! Settings of provider and client for token exchange (RFC 8693).

use super::{
    config::{client::AdvancedClientConfig, provider::AdvancedConfig},
    texts::entry_name,
};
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
    /// The names of AM's classes after the bar have no meaning here.
    pub(super) fn compile(advanced: &AdvancedConfig) -> Self {
        let has = |entries: &[Box<str>], name: &str| entries.iter().any(|entry| entry_name(entry) == name);
        let all = || TokenType::ALL.into_iter().flat_map(|from| TokenType::ALL.map(|to| (from, to)));
        let is_listed = |(from, to): (TokenType, TokenType)| {
            let conversion = format!("{}=>{}", from.name(), to.name());
            has(&advanced.token_exchange_classes, &conversion) && has(&advanced.token_validator_classes, from.name())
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
    pub(super) fn compile(advanced: &AdvancedClientConfig) -> Self {
        Self {
            auth_level: advanced.token_exchange_auth_level.try_into().unwrap_or(0),
            audiences: advanced.allowed_resource_server_audience_values.clone(),
            widens_scope: advanced.token_exchange_widens_scope,
            outlives_subject: advanced.token_exchange_outlives_subject,
            needs_no_actor: advanced.token_exchange_needs_no_actor,
            may_act_policy_set: advanced.may_act_policy_set.clone(),
        }
    }

    /// Returns the authentication level of a new token: the client's, but never more than the subject has reached.
    pub fn level_for(&self, subject_level: i32) -> i32 {
        self.auth_level.min(subject_level)
    }
}

/// Whether the audience parameters of an exchange are ignored. Unlike in AM, they are accepted unless the attribute is
/// stored as `false`.
pub(super) fn ignores_audience(accepts: Option<bool>) -> bool {
    accepts == Some(false)
}

#[cfg(test)]
mod tests {
    use super::*;
    use quorate_app::state::settings::SettingsGroup;
    use serde_json::{Value, json};

    #[test]
    fn a_provider_can_take_conversions_away() {
        let of = |group: Value| Conversions::compile(&AdvancedConfig::of_section(&group));
        let (access, id) = (TokenType::Access, TokenType::Id);
        assert!(TokenType::ALL.into_iter().all(|to| of(json!({})).allow(id, to)));
        let one = format!("{}=>{}|org.example.Any", access.name(), id.name());
        let some = of(json!({"tokenExchangeClasses": [one]}));
        assert!(some.allow(access, id) && !some.allow(access, access) && !some.allow(id, access));
        let accepted = of(json!({"tokenValidatorClasses": [format!("{}|x", id.name())]}));
        assert!(accepted.allow(id, access) && !accepted.allow(access, access));
    }
}
