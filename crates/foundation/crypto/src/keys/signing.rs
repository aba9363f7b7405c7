//! A decrypted key of the cluster: it signs and verifies JWTs, and a symmetric one derives further keys.

use super::issuer::{self, IssuerPolicy, SignError};
use crate::{
    jose::{
        algorithm::Algorithm,
        jwk::KeyParameters,
        jws::{self, NewHeader, SignatureKey, VerificationKey},
    },
    key_error::KeyError,
    secrets,
};
use aws_lc_rs::{encoding::AsDer, hmac, signature::ParsedPublicKey};
use serde::Serialize;
use serde_json::Value;
use zeroize::Zeroizing;

/// Maximum length of a JWT that is parsed, in bytes.
pub const MAX_JWT_BYTES: usize = 64 * 1024;

/// Decrypted key.
pub struct SigningKey {
    /// Signature algorithm. An RSA key can also sign with the other RSA algorithms.
    pub algorithm: Algorithm,
    /// Key id in headers and JWKS.
    pub kid: String,
    /// Name of the key in mappings.
    pub alias: String,
    /// Unix time at which it was created, in seconds, if known.
    pub(super) created: Option<u64>,
    pub(super) material: Material,
}

/// The keys behind a [`SigningKey`].
pub(super) struct Material {
    own: JwsKeys,
    /// `None` for an asymmetric key.
    symmetric: Option<Box<Symmetric>>,
}

struct JwsKeys {
    signature: SignatureKey,
    verification: VerificationKey,
}

struct Symmetric {
    derivation: hmac::Key,
    /// Derived, because an HMAC key must be at least as long as the hash (RFC 7518 §3.2).
    hs384: JwsKeys,
    hs512: JwsKeys,
}

impl JwsKeys {
    fn new(signature: SignatureKey) -> Result<Self, KeyError> {
        Ok(Self { verification: signature.verification_key()?, signature })
    }
}

impl Material {
    /// Parses a private key in PKCS #8, or the secret for `HS256`.
    pub(super) fn parse(key_type: Algorithm, secret: &[u8]) -> Result<Self, KeyError> {
        if key_type != Algorithm::HS256 {
            return Ok(Self { own: JwsKeys::new(SignatureKey::from_pkcs8(key_type, secret)?)?, symmetric: None });
        }
        let derivation = hmac::Key::new(hmac::HMAC_SHA256, secret);
        let [hs384, hs512] = [Algorithm::HS384, Algorithm::HS512]
            .map(|algorithm| JwsKeys::new(SignatureKey::from_secret(&derive_seed(&derivation, algorithm.name())?)?));
        let symmetric = Some(Box::new(Symmetric { derivation, hs384: hs384?, hs512: hs512? }));
        Ok(Self { own: JwsKeys::new(SignatureKey::from_secret(secret)?)?, symmetric })
    }

    /// Returns the public key: PKCS #1 for RSA, otherwise the point of the curve. `None` for a symmetric key.
    pub(super) fn public_key(&self) -> Option<&[u8]> {
        self.own.signature.public_key()
    }

    fn keys_for(&self, algorithm: Algorithm) -> &JwsKeys {
        match (&self.symmetric, algorithm) {
            (Some(symmetric), Algorithm::HS384) => &symmetric.hs384,
            (Some(symmetric), Algorithm::HS512) => &symmetric.hs512,
            _ => &self.own,
        }
    }

    fn derivation_key(&self) -> Result<&hmac::Key, KeyError> {
        self.symmetric.as_ref().map(|symmetric| &symmetric.derivation).ok_or(KeyError::Missing)
    }
}

/// HMAC-SHA256 is a pseudo-random function, and no JWS begins with the prefix that is placed before the label.
fn derive_bytes(key: &hmac::Key, label: &str) -> Result<Zeroizing<[u8; 32]>, KeyError> {
    let tag = hmac::sign(key, format!("derive {label}").as_bytes());
    tag.as_ref().first_chunk().copied().map(Zeroizing::new).ok_or(KeyError::Crypto)
}

fn derive_seed(key: &hmac::Key, name: &str) -> Result<Zeroizing<Vec<u8>>, KeyError> {
    let mut seed = Zeroizing::new(Vec::with_capacity(96));
    for part in 0..3 {
        seed.extend_from_slice(&*derive_bytes(key, &format!("{name} signing key, part {part}"))?);
    }
    Ok(seed)
}

impl SigningKey {
    /// Creates a compact JWS (RFC 7515 §3.1) of `claims` that only this cluster reads, with the key's own algorithm.
    ///
    /// # Errors
    /// [`KeyError::Crypto`], also if the claims have an issuer: use [`Self::sign_with`] for those.
    pub fn sign(&self, claims: &(impl Serialize + ?Sized)) -> Result<String, KeyError> {
        self.sign_with(&issuer::NoIssuer, self.algorithm, claims).map_err(|_| KeyError::Crypto)
    }

    /// Creates a compact JWS of `claims` with one of the algorithms that the key supports.
    ///
    /// # Errors
    /// [`SignError::Issuer`] if `issuers` does not allow the claim `iss`; [`KeyError::Missing`] if the key does not
    /// support the algorithm.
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
        typ: &str,
        algorithm: Algorithm,
        claims: &(impl Serialize + ?Sized),
    ) -> Result<String, SignError> {
        self.sign_checked(issuers, NewHeader { algorithm, typ, kid: Some(&self.kid), compress: false }, claims)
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
        self.sign_checked(issuers, NewHeader { algorithm, typ: "JWT", kid: Some(&self.kid), compress: true }, claims)
    }

    /// Every JWT that a key of the cluster signs is created here, after the check of its issuer.
    fn sign_checked(
        &self,
        issuers: &impl IssuerPolicy,
        header: NewHeader<'_>,
        claims: &(impl Serialize + ?Sized),
    ) -> Result<String, SignError> {
        let payload = issuer::payload(issuers, claims)?;

        Ok(jws::sign_payload(&self.material.keys_for(header.algorithm).signature, header, payload)?)
    }

    /// Compares the key id in constant time.
    pub(super) fn has_kid(&self, kid: &str) -> bool {
        secrets::equal(self.kid.as_bytes(), kid.as_bytes())
    }

    /// Derives 32 bytes for a separate purpose, which only nodes of this cluster can do.
    ///
    /// # Errors
    /// [`KeyError::Missing`] for an asymmetric key, because its signatures are public.
    pub fn derived(&self, label: &str) -> Result<Zeroizing<[u8; 32]>, KeyError> {
        derive_bytes(self.material.derivation_key()?, label)
    }

    /// Derives 96 bytes from which the signing key `name` is created.
    pub(super) fn derived_seed(&self, name: &str) -> Result<Zeroizing<Vec<u8>>, KeyError> {
        derive_seed(self.material.derivation_key()?, name)
    }

    /// Returns the public key as a `SubjectPublicKeyInfo` in DER.
    ///
    /// # Errors
    /// [`KeyError::Missing`] for a symmetric key.
    pub fn spki(&self) -> Result<Vec<u8>, KeyError> {
        let (algorithm, key) =
            self.algorithm.verification().zip(self.material.public_key()).ok_or(KeyError::Missing)?;
        let parsed = ParsedPublicKey::new(algorithm, key).map_err(|_| KeyError::Crypto)?;

        parsed.as_der().map(|der| der.as_ref().to_vec()).map_err(|_| KeyError::Crypto)
    }

    /// Returns the public key as a JWK (RFC 7517); `None` for a symmetric key. An RSA key has no `alg`, because it
    /// supports several algorithms.
    pub fn jwk(&self) -> Option<Value> {
        let mut jwk = KeyParameters::of(self.algorithm, self.material.public_key()?)?.into_signature_jwk(&self.kid);
        if self.algorithm != Algorithm::RS256 {
            jwk["alg"] = self.algorithm.name().into();
        }
        Some(jwk)
    }
}

/// Returns the first key for `algorithm`. For symmetric keys, this is the active one for internal purposes.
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

/// Returns the claims of a compact JWS signed by any key of the ring, whatever its purpose. For data that only this
/// cluster reads.
pub fn verify(ring: &[SigningKey], jws: &str) -> Option<Value> {
    verify_by(ring.iter(), jws)
}

/// Returns the claims of a compact JWS signed by one of `keys`. The header can only choose among the algorithms that
/// the key supports (RFC 8725 §3.1). It cannot provide a key: `jwk`, `jku`, `x5u` and `x5c` are ignored, and `kid` is
/// only compared (RFC 8725 §3.10).
pub(super) fn verify_by<'k>(mut keys: impl Iterator<Item = &'k SigningKey>, jws: &str) -> Option<Value> {
    if jws.len() > MAX_JWT_BYTES {
        return None;
    }
    jws::verify(jws, |kid, algorithm| {
        keys.find(|key| key.has_kid(kid)).map(|key| &key.material.keys_for(algorithm).verification)
    })
}

const _: fn() = || {
    fn assert_shared<T: Send + Sync>() {}
    assert_shared::<SigningKey>();
};
