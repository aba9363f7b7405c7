//! The properties that a token inherits in an exchange.

use crate::{audience_claim::Audience, modification::Content, origin::Origin};
use quorate_raft::{DurationMs, Timestamp};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::sync::Arc;

/// Properties of tokens for which others were exchanged, or for which the client has named audiences.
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
    pub until: Option<Timestamp>,
    /// Audiences beside the client.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub audience: Vec<Arc<str>>,
}

impl Exchanged {
    /// Returns the properties of tokens for which nothing was exchanged; `None` if they are for the client alone.
    pub fn addressed(audience: Vec<Arc<str>>) -> Option<Self> {
        (!audience.is_empty()).then(|| Self { audience, ..Self::default() })
    }

    /// Returns the content of an access token for `client` that is issued `now`.
    pub fn apply_to(self, content: Content, client: &str, now: Timestamp) -> Content {
        let Content { mut modification, mut ttl, .. } = content;
        if let Some(until) = self.until {
            ttl = ttl.min(DurationMs(until.0.saturating_sub(now.0)));
        }
        if let Some(api) = content.api.as_ref().map(|declared| &declared.api) {
            // One audience per token: the resource indicator of the API if the client sent one, otherwise its name.
            let resource = self.audience.into_iter().find(|resource| api.is_identified_by(resource));
            modification.aud = resource.map(Audience::one).or(modification.aud);
        } else if !self.audience.is_empty() {
            let named = modification.aud.unwrap_or_else(|| Audience::one(client));
            modification.aud = Some(named.and(&self.audience));
        }
        (modification.act, modification.origins) = (self.act, self.origins);
        Content { modification, ttl, ..content }
    }
}
