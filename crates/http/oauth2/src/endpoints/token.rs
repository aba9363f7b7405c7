//! The token endpoint.
//!
//! | RFC                  | requirement                                     | implemented in                       |
//! |----------------------|-------------------------------------------------|--------------------------------------|
//! | 6749 §3.2            | POST only                                       | `routes::serve_path`                 |
//! | 6749 §4.1.3, §4.4.2  | `grant_type` REQUIRED                           | [`handle`]                           |
//! | 6749 §3.2.1          | the client authenticates                        | [`authenticate`](crate::client_auth) |
//! | 6749 §5.2            | `unsupported_grant_type`, `unauthorized_client` | [`TokenRequest::admit`]              |
//! | 6749 §5.1            | the response                                    | `issue::TokenResponse`               |
//! | 8705 §3, 9449 §5; AM | tokens bound to a certificate or key            | [`Binding`]                          |
//!
//! The checks are made in this order.
//!
//! [`Binding`]: crate::tokens::binding::Binding

use crate::{
    client_auth::{authenticate, authenticate_for_token},
    grants::{
        authorization_code, backchannel, client_credentials, device_code, jwt_bearer, password, refresh_token,
        saml2_bearer, token_exchange,
    },
    request::{Request, Unconfirmed},
    scope::spelling,
    tokens::{admission::TokenRequest, issue::TokenResponse},
    uma,
};
use actix_web::{HttpResponse, http::StatusCode};
use quorate_tokens::{
    error::{Code, Error, Result},
    response,
    settings::grant_type::GrantType,
};

/// Handles a token request (RFC 6749 §3.2).
///
/// # Errors
/// See RFC 6749 §5.2.
pub async fn handle(request: &Request<'_>) -> Result<HttpResponse> {
    let grant_type = requested_grant_type(request)?;
    let client = authenticate(request.app, &request.realm, request.http, request.params, request.reads).await?;
    let has_type = client.client.has_type;
    let mut asked = TokenRequest::admit(request, client, grant_type).await?;
    // All but the most frequent are boxed: a future is as large as its largest branch.
    let response = match grant_type {
        GrantType::AuthorizationCode => Box::pin(authorization_code::grant(&asked)).await?,
        GrantType::ClientCredentials => client_credentials::grant(&asked, None).await?,
        GrantType::RefreshToken => refresh_token::grant(&mut asked).await?,
        GrantType::Password => Box::pin(password::grant(&asked)).await?,
        GrantType::Backchannel => Box::pin(backchannel::grant(&asked)).await?,
        GrantType::UmaTicket => return Box::pin(uma::grant::handle(&asked)).await,
        GrantType::Device => Box::pin(device_code::grant(&asked)).await?,
        GrantType::TokenExchange => Box::pin(token_exchange::grant(asked)).await?,
        GrantType::JwtBearer => Box::pin(jwt_bearer::grant(&asked)).await?,
        GrantType::Saml2Bearer => Box::pin(saml2_bearer::grant(&asked)).await?,
        GrantType::Implicit => return Err(Error::of(Code::UnsupportedGrantType)),
    };
    Ok(respond(request, has_type, response))
}

/// Handles a request for client credentials or a token exchange without the read barrier (ADR 8).
///
/// # Errors
/// See [`Unconfirmed`].
pub(crate) async fn issue_optimistically(request: &Request<'_>) -> std::result::Result<HttpResponse, Unconfirmed> {
    let grant_type = requested_grant_type(request)?;
    let (client, assertion) = match grant_type {
        GrantType::ClientCredentials => authenticate_for_token(request).await?,
        _ => (authenticate(request.app, &request.realm, request.http, request.params, request.reads).await?, None),
    };
    let has_type = client.client.has_type;
    let asked = TokenRequest::admit(request, client, grant_type).await?;
    if request.runs_scripts(&asked.settings, grant_type) {
        // A script must not run twice.
        return Err(Unconfirmed::NeedsBarrier);
    }
    let response = match grant_type {
        GrantType::ClientCredentials => client_credentials::grant(&asked, assertion).await?,
        GrantType::TokenExchange => Box::pin(token_exchange::grant_optimistically(asked)).await?,
        _ => return Err(Unconfirmed::NeedsBarrier),
    };
    Ok(respond(request, has_type, response))
}

fn respond(request: &Request<'_>, client_has_type: bool, mut tokens: TokenResponse) -> HttpResponse {
    if client_has_type
        && let Some(granted) = &mut tokens.scope
        && let Some(requested) = request.params.get("scope")
    {
        *granted = spelling::as_requested(granted, requested);
    }

    response::json(StatusCode::OK, &tokens)
}

fn requested_grant_type(request: &Request<'_>) -> Result<GrantType> {
    let Some(name) = request.params.get("grant_type") else {
        return Err(Error::invalid_request("Grant type is not set"));
    };
    // Tokens of the implicit grant come from the authorization endpoint.
    let grant_type = GrantType::parse(name).filter(|grant| *grant != GrantType::Implicit);
    let grant_type = grant_type.filter(|grant| grant.is_served(request.app, &request.realm));
    grant_type.ok_or(Error::of(Code::UnsupportedGrantType))
}
