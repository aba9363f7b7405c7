//! Proof of possession: tokens that only the holder of a key can use.
//!
//! | source      | requirement                                                             | implemented in         |
//! |-------------|-------------------------------------------------------------------------|------------------------|
//! | RFC 8705 §3 | a token is accepted only with the key to which it is bound              | [`find`], [`proves`]   |
//! | RFC 8705 §3 | tokens are bound to the client's certificate, if it has registered that | [`Binding::of`]        |
//! | AM          | `cnf_key`: the client names the key; resource servers ask for the proof | [`Binding::Named`]     |
//! | RFC 8705 §4 | refresh tokens of public clients are bound as well                      | [`Binding::refreshed`] |
//! | RFC 8705 §4 | those of other clients are not: a client can change its key             | [`Binding::refreshed`] |

use super::{
    active,
    active_token::ActiveToken,
    confirmation::Confirmation,
    dpop::{OwnRequest, Proof, ProofTarget},
};
use crate::{
    bearer,
    client_auth::certificate,
    error::{Code, Error, Result},
    request::Request,
    settings::{client::Client, provider::Provider},
};
use actix_web::HttpRequest;
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use quorate_app::{
    app::{AppState, consistent::Consistent},
    audit::context,
};
use quorate_raft::RealmPath;
use serde::{Deserialize, Serialize};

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
        // Boxed, because few requests need this large future.
        Box::pin(Proof::present_for(app, http, target, Some(presented), false)).await.map_err(Error::at_resource)?;
    }
    Ok(key.is_none_or(|key| proves(app, &RealmPath::from(token.metadata().realm), http, &key)))
}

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
    let presented = bearer::from_header(request.http).ok_or_else(|| Error::no_bearer(&request.realm))?;
    let invalid = || Error::bearer(Code::InvalidToken, &request.realm);
    let token = find_in(request, presented).await?.ok_or_else(invalid)?;
    let facts = token.metadata();
    if facts.realm != request.realm.as_str() {
        return Err(invalid());
    }
    if !scopes.iter().any(|scope| token.has_server_scope(scope)) {
        return Err(Error::lacks_scope(&request.realm, scopes.first().copied().unwrap_or_default()));
    }
    context::client(&request.realm, facts.client);
    Ok(token)
}

/// Whether the sender of a request to `realm` proves to have this key.
pub fn proves(app: &AppState, realm: &RealmPath, http: &HttpRequest, key: &Confirmation) -> bool {
    match key {
        Confirmation::Certificate(thumbprint) => {
            certificate::presented(app, realm, http).is_some_and(|presented| presented.thumbprint() == *thumbprint)
        }
        Confirmation::KeyThumbprint(key) => Proof::of(http).is_some_and(|proof| proof.key() == *key),
        Confirmation::Key(_) | Confirmation::Unknown(_) => false,
    }
}

/// Key to which a token request binds the tokens that it gets.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Binding {
    /// The client has proved to have it.
    Proved(Confirmation),
    /// The client has named it.
    Named(Confirmation),
}

impl Binding {
    /// Returns the key to which the tokens of `client` are bound; `None` if it gets bearer tokens.
    ///
    /// # Errors
    /// `invalid_request` if the parameter `cnf_key` does not name a public key, or another one than the client proves,
    /// and if a client that has registered to bind its tokens presents no key. `invalid_dpop_proof` if a proof is wrong,
    /// or missing although the client must send one.
    pub async fn of(request: &Request<'_>, provider: &Provider, client: &Client) -> Result<Option<Self>> {
        let Request { app, http, realm, params, .. } = request;
        let named = params.get("cnf_key").map(Confirmation::parse);
        let named =
            named.map(|key| key.ok_or_else(|| Error::invalid_request("Invalid cnf_key parameter"))).transpose()?;
        let proof = Proof::present(app, realm, http, None, client.proofs_need_nonce).await?;
        let proved = match proof.map(|proof| Confirmation::KeyThumbprint(proof.key())) {
            None if client.must_prove_key => {
                return Err(Error::new(Code::InvalidDpopProof, "The client must prove its key in the header DPoP."));
            }
            None if provider.binds_to_certificates && client.certificate.binds_tokens => {
                let certificate = certificate::presented(app, realm, http);
                certificate.map(|certificate| Confirmation::Certificate(certificate.thumbprint()))
            }
            proved => proved,
        };
        match (proved, named) {
            (Some(own), Some(named)) if own != named => {
                Err(Error::invalid_request("cnf_key names another key than the client proves to have"))
            }
            (Some(own), _) => Ok(Some(Self::Proved(own))),
            (None, Some(named)) => Ok(Some(Self::Named(named))),
            // A bearer token would be of use to whoever steals it, and the client relies on the opposite.
            (None, None) if Self::is_required(provider, client) => {
                Err(Error::invalid_request("The client's tokens are bound to its certificate, which is missing"))
            }
            (None, None) => Ok(None),
        }
    }

    /// Whether `client` must not get bearer tokens.
    pub const fn is_required(provider: &Provider, client: &Client) -> bool {
        client.must_prove_key || (provider.binds_to_certificates && client.certificate.binds_tokens)
    }

    /// Returns the key.
    pub const fn key(&self) -> &Confirmation {
        match self {
            Self::Proved(key) | Self::Named(key) => key,
        }
    }

    /// Returns the key for the next tokens of a grant whose refresh token has the `note`. A client that names no key keeps
    /// the one that it had. `None` if a public client does not prove to have its key.
    pub fn refreshed(
        request: &Request<'_>,
        client: &Client,
        now: Option<Self>,
        note: Option<&str>,
    ) -> Option<Option<Self>> {
        let Some(note) = note else { return Some(now) };
        let first: Self = serde_json::from_slice(&URL_SAFE_NO_PAD.decode(note).ok()?).ok()?;
        let is_held = match &first {
            Self::Proved(key) if client.public => proves(request.app, &request.realm, request.http, key),
            Self::Proved(_) | Self::Named(_) => true,
        };
        is_held.then(|| now.or(Some(first)))
    }

    /// Returns the note for the grant's refresh token.
    pub fn to_note(&self) -> String {
        URL_SAFE_NO_PAD.encode(serde_json::to_vec(self).unwrap_or_default())
    }
}
