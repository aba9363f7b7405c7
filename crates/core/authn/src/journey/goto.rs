//! Validates URLs for redirects after authentication.
//!
//! A URL from the caller is accepted only if it has the server's own origin, or if the realm's Validation service lists
//! it. Otherwise it is ignored, and the realm's settings apply.

use quorate_app::{
    app::AppState,
    identity::{base_url::BaseUrl, keycloak_issuer::KeycloakPath},
};
use quorate_base::text::web::runs_in_browser;
use quorate_policy::resource::{Comparator, Pattern, Resource};
use quorate_raft::{Kind, RealmPath};
use serde_json::Value;
use url::Url;

/// Longest accepted URL, bytes.
pub const MAX_BYTES: usize = 2000;

/// Longest URL of this server's own authorization and claims endpoints, bytes: such a request is as long as its client
/// makes it.
const MAX_AUTHORIZE_BYTES: usize = 16 << 10;

/// Id of the Validation service.
const VALIDATION: &str = "validation";

/// Whether callers of `realm` may be redirected to `url`. `own` is the base URL of the server.
pub fn is_valid(app: &AppState, realm: &RealmPath, own: &BaseUrl, url: &str) -> bool {
    // Browsers and URL parsers treat control characters and backslashes differently, so these are rejected.
    let plain = |c: char| !c.is_control() && c != '\\' && !c.is_whitespace();
    if url.is_empty() || url.len() > MAX_AUTHORIZE_BYTES || !url.chars().all(plain) {
        return false;
    }
    let Ok(base) = Url::parse(&format!("{}/", own.deployment())) else { return false };
    // First parsed without a base: `https:host` names a host, but relative to a base it could be read as a path.
    let Ok(target) = Url::parse(url).or_else(|_| base.join(url)) else { return false };
    let suspicious = runs_in_browser(target.as_str()) || !target.username().is_empty() || target.password().is_some();
    if suspicious {
        return false;
    }
    let ours = ["http", "https"].contains(&target.scheme()) && target.origin() == base.origin();
    if url.len() > MAX_BYTES {
        let below = target.path().strip_prefix(base.path()).unwrap_or_default();
        let is_at = |start: &str, end: &str| below.starts_with(start) && below.ends_with(end);
        let is_of_keycloak = KeycloakPath::parse(target.path()).is_some_and(|path| path.realm(app).is_some());
        return ours && (is_at("oauth2/", "/authorize") || is_at("uma/", "/claims_gathering") || is_of_keycloak);
    }
    ours || is_listed(app, realm, target.as_str())
}

/// Whether the realm's Validation service lists the URL.
fn is_listed(app: &AppState, realm: &RealmPath, url: &str) -> bool {
    let Some(service) = app.document(realm, Kind::Service, VALIDATION) else { return false };
    let listed = service.json().get("validGotoDestinations").and_then(Value::as_array);
    let patterns = listed.into_iter().flatten().filter_map(Value::as_str);
    let Ok(target) = Resource::parse_for(Comparator::Url, url) else { return false };
    patterns.filter_map(|pattern| Pattern::parse_for(Comparator::Url, pattern).ok()).any(|it| it.matches(&target))
}

#[cfg(test)]
mod tests {
    use super::*;
    use quorate_app::{app::put, testing};
    use quorate_raft::{DocumentKey, Precondition};
    use serde_json::json;

    /// Uses a collection of malicious URLs.
    #[actix_web::test]
    async fn nobody_is_sent_elsewhere() {
        let (app, _) = testing::app().await;
        let root = RealmPath::root();
        let own = BaseUrl::of(&app);
        let valid = |url: &str| is_valid(&app, &root, &own, url);
        for ours in [
            "https://am.example.com:8443/am/console",
            "https://AM.example.com:8443/x?y=z#f",
            "/am/console",
            "console?a=b",
            "?x",
            "https://am.example.com:8443/a/../b",
        ] {
            assert!(valid(ours), "{ours}");
        }
        let evil = [
            "",
            "https://evil.example/",
            "https://am.example.com/",
            "https://am.example.com:8443.evil.example/",
            "https://am.example.com:8443@evil.example/",
            "https://user@am.example.com:8443/",
            "https://user:pass@am.example.com:8443/",
            "http://am.example.com:8443/",
            "//evil.example/",
            "///evil.example/",
            "/\\evil.example/",
            "\\\\evil.example/",
            "/\t/evil.example/",
            "https:evil.example",
            "https:/\\evil.example",
            "\u{1}https://am.example.com:8443/",
            " https://am.example.com:8443/",
            "https://am.example.com:8443/a b",
            "https://am.example.com:8443/\r\nSet-Cookie:x",
            "javascript:alert(1)",
            "JaVaScRiPt:alert(1)",
            "java\nscript:alert(1)",
            "data:text/html,x",
            "file:///etc/passwd",
            "ftp://am.example.com:8443/",
            "https://evil.example\u{3002}am.example.com:8443/",
        ];
        for url in evil {
            assert!(!valid(url), "{url:?}");
        }
        assert!(valid(&format!("/{}", "x".repeat(1999))));
        assert!(!valid(&format!("/{}", "x".repeat(2000))));
        let authorize =
            |host: &str, state: usize| format!("{host}/am/oauth2/alpha/authorize?state={}", "x".repeat(state));
        assert!(valid(&authorize("https://am.example.com:8443", 9000)), "a client may send a long state");
        assert!(!valid(&authorize("https://am.example.com:8443", 17_000)));
        assert!(!valid(&authorize("https://evil.example", 9000)));

        let listed =
            json!({"validGotoDestinations": ["https://app.example.org:443/*", "https://app.example.org:443/*?*", 7]});
        let key = DocumentKey::new(&root, Kind::Service, VALIDATION);
        testing::write(&app, vec![put(key, Precondition::Any, &listed, Vec::new(), false)]).await.expect("writes");
        assert!(valid("https://app.example.org/home") && valid("https://app.example.org/home?x=y"), "listed");
        assert!(!is_valid(&app, &"/alpha".into(), &own, "https://app.example.org/home"), "listed in another realm");
        for url in evil {
            assert!(!valid(url), "{url:?} is not listed");
        }
    }
}
