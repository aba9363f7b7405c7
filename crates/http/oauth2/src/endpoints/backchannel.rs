//! The backchannel authentication endpoint (OpenID Connect CIBA Core 1.0): a client names a user, who decides on another
//! device (ADR 32).
//!
//! | CIBA Core    | requirement                                        | implemented in                         |
//! |--------------|----------------------------------------------------|----------------------------------------|
//! | §4           | settings of provider and client                    | `settings::backchannel`                |
//! | §7.1, §7.3   | the client authenticates; parameters; the response | [`handle`]                             |
//! | §7.1.1       | signed requests                                    | `signed`                               |
//! | §7.2         | exactly one hint                                   | `hint`                                 |
//! | §8           | the user decides, once                             | [`approval`], [`stored`], `journey`    |
//! | §10.1, §11   | the client polls                                   | [`grants`](crate::grants::backchannel) |
//! | §10.2, §10.3 | the client is pinged, or gets its tokens pushed    | `notification`                         |
//! |              | the leader runs journeys and sends notifications   | [`worker`]                             |
//!
//! A request for a user who does not exist is answered like any other, and expires. So clients do not learn who has an
//! account.

pub mod approval;
mod hint;
mod journey;
mod notification;
mod sealed;
mod signed;
pub mod stored;
pub mod worker;

use crate::{
    authorization::{authorization_details, requirements::Requirements, resources},
    client_auth::{authenticate, authenticated::AuthenticatedClient},
    oidc::signer::Signer,
    params::Params,
    request::Request,
    scope,
    scripts::scope::Purpose,
    tokens::admission,
};
use actix_web::{HttpResponse, http::StatusCode};
use quorate_app::identity::{caller, origin};
use quorate_authn::journey::unattended::UserChannel;
use quorate_raft::{DurationMs, FormatLevel};
use quorate_tokens::{
    error::{Code, Error, Result},
    response,
    settings::{backchannel::DeliveryMode, grant_type::GrantType, provider::Provider, security_profile::Profile},
};
use serde_json::json;
use stored::{BackchannelRequest, Contents};

/// Longest `binding_message`, characters.
const MAX_MESSAGE_CHARS: usize = 100;
/// Longest `client_notification_token`, bytes (CIBA Core §7.1).
const MAX_TOKEN_BYTES: usize = 1024;

/// Handles an authentication request.
///
/// # Errors
/// See CIBA Core §13.
pub async fn handle(request: &Request<'_>) -> Result<HttpResponse> {
    let (app, realm) = (request.app, &request.realm);
    let provider = Provider::of(app, realm);
    let client = admit(request, &provider).await.map_err(|error| {
        let is_unauthorized = error.code() == Code::InvalidClient;
        error.challenged(realm, is_unauthorized)
    })?;
    let signed = signed::params(request, &provider, &client).await?;
    let request = Request { params: signed.as_ref().unwrap_or(request.params), realm: realm.clone(), ..*request };
    let (ttl, interval) = (lifetime(request.params, provider.backchannel.ttl)?, provider.backchannel.interval);
    let contents = contents(&request, &provider, &client).await?;
    let polls = contents.mode != DeliveryMode::Push;
    let id = BackchannelRequest::open(app, realm, &client, contents, (ttl, interval)).await?;
    let mut answer = json!({ "auth_req_id": id, "expires_in": ttl.0 / 1000 });
    if polls {
        answer["interval"] = json!(interval.0 / 1000);
    }
    Ok(response::json(StatusCode::OK, &answer))
}

/// Returns the client, if it can get tokens in this way. Nobody should be asked for a request that must fail later.
async fn admit(request: &Request<'_>, provider: &Provider) -> Result<AuthenticatedClient> {
    let app = request.app;
    let authenticated = authenticate(app, &request.realm, request.http, request.params, request.reads).await?;
    let client = &*authenticated.client;
    admission::check_grant_type(provider, client, GrantType::Backchannel, None)?;
    let profile = Profile::of(provider, client);
    if let Some(profile) = profile {
        profile.check_client(client)?;
    }
    quorate_tokens::settings::backchannel::check(client, profile, app.site())
        .map_err(|description| Error::new(Code::UnauthorizedClient, description))?;
    Signer::of_id_tokens(app, &request.realm, provider, client).await?;
    client.subject(request.app, &request.realm, "")?;
    if app.format_level() < FormatLevel::L2 {
        return Err(Error::upgrading());
    }
    Ok(authenticated)
}

/// Checks the parameters.
async fn contents(request: &Request<'_>, provider: &Provider, asker: &AuthenticatedClient) -> Result<Contents> {
    let (app, params, client) = (request.app, request.params, &*asker.client);
    let settings = provider.settings(client);
    params.get("scope").ok_or_else(|| Error::invalid_request("Missing parameter, 'scope'"))?;
    let scope = scope::requested(request, (asker.id.as_str(), client), &settings, Purpose::Backchannel).await?;
    if !scope.iter().any(|scope| **scope == *"openid") {
        return Err(Error::new(Code::InvalidScope, "The scope must include openid"));
    }
    let user = hint::user(request, provider, asker).await?;
    let account_state = app.views().entry(&user).map(|entry| caller::account_state(app.views(), &user, &entry));
    let Requirements { acr, journey, max_age, adds_second_factor, .. } =
        Requirements::resolve(request, client, provider, &scope)?;
    Ok(Contents {
        user: user.id.to_string(),
        user_generation: account_state
            .filter(|account_state| account_state.active)
            .map(|account_state| account_state.generation),
        details: authorization_details::requested(params, provider, client)?,
        audience: resources::of_authorization(request, client, &settings, &scope)?,
        scope,
        message: binding_message(params)?,
        max_age,
        adds_second_factor,
        client_address: origin::address(app, request.http),
        acr,
        journey: journey.map(|name| (UserChannel::of(app, &request.realm, &name), name)),
        issuer: request.issuer().into(),
        mode: client.backchannel.mode,
        notification_token: notification_token(params, client.backchannel.mode)?,
        auth_req_id: None,
    })
}

/// Returns the lifetime of the request. Clients can only shorten it.
fn lifetime(params: &Params<'_>, longest: DurationMs) -> Result<DurationMs> {
    match params.get("requested_expiry").map(str::parse::<u64>) {
        None => Ok(longest),
        Some(Ok(seconds @ 1..)) => Ok(DurationMs(seconds.saturating_mul(1000)).min(longest)),
        Some(_) => Err(Error::invalid_request("requested_expiry must be a positive number of seconds")),
    }
}

fn binding_message(params: &Params<'_>) -> Result<Option<String>> {
    let Some(message) = params.get("binding_message") else { return Ok(None) };
    // Line separators and overrides of the writing direction would let a message look like another one.
    let misleads = |c: char| c.is_control() || matches!(c, '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}');
    let is_too_long = message.chars().count() > MAX_MESSAGE_CHARS;
    if is_too_long || message.starts_with(char::is_whitespace) || message.contains(misleads) {
        return Err(Error::of(Code::InvalidBindingMessage));
    }
    Ok(Some(message.to_owned()))
}

fn notification_token(params: &Params<'_>, mode: DeliveryMode) -> Result<Option<String>> {
    // RFC 6750 §2.1
    let is_legal = |byte: u8| byte.is_ascii_alphanumeric() || b"-._~+/=".contains(&byte);
    match params.get("client_notification_token") {
        _ if mode == DeliveryMode::Poll => Ok(None),
        Some(token) if token.len() <= MAX_TOKEN_BYTES && token.bytes().all(is_legal) => Ok(Some(token.to_owned())),
        _ => Err(Error::invalid_request("client_notification_token must be a bearer token of at most 1024 characters")),
    }
}
