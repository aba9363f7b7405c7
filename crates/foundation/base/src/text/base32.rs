//! Base32 (RFC 4648 §6), without padding.

use data_encoding::BASE32_NOPAD;

/// Encodes `bytes`.
pub fn encode(bytes: &[u8]) -> String {
    BASE32_NOPAD.encode(bytes)
}

/// Decodes a secret as authenticator apps accept it: in either letter case, and with any spaces and padding.
pub fn decode(text: &str) -> Option<Vec<u8>> {
    BASE32_NOPAD.decode(text.replace([' ', '='], "").to_ascii_uppercase().as_bytes()).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Examples from RFC 4648 §10, without padding.
    #[test]
    fn base32_is_that_of_the_rfc() {
        for (plain, text) in [
            ("", ""),
            ("f", "MY"),
            ("fo", "MZXQ"),
            ("foo", "MZXW6"),
            ("foob", "MZXW6YQ"),
            ("fooba", "MZXW6YTB"),
            ("foobar", "MZXW6YTBOI"),
        ] {
            assert_eq!(encode(plain.as_bytes()), text);
        }
    }
}
