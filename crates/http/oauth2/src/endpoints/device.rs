//! The device authorization endpoint (RFC 8628): a device without keyboard or browser asks for a code, and a person enters
//! it elsewhere.
//!
//! | source    | requirement                                        | implemented in                               |
//! |-----------|----------------------------------------------------|----------------------------------------------|
//! | 8628 §3.1 | the client authenticates; `scope` OPTIONAL         | [`handle`]                                   |
//! | 8628 §3.2 | the response; `verification_url` for older devices | `DeviceAuthorizationResponse`                |
//! | 8628 §6.1 | user codes without letters that look alike         | `settings::device`                           |
//! | 8628 §5.1 | few attempts to guess a user code                  | [`verification`](super::device_verification) |
//! | 7636 §4.3 | a `code_challenge` binds the device code           | [`handle`]                                   |

use crate::{
    authorization::{
        device_request::{DeviceParameters, hint},
        pkce,
        requirements::Requirements,
        resources,
    },
    client_auth::authenticate,
    request::{Endpoint, Request},
    scope,
    scripts::scope::Purpose,
    tokens::admission,
};
use actix_web::{HttpResponse, http::StatusCode};
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use quorate_app::{
    app::{self, Payer, memory::anonymous::Pending},
    identity::origin,
};
use quorate_crypto::secrets::{self, HandleKind, Minted};
use quorate_raft::{
    Command, FormatLevel, Outcome, Rejection,
    grant_sets::devices::{Device, DeviceRequest, DeviceStep},
};
use quorate_tokens::{
    error::{Code, Error, Result, unexpected},
    response,
    settings::{grant_type::GrantType, provider::Provider},
};
use serde::Serialize;
use std::sync::Arc;

/// Attempts to find a user code that no other device shows.
const TRIES: usize = 10;
/// Longest `nonce`, bytes.
const MAX_NONCE_BYTES: usize = 2048;

/// Response (RFC 8628 §3.2).
#[derive(Serialize)]
struct DeviceAuthorizationResponse<'a> {
    device_code: String,
    user_code: &'a str,
    verification_uri: &'a str,
    verification_url: &'a str,
    verification_uri_complete: String,
    expires_in: u64,
    interval: u64,
}

/// Handles the request of a device.
///
/// # Errors
/// See RFC 8628 §3.2.
pub async fn handle(request: &Request<'_>) -> Result<HttpResponse> {
    let (app, realm, params) = (request.app, &request.realm, request.params);
    let client = authenticate(app, realm, request.http, params, request.reads).await?;
    admission::check_closure(request, &client, GrantType::Device)?;

    let provider = Provider::of(app, realm);
    admission::check_grant_type(&provider, &client.client, GrantType::Device, None)?;
    if app.format_level() < FormatLevel::L2 {
        return Err(Error::upgrading());
    }
    if params.get("authorization_details").is_some() {
        return Err(Error::invalid_request("The device flow does not support authorization_details: use scopes"));
    }
    let nonce = params.get("nonce");
    if nonce.is_some_and(|nonce| nonce.len() > MAX_NONCE_BYTES) {
        return Err(Error::invalid_request("Invalid parameter: nonce"));
    }
    let challenge = match params.get("code_challenge") {
        Some(_) => pkce::challenge(params, provider.pkce, &client.client, app.site().compat)?,
        None => None,
    };
    let (profile, settings) = ((client.id.as_str(), &*client.client), provider.settings(&client.client));
    let scope = scope::requested(request, profile, &settings, Purpose::Authorization).await?;
    let wishes = DeviceParameters {
        resources: resources::of_authorization(request, &client.client, &settings, &scope)?,
        requirements: Requirements::resolve(request, &client.client, &provider, &scope)?,
        scope,
        nonce: nonce.map(str::to_owned),
        challenge: challenge.map(|challenge| URL_SAFE_NO_PAD.encode(challenge.0)),
        issuer: request.issuer().into(),
    };
    let rules = &provider.device;
    let stored = Arc::new(DeviceRequest {
        realm: realm.clone(),
        client: client.id.clone(),
        client_generation: client.generation,
        details: serde_json::to_string(&wishes).map_err(|_| Error::of(Code::ServerError))?.into(),
        interval: rules.interval,
        ttl: rules.ttl,
    });
    let payer = if client.client.public {
        let address = origin::address(app, request.http);
        app.reserve_anonymous(Pending::DeviceCode, address, stored.bytes(), rules.ttl)?;
        Payer::anonymous(address)
    } else {
        Payer::client(realm, client.id.as_str())
    };
    for _ in 0..TRIES {
        let user_code = rules.user_code();
        let hash = secrets::hash(HandleKind::UserCode, &user_code);
        let code = Minted::new(HandleKind::Device, hint(&hash));
        let step = DeviceStep::Open(hash, stored.clone());
        match app
            .propose(Command::Device(Device { hint: code.hint(), hash: code.hash(), step }), &payer, app::Purpose::Add)
            .await?
        {
            Outcome::Issued { .. } => {
                let own = || request.url(Endpoint::DeviceUser);
                let address = rules.verification_url.as_deref().map_or_else(own, str::to_owned);
                let answer = DeviceAuthorizationResponse {
                    device_code: code.reveal(),
                    user_code: &user_code,
                    verification_uri: &address,
                    verification_url: &address,
                    verification_uri_complete: response::with_query(address.clone(), [("user_code", &*user_code)]),
                    expires_in: rules.ttl.0 / 1000,
                    interval: rules.interval.0 / 1000,
                };
                return Ok(response::json(StatusCode::OK, &answer));
            }
            Outcome::Rejected(Rejection::Replayed) => {} // another device shows this code
            Outcome::Rejected(rejection) => return Err(rejection.into()),
            Outcome::Done | Outcome::Written(_) => return Err(unexpected()),
        }
    }
    Err(Error::new(Code::ServerError, "Could not generate a unique user code"))
}
