//! JOSE: signed and encrypted JWTs, and their keys (ADR 40).
//!
//! | module            | job                                                                    |
//! |-------------------|------------------------------------------------------------------------|
//! | [`jws`]           | signs and verifies every JWS, with `jsonwebtoken`                      |
//! | [`jwe`]           | encrypts and decrypts every JWE                                        |
//! | [`jwk`]           | public keys of other parties, and the JWKs that this server publishes  |
//! | [`UnverifiedJwt`] | parses a JWT of another party, and chooses the keys that may verify it |
//! | [`claims`]        | the registered claims                                                  |
//! | [`validity`]      | `nbf` and `exp`, compared with the time that the caller passes         |

pub(crate) mod algorithm;
pub mod claims;
pub mod jwe;
pub mod jwk;
pub mod jws;
mod signature;
mod strict;
mod unverified;
pub mod validity;

pub use claims::RegisteredClaims;
pub use jwk::{KeySet, PublicKey};
pub use signature::{Mac, SignatureAlgorithm};
pub use unverified::UnverifiedJwt;

#[cfg(test)]
mod tests;
