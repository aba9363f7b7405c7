//! Tokens for things: devices, services and gateways that have signed in with keys of their own.
//!
//! The realm's service `iot`, or the thing's own profile, names the client that gets the tokens. That client lists the JWT
//! bearer grant, because AM issues these tokens by it.

use super::{
    jwt_bearer::{issue, login},
    trusted_issuer::AssertedUser,
};
use crate::{
    client_auth::authenticated::AuthenticatedClient,
    request::Request,
    scope::{self, scope_policy},
    scripts::scope::Purpose,
    tokens::{admission::TokenRequest, issue::TokenResponse},
};
use quorate_app::identity::{caller::Caller, mfa};
use quorate_base::boxed;
use quorate_tokens::{
    error::{Code, Error, Result},
    settings::grant_type::GrantType,
};

/// Issues a token for the thing that calls.
///
/// # Errors
/// `invalid_client` if the client does not exist; see also RFC 6749 §5.2.
#[boxed(?Send)]
pub async fn grant(request: &Request<'_>, thing: &Caller, client: &str) -> Result<TokenResponse> {
    let (app, realm) = (request.app, &request.realm);
    let client = AuthenticatedClient::of_things(app, realm, client, thing);
    let client =
        client.ok_or_else(|| Error::new(Code::InvalidClient, "The realm has no OAuth 2.0 client for things"))?;
    let asked = TokenRequest::admit(request, client, GrantType::JwtBearer).await?;
    let profile = (asked.client.id.as_str(), &*asked.client.client);
    let scope = scope::requested(request, profile, &asked.settings, Purpose::AccessToken).await?;
    let key = &thing.session.data.subject;
    let entry = app.views().entry(key).ok_or_else(|| Error::of(Code::InvalidGrant))?;
    let name = entry.spelled_id(&key.id).to_owned();
    let login = login(app, key, Some(mfa::auth_time(&thing.session)));
    let asker = scope_policy::PolicySubject::User(&name, login);
    let scope = scope_policy::without_consent(app, request.http, realm, profile, &asked.settings, scope, asker).await?;
    issue(&asked, AssertedUser { key: key.clone(), entry, login, scope }).await
}
