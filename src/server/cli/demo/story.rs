//! Steps of the demo with their expected results, and the requests that they share.
//!
//! | story                                                                     | where        |
//! |---------------------------------------------------------------------------|--------------|
//! | the main path: an API is declared, called, and access to it is withdrawn  | `api`        |
//! | a client calls that API for a user                                        | `user`       |
//! | one user acts for another, by token exchange                              | `delegation` |
//! | with `--scripts`: a policy set as in AM, evaluated by scripts             | `scripts`    |

mod api;
mod delegation;
mod scripts;
mod user;

use std::time::Duration;

use hyper::Method;
use serde_json::{Value, json};

use super::Broken;
use super::nodes::{Nodes, random};
use super::shop::{self, Shop};
use super::talk::{Call, DemoResponse, Kept, Talk};

const REALM: &str = "realms/root/realms/alpha";
/// The calling service.
const CALLER: &str = "orders";
/// The called API, and the client with which it introspects its tokens.
const API: &str = "stock";
/// The scope that the caller has.
const READ: &str = "api://stock/read";
/// Another service, which is not the audience of the caller's tokens.
const OTHER_SERVICE: &str = "billing";
const REDIRECT_URI: &str = "https://orders.example.com/callback";
/// User of the demo.
pub(super) const USER: &str = "ada";
/// Application that users sign in to.
const SHOP: &str = "shop";

const COOKIE: &str = "iPlanetDirectoryPro";
const ACCEPT: &str = "Accept-API-Version";

/// Maximum time for the election of a new leader; a longer one counts as a failure.
const NEW_LEADER_WITHIN: Duration = Duration::from_secs(15);

/// REST collection of the realm: the name of its objects, its path, and its API version.
struct Kind {
    what: &'static str,
    collection: &'static str,
    version: &'static str,
}

const CLIENTS: Kind =
    Kind { what: "client", collection: "realm-config/agents/OAuth2Client", version: "protocol=2.1,resource=1.0" };
const USERS: Kind = Kind { what: "user", collection: "users", version: "protocol=2.1,resource=4.0" };
const POLICIES: Kind = Kind { what: "policy", collection: "policies", version: "protocol=1.0,resource=2.1" };

impl Kind {
    fn path(&self) -> String {
        format!("json/{REALM}/{}", self.collection)
    }
}

/// Runs all stories. With `scripts`, scripts decide on a token, too.
pub(super) async fn tell(talk: &mut Talk, nodes: &mut Nodes, scripts: bool) -> Result<(), Broken> {
    let mut story = Story { talk, nodes };
    story.set_up().await?;
    story.main_path().await?;
    story.call_for_user().await?;
    story.delegation().await?;
    if scripts {
        story.by_scripts().await?;
    }
    Ok(())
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
    let put = Call::new(Method::PUT, format!("http://{first}/am/{}/{SHOP}", CLIENTS.path()));
    let put = put.header(COOKIE, talk.kept("ADMIN_SSO")?).header(ACCEPT, CLIENTS.version).json(client);
    let response = talk.quietly(put).await?;
    if !matches!(response.status, 200 | 201) {
        return Err(Broken::Step(format!("the example application was not registered: {}", response.body)));
    }
    let nodes = nodes.all().iter().map(|node| node.http).collect();
    let oauth2 = format!("/am/oauth2/{REALM}");
    shop::open(Shop { nodes, oauth2, client: SHOP, secret, url: url.clone() }, listener)?;
    Ok((url, talk.kept("USER_PASSWORD")?))
}

struct Story<'a> {
    talk: &'a mut Talk,
    nodes: &'a mut Nodes,
}

impl Story<'_> {
    /// Signs in as the administrator, and creates the realm, the clients of the services, and the user.
    async fn set_up(&mut self) -> Result<(), Broken> {
        self.talk.heading("Setting up: a realm, three clients and a user");
        let password = self.nodes.admin_password().expose().to_owned();
        self.talk.hide("ADMIN_PASSWORD", &password);
        for name in ["ORDERS_SECRET", "STOCK_SECRET", "BILLING_SECRET", "USER_PASSWORD"] {
            self.talk.hide(name, random()?.expose());
        }
        self.authenticate(1, "realms/root", "amAdmin", ["ADMIN_PASSWORD", "ADMIN_SSO"]).await?;

        let realm = json!({"name": "alpha", "active": true, "parentPath": "/", "aliases": []});
        let path = "json/global-config/realms?_action=create";
        let create = self.admin(Method::POST, 1, path, "protocol=2.1,resource=1.0")?.json(realm).brief();
        let response = self.talk.send(create).await?;
        self.talk.must("node 1 created the realm", response.status == 201)?;

        let mut caller = self.service(CALLER)?;
        caller["coreOAuth2ClientConfig"]["redirectionUris"] = set(json!([REDIRECT_URI]));
        caller["advancedOAuth2ClientConfig"]["grantTypes"] = set(json!(["client_credentials", "authorization_code"]));
        self.put(2, &CLIENTS, CALLER, caller).await?;
        self.put(3, &CLIENTS, API, self.service(API)?).await?;
        self.put(1, &CLIENTS, OTHER_SERVICE, self.service(OTHER_SERVICE)?).await?;
        self.create_user(1, USER, "USER_PASSWORD").await
    }

    /// Returns the registration of a service as an OAuth 2.0 client. It has no scopes and no privileges.
    fn service(&self, id: &str) -> Result<Value, Broken> {
        Ok(json!({
            "coreOAuth2ClientConfig": {"userpassword": self.secret_of(id)?},
            "advancedOAuth2ClientConfig": {
                "grantTypes": set(json!(["client_credentials"])),
                "tokenEndpointAuthMethod": set("client_secret_post"),
            },
        }))
    }

    /// Creates a user whose password is stored under the name `password`.
    async fn create_user(&mut self, node: u64, name: &str, password: &str) -> Result<(), Broken> {
        let user = json!({"username": name, "userpassword": self.talk.kept(password)?,
            "mail": format!("{name}@example.com")});
        self.create(node, &USERS, user).await.map(drop)
    }

    /// Creates a session. The names are those under which the password is stored, and the session will be.
    async fn authenticate(
        &mut self,
        node: u64,
        realm: &str,
        user: &str,
        [password, session]: [&'static str; 2],
    ) -> Result<(), Broken> {
        let login = Call::new(Method::POST, self.url(node, &format!("json/{realm}/authenticate"))?)
            .header("X-OpenAM-Username", user)
            .header("X-OpenAM-Password", self.talk.kept(password)?)
            .header("Content-Type", "application/json")
            .header(ACCEPT, "resource=2.1")
            .keep(Kept::Member("tokenId"), session);
        let response = self.talk.send(login).await?;
        self.talk.must(&format!("{user} is signed in"), response.status == 200 && self.talk.kept(session).is_ok())
    }

    /// Returns a client credentials request.
    fn token_request(&self, node: u64, client: &str, scope: &str) -> Result<Call, Broken> {
        Ok(Call::new(Method::POST, self.oauth2(node, "access_token")?).form([
            ("scope", scope),
            ("grant_type", "client_credentials"),
            ("client_id", client),
            ("client_secret", &self.secret_of(client)?),
        ]))
    }

    /// Sends a token request, and stores the access token under `name`.
    async fn get_token(&mut self, request: Call, name: &'static str) -> Result<DemoResponse, Broken> {
        let response = self.talk.send(request.keep(Kept::Member("access_token"), name)).await?;
        self.talk.must("a token was issued", response.status == 200 && self.talk.kept(name).is_ok())?;
        Ok(response)
    }

    async fn introspect(&mut self, node: u64, token: &str, client: &str) -> Result<DemoResponse, Broken> {
        self.send_token(node, "introspect", token, client).await
    }

    async fn revoke(&mut self, node: u64, token: &str, client: &str) -> Result<(), Broken> {
        let response = self.send_token(node, "token/revoke", token, client).await?;
        self.talk.must(&format!("node {node} revoked ${token}"), response.status == 200)
    }

    async fn send_token(
        &mut self,
        node: u64,
        endpoint: &str,
        token: &str,
        client: &str,
    ) -> Result<DemoResponse, Broken> {
        let call = Call::new(Method::POST, self.oauth2(node, endpoint)?).form([
            ("token", &self.talk.kept(token)?),
            ("client_id", client),
            ("client_secret", &self.secret_of(client)?),
        ]);
        self.talk.send(call).await
    }

    /// Checks a request for an item of the API, as nginx, Traefik and Caddy do.
    async fn gateway_check(&mut self, node: u64, method: &str, token: &str) -> Result<DemoResponse, Broken> {
        let call = Call::new(Method::GET, self.oauth2(node, &format!("apis/{API}/forward-auth"))?)
            .header("Authorization", format!("Bearer {}", self.talk.kept(token)?))
            .header("X-Forwarded-Method", method)
            .header("X-Forwarded-Uri", "/items/7");
        // A node that does not know the new leader yet responds with 503 instead of an outdated result (G7).
        self.talk.send(call.patient(NEW_LEADER_WITHIN)).await
    }

    fn secret_of(&self, client: &str) -> Result<String, Broken> {
        self.talk.kept(&format!("{}_SECRET", client.to_uppercase()))
    }

    async fn create(&mut self, node: u64, kind: &Kind, body: Value) -> Result<DemoResponse, Broken> {
        let path = format!("{}?_action=create", kind.path());
        let call = self.admin(Method::POST, node, &path, kind.version)?.json(body).brief();
        let response = self.talk.send(call).await?;
        self.talk.must(&format!("node {node} created the {}", kind.what), response.status == 201)?;
        Ok(response)
    }

    /// Creates or replaces an object.
    async fn put(&mut self, node: u64, kind: &Kind, id: &str, body: Value) -> Result<(), Broken> {
        let call = self.admin(Method::PUT, node, &format!("{}/{id}", kind.path()), kind.version)?.json(body).brief();
        let response = self.talk.send(call).await?;
        self.talk.must(&format!("node {node} stored the {} {id}", kind.what), matches!(response.status, 200 | 201))
    }

    fn admin(&self, method: Method, node: u64, path: &str, version: &str) -> Result<Call, Broken> {
        let call = Call::new(method, self.url(node, path)?);
        Ok(call.header(COOKIE, self.talk.kept("ADMIN_SSO")?).header(ACCEPT, version))
    }

    /// Checks that a response has the status 200, and a member of its body the expected value.
    fn holds(&mut self, response: &DemoResponse, member: &str, expected: Value) {
        let found = response.member(member);
        let held = response.status == 200 && found == expected;
        let what =
            if held { format!("{member} is {expected}") } else { format!("{member} is {found}, not {expected}") };
        self.talk.check(&what, held);
    }

    fn url(&self, node: u64, path: &str) -> Result<String, Broken> {
        Ok(format!("http://{}/am/{path}", self.nodes.node(node)?.http))
    }

    fn oauth2(&self, node: u64, endpoint: &str) -> Result<String, Broken> {
        self.url(node, &format!("oauth2/{REALM}/{endpoint}"))
    }
}

/// Creates the value of a client's attribute that is not inherited.
fn set(value: impl Into<Value>) -> Value {
    json!({"inherited": false, "value": value.into()})
}
