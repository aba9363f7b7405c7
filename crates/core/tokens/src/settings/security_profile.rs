//! FAPI 2.0, for realms and clients whose attribute `securityProfile` names a profile. It refuses what the profile
//! forbids, whatever else is configured, and names the rule.
//!
//! | Security Profile | rule                                                             | implemented in            |
//! |------------------|------------------------------------------------------------------|---------------------------|
//! | §5.3.2.1         | clients prove themselves with a key or a certificate             | [`Profile::check_client`] |
//! | §5.3.2.1         | `aud` of their assertions is the issuer, as a string             | [`Profile::accepts`]      |
//! | §5.3.2.1         | no password grant; no bearer tokens                              | [`Profile::check_token`]  |
//! | §5.3.2.1         | codes live for a minute at most; refresh tokens are not replaced | [`Profile::limit`]        |
//! | §5.3.2.2         | pushed requests with `code`, `redirect_uri` and S256             | `fapi::check_request`     |
//! | §5.3.2.2         | responses go to https, or to an app on the same device           | `fapi::check_request`     |
//! | §5.4.1           | everybody signs with PS256, ES256 or EdDSA                       | [`Profile::allows`]       |
//!
//! | Message Signing | rule                                                          | implemented in          |
//! |-----------------|---------------------------------------------------------------|-------------------------|
//! | §5.3.1          | requests are signed, for this issuer, and for an hour at most | `RequestObjectSettings` |
//! | §5.4.1          | responses are signed                                          | `fapi::check_request`   |
//! | §5.5.1          | introspection responses are signed for those who ask          | `introspect`            |
//!
//! Discovery, `iss` in responses and codes bound to DPoP keys are there for everybody.

use super::{
    client::{AuthMethod, Client},
    grant_type::GrantType,
    provider::{Provider, TokenSettings},
};
use crate::error::{Code, Error, Result};
use quorate_crypto::{jose::SignatureAlgorithm, keys::Algorithm};
use quorate_raft::DurationMs;

pub use super::config::values::Profile;

/// Longest lifetime of a code.
const CODE: DurationMs = DurationMs::from_secs(60);

/// Algorithms with which everybody signs.
const ALGORITHMS: [Algorithm; 3] = [Algorithm::PS256, Algorithm::ES256, Algorithm::EdDSA];

/// Returns the error for a violated rule.
pub fn violation(code: Code, description: &str) -> Error {
    Error::new(code, format!("FAPI 2.0 Security Profile: {description}"))
}

impl Profile {
    /// Returns the profile for a client of a realm: the stricter one of both.
    pub fn of(provider: &Provider, client: &Client) -> Option<Self> {
        provider.security_profile.max(client.security_profile)
    }

    /// Whether JWTs may be signed in this way, by whomever.
    pub fn allows(self, algorithm: SignatureAlgorithm) -> bool {
        algorithm.asymmetric().is_some_and(|algorithm| ALGORITHMS.contains(&algorithm))
    }

    /// Checks the algorithm with which this server signs for a client.
    ///
    /// # Errors
    /// `invalid_client` with the rule.
    pub fn check_signature(self, algorithm: SignatureAlgorithm) -> Result<()> {
        match self.allows(algorithm) {
            true => Ok(()),
            false => Err(violation(
                Code::InvalidClient,
                "clients register PS256, ES256 or EdDSA for what they get signed (5.4.1)",
            )),
        }
    }

    /// Checks how a client proves who it is.
    ///
    /// # Errors
    /// `invalid_client` with the rule.
    pub fn check_client(self, client: &Client) -> Result<()> {
        let is_strong = match client.auth_method {
            AuthMethod::PrivateKey | AuthMethod::Certificate | AuthMethod::OwnCertificate => true,
            AuthMethod::Basic | AuthMethod::Post | AuthMethod::SecretJwt | AuthMethod::None | AuthMethod::Other => {
                false
            }
        };
        if client.public || !is_strong {
            return Err(violation(Code::InvalidClient, "clients authenticate with a key or a certificate (5.3.2.1)"));
        }
        let signs = client.auth_method == AuthMethod::PrivateKey;
        if signs && !client.assertion_algorithms.iter().any(|algorithm| self.allows(*algorithm)) {
            return Err(violation(Code::InvalidClient, "clients sign with PS256, ES256 or EdDSA (5.4.1)"));
        }
        Ok(())
    }

    /// Whether an assertion that a client has signed in this way counts.
    pub fn accepts(
        self,
        algorithm: SignatureAlgorithm,
        audience: Option<&str>,
        is_issuer: impl Fn(&str) -> bool,
    ) -> bool {
        self.allows(algorithm) && (self == Self::Backchannel || audience.is_some_and(is_issuer))
    }

    /// Checks a token request.
    ///
    /// # Errors
    /// With the rule that it breaks.
    pub fn check_token(self, grant_type: GrantType, is_bound: bool) -> Result<()> {
        if grant_type == GrantType::Password {
            return Err(violation(Code::UnauthorizedClient, "there is no password grant (5.3.2.1)"));
        }
        if !is_bound {
            let rule = "tokens are bound to a key or a certificate that the client proves (5.3.2.1)";
            return Err(violation(Code::InvalidRequest, rule));
        }
        Ok(())
    }

    /// Limits the settings of a client to what the profile allows.
    pub fn limit(self, settings: &mut TokenSettings) {
        settings.code_ttl = settings.code_ttl.min(CODE);
        settings.refresh.replaced = false;
    }
}
