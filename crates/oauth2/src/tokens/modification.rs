//! The content of an access token, and its fields that differ from the usual ones.

use super::{audience_claim::Audience, confirmation::Confirmation};
use crate::{
    apis::claim::ApiClaim,
    exchange::origin::Origin,
    oidc::{claims::Requested, session_reference::SessionReference},
};
use quorate_app::state::views::DeclaredApi;
use quorate_raft::DurationMs;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};
use std::sync::Arc;

/// Fields that are added to a token, or replace the usual values (`AccessToken::setField` in AM's scripts).
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Modification {
    /// APIs for which the token is issued.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub aud: Option<Audience>,
    /// Whether the policies granted anything.
    #[serde(rename = "policyResult", skip_serializing_if = "Option::is_none")]
    pub policy_result: Option<bool>,
    /// Authentication level of the owner's session, unless it is 0.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub auth_level: Option<i32>,
    /// Session whose end ends the token.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub session: Option<SessionReference>,
    /// User claims that the client requested for userinfo responses.
    #[serde(default, skip_serializing_if = "Requested::is_empty")]
    pub userinfo: Requested,
    /// Who acts for the owner (RFC 8693 §4.1).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub act: Option<Value>,
    /// Tokens that were exchanged for this one.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub origins: Vec<Origin>,
    /// Key to which the token is bound.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cnf: Option<Confirmation>,
    /// Decision of the declared API that the token is for.
    #[serde(rename = "quorate_api", default, skip_serializing_if = "Option::is_none")]
    pub api: Option<ApiClaim>,
    /// Fields that a script has added.
    #[serde(flatten)]
    pub fields: Map<String, Value>,
}

impl Modification {
    /// Serializes for storage with an opaque token: a JSON object, or an empty string for no modification.
    pub fn to_text(&self) -> String {
        if *self == Self::default() { String::new() } else { serde_json::to_string(self).unwrap_or_default() }
    }

    /// Parses the result of [`to_text`](Self::to_text).
    pub fn from_text(text: &str) -> Self {
        if text.is_empty() { Self::default() } else { serde_json::from_str(text).unwrap_or_default() }
    }
}

/// Content of an access token, after everything that may change it.
#[derive(Clone, Debug, Default)]
pub struct Content {
    /// Granted scope.
    pub scope: Vec<Arc<str>>,
    /// Fields that differ from the usual ones.
    pub modification: Modification,
    /// Lifetime.
    pub ttl: DurationMs,
    /// Further members of the token response.
    pub response: Map<String, Value>,
    /// Declared API that the token is for, and that chooses its format.
    pub api: Option<Arc<DeclaredApi>>,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_token_without_modification_stores_nothing() {
        assert_eq!(Modification::default().to_text(), "");
        assert_eq!(Modification::from_text(""), Modification::default());
        let fields = Map::from_iter([("tier".to_owned(), "gold".into())]);
        let modification = Modification { fields, policy_result: Some(true), ..Modification::default() };
        assert_eq!(modification.to_text(), r#"{"policyResult":true,"tier":"gold"}"#);
        assert_eq!(Modification::from_text(&modification.to_text()), modification);
    }
}
