//! Claims about a user that a script computes, for userinfo responses and ID tokens.
//!
//! | requirement                                                             | implemented in |
//! |-------------------------------------------------------------------------|----------------|
//! | the script gets the scope, and the claims that the client asks for      | [`compute`]    |
//! | it cannot replace claims that say who, for whom, from whom and how long | [`is_fixed`]   |
//! | AM: `InvalidRequestException` refuses the request                       | [`compute`]    |

use super::{REFUSAL, input, run, script_error};
use crate::oidc::user_claims::UserClaims;
use quorate_js::Failure;
use quorate_scripts::NoResult;
use quorate_tokens::{
    error::{Code, Error, Result},
    settings::{
        claims::{OVERRIDABLE, is_fixed},
        openid::SubjectType,
    },
    standard_claims,
};
use serde_json::{Map, Value, json};

/// Contexts of scripts for this purpose.
pub const CONTEXTS: [&str; 2] = ["OIDC_CLAIMS", "OIDC_CLAIMS_NEXT_GEN"];

/// Runs the script `id`, and returns the claims that it computes.
///
/// # Errors
/// `invalid_request` if the script refuses; `server_error` if it fails.
pub async fn compute(wanted: &UserClaims<'_>, id: &str) -> Result<Map<String, Value>> {
    let UserClaims { request, provider, client, owner, scope, requested, .. } = wanted;
    let mut own = Map::from_iter([("sub".to_owned(), client.1.subject(request.app, &request.realm, owner)?.into())]);
    // The name would show whom a pairwise subject stands for.
    if provider.subname && client.1.openid.subject_type == SubjectType::Public {
        own.insert("subname".into(), (*owner).into());
    }
    // No attribute has these, so a script could not compute them.
    let computed = [standard_claims::UPDATED_AT, standard_claims::PREFERRED_USERNAME];
    own.extend(wanted.standard().into_iter().filter(|(name, _)| computed.contains(&name.as_str())));

    let mut input = input(request, client.0, Some(owner));
    let named = requested
        .claims()
        .map(|(name, values, essential)| json!({"name": name, "values": values, "essential": essential}));
    let locales = request.params.get("claims_locales").unwrap_or_default();
    input.insert("scopes".into(), scope.iter().map(|scope| &**scope).collect());
    input.insert("claims".into(), own.clone().into());
    input.insert("requested".into(), named.collect());
    input.insert("locales".into(), locales.split(' ').filter(|locale| !locale.is_empty()).collect());
    let result = run(request, *client, &CONTEXTS, id, input).await.map_err(|error| match &error {
        NoResult::Failed(Failure::Threw { error }) if error.class == REFUSAL => {
            Error::invalid_request(error.message.clone())
        }
        error => script_error(error, failed()),
    })?;

    let Value::Object(mut claims) = result else { return Err(failed()) };
    // AM's default script, and its copies, return all values of an attribute. These claims are strings (OIDC Core §5.1).
    for (_, name, _) in standard_claims::CLAIMS.iter().filter(|(.., attribute)| !attribute.is_empty()) {
        if let Some(claim) = claims.get_mut(*name).filter(|claim| claim.is_array()) {
            *claim = claim[0].clone();
        }
    }
    let mut ignored = Vec::new();
    claims.retain(|name, value| {
        let is_protected =
            is_fixed(name) || (OVERRIDABLE.contains(&name.as_str()) && !wanted.settings.overridable.contains(name));
        if is_protected && own.get(name) != Some(&*value) {
            ignored.push(name.clone());
        }
        !is_protected && !value.is_null()
    });
    if !ignored.is_empty() {
        tracing::warn!(
            target: "scripts", script = id, realm = %request.realm, ?ignored,
            "ignoring protected fields set by a script"
        );
    }
    Ok(claims)
}

fn failed() -> Error {
    Error::new(Code::ServerError, "Error running OIDC claims plugin")
}
