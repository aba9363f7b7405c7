//! The `when` of routes follows the present state of users, groups and clients.

mod attributes;
mod upgrade;

use super::*;
use crate::support::oauth2::ALPHA;
use quorate_app::{app::put, testing};
use quorate_raft::{Precondition, formats};
use std::sync::atomic::Ordering;

/// Returns an API whose only route has these conditions, and that `web` calls for any user.
fn orders(when: &Value) -> Value {
    json!({
        "scopes": ["read"],
        "access": [{"client": "web", "user": "*", "scopes": ["read"]}],
        "routes": [{"path": "/tenants/{tenant}", "scopes": ["read"], "when": when}],
    })
}

/// An access token of a user for the API `orders`.
struct Visitor<'r> {
    realm: &'r Realm,
    token: String,
}

impl<'r> Visitor<'r> {
    /// Declares the API with these conditions, and signs the user in. The node then holds a lease.
    async fn new(realm: &'r Realm, user: &str, when: Value) -> Self {
        realm.send("PUT", "apis/orders", orders(&when)).await;

        let server = &realm.server;
        let code = server.code(&server.alpha_session(user).await, "web", "api://orders/read", &[]).await;
        let token = server.redeem("web", &code, &[]).await.field("access_token");

        server.consensus.has_lease.store(true, Ordering::Relaxed);
        Self { realm, token }
    }

    async fn reaches(&self, tenant: &str) -> bool {
        let check = self.realm.server.get(&format!("{ALPHA}/apis/orders/ext-authz/tenants/{tenant}"));
        let response = check.bearer(&self.token).send().await;

        if response.status == 200 {
            assert_eq!(response.header_text("x-quorate-read"), "lease");
        } else {
            assert!(response.status == 403 && response.text.contains("none of the conditions"), "{}", response.text);
        }
        response.status == 200
    }

    /// Checks that `change` ends the access to the tenant `acme`, and that leases count it as a removal.
    async fn loses_access_by<T>(&self, change: impl Future<Output = T>) {
        assert!(self.reaches("acme").await);
        self.realm.server.take_removals().await;

        change.await;

        assert!(!self.realm.server.take_removals().await.is_empty());
        assert!(!self.reaches("acme").await);
    }
}

async fn stored_conditions(realm: &Realm) -> Value {
    realm.get("apis/orders").await["routes"][0]["when"].take()
}

/// Returns the risks that the security review names for a setting.
async fn risks(realm: &Realm, setting: &str) -> String {
    let review = succeeds(realm.server.admin_get("/global-config/security-review").await);
    let findings = review["findings"].as_array().expect("a list").iter();

    findings.filter(|it| it["setting"] == setting).filter_map(|it| it["risk"].as_str()).collect()
}

#[track_caller]
fn is_rejected(response: &Response, texts: &[&str]) {
    assert_eq!(response.status, 400, "{}", response.text);
    assert!(texts.iter().all(|text| response.text.contains(text)), "{}", response.text);
}

#[apply(async_test!)]
async fn a_group_or_client_must_exist() {
    let realm = Realm::new().await;

    for (alternative, texts) in [
        (json!({"group": "support"}), ["routes[0].when[1].group", "no group `support`"]),
        (json!({"group": "AllAuthenticatedUsers"}), ["routes[0].when[1].group", "subjectType: user"]),
        (json!({"client": "billing"}), ["routes[0].when[1].client", "no client `billing`"]),
    ] {
        let api = orders(&json!([{"group": "tenant-{tenant}"}, alternative]));
        is_rejected(&realm.server.admin_send("PUT", "/alpha/apis/orders", api).await, &texts);
    }
}

#[apply(async_test!)]
async fn the_end_of_a_membership_or_of_a_condition_is_a_removal() {
    let realm = Realm::new().await;
    let ada = realm.user("ada").await;
    let support = realm.group("support", &ada).await;
    let staff = realm.group("staff", &support).await;
    let visitor = Visitor::new(&realm, "ada", json!([{"group": "staff"}])).await;
    let set_members = async |group: &str, members: Value| {
        let operations = json!([{"op": "replace", "path": "members", "value": members}]);
        realm.scim("PATCH", &format!("Groups/{group}"), json!({"Operations": operations})).await;
    };

    visitor.loses_access_by(set_members(&support, json!([]))).await;
    set_members(&support, json!([{"value": ada}])).await;

    visitor.loses_access_by(set_members(&staff, json!([]))).await;
    set_members(&staff, json!([{"value": support}])).await;

    visitor.loses_access_by(realm.send("PUT", "apis/orders", orders(&json!([{"client": "entra"}])))).await;
}

#[apply(async_test!)]
async fn a_group_with_a_parameter_is_found_by_its_present_name() {
    let realm = Realm::new().await;
    let group = realm.group("tenant-acme", &realm.user("ada").await).await;
    let visitor = Visitor::new(&realm, "ada", json!([{"group": "tenant-{tenant}"}])).await;

    visitor.loses_access_by(realm.rename_group(&group, "tenant-globex")).await;
    assert!(visitor.reaches("globex").await);
}

#[apply(async_test!)]
async fn a_renamed_group_is_followed() {
    let realm = Realm::new().await;
    let group = realm.group("support", &realm.user("ada").await).await;
    let when = json!([{"group": "support"}]);
    let visitor = Visitor::new(&realm, "ada", when.clone()).await;

    realm.rename_group(&group, "care").await;
    realm.send("PUT", "apis/orders", orders(&when)).await;
    assert_eq!(stored_conditions(&realm).await, json!([{"group": "care"}]));

    realm.group("support", &realm.user("bob").await).await;
    assert!(visitor.reaches("acme").await);
    assert!(realm.finding().await.contains("the former group support is now care"));

    // A name that looks like a parameter stays one group when the response is written back.
    realm.rename_group(&group, "tenant-{tenant}").await;
    let shown = stored_conditions(&realm).await;
    assert_eq!(shown, json!([{"group": "tenant-{{tenant}}"}]));

    let successor = Visitor::new(&realm, "bob", shown).await;
    assert!(visitor.reaches("acme").await && !successor.reaches("acme").await);
}

#[apply(async_test!)]
async fn a_deleted_group_takes_its_whole_alternative_and_a_successor_gets_none() {
    let realm = Realm::new().await;
    let ada = realm.user("ada").await;
    realm.group("support", &ada).await;
    let when = json!([{"group": "support", "client": "web"}]);
    let visitor = Visitor::new(&realm, "ada", when.clone()).await;

    visitor.loses_access_by(realm.delete("groups/support")).await;
    assert_eq!(stored_conditions(&realm).await, json!([]));
    assert!(risks(&realm, "when").await.contains("orders (/tenants/{tenant})"));
    is_rejected(&realm.server.admin_send("PUT", "/alpha/apis/orders", orders(&when)).await, &["no group `support`"]);

    realm.group("support", &ada).await;
    let patch = json!([{"operation": "add", "field": "/description", "value": "Orders"}]);
    let patched = realm.server.admin_send("PATCH", "/alpha/apis/orders", patch).await;
    assert!(patched.header_text("warning").contains("routes[0].when is empty"), "{}", patched.text);
    assert!(!visitor.reaches("acme").await);

    realm.send("PUT", "apis/orders", orders(&when)).await;
    assert!(visitor.reaches("acme").await);
}

#[apply(async_test!)]
async fn a_deleted_client_takes_its_whole_alternative_and_a_successor_gets_none() {
    let realm = Realm::new().await;
    realm.user("ada").await;
    realm.put_client("billing", json!({})).await;
    let when = json!([{"params": {"tenant": "user.name"}, "client": "billing"}, {"client": "entra"}]);
    let visitor = Visitor::new(&realm, "ada", when).await;

    realm.delete(&format!("{CLIENTS}/billing")).await;
    realm.put_client("billing", json!({})).await;

    assert_eq!(stored_conditions(&realm).await, json!([{"client": "entra"}]));
    assert!(!visitor.reaches("ada").await);
}

#[apply(async_test!)]
async fn what_release_0_4_cannot_read_needs_format_level_6() {
    let realm = Realm::new().await;
    let level = put(formats::key().clone(), Precondition::Any, &json!({"level": 5}), Vec::new(), false);
    testing::write(&realm.server.app, vec![level]).await.expect("is written");
    let api = |route: Value| json!({"scopes": ["read"], "routes": [route]});

    for (path, body) in [
        ("apis/orders", api(json!({"path": "/a", "deny": true}))),
        ("apis/orders", api(json!({"path": "/a", "scopes": [], "subjectType": "user"}))),
        ("apis/orders", api(json!({"path": "/a", "scopes": [], "when": []}))),
        ("apis/orders", api(json!({"path": "/a/{+name}", "scopes": []}))),
        ("apis/orders", json!({"scopes": ["read"], "hosts": ["*.example.com"]})),
        ("teams/shop", json!({"prefix": "shop-", "allowedGroups": []})),
        ("teams/shop", json!({"prefix": "shop-", "allowedAttributes": ["title"]})),
    ] {
        let response = realm.server.admin_send("PUT", &format!("/alpha/{path}"), body.clone()).await;
        assert_eq!(response.status, 503, "{body}: {}", response.text);
    }

    realm.send("PUT", "apis/orders", api(json!({"path": "/a/{name}", "scopes": []}))).await;
    realm.send("PUT", "teams/shop", json!({"prefix": "shop-"})).await;
}
