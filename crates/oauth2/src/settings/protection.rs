//! Settings of a client for responses that it gets as JWTs: userinfo and introspection.

use quorate_app::state::settings::Attributes;
use quorate_crypto::{
    jose::{SignatureAlgorithm, jwe::Encryption},
    keys::Algorithm,
};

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
    /// Reads the form of userinfo responses; `None` for JSON. `usual` signs if no algorithm is named.
    pub fn userinfo(signing: Attributes<'_>, usual: Option<SignatureAlgorithm>) -> Option<Self> {
        Self::read(signing, "userinfo", usual)
    }

    /// Reads the form of introspection responses; `None` for JSON.
    pub fn introspection(signing: Attributes<'_>) -> Option<Self> {
        Self::read(signing, "tokenIntrospection", Some(SignatureAlgorithm::Key(Algorithm::RS256)))
    }

    fn read(signing: Attributes<'_>, kind: &str, usual: Option<SignatureAlgorithm>) -> Option<Self> {
        let said = |what: &str| signing.text(&format!("{kind}{what}"));
        let algorithm = said("SignedResponseAlg").map_or(usual, SignatureAlgorithm::parse);
        let encryption =
            || Encryption::parse(said("EncryptedResponseAlg"), said("EncryptedResponseEncryptionAlgorithm"));
        let form = match said("ResponseFormat").unwrap_or("JSON") {
            "JSON" => return None,
            "SIGNED_JWT" => algorithm.map(Self::Signed),
            "ENCRYPTED_JWT" => encryption().map(Self::Encrypted),
            "SIGNED_THEN_ENCRYPTED_JWT" => algorithm.zip(encryption()).map(|(signed, how)| Self::Both(signed, how)),
            _ => None,
        };
        Some(form.unwrap_or(Self::Unknown))
    }
}
