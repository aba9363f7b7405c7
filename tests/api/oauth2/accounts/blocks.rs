//! Each block and verified address records its source, and no other upstream system ends it (G17).

use super::*;

/// Returns a realm whose SCIM client `entra` has adopted `demo`, and the SCIM path of that user.
async fn provisioned() -> (Realm, String) {
    let realm = Realm::new().await;
    realm.create_scim_client("entra").await;

    let user = realm.scim_path("entra", "demo").await;
    assert_eq!(realm.scim_replace("entra", &user, "title", "Clerk".into()).await.status, 200);
    (realm, user)
}

async fn set_active(realm: &Realm, client: &str, user: &str, is_active: bool) {
    let response = realm.scim_replace(client, user, "active", is_active.into()).await;
    assert_eq!(response.status, 200, "{}", response.text);
}

async fn set_status(realm: &Realm, status: &str) -> Response {
    realm.admin_send("PUT", "/alpha/users/demo", json!({"inetUserStatus": status})).await
}

async fn blocks(realm: &Realm) -> Value {
    let blocks = realm.admin_get("/alpha/users/demo").await.json["blockedBy"].clone();
    assert_eq!(realm.with_password("").await.status == 200, blocks.is_null(), "{blocks}");
    blocks
}

#[apply(async_test!)]
async fn an_account_works_only_when_each_source_has_lifted_its_block() {
    let (realm, user) = provisioned().await;
    set_active(&realm, "entra", &user, false).await;
    set_status(&realm, "Inactive").await;
    assert_eq!(blocks(&realm).await, json!(["administrator", "scim:entra"]));

    let activation = set_status(&realm, "Active").await;
    assert!(activation.header_text("warning").contains("until scim:entra"));
    assert_eq!(blocks(&realm).await, json!(["scim:entra"]));

    set_status(&realm, "Inactive").await;
    set_active(&realm, "entra", &user, true).await;
    assert_eq!(blocks(&realm).await, json!(["administrator"]));

    set_status(&realm, "Active").await;
    assert_eq!(blocks(&realm).await, Value::Null);
}

#[apply(async_test!)]
async fn a_profile_that_is_written_back_adds_no_block() {
    let (realm, user) = provisioned().await;
    set_active(&realm, "entra", &user, false).await;

    let mut profile = realm.admin_get("/alpha/users/demo").await.json;
    profile["description"] = "On leave".into();
    realm.set("users/demo", profile).await;

    set_active(&realm, "entra", &user, true).await;
    assert_eq!(blocks(&realm).await, Value::Null);
}

#[apply(async_test!)]
async fn scim_does_not_lift_a_lockout() {
    let (realm, user) = provisioned().await;
    let lockout = json!({"loginFailureLockoutMode": true, "loginFailureCount": 1, "lockoutDuration": 0});
    realm.set("realm-config/authentication", json!({"accountlockout": lockout})).await;

    let guess = realm.authenticate_in("/alpha", "").header("X-OpenAM-Username", "demo");
    guess.header("X-OpenAM-Password", "wrong").send().await;
    set_active(&realm, "entra", &user, true).await;
    assert_eq!(blocks(&realm).await, json!(["lockout"]));

    set_status(&realm, "Active").await;
    assert_eq!(blocks(&realm).await, Value::Null);
}

#[apply(async_test!)]
async fn the_block_of_a_deleted_client_stays_until_its_successor_lifts_it() {
    let (realm, user) = provisioned().await;
    realm.create_scim_client("okta").await;
    set_active(&realm, "entra", &user, false).await;

    set_active(&realm, "okta", &user, true).await;
    assert_eq!(blocks(&realm).await, json!(["scim:entra"]));

    realm.admin("DELETE", "/alpha/realm-config/agents/OAuth2Client/entra").send().await;
    assert_eq!(blocks(&realm).await, json!(["scim:entra"]));

    set_active(&realm, "okta", &user, true).await;
    assert_eq!(blocks(&realm).await, Value::Null);
}

#[apply(async_test!)]
async fn scim_replaces_only_its_own_addresses() {
    let (realm, user) = provisioned().await;
    let addresses = async || realm.admin_get("/alpha/users/demo").await.json["mail"].clone();
    realm.set("users/demo", json!({"mail": [MAIL, "recovery@example.net"]})).await;

    for address in ["dora@example.com", "dora.lee@example.com"] {
        realm.scim_replace("entra", &user, "emails", json!([{"value": address}])).await;
        assert_eq!(addresses().await, json!([address, "recovery@example.net"]));
    }

    realm.set("users/demo", json!({"mail": []})).await;
    assert_eq!(addresses().await, Value::Null, "an administrator removes any");
}
