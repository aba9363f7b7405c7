//! Computes the claims about a user for ID tokens and userinfo responses, from the profile or with a script.

use super::{
    claims::Requested,
    standard_claims::{CLAIMS, UPDATED_AT},
};
use crate::{
    error::Result,
    request::Request,
    scripts,
    settings::{
        client::Client,
        provider::{Provider, TokenSettings},
    },
};
use jiff::{civil::DateTime, tz::TimeZone};
use serde_json::{Map, Value, json};
use std::sync::Arc;

/// Claims about a user that a client may get.
pub struct UserClaims<'u> {
    /// Request whose answer contains the claims, or a token with them.
    pub request: &'u Request<'u>,
    /// The realm's provider.
    pub provider: &'u Provider,
    /// Id and profile of the client.
    pub client: (&'u str, &'u Client),
    /// Settings that apply to the client.
    pub settings: &'u TokenSettings,
    /// Name of the user.
    pub owner: &'u str,
    /// The user's document.
    pub profile: &'u Value,
    /// Scope whose claims the client gets.
    pub scope: &'u [Arc<str>],
    /// Claims that it has requested by name.
    pub requested: &'u Requested,
}

impl UserClaims<'_> {
    /// Computes the claims, with a script if one is configured.
    ///
    /// # Errors
    /// `invalid_request` if the script refuses; `server_error` if it fails.
    pub async fn compute(&self) -> Result<Map<String, Value>> {
        match self.settings.claims.script(self.request) {
            Some(script) => scripts::claims::compute(self, script).await,
            None => Ok(claims(self.provider, self.profile, self.scope, self.requested)),
        }
    }
}

/// Returns the claims for `scope` and those requested by name, if the profile has values for them that the client
/// accepts: one value as a string, several as an array.
pub fn claims(provider: &Provider, profile: &Value, scope: &[Arc<str>], requested: &Requested) -> Map<String, Value> {
    let attributes = profile.as_object();
    let value = |attribute: &str| {
        let (_, value) = attributes?.iter().find(|(name, _)| name.eq_ignore_ascii_case(attribute))?;
        match value {
            Value::Array(values) => match values.as_slice() {
                [] => None,
                [one] => Some(one.clone()),
                several => Some(several.to_vec().into()),
            },
            Value::String(text) if !text.is_empty() => Some(value.clone()),
            _ => None,
        }
    };
    let mut claims = Map::new();
    for (of, claim, attribute) in CLAIMS {
        if !requested.contains(claim) && !scope.iter().any(|scope| **scope == *of) {
            continue;
        }
        let value = match claim {
            UPDATED_AT => provider.openid.timestamps.iter().find_map(|attribute| seconds(&value(attribute)?)),
            "address" => value(attribute).map(|address| json!({ "formatted": address })),
            _ => value(attribute),
        };
        if let Some(value) = value.filter(|value| requested.accepts(claim, value)) {
            claims.insert(claim.into(), value);
        }
    }
    claims
}

/// Converts a time as directories write it (`20261231235959Z`) to seconds since the epoch.
fn seconds(time: &Value) -> Option<Value> {
    let digits = time.as_str()?.get(..14)?;
    let time = DateTime::strptime("%Y%m%d%H%M%S", digits).ok()?;
    Some(time.to_zoned(TimeZone::UTC).ok()?.timestamp().as_second().into())
}
