//! Validation of requested scope by a script.

use super::{input, run, scopes, script_error};
use crate::request::Request;
use quorate_js::Failure;
use quorate_scripts::NoResult;
use quorate_tokens::{
    error::{Code, Error, Result},
    settings::client::Client,
};
use std::sync::Arc;

/// Contexts of scripts for this purpose.
pub const CONTEXTS: [&str; 2] = ["OAUTH2_VALIDATE_SCOPE", "OAUTH2_VALIDATE_SCOPE_NEXT_GEN"];

/// Exception with which a script refuses scope.
const REFUSAL: &str = "org.forgerock.oauth2.core.exceptions.InvalidScopeException";

/// Kind of request. Scripts define a function for each.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Purpose {
    /// Authorization request of a browser or a device.
    Authorization,
    /// Backchannel authentication request.
    Backchannel,
    /// Token request that no authorization came before.
    AccessToken,
    /// Refresh; the allowed scope is the authorized one.
    RefreshToken,
}

impl Purpose {
    const fn function(self) -> &'static str {
        match self {
            Self::Authorization => "validateAuthorizationScope",
            Self::Backchannel => "validateBackChannelAuthorizationScope",
            Self::AccessToken => "validateAccessTokenScope",
            Self::RefreshToken => "validateRefreshTokenScope",
        }
    }
}

/// Lets the script `id` decide on `requested` scope. `allowed` is the scope that the client may request.
///
/// # Errors
/// `invalid_scope` if the script refuses, or returns nothing; `server_error` if it fails.
pub async fn validate(
    request: &Request<'_>,
    client: (&str, &Client),
    id: &str,
    purpose: Purpose,
    requested: &[&str],
    allowed: &[Arc<str>],
) -> Result<Vec<Arc<str>>> {
    let mut input = input(request, client.0, None);
    // No user is known yet, and AM has none here.
    input.insert("identity".into(), serde_json::Value::Null);
    input.insert("function".into(), purpose.function().into());
    input.insert("requestedScopes".into(), requested.into());
    input.insert("defaultScopes".into(), client.1.default_scopes.iter().map(|scope| &**scope).collect());
    input.insert("allowedScopes".into(), allowed.iter().map(|scope| &**scope).collect());
    let result = run(request, client, &CONTEXTS, id, input).await.map_err(|error| match &error {
        NoResult::Failed(Failure::Threw { error }) if error.class == REFUSAL => {
            Error::new(Code::InvalidScope, error.message.clone())
        }
        error => script_error(error, failed()),
    })?;
    let mut granted = scopes(request, &result, client.1);
    if !requested.is_empty() {
        granted.retain(|scope| requested.contains(&&**scope));
    }
    if granted.is_empty() {
        return Err(Error::new(Code::InvalidScope, "No scope requested and no default scope configured"));
    }
    Ok(granted)
}

/// Returns the error for a script that fails.
pub fn failed() -> Error {
    Error::new(Code::ServerError, "Error while running validate scope script")
}
