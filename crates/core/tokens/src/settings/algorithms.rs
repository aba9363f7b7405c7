//! The provider's lists of algorithms for JWTs that clients get or send: for metadata, for registrations, and whenever
//! such a JWT is made or read.
//!
//! A list with AM's default entries restricts nothing. Every stored provider has these lists, and they lack algorithms
//! that clients use: EdDSA for ID tokens, PS256 for userinfo.

use super::config::provider::{AdvancedOidcConfig, OidcConfig};
use crate::error::{Code, Error, Result, invalid_metadata};
use quorate_app::state::settings::Key;
use quorate_crypto::jose::{SignatureAlgorithm, jwe::Encryption};
use serde_json::{Map, Value};
use std::collections::BTreeSet;

/// Kind of JWT.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum JwtKind {
    /// ID token.
    IdToken,
    /// Userinfo response.
    UserInfo,
    /// Introspection response (RFC 9701).
    Introspection,
    /// Authorization response (JARM).
    Authorization,
    /// Request object (RFC 9101).
    RequestObject,
}

/// Choice that a list restricts.
#[derive(Clone, Copy, Debug)]
enum Header {
    Signature,
    KeyAlgorithm,
    Content,
}

type Algorithms = Vec<Box<str>>;

/// Attributes with the lists. Signatures of request objects are in `RequestObjectSettings`.
const LISTS: [(JwtKind, Header, Key<Algorithms>); 14] = [
    (JwtKind::IdToken, Header::Signature, OidcConfig::supported_id_token_signing_algorithms()),
    (JwtKind::IdToken, Header::KeyAlgorithm, OidcConfig::supported_id_token_encryption_algorithms()),
    (JwtKind::IdToken, Header::Content, OidcConfig::supported_id_token_encryption_methods()),
    (JwtKind::UserInfo, Header::Signature, AdvancedOidcConfig::supported_userinfo_signing_algorithms()),
    (JwtKind::UserInfo, Header::KeyAlgorithm, AdvancedOidcConfig::supported_userinfo_encryption_algorithms()),
    (JwtKind::UserInfo, Header::Content, AdvancedOidcConfig::supported_userinfo_encryption_enc()),
    (
        JwtKind::Introspection,
        Header::Signature,
        AdvancedOidcConfig::supported_token_introspection_response_signing_algorithms(),
    ),
    (
        JwtKind::Introspection,
        Header::KeyAlgorithm,
        AdvancedOidcConfig::supported_token_introspection_response_encryption_algorithms(),
    ),
    (
        JwtKind::Introspection,
        Header::Content,
        AdvancedOidcConfig::supported_token_introspection_response_encryption_enc(),
    ),
    (
        JwtKind::Authorization,
        Header::Signature,
        AdvancedOidcConfig::supported_authorization_response_signing_algorithms(),
    ),
    (
        JwtKind::Authorization,
        Header::KeyAlgorithm,
        AdvancedOidcConfig::supported_authorization_response_encryption_algorithms(),
    ),
    (JwtKind::Authorization, Header::Content, AdvancedOidcConfig::supported_authorization_response_encryption_enc()),
    (
        JwtKind::RequestObject,
        Header::KeyAlgorithm,
        AdvancedOidcConfig::supported_request_parameter_encryption_algorithms(),
    ),
    (JwtKind::RequestObject, Header::Content, AdvancedOidcConfig::supported_request_parameter_encryption_enc()),
];

/// List that an administrator has changed.
#[derive(Clone, Debug)]
struct Restriction {
    kind: JwtKind,
    header: Header,
    attribute: &'static str,
    allowed: BTreeSet<Box<str>>,
}

impl Restriction {
    /// Returns the names of its members in the provider's metadata and in a client's.
    fn members(&self) -> (String, String) {
        let kind = match self.kind {
            JwtKind::IdToken => "id_token",
            JwtKind::UserInfo => "userinfo",
            JwtKind::Introspection => "introspection",
            JwtKind::Authorization => "authorization",
            JwtKind::RequestObject => "request_object",
        };
        let (header, of_response) = match self.header {
            Header::Signature => ("signing_alg", "signed_response_alg"),
            Header::KeyAlgorithm => ("encryption_alg", "encrypted_response_alg"),
            Header::Content => ("encryption_enc", "encrypted_response_enc"),
        };
        let of_client = if self.kind == JwtKind::RequestObject { header } else { of_response };
        (format!("{kind}_{header}_values_supported"), format!("{kind}_{of_client}"))
    }

    fn forbids(&self, name: Option<&str>) -> bool {
        name.is_some_and(|name| !self.allowed.contains(name))
    }
}

/// Algorithms that a provider allows.
#[derive(Clone, Debug)]
pub struct AllowedAlgorithms(Vec<Restriction>);

impl AllowedAlgorithms {
    /// Compiles the provider's document.
    pub fn compile(document: &Value) -> Self {
        let changed = LISTS.into_iter().filter_map(|(kind, header, key)| {
            let allowed = BTreeSet::from_iter(key.of_document(document));
            let is_changed = allowed != BTreeSet::from_iter(key.default_value());
            is_changed.then_some(Restriction { kind, header, attribute: key.name(), allowed })
        });
        Self(changed.collect())
    }

    /// Checks how a JWT is signed and encrypted.
    ///
    /// # Errors
    /// `invalid_client`, or `invalid_request_object`, with the list that lacks an algorithm.
    pub fn check(
        &self,
        kind: JwtKind,
        signed: Option<SignatureAlgorithm>,
        encrypted: Option<Encryption>,
    ) -> Result<()> {
        for list in self.0.iter().filter(|list| list.kind == kind) {
            let used = match list.header {
                Header::Signature => signed.map(SignatureAlgorithm::name),
                Header::KeyAlgorithm => encrypted.map(|how| how.names()[0]),
                Header::Content => encrypted.map(|how| how.names()[1]),
            };
            if list.forbids(used) {
                let code =
                    if kind == JwtKind::RequestObject { Code::InvalidRequestObject } else { Code::InvalidClient };
                let (used, attribute) = (used.unwrap_or_default(), list.attribute);
                return Err(Error::new(
                    code,
                    format!("The client uses {used}: choose one of the provider's {attribute}."),
                ));
            }
        }
        Ok(())
    }

    /// Checks the members of a registration that differ from the `former` ones.
    ///
    /// # Errors
    /// `invalid_client_metadata`.
    pub fn check_registration(&self, given: &Map<String, Value>, former: &Map<String, Value>) -> Result<()> {
        for list in &self.0 {
            let (_, member) = list.members();
            let changed = given.get(&member).filter(|value| former.get(&member) != Some(value));
            if list.forbids(changed.and_then(Value::as_str)) {
                return Err(invalid_metadata(&member));
            }
        }
        Ok(())
    }

    /// Removes the algorithms that are not allowed from the provider's metadata.
    pub fn restrict(&self, metadata: &mut Map<String, Value>) {
        for list in &self.0 {
            if let Some(Value::Array(names)) = metadata.get_mut(&list.members().0) {
                names.retain(|name| !list.forbids(name.as_str()));
            }
        }
    }
}

/// Returns the supported algorithms among `names`, or all if the provider's document has no such list.
pub(super) fn signature_algorithms(names: Option<&[Box<str>]>) -> Vec<SignatureAlgorithm> {
    match names {
        Some(names) => names.iter().filter_map(|name| SignatureAlgorithm::parse(name)).collect(),
        None => SignatureAlgorithm::all().collect(),
    }
}
