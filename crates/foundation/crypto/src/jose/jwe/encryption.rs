//! Encryption for another party, with its public key or its secret (RFC 7516 §5.1).

use super::{
    algorithm::Encryption,
    compact,
    key_management::{concat_kdf, wrap_key},
};
use crate::{
    jose::{
        algorithm::Algorithm,
        jwk::{KeyParameters, KeySet, PublicKey},
    },
    key_error::KeyError,
};
use aws_lc_rs::{
    agreement::{self, ECDH_P256, ECDH_P384, ECDH_P521, EphemeralPrivateKey, UnparsedPublicKey, agree_ephemeral},
    rand::SystemRandom,
    rsa::{OaepAlgorithm, OaepPublicEncryptingKey, PublicEncryptingKey},
};
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use serde_json::{Value, json};
use zeroize::Zeroizing;

/// Content encryption key, and the encrypted key that the JWE contains.
type ContentKey = (Zeroizing<Vec<u8>>, Vec<u8>);

impl Encryption {
    /// Chooses the recipient's key among those of a party. Prefers a key that is only for encryption.
    pub fn recipient(self, keys: &KeySet) -> Option<Recipient> {
        let has_key_type = |key: &&PublicKey| match key.key.key_type() {
            Algorithm::RS256 => self.key.rsa_padding().is_some(),
            Algorithm::EdDSA => false,
            _ => self.kdf_parameters().is_some(),
        };
        let usable = keys.0.iter().filter(|key| key.for_encryption && key.allows_alg(self.key.name()));
        let key = usable.filter(has_key_type).min_by_key(|key| key.for_signatures)?;
        Some(Recipient { key: RecipientKey::Public(Box::new(key.clone())), encryption: self })
    }

    /// Returns the recipient that has this secret; `None` for an asymmetric algorithm.
    pub fn recipient_with_secret(self, secret: &[u8]) -> Option<Recipient> {
        Some(Recipient { key: RecipientKey::Symmetric(self.key_from_secret(secret)?), encryption: self })
    }
}

#[derive(Clone, Debug)]
enum RecipientKey {
    Public(Box<PublicKey>),
    /// Derived from a client secret (OpenID Connect Core §10.2).
    Symmetric(Zeroizing<Vec<u8>>),
}

/// A party's key with the algorithms to encrypt for it.
#[derive(Clone, Debug)]
pub struct Recipient {
    key: RecipientKey,
    encryption: Encryption,
}

impl Recipient {
    /// Encrypts `plaintext` as a compact JWE. `cty` is its content type, such as `JWT` for a signed JWT.
    ///
    /// # Errors
    /// [`KeyError::Crypto`].
    pub fn encrypt(&self, plaintext: &str, cty: Option<&str>) -> Result<String, KeyError> {
        let [alg, enc] = self.encryption.names();
        let mut header = json!({ "typ": "JWT", "alg": alg, "enc": enc });
        if let Some(cty) = cty {
            header["cty"] = cty.into();
        }
        let (key, encrypted_key) = match &self.key {
            RecipientKey::Symmetric(shared) => self.symmetric_key(shared.clone())?,
            RecipientKey::Public(public) => {
                if let Some(kid) = public.kid.as_deref() {
                    header["kid"] = kid.into();
                }
                match self.encryption.key.rsa_padding() {
                    Some(padding) => self.rsa_key(public, padding)?,
                    None => self.ecdh_key(public, &mut header)?,
                }
            }
        };
        let header = URL_SAFE_NO_PAD.encode(header.to_string());
        compact::encrypt(&header, self.encryption.content, &key, &encrypted_key, plaintext.as_bytes())
    }

    /// Encrypts a random key with RSA (RFC 7518 §4.3).
    fn rsa_key(&self, public: &PublicKey, padding: &'static OaepAlgorithm) -> Result<ContentKey, KeyError> {
        let key = self.encryption.content.new_key();
        let public = PublicEncryptingKey::from_der(public.key.as_bytes()).map_err(|_| KeyError::Crypto)?;
        let public = OaepPublicEncryptingKey::new(public)?;
        let mut encrypted = vec![0; public.ciphertext_size()];
        let length = public.encrypt(padding, &key, &mut encrypted, None)?.len();
        encrypted.truncate(length);
        Ok((key, encrypted))
    }

    /// Agrees on a key with an ephemeral key pair, whose public key is added to the header (RFC 7518 §4.6).
    fn ecdh_key(&self, public: &PublicKey, header: &mut Value) -> Result<ContentKey, KeyError> {
        let key_type = public.key.key_type();
        let curve: &agreement::Algorithm = match key_type {
            Algorithm::ES256 => &ECDH_P256,
            Algorithm::ES384 => &ECDH_P384,
            Algorithm::ES512 => &ECDH_P521,
            _ => return Err(KeyError::Missing),
        };
        let private = EphemeralPrivateKey::generate(curve, &SystemRandom::new())?;
        let ephemeral = KeyParameters::of(key_type, private.compute_public_key()?.as_ref());
        header["epk"] = ephemeral.ok_or(KeyError::Crypto)?.into_bare_jwk();
        let (algorithm, length) = self.encryption.kdf_parameters().ok_or(KeyError::Missing)?;
        let peer = UnparsedPublicKey::new(curve, public.key.as_bytes());
        let shared = agree_ephemeral(private, peer, KeyError::Crypto, |secret| {
            Ok(concat_kdf(secret, algorithm, length, [&[], &[]]))
        })?;
        self.symmetric_key(shared)
    }

    /// Uses a shared key directly, or wraps a random key with it.
    fn symmetric_key(&self, shared: Zeroizing<Vec<u8>>) -> Result<ContentKey, KeyError> {
        if self.encryption.key.is_direct() {
            return Ok((shared, Vec::new()));
        }
        let key = self.encryption.content.new_key();
        let wrapped = wrap_key(&shared, &key)?;
        Ok((key, wrapped))
    }
}
