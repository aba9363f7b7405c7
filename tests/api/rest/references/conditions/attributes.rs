//! Conditions compare only values that the user cannot have chosen.

use super::*;
use crate::support::journeys::{Plan, named};
use base64::{Engine, engine::general_purpose::STANDARD};

pub(super) const SETTINGS: &str = "realm-config/services/managedUsers";

pub(super) fn on(attribute: &str) -> Value {
    json!([{"params": {"tenant": format!("user.{attribute}")}}])
}

/// Returns a realm in which `ada` is in the department `acme`, with her SCIM id.
async fn with_ada() -> (Realm, String) {
    let realm = Realm::new().await;
    let id = realm.user("ada").await;
    realm.send("PUT", "users/ada", json!({"departmentNumber": "acme"})).await;

    (realm, id)
}

pub(super) async fn set_writable(realm: &Realm, attributes: &[&str]) {
    realm.send("PUT", SETTINGS, json!({"writableAttributes": attributes})).await;
}

/// Runs a journey in which a script names `ada`, and that goes on with the node `next`.
async fn run_script(realm: &Realm, source: &str, next: &str) {
    let source = format!("sharedState.put('username', 'ada'); outcome = 'true'; {source}");
    let script = json!({
        "name": "writes", "script": STANDARD.encode(source), "default": false, "language": "JAVASCRIPT",
        "context": "AUTHENTICATION_TREE_DECISION_NODE", "evaluatorVersion": "1.0", "description": null,
        "createdBy": "null", "creationDate": 0, "lastModifiedBy": "null", "lastModifiedDate": 0,
    });
    realm.server.write("/alpha", Kind::Script, "writes", script).await;

    let outcomes = [("true", next)];
    let plan: [Plan<'_>; 2] = [
        ("script", "ScriptedDecisionNode", json!({"script": "writes", "outcomes": ["true"]}), &outcomes),
        ("create", "CreateObjectNode", json!({}), &[("CREATED", "SUCCESS"), ("FAILURE", "FAILURE")]),
    ];
    realm.server.tree_with(&"/alpha".into(), "Writes", &plan, json!({})).await;

    realm.server.authenticate_in("/realms/root/realms/alpha", &named("Writes")).send().await;
}

#[apply(async_test!)]
async fn an_attribute_that_users_can_choose_is_rejected() {
    let realm = Realm::new().await;
    set_writable(&realm, &["TITLE"]).await;

    for (attribute, reason) in [
        ("telephoneNumber", "in their profile"),
        ("cn", "in their profile"),
        ("title", "writableAttributes"),
        ("uid", "data of the account"),
        ("userPassword", "data of the account"),
        ("tenant", "does not exist"),
    ] {
        let response = realm.server.admin_send("PUT", "/alpha/apis/orders", orders(&on(attribute))).await;
        is_rejected(&response, &["routes[0].when[0].params.tenant", attribute, reason]);
    }

    for attribute in ["departmentNumber", "employeenumber", "custom-tenant", "mail", "name", "subject"] {
        realm.send("PUT", "apis/orders", orders(&on(attribute))).await;
    }
}

#[apply(async_test!)]
async fn each_change_of_a_value_is_a_removal() {
    let (realm, id) = with_ada().await;
    let visitor = Visitor::new(&realm, "ada", on("departmentNumber")).await;
    let set_by_scim = async |department: &str| {
        let path = "urn:ietf:params:scim:schemas:extension:enterprise:2.0:User:department";
        let operations = json!([{"op": "replace", "path": path, "value": department}]);
        realm.scim("PATCH", &format!("Users/{id}"), json!({"Operations": operations})).await;
    };

    visitor.loses_access_by(realm.send("PUT", "users/ada", json!({"departmentNumber": []}))).await;
    set_by_scim("acme").await;
    visitor.loses_access_by(set_by_scim("globex")).await;

    let visitor = Visitor::new(&realm, "ada", on("name")).await;
    realm.rename_user(&id, "acme").await;
    visitor.loses_access_by(realm.rename_user(&id, "ada")).await;
}

#[apply(async_test!)]
async fn an_address_counts_only_while_it_is_verified() {
    let (realm, _) = with_ada().await;
    let visitor = Visitor::new(&realm, "ada", on("mail")).await;

    realm.send("PUT", "users/ada", json!({"mail": ["ada@example.com", "bob@example.com"]})).await;
    assert!(visitor.reaches("bob@example.com").await);

    realm.send("PUT", "users/ada", json!({"unverifiedMail": "bob@example.com"})).await;
    assert!(visitor.reaches("ada@example.com").await && !visitor.reaches("bob@example.com").await);
}

#[apply(async_test!)]
async fn a_setting_that_makes_an_attribute_writable_stops_its_conditions() {
    let (realm, _) = with_ada().await;
    let api = orders(&on("departmentNumber"));
    let visitor = Visitor::new(&realm, "ada", on("departmentNumber")).await;
    assert_eq!(risks(&realm, "writableAttributes").await, "");

    visitor.loses_access_by(set_writable(&realm, &["departmentnumber"])).await;
    let risk = risks(&realm, "writableAttributes").await;
    assert!(risk.contains("departmentNumber") && risk.contains("orders (/tenants/{tenant})"), "{risk}");

    let unchanged = realm.server.admin_send("PUT", "/alpha/apis/orders", api.clone()).await;
    assert!(unchanged.header_text("warning").contains("user.departmentNumber matches nothing"), "{}", unchanged.text);
    is_rejected(&realm.server.admin_send("PUT", "/alpha/apis/other", api).await, &["writableAttributes"]);

    set_writable(&realm, &[]).await;
    assert!(visitor.reaches("acme").await);
}

#[apply(async_test!)]
async fn a_value_from_a_registration_does_not_count_after_the_setting_is_removed() {
    let realm = Realm::new().await;
    set_writable(&realm, &["departmentNumber"]).await;
    let collects = "sharedState.put('objectAttributes', {userName: 'ada', departmentNumber: 'acme'});";
    run_script(&realm, collects, "create").await;
    set_writable(&realm, &[]).await;

    let visitor = Visitor::new(&realm, "ada", on("departmentNumber")).await;
    assert!(!visitor.reaches("acme").await);

    let profile = realm.get("users/ada").await;
    assert_eq!(profile["unverifiedAttributes"], json!(["departmentNumber"]));
    realm.send("PUT", "users/ada", merged(profile, &json!({"title": ["Buyer"]}))).await;
    assert!(!visitor.reaches("acme").await, "a profile that is written back keeps its state");

    let own = realm.server.rest("PUT", "/alpha/users/ada").session(&realm.server.alpha_session("ada").await);
    assert_eq!(own.json(json!({"unverifiedAttributes": []})).send().await.status, 403);

    let confirmed = realm.send("PUT", "users/ada", json!({"departmentNumber": "acme"})).await;
    assert!(confirmed.get("unverifiedAttributes").is_none());
    assert!(visitor.reaches("acme").await);
}

#[apply(async_test!)]
async fn a_value_from_a_script_counts_only_if_the_script_says_so() {
    let (realm, _) = with_ada().await;
    let visitor = Visitor::new(&realm, "ada", on("departmentNumber")).await;
    let set = |attribute: &str, values: &str| format!("idRepository.setAttribute('ada', '{attribute}', {values});");

    run_script(&realm, &set("departmentNumber", "['acme']"), "SUCCESS").await;
    assert!(visitor.reaches("acme").await, "the script has repeated the administrator's value");

    run_script(&realm, &(set("departmentNumber", "['globex']") + &set("unverifiedMail", "[]")), "SUCCESS").await;
    assert_eq!(realm.get("users/ada").await["departmentNumber"], json!(["globex"]));
    assert!(!visitor.reaches("globex").await);

    run_script(&realm, &(set("departmentNumber", "['initech']") + &set("unverifiedAttributes", "[]")), "SUCCESS").await;
    assert!(visitor.reaches("initech").await);
}

#[apply(async_test!)]
async fn an_import_keeps_a_value_unverified() {
    let realm = Realm::new().await;
    let import = async |more: Value| {
        let item = merged(json!({"username": "ada", "userpassword": null}), &more);
        realm.send("POST", "users?_action=import", json!({"items": [item]})).await;
    };
    let unverified = |value: &str| json!({"departmentNumber": [value], "unverifiedAttributes": ["departmentNumber"]});

    import(unverified("globex")).await;
    let visitor = Visitor::new(&realm, "ada", on("departmentNumber")).await;
    assert!(!visitor.reaches("globex").await);

    import(json!({"departmentNumber": ["acme"]})).await;
    visitor.loses_access_by(import(unverified("initech"))).await;
    assert!(!visitor.reaches("initech").await);
}
