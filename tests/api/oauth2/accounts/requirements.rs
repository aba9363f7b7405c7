//! Requirements of clients, and pages as real browsers use them.

use super::*;

#[apply(async_test!)]
async fn a_default_acr_holds_for_authorize_and_device() {
    let realm = Realm::new().await;
    realm
        .set("realm-config/services/oauth-oidc", json!({"advancedOIDCConfig": {"loaMapping": {"strong": "Example"}}}))
        .await;
    realm.configure_client(json!({"coreOpenIDClientConfig": {"defaultAcrValues": ["strong"]}})).await;
    let device = realm.as_client("device/code", &[("scope", "openid")]).await;
    let verification = format!("{ALPHA}/device/user?user_code={}", device.field("user_code"));
    let weak = realm.browser(&token(&realm.with_password("").await));
    for address in [
        &verification,
        &format!(
            "{ALPHA}/authorize?{}",
            form(&[("client_id", "c"), ("response_type", "code"), ("scope", "openid"), ("redirect_uri", CALLBACK)])
        ),
    ] {
        assert!(weak.open(address).await.leads_to().contains("Example"), "{address}");
    }
    let strong = realm.browser(&token(&realm.with_password(&named("Example")).await));
    strong.fill(&strong.open(&verification).await, &[("decision", "allow")]).await;
    let tokens = realm
        .as_client(
            "access_token",
            &[("grant_type", GrantType::Device.name()), ("device_code", &device.field("device_code"))],
        )
        .await;
    assert_eq!(realm.id_token_of(&tokens.json())["acr"], "strong");
    for unsupported in [("max_age", "soon"), ("resource", "no uri"), ("authorization_details", "[{}]")] {
        assert_eq!(
            realm.as_client("device/code", &[("scope", "openid"), unsupported]).await.status,
            400,
            "{unsupported:?}"
        );
    }
}

#[apply(async_test!)]
async fn signing_in_again_keeps_the_sid_and_a_cross_site_post_signs_out() {
    let realm = Realm::new().await;
    let browser = Browser::new(&realm);
    let mut sids = Vec::new();
    for _ in 0..2 {
        let page = browser.open(&format!("{LOGIN}?realm=/alpha&ForceAuth=true")).await;
        browser.fill(&page, &[("IDToken1", "demo"), ("IDToken2", PASSWORD)]).await;
        let session = browser.cookies.borrow()["iPlanetDirectoryPro"].clone();
        sids.push(
            realm.id_token_of(&realm.issued(&session, "openid").await.json())["sid"].as_str().unwrap().to_owned(),
        );
    }
    assert_eq!(sids[0], sids[1]);
    // The browser sends no cookie with this POST, but it does with the GET that follows.
    let post = realm.form_request(&format!("{ALPHA}/connect/endSession"), &[("client_id", "c")]);
    let response = post
        .header("Sec-Fetch-Site", "cross-site")
        .header("Sec-Fetch-Mode", "navigate")
        .header("Accept", "text/html")
        .send()
        .await;
    assert_eq!(response.status, 303);
    let mut page = browser.send(realm.get(response.header_text("location")).header("Accept", "text/html")).await;
    if page.action.is_empty() {
        page = browser.open(page.leads_to()).await;
    }
    browser.fill(&page, &[]).await;
    assert_eq!(browser.user(), None);
}

#[apply(async_test!)]
async fn foreign_cookies_hide_none_of_ours_and_foreign_origins_post_nothing() {
    let realm = Realm::new().await;
    for (foreign, origin, is_accepted) in [
        ("page=2", "am.example.com:8443", true),
        ("a=ü; =; b; page=%ff; iPlanetDirectoryPro=x", "am.example.com:8443", true),
        ("a=b", "other.example.com", false),
    ] {
        let browser = Browser::new(&realm);
        let mut page = browser.open(&format!("{LOGIN}?realm=/alpha")).await;
        page.fields.extend([("IDToken1".into(), "demo".into()), ("IDToken2".into(), PASSWORD.into())]);
        let ours: String = browser.cookies.take().iter().map(|(name, value)| format!("; {name}={value}")).collect();
        let post = realm.post(&page.action).form(&page.fields).header("Cookie", format!("{foreign}{ours}"));
        browser.send(post.header("Origin", format!("https://{origin}"))).await;
        assert_eq!(browser.user().is_some(), is_accepted, "{foreign}");
    }
}

#[apply(async_test!)]
async fn the_certificate_header_of_envoy_can_be_chosen() {
    let format = json!({"advancedOAuth2Config": {"tlsClientCertificateHeaderFormat": "X_FORWARDED_CLIENT_CERT"}});
    assert_eq!(
        TestServer::new().await.admin_send("PUT", "/realm-config/services/oauth-oidc", format).await.status,
        201
    );
}

#[apply(async_test!)]
async fn a_request_object_with_an_id_gives_one_code() {
    let realm = Realm::new().await;
    realm.configure_client(json!({"signEncOAuth2ClientConfig": {"requestParameterSignedAlg": "ES256"}})).await;
    let claims = json!({"iss": "c", "client_id": "c", "aud": ISSUER, "jti": "1", "response_type": "code", "scope": "read",
        "redirect_uri": CALLBACK, "exp": realm.app.views().now().unix_secs() + 60});
    let (request, session) = (assertions::signed(&realm, Algorithm::ES256, &claims), realm.alpha_session("demo").await);
    realm.code(&session, "c", "read", &[("request", &request)]).await;
    assert_eq!(
        realm.allow(&session, "c", "read", &[("request", &request)]).await.redirected(CALLBACK)["error"],
        "invalid_request_object"
    );
}

#[apply(async_test!)]
async fn an_ldap_module_can_be_requested_by_name() {
    let server = TestServer::for_journeys().await;
    let module = json!({"primaryLdapServer": ["127.0.0.1:1"], "userSearchStartDN": ["o=x"]});
    assert_eq!(server.admin_send("PUT", "/realm-config/authentication/modules/ldap/Corp", module).await.status, 201);
    let step = server.authenticate("?authIndexType=module&authIndexValue=Corp").send().await;
    assert_eq!(crate::support::journeys::types(&step), ["NameCallback", "PasswordCallback"], "{}", step.text);
}
