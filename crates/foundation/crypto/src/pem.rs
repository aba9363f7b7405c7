//! Lenient decoding of PEM (RFC 7468), for certificates and keys that were pasted into settings.

use base64::{Engine, engine::general_purpose::STANDARD};

/// Returns the DER of the first section of a PEM file, even if its lines were joined or its boundaries are missing.
pub fn decode(text: &str) -> Option<Vec<u8>> {
    let inside = match text.split_once("-----BEGIN ") {
        Some((_, rest)) => rest.split_once("-----")?.1.split("-----END").next().unwrap_or_default(),
        None => text,
    };
    let text: String = inside.chars().filter(|c| !c.is_whitespace()).collect();
    STANDARD.decode(text).ok().filter(|der| !der.is_empty())
}
