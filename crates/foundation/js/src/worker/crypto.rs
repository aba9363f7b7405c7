//! Cryptography for scripts: random bytes, digests, HMAC, PBKDF2, AES, RSA and ECDSA, in the words of the Web
//! Cryptography API. All keys are the script's own.

mod aes;
mod ecdsa;
mod rsa;

use aws_lc_rs::{digest, hmac, pbkdf2};
use serde::Deserialize;
use std::num::NonZeroU32;

/// Largest number of random bytes at once.
const MAX_RANDOM: usize = 1 << 16;

/// Algorithm as scripts name it.
#[derive(Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Algorithm {
    /// `SHA-256`, `HMAC` …
    name: String,
    hash: Option<String>,
    iv: Vec<u8>,
    additional_data: Vec<u8>,
    salt: Vec<u8>,
    iterations: u32,
    /// Size of a derived key, bits.
    length: usize,
    modulus_length: Option<usize>,
    named_curve: Option<String>,
}

impl Algorithm {
    /// Returns the name of the digest that the algorithm uses.
    fn hash(&self) -> String {
        self.hash.as_deref().unwrap_or("SHA-256").to_uppercase()
    }
}

/// Returns random bytes.
///
/// # Errors
/// If the script wants too many, or the system has none.
pub fn random(count: usize) -> Result<Vec<u8>, &'static str> {
    let mut bytes = vec![0; if count <= MAX_RANDOM { count } else { return Err("Too many random bytes") }];
    // Not by aws-lc, whose first call gathers entropy for longer than most scripts run.
    getrandom::fill(&mut bytes).map_err(|_| "The system has no random numbers")?;
    Ok(bytes)
}

/// Returns a random number from 0 to below 1, for `Math.random`; `None` if the system has none.
pub fn fraction() -> Option<f64> {
    getrandom::u64().ok().map(|bits| (bits >> 11) as f64 / (1u64 << 53) as f64)
}

/// Runs an operation on `data`: the key first, if it needs one. The result of `verify` is one byte, 1 for yes.
///
/// # Errors
/// If the operation or the algorithm is not supported.
pub fn run(operation: &str, algorithm: &Algorithm, data: &[Vec<u8>]) -> Result<Vec<u8>, &'static str> {
    let name = algorithm.name.to_uppercase();
    match (operation, name.as_str(), data) {
        ("digest", name, [data]) => {
            let algorithm = digest(name).ok_or("This digest is not supported")?;
            Ok(digest::digest(algorithm, data).as_ref().to_vec())
        }
        ("sign", "HMAC", [key, data]) => Ok(hmac::sign(&key_of(algorithm, key)?, data).as_ref().to_vec()),
        ("verify", "HMAC", [key, data, signature]) => {
            Ok(vec![u8::from(hmac::verify(&key_of(algorithm, key)?, data, signature).is_ok())])
        }
        ("deriveKey", "PBKDF2", [secret]) => derive(algorithm, secret)
            .ok_or("PBKDF2 takes SHA-1 or SHA-2, 1 to 1000000 iterations, and a length of 8 to 1024 bits"),
        ("encrypt" | "decrypt", mode @ ("AES" | "AES-ECB" | "AES-CBC" | "AES-GCM"), [key, data]) => {
            aes::run(operation == "encrypt", mode, algorithm, key, data.clone())
                .ok_or("AES failed: check the data, the key (16, 24 or 32 bytes) and the IV (16 bytes, 12 for GCM)")
        }
        (_, "RSA" | "RSA-OAEP", _) => rsa::run(operation, algorithm, data)
            .ok_or("RSA failed: check the data, the digest (SHA-2) and the key (PKCS #8 or X.509, from 2048 bits)"),
        (_, "ECDSA", _) => ecdsa::run(operation, algorithm, data)
            .ok_or("ECDSA failed: check that the key (PKCS #8 or X.509) is on the curve that belongs to the digest"),
        _ => Err("This operation is not supported with this algorithm"),
    }
}

fn derive(algorithm: &Algorithm, secret: &[u8]) -> Option<Vec<u8>> {
    let function = match algorithm.hash().as_str() {
        "SHA-1" => pbkdf2::PBKDF2_HMAC_SHA1,
        "SHA-256" => pbkdf2::PBKDF2_HMAC_SHA256,
        "SHA-384" => pbkdf2::PBKDF2_HMAC_SHA384,
        "SHA-512" => pbkdf2::PBKDF2_HMAC_SHA512,
        _ => return None,
    };
    let iterations = NonZeroU32::new(algorithm.iterations).filter(|count| count.get() <= 1_000_000)?;
    let mut key = (8..=1024).contains(&algorithm.length).then(|| vec![0; algorithm.length / 8])?;
    pbkdf2::derive(function, iterations, &algorithm.salt, secret, &mut key);
    Some(key)
}

fn key_of(algorithm: &Algorithm, key: &[u8]) -> Result<hmac::Key, &'static str> {
    let algorithm = match algorithm.hash().as_str() {
        "SHA-1" | "SHA1" => hmac::HMAC_SHA1_FOR_LEGACY_USE_ONLY,
        "SHA-256" => hmac::HMAC_SHA256,
        "SHA-384" => hmac::HMAC_SHA384,
        "SHA-512" => hmac::HMAC_SHA512,
        _ => return Err("This digest is not supported"),
    };
    Ok(hmac::Key::new(algorithm, key))
}

fn digest(name: &str) -> Option<&'static digest::Algorithm> {
    match name {
        "SHA-1" | "SHA1" => Some(&digest::SHA1_FOR_LEGACY_USE_ONLY),
        "SHA-256" => Some(&digest::SHA256),
        "SHA-384" => Some(&digest::SHA384),
        "SHA-512" => Some(&digest::SHA512),
        _ => None,
    }
}
