//! Responses that a client gets as JWTs: userinfo, introspection.
//!
//! | source           | requirement                                    | implemented in                |
//! |------------------|------------------------------------------------|-------------------------------|
//! | OIDC Core §5.3.2 | userinfo signed, encrypted, or both            | [`Protection::userinfo`]      |
//! | RFC 9701 §5      | introspection likewise, with a type of its own | [`Protection::introspection`] |

use super::signer::{self, Signer};
use crate::{
    error::{Code, Error, Result},
    settings::{algorithms::JwtKind, client::Client, provider::Provider},
};
use quorate_app::{app::AppState, state::settings::Attributes};
use quorate_crypto::{
    jose::{SignatureAlgorithm, jwe::Encryption},
    keys::Algorithm,
};
use quorate_raft::RealmPath;
use serde::Serialize;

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

    /// Returns `claims` as a JWT of this type.
    ///
    /// # Errors
    /// `server_error` if the form is not served, or there is no key for it; `invalid_client` if the provider forbids it.
    pub async fn apply(
        self,
        app: &AppState,
        realm: &RealmPath,
        provider: &Provider,
        client: &Client,
        (kind, r#type): (JwtKind, &str),
        claims: &impl Serialize,
    ) -> Result<String> {
        match self {
            Self::Signed(algorithm) => provider.algorithms.check(kind, Some(algorithm), None)?,
            Self::Encrypted(how) => provider.algorithms.check(kind, None, Some(how))?,
            Self::Both(algorithm, how) => provider.algorithms.check(kind, Some(algorithm), Some(how))?,
            Self::Unknown => {}
        }
        match self {
            Self::Signed(algorithm) => {
                Signer::new(app, realm, provider, client, Some(algorithm))?.sign_as(r#type, claims)
            }
            Self::Both(algorithm, how) => {
                let signer = Signer::new(app, realm, provider, client, Some(algorithm))?;
                signer.encrypting(app, client, Some(how)).await?.sign_as(r#type, claims)
            }
            Self::Encrypted(how) => {
                let text = serde_json::to_string(claims).unwrap_or_default();
                Ok(signer::recipient(app, client, how).await?.encrypt(&text, None)?)
            }
            Self::Unknown => Err(Error::of(Code::ServerError)),
        }
    }
}
