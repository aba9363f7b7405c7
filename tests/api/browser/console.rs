//! The address of the console: who gets which page there.

use super::{Browser, attribute};
use crate::support::TestServer;
use quorate_app::{app::site::SiteSettings, testing::site_settings};

#[apply(async_test!)]
async fn administrators_get_the_console_and_others_their_account() {
    let server = TestServer::for_journeys().await;
    // Without a session, the console asks for a login by itself, and comes back to its address.
    let stranger = Browser::new(&server);
    let page = stranger.open("/am/console/clients?realm=/alpha").await;
    let policy = page.header("content-security-policy").expect("a header");
    assert!(policy.contains("require-trusted-types-for 'script'") && !policy.contains("unsafe"), "{policy}");
    let (_, script) = page.text.split_once("<script").expect("a script");
    let script = stranger.open(&attribute(script, "src").expect("its address")).await;
    assert_eq!(
        (script.status, script.header("content-type").expect("a header")),
        (200, "text/javascript;charset=UTF-8")
    );
    assert!(script.header("cache-control").expect("a header").contains("immutable"));

    let administrator = Browser::new(&server);
    administrator.cookies.borrow_mut().insert("iPlanetDirectoryPro".into(), server.admin.clone());
    assert_eq!(administrator.open("/am/console").await.status, 200);
    let user = Browser::new(&server);
    user.sign_in("demo").await;
    assert_eq!(user.open("/am/console").await.leads_to(), "/am/account");
}

#[apply(async_test!)]
async fn only_a_login_for_the_console_offers_other_realms() {
    const OFFER: &str = "Sign in to the top-level realm instead";

    let server = TestServer::for_journeys().await;
    server.create_realm("acme").await;
    let browser = Browser::new(&server);

    for (query, is_offered) in [
        ("realm=/acme&goto=/am/console%3Frealm%3D/acme", true),
        ("realm=/acme&goto=/am/console/apis", true),
        ("realm=/gone&goto=/am/console/apis", true),
        ("realm=/&goto=/am/console/apis", false),
        ("realm=/acme&goto=/am/console/apis&noSession=true", false),
        ("realm=/acme&goto=/am/consoles", false),
        ("realm=/acme&goto=/am/account", false),
        ("realm=/acme", false),
    ] {
        assert_eq!(browser.open(&format!("/am/UI/Login?{query}")).await.says(OFFER), is_offered, "{query}");
    }
}

#[apply(async_test!)]
async fn the_console_can_be_switched_off() {
    let server = TestServer::with_site(SiteSettings { console: false, ..site_settings() }).await;
    let browser = Browser::new(&server);
    browser.cookies.borrow_mut().insert("iPlanetDirectoryPro".into(), server.admin.clone());
    assert_eq!(browser.open("/am/console").await.leads_to(), "/am/account");
    assert!(!browser.open("/am/account").await.says("Administration console"));
    assert_eq!(browser.open("/am/assets/x/main.js").await.status, 404);
}
