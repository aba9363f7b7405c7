//! G16: an ordinary login is no removal, so it waits for no failed node, and makes no other response wait.

use super::*;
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
