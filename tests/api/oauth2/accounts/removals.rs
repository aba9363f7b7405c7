//! G16: an ordinary login is no removal, so it waits for no failed node, and makes no other response wait.

use super::*;
use crate::support::journeys::Plan;
use quorate_raft::removal::LOGIN_RECORDS;

#[apply(async_test!)]
async fn logins_with_a_second_factor_and_failures_below_the_lockout_remove_nothing() {
    let realm = Realm::new().await;
    let lockout = json!({"loginFailureLockoutMode": true, "loginFailureCount": 3, "lockoutDuration": 0});
    realm.set("realm-config/authentication", json!({"accountlockout": lockout})).await;
    let client = json!({"coreOAuth2ClientConfig": {"scopes": ["openid"]},
        "coreOpenIDClientConfig": {"backchannel_logout_uri": "https://rp.example.com/out"}});
    realm.client("/alpha", "listener", client).await;
    let (secret, _) = realm.enrol().await;
    let fail = async || assert_eq!(realm.sign_in("/alpha", "ldapService", "demo", "wrong").await.status, 401);
    realm.take_removals().await;

    for _ in 0..2 {
        fail().await;
        realm.answer(&realm.with_password("").await, &["000000"]).await;
        let step = realm.with_password("").await;
        let session = token(&realm.answer(&step, &[&realm.otp(&secret).await]).await);
        let code = realm.code(&session, "listener", "openid", &[]).await;
        assert_eq!(realm.redeem("listener", &code, &[]).await.status, 200);
    }
    assert_eq!(realm.take_removals().await, [""; 0]);

    for _ in 0..3 {
        fail().await;
    }
    assert_eq!(realm.take_removals().await.len(), 1, "the lockout");
}

/// Runs requests while a removal is not settled. A response that would wait for it is a 503.
async fn while_unsettled<T>(realm: &Realm, requests: impl Future<Output = T>) -> T {
    realm.consensus.is_unsettled.store(true, Ordering::Relaxed);
    let result = requests.await;

    realm.consensus.is_unsettled.store(false, Ordering::Relaxed);
    result
}

fn authorization_request() -> String {
    let query = form(&[("client_id", "c"), ("response_type", "code"), ("redirect_uri", CALLBACK), ("scope", "openid")]);
    format!("{ALPHA}/authorize?{query}")
}

#[apply(async_test!)]
async fn no_step_of_a_login_waits_for_the_removals_of_others() {
    let realm = Realm::new().await;
    let listener = json!({"coreOpenIDClientConfig": {"backchannel_logout_uri": "https://rp.example.com/out"}});
    realm.configure_client(listener).await;

    let browser = Browser::new(&realm);
    let follow = async |page: Page| {
        assert!(page.status < 400, "{}", page.text);
        browser.open(page.leads_to().trim_start_matches(challenges::ORIGIN)).await
    };
    let by_pages = async {
        let login = follow(browser.open(&authorization_request()).await).await;
        let consent = follow(browser.fill(&login, &[("IDToken1", "demo"), ("IDToken2", PASSWORD)]).await).await;
        let response = browser.fill(&consent, &[("decision", "allow")]).await.redirected(CALLBACK);

        let access_token = realm.redeem("c", &response["code"], &[]).await.field("access_token");
        realm.get(&format!("{ALPHA}/userinfo")).bearer(&access_token).send().await
    };
    assert_eq!(while_unsettled(&realm, by_pages).await.status, 200);

    let (secret, _) = realm.enrol().await;
    let code = realm.otp(&secret).await;
    let by_rest = async {
        let step = realm.with_password("").await;
        let session = token(&realm.answer(&step, &[&code]).await);
        realm.issued(&session, "openid").await
    };
    assert_eq!(while_unsettled(&realm, by_rest).await.status, 200);
}

#[apply(async_test!)]
async fn a_login_waits_if_it_ends_a_session_or_shows_that_one_has_ended() {
    let realm = Realm::new().await;
    let quotas = json!({"quotas": {"iplanet-am-session-enable-session-constraint": "ON"}});
    assert_eq!(realm.admin_send("PUT", "/global-config/services/session", quotas).await.status, 200);
    realm.set("realm-config/services/session", json!({"dynamic": {"quotaLimit": 1}})).await;

    let first = token(&while_unsettled(&realm, realm.with_password("")).await);
    assert_eq!(while_unsettled(&realm, realm.with_password("")).await.status, 503, "over the quota");

    for address in [authorization_request(), authorization_request() + "&prompt=none", format!("{LOGIN}?realm=/alpha")]
    {
        assert_eq!(while_unsettled(&realm, realm.browser(&first).open(&address)).await.status, 503, "{address}");
    }

    realm.set("realm-config/services/session", json!({"dynamic": {"quotaLimit": 5}})).await;
    let session = token(&realm.with_password("").await);
    let upgrade = format!("?ForceAuth=true&{}", form(&[("sessionUpgradeSSOTokenId", &session)]));
    assert_eq!(while_unsettled(&realm, realm.with_password(&upgrade)).await.status, 503);
}

#[apply(async_test!)]
async fn a_rejection_waits_even_if_it_is_a_page_or_a_redirect() {
    let realm = Realm::new().await;
    let session = token(&realm.with_password("").await);
    assert_eq!(while_unsettled(&realm, realm.allow(&session, "c", "withdrawn", &[])).await.status, 503);

    let browser = Browser::new(&realm);
    let login = browser.open(&format!("{LOGIN}?realm=/alpha")).await;
    realm.set("users/demo", json!({"inetUserStatus": "Inactive"})).await;

    let credentials = [("IDToken1", "demo"), ("IDToken2", PASSWORD)];
    assert_eq!(while_unsettled(&realm, browser.fill(&login, &credentials)).await.status, 503);
    assert_eq!(while_unsettled(&realm, realm.with_password("")).await.status, 503);
}

#[apply(async_test!)]
async fn a_login_waits_if_it_changes_its_user() {
    let server = TestServer::for_journeys().await;
    let plan: [Plan<'_>; 2] = [
        ("name", "UsernameCollectorNode", json!({}), &[("outcome", "unlock")]),
        ("unlock", "AccountLockoutNode", json!({"lockAction": "UNLOCK"}), &[("outcome", "SUCCESS")]),
    ];
    server.tree("Unlock", &plan).await;

    for (is_unsettled, status) in [(false, 200), (true, 503)] {
        server.store_user("demo", json!({"inetUserStatus": ["Inactive"]})).await;
        server.consensus.is_unsettled.store(is_unsettled, Ordering::Relaxed);
        let step = server.start_journey("Unlock").await;

        assert_eq!(server.submit(&step, &[json!("demo")]).await.status, status);
    }
}

/// The crate of the log cannot import the names, so it repeats them.
#[test]
fn the_records_of_logins_have_the_names_that_logins_write() {
    use quorate_app::state::{credentials, links};
    use quorate_authn::profile;

    let mut written = vec![
        credentials::WRONG_CODES,
        links::PROVIDER_LOGINS,
        profile::DEVICE_PROFILES,
        profile::INVALID_ATTEMPTS,
        profile::LOGIN_COUNT,
        profile::RETRIES,
        profile::WRONG_ANSWERS,
    ];
    written.extend(credentials::SECOND_FACTORS);
    written.sort_unstable();

    assert_eq!(written, LOGIN_RECORDS);
}
