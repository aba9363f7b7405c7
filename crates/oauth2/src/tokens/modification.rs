//! Changes to an access token before it is issued: by policies, a script, or nothing.
//!
//! | source   | requirement                                                          | implemented in    |
//! |----------|----------------------------------------------------------------------|-------------------|
//! | AM       | `accessTokenModificationPluginType` of provider or client decides    | [`Draft::modify`] |
//! | AM       | `POLICY`: the audience's policies decide on scope                    | [`audience`]      |
//! | AM       | `SCRIPTED`: a script sets scope, fields, expiry and response members | [`scripts`]       |
//! | RFC 8693 | `may_act`: a script says who may act for the token's subject         | [`may_act`]       |
//! | RFC 6749 | a plugin that fails, or is not supported, fails the request          | [`Draft::modify`] |

use super::{audience_claim::Addressees, confirmation::Confirmation, token_subject::TokenSubject};
use crate::{
    error::{Code, Error, Result},
    exchange::{may_act, origin::Origin},
    oidc::{claims::Requested, session_reference::SessionReference},
    request::Request,
    scope::audience::{self, TokenRequester},
    scripts,
    settings::{client::Client, grant_type::GrantType, plugins::Plugin, provider::TokenSettings},
};
use quorate_raft::{GrantId, Span};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};
use std::sync::Arc;

/// Fields that are added to a token, or replace the usual values (`AccessToken::setField` in AM's scripts).
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Modification {
    /// APIs for which the token is issued.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub aud: Option<Addressees>,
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

/// Access token that is about to be issued.
pub struct Draft<'d> {
    /// Token request, or authorization request.
    pub request: &'d Request<'d>,
    /// Id and profile of the client.
    pub client: (&'d str, &'d Client),
    /// Settings that apply to the client.
    pub settings: &'d TokenSettings,
    /// Subject of the token.
    pub subject: TokenSubject<'d>,
    /// Grant type.
    pub grant_type: GrantType,
    /// Grant id.
    pub grant: GrantId,
    /// Scope that may be granted.
    pub scope: Vec<Arc<str>>,
    /// Time of the owner's login, seconds since the epoch; `None` means now.
    pub auth_time: Option<u64>,
    /// Authentication level of the owner's session.
    pub auth_level: i32,
}

/// Content of an access token, after everything that may change it.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Content {
    /// Granted scope.
    pub scope: Vec<Arc<str>>,
    /// Fields that differ from the usual ones.
    pub modification: Modification,
    /// Lifetime.
    pub ttl: Span,
    /// Further members of the token response.
    pub response: Map<String, Value>,
}

impl Draft<'_> {
    /// Returns the content of the token.
    ///
    /// # Errors
    /// `server_error` if a script fails, or the client is configured with a plugin that is not supported.
    pub async fn modify(self) -> Result<Content> {
        let Self { request, client, settings, subject, grant_type, .. } = self;
        let mut content = self.decide().await?;
        let token = || {
            json!({
                "clientId": client.0,
                "owner": subject.name(),
                "realm": request.realm.as_str(),
                "scope": content.scope,
                "grantType": grant_type.name(),
                "tokenName": "access_token",
                "claims": {"sub": subject.name(), "client_id": client.0, "grant_type": grant_type.name()},
            })
        };
        let may_act = scripts::may_act::decide(request, client, subject, &settings.may_act.access_token, token).await?;
        content.modification.fields.extend(may_act.map(|value| (may_act::CLAIM.to_owned(), value)));
        Ok(content)
    }

    /// Lets a plugin decide on scope and fields, if one is configured.
    async fn decide(self) -> Result<Content> {
        let (id, client) = self.client;
        if let Some(script) = self.settings.modify_access.script(self.request) {
            return scripts::access_token::modify(&self, script).await;
        }
        let usual = Content { ttl: self.settings.access_ttl, ..Content::default() };
        let (scope, modification) = match &self.settings.modify_access {
            Plugin::BuiltIn | Plugin::Script(_) => (self.scope, Modification::default()),
            Plugin::Policy => {
                let asker = TokenRequester { subject: self.subject, client: id };
                audience::modify(self.request.app, self.request.http, &self.request.realm, client, self.scope, asker)
                    .await?
            }
            Plugin::Unsupported => return Err(failed()),
        };
        Ok(Content { scope, modification, ..usual })
    }
}

/// Returns the error for a plugin that fails, whatever the reason. The log has it.
pub fn failed() -> Error {
    Error::new(Code::ServerError, "Error running access token modification plugin")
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
