//! JWEs that only this cluster reads: `dir` and `A256GCM`, with a key that the caller has derived from the key ring.
//! The header cannot choose other algorithms.

use super::{
    algorithm::{Encryption, KeyAlgorithm},
    compact::{self, Jwe},
    content::ContentAlgorithm,
};
use crate::key_error::KeyError;
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use serde_json::json;
use zeroize::Zeroizing;

const ENCRYPTION: Encryption = Encryption { key: KeyAlgorithm::Direct, content: ContentAlgorithm::A256Gcm };

/// `{"typ":"JWT","alg":"dir","enc":"A256GCM"}` in base64url: the header of journey states and persistent cookies.
pub const HEADER_WITHOUT_KID: &str = "eyJ0eXAiOiJKV1QiLCJhbGciOiJkaXIiLCJlbmMiOiJBMjU2R0NNIn0";

/// Encrypts `plaintext` as a JWE with the header [`HEADER_WITHOUT_KID`].
///
/// # Errors
/// [`KeyError::Crypto`].
pub fn encrypt(key: &[u8; 32], plaintext: &[u8]) -> Result<String, KeyError> {
    compact::encrypt(HEADER_WITHOUT_KID, ENCRYPTION.content, key, &[], plaintext)
}

/// Decrypts the output of [`encrypt`].
pub fn decrypt(key: &[u8; 32], jwe: &str) -> Option<Vec<u8>> {
    Jwe::parse(jwe).filter(|jwe| jwe.encoded_header == HEADER_WITHOUT_KID)?.decrypt(key)
}

/// Encrypts a signed JWT as a nested JWT (RFC 7519 §5.2) whose header has a key id.
pub(crate) fn encrypt_nested(key: &[u8; 32], kid: &str, jwt: &str) -> Result<String, KeyError> {
    let [alg, enc] = ENCRYPTION.names();
    let header = json!({ "typ": "JWT", "cty": "JWT", "alg": alg, "enc": enc, "kid": kid });
    compact::encrypt(&URL_SAFE_NO_PAD.encode(header.to_string()), ENCRYPTION.content, key, &[], jwt.as_bytes())
}

/// Decrypts the output of [`encrypt_nested`] with the key that `find_key` returns for its key id.
pub(crate) fn decrypt_nested(jwe: &str, find_key: impl FnOnce(&str) -> Option<Zeroizing<[u8; 32]>>) -> Option<String> {
    let jwe = Jwe::parse(jwe).filter(|jwe| jwe.encryption == ENCRYPTION)?;
    let key = find_key(jwe.header.get("kid")?.as_str()?)?;
    String::from_utf8(jwe.decrypt(&*key)?).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_header_cannot_choose_another_algorithm() {
        let key = [7; 32];
        let nested = |jwe: &str| decrypt_nested(jwe, |_| Some(key.into()));
        let [plain, with_kid] = [encrypt(&key, b"a"), encrypt_nested(&key, "k", "a")].map(|jwe| jwe.expect("encrypts"));
        assert_eq!((decrypt(&key, &plain), nested(&plain)), (Some(b"a".to_vec()), None));
        assert_eq!((decrypt(&key, &with_kid), nested(&with_kid)), (None, Some("a".to_owned())));
        assert_eq!(decrypt(&key, &plain.replacen("..", ".AAAA.", 1)), None, "an encrypted key");
        // This algorithm also has a key of 32 bytes.
        let header = URL_SAFE_NO_PAD.encode(json!({ "alg": "dir", "enc": "A128CBC-HS256", "kid": "k" }).to_string());
        let other = compact::encrypt(&header, ContentAlgorithm::A128Cbc, &key, &[], b"a").expect("encrypts");
        assert_eq!((decrypt(&key, &other), nested(&other)), (None, None));
    }
}
