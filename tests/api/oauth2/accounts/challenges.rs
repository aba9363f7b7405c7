//! A client that copies a gateway's challenge, or the resource metadata, into its next request gets a token that passes.

use super::*;

/// Returns the parameters of a challenge that belong into an authorization request.
pub(super) fn copied(challenge: &str) -> Vec<(&str, &str)> {
    let parameter =
        |name: &'static str| Some((name, challenge.split(&format!(" {name}=\"")).nth(1)?.split('"').next()?));
    ["scope", "acr_values", "max_age"].into_iter().filter_map(parameter).collect()
}

/// Returns a realm with the API `pay`, and the secret of the user's authenticator app.
async fn setup() -> (Realm, Vec<u8>) {
    let realm = Realm::new().await;
    let (secret, _) = realm.enrol().await;
    realm.mfa_policy("off").await;

    let rule = |scope: &str, login: Value| merged(json!({"client": "c", "user": "*", "scopes": [scope]}), &login);
    let api = json!({"scopes": ["read", "write", "send", "recent", "strong"], "tokenLifetime": 3600,
        "resources": ["https://pay.example.com"],
        "access": [rule("read", json!({})), rule("write", json!({})), rule("send", json!({"mfa": true, "maxAge": 300})),
            rule("recent", json!({"maxAge": 300})), rule("strong", json!({"mfa": true}))],
        "routes": [{"path": "/scope", "scopes": ["write"]}, {"path": "/rule", "scopes": ["send"]},
            {"path": "/route", "scopes": ["read"], "mfa": true}, {"path": "/any", "scopes": [], "maxAge": 300},
            {"path": "/scope-and-route", "scopes": ["write"], "mfa": true, "maxAge": 300},
            {"path": "/withdrawn", "scopes": ["recent"]}, {"path": "/rule-and-route", "scopes": ["strong"], "maxAge": 300}]});
    realm.set("apis/pay", api).await;
    (realm, secret)
}

/// Follows an authorization request as a user who enters only what the pages ask for. Returns the access token.
async fn authorize(realm: &Realm, browser: &Browser<'_>, secret: &[u8], parameters: &[(&str, &str)]) -> String {
    let mut page = browser.open(&authorization_url(parameters)).await;
    for _ in 0..12 {
        page = match (page.leads_to(), page.fields.get("asked")) {
            (to, _) if to.starts_with(CALLBACK) => {
                let response = page.redirected(CALLBACK);
                let code = response.get("code").unwrap_or_else(|| panic!("{parameters:?}: {response:?}"));
                return realm.redeem("c", code, &[]).await.field("access_token");
            }
            ("", None) => browser.fill(&page, &[("decision", "allow")]).await,
            ("", Some(asked)) if asked.contains("Code") => {
                browser.fill(&page, &[("IDToken1", &realm.otp(secret).await)]).await
            }
            ("", Some(_)) => browser.fill(&page, &[("IDToken1", "demo"), ("IDToken2", PASSWORD)]).await,
            (to, _) => browser.open(to.trim_start_matches(ORIGIN)).await,
        };
    }
    panic!("{parameters:?} does not end: {}", page.shown());
}

/// Origin of the server.
pub(super) const ORIGIN: &str = "https://am.example.com:8443";

/// Returns the path and query of an authorization request of the client `c`.
pub(super) fn authorization_url(parameters: &[(&str, &str)]) -> String {
    let client = [("client_id", "c"), ("response_type", "code"), ("redirect_uri", CALLBACK)];
    format!("{ALPHA}/authorize?{}", form(&[&client, parameters].concat()))
}

/// Returns the response to a gateway's check of a request to `pay`.
pub(super) async fn check(realm: &Realm, token: &str, path: &str) -> Response {
    realm.get(&format!("{ALPHA}/apis/pay/ext-authz{path}")).bearer(token).send().await
}

#[apply(async_test!)]
async fn one_request_with_the_parameters_of_a_challenge_is_enough() {
    let (realm, secret) = setup().await;
    for (held, path, status) in [
        ("read", "/scope", 403),
        ("read", "/rule", 401),
        ("read", "/route", 401),
        ("read", "/any", 401),
        ("read", "/scope-and-route", 403),
        ("recent", "/withdrawn", 401),
        ("recent", "/scope", 401),
        ("strong", "/rule-and-route", 401),
    ] {
        let browser = Browser::new(&realm);
        let token = authorize(&realm, &browser, &secret, &[("scope", &format!("api://pay/{held}"))]).await;
        realm.advance_clock(301).await;

        let denial = check(&realm, &token, path).await;
        let challenge = denial.header_text("www-authenticate");
        assert_eq!(denial.status, status, "{path}: {challenge}");

        let token = authorize(&realm, &browser, &secret, &copied(challenge)).await;
        assert_eq!(check(&realm, &token, path).await.status, 200, "{path}: {challenge}");
    }
}

#[apply(async_test!)]
async fn the_settings_of_client_and_provider_do_not_weaken_a_copied_challenge() {
    let (realm, secret) = setup().await;
    let provider = json!({"advancedOIDCConfig": {"minMaxAge": 600, "loaMapping": {"sso": "ldapService"}}});
    realm.set("realm-config/services/oauth-oidc", provider).await;
    realm.configure_client(json!({"coreOpenIDClientConfig": {"acceptedAcrValues": ["sso"]}})).await;

    for path in ["/route", "/any"] {
        let browser = Browser::new(&realm);
        let token = authorize(&realm, &browser, &secret, &[("scope", "openid profile api://pay/read")]).await;
        realm.advance_clock(301).await;

        let denial = check(&realm, &token, path).await;
        let parameters = copied(denial.header_text("www-authenticate"));
        assert_eq!(parameters[0], ("scope", "api://pay/read"));

        let token = authorize(&realm, &browser, &secret, &parameters).await;
        assert_eq!(check(&realm, &token, path).await.status, 200, "{path}");
    }
}

#[apply(async_test!)]
async fn every_kind_of_check_gives_a_service_the_scope_to_request() {
    let realm = Realm::new().await;
    let api = json!({"scopes": ["read", "write"], "hosts": ["pay.example.com"],
        "access": [{"client": "c", "scopes": ["read", "write"]}], "routes": [{"path": "/*", "scopes": ["write"]}]});
    realm.set("apis/pay", api).await;
    let reader = realm.token("c", "api://pay/read").await;

    for endpoint in ["apis/pay/forward-auth", "apis/pay/ext-authz/items", "apis/pay/auth-url", "gateway/forward-auth"] {
        let check = |token: &str| {
            let request = realm.get(&format!("{ALPHA}/{endpoint}")).bearer(token);
            match endpoint.rsplit('/').next() {
                Some("forward-auth") => request
                    .header("X-Forwarded-Method", "GET")
                    .header("X-Forwarded-Host", "pay.example.com")
                    .header("X-Forwarded-Uri", "/items"),
                Some("auth-url") => {
                    request.header("X-Original-Method", "GET").header("X-Original-URL", "https://pay.example.com/items")
                }
                _ => request,
            }
        };
        let denial = check(&reader).send().await;
        let request =
            [&[("grant_type", "client_credentials")], &*copied(denial.header_text("www-authenticate"))].concat();

        let writer = realm.as_client("access_token", &request).await.field("access_token");
        assert_eq!(check(&writer).send().await.status, 200, "{endpoint}");
    }
}

#[apply(async_test!)]
async fn the_scopes_of_the_resource_metadata_work_with_its_resource() {
    let (realm, secret) = setup().await;
    let metadata = realm.get(&format!("{ALPHA}/apis/pay/.well-known/oauth-protected-resource")).send().await;
    let scopes: Vec<String> = serde_json::from_value(metadata.json["scopes_supported"].clone()).expect("a list");

    let request = [("scope", &*scopes.join(" ")), ("resource", &metadata.field("resource"))];
    let token = authorize(&realm, &Browser::new(&realm), &secret, &request).await;
    assert_eq!(check(&realm, &token, "/rule").await.status, 200);
}
