//! The algorithms of a JWE: the headers `alg` and `enc` (RFC 7518 §4.1, §5.1).

use super::content::ContentAlgorithm;
use aws_lc_rs::{
    digest::{SHA256, SHA384, SHA512, digest},
    rsa::{OAEP_SHA1_MGF1SHA1, OAEP_SHA256_MGF1SHA256, OaepAlgorithm},
};
use zeroize::Zeroizing;

/// Key management algorithm, which gives the recipient the content encryption key: the header `alg`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum KeyAlgorithm {
    /// `RSA-OAEP`
    RsaOaep,
    /// `RSA-OAEP-256`
    RsaOaep256,
    /// `ECDH-ES`
    EcdhEs,
    /// `ECDH-ES+A128KW`
    EcdhEsA128Kw,
    /// `ECDH-ES+A256KW`
    EcdhEsA256Kw,
    /// `dir`
    Direct,
    /// `A128KW`
    A128Kw,
    /// `A256KW`
    A256Kw,
}

impl KeyAlgorithm {
    const ALL: [Self; 8] = [
        Self::RsaOaep,
        Self::RsaOaep256,
        Self::EcdhEs,
        Self::EcdhEsA128Kw,
        Self::EcdhEsA256Kw,
        Self::Direct,
        Self::A128Kw,
        Self::A256Kw,
    ];

    /// Names of all algorithms.
    pub const NAMES: [&str; 8] =
        ["RSA-OAEP", "RSA-OAEP-256", "ECDH-ES", "ECDH-ES+A128KW", "ECDH-ES+A256KW", "dir", "A128KW", "A256KW"];

    pub(super) const fn name(self) -> &'static str {
        Self::NAMES[self as usize]
    }

    /// Whether the key is derived from a shared secret.
    pub const fn is_symmetric(self) -> bool {
        matches!(self, Self::Direct | Self::A128Kw | Self::A256Kw)
    }

    /// Whether the shared or agreed key encrypts the content itself, instead of wrapping a random key.
    pub(super) const fn is_direct(self) -> bool {
        matches!(self, Self::EcdhEs | Self::Direct)
    }

    /// Returns the padding for RSA; `None` for the other algorithms.
    pub(super) fn rsa_padding(self) -> Option<&'static OaepAlgorithm> {
        match self {
            Self::RsaOaep => Some(&OAEP_SHA1_MGF1SHA1),
            Self::RsaOaep256 => Some(&OAEP_SHA256_MGF1SHA256),
            _ => None,
        }
    }
}

/// Both algorithms of a JWE, as a client registers them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Encryption {
    pub(super) key: KeyAlgorithm,
    pub(super) content: ContentAlgorithm,
}

impl Encryption {
    /// Parses `alg` and `enc`; `None` if one of them is not supported. A missing name means the default (OpenID Connect
    /// Registration §2).
    pub fn parse(alg: Option<&str>, enc: Option<&str>) -> Option<Self> {
        let (alg, enc) = (alg.unwrap_or("RSA-OAEP-256"), enc.unwrap_or("A128CBC-HS256"));
        Some(Self {
            key: KeyAlgorithm::ALL.into_iter().find(|known| known.name() == alg)?,
            content: ContentAlgorithm::ALL.into_iter().find(|known| known.name() == enc)?,
        })
    }

    /// Whether the key is derived from a shared secret.
    pub const fn is_symmetric(self) -> bool {
        self.key.is_symmetric()
    }

    /// Returns the headers `alg` and `enc`.
    pub const fn names(self) -> [&'static str; 2] {
        [self.key.name(), self.content.name()]
    }

    /// Returns the algorithm id and the key length for the Concat KDF (RFC 7518 §4.6.2); `None` without ECDH.
    pub(super) const fn kdf_parameters(self) -> Option<(&'static str, usize)> {
        match self.key {
            KeyAlgorithm::EcdhEs => Some((self.content.name(), self.content.key_length())),
            KeyAlgorithm::EcdhEsA128Kw => Some((self.key.name(), 16)),
            KeyAlgorithm::EcdhEsA256Kw => Some((self.key.name(), 32)),
            _ => None,
        }
    }

    /// Derives the key from a client secret (OpenID Connect Core §10.2); `None` for an asymmetric algorithm.
    pub(super) fn key_from_secret(self, secret: &[u8]) -> Option<Zeroizing<Vec<u8>>> {
        let length = match self.key {
            KeyAlgorithm::Direct => self.content.key_length(),
            KeyAlgorithm::A128Kw => 16,
            KeyAlgorithm::A256Kw => 32,
            _ => return None,
        };
        let hash = match length {
            ..=32 => &SHA256,
            33..=48 => &SHA384,
            _ => &SHA512,
        };
        Some(Zeroizing::new(digest(hash, secret).as_ref().get(..length)?.to_vec()))
    }
}
