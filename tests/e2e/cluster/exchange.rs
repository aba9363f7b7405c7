//! Token exchange on three nodes, with the requests of ForgeRock's identity microservices: Alice lets Bob act for her.

use crate::harness::{Cluster, Outside, free_port};
use actix_web::{App, HttpResponse, HttpServer, web};
use base64::{
    Engine,
    engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD},
};
use reqwest::{Method, RequestBuilder, Url};
use serde_json::{Value, json};
use std::{path::Path, time::Duration};

const EXCHANGE: &str = "urn:ietf:params:oauth:grant-type:token-exchange";
const ACCESS: &str = "urn:ietf:params:oauth:token-type:access_token";
const ID: &str = "urn:ietf:params:oauth:token-type:id_token";
const SCOPE_TYPE: &str = "d60b7a71-1dc6-44a5-8e48-e4b9d92dee8b";
const CALLBACK: &str = "https://portal.example.com/cb";
const PASSWORD: &str = "a-long-enough-password";
const SERVICE: &str = "realm-config/services/microservices";

/// Claims script: people's managers may act for them.
const MAY_ACT: &str = "var managers = identity.getAttribute('manager').toArray();
    ({may_act: managers.length ? {sub: managers[0]} : {}})";

/// Condition that returns the subject of the token.
const SUBJECT: &str = "var payload = String(environment.get('jwt').iterator().next()).split('.')[1];
    var claims = JSON.parse(new java.lang.String(java.util.Base64.getUrlDecoder().decode(payload)));
    responseAttributes.put('uid', [claims.sub]);
    authorized = true;";

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_else(|| panic!("no text: {value}"))
}

fn claims(token: &Value) -> Value {
    let payload = URL_SAFE_NO_PAD.decode(text(token).split('.').nth(1).expect("a JWT"));
    serde_json::from_slice(&payload.expect("base64")).expect("JSON")
}

async fn send(request: RequestBuilder) -> Value {
    request.send().await.expect("an answer").json().await.expect("JSON")
}

/// Returns the parameters with which an actor acts for a subject, by their ID tokens.
fn delegation(subject: &Value, actor: &Value) -> Value {
    json!({"grant_type": EXCHANGE, "resource": "delegate-scope", "subject_token": subject["id_token"],
        "subject_token_type": ID, "actor_token": actor["id_token"], "actor_token_type": ID})
}

struct Realm {
    cluster: Outside,
    admin: String,
}

impl Realm {
    async fn put(&self, node: usize, path: &str, body: Value) {
        self.cluster.administer(node, &self.admin, Method::PUT, &format!("/json/realms/root/{path}"), body).await;
    }

    async fn post(&self, path: &str, body: Value) -> Value {
        self.cluster.administer(2, &self.admin, Method::POST, &format!("/json/realms/root/{path}"), body).await
    }

    async fn script(&self, context: &str, source: &str) -> Value {
        let script =
            json!({"name": context, "context": context, "language": "JAVASCRIPT", "script": STANDARD.encode(source)});
        self.post("scripts?_action=create", script).await["_id"].take()
    }

    async fn explain(&self, client: &str, endpoint: &str, mut asked: Value) -> Value {
        (asked["client_id"], asked["endpoint"]) = (client.into(), endpoint.into());
        self.post("policies?_action=explainExchange", asked).await
    }

    /// Begins a request to a microservice, at the root of the host.
    fn service(&self, node: usize, path: &str) -> RequestBuilder {
        self.cluster.client.post(self.cluster.url(node, "").replace("/am", path))
    }

    async fn token(&self, node: usize, client: &str, mut form: Value) -> Value {
        (form["client_id"], form["client_secret"]) = (client.into(), "client-secret".into());
        send(self.cluster.request(node, Method::POST, "/oauth2/access_token").form(&form)).await
    }

    async fn set_up(&self) {
        let claims = json!({"pluginsConfig": {"oidcClaimsScript": self.script("OIDC_CLAIMS", MAY_ACT).await},
            "coreOIDCConfig": {"overrideableOIDCClaims": ["may_act"]}});
        self.put(0, "realm-config/services/oauth-oidc", claims).await;
        self.put(1, SERVICE, json!({"issuer": "https://exchange.example.com"})).await;
        let client = json!({"coreOAuth2ClientConfig": {"scopes": ["exchange", "introspect"], "defaultScopes": []}});
        let portal = json!({"coreOAuth2ClientConfig": {"scopes": ["openid"], "redirectionUris": [CALLBACK]},
            "advancedOAuth2ClientConfig": {"grantTypes": ["authorization_code", "refresh_token"]}});
        self.cluster.register(2, &self.admin, "root", "client", client).await;
        self.cluster.register(0, &self.admin, "root", "portal", portal).await;
        let set = json!({"name": "resource_policies", "applicationType": "iPlanetAMWebAgentService",
            "resourceTypeUuids": [SCOPE_TYPE], "subjects": ["JwtClaim"], "conditions": ["Script"]});
        self.post("applications?_action=create", set).await;
    }

    /// Creates a user, who signs in at the portal. Returns the token response.
    async fn person(&self, name: &str, managers: &[&str]) -> Value {
        self.post("users?_action=create", json!({"username": name, "userpassword": PASSWORD, "manager": managers}))
            .await;
        let session = self.cluster.login(0, "root", name, PASSWORD).await.expect("signs in");
        let form = json!({"client_id": "portal", "response_type": "code", "scope": "openid", "redirect_uri": CALLBACK,
            "decision": "allow", "csrf": session});
        let request = self.cluster.request(1, Method::POST, "/oauth2/authorize").form(&form);
        let answer =
            request.header("Cookie", format!("iPlanetDirectoryPro={session}")).send().await.expect("an answer");
        let location = Url::parse(answer.headers()["location"].to_str().expect("text")).expect("a URL");
        let (_, code) = location.query_pairs().find(|(name, _)| name == "code").expect("a code");
        self.token(2, "portal", json!({"grant_type": "authorization_code", "code": code, "redirect_uri": CALLBACK}))
            .await
    }
}

/// G2 and G3.
#[actix_web::test]
async fn alice_delegates_to_bob() {
    let agent = format!("127.0.0.1:{}", free_port());
    let settings =
        [("QUORATE_SCRIPTS_ALLOWED_HOSTS", Path::new(&agent)), ("QUORATE_AUDIT_TOPICS", Path::new("access"))];
    let cluster = Cluster::with(3, &settings).await;
    let realm = Realm { cluster: cluster.outside(), admin: cluster.admin(0).await };
    realm.set_up().await;

    let request = realm.service(0, "/service/access_token?grant_type=client_credentials");
    let own =
        send(request.header("Content-Type", "multipart/form-data").basic_auth("client", Some("client-secret"))).await;
    assert_eq!(claims(&own["access_token"])["scp"], json!(["exchange", "introspect"]));
    let call = async |node: usize, path: &str, form: &Value| {
        send(realm.service(node, path).bearer_auth(text(&own["access_token"])).form(form)).await
    };
    let alice = realm.person("alice", &["bob"]).await;
    let (bob, james) = (realm.person("bob", &[]).await, realm.person("james", &[]).await);
    assert_eq!(claims(&alice["id_token"])["may_act"], json!({"sub": "bob"}));
    assert_eq!(claims(&bob["id_token"])["may_act"], json!({}));

    let condition = json!({"type": "Script", "scriptId": realm.script("POLICY_CONDITION", SUBJECT).await});
    let allow = async |node: usize, actors: &[&str]| {
        let attributes = [("aud", &["images"][..]), ("scp", &["read", "write"]), ("allowedActors", actors)]
            .map(|(name, values)| json!({"type": "Static", "propertyName": name, "propertyValues": values}));
        let policy = json!({"name": "delegate", "active": true, "applicationName": "resource_policies",
            "resourceTypeUuid": SCOPE_TYPE, "resources": ["delegate-scope"], "actionValues": {"GRANT": true},
            "subject": {"type": "JwtClaim", "claimName": "iss", "claimValue": cluster.url(0, "/oauth2")},
            "condition": condition, "resourceAttributes": attributes});
        realm.put(node, "policies/delegate", policy).await;
    };
    allow(0, &["bob", "james"]).await;
    let evaluate = json!({"subject": {"jwt": alice["id_token"]}, "application": "resource_policies",
        "resources": ["delegate-scope"], "environment": {"jwt": [alice["id_token"]]}});
    assert_eq!(realm.post("policies?_action=evaluate", evaluate).await[0]["attributes"]["uid"], json!(["alice"]));

    let asked = delegation(&alice, &bob);
    let acting = call(1, "/service/tokensts", &asked).await;
    check_delegation(&acting);
    let policies = "may_act, policySet, resource_policies/delegate";
    recorded(&cluster, 1, json!({"grant_type": EXCHANGE, "subject": "alice", "actor": "bob", "policies": policies}))
        .await;
    assert_eq!(realm.explain("client", "tokensts", asked.clone()).await["allowed"], true);

    let refused = async |asked: &Value, reason: &str| {
        for node in 0..3 {
            assert_eq!(call(node, "/service/tokensts", asked).await["error_description"], "Invalid token exchange.");
        }
        let explained = realm.explain("client", "tokensts", asked.clone()).await;
        assert!(explained["allowed"] == false && text(&explained["reason"]).contains(reason), "{explained}");
        explained
    };
    refused(&delegation(&james, &bob), "`may_act`").await;
    refused(&delegation(&alice, &james), "`may_act`").await;
    allow(2, &["james"]).await;
    assert_eq!(refused(&asked, "allowed actors").await["decisions"][0]["policies"][0]["policy"], "delegate");

    other_back_ends(&realm, &agent, async || call(1, "/service/tokensts", &asked).await).await;

    let token = json!({"token": acting["access_token"]});
    assert_eq!(call(2, "/service/introspect", &token).await["act"], json!({"sub": "bob"}));
    cluster.revoke(0, "portal", text(&alice["refresh_token"])).await.expect("revokes");
    for node in [2, 1, 0] {
        assert_eq!(call(node, "/service/introspect", &token).await, json!({"active": false}));
    }
    refused(&asked, "revoked").await;

    chain(&realm).await;
}

fn check_delegation(answer: &Value) {
    assert_eq!(answer["issued_token_type"], ACCESS, "{answer}");
    let claims = claims(&answer["access_token"]);
    let expected = json!(["alice", {"sub": "bob"}, "images", ["read", "write"], "https://exchange.example.com"]);
    assert_eq!(json!(["sub", "act", "aud", "scp", "iss"].map(|name| &claims[name])), expected);
}

/// Waits for an event in a node's audit topic `access`.
async fn recorded(cluster: &Cluster, node: usize, detail: Value) {
    let file = cluster.nodes[node].data_dir.with_extension("audit").join("access.audit.json");
    let read = || std::fs::read_to_string(&file).unwrap_or_default();
    for _ in 0..1000 {
        if read().lines().flat_map(serde_json::from_str::<Value>).any(|event| event["request"]["detail"] == detail) {
            return;
        }
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
    panic!("no {detail} in {}", read());
}

/// Open Policy Agent and Rego give the same token, and none if they fail.
async fn other_back_ends(realm: &Realm, agent: &str, exchange: impl AsyncFn() -> Value) {
    fn rules() -> Value {
        json!([{"audience": "images", "scopes": ["read", "write"], "allowedActors": ["bob"]}])
    }
    async fn answer(path: web::Path<String>, body: web::Json<Value>) -> HttpResponse {
        let input = json!({"resources": ["delegate-scope"], "audiences": []});
        match path.as_str() {
            "v0/data/match" if *body == input => HttpResponse::Ok().json(rules()),
            "v1/data/match" if body["input"] == input => HttpResponse::Ok().json(json!({"result": rules()})),
            "v1/data/silent" => std::future::pending().await,
            _ => HttpResponse::InternalServerError().finish(),
        }
    }
    let server = HttpServer::new(|| App::new().route("/{path:.*}", web::post().to(answer))).workers(1);
    let server = server.disable_signals().bind(agent).expect("a free port").run();
    let handle = server.handle();
    actix_web::rt::spawn(server);

    let opa = |path: &str, time: u32| json!({"exchangePolicies": ["opa"], "opaUrl": format!("http://{agent}/{path}"), "opaTimeout": time});
    let rego =
        |rules: &str| json!({"exchangePolicies": ["rego"], "rego": format!("package p\n{rules}"), "regoTimeout": 5000});
    let too_large = rego("match := [] if count(numbers.range(1, 20000000)) > 0");
    let too_deep = rego("f(x) := f(x)\nmatch := f(1)");
    for failing in [opa("v1/data/silent", 50), opa("v1/data/broken", 5000), too_large, too_deep] {
        realm.put(0, SERVICE, failing.clone()).await;
        assert_eq!(exchange().await["error"], "temporarily_unavailable", "{failing}");
    }
    for working in [opa("v0/data/match", 5000), opa("v1/data/match", 5000), rego(&format!("match := {}", rules()))] {
        realm.put(0, SERVICE, working).await;
        check_delegation(&exchange().await);
    }
    for wrong in [rego("match := ["), rego("other := []"), json!({"regoData": "[]"})] {
        let request = realm.cluster.request(0, Method::PUT, &format!("/json/realms/root/{SERVICE}")).json(&wrong);
        let answer = send(request.header("iPlanetDirectoryPro", &realm.admin).header("X-Requested-With", "test")).await;
        assert!(answer["code"] == 400 && text(&answer["message"]).contains("does not compile"), "{answer}");
    }
    handle.stop(false).await;
}

/// Services act for each other at the token endpoint, each link on another node.
async fn chain(realm: &Realm) {
    let (cluster, names) = (&realm.cluster, ["a", "b", "c"]);
    for name in names {
        let client = json!({
            "advancedOAuth2ClientConfig": {"grantTypes": ["client_credentials", EXCHANGE], "mayActClients": names, "mayActSubjects": names},
            "overrideOAuth2ClientConfig": {"providerOverridesEnabled": true, "statelessTokensEnabled": name == "c"},
        });
        cluster.register(0, &realm.admin, "root", name, client).await;
    }
    let link = async |subject: &str, actor: &str| {
        json!({"grant_type": EXCHANGE, "subject_token": subject, "subject_token_type": ACCESS,
            "actor_token": cluster.issue(0, actor).await.expect("issues"), "actor_token_type": ACCESS})
    };
    let mut tokens = vec![cluster.issue(0, "a").await.expect("issues")];
    for n in 1..=5 {
        let answer = realm.token(n % 3, names[n % 3], link(&tokens[n - 1], names[n % 3]).await).await;
        tokens.push(text(&answer["access_token"]).to_owned());
    }
    let act = json!({"sub": "c", "act": {"sub": "b", "act": {"sub": "a", "act": {"sub": "c", "act": {"sub": "b"}}}}});
    assert_eq!(claims(&json!(tokens[5]))["act"], act);
    let sixth = link(&tokens[5], "a").await;
    for node in 0..3 {
        assert_eq!(realm.token(node, "a", sixth.clone()).await["error_description"], "Invalid token exchange.");
    }
    assert!(text(&realm.explain("a", "access_token", sixth).await["reason"]).starts_with("too many exchanges"));
    let all_are = async |active: bool| {
        for (n, token) in tokens.iter().enumerate().rev() {
            for node in 0..3 {
                assert_eq!(cluster.is_active(node, names[n % 3], token).await, Ok(active), "link {n}, node {node}");
            }
        }
    };
    all_are(true).await;
    cluster.revoke(2, "a", &tokens[0]).await.expect("revokes");
    all_are(false).await;
}
