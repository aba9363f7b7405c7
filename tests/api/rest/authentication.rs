//! Authentication configuration: requests and responses, invalid input, and typical tools.

mod chains;
mod flows;
mod nodes;
mod settings;
mod trees;

use crate::support::{Response, TestServer};
use quorate_raft::{Kind, RealmPath};
use serde_json::{Value, json};

/// Path in the realm that the tests use.
pub const BASE: &str = "/realms/root/realms/alpha/realm-config/authentication";

/// Path of the trees.
pub const TREES: &str = "/realms/root/realms/alpha/realm-config/authentication/authenticationtrees/trees";

/// Path of the nodes.
pub const NODES: &str = "/realms/root/realms/alpha/realm-config/authentication/authenticationtrees/nodes";

/// Starts a cluster with the realm `/alpha`.
pub async fn setup() -> TestServer {
    let server = TestServer::new().await;
    server.create_realm("alpha").await;
    server
}

/// Sends an action without content.
pub async fn act(server: &TestServer, path: &str, action: &str) -> Response {
    server.admin_send("POST", &format!("{path}?_action={action}"), json!({})).await
}

/// Sends a PUT with this `Accept-API-Version`.
pub async fn put(server: &TestServer, path: &str, version: &str, body: Value) -> Response {
    server.admin("PUT", path).header("Accept-API-Version", version).json(&body).send().await
}

/// Returns a stored document of the realm, as the authentication reads it.
pub fn stored(server: &TestServer, kind: Kind, id: &str) -> Option<Value> {
    server.app.document(&RealmPath::from("/alpha"), kind, id).map(|entry| entry.json().clone())
}

/// Removes members that change between requests.
pub fn without(mut value: Value, names: &[&str]) -> Value {
    if let Some(object) = value.as_object_mut() {
        object.retain(|name, _| !names.contains(&name.as_str()));
    }
    value
}

/// All endpoints of the authentication configuration refuse unauthenticated callers and normal users.
#[apply(async_test!)]
async fn strangers_and_users_configure_nothing() {
    let server = setup().await;
    let user = json!({"username": "demo", "userpassword": "correct horse"});
    assert_eq!(server.admin_send("POST", "/realms/root/users?_action=create", user).await.status, 201);
    let demo = server.session(&RealmPath::root(), Kind::User, "demo").await;
    for path in [
        "/global-config/authentication",
        "/realms/root/realm-config/authentication",
        "/realms/root/realm-config/authentication/authenticationtrees/trees/Example",
        "/realms/root/realm-config/authentication/authenticationtrees/nodes/UsernameCollectorNode/x",
        "/realms/root/realm-config/authentication/chains/ldapService",
        "/realms/root/realm-config/authentication/modules/datastore/DataStore",
        "/global-config/services/scripting",
        "/global-config/services/scripting/contexts/OIDC_CLAIMS",
        "/global-config/services/scripting/contexts/OIDC_CLAIMS/engineConfiguration",
        "/realms/root/contexts/OIDC_CLAIMS",
        "/realms/root/libraries/6c49bebe-3a62-11ed-a261-0242ac120002",
        "/realms/root/scripts/01e1a3c0-038b-4c16-956a-6c9d89328cff",
    ] {
        for method in ["GET", "PUT", "DELETE", "PATCH"] {
            let stranger = server.rest(method, path).json(json!({})).send().await;
            assert_eq!(stranger.error(), (401, "Access Denied"), "{method} {path}");
            let user = server.rest(method, path).session(&demo).json(json!({})).send().await;
            assert_eq!(user.error(), (403, "The user has insufficient privileges"), "{method} {path}");
        }
        let cookie = format!("iPlanetDirectoryPro={}", server.admin);
        let forged = server.rest_unversioned("PUT", path).header("Cookie", &cookie).json(json!({})).send().await;
        assert_eq!(forged.error(), (403, "Forbidden"), "{path}");
        assert_eq!(server.admin_get(path).await.status, if path.ends_with("Node/x") { 404 } else { 200 }, "{path}");
    }
}

/// G7: without quorum, nothing is returned or changed.
#[apply(async_test!)]
async fn without_quorum_there_is_503() {
    let server = setup().await;
    let tree = server.admin_get(&format!("{TREES}/Example")).await.json;
    server.consensus.cut_off.store(true, std::sync::atomic::Ordering::Relaxed);
    let path = format!("{NODES}/PageNode/x");
    for (method, path) in [("GET", BASE), ("PUT", BASE), ("GET", &path), ("PUT", &path)] {
        let reply = server.admin(method, path).json(json!({})).send().await;
        assert_eq!(reply.error(), (503, "Service Unavailable"), "{method} {path}");
    }
    assert_eq!(server.admin_send("PUT", &format!("{TREES}/Example"), json!({})).await.status, 503);
    server.consensus.cut_off.store(false, std::sync::atomic::Ordering::Relaxed);
    assert_eq!(server.admin_get(&format!("{TREES}/Example")).await.json, tree);
}
