//! G13: the MFA policy, and temporary and common passwords.

use super::{flows::Flow, *};

#[apply(async_test!)]
async fn a_password_or_mailbox_alone_gets_nothing_in_any_flow() {
    use GrantType::{ClientCredentials, JwtBearer, Saml2Bearer};
    // No password of a user is involved in these.
    for flow in
        Flow::all().into_iter().filter(|flow| !matches!(flow, Flow::Grant(ClientCredentials | JwtBearer | Saml2Bearer)))
    {
        let realm = Box::pin(flow.realm()).await;
        let earlier = token(&realm.with_password("").await);
        realm.enrol().await;
        if let Some(proof) = flow.start(&realm, b"another secret", &earlier).await {
            assert!(!Box::pin(proof.succeeds(&realm)).await, "{flow:?}");
        }
    }
}

#[apply(async_test!)]
async fn no_parameter_skips_the_second_factor() {
    let realm = Realm::new().await;
    realm.enrol().await;
    let advice = "<Advices><AttributeValuePair><Attribute name=\"AuthLevelConditionAdvice\"/><Value>0</Value></AttributeValuePair></Advices>";
    for policy in ["required", "optional"] {
        realm.mfa_policy(policy).await;
        for (index, value) in [
            ("service", "Example"),
            ("service", "adminconsoleservice"),
            ("module", "DataStore"),
            ("level", "0"),
            ("composite_advice", advice),
        ] {
            for more in ["", "&noSession=true", "&ForceAuth=true"] {
                let step = realm
                    .with_password(&format!("?{}{more}", form(&[("authIndexType", index), ("authIndexValue", value)])))
                    .await;
                assert_eq!(output(&step, "prompt"), "Enter verification code", "{index} {value} {more}");
            }
        }
    }
    realm.create_user("/alpha", "plain").await;
    token(&realm.sign_in("/alpha", "ldapService", "plain", PASSWORD).await);
}

#[apply(async_test!)]
async fn without_a_policy_a_reset_needs_the_factor_and_modules_can_be_disabled() {
    let realm = Realm::new().await;
    realm.enrol().await;
    realm
        .set(
            "realm-config/authentication",
            json!({"general": {"mfaPolicy": "off"}, "security": {"moduleBasedAuthEnabled": false}}),
        )
        .await;
    assert!(!Flow::ResetLink.start(&realm, b"another secret", "").await.unwrap().succeeds(&realm).await);
    assert!(realm.with_password("?authIndexType=level&authIndexValue=0").await.status >= 400);
    let session = token(&realm.with_password("").await);
    assert_eq!(
        realm
            .rest("POST", "/alpha/users/demo/devices/2fa/oath?_action=reset")
            .session(&session)
            .json(json!({}))
            .send()
            .await
            .status,
        403
    );
}

#[apply(async_test!)]
async fn the_shipped_journey_asks_for_the_code_once() {
    let realm = Realm::new().await;
    let (secret, _) = realm.enrol().await;
    let step = realm.authenticate_in("/alpha", &named("PasswordAndCode")).send().await;
    let step = realm.answer(&step, &["demo", PASSWORD]).await;
    token(&realm.answer(&step, &[&realm.otp(&secret).await]).await);
}

#[apply(async_test!)]
async fn a_temporary_password_must_be_replaced_by_an_uncommon_one() {
    let realm = Realm::new().await;
    realm.set("users/demo", json!({"pwdReset": "true"})).await;
    assert!(!Flow::Grant(GrantType::Password).start(&realm, b"", "").await.unwrap().succeeds(&realm).await);
    let mut step = realm.with_password("").await;
    for new in ["password", PASSWORD, "mine and nobody else's"] {
        step = realm.answer(&step, &[new, new]).await;
    }
    token(&step);
    token(&realm.sign_in("/alpha", "ldapService", "demo", "mine and nobody else's").await);
}

#[apply(async_test!)]
async fn the_account_page_enrols_after_a_new_login() {
    let realm = Realm::new().await;
    let browser = realm.browser(&token(&realm.with_password("").await));
    let address =
        |page: &Page, part: &str| page.text.split('"').find(|text| text.contains(part)).unwrap().replace("&#38;", "&");
    let login = browser.open(&address(&browser.open("/am/account").await, "enrol=totp")).await;
    let page = browser.fill(&login, &[("IDToken1", "demo"), ("IDToken2", PASSWORD)]).await;
    let secret = from_base32(
        uri_parameter(&address(&page, "otpauth://"), "secret").trim_end_matches("%3D").trim_end_matches('='),
    );
    let codes = browser.fill(&browser.fill(&page, &[]).await, &[("IDToken1", &realm.otp(&secret).await)]).await;
    codes.assert_says("recovery codes");
    assert!(browser.fill(&codes, &[]).await.leads_to().starts_with("/am/account"));
    assert_eq!(realm.admin_get("/alpha/users/demo/devices/2fa/oath?_queryFilter=true").await.json["resultCount"], 1);
}
