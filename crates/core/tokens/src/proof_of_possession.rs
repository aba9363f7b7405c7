//! Proof of possession: tokens that only the holder of a key can use.
//!
//! A token is accepted only with the key to which it is bound (RFC 8705 §3, RFC 9449 §7).

use crate::{
    active,
    active_token::ActiveToken,
    bearer,
    confirmation::Confirmation,
    dpop::{OwnRequest, Proof, ProofTarget},
    error::{Error, Result},
    settings::provider::Provider,
};
use actix_web::HttpRequest;
use quorate_app::{
    app::{AppState, consistent::Consistent},
    identity::origin::certificate::{self, Certificate},
};
use quorate_raft::RealmPath;

/// Returns the access token that a request presents as its credentials, if it is active, and the request proves to hold
/// the key to which it is bound.
///
/// # Errors
/// `server_error` if this node cannot verify signatures; `invalid_dpop_proof`.
pub async fn find(state: Consistent<'_>, http: &HttpRequest, token: &str) -> Result<Option<ActiveToken>> {
    let app = state.app();
    let Some(found) = active::find(state, http, token).await? else { return Ok(None) };
    let target = OwnRequest { app, realm: &RealmPath::from(found.metadata().realm), http };
    Ok(is_held(app, http, &target, token, &found).await?.then_some(found))
}

/// Whether the sender of `http` may use a token, whose text is `presented`: it is a bearer token, or the sender proves
/// to hold its key. A DPoP proof must have been made for `target`.
///
/// # Errors
/// `invalid_dpop_proof`, `use_dpop_nonce`, or 503.
pub async fn is_held(
    app: &AppState,
    http: &HttpRequest,
    target: &impl ProofTarget,
    presented: &str,
    token: &ActiveToken,
) -> Result<bool> {
    let key = token.confirmation();
    // A token that needs a proof is no bearer token, and the other way round (RFC 9449 §7.1).
    let needs_proof = matches!(key, Some(Confirmation::KeyThumbprint(_)));
    if needs_proof != bearer::is_with_proof(http) {
        return Ok(false);
    }
    if needs_proof {
        let payer = token.metadata().payer();
        // Boxed, because few requests need this large future.
        Box::pin(Proof::present_for(app, http, target, Some(presented), false, &payer))
            .await
            .map_err(Error::at_resource)?;
    }
    Ok(key.is_none_or(|key| proves(app, &RealmPath::from(token.metadata().realm), http, &key)))
}

/// Whether the sender of a request to `realm` proves to have this key.
pub fn proves(app: &AppState, realm: &RealmPath, http: &HttpRequest, key: &Confirmation) -> bool {
    match key {
        Confirmation::Certificate(thumbprint) => {
            presented_certificate(app, realm, http).is_some_and(|presented| presented.thumbprint() == *thumbprint)
        }
        Confirmation::KeyThumbprint(key) => Proof::of(http).is_some_and(|proof| proof.key() == *key),
        Confirmation::Key(_) | Confirmation::Unknown(_) => false,
    }
}

/// Returns the client certificate of a request, if the caller has proved to have its key.
pub fn presented_certificate(app: &AppState, realm: &RealmPath, http: &HttpRequest) -> Option<Certificate> {
    certificate::of(app, http, Provider::of(app, realm).forwarding.as_ref())
}
