//! G13: users change their own credentials only with a recent second factor, if anything relies on it.

use super::*;
use quorate_app::{
    app::{WriteError, denial::Denial},
    identity::mfa::CLASS,
    state::credentials::OATH_DEVICES,
};

const RESET: &str = "/alpha/users/demo/devices/2fa/oath?_action=reset";

/// Returns a realm without an MFA policy in which `demo` has an app, and that app's secret.
async fn enrolled() -> (Realm, Vec<u8>) {
    let realm = Realm::new().await;
    let (secret, _) = realm.enrol().await;
    realm.mfa_policy("off").await;
    (realm, secret)
}

async fn require_mfa_for_a_client(realm: &Realm) {
    let client = json!({"coreOpenIDClientConfig": {"acceptedAcrValues": [CLASS]}});
    realm.set("realm-config/agents/OAuth2Client/bank", client).await;
}

async fn reset_with_password(realm: &Realm) -> u16 {
    let session = token(&realm.with_password("").await);
    let request = realm.rest("POST", RESET).session(&session).header("currentpassword", PASSWORD);
    request.json(json!({})).send().await.status
}

/// Returns an access token for the REST API.
async fn administrative_token(realm: &Realm, session: &str) -> String {
    realm.client("/alpha", "cli", json!({"coreOAuth2ClientConfig": {"scopes": ["quorate:write"]}})).await;
    let code = realm.code(session, "cli", "quorate:write", &[]).await;
    realm.redeem("cli", &code, &[]).await.field("access_token")
}

#[apply(async_test!)]
async fn a_password_removes_no_factor_that_something_relies_on() {
    let accepted = json!({"coreOpenIDClientConfig": {"acceptedAcrValues": [CLASS]}});
    let policy = json!({"name": "strong", "active": true, "applicationName": "oauth2Scopes", "resources": ["pay"],
        "resourceTypeUuid": quorate_policy::model::built_in::OAUTH2_SCOPE,
        "actionValues": {"GRANT": true}, "subject": {"type": "AuthenticatedUsers"},
        "condition": {"type": "AuthenticateToService", "authenticateToService": "PasswordAndCode"}});
    let settings = [
        ("realm-config/agents/OAuth2Client/bank", accepted.clone()),
        ("realm-config/agents/groups/OAuth2Client/banks", accepted),
        ("realm-config/agents/OAuth2Client/bank", json!({"coreOpenIDClientConfig": {"defaultAcrValues": [CLASS]}})),
        ("realm-config/services/oauth-oidc", json!({"advancedOIDCConfig": {"defaultACR": [CLASS]}})),
        ("realm-config/services/oauth-oidc", json!({"advancedOIDCConfig": {"loaMapping": {"2": "PasswordAndCode"}}})),
        ("policies/strong", policy),
    ];

    for (path, body) in settings {
        let (realm, _) = enrolled().await;
        realm.set(path, body.clone()).await;
        assert_eq!(reset_with_password(&realm).await, 403, "{path} {body}");
    }

    let (realm, _) = enrolled().await;
    assert_eq!(reset_with_password(&realm).await, 200, "nothing relies on it");
}

#[apply(async_test!)]
async fn a_password_enrols_no_other_app_if_a_client_requires_mfa() {
    let (realm, _) = enrolled().await;
    require_mfa_for_a_client(&realm).await;
    let plan = [
        ("name", "UsernameCollectorNode", json!({}), &[("outcome", "enrol")][..]),
        ("enrol", "OathRegistrationNode", json!({}), &[("successOutcome", "SUCCESS"), ("failureOutcome", "FAILURE")]),
    ];
    realm.tree_with(&"/alpha".into(), "Replace", &plan, json!({})).await;

    let name = realm.authenticate_in("/alpha", "?authIndexType=service&authIndexValue=Replace").send().await;
    assert_eq!(output(&realm.answer(&name, &["demo"]).await, "prompt"), "Enter verification code");
}

#[apply(async_test!)]
async fn a_token_changes_its_users_credentials_only_after_a_recent_factor() {
    let (realm, secret) = enrolled().await;
    realm.create_group("/alpha", "desk", &["demo"], &["HelpDesk"]).await;
    require_mfa_for_a_client(&realm).await;
    let reset = async |token: &str| realm.rest("POST", RESET).bearer(token).json(json!({})).send().await.status;

    let weak = administrative_token(&realm, &token(&realm.with_password("").await)).await;
    let password = json!({"userpassword": "chosen by a thief"});
    assert_eq!(realm.rest("PUT", "/alpha/users/demo").bearer(&weak).json(password).send().await.status, 403);
    assert_eq!(reset(&weak).await, 403);

    let session = realm.with_code("?mfa=true", &secret).await;
    realm.advance_clock(3 * 60).await;
    let late = administrative_token(&realm, &session).await;
    realm.advance_clock(13 * 60).await;
    assert_eq!(reset(&late).await, 403, "the login counts, not the token");

    let session = realm.with_code("?mfa=true", &secret).await;
    assert_eq!(reset(&administrative_token(&realm, &session).await).await, 200);
}

#[apply(async_test!)]
async fn privileges_do_not_replace_the_factor_for_the_own_account() {
    let (realm, _) = enrolled().await;
    realm.create_group("/alpha", "admins", &["demo"], &["RealmAdmin"]).await;
    realm.create_user("/alpha", "ann").await;
    require_mfa_for_a_client(&realm).await;
    let session = token(&realm.with_password("").await);
    let send = async |method: &str, user: &str, body: &Value| {
        realm.rest(method, &format!("/alpha/users/{user}")).session(&session).json(body).send().await.status
    };

    let changes = [
        ("PUT", json!({"mail": "thief@example.com"})),
        ("PUT", json!({"iplanet-am-user-alias-list": ["google-thief"]})),
        ("PATCH", json!([{"operation": "replace", "field": "userPassword", "value": "chosen by a thief"}])),
    ];
    for (method, body) in &changes {
        assert_eq!([send(method, "demo", body).await, send(method, "ann", body).await], [403, 200], "{body}");
    }
    assert_eq!(send("PUT", "demo", &json!({"sn": "Other"})).await, 200);
}

#[apply(async_test!)]
async fn a_write_without_a_writer_changes_no_credential() {
    let (realm, _) = enrolled().await;
    let key = DocumentKey::new(&"/alpha".into(), Kind::User, "demo");
    let write = async |change: fn(&mut Value)| {
        let mut user = realm.app.views().entry(&key).expect("a user").json().clone();
        change(&mut user);
        let write = put(key.clone(), Precondition::Any, &user, Vec::new(), false);
        quorate_app::testing::write(&realm.app, vec![write]).await.map(drop)
    };

    let denied = Err(WriteError::Denied(Denial::FactorTooOld));
    assert_eq!(write(|user| user[OATH_DEVICES] = json!([])).await, denied);
    assert_eq!(write(|user| user[OATH_DEVICES][0]["id"] = "another".into()).await, denied);
    assert_eq!(write(|user| user[OATH_DEVICES][0]["recovery"] = json!(["a new code"])).await, denied);
    assert_eq!(write(|user| user["mail"] = json!(["thief@example.com"])).await, denied);
    assert_eq!(write(|user| user["userpassword"] = "another hash".into()).await, denied);
    assert_eq!(write(|user| user[OATH_DEVICES][0]["next"] = 7.into()).await, Ok(()));
}

/// Stores the journey `Scripted`: the password of a user, optionally a code, and a script.
async fn store_scripted_journey(realm: &Realm, verifies_code: bool, statement: &str) {
    realm.alpha_script("change", "AUTHENTICATION_TREE_DECISION_NODE", &format!("{statement}; outcome = 'true';")).await;

    let checked = [("true", if verifies_code { "code" } else { "script" }), ("false", "FAILURE")];
    let verified = [("successOutcome", "script"), ("failureOutcome", "FAILURE"), ("notRegisteredOutcome", "FAILURE")];
    let plan = [
        ("name", "UsernameCollectorNode", json!({}), &[("outcome", "password")][..]),
        ("password", "PasswordCollectorNode", json!({}), &[("outcome", "check")]),
        ("check", "DataStoreDecisionNode", json!({}), &checked),
        ("code", "OathTokenVerifierNode", json!({}), &verified),
        ("script", "ScriptedDecisionNode", json!({"script": "change", "outcomes": ["true"]}), &[("true", "SUCCESS")]),
    ];
    realm.tree_with(&"/alpha".into(), "Scripted", &plan, json!({})).await;
}

#[apply(async_test!)]
async fn a_script_changes_credentials_only_after_the_factor_of_their_user() {
    const SCRIPTED: &str = "?authIndexType=service&authIndexValue=Scripted";
    let (realm, secret) = enrolled().await;
    require_mfa_for_a_client(&realm).await;
    let set = |attribute: &str| format!("idRepository.setAttribute('demo', '{attribute}', ['other@example.com'])");
    let stored = |attribute: &str| {
        realm.app.document(&"/alpha".into(), Kind::User, "demo").expect("a user").json()[attribute].clone()
    };

    for (attribute, status) in [("mail", 401), ("iplanet-am-user-alias-list", 401), ("sn", 200)] {
        store_scripted_journey(&realm, false, &set(attribute)).await;
        assert_eq!(realm.with_password(SCRIPTED).await.status, status, "{attribute}");
        assert_eq!(stored(attribute) == json!(["other@example.com"]), status == 200, "{attribute}");
    }

    store_scripted_journey(&realm, true, &set("mail")).await;
    realm.with_code(SCRIPTED, &secret).await;
    assert_eq!(stored("mail"), json!(["other@example.com"]));
}
