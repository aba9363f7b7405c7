//! G13: limits on wrong codes, the age of a factor, and sessions and grants that lack one.

use super::*;
use quorate_app::app::login_limits::AttemptLimits;

/// Returns a realm in which no pause interrupts the guessing.
async fn without_pauses() -> Realm {
    let limits =
        AttemptLimits { per_account_and_address: 0, per_address: 0, per_account: 0, ..AttemptLimits::default() };
    let login_limits = LoginLimits { limits, ..LoginLimits::default() };
    Realm::on(TestServer::with(Options { login_limits, ..Options::default() }).await).await
}

impl Realm {
    /// Sends each wrong code in a login of its own.
    async fn guess(&self, count: usize) {
        for _ in 0..count {
            assert!(!self.accepts("no code").await);
        }
    }

    async fn accepts(&self, code: &str) -> bool {
        let step = self.with_password("").await;
        step.status == 200 && self.answer(&step, &[code]).await.json["tokenId"].is_string()
    }

    async fn change_own_address(&self, session: &str) -> u16 {
        let request = self.rest("PUT", "/alpha/users/demo").session(session).header("currentpassword", PASSWORD);
        request.json(json!({"mail": "thief@example.com"})).send().await.status
    }
}

#[apply(async_test!)]
async fn a_hundred_wrong_codes_block_the_app_until_an_administrator_unlocks_it() {
    let realm = without_pauses().await;
    let (secret, _) = realm.enrol().await;
    realm.guess(99).await;
    assert!(realm.accepts(&realm.otp(&secret).await).await, "a correct code resets the count");
    realm.guess(100).await;
    realm.advance_clock(24 * 3600).await;
    assert!(!realm.accepts(&realm.otp(&secret).await).await);
    let admin = realm.session(&RealmPath::root(), Kind::User, "amadmin").await;
    let act = async |action: &str| {
        realm.rest("POST", &format!("/alpha/users/demo?_action={action}")).session(&admin).json(json!({})).send().await
    };
    assert_eq!(act("lockout").await.json["codesBlocked"], true);
    assert_eq!(act("unlock").await.status, 200);
    assert!(realm.accepts(&realm.otp(&secret).await).await);
}

#[apply(async_test!)]
async fn wrong_codes_lock_the_account_although_the_password_is_correct() {
    let realm = without_pauses().await;
    let (secret, _) = realm.enrol().await;
    let lockout = json!({"loginFailureLockoutMode": true, "loginFailureCount": 3});
    realm.set("realm-config/authentication", json!({"accountlockout": lockout})).await;
    realm.guess(2).await;
    assert!(realm.accepts(&realm.otp(&secret).await).await);
    realm.guess(3).await;
    assert!(!realm.accepts(&realm.otp(&secret).await).await);
}

#[apply(async_test!)]
async fn a_code_counts_for_one_step_each_way_and_in_any_digits() {
    let realm = Realm::new().await;
    let (secret, _) = realm.enrol().await;
    realm.advance_clock(600).await;
    assert!(!realm.accepts(&totp(&secret, realm.app.views().now().unix_secs() / 30 - 2)).await);
    let arabic = |digit: char| char::from_u32(0x660 + digit.to_digit(10).unwrap()).unwrap();
    assert!(realm.accepts(&realm.otp(&secret).await.chars().map(arabic).collect::<String>()).await);
}

#[apply(async_test!)]
async fn a_session_from_before_the_enrolment_can_only_be_upgraded() {
    let realm = Realm::new().await;
    let earlier = token(&realm.with_password("").await);
    let (secret, _) = realm.enrol().await;
    realm.mfa_policy("optional").await;
    assert_eq!(realm.change_own_address(&earlier).await, 401);
    let code = realm.otp(&secret).await;
    let upgrade = |request: Request| request.session(&earlier).send();
    let start = realm.authenticate_in("/alpha", "").header("X-OpenAM-Username", "demo");
    let step = upgrade(start.header("X-OpenAM-Password", PASSWORD)).await;
    let upgraded = upgrade(realm.authenticate_in("/alpha", "").json(filled_in(&step, &[json!(code)]))).await;
    assert_eq!(realm.change_own_address(&token(&upgraded)).await, 200);
}

#[apply(async_test!)]
async fn a_new_login_and_changes_of_credentials_need_the_factor_again() {
    let realm = Realm::new().await;
    let (secret, session) = realm.enrol().await;
    realm.advance_clock(16 * 60).await;
    let forced = realm.authenticate_in("/alpha", "?ForceAuth=true").session(&session);
    let step = forced.header("X-OpenAM-Username", "demo").header("X-OpenAM-Password", PASSWORD).send().await;
    assert_eq!(output(&step, "prompt"), "Enter verification code");

    let remove_app = async |session: &str| {
        let request = realm.rest("POST", "/alpha/users/demo/devices/2fa/oath?_action=reset").session(session);
        request.json(json!({})).send().await.status
    };
    let change = json!({"currentpassword": PASSWORD, "userpassword": "chosen by a thief"});
    let password = realm.rest("POST", "/alpha/users/demo?_action=changePassword").session(&session).json(change);
    assert_eq!(password.send().await.status, 403);
    assert_eq!([realm.change_own_address(&session).await, remove_app(&session).await], [403; 2]);
    assert_eq!(remove_app(&realm.with_code("", &secret).await).await, 200);
}

#[apply(async_test!)]
async fn a_grant_without_the_factor_gets_no_tokens_while_one_is_required() {
    let realm = Realm::new().await;
    let weak = realm.issued(&token(&realm.with_password("").await), "openid").await;
    let strong = realm.issued(&realm.enrol().await.1, "openid").await;
    assert_eq!(realm.id_token_of(&strong.json())["amr"], json!(["pwd", "otp", "mfa"]));
    let exchange = async |tokens: &Response| {
        let subject = ("subject_token_type", "urn:ietf:params:oauth:token-type:access_token");
        let grant = ("grant_type", GrantType::TokenExchange.name());
        realm.as_client("access_token", &[grant, subject, ("subject_token", &tokens.field("access_token"))]).await
    };
    assert_eq!([exchange(&weak).await.status, realm.refresh(&weak).await.status], [400; 2]);
    assert_eq!([exchange(&strong).await.status, realm.refresh(&strong).await.status], [200; 2]);
    realm.mfa_policy("off").await;
    assert_eq!(realm.refresh(&weak).await.status, 200);
}

#[apply(async_test!)]
async fn a_refresh_does_not_extend_a_grant_beyond_its_maximum_lifetime() {
    let realm = Realm::new().await;
    realm.set("realm-config/services/oauth-oidc", json!({"coreOAuth2Config": {"maxGrantLifetime": 1000}})).await;
    let first = realm.issued(&token(&realm.with_password("").await), "read").await;
    realm.advance_clock(600).await;
    let second = realm.refresh(&first).await;
    realm.advance_clock(600).await;
    assert_eq!(realm.refresh(&second).await.oauth2_error().1, "invalid_grant");
}

#[apply(async_test!)]
async fn a_reload_during_the_enrolment_shows_the_same_key() {
    let realm = Realm::new().await;
    realm.mfa_policy("required").await;
    let browser = Browser::new(&realm);
    let login = browser.open(&format!("{LOGIN}?realm=/alpha")).await;
    let choice = browser.fill(&login, &[("IDToken1", "demo"), ("IDToken2", PASSWORD)]).await;
    let key = |page: &Page| page.text.split('"').find(|text| text.starts_with("otpauth://")).map(str::to_owned);
    let first = browser.fill(&choice, &[]).await;
    let reloaded = browser.fill(&choice, &[]).await;
    assert!(key(&first).is_some());
    assert_eq!(key(&reloaded), key(&first));
    let code = browser.fill(&reloaded, &[]).await;
    assert!(code.asks("IDToken1") && key(&code) == key(&first), "{}", code.text);
}
