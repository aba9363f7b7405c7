//! The field `keys`. It stands for all keys and certificates of a client, so that none outlives its file. It can state
//! only a JWK set, or its URL.

use super::table::{
    ASSERTION_ALGORITHM, AUTH_METHOD, JWK_SET, JWKS_URI, KEY_LOCATION, attributes_of, declared_type, get, is_inherited,
    member, set,
};
use crate::section::invalid;
use quorate_app::identity::party_keys::{KeyLocation, is_public_jwk};
use quorate_base::text::{
    hex,
    uri::{https_url, is_loopback, web_url},
};
use quorate_crest::{Object, schema::AttributePath};
use quorate_crypto::{jose::PublicKey, secrets::sha256};
use quorate_policy::api::InvalidApi;
use quorate_tokens::settings::{
    client::Client,
    config::values::{ANY_ALGORITHM, AuthMethod},
};
use serde_json::{Value, json};

const FIELD: &str = "keys";

/// The fingerprint of the [default subject](has_default_subject).
const DEFAULT_SUBJECT: &str = "default subject";

/// Returns the attributes with keys or certificates that a client has, with their values.
pub(super) fn present(client: &Object) -> impl Iterator<Item = (AttributePath, &Value)> {
    attributes_of(FIELD).filter_map(|place| Some((place, get(client, place)?)))
}

/// Returns the method with which a client authenticates, if that needs a key or a certificate. With `tls_client_auth`, a
/// client can have a credential without any attribute for it.
pub(super) fn method(client: &Object) -> Option<AuthMethod> {
    let method = AuthMethod::from_name(get(client, AUTH_METHOD)?.as_str()?)?;

    matches!(method, AuthMethod::PrivateKey | AuthMethod::Certificate | AuthMethod::OwnCertificate).then_some(method)
}

/// Whether a client authenticates with a key or a certificate, so that its secret does not work.
pub fn are_required(client: &Object) -> bool {
    method(client).is_some()
}

/// Whether a client needs a certificate, and states no name for it. The common name must then be the client's ID.
pub(super) fn has_default_subject(client: &Value) -> bool {
    let needs_certificate = client.as_object().and_then(method) == Some(AuthMethod::Certificate);
    let names = needs_certificate.then(|| Client::compile(client).certificate);

    names.is_some_and(|names| names.subject.is_none() && names.alternatives.is_empty())
}

/// Returns the keys in the text of a JWK set.
pub(super) fn in_set(text: &Value) -> Vec<Value> {
    let set: Value = serde_json::from_str(text.as_str().unwrap_or_default()).unwrap_or_default();

    set[FIELD].as_array().cloned().unwrap_or_default()
}

/// Returns a fingerprint of each key, certificate, certificate subject and URL of keys that a client has. That of a JWK
/// stays the same if it gets another id.
pub fn fingerprints(client: &Value) -> Vec<String> {
    let mut fingerprints = Vec::new();

    for (place, value) in client.as_object().into_iter().flat_map(present) {
        let text: String = value.as_str().unwrap_or_default().split_whitespace().collect();

        if place == JWK_SET {
            let keys = in_set(value);
            fingerprints.extend(keys.iter().filter_map(PublicKey::parse).map(|key| String::from(key.thumbprint)));
        } else if !text.is_empty() {
            fingerprints.push(hex::encode(&sha256(text.as_bytes())));
        }
    }

    if has_default_subject(client) {
        fingerprints.push(DEFAULT_SUBJECT.to_owned());
    }
    fingerprints
}

/// Sets the attributes for a value of the field. Returns whether it has any key.
pub(super) fn read(body: &mut Object, value: &Value) -> Result<bool, InvalidApi> {
    attributes_of(FIELD).for_each(|place| set(body, place, Value::Null));

    let (location, place, text) = match value.as_str() {
        Some(url) if web_url(url) => {
            if !https_url(url) && !is_loopback(url) {
                return invalid(
                    FIELD,
                    "must be an https URL, because whoever changes its response can sign in as the client",
                );
            }
            (KeyLocation::JwksUri, JWKS_URI, url.to_owned())
        }
        _ => match listed(value)? {
            keys if keys.is_empty() => return Ok(false),
            keys => (KeyLocation::JwkSet, JWK_SET, json!({FIELD: keys}).to_string()),
        },
    };

    set(body, place, text);
    set(body, KEY_LOCATION, location.name());
    set(body, AUTH_METHOD, AuthMethod::PrivateKey.name());
    Ok(true)
}

/// Returns the checked keys of a list, of a JWK set, or of its text.
fn listed(value: &Value) -> Result<Vec<Value>, InvalidApi> {
    let parsed = value.as_str().and_then(|text| serde_json::from_str::<Value>(text).ok());
    let value = parsed.as_ref().unwrap_or(value);

    let Some(keys) = value.get(FIELD).unwrap_or(value).as_array() else {
        return invalid(FIELD, "must be a list of public JWKs, a JWK set, or its URL; write [] for none");
    };
    for (index, key) in keys.iter().enumerate() {
        if !is_public_jwk(key) {
            return invalid(
                &format!("{FIELD}[{index}]"),
                "must be a JWK with `kty`, and without private members such as `d`",
            );
        }
        if PublicKey::parse(key).is_none() {
            return invalid(&format!("{FIELD}[{index}]"), "is not a supported public key; copy all members of the JWK");
        }
    }
    Ok(keys.clone())
}

/// Returns the value of the field for a client; `None` if the field cannot state its keys.
pub(super) fn shown(client: &Object) -> Option<Value> {
    let is = |place, name: &str| get(client, place).is_some_and(|value| value == name);
    let signs_in = is(AUTH_METHOD, AuthMethod::PrivateKey.name());

    match present(client).collect::<Vec<_>>()[..] {
        [] if !are_required(client) => Some(json!([])),
        [(JWK_SET, set)] if signs_in && is(KEY_LOCATION, KeyLocation::JwkSet.name()) => Some(in_set(set).into()),
        [(JWKS_URI, url)] if signs_in && is(KEY_LOCATION, KeyLocation::JwksUri.name()) => Some(url.clone()),
        _ => None,
    }
}

/// Returns the attributes that decide which credentials count. A client with a type inherits none of them.
pub fn attributes() -> impl Iterator<Item = AttributePath> {
    attributes_of(FIELD).chain([AUTH_METHOD])
}

/// Adapts how a client authenticates to the keys that are `declared` for it, if the field is there.
pub(super) fn select_method(client: &mut Object, declared: &Object, existing: Option<&Object>) {
    if member(declared, JWK_SET).is_none() {
        return;
    }

    if present(declared).next().is_some() {
        // AM's default would reject every key but one for RS256.
        let has_default = get(client, ASSERTION_ALGORITHM).is_none_or(|name| name == "RS256");
        // Once a file has given it keys, that value is an administrator's choice.
        let had_keys =
            existing.is_some_and(|it| declared_type(it).is_some() && method(it) == Some(AuthMethod::PrivateKey));

        if has_default && !had_keys && !is_inherited(client, ASSERTION_ALGORITHM) {
            set(client, ASSERTION_ALGORITHM, ANY_ALGORITHM);
        }
        return;
    }

    if are_required(client) {
        set(client, AUTH_METHOD, AuthMethod::Basic.name());
    } else if let Some(method) = get(client, AUTH_METHOD).filter(|_| is_inherited(client, AUTH_METHOD)).cloned() {
        set(client, AUTH_METHOD, method);
    }
}
