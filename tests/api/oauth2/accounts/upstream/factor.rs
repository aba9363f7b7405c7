//! An account at a provider that has reported trusted MFA is a second factor like a device.

use super::*;

const ENROLMENT: &str = "Set up a second factor";

async fn with_trust() -> Federation {
    Federation::new(json!({"trustedMfaAmrValues": ["mfa"]})).await
}

/// Signs in with a local password. The provider, if it is asked, reports one factor.
async fn with_password(it: &Federation, password: &str, query: &str) -> (Trip, Option<String>) {
    let browser = Browser::new(&it.realm);
    let page = browser.open(&format!("{LOGIN}?realm=/alpha&service=ldapService{query}")).await;
    let page = browser.fill(&page, &[("IDToken1", "demo"), ("IDToken2", password)]).await;

    let trip = it.follow(&browser, page, |_| json!({"amr": ["pwd"], "auth_time": it.now()})).await;
    (trip, browser.user())
}

async fn reset_factors(it: &Federation) {
    let response = it.realm.admin_send("POST", "/alpha/users/demo/devices/2fa/oath?_action=reset", json!({})).await;
    assert_eq!(response.status, 200, "{}", response.text);
}

fn links(it: &Federation) -> Value {
    it.realm.app.document(&"/alpha".into(), Kind::User, "demo").expect("a user").json()[ALIASES.name].clone()
}

#[apply(async_test!)]
async fn the_optional_policy_applies_once_the_provider_has_reported_mfa() {
    let it = with_trust().await;
    it.realm.mfa_policy("optional").await;
    let plan: [Plan<'_>; 4] = [
        ("name", "UsernameCollectorNode", json!({}), &[("outcome", "password")]),
        ("password", "PasswordCollectorNode", json!({}), &[("outcome", "decide")]),
        ("decide", "DataStoreDecisionNode", json!({}), &[("true", "enrol"), ("false", "FAILURE")]),
        ("enrol", "OathRegistrationNode", json!({}), &[("successOutcome", "SUCCESS"), ("failureOutcome", "FAILURE")]),
    ];
    it.realm.tree_with(&"/alpha".into(), "Enrol", &plan, json!({})).await;
    let enrolment = async || it.realm.with_password("?authIndexType=service&authIndexValue=Enrol").await.text;

    let without_mfa = it.authorize(&[("scope", "openid")], |_| json!({"amr": ["pwd"]})).await;
    let tokens = it.tokens(&without_mfa).await;
    assert_eq!(with_password(&it, PASSWORD, "").await.1.as_deref(), Some("demo"));
    assert!(enrolment().await.contains("otpauth://"));

    it.sign_in_with_mfa("7").await;
    let (trip, user) = with_password(&it, PASSWORD, "").await;
    trip.last.assert_says(NO_FACTOR);
    assert_eq!(user, None);
    assert!(!enrolment().await.contains("otpauth://"));
    assert_eq!(it.realm.refresh(&tokens).await.oauth2_error().1, "invalid_grant");
}

#[apply(async_test!)]
async fn a_disabled_provider_opens_no_enrolment_until_the_factors_are_reset() {
    for (policy, has_used_mfa) in [("required", false), ("required", true), ("optional", true)] {
        let it = with_trust().await;
        it.realm.mfa_policy(policy).await;
        if has_used_mfa {
            it.sign_in_with_mfa("7").await;
        }
        it.realm.set(PROVIDER, json!({"enabled": false})).await;
        with_password(&it, PASSWORD, "&mfa=true").await.0.last.assert_says(NO_FACTOR);

        reset_factors(&it).await;
        with_password(&it, PASSWORD, "&mfa=true").await.0.last.assert_says(ENROLMENT);
        assert_eq!(links(&it), json!(["idp-7"]), "an administrator has linked it");
    }
}

/// Lets `demo` link an account with MFA, and returns the session.
async fn link_with_mfa(it: &Federation) -> String {
    it.realm.set("users/demo", json!({ (ALIASES.name): [] })).await;
    let plan: [Plan<'_>; 2] = [
        ("idp", "SocialProviderHandlerNode", json!({}), &[("ACCOUNT_EXISTS", "SUCCESS"), ("NO_ACCOUNT", "link")]),
        ("link", "PatchObjectNode", json!({}), &[("PATCHED", "SUCCESS"), ("FAILURE", "FAILURE")]),
    ];
    it.realm.tree_with(&"/alpha".into(), "Link", &plan, json!({})).await;

    let session = token(&it.realm.with_password("?authIndexType=service&authIndexValue=ldapService").await);
    let browser = it.realm.browser(&session);
    let url = format!("{LOGIN}?realm=/alpha&service=Link&ForceAuth=true");
    let login = browser.open(&url).await;
    let id_token = json!({"amr": ["mfa"], "auth_time": it.now()});
    let back = it.provider.sign_in_as(login.leads_to(), &json!({"sub": "7"}), &id_token);
    let trip = it.open(&browser, back.trim_start_matches(ORIGIN), |_| id_token.clone()).await;
    assert_eq!(links(it), json!(["idp-7"]), "{}", trip.last.shown());

    browser.cookies.borrow()["iPlanetDirectoryPro"].clone()
}

#[apply(async_test!)]
async fn a_link_that_is_no_longer_a_factor_ends_with_the_password() {
    let it = with_trust().await;
    link_with_mfa(&it).await;
    it.realm.set(PROVIDER, json!({"trustedMfaAmrValues": []})).await;

    it.realm.set("users/demo", json!({"sn": ["Other"]})).await;
    assert_eq!(links(&it), json!(["idp-7"]));

    it.realm.set("users/demo", json!({"userpassword": "another long passphrase 7"})).await;
    assert_eq!(links(&it), Value::Null);
}

#[apply(async_test!)]
async fn a_link_that_is_a_factor_outlasts_the_password_but_not_a_reset() {
    const NEW_PASSWORD: &str = "another long passphrase 7";
    let it = with_trust().await;
    let session = link_with_mfa(&it).await;
    it.realm.mfa_policy("required").await;

    let change = json!({"currentpassword": PASSWORD, "userpassword": NEW_PASSWORD});
    let request = it.realm.request("POST", "/am/json/realms/root/realms/alpha/users/demo?_action=changePassword");
    let changed = request.session(&session).header("X-Requested-With", "test").json(change).send().await;
    assert_eq!(changed.status, 200, "{}", changed.text);
    assert_eq!(links(&it), json!(["idp-7"]));
    with_password(&it, NEW_PASSWORD, "").await.0.last.assert_says(NO_FACTOR);

    reset_factors(&it).await;
    assert_eq!(links(&it), Value::Null);
    with_password(&it, NEW_PASSWORD, "").await.0.last.assert_says(ENROLMENT);
}

#[apply(async_test!)]
async fn a_login_whose_user_a_script_finds_is_the_first_factor_with_the_providers_time() {
    const SCRIPT: &str = "5e3f4b1c-0000-4000-8000-000000000003";
    let it = Federation::new(json!({})).await;
    it.realm.set("realm-config/authentication", json!({"core": {"orgConfig": "ldapService"}})).await;
    let (secret, _) = it.realm.enrol().await;

    let source =
        base64::Engine::encode(&base64::prelude::BASE64_STANDARD, r#"action.goTo("true").withIdentifiedUser("demo");"#);
    let script = json!({"name": "find", "context": "AUTHENTICATION_TREE_DECISION_NODE", "language": "JAVASCRIPT",
        "evaluatorVersion": "2.0", "script": source});
    it.realm.set(&format!("scripts/{SCRIPT}"), script).await;
    let plan: [Plan<'_>; 2] = [
        ("idp", "SocialProviderHandlerNode", json!({}), &[("ACCOUNT_EXISTS", "SUCCESS"), ("NO_ACCOUNT", "find")]),
        ("find", "ScriptedDecisionNode", json!({"script": SCRIPT, "outcomes": ["true"]}), &[("true", "SUCCESS")]),
    ];
    it.realm.tree_with(&"/alpha".into(), "Find", &plan, json!({})).await;
    it.realm.set("realm-config/authentication", json!({"core": {"orgConfig": "Find"}})).await;

    let browser = Browser::new(&it.realm);
    let yesterday = it.now() - DAY;
    let claims = |_: &Parameters| json!({"sub": "unlinked", "auth_time": yesterday});
    let code_page = it.open(&browser, &authorization_url(&[("scope", "openid")]), claims).await.last;
    let page = browser.fill(&code_page, &[("IDToken1", &it.realm.otp(&secret).await)]).await;

    let id_token = it.id_token(&it.follow(&browser, page, claims).await).await;
    assert!(has_mfa(&id_token), "{id_token}");
    assert_eq!(id_token["auth_time"], yesterday);
}

#[apply(async_test!)]
async fn an_unlinked_account_counts_for_a_typed_name_only_if_its_claims_have_that_name() {
    const SCRIPT: &str = "5e3f4b1c-0000-4000-8000-000000000004";
    const SOURCE: &str = r#"action.goTo("true").withIdentifiedUser(nodeState.get("username"));"#;
    let it = Federation::new(json!({})).await;
    it.realm.set("realm-config/authentication", json!({"core": {"orgConfig": "ldapService"}})).await;
    let (secret, _) = it.realm.enrol().await;

    let script = json!({"name": "find", "context": "AUTHENTICATION_TREE_DECISION_NODE", "language": "JAVASCRIPT",
        "evaluatorVersion": "2.0", "script": base64::Engine::encode(&base64::prelude::BASE64_STANDARD, SOURCE)});
    it.realm.set(&format!("scripts/{SCRIPT}"), script).await;
    let plan: [Plan<'_>; 3] = [
        ("idp", "SocialProviderHandlerNode", json!({}), &[("ACCOUNT_EXISTS", "SUCCESS"), ("NO_ACCOUNT", "name")]),
        ("name", "UsernameCollectorNode", json!({}), &[("outcome", "find")]),
        ("find", "ScriptedDecisionNode", json!({"script": SCRIPT, "outcomes": ["true"]}), &[("true", "SUCCESS")]),
    ];
    it.realm.tree_with(&"/alpha".into(), "Typed", &plan, json!({})).await;

    let browser = Browser::new(&it.realm);
    let claims = |_: &Parameters| json!({"sub": "unlinked", "auth_time": it.now()});
    let name_page = it.open(&browser, &format!("{LOGIN}?realm=/alpha&service=Typed"), claims).await.last;
    let code_page = browser.fill(&name_page, &[("IDToken1", "demo")]).await;
    let password_page = browser.fill(&code_page, &[("IDToken1", &it.realm.otp(&secret).await)]).await;
    assert_eq!(browser.user(), None);

    browser.fill(&password_page, &[("IDToken1", PASSWORD)]).await;
    assert_eq!(browser.user().as_deref(), Some("demo"));

    let browser = Browser::new(&it.realm);
    let claims = |_: &Parameters| json!({"sub": "own", "upn": "Demo", "auth_time": it.now()});
    let name_page = it.open(&browser, &format!("{LOGIN}?realm=/alpha&service=Typed"), claims).await.last;
    let code_page = browser.fill(&name_page, &[("IDToken1", "demo")]).await;
    browser.fill(&code_page, &[("IDToken1", &it.realm.otp(&secret).await)]).await;
    assert_eq!(browser.user().as_deref(), Some("demo"));
}

#[apply(async_test!)]
async fn a_repeated_login_through_a_provider_is_no_removal() {
    let it = with_trust().await;
    it.sign_in_with_mfa("7").await;
    it.realm.advance_clock(3600).await;
    it.realm.take_removals().await;

    it.sign_in_with_mfa("7").await;
    assert_eq!(it.realm.take_removals().await, [""; 0]);
}
