//! Keys, passwords and secrets: creating, checking and storing them.

pub mod authorities;
pub mod distinguished_name;
pub mod encrypted_attribute;
pub mod jose;
mod key_error;
pub mod keys;
pub mod macaroon;
pub mod password_schemes;
pub mod passwords;
pub mod pem;
pub mod refresh;
pub mod revocation;
pub mod secrets;
pub mod ssh;
pub mod thumbprint;
pub mod webauthn;
pub mod xml_signature;
