//! Helpers for journeys: users, trees, and the requests of a client that authenticates.

use crate::support::{Request, Response, TestServer};
use aws_lc_rs::hmac;
use base64::{
    Engine,
    engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD},
};
use quorate_app::{app::site::SiteSettings, testing};
use quorate_authn::journey::model::{FAILURE, SUCCESS};
use quorate_outbound::mail::mock_smtp::MockSmtpServer;
use quorate_raft::{Kind, RealmPath};
use rcgen::{KeyPair, PKCS_ED25519, SigningKey};
use serde_json::{Value, json};

/// Password of the user `demo`.
pub(crate) const PASSWORD: &str = "correct horse";

/// Node: id, type, configuration, and the next node for each outcome (`SUCCESS` and `FAILURE` end the tree).
pub(crate) type Plan<'p> = (&'p str, &'p str, Value, &'p [(&'p str, &'p str)]);

/// Key of a device or an app.
pub(crate) struct DeviceKey {
    pub pair: KeyPair,
    pub kid: String,
}

impl DeviceKey {
    pub fn new(kid: &str) -> Self {
        Self { pair: KeyPair::generate_for(&PKCS_ED25519).expect("a key"), kid: kid.to_owned() }
    }

    pub fn jwk(&self) -> Value {
        let x = URL_SAFE_NO_PAD.encode(self.pair.public_key_raw());
        json!({"kty": "OKP", "crv": "Ed25519", "x": x, "kid": self.kid, "use": "sig"})
    }

    /// Signs a JWT with `header`, which needs no `alg`.
    pub fn sign(&self, mut header: Value, claims: &Value) -> String {
        header["alg"] = "EdDSA".into();
        let message = [&header, claims].map(|part| URL_SAFE_NO_PAD.encode(part.to_string())).join(".");
        let signature = self.pair.sign(message.as_bytes()).expect("signs");
        format!("{message}.{}", URL_SAFE_NO_PAD.encode(signature))
    }

    /// Returns `signed` without a signature, and with an HMAC that has the public key as secret.
    pub fn forged(&self, signed: &str) -> [String; 2] {
        let parts: Vec<_> = signed.split('.').collect();
        let with = |algorithm: &str| {
            let header = URL_SAFE_NO_PAD.decode(parts[0]).expect("base64");
            let mut header: Value = serde_json::from_slice(&header).expect("JSON");
            header["alg"] = algorithm.into();
            format!("{}.{}", URL_SAFE_NO_PAD.encode(header.to_string()), parts[1])
        };
        let message = with("HS256");
        let secret = hmac::Key::new(hmac::HMAC_SHA256, self.pair.public_key_raw());
        let mac = URL_SAFE_NO_PAD.encode(hmac::sign(&secret, message.as_bytes()));
        [format!("{}.", with("none")), format!("{message}.{mac}")]
    }
}

/// Returns an output of the first callback.
pub(crate) fn output<'r>(step: &'r Response, name: &str) -> &'r str {
    let outputs = step.json["callbacks"][0]["output"].as_array().map(Vec::as_slice).unwrap_or_default();
    let found = outputs.iter().find(|output| output["name"] == name);
    found.and_then(|output| output["value"].as_str()).unwrap_or_else(|| panic!("no {name}: {}", step.text))
}

impl TestServer {
    /// Starts a server with user `demo` and tree `Example` in the top-level realm.
    pub async fn for_journeys() -> Self {
        Self::for_journeys_with(testing::site_settings()).await
    }

    /// Like [`for_journeys`](Self::for_journeys), with other site settings.
    pub async fn for_journeys_with(site: SiteSettings) -> Self {
        Self::for_journeys_on(Self::with_site(site).await).await
    }

    /// Like [`for_journeys`](Self::for_journeys), on a server that is already started.
    pub async fn for_journeys_on(server: Self) -> Self {
        server.turn_mfa_policy_off().await;
        server.store_user("demo", json!({})).await;
        server
            .tree(
                "Example",
                &[
                    ("zero", "ZeroPageLoginNode", json!({}), &[("true", "decide"), ("false", "name")]),
                    ("name", "UsernameCollectorNode", json!({}), &[("outcome", "password")]),
                    ("password", "PasswordCollectorNode", json!({}), &[("outcome", "decide")]),
                    ("decide", "DataStoreDecisionNode", json!({}), &[("true", "SUCCESS"), ("false", "FAILURE")]),
                ],
            )
            .await;
        server
    }

    /// Stores a user with [`PASSWORD`] and `more`.
    pub async fn store_user(&self, name: &str, more: Value) {
        self.store_user_in(&RealmPath::root(), name, more).await;
    }

    pub async fn store_user_in(&self, realm: &RealmPath, name: &str, more: Value) {
        let verifier = self.app.passwords().hash(PASSWORD).await.expect("hashes");
        let mut body = json!({"username": name, "inetUserStatus": ["Active"], "userpassword": verifier});
        for (name, value) in more.as_object().expect("an object") {
            body[name] = value.clone();
        }
        self.write(realm.as_str(), Kind::User, &name.to_lowercase(), body).await;
    }

    /// Returns the stored document of a user.
    pub fn profile(&self, id: &str) -> Value {
        self.app.document(&RealmPath::root(), Kind::User, id).expect("a user").json().clone()
    }

    /// Stores a tree that starts with the first node of `plan`.
    pub async fn tree(&self, name: &str, plan: &[Plan<'_>]) {
        self.tree_with(&RealmPath::root(), name, plan, json!({})).await;
    }

    /// As [`tree`](Self::tree), with more fields.
    pub async fn tree_with(&self, realm: &RealmPath, name: &str, plan: &[Plan<'_>], more: Value) {
        let target = |to: &str| match to {
            "SUCCESS" => SUCCESS.to_owned(),
            "FAILURE" => FAILURE.to_owned(),
            node => format!("{name}-{node}"),
        };
        let mut tree = json!({"entryNodeId": target(plan[0].0), "nodes": {}, "enabled": true});
        for (id, node_type, config, connections) in plan {
            let id = target(id);
            let connections: serde_json::Map<String, Value> =
                connections.iter().map(|(outcome, to)| ((*outcome).to_owned(), target(to).into())).collect();
            tree["nodes"][&id] =
                json!({"displayName": id, "nodeType": node_type, "connections": connections, "x": 0, "y": 0});
            self.write(realm.as_str(), Kind::Node, &format!("{node_type}/{id}"), config.clone()).await;
        }
        for (name, value) in more.as_object().expect("an object") {
            tree[name] = value.clone();
        }
        self.write(realm.as_str(), Kind::Tree, name, tree).await;
    }

    /// Stores the tree `Asks`: `before`, which leads to `node`, and that node. Each of its outcomes leads to a question
    /// that names it.
    pub async fn outcome_tree(&self, before: &[Plan<'_>], node_type: &str, config: Value, outcomes: &[&str]) {
        let ends: Vec<_> = outcomes.iter().map(|outcome| [(*outcome, "SUCCESS")]).collect();
        let connections: Vec<_> = outcomes.iter().map(|outcome| (*outcome, *outcome)).collect();
        let mut plan: Vec<Plan<'_>> = before.to_vec();
        plan.push(("node", node_type, config, &connections));
        for (outcome, end) in outcomes.iter().zip(&ends) {
            let question = json!({"choices": [outcome], "prompt": outcome});
            plan.push((outcome, "ChoiceCollectorNode", question, end));
        }
        self.tree("Asks", &plan).await;
    }

    /// Stores the nodes of a page: id, type and configuration of each. Returns the configuration of the page.
    pub async fn page(&self, children: &[(&str, &str, Value)]) -> Value {
        let mut nodes = Vec::new();
        for (id, node_type, config) in children {
            self.put(Kind::Node, &format!("{node_type}/{id}"), config).await;
            nodes.push(json!({"_id": id, "nodeType": node_type, "displayName": id}));
        }
        json!({ "nodes": nodes })
    }

    /// Stores the tree `Registration`, as AM ships it: a page of collectors, a new user, a first login.
    pub async fn registration(&self) {
        let attributes = json!({"attributesToCollect": ["givenName", "sn", "mail", "preferences/marketing"],
            "identityAttribute": "userName", "required": true, "validateInputs": true});
        let children = [
            ("name", "ValidatedUsernameNode", json!({"validateInput": true, "usernameAttribute": "userName"})),
            ("attributes", "AttributeCollectorNode", attributes),
            ("password", "ValidatedPasswordNode", json!({"validateInput": true, "passwordAttribute": "password"})),
        ];
        let plan: [Plan<'_>; 3] = [
            ("page", "PageNode", self.page(&children).await, &[("outcome", "create")]),
            (
                "create",
                "CreateObjectNode",
                json!({"identityResource": "managed/alpha_user"}),
                &[("CREATED", "count"), ("FAILURE", "FAILURE")],
            ),
            ("count", "IncrementLoginCountNode", json!({"identityAttribute": "userName"}), &[("outcome", "SUCCESS")]),
        ];
        self.tree("Registration", &plan).await;
    }

    /// Stores a script whose id is its name.
    pub async fn script(&self, name: &str, context: &str, version: &str, source: &str) {
        let body = json!({
            "name": name, "description": null, "script": STANDARD.encode(source), "default": false,
            "language": "JAVASCRIPT", "context": context, "evaluatorVersion": version, "createdBy": "null",
            "creationDate": 0, "lastModifiedBy": "null", "lastModifiedDate": 0,
        });
        self.put(Kind::Script, name, &body).await;
    }

    /// Stores the authentication settings of the top-level realm.
    pub async fn authentication_settings(&self, body: Value) {
        self.put(Kind::Service, "authentication", &body).await;
    }

    /// Lets each journey of the top-level realm decide whether it asks for a second factor, as in AM.
    pub async fn turn_mfa_policy_off(&self) {
        let Some(stored) = self.app.document(&RealmPath::root(), Kind::Service, "authentication") else { return };
        let mut settings = stored.json().clone();

        settings["general"]["mfaPolicy"] = "off".into();
        self.authentication_settings(settings).await;
    }

    /// Lets the top-level realm send its mail through `smtp`.
    pub async fn use_smtp(&self, smtp: &MockSmtpServer) {
        let service = json!({"hostname": "127.0.0.1", "port": smtp.port, "sslState": "Non SSL",
            "from": "us@example.com"});
        self.put(Kind::Service, "email", &service).await;
    }

    /// Creates a request to `authenticate`; `query` includes the question mark.
    pub fn authenticate(&self, query: &str) -> Request {
        self.authenticate_in("", query)
    }

    /// Like [`authenticate`](Self::authenticate), in a realm such as `/realms/root/realms/alpha`.
    pub fn authenticate_in(&self, realm: &str, query: &str) -> Request {
        self.rest("POST", &format!("{realm}/authenticate{query}"))
    }

    /// Starts `service`.
    pub async fn start_journey(&self, service: &str) -> Response {
        self.authenticate(&named(service)).send().await
    }

    /// Submits a step with `values` in its inputs.
    pub async fn submit(&self, step: &Response, values: &[Value]) -> Response {
        self.authenticate("").json(filled_in(step, values)).send().await
    }

    /// Sends name and password in headers.
    pub async fn login_with_headers(&self, query: &str, name: &str, password: &str) -> Response {
        self.authenticate(query).header("X-OpenAM-Username", name).header("X-OpenAM-Password", password).send().await
    }

    /// Logs in `demo` with the tree `Example` and returns the session token.
    pub async fn login(&self) -> String {
        let reply = self.login_with_headers(&named("Example"), "demo", PASSWORD).await;
        token(&reply)
    }
}

/// Returns the parameters that ask for a service.
pub(crate) fn named(service: &str) -> String {
    format!("?authIndexType=service&authIndexValue={service}")
}

/// Returns the token in a successful response.
pub(crate) fn token(reply: &Response) -> String {
    assert_eq!(reply.status, 200, "{}", reply.text);
    reply.json["tokenId"].as_str().expect("a token").to_owned()
}

/// Returns the whole step with `values` in its inputs, in order.
pub(crate) fn filled_in(step: &Response, values: &[Value]) -> Value {
    assert!(step.status == 200 && step.json["authId"].is_string(), "no step: {}", step.text);
    let mut body = step.json.clone();
    let mut values = values.iter();
    for callback in body["callbacks"].as_array_mut().expect("callbacks") {
        for input in callback.get_mut("input").and_then(Value::as_array_mut).into_iter().flatten() {
            if let Some(value) = values.next() {
                input["value"] = value.clone();
            }
        }
    }
    body
}

/// Returns the types of a step's callbacks.
pub(crate) fn types(step: &Response) -> Vec<&str> {
    let callbacks = step.json["callbacks"].as_array().map(Vec::as_slice).unwrap_or_default();
    callbacks.iter().filter_map(|callback| callback["type"].as_str()).collect()
}
