use crate::support::{
    Response, TestServer,
    journeys::{DeviceKey, PASSWORD, Plan, output, token, types},
};
use quorate_app::{clock, testing::lookup_session};
use quorate_authn::profile::BOUND_DEVICES;
use quorate_raft::{Kind, RealmPath};
use serde_json::{Value, json};

const BINDING: &str = "DeviceBindingNode";
const SIGNING: &str = "DeviceSigningVerifierNode";
const APP: &str = "com.example.app";

/// All outcomes of the nodes.
const OUTCOMES: [&str; 10] = [
    "success",
    "failure",
    "exceedDeviceLimit",
    "noDeviceRegistered",
    "keyNotFound",
    "Unsupported",
    "Abort",
    "Timeout",
    "true",
    "false",
];

fn with(mut one: Value, more: &Value) -> Value {
    for (name, value) in more.as_object().into_iter().flatten() {
        one[name] = value.clone();
    }
    one
}

/// Runs a node for `demo`.
async fn start(server: &TestServer, node_type: &str, config: Value) -> Response {
    let before: [Plan<'_>; 1] = [("name", "UsernameCollectorNode", json!({}), &[("outcome", "node")])];
    server.outcome_tree(&before, node_type, with(json!({"applicationIds": [APP]}), &config), &OUTCOMES).await;
    server.submit(&server.start_journey("Asks").await, &["demo".into()]).await
}

/// Signs what `step` asks for, as an app does. `more` changes the claims.
fn signed(key: &DeviceKey, step: &Response, more: &Value) -> String {
    let now = clock::now().unix_secs();
    let claims = json!({"sub": output(step, "userId"), "iss": APP, "challenge": output(step, "challenge"),
        "iat": now, "nbf": now, "exp": now + 60});
    let header = match types(step)[..] {
        ["DeviceBindingCallback"] => json!({"kid": key.kid, "jwk": key.jwk()}),
        _ => json!({"kid": key.kid}),
    };
    key.sign(header, &with(claims, more))
}

/// Returns the outcome that a question names, or the status of an error.
fn outcome(reply: &Response) -> String {
    if reply.status == 200 { output(reply, "prompt").to_owned() } else { reply.status.to_string() }
}

async fn send(server: &TestServer, step: &Response, jws: &str) -> String {
    let answers = match types(step)[..] {
        ["DeviceBindingCallback"] => vec![jws.into(), "Pixel".into(), "device-1".into(), "".into()],
        _ => vec![jws.into(), "".into()],
    };
    outcome(&server.submit(step, &answers).await)
}

/// Binds an app to `demo`.
async fn bind(server: &TestServer, key: &DeviceKey, config: Value) -> String {
    let step = start(server, BINDING, config).await;
    send(server, &step, &signed(key, &step, &json!({}))).await
}

async fn verify(server: &TestServer, key: &DeviceKey, config: Value, more: &Value) -> String {
    let step = start(server, SIGNING, config).await;
    if types(&step) != ["DeviceSigningVerifierCallback"] {
        return outcome(&step);
    }
    send(server, &step, &signed(key, &step, more)).await
}

fn bound(server: &TestServer) -> Vec<Value> {
    server.profile("demo").get(BOUND_DEVICES).and_then(Value::as_array).cloned().unwrap_or_default()
}

#[apply(async_test!)]
async fn an_app_is_bound_to_a_user_and_signs_for_them() {
    let server = TestServer::for_journeys().await;
    let (key, other) = (DeviceKey::new("k1"), DeviceKey::new("k1"));
    assert_eq!(verify(&server, &key, json!({}), &json!({})).await, "noDeviceRegistered");
    assert_eq!(bind(&server, &key, json!({})).await, "success");
    assert_eq!(bind(&server, &other, json!({})).await, "failure", "the id belongs to another key");
    assert_eq!(verify(&server, &key, json!({}), &json!({})).await, "success");
    assert_eq!(verify(&server, &other, json!({}), &json!({})).await, "failure");
    assert_eq!(verify(&server, &DeviceKey::new("k2"), json!({}), &json!({})).await, "keyNotFound");

    // Apps know the universal id only.
    let place = "/realms/root/users/id%3Ddemo%2Cou%3Duser%2Cou%3Dam-config/devices/2fa/binding";
    let listed = server.admin_get(&format!("{place}?_queryFilter=true")).await;
    let device = &listed.json["result"][0];
    assert_eq!((&device["uuid"], &device["deviceName"]), (&json!("k1"), &json!("Pixel")), "{}", listed.text);
    assert_eq!((&device["deviceId"], &device["key"]), (&json!("device-1"), &key.jwk()));
    server.store_user("babs", json!({})).await;
    for (user, status) in [("babs", 403), ("demo", 200), ("demo", 404)] {
        let session = server.session(&RealmPath::root(), Kind::User, user).await;
        let gone = server
            .rest("DELETE", &format!("{place}/k1"))
            .session(&session)
            .header("currentpassword", PASSWORD)
            .send()
            .await;
        assert_eq!(gone.status, status, "{}", gone.text);
    }
    assert!(bound(&server).is_empty());
    assert_eq!(verify(&server, &key, json!({}), &json!({})).await, "noDeviceRegistered");
}

#[apply(async_test!)]
async fn hostile_answers_bind_nothing_and_prove_nothing() {
    let server = TestServer::for_journeys().await;
    let (own, key) = (DeviceKey::new("own"), DeviceKey::new("new"));
    assert_eq!(bind(&server, &own, json!({})).await, "success");
    let now = clock::now().unix_secs();
    for wrong in [
        json!({"challenge": "mine"}),
        json!({"challenge": null}),
        json!({"iss": "com.example.other"}),
        json!({"iss": [APP]}),
        json!({"sub": "id=babs,ou=user,ou=am-config"}),
        json!({"sub": "id=demo,ou=user,o=alpha,ou=services,ou=am-config"}),
        json!({"sub": "demo"}),
        json!({"sub": null}),
        json!({"exp": now - 100}),
        json!({"exp": null}),
        json!({"exp": "never"}),
        json!({"nbf": now + 1000}),
    ] {
        let step = start(&server, BINDING, json!({})).await;
        assert_eq!(send(&server, &step, &signed(&key, &step, &wrong)).await, "failure", "{wrong}");
        assert_eq!(verify(&server, &own, json!({}), &wrong).await, "401", "{wrong}");
        assert_eq!(verify(&server, &own, json!({"captureFailure": true}), &wrong).await, "failure", "{wrong}");
    }
    for (node_type, key) in [(BINDING, &key), (SIGNING, &own)] {
        let mut texts = vec!["x".to_owned(), "a.b.c".to_owned(), "e30.e30.".to_owned(), "x".repeat(16_000)];
        for n in 0..2 {
            let step = start(&server, node_type, json!({})).await;
            let [forged, mac] = key.forged(&signed(key, &step, &json!({})));
            assert_eq!(send(&server, &step, if n == 0 { &forged } else { &mac }).await, "failure", "{node_type} {n}");
            texts.push(forged);
        }
        for text in texts {
            let step = start(&server, node_type, json!({})).await;
            assert_eq!(send(&server, &step, &text).await, "failure", "{node_type} {text}");
        }
    }
    // Keys that are none, have no id, or are secret.
    let secret = with(key.jwk(), &json!({"d": "AQ"}));
    for jwk in
        [json!(null), json!("k"), json!({"kty": "oct", "k": "AQ"}), with(key.jwk(), &json!({"kid": null})), secret]
    {
        let step = start(&server, BINDING, json!({})).await;
        let now = clock::now().unix_secs();
        let claims = json!({"sub": output(&step, "userId"), "iss": APP, "challenge": output(&step, "challenge"),
            "exp": now + 60});
        assert_eq!(
            send(&server, &step, &key.sign(json!({"kid": "new", "jwk": jwk}), &claims)).await,
            "failure",
            "{jwk}"
        );
    }
    assert_eq!(bound(&server).len(), 1);
    server.store_user("demo", json!({BOUND_DEVICES: bound(&server), "inetUserStatus": ["Inactive"]})).await;
    assert_eq!(outcome(&start(&server, SIGNING, json!({})).await), "401");
    assert_eq!(outcome(&start(&server, BINDING, json!({})).await), "401");
}

#[apply(async_test!)]
async fn apps_report_errors_and_are_few() {
    let server = TestServer::for_journeys().await;
    for (error, expected) in [("Abort", "Abort"), ("Timeout", "Timeout"), ("success", "failure"), ("x", "failure")] {
        let step = start(&server, BINDING, json!({})).await;
        let reply = server.submit(&step, &["".into(), "".into(), "".into(), error.into()]).await;
        assert_eq!(outcome(&reply), expected, "{error}");
    }
    assert_eq!(bind(&server, &DeviceKey::new("1"), json!({"maxSavedDevices": 2})).await, "success");
    // A new factor ends the journeys that began before it.
    let (one, two) = (start(&server, BINDING, json!({"maxSavedDevices": 2})).await, DeviceKey::new("2"));
    assert_eq!(bind(&server, &DeviceKey::new("3"), json!({"maxSavedDevices": 2})).await, "success");
    assert_eq!(send(&server, &one, &signed(&two, &one, &json!({}))).await, "401");
    assert_eq!(outcome(&start(&server, BINDING, json!({"maxSavedDevices": 2})).await), "exceedDeviceLimit");
    assert_eq!(outcome(&start(&server, BINDING, json!({"attestation": true})).await), "401", "it cannot be checked");
    let step = start(&server, SIGNING, json!({})).await;
    assert_eq!(outcome(&server.submit(&step, &["".into(), "Unsupported".into()]).await), "Unsupported");
}

/// The app chooses the user.
#[apply(async_test!)]
async fn an_app_signs_in_its_own_user_only() {
    let server = TestServer::for_journeys().await;
    server.store_user("babs", json!({})).await;
    let key = DeviceKey::new("k");
    assert_eq!(bind(&server, &key, json!({})).await, "success");
    let config = json!({"applicationIds": [APP]});
    let ends = [("success", "SUCCESS"), ("failure", "FAILURE"), ("noDeviceRegistered", "FAILURE")];
    server.tree("Free", &[("sign", SIGNING, config, &ends)]).await;
    let sign = async |user: &str| {
        let step = server.start_journey("Free").await;
        let now = clock::now().unix_secs();
        let claims = json!({"sub": user, "iss": APP, "challenge": output(&step, "challenge"), "exp": now + 60});
        server.submit(&step, &[key.sign(json!({"kid": "k"}), &claims).into(), "".into()]).await
    };
    let session = token(&sign("id=demo,ou=user,ou=am-config").await);
    let caller = lookup_session(&server.app, &session).expect("a session");
    assert_eq!(caller.name(), "demo");
    for user in
        ["id=babs,ou=user,ou=am-config", "id=amadmin,ou=user,ou=am-config", "id=k,ou=agent,ou=am-config", "demo"]
    {
        assert_eq!(sign(user).await.status, 401, "{user}");
    }
}

/// Without a challenge of the server, the log decides whether a signature is new.
#[apply(async_test!)]
async fn signed_data_counts_once() {
    let server = TestServer::for_journeys().await;
    let key = DeviceKey::new("k");
    assert_eq!(bind(&server, &key, json!({})).await, "success");
    let config = json!({"challenge": false, "sharedStateAttribute": "username"});
    let step = start(&server, SIGNING, config.clone()).await;
    assert_eq!(output(&step, "challenge"), "demo");
    let jws = signed(&key, &step, &json!({}));
    assert_eq!(send(&server, &step, &jws).await, "success");
    assert_eq!(send(&server, &start(&server, SIGNING, config.clone()).await, &jws).await, "401");
    let far = json!({"exp": clock::now().unix_secs() + 1_000_000});
    assert_eq!(verify(&server, &key, config, &far).await, "401", "it could be used again one day");
    let nothing = json!({"challenge": false, "sharedStateAttribute": "amount"});
    assert_eq!(outcome(&start(&server, SIGNING, nothing).await), "401");
}

#[apply(async_test!)]
async fn an_app_is_stored_later_on_request() {
    let server = TestServer::for_journeys().await;
    let config = json!({"applicationIds": [APP], "postponeDeviceProfileStorage": true});
    let before: [Plan<'_>; 3] = [
        ("name", "UsernameCollectorNode", json!({}), &[("outcome", "bind")]),
        ("bind", BINDING, config, &[("success", "sure"), ("failure", "FAILURE")]),
        ("sure", "ChoiceCollectorNode", json!({"choices": ["yes"], "prompt": "sure"}), &[("yes", "node")]),
    ];
    server.outcome_tree(&before, "DeviceBindingStorageNode", json!({}), &OUTCOMES).await;
    let key = DeviceKey::new("k");
    for (expected, n) in [("true", 1), ("false", 1)] {
        let step = server.submit(&server.start_journey("Asks").await, &["demo".into()]).await;
        let jws = signed(&key, &step, &json!({}));
        let step = server.submit(&step, &[jws.into(), "".into(), "device-1".into(), "".into()]).await;
        assert_eq!(outcome(&step), "sure");
        assert_eq!(outcome(&server.submit(&step, &[0.into()]).await), expected);
        assert_eq!(bound(&server).len(), n);
    }
    assert_eq!(bound(&server)[0]["deviceName"], "New Device");
    assert_eq!(outcome(&start(&server, "DeviceBindingStorageNode", json!({})).await), "false", "nothing was bound");
}
