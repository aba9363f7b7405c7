use crate::support::{
    journeys::{Am, DeviceKey, output, token},
    rest::Reply,
};
use actix_web::{
    App,
    test::{TestRequest, call_service, init_service, read_body},
    web,
};
use quorate_base::host;
use quorate_raft::Kind;
use quorate_rest::{Csrf, Scope, routes, things::handle};
use serde_json::{Value, json};

const PATH: &str = "/realms/root/things/*";
const GET_TOKEN: &str = "?_action=get_access_token";

/// Deployment with the thing `lamp` and a client for it.
struct World {
    am: Am,
    key: DeviceKey,
}

impl World {
    async fn new() -> Self {
        let (am, key) = (Am::new().await, DeviceKey::new("k"));
        let keys = json!({"keys": [key.jwk()]}).to_string();
        let lamp = json!({"thingType": ["device"], "thingKeys": [keys], "thingConfig": ["{\"on\":true}"], "sn": ["x"]});
        am.user("lamp", lamp).await;
        let bearer = "urn:ietf:params:oauth:grant-type:jwt-bearer";
        let client = json!({
            "coreOAuth2ClientConfig": {"status": "Active", "clientType": "Confidential",
                "scopes": ["publish", "subscribe"], "defaultScopes": ["publish"]},
            "advancedOAuth2ClientConfig": {"tokenEndpointAuthMethod": "client_secret_post", "grantTypes": [bearer]},
        });
        am.put(Kind::OAuth2Client, "forgerock-iot-oauth2-client", &client).await;
        Self { am, key }
    }

    /// Signs the thing in. The session is bound to its key if `is_bound`.
    async fn session(&self, is_bound: bool) -> String {
        let ends = [("success", "SUCCESS"), ("failure", "FAILURE"), ("register", "FAILURE")];
        let config = json!({"issueRestrictedToken": is_bound});
        self.am.tree("Things", &[("known", "IotAuthenticationNode", config, &ends)]).await;
        let step = self.am.start("Things").await;
        let now = host::now().unix_secs();
        let claims = json!({"sub": "lamp", "aud": "/", "iat": now, "exp": now + 60, "nonce": output(&step, "value"),
            "cnf": {"kid": self.key.kid}});
        token(&self.am.answer(&step, &[self.key.sign(json!({"typ": "JWT"}), &claims).into()]).await)
    }

    async fn send(&self, method: &str, query: &str, session: &str, (media_type, body): (&str, &str)) -> Reply {
        let table = routes().plain(Scope::Realm, "things/*", Csrf::Checked, handle);
        let ask = self.am.rig.ask(method, &format!("{PATH}{query}")).at(table);
        let ask = if session.is_empty() { ask } else { ask.session(session) };
        ask.raw(media_type, body).await
    }

    /// Sends a request without a signature.
    async fn plain(&self, method: &str, query: &str, session: &str, body: Value) -> Reply {
        self.send(method, query, session, ("application/json", &body.to_string())).await
    }
}

/// Signs the body of a request, as AM's SDK does.
fn signed(key: &DeviceKey, query: &str, nonce: impl Into<Value>, session: &str, mut body: Value) -> String {
    let url = format!("https://am.example.com:8443/am/json{PATH}{query}");
    body["csrf"] = session.into();
    key.sign(json!({"aud": url, "nonce": nonce.into(), "typ": "JWT"}), &body)
}

#[actix_web::test]
async fn a_thing_signs_its_requests() {
    let world = World::new().await;
    let (session, key) = (world.session(true).await, &world.key);
    let send = async |method: &str, query: &str, body: String| {
        world.send(method, query, &session, ("application/jose", &body)).await
    };
    let scope = json!({"scope": ["subscribe"]});
    let first = signed(key, GET_TOKEN, 0, &session, scope.clone());
    let granted = send("POST", GET_TOKEN, first.clone()).await;
    assert_eq!((granted.status, &granted.json["scope"]), (200, &json!("subscribe")), "{}", granted.text);
    let shown = send("GET", "", signed(key, "", 1, &session, json!({}))).await;
    assert_eq!((&shown.json["_id"], &shown.json["thingConfig"]), (&json!("lamp"), &json!(["{\"on\":true}"])));
    assert!(shown.json.get("thingKeys").is_none() && shown.json.get("sn").is_none(), "{}", shown.text);

    let plain = world.plain("POST", GET_TOKEN, &session, scope.clone()).await;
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

#[actix_web::test]
async fn a_thing_ends_its_session() {
    let world = World::new().await;
    let (session, other) = (world.session(true).await, world.session(true).await);
    let app = App::new().app_data(web::Data::new(world.am.rig.app.clone()));
    let service = init_service(app.route("/am/json/sessions", web::post().to(quorate_rest::things::session))).await;
    let send = async |action: &str, nonce: u64, token: &str, key: &DeviceKey| {
        let path = format!("/am/json/sessions?_action={action}");
        let url = format!("https://am.example.com:8443{path}");
        let body = key.sign(json!({"aud": url, "nonce": nonce}), &json!({"csrf": token}));
        let request = TestRequest::post().uri(&path).insert_header(("Content-Type", "application/jose"));
        let request = request.insert_header(("iPlanetDirectoryPro", token)).set_payload(body).to_request();
        let response = call_service(&service, request).await;
        let status = response.status().as_u16();
        (status, serde_json::from_slice::<Value>(&read_body(response).await).expect("JSON"))
    };
    let valid = json!({"valid": true, "uid": "lamp", "realm": "/"});
    assert_eq!(send("validate", 0, &session, &world.key).await, (200, valid));
    assert_eq!(send("logout", 1, &session, &DeviceKey::new("k")).await.0, 401);
    assert_eq!(send("logout", 0, &session, &world.key).await.0, 401, "used before");
    let ended = json!({"result": "Successfully logged out"});
    assert_eq!(send("logout", 1, &session, &world.key).await, (200, ended));
    assert_eq!(send("validate", 2, &session, &world.key).await.0, 401);
    assert_eq!(send("validate", 0, &other, &world.key).await.0, 200);
}

#[actix_web::test]
async fn a_thing_gets_tokens_of_its_client() {
    let world = World::new().await;
    let session = world.session(false).await;
    let ask =
        async |action: &str, body: Value| world.plain("POST", &format!("?_action={action}"), &session, body).await;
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
    world.am.user("lamp", json!({"thingType": ["device"], "thingOAuth2ClientName": ["nosuch"]})).await;
    assert_ne!(ask("get_access_token", json!({})).await.status, 200);
}

#[actix_web::test]
async fn only_things_call_it() {
    let world = World::new().await;
    let demo = world.am.login().await;
    assert_eq!(world.plain("GET", "", &demo, json!({})).await.error(), (403, "The session is not that of a thing"));
    for session in ["", "nosuch"] {
        assert_eq!(world.plain("GET", "", session, json!({})).await.status, 401);
    }
}
