//! Metadata that a provider publishes about itself (OpenID Connect Discovery 1.0 §3, RFC 8414 §2).

use quorate_app::app::published::Format;
use serde::Deserialize;

/// Metadata, as far as a client needs it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default)]
pub struct Metadata {
    /// Its issuer.
    pub issuer: String,
    /// Address to which browsers go.
    pub authorization_endpoint: String,
    /// Address that exchanges codes.
    pub token_endpoint: String,
    /// Address with profiles.
    pub userinfo_endpoint: String,
    /// Address that describes tokens.
    pub introspection_endpoint: String,
    /// Address of its public keys.
    pub jwks_uri: String,
    /// Scopes that it offers. A value of another type lists none.
    pub scopes_supported: serde_json::Value,
    /// Whether its responses have `iss` (RFC 9207).
    pub authorization_response_iss_parameter_supported: bool,
}

pub static METADATA: Format<Metadata> = Format {
    accept: "application/json",
    parse: |text| {
        let mut members: serde_json::Map<_, _> = serde_json::from_slice(text).ok()?;
        members.retain(|_, value| !value.is_null());
        Metadata::deserialize(members).ok()
    },
    unreadable: "the response is no metadata of a provider",
    advice: "the metadata of a provider cannot be fetched: look at its `wellKnownEndpoint`",
};
