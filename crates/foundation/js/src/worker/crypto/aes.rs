//! AES for scripts. Without a mode it is ECB, as in Java.

use super::Algorithm;
use aws_lc_rs::{
    aead::{self, Aad, LessSafeKey, Nonce, UnboundKey},
    cipher::{self, EncryptionContext, PaddedBlockDecryptingKey, PaddedBlockEncryptingKey, UnboundCipherKey},
    iv::FixedLength,
};

/// Encrypts or decrypts. Returns `None` whatever is wrong.
pub fn run(encrypts: bool, mode: &str, algorithm: &Algorithm, key: &[u8], mut data: Vec<u8>) -> Option<Vec<u8>> {
    let (block, gcm) = match key.len() {
        16 => (&cipher::AES_128, &aead::AES_128_GCM),
        24 => (&cipher::AES_192, &aead::AES_192_GCM),
        32 => (&cipher::AES_256, &aead::AES_256_GCM),
        _ => return None,
    };
    if mode == "AES-GCM" {
        let key = LessSafeKey::new(UnboundKey::new(gcm, key).ok()?);
        let nonce = Nonce::try_assume_unique_for_key(&algorithm.iv).ok()?;
        let aad = Aad::from(algorithm.additional_data.as_slice());
        if !encrypts {
            return Some(key.open_in_place(nonce, aad, &mut data).ok()?.to_vec());
        }
        key.seal_in_place_append_tag(nonce, aad, &mut data).ok()?;
        return Some(data);
    }
    let (key, is_cbc) = (UnboundCipherKey::new(block, key).ok()?, mode == "AES-CBC");
    let context = match is_cbc {
        true => EncryptionContext::Iv128(FixedLength::try_from(algorithm.iv.as_slice()).ok()?),
        false => EncryptionContext::None,
    };
    if encrypts {
        let key =
            if is_cbc { PaddedBlockEncryptingKey::cbc_pkcs7(key) } else { PaddedBlockEncryptingKey::ecb_pkcs7(key) };
        key.ok()?.less_safe_encrypt(&mut data, context).ok()?;
        return Some(data);
    }
    let key = if is_cbc { PaddedBlockDecryptingKey::cbc_pkcs7(key) } else { PaddedBlockDecryptingKey::ecb_pkcs7(key) };
    Some(key.ok()?.decrypt(&mut data, context.into()).ok()?.to_vec())
}
