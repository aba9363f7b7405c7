//! The document at the URL of a Keycloak issuer, from which libraries such as `python-keycloak` read the public key.

use crate::request::Request;
use actix_web::HttpResponse;
use base64::{Engine, engine::general_purpose::STANDARD};
use quorate_crypto::keys::{Algorithm, Purpose};
use quorate_tokens::{error::Result, response};
use serde_json::json;

/// Returns the document, with the key that signs access tokens now.
///
/// # Errors
/// `server_error` if the realm has no such key.
pub fn handle(request: &Request<'_>) -> Result<HttpResponse> {
    let ring = request.app.ring_of(&request.realm)?;
    let key = ring.signer(Purpose::ClientBasedTokens, Algorithm::RS256)?;
    let issuer = request.issuer();

    let document = json!({
        "realm": request.realm.as_str().trim_start_matches('/'),
        "public_key": STANDARD.encode(key.spki()?),
        "token-service": format!("{issuer}/protocol/openid-connect"),
        "account-service": format!("{issuer}/account"),
        "tokens-not-before": 0,
    });
    Ok(response::metadata(request.http, &document))
}
