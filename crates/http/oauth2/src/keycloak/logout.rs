//! Keycloak's logout without a browser: a client posts its refresh token to the logout endpoint.

use crate::{client_auth::authenticate, endpoints::revoke, params::Params, request::Request, tokens::refresh};
use actix_web::{HttpResponse, http::StatusCode};
use quorate_raft::events::Whose;
use quorate_tokens::{
    details::ParsedAuthorization,
    error::{Code, Error, Result},
    response,
};

/// Ends the session of a refresh token, and revokes its grant.
///
/// # Errors
/// `invalid_client`; `invalid_grant` for a token that is not the client's; `invalid_request` for secrets in the URL.
pub async fn handle(request: &Request<'_>, token: &str) -> Result<HttpResponse> {
    let Request { app, http, realm, params, reads, .. } = request;
    let in_url = Params::parse(&[http.query_string().as_bytes()])?;
    if ["refresh_token", "client_secret", "client_assertion"].iter().any(|name| in_url.get(name).is_some()) {
        return Err(Error::invalid_request("Send refresh_token and credentials in the body of a POST request."));
    }

    let client = authenticate(app, realm, http, params, *reads).await?;
    let invalid = || Error::new(Code::InvalidGrant, "grant is invalid");
    let token = refresh::parse(app, token)?.ok_or_else(invalid)?;

    // Without a stored token, the grant has ended already.
    if let Some(stored) = app.views().refresh(token.handle()).await {
        let authorization = ParsedAuthorization::parse(stored.authorization.clone()).map_err(|_| invalid())?;
        if authorization.client != client.id || authorization.realm != *realm {
            return Err(invalid());
        }

        // The session ends first: once the grant is gone, a repeated request could not find it.
        let details = authorization.details();
        if let Some(session) = details.ends_with.or(details.session) {
            session.end(app, (realm, Whose::User(authorization.owner.as_str().into()))).await?;
        }
        revoke::refresh_token(request, &client, &token).await?;
    }
    Ok(response::builder(StatusCode::NO_CONTENT).finish())
}
