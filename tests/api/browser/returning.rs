//! Back, reload, a second tab, an old page: each leads on.

use super::{Browser, LOGIN, page_tree};
use crate::support::{TestServer, journeys::PASSWORD};
use quorate_app::testing::lookup_session;
use quorate_raft::Kind;
use serde_json::{Value, json};

const PAGE: &str = "/am/UI/Login?service=Page&goto=/am/there";

#[apply(async_test!)]
async fn a_step_that_is_sent_again_starts_anew() {
    let server = TestServer::for_journeys().await;
    page_tree(&server).await;
    let browser = Browser::new(&server);
    let page = browser.open(PAGE).await;
    let wrong = [("IDToken1", "demo"), ("IDToken2", "wrong")];
    browser.fill(&page, &wrong).await.assert_says("is not right");
    // Back, and the right password.
    let again = browser.fill(&page, &[("IDToken1", "demo"), ("IDToken2", PASSWORD)]).await;
    again.assert_says("sign in again");
    assert_eq!((again.fields["IDToken1"].as_str(), browser.user()), ("demo", None));
    assert_eq!(browser.fill(&again, &[("IDToken2", PASSWORD)]).await.leads_to(), "/am/there");
}

#[apply(async_test!)]
async fn a_page_that_was_open_for_an_hour_just_works() {
    let server = TestServer::for_journeys().await;
    page_tree(&server).await;
    let browser = Browser::new(&server);
    let page = browser.open(PAGE).await;
    server.advance_clock(3600).await;
    let wrong = browser.fill(&page, &[("IDToken1", "demo"), ("IDToken2", "wrong")]).await;
    wrong.assert_says("is not right");
    let done = browser.fill(&page, &[("IDToken1", "demo"), ("IDToken2", PASSWORD)]).await;
    assert_eq!((done.leads_to(), browser.user().as_deref()), ("/am/there", Some("demo")));
}

#[apply(async_test!)]
async fn two_tabs_both_arrive() {
    let server = TestServer::for_journeys().await;
    page_tree(&server).await;
    let browser = Browser::new(&server);
    let (one, two) = (browser.open(PAGE).await, browser.open(&format!("{LOGIN}?service=Page&goto=/am/two")).await);
    let right = [("IDToken1", "demo"), ("IDToken2", PASSWORD)];
    assert_eq!(browser.fill(&one, &right).await.leads_to(), "/am/there");
    assert_eq!(browser.fill(&two, &right).await.leads_to(), "/am/two");
}

#[apply(async_test!)]
async fn a_lost_cookie_shows_the_form_again() {
    let server = TestServer::for_journeys().await;
    page_tree(&server).await;
    let browser = Browser::new(&server);
    let page = browser.open(PAGE).await;
    browser.cookies.borrow_mut().clear();
    let right = [("IDToken1", "demo"), ("IDToken2", PASSWORD)];
    let again = browser.fill(&page, &right).await;
    again.assert_says("Allow cookies");
    assert_eq!((again.fields["IDToken1"].as_str(), again.fields["IDToken2"].as_str()), ("demo", ""));
    assert_eq!(browser.fill(&again, &right).await.leads_to(), "/am/there");
}

/// The old form holds name and password of whoever used the browser before.
#[apply(async_test!)]
async fn an_old_form_lets_nobody_in_after_signing_out() {
    let server = TestServer::for_journeys().await;
    page_tree(&server).await;
    let browser = Browser::new(&server);
    let page = browser.open(PAGE).await;
    let right = [("IDToken1", "demo"), ("IDToken2", PASSWORD)];
    browser.fill(&page, &right).await;
    let logout = browser.open("/am/UI/Logout").await;
    browser.fill(&logout, &[]).await;
    server.advance_clock(3600).await;
    let again = browser.fill(&page, &right).await;
    assert_eq!((again.fields["IDToken2"].as_str(), browser.user()), ("", None));
}

#[apply(async_test!)]
async fn somebody_else_signs_in_and_the_former_session_ends() {
    let server = TestServer::for_journeys().await;
    page_tree(&server).await;
    server.store_user("babs", json!({})).await;
    let browser = Browser::new(&server);
    browser.sign_in("demo").await;
    let former = browser.cookies.borrow()["iPlanetDirectoryPro"].clone();
    let page = browser.open("/am/UI/Login?service=Page&arg=newsession").await;
    assert_eq!(browser.user().as_deref(), Some("demo"), "a link ends nothing");
    let babs = [("IDToken1", "babs"), ("IDToken2", PASSWORD)];
    browser.fill(&page, &babs).await;
    assert_eq!(browser.user().as_deref(), Some("babs"));
    assert!(lookup_session(&server.app, &former).is_none());

    // A login that renews a session is for its owner, and says so.
    let page = browser.open("/am/UI/Login?service=Page&arg=newsession").await;
    browser.fill(&page, &[("IDToken1", "demo"), ("IDToken2", PASSWORD)]).await;
    let page = browser.open("/am/UI/Login?service=Page&ForceAuth=true").await;
    let refused = browser.fill(&page, &babs).await;
    refused.assert_says("Somebody else is signed in");
    refused.assert_says("&#38;arg=newsession\"");
    assert_eq!(browser.user().as_deref(), Some("demo"));
}

/// Adds the provider, and a client with a name and two scopes.
async fn shop(server: &TestServer, provider: Value) {
    server.put(Kind::Service, "oauth-oidc", &provider).await;
    let client = json!({
        "coreOAuth2ClientConfig": {"redirectionUris": ["https://shop.example/cb"], "scopes": ["read|Your orders", "write"],
            "status": "Active", "clientType": "Public"},
        "advancedOAuth2ClientConfig": {"name": ["Shop"], "responseTypes": ["code"], "grantTypes": ["authorization_code"],
            "tokenEndpointAuthMethod": "none"},
    });
    server.put(Kind::OAuth2Client, "shop", &client).await;
}

fn request(scope: &str, more: &str) -> String {
    format!(
        "/am/oauth2/authorize?response_type=code&client_id=shop&scope={scope}&redirect_uri=https://shop.example/cb{more}\
         &code_challenge=E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM&code_challenge_method=S256"
    )
}

/// An application sends somebody here, and gets its code: with a long request, a new login, and by giving up.
#[apply(async_test!)]
async fn applications_get_people_back() {
    let server = TestServer::for_journeys().await;
    page_tree(&server).await;
    server.authentication_settings(json!({"core": {"orgConfig": "Page"}})).await;
    shop(&server, json!({})).await;
    let state = "s".repeat(4000);
    let path = |url: &str| url.replace("https://am.example.com:8443", "");
    let browser = Browser::new(&server);
    for more in ["", "&prompt=login"] {
        let sent = browser.open(&request("read", &format!("&state={state}{more}"))).await;
        let page = browser.open(&path(sent.leads_to())).await;
        page.assert_says("Sign in to \u{2068}Shop\u{2069}");
        page.assert_says("error=access_denied");
        let done = browser.fill(&page, &[("IDToken1", "demo"), ("IDToken2", PASSWORD)]).await;
        let consent = browser.open(&path(done.leads_to())).await;
        consent.assert_says("<li>Your orders</li>");
        consent.assert_says("arg=newsession");
        let code = browser.fill(&consent, &[("decision", "allow")]).await;
        let back = code.leads_to();
        assert!(back.starts_with("https://shop.example/cb?code=") && back.contains(&state), "{back}");
        let refused = browser.fill(&consent, &[("decision", "deny")]).await;
        assert!(refused.leads_to().contains("error=access_denied"), "{}", refused.leads_to());
    }
}

/// Login and consent know what an application has pushed, although the address does not show it.
#[apply(async_test!)]
async fn applications_can_push_their_requests() {
    let server = TestServer::for_journeys().await;
    page_tree(&server).await;
    server.authentication_settings(json!({"core": {"orgConfig": "Page"}})).await;
    shop(&server, json!({})).await;
    let path = |url: &str| url.replace("https://am.example.com:8443", "");
    let browser = Browser::new(&server);
    let asked = request("read", "&state=pushed&prompt=login");
    let push = server.post("/am/oauth2/par").header("content-type", "application/x-www-form-urlencoded");
    let pushed = browser.send(push.body(asked.split_once('?').expect("a query").1.to_owned())).await;
    let pushed: Value = serde_json::from_str(&pushed.text).expect("JSON");
    let uri = pushed["request_uri"].as_str().expect("a reference");
    let sent = browser.open(&format!("/am/oauth2/authorize?client_id=shop&request_uri={uri}")).await;
    let page = browser.open(&path(sent.leads_to())).await;
    page.assert_says("Sign in to \u{2068}Shop\u{2069}");
    page.assert_says("state=pushed&#38;error=access_denied");
    let done = browser.fill(&page, &[("IDToken1", "demo"), ("IDToken2", PASSWORD)]).await;
    let consent = browser.open(&path(done.leads_to())).await;
    consent.assert_says("<li>Your orders</li>");
    let back = browser.fill(&consent, &[("decision", "allow")]).await;
    assert!(back.leads_to().starts_with("https://shop.example/cb?code="), "{}", back.leads_to());
}

#[apply(async_test!)]
async fn a_client_changes_its_own_pages_only() {
    let server = TestServer::for_journeys().await;
    shop(&server, json!({})).await;
    let look =
        json!({"clients": ["shop|colour|#7a1f5c"], "texts": ["sign-in-to|Hello at {client}", "sign-in|de|Servus"]});
    assert_eq!(server.admin_send("PUT", "/realm-config/services/pages", look).await.status, 201);
    let browser = Browser::new(&server);
    let sent = browser.open(&request("read", "")).await;
    let page = browser.open(&sent.leads_to().replace("https://am.example.com:8443", "")).await;
    page.assert_says("--brand: #7a1f5c");
    page.assert_says("<h1>Hello at Shop</h1>");
    let other = browser.open(&format!("{LOGIN}?locale=de")).await;
    other.assert_says("<h1>Servus</h1>");
    assert!(!other.says("#7a1f5c"));
    browser.sign_in("demo").await;
    browser.open(&request("read", "")).await.assert_says("--brand: #7a1f5c");
}

#[apply(async_test!)]
async fn saved_consent_is_not_asked_for_again() {
    let server = TestServer::for_journeys().await;
    let browser = Browser::new(&server);
    browser.sign_in("demo").await;
    shop(&server, json!({})).await;
    assert!(!browser.open(&request("read", "")).await.says("save_consent"), "the realm cannot save it");
    // Members of the document that are no attributes cannot hold it.
    shop(&server, json!({"consent": {"savedConsentAttribute": "userpassword"}})).await;
    assert!(!browser.open(&request("read", "")).await.says("save_consent"));

    shop(&server, json!({"consent": {"savedConsentAttribute": "custom-consent", "clientsCanSkipConsent": false}}))
        .await;
    let arrives = |page: &super::Page| page.leads_to().contains("code=");
    let consent = browser.open(&request("read", "")).await;
    let mut fields = consent.fields.clone();
    assert!(fields.remove("save_consent").is_some());
    assert!(arrives(&browser.fill(&super::Page { fields, ..consent }, &[("decision", "allow")]).await));
    let consent = browser.open(&request("read", "")).await;
    consent.assert_says("Your orders");
    browser.fill(&consent, &[("decision", "allow")]).await;
    assert_eq!(server.profile("demo")["custom-consent"], json!(["shop read"]));
    assert!(arrives(&browser.open(&request("read", "")).await));
    assert!(arrives(&browser.open(&request("read", "&prompt=none")).await));
    assert!(!arrives(&browser.open(&request("read", "&prompt=consent")).await));
    assert!(!arrives(&browser.open(&request("read%20write", "")).await), "nobody agreed to this");

    let account = browser.open("/am/account").await;
    browser.fill(&account, &[("change", "application"), ("id", "shop")]).await;
    assert_eq!(server.profile("demo")["custom-consent"], json!([]));
    assert!(!arrives(&browser.open(&request("read", "")).await));
}
