//! The policy set of an API.

use super::{allowed, assert_invalid, expect, get, minimal, remove, request_token, send, setup, stock};
use crate::support::oauth2::merged;
use quorate_policy::model::built_in::OAUTH2_SCOPE;
use serde_json::{Value, json};

/// Returns a policy of the set `stock` that grants or denies a scope to a client.
pub(super) fn policy(client: &str, scope: &str, grants: bool) -> Value {
    json!({"name": "by-hand", "active": true, "applicationName": "stock", "resourceTypeUuid": OAUTH2_SCOPE,
        "resources": [format!("api://stock/{scope}")], "actionValues": {"GRANT": grants},
        "subject": {"type": "JwtClaim", "claimName": "client", "claimValue": client}})
}

fn set(more: Value) -> Value {
    merged(json!({"applicationType": "iPlanetAMWebAgentService", "resourceTypeUuids": [OAUTH2_SCOPE]}), &more)
}

fn comparator(class: &str) -> Value {
    set(json!({"resourceComparator": format!("com.sun.identity.entitlement.{class}ResourceName")}))
}

#[apply(async_test!)]
async fn a_generated_set_takes_policies_and_is_removed_only_if_empty_and_unedited() {
    let server = setup().await;
    expect(&server, 201, "PUT", "apis/stock", stock()).await;
    remove(&server, "apis/stock").await;
    expect(&server, 404, "GET", "applications/stock", Value::Null).await;

    expect(&server, 201, "PUT", "apis/stock", stock()).await;
    assert_eq!(get(&server, "policies?_queryFilter=true").await["resultCount"], 0, "rules are not stored policies");
    expect(&server, 201, "POST", "policies?_action=create", policy("orders", "write", false)).await;
    assert_eq!(request_token(&server, "orders", "api://stock/read api://stock/write").await.json["scope"], "read");
    let in_use = send(&server, "DELETE", "applications/stock", Value::Null).await;
    assert_eq!(in_use.error(), (409, "The policy set belongs to the API `stock`. Delete the API first."));
    remove(&server, "apis/stock").await;
    assert_eq!(get(&server, "policies/by-hand").await["applicationName"], "stock");

    expect(&server, 201, "PUT", "apis/hr", minimal(json!({}))).await;
    let edited = merged(get(&server, "applications/hr").await, &json!({"displayName": "Human resources"}));
    expect(&server, 200, "PUT", "applications/hr", edited).await;
    remove(&server, "apis/hr").await;
    get(&server, "applications/hr").await;
}

#[apply(async_test!)]
async fn an_existing_set_is_adopted_with_its_policies_and_outlives_the_api() {
    let server = setup().await;
    let before = expect(&server, 201, "PUT", "applications/stock", set(json!({}))).await;
    expect(&server, 201, "POST", "policies?_action=create", policy("edge", "*", true)).await;
    assert_invalid(&send(&server, "PUT", "apis/Stock", stock()).await, "name");
    expect(&server, 201, "PUT", "apis/stock", stock()).await;
    for client in ["edge", "orders"] {
        assert_eq!(allowed(&server, json!({"client": client})).await, json!(["read", "write"]), "{client}");
    }
    remove(&server, "policies/by-hand").await;
    remove(&server, "apis/stock").await;
    assert_eq!(get(&server, "applications/stock").await, before);
}

#[apply(async_test!)]
async fn rules_are_only_in_sets_that_match_them_exactly() {
    let server = setup().await;
    let unsuitable = [
        ("resourceComparator", comparator("RegEx")),
        ("applicationType", set(json!({"applicationType": "umaApplicationType"}))),
    ];
    for (member, body) in &unsuitable {
        expect(&server, 201, "PUT", "applications/stock", body.clone()).await;
        let rejected = send(&server, "PUT", "apis/stock", stock()).await;
        assert_invalid(&rejected, "name");
        assert!(rejected.text.contains(member), "{}", rejected.text);
        remove(&server, "applications/stock").await;
    }
    let granted = ["Items.Read", "items/read", "items:read"];
    let scopes = [&granted[..], &["items", "items-read", "items/read/all"]].concat();
    let api = json!({"scopes": scopes, "access": [{"client": "orders", "scopes": granted}]});
    expect(&server, 201, "PUT", "apis/stock", api).await;
    for (member, body) in unsuitable {
        assert_invalid(&send(&server, "PUT", "applications/stock", body).await, member);
    }
    for class in ["Prefix", "ExactMatch", "URL"] {
        expect(&server, 200, "PUT", "applications/stock", comparator(class)).await;
        assert_eq!(allowed(&server, json!({"client": "orders"})).await, json!(granted), "{class}");
    }
}

#[apply(async_test!)]
async fn an_api_does_not_need_the_built_in_resource_type() {
    let server = setup().await;
    remove(&server, "applications/oauth2Scopes").await;
    remove(&server, &format!("resourcetypes/{OAUTH2_SCOPE}")).await;
    expect(&server, 201, "PUT", "apis/stock", stock()).await;
    let mut denial = policy("orders", "write", false);
    denial["resourceTypeUuid"] = Value::Null;
    expect(&server, 201, "POST", "policies?_action=create", denial).await;
    assert_eq!(allowed(&server, json!({"client": "orders"})).await, json!(["read"]));
}
