//! Attributes with the public keys of an OAuth 2.0 client. Other agents have some of them at their top level.

use crate::{settings_enum, settings_group};
use quorate_base::text::uri::web_url;
use serde_json::Value;

settings_enum! {
    /// Source of a party's public keys.
    pub enum KeyLocation {
        /// Certificates in the document.
        Certificate = "x509",
        /// JWK set in the document.
        JwkSet = "jwks",
        /// JWK set at a URL.
        JwksUri = "jwks_uri",
    }
    unknown => JwksUri
}

settings_group! {
    /// Public keys of a party.
    pub struct PublicKeyConfig("signEncOAuth2ClientConfig", "Signing and Encryption") {
        /// Source of the public keys: a certificate, a stored JWK set, or a URL.
        public_key_location: Option<KeyLocation> = KeyLocation::JwksUri.name()
            => "publicKeyLocation", "Public key selector";
        /// URL at which the public keys are published.
        jwks_uri: Option<String>
            => "jwksUri", "Json Web Key URI", check(web_url);
        /// Time for which fetched keys are cached, in milliseconds.
        jwks_cache_timeout: u64 = 3_600_000
            => "jwksCacheTimeout", "JWKs URI content cache timeout in ms";
        /// Minimum time before an unknown key id causes another fetch, in milliseconds.
        jwk_store_cache_miss_cache_time: u64 = 60_000
            => "jwkStoreCacheMissCacheTime", "JWKs URI content cache miss cache time";
        /// Public keys, as a JWK set (RFC 7517).
        jwk_set: Option<String>
            => "jwkSet", "Json Web Key", check(jwk_set);
        /// Certificate in PEM format that verifies the client's signatures, if the key source is x509.
        client_jwt_public_key: Option<String>
            => "clientJwtPublicKey", "Client JWT Bearer Public Key Certificate", check(has_no_private_key);
        /// Certificate or public key in PEM format to which responses are encrypted, if the key source is x509.
        id_token_public_encryption_key: Option<String>
            => "idTokenPublicEncryptionKey", "Client ID Token Public Encryption Key", check(has_no_private_key);
    }
}

/// Whether `text` is a JWK set with public keys only. The replicated log must not hold keys that decrypt or sign (G5).
fn jwk_set(text: &str) -> bool {
    let Ok(Value::Object(set)) = serde_json::from_str(text) else {
        return false;
    };
    set.get("keys").and_then(Value::as_array).is_some_and(|keys| keys.iter().all(is_public_jwk))
}

/// Whether `key` is a JWK without private or symmetric key material.
pub fn is_public_jwk(key: &Value) -> bool {
    key.get("kty").is_some_and(Value::is_string) && !quorate_crypto::jose::jwk::has_private_member(key)
}

/// Whether `text` has no private key; PEM certificates and public keys are accepted (G5).
pub fn has_no_private_key(text: &str) -> bool {
    !text.contains("PRIVATE KEY")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn g5_no_private_key_is_stored() {
        assert!(jwk_set(r#"{"keys":[{"kty":"EC","crv":"P-256","x":"x","y":"y"}]}"#) && jwk_set(r#"{"keys":[]}"#));
        for set in [
            "",
            "[]",
            "{}",
            r#"{"keys":{}}"#,
            r#"{"keys":[{}]}"#,
            r#"{"keys":[{"kty":"EC","d":"x"}]}"#,
            r#"{"keys":[{"kty":"oct","k":"x"}]}"#,
        ] {
            assert!(!jwk_set(set), "{set}");
        }
        assert!(
            has_no_private_key("-----BEGIN CERTIFICATE-----") && !has_no_private_key("-----BEGIN RSA PRIVATE KEY-----")
        );
    }
}
