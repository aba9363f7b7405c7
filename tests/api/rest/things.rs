use crate::support::{
    Response, TestServer,
    journeys::{DeviceKey, output, token},
};
use quorate_app::clock;
use quorate_raft::Kind;
use serde_json::{Value, json};

const PATH: &str = "/realms/root/things/*";
const GET_TOKEN: &str = "?_action=get_access_token";

/// Deployment with the thing `lamp` and a client for it.
struct Thing {
    server: TestServer,
    key: DeviceKey,
}

impl Thing {
    async fn new() -> Self {
        let (server, key) = (TestServer::for_journeys().await, DeviceKey::new("k"));
        let keys = json!({"keys": [key.jwk()]}).to_string();
        let lamp = json!({"thingType": ["device"], "thingKeys": [keys], "thingConfig": ["{\"on\":true}"], "sn": ["x"]});
        server.store_user("lamp", lamp).await;
        let bearer = "urn:ietf:params:oauth:grant-type:jwt-bearer";
        let client = json!({
            "coreOAuth2ClientConfig": {"status": "Active", "clientType": "Confidential",
                "scopes": ["publish", "subscribe"], "defaultScopes": ["publish"]},
            "advancedOAuth2ClientConfig": {"tokenEndpointAuthMethod": "client_secret_post", "grantTypes": [bearer]},
        });
        server.put(Kind::OAuth2Client, "forgerock-iot-oauth2-client", &client).await;
        Self { server, key }
    }

    /// Signs the thing in. The session is bound to its key if `is_bound`.
    async fn session(&self, is_bound: bool) -> String {
        let ends = [("success", "SUCCESS"), ("failure", "FAILURE"), ("register", "FAILURE")];
        let config = json!({"issueRestrictedToken": is_bound});
        self.server.tree("Things", &[("known", "IotAuthenticationNode", config, &ends)]).await;
        let step = self.server.start_journey("Things").await;
        let now = clock::now().unix_secs();
        let claims = json!({"sub": "lamp", "aud": "/", "iat": now, "exp": now + 60, "nonce": output(&step, "value"),
            "cnf": {"kid": self.key.kid}});
        token(&self.server.submit(&step, &[self.key.sign(json!({"typ": "JWT"}), &claims).into()]).await)
    }

    async fn send(&self, method: &str, query: &str, session: &str, (media_type, body): (&str, &str)) -> Response {
        let request = self.server.rest(method, &format!("{PATH}{query}"));
        let request = if session.is_empty() { request } else { request.session(session) };
        request.content(media_type, body).send().await
    }

    /// Sends a request without a signature.
    async fn plain(&self, method: &str, query: &str, session: &str, body: Value) -> Response {
        self.send(method, query, session, ("application/json", &body.to_string())).await
    }
}

/// Signs the body of a request, as AM's SDK does.
fn signed(key: &DeviceKey, query: &str, nonce: impl Into<Value>, session: &str, mut body: Value) -> String {
    let url = format!("https://am.example.com:8443/am/json{PATH}{query}");
    body["csrf"] = session.into();
    key.sign(json!({"aud": url, "nonce": nonce.into(), "typ": "JWT"}), &body)
}

#[apply(async_test!)]
async fn a_thing_signs_its_requests() {
    let thing = Thing::new().await;
    let (session, key) = (thing.session(true).await, &thing.key);
    let send = async |method: &str, query: &str, body: String| {
        thing.send(method, query, &session, ("application/jose", &body)).await
    };
    let scope = json!({"scope": ["subscribe"]});
    let first = signed(key, GET_TOKEN, 0, &session, scope.clone());
    let granted = send("POST", GET_TOKEN, first.clone()).await;
    assert_eq!((granted.status, &granted.json["scope"]), (200, &json!("subscribe")), "{}", granted.text);
    let shown = send("GET", "", signed(key, "", 1, &session, json!({}))).await;
    assert_eq!((&shown.json["_id"], &shown.json["thingConfig"]), (&json!("lamp"), &json!(["{\"on\":true}"])));
    assert!(shown.json.get("thingKeys").is_none() && shown.json.get("sn").is_none(), "{}", shown.text);

    let plain = thing.plain("POST", GET_TOKEN, &session, scope.clone()).await;
    assert_eq!(plain.status, 401, "the session needs signed requests");
    let other = DeviceKey::new("k");
    let ask = |key, query, nonce: Value, session: &str| signed(key, query, nonce, session, scope.clone());
    for (wrong, why) in [
        (first, "used before"),
        (ask(key, GET_TOKEN, json!(1), &session), "a nonce that was used before"),
        (ask(key, GET_TOKEN, json!("2"), &session), "no number"),
        (ask(key, "?_action=introspect_token", json!(2), &session), "for another URL"),
        (ask(key, GET_TOKEN, json!(2), "another"), "for another session"),
        (ask(&other, GET_TOKEN, json!(2), &session), "another key"),
        (key.forged(&ask(key, GET_TOKEN, json!(2), &session))[0].clone(), "no signature"),
        (key.forged(&ask(key, GET_TOKEN, json!(2), &session))[1].clone(), "an HMAC"),
        (String::new(), "nothing"),
    ] {
        assert_eq!(send("POST", GET_TOKEN, wrong).await.status, 401, "{why}");
    }
    assert_eq!(send("POST", GET_TOKEN, ask(key, GET_TOKEN, json!(2), &session)).await.status, 200);
}

#[apply(async_test!)]
async fn a_thing_ends_its_session() {
    let thing = Thing::new().await;
    let (session, other) = (thing.session(true).await, thing.session(true).await);
    let send = async |action: &str, nonce: u64, token: &str, key: &DeviceKey| {
        let path = format!("/am/json/sessions?_action={action}");
        let url = format!("https://am.example.com:8443{path}");
        let body = key.sign(json!({"aud": url, "nonce": nonce}), &json!({"csrf": token}));
        let response = thing.server.post(&path).session(token).content("application/jose", &body).send().await;
        (response.status, response.json())
    };
    let valid = json!({"valid": true, "uid": "lamp", "realm": "/"});
    assert_eq!(send("validate", 0, &session, &thing.key).await, (200, valid));
    assert_eq!(send("logout", 1, &session, &DeviceKey::new("k")).await.0, 401);
    assert_eq!(send("logout", 0, &session, &thing.key).await.0, 401, "used before");
    let ended = json!({"result": "Successfully logged out"});
    assert_eq!(send("logout", 1, &session, &thing.key).await, (200, ended));
    assert_eq!(send("validate", 2, &session, &thing.key).await.0, 401);
    assert_eq!(send("validate", 0, &other, &thing.key).await.0, 200);
}

#[apply(async_test!)]
async fn a_thing_gets_tokens_of_its_client() {
    let thing = Thing::new().await;
    let session = thing.session(false).await;
    let ask =
        async |action: &str, body: Value| thing.plain("POST", &format!("?_action={action}"), &session, body).await;
    let granted = ask("get_access_token", json!({})).await;
    assert_eq!((granted.status, &granted.json["scope"]), (200, &json!("publish")), "{}", granted.text);
    assert!(granted.json.get("refresh_token").is_none(), "{}", granted.text);
    let known = ask("introspect_token", json!({"token": granted.json["access_token"]})).await;
    assert_eq!((&known.json["active"], &known.json["sub"]), (&json!(true), &json!("lamp")), "{}", known.text);
    assert_eq!(ask("introspect_token", json!({"token": "nosuch"})).await.text, r#"{"active":false}"#);
    for (action, body, status) in [
        ("get_access_token", json!({"scope": ["admin"]}), 400),
        ("get_access_token", json!({"scope": "publish"}), 400),
        ("get_access_token", json!({"refresh_token": "x"}), 501),
        ("introspect_token", json!({"token": 1}), 400),
        ("nosuch", json!({}), 501),
    ] {
        let refused = ask(action, body).await;
        assert_eq!(refused.status, status, "{action} {}", refused.text);
    }
    thing.server.store_user("lamp", json!({"thingType": ["device"], "thingOAuth2ClientName": ["nosuch"]})).await;
    assert_ne!(ask("get_access_token", json!({})).await.status, 200);
}

#[apply(async_test!)]
async fn only_things_call_it() {
    let thing = Thing::new().await;
    let demo = thing.server.login().await;
    assert_eq!(thing.plain("GET", "", &demo, json!({})).await.error(), (403, "The session is not that of a thing"));
    for session in ["", "nosuch"] {
        assert_eq!(thing.plain("GET", "", session, json!({})).await.status, 401);
    }
}
