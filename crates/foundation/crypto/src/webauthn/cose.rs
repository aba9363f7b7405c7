//! COSE keys (RFC 9052 §7, RFC 9053 §7, RFC 8230 §4) as JWK, and the numbers of their algorithms.

use crate::keys::Algorithm;
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use minicbor::{Decoder, data::Type};
use serde_json::{Value, json};
use std::collections::BTreeMap;

/// Largest number of fields of a key. Those of public keys have up to five.
const MAX_MEMBERS: u64 = 8;

/// Returns the number of an algorithm (IANA registry "COSE Algorithms").
pub const fn number(algorithm: Algorithm) -> i64 {
    match algorithm {
        Algorithm::HS256 => 5,
        Algorithm::HS384 => 6,
        Algorithm::HS512 => 7,
        Algorithm::ES256 => -7,
        Algorithm::EdDSA => -8,
        Algorithm::ES384 => -35,
        Algorithm::ES512 => -36,
        Algorithm::PS256 => -37,
        Algorithm::PS384 => -38,
        Algorithm::PS512 => -39,
        Algorithm::RS256 => -257,
        Algorithm::RS384 => -258,
        Algorithm::RS512 => -259,
    }
}

/// Returns the algorithm of public keys that has this number.
pub fn algorithm(named: i64) -> Option<Algorithm> {
    Algorithm::ASYMMETRIC.into_iter().find(|algorithm| number(*algorithm) == named)
}

/// Value of a field.
enum Field<'k> {
    Number(i64),
    Bytes(&'k [u8]),
}

fn fields(key: &[u8]) -> Option<BTreeMap<i64, Field<'_>>> {
    let mut decoder = Decoder::new(key);
    let count = decoder.map().ok()?.filter(|count| *count <= MAX_MEMBERS)?;
    let mut fields = BTreeMap::new();
    for _ in 0..count {
        let label = decoder.i64().ok()?;
        let value = match decoder.datatype().ok()? {
            Type::Bytes => Field::Bytes(decoder.bytes().ok()?),
            _ => Field::Number(decoder.i64().ok()?),
        };
        if fields.insert(label, value).is_some() {
            return None;
        }
    }
    (decoder.position() == key.len()).then_some(fields)
}

/// Converts a public key to a JWK; `None` if it is invalid, or of an unknown kind. Whether its numbers are a key, and
/// one for this algorithm, shows when the JWK is parsed.
pub fn key(key: &[u8]) -> Option<(Algorithm, Value)> {
    let fields = fields(key)?;
    let number_of = |label: i64| match fields.get(&label) {
        Some(Field::Number(number)) => Some(*number),
        _ => None,
    };
    let text = |label: i64| match fields.get(&label) {
        Some(Field::Bytes(bytes)) => Some(URL_SAFE_NO_PAD.encode(bytes)),
        _ => None,
    };
    let algorithm = algorithm(number_of(3)?)?;
    let jwk = match (number_of(1)?, number_of(-1)) {
        (1, Some(6)) => json!({"kty": "OKP", "crv": "Ed25519", "x": text(-2)?}),
        (2, Some(curve)) => {
            let curve = match curve {
                1 => "P-256",
                2 => "P-384",
                3 => "P-521",
                _ => return None,
            };
            json!({"kty": "EC", "crv": curve, "x": text(-2)?, "y": text(-3)?})
        }
        (3, None) => json!({"kty": "RSA", "n": text(-1)?, "e": text(-2)?}),
        _ => return None,
    };
    Some((algorithm, jwk))
}
