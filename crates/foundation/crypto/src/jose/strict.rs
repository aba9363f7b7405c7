//! Limits for the JWS and JWE that other parties send.

use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use quorate_base::text::json;
use serde_json::{Map, Value};

/// Maximum length of a JWS or JWE that is parsed, in bytes.
pub(super) const MAX_BYTES: usize = 64 << 10;

/// Maximum number of JSON values in a header or payload.
const MAX_VALUES: usize = 4096;

/// Decodes a header or payload; `None` unless it is a JSON object of limited size, without duplicate fields.
pub(super) fn object(part: &str) -> Option<Map<String, Value>> {
    json::object(&URL_SAFE_NO_PAD.decode(part).ok()?, MAX_VALUES)
}
