//! The userinfo endpoint (OpenID Connect Core §5.3).
//!
//! | source           | requirement                                            | implemented in |
//! |------------------|--------------------------------------------------------|----------------|
//! | OIDC Core §5.3.1 | bearer token in header or form                         | [`answer`]     |
//! | 6750 §2          | not in both at once                                    | [`answer`]     |
//! | 6750 §3.1        | 401 `invalid_token`, 403 `insufficient_scope`          | [`answer`]     |
//! | OIDC Core §5.4   | claims by scope                                        | [`claims`]     |
//! | OIDC Core §5.5   | claims that the authorization request names            | [`claims`]     |
//! | AM               | a script may compute the claims                        | [`UserClaims`] |
//! | OIDC Core §8     | the subject is the client's                            | [`answer`]     |
//! | OIDC Core §5.3.2 | `sub` always; signed responses contain `iss` and `aud` | [`answer`]     |

use crate::{
    bearer, client_auth,
    error::{Code, Error, Result},
    oidc::claims::Requested,
    request::Request,
    response as http_answer, scripts,
    settings::{
        algorithms::JwtKind,
        client::Client,
        openid::SubjectType,
        provider::{Provider, TokenSettings},
    },
    tokens::proof_of_possession,
};
use actix_web::{
    HttpResponse,
    http::{StatusCode, header},
};
use jiff::{civil::DateTime, tz::TimeZone};
use quorate_app::state::{principal::user_key, user_profile};
use quorate_raft::RealmPath;
use serde_json::{Map, Value, json};
use std::sync::Arc;

/// Claim with the time of the last change. The provider names the attributes that hold it.
pub const UPDATED_AT: &str = "updated_at";

/// Scope, claim, and user attribute that holds the value.
const CLAIMS: [(&str, &str, &str); 9] = [
    ("profile", "given_name", user_profile::GIVEN_NAME.name),
    ("profile", "family_name", user_profile::SURNAME.name),
    ("profile", "name", user_profile::COMMON_NAME.name),
    ("profile", "locale", user_profile::PREFERRED_LOCALE.name),
    ("profile", "zoneinfo", user_profile::PREFERRED_TIME_ZONE.name),
    ("profile", UPDATED_AT, ""),
    ("email", "email", user_profile::MAIL.name),
    ("phone", "phone_number", user_profile::TELEPHONE_NUMBER.name),
    ("address", "address", user_profile::POSTAL_ADDRESS.name),
];

/// Returns the names of the user claims that a provider can issue.
pub fn claim_names(provider: &Provider) -> impl Iterator<Item = &'static str> {
    let has_times = !provider.openid.timestamps.is_empty();
    CLAIMS.iter().map(|(_, claim, _)| *claim).filter(move |claim| *claim != UPDATED_AT || has_times)
}

/// Returns the scope that requests a claim; `None` for an unknown claim.
pub fn scope_of(claim: &str) -> Option<&'static str> {
    CLAIMS.iter().find(|(_, known, _)| *known == claim).map(|(scope, ..)| *scope)
}

/// Handles a userinfo request (OpenID Connect Core §5.3).
///
/// # Errors
/// See RFC 6750 §3.1.
pub async fn answer(request: &Request<'_>) -> Result<HttpResponse> {
    let app = request.app;
    let presented = match (bearer::from_header(request.http), request.params.get("access_token")) {
        (Some(_), Some(_)) => {
            return Err(Error::invalid_request("Access Token cannot be provided in both form and header"));
        }
        (in_header, in_form) => in_header.or(in_form),
    };
    let invalid = || Error::bearer(Code::InvalidToken, &request.realm);
    let presented = presented.ok_or_else(|| Error::no_bearer(&request.realm))?;
    let token = proof_of_possession::find_in(request, presented).await?.ok_or_else(invalid)?;
    let facts = token.facts();
    if facts.realm != request.realm.as_str() {
        return Err(invalid());
    }
    if !facts.is_user || !facts.scope.iter().any(|scope| **scope == *"openid") {
        return Err(Error::bearer(Code::InsufficientScope, &request.realm));
    }
    let realm = RealmPath::from(facts.realm);
    let user = app.views().entry(&user_key(app.views(), &realm, facts.owner)).ok_or_else(invalid)?;
    let (client, _) = client_auth::find(app, &realm, facts.client).ok_or_else(invalid)?;
    let provider = Provider::of(app, &realm);
    let wanted = UserClaims {
        request,
        provider: &provider,
        client: (facts.client, &client),
        settings: &provider.settings(&client),
        owner: facts.owner,
        profile: user.json(),
        scope: facts.scope,
        requested: &token.modification().userinfo,
    };
    let mut body = wanted.compute().await?;
    body.insert("sub".into(), client.subject(&provider, facts.owner)?.into());
    // The name would show whom a pairwise subject stands for.
    if provider.subname && client.openid.subject_type == SubjectType::Public {
        body.insert("subname".into(), facts.owner.into());
    }
    let Some(form) = client.userinfo else { return Ok(http_answer::json(StatusCode::OK, &body)) };
    body.insert("iss".into(), facts.issuer.into());
    body.insert("aud".into(), facts.client.into());
    let jwt = form.apply(app, &realm, &provider, &client, (JwtKind::UserInfo, "JWT"), &body).await?;
    let mut builder = http_answer::builder(StatusCode::OK);
    Ok(builder.insert_header((header::CONTENT_TYPE, "application/jwt")).body(jwt))
}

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
