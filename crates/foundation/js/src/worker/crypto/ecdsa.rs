//! ECDSA for scripts. Keys and signatures are in DER, as in Java.

use super::Algorithm;
use aws_lc_rs::{
    encoding::AsDer,
    rand::SystemRandom,
    signature::{self, EcdsaKeyPair, KeyPair, UnparsedPublicKey},
};

/// Runs an operation. Returns `None` whatever is wrong.
pub fn run(operation: &str, algorithm: &Algorithm, data: &[Vec<u8>]) -> Option<Vec<u8>> {
    let (signing, verifying) = match algorithm.named_curve.clone().unwrap_or_else(|| algorithm.hash()).as_str() {
        "P-256" | "SHA-256" => (&signature::ECDSA_P256_SHA256_ASN1_SIGNING, &signature::ECDSA_P256_SHA256_ASN1),
        "P-384" | "SHA-384" => (&signature::ECDSA_P384_SHA384_ASN1_SIGNING, &signature::ECDSA_P384_SHA384_ASN1),
        "P-521" | "SHA-512" => (&signature::ECDSA_P521_SHA512_ASN1_SIGNING, &signature::ECDSA_P521_SHA512_ASN1),
        _ => return None,
    };
    let pair = |key: &[u8]| EcdsaKeyPair::from_pkcs8(signing, key).ok();
    Some(match (operation, data) {
        ("generateKey", []) => EcdsaKeyPair::generate(signing).ok()?.to_pkcs8v1().ok()?.as_ref().to_vec(),
        ("getPublicKey", [key]) => pair(key)?.public_key().as_der().ok()?.as_ref().to_vec(),
        ("sign", [key, data]) => pair(key)?.sign(&SystemRandom::new(), data).ok()?.as_ref().to_vec(),
        ("verify", [key, data, signed]) => {
            vec![u8::from(UnparsedPublicKey::new(verifying, key).verify(data, signed).is_ok())]
        }
        _ => return None,
    })
}
