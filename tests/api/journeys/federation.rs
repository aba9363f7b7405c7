//! What an identity provider gives to its users, and when that ends.

mod exports;
mod managers;
mod memberships;
mod migration;
mod one_account;
mod unknown_groups;

use crate::support::{
    Response, TestServer,
    journeys::{Plan, named, token, types},
    provider::{FakeProvider, setup},
};
use quorate_app::{state::user_profile::ALIASES, testing::lookup_session};
use quorate_authn::upstream_groups::sweep;
use quorate_raft::{Kind, RealmPath};
use reqwest::Url;
use serde_json::{Value, json};

const REALM: &str = "/realms/root/realms/alpha";
const PROVIDER: &str = "realm-config/services/SocialIdentityProviders/oidcConfig/employer";

/// The realm `alpha` with the provider `employer`, the SCIM client `hr`, and the journey `Social`, which creates users.
struct Company {
    server: TestServer,
    provider: FakeProvider,
    realm: RealmPath,
}

impl Company {
    async fn new(settings: Value) -> Self {
        let server = setup().await;
        server.create_realm("alpha").await;
        server.client("/alpha", "hr", json!({"coreOAuth2ClientConfig": {"scopes": ["quorate:scim"]}})).await;

        let provider = FakeProvider::open(&server).await;
        provider.join(&server, "/alpha", "employer", settings).await;

        let company = Self { server, provider, realm: "/alpha".into() };
        company.journey("Social", "SocialProviderHandlerNode", json!({})).await;
        company
    }

    async fn journey(&self, name: &str, node_type: &str, config: Value) {
        let plan: [Plan<'_>; 2] = [
            ("provider", node_type, config, &[("ACCOUNT_EXISTS", "SUCCESS"), ("NO_ACCOUNT", "create")]),
            ("create", "ProvisionDynamicAccountNode", json!({}), &[("outcome", "SUCCESS")]),
        ];
        self.server.tree_with(&self.realm, name, &plan, json!({})).await;
    }

    /// Sends a request of the administrator, which must succeed.
    async fn admin(&self, method: &str, path: &str, body: Value) -> Value {
        let response = self.server.admin_send(method, &format!("/alpha/{path}"), body).await;
        assert!(response.status < 300, "{method} {path}: {}", response.text);
        response.json
    }

    async fn read(&self, path: &str) -> Value {
        self.server.admin_get(&format!("/alpha/{path}")).await.json
    }

    async fn delete(&self, path: &str) {
        let response = self.server.admin("DELETE", &format!("/alpha/{path}")).send().await;
        assert_eq!(response.status, 200, "{path}: {}", response.text);
    }

    /// Sends a request of the SCIM client, which must succeed.
    async fn scim(&self, method: &str, path: &str, body: Value) -> Response {
        let token = self.server.token("hr", "quorate:scim").await;
        let request = self.server.request(method, &format!("/am/scim/v2{REALM}/{path}")).bearer(&token);

        let response = request.header("Content-Type", "application/scim+json").body(body.to_string()).send().await;
        assert!(response.status < 300, "{method} {path}: {}", response.text);
        response
    }

    /// Creates a user by SCIM, and returns its path.
    async fn provision(&self, name: &str, external_id: &str) -> String {
        let user = json!({"userName": name, "externalId": external_id, "active": true});
        format!("Users/{}", self.scim("POST", "Users", user).await.field("id"))
    }

    async fn replace(&self, resource: &str, attribute: &str, value: Value) {
        let operations = json!({"Operations": [{"op": "replace", "path": attribute, "value": value}]});
        self.scim("PATCH", resource, operations).await;
    }

    /// Starts a journey, signs in at the provider, and returns the journey's next response.
    async fn return_from_provider(&self, journey: &str, claims: Value) -> Response {
        let step = self.server.authenticate_in(REALM, &named(journey)).send().await;
        assert_eq!(types(&step), ["RedirectCallback"], "{}", step.text);

        let address = step.json["callbacks"][0]["output"][0]["value"].as_str().expect("an address");
        let back = Url::parse(&self.provider.sign_in(address, &claims)).expect("an address");
        let query = format!("?{}", back.query().expect("a query"));
        self.server.authenticate_in(REALM, &query).json(&step.json).send().await
    }

    /// Signs in at the provider, and returns the id of the session's user; `None` if the login fails.
    async fn login_with(&self, journey: &str, claims: Value) -> Option<String> {
        let response = self.return_from_provider(journey, claims).await;
        if response.status == 401 {
            return None;
        }

        let caller = lookup_session(&self.server.app, &token(&response)).expect("a session");
        Some(caller.session.data.subject.id.to_string())
    }

    async fn login(&self, claims: Value) -> Option<String> {
        self.login_with("Social", claims).await
    }

    fn user(&self, id: &str) -> Option<Value> {
        self.server.app.document(&self.realm, Kind::User, id).map(|user| user.json().clone())
    }

    fn links(&self, id: &str) -> Value {
        self.user(id).expect("a user")[ALIASES.name].clone()
    }

    /// Returns the ids of a user's groups, separated by spaces.
    fn groups(&self, id: &str) -> String {
        self.server.app.views().groups_of(&self.realm, id).join(" ")
    }

    /// Does what the leader does in the background.
    async fn sweep(&self) {
        sweep::realm(&self.server.app, &self.realm).await.expect("a pass");
    }
}
