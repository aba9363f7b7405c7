use crate::support::{
    journeys::{Am, DeviceKey, Plan, output, token, types},
    rest::Reply,
};
use quorate_app::identity::caller;
use quorate_authn::profile::BOUND_DEVICES;
use quorate_base::host;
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
async fn start(am: &Am, node_type: &str, config: Value) -> Reply {
    let before: [Plan<'_>; 1] = [("name", "UsernameCollectorNode", json!({}), &[("outcome", "node")])];
    am.asks(&before, node_type, with(json!({"applicationIds": [APP]}), &config), &OUTCOMES).await;
    am.answer(&am.start("Asks").await, &["demo".into()]).await
}

/// Signs what `step` asks for, as an app does. `more` changes the claims.
fn signed(key: &DeviceKey, step: &Reply, more: &Value) -> String {
    let now = host::now().unix_secs();
    let claims = json!({"sub": output(step, "userId"), "iss": APP, "challenge": output(step, "challenge"),
        "iat": now, "nbf": now, "exp": now + 60});
    let header = match types(step)[..] {
        ["DeviceBindingCallback"] => json!({"kid": key.kid, "jwk": key.jwk()}),
        _ => json!({"kid": key.kid}),
    };
    key.sign(header, &with(claims, more))
}

/// Returns the outcome that a question names, or the status of an error.
fn outcome(reply: &Reply) -> String {
    if reply.status == 200 { output(reply, "prompt").to_owned() } else { reply.status.to_string() }
}

async fn send(am: &Am, step: &Reply, jws: &str) -> String {
    let answers = match types(step)[..] {
        ["DeviceBindingCallback"] => vec![jws.into(), "Pixel".into(), "device-1".into(), "".into()],
        _ => vec![jws.into(), "".into()],
    };
    outcome(&am.answer(step, &answers).await)
}

/// Binds an app to `demo`.
async fn bind(am: &Am, key: &DeviceKey, config: Value) -> String {
    let step = start(am, BINDING, config).await;
    send(am, &step, &signed(key, &step, &json!({}))).await
}

async fn verify(am: &Am, key: &DeviceKey, config: Value, more: &Value) -> String {
    let step = start(am, SIGNING, config).await;
    if types(&step) != ["DeviceSigningVerifierCallback"] {
        return outcome(&step);
    }
    send(am, &step, &signed(key, &step, more)).await
}

fn bound(am: &Am) -> Vec<Value> {
    am.profile("demo").get(BOUND_DEVICES).and_then(Value::as_array).cloned().unwrap_or_default()
}

#[actix_web::test]
async fn an_app_is_bound_to_a_user_and_signs_for_them() {
    let am = Am::new().await;
    let (key, other) = (DeviceKey::new("k1"), DeviceKey::new("k1"));
    assert_eq!(verify(&am, &key, json!({}), &json!({})).await, "noDeviceRegistered");
    assert_eq!(bind(&am, &key, json!({})).await, "success");
    assert_eq!(bind(&am, &other, json!({})).await, "failure", "the id belongs to another key");
    assert_eq!(verify(&am, &key, json!({}), &json!({})).await, "success");
    assert_eq!(verify(&am, &other, json!({}), &json!({})).await, "failure");
    assert_eq!(verify(&am, &DeviceKey::new("k2"), json!({}), &json!({})).await, "keyNotFound");

    // Apps know the universal id only.
    let place = "/realms/root/users/id%3Ddemo%2Cou%3Duser%2Cou%3Dam-config/devices/2fa/binding";
    let listed = am.rig.get(&format!("{place}?_queryFilter=true")).await;
    let device = &listed.json["result"][0];
    assert_eq!((&device["uuid"], &device["deviceName"]), (&json!("k1"), &json!("Pixel")), "{}", listed.text);
    assert_eq!((&device["deviceId"], &device["key"]), (&json!("device-1"), &key.jwk()));
    am.user("babs", json!({})).await;
    for (user, status) in [("babs", 403), ("demo", 200), ("demo", 404)] {
        let session = am.rig.session(&RealmPath::root(), Kind::User, user).await;
        let gone = am.rig.ask("DELETE", &format!("{place}/k1")).session(&session).go().await;
        assert_eq!(gone.status, status, "{}", gone.text);
    }
    assert!(bound(&am).is_empty());
    assert_eq!(verify(&am, &key, json!({}), &json!({})).await, "noDeviceRegistered");
}

#[actix_web::test]
async fn hostile_answers_bind_nothing_and_prove_nothing() {
    let am = Am::new().await;
    let (own, key) = (DeviceKey::new("own"), DeviceKey::new("new"));
    assert_eq!(bind(&am, &own, json!({})).await, "success");
    let now = host::now().unix_secs();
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
        let step = start(&am, BINDING, json!({})).await;
        assert_eq!(send(&am, &step, &signed(&key, &step, &wrong)).await, "failure", "{wrong}");
        assert_eq!(verify(&am, &own, json!({}), &wrong).await, "401", "{wrong}");
        assert_eq!(verify(&am, &own, json!({"captureFailure": true}), &wrong).await, "failure", "{wrong}");
    }
    for (node_type, key) in [(BINDING, &key), (SIGNING, &own)] {
        let mut texts = vec!["x".to_owned(), "a.b.c".to_owned(), "e30.e30.".to_owned(), "x".repeat(16_000)];
        for n in 0..2 {
            let step = start(&am, node_type, json!({})).await;
            let [forged, mac] = key.forged(&signed(key, &step, &json!({})));
            assert_eq!(send(&am, &step, if n == 0 { &forged } else { &mac }).await, "failure", "{node_type} {n}");
            texts.push(forged);
        }
        for text in texts {
            let step = start(&am, node_type, json!({})).await;
            assert_eq!(send(&am, &step, &text).await, "failure", "{node_type} {text}");
        }
    }
    // Keys that are none, have no id, or are secret.
    let secret = with(key.jwk(), &json!({"d": "AQ"}));
    for jwk in
        [json!(null), json!("k"), json!({"kty": "oct", "k": "AQ"}), with(key.jwk(), &json!({"kid": null})), secret]
    {
        let step = start(&am, BINDING, json!({})).await;
        let now = host::now().unix_secs();
        let claims = json!({"sub": output(&step, "userId"), "iss": APP, "challenge": output(&step, "challenge"),
            "exp": now + 60});
        assert_eq!(send(&am, &step, &key.sign(json!({"kid": "new", "jwk": jwk}), &claims)).await, "failure", "{jwk}");
    }
    assert_eq!(bound(&am).len(), 1);
    am.user("demo", json!({BOUND_DEVICES: bound(&am), "inetUserStatus": ["Inactive"]})).await;
    assert_eq!(outcome(&start(&am, SIGNING, json!({})).await), "401");
    assert_eq!(outcome(&start(&am, BINDING, json!({})).await), "401");
}

#[actix_web::test]
async fn apps_report_errors_and_are_few() {
    let am = Am::new().await;
    for (error, expected) in [("Abort", "Abort"), ("Timeout", "Timeout"), ("success", "failure"), ("x", "failure")] {
        let step = start(&am, BINDING, json!({})).await;
        let reply = am.answer(&step, &["".into(), "".into(), "".into(), error.into()]).await;
        assert_eq!(outcome(&reply), expected, "{error}");
    }
    assert_eq!(bind(&am, &DeviceKey::new("1"), json!({"maxSavedDevices": 2})).await, "success");
    // Two apps at once: the log decides.
    let (one, two) = (start(&am, BINDING, json!({"maxSavedDevices": 2})).await, DeviceKey::new("2"));
    assert_eq!(bind(&am, &DeviceKey::new("3"), json!({"maxSavedDevices": 2})).await, "success");
    assert_eq!(send(&am, &one, &signed(&two, &one, &json!({}))).await, "exceedDeviceLimit");
    assert_eq!(outcome(&start(&am, BINDING, json!({"maxSavedDevices": 2})).await), "exceedDeviceLimit");
    assert_eq!(outcome(&start(&am, BINDING, json!({"attestation": true})).await), "401", "it cannot be checked");
    let step = start(&am, SIGNING, json!({})).await;
    assert_eq!(outcome(&am.answer(&step, &["".into(), "Unsupported".into()]).await), "Unsupported");
}

/// The app chooses the user.
#[actix_web::test]
async fn an_app_signs_in_its_own_user_only() {
    let am = Am::new().await;
    am.user("babs", json!({})).await;
    let key = DeviceKey::new("k");
    assert_eq!(bind(&am, &key, json!({})).await, "success");
    let config = json!({"applicationIds": [APP]});
    let ends = [("success", "SUCCESS"), ("failure", "FAILURE"), ("noDeviceRegistered", "FAILURE")];
    am.tree("Free", &[("sign", SIGNING, config, &ends)]).await;
    let sign = async |user: &str| {
        let step = am.start("Free").await;
        let now = host::now().unix_secs();
        let claims = json!({"sub": user, "iss": APP, "challenge": output(&step, "challenge"), "exp": now + 60});
        am.answer(&step, &[key.sign(json!({"kid": "k"}), &claims).into(), "".into()]).await
    };
    let session = token(&sign("id=demo,ou=user,ou=am-config").await);
    let caller = caller::session(&am.rig.app, &session).expect("a session");
    assert_eq!(caller.name(), "demo");
    for user in
        ["id=babs,ou=user,ou=am-config", "id=amadmin,ou=user,ou=am-config", "id=k,ou=agent,ou=am-config", "demo"]
    {
        assert_eq!(sign(user).await.status, 401, "{user}");
    }
}

/// Without a challenge of the server, the log decides whether a signature is new.
#[actix_web::test]
async fn signed_data_counts_once() {
    let am = Am::new().await;
    let key = DeviceKey::new("k");
    assert_eq!(bind(&am, &key, json!({})).await, "success");
    let config = json!({"challenge": false, "sharedStateAttribute": "username"});
    let step = start(&am, SIGNING, config.clone()).await;
    assert_eq!(output(&step, "challenge"), "demo");
    let jws = signed(&key, &step, &json!({}));
    assert_eq!(send(&am, &step, &jws).await, "success");
    assert_eq!(send(&am, &start(&am, SIGNING, config.clone()).await, &jws).await, "401");
    let far = json!({"exp": host::now().unix_secs() + 1_000_000});
    assert_eq!(verify(&am, &key, config, &far).await, "401", "it could be used again one day");
    let nothing = json!({"challenge": false, "sharedStateAttribute": "amount"});
    assert_eq!(outcome(&start(&am, SIGNING, nothing).await), "401");
}

#[actix_web::test]
async fn an_app_is_stored_later_on_request() {
    let am = Am::new().await;
    let config = json!({"applicationIds": [APP], "postponeDeviceProfileStorage": true});
    let before: [Plan<'_>; 3] = [
        ("name", "UsernameCollectorNode", json!({}), &[("outcome", "bind")]),
        ("bind", BINDING, config, &[("success", "sure"), ("failure", "FAILURE")]),
        ("sure", "ChoiceCollectorNode", json!({"choices": ["yes"], "prompt": "sure"}), &[("yes", "node")]),
    ];
    am.asks(&before, "DeviceBindingStorageNode", json!({}), &OUTCOMES).await;
    let key = DeviceKey::new("k");
    for (expected, n) in [("true", 1), ("false", 1)] {
        let step = am.answer(&am.start("Asks").await, &["demo".into()]).await;
        let jws = signed(&key, &step, &json!({}));
        let step = am.answer(&step, &[jws.into(), "".into(), "device-1".into(), "".into()]).await;
        assert_eq!(outcome(&step), "sure");
        assert_eq!(outcome(&am.answer(&step, &[0.into()]).await), expected);
        assert_eq!(bound(&am).len(), n);
    }
    assert_eq!(bound(&am)[0]["deviceName"], "New Device");
    assert_eq!(outcome(&start(&am, "DeviceBindingStorageNode", json!({})).await), "false", "nothing was bound");
}
