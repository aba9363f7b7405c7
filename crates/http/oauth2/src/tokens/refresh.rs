//! Refresh tokens: which clients get them, and their form.
//!
//! | source        | requirement                                                        | implemented in   |
//! |---------------|--------------------------------------------------------------------|------------------|
//! | RFC 6749 §1.5 | issued at the server's discretion: settings of provider and client | [`offer`]        |
//! | AM            | only clients that may use `refresh_token` get one                  | [`offer`]        |
//! | AM            | with client-based tokens, refresh tokens are JWTs, too             | [`text`]         |
//! | RFC 6749 §6   | the log decides whether a token is valid                           | `Refresh` (raft) |
//!
//! A client-based refresh token is a signed wrapper around an opaque one, its `jti`. So both kinds are valid as long as
//! the log says so, and can be revoked like each other.

use super::admission::TokenRequest;
use crate::tokens::binding::Binding;
use quorate_app::{app::AppState, identity::issuers::RealmIssuers};
use quorate_crypto::{
    jose::RegisteredClaims,
    keys::{Algorithm, KeyError, Purpose},
    refresh::RefreshToken,
    secrets,
};
use quorate_raft::{
    DurationMs, FormatLevel,
    grant_sets::refresh::{NewRefresh, StoredRefresh},
};
use quorate_tokens::{
    client_based,
    error::Error,
    macaroon,
    settings::{
        grant_type::GrantType,
        provider::{Format, TokenSettings},
    },
};
use serde::Serialize;
use std::sync::Arc;

/// Value of `tokenName`, which keeps refresh tokens from being accepted as another kind of token.
pub const REFRESH_TOKEN: &str = "refresh_token";

/// Returns the first refresh token of a grant in the shard `hint`, if the client gets one. Nobody does during an upgrade
/// from a release that cannot read them.
pub fn offer(asked: &TokenRequest<'_>, hint: u8) -> Option<RefreshToken> {
    let may = GrantType::RefreshToken;
    let allowed = asked.provider.grant_types.contains(may) && asked.client.client.grant_types.contains(may);
    let offered = allowed && asked.settings.refresh.issued && asked.http.app.format_level() >= FormatLevel::L2;
    let note = asked.binding.as_ref().map(Binding::to_note);
    offered.then(|| RefreshToken::new(hint, note.as_deref()))
}

/// Returns the data of a new token for the log.
pub fn stored(token: &RefreshToken, ttl: Option<DurationMs>) -> NewRefresh {
    NewRefresh { handle: token.handle().hash, token: token.hash(), ttl }
}

/// Claims of a client-based refresh token. All follow from replicated state, so that everybody who uses a token within
/// the grace period gets the same next one.
#[derive(Serialize)]
struct Claims<'a> {
    sub: &'a str,
    cts: &'static str,
    auth_level: i32,
    #[serde(rename = "auditTrackingId")]
    audit_tracking_id: String,
    subname: &'a str,
    iss: &'a str,
    #[serde(rename = "tokenName")]
    token_name: &'static str,
    token_type: &'static str,
    #[serde(rename = "authGrantId")]
    auth_grant_id: String,
    aud: &'a str,
    nbf: u64,
    scope: &'a [Arc<str>],
    auth_time: u64,
    realm: &'a str,
    #[serde(skip_serializing_if = "Option::is_none")]
    exp: Option<u64>,
    iat: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    expires_in: Option<u64>,
    jti: String,
}

/// Returns the token as the client gets it. Call this after the log has stored the token.
///
/// # Errors
/// `server_error` if this node cannot sign.
pub fn text(app: &AppState, settings: &TokenSettings, token: RefreshToken) -> Result<String, Error> {
    macaroon::wrap(app, settings.macaroons.as_ref(), formatted(app, settings, token)?)
}

/// Returns the token in its opaque or client-based form.
fn formatted(app: &AppState, settings: &TokenSettings, token: RefreshToken) -> Result<String, Error> {
    let Format::ClientBased(_) = settings.format else { return Ok(token.reveal()) };
    // It was just written, so it is in memory. If it is gone already, the token is of no use in any form.
    let Some(stored) = app.views().refresh.shard(token.handle().hint).get(&token.handle().hash) else {
        return Ok(token.reveal());
    };
    let StoredRefresh { authorization, issued, expires, .. } = &stored;
    let exp = expires.map(|expires| expires.unix_secs());
    let tracked = token.hash().0.first_chunk().copied().map_or(0, u128::from_be_bytes);
    let claims = Claims {
        sub: authorization.owner.as_str(),
        cts: client_based::CTS,
        auth_level: authorization.auth_level,
        audit_tracking_id: client_based::audit_tracking_id((tracked, 0)),
        subname: authorization.owner.as_str(),
        iss: &authorization.issuer,
        token_name: REFRESH_TOKEN,
        token_type: "Bearer",
        auth_grant_id: secrets::grant_text(&authorization.grant),
        aud: authorization.client.as_str(),
        nbf: issued.unix_secs(),
        scope: &authorization.scope,
        auth_time: authorization.auth_time,
        realm: authorization.realm.as_str(),
        exp,
        iat: issued.unix_secs(),
        expires_in: exp.map(|exp| exp.saturating_sub(issued.unix_secs())),
        jti: token.reveal(),
    };
    let ring = app.ring()?;
    // Only this cluster reads the token. HMAC is the fastest algorithm, and gives everybody the same text.
    let key = ring.signer(Purpose::ClientBasedTokens, Algorithm::HS256)?;
    let issuers = RealmIssuers::new(app, &authorization.realm);
    let signed = client_based::sign(&issuers, key, Algorithm::HS256, settings, &claims)?;
    Ok(if settings.encrypted { client_based::encrypt(&ring, &signed)? } else { signed })
}

/// Parses a refresh token of either kind; `None` if this server did not issue it. The log decides whether it is valid.
///
/// # Errors
/// [`KeyError`] if this node cannot verify signatures.
pub fn parse(app: &AppState, text: &str) -> Result<Option<RefreshToken>, KeyError> {
    if !client_based::looks_like_jwt(text) {
        return Ok(RefreshToken::parse(text));
    }
    let Some(claims) = client_based::verified(app, text)? else { return Ok(None) };
    let claims = claims.as_object().filter(|_| claims["tokenName"] == REFRESH_TOKEN);
    Ok(claims.and_then(|claims| RefreshToken::parse(RegisteredClaims::of(claims).jti.value()?)))
}
