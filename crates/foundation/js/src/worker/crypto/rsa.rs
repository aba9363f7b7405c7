//! RSA for scripts (RFC 8017). Keys are in DER or JSON Web Keys. Without OAEP, the padding is PKCS #1 v1.5, as in Java.

use super::Algorithm;
use aws_lc_rs::{
    encoding::AsDer,
    rand::SystemRandom,
    rsa::{
        self, KeyPair, KeyPairComponents, KeySize, OaepPrivateDecryptingKey, OaepPublicEncryptingKey,
        Pkcs1PrivateDecryptingKey, Pkcs1PublicEncryptingKey, PrivateDecryptingKey, PublicEncryptingKey,
        PublicKeyComponents,
    },
    signature::{self, KeyPair as _, UnparsedPublicKey},
};
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use serde_json::Value;

/// Runs an operation. Returns `None` whatever is wrong.
pub fn run(operation: &str, algorithm: &Algorithm, data: &[Vec<u8>]) -> Option<Vec<u8>> {
    let (signing, verifying, oaep) = match algorithm.hash().as_str() {
        "SHA-256" => {
            (&signature::RSA_PKCS1_SHA256, &signature::RSA_PKCS1_2048_8192_SHA256, &rsa::OAEP_SHA256_MGF1SHA256)
        }
        "SHA-384" => {
            (&signature::RSA_PKCS1_SHA384, &signature::RSA_PKCS1_2048_8192_SHA384, &rsa::OAEP_SHA384_MGF1SHA384)
        }
        "SHA-512" => {
            (&signature::RSA_PKCS1_SHA512, &signature::RSA_PKCS1_2048_8192_SHA512, &rsa::OAEP_SHA512_MGF1SHA512)
        }
        _ => return None,
    };
    let is_oaep = algorithm.name.eq_ignore_ascii_case("RSA-OAEP");
    match (operation, data) {
        ("generateKey", []) => {
            let size = match algorithm.modulus_length {
                None | Some(2048) => KeySize::Rsa2048,
                Some(3072) => KeySize::Rsa3072,
                Some(4096) => KeySize::Rsa4096,
                Some(_) => return None,
            };
            Some(KeyPair::generate(size).ok()?.as_der().ok()?.as_ref().to_vec())
        }
        ("getPublicKey", [key]) => Some(private(key)?.public_key().as_der().ok()?.as_ref().to_vec()),
        ("sign", [key, data]) => {
            let key = private(key)?;
            let mut signed = vec![0; key.public_modulus_len()];
            key.sign(signing, &SystemRandom::new(), data, &mut signed).ok()?;
            Some(signed)
        }
        ("verify", [key, data, signed]) => {
            Some(vec![u8::from(UnparsedPublicKey::new(verifying, public(key)?).verify(data, signed).is_ok())])
        }
        ("encrypt", [key, data]) => {
            let key = PublicEncryptingKey::from_der(&public(key)?).ok()?;
            let mut room = vec![0; key.key_size_bytes()];
            let encrypted = match is_oaep {
                true => OaepPublicEncryptingKey::new(key).ok()?.encrypt(oaep, data, &mut room, None),
                false => Pkcs1PublicEncryptingKey::new(key).ok()?.encrypt(data, &mut room),
            };
            Some(encrypted.ok()?.to_vec())
        }
        ("decrypt", [key, data]) => {
            let key = PrivateDecryptingKey::from_pkcs8(private(key)?.as_der().ok()?.as_ref()).ok()?;
            let mut room = vec![0; key.key_size_bytes()];
            let decrypted = match is_oaep {
                true => OaepPrivateDecryptingKey::new(key).ok()?.decrypt(oaep, data, &mut room, None),
                false => Pkcs1PrivateDecryptingKey::new(key).ok()?.decrypt(data, &mut room),
            };
            Some(decrypted.ok()?.to_vec())
        }
        _ => None,
    }
}

/// Returns a number of a JSON Web Key, without the leading zero that Java writes.
fn number(jwk: &Value, name: &str) -> Option<Vec<u8>> {
    let bytes = URL_SAFE_NO_PAD.decode(jwk.get(name)?.as_str()?).ok()?;
    Some(bytes.into_iter().skip_while(|byte| *byte == 0).collect())
}

fn components(jwk: &Value) -> Option<PublicKeyComponents<Vec<u8>>> {
    Some(PublicKeyComponents { n: number(jwk, "n")?, e: number(jwk, "e")? })
}

/// Returns a public key in DER.
fn public(key: &[u8]) -> Option<Vec<u8>> {
    let Ok(jwk) = serde_json::from_slice::<Value>(key) else { return Some(key.to_vec()) };
    Some(components(&jwk)?.as_der().ok()?.as_ref().to_vec())
}

fn private(key: &[u8]) -> Option<KeyPair> {
    let Ok(jwk) = serde_json::from_slice::<Value>(key) else { return KeyPair::from_pkcs8(key).ok() };
    let [d, p, q, dp, dq, qi] = ["d", "p", "q", "dp", "dq", "qi"].map(|name| number(&jwk, name));
    let parts = KeyPairComponents { public_key: components(&jwk)?, d: d?, p: p?, q: q?, dP: dp?, dQ: dq?, qInv: qi? };
    KeyPair::from_components(&parts).ok()
}
