//! Content encryption (RFC 7518 §5): AES-GCM, and AES-CBC with HMAC.

use crate::{key_error::KeyError, secrets};
use aws_lc_rs::{
    aead::{self, AES_128_GCM, AES_192_GCM, AES_256_GCM, Aad, LessSafeKey, NONCE_LEN, Nonce, UnboundKey},
    cipher::{
        self, AES_128, AES_192, AES_256, DecryptionContext, PaddedBlockDecryptingKey, PaddedBlockEncryptingKey,
        UnboundCipherKey,
    },
    hmac,
    iv::FixedLength,
};
use quorate_base::host;
use zeroize::Zeroizing;

/// Length of the tag of AES-GCM, bytes.
const TAG: usize = 16;

/// Content encryption algorithm: the header `enc`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ContentAlgorithm {
    /// `A128GCM`
    A128Gcm,
    /// `A192GCM`
    A192Gcm,
    /// `A256GCM`
    A256Gcm,
    /// `A128CBC-HS256`
    A128Cbc,
    /// `A192CBC-HS384`
    A192Cbc,
    /// `A256CBC-HS512`
    A256Cbc,
}

impl ContentAlgorithm {
    pub(super) const ALL: [Self; 6] =
        [Self::A128Gcm, Self::A192Gcm, Self::A256Gcm, Self::A128Cbc, Self::A192Cbc, Self::A256Cbc];

    /// Names of all algorithms.
    pub const NAMES: [&str; 6] = ["A128GCM", "A192GCM", "A256GCM", "A128CBC-HS256", "A192CBC-HS384", "A256CBC-HS512"];

    pub(super) const fn name(self) -> &'static str {
        Self::NAMES[self as usize]
    }

    /// Length of the key, bytes.
    pub(super) const fn key_length(self) -> usize {
        match self {
            Self::A128Gcm => 16,
            Self::A192Gcm => 24,
            Self::A256Gcm | Self::A128Cbc => 32,
            Self::A192Cbc => 48,
            Self::A256Cbc => 64,
        }
    }

    /// Returns a random key.
    pub(super) fn new_key(self) -> Zeroizing<Vec<u8>> {
        let random = Zeroizing::new(host::random::<64>());
        Zeroizing::new(random.iter().copied().take(self.key_length()).collect())
    }

    /// Encrypts `plaintext`. Returns nonce, ciphertext and tag.
    pub(super) fn encrypt(self, key: &[u8], header: &[u8], plaintext: &[u8]) -> Result<[Vec<u8>; 3], KeyError> {
        let mut text = plaintext.to_vec();
        let Some(gcm) = self.gcm() else { return self.encrypt_cbc(key, header, text) };
        // Random, because a `dir` key encrypts many messages.
        let nonce = host::random::<NONCE_LEN>();
        let key = LessSafeKey::new(UnboundKey::new(gcm, key)?);
        key.seal_in_place_append_tag(Nonce::assume_unique_for_key(nonce), Aad::from(header), &mut text)?;
        let tag = text.split_off(text.len().saturating_sub(TAG));
        Ok([nonce.to_vec(), text, tag])
    }

    /// RFC 7518 §5.2.2.1: the first half of the key is for the HMAC, whose first half is the tag.
    fn encrypt_cbc(self, key: &[u8], header: &[u8], mut text: Vec<u8>) -> Result<[Vec<u8>; 3], KeyError> {
        let (for_mac, for_text) = key.split_at_checked(key.len() / 2).ok_or(KeyError::Crypto)?;
        let encrypting = PaddedBlockEncryptingKey::cbc_pkcs7(UnboundCipherKey::new(self.block_cipher(), for_text)?)?;
        let DecryptionContext::Iv128(nonce) = encrypting.encrypt(&mut text)? else { return Err(KeyError::Crypto) };
        let nonce: &[u8; 16] = nonce.as_ref();
        let tag = self.tag(for_mac, header, nonce, &text);
        Ok([nonce.to_vec(), text, tag])
    }

    /// Decrypts a ciphertext; `None` if it was modified, or the key is wrong.
    pub(super) fn decrypt(self, key: &[u8], header: &[u8], [nonce, ciphertext, tag]: [&[u8]; 3]) -> Option<Vec<u8>> {
        let Some(gcm) = self.gcm() else { return self.decrypt_cbc(key, header, [nonce, ciphertext, tag]) };
        let mut text = [ciphertext, tag].concat();
        let nonce = Nonce::try_assume_unique_for_key(nonce).ok()?;
        let key = LessSafeKey::new(UnboundKey::new(gcm, key).ok()?);
        let length = key.open_in_place(nonce, Aad::from(header), &mut text).ok()?.len();
        text.truncate(length);
        (tag.len() == TAG).then_some(text)
    }

    /// RFC 7518 §5.2.2.2: the tag is checked before anything is decrypted.
    fn decrypt_cbc(self, key: &[u8], header: &[u8], [nonce, ciphertext, tag]: [&[u8]; 3]) -> Option<Vec<u8>> {
        let (for_mac, for_text) = key.split_at_checked(key.len() / 2)?;
        if !secrets::equal(&self.tag(for_mac, header, nonce, ciphertext), tag) {
            return None;
        }
        let decrypting =
            PaddedBlockDecryptingKey::cbc_pkcs7(UnboundCipherKey::new(self.block_cipher(), for_text).ok()?);
        let nonce = DecryptionContext::Iv128(FixedLength::try_from(nonce).ok()?);
        let mut text = ciphertext.to_vec();
        let length = decrypting.ok()?.decrypt(&mut text, nonce).ok()?.len();
        text.truncate(length);
        Some(text)
    }

    fn tag(self, key: &[u8], header: &[u8], nonce: &[u8], ciphertext: &[u8]) -> Vec<u8> {
        let mac = match self {
            Self::A192Cbc => hmac::HMAC_SHA384,
            Self::A256Cbc => hmac::HMAC_SHA512,
            _ => hmac::HMAC_SHA256,
        };
        let bits = u64::try_from(header.len()).unwrap_or_default() * 8;
        let whole = [header, nonce, ciphertext, &bits.to_be_bytes()].concat();
        let tag = hmac::sign(&hmac::Key::new(mac, key), &whole);
        tag.as_ref().get(..key.len()).unwrap_or_default().to_vec()
    }

    const fn block_cipher(self) -> &'static cipher::Algorithm {
        match self {
            Self::A192Cbc => &AES_192,
            Self::A256Cbc => &AES_256,
            _ => &AES_128,
        }
    }

    /// Returns the cipher; `None` for those with HMAC.
    const fn gcm(self) -> Option<&'static aead::Algorithm> {
        match self {
            Self::A128Gcm => Some(&AES_128_GCM),
            Self::A192Gcm => Some(&AES_192_GCM),
            Self::A256Gcm => Some(&AES_256_GCM),
            Self::A128Cbc | Self::A192Cbc | Self::A256Cbc => None,
        }
    }
}
