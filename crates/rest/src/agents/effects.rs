//! Attributes of OAuth 2.0 clients that are stored but have no effect, or not the expected one. Writes return warnings
//! for them.

use quorate_crest::schema::Place;
use quorate_crypto::jose::jwe::KeyAlgorithm;
use serde_json::Value;

const ADVANCED: &str = "advancedOAuth2ClientConfig";
const SIGNING: &str = "signEncOAuth2ClientConfig";
const OVERRIDES: &str = "overrideOAuth2ClientConfig";

const NO_CLASSES: &str = "the server loads no Java classes; scripts can do it";

/// Section, attributes, reason.
type Row = (&'static str, &'static [&'static str], &'static str);

/// Attributes that never have an effect.
const WITHOUT_EFFECT: &[Row] = &[
    (ADVANCED, &["logoUri"], "pages load nothing from other servers; the service `pages` has logos of clients"),
    (ADVANCED, &["mixUpMitigation"], "every authorization response names its issuer (RFC 9207)"),
];

/// Attributes without effect in a client that overrides settings of the provider.
const OVERRIDES_WITHOUT_EFFECT: &[Row] = &[
    (OVERRIDES, &["useForceAuthnForMaxAge"], "`max_age` always asks for a new session"),
    (OVERRIDES, &["evaluateScopeClass", "authorizeEndpointDataProviderClass"], NO_CLASSES),
];

/// Returns the reason why an attribute has no effect, whatever its value.
pub fn always_without_effect((section, name): Place) -> Option<&'static str> {
    let mut rows = WITHOUT_EFFECT.iter().chain(OVERRIDES_WITHOUT_EFFECT);
    rows.find(|(of, names, _)| *of == section && names.contains(&name)).map(|(.., reason)| *reason)
}

/// Returns why a value other than the default has no effect; `None` if it has one.
pub fn without_effect(place: Place, value: &Value, replaces_provider: bool) -> Option<&'static str> {
    let (section, name) = place;
    let text = value.as_str().unwrap_or_default();
    match (section, name) {
        (
            SIGNING,
            "idTokenEncryptionAlgorithm"
            | "userinfoEncryptedResponseAlg"
            | "tokenIntrospectionEncryptedResponseAlg"
            | "authorizationResponseEncryptionAlgorithm",
        ) => {
            // AM writes `RSA1_5` for clients that encrypt nothing, too.
            let is_fine = KeyAlgorithm::NAMES.contains(&text) || text == "RSA1_5";
            (!is_fine).then_some("responses are encrypted only with the algorithms that metadata lists")
        }
        (SIGNING, "requestParameterEncryptedAlg") => {
            let is_fine = KeyAlgorithm::NAMES.contains(&text);
            (!is_fine).then_some("requests can be encrypted only with the algorithms that metadata lists")
        }
        (OVERRIDES, _) if !replaces_provider => None,
        _ => always_without_effect(place),
    }
}
