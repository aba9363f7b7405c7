//! JSON Web Signature (RFC 7515). Every JWS is signed and verified here, with `jsonwebtoken` (ADR 40).
//!
//! | JWS                                       | signed by      | verified by      |
//! |-------------------------------------------|----------------|------------------|
//! | of this cluster                           | `crypto::sign` | `decode`         |
//! | of this cluster, with AM's header `zip`   | `crypto::sign` | `crypto::verify` |
//! | of another party                          |                | `crypto::verify` |
//! | any with `ES512`, which the library lacks | aws-lc-rs      | aws-lc-rs        |
//!
//! The library checks no claims, because it would read the system clock. Callers compare times with log time (G6).

mod cache;
mod key;
mod provider;

pub(crate) use key::{SignatureKey, VerificationKey};
pub(super) use provider::install as install_provider;

use super::{algorithm::Algorithm, signature::Mac};
use crate::key_error::KeyError;
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use jsonwebtoken::{Header, TokenData, Validation};
use miniz_oxide::{deflate::compress_to_vec, inflate::decompress_to_vec_with_limit};
use serde::{
    Serialize,
    de::{DeserializeOwned, IgnoredAny},
};
use serde_json::Value;

/// Maximum length of compressed claims after decompression, in bytes.
pub const MAX_INFLATED_BYTES: usize = 32 * 1024;

/// Reason why a text is not a compact JWS. The messages are part of responses.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SyntaxError {
    /// It has one part.
    #[error("it has no signature")]
    NoSignature,
    /// It has two parts.
    #[error("it has no claims")]
    NoClaims,
    /// A part is not base64url.
    #[error("it is not base64url")]
    NotBase64,
    /// Header or payload is not JSON.
    #[error("it is not JSON")]
    NotJson,
}

/// The parts of a compact JWS (RFC 7515 §7.1), in base64url.
#[derive(Clone, Copy)]
pub(super) struct Parts<'j> {
    pub(super) header: &'j str,
    pub(super) payload: &'j str,
    pub(super) signature: &'j str,
    /// Header and payload, which the signature covers.
    pub(super) signing_input: &'j [u8],
}

impl<'j> Parts<'j> {
    pub(super) fn split(jws: &'j str) -> Result<Self, SyntaxError> {
        let (signing_input, signature) = jws.rsplit_once('.').ok_or(SyntaxError::NoSignature)?;
        let (header, payload) = signing_input.split_once('.').ok_or(SyntaxError::NoClaims)?;
        Ok(Self { header, payload, signature, signing_input: signing_input.as_bytes() })
    }
}

/// Checks that `jws` has the form of a compact JWS, for callers that report this apart from an invalid signature.
///
/// # Errors
/// The first defect.
pub fn check_syntax(jws: &str) -> Result<(), SyntaxError> {
    let parts = Parts::split(jws)?;
    let decode = |part: &str| URL_SAFE_NO_PAD.decode(part).map_err(|_| SyntaxError::NotBase64);
    decode(parts.signature)?;
    let is_json = |bytes: &Vec<u8>| serde_json::from_slice::<IgnoredAny>(bytes).is_ok();
    [decode(parts.header)?, decode(parts.payload)?].iter().all(is_json).then_some(()).ok_or(SyntaxError::NotJson)
}

/// Header of a JWS that is to be signed.
#[derive(Clone, Copy)]
pub(crate) struct NewHeader<'h> {
    pub(crate) algorithm: Algorithm,
    pub(crate) typ: &'h str,
    pub(crate) kid: Option<&'h str>,
    /// Whether the claims are compressed (RFC 1951). `zip` in a JWS is an extension of AM.
    pub(crate) compress: bool,
}

/// The JSON of a [`NewHeader`].
#[derive(Serialize)]
struct HeaderFields<'h> {
    typ: &'h str,
    alg: &'static str,
    #[serde(skip_serializing_if = "Option::is_none")]
    kid: Option<&'h str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    zip: Option<&'static str>,
}

/// Signs `claims` as a compact JWS.
fn sign(key: &SignatureKey, header: NewHeader<'_>, claims: &impl Serialize) -> Result<String, KeyError> {
    sign_payload(key, header, serde_json::to_vec(claims).map_err(|_| KeyError::Crypto)?)
}

/// Signs serialized claims as a compact JWS.
pub(crate) fn sign_payload(key: &SignatureKey, header: NewHeader<'_>, payload: Vec<u8>) -> Result<String, KeyError> {
    /// Room for the signature of an RSA key with 2048 bits, in base64url.
    const SIGNATURE_CHARS: usize = 350;

    let NewHeader { algorithm, typ, kid, compress } = header;
    let fields = HeaderFields { typ, alg: algorithm.name(), kid, zip: compress.then_some("DEF") };
    let header = serde_json::to_vec(&fields).map_err(|_| KeyError::Crypto)?;
    let payload = if compress { compress_to_vec(&payload, 6) } else { payload };

    let mut jws = String::with_capacity((header.len() + payload.len()) * 4 / 3 + SIGNATURE_CHARS);
    URL_SAFE_NO_PAD.encode_string(header, &mut jws);
    jws.push('.');
    URL_SAFE_NO_PAD.encode_string(payload, &mut jws);

    let signature = key.sign(algorithm, jws.as_bytes())?;
    jws.push('.');
    jws.push_str(&signature);

    Ok(jws)
}

/// Returns the claims of a compact JWS that this cluster has signed. `find_key` returns the key for the header's `kid`
/// and `alg`; the header cannot provide a key, and `crit` is rejected.
pub(crate) fn verify<'k>(
    jws: &str,
    find_key: impl FnOnce(&str, Algorithm) -> Option<&'k VerificationKey>,
) -> Option<Value> {
    match jsonwebtoken::decode_header(jws) {
        Ok(header) if header.zip.is_none() => {
            let algorithm = provider::from_library(header.alg)?;
            decode(jws, find_key(&header.kid?, algorithm)?, algorithm).map(|token| token.claims)
        }
        _ => verify_extended(jws, find_key),
    }
}

/// Verifies a JWS with `ES512` or `zip`, which `jsonwebtoken::decode` does not support.
fn verify_extended<'k>(
    jws: &str,
    find_key: impl FnOnce(&str, Algorithm) -> Option<&'k VerificationKey>,
) -> Option<Value> {
    let parts = Parts::split(jws).ok()?;
    let header: Value = serde_json::from_slice(&URL_SAFE_NO_PAD.decode(parts.header).ok()?).ok()?;
    let algorithm = Algorithm::parse(header["alg"].as_str()?)?;
    let key = find_key(header["kid"].as_str()?, algorithm)?;
    if header.get("crit").is_some() || !key.verify(algorithm, parts.signing_input, parts.signature) {
        return None;
    }
    let payload = URL_SAFE_NO_PAD.decode(parts.payload).ok()?;
    // The signature was checked first, so an attacker's data is never decompressed.
    let claims = match header.get("zip").map_or(Some("NONE"), Value::as_str)? {
        "NONE" => payload,
        "DEF" => decompress_to_vec_with_limit(&payload, MAX_INFLATED_BYTES).ok()?,
        _ => return None,
    };
    serde_json::from_slice(&claims).ok()
}

/// Verifies the signature and parses the claims, without checking them.
fn decode<T: DeserializeOwned>(jws: &str, key: &VerificationKey, algorithm: Algorithm) -> Option<TokenData<T>> {
    let mut validation = Validation::new(provider::to_library(algorithm)?);
    validation.required_spec_claims.clear();
    (validation.validate_exp, validation.validate_nbf, validation.validate_aud) = (false, false, false);
    let token = jsonwebtoken::decode::<T>(jws, key.decoding_key(algorithm)?, &validation).ok()?;
    // The library accepts `"crit": ["b64"]`.
    token.header.crit.is_none().then_some(token)
}

/// Signs `claims` with a secret, as a compact JWS of type `typ`; `None` if the secret is too short.
pub fn sign_with_secret(mac: Mac, secret: &[u8], typ: &str, claims: &impl Serialize) -> Option<String> {
    let key = SignatureKey::from_secret(secret).ok().filter(|_| mac.accepts(secret))?;
    sign(&key, NewHeader { algorithm: mac.algorithm(), typ, kid: None, compress: false }, claims).ok()
}

/// Whether `signature`, in base64url, is the HMAC of `signing_input`. A secret that is too short verifies nothing.
pub(super) fn verify_mac(mac: Mac, secret: &[u8], signing_input: &[u8], signature: &str) -> bool {
    let key = VerificationKey::from_secret(secret).ok().filter(|_| mac.accepts(secret));
    key.is_some_and(|key| key.verify(mac.algorithm(), signing_input, signature))
}

/// Signs `claims` with a derived key. The header is exactly `{"typ":"JWT","alg":"HS256"}`.
///
/// # Errors
/// [`KeyError::Crypto`].
pub fn sign_hs256(key: &[u8; 32], claims: &impl Serialize) -> Result<String, KeyError> {
    sign_with_secret(Mac::HS256, key, "JWT", claims).ok_or(KeyError::Crypto)
}

/// Returns the claims in the output of [`sign_hs256`]. Any other header is rejected.
pub fn verify_hs256<T: DeserializeOwned>(key: &[u8; 32], jws: &str) -> Option<T> {
    let token = decode(jws, &VerificationKey::from_secret(key).ok()?, Algorithm::HS256)?;
    (token.header == Header::new(jsonwebtoken::Algorithm::HS256)).then_some(token.claims)
}

#[cfg(test)]
mod tests;
