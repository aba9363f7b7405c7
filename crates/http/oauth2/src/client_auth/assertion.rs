//! Client assertions (RFC 7523 §2.2): `private_key_jwt`, `client_secret_jwt`.
//!
//! | requirement                                                               | implemented in       |
//! |---------------------------------------------------------------------------|----------------------|
//! | issuer and subject are the client                                         | [`Assertion::parse`] |
//! | audience and times                                                        | [`Assertion::check`] |
//! | signed with the client's key or secret, and with the registered algorithm | `Assertion::verify`  |
//! | one use in the whole cluster                                              | [`Assertion::spend`] |
//!
//! Errors of an assertion itself are reported, because that helps the developer and says nothing about clients.

use super::rejection::RejectionReason;
use crate::{
    external_jwt::{AcceptedAssertion, AssertionSettings},
    params::Params,
};
use quorate_app::{app::AppState, identity::base_url::BaseUrl};
use quorate_crypto::jose::UnverifiedJwt;
use quorate_raft::{RealmPath, blacklist::Spend};
use quorate_tokens::settings::{client::Client, provider::Provider, security_profile::Profile};

/// Value of `client_assertion_type`.
pub(super) const TYPE: &str = "urn:ietf:params:oauth:client-assertion-type:jwt-bearer";

/// Assertion of a client about itself.
pub struct Assertion<'p> {
    signed: UnverifiedJwt<'p>,
    client: Box<str>,
    whole: &'p str,
}

impl<'p> Assertion<'p> {
    /// Reads the assertion in a request; `None` if there is none of this type, or it does not name one client.
    pub fn parse(params: &'p Params<'_>) -> Option<Self> {
        params.get("client_assertion_type").filter(|kind| kind.eq_ignore_ascii_case(TYPE))?;
        let whole = params.get("client_assertion")?;
        let signed = UnverifiedJwt::parse(whole)?;
        let claims = signed.registered_claims();
        let client =
            claims.sub.value().filter(|client| !client.is_empty() && claims.iss.value() == Some(client))?.into();
        Some(Self { signed, client, whole })
    }

    /// Returns the id of the client that the assertion is about.
    pub fn client(&self) -> &str {
        &self.client
    }

    /// Whether it is signed with a secret, which could be guessed.
    pub fn is_by_secret(&self) -> bool {
        self.signed.algorithm.asymmetric().is_none()
    }

    /// Checks the claims.
    ///
    /// # Errors
    /// A message for the developer of the client.
    pub fn check(&self, app: &AppState, realm: &RealmPath) -> Result<AcceptedAssertion, &'static str> {
        if !Provider::of(app, realm).assertion_algorithms.contains(&self.signed.algorithm) {
            return Err("JWT signing algorithm is not supported");
        }
        AssertionSettings::of(app, realm).check(app, realm, self.signed.unverified_claims(), self.whole)
    }

    /// Checks the signature.
    pub(super) async fn verify(
        &self,
        app: &AppState,
        realm: &RealmPath,
        client: &Client,
    ) -> Result<(), RejectionReason> {
        let is_issuer = |audience: &str| BaseUrl::has_issued(app, realm, audience);
        if let Some(profile) = Profile::of(&Provider::of(app, realm), client)
            && !profile.accepts(self.signed.algorithm, self.signed.registered_claims().aud.as_str(), is_issuer)
        {
            return Err(RejectionReason::AgainstProfile);
        }
        client.verify(app, &self.signed, &client.assertion_algorithms).await.map(drop).ok_or(RejectionReason::NotSigned)
    }

    /// Returns the command that consumes the assertion.
    pub fn spend(&self, accepted: &AcceptedAssertion, realm: &RealmPath) -> Spend {
        accepted.spend(realm, "authenticate", &self.client)
    }
}
