//! AES Key Wrap (RFC 7518 §4.4) and the key derivation of ECDH-ES (§4.6.2).

use crate::key_error::KeyError;
use aws_lc_rs::{
    digest::{SHA256, digest},
    key_wrap::{AES_128, AES_256, AesKek, KeyWrap},
};
use zeroize::Zeroizing;

/// Bytes that wrapping adds to a key.
const OVERHEAD: usize = 8;

fn key_encryption_key(key: &[u8]) -> Result<AesKek, KeyError> {
    Ok(AesKek::new(if key.len() == 16 { &AES_128 } else { &AES_256 }, key)?)
}

/// Encrypts a content encryption key with a shared key.
pub(super) fn wrap_key(shared: &[u8], key: &[u8]) -> Result<Vec<u8>, KeyError> {
    let mut wrapped = vec![0; key.len() + OVERHEAD];
    key_encryption_key(shared)?.wrap(key, &mut wrapped)?;
    Ok(wrapped)
}

/// Decrypts the output of [`wrap_key`].
pub(super) fn unwrap_key(shared: &[u8], wrapped: &[u8]) -> Option<Zeroizing<Vec<u8>>> {
    let mut key = Zeroizing::new(vec![0; wrapped.len().checked_sub(OVERHEAD)?]);
    key_encryption_key(shared).ok()?.unwrap(wrapped, &mut key).ok()?;
    Some(key)
}

/// Derives a key from an agreed secret. `parties` are the headers `apu` and `apv`.
pub(super) fn concat_kdf(secret: &[u8], algorithm: &str, length: usize, parties: [&[u8]; 2]) -> Zeroizing<Vec<u8>> {
    let number = |value: usize| u32::try_from(value).unwrap_or_default().to_be_bytes();
    let [sender, recipient] = parties;
    let texts = [algorithm.as_bytes(), sender, recipient].map(|text| [&number(text.len())[..], text].concat());
    let information = [texts.concat(), number(length * 8).to_vec()].concat();
    let round = |count: usize| digest(&SHA256, &[&number(count), secret, &information].concat());
    let mut key = Zeroizing::new(Vec::with_capacity(64));
    for count in 1..=length.div_ceil(32) {
        key.extend_from_slice(round(count).as_ref());
    }
    key.truncate(length);
    key
}
