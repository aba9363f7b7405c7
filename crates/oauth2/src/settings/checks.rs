//! Checks for attribute values of agents.

use quorate_app::{app::site::Compat, identity::base_url::usual_port};
use quorate_base::text::web::runs_in_browser;
use serde_json::Value;

/// Maximum length of a URI, in bytes.
const MAX_URI_BYTES: usize = 2048;

/// Longest accepted origin, bytes.
const MAX_ORIGIN_BYTES: usize = 512;

/// Asymmetric signature algorithms.
pub const SIGNATURES: &[&str] =
    &["RS256", "RS384", "RS512", "PS256", "PS384", "PS512", "ES256", "ES384", "ES512", "EdDSA"];

/// Signature algorithms of clients. Symmetric ones use the client's secret as key.
pub const SIGNATURES_OF_CLIENTS: &[&str] = &[
    "HS256", "HS384", "HS512", "RS256", "RS384", "RS512", "PS256", "PS384", "PS512", "ES256", "ES384", "ES512", "EdDSA",
];

/// Key encryption algorithms of consent services. Symmetric ones use the agent's secret.
pub const KEY_ENCRYPTION: &[&str] = &[
    "RSA-OAEP",
    "RSA-OAEP-256",
    "ECDH-ES",
    "ECDH-ES+A128KW",
    "ECDH-ES+A192KW",
    "ECDH-ES+A256KW",
    "dir",
    "A128KW",
    "A256KW",
];

/// Key encryption algorithms that clients imported from AM may have. `RSA1_5` was a default; symmetric ones use the
/// client's secret.
pub const KEY_ENCRYPTION_OF_CLIENTS: &[&str] = &[
    "RSA1_5",
    "RSA-OAEP",
    "RSA-OAEP-256",
    "ECDH-ES",
    "ECDH-ES+A128KW",
    "ECDH-ES+A192KW",
    "ECDH-ES+A256KW",
    "A128KW",
    "A192KW",
    "A256KW",
    "dir",
];

/// Content encryption algorithms.
pub const CONTENT_ENCRYPTION: &[&str] =
    &["A128CBC-HS256", "A192CBC-HS384", "A256CBC-HS512", "A128GCM", "A192GCM", "A256GCM"];

/// Grant types that a client or provider can be configured with.
pub const GRANT_TYPES: &[&str] = &[
    "authorization_code",
    "client_credentials",
    "http://oauth.net/grant_type/device/1.0",
    "implicit",
    "password",
    "refresh_token",
    "urn:ietf:params:oauth:grant-type:device_code",
    "urn:ietf:params:oauth:grant-type:jwt-bearer",
    "urn:ietf:params:oauth:grant-type:saml2-bearer",
    "urn:ietf:params:oauth:grant-type:token-exchange",
    "urn:ietf:params:oauth:grant-type:uma-ticket",
    "urn:openid:params:grant-type:ciba",
];

/// Words that response types consist of.
const RESPONSE_WORDS: &[&str] = &["code", "token", "id_token", "device_code", "none", "permission"];

/// Whether `uri` is an absolute URI without fragment and wildcard, whose host every parser reads the same way.
pub fn redirect_uri(uri: &str) -> bool {
    let Some((scheme, rest)) = uri.split_once(':') else {
        return false;
    };
    let legal = |b: u8| b.is_ascii_graphic() && !b"#*\\<>\"{}|^`".contains(&b);
    let is_scheme = scheme.bytes().next().is_some_and(|b| b.is_ascii_alphabetic())
        && scheme.bytes().all(|b| b.is_ascii_alphanumeric() || b"+-.".contains(&b))
        && !runs_in_browser(uri);
    let fits = uri.len() <= MAX_URI_BYTES && uri.bytes().all(legal) && is_scheme && !rest.is_empty();
    if !fits || !["http", "https"].iter().any(|web| web.eq_ignore_ascii_case(scheme)) {
        return fits;
    }
    let authority = rest.strip_prefix("//").map(|rest| rest.split(['/', '?']).next().unwrap_or_default());
    authority.is_some_and(|authority| !authority.is_empty() && !authority.starts_with(':') && !authority.contains('@'))
}

/// Whether authorization codes may be sent to `uri`: to a web server, or to an app whose scheme contains a dot. Such a
/// scheme is a reversed domain name and identifies the app's owner (RFC 8252 §8.4).
pub fn can_redirect_to(uri: &str, compat: Compat) -> bool {
    let scheme = uri.split(':').next().unwrap_or_default();
    redirect_uri(uri) && (web_url(uri) || scheme.contains('.') || compat.redirect_schemes_without_dot)
}

/// Whether `entry` is safe to use as a link on pages: a URI, alone or with a locale, without schemes that a browser
/// executes.
pub fn link(entry: &str) -> bool {
    let is_plain = |part: &str| !runs_in_browser(part);
    entry.len() <= MAX_URI_BYTES && !entry.chars().any(char::is_control) && entry.split('|').all(is_plain)
}

/// Whether `url` is an absolute `https` or `http` URL.
pub fn web_url(url: &str) -> bool {
    let scheme = url.split(':').next().unwrap_or_default();
    redirect_uri(url) && ["http", "https"].iter().any(|web| web.eq_ignore_ascii_case(scheme))
}

/// Whether `url` is an absolute `https` URL.
pub fn https_url(url: &str) -> bool {
    web_url(url) && url.get(..6).is_some_and(|head| head.eq_ignore_ascii_case("https:"))
}

/// Whether `entry` is `name`, `name|description` or `name|locale|description`, with a valid scope as name (RFC 6749
/// §3.3).
pub fn scope(entry: &str) -> bool {
    let name = entry.split('|').next().unwrap_or_default();
    !name.is_empty() && name.bytes().all(|b| b.is_ascii_graphic() && b != b'"' && b != b'\\')
}

/// Whether `name` is one of [`GRANT_TYPES`].
pub fn grant_type(name: &str) -> bool {
    GRANT_TYPES.contains(&name)
}

/// Whether `combination` is a list of response types without duplicates.
pub fn response_type(combination: &str) -> bool {
    let words: Vec<&str> = combination.split(' ').collect();
    words
        .iter()
        .enumerate()
        .all(|(n, word)| RESPONSE_WORDS.contains(word) && !words.iter().take(n).any(|earlier| earlier == word))
}

/// Whether `text` is a JWK set with public keys only. The replicated log must not hold keys that decrypt or sign (G5).
pub fn jwk_set(text: &str) -> bool {
    let Ok(Value::Object(set)) = serde_json::from_str(text) else {
        return false;
    };
    let secret = ["d", "p", "q", "dp", "dq", "qi", "oth", "k", "priv"];
    let public = |key: &Value| {
        key.as_object().is_some_and(|key| {
            key.get("kty").is_some_and(Value::is_string) && !secret.iter().any(|member| key.contains_key(*member))
        })
    };
    set.get("keys").and_then(Value::as_array).is_some_and(|keys| keys.iter().all(public))
}

/// Whether `text` has no private key; PEM certificates and public keys are accepted (G5).
pub fn pem(text: &str) -> bool {
    !text.contains("PRIVATE KEY")
}

/// Normalizes an origin as browsers do: lower case, without the scheme's default port. Returns `None` if `text` is not
/// an origin.
pub(crate) fn origin(text: &str) -> Option<String> {
    let (scheme, rest) = text.split_once("://")?;
    let is_scheme = scheme.bytes().next().is_some_and(|b| b.is_ascii_alphabetic())
        && scheme.bytes().all(|b| b.is_ascii_alphanumeric() || b"+-.".contains(&b));
    let host = |b: u8| b.is_ascii_alphanumeric() || b"-._:[]".contains(&b);
    if !is_scheme || rest.is_empty() || text.len() > MAX_ORIGIN_BYTES || !rest.bytes().all(host) {
        return None;
    }
    let lower = text.to_ascii_lowercase();
    let bare = usual_port(scheme).and_then(|(_, port)| lower.strip_suffix(port)).map(str::to_owned);
    Some(bare.unwrap_or(lower))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_redirect_uri_names_one_place() {
        for uri in [
            "https://app.example.com/cb",
            "https://app.example.com",
            "http://127.0.0.1:8080/cb?x=y",
            "http://[::1]/cb",
            "com.example.app:/cb",
            "myapp://cb",
            "https://app.example.com:8443/a@b",
        ] {
            assert!(redirect_uri(uri), "{uri}");
        }
        for uri in [
            "",
            "/cb",
            "app.example.com/cb",
            "https:",
            "https:///cb",
            "https:/cb",
            "https://app.example.com/cb#f",
            "https://app.example.com*",
            "https://*.example.com/cb",
            "https://user@evil.example/cb",
            "https://app.example.com\\@evil.example",
            "https://app.example.com/a b",
            "https://app.example.com/\n",
            "https://é.example/",
            "https://:8080/",
            "javascript:alert(1)",
            "DATA:text/html,x",
            "1http://x",
        ] {
            assert!(!redirect_uri(uri), "{uri}");
        }
        assert!(https_url("HTTPS://a.example/") && !https_url("http://a.example/") && !web_url("myapp://cb"));
    }

    #[test]
    fn an_app_is_named_by_a_scheme_with_a_dot() {
        let all = Compat { redirect_schemes_without_dot: true, ..Compat::default() };
        for (uri, by_default, with_switch) in [
            ("https://app.example.com/cb", true, true),
            ("com.example.app:/cb", true, true),
            ("myapp://callback", false, true),
            ("javascript:alert(1)", false, false),
            ("data:text/html,x", false, false),
        ] {
            assert_eq!(can_redirect_to(uri, Compat::default()), by_default, "{uri}");
            assert_eq!(can_redirect_to(uri, all), with_switch, "{uri}");
        }
    }

    #[test]
    fn links_run_nothing() {
        for entry in
            ["", "https://a.example/logo.png", "https://a.example/|en", "en|https://a.example/", "/logo.png", "a b"]
        {
            assert!(link(entry), "{entry}");
        }
        for entry in [
            "javascript:alert(1)",
            " JavaScript:alert(1)",
            "java\nscript:alert(1)",
            "en|javascript:alert(1)",
            "javascript:alert(1)|en",
            "data:text/html,x",
            "vbscript:x",
        ] {
            assert!(!link(entry), "{entry:?}");
        }
    }

    #[test]
    fn scopes_and_types_keep_to_their_grammar() {
        assert!(scope("read") && scope("api://x/*|en|Read everything") && scope("hidden|"));
        assert!(!scope("") && !scope("|x") && !scope("a b") && !scope("a\"b") && !scope("é"));
        assert!(response_type("code") && response_type("code id_token token"));
        assert!(
            !response_type("") && !response_type("code code") && !response_type("code  token") && !response_type("x")
        );
        assert!(grant_type("client_credentials") && !grant_type("Client_Credentials") && !grant_type("magic"));
    }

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
        assert!(pem("-----BEGIN CERTIFICATE-----") && !pem("-----BEGIN RSA PRIVATE KEY-----"));
    }

    #[test]
    fn an_origin_is_a_scheme_a_host_and_perhaps_a_port() {
        for (text, spelled) in [
            ("https://a.example", Some("https://a.example")),
            ("HTTPS://A.example:443", Some("https://a.example")),
            ("http://a.example:80", Some("http://a.example")),
            ("http://a.example:443", Some("http://a.example:443")),
            ("http://[::1]:8080", Some("http://[::1]:8080")),
            ("capacitor://localhost", Some("capacitor://localhost")),
            ("https://", None),
            ("://a", None),
            ("https://a/b", None),
            ("https://a?b", None),
            ("https://u@a", None),
            ("https://a b", None),
            ("https://*", None),
            ("1x://a", None),
            ("null", None),
        ] {
            assert_eq!(origin(text).as_deref(), spelled, "{text}");
        }
        assert_eq!(origin(&format!("https://{}", "a".repeat(MAX_ORIGIN_BYTES))), None);
    }
}
