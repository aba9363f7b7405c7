//! Steps of the demo with their expected results. The service `orders` gets a token for the API `stock`, with scope
//! and audience decided by policy. `stock` verifies it by introspection on any node, also after the leader has failed,
//! and rejects it once it is revoked.

mod delegation;

use std::time::{Duration, Instant};

use base64::{Engine, engine::general_purpose::STANDARD};
use hyper::Method;
use serde_json::{Value, json};

use super::nodes::{Nodes, random};
use super::shop::{self, Shop};
use super::talk::{Call, DemoResponse, Kept, Talk, millis};
use super::{Broken, READY_WITHIN};

/// Nodes of the tree `Example`, which every realm has, and the two end nodes of all trees.
const HEADERS: &str = "eccbc87e-4b5c-32fe-a830-8fd9f2a7baf3";
const DATA_STORE: &str = "c81e728d-9d4c-3f63-af06-7f89cc14862c";
const SUCCESS: &str = "70e691a5-1e33-4ac3-a356-e7b6d60d92e0";
const FAILURE: &str = "e301438c-0bd0-429c-ab0c-66126501069a";
const REALM: &str = "realms/root/realms/alpha";
/// The calling service.
const CONSUMER: &str = "orders";
/// The called API. It has no privileges: it may introspect a token only because it is the token's audience.
const PROVIDER: &str = "stock";
/// Another API, which is not the audience of any token.
const BYSTANDER: &str = "billing";
const SCOPE: &str = "api://stock/read";
const REDIRECT_URI: &str = "https://orders.example.com/callback";
/// User of the demo.
pub(super) const USER: &str = "ada";
/// Application that people sign in to.
const SHOP: &str = "shop";

/// Agent as which the scripts of the demo sign in.
const GATEWAY: &str = "policy-gateway";
/// Scripts of the demo: name, context and text.
const SOURCES: [(&str, &str, &str); 2] = [
    ("Accept all scopes", "OAUTH2_VALIDATE_SCOPE", include_str!("scripts/scope.js")),
    ("Ask the policies", "OAUTH2_ACCESS_TOKEN_MODIFICATION", include_str!("scripts/policy.js")),
];

const COOKIE: &str = "iPlanetDirectoryPro";
const ACCEPT: &str = "Accept-API-Version";

/// Maximum time for the election of a new leader; a longer one counts as a failure.
const NEW_LEADER_WITHIN: Duration = Duration::from_secs(15);
/// Type of the tokens that a client gets.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Tokens {
    /// Opaque; stored in the cluster.
    ServerSide,
    /// Signed JWTs; the cluster stores only revoked ones.
    ClientBased,
}

/// Kind of object that is created by POST: name, path below `/json`, and API version.
struct Kind {
    what: &'static str,
    collection: &'static str,
    version: &'static str,
}

const REALMS: Kind = Kind { what: "realm", collection: "global-config/realms", version: "protocol=2.1,resource=1.0" };
const USERS: Kind =
    Kind { what: "user", collection: "realms/root/realms/alpha/users", version: "protocol=2.1,resource=4.0" };
const RESOURCE_TYPES: Kind = Kind {
    what: "resource type",
    collection: "realms/root/realms/alpha/resourcetypes",
    version: "protocol=1.0,resource=1.0",
};
const POLICY_SETS: Kind = Kind {
    what: "policy set",
    collection: "realms/root/realms/alpha/applications",
    version: "protocol=1.0,resource=2.1",
};
const SCRIPTS: Kind =
    Kind { what: "script", collection: "realms/root/realms/alpha/scripts", version: "protocol=2.0,resource=1.0" };
const POLICIES: Kind =
    Kind { what: "policy", collection: "realms/root/realms/alpha/policies", version: "protocol=1.0,resource=2.1" };

/// Application to which people sign in: its client, the name under which its secret is kept, and the scope that it wants.
struct Application {
    client: &'static str,
    secret: &'static str,
    scope: &'static str,
}

/// Tells the story. With `scripts`, scripts decide on a token, too.
pub(super) async fn tell(talk: &mut Talk, nodes: &mut Nodes, scripts: bool) -> Result<(), Broken> {
    let mut story = Story { talk, nodes, scripts: None };
    let user_id = story.set_up().await?;
    story.service_calls_api().await?;
    if scripts {
        story.by_scripts().await?;
    }
    story.authorization_code(&user_id).await?;
    story.delegation().await?;
    story.leader_dies().await
}

/// Starts an application to sign in to. Returns its address and the user's password.
pub(super) async fn open_shop(talk: &mut Talk, nodes: &Nodes) -> Result<(String, String), Broken> {
    let (listener, url) = shop::listen()?;
    let secret = random()?.expose().to_owned();
    let client = json!({
        "coreOAuth2ClientConfig": {
            "userpassword": &secret,
            "clientName": set(json!(["Shop"])),
            "redirectionUris": set(json!([format!("{url}/back")])),
            "scopes": set(json!(["openid|", "profile|Your name", "orders|Your orders"])),
        },
        "advancedOAuth2ClientConfig": {
            "grantTypes": set(json!(["authorization_code", "refresh_token"])),
            "tokenEndpointAuthMethod": set("client_secret_post"),
        },
    });
    let first = nodes.node(1)?.http;
    let path = in_realm(&format!("realm-config/agents/OAuth2Client/{SHOP}"));
    let put = Call::new(Method::PUT, format!("http://{first}/am/{path}"));
    let put = put.header(COOKIE, talk.kept("ADMIN_SSO")?).header(ACCEPT, "protocol=2.1,resource=1.0").json(client);
    let answer = talk.quietly(put).await?;
    if !matches!(answer.status, 200 | 201) {
        return Err(Broken::Step(format!("the example application was not registered: {}", answer.body)));
    }
    let nodes = nodes.all().iter().map(|node| node.http).collect();
    let oauth2 = format!("/am/oauth2/{REALM}");
    shop::open(Shop { nodes, oauth2, client: SHOP, secret, url: url.clone() }, listener)?;
    Ok((url, talk.kept("USER_PASSWORD")?))
}

struct Story<'a> {
    talk: &'a mut Talk,
    nodes: &'a mut Nodes,
    /// Ids of the scripts that decide on scope and tokens; `None` if the server asks the policies itself.
    scripts: Option<[String; 2]>,
}

impl Story<'_> {
    /// Creates realm, clients, policy and user. Returns the user's id.
    async fn set_up(&mut self) -> Result<String, Broken> {
        self.talk.heading("Setting up: a realm, three clients, a policy and a user");
        let password = self.nodes.admin_password().expose().to_owned();
        self.talk.hide("ADMIN_PASSWORD", &password);
        for name in ["ORDERS_SECRET", "STOCK_SECRET", "BILLING_SECRET", "USER_PASSWORD"] {
            self.talk.hide(name, random()?.expose());
        }

        let login = Call::new(Method::POST, self.url(1, "json/realms/root/authenticate")?)
            .header("X-OpenAM-Username", "amAdmin")
            .header("X-OpenAM-Password", password)
            .header("Content-Type", "application/json")
            .header(ACCEPT, "resource=2.1")
            .keep(Kept::Member("tokenId"), "ADMIN_SSO");
        let answer = self.talk.send(login).await?;
        self.talk.must("amAdmin is logged in", answer.status == 200 && self.talk.kept("ADMIN_SSO").is_ok())?;

        let realm = json!({"name": "alpha", "active": true, "parentPath": "/", "aliases": []});
        self.create(1, &REALMS, realm).await?;

        self.put_client(2, CONSUMER, Tokens::ServerSide).await?;
        self.put_client(3, PROVIDER, Tokens::ServerSide).await?;
        self.put_client(1, BYSTANDER, Tokens::ServerSide).await?;

        let user = json!({
            "username": USER, "userpassword": self.talk.kept("USER_PASSWORD")?, "mail": "ada@example.com",
        });
        let user = self.create(1, &USERS, user).await?;
        let user_id = user.text("_id").unwrap_or(USER).to_owned();

        let kind = json!({
            "name": PROVIDER, "patterns": [format!("api://{PROVIDER}/*")], "actions": {"GRANT": true},
        });
        let kind = self.create(2, &RESOURCE_TYPES, kind).await?;
        let set = json!({
            "name": PROVIDER, "displayName": format!("{PROVIDER} Policies"),
            "applicationType": "iPlanetAMWebAgentService", "entitlementCombiner": "DenyOverride",
            "resourceTypeUuids": [kind.member("uuid")],
            "subjects": ["AND", "OR", "NOT", "JwtClaim", "AuthenticatedUsers", "Identity", "NONE"],
            "conditions": [], "attributeNames": [],
        });
        self.create(3, &POLICY_SETS, set).await?;
        let is = |subject: &str| json!({"type": "JwtClaim", "claimName": "subject", "claimValue": subject});
        let policy = json!({
            "name": "read", "active": true, "applicationName": PROVIDER, "resourceTypeUuid": kind.member("uuid"),
            "resources": [SCOPE], "actionValues": {"GRANT": true},
            "subject": {"type": "OR", "subjects": [is(CONSUMER), is(&user_id)]},
        });
        self.create(1, &POLICIES, policy).await?;
        self.talk.step("A policy lets the service orders read from the API stock");
        Ok(user_id)
    }

    /// First part: the service gets a token for itself, and the called API verifies it on another node.
    async fn service_calls_api(&mut self) -> Result<(), Broken> {
        self.talk.heading("Client credentials: issued to orders on node 1, verified by stock on node 2");
        self.get_token("TOKEN").await?;
        self.talk.step("orders gets a token from node 1; the policy grants the scope read for stock");
        self.verify_token("TOKEN").await?;
        self.talk.step("stock verifies the token on node 2, with its own credentials");
        let answer = self.introspect(3, "TOKEN", BYSTANDER).await?;
        self.holds(&answer, "active", json!(false));
        self.talk.step("billing, another API, is told that the token is not valid for it");
        Ok(())
    }

    /// Requests a token for the consumer on node 1, and stores it under `name`.
    async fn get_token(&mut self, name: &'static str) -> Result<(), Broken> {
        let issue = self.issue(1)?.keep(Kept::Member("access_token"), name);
        let answer = self.talk.send(issue).await?;
        self.talk.must("a token was issued", answer.status == 200 && self.talk.kept(name).is_ok())?;
        self.holds(&answer, "scope", json!("read"));
        Ok(())
    }

    /// Introspects a token of the consumer on node 2, as the provider.
    async fn verify_token(&mut self, name: &str) -> Result<(), Broken> {
        let answer = self.introspect(2, name, PROVIDER).await?;
        self.holds(&answer, "active", json!(true));
        self.holds(&answer, "scope", json!("read"));
        self.holds(&answer, "realm", json!("/alpha"));
        self.holds(&answer, "client_id", json!(CONSUMER));
        self.holds(&answer, "aud", json!(PROVIDER));
        self.holds(&answer, "policyResult", json!(true));
        Ok(())
    }

    /// The first part again, decided by scripts that ask the server for policy decisions.
    async fn by_scripts(&mut self) -> Result<(), Broken> {
        self.talk.heading("The same, decided by two scripts that sign in and ask for a policy decision");
        let native = self.time_of_tokens().await?;
        let url = format!("http://{}/am", self.nodes.node(1)?.http);
        self.talk.hide("GATEWAY_SECRET", random()?.expose());
        let secret = self.talk.kept("GATEWAY_SECRET")?;
        for (name, value) in [
            ("esv-demo-url", url.as_str()),
            ("esv-demo-cookie", COOKIE),
            ("esv-demo-gateway", GATEWAY),
            ("esv-demo-gateway-password", &secret),
        ] {
            let value = json!({"valueBase64": STANDARD.encode(value)});
            let path = in_realm(&format!("realm-config/environment/secrets/{name}"));
            let put = self.admin(Method::PUT, 2, &path, "protocol=2.0,resource=1.0")?.json(value).brief();
            let answer = self.talk.send(put).await?;
            self.talk.must(&format!("scripts can read {name}"), matches!(answer.status, 200 | 201))?;
        }
        let path = in_realm(&format!("realm-config/agents/IdentityGatewayAgent/{GATEWAY}"));
        let agent = json!({"userpassword": secret});
        let put = self.admin(Method::PUT, 3, &path, "protocol=2.1,resource=1.0")?.json(agent).brief();
        let answer = self.talk.send(put).await?;
        self.talk.must("there is an agent that may ask for decisions", matches!(answer.status, 200 | 201))?;

        let mut ids = [String::new(), String::new()];
        for (id, (name, context, source)) in ids.iter_mut().zip(SOURCES) {
            let script = json!({"name": name, "language": "JAVASCRIPT", "context": context,
                "script": STANDARD.encode(source)});
            let answer = self.create(1, &SCRIPTS, script).await?;
            *id = answer.text("_id").unwrap_or_default().to_owned();
        }
        self.scripts = Some(ids);
        self.put_client(2, CONSUMER, Tokens::ServerSide).await?;
        self.get_token("SCRIPTED_TOKEN").await?;
        self.verify_token("SCRIPTED_TOKEN").await?;
        let scripted = self.time_of_tokens().await?;
        self.scripts = None;
        self.put_client(1, CONSUMER, Tokens::ServerSide).await?;
        let [native, scripted] = [native, scripted].map(millis);
        self.talk.step(&format!("Scripts decide the same: {scripted} per token, against {native} without them"));
        Ok(())
    }

    /// Returns the median time of a few token requests.
    async fn time_of_tokens(&mut self) -> Result<Duration, Broken> {
        let mut times = Vec::new();
        for node in [1, 2, 3].into_iter().cycle().take(15) {
            let began = Instant::now();
            let answer = self.talk.quietly(self.issue(node)?).await?;
            times.push(began.elapsed());
            if answer.status != 200 {
                return Err(Broken::Step(format!("node {node} issued no token: {}", answer.body)));
            }
        }
        times.sort();
        Ok(times.get(times.len() / 2).copied().unwrap_or_default())
    }

    /// Second part: the API requests a token for a user, and tokens are client-based.
    async fn authorization_code(&mut self, user_id: &str) -> Result<(), Broken> {
        self.talk.heading("Authorization code: the user is the subject, tokens are signed JWTs");
        let provider = json!({"coreOAuth2Config": {"statelessTokensEnabled": true}});
        let put = self
            .admin(Method::PUT, 1, &in_realm("realm-config/services/oauth-oidc"), "protocol=2.1,resource=1.0")?
            .json(provider)
            .brief();
        let answer = self.talk.send(put).await?;
        self.talk.must("the realm's tokens are client-based", matches!(answer.status, 200 | 201))?;
        // A client with its own overrides takes this setting from them, not from the realm.
        self.put_client(2, CONSUMER, Tokens::ClientBased).await?;

        let tree = json!({
            "entryNodeId": HEADERS,
            "nodes": {
                HEADERS: {"displayName": "Headers", "nodeType": "ZeroPageLoginNode", "x": 0, "y": 0,
                    "connections": {"true": DATA_STORE, "false": FAILURE}},
                DATA_STORE: {"displayName": "Data Store", "nodeType": "DataStoreDecisionNode", "x": 0, "y": 0,
                    "connections": {"true": SUCCESS, "false": FAILURE}},
            },
        });
        let path = in_realm("realm-config/authentication/authenticationtrees/trees/PasswordGrant");
        let put = self.admin(Method::PUT, 3, &path, "protocol=2.1,resource=1.0")?.json(tree).brief();
        let answer = self.talk.send(put).await?;
        self.talk.must("there is a journey for name and password in headers", matches!(answer.status, 200 | 201))?;

        let consumer = Application { client: CONSUMER, secret: "ORDERS_SECRET", scope: SCOPE };
        self.sign_in(&consumer, USER, ["USER_PASSWORD", "USER_SSO", "CODE", "USER_TOKEN"]).await?;
        let jwt = self.talk.kept("USER_TOKEN").is_ok_and(|token| token.matches('.').count() == 2);
        self.talk.must("the token is a signed JWT", jwt)?;

        let answer = self.introspect(2, "USER_TOKEN", PROVIDER).await?;
        self.holds(&answer, "active", json!(true));
        self.holds(&answer, "scope", json!("read"));
        self.holds(&answer, "client_id", json!(PROVIDER));
        self.holds(&answer, "user_id", json!(user_id));
        self.holds(&answer, "policyResult", json!(true));

        self.talk.note("as in AM, only the audience may introspect a client-based token");
        let answer = self.introspect(3, "USER_TOKEN", CONSUMER).await?;
        self.holds(&answer, "active", json!(false));
        self.talk.step("The user ada signs in, orders gets a JWT for her, and stock verifies it");
        Ok(())
    }

    /// Signs a user in to an application, each step on another node. The names are those under which the password is
    /// kept, and session, code and token will be.
    async fn sign_in(
        &mut self,
        application: &Application,
        user: &str,
        [password, session, code, token]: [&'static str; 4],
    ) -> Result<(), Broken> {
        let Application { client, secret, scope } = *application;
        let login = "authenticate?authIndexType=service&authIndexValue=PasswordGrant";
        let login = Call::new(Method::POST, self.url(2, &in_realm(login))?)
            .header("X-OpenAM-Username", user)
            .header("X-OpenAM-Password", self.talk.kept(password)?)
            .header("Content-Type", "application/json")
            .header(ACCEPT, "resource=2.1")
            .keep(Kept::Member("tokenId"), session);
        let answer = self.talk.send(login).await?;
        self.talk.must(&format!("{user} is logged in"), answer.status == 200 && self.talk.kept(session).is_ok())?;

        let session = self.talk.kept(session)?;
        let authorize = Call::new(Method::POST, self.oauth2(3, "authorize")?)
            .header("Cookie", format!("{COOKIE}={session}"))
            .form([
                ("scope", scope),
                ("response_type", "code"),
                ("client_id", client),
                ("redirect_uri", REDIRECT_URI),
                ("decision", "allow"),
                ("csrf", &session),
            ])
            .keep(Kept::Query("code"), code);
        let answer = self.talk.send(authorize).await?;
        let there = answer.location.as_deref().is_some_and(|url| url.starts_with(REDIRECT_URI));
        let redirected = matches!(answer.status, 302 | 303) && there && self.talk.kept(code).is_ok();
        self.talk.must("node 3 sends the browser back with a code", redirected)?;

        let redeem = Call::new(Method::POST, self.oauth2(1, "access_token")?)
            .form([
                ("grant_type", "authorization_code"),
                ("code", &self.talk.kept(code)?),
                ("redirect_uri", REDIRECT_URI),
                ("client_id", client),
                ("client_secret", &self.talk.kept(secret)?),
            ])
            .keep(Kept::Member("access_token"), token);
        let answer = self.talk.send(redeem).await?;
        self.talk.must("node 1 gives a token for the code", answer.status == 200 && self.talk.kept(token).is_ok())
    }

    /// Third part: kills the leader with SIGKILL, revokes a token without it, and starts it again.
    async fn leader_dies(&mut self) -> Result<(), Broken> {
        self.talk.heading("The leader dies");
        self.talk.note("back to server-side tokens, so that each one is a durable write of the cluster");
        self.put_client(1, CONSUMER, Tokens::ServerSide).await?;

        let ready = self.talk.send(Call::new(Method::GET, self.url(1, "json/health/ready")?)).await?;
        let leader = ready.member("leader").as_u64();
        let leader = leader.ok_or_else(|| Broken::Step("node 1 does not say who leads".into()))?;
        let pid = self.nodes.kill(leader)?;
        let died = Instant::now();
        self.talk.note(&format!("kill -9 {pid}   # node {leader}, which led"));

        let survivors = self.nodes.alive();
        let (first, last) = match survivors.as_slice() {
            [first, .., last] => (*first, *last),
            _ => return Err(Broken::Step("fewer than two nodes are left".into())),
        };
        let issue = self.issue(first)?.keep(Kept::Member("access_token"), "NEXT_TOKEN");
        let answer = self.talk.send(issue.patient(NEW_LEADER_WITHIN)).await?;
        let what = format!("node {first} issued the next token {} after the leader's death", millis(died.elapsed()));
        self.talk.must(&what, answer.status == 200 && self.talk.kept("NEXT_TOKEN").is_ok())?;
        let pause = millis(died.elapsed());
        self.talk.step(&format!("The leader, node {leader}, is killed; node {first} issues a token {pause} later"));

        for node in &survivors {
            let answer = self.introspect(*node, "TOKEN", PROVIDER).await?;
            self.active_on(*node, &answer, "the first token", true);
        }
        let answer = self.introspect(last, "USER_TOKEN", PROVIDER).await?;
        self.active_on(last, &answer, "the user's token", true);
        self.talk.step(&format!("stock still accepts the first token: it is active on nodes {first} and {last}"));

        self.talk.heading("Revoked on one node, inactive on all");
        let revoke = Call::new(Method::POST, self.oauth2(last, "token/revoke")?).form([
            ("token", &self.talk.kept("TOKEN")?),
            ("client_id", CONSUMER),
            ("client_secret", &self.talk.kept("ORDERS_SECRET")?),
        ]);
        let answer = self.talk.send(revoke).await?;
        self.talk.must(&format!("node {last} revoked the first token"), answer.status == 200)?;
        self.talk.step(&format!("orders revokes that token on node {last}"));
        for node in &survivors {
            let answer = self.introspect(*node, "TOKEN", PROVIDER).await?;
            self.active_on(*node, &answer, "the first token", false);
        }
        self.talk.step(&format!("stock rejects the token: it is inactive on nodes {first} and {last}"));

        self.talk.heading("The dead node comes back");
        self.nodes.start(leader)?;
        let took = self.nodes.ready(self.talk, leader, READY_WITHIN).await?;
        self.talk.check(&format!("node {leader} is ready again after {}", millis(took)), true);
        let answer = self.introspect(leader, "TOKEN", PROVIDER).await?;
        self.active_on(leader, &answer, "the token that was revoked while it was dead", false);
        let answer = self.introspect(leader, "NEXT_TOKEN", PROVIDER).await?;
        self.active_on(leader, &answer, "the token that was issued while it was dead", true);
        self.talk.step(&format!("Node {leader} restarts and catches up; stock rejects the token there too"));
        Ok(())
    }

    fn issue(&self, node: u64) -> Result<Call, Broken> {
        Ok(Call::new(Method::POST, self.oauth2(node, "access_token")?).form([
            ("scope", SCOPE),
            ("grant_type", "client_credentials"),
            ("client_id", CONSUMER),
            ("client_secret", &self.talk.kept("ORDERS_SECRET")?),
        ]))
    }

    async fn introspect(&mut self, node: u64, token: &str, client: &str) -> Result<DemoResponse, Broken> {
        let secret = self.secret_of(client)?;
        let call = Call::new(Method::POST, self.oauth2(node, "introspect")?).form([
            ("token", &self.talk.kept(token)?),
            ("client_id", client),
            ("client_secret", &secret),
        ]);
        // A node that does not know the new leader yet returns an error instead of an outdated answer (G7).
        self.talk.send(call.patient(NEW_LEADER_WITHIN)).await
    }

    fn secret_of(&self, client: &str) -> Result<String, Broken> {
        self.talk.kept(&format!("{}_SECRET", client.to_uppercase()))
    }

    /// Creates a service as an OAuth 2.0 client. The scopes of the consumer are decided by policy.
    async fn put_client(&mut self, node: u64, id: &str, tokens: Tokens) -> Result<(), Broken> {
        let secret = self.secret_of(id)?;
        let mut client = json!({
            "coreOAuth2ClientConfig": {
                "userpassword": secret,
                "clientType": set("Confidential"),
            },
            "advancedOAuth2ClientConfig": {
                "grantTypes": set(json!(["client_credentials"])),
                "tokenEndpointAuthMethod": set("client_secret_post"),
            },
        });
        if id == CONSUMER {
            let [scope, token] = self.scripts.clone().unwrap_or_default();
            let plugin = if self.scripts.is_some() { "SCRIPTED" } else { "POLICY" };
            client = json!({
                "coreOAuth2ClientConfig": {
                    "userpassword": secret,
                    "clientType": set("Confidential"),
                    "redirectionUris": set(json!([REDIRECT_URI])),
                },
                "advancedOAuth2ClientConfig": {
                    "grantTypes": set(json!(["client_credentials", "authorization_code"])),
                    "responseTypes": set(json!(["code"])),
                    "tokenEndpointAuthMethod": set("client_secret_post"),
                    "isConsentImplied": set(true),
                },
                "overrideOAuth2ClientConfig": {
                    "providerOverridesEnabled": true,
                    "validateScopePluginType": plugin,
                    "validateScopeScript": scope,
                    "accessTokenModificationPluginType": plugin,
                    "accessTokenModificationScript": token,
                    "statelessTokensEnabled": tokens == Tokens::ClientBased,
                    "clientsCanSkipConsent": true,
                },
            });
        }
        let path = in_realm(&format!("realm-config/agents/OAuth2Client/{id}"));
        let put = self.admin(Method::PUT, node, &path, "protocol=2.1,resource=1.0")?.json(client).brief();
        let answer = self.talk.send(put).await?;
        self.talk.must(&format!("node {node} knows client {id}"), matches!(answer.status, 200 | 201))
    }

    async fn create(&mut self, node: u64, kind: &Kind, body: Value) -> Result<DemoResponse, Broken> {
        let path = format!("json/{}?_action=create", kind.collection);
        let call = self.admin(Method::POST, node, &path, kind.version)?.json(body).brief();
        let answer = self.talk.send(call).await?;
        self.talk.must(&format!("node {node} created the {}", kind.what), answer.status == 201)?;
        Ok(answer)
    }

    fn admin(&self, method: Method, node: u64, path: &str, version: &str) -> Result<Call, Broken> {
        let call = Call::new(method, self.url(node, path)?);
        Ok(call.header(COOKIE, self.talk.kept("ADMIN_SSO")?).header(ACCEPT, version))
    }

    fn holds(&mut self, answer: &DemoResponse, member: &str, expected: Value) {
        let found = answer.member(member);
        let held = answer.status == 200 && found == expected;
        let what =
            if held { format!("{member} is {expected}") } else { format!("{member} is {found}, not {expected}") };
        self.talk.check(&what, held);
    }

    fn active_on(&mut self, node: u64, answer: &DemoResponse, token: &str, active: bool) {
        let held = answer.status == 200 && answer.member("active") == json!(active);
        self.talk.check(&format!("node {node}: {token} is {}active", if active { "" } else { "not " }), held);
    }

    fn url(&self, node: u64, path: &str) -> Result<String, Broken> {
        Ok(format!("http://{}/am/{path}", self.nodes.node(node)?.http))
    }

    fn oauth2(&self, node: u64, endpoint: &str) -> Result<String, Broken> {
        self.url(node, &format!("oauth2/{REALM}/{endpoint}"))
    }
}

fn in_realm(path: &str) -> String {
    format!("json/{REALM}/{path}")
}

/// Creates the value of a client's attribute that is not inherited.
fn set(value: impl Into<Value>) -> Value {
    json!({"inherited": false, "value": value.into()})
}
