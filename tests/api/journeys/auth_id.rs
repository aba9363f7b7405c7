use crate::support::{
    TestServer,
    journeys::{PASSWORD, filled_in, named, token, types},
};
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD as BASE64};
use futures_util::future::join_all;
use quorate_app::{app::put, testing};
use quorate_authn::journey::auth_id::{MAX_AUTH_ID_BYTES, MAX_STATE_BYTES, open};
use quorate_crypto::keys::RING;
use quorate_raft::{DocumentKey, Kind, Precondition, RealmPath, Timestamp};
use serde_json::{Value, json};
use std::sync::atomic::Ordering;

fn auth_id(step: &crate::support::Response) -> String {
    step.json["authId"].as_str().expect("an authId").to_owned()
}

fn claims(auth_id: &str) -> Value {
    let part = auth_id.split('.').nth(1).expect("claims");
    serde_json::from_slice(&BASE64.decode(part).expect("base64url")).expect("JSON")
}

/// Tests the format of an `authId`.
#[apply(async_test!)]
async fn an_auth_id_looks_as_in_am() {
    let server = TestServer::for_journeys().await;
    let first = auth_id(&server.start_journey("Example").await);
    let header = BASE64.decode(first.split('.').next().expect("a header")).expect("base64url");
    assert_eq!(header, br#"{"typ":"JWT","alg":"HS256"}"#);
    let known = claims(&first);
    let otk = known["otk"].as_str().expect("an otk");
    assert_eq!(otk.len(), 26);
    assert!(otk.bytes().all(|byte| byte.is_ascii_digit() || (b'a'..=b'v').contains(&byte)));
    assert_eq!((&known["authIndexType"], &known["authIndexValue"]), (&json!("service"), &json!("Example")));
    assert_eq!(known["realm"], "/");
    assert_eq!(known["exp"].as_u64().zip(known["iat"].as_u64()).map(|(exp, iat)| exp - iat), Some(300));
    let reference = known["sessionId"].as_str().expect("a reference");
    assert!(reference.starts_with("*AAJTSQACMDEABHR5cGUACEpXVF9BVVRIAAJTMQAA*eyJ0eXAi"));
    let again = claims(&auth_id(&server.start_journey("Example").await));
    assert_ne!(again["otk"], known["otk"]);
    let default = claims(&auth_id(&server.authenticate("").send().await));
    assert_eq!((default.get("authIndexType"), default.get("authIndexValue")), (None, None));
}

/// The state is encrypted, and cannot be changed or moved to another `authId`.
#[apply(async_test!)]
async fn the_state_is_nobodys_to_read_or_to_change() {
    let server = TestServer::for_journeys().await;
    let step = server.start_journey("Example").await;
    let first = auth_id(&step);
    let second = auth_id(&server.submit(&step, &[json!("a-name-that-nobody-else-has")]).await);
    let reference = claims(&second)["sessionId"].as_str().expect("a reference").to_owned();
    for part in reference.split(['*', '.']).chain(second.split('.')) {
        let bytes = BASE64.decode(part).unwrap_or_default();
        assert!(!String::from_utf8_lossy(&bytes).contains("a-name-that"), "the state can be read");
    }
    // A change of any byte is detected.
    let told = |auth_id: String| {
        let body = json!({"authId": auth_id, "callbacks": [{"type": "PasswordCallback", "input": [{"value": "x"}]}]});
        let request = server.authenticate("");
        async move { request.json(&body).send().await }
    };
    let bytes = second.as_bytes();
    for at in (0..bytes.len()).step_by(97) {
        let mut changed = bytes.to_vec();
        changed[at] = if changed[at] == b'A' { b'B' } else { b'A' };
        let reply = told(String::from_utf8(changed).expect("text")).await;
        assert_eq!(reply.status, 400, "{}", reply.text);
    }
    // Claims with the signature of another `authId`, without signature, and with other algorithms.
    let invalid = (400, "AuthId JWT Signature not valid");
    let (message, _) = second.rsplit_once('.').expect("a JWS");
    let (_, signature) = first.rsplit_once('.').expect("a JWS");
    assert_eq!(told(format!("{message}.{signature}")).await.error(), invalid);
    assert_eq!(told(format!("{message}.")).await.error(), invalid);
    let none = BASE64.encode(r#"{"typ":"JWT","alg":"none"}"#);
    let body = message.split_once('.').expect("claims").1;
    assert_eq!(told(format!("{none}.{body}.")).await.error(), invalid);
    for (text, why) in [
        ("x", "it has no signature"),
        ("x.y", "it has no claims"),
        ("!.eyJ9.x", "it is not base64url"),
        ("eA.eA.eA", "it is not JSON"),
        (&"x".repeat(MAX_AUTH_ID_BYTES + 1), "it is too long"),
    ] {
        let message = format!("Failed to parse JWT, {why}");
        assert_eq!(told(text.to_owned()).await.error(), (400, message.as_str()));
    }
    let number = server.authenticate("").json(json!({"authId": 7})).send().await;
    assert_eq!(number.error().0, 400);
}

/// A step can be submitted once, whatever the result. So there is one guess per step.
#[apply(async_test!)]
async fn a_step_is_submitted_once() {
    let server = TestServer::for_journeys().await;
    let step = server.start_journey("Example").await;
    let step = server.submit(&step, &[json!("demo")]).await;
    assert_eq!(types(&step), ["PasswordCallback"]);
    // Of many concurrent guesses for one step, including the correct one, only one is verified.
    let guesses = (0..16).map(|n| if n == 7 { json!(PASSWORD) } else { json!(format!("guess {n}")) });
    let bodies: Vec<Value> = guesses.map(|guess| filled_in(&step, &[guess])).collect();
    let replies = join_all(bodies.iter().map(|body| server.authenticate("").json(body).send())).await;
    let looked_at = replies.iter().filter(|reply| reply.json["detail"]["errorCode"] != "110").count();
    assert_eq!(looked_at, 1);
    for reply in replies.iter().filter(|reply| reply.json["detail"]["errorCode"] == "110") {
        assert_eq!(reply.error(), (401, "Session has timed out"));
    }
    let replay = server.submit(&step, &[json!(PASSWORD)]).await;
    assert_eq!(replay.error(), (401, "Session has timed out"));
    // For chains, the status is different.
    let step = server.authenticate("").send().await;
    let body = filled_in(&step, &[json!("demo"), json!(PASSWORD)]);
    assert!(!token(&server.authenticate("").json(&body).send().await).is_empty());
    let replay = server.authenticate("").json(&body).send().await;
    assert_eq!((replay.error(), &replay.json["detail"]["errorCode"]), ((408, "Session has timed out"), &json!("110")));
}

/// A journey expires in log time, independent of a node's clock.
#[apply(async_test!)]
async fn a_journey_ends_with_its_time() {
    let server = TestServer::for_journeys().await;
    let step = server.start_journey("Example").await;
    server.consensus.clock_offset_ms.store(301_000, Ordering::Relaxed);
    let late = server.submit(&step, &[json!("demo")]).await;
    assert_eq!((late.error(), &late.json["detail"]["errorCode"]), ((401, "Session has timed out"), &json!("110")));
    server.consensus.clock_offset_ms.store(0, Ordering::Relaxed);
    let late = server.submit(&step, &[json!("demo")]).await;
    assert_eq!(late.error(), (401, "Session has timed out"), "log time has passed it");
}

/// A step is valid only for its realm and tree.
#[apply(async_test!)]
async fn a_step_goes_on_where_it_began() {
    let server = TestServer::for_journeys().await;
    server.create_realm("alpha").await;
    let step = server.start_journey("Example").await;
    let body = filled_in(&step, &[json!("demo")]);
    let elsewhere = server.authenticate_in("/realms/root/realms/alpha", "").json(&body).send().await;
    assert_eq!(elsewhere.error(), (400, "AuthId JWT Signature not valid"));
    // The rejected request has not used up the step.
    let step = server.authenticate(&named("nosuch")).json(&body).send().await;
    assert_eq!(types(&step), ["PasswordCallback"]);
    // The journey cannot continue after its tree has been disabled.
    server
        .tree_with(&RealmPath::root(), "Example", &[("x", "DebugNode", json!({}), &[])], json!({"enabled": false}))
        .await;
    assert_eq!(server.submit(&step, &[json!(PASSWORD)]).await.error(), (401, "Login failure"));
}

#[apply(async_test!)]
async fn a_state_that_grows_too_large_ends_the_journey() {
    let server = TestServer::for_journeys().await;
    let large = json!({"attributes": {"large": "x".repeat(MAX_STATE_BYTES)}});
    server
        .tree(
            "Large",
            &[
                ("set", "SetStateNode", large, &[("outcome", "name")]),
                ("name", "UsernameCollectorNode", json!({}), &[("outcome", "SUCCESS")]),
            ],
        )
        .await;
    assert_eq!(server.start_journey("Large").await.error(), (401, "Login failure"));
    // The largest allowed state is accepted.
    let fits = json!({"attributes": {"large": "x".repeat(MAX_STATE_BYTES - 2048)}});
    server.put(quorate_raft::Kind::Node, "SetStateNode/Large-set", &fits).await;
    let step = server.start_journey("Large").await;
    assert!(!token(&server.submit(&step, &[json!("demo")]).await).is_empty());
}

/// Keys belong to the cluster, so steps of another cluster are rejected.
#[apply(async_test!)]
async fn a_step_of_another_cluster_is_refused() {
    let server = TestServer::for_journeys().await;
    let (stranger, _) = testing::app().await;
    let keys = stranger.keys().generate().expect("keys");
    let ring = DocumentKey::new(&RealmPath::root(), Kind::Keys, RING);
    testing::write(&stranger, vec![put(ring, Precondition::Present, &keys, Vec::new(), false)])
        .await
        .expect("is written");
    let step = auth_id(&server.start_journey("Example").await);
    let now = Timestamp(0);
    let refused = open(&stranger, &RealmPath::root(), &step, now).err().expect("not ours");
    assert_eq!(refused.message, "AuthId JWT Signature not valid");
    assert!(open(&server.app, &RealmPath::root(), &step, now).is_ok());
}
