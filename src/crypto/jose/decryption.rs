//! Decryption of what others have encrypted for this server (RFC 7516 §5.2).
//!
//! | source         | requirement                                                            | implemented in             |
//! |----------------|------------------------------------------------------------------------|----------------------------|
//! | RFC 7518 §4.6  | `ECDH-ES`, also with `A128KW` and `A256KW`, on P-256                   | [`DecryptionKey::decrypt`] |
//! | RFC 8725 §3.4  | the sender's key is a point of the curve                               | [`PublicKey::parse`]       |
//! | RFC 8725 §3.6  | nothing is unpacked                                                    | [`DecryptionKey::decrypt`] |
//! | RFC 7516 §11.5 | each failure looks the same; the tag is checked before the text is read | [`DecryptionKey::decrypt`] |

use super::{
    MAX_BYTES, MAX_VALUES, PublicKey,
    encryption::{Encryption, block_cipher, derived},
};
use crate::{
    crypto::{
        keys::{Algorithm, KeyError},
        secrets,
    },
    text::json,
};
use aws_lc_rs::{
    agreement::{self, ECDH_P256, UnparsedPublicKey, agree},
    key_wrap::{KeyEncryptionKey, KeyWrap},
};
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use serde_json::{Value, json};
use zeroize::Zeroizing;

/// Private key of this server, on P-256.
pub struct DecryptionKey {
    kid: String,
    private: agreement::PrivateKey,
    /// Coordinates of the public key.
    point: [String; 2],
}

impl DecryptionKey {
    /// Creates the key from a random number, which must be smaller than the order of the curve.
    ///
    /// # Errors
    /// [`KeyError::Crypto`].
    pub fn new(scalar: &[u8]) -> Result<Self, KeyError> {
        let private = agreement::PrivateKey::from_private_key(&ECDH_P256, scalar).map_err(|_| KeyError::Crypto)?;
        let public = private.compute_public_key()?;
        // Uncompressed point: 0x04 ‖ x ‖ y.
        let (x, y) = public.as_ref().get(1..).and_then(|point| point.split_at_checked(32)).ok_or(KeyError::Crypto)?;
        let point = [x, y].map(|part| URL_SAFE_NO_PAD.encode(part));
        Ok(Self { kid: URL_SAFE_NO_PAD.encode(secrets::sha256(public.as_ref())), private, point })
    }

    /// Returns the public key as a JWK.
    pub fn jwk(&self) -> Value {
        let [x, y] = &self.point;
        json!({ "kty": "EC", "crv": "P-256", "x": x, "y": y, "use": "enc", "kid": self.kid })
    }

    /// Decrypts a compact JWE; `None` if it is none for this key.
    pub fn decrypt(&self, jwe: &str) -> Option<String> {
        if jwe.len() > MAX_BYTES {
            return None;
        }
        let (header, rest) = jwe.split_once('.')?;
        let decoded = |part: &str| URL_SAFE_NO_PAD.decode(part).ok();
        let parts: Vec<Vec<u8>> = rest.splitn(5, '.').map(decoded).collect::<Option<_>>()?;
        let [wrapped, nonce, sealed, tag] = <[Vec<u8>; 4]>::try_from(parts).ok()?;
        let said = json::object(&decoded(header)?, MAX_VALUES)?;
        let text = |name: &str| said.get(name)?.as_str();
        if ["crit", "zip"].iter().any(|name| said.contains_key(*name)) || text("kid").is_some_and(|kid| kid != self.kid)
        {
            return None;
        }
        let how = Encryption::parse(Some(text("alg")?), Some(text("enc")?))?;
        let (purpose, length) = how.agreement()?;
        let party = |name: &str| if said.contains_key(name) { decoded(text(name)?) } else { Some(Vec::new()) };
        let (sender, recipient) = (party("apu")?, party("apv")?);
        let peer = PublicKey::parse(said.get("epk")?).filter(|key| key.kind == Algorithm::ES256)?;
        let shared = agree(&self.private, UnparsedPublicKey::new(&ECDH_P256, &peer.bytes), (), |secret| {
            Ok(derived(secret, purpose, length, [&sender, &recipient]))
        });
        let shared = shared.ok()?;
        let key = if how.is_direct() { wrapped.is_empty().then_some(shared)? } else { unwrapped(&shared, &wrapped)? };
        String::from_utf8(how.content.open(&key, header.as_bytes(), [&nonce, &sealed, &tag])?).ok()
    }
}

/// Returns the encryption that a compact JWE names; `None` if it is no JWE that could be decrypted here.
pub fn named_in(jwe: &str) -> Option<Encryption> {
    let said = json::object(&URL_SAFE_NO_PAD.decode(jwe.split_once('.')?.0).ok()?, MAX_VALUES)?;
    Encryption::parse(Some(said.get("alg")?.as_str()?), Some(said.get("enc")?.as_str()?))
}

/// Decrypts a compact JWE whose key follows from a shared secret (OpenID Connect Core §10.2).
pub fn with_secret(secret: &[u8], jwe: &str) -> Option<String> {
    let (how, (header, rest)) = (named_in(jwe)?, jwe.split_once('.')?);
    let parts: Vec<Vec<u8>> =
        rest.splitn(5, '.').map(|part| URL_SAFE_NO_PAD.decode(part).ok()).collect::<Option<_>>()?;
    let [wrapped, nonce, sealed, tag] = <[Vec<u8>; 4]>::try_from(parts).ok()?;
    let shared = how.shared_key(secret)?;
    let key = if how.is_direct() { wrapped.is_empty().then_some(shared)? } else { unwrapped(&shared, &wrapped)? };
    String::from_utf8(how.content.open(&key, header.as_bytes(), [&nonce, &sealed, &tag])?).ok()
}

fn unwrapped(shared: &[u8], wrapped: &[u8]) -> Option<Zeroizing<Vec<u8>>> {
    let mut key = Zeroizing::new(vec![0; wrapped.len().checked_sub(8)?]);
    KeyEncryptionKey::new(block_cipher(shared), shared).ok()?.unwrap(wrapped, &mut key).ok()?;
    Some(key)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::crypto::jose::{KeySet, encryption::Content};

    /// RFC 7518 appendix C: Bob's key, and what he computes with Alice's.
    #[test]
    fn the_example_of_rfc_7518_gives_its_key() {
        let decode = |text: &str| URL_SAFE_NO_PAD.decode(text).expect("base64");
        let bob = DecryptionKey::new(&decode("VEmDZpDXXK8p8N0Cndsxs924q6nS1RXFASRl6BfUqdw")).expect("a key");
        assert_eq!(bob.point[0], "weNJy2HscCSM6AEDTDg04biOvhFhyyWvOHQfeF_PxMQ");
        let alice = json!({ "kty": "EC", "crv": "P-256", "x": "gI0GAILBdu7T53akrFmMyGcsF3n5dO7MmwNBHKW5SV0",
            "y": "SLW_xSffzlPWrHEVI30DHM_4egVwt3NQqeUD7nMFpps" });
        let alice = PublicKey::parse(&alice).expect("a key");
        let key = agree(&bob.private, UnparsedPublicKey::new(&ECDH_P256, &alice.bytes), (), |secret| {
            Ok(derived(secret, "A128GCM", 16, [b"Alice", b"Bob"]))
        });
        assert_eq!(URL_SAFE_NO_PAD.encode(&*key.expect("agrees")), "VqqN6vgjbSBcIijNcacQGg");
    }

    #[test]
    fn what_is_encrypted_for_this_server_opens_and_nothing_else_does() {
        let key = DecryptionKey::new(&[7; 32]).expect("a key");
        let keys = KeySet::parse(json!({ "keys": [key.jwk()] }).to_string().as_bytes()).expect("a set");
        for wrapping in super::super::encryption::Wrapping::INCOMING {
            for content in Content::NAMES {
                let how = Encryption::parse(Some(wrapping), Some(content)).expect("served");
                let jwe = how.recipient(&keys).expect("a key").encrypt("text", Some("JWT")).expect("encrypts");
                assert_eq!(key.decrypt(&jwe).as_deref(), Some("text"), "{wrapping} {content}");
                assert_eq!(DecryptionKey::new(&[8; 32]).expect("a key").decrypt(&jwe), None);
                for part in 0..5 {
                    let mut parts: Vec<String> = jwe.split('.').map(str::to_owned).collect();
                    let changed = if parts[part].starts_with('A') { "B" } else { "A" };
                    match parts[part].is_empty() {
                        true => parts[part] = "AAAA".into(),
                        false => parts[part].replace_range(..1, changed),
                    }
                    assert_eq!(key.decrypt(&parts.join(".")), None, "{wrapping} {content}, part {part}");
                }
            }
        }
        for broken in ["", "....", "a.b.c", "e30....", "e30.....", "e30.A.A.A.A.A"] {
            assert_eq!(key.decrypt(broken), None, "{broken}");
        }
    }
}
