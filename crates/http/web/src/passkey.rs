//! The script that asks the browser for a passkey. Pages without it say that they cannot, and people go on without one.
//!
//! Its address contains a hash over its text, so browsers keep it until it changes. The page allows it by its nonce.

use actix_web::{HttpResponse, http::header};
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use quorate_crypto::secrets;
use std::sync::LazyLock;

const SCRIPT: &str = include_str!("passkey.js");

static VERSION: LazyLock<String> = LazyLock::new(|| URL_SAFE_NO_PAD.encode(secrets::sha256(SCRIPT.as_bytes())));

/// Returns the address of the script.
pub fn address(context_path: &str) -> String {
    format!("{context_path}/UI/passkey/{}", *VERSION)
}

/// Returns the script; 404 if a node of another version has named it.
pub fn file(version: &str) -> HttpResponse {
    if version != *VERSION {
        return HttpResponse::NotFound().finish();
    }
    HttpResponse::Ok()
        .insert_header((header::CONTENT_TYPE, "text/javascript;charset=UTF-8"))
        .insert_header((header::CACHE_CONTROL, "public, max-age=31536000, immutable"))
        .insert_header((header::X_CONTENT_TYPE_OPTIONS, "nosniff"))
        .body(SCRIPT)
}
