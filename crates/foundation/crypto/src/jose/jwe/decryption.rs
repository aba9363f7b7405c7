//! Decryption of what other parties have encrypted for this server (RFC 7516 §5.2).
//!
//! | source          | requirement                                                 | implemented in          |
//! |-----------------|-------------------------------------------------------------|-------------------------|
//! | RFC 7518 §4.3   | `RSA-OAEP`, `RSA-OAEP-256`; never `RSA1_5` (RFC 8725 §3.2)  | `decrypt_rsa`           |
//! | RFC 7518 §4.6   | `ECDH-ES`, also with `A128KW` and `A256KW`, on P-256        | `decrypt_ecdh`          |
//! | OIDC Core §10.2 | `dir`, `A128KW`, `A256KW` with the sender's secret          | [`decrypt_with_secret`] |
//! | RFC 8725 §3.4   | the sender's key is a point of the curve                    | [`PublicKey::parse`]    |
//! | RFC 7516 §11.5  | all failures look the same, also those of the RSA padding   | `decrypt_rsa`           |

use super::{
    compact::Jwe,
    key_management::{concat_kdf, unwrap_key},
};
use crate::{
    jose::{
        algorithm::Algorithm,
        jwk::{KeyParameters, PublicKey},
    },
    key_error::KeyError,
    secrets,
};
use aws_lc_rs::{
    agreement::{self, ECDH_P256, UnparsedPublicKey, agree},
    rsa::{OaepPrivateDecryptingKey, PrivateDecryptingKey},
    signature::{KeyPair, RsaKeyPair},
};
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use serde_json::Value;
use zeroize::Zeroizing;

/// Minimum length of a secret that decrypts, in bytes. An attacker can tell whether a JWE was decrypted, and could
/// guess a shorter secret.
const MIN_SECRET: usize = 32;

/// Private key of this server.
pub struct DecryptionKey {
    private: PrivateKey,
    /// Public key as a JWK.
    public: Value,
}

enum PrivateKey {
    P256(agreement::PrivateKey),
    Rsa(OaepPrivateDecryptingKey),
}

impl DecryptionKey {
    /// Creates a key on P-256 from a random number, which must be smaller than the order of the curve.
    ///
    /// # Errors
    /// [`KeyError::Crypto`].
    pub fn new(scalar: &[u8]) -> Result<Self, KeyError> {
        let private = agreement::PrivateKey::from_private_key(&ECDH_P256, scalar).map_err(|_| KeyError::Crypto)?;
        let public = private.compute_public_key()?;
        let kid = URL_SAFE_NO_PAD.encode(secrets::sha256(public.as_ref()));
        let parameters = KeyParameters::of(Algorithm::ES256, public.as_ref()).ok_or(KeyError::Crypto)?;
        Ok(Self { private: PrivateKey::P256(private), public: parameters.into_encryption_jwk(&kid) })
    }

    /// Parses an RSA key in PKCS #8.
    ///
    /// # Errors
    /// [`KeyError::Crypto`].
    pub fn rsa(kid: &str, pkcs8: &[u8]) -> Result<Self, KeyError> {
        let pair = RsaKeyPair::from_pkcs8(pkcs8).map_err(|_| KeyError::Crypto)?;
        let parameters = KeyParameters::of(Algorithm::RS256, pair.public_key().as_ref()).ok_or(KeyError::Crypto)?;
        let private = PrivateDecryptingKey::from_pkcs8(pkcs8).map_err(|_| KeyError::Crypto)?;
        let private = PrivateKey::Rsa(OaepPrivateDecryptingKey::new(private)?);
        Ok(Self { private, public: parameters.into_encryption_jwk(kid) })
    }

    /// Returns the public key as a JWK.
    pub fn jwk(&self) -> Value {
        self.public.clone()
    }

    /// Decrypts a compact JWE; `None` if it was not encrypted for this key.
    pub fn decrypt(&self, jwe: &str) -> Option<String> {
        let jwe = Jwe::parse(jwe)?;
        match &self.private {
            _ if jwe.header.get("kid").is_some_and(|kid| *kid != self.public["kid"]) => None,
            PrivateKey::P256(private) => decrypt_ecdh(&jwe, private),
            PrivateKey::Rsa(private) => decrypt_rsa(&jwe, private),
        }
    }
}

/// Decrypts a compact JWE whose key is derived from the sender's secret; `None` for any other.
pub fn decrypt_with_secret(secret: &[u8], jwe: &str) -> Option<String> {
    let jwe = Jwe::parse(jwe).filter(|_| secret.len() >= MIN_SECRET)?;
    decrypt_symmetric(&jwe, &jwe.encryption.key_from_secret(secret)?)
}

fn decrypt_rsa(jwe: &Jwe<'_>, private: &OaepPrivateDecryptingKey) -> Option<String> {
    // Invalid padding continues with a random key, so that it fails as late as an invalid tag does.
    let random = jwe.encryption.content.new_key();
    let mut buffer = Zeroizing::new(vec![0; private.min_output_size()]);
    let key = private.decrypt(jwe.encryption.key.rsa_padding()?, &jwe.encrypted_key, &mut buffer, None).ok();
    String::from_utf8(jwe.decrypt(key.as_deref().filter(|key| key.len() == random.len()).unwrap_or(&random))?).ok()
}

pub(crate) fn decrypt_ecdh(jwe: &Jwe<'_>, private: &agreement::PrivateKey) -> Option<String> {
    let (algorithm, length) = jwe.encryption.kdf_parameters()?;
    let party =
        |name: &str| jwe.header.get(name).map_or(Some(Vec::new()), |it| URL_SAFE_NO_PAD.decode(it.as_str()?).ok());
    let (sender, recipient) = (party("apu")?, party("apv")?);
    let peer = PublicKey::parse(jwe.header.get("epk")?).filter(|peer| peer.key.key_type() == Algorithm::ES256)?;
    let shared = agree(private, UnparsedPublicKey::new(&ECDH_P256, peer.key.as_bytes()), (), |secret| {
        Ok(concat_kdf(secret, algorithm, length, [&sender, &recipient]))
    });
    decrypt_symmetric(jwe, &shared.ok()?)
}

/// Decrypts with a shared or agreed key.
pub(crate) fn decrypt_symmetric(jwe: &Jwe<'_>, shared: &[u8]) -> Option<String> {
    let plaintext = match jwe.encryption.key.is_direct() {
        true => jwe.decrypt(shared),
        false => jwe.decrypt(&unwrap_key(shared, &jwe.encrypted_key)?),
    };
    String::from_utf8(plaintext?).ok()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::jose::{
        KeySet,
        jwe::{ContentAlgorithm, Encryption, KeyAlgorithm},
    };
    use aws_lc_rs::{encoding::AsDer, rsa::KeySize};
    use serde_json::json;

    /// RFC 7518 appendix C: Bob's key, and what he computes with Alice's.
    #[test]
    fn the_example_of_rfc_7518_gives_its_key() {
        let decode = |text: &str| URL_SAFE_NO_PAD.decode(text).expect("base64");
        let bob = DecryptionKey::new(&decode("VEmDZpDXXK8p8N0Cndsxs924q6nS1RXFASRl6BfUqdw")).expect("a key");
        assert_eq!(bob.jwk()["x"], "weNJy2HscCSM6AEDTDg04biOvhFhyyWvOHQfeF_PxMQ");
        let alice = json!({ "kty": "EC", "crv": "P-256", "x": "gI0GAILBdu7T53akrFmMyGcsF3n5dO7MmwNBHKW5SV0",
            "y": "SLW_xSffzlPWrHEVI30DHM_4egVwt3NQqeUD7nMFpps" });
        let alice = PublicKey::parse(&alice).expect("a key");
        let PrivateKey::P256(private) = &bob.private else { panic!("another kind of key") };
        let key = agree(private, UnparsedPublicKey::new(&ECDH_P256, alice.key.as_bytes()), (), |secret| {
            Ok(concat_kdf(secret, "A128GCM", 16, [b"Alice", b"Bob"]))
        });
        assert_eq!(URL_SAFE_NO_PAD.encode(&*key.expect("agrees")), "VqqN6vgjbSBcIijNcacQGg");
    }

    #[test]
    fn only_unmodified_jwes_for_this_server_are_decrypted() {
        let [own, other] = [[7; 32], [8; 32]].map(|secret| {
            let rsa = PrivateDecryptingKey::generate(KeySize::Rsa2048).and_then(|key| key.as_der()).expect("a key");
            (
                [DecryptionKey::new(&secret), DecryptionKey::rsa("rsa", rsa.as_ref())].map(|key| key.expect("a key")),
                secret,
            )
        });
        let decrypt = |(keys, secret): &([DecryptionKey; 2], [u8; 32]), jwe: &str| {
            keys.iter().find_map(|key| key.decrypt(jwe)).or_else(|| decrypt_with_secret(secret, jwe))
        };
        let keys = KeySet::parse(json!({ "keys": own.0.each_ref().map(DecryptionKey::jwk) }).to_string().as_bytes())
            .expect("a set");
        for alg in KeyAlgorithm::NAMES {
            for content in ContentAlgorithm::NAMES {
                let encryption = Encryption::parse(Some(alg), Some(content)).expect("supported");
                let recipient = encryption.recipient(&keys).or_else(|| encryption.recipient_with_secret(&own.1));
                let jwe = recipient.expect("a key").encrypt("text", Some("JWT")).expect("encrypts");
                assert_eq!(decrypt(&own, &jwe).as_deref(), Some("text"), "{alg} {content}");
                assert_eq!(decrypt(&other, &jwe), None);
                for part in 0..5 {
                    let mut parts: Vec<String> = jwe.split('.').map(str::to_owned).collect();
                    let changed = if parts[part].starts_with('A') { "B" } else { "A" };
                    match parts[part].is_empty() {
                        true => parts[part] = "AAAA".into(),
                        false => parts[part].replace_range(..1, changed),
                    }
                    assert_eq!(decrypt(&own, &parts.join(".")), None, "{alg} {content}, part {part}");
                }
            }
        }
        for broken in ["", "....", "a.b.c", "e30....", "e30.....", "e30.A.A.A.A.A"] {
            assert_eq!(decrypt(&own, broken), None, "{broken}");
        }
        let weak =
            Encryption::parse(Some("dir"), None).and_then(|encryption| encryption.recipient_with_secret(b"short"));
        let jwe = weak.expect("a key").encrypt("text", None).expect("encrypts");
        assert_eq!(decrypt_with_secret(b"short", &jwe), None, "a secret that can be guessed");
    }
}
