//! Responses of browsers and apps: text, or JSON that contains the same text.
//!
//! | answer                                                                               | meaning                 |
//! |--------------------------------------------------------------------------------------|-------------------------|
//! | `unsupported`                                                                        | there is no WebAuthn    |
//! | `ERROR::{name}:{message}`                                                            | the browser has refused |
//! | `{client data}::{attestation}::{credential id}[::{device name}]`                     | registration            |
//! | `{client data}::{authenticator data}::{signature}::{credential id}[::{user handle}]` | authentication          |
//! | `{"authenticatorAttachment": …, "legacyData": "{one of these}"}`                     | the same                |
//!
//! Binary parts are signed byte numbers with commas.

use quorate_base::text::json;
use serde_json::Value;

/// Longest report of a browser that is kept, characters.
const MAX_ERROR: usize = 1000;

/// Longest name of a device, characters.
const MAX_NAME: usize = 100;

/// Kinds of authenticators: part of the device, or apart from it.
const ATTACHMENTS: [&str; 2] = ["platform", "cross-platform"];

/// Largest number of values in an answer as JSON.
const MAX_VALUES: usize = 16;

/// Reason why a client has no answer.
#[derive(Debug, PartialEq, Eq)]
pub enum ClientError {
    /// It has no WebAuthn.
    Unsupported,
    /// It could not do it, or the user did not want to: name and message of the exception.
    Error(String),
}

/// Reads signed byte numbers.
fn bytes(numbers: &str) -> Option<Vec<u8>> {
    numbers.split(',').map(|number| number.trim().parse::<i8>().ok().map(i8::cast_unsigned)).collect()
}

/// Response to check.
#[derive(Debug, PartialEq, Eq)]
pub struct CredentialResponse {
    text: String,
    /// Kind of the authenticator, if the client tells.
    pub attachment: Option<String>,
}

/// Parts of the answer to a registration.
#[derive(Debug, PartialEq, Eq)]
pub struct Registered<'t> {
    /// Client data, as text.
    pub client_data: &'t str,
    /// Attestation object.
    pub attestation: Vec<u8>,
    /// Credential id in base64url.
    pub credential: &'t str,
    /// Name that the user has given to the device.
    pub name: Option<String>,
}

/// Parts of the answer to an authentication.
#[derive(Debug, PartialEq, Eq)]
pub struct Signed<'t> {
    /// Client data, as text.
    pub client_data: &'t str,
    /// Authenticator data.
    pub authenticator_data: Vec<u8>,
    /// Signature.
    pub signature: Vec<u8>,
    /// Credential id in base64url.
    pub credential: &'t str,
    /// User handle, which only discoverable credentials always have.
    pub user: Option<&'t str>,
}

impl CredentialResponse {
    /// Reads an answer.
    ///
    /// # Errors
    /// If the client says that it has none.
    pub fn read(answer: &str) -> Result<Self, ClientError> {
        let wrapped = json::object(answer.as_bytes(), MAX_VALUES);
        let member = |name: &str| wrapped.as_ref()?.get(name).and_then(Value::as_str);
        let text = member("legacyData").unwrap_or(answer);
        match text.strip_prefix("ERROR::") {
            Some(error) => Err(ClientError::Error(error.chars().take(MAX_ERROR).collect())),
            None if text == "unsupported" => Err(ClientError::Unsupported),
            None => {
                let attachment = member("authenticatorAttachment").filter(|kind| ATTACHMENTS.contains(kind));
                Ok(Self { text: text.to_owned(), attachment: attachment.map(str::to_owned) })
            }
        }
    }

    /// Splits the answer to a registration; `None` if it is none.
    pub fn registered(&self) -> Option<Registered<'_>> {
        let mut parts = self.text.splitn(4, "::");
        Some(Registered {
            client_data: parts.next()?,
            attestation: bytes(parts.next()?)?,
            credential: parts.next()?,
            name: parts.next().map(|name| name.trim().chars().filter(|c| !c.is_control()).take(MAX_NAME).collect()),
        })
    }

    /// Splits the answer to an authentication; `None` if it is none.
    pub fn signed(&self) -> Option<Signed<'_>> {
        let mut parts = self.text.splitn(5, "::");
        Some(Signed {
            client_data: parts.next()?,
            authenticator_data: bytes(parts.next()?)?,
            signature: bytes(parts.next()?)?,
            credential: parts.next()?,
            user: parts.next().filter(|user| !user.is_empty()),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn done(answer: &str) -> CredentialResponse {
        CredentialResponse::read(answer).expect("an answer")
    }

    #[test]
    fn text_and_json_say_the_same() {
        let text = r#"{"type":"webauthn.create"}::-93,99, 127,-128::aWQ::My key::2"#;
        let wrapped = serde_json::json!({"authenticatorAttachment": "platform", "legacyData": text}).to_string();
        for (answer, attachment) in [(text, None), (&wrapped, Some("platform"))] {
            let done = done(answer);
            assert_eq!(done.attachment.as_deref(), attachment);
            let registered = done.registered().expect("a registration");
            assert_eq!(registered.client_data, r#"{"type":"webauthn.create"}"#);
            assert_eq!((&*registered.attestation, registered.credential), (&[0xa3, 99, 127, 128][..], "aWQ"));
            assert_eq!(registered.name.as_deref(), Some("My key::2"));
        }
        let signed = done("{}::1::-1::aWQ");
        let signed = signed.signed().expect("an authentication");
        assert_eq!((signed.authenticator_data, signed.signature, signed.user), (vec![1], vec![255], None));
        assert_eq!(done("{}::1::2::aWQ::ZGVtbw").signed().and_then(|signed| signed.user), Some("ZGVtbw"));
        assert_eq!(done("{}::1::2::aWQ::").signed().and_then(|signed| signed.user), None);
    }

    #[test]
    fn clients_say_why_there_is_no_answer() {
        assert_eq!(CredentialResponse::read("unsupported"), Err(ClientError::Unsupported));
        let error = "NotAllowedError:The operation either timed out or was not allowed.";
        assert_eq!(CredentialResponse::read(&format!("ERROR::{error}")), Err(ClientError::Error(error.into())));
        let long = CredentialResponse::read(&format!("ERROR::{}", "é".repeat(5000)));
        assert_eq!(long, Err(ClientError::Error("é".repeat(MAX_ERROR))));
    }

    #[test]
    fn what_is_no_answer_has_no_parts() {
        for text in
            ["", "webAuthnOutcome", "false", "{}::1", "{}::1,,2::x", "{}::128::x", "{}::0x1::x", "::::", "{}::::x"]
        {
            assert_eq!((done(text).registered(), done(text).signed()), (None, None), "{text:?}");
        }
    }
}
