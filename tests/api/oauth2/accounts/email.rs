//! An address that a user typed identifies nobody until it is confirmed, and a deleted user's name is not given out.

use super::*;

async fn set_own_address(realm: &Realm, session: &str, address: &str) {
    let request = realm.rest("PUT", "/alpha/users/mallory").session(session).header("currentpassword", PASSWORD);
    assert_eq!(request.json(json!({ "mail": address })).send().await.status, 200);
}

#[apply(async_test!)]
async fn an_address_counts_after_its_link_was_confirmed() {
    let realm = Realm::new().await;
    realm.create_user("/alpha", "mallory").await;
    let (session, browser) = (realm.alpha_session("mallory").await, Browser::new(&realm));
    let access = realm.issued(&session, "openid email").await.field("access_token");
    let is_verified = async || {
        realm.get(&format!("{ALPHA}/userinfo")).bearer(&access).send().await.json()["email_verified"].as_bool().unwrap()
    };
    set_own_address(&realm, &session, "first@example.com").await;
    let outdated = realm.link(1).await;
    set_own_address(&realm, &session, "second@example.com").await;
    proceed(&browser, browser.open(&outdated).await, &[]).await;
    let page = browser.open(&realm.link(2).await).await;
    assert!(!is_verified().await, "mail scanners open links");
    browser.fill(&page, &[]).await;
    assert!(is_verified().await);

    // A colleague's address neither becomes hers nor hides its owner.
    set_own_address(&realm, &session, MAIL).await;
    proceed(&browser, browser.open(&realm.link(3).await).await, &[]).await;
    assert!(!is_verified().await);
    realm.request_reset(MAIL).await;
    let page = proceed(&browser, browser.open(&realm.link(4).await).await, &[]).await;
    browser.fill(&page, &[("IDToken1", "chosen at the link")]).await;
    assert_eq!(browser.user().as_deref(), Some("demo"));
}

#[apply(async_test!)]
async fn registration_gives_out_no_subject_twice() {
    let realm = Realm::new().await;
    realm.set("users/moved", json!({"userpassword": null, "subject": "u-17"})).await;
    assert_eq!(realm.admin("DELETE", "/alpha/users/demo").send().await.status, 200);
    for (name, is_free) in [("Demo", false), ("u-17", false), ("newcomer", true)] {
        let (browser, sent) = (Browser::new(&realm), realm.smtp.messages().len());
        let page = browser.open(&format!("{LOGIN}?realm=/alpha&service=Registration")).await;
        let fields = [
            ("IDToken1", name),
            ("IDToken2", "A"),
            ("IDToken3", "B"),
            ("IDToken4", "new@example.com"),
            ("IDToken5", PASSWORD),
        ];
        if browser.fill(&page, &fields).await.says("Check your mail") {
            proceed(&browser, browser.open(&realm.link(sent + 1).await).await, &[]).await;
        }
        assert_eq!(realm.admin_get(&format!("/alpha/users/{name}")).await.status == 200, is_free, "{name}");
    }
}

#[apply(async_test!)]
async fn a_verification_link_stays_ended_when_its_address_returns() {
    let realm = Realm::new().await;
    realm.create_user("/alpha", "mallory").await;
    let session = realm.alpha_session("mallory").await;
    for address in ["first@example.com", "second@example.com", "first@example.com"] {
        set_own_address(&realm, &session, address).await;
    }

    for (mail, verifies) in [(1, false), (3, true)] {
        let browser = Browser::new(&realm);
        proceed(&browser, browser.open(&realm.link(mail).await).await, &[]).await;

        let user = realm.admin_get("/alpha/users/mallory").await.json;
        assert_eq!(user["unverifiedMail"].is_null(), verifies, "{user}");
    }
}
