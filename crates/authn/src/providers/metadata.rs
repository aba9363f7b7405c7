//! Metadata that a provider publishes about itself (OpenID Connect Discovery 1.0 §3, RFC 8414 §2).

use quorate_app::app::published::Format;
use serde::Deserialize;

/// Metadata, as far as a client needs it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default)]
pub struct Metadata {
    pub issuer: String,
    pub authorization_endpoint: String,
    pub token_endpoint: String,
    pub userinfo_endpoint: String,
    pub introspection_endpoint: String,
    pub jwks_uri: String,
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
