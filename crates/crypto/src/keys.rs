//! Signing keys. The cluster has one key ring, stored in a document. Private keys are encrypted with the master key
//! (G5), which is configured separately and never stored with the data.
//!
//! Parsed keys are cached, because parsing a private key for every token would be too slow. See [`mod@ring`] for the
//! use and rotation of keys.

pub mod aead;
pub mod algorithm;
mod derived;
pub mod encrypted_jwt;
pub mod issuer;
pub mod ring;
pub mod rotation;

pub use algorithm::Algorithm;
pub use issuer::{IssuerPolicy, SignError};
pub use ring::{Purpose, Ring};

use crate::{jose::decryption::DecryptionKey, secrets};
use aws_lc_rs::{
    aead::{AES_256_GCM, Aad, NONCE_LEN, Nonce, RandomizedNonceKey},
    encoding::{AsDer, Pkcs8V1Der},
    hmac, rand,
    rsa::{KeySize, PublicKeyComponents},
    signature::{ECDSA_P256_SHA256_FIXED_SIGNING, EcdsaKeyPair, Ed25519KeyPair, KeyPair, ParsedPublicKey, RsaKeyPair},
};
use base64::{
    Engine,
    engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD},
};
use miniz_oxide::{deflate::compress_to_vec, inflate::decompress_to_vec_with_limit};
use quorate_base::host;
use ring::{Label, Mappings, RSA_DECRYPTION};
use rotation::{PLANNED, Step};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::sync::{
    Arc,
    atomic::{AtomicBool, Ordering},
};
use zeroize::Zeroizing;

/// Id of the document with the key ring.
pub const RING: &str = "signing";

/// Reason why keys cannot be used.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum KeyError {
    /// The keys were encrypted with another master key.
    #[error("the signing keys do not open under this node's master key")]
    Sealed,
    /// The key ring is missing or invalid.
    #[error("the cluster has no usable signing keys")]
    Missing,
    /// Error of the cryptographic library.
    #[error("cannot make or use a signing key")]
    Crypto,
}

impl KeyError {
    /// Returns the reason why the node is not ready.
    pub const fn reason(self) -> &'static str {
        match self {
            Self::Sealed => "this node's master key does not open the cluster's signing keys",
            Self::Missing => "the cluster has no usable signing keys",
            Self::Crypto => "the cluster's signing keys cannot be read",
        }
    }

    /// Returns the advice for operators, for the log.
    const fn remedy(self) -> &'static str {
        match self {
            Self::Sealed => {
                "this node is not ready: it has another master key than the node that made the keys; \
                 start it with the master key of the other nodes (master_key, QUORATE_MASTER_KEY_FILE)"
            }
            Self::Missing | Self::Crypto => {
                "this node is not ready: the stored signing keys are damaged or of a newer release; \
                 start it with the release of the other nodes, or restore a backup"
            }
        }
    }
}

/// Reason why a label was not mapped.
#[derive(Debug, thiserror::Error)]
pub enum RemapError {
    /// An alias refers to a key for another algorithm.
    #[error("an alias names a key for another algorithm")]
    OtherAlgorithm,
    /// Keys cannot be created or read.
    #[error(transparent)]
    Keys(#[from] KeyError),
}

impl From<aws_lc_rs::error::Unspecified> for KeyError {
    fn from(_: aws_lc_rs::error::Unspecified) -> Self {
        Self::Crypto
    }
}

/// Stored key. `sealed` is the base64 of nonce ‖ ciphertext of the private key. Key rings of older releases have no
/// aliases.
#[derive(Clone, Serialize, Deserialize)]
pub struct StoredKey {
    alg: Algorithm,
    kid: String,
    sealed: String,
    #[serde(default)]
    alias: String,
    /// Unix time at which the key was made, in seconds; `None` for keys of release 0.1.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    made: Option<u64>,
}

impl StoredKey {
    fn alias(&self) -> &str {
        if self.alias.is_empty() { ring::first_alias(self.alg) } else { &self.alias }
    }
}

/// Decrypted key.
pub struct SigningKey {
    /// Signature algorithm. An RSA key can also sign with the other RSA algorithms.
    pub algorithm: Algorithm,
    /// Key id in headers and JWKS.
    pub kid: String,
    /// Name of the key in mappings.
    pub alias: String,
    /// Unix time at which it was made, in seconds, if known.
    made: Option<u64>,
    pub key: Material,
}

pub enum Material {
    Hmac(Box<hmac::Key>),
    Rsa(Box<RsaKeyPair>, ParsedPublicKey),
    Ec(EcdsaKeyPair, ParsedPublicKey),
    Ed(Box<Ed25519KeyPair>, ParsedPublicKey),
}

/// Encrypts and decrypts with the master key; cheap to clone.
#[derive(Clone)]
pub struct KeyRing {
    master: Arc<RandomizedNonceKey>,
    /// Whether the last attempt to load a key ring failed.
    failed: Arc<AtomicBool>,
}

impl KeyRing {
    /// Creates the service with the master key of this cluster.
    ///
    /// # Errors
    /// Never for 32 bytes.
    pub fn new(master: &[u8; 32]) -> Result<Self, KeyError> {
        let master = RandomizedNonceKey::new(&AES_256_GCM, master)?;
        Ok(Self { master: Arc::new(master), failed: Arc::default() })
    }

    /// Encrypts `secret`, bound to `label`. Returns base64.
    ///
    /// # Errors
    /// [`KeyError::Crypto`].
    pub fn seal(&self, label: &str, secret: &[u8]) -> Result<String, KeyError> {
        let mut sealed = secret.to_vec();
        let nonce = self.master.seal_in_place_append_tag(Aad::from(label.as_bytes()), &mut sealed)?;
        let mut bytes = nonce.as_ref().to_vec();
        bytes.append(&mut sealed);
        Ok(STANDARD.encode(bytes))
    }

    /// Decrypts the output of [`seal`](Self::seal) for the same label.
    ///
    /// # Errors
    /// [`KeyError::Sealed`] if it was encrypted with another key or label, or is damaged.
    pub fn open(&self, label: &str, sealed: &str) -> Result<Zeroizing<Vec<u8>>, KeyError> {
        let bytes = STANDARD.decode(sealed).map_err(|_| KeyError::Sealed)?;
        let (nonce, body) = bytes.split_at_checked(NONCE_LEN).ok_or(KeyError::Sealed)?;
        let nonce = Nonce::try_assume_unique_for_key(nonce).map_err(|_| KeyError::Sealed)?;
        let mut body = Zeroizing::new(body.to_vec());
        let opened = self.master.open_in_place(nonce, Aad::from(label.as_bytes()), &mut body);
        let length = opened.map_err(|_| KeyError::Sealed)?.len();
        body.truncate(length);
        Ok(body)
    }

    /// Creates a key ring with one signing key per algorithm and one key that decrypts, as the document to store.
    ///
    /// # Errors
    /// [`KeyError::Crypto`].
    pub fn generate(&self) -> Result<Value, KeyError> {
        let algorithms = [Algorithm::RS256, Algorithm::ES256, Algorithm::HS256];
        let mut keys: Vec<StoredKey> = algorithms
            .into_iter()
            .map(|algorithm| self.generate_one(algorithm, ring::first_alias(algorithm)))
            .collect::<Result<_, _>>()?;
        keys.push(self.generate_one(RSA_DECRYPTION.algorithm, RSA_DECRYPTION.alias)?);
        Ok(json!({ "keys": keys }))
    }

    /// Adds the key that decrypts to a stored key ring of release 0.1; `None` if nothing is missing. This is as slow as
    /// [`remap`](Self::remap).
    ///
    /// # Errors
    /// See [`RemapError`].
    pub fn complete(&self, stored: &Value) -> Result<Option<Value>, RemapError> {
        let keys = Vec::<StoredKey>::deserialize(&stored["keys"]).map_err(|_| KeyError::Missing)?;
        let aliases = Mappings::of(stored).aliases(&RSA_DECRYPTION).to_vec();
        let lacks = aliases.iter().any(|alias| keys.iter().all(|key| key.alias() != alias));
        lacks.then(|| self.remap(stored, &RSA_DECRYPTION, aliases, &[])).transpose()
    }

    pub fn generate_one(&self, alg: Algorithm, alias: &str) -> Result<StoredKey, KeyError> {
        let secret = match alg {
            Algorithm::RS256 => {
                let pair = RsaKeyPair::generate(KeySize::Rsa2048)?;
                let der: Pkcs8V1Der<'_> = pair.as_der()?;
                Zeroizing::new(der.as_ref().to_vec())
            }
            Algorithm::ES256 => {
                let random = rand::SystemRandom::new();
                let der = EcdsaKeyPair::generate_pkcs8(&ECDSA_P256_SHA256_FIXED_SIGNING, &random)?;
                Zeroizing::new(der.as_ref().to_vec())
            }
            Algorithm::HS256 => Zeroizing::new(host::random::<32>().to_vec()),
            // These have no keys of their own.
            _ => return Err(KeyError::Missing),
        };
        // AM's key ids are base64 of a digest; any unique text works.
        let kid = STANDARD.encode(host::random::<20>());
        let sealed = self.seal(&kid, &secret)?;
        Ok(StoredKey { alg, kid, sealed, alias: alias.to_owned(), made: Some(host::now().unix_secs()) })
    }

    /// Maps `label` to other aliases in a stored key ring, now and in the `steps` to come. Creates keys for new aliases,
    /// and deletes keys that no label uses any more.
    ///
    /// This is slow: run it on a thread that serves no requests. A node whose master key cannot decrypt the key ring
    /// changes nothing, because the other nodes could not decrypt the keys that it would add.
    ///
    /// # Errors
    /// See [`RemapError`].
    pub fn remap(
        &self,
        stored: &Value,
        label: &Label,
        aliases: Vec<String>,
        steps: &[Step],
    ) -> Result<Value, RemapError> {
        self.load(stored)?;
        let mut keys = Vec::<StoredKey>::deserialize(&stored["keys"]).map_err(|_| KeyError::Missing)?;
        for key in &mut keys {
            key.alias = key.alias().to_owned();
        }
        for alias in &aliases {
            match keys.iter().find(|key| key.alias == *alias) {
                Some(key) if key.alg != label.algorithm => return Err(RemapError::OtherAlgorithm),
                Some(_) => {}
                None => keys.push(self.generate_one(label.algorithm, alias)?),
            }
        }
        let mut mappings = Mappings::of(stored);
        mappings.set(label, aliases);
        if mappings.mix_purposes() {
            return Err(RemapError::OtherAlgorithm);
        }
        keys.retain(|key| mappings.rank(&key.alias).is_some());
        // Active keys come first, because a node of an older release signs with the first key that it finds.
        keys.sort_by_key(|key| mappings.rank(&key.alias));
        let mut planned = rotation::planned(stored);
        planned.retain(|step| step.label != label.name);
        planned.extend_from_slice(steps);
        Ok(json!({ "keys": keys, "mappings": mappings.to_json(), PLANNED: planned }))
    }

    fn load(&self, stored: &Value) -> Result<Ring, KeyError> {
        let keys = Vec::<StoredKey>::deserialize(&stored["keys"]).map_err(|_| KeyError::Missing)?;
        let mappings = Mappings::of(stored);
        let place = |key: &StoredKey| mappings.aliases(&RSA_DECRYPTION).iter().position(|alias| alias == key.alias());
        let (mut decrypting, signing): (Vec<_>, Vec<_>) = keys.into_iter().partition(|key| place(key).is_some());
        decrypting.sort_by_key(place);
        let decrypting = decrypting.iter().map(|key| DecryptionKey::rsa(&key.kid, &self.open(&key.kid, &key.sealed)?));
        let signing = signing.into_iter().map(|key| self.load_one(key)).collect::<Result<_, _>>()?;
        Ring::new(signing, decrypting.collect::<Result<_, _>>()?, mappings)
    }

    /// Loads a key ring. Logs when this fails, and when it works again.
    pub fn load_watched(&self, stored: &Value) -> Result<Ring, KeyError> {
        let loaded = self.load(stored);
        let failed_before = self.failed.swap(loaded.is_err(), Ordering::Relaxed);
        match &loaded {
            Err(error) => tracing::error!(%error, "{}", error.remedy()),
            Ok(_) if failed_before => tracing::info!("the cluster's signing keys can be used again"),
            Ok(_) => {}
        }
        loaded
    }

    pub fn load_one(&self, stored: StoredKey) -> Result<SigningKey, KeyError> {
        let alias = stored.alias().to_owned();
        let StoredKey { alg, kid, sealed, made, .. } = stored;
        let secret = self.open(&kid, &sealed)?;
        let key = match alg {
            Algorithm::HS256 => Material::Hmac(Box::new(hmac::Key::new(hmac::HMAC_SHA256, &secret))),
            Algorithm::RS256 => {
                let pair = RsaKeyPair::from_pkcs8(&secret).map_err(|_| KeyError::Crypto)?;
                let public = parsed(alg, pair.public_key().as_ref())?;
                Material::Rsa(Box::new(pair), public)
            }
            Algorithm::ES256 => {
                let pair = EcdsaKeyPair::from_pkcs8(&ECDSA_P256_SHA256_FIXED_SIGNING, &secret)
                    .map_err(|_| KeyError::Crypto)?;
                let public = parsed(alg, pair.public_key().as_ref())?;
                Material::Ec(pair, public)
            }
            _ => return Err(KeyError::Missing),
        };
        Ok(SigningKey { algorithm: alg, kid, alias, made, key })
    }
}

/// Parses a public key for verifying signatures.
fn parsed(algorithm: Algorithm, public: &[u8]) -> Result<ParsedPublicKey, KeyError> {
    let verification = algorithm.verification().ok_or(KeyError::Missing)?;
    ParsedPublicKey::new(verification, public).map_err(|_| KeyError::Crypto)
}

/// Returns the first key for `algorithm`. For symmetric keys, this is the active one for [`Purpose::Internal`].
///
/// # Errors
/// [`KeyError`] if there is none.
pub fn signing_key(ring: &[SigningKey], algorithm: Algorithm) -> Result<&SigningKey, KeyError> {
    ring.iter().find(|key| key.algorithm == algorithm).ok_or(KeyError::Missing)
}

/// Runs [`SigningKey::derived`] on the active symmetric key.
///
/// # Errors
/// [`KeyError`] if the key ring has no symmetric key.
pub fn derive(ring: &[SigningKey], label: &str) -> Result<Zeroizing<[u8; 32]>, KeyError> {
    signing_key(ring, Algorithm::HS256)?.derived(label)
}

impl SigningKey {
    /// Creates a compact JWS (RFC 7515 §3.1) of `claims` that only this cluster reads, with the key's own algorithm.
    ///
    /// # Errors
    /// [`KeyError::Crypto`], also if the claims have an issuer: use [`Self::sign_with`] for those.
    pub fn sign(&self, claims: &(impl Serialize + ?Sized)) -> Result<String, KeyError> {
        self.sign_with(&issuer::NoIssuer, self.algorithm, claims).map_err(|_| KeyError::Crypto)
    }

    /// Creates a compact JWS of `claims` with one of the algorithms that the key serves.
    ///
    /// # Errors
    /// [`SignError::Issuer`] if `issuers` does not allow the claim `iss`; [`KeyError::Missing`] if the key does not
    /// serve the algorithm.
    pub fn sign_with(
        &self,
        issuers: &impl IssuerPolicy,
        algorithm: Algorithm,
        claims: &(impl Serialize + ?Sized),
    ) -> Result<String, SignError> {
        self.sign_as(issuers, "JWT", algorithm, claims)
    }

    /// Like [`Self::sign_with`], with another type in the header (RFC 7515 §4.1.9).
    ///
    /// # Errors
    /// As [`Self::sign_with`].
    pub fn sign_as(
        &self,
        issuers: &impl IssuerPolicy,
        r#type: &str,
        algorithm: Algorithm,
        claims: &(impl Serialize + ?Sized),
    ) -> Result<String, SignError> {
        self.compact(issuers, &json!({ "typ": r#type, "kid": self.kid, "alg": algorithm.name() }), algorithm, claims)
    }

    /// Like [`Self::sign_with`], with the claims compressed (RFC 1951). `zip` in a JWS is an extension of AM.
    ///
    /// # Errors
    /// As [`Self::sign_with`].
    pub fn sign_compressed(
        &self,
        issuers: &impl IssuerPolicy,
        algorithm: Algorithm,
        claims: &impl Serialize,
    ) -> Result<String, SignError> {
        let header = json!({ "typ": "JWT", "kid": self.kid, "alg": algorithm.name(), "zip": "DEF" });
        self.compact(issuers, &header, algorithm, claims)
    }

    /// Creates a JWS. Every JWT that a key of the cluster signs is made here, after the check of its issuer.
    fn compact(
        &self,
        issuers: &impl IssuerPolicy,
        header: &Value,
        algorithm: Algorithm,
        claims: &(impl Serialize + ?Sized),
    ) -> Result<String, SignError> {
        let mut payload = issuer::payload(issuers, claims)?;
        if header.get("zip").is_some() {
            payload = compress_to_vec(&payload, 6);
        }
        let mut jws = URL_SAFE_NO_PAD.encode(header.to_string());
        jws.push('.');
        URL_SAFE_NO_PAD.encode_string(payload, &mut jws);
        let signature = self.signature_with(algorithm, jws.as_bytes())?;
        jws.push('.');
        URL_SAFE_NO_PAD.encode_string(signature, &mut jws);
        Ok(jws)
    }

    pub fn signature(&self, message: &[u8]) -> Result<Vec<u8>, KeyError> {
        self.signature_with(self.algorithm, message)
    }

    fn signature_with(&self, algorithm: Algorithm, message: &[u8]) -> Result<Vec<u8>, KeyError> {
        if algorithm.of_key() != self.algorithm {
            return Err(KeyError::Missing);
        }
        match &self.key {
            Material::Hmac(_) if algorithm != self.algorithm => {
                Ok(hmac::sign(&derived::mac_key(self, algorithm)?, message).as_ref().to_vec())
            }
            Material::Hmac(key) => Ok(hmac::sign(key, message).as_ref().to_vec()),
            Material::Rsa(pair, _) => {
                let mut signature = vec![0; pair.public_modulus_len()];
                let encoding = algorithm.rsa().ok_or(KeyError::Missing)?;
                pair.sign(encoding, &rand::SystemRandom::new(), message, &mut signature)?;
                Ok(signature)
            }
            Material::Ec(pair, _) => Ok(pair.sign(&rand::SystemRandom::new(), message)?.as_ref().to_vec()),
            Material::Ed(pair, _) => Ok(pair.sign(message).as_ref().to_vec()),
        }
    }

    /// Whether `signature` is one of `message` with this key and `algorithm`.
    fn fits(&self, algorithm: Algorithm, message: &[u8], signature: &[u8]) -> bool {
        match &self.key {
            _ if algorithm.of_key() != self.algorithm => false,
            Material::Hmac(_) if algorithm != self.algorithm => {
                derived::mac_key(self, algorithm).is_ok_and(|key| hmac::verify(&key, message, signature).is_ok())
            }
            Material::Hmac(key) => hmac::verify(key, message, signature).is_ok(),
            Material::Rsa(pair, _) if algorithm != self.algorithm => parsed(algorithm, pair.public_key().as_ref())
                .is_ok_and(|public| public.verify_sig(message, signature).is_ok()),
            Material::Rsa(_, public) | Material::Ec(_, public) | Material::Ed(_, public) => {
                public.verify_sig(message, signature).is_ok()
            }
        }
    }

    /// Derives 32 bytes for a separate purpose, which only nodes of this cluster can do. HMAC-SHA256 is a pseudo-random
    /// function, and no JWS begins with the prefix that is placed before the label.
    ///
    /// # Errors
    /// [`KeyError::Missing`] for an asymmetric key, because its signatures are public.
    pub fn derived(&self, label: &str) -> Result<Zeroizing<[u8; 32]>, KeyError> {
        if !matches!(self.key, Material::Hmac(_)) {
            return Err(KeyError::Missing);
        }
        let tag = Zeroizing::new(self.signature(format!("derive {label}").as_bytes())?);
        tag.first_chunk().copied().map(Zeroizing::new).ok_or(KeyError::Crypto)
    }

    /// Returns the public key as a JWK (RFC 7517); `None` for a symmetric key. An RSA key has no `alg`, because it
    /// serves several algorithms.
    pub fn jwk(&self) -> Option<Value> {
        let b64 = |bytes: &[u8]| URL_SAFE_NO_PAD.encode(bytes);
        let mut jwk = match &self.key {
            Material::Hmac(_) => return None,
            Material::Rsa(pair, _) => {
                let parts = PublicKeyComponents::<Vec<u8>>::from(pair.public_key());
                json!({ "kty": "RSA", "n": b64(&parts.n), "e": b64(&parts.e) })
            }
            Material::Ec(pair, _) => {
                // Uncompressed point: 0x04 ‖ x ‖ y, with coordinates of fixed length.
                let point = pair.public_key().as_ref().get(1..)?;
                let (x, y) = point.split_at_checked(point.len() / 2)?;
                let curve = match self.algorithm {
                    Algorithm::ES384 => "P-384",
                    Algorithm::ES512 => "P-521",
                    _ => "P-256",
                };
                json!({ "kty": "EC", "crv": curve, "x": b64(x), "y": b64(y), "alg": self.algorithm.name() })
            }
            Material::Ed(pair, _) => {
                let x = b64(pair.public_key().as_ref());
                json!({ "kty": "OKP", "crv": "Ed25519", "x": x, "alg": self.algorithm.name() })
            }
        };
        jwk["kid"] = json!(self.kid);
        jwk["use"] = json!("sig");
        Some(jwk)
    }
}

/// Maximum length of a JWT that is parsed, in bytes.
pub const MAX_JWT_BYTES: usize = 16 * 1024;

/// Maximum length of compressed claims when they are unpacked, in bytes.
pub const MAX_INFLATED_BYTES: usize = 32 * 1024;

/// Returns the claims of a compact JWS signed by any key of the ring, whatever its purpose. For data that only this
/// cluster reads.
pub fn verify(ring: &[SigningKey], jws: &str) -> Option<Value> {
    verify_by(ring.iter(), jws)
}

/// Returns the claims of a compact JWS signed by one of `keys`. The header can only choose
/// among the algorithms that the key serves (RFC 8725 §3.1). The header cannot provide a key: `jwk`, `jku`, `x5u` and `x5c` are ignored, and `kid`
/// is only compared (RFC 8725 §3.10).
fn verify_by<'k>(mut keys: impl Iterator<Item = &'k SigningKey>, jws: &str) -> Option<Value> {
    if jws.len() > MAX_JWT_BYTES {
        return None;
    }
    let (message, signature) = jws.rsplit_once('.')?;
    let (header, claims) = message.split_once('.')?;
    if claims.contains('.') {
        return None;
    }
    let header: Value = serde_json::from_slice(&URL_SAFE_NO_PAD.decode(header).ok()?).ok()?;
    let (kid, algorithm) = (header["kid"].as_str()?, Algorithm::parse(header["alg"].as_str()?)?);
    let key = keys.find(|key| secrets::equal(key.kid.as_bytes(), kid.as_bytes()))?;
    let signature = URL_SAFE_NO_PAD.decode(signature).ok()?;
    if header.get("crit").is_some() || !key.fits(algorithm, message.as_bytes(), &signature) {
        return None;
    }
    let payload = URL_SAFE_NO_PAD.decode(claims).ok()?;
    // The signature is checked first, so nothing of a stranger is ever unpacked.
    let claims = match header.get("zip").map_or(Some("NONE"), Value::as_str)? {
        "NONE" => payload,
        "DEF" => decompress_to_vec_with_limit(&payload, MAX_INFLATED_BYTES).ok()?,
        _ => return None,
    };
    serde_json::from_slice(&claims).ok()
}

const _: fn() = || {
    fn assert_shared<T: Send + Sync>() {}
    assert_shared::<SigningKey>();
};
