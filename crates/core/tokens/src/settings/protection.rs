//! Settings of a client for responses that it gets as JWTs: userinfo and introspection.

use super::config::{client::SigningClientConfig, values::ResponseFormat};
use quorate_crypto::jose::{SignatureAlgorithm, jwe::Encryption};

/// Form in which a client gets a kind of response.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Protection {
    /// Signed with this algorithm.
    Signed(SignatureAlgorithm),
    /// Encrypted for the client.
    Encrypted(Encryption),
    /// Signed and then encrypted.
    Both(SignatureAlgorithm, Encryption),
    /// A form that is not served.
    Unknown,
}

impl Protection {
    /// Returns the form of userinfo responses; `None` for JSON. `fallback` signs if no algorithm is named.
    pub(super) fn userinfo(signing: &SigningClientConfig, fallback: Option<SignatureAlgorithm>) -> Option<Self> {
        let algorithm = signing.userinfo_signed_response_alg.as_deref().map_or(fallback, SignatureAlgorithm::parse);
        let encryption = Encryption::parse(
            signing.userinfo_encrypted_response_alg.as_deref(),
            Some(&signing.userinfo_encrypted_response_encryption_algorithm),
        );
        Self::new(signing.userinfo_response_format, algorithm, encryption)
    }

    /// Returns the form of introspection responses; `None` for JSON.
    pub(super) fn introspection(signing: &SigningClientConfig) -> Option<Self> {
        let algorithm = SignatureAlgorithm::parse(&signing.token_introspection_signed_response_alg);
        let encryption = Encryption::parse(
            Some(&signing.token_introspection_encrypted_response_alg),
            Some(&signing.token_introspection_encrypted_response_encryption_algorithm),
        );
        Self::new(signing.token_introspection_response_format, algorithm, encryption)
    }

    fn new(
        format: ResponseFormat,
        algorithm: Option<SignatureAlgorithm>,
        encryption: Option<Encryption>,
    ) -> Option<Self> {
        let form = match format {
            ResponseFormat::Json => return None,
            ResponseFormat::Signed => algorithm.map(Self::Signed),
            ResponseFormat::Encrypted => encryption.map(Self::Encrypted),
            ResponseFormat::SignedThenEncrypted => {
                algorithm.zip(encryption).map(|(signed, how)| Self::Both(signed, how))
            }
        };
        Some(form.unwrap_or(Self::Unknown))
    }
}
