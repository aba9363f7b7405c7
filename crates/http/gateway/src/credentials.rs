//! Finds the text of a request's token.
//!
//! Browsers cannot set `Authorization` for a WebSocket. So a route with `websocketToken` also accepts the subprotocol
//! `base64url.bearer.quorate.TOKEN`. The token is encoded, because a subprotocol cannot have every character.

use crate::{denial::Denial, original::OriginalRequest, routes, upgrade};
use actix_web::{HttpRequest, http::header};
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use quorate_app::{app::AppState, state::views::DeclaredApi};
use quorate_tokens::bearer;
use std::borrow::Cow;

const SUBPROTOCOL_PREFIX: &[u8] = b"base64url.bearer.quorate.";

/// Returns the token that counts for a request to `api`.
pub(crate) fn presented<'r>(
    app: &AppState,
    api: &DeclaredApi,
    original: &OriginalRequest<'r>,
) -> Result<Cow<'r, str>, Denial> {
    let has_subprotocol = encoded_tokens(original.check).next().is_some();

    match has_subprotocol && is_handshake(original) && routes_accept_subprotocol(app, api, original) {
        true => in_subprotocol(original.check).map(Cow::Owned),
        false => in_authorization(original.check).map(Cow::Borrowed),
    }
}

/// Returns the token that a request has in either place, whether or not its routes accept that.
pub(crate) fn offered(http: &HttpRequest) -> Option<Cow<'_, str>> {
    let in_header = bearer::from_header(http).map(Cow::Borrowed);
    in_header.or_else(|| in_subprotocol(http).ok().map(Cow::Owned))
}

/// Returns the token in the header `Authorization`.
pub(crate) fn in_authorization(http: &HttpRequest) -> Result<&str, Denial> {
    let token = bearer::from_header(http).ok_or(Denial::NoToken)?;

    // The API might read another one of several headers.
    if http.headers().get_all(header::AUTHORIZATION).count() == 1 { Ok(token) } else { Err(Denial::InvalidToken) }
}

fn in_subprotocol(http: &HttpRequest) -> Result<String, Denial> {
    let mut tokens = encoded_tokens(http);
    let encoded = tokens.next().ok_or(Denial::NoToken)?;

    // The API might read the credentials that were not checked.
    let has_authorization = http.headers().get_all(header::AUTHORIZATION).any(|value| !value.is_empty());
    if has_authorization || tokens.next().is_some() {
        return Err(Denial::InvalidToken);
    }

    let decoded = URL_SAFE_NO_PAD.decode(encoded).map_err(|_| Denial::InvalidToken)?;
    let token = String::from_utf8(decoded).ok();
    token.filter(|token| token.bytes().all(|byte| byte.is_ascii_graphic())).ok_or(Denial::InvalidToken)
}

fn encoded_tokens(http: &HttpRequest) -> impl Iterator<Item = &[u8]> {
    let lists = http.headers().get_all(header::SEC_WEBSOCKET_PROTOCOL);
    let entries = lists.flat_map(|list| list.as_bytes().split(|byte| *byte == b','));

    entries.filter_map(|entry| entry.trim_ascii().strip_prefix(SUBPROTOCOL_PREFIX))
}

/// Over HTTP/2, a handshake has the method `CONNECT` (RFC 8441).
fn is_handshake(original: &OriginalRequest<'_>) -> bool {
    matches!(original.method, Some("GET" | "CONNECT"))
        && original.method_overrides().next().is_none()
        && upgrade::has_handshake_header(original.check.headers())
}

fn routes_accept_subprotocol(app: &AppState, api: &DeclaredApi, original: &OriginalRequest<'_>) -> bool {
    let Ok(base_path) = original.base_path(&api.api.gateway) else { return false };
    let Ok(reached) = routes::reached(app, api, base_path, original) else { return false };

    reached.routes().any(|(_, route)| route.accepts_websocket_token)
        && !reached.routes().any(|(_, route)| route.needs_authorization_header())
}
