//! The account page.

use super::{Browser, LOGIN, Page};
use crate::support::{TestServer, journeys::PASSWORD};
use quorate_authn::profile::{OATH_DEVICES, WEBAUTHN_DEVICES};
use quorate_raft::{Kind, RealmPath};
use serde_json::json;

const ACCOUNT: &str = "/am/account";

/// Sends a change from the account page.
async fn change(browser: &Browser<'_>, page: &Page, change: &str, values: &[(&str, &str)]) -> Page {
    let values: Vec<_> = [("change", change)].into_iter().chain(values.iter().copied()).collect();
    let answer = browser.fill(page, &values).await;
    // A change that is done leads to a new request, so reloading repeats nothing.
    if answer.status == 303 { browser.open(answer.leads_to()).await } else { answer }
}

/// Opens the page that asks before a change, checks that it states `effect` and has these fields, and confirms.
async fn confirm(browser: &Browser<'_>, name: &str, id: &str, effect: &str, values: &[(&str, &str)]) -> Page {
    let question = browser.open(&format!("{ACCOUNT}?confirm={name}&id={id}")).await;
    question.assert_says(effect);
    assert!(values.iter().all(|(field, _)| question.asks(field)), "{}", question.shown());

    change(browser, &question, &question.fields["change"], values).await
}

#[apply(async_test!)]
async fn people_see_and_change_their_profile() {
    let server = TestServer::for_journeys().await;
    let browser = Browser::new(&server);
    let sent = browser.open(ACCOUNT).await;
    assert_eq!((sent.status, sent.leads_to()), (302, "/am/UI/Login?realm=%2F&goto=%2Fam%2Faccount"));
    assert_eq!(browser.sign_in("demo").await.leads_to(), "/am/console");
    let page = browser.open(ACCOUNT).await;
    assert_eq!(page.header("cache-control").expect("a header"), "no-store");
    let saved = change(&browser, &page, "profile", &[("name", "Zoë <b>"), ("mail", "")]).await;
    saved.assert_says("is saved");
    assert_eq!((saved.fields["name"].as_str(), server.profile("demo")["cn"][0].as_str()), ("Zoë <b>", Some("Zoë <b>")));
    // A stolen session is not enough to take over the mail address.
    let mail = ("mail", "zoe@example.com");
    let refused = change(&browser, &saved, "profile", &[mail]).await;
    refused.assert_says("current password is not right");
    assert_eq!(server.profile("demo").get("mail"), None);
    change(&browser, &saved, "profile", &[mail, ("current", PASSWORD)]).await.assert_says("is saved");
    assert_eq!(server.profile("demo")["mail"][0], "zoe@example.com");
    // Nothing happens without the proof of the form.
    change(&browser, &page, "profile", &[("name", "x"), ("csrf", "x")]).await.assert_says("too old");
    assert_eq!(server.profile("demo")["cn"][0], "Zoë <b>");
}

#[apply(async_test!)]
async fn the_administrator_has_an_account_too() {
    let server = TestServer::for_journeys().await;
    let browser = Browser::new(&server);
    browser.cookies.borrow_mut().insert("iPlanetDirectoryPro".into(), server.admin.clone());
    let page = browser.open(ACCOUNT).await;
    assert_eq!(page.status, 200, "{}", page.shown());
    page.assert_says("this browser");
}

#[apply(async_test!)]
async fn a_new_password_ends_all_sessions() {
    let server = TestServer::for_journeys().await;
    let (browser, other) = (Browser::new(&server), Browser::new(&server));
    browser.sign_in("demo").await;
    other.sign_in("demo").await;
    let page = browser.open(ACCOUNT).await;
    for (current, new, says) in
        [("wrong", "a new password", "current password is not right"), (PASSWORD, "short", "Minimum password length")]
    {
        change(&browser, &page, "password", &[("current", current), ("new", new)]).await.assert_says(says);
    }
    let done = change(&browser, &page, "password", &[("current", PASSWORD), ("new", "a new password")]).await;
    done.assert_says("Your password is changed");
    assert_eq!((browser.user(), other.user()), (None, None));
    let page = browser.open(LOGIN).await;
    browser.fill(&page, &[("IDToken1", "demo"), ("IDToken2", "a new password")]).await;
    assert!(browser.user().is_some());
}

#[apply(async_test!)]
async fn people_end_their_other_sessions() {
    let server = TestServer::for_journeys().await;
    let browsers = [(); 4].map(|()| Browser::new(&server));
    server.store_user("babs", json!({})).await;
    let stranger = Browser::new(&server);
    stranger.sign_in("babs").await;
    for browser in &browsers {
        browser.sign_in("demo").await;
    }
    let signed_in = || browsers.iter().filter(|browser| browser.user().is_some()).count();
    let page = browsers[0].open(ACCOUNT).await;
    page.assert_says("this browser");
    page.assert_says("192.0.2.1");
    page.assert_says("End \u{2068}3\u{2069} other sessions");
    assert!(!page.says(&browsers[0].cookies.borrow()["iPlanetDirectoryPro"]));
    let (_, row) = page.text.split_once("value=\"session\"").expect("another session");
    let id = super::attribute(row, "value").expect("its id");
    let page = confirm(&browsers[0], "session", &id, "You are signed out of the browser", &[]).await;
    page.assert_says("is ended");
    assert_eq!(signed_in(), 3);
    confirm(&browsers[0], "sessions", "", "You stay signed in here", &[]).await;
    assert_eq!((signed_in(), browsers[0].user().is_some(), stranger.user().is_some()), (1, true, true));
}

#[apply(async_test!)]
async fn devices_go_and_get_new_codes_with_the_password_only() {
    let server = TestServer::for_journeys().await;
    let algorithm = json!({"basis": "TOTP", "digest": "HMAC_SHA1", "length": "SIX_DIGITS", "interval": 30, "offset": -1, "checksum": false});
    let device = json!([{"id": "d1", "algorithm": algorithm, "sealed": "", "next": 0, "drift": 0, "recovery": []}]);
    let passkey = json!([{"id": "k1", "deviceName": "My laptop", "credentialId": "aWQ"}]);
    server.store_user("demo", json!({ OATH_DEVICES: device, WEBAUTHN_DEVICES: passkey })).await;
    let browser = Browser::new(&server);
    browser.sign_in("demo").await;
    let page = browser.open(ACCOUNT).await;
    page.assert_says("Authenticator app");
    change(&browser, &page, "codes", &[("id", "d1"), ("current", "wrong")]).await.assert_says("is not right");
    let codes = confirm(&browser, "codes", "d1", "stop working", &[("current", PASSWORD)]).await;
    codes.assert_says("Your new recovery codes");
    assert!(server.profile("demo")[OATH_DEVICES][0]["recovery"].as_array().is_some_and(|codes| codes.len() >= 8));
    confirm(&browser, "device", "d1", "cannot be undone", &[("current", PASSWORD)]).await.assert_says("is removed");
    browser.open(&format!("{ACCOUNT}?confirm=device&id=d1")).await.assert_says("Your account");
    assert_eq!(server.profile("demo").get(OATH_DEVICES), None);
    let page = browser.open(ACCOUNT).await;
    page.assert_says("My laptop");
    change(&browser, &page, "codes", &[("id", "k1"), ("current", PASSWORD)]).await.assert_says("recovery codes");
    change(&browser, &page, "device", &[("id", "k1"), ("current", "wrong")]).await.assert_says("is not right");
    change(&browser, &page, "device", &[("id", "k1"), ("current", PASSWORD)]).await.assert_says("is removed");
    assert_eq!(server.profile("demo").get(WEBAUTHN_DEVICES), None);
}

#[apply(async_test!)]
async fn people_withdraw_the_access_of_applications() {
    let server = TestServer::for_journeys().await;
    server.put(Kind::Service, "oauth-oidc", &json!({})).await;
    let client = json!({
        "coreOAuth2ClientConfig": {"redirectionUris": ["https://shop.example/cb"], "scopes": ["read|Your orders"],
            "status": "Active", "clientType": "Public"},
        "advancedOAuth2ClientConfig": {"name": ["Shop"], "responseTypes": ["code"], "grantTypes": ["authorization_code"]},
    });
    server.write(RealmPath::root().as_str(), Kind::OAuth2Client, "shop", client).await;
    let browser = Browser::new(&server);
    browser.sign_in("demo").await;
    browser.open(ACCOUNT).await.assert_says("No application has access");
    let request = "/am/oauth2/authorize?response_type=code&client_id=shop&scope=read\
                   &code_challenge=E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM&code_challenge_method=S256";
    let consent = browser.open(request).await;
    browser.fill(&consent, &[("decision", "allow")]).await;
    let page = browser.open(ACCOUNT).await;
    page.assert_says("<b>Shop</b>");
    page.assert_says("Your orders");
    let page = change(&browser, &page, "application", &[("id", "shop")]).await;
    page.assert_says("has no access any more");
    page.assert_says("No application has access");
}

#[apply(async_test!)]
async fn people_end_their_other_client_based_sessions() {
    let server = TestServer::for_journeys().await;
    server
        .put(quorate_raft::Kind::Service, "authentication", &json!({"general": {"statelessSessionsEnabled": true}}))
        .await;
    let browsers = [(); 3].map(|()| Browser::new(&server));
    for browser in &browsers {
        browser.sign_in("demo").await;
    }
    let page = browsers[1].open(ACCOUNT).await;
    page.assert_says("End all other sessions");
    change(&browsers[1], &page, "sessions", &[]).await;
    assert_eq!(browsers.each_ref().map(|browser| browser.user().is_some()), [false, true, false]);
}
