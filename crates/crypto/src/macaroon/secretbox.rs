//! NaCl's `crypto_secretbox` (XSalsa20 and Poly1305) for the key in a third-party caveat: nonce ‖ tag ‖ ciphertext.

use super::Key;
use crate::secrets;
use poly1305::{Poly1305, universal_hash::KeyInit};
use quorate_base::host;
use salsa20::{
    XSalsa20,
    cipher::{KeyIvInit, StreamCipher},
};

/// Returns the cipher, and the authenticator whose key is the beginning of the key stream.
fn start(key: &Key, nonce: &[u8; 24]) -> (XSalsa20, Poly1305) {
    let mut cipher = XSalsa20::new(key.into(), nonce.into());
    let mut one_time_key = Key::default();
    cipher.apply_keystream(&mut one_time_key);
    (cipher, Poly1305::new(&one_time_key.into()))
}

pub(super) fn seal(key: &Key, mut message: Key) -> Vec<u8> {
    let nonce = host::random();
    let (mut cipher, authenticator) = start(key, &nonce);
    cipher.apply_keystream(&mut message);
    [&nonce[..], &authenticator.compute_unpadded(&message)[..], &message[..]].concat()
}

pub(super) fn open(key: &Key, sealed: &[u8]) -> Option<Key> {
    let (nonce, rest) = sealed.split_first_chunk()?;
    let (tag, message) = rest.split_first_chunk::<16>()?;
    let mut message = Key::try_from(message).ok()?;
    let (mut cipher, authenticator) = start(key, nonce);
    secrets::equal(&authenticator.compute_unpadded(&message), tag).then(|| {
        cipher.apply_keystream(&mut message);
        message
    })
}
