//! The pushed authorization request endpoint (RFC 9126): a client sends its authorization request directly, and the
//! browser only carries a reference to it.
//!
//! | RFC       | requirement                                         | implemented in                                     |
//! |-----------|-----------------------------------------------------|----------------------------------------------------|
//! | 9126 §2   | the client authenticates as at the token endpoint   | [`authenticate`]                                   |
//! | 9126 §2.1 | `request_uri` is refused                            | [`handle`]                                         |
//! | 9126 §2.1 | the checks of the authorization endpoint            | [`authorize::validate`]                            |
//! | 9126 §3   | a signed request; in mode `JAR`, nothing beside it  | [`request_object`], [`handle`]                     |
//! | 9126 §2.2 | 201 with `request_uri` and `expires_in`             | [`handle`]                                         |
//! | 9126 §2.3 | errors are JSON, and never a redirect               | `routes::serve_path`                               |
//! | 9126 §4   | the reference at the authorization endpoint         | [`request_uri`](crate::authorization::request_uri) |
//! | 9126 §5   | provider or client require that requests are pushed | `AuthorizeRequest::of`                             |

use super::authorize;
use crate::{
    authorization::{own_parameters, reference::Reference, request_object},
    client_auth::authenticate,
    params::Params,
    request::Request,
    tokens::admission,
};
use actix_web::{HttpResponse, http::StatusCode};
use quorate_app::audit::redact;
use quorate_raft::{DurationMs, FormatLevel};
use quorate_tokens::{
    dpop::Proof,
    error::{Code, Error, Result},
    response,
    settings::{grant_type::GrantType, provider::Provider},
};
use serde_json::json;

/// Credentials of the client, which are not part of the authorization request.
const CREDENTIALS: [&str; 3] = ["client_secret", "client_assertion", "client_assertion_type"];

/// Takes an authorization request, and returns the reference to it.
///
/// # Errors
/// Those of client authentication, and those with which the authorization endpoint would answer the request.
pub async fn handle(request: &Request<'_>) -> Result<HttpResponse> {
    let Request { app, realm, http, params, reads, .. } = request;
    let client = authenticate(app, realm, http, params, *reads).await?;
    admission::check_closure(request, &client, GrantType::AuthorizationCode)?;

    if app.format_level() < FormatLevel::L2 {
        // They would not know the reference.
        return Err(Error::upgrading());
    }
    if params.get("request_uri").is_some() {
        return Err(Error::invalid_request("Invalid parameter: request_uri"));
    }
    let is_asked =
        |name: &str| name != "client_id" && own_parameters::is_from_client(name) && !CREDENTIALS.contains(&name);
    let sent = params.iter().filter(|(name, value)| is_asked(name) && !value.is_empty());
    // A client that authenticates in the header need not repeat its id.
    let pushed = [("client_id", client.id.as_str())].into_iter().chain(sent);
    let pushed = Params::of(pushed.map(|(name, value)| (name.into(), value.into())).collect());
    let provider = Provider::of(app, realm);
    let beside = pushed.iter().map(|(name, _)| name).find(|name| !["client_id", "request"].contains(name));
    if let Some(name) = beside.filter(|_| pushed.get("request").is_some() && provider.request_objects.is_alone) {
        return Err(Error::invalid_request(format!("Invalid parameter {}", redact::bounded(name))));
    }
    let lifetime = provider.pushed.lifetime;
    let reference = Reference::pushed(app, DurationMs::from_secs(lifetime), pushed.get("request").is_some());
    let signed = request_object::resolve(&request.with(&pushed, &reference)).await.map_err(with_standard_code)?;
    let (mut asked, object) = signed.unwrap_or((pushed, None));
    let reference = reference.of_object(object);
    let payer = client.payer(request);
    // A proof binds the code to its key (RFC 9449 §10.1).
    if let Some(proof) = Proof::present(app, realm, http, None, client.client.proofs_need_nonce, &payer).await? {
        let key = String::from(proof.key());
        match asked.get("dpop_jkt") {
            None => asked.push("dpop_jkt", key),
            Some(named) if named == key => {}
            Some(_) => return Err(Error::new(Code::InvalidDpopProof, "The proof is for another key than dpop_jkt.")),
        }
    }
    authorize::validate(&request.with(&asked, &reference)).await.map_err(with_standard_code)?;
    let until = app.views().now() + DurationMs::from_secs(lifetime);
    let request_uri = reference.seal(request.app, &request.realm, client.id.as_str(), until, asked.iter())?;
    Ok(response::json(StatusCode::CREATED, &json!({ "request_uri": request_uri, "expires_in": lifetime })))
}

/// Replaces the codes of the authorization endpoint for which RFC 9126 §2.3 and RFC 9101 §6.2 specify others.
fn with_standard_code(error: Error) -> Error {
    let code = match error.code() {
        Code::RedirectUriMismatch => Code::InvalidRequest,
        Code::RequestNotSupported => Code::InvalidRequestObject,
        _ => return error,
    };

    Error::new(code, error.description().to_owned())
}
