//! Passkeys: verifies authenticator responses (W3C Web Authentication, Level 3), as the relying party does.
//!
//! | section         | requirement                                                                | implemented in          |
//! |-----------------|----------------------------------------------------------------------------|-------------------------|
//! | §5.8.1          | client data: operation, challenge and origin are those of this attempt     | `client_data`           |
//! | §5.10           | a page inside a page of another origin may not ask                         | `client_data`           |
//! | §6.1            | authenticator data: relying party, flags, counter                          | [`authenticator::Data`] |
//! | §6.5.1          | new credential: id of at most 1023 bytes, public key                       | [`authenticator::Data`] |
//! | RFC 9053 §2, §7 | keys and algorithms                                                        | [`cose`]                |
//! | §8.2, 8.6, 8.7  | attestation: `packed`, `fido-u2f`, `none`                                  | [`attestation`]         |
//! | §7.1            | registration                                                               | [`register`]            |
//! | §7.2            | authentication                                                             | [`authenticate`]        |
//! | §6.1.1          | a counter that does not grow hints at a copied key                         | whoever stores it       |
//!
//! CBOR is read without recursion and without memory of its own, so a hostile response costs no more than its length.

pub mod attestation;
pub mod authenticator;
pub mod cose;
pub mod testing;
#[cfg(test)]
mod tests;

use crate::{
    jose::PublicKey,
    keys::Algorithm,
    secrets::{equal, sha256},
};
use attestation::Attested;
use authenticator::{Data, Flags};
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use quorate_base::text::json;
use serde_json::Value;

/// Largest number of values in client data. Browsers write five or six.
const MAX_VALUES: usize = 64;

/// Longest origin that is repeated in a message, characters.
const MAX_ORIGIN: usize = 200;

/// Reason why an authenticator's response is rejected, for operators.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum VerificationError {
    /// The client data are no JSON object, or of another ceremony.
    #[error("the client data cannot be read, or belong to another operation")]
    ClientData,
    /// The response belongs to another attempt.
    #[error("the challenge is not that of this attempt")]
    Challenge,
    /// The page that asked is not one of ours.
    #[error("the origin {0} is not accepted")]
    Origin(String),
    /// The page that asked was part of a page of another origin.
    #[error("the page was in a cross-origin frame")]
    CrossOrigin,
    /// The authenticator data are invalid.
    #[error("the authenticator data cannot be read")]
    AuthenticatorData,
    /// The credential belongs to another site.
    #[error("the credential is for another relying party")]
    RelyingParty,
    /// The user has not touched the authenticator.
    #[error("the user was not present")]
    NotPresent,
    /// The authenticator has asked for no PIN or fingerprint.
    #[error("the user was not verified")]
    NotVerified,
    /// The credential is not registered, or belongs to another user.
    #[error("the user has no such credential")]
    Unknown,
    /// The key is invalid, or its algorithm was not offered.
    #[error("the public key is invalid, or its algorithm is not accepted")]
    Key,
    /// The attestation is invalid, or of a format that cannot be verified.
    #[error("the attestation is invalid, or cannot be verified here")]
    Attestation,
    /// No trusted CA vouches for the authenticator.
    #[error("no CA of trustStoreAlias has issued a certificate to the authenticator")]
    Manufacturer,
    /// The signature is wrong.
    #[error("the signature is wrong")]
    Signature,
}

/// Expected values in a response.
pub struct Expected<'e> {
    /// Challenge of this attempt.
    pub challenge: &'e [u8],
    /// Returns the id of the relying party for pages of an origin; `None` if they may not ask.
    pub relying_party: &'e dyn Fn(&str) -> Option<String>,
    /// Whether the authenticator must have verified the user, for example by a PIN.
    pub needs_verification: bool,
}

/// A new credential.
#[derive(Clone, Debug, PartialEq)]
pub struct Credential {
    /// Its id, chosen by the authenticator.
    pub id: Vec<u8>,
    /// Public key, as JWK.
    pub key: Value,
    /// Algorithm of its signatures.
    pub algorithm: Algorithm,
    /// Model of the authenticator (AAGUID), unless it is withheld.
    pub model: [u8; 16],
    /// Number of signatures so far; authenticators may always say zero.
    pub counter: u32,
    /// Flags of the authenticator data.
    pub flags: Flags,
    /// Signer of its attestation.
    pub attested: Attested,
}

/// A valid signature.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Assertion {
    /// Number of signatures so far; authenticators may always say zero.
    pub counter: u32,
    /// Flags of the authenticator data.
    pub flags: Flags,
}

impl Expected<'_> {
    /// Checks client data, and returns the id of the relying party.
    fn client_data(&self, text: &str, operation: &str) -> Result<String, VerificationError> {
        let data = json::object(text.as_bytes(), MAX_VALUES).ok_or(VerificationError::ClientData)?;
        let text = |name: &str| data.get(name).and_then(Value::as_str);
        if text("type") != Some(operation) {
            return Err(VerificationError::ClientData);
        }
        let challenge = text("challenge").and_then(|challenge| URL_SAFE_NO_PAD.decode(challenge).ok());
        if !challenge.is_some_and(|challenge| equal(&challenge, self.challenge)) {
            return Err(VerificationError::Challenge);
        }
        if data.get("crossOrigin").is_some_and(|crosses| *crosses != false) || data.contains_key("topOrigin") {
            return Err(VerificationError::CrossOrigin);
        }
        let origin = text("origin").unwrap_or_default();
        let told = || origin.chars().take(MAX_ORIGIN).flat_map(char::escape_debug).collect();
        (self.relying_party)(origin).ok_or_else(|| VerificationError::Origin(told()))
    }

    /// Checks whom the authenticator data are for, and who was there.
    fn presence(&self, data: &Data<'_>, relying_party: &str) -> Result<(), VerificationError> {
        match data.flags {
            _ if !equal(data.relying_party, &sha256(relying_party.as_bytes())) => Err(VerificationError::RelyingParty),
            flags if !flags.has(Flags::PRESENT) => Err(VerificationError::NotPresent),
            flags if self.needs_verification && !flags.has(Flags::VERIFIED) => Err(VerificationError::NotVerified),
            _ => Ok(()),
        }
    }
}

/// Checks the response to `navigator.credentials.create()`. With `is_attested`, the attestation must be valid; without,
/// nobody has asked for it, and it proves nothing.
///
/// # Errors
/// The first requirement that is not met.
pub fn register(
    expected: &Expected<'_>,
    client_data: &str,
    attestation: &[u8],
    accepted: &[Algorithm],
    is_attested: bool,
) -> Result<Credential, VerificationError> {
    let relying_party = expected.client_data(client_data, "webauthn.create")?;
    let object = attestation::Object::parse(attestation).ok_or(VerificationError::Attestation)?;
    let data = Data::parse(object.data).ok_or(VerificationError::AuthenticatorData)?;
    expected.presence(&data, &relying_party)?;
    let created = data.created.ok_or(VerificationError::AuthenticatorData)?;
    let (algorithm, key) = cose::key(created.key).ok_or(VerificationError::Key)?;
    if !PublicKey::parse(&key).is_some_and(|public| accepted.contains(&algorithm) && public.supports(algorithm)) {
        return Err(VerificationError::Key);
    }
    let mut credential = Credential {
        id: created.id.to_vec(),
        key,
        algorithm,
        model: *created.model,
        counter: data.counter,
        flags: data.flags,
        attested: Attested::None,
    };
    if is_attested {
        let attested = object.verify(&credential, &sha256(client_data.as_bytes()));
        credential.attested = attested.ok_or(VerificationError::Attestation)?;
    }
    Ok(credential)
}

/// Checks the response to `navigator.credentials.get()` against the public key of the credential.
///
/// # Errors
/// The first requirement that is not met.
pub fn authenticate(
    expected: &Expected<'_>,
    client_data: &str,
    authenticator_data: &[u8],
    signature: &[u8],
    key: &Value,
    algorithm: Algorithm,
) -> Result<Assertion, VerificationError> {
    let relying_party = expected.client_data(client_data, "webauthn.get")?;
    let data = Data::parse(authenticator_data).ok_or(VerificationError::AuthenticatorData)?;
    expected.presence(&data, &relying_party)?;
    let key = PublicKey::parse(key).ok_or(VerificationError::Key)?;
    let message = [authenticator_data, &sha256(client_data.as_bytes())].concat();
    match key.verify_der(algorithm, &message, signature) {
        true => Ok(Assertion { counter: data.counter, flags: data.flags }),
        false => Err(VerificationError::Signature),
    }
}
