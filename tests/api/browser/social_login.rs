//! People who sign in at another provider, and come back.

use super::{Browser, LOGIN, Page};
use crate::support::{
    TestServer,
    journeys::Plan,
    provider::{FakeProvider, setup},
};
use quorate_app::state::user_profile::ALIASES;
use reqwest::Url;
use serde_json::json;

async fn social(server: &TestServer) {
    server.store_user("kim", json!({ (ALIASES.name): ["there-7"] })).await;
    let plan: [Plan<'_>; 1] = [(
        "there",
        "SocialProviderHandlerNode",
        json!({}),
        &[("ACCOUNT_EXISTS", "SUCCESS"), ("NO_ACCOUNT", "FAILURE")],
    )];
    server.tree("Social", &plan).await;
}

/// Returns an address of this server as the browser asks for it.
fn here(address: &str) -> String {
    let base = Url::parse("https://am.example.com:8443").expect("an address");
    let url = base.join(address).expect("an address");
    assert_eq!(url.host_str(), base.host_str(), "{address}");
    url.query().map_or_else(|| url.path().to_owned(), |query| format!("{}?{query}", url.path()))
}

/// Follows redirects within this server.
async fn follow(browser: &Browser<'_>, address: &str) -> Page {
    let mut page = browser.open(&here(address)).await;
    for _ in 0..3 {
        if page.status != 302 || !page.leads_to().contains("/UI/Login") {
            break;
        }
        page = browser.open(&here(page.leads_to())).await;
    }
    page
}

#[apply(async_test!)]
async fn a_login_for_the_console_shows_the_other_realms_before_it_leaves() {
    let server = setup().await;
    server.create_realm("acme").await;
    let there = FakeProvider::open(&server).await;
    there.join(&server, "", "there", json!({})).await;
    social(&server).await;

    let browser = Browser::new(&server);
    let page = browser.open(&format!("{LOGIN}?service=Social&goto=/am/console%3Frealm%3D/acme")).await;
    assert_eq!((page.status, page.leads_to()), (200, ""));
    page.assert_says("/am/UI/Login?realm=%2Facme");

    let provider = super::attribute(page.shown(), "href").expect("a link to the provider");
    let done = follow(&browser, &there.sign_in(&provider, &json!({ "sub": "7" }))).await;
    assert_eq!(done.leads_to(), "/am/console?realm=/acme");
}

#[apply(async_test!)]
async fn a_browser_comes_back_to_the_login_it_has_left() {
    let server = setup().await;
    let there = FakeProvider::open(&server).await;
    social(&server).await;
    let kim = json!({ "sub": "7" });
    for (name, back) in [
        ("own", ""),
        ("root", "https://am.example.com:8443/am"),
        ("pages", "https://am.example.com:8443/am/XUI/?realm=/&x=1"),
    ] {
        there.join(&server, "", "there", json!({ "redirectURI": back })).await;
        let browser = Browser::new(&server);
        // Two tabs that a browser opens at the same time.
        let first = browser.open(&format!("{LOGIN}?service=Social&goto=/am/account")).await;
        let second = browser.open(&format!("{LOGIN}?service=Social&goto=/am/console")).await;
        let [first, second] =
            [first, second].map(|page| there.sign_in(page.leads_to(), &kim).replace("/&x=1?", "/&x=1&"));
        let done = follow(&browser, &first).await;
        assert_eq!((done.leads_to(), browser.user().as_deref()), ("/am/account", Some("kim")), "{name}");
        assert_eq!(follow(&browser, &second).await.leads_to(), "/am/console", "{name}");
        // The same answer again changes nothing.
        assert_eq!(browser.user().as_deref(), Some("kim"), "{name}");
        assert!(!browser.cookies.borrow().keys().any(|name| name.starts_with("journey-")), "{name}");
        follow(&browser, &first).await;
        assert_eq!(browser.user().as_deref(), Some("kim"), "{name}");
        // Nobody else can use the answer.
        let stranger = Browser::new(&server);
        let page = stranger.open(&format!("{LOGIN}?service=Social")).await;
        let stolen = there.sign_in(page.leads_to(), &kim).replace("/&x=1?", "/&x=1&");
        let victim = Browser::new(&server);
        follow(&victim, &stolen).await;
        assert_eq!(victim.user(), None, "{name}");
        let path = "/realm-config/services/SocialIdentityProviders/oidcConfig/there";
        assert_eq!(server.admin("DELETE", path).send().await.status, 200);
    }
}

#[apply(async_test!)]
async fn a_provider_that_lets_nobody_in_is_not_asked_again() {
    let server = setup().await;
    let there = FakeProvider::open(&server).await;
    social(&server).await;
    there.join(&server, "", "there", json!({})).await;
    let browser = Browser::new(&server);
    let page = browser.open(&format!("{LOGIN}?service=Social")).await;
    let to = there.sign_in(page.leads_to(), &json!({ "sub": "7" })).replace("code=", "error=access_denied&x=");
    let page = follow(&browser, &to).await;
    assert_eq!((page.status, page.leads_to()), (200, ""));
    page.assert_says("did not confirm who you are");
    page.assert_says("href=\"/am/UI/Login?service=Social\"");
}

#[apply(async_test!)]
async fn an_employee_who_is_not_provisioned_is_told_so() {
    let server = setup().await;
    let there = FakeProvider::open(&server).await;
    social(&server).await;
    there.join(&server, "", "there", json!({ "scimClient": "hr" })).await;

    let browser = Browser::new(&server);
    let page = browser.open(&format!("{LOGIN}?service=Social")).await;
    let page = follow(&browser, &there.sign_in(page.leads_to(), &json!({ "sub": "8" }))).await;

    page.assert_says("no account here is set up for this login");
    assert_eq!(browser.user(), None);
}

#[apply(async_test!)]
async fn the_account_page_offers_only_changes_that_can_succeed() {
    let server = setup().await;
    let there = FakeProvider::open(&server).await;
    social(&server).await;
    there.join(&server, "", "there", json!({})).await;
    server.store_user("lee", json!({ (ALIASES.name): ["there-8"], "userpassword": null })).await;

    for (subject, has_password) in [("7", true), ("8", false)] {
        let browser = Browser::new(&server);
        let page = browser.open(&format!("{LOGIN}?service=Social")).await;
        follow(&browser, &there.sign_in(page.leads_to(), &json!({ "sub": subject }))).await;

        let account = browser.open("/am/account").await;
        account.assert_says(&format!("there-{subject}"));
        for offer in ["Change password", "type=\"password\"", "<button>Remove</button>"] {
            assert_eq!(account.shown().contains(offer), has_password, "{subject}: {offer}");
        }
    }
}

/// Apple posts its answers.
#[apply(async_test!)]
async fn a_provider_can_post_its_answer() {
    let server = setup().await;
    let there = FakeProvider::open(&server).await;
    social(&server).await;
    let back = "https://am.example.com:8443/am/oauth2/client/form_post/there";
    there.join(&server, "", "there", json!({ "redirectURI": back, "responseMode": "FORM_POST" })).await;
    let browser = Browser::new(&server);
    let page = browser.open(&format!("{LOGIN}?service=Social")).await;
    assert!(page.leads_to().contains("response_mode=form_post"), "{}", page.leads_to());
    let (address, answer) = {
        let to = there.sign_in(page.leads_to(), &json!({ "sub": "7" }));
        let (address, answer) = to.split_once('?').expect("an answer");
        (here(address), answer.to_owned())
    };
    let form = server.post(&address).header("content-type", "application/x-www-form-urlencoded");
    // Another site's form comes without cookies.
    let posted = Browser::new(&server).send(form.body(answer.clone())).await;
    assert_eq!(posted.status, 303);
    let code = answer.split(['=', '&']).nth(1).expect("a code");
    assert!(!posted.leads_to().contains(code), "{}", posted.leads_to());
    follow(&browser, posted.leads_to()).await;
    assert_eq!(browser.user().as_deref(), Some("kim"));
}
