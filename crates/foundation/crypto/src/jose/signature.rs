//! Signature algorithms of the JWTs that are exchanged with other parties (RFC 7518 §3.1), by the kind of their key.

use super::algorithm::Algorithm;

/// Algorithm of a signature: the header `alg`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SignatureAlgorithm {
    /// With a private key. Anyone with the public key can verify it.
    Key(Algorithm),
    /// With a shared secret.
    Secret(Mac),
}

impl SignatureAlgorithm {
    /// Parses the name.
    pub fn parse(name: &str) -> Option<Self> {
        Self::all().find(|algorithm| algorithm.name() == name)
    }

    /// Returns all algorithms.
    pub fn all() -> impl Iterator<Item = Self> {
        Algorithm::ASYMMETRIC.into_iter().map(Self::Key).chain(Mac::ALL.map(Self::Secret))
    }

    /// Returns the name.
    pub const fn name(self) -> &'static str {
        self.algorithm().name()
    }

    /// Returns the algorithm if it uses a private key; `None` for HMAC.
    pub const fn asymmetric(self) -> Option<Algorithm> {
        match self {
            Self::Key(algorithm) => Some(algorithm),
            Self::Secret(_) => None,
        }
    }

    /// See [`Algorithm::half_hash`].
    pub fn half_hash(self, text: &str) -> String {
        self.algorithm().half_hash(text)
    }

    const fn algorithm(self) -> Algorithm {
        match self {
            Self::Key(algorithm) => algorithm,
            Self::Secret(mac) => mac.algorithm(),
        }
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
        self.algorithm().name()
    }

    /// Whether the secret is at least as long as the hash. Shorter secrets can be guessed.
    pub const fn accepts(self, secret: &[u8]) -> bool {
        let length = match self {
            Self::HS256 => 32,
            Self::HS384 => 48,
            Self::HS512 => 64,
        };
        secret.len() >= length
    }

    pub(super) const fn algorithm(self) -> Algorithm {
        match self {
            Self::HS256 => Algorithm::HS256,
            Self::HS384 => Algorithm::HS384,
            Self::HS512 => Algorithm::HS512,
        }
    }
}
