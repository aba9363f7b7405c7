//! Access token modification by a script.
//!
//! | a script may                                              | it may not                                                 |
//! |-----------------------------------------------------------|------------------------------------------------------------|
//! | replace the scope, also by scopes that were not requested | grant scopes with a privilege, unless the profile has them |
//! | set `aud` and fields of its own                           | change whose token it is, its issuer, id and times         |
//! | shorten the lifetime                                      | extend it                                                  |
//! | add members to the token response                         | replace members that the response has anyway               |
//!
//! Forbidden changes have no effect, and the log says so.

use super::{input, owner_id, run, scopes, script_error};
use crate::{
    exchange::may_act,
    tokens::draft::{AccessTokenDraft, failed},
};
use quorate_policy::protected_claims::is_protected_from_scripts;
use quorate_raft::DurationMs;
use quorate_tokens::{
    audience_claim::Audience,
    error::Result,
    modification::{Content, Modification},
};
use serde_json::{Map, Value, json};

/// Contexts of scripts for this purpose.
pub const CONTEXTS: [&str; 2] = ["OAUTH2_ACCESS_TOKEN_MODIFICATION", "OAUTH2_ACCESS_TOKEN_MODIFICATION_NEXT_GEN"];

/// Members of a token response that scripts cannot replace.
const RESPONSE: [&str; 10] = [
    "access_token",
    "error",
    "error_description",
    "expires_in",
    "id_token",
    "issued_token_type",
    "nonce",
    "refresh_token",
    "scope",
    "token_type",
];

/// Runs the script `id`, and returns the content of the token.
///
/// # Errors
/// `server_error` if the script fails. Without its decision, no token may be issued.
pub async fn modify(draft: &AccessTokenDraft<'_>, id: &str) -> Result<Content> {
    let AccessTokenDraft { request, client, settings, subject, grant_type, scope, auth_time, auth_level, .. } = draft;
    let now = request.app.views().now();
    let expires = (now + settings.access_ttl).unix_secs() * 1000;
    let mut input = input(request, client.0, subject.user());
    let token = json!({
        "clientId": client.0,
        "owner": owner_id(request, subject.name(), subject.user().is_some()),
        "realm": request.realm.as_str(),
        "scope": scope,
        "expires": expires,
        "authTime": auth_time.unwrap_or_else(|| now.unix_secs()),
        "authLevel": auth_level,
        "grantType": grant_type.name(),
        "authGrantId": quorate_crypto::secrets::grant_text(&draft.grant),
        "tokenName": "access_token",
        "tokenType": "Bearer",
        "nonce": request.params.get("nonce"),
        "claimsParameter": request.params.get("claims"),
    });
    input.insert("token".into(), token);
    let result = run(request, *client, &CONTEXTS, id, input).await.map_err(|error| script_error(&error, failed()))?;

    let mut fields = result.get("fields").and_then(Value::as_object).cloned().unwrap_or_default();
    let mut ignored: Vec<String> = strings(&result["ignored"]);
    // A field with this name is the scope.
    let own = fields.remove("scope").unwrap_or_else(|| result["scope"].clone());
    let aud = match fields.remove("aud") {
        Some(Value::String(aud)) if !aud.is_empty() => Some(Audience::one(aud)),
        None | Some(Value::Null) => None,
        Some(_) => {
            ignored.push("aud, which must be a text".to_owned());
            None
        }
    };
    let policy_result = fields.get("policyResult").and_then(Value::as_bool);
    if policy_result.is_some() {
        fields.remove("policyResult");
    }
    let may_act = fields.remove(may_act::CLAIM);
    if let Some(may_act) = result.get("mayAct").cloned().or(may_act).filter(|value| !value.is_null()) {
        match may_act::is_valid(&may_act) {
            true => drop(fields.insert(may_act::CLAIM.into(), may_act)),
            false => ignored.push("may_act, which needs client_id".to_owned()),
        }
    }
    let ttl = match result["expires"].as_f64() {
        Some(wanted) if wanted < expires as f64 => {
            DurationMs::from_secs(((wanted / 1000.0).max(0.0) as u64).saturating_sub(now.unix_secs()))
        }
        Some(_) => {
            ignored.push("setExpiryTime, which can only shorten".to_owned());
            settings.access_ttl
        }
        None => settings.access_ttl,
    };
    let fields = allowed(fields, is_protected_from_scripts, &mut ignored);
    let response = result.get("response").and_then(Value::as_object).cloned().unwrap_or_default();
    let response = allowed(response, |name| RESPONSE.contains(&name), &mut ignored);
    if !ignored.is_empty() {
        tracing::warn!(
            target: "scripts", script = id, realm = %request.realm, ?ignored,
            "ignoring protected fields set by a script"
        );
    }
    let modification = Modification { aud, policy_result, fields, ..Modification::default() };
    Ok(Content { scope: scopes(request, &own, client.1), modification, ttl, response, ..Content::default() })
}

/// Returns the members that a script may set. Null removes a member that is not there yet: it is left out.
fn allowed(
    members: Map<String, Value>,
    is_protected: fn(&str) -> bool,
    ignored: &mut Vec<String>,
) -> Map<String, Value> {
    let (refused, allowed): (Vec<_>, Vec<_>) =
        members.into_iter().filter(|(_, value)| !value.is_null()).partition(|(name, _)| is_protected(name));
    ignored.extend(refused.into_iter().map(|(name, _)| name));
    Map::from_iter(allowed)
}

fn strings(list: &Value) -> Vec<String> {
    list.as_array().into_iter().flatten().filter_map(Value::as_str).map(str::to_owned).collect()
}
