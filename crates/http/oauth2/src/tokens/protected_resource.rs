//! Checks the access token of a request to one of this server's own protected resources (RFC 6750).

use crate::request::Request;
use quorate_app::audit::context;
use quorate_tokens::{
    active_token::ActiveToken,
    bearer,
    error::{Code, Error, Result},
    proof_of_possession::find,
};

/// Like [`find`], for a request to the provider.
///
/// # Errors
/// As [`find`].
pub async fn find_in(request: &Request<'_>, token: &str) -> Result<Option<ActiveToken>> {
    let Some(state) = request.reads.consistent() else { return Ok(None) };
    find(state, request.http, token).await
}

/// Returns the token with which a client calls a service, if it has the scope for it (RFC 6750).
///
/// # Errors
/// See RFC 6750 §3.1.
pub async fn authorized(request: &Request<'_>, scope: &str) -> Result<ActiveToken> {
    authorized_for_any(request, &[scope]).await
}

/// Like [`authorized`], if any of several scopes is enough. The error names the first.
///
/// # Errors
/// See RFC 6750 §3.1.
pub async fn authorized_for_any(request: &Request<'_>, scopes: &[&str]) -> Result<ActiveToken> {
    let token = authenticated(request).await?;
    if !scopes.iter().any(|scope| token.has_server_scope(request.app, scope)) {
        return Err(Error::lacks_scope(&request.realm, scopes.first().copied().unwrap_or_default()));
    }
    Ok(token)
}

/// Returns the token with which a client calls a service, whatever its scope.
///
/// # Errors
/// See RFC 6750 §3.1.
pub(crate) async fn authenticated(request: &Request<'_>) -> Result<ActiveToken> {
    let presented = bearer::from_header(request.http).ok_or_else(|| Error::no_bearer(&request.realm))?;
    let token = find_in(request, presented).await?.filter(|token| token.metadata().realm == request.realm.as_str());
    let token = token.ok_or_else(|| Error::bearer(Code::InvalidToken, &request.realm))?;

    context::client(&request.realm, token.metadata().client);
    Ok(token)
}
