//! The address of the console: who gets which page there.

use super::{Browser, attribute};
use crate::support::{journeys::Am, rest::Rig};
use quorate_app::{app::site::SiteSettings, testing::front};

#[actix_web::test]
async fn administrators_get_the_console_and_others_their_account() {
    let am = Am::new().await;
    // Without a session, the console asks for a login by itself, and comes back to its address.
    let stranger = Browser::new(&am);
    let page = stranger.open("/am/console/clients?realm=/alpha").await;
    let policy = &page.headers["content-security-policy"];
    assert!(policy.contains("require-trusted-types-for 'script'") && !policy.contains("unsafe"), "{policy}");
    let (_, script) = page.text.split_once("<script").expect("a script");
    let script = stranger.open(&attribute(script, "src").expect("its address")).await;
    assert_eq!((script.status, &*script.headers["content-type"]), (200, "text/javascript;charset=UTF-8"));
    assert!(script.headers["cache-control"].contains("immutable"));

    let administrator = Browser::new(&am);
    administrator.cookies.borrow_mut().insert("iPlanetDirectoryPro".into(), am.rig.admin.clone());
    assert_eq!(administrator.open("/am/console").await.status, 200);
    let user = Browser::new(&am);
    user.sign_in("demo").await;
    assert_eq!(user.open("/am/console").await.leads_to(), "/am/account");
}

#[actix_web::test]
async fn the_console_can_be_switched_off() {
    let am = Am { rig: Rig::looking(SiteSettings { console: false, ..front() }).await };
    let browser = Browser::new(&am);
    browser.cookies.borrow_mut().insert("iPlanetDirectoryPro".into(), am.rig.admin.clone());
    assert_eq!(browser.open("/am/console").await.leads_to(), "/am/account");
    assert_eq!(browser.open("/am/assets/x/main.js").await.status, 404);
}
