//! Computes the claims about a user for ID tokens and userinfo responses, from the profile or with a script.

use crate::{request::Request, scripts};
use jiff::{civil::DateTime, tz::TimeZone};
use quorate_app::state::{
    email,
    principal::{user_key, user_name},
    user_profile,
};
use quorate_tokens::{
    claims::Requested,
    error::Result,
    group_claims::GroupClaims,
    settings::{
        claim_mappings::Place,
        client::Client,
        openid::SubjectType,
        provider::{Provider, TokenSettings},
    },
    standard_claims::{CLAIMS, EMAIL_VERIFIED, GROUPS, PREFERRED_USERNAME, UPDATED_AT, attribute_values},
};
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
        let mut claims = match self.request.script_of(&self.settings.claims) {
            Some(script) => scripts::claims::compute(self, script).await?,
            // Its mappers decide, in `add_configured`.
            None if self.client.1.keycloak.is_some() => Map::new(),
            None => self.standard(),
        };
        // Some applications take a missing claim for true, so it accompanies a script's `email`, too.
        if let Some(address) = claims.get("email").and_then(|value| value.get(0).unwrap_or(value).as_str()) {
            let is_verified = !email::is_unverified(self.profile, address);
            claims.entry(EMAIL_VERIFIED).or_insert(is_verified.into());
        }
        Ok(claims)
    }

    /// Returns the claims for the scope and those requested by name, with their standard types (OpenID Connect Core §5.1).
    pub fn standard(&self) -> Map<String, Value> {
        let Self { provider, profile, scope, requested, .. } = *self;
        let first = |claim: &str, attribute: &str| {
            attribute_values(profile, attribute).into_iter().find(|value| requested.accepts(claim, &json!(value)))
        };
        let address = first("email", user_profile::MAIL.name).or(user_profile::MAIL.first(profile));
        let mut claims = Map::new();
        for (of, claim, attribute) in CLAIMS {
            let value = match claim {
                _ if !requested.contains(claim) && !scope.iter().any(|scope| **scope == *of) => None,
                UPDATED_AT => {
                    provider.openid.timestamps.iter().find_map(|name| seconds(attribute_values(profile, name).first()?))
                }
                // The name would show whom a pairwise subject stands for.
                PREFERRED_USERNAME => {
                    (self.client.1.openid.subject_type == SubjectType::Public).then(|| user_name(profile).into())
                }
                // The selection depends on the place, so `add_configured` makes it.
                GROUPS if self.client.1.openid.groups.selects_groups() => None,
                GROUPS => Some(groups(self.request, self.owner)),
                "email" => address.map(Value::from),
                EMAIL_VERIFIED => address.map(|address| (!email::is_unverified(profile, address)).into()),
                "address" => attribute_values(profile, attribute).first().map(|text| json!({ "formatted": text })),
                _ => first(claim, attribute).map(Value::from),
            };
            claims.extend(value.filter(|value| requested.accepts(claim, value)).map(|value| (claim.to_owned(), value)));
        }
        claims
    }
}

/// Adds what every token and response about a user has: the client's mapped claims, and the claims from groups.
pub fn add_configured(
    claims: &mut Map<String, Value>,
    request: &Request<'_>,
    (id, client): (&str, &Client),
    (owner, wants_groups): (&str, bool),
    scope: &[Arc<str>],
    place: Place,
) {
    let views = request.app.views();
    for mapping in client.openid.claim_mappings.iter().filter(|mapping| mapping.places.contains(&place)) {
        let Some(user) = views.entry(&user_key(views, &request.realm, owner)) else { return };
        let values = attribute_values(user.json(), &mapping.attribute);
        let value = if mapping.is_list { Some(json!(values)) } else { values.first().copied().map(Value::from) };
        claims.extend(value.map(|value| (mapping.claim.clone(), value)));
    }

    let group_claims = GroupClaims { app: request.app, realm: &request.realm, user: owner, place };
    group_claims.add(claims, (id, client), wants_groups, scope);
}

/// Returns the names of a user's groups.
fn groups(request: &Request<'_>, owner: &str) -> Value {
    request.app.views().group_names(&request.realm, owner).iter().map(|name| Value::from(&**name)).collect()
}

/// Converts a time as directories write it (`20261231235959Z`) to seconds since the epoch.
fn seconds(time: &str) -> Option<Value> {
    let digits = time.get(..14)?;
    let time = DateTime::strptime("%Y%m%d%H%M%S", digits).ok()?;
    Some(time.to_zoned(TimeZone::UTC).ok()?.timestamp().as_second().into())
}
