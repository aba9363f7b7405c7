//! AM's token information endpoint: returns the data of a token to its holder.
//!
//! | rule                                                             | implemented in                  |
//! |------------------------------------------------------------------|---------------------------------|
//! | the token is sent in the header; in header and query is an error | [`handle`]                      |
//! | a token in the query needs `compat.tokeninfo_query_token`        | [`handle`]                      |
//! | the request's realm need not be the token's realm                | `proof_of_possession::find`     |
//! | opaque token: a fixed set of members; client-based: every claim  | `members`                       |
//! | one member per scope, with the owner's attribute of that name    | `attribute`                     |
//! | AM: a script may tell other members instead                      | [`evaluate`]                    |
//! | such members neither reveal secrets nor replace other members    | `PUBLIC_ATTRIBUTES`, [`handle`] |

use crate::{request::Request, scripts::evaluate::evaluate, tokens::protected_resource};
use actix_web::{HttpResponse, http::StatusCode};
use quorate_app::state::{principal::user_key, user_profile};
use quorate_raft::RealmPath;
use quorate_tokens::{
    active_token::ActiveToken,
    bearer,
    error::{Code, Error, Result},
    group_claims, response,
    settings::{client::Client, provider::Provider},
};
use serde_json::{Map, Value, json};

/// Attributes of the owner that a scope of the same name reveals. Scopes named after other attributes
/// get an empty value.
const PUBLIC_ATTRIBUTES: [&str; 10] = [
    user_profile::UID.name,
    user_profile::COMMON_NAME.name,
    user_profile::SURNAME.name,
    user_profile::GIVEN_NAME.name,
    user_profile::MAIL.name,
    user_profile::TELEPHONE_NUMBER.name,
    user_profile::POSTAL_ADDRESS.name,
    user_profile::PREFERRED_LOCALE.name,
    user_profile::PREFERRED_TIME_ZONE.name,
    user_profile::EMPLOYEE_NUMBER.name,
];

/// Handles a token information request.
///
/// # Errors `invalid_token`, or `invalid_request` for a token in two places.
pub async fn handle(request: &Request<'_>) -> Result<HttpResponse> {
    let app = request.app;
    let in_query = request.params.get("access_token");
    let presented = bearer::from_header(request.http);
    if presented.is_some() && in_query.is_some() {
        return Err(Error::invalid_request("Access Token cannot be provided in both query and header"));
    }
    let invalid = || Error::bearer(Code::InvalidToken, &request.realm);
    if in_query.is_some() && !app.site().compat.tokeninfo_query_token {
        return Err(Error::bearer_in_query(&request.realm));
    }
    let presented = presented.or(in_query).ok_or_else(|| Error::no_bearer(&request.realm))?;
    let token = protected_resource::find_in(request, presented).await?.ok_or_else(invalid)?;
    let facts = token.metadata();
    let realm = RealmPath::from(facts.realm);
    let mut body = members(&token);
    body.insert("expires_in".into(), token.expires_in(app).into());
    let (client, _) = Client::find(app, &realm, facts.client).ok_or_else(invalid)?;
    let settings = Provider::of(app, &realm).settings(&client);
    // The token's realm says what is told of it.
    let of_token = Request { realm, ..*request };
    let told = match of_token.script_of(&settings.evaluate_scope) {
        Some(script) => evaluate(&of_token, (facts.client, &client), script, &token, &body).await?,
        None => {
            let owner = || app.views().entry(&user_key(app.views(), &of_token.realm, facts.owner));
            let profile = facts.is_user.then(owner).flatten();
            let value = |scope: &str| profile.as_ref().and_then(|entry| attribute(entry.json(), scope));
            facts.scope.iter().map(|scope| (scope.to_string(), value(scope).unwrap_or_default().into())).collect()
        }
    };
    body.insert("access_token".into(), presented.into());
    for (name, value) in told {
        body.entry(name).or_insert(value);
    }
    Ok(response::json(StatusCode::OK, &body))
}

fn members(token: &ActiveToken) -> Map<String, Value> {
    let facts = token.metadata();
    let members = match token {
        ActiveToken::Opaque(..) => json!({
            "token_type": "Bearer",
            "scope": facts.scope,
            "client_id": facts.client,
            "grant_type": facts.grant_type,
            "realm": facts.realm,
            "authGrantId": token.auth_grant_id(),
            "auditTrackingId": token.audit_tracking_id(),
        }),
        ActiveToken::ClientBased(claims) => serde_json::to_value(claims).unwrap_or_default(),
    };
    let mut members = if let Value::Object(members) = members { members } else { Map::new() };
    if let (ActiveToken::Opaque(..), Ok(Value::Object(extra))) = (token, serde_json::to_value(token.modification())) {
        members.extend(extra);
    }
    members.entry("auth_level").or_insert_with(|| json!(0));
    for ours_alone in ["sub_fence", "session", "userinfo", "origins", group_claims::RECORD] {
        members.remove(ours_alone);
    }
    members
}

fn attribute(profile: &Value, scope: &str) -> Option<String> {
    let public = PUBLIC_ATTRIBUTES.iter().any(|name| name.eq_ignore_ascii_case(scope));
    let (_, value) = profile.as_object()?.iter().find(|(name, _)| public && name.eq_ignore_ascii_case(scope))?;
    match value {
        Value::Array(values) => Some(values.iter().filter_map(Value::as_str).collect::<Vec<_>>().join(",")),
        value => value.as_str().map(str::to_owned),
    }
}
