//! Response headers, and escaping of untrusted text in URLs.
//!
//! | source            | requirement                                    | implemented in |
//! |-------------------|------------------------------------------------|----------------|
//! | RFC 6749 §5.1     | `Cache-Control: no-store`, `Pragma: no-cache`  | [`builder`]    |
//! | RFC 8414 §3, 7517 | metadata and keys are public and may be cached | [`metadata`]   |
//! | RFC 3986 §2.1     | untrusted text in a URL is percent-encoded     | [`push_query`] |

use actix_web::{
    HttpRequest, HttpResponse, HttpResponseBuilder,
    http::{
        StatusCode,
        header::{self, HeaderValue},
    },
};
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use quorate_base::text::percent;
use quorate_crypto::secrets;
use serde::Serialize;

/// Media type of JSON responses.
const JSON: HeaderValue = HeaderValue::from_static("application/json;charset=UTF-8");

/// Starts a response that must not be cached.
pub fn builder(status: StatusCode) -> HttpResponseBuilder {
    let mut builder = HttpResponse::build(status);
    builder
        .insert_header((header::X_FRAME_OPTIONS, HeaderValue::from_static("SAMEORIGIN")))
        .insert_header((header::X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff")))
        .insert_header((header::CACHE_CONTROL, HeaderValue::from_static("no-store")))
        .insert_header((header::PRAGMA, HeaderValue::from_static("no-cache")));
    builder
}

/// Returns `body` as JSON; the response must not be cached.
pub fn json(status: StatusCode, body: &impl Serialize) -> HttpResponse {
    // Large enough for most responses, which avoids reallocation.
    let mut bytes = Vec::with_capacity(2048);
    match serde_json::to_writer(&mut bytes, body) {
        Ok(()) => builder(status).insert_header((header::CONTENT_TYPE, JSON)).body(bytes),
        Err(error) => {
            tracing::error!(%error, "failed to serialize a response as JSON");
            builder(StatusCode::INTERNAL_SERVER_ERROR).finish()
        }
    }
}

/// Returns a public document: cacheable for five minutes, with an `ETag`, readable from any origin.
pub fn metadata(request: &HttpRequest, document: &serde_json::Value) -> HttpResponse {
    let body = document.to_string();
    let digest = secrets::sha256(body.as_bytes());
    let tag = format!("\"{}\"", URL_SAFE_NO_PAD.encode(digest.get(..12).unwrap_or_default()));
    let known = request.headers().get(header::IF_NONE_MATCH).is_some_and(|sent| sent.as_bytes() == tag.as_bytes());
    let mut builder = HttpResponse::build(if known { StatusCode::NOT_MODIFIED } else { StatusCode::OK });
    builder
        .insert_header((header::CACHE_CONTROL, HeaderValue::from_static("public, max-age=300")))
        .insert_header((header::X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff")))
        .insert_header((header::ACCESS_CONTROL_ALLOW_ORIGIN, HeaderValue::from_static("*")))
        .insert_header((header::ETAG, tag));
    if known { builder.finish() } else { builder.insert_header((header::CONTENT_TYPE, JSON)).body(body) }
}

/// Returns a redirect that sends no referrer and must not be cached.
pub fn redirect(status: StatusCode, location: &str) -> HttpResponse {
    let mut builder = builder(status);
    builder
        .insert_header((header::LOCATION, location))
        .insert_header((header::REFERRER_POLICY, HeaderValue::from_static("no-referrer")))
        .insert_header((header::CONTENT_SECURITY_POLICY, HeaderValue::from_static("frame-ancestors 'self'")));
    builder.finish()
}

/// Appends `separator` and `name=value`.
pub fn push_query(out: &mut String, separator: char, name: &str, value: &str) {
    out.push(separator);
    percent::encode_into(out, name);
    out.push('=');
    percent::encode_into(out, value);
}

/// Returns `address` with further parameters in its query.
pub fn with_query<'q>(mut address: String, parameters: impl IntoIterator<Item = (&'q str, &'q str)>) -> String {
    for (name, value) in parameters {
        let separator = if address.contains('?') { '&' } else { '?' };
        push_query(&mut address, separator, name, value);
    }
    address
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_query_keeps_every_byte() {
        let mut url = "https://rp.example/cb".to_owned();
        push_query(&mut url, '?', "state", "a b+c&d=é\r\n");
        assert_eq!(url, "https://rp.example/cb?state=a%20b%2Bc%26d%3D%C3%A9%0D%0A");
    }
}
