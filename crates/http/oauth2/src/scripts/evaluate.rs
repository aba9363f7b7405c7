//! Information about an access token that a script adds to `tokeninfo` responses.

use super::{input, owner_id, run, script_error};
use crate::request::Request;
use quorate_tokens::{
    active_token::ActiveToken,
    error::{Code, Error, Result},
    settings::client::Client,
};
use serde_json::{Map, Value, json};

/// Contexts of scripts for this purpose.
pub const CONTEXTS: [&str; 2] = ["OAUTH2_EVALUATE_SCOPE", "OAUTH2_EVALUATE_SCOPE_NEXT_GEN"];

/// Runs the script `id`, and returns what it tells about `token`, of which `known` is told anyway.
///
/// # Errors
/// `server_error` if the script fails.
pub async fn evaluate(
    request: &Request<'_>,
    client: (&str, &Client),
    id: &str,
    token: &ActiveToken,
    known: &Map<String, Value>,
) -> Result<Map<String, Value>> {
    let facts = token.metadata();
    let mut input = input(request, client.0, facts.is_user.then_some(facts.owner));
    let token = json!({
        "clientId": facts.client,
        "owner": owner_id(request, facts.owner, facts.is_user),
        "realm": facts.realm,
        "scope": facts.scope,
        "expires": facts.expires.unix_secs() * 1000,
        "authLevel": known.get("auth_level"),
        "authTime": known.get("auth_time"),
        "grantType": facts.grant_type,
        "authGrantId": token.auth_grant_id(),
        "auditTrackingId": token.audit_tracking_id(),
        "tokenName": "access_token",
        "tokenType": "Bearer",
        "claims": known,
    });
    input.insert("token".into(), token);
    let failed = || Error::new(Code::ServerError, "Error running evaluate scope plugin");
    match run(request, client, &CONTEXTS, id, input).await.map_err(|error| script_error(&error, failed()))? {
        Value::Object(members) => Ok(members.into_iter().filter(|(_, value)| !value.is_null()).collect()),
        Value::Null => Ok(Map::new()),
        _ => Err(failed()),
    }
}
