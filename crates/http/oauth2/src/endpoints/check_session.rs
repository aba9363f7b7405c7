//! Session management: lets a page of a client notice that the user has logged out or in (OpenID Connect Session
//! Management 1.0). The client loads the page [`frame`] in a frame, and asks it with messages.
//!
//! | source                  | requirement                                                   | implemented in    |
//! |-------------------------|---------------------------------------------------------------|-------------------|
//! | Session Management §2   | `session_state` in authorization responses                    | [`session_state`] |
//! | Session Management §3.2 | the frame answers `changed`, `unchanged` or `error`           | [`frame`]         |
//! | Session Management §4.1 | the value depends on client, origin, browser state and a salt | [`session_state`] |
//! | AM                      | only for clients that name the origin of their pages          | [`session_state`] |
//!
//! The frame compares hashes and knows nothing else, so that any page may load it.
//!
//! [`session_state`]: crate::oidc::session_state

use actix_web::{
    HttpResponse,
    http::header::{self, HeaderValue},
};
use base64::{Engine, engine::general_purpose::STANDARD};
use quorate_crypto::secrets;

/// Script of the frame.
const SCRIPT: &str = include_str!("check_session.js");

/// Returns the page for the client's frame.
pub fn frame() -> HttpResponse {
    page_with(SCRIPT)
}

/// Returns a page that any site may load in a frame, and that only runs `script`.
pub(crate) fn page_with(script: &str) -> HttpResponse {
    let hash = STANDARD.encode(secrets::sha256(script.as_bytes()));
    HttpResponse::Ok()
        .insert_header((header::CONTENT_TYPE, HeaderValue::from_static("text/html;charset=UTF-8")))
        .insert_header((header::CACHE_CONTROL, HeaderValue::from_static("public, max-age=300")))
        .insert_header((header::X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff")))
        .insert_header((header::CONTENT_SECURITY_POLICY, format!("default-src 'none'; script-src 'sha256-{hash}'")))
        .body(format!("<!doctype html><html lang=\"en\"><title>Session</title><script>{script}</script></html>"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use quorate_app::identity::sessions::browser_state;

    #[test]
    fn the_script_cannot_end_early() {
        assert!(!SCRIPT.contains('<') && SCRIPT.contains(browser_state::COOKIE));
    }
}
