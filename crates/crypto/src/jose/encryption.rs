//! Encryption for somebody else, who has published a key (RFC 7516).
//!
//! | source        | requirement                                                | implemented in         |
//! |---------------|------------------------------------------------------------|------------------------|
//! | RFC 7518 §4.3 | `RSA-OAEP`, `RSA-OAEP-256`; never `RSA1_5` (RFC 8725 §3.2) | [`Wrapping`]           |
//! | RFC 7518 §4.6 | `ECDH-ES`, also with `A128KW` and `A256KW`                 | `Recipient::agreed`    |
//! | OIDC Core §10.2 | `dir`, `A128KW`, `A256KW` with the client's secret       | `Recipient::shared`    |
//! | RFC 7518 §5   | AES-GCM, and AES-CBC with HMAC                             | [`Content`]            |
//! | RFC 7516 §5.1 | the compact form                                           | [`Recipient::encrypt`] |

mod content;

pub use content::Content;

use super::{KeySet, PublicKey};
use crate::keys::{Algorithm, KeyError};
use aws_lc_rs::{
    agreement::{self, ECDH_P256, ECDH_P384, ECDH_P521, EphemeralPrivateKey, UnparsedPublicKey, agree_ephemeral},
    digest::{SHA256, SHA384, SHA512, digest},
    key_wrap::{self, KeyEncryptionKey, KeyWrap},
    rand::SystemRandom,
    rsa::{OAEP_SHA1_MGF1SHA1, OAEP_SHA256_MGF1SHA256, OaepAlgorithm, OaepPublicEncryptingKey, PublicEncryptingKey},
};
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use serde_json::{Value, json};
use zeroize::Zeroizing;

/// Way to tell the recipient the key of the content: the header `alg`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Wrapping {
    /// `RSA-OAEP`
    RsaOaep,
    /// `RSA-OAEP-256`
    RsaOaep256,
    /// `ECDH-ES`: both sides compute the key.
    Agreed,
    /// `ECDH-ES+A128KW`
    Agreed128,
    /// `ECDH-ES+A256KW`
    Agreed256,
    /// `dir`: it follows from the recipient's secret.
    Shared,
    /// `A128KW`
    Shared128,
    /// `A256KW`
    Shared256,
}

impl Wrapping {
    const ALL: [Self; 8] = [
        Self::RsaOaep,
        Self::RsaOaep256,
        Self::Agreed,
        Self::Agreed128,
        Self::Agreed256,
        Self::Shared,
        Self::Shared128,
        Self::Shared256,
    ];

    /// Names of all algorithms.
    pub const NAMES: [&str; 8] =
        ["RSA-OAEP", "RSA-OAEP-256", "ECDH-ES", "ECDH-ES+A128KW", "ECDH-ES+A256KW", "dir", "A128KW", "A256KW"];

    const fn name(self) -> &'static str {
        Self::NAMES[self as usize]
    }

    fn parse(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|it| it.name() == name)
    }

    const fn is_rsa(self) -> bool {
        matches!(self, Self::RsaOaep | Self::RsaOaep256)
    }

    /// Whether the key follows from a secret that both sides know.
    pub const fn is_shared(self) -> bool {
        matches!(self, Self::Shared | Self::Shared128 | Self::Shared256)
    }
}

/// Encryption that a client has registered for something.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Encryption {
    wrapping: Wrapping,
    pub(super) content: Content,
}

impl Encryption {
    /// Returns the encryption with these names; `None` if one of them is not served. Without a name, it is the usual one
    /// (OpenID Connect Registration §2).
    pub fn parse(wrapping: Option<&str>, content: Option<&str>) -> Option<Self> {
        let content = content.unwrap_or("A128CBC-HS256");
        let content = Content::ALL.into_iter().find(|it| it.name() == content)?;
        Some(Self { wrapping: Wrapping::parse(wrapping.unwrap_or("RSA-OAEP-256"))?, content })
    }

    /// Whether the key follows from a secret that both sides know.
    pub const fn is_shared(self) -> bool {
        self.wrapping.is_shared()
    }

    /// Returns the headers `alg` and `enc`.
    pub const fn names(self) -> [&'static str; 2] {
        [self.wrapping.name(), self.content.name()]
    }

    /// Whether the key that both sides know is that of the content.
    pub(super) fn is_direct(self) -> bool {
        matches!(self.wrapping, Wrapping::Agreed | Wrapping::Shared)
    }

    /// Returns the padding for RSA; `None` for the other algorithms.
    pub(super) fn padding(self) -> Option<&'static OaepAlgorithm> {
        match self.wrapping {
            Wrapping::RsaOaep => Some(&OAEP_SHA1_MGF1SHA1),
            Wrapping::RsaOaep256 => Some(&OAEP_SHA256_MGF1SHA256),
            _ => None,
        }
    }

    /// Returns the purpose and the length of the key that both sides compute with their key pairs (RFC 7518 §4.6.2);
    /// `None` if they compute none.
    pub const fn agreement(self) -> Option<(&'static str, usize)> {
        match self.wrapping {
            Wrapping::Agreed => Some((self.content.name(), self.content.key_length())),
            Wrapping::Agreed128 => Some(("ECDH-ES+A128KW", 16)),
            Wrapping::Agreed256 => Some(("ECDH-ES+A256KW", 32)),
            _ => None,
        }
    }

    /// Returns the recipient's key among those of a party: one that is only for encryption, if there is any.
    pub fn recipient(self, keys: &KeySet) -> Option<Recipient> {
        let is_of_kind =
            |key: &&PublicKey| (key.kind == Algorithm::RS256) == self.wrapping.is_rsa() && key.kind != Algorithm::EdDSA;
        let is_allowed = |key: &&PublicKey| key.only.as_deref().is_none_or(|only| only == self.wrapping.name());
        let fitting = keys.0.iter().filter(|key| key.for_encryption).filter(is_of_kind).filter(is_allowed);
        let key = fitting.filter(|_| !self.is_shared()).min_by_key(|key| key.for_signatures)?.clone();
        Some(Recipient { key: Key::Public(key), how: self })
    }

    /// Returns the recipient who has a secret; `None` if the encryption needs another key.
    pub fn recipient_with_secret(self, secret: &[u8]) -> Option<Recipient> {
        Some(Recipient { key: Key::Shared(self.key_of_secret(secret)?), how: self })
    }

    /// Returns the key that follows from a secret (OpenID Connect Core §10.2).
    pub(super) fn key_of_secret(self, secret: &[u8]) -> Option<Zeroizing<Vec<u8>>> {
        let length = match self.wrapping {
            Wrapping::Shared => self.content.key_length(),
            Wrapping::Shared128 => 16,
            Wrapping::Shared256 => 32,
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

/// Key of a recipient.
#[derive(Clone, Debug)]
enum Key {
    Public(PublicKey),
    /// Made from a secret (OpenID Connect Core §10.2).
    Shared(Zeroizing<Vec<u8>>),
}

/// Somebody for whom texts can be encrypted.
#[derive(Clone, Debug)]
pub struct Recipient {
    key: Key,
    how: Encryption,
}

impl Recipient {
    /// Encrypts a text as a compact JWE. `type` is its content type, such as `JWT` for one that is signed.
    ///
    /// # Errors
    /// [`KeyError::Crypto`].
    pub fn encrypt(&self, text: &str, r#type: Option<&str>) -> Result<String, KeyError> {
        let Encryption { wrapping, content } = self.how;
        let mut header = json!({ "typ": "JWT", "alg": wrapping.name(), "enc": content.name() });
        let kid = match &self.key {
            Key::Public(key) => key.kid.as_deref(),
            Key::Shared(_) => None,
        };
        let named = [("kid", kid), ("cty", r#type)];
        for (name, value) in named.into_iter().filter_map(|(name, value)| Some((name, value?))) {
            header[name] = value.into();
        }
        let (key, wrapped) = match &self.key {
            Key::Public(public) if wrapping.is_rsa() => self.enclosed(public)?,
            Key::Public(public) => self.agreed(public, &mut header)?,
            Key::Shared(shared) if wrapping == Wrapping::Shared => (shared.clone(), Vec::new()),
            Key::Shared(shared) => self.wrapped(shared)?,
        };
        let header = URL_SAFE_NO_PAD.encode(header.to_string());
        let [nonce, sealed, tag] = content.seal(&key, header.as_bytes(), text)?;
        let [wrapped, nonce, sealed, tag] = [wrapped, nonce, sealed, tag].map(|part| URL_SAFE_NO_PAD.encode(part));
        Ok(format!("{header}.{wrapped}.{nonce}.{sealed}.{tag}"))
    }

    /// Returns a new key, and its encryption with RSA.
    fn enclosed(&self, public: &PublicKey) -> Result<(Zeroizing<Vec<u8>>, Vec<u8>), KeyError> {
        let key = self.how.content.new_key();
        let public = PublicEncryptingKey::from_der(&public.bytes).map_err(|_| KeyError::Crypto)?;
        let public = OaepPublicEncryptingKey::new(public)?;
        let padding = self.how.padding().ok_or(KeyError::Missing)?;
        let mut wrapped = vec![0; public.ciphertext_size()];
        let length = public.encrypt(padding, &key, &mut wrapped, None)?.len();
        wrapped.truncate(length);
        Ok((key, wrapped))
    }

    /// Agrees on a key with a key pair of its own, which goes into the header (RFC 7518 §4.6).
    fn agreed(&self, public: &PublicKey, header: &mut Value) -> Result<(Zeroizing<Vec<u8>>, Vec<u8>), KeyError> {
        let (curve, name): (&agreement::Algorithm, _) = match public.kind {
            Algorithm::ES256 => (&ECDH_P256, "P-256"),
            Algorithm::ES384 => (&ECDH_P384, "P-384"),
            Algorithm::ES512 => (&ECDH_P521, "P-521"),
            _ => return Err(KeyError::Missing),
        };
        let private = EphemeralPrivateKey::generate(curve, &SystemRandom::new())?;
        let point = private.compute_public_key()?;
        let point = point.as_ref().get(1..).unwrap_or_default();
        let (x, y) = point.split_at_checked(point.len() / 2).ok_or(KeyError::Crypto)?;
        let [x, y] = [x, y].map(|part| URL_SAFE_NO_PAD.encode(part));
        header["epk"] = json!({ "kty": "EC", "crv": name, "x": x, "y": y });
        let (purpose, length) = self.how.agreement().ok_or(KeyError::Missing)?;
        let peer = UnparsedPublicKey::new(curve, &public.bytes);
        let shared = agree_ephemeral(private, peer, KeyError::Crypto, |secret| {
            Ok(derived(secret, purpose, length, [&[], &[]]))
        })?;
        if self.how.wrapping == Wrapping::Agreed { Ok((shared, Vec::new())) } else { self.wrapped(&shared) }
    }

    /// Returns a new key, and its encryption with a key that both sides know.
    fn wrapped(&self, shared: &[u8]) -> Result<(Zeroizing<Vec<u8>>, Vec<u8>), KeyError> {
        let key = self.how.content.new_key();
        let mut wrapped = vec![0; key.len() + 8];
        KeyEncryptionKey::new(block_cipher(shared), shared)?.wrap(&key, &mut wrapped)?;
        Ok((key, wrapped))
    }
}

/// Returns the cipher that wraps keys with a key of this length.
pub(super) fn block_cipher(key: &[u8]) -> &'static key_wrap::AesBlockCipher {
    if key.len() == 16 { &key_wrap::AES_128 } else { &key_wrap::AES_256 }
}

/// Derives a key from an agreed secret: the Concat KDF (RFC 7518 §4.6.2). `parties` is what the header says about sender
/// and recipient (`apu`, `apv`).
pub(super) fn derived(secret: &[u8], purpose: &str, length: usize, parties: [&[u8]; 2]) -> Zeroizing<Vec<u8>> {
    let number = |value: usize| u32::try_from(value).unwrap_or_default().to_be_bytes();
    let [sender, recipient] = parties;
    let texts = [purpose.as_bytes(), sender, recipient].map(|text| [&number(text.len())[..], text].concat());
    let information = [texts.concat(), number(length * 8).to_vec()].concat();
    let round = |count: usize| digest(&SHA256, &[&number(count), secret, &information].concat());
    let mut key = Zeroizing::new(Vec::with_capacity(64));
    for count in 1..=length.div_ceil(32) {
        key.extend_from_slice(round(count).as_ref());
    }
    key.truncate(length);
    key
}
