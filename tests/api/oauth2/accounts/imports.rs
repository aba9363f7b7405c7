//! An import never grants more than its source did, and a repeated one undoes no withdrawal.

use super::*;
use quorate_base::text::base32;

const SECRET_OF_APP: &[u8] = b"abcdefghij0123456789";

impl Realm {
    /// Imports one item, and returns its result.
    async fn import(&self, collection: &str, item: &Value, restore_deleted: bool) -> Value {
        let body = json!({"items": [item], "restoreDeleted": restore_deleted});
        let response = self.admin_send("POST", &format!("/alpha/{collection}?_action=import"), body).await;
        assert_eq!(response.status, 200, "{}", response.text);
        response.json["results"][0].clone()
    }

    async fn members(&self) -> Value {
        self.admin("GET", "/alpha/groups/staff").header("Accept-API-Version", "resource=4.0").send().await.json["members"]["uniqueMember"].clone()
    }

    async fn ann_signs_in(&self) -> Response {
        self.sign_in("/alpha", "ldapService", "ann", PASSWORD).await
    }
}

fn ann(more: Value) -> Value {
    merged(json!({"username": "ann", "userpassword": PASSWORD}), &more)
}

fn with_app(secret: &[u8]) -> Value {
    ann(json!({"oathDevices": [{"secret": base32::encode(secret), "basis": "TOTP", "digest": "HMAC_SHA1",
        "length": "SIX_DIGITS", "interval": 30, "counter": 0}]}))
}

#[apply(async_test!)]
async fn a_deleted_user_stays_deleted() {
    let (realm, ann) = (Realm::new().await, ann(json!({"subject": "1001"})));
    assert_eq!(realm.import("users", &ann, false).await["result"], "created");
    assert_eq!(realm.admin("DELETE", "/alpha/users/ann").send().await.status, 200);
    assert_eq!(realm.import("users", &ann, false).await["result"], "deleted");
    assert_eq!(
        realm.import("users", &merged(ann.clone(), &json!({"username": "ANN"})), false).await["result"],
        "deleted"
    );
    assert_eq!(
        realm.import("users", &merged(ann.clone(), &json!({"username": "anna"})), false).await["result"],
        "failed"
    );
    assert_eq!(realm.ann_signs_in().await.status, 401);
    assert_eq!(realm.import("users", &ann, true).await["result"], "created");
    token(&realm.ann_signs_in().await);
}

#[apply(async_test!)]
async fn a_deactivation_outlasts_a_lock_at_the_source() {
    let realm = Realm::new().await;
    let signs_in_after = async |status: &str| {
        assert_ne!(realm.import("users", &ann(json!({"inetUserStatus": [status]})), false).await["result"], "failed");
        realm.ann_signs_in().await.status == 200
    };
    assert_eq!([signs_in_after("Inactive").await, signs_in_after("Active").await], [false, true]);
    realm.set("users/ann", json!({"inetUserStatus": "Inactive"})).await;
    assert_eq!([signs_in_after("Inactive").await, signs_in_after("Active").await], [false, false]);
}

#[apply(async_test!)]
async fn a_user_without_a_password_can_be_imported_again() {
    let (realm, ann) = (Realm::new().await, json!({"username": "ann", "userpassword": null}));
    for result in ["created", "unchanged"] {
        assert_eq!(realm.import("users", &ann, false).await["result"], result);
    }
}

#[apply(async_test!)]
async fn a_removed_membership_and_a_deleted_group_stay_removed() {
    let realm = Realm::new().await;
    for name in ["ann", "bob"] {
        realm.create_user("/alpha", name).await;
    }
    let staff = |members: &[&str]| json!({"name": "staff", "members": members});
    assert_eq!(realm.import("groups", &staff(&["ann", "demo"]), false).await["result"], "created");
    let left = realm.admin_send("POST", "/alpha/users/ann?_action=setGroups", json!({"groups": []})).await;
    assert_eq!(left.status, 200, "{}", left.text);

    let all = staff(&["Ann", "bob", "demo"]);
    let repeated = realm.import("groups", &all, false).await;
    assert!(repeated["message"].as_str().is_some_and(|text| text.contains("such as ann")), "{repeated}");
    assert_eq!(realm.members().await, json!(["bob", "demo"]));
    assert_eq!(realm.admin("DELETE", "/alpha/groups/staff").send().await.status, 200);
    assert_eq!(realm.import("groups", &all, false).await["result"], "deleted");
    assert_eq!(realm.members().await, Value::Null);
    assert_eq!(realm.import("groups", &all, true).await["result"], "created");
    assert_eq!(realm.members().await, json!(["ann", "bob", "demo"]));
}

/// G13, in a realm without an MFA policy.
#[apply(async_test!)]
async fn an_imported_second_factor_is_required() {
    let realm = Realm::new().await;
    realm.mfa_policy("off").await;
    realm.import("users", &ann(json!({})), false).await;
    let earlier = token(&realm.ann_signs_in().await);
    for secret in [SECRET_OF_APP, b"a replacement secret"] {
        for result in ["updated", "unchanged"] {
            assert_eq!(realm.import("users", &with_app(secret), false).await["result"], result);
        }
        let step = realm.ann_signs_in().await;
        assert_eq!(output(&step, "prompt"), "Enter verification code");
        token(&realm.answer(&step, &[&realm.otp(secret).await]).await);
    }
    assert!(testing::lookup_session(&realm.app, &earlier).is_none());
    let grant = [("grant_type", "password"), ("username", "ann"), ("password", PASSWORD), ("scope", "read")];
    assert_eq!(realm.as_client("access_token", &grant).await.status, 400);
    let stored = realm.app.document(&"/alpha".into(), Kind::User, "ann").expect("stored").json().to_string();
    assert!(!stored.contains(&base32::encode(b"a replacement secret")) && !stored.contains("a replacement"), "G5");
    token(&realm.with_password("").await);
    assert_eq!(realm.import("users", &with_app(b"short"), false).await["result"], "failed");
}

/// G13, in a realm without an MFA policy.
#[apply(async_test!)]
async fn a_required_enrollment_comes_before_any_session_or_token() {
    let realm = Realm::new().await;
    realm.mfa_policy("off").await;
    realm.import("users", &ann(json!({})), false).await;
    let earlier = token(&realm.ann_signs_in().await);

    let must_enroll = ann(json!({"secondFactorRequired": true}));
    assert_eq!(realm.import("users", &must_enroll, false).await["result"], "updated");
    assert_eq!(realm.import("users", &ann(json!({})), false).await["result"], "unchanged");

    let step = realm.ann_signs_in().await;
    assert!(step.json["tokenId"].is_null() && step.json["callbacks"].is_array(), "{}", step.text);
    assert!(testing::lookup_session(&realm.app, &earlier).is_none());
    let grant = [("grant_type", "password"), ("username", "ann"), ("password", PASSWORD), ("scope", "read")];
    assert!(realm.as_client("access_token", &grant).await.json["error"].is_string());
    assert_eq!(realm.import("users", &ann(json!({"secondFactorRequired": "yes"})), false).await["result"], "failed");
}

#[apply(async_test!)]
async fn restrictions_that_release_0_4_would_ignore_wait_for_format_level_6() {
    use quorate_raft::{Precondition, formats};
    let realm = Realm::new().await;
    let level = quorate_app::app::put(formats::key().clone(), Precondition::Any, &json!({"level": 5}), vec![], false);
    quorate_app::testing::write(&realm.app, vec![level]).await.expect("is written");

    let result = realm.import("users", &ann(json!({"secondFactorRequired": true})), false).await;
    assert!(result["message"].as_str().is_some_and(|text| text.contains("format level 6")), "{result}");
    for (settings, status) in [
        (json!({"claimGroups": ["staff"]}), 409),
        (json!({"roleGroups": ["staff|id_token"]}), 409),
        (json!({"roleGroups": ["staff|sales"]}), 201),
    ] {
        let client = json!({"coreOpenIDClientConfig": settings});
        let response = realm.admin_send("PUT", "/alpha/realm-config/agents/OAuth2Client/wiki", client).await;
        assert_eq!(response.status, status, "{}", response.text);
    }
}

#[apply(async_test!)]
async fn weak_hashes_are_wrapped_and_a_repeated_import_recognizes_them() {
    use base64::{Engine, engine::general_purpose::STANDARD};
    let realm = Realm::new().await;
    let weak = format!("{{SHA256}}{}", STANDARD.encode(quorate_crypto::secrets::sha256(PASSWORD.as_bytes())));
    let is_stored_weak = |name: &str| {
        realm.app.document(&"/alpha".into(), Kind::User, name).unwrap().json().to_string().contains(&weak[8..40])
    };
    let is_reported = async || realm.admin_get("/global-config/security-review").await.text.contains("weak password");
    let ann = ann(json!({"userpassword": weak}));
    assert_eq!(realm.import("users", &ann, false).await["result"], "created");
    realm.set("users/bea", json!({"userpassword": weak})).await;
    assert!(!is_stored_weak("ann") && !is_stored_weak("bea") && !is_reported().await);
    assert_eq!(realm.import("users", &ann, false).await["result"], "unchanged");
    let session = token(&realm.ann_signs_in().await);
    realm.set("users/ann", json!({"userpassword": weak})).await;
    assert!(realm.browser(&session).user().is_some(), "the same hash is no new password");

    // A large import leaves the work to the leader.
    let items: Vec<_> = (0..101).map(|n| json!({"username": format!("u{n}"), "userpassword": weak})).collect();
    realm.admin_send("POST", "/alpha/users?_action=import", json!({"items": items})).await;
    assert!(is_stored_weak("u7") && is_reported().await);
    quorate_app::maintenance::weak_hashes::wrap_all(&realm.app).await.unwrap();
    assert!((0..101).all(|n| !is_stored_weak(&format!("u{n}"))) && !is_reported().await);
    token(&realm.sign_in("/alpha", "ldapService", "u7", PASSWORD).await);
}
