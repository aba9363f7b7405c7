//! The token endpoint, and the admission of token requests at every endpoint that issues access tokens.
//!
//! | RFC                  | requirement                                     | implemented in                        |
//! |----------------------|-------------------------------------------------|---------------------------------------|
//! | 6749 §3.2            | POST only                                       | `oauth2::serve_path`                  |
//! | 6749 §4.1.3, §4.4.2  | `grant_type` REQUIRED                           | [`answer`]                            |
//! | 6749 §3.2.1          | the client authenticates                        | [`authenticate`](crate::client_auth) |
//! | 6749 §5.2            | `unsupported_grant_type`, `unauthorized_client` | [`TokenRequest::admit`]               |
//! | 6749 §5.1            | the response                                    | `issue::TokenResponse`                |
//! | 8705 §3, 9449 §5; AM | tokens bound to a certificate or key            | [`Binding`]                           |
//!
//! The checks are made in this order.

use crate::{
    client_auth::{AuthenticatedClient, authenticate, authenticate_for_token},
    error::{Code, Error, Result},
    grants::{
        authorization_code, backchannel, client_credentials, device_code, jwt_bearer, password, refresh_token,
        saml2_bearer, token_exchange,
    },
    request::{Request, Unconfirmed},
    response as http_answer,
    settings::{
        client::Client,
        grant_type::GrantType,
        provider::{Provider, TokenSettings},
        security_profile::Profile,
    },
    tokens::{confirmation::Confirmation, proof_of_possession::Binding},
    uma,
};
use actix_web::{HttpResponse, http::StatusCode};
use std::sync::Arc;

/// Input for all grant types: an authenticated token request.
pub struct TokenRequest<'r> {
    /// The HTTP request.
    pub http: &'r Request<'r>,
    /// Authenticated client.
    pub client: AuthenticatedClient,
    /// The realm's provider.
    pub provider: Arc<Provider>,
    /// Settings that apply to this client.
    pub settings: TokenSettings,
    /// Key to which the tokens will be bound; `None` for bearer tokens.
    pub binding: Option<Binding>,
    grant_type: GrantType,
}

/// Proof that a token request was admitted. No access token can be issued without one.
#[derive(Clone, Debug)]
pub struct Admission {
    grant_type: GrantType,
    cnf: Option<Confirmation>,
}

impl Admission {
    /// Returns the grant type of the request.
    pub const fn grant_type(&self) -> GrantType {
        self.grant_type
    }

    /// Returns the key to which the token is bound; `None` for a bearer token.
    pub const fn confirmation(&self) -> Option<&Confirmation> {
        self.cnf.as_ref()
    }
}

impl<'r> TokenRequest<'r> {
    /// Checks whether the client may use the grant type, and whether the request proves the keys that it has to.
    ///
    /// # Errors
    /// `unsupported_grant_type`, `unauthorized_client`; see also [`Binding`] and [`Profile`].
    pub async fn admit(request: &'r Request<'r>, client: AuthenticatedClient, grant_type: GrantType) -> Result<Self> {
        Self::admit_with(request, client, grant_type, None).await
    }

    /// Like [`admit`](Self::admit), for an endpoint at which `scope` in the client's profile stands for the grant type.
    ///
    /// # Errors
    /// As [`admit`](Self::admit).
    pub async fn admit_with(
        request: &'r Request<'r>,
        client: AuthenticatedClient,
        grant_type: GrantType,
        scope: Option<&str>,
    ) -> Result<Self> {
        let provider = Provider::of(request.app, &request.realm);
        check_grant_type(&provider, &client.client, grant_type, scope)?;
        let settings = provider.settings(&client.client);
        let binding = match grant_type {
            // The browser gets the token, and has no key of the client.
            GrantType::Implicit if Binding::is_required(&provider, &client.client) => {
                let says = "The client's tokens must be bound to a key. Request a code instead of an access token.";
                return Err(Error::new(Code::UnauthorizedClient, says));
            }
            GrantType::Implicit => None,
            _ => Binding::of(request, &provider, &client.client).await?,
        };
        if let Some(profile) = Profile::of(&provider, &client.client) {
            profile.check_client(&client.client)?;
            profile.check_token(grant_type, matches!(binding, Some(Binding::Proved(_))))?;
        }
        if grant_type == GrantType::ClientCredentials && client.client.public {
            return Err(Error::new(Code::UnauthorizedClient, "Public clients can't use client credentials grant."));
        }
        Ok(Self { http: request, client, provider, settings, binding, grant_type })
    }

    /// Returns the grant type for which the request was admitted.
    pub const fn grant_type(&self) -> GrantType {
        self.grant_type
    }

    /// Returns what an access token needs to be issued for this request.
    pub fn admission(&self) -> Admission {
        Admission { grant_type: self.grant_type, cnf: self.binding.as_ref().map(|binding| binding.key().clone()) }
    }
}

/// Checks that provider and client list a grant type. The client may have `scope` instead.
///
/// # Errors
/// `unsupported_grant_type`, `unauthorized_client`.
pub fn check_grant_type(
    provider: &Provider,
    client: &Client,
    grant_type: GrantType,
    scope: Option<&str>,
) -> Result<()> {
    if !provider.grant_types.contains(grant_type) {
        return Err(Error::of(Code::UnsupportedGrantType));
    }
    if !client.grant_types.contains(grant_type) && scope.and_then(|scope| client.scope(scope)).is_none() {
        return Err(Error::new(Code::UnauthorizedClient, "Client is not authorized to use the grant type"));
    }
    Ok(())
}

/// Handles a token request (RFC 6749 §3.2).
///
/// # Errors
/// See RFC 6749 §5.2.
pub async fn answer(request: &Request<'_>) -> Result<HttpResponse> {
    let grant_type = requested_grant_type(request)?;
    let client = authenticate(request.app, &request.realm, request.http, request.params, request.reads).await?;
    let mut asked = TokenRequest::admit(request, client, grant_type).await?;
    // All but the most frequent are boxed: a future is as large as its largest branch.
    let response = match grant_type {
        GrantType::AuthorizationCode => Box::pin(authorization_code::grant(&asked)).await?,
        GrantType::ClientCredentials => client_credentials::grant(&asked, None).await?,
        GrantType::RefreshToken => refresh_token::grant(&mut asked).await?,
        GrantType::Password => Box::pin(password::grant(&asked)).await?,
        GrantType::Backchannel => Box::pin(backchannel::grant(&asked)).await?,
        GrantType::UmaTicket => return Box::pin(uma::grant::answer(&asked)).await,
        GrantType::Device => Box::pin(device_code::grant(&asked)).await?,
        GrantType::TokenExchange => Box::pin(token_exchange::grant(asked)).await?,
        GrantType::JwtBearer => Box::pin(jwt_bearer::grant(&asked)).await?,
        GrantType::Saml2Bearer => Box::pin(saml2_bearer::grant(&asked)).await?,
        GrantType::Implicit => return Err(Error::of(Code::UnsupportedGrantType)),
    };
    Ok(http_answer::json(StatusCode::OK, &response))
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
    let asked = TokenRequest::admit(request, client, grant_type).await?;
    if asked.settings.run_scripts(request, grant_type) {
        // A script must not run twice.
        return Err(Unconfirmed::NeedsBarrier);
    }
    let response = match grant_type {
        GrantType::ClientCredentials => client_credentials::grant(&asked, assertion).await?,
        GrantType::TokenExchange => Box::pin(token_exchange::grant_optimistically(asked)).await?,
        _ => return Err(Unconfirmed::NeedsBarrier),
    };
    Ok(http_answer::json(StatusCode::OK, &response))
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
