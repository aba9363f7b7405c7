//! Algorithms of the signatures in JWTs that go to others or come from them (RFC 7518 §3.1).

use crate::keys::Algorithm;
use aws_lc_rs::hmac;

/// Algorithm of a signature: the header `alg`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SignatureAlgorithm {
    /// With a private key. Anyone with the public key can verify it.
    Key(Algorithm),
    /// With a secret that both sides know.
    Secret(Mac),
}

impl SignatureAlgorithm {
    /// Parses the name.
    pub fn parse(name: &str) -> Option<Self> {
        let by_key = Algorithm::parse_asymmetric(name).map(Self::Key);
        by_key.or_else(|| Mac::ALL.into_iter().find(|mac| mac.name() == name).map(Self::Secret))
    }

    /// Returns all algorithms.
    pub fn all() -> impl Iterator<Item = Self> {
        Algorithm::ASYMMETRIC.into_iter().map(Self::Key).chain(Mac::ALL.map(Self::Secret))
    }

    /// Returns the name.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Key(algorithm) => algorithm.name(),
            Self::Secret(mac) => mac.name(),
        }
    }

    /// Returns the algorithm of a private key; `None` for a secret.
    pub const fn of_key(self) -> Option<Algorithm> {
        match self {
            Self::Key(algorithm) => Some(algorithm),
            Self::Secret(_) => None,
        }
    }

    /// See [`Algorithm::half_hash`].
    pub fn half_hash(self, text: &str) -> String {
        match self {
            Self::Key(algorithm) => algorithm,
            // These have the same hashes.
            Self::Secret(Mac::HS256) => Algorithm::RS256,
            Self::Secret(Mac::HS384) => Algorithm::RS384,
            Self::Secret(Mac::HS512) => Algorithm::RS512,
        }
        .half_hash(text)
    }
}

/// HMAC with SHA-2 (RFC 7518 §3.2).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mac {
    /// HMAC with SHA-256.
    HS256,
    /// HMAC with SHA-384.
    HS384,
    /// HMAC with SHA-512.
    HS512,
}

impl Mac {
    /// All algorithms.
    pub const ALL: [Self; 3] = [Self::HS256, Self::HS384, Self::HS512];

    /// Returns the name.
    pub const fn name(self) -> &'static str {
        match self {
            Self::HS256 => "HS256",
            Self::HS384 => "HS384",
            Self::HS512 => "HS512",
        }
    }

    /// Returns the key; `None` if the secret is shorter than the hash, because such secrets can be guessed.
    fn key(self, secret: &[u8]) -> Option<hmac::Key> {
        let (algorithm, length) = match self {
            Self::HS256 => (hmac::HMAC_SHA256, 32),
            Self::HS384 => (hmac::HMAC_SHA384, 48),
            Self::HS512 => (hmac::HMAC_SHA512, 64),
        };
        (secret.len() >= length).then(|| hmac::Key::new(algorithm, secret))
    }

    /// Whether the secret is long enough.
    pub fn accepts(self, secret: &[u8]) -> bool {
        self.key(secret).is_some()
    }

    /// Returns the signature of `message`; `None` if the secret is too short.
    pub fn sign(self, secret: &[u8], message: &[u8]) -> Option<Vec<u8>> {
        Some(hmac::sign(&self.key(secret)?, message).as_ref().to_vec())
    }

    /// Whether `signature` is one of `message` with this secret.
    pub fn has_signed(self, secret: &[u8], message: &[u8], signature: &[u8]) -> bool {
        self.key(secret).is_some_and(|key| hmac::verify(&key, message, signature).is_ok())
    }
}
