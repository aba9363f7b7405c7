//! Things: devices, services and gateways that authenticate with keys of their own.
//!
//! A thing is a user of its realm, as in AM. Its attribute [`KIND`] tells it from people, so nothing that is proved with a
//! key of a thing ever counts for a person. The realm's service [`SERVICE`] has the settings.

use quorate_app::{
    app::AppState,
    state::{attributes, layers::Layers, user_profile},
};
use quorate_base::text::json;
use quorate_crypto::{
    authorities::Authorities,
    jose::{PublicKey, jwk::stored_fields},
};
use quorate_raft::RealmPath;
use serde_json::{Value, json};

/// Id of the service with the settings.
pub const SERVICE: &str = "iot";

/// Attribute with the kind of thing. Only things have it.
pub const KIND: &str = user_profile::THING_TYPE.name;

/// Attribute with the public keys of a thing, as JWK sets.
pub const KEYS: &str = user_profile::THING_KEYS.name;

/// Attribute with the OAuth 2.0 client that gets the tokens of a thing.
pub const CLIENT: &str = user_profile::THING_CLIENT.name;

/// Kinds of things.
pub const KINDS: [&str; 3] = ["device", "service", "gateway"];

/// Largest number of keys of a thing. The oldest are forgotten first.
const MAX_KEYS: usize = 5;

/// Largest number of values in a stored JWK set.
const MAX_VALUES: usize = 1000;

/// Public key of a thing.
#[derive(Clone, Debug)]
pub struct ThingKey {
    /// The key.
    pub public: PublicKey,
    jwk: Value,
}

impl ThingKey {
    /// Reads a JWK; `None` if it is no public key.
    pub fn parse(jwk: &Value) -> Option<Self> {
        Some(Self { public: PublicKey::parse(jwk)?, jwk: stored_fields(jwk) })
    }

    /// Reads the member `keys` of a JWK set. Keys that are no use here are left out.
    pub fn of_set(set: &Value) -> Vec<Self> {
        let keys = set.get("keys").and_then(Value::as_array);
        keys.into_iter().flatten().take(MAX_KEYS).filter_map(Self::parse).collect()
    }

    /// Whether `kid` names the key.
    pub fn is_named(&self, kid: &str) -> bool {
        self.public.kid.as_deref() == Some(kid)
    }
}

/// Whether the document of a user is that of a thing.
pub fn is_thing(body: &Value) -> bool {
    user_profile::THING_TYPE.first(body).is_some()
}

/// Returns the keys in the document of a thing, the oldest first.
pub fn keys(body: &Value) -> Vec<ThingKey> {
    let sets = user_profile::THING_KEYS.all(body);
    let sets = sets.filter_map(|set| json::object(set.as_bytes(), MAX_VALUES));
    sets.flat_map(|set| ThingKey::of_set(&Value::Object(set))).collect()
}

/// Returns the attribute [`KEYS`] for these keys, the oldest first; `None` if they are too large.
pub fn stored(keys: &[ThingKey]) -> Option<Value> {
    let kept = keys.get(keys.len().saturating_sub(MAX_KEYS)..).unwrap_or_default();
    let kept: Vec<_> = kept.iter().map(|key| &key.jwk).collect();
    attributes::stored(KEYS, &json!({ "keys": kept }))
}

/// Settings of a realm for its things.
pub struct ThingSettings(Layers);

impl ThingSettings {
    /// Reads the settings of a realm.
    pub fn of(app: &AppState, realm: &RealmPath) -> Self {
        Self(Layers::of(app.views(), realm, SERVICE))
    }

    fn texts(&self, name: &str) -> Option<impl Iterator<Item = &str>> {
        Some(self.0.value("", name)?.as_array()?.iter().filter_map(Value::as_str))
    }

    /// Returns the CAs that issue certificates to things, if there are any.
    pub fn authorities(&self) -> Option<Authorities> {
        Authorities::parse(self.texts("certificateAuthorities")?)
    }

    /// Returns the attributes that things may read about themselves.
    pub fn readable(&self) -> Vec<&str> {
        self.texts("attributeAllowlist").map_or_else(|| vec![user_profile::THING_CONFIG.name], Iterator::collect)
    }

    /// Returns the OAuth 2.0 client for things that name none.
    pub fn client(&self) -> &str {
        let name = self.0.value("", "oauthClientName").and_then(Value::as_str).filter(|name| !name.is_empty());
        name.unwrap_or("forgerock-iot-oauth2-client")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const KEY: &str = r#"{"crv":"P-256","kty":"EC","x":"HBdBSlCTLpIlYedOTPP3eQV5jxZx5OE_32zFwBEMZ1Q",
        "y":"bxK8GunOG4QBNw0GCdp5i8AocsCwTlQaSpfq0y8D0a4"}"#;

    fn key(kid: &str, more: &Value) -> Value {
        let mut key: Value = serde_json::from_str(KEY).expect("JSON");
        key["kid"] = kid.into();
        for (name, value) in more.as_object().into_iter().flatten() {
            key[name] = value.clone();
        }
        key
    }

    #[test]
    fn keys_are_public_and_few() {
        let all: Vec<_> =
            (0..7).filter_map(|n| ThingKey::parse(&key(&n.to_string(), &json!({"x5c": ["MII="]})))).collect();
        let stored = stored(&all).expect("small enough");
        assert!(!stored.to_string().replace('\\', "").contains("\"x5c\""), "{stored}");
        let kept = keys(&json!({ KEYS: stored }));
        let names: Vec<_> = kept.iter().filter_map(|key| key.public.kid.as_deref()).collect();
        assert_eq!(names, ["2", "3", "4", "5", "6"]);
        assert!(ThingKey::parse(&key("secret", &json!({"d": "AQ"}))).is_none());
        assert!(ThingKey::parse(&json!({"kty": "oct", "k": "AQ"})).is_none());
    }

    #[test]
    fn people_are_no_things() {
        assert!(is_thing(&json!({"thingType": ["device"]})));
        for body in [json!({}), json!({"thingType": []}), json!({"thingType": [""]}), json!({"thingKeys": ["{}"]})] {
            assert!(!is_thing(&body), "{body}");
        }
        for keys_ in [json!(["{}"]), json!(["{\"keys\":null}"]), json!(["no JSON"]), json!("text"), json!([1])] {
            assert!(keys(&json!({ KEYS: keys_ })).is_empty());
        }
    }
}
