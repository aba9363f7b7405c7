//! Checks for attribute values of agents.

use quorate_app::{app::site::Compat, identity::base_url::usual_port};
use quorate_base::text::uri::{redirect_uri, web_url};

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

/// Words that response types consist of.
const RESPONSE_WORDS: &[&str] = &["code", "token", "id_token", "device_code", "none", "permission"];

/// Schemes without a dot that code editors have established for their callbacks.
const EDITOR_SCHEMES: [&str; 5] = ["cursor", "vscode", "vscode-insiders", "vscodium", "windsurf"];

/// Whether authorization codes may be sent to `uri`: to a web server, to a known editor, or to an app whose scheme
/// contains a dot. Such a scheme is a reversed domain name and identifies the app's owner (RFC 8252 §8.4).
pub fn can_redirect_to(uri: &str, compat: Compat) -> bool {
    let scheme = uri.split(':').next().unwrap_or_default();
    let names_app = scheme.contains('.') || EDITOR_SCHEMES.contains(&scheme);
    redirect_uri(uri) && (web_url(uri) || names_app || compat.redirect_schemes_without_dot)
}

/// Whether `entry` is `name`, `name|description` or `name|locale|description`, with a valid scope as name (RFC 6749
/// §3.3).
pub fn scope(entry: &str) -> bool {
    let name = entry.split('|').next().unwrap_or_default();
    !name.is_empty() && name.bytes().all(|b| b.is_ascii_graphic() && b != b'"' && b != b'\\')
}

/// Whether `combination` is a list of response types without duplicates.
pub fn response_type(combination: &str) -> bool {
    let words: Vec<&str> = combination.split(' ').collect();
    words
        .iter()
        .enumerate()
        .all(|(n, word)| RESPONSE_WORDS.contains(word) && !words.iter().take(n).any(|earlier| earlier == word))
}

/// Normalizes an origin as browsers do: lower case, without the scheme's default port. Returns `None` if `text` is not
/// an origin.
pub fn origin(text: &str) -> Option<String> {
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
    fn an_app_is_named_by_a_scheme_with_a_dot() {
        let all = Compat { redirect_schemes_without_dot: true, ..Compat::default() };
        for (uri, by_default, with_switch) in [
            ("https://app.example.com/cb", true, true),
            ("com.example.app:/cb", true, true),
            ("cursor://anysphere.cursor-mcp/oauth/callback", true, true),
            ("myapp://callback", false, true),
            ("javascript:alert(1)", false, false),
            ("data:text/html,x", false, false),
        ] {
            assert_eq!(can_redirect_to(uri, Compat::default()), by_default, "{uri}");
            assert_eq!(can_redirect_to(uri, all), with_switch, "{uri}");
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
