//! The strength and the time of a login come from what was verified (ADR 63).

use super::*;
use crate::support::journeys::Plan;
use actix_web::rt::time::sleep;
use quorate_app::identity::mfa::CLASS;
use quorate_authn::journey::auth_id;
use std::time::Duration;

const READ: &str = "api://pay/read";
const SEND: &str = "api://pay/send";

const CODE_OUTCOMES: [(&str, &str); 3] =
    [("successOutcome", "SUCCESS"), ("failureOutcome", "FAILURE"), ("notRegisteredOutcome", "FAILURE")];

/// Returns a realm without an MFA policy, with the API `pay` and the journey `Code`, and the secret of the user's
/// authenticator app.
async fn setup() -> (Realm, Vec<u8>) {
    let realm = Realm::new().await;
    let (secret, _) = realm.enrol().await;
    realm.mfa_policy("off").await;

    let api = json!({"scopes": ["read", "send"], "introspectors": ["c"],
        "access": [{"client": "c", "user": "*", "scopes": ["read"]},
            {"client": "c", "user": "*", "scopes": ["send"], "mfa": true, "maxAge": 300}]});
    realm.set("apis/pay", api).await;

    let name_and_code: [Plan<'_>; 2] = [
        ("name", "UsernameCollectorNode", json!({}), &[("outcome", "code")]),
        ("code", "OathTokenVerifierNode", json!({}), &CODE_OUTCOMES),
    ];
    journey(&realm, "Code", &name_and_code).await;
    (realm, secret)
}

async fn journey(realm: &Realm, name: &str, plan: &[Plan<'_>]) {
    realm.tree_with(&"/alpha".into(), name, plan, json!({})).await;
}

fn service(name: &str) -> String {
    format!("?authIndexType=service&authIndexValue={name}")
}

/// Runs the journey `Code`, and returns the response to the code.
async fn name_and_code(realm: &Realm, more: &str, secret: &[u8]) -> Response {
    let step = realm.authenticate_in("/alpha", &format!("{}{more}", service("Code"))).send().await;
    let step = realm.answer(&step, &["demo"]).await;
    realm.answer(&step, &[&realm.otp(secret).await]).await
}

/// Returns `amr`, and the age in seconds, of the login behind an access token.
async fn login_of_token(realm: &Realm, tokens: &Response) -> (Value, u64) {
    let claims = realm.introspect("c", &tokens.field("access_token")).await;
    let time = claims["auth_time"].as_u64().unwrap_or_else(|| panic!("{claims}"));
    (claims["amr"].clone(), realm.app.views().now().unix_secs() - time)
}

async fn login_of(realm: &Realm, session: &str) -> (Value, u64) {
    login_of_token(realm, &realm.issued(session, READ).await).await
}

async fn authorize(realm: &Realm, session: &str, scope: &str, more: &[(&str, &str)]) -> Page {
    let pairs = [("client_id", "c"), ("response_type", "code"), ("scope", scope), ("redirect_uri", CALLBACK)];
    realm.browser(session).open(&format!("{ALPHA}/authorize?{}", form(&[&pairs, more].concat()))).await
}

/// Returns to the authorization endpoint with a session, as the login page would.
async fn come_back(realm: &Realm, login: &Page, session: &str) -> Page {
    let (_, query) = login.leads_to().split_once('?').expect("a query");
    let (_, goto) = form_urlencoded::parse(query.as_bytes()).find(|(name, _)| name == "goto").expect("a goto");
    realm.browser(session).open(&goto[goto.find("/am/oauth2").expect("a path")..]).await
}

async fn lock_after_three_failures(realm: &Realm) {
    let lockout = json!({"loginFailureLockoutMode": true, "loginFailureCount": 3, "loginFailureDuration": 60});
    realm.set("realm-config/authentication", json!({"accountlockout": lockout})).await;
}

async fn status(realm: &Realm) -> Value {
    realm.admin_send("GET", "/alpha/users/demo", Value::Null).await.json()["inetUserStatus"][0].clone()
}

/// Maps the class `push` to AM's push journey.
async fn allow_push(realm: &Realm) {
    let results = [("TRUE", "SUCCESS"), ("FALSE", "FAILURE"), ("EXPIRED", "FAILURE"), ("WAITING", "wait")];
    let push: [Plan<'_>; 4] = [
        ("who", "UsernameCollectorNode", json!({}), &[("outcome", "send")]),
        ("send", "PushAuthenticationSenderNode", json!({"messageTimeout": 600_000}), &[("SENT", "wait")]),
        ("wait", "PollingWaitNode", json!({"secondsToWait": 1}), &[("DONE", "verify")]),
        ("verify", "PushResultVerifierNode", json!({}), &results),
    ];
    journey(realm, "Push", &push).await;

    let mapping = json!({"advancedOIDCConfig": {"loaMapping": {"push": "Push"}}});
    realm.set("realm-config/services/oauth-oidc", mapping).await;
    realm.configure_client(json!({"advancedOAuth2ClientConfig": {"backchannel_unsigned_requests": "true"}})).await;
}

async fn backchannel_request(realm: &Realm, scope: &str, more: &[(&str, &str)]) -> String {
    let scope = format!("openid {scope}");
    let pairs = [("scope", &*scope), ("login_hint", "demo")];
    realm.as_client("bc-authorize", &[&pairs, more].concat()).await.field("auth_req_id")
}

async fn backchannel_tokens(realm: &Realm, id: &str) -> Response {
    for _ in 0..20 {
        realm.advance_clock(3).await;
        sleep(Duration::from_millis(500)).await;

        let pairs = [("grant_type", GrantType::Backchannel.name()), ("auth_req_id", id)];
        let response = realm.as_client("access_token", &pairs).await;
        if response.oauth2_error().1 != "authorization_pending" {
            return response;
        }
    }
    panic!("the request is still pending");
}

#[apply(async_test!)]
async fn the_button_of_a_push_journey_gives_the_login_of_its_session() {
    let (realm, secret) = setup().await;
    allow_push(&realm).await;
    realm.start_backchannel_worker();
    let weak = token(&realm.with_password("").await);
    let strong = realm.with_code("?mfa=true", &secret).await;
    realm.advance_clock(400).await;

    for (policy, session, amr) in [("off", weak, json!(["pwd"])), ("required", strong, json!(["pwd", "otp", "mfa"]))] {
        realm.mfa_policy(policy).await;
        let id = backchannel_request(&realm, READ, &[("acr_values", "push")]).await;
        realm.answer_request(&session, "allow").await;

        let (methods, age) = login_of_token(&realm, &backchannel_tokens(&realm, &id).await).await;
        assert_eq!(methods, amr);
        assert!(age >= 400, "{age}");
    }
}

#[apply(async_test!)]
async fn a_backchannel_request_asks_for_the_login_that_a_rule_needs() {
    for more in [&[][..], &[("acr_values", "push")]] {
        let (realm, secret) = setup().await;
        allow_push(&realm).await;
        realm.start_backchannel_worker();
        let old = realm.with_code("?mfa=true", &secret).await;
        realm.advance_clock(400).await;
        let id = backchannel_request(&realm, SEND, more).await;

        for session in [old, token(&realm.with_password("").await)] {
            let page = realm.account_page(&session).await;
            assert!(page.contains("max_age=300") && !page.contains("value=\"allow\""), "{page}");
        }

        realm.answer_request(&realm.with_code("?mfa=true", &secret).await, "allow").await;
        let tokens = backchannel_tokens(&realm, &id).await;
        assert!(tokens.field("scope").contains("send"), "{}", tokens.text);
    }
}

#[apply(async_test!)]
async fn a_name_and_a_code_are_one_factor() {
    let (realm, secret) = setup().await;
    let session = token(&name_and_code(&realm, "", &secret).await);
    assert_eq!(login_of(&realm, &session).await.0, json!(["otp"]));
    assert!(authorize(&realm, &session, READ, &[("acr_values", CLASS)]).await.leads_to().contains("mfa=true"));

    for (policy, more) in [("off", "&mfa=true"), ("required", "")] {
        realm.mfa_policy(policy).await;
        let step = name_and_code(&realm, more, &secret).await;
        assert_eq!(output(&step, "prompt"), "Password");
        assert_eq!(realm.answer(&step, &["wrong"]).await.status, 401);

        let step = name_and_code(&realm, more, &secret).await;
        let session = token(&realm.answer(&step, &[PASSWORD]).await);
        assert_eq!(login_of(&realm, &session).await.0, json!(["pwd", "otp", "mfa"]));
    }
    assert!(authorize(&realm, &session, READ, &[]).await.leads_to().contains("/UI/Login"));
}

#[apply(async_test!)]
async fn names_properties_and_levels_prove_nothing() {
    let (realm, _) = setup().await;
    realm.set("realm-config/authentication/modules/datastore/OathTokenVerifierNode", json!({})).await;
    let link = json!({"module": "OathTokenVerifierNode", "criteria": "REQUIRED", "options": {}});
    realm.set("realm-config/authentication/chains/Named", json!({"authChainConfiguration": [link]})).await;
    let session = token(&realm.with_password(&service("Named")).await);
    assert_eq!(login_of(&realm, &session).await.0, json!(["pwd"]));

    let claimed = json!({"properties": {"am.protected.proofs": "x [[{\"Passkey\":{\"is_user_verified\":true}},1]]"}});
    let plan: [Plan<'_>; 3] = [
        ("user", "AnonymousUserNode", json!({"anonymousUserName": "demo"}), &[("outcome", "claim")]),
        ("claim", "SetSessionPropertiesNode", claimed, &[("outcome", "level")]),
        ("level", "ModifyAuthLevelNode", json!({"authLevelIncrement": 9}), &[("outcome", "SUCCESS")]),
    ];
    journey(&realm, "Nothing", &plan).await;
    let started = realm.authenticate_in("/alpha", &service("Nothing")).send().await;
    assert_eq!(login_of(&realm, &token(&started)).await.0, json!([]));

    realm.advance_clock(400).await;
    let forced = format!("{}&ForceAuth=true", service("Nothing"));
    let upgraded = realm.authenticate_in("/alpha", &forced).session_cookie(&session).send().await;
    let (methods, age) = login_of(&realm, &token(&upgraded)).await;
    assert_eq!(methods, json!(["pwd"]));
    assert!(age >= 400, "{age}");
}

#[apply(async_test!)]
async fn an_upgrade_with_a_code_alone_keeps_the_time_of_the_password() {
    let (realm, secret) = setup().await;
    let session = token(&realm.with_password("").await);
    realm.advance_clock(400).await;

    let upgraded = token(&name_and_code(&realm, &format!("&sessionUpgradeSSOTokenId={session}"), &secret).await);
    let (methods, age) = login_of(&realm, &upgraded).await;
    assert_eq!(methods, json!(["pwd", "otp", "mfa"]));
    assert!(age >= 400, "{age}");
    assert!(authorize(&realm, &upgraded, SEND, &[]).await.leads_to().contains("max_age=300"));
}

#[apply(async_test!)]
async fn a_password_that_an_earlier_release_has_verified_still_counts() {
    let (realm, secret) = setup().await;
    let step = realm.with_password("?mfa=true").await;
    let alpha = "/alpha".into();

    let opened = auth_id::open(&realm.app, &alpha, &step.field("authId"), realm.app.views().now()).expect("a journey");
    let mut state = json!(opened.journey);
    for field in ["proofs", "records_proofs"] {
        state.as_object_mut().expect("an object").remove(field).expect("a field of this release");
    }
    let journey = serde_json::from_value(state).expect("a journey");

    let mut answer = filled_in(&step, &[json!(realm.otp(&secret).await)]);
    answer["authId"] = auth_id::seal(&realm.app, &alpha, &journey).expect("sealed").into();
    let session = token(&realm.authenticate_in("/alpha", "").json(answer).send().await);
    assert_eq!(login_of(&realm, &session).await.0, json!(["pwd", "otp", "mfa"]));
}

/// Returns a persistent cookie from a login 400 seconds ago, which the journey `Remember` accepts.
async fn old_cookie(realm: &Realm) -> String {
    let plan: [Plan<'_>; 5] = [
        ("known", "PersistentCookieDecisionNode", json!({}), &[("true", "SUCCESS"), ("false", "user")]),
        ("user", "UsernameCollectorNode", json!({}), &[("outcome", "password")]),
        ("password", "PasswordCollectorNode", json!({}), &[("outcome", "check")]),
        ("check", "DataStoreDecisionNode", json!({}), &[("true", "set"), ("false", "FAILURE")]),
        ("set", "SetPersistentCookieNode", json!({}), &[("outcome", "SUCCESS")]),
    ];
    journey(realm, "Remember", &plan).await;

    let cookie = persistent_cookie(&realm.with_password(&service("Remember")).await);
    realm.advance_clock(400).await;
    cookie
}

fn persistent_cookie(response: &Response) -> String {
    let mut cookies = response.headers.get_all("set-cookie").filter_map(|line| line.to_str().ok()?.split(';').next());
    cookies.find(|cookie| cookie.starts_with("session-jwt=")).expect("a persistent cookie").to_owned()
}

async fn with_cookie(realm: &Realm, cookie: &str, more: &str) -> Response {
    realm.authenticate_in("/alpha", &format!("{}{more}", service("Remember"))).header("Cookie", cookie).send().await
}

#[apply(async_test!)]
async fn a_persistent_cookie_has_the_time_of_the_login_that_set_it() {
    let (realm, _) = setup().await;
    let cookie = old_cookie(&realm).await;
    let renewed = persistent_cookie(&with_cookie(&realm, &cookie, "").await);

    let (methods, age) = login_of(&realm, &token(&with_cookie(&realm, &renewed, "&max_age=3600").await)).await;
    assert_eq!(methods, json!([]));
    assert!((400..500).contains(&age), "{age}");

    for more in ["&max_age=300", "&max_age=soon", "&ForceAuth=true"] {
        assert_eq!(output(&with_cookie(&realm, &renewed, more).await, "prompt"), "User Name", "{more}");
    }
}

#[apply(async_test!)]
async fn a_login_page_that_ignores_max_age_causes_no_loop() {
    let (realm, _) = setup().await;
    let cookie = old_cookie(&realm).await;
    let sign_in = async || {
        realm.advance_clock(1).await;
        token(&with_cookie(&realm, &cookie, "").await)
    };

    for more in [("max_age", "300"), ("prompt", "login")] {
        let first = authorize(&realm, &sign_in().await, READ, &[more]).await;
        let second = come_back(&realm, &first, &sign_in().await).await;
        assert!(second.leads_to().contains("/UI/Login"), "{}", second.leads_to());

        let last = come_back(&realm, &second, &sign_in().await).await;
        assert!(last.leads_to().contains("error=login_required"), "{}", last.leads_to());
    }
}

#[apply(async_test!)]
async fn a_new_login_without_the_factor_that_a_rule_needs_is_stepped_up() {
    let (realm, _) = setup().await;
    let login = authorize(&realm, "none", SEND, &[("max_age", "60")]).await;
    realm.advance_clock(1).await;

    let next = come_back(&realm, &login, &token(&realm.with_password("").await)).await;
    assert!(next.leads_to().contains("mfa=true"), "{}", next.leads_to());
}

#[apply(async_test!)]
async fn the_password_does_not_reset_the_count_of_wrong_codes() {
    let (realm, secret) = setup().await;
    lock_after_three_failures(&realm).await;
    let wrong_code = async || realm.answer(&realm.with_password("?mfa=true").await, &["0"]).await;

    wrong_code().await;
    wrong_code().await;
    realm.with_code("?mfa=true", &secret).await;

    for _ in 0..3 {
        assert_eq!(status(&realm).await, "Active");
        token(&realm.with_password("").await);
        wrong_code().await;
    }
    assert_eq!(status(&realm).await, "Inactive");
}

#[apply(async_test!)]
async fn a_code_does_not_reset_the_count_of_wrong_passwords() {
    let (realm, secret) = setup().await;
    lock_after_three_failures(&realm).await;

    for _ in 0..3 {
        assert_eq!(status(&realm).await, "Active");
        token(&name_and_code(&realm, "", &secret).await);
        let attempt = realm.authenticate_in("/alpha", "").header("X-OpenAM-Username", "demo");
        assert_eq!(attempt.header("X-OpenAM-Password", "wrong").send().await.status, 401);
    }
    assert_eq!(status(&realm).await, "Inactive");
}
