//! Decryption of what others have encrypted for this server (RFC 7516 §5.2).
//!
//! | source          | requirement                                                             | implemented in             |
//! |-----------------|-------------------------------------------------------------------------|----------------------------|
//! | RFC 7518 §4.3   | `RSA-OAEP`, `RSA-OAEP-256`; never `RSA1_5` (RFC 8725 §3.2)              | `Encrypted::open_enclosed` |
//! | RFC 7518 §4.6   | `ECDH-ES`, also with `A128KW` and `A256KW`, on P-256                    | `Encrypted::open_agreed`   |
//! | OIDC Core §10.2 | `dir`, `A128KW`, `A256KW` with the sender's secret                      | [`decrypt_with_secret`]    |
//! | RFC 8725 §3.4   | the sender's key is a point of the curve                                | [`PublicKey::parse`]       |
//! | RFC 8725 §3.6   | nothing is unpacked                                                     | `Encrypted::parse`         |
//! | RFC 7516 §11.5  | each failure looks the same; the tag is checked before the text is read | `Encrypted::open`          |

use super::{
    MAX_BYTES, MAX_VALUES, PublicKey,
    encryption::{Encryption, block_cipher, derived},
};
use crate::{
    keys::{Algorithm, KeyError},
    secrets,
};
use aws_lc_rs::{
    agreement::{self, ECDH_P256, UnparsedPublicKey, agree},
    key_wrap::{KeyEncryptionKey, KeyWrap},
    rsa::{OaepPrivateDecryptingKey, PrivateDecryptingKey, PublicKeyComponents},
    signature::{KeyPair, RsaKeyPair},
};
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use quorate_base::text::json;
use serde_json::{Map, Value, json};
use zeroize::Zeroizing;

/// Shortest secret that decrypts, bytes. Anybody can find out whether a text was decrypted, and could guess a short one.
const MIN_SECRET: usize = 32;

/// Private key of this server.
pub struct DecryptionKey {
    private: Private,
    /// Public key as a JWK.
    public: Value,
}

enum Private {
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
        // Uncompressed point: 0x04 ‖ x ‖ y.
        let (x, y) = public.as_ref().get(1..).and_then(|point| point.split_at_checked(32)).ok_or(KeyError::Crypto)?;
        let [x, y] = [x, y].map(|part| URL_SAFE_NO_PAD.encode(part));
        let kid = URL_SAFE_NO_PAD.encode(secrets::sha256(public.as_ref()));
        let public = json!({ "kty": "EC", "crv": "P-256", "x": x, "y": y, "use": "enc", "kid": kid });
        Ok(Self { private: Private::P256(private), public })
    }

    /// Reads an RSA key in PKCS #8.
    ///
    /// # Errors
    /// [`KeyError::Crypto`].
    pub fn rsa(kid: &str, pkcs8: &[u8]) -> Result<Self, KeyError> {
        let pair = RsaKeyPair::from_pkcs8(pkcs8).map_err(|_| KeyError::Crypto)?;
        let PublicKeyComponents::<Vec<u8>> { n, e } = pair.public_key().into();
        let [n, e] = [n, e].map(|part| URL_SAFE_NO_PAD.encode(part));
        let private = PrivateDecryptingKey::from_pkcs8(pkcs8).map_err(|_| KeyError::Crypto)?;
        let public = json!({ "kty": "RSA", "n": n, "e": e, "use": "enc", "kid": kid });
        Ok(Self { private: Private::Rsa(OaepPrivateDecryptingKey::new(private)?), public })
    }

    /// Returns the public key as a JWK.
    pub fn jwk(&self) -> Value {
        self.public.clone()
    }

    /// Decrypts a compact JWE; `None` if it is none for this key.
    pub fn decrypt(&self, jwe: &str) -> Option<String> {
        let jwe = Encrypted::parse(jwe)?;
        match &self.private {
            _ if jwe.header.get("kid").is_some_and(|kid| *kid != self.public["kid"]) => None,
            Private::P256(private) => jwe.open_agreed(private),
            Private::Rsa(private) => jwe.open_enclosed(private),
        }
    }
}

/// Decrypts a compact JWE whose key follows from the sender's secret; `None` if it is something else.
pub fn decrypt_with_secret(secret: &[u8], jwe: &str) -> Option<String> {
    let jwe = Encrypted::parse(jwe).filter(|_| secret.len() >= MIN_SECRET)?;
    jwe.open_shared(&jwe.how.key_of_secret(secret)?)
}

/// Compact JWE, taken apart.
pub(super) struct Encrypted<'j> {
    /// Header as it was sent, which the tag covers.
    protected: &'j str,
    header: Map<String, Value>,
    how: Encryption,
    wrapped: Vec<u8>,
    /// Nonce, ciphertext and tag.
    content: [Vec<u8>; 3],
}

fn decoded(part: &str) -> Option<Vec<u8>> {
    URL_SAFE_NO_PAD.decode(part).ok()
}

impl Encryption {
    /// Returns the encryption that the header of a compact JWE names.
    pub fn of_jwe(jwe: &str) -> Option<Self> {
        Encrypted::parse(jwe).map(|encrypted| encrypted.how)
    }
}

impl<'j> Encrypted<'j> {
    pub(super) fn parse(jwe: &'j str) -> Option<Self> {
        let (protected, rest) = jwe.split_once('.').filter(|_| jwe.len() <= MAX_BYTES)?;
        let parts: Vec<Vec<u8>> = rest.splitn(5, '.').map(decoded).collect::<Option<_>>()?;
        let [wrapped, content @ ..] = <[Vec<u8>; 4]>::try_from(parts).ok()?;
        let header = json::object(&decoded(protected)?, MAX_VALUES)?;
        let text = |name: &str| header.get(name)?.as_str();
        let how = Encryption::parse(Some(text("alg")?), Some(text("enc")?))?;
        let is_plain = !["crit", "zip"].iter().any(|name| header.contains_key(*name));
        is_plain.then_some(Self { protected, header, how, wrapped, content })
    }

    fn open_enclosed(&self, private: &OaepPrivateDecryptingKey) -> Option<String> {
        // Wrong padding goes on with a random key, so that it fails as late as a wrong tag does.
        let random = self.how.content.new_key();
        let mut room = Zeroizing::new(vec![0; private.min_output_size()]);
        let key = private.decrypt(self.how.padding()?, &self.wrapped, &mut room, None).ok();
        self.open(key.as_deref().filter(|key| key.len() == random.len()).unwrap_or(&random))
    }

    pub(super) fn open_agreed(&self, private: &agreement::PrivateKey) -> Option<String> {
        let (purpose, length) = self.how.agreement()?;
        let party = |name: &str| self.header.get(name).map_or(Some(Vec::new()), |party| decoded(party.as_str()?));
        let (sender, recipient) = (party("apu")?, party("apv")?);
        let peer = PublicKey::parse(self.header.get("epk")?).filter(|key| key.kind == Algorithm::ES256)?;
        let shared = agree(private, UnparsedPublicKey::new(&ECDH_P256, &peer.bytes), (), |secret| {
            Ok(derived(secret, purpose, length, [&sender, &recipient]))
        });
        self.open_shared(&shared.ok()?)
    }

    /// Decrypts with a key that both sides know.
    pub(super) fn open_shared(&self, shared: &[u8]) -> Option<String> {
        match self.how.is_direct() {
            true => self.open(self.wrapped.is_empty().then_some(shared)?),
            false => self.open(&unwrapped(shared, &self.wrapped)?),
        }
    }

    /// Decrypts with the key of the content.
    fn open(&self, key: &[u8]) -> Option<String> {
        let content = self.content.each_ref().map(Vec::as_slice);
        String::from_utf8(self.how.content.open(key, self.protected.as_bytes(), content)?).ok()
    }
}

fn unwrapped(shared: &[u8], wrapped: &[u8]) -> Option<Zeroizing<Vec<u8>>> {
    let mut key = Zeroizing::new(vec![0; wrapped.len().checked_sub(8)?]);
    KeyEncryptionKey::new(block_cipher(shared), shared).ok()?.unwrap(wrapped, &mut key).ok()?;
    Some(key)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::jose::{
        KeySet,
        encryption::{Content, Wrapping},
    };
    use aws_lc_rs::{encoding::AsDer, rsa::KeySize};

    /// RFC 7518 appendix C: Bob's key, and what he computes with Alice's.
    #[test]
    fn the_example_of_rfc_7518_gives_its_key() {
        let decode = |text: &str| URL_SAFE_NO_PAD.decode(text).expect("base64");
        let bob = DecryptionKey::new(&decode("VEmDZpDXXK8p8N0Cndsxs924q6nS1RXFASRl6BfUqdw")).expect("a key");
        assert_eq!(bob.jwk()["x"], "weNJy2HscCSM6AEDTDg04biOvhFhyyWvOHQfeF_PxMQ");
        let alice = json!({ "kty": "EC", "crv": "P-256", "x": "gI0GAILBdu7T53akrFmMyGcsF3n5dO7MmwNBHKW5SV0",
            "y": "SLW_xSffzlPWrHEVI30DHM_4egVwt3NQqeUD7nMFpps" });
        let alice = PublicKey::parse(&alice).expect("a key");
        let Private::P256(private) = &bob.private else { panic!("another kind of key") };
        let key = agree(private, UnparsedPublicKey::new(&ECDH_P256, &alice.bytes), (), |secret| {
            Ok(derived(secret, "A128GCM", 16, [b"Alice", b"Bob"]))
        });
        assert_eq!(URL_SAFE_NO_PAD.encode(&*key.expect("agrees")), "VqqN6vgjbSBcIijNcacQGg");
    }

    #[test]
    fn what_is_encrypted_for_this_server_opens_and_nothing_else_does() {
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
        for wrapping in Wrapping::NAMES {
            for content in Content::NAMES {
                let how = Encryption::parse(Some(wrapping), Some(content)).expect("served");
                let recipient = how.recipient(&keys).or_else(|| how.recipient_with_secret(&own.1));
                let jwe = recipient.expect("a key").encrypt("text", Some("JWT")).expect("encrypts");
                assert_eq!(decrypt(&own, &jwe).as_deref(), Some("text"), "{wrapping} {content}");
                assert_eq!(decrypt(&other, &jwe), None);
                for part in 0..5 {
                    let mut parts: Vec<String> = jwe.split('.').map(str::to_owned).collect();
                    let changed = if parts[part].starts_with('A') { "B" } else { "A" };
                    match parts[part].is_empty() {
                        true => parts[part] = "AAAA".into(),
                        false => parts[part].replace_range(..1, changed),
                    }
                    assert_eq!(decrypt(&own, &parts.join(".")), None, "{wrapping} {content}, part {part}");
                }
            }
        }
        for broken in ["", "....", "a.b.c", "e30....", "e30.....", "e30.A.A.A.A.A"] {
            assert_eq!(decrypt(&own, broken), None, "{broken}");
        }
        let weak = Encryption::parse(Some("dir"), None).and_then(|how| how.recipient_with_secret(b"short"));
        let jwe = weak.expect("a key").encrypt("text", None).expect("encrypts");
        assert_eq!(decrypt_with_secret(b"short", &jwe), None, "a secret that can be guessed");
    }
}
