//! Bearer tokens in requests.
//!
//! | RFC       | requirement             | implemented in        |
//! |-----------|-------------------------|-----------------------|
//! | 6750 §2.1 | `Authorization: Bearer` | [`from_header`]       |
//! | 9449 §7.1 | `Authorization: DPoP`   | [`from_header`]       |
//! | 6750 §2.3 | not in the query string | never read from there |

use actix_web::{HttpRequest, http::header};

/// Returns the token in the `Authorization` header.
pub fn from_header(http: &HttpRequest) -> Option<&str> {
    let (scheme, token) = credentials(http)?;
    let is_token = ["bearer", "dpop"].iter().any(|known| scheme.eq_ignore_ascii_case(known));
    (is_token && !token.is_empty()).then_some(token)
}

/// Whether the token in the header comes with the proof of a key.
pub fn is_with_proof(http: &HttpRequest) -> bool {
    let value = http.headers().get(header::AUTHORIZATION);
    let scheme = value.and_then(|value| value.as_bytes().first_chunk::<5>());

    // The scheme comes first, so that a bearer token is not read once more.
    scheme.is_some_and(|scheme| scheme.eq_ignore_ascii_case(b"dpop ")) && credentials(http).is_some()
}

fn credentials(http: &HttpRequest) -> Option<(&str, &str)> {
    // `HeaderValue::to_str` has the same result, but checks a long token byte by byte.
    let bytes = http.headers().get(header::AUTHORIZATION)?.as_bytes();
    let value = str::from_utf8(bytes).ok().filter(|value| value.is_ascii())?;

    let (scheme, token) = value.split_once(' ')?;
    Some((scheme, token.trim()))
}
