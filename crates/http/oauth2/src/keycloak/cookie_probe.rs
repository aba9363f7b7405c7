//! The page that `keycloak-js` loads in a frame before anything else, to learn whether frames get this server's cookies.
//!
//! The response is always no, as in a browser that blocks third-party cookies. The library then uses no status frame, and
//! notices a logout at its next refresh.

use crate::endpoints::check_session;
use actix_web::HttpResponse;

const SCRIPT: &str = r#"parent.postMessage("unsupported", "*");"#;

/// Returns the page.
pub fn frame() -> HttpResponse {
    check_session::page_with(SCRIPT)
}
