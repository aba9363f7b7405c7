use crate::support::{
    Response, TestServer,
    journeys::{DeviceKey, PASSWORD, output, token},
};
use base64::{Engine, engine::general_purpose::STANDARD};
use quorate_app::{clock, identity::caller::Role, testing::lookup_session};
use serde_json::{Value, json};

/// Returns the line of a key in the file `authorized_keys`.
fn line(key: &DeviceKey) -> String {
    let part = |part: &[u8]| [&u32::try_from(part.len()).expect("short").to_be_bytes(), part].concat();
    let blob = [part(b"ssh-ed25519"), part(key.pair.public_key_raw())].concat();
    format!("ssh-ed25519 {} me@example.com", STANDARD.encode(blob))
}

async fn tree(server: &TestServer, keys: &str) {
    let ends = [("true", "SUCCESS"), ("false", "FAILURE")];
    server.tree("Amster", &[("key", "AmsterJwtDecisionNode", json!({"authorizedKeys": keys}), &ends)]).await;
}

fn signed(key: &DeviceKey, step: &Response, more: &Value) -> String {
    assert_eq!(output(step, "id"), "jwt");
    let mut claims = json!({"sub": "amAdmin", "nonce": output(step, "value"), "exp": clock::now().unix_secs() + 60});
    for (name, value) in more.as_object().into_iter().flatten() {
        claims[name] = value.clone();
    }
    key.sign(json!({"kid": key.kid}), &claims)
}

#[apply(async_test!)]
async fn the_owner_of_a_key_signs_in() {
    let server = TestServer::for_journeys().await;
    let (key, other) = (DeviceKey::new("k"), DeviceKey::new("k"));
    tree(&server, &format!("# mine\n{}\n{}", line(&DeviceKey::new("x")), line(&key))).await;
    let send = async |key: &DeviceKey, more: Value| {
        let step = server.start_journey("Amster").await;
        server.submit(&step, &[signed(key, &step, &more).into()]).await
    };
    let session = token(&send(&key, json!({})).await);
    assert_eq!(lookup_session(&server.app, &session).expect("a session").role, Role::Administrator);
    assert_eq!(send(&other, json!({})).await.status, 401);
    for wrong in [
        json!({"nonce": "mine"}),
        json!({"nonce": null}),
        json!({"exp": clock::now().unix_secs() - 100}),
        json!({"exp": "never"}),
        json!({"sub": null}),
        json!({"sub": ""}),
        json!({"sub": "nobody"}),
    ] {
        assert_eq!(send(&key, wrong.clone()).await.status, 401, "{wrong}");
    }
    for n in 0..2 {
        let step = server.start_journey("Amster").await;
        let forged = &key.forged(&signed(&key, &step, &json!({})))[n];
        assert_eq!(server.submit(&step, &[forged.as_str().into()]).await.status, 401, "{forged}");
    }
    let step = server.start_journey("Amster").await;
    assert_eq!(server.submit(&step, &["x".repeat(16_000).into()]).await.status, 401);
}

/// Nobody reads files of the server by writing a tree.
#[apply(async_test!)]
async fn a_path_is_no_key() {
    let server = TestServer::for_journeys().await;
    for keys in ["", "/home/am/.ssh/authorized_keys"] {
        tree(&server, keys).await;
        assert_eq!(server.start_journey("Amster").await.status, 401, "{keys}");
    }
}

#[apply(async_test!)]
async fn a_key_does_not_change_who_has_signed_in() {
    let server = TestServer::for_journeys().await;
    let key = DeviceKey::new("k");
    let before = [
        ("name", "UsernameCollectorNode", json!({}), &[("outcome", "password")][..]),
        ("password", "PasswordCollectorNode", json!({}), &[("outcome", "decide")][..]),
        ("decide", "DataStoreDecisionNode", json!({}), &[("true", "node"), ("false", "FAILURE")][..]),
    ];
    server
        .outcome_tree(&before, "AmsterJwtDecisionNode", json!({"authorizedKeys": line(&key)}), &["true", "false"])
        .await;
    for (name, status) in [("demo", 200), ("amAdmin", 401)] {
        let step = server.submit(&server.start_journey("Asks").await, &["demo".into()]).await;
        let step = server.submit(&step, &[PASSWORD.into()]).await;
        let reply = server.submit(&step, &[signed(&key, &step, &json!({"sub": name})).into()]).await;
        assert_eq!(reply.status, status, "{}", reply.text);
    }
}
