//! NaCl's `crypto_secretbox` (XSalsa20 and Poly1305) for the key in a third-party caveat: nonce ‖ tag ‖ ciphertext.

use crypto_secretbox::{AeadInPlace, KeyInit, XSalsa20Poly1305};
use quorate_base::host;

pub(super) fn encrypt(key: &[u8; 32], mut message: [u8; 32]) -> Vec<u8> {
    let nonce = host::random::<24>();
    // Only associated data causes an error. The result would be empty, so the macaroon would not verify.
    let tag = XSalsa20Poly1305::new(key.into()).encrypt_in_place_detached(&nonce.into(), &[], &mut message);
    tag.map(|tag| [&nonce[..], &tag[..], &message[..]].concat()).unwrap_or_default()
}

pub(super) fn decrypt(key: &[u8; 32], encrypted: &[u8]) -> Option<[u8; 32]> {
    let (nonce, rest) = encrypted.split_first_chunk::<24>()?;
    let (tag, message) = rest.split_first_chunk::<16>()?;
    let mut message = <[u8; 32]>::try_from(message).ok()?;
    XSalsa20Poly1305::new(key.into()).decrypt_in_place_detached(nonce.into(), &[], &mut message, tag.into()).ok()?;
    Some(message)
}
