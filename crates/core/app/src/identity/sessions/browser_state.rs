//! The browser's login state, as clients may observe it (OpenID Connect Session Management §3). It is a value that
//! changes with the session, in a cookie that scripts of this server can read. It is no secret and opens nothing.
//!
//! Only browsers in which a client observes the session have the cookie.

use super::cookies::is_secure;
use crate::app::AppState;
use actix_web::{
    HttpRequest,
    cookie::{Cookie, SameSite},
};
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use quorate_crypto::secrets;
use quorate_raft::TokenHash;

/// Name of the cookie.
pub const COOKIE: &str = "browser_state";

/// Returns the value for a session.
pub fn value(session: &TokenHash) -> String {
    let mut bytes = b"browser state".to_vec();
    bytes.extend(session.0);
    URL_SAFE_NO_PAD.encode(secrets::sha256(&bytes))
}

/// Returns the cookie with a value. Pages of clients read it in a frame, so it must be sent to other sites, too.
pub fn cookie(app: &AppState, request: &HttpRequest, value: String) -> Cookie<'static> {
    let mut cookie = Cookie::build(COOKIE, value).path("/").finish();
    if is_secure(app, request) {
        cookie.set_secure(true);
        cookie.set_same_site(SameSite::None);
    }
    cookie
}

/// Returns the cookie that ends the state, if the browser has one. Send it whenever a session starts or ends.
pub fn changed(app: &AppState, request: &HttpRequest) -> Option<Cookie<'static>> {
    super::cookies::values(request, COOKIE).next()?;
    let mut gone = cookie(app, request, String::new());
    gone.make_removal();
    Some(gone)
}
