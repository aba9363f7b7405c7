//! What an owner may do with each attribute of a client.

use quorate_app::state::holds::{OF_CLIENTS, Setting};
use quorate_policy::api::IDENTITY_SCOPES;
use quorate_tokens::settings::{grant_type::GrantType, redirect_prefixes::is_below};
use serde_json::Value;

/// The attribute that may use the hosts of a team.
pub(super) const ORIGINS: &str = "javascriptOrigins";

/// Grants in which the client never sees a password, and asserts no user.
const GRANT_TYPES: [GrantType; 5] = [
    GrantType::AuthorizationCode,
    GrantType::RefreshToken,
    GrantType::ClientCredentials,
    GrantType::Device,
    GrantType::TokenExchange,
];

/// The values that an owner may write, unless a hold forbids them.
#[derive(Clone, Copy)]
pub(super) enum Attribute {
    /// Any value. None gives a privilege, skips consent, or makes the server send requests.
    Free,
    /// Any value, of which some are stricter than others.
    Restriction(&'static Setting),
    /// Any key or certificate.
    Key,
    /// A list of any URIs.
    Uris,
    /// A list of origins at the team's hosts, or on loopback.
    Origins,
    /// A list of the values that the function accepts.
    Choices(fn(&str) -> bool),
    /// None but a [stricter](is_stricter) one: only administrators loosen it.
    Privilege,
}

pub(super) fn of(name: &str) -> Attribute {
    match name {
        "clientName" | "name" | "descriptions" | "contacts" | "clientUri" | "policyUri" | "tosURI" => Attribute::Free,
        "declaredType" | "responseTypes" | "scopeClaimsInIdToken" => Attribute::Free,
        "tokenEndpointAuthSigningAlgorithm" | "idTokenSignedResponseAlg" => Attribute::Free,
        "jwkSet" | "publicKeyLocation" | "mTLSSubjectDN" | "mTLSTrustedCert" => Attribute::Key,
        "redirectionUris" | "postLogoutRedirectUri" => Attribute::Uris,
        ORIGINS => Attribute::Origins,
        // Services may trust any other scope, whoever has it.
        "scopes" | "defaultScopes" => Attribute::Choices(|scope| IDENTITY_SCOPES.contains(&scope)),
        "grantTypes" => Attribute::Choices(|grant| GRANT_TYPES.iter().any(|allowed| allowed.name() == grant)),
        _ => OF_CLIENTS.iter().find(|it| it.name == name).map_or(Attribute::Privilege, Attribute::Restriction),
    }
}

/// Whether `next` is certain to allow less than `former`, in an attribute that is a [privilege](Attribute::Privilege).
pub(super) fn is_stricter(name: &str, next: &Value, former: &Value) -> bool {
    // -1 stands for no end, and 0 for the provider's value, which can change.
    let is_shorter = |(next, former): (i64, i64)| next > 0 && (next < former || former == -1);

    match name {
        "isConsentImplied" | "reusableRefreshTokens" => *next == false,
        "redirectUriPrefixes" | "postLogoutUriPrefixes" => {
            let former = Vec::from_iter(former.as_array().into_iter().flatten().filter_map(Value::as_str));
            let is_covered = |prefix: &str| former.iter().any(|wider| is_below(prefix, wider));
            next.as_array().into_iter().flatten().all(|prefix| prefix.as_str().is_some_and(is_covered))
        }
        "accessTokenLifetime" | "refreshTokenLifetime" | "authorizationCodeLifetime" | "jwtTokenLifetime" => {
            next.as_i64().zip(former.as_i64()).is_some_and(is_shorter)
        }
        _ => false,
    }
}
