//! JSON Web Encryption (RFC 7516). Every JWE is encrypted and decrypted here; `jsonwebtoken` has no JWE (ADR 40).
//!
//! | source          | requirement                                                | implemented in         |
//! |-----------------|------------------------------------------------------------|------------------------|
//! | RFC 7516 §7.1   | the compact serialization                                  | `compact`              |
//! | RFC 7518 §5     | AES-GCM, and AES-CBC with HMAC                             | [`ContentAlgorithm`]   |
//! | RFC 7518 §4.3   | `RSA-OAEP`, `RSA-OAEP-256`; never `RSA1_5` (RFC 8725 §3.2) | [`KeyAlgorithm`]       |
//! | RFC 7518 §4.6   | `ECDH-ES`, also with `A128KW` and `A256KW`                 | [`KeyAlgorithm`]       |
//! | OIDC Core §10.2 | `dir`, `A128KW`, `A256KW` with the client's secret         | [`KeyAlgorithm`]       |
//! | RFC 7516 §5.1   | encryption for another party                               | [`Recipient`]          |
//! | RFC 7516 §5.2   | decryption of what another party has sent                  | [`DecryptionKey`]      |
//! | RFC 7518 §4.5   | data that only this cluster reads                          | [`direct`]             |

mod algorithm;
mod compact;
mod content;
mod decryption;
pub mod direct;
mod encryption;
mod key_management;

pub use algorithm::{Encryption, KeyAlgorithm};
pub use content::ContentAlgorithm;
pub use decryption::{DecryptionKey, decrypt_with_secret};
pub use encryption::Recipient;

#[cfg(test)]
pub(super) use {
    compact::Jwe,
    decryption::{decrypt_ecdh, decrypt_symmetric},
};
