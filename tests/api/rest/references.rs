//! Rules, settings, policies and audit events stay with an identity when its name changes, or passes to another one.

mod clients;
mod conditions;
mod files;
mod policies;
mod rules;
mod trail;
mod versions;

use crate::support::{
    Response, TestServer,
    oauth2::{CALLBACK, SECRET, merged},
};
use quorate_raft::Kind;
use serde_json::{Value, json};

const CLIENTS: &str = "realm-config/agents/OAuth2Client";
const OPENID: &str = "coreOpenIDClientConfig";

/// The realm `/alpha` with the client `web`, and a SCIM client that renames users and groups.
struct Realm {
    server: TestServer,
    scim_token: String,
}

impl Realm {
    async fn new() -> Self {
        Self::on(TestServer::new().await).await
    }

    async fn on(server: TestServer) -> Self {
        server.create_realm("alpha").await;
        let scopes = ["quorate:scim:privileged"];
        server.client("/alpha", "entra", json!({"coreOAuth2ClientConfig": {"scopes": scopes}})).await;

        let realm = Self { scim_token: server.token("entra", scopes[0]).await, server };
        realm.put_client("web", json!({})).await;
        realm
    }

    /// Sends the administrator's request for a path below the realm, which must succeed.
    async fn send(&self, method: &str, path: &str, body: Value) -> Value {
        succeeds(self.server.admin_send(method, &format!("/alpha/{path}"), body).await)
    }

    async fn get(&self, path: &str) -> Value {
        succeeds(self.server.admin_get(&format!("/alpha/{path}")).await)
    }

    async fn delete(&self, path: &str) {
        succeeds(self.server.admin("DELETE", &format!("/alpha/{path}")).send().await);
    }

    async fn put_client(&self, id: &str, more: Value) -> Value {
        self.send("PUT", &format!("{CLIENTS}/{id}"), client(&more)).await
    }

    async fn scim(&self, method: &str, path: &str, body: Value) -> Value {
        let request = self
            .server
            .request(method, &format!("/am/scim/v2/realms/root/realms/alpha/{path}"))
            .bearer(&self.scim_token);
        succeeds(request.content("application/scim+json", &body.to_string()).send().await)
    }

    /// Provisions a user, and returns its SCIM id.
    async fn user(&self, name: &str) -> String {
        let user = self.scim("POST", "Users", json!({"userName": name})).await;
        user["id"].as_str().expect("an id").to_owned()
    }

    /// Provisions a group with one member, and returns its SCIM id.
    async fn group(&self, name: &str, member: &str) -> String {
        let group = self.scim("POST", "Groups", json!({"displayName": name, "members": [{"value": member}]})).await;
        group["id"].as_str().expect("an id").to_owned()
    }

    async fn rename_user(&self, id: &str, name: &str) {
        let operations = json!([{"op": "replace", "path": "userName", "value": name}]);
        self.scim("PATCH", &format!("Users/{id}"), json!({"Operations": operations})).await;
    }

    async fn rename_group(&self, id: &str, name: &str) {
        let operations = json!([{"op": "replace", "path": "displayName", "value": name}]);
        self.scim("PATCH", &format!("Groups/{id}"), json!({"Operations": operations})).await;
    }

    /// Returns the scopes of the API `stock` that `web` gets for the user with this name.
    async fn allowed(&self, user: &str) -> Value {
        self.send("POST", "apis/stock?_action=explain", json!({"client": "web", "user": user})).await["allowed"].take()
    }

    /// Returns the finding of the security review about names; empty without one.
    async fn finding(&self) -> String {
        let review = succeeds(self.server.admin_get("/global-config/security-review").await);
        let finding = review["findings"].as_array().expect("a list").iter().find(|it| it["setting"] == "names");
        finding.and_then(|finding| finding["risk"].as_str()).unwrap_or_default().to_owned()
    }
}

fn client(more: &Value) -> Value {
    let base = json!({
        "coreOAuth2ClientConfig": {"userpassword": SECRET, "scopes": ["read", "openid"], "redirectionUris": [CALLBACK]},
        "advancedOAuth2ClientConfig": {
            "grantTypes": ["authorization_code", "client_credentials"], "tokenEndpointAuthMethod": "client_secret_post",
        },
    });
    merged(base, more)
}

#[track_caller]
fn succeeds(response: Response) -> Value {
    assert!(response.status < 300, "{} {}", response.status, response.text);
    response.json
}
