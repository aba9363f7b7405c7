//! Grant types (RFC 6749 §1.3) that the token endpoint supports.

use crate::settings::uma::UmaSettings;
use quorate_app::{
    app::AppState,
    state::settings::{AttributeType, Form},
};
use quorate_raft::RealmPath;
use serde_json::Value;

/// Grant type.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum GrantType {
    /// Authorization code grant (RFC 6749 §4.1).
    AuthorizationCode,
    /// Client credentials grant (RFC 6749 §4.4).
    ClientCredentials,
    /// Refresh token (RFC 6749 §6).
    RefreshToken,
    /// Resource owner password credentials (RFC 6749 §4.3). RFC 9700 §2.4 forbids this grant.
    Password,
    /// Device authorization (RFC 8628).
    Device,
    /// Backchannel authentication (OpenID Connect CIBA Core §10.1).
    Backchannel,
    /// Permission ticket (UMA 2.0 Grant §3.3.1).
    UmaTicket,
    /// Token exchange (RFC 8693).
    TokenExchange,
    /// Implicit grant (RFC 6749 §4.2): tokens come from the authorization endpoint. RFC 9700 §2.1.2 advises against it.
    Implicit,
    /// Assertion of a trusted issuer about a user (RFC 7523 §2.1).
    JwtBearer,
    /// The same in SAML 2.0 (RFC 7522 §2.1).
    Saml2Bearer,
}

/// Name of the device grant in drafts of RFC 8628, which old devices send.
const FORMER_DEVICE: &str = "http://oauth.net/grant_type/device/1.0";

impl GrantType {
    /// All grant types.
    pub const ALL: [Self; 11] = [
        Self::AuthorizationCode,
        Self::ClientCredentials,
        Self::RefreshToken,
        Self::Password,
        Self::Device,
        Self::Backchannel,
        Self::UmaTicket,
        Self::TokenExchange,
        Self::Implicit,
        Self::JwtBearer,
        Self::Saml2Bearer,
    ];

    /// Name in requests.
    pub const fn name(self) -> &'static str {
        match self {
            Self::AuthorizationCode => "authorization_code",
            Self::ClientCredentials => "client_credentials",
            Self::RefreshToken => "refresh_token",
            Self::Password => "password",
            Self::Device => "urn:ietf:params:oauth:grant-type:device_code",
            Self::Backchannel => "urn:openid:params:grant-type:ciba",
            Self::UmaTicket => "urn:ietf:params:oauth:grant-type:uma-ticket",
            Self::TokenExchange => "urn:ietf:params:oauth:grant-type:token-exchange",
            Self::Implicit => "implicit",
            Self::JwtBearer => "urn:ietf:params:oauth:grant-type:jwt-bearer",
            Self::Saml2Bearer => "urn:ietf:params:oauth:grant-type:saml2-bearer",
        }
    }

    /// Name of AM's constant, which scripts see.
    pub const fn constant(self) -> &'static str {
        match self {
            Self::AuthorizationCode => "AUTHORIZATION_CODE",
            Self::ClientCredentials => "CLIENT_CREDENTIALS",
            Self::RefreshToken => "REFRESH_TOKEN",
            Self::Password => "PASSWORD",
            Self::Device => "DEVICE_CODE",
            Self::Backchannel => "BACK_CHANNEL",
            Self::UmaTicket => "UMA2",
            Self::TokenExchange => "TOKEN_EXCHANGE",
            Self::Implicit => "IMPLICIT",
            Self::JwtBearer => "JWT_BEARER",
            Self::Saml2Bearer => "SAML2_BEARER",
        }
    }

    /// Whether the realm has the service that the grant type needs, if it needs one.
    pub fn is_served(self, app: &AppState, realm: &RealmPath) -> bool {
        self != Self::UmaTicket || UmaSettings::of(app, realm).is_some()
    }

    /// Returns the grant type with this name.
    pub fn parse(name: &str) -> Option<Self> {
        let name = if name == FORMER_DEVICE { Self::Device.name() } else { name };
        Self::ALL.into_iter().find(|grant| grant.name() == name)
    }

    const fn bit(self) -> u16 {
        1 << self as u8
    }
}

/// Set of grant types.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct GrantTypes(u16);

impl GrantTypes {
    /// Returns the supported grant types among `names`.
    pub fn of<'n>(names: impl Iterator<Item = &'n str>) -> Self {
        Self(names.filter_map(GrantType::parse).fold(0, |bits, grant| bits | grant.bit()))
    }

    /// Whether the set contains `grant`.
    pub const fn contains(self, grant: GrantType) -> bool {
        self.0 & grant.bit() != 0
    }

    /// Returns the grant types.
    pub fn iter(self) -> impl Iterator<Item = GrantType> {
        GrantType::ALL.into_iter().filter(move |grant| self.contains(*grant))
    }
}

impl AttributeType for GrantTypes {
    type Literal = &'static [&'static str];
    const FORM: Form = Form::List(is_grant_type);

    fn parse(value: &Value) -> Option<Self> {
        Some(Self::of(Vec::<String>::parse(value)?.iter().map(String::as_str)))
    }

    fn unset() -> Self {
        Self(0)
    }
}

fn is_grant_type(name: &str) -> bool {
    GrantType::parse(name).is_some()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_exact_names_are_grant_types() {
        assert!(is_grant_type("client_credentials") && is_grant_type(FORMER_DEVICE));
        assert!(!is_grant_type("Client_Credentials") && !is_grant_type("magic"));
    }
}
