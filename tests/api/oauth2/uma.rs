//! UMA: Mira keeps a resource at `Archive`; Tomas and Eve ask for it with `clinic`.

mod owners;
mod pages;
mod protocol;

use super::*;
use quorate_oauth2::uma::{self, party::ID_TOKEN};
use quorate_rest as rest;

const UMA: &str = "/am/uma/realms/root/realms/alpha";
const JSON: &str = "/am/json/realms/root/realms/alpha";
const GRANT: &str = "urn:ietf:params:oauth:grant-type:uma-ticket";

struct Clinic {
    world: World,
    sessions: BTreeMap<&'static str, String>,
    pat: String,
    /// Id of Mira's resource.
    id: String,
}

fn knee(scopes: &[&str]) -> Value {
    json!({"name": "Knee <2026>", "resource_scopes": scopes, "labels": ["Imaging"]})
}

fn with_json(method: &str, uri: &str, body: &Value) -> TestRequest {
    TestRequest::default().method(method.parse().expect("a method")).uri(uri).set_json(body)
}

impl Clinic {
    async fn new() -> Self {
        let world = World::new().await;
        for server in ["Archive", "lab"] {
            world
                .client("/alpha", server, json!({"coreOAuth2ClientConfig": {"scopes": ["uma_protection", "read"]}}))
                .await;
        }
        for client in ["clinic", "other"] {
            let settings = json!({"coreOAuth2ClientConfig": {"scopes": ["openid", "read", "note"]},
                "advancedOAuth2ClientConfig": {"grantTypes": ["authorization_code", GRANT]},
                "coreUmaClientConfig": {"claimsRedirectionUris": [CALLBACK]}});
            world.client("/alpha", client, merged(settings, &stateless())).await;
        }
        let mut sessions = BTreeMap::from([("admin", world.session_of("/", Kind::User, "amAdmin").await)]);
        for user in ["mira", "tomas", "eve"] {
            world.user(user).await;
            sessions.insert(user, world.session(user).await);
        }
        let mut clinic = Self { world, sessions, pat: String::new(), id: String::new() };
        clinic.set(json!({})).await;
        clinic.pat = clinic.tokens("mira", "Archive", "uma_protection").await.member("access_token");
        clinic.id = clinic.protect("POST", "resource_set", knee(&["read", "note", "print"])).await.member("_id");
        clinic
    }

    async fn set(&self, general: Value) {
        self.world.write("/alpha", Kind::Service, "uma", json!({"generalSettings": general})).await;
    }

    async fn send(&self, request: TestRequest) -> Reply {
        fn routes(config: &mut web::ServiceConfig) {
            uma::configure(config);
            let all = rest::authorization::routes(rest::routes());
            config.service(web::scope("/json").configure(|json| rest::mount(all, json)));
        }
        self.world.send_with(routes, request).await
    }

    async fn tokens(&self, user: &str, client: &str, scope: &str) -> Reply {
        self.world.redeem(client, &self.world.code(&self.sessions[user], client, scope, &[]).await, &[]).await
    }

    async fn protect(&self, method: &str, path: &str, body: Value) -> Reply {
        self.send(with_bearer(with_json(method, &format!("{UMA}/{path}"), &body), &self.pat)).await
    }

    /// Calls the REST API as `user`; a path without a slash in front is below that user.
    async fn rest(&self, user: &str, method: &str, path: &str, body: Value) -> Reply {
        let uri = if path.starts_with('/') { format!("{JSON}{path}") } else { format!("{JSON}/users/{user}/{path}") };
        let uri = uri.replace(' ', "%20").replace('"', "%22").replace('<', "%3C").replace('>', "%3E");
        let request = with_json(method, &uri, &body).insert_header(("X-Requested-With", "test"));
        self.send(with_session(request, &self.sessions[user])).await
    }

    async fn query(&self, user: &str, path: &str, filter: &str) -> Vec<Value> {
        let reply = self.rest(user, "GET", &format!("{path}?_queryFilter={filter}"), json!({})).await;
        reply.json()["result"].as_array().unwrap_or_else(|| panic!("{}", reply.body)).clone()
    }

    async fn pending(&self) -> Vec<Value> {
        self.query("mira", "uma/pendingrequests", "true").await
    }

    /// Replaces the shares of `by` with one. Returns the status.
    async fn share(&self, by: &str, with: &str, scopes: &[&str]) -> u16 {
        let body = json!({"policyId": self.id, "permissions": [{"subject": with, "scopes": scopes}]});
        self.rest(by, "PUT", &format!("uma/policies/{}", self.id), body).await.status
    }

    async fn ticket(&self, scopes: &[&str]) -> String {
        self.protect("POST", "permission_request", json!({"resource_id": self.id, "resource_scopes": scopes}))
            .await
            .member("ticket")
    }

    async fn grant(&self, client: &str, ticket: &str, more: &[(&str, &str)]) -> Reply {
        let always = [("grant_type", GRANT), ("ticket", ticket), ("client_id", client), ("client_secret", SECRET)];
        self.world.post("access_token", &[&always, more].concat()).await
    }

    async fn redeem(&self, user: &str, ticket: &str, scope: &str) -> Reply {
        let proof = self.tokens(user, "clinic", "openid").await.member("id_token");
        self.grant("clinic", ticket, &[("claim_token", &proof), ("claim_token_format", ID_TOKEN), ("scope", scope)])
            .await
    }

    async fn ask(&self, user: &str, scopes: &[&str]) -> Reply {
        self.redeem(user, &self.ticket(scopes).await, "").await
    }

    async fn rpt(&self, user: &str) -> String {
        self.ask(user, &["read", "note"]).await.member("access_token")
    }

    /// Returns the scopes that an RPT opens, separated by spaces.
    async fn opens(&self, rpt: &str) -> String {
        let request = with_bearer(post(&format!("{ALPHA}/introspect"), &[("token", rpt)]), &self.pat);
        let told = self.world.send(request).await.json();
        let scopes = told["permissions"][0]["resource_scopes"].as_array();
        assert_eq!(told["active"], scopes.is_some(), "{told}");
        scopes.into_iter().flatten().filter_map(Value::as_str).collect::<Vec<_>>().join(" ")
    }
}
