use crate::support::{Response, TestServer};
use quorate_crypto::keys::{self, Algorithm, Purpose, ring::LABELS};
use serde_json::{Value, json};

const STORES: &str = "/global-config/secrets/stores";
const STORE: &str = "/global-config/secrets/stores/KeyStoreSecretStore/default-keystore";
const MAPPINGS: &str = "/global-config/secrets/stores/KeyStoreSecretStore/default-keystore/mappings";
const TOKENS: &str = "am.services.oauth2.stateless.signing.ES256";
const ID_TOKENS: &str = "am.services.oauth2.oidc.signing.ES256";
const INTERNAL: &str = "am.services.oauth2.jwt.authenticity.signing";

async fn map(server: &TestServer, label: &str, aliases: &[&str]) -> Response {
    server.admin_send("PUT", &format!("{MAPPINGS}/{label}"), json!({"secretId": label, "aliases": aliases})).await
}

fn sign(server: &TestServer, purpose: Purpose, algorithm: Algorithm) -> String {
    let ring = server.app.ring().expect("keys");
    ring.signer(purpose, algorithm).expect("mapped").sign(&json!({"sub": "x"})).expect("signs")
}

fn verifies(server: &TestServer, purpose: Purpose, jws: &str) -> bool {
    server.app.ring().expect("keys").verify(purpose, jws).is_some()
}

fn kid(jws: &str) -> Value {
    use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
    let header = URL_SAFE_NO_PAD.decode(jws.split('.').next().unwrap_or_default()).expect("base64");
    serde_json::from_slice::<Value>(&header).expect("JSON")["kid"].clone()
}

fn published(server: &TestServer) -> Vec<Value> {
    server.app.ring().expect("keys").published().map(|key| key["kid"].clone()).collect()
}

#[apply(async_test!)]
async fn the_store_and_its_mappings_are_those_of_the_reference() {
    let server = TestServer::new().await;
    let store = server.admin_get(STORE).await;
    assert_eq!((store.status, &store.json["_id"]), (200, &json!("default-keystore")), "{}", store.text);
    let aliases: Vec<&str> =
        store.json["keys"].as_array().into_iter().flatten().filter_map(|key| key["alias"].as_str()).collect();
    assert_eq!(aliases.len(), 3);
    for alias in ["rsajwtsigningkey", "es256test", "hmacsigningtest"] {
        assert!(aliases.contains(&alias), "{alias}");
    }
    let listed = server.admin_get(&format!("{MAPPINGS}?_queryFilter=true")).await.json;
    assert_eq!(listed["resultCount"], LABELS.len());
    let one = server.admin_get(&format!("{MAPPINGS}/{TOKENS}")).await;
    assert_eq!((&one.json["_id"], &one.json["secretId"]), (&json!(TOKENS), &json!(TOKENS)));
    assert_eq!(one.json["aliases"], json!(["es256test"]));
    let same = map(&server, TOKENS, &["es256test"]).await;
    assert_eq!((same.status, &same.json), (200, &one.json), "what was read can be written");
    let act = |path: String| {
        let server = &server;
        async move { server.admin_send("POST", &path, json!({})).await }
    };
    let all = act(format!("{STORES}?_action=nextdescendents")).await.json;
    assert_eq!(all["result"][0]["_type"]["_id"], "KeyStoreSecretStore");
    let below = act(format!("{STORE}?_action=nextdescendents")).await.json;
    assert_eq!(below["result"][0], server.admin_get(&format!("{MAPPINGS}/{}", LABELS[0].name)).await.json);
    assert_eq!(act(format!("{STORES}?_action=getCreatableTypes")).await.json, json!({"result": []}));
    assert_eq!(act(format!("{MAPPINGS}?_action=getType")).await.json["_id"], "mappings");
    let schema = act(format!("{MAPPINGS}?_action=schema")).await.json;
    assert_eq!(schema["properties"]["secretId"]["enum"].as_array().map(Vec::len), Some(LABELS.len()));
    assert_eq!(
        act("/realms/root/realm-config/secrets/stores?_action=nextdescendents".into()).await.json,
        json!({"result": []})
    );
    assert_eq!(
        server.admin_get("/realms/root/realm-config/secrets/stores?_queryFilter=true").await.json["resultCount"],
        0
    );
    assert_eq!(server.admin_get(&format!("{STORES}/KeyStoreSecretStore/other")).await.error(), (404, "Not Found"));
    assert_eq!(
        server.admin_get(&format!("{STORES}/KeyStoreSecretStore?_queryFilter=true")).await.json["resultCount"],
        1
    );
    let own = format!("{STORES}/KeyStoreSecretStore/default-keystore");
    let before = server.admin_get(&own).await.json;
    assert_eq!(server.admin_send("PUT", &own, json!({"storetype": "QUORATE", "keys": []})).await.json, before);
    assert_eq!(server.admin_send("PUT", &own, json!({"storetype": "JCEKS"})).await.status, 501);
    let other = server.admin_send("PUT", &format!("{STORES}/KeyStoreSecretStore/other"), json!({})).await;
    assert_eq!(other.error(), (501, "Operation is not supported."));
    assert_eq!(server.admin_get(&format!("{STORES}/HsmSecretStore")).await.status, 404);
}

/// Key rotation: the new key signs; signatures of the old one are valid until it is removed.
#[apply(async_test!)]
async fn a_label_is_rotated() {
    let server = TestServer::new().await;
    let (tokens, es256) = (Purpose::ClientBasedTokens, Algorithm::ES256);
    let old = sign(&server, tokens, es256);
    let id_token = sign(&server, Purpose::OpenId, es256);
    assert_eq!(kid(&old), kid(&id_token), "one key for both, as in the reference");

    let rotated = map(&server, TOKENS, &["es256-2027", "es256test"]).await;
    assert_eq!(
        (rotated.status, &rotated.json["aliases"]),
        (200, &json!(["es256-2027", "es256test"])),
        "{}",
        rotated.text
    );
    let new = sign(&server, tokens, es256);
    assert_ne!(kid(&new), kid(&old));
    assert!(verifies(&server, tokens, &old) && verifies(&server, tokens, &new), "both are valid");
    assert!(published(&server).contains(&kid(&new)) && published(&server).contains(&kid(&old)));
    assert_eq!(kid(&sign(&server, Purpose::OpenId, es256)), kid(&id_token), "another label is another matter");

    assert_eq!(map(&server, TOKENS, &["es256-2027"]).await.status, 200);
    assert!(!verifies(&server, tokens, &old) && verifies(&server, tokens, &new));
    assert!(verifies(&server, Purpose::OpenId, &id_token), "its label still has the key");
    assert!(published(&server).contains(&kid(&id_token)));

    // A key is deleted with the last label that uses it. The same alias then names a new key.
    assert_eq!(map(&server, ID_TOKENS, &["es256-2027"]).await.status, 200);
    assert!(!verifies(&server, Purpose::OpenId, &id_token));
    assert!(!published(&server).contains(&kid(&id_token)));
    assert_eq!(map(&server, TOKENS, &["es256-2027", "es256test"]).await.status, 200);
    assert!(!verifies(&server, tokens, &old) && verifies(&server, tokens, &new));

    // A label without keys cannot sign, and no signature is valid.
    let deleted = server.admin("DELETE", &format!("{MAPPINGS}/{TOKENS}")).send().await;
    assert_eq!((deleted.status, &deleted.json["_id"]), (200, &json!(TOKENS)));
    assert_eq!(server.admin_get(&format!("{MAPPINGS}/{TOKENS}")).await.error(), (404, "Not Found"));
    assert!(server.app.ring().expect("keys").signer(tokens, es256).is_err());
    assert!(!verifies(&server, tokens, &new));
    let created = server
        .admin_send("POST", &format!("{MAPPINGS}?_action=create"), json!({"secretId": TOKENS, "aliases": ["a"]}))
        .await;
    assert_eq!(created.status, 201, "{}", created.text);
    let again = server
        .admin_send("POST", &format!("{MAPPINGS}?_action=create"), json!({"secretId": TOKENS, "aliases": ["a"]}))
        .await;
    assert_eq!(again.error(), (409, "Unable to save config: Service already exists"));
    assert_eq!(kid(&sign(&server, tokens, es256)), published(&server)[published(&server).len() - 1]);
}

/// Rotation of the internal key: the active key signs; data signed by the old one is readable until that key is
/// deleted.
#[apply(async_test!)]
async fn the_internal_key_is_rotated() {
    let server = TestServer::new().await;
    let sign = || {
        let ring = server.app.ring().expect("keys");
        keys::signing_key(&ring, Algorithm::HS256).expect("a key").sign(&json!({"a": 1})).expect("signs")
    };
    let old = sign();
    let reads = |jws: &str| keys::verify(&server.app.ring().expect("keys"), jws).is_some();
    assert_eq!(map(&server, INTERNAL, &["hs-2", "hmacsigningtest"]).await.status, 200);
    let new = sign();
    assert_ne!(kid(&new), kid(&old));
    assert!(reads(&old) && reads(&new));
    assert_eq!(map(&server, "am.services.oauth2.stateless.signing.HMAC", &["hs-2"]).await.status, 200);
    assert_eq!(map(&server, INTERNAL, &["hs-2"]).await.status, 200);
    assert!(!reads(&old) && reads(&new));
    let refused = server.admin("DELETE", &format!("{MAPPINGS}/{INTERNAL}")).send().await;
    assert_eq!(refused.status, 409);
}

#[apply(async_test!)]
async fn what_cannot_be_mapped_is_refused() {
    let server = TestServer::new().await;
    let before = server.admin_get(STORE).await.json;
    let path = format!("{MAPPINGS}/{TOKENS}");
    for (body, label) in [
        (json!({"aliases": []}), "Aliases"),
        (json!({"aliases": "es256test"}), "Aliases"),
        (json!({"aliases": [1]}), "Aliases"),
        (json!({"aliases": ["a", "a"]}), "Aliases"),
        (json!({"aliases": ["../a"]}), "Aliases"),
        (json!({"aliases": [""]}), "Aliases"),
        (json!({"aliases": ["x".repeat(65)]}), "Aliases"),
        (json!({"aliases": (0..11).map(|n| format!("a{n}")).collect::<Vec<_>>()}), "Aliases"),
        (json!({"aliases": ["rsajwtsigningkey"]}), "Aliases"),
        (json!({"secretId": ID_TOKENS, "aliases": ["a"]}), "Secret ID"),
        (json!({}), "Aliases"),
    ] {
        let reply = server.admin_send("PUT", &path, body).await;
        assert_eq!(reply.error(), (400, format!("Data validation failed for the attribute, {label}").as_str()));
    }
    let unknown = server.admin_send("PUT", &path, json!({"aliases": ["a"], "key": "x"})).await;
    assert_eq!(unknown.error(), (400, "Invalid attribute specified."));
    let label = server.admin_send("PUT", &format!("{MAPPINGS}/am.nosuch"), json!({"aliases": ["a"]})).await;
    assert_eq!(label.error(), (400, "Data validation failed for the attribute, Secret ID"));
    assert_eq!(server.admin_get(STORE).await.json, before, "and nothing changed");

    // Two administrators write the same revision.
    let tag = server.admin_get(&path).await.header("ETag").expect("a tag").to_owned();
    let (a, b) = (json!({"aliases": ["a", "es256test"]}), json!({"aliases": ["b", "es256test"]}));
    let (a, b) = futures_util::join!(
        server.admin("PUT", &path).header("If-Match", &tag).json(&a).send(),
        server.admin("PUT", &path).header("If-Match", &tag).json(&b).send(),
    );
    let mut statuses = [a.status, b.status];
    statuses.sort_unstable();
    assert_eq!(statuses, [200, 412]);
    // Concurrent changes of two labels change the same document; both succeed.
    let (a, b) = futures_util::join!(map(&server, TOKENS, &["t"]), map(&server, ID_TOKENS, &["i"]));
    assert_eq!([a.status, b.status], [200, 200], "{} {}", a.text, b.text);
    assert_eq!(server.admin_get(&path).await.json["aliases"], json!(["t"]));
    assert_eq!(server.admin_get(&format!("{MAPPINGS}/{ID_TOKENS}")).await.json["aliases"], json!(["i"]));
}

/// G5: private keys are never returned.
#[apply(async_test!)]
async fn no_key_is_shown() {
    let server = TestServer::new().await;
    let ring =
        server.app.document(&quorate_raft::RealmPath::root(), quorate_raft::Kind::Keys, keys::RING).expect("a ring");
    let sealed: Vec<String> = ring.json()["keys"]
        .as_array()
        .into_iter()
        .flatten()
        .filter_map(|key| key["sealed"].as_str().map(str::to_owned))
        .collect();
    assert_eq!(sealed.len(), 4);
    for text in [
        server.admin_get(STORE).await.text,
        server.admin_get(&format!("{STORES}?_queryFilter=true")).await.text,
        server.admin_send("POST", &format!("{STORES}?_action=nextdescendents"), json!({})).await.text,
        server.admin_get(&format!("{MAPPINGS}?_queryFilter=true")).await.text,
    ] {
        assert!(text.contains("_id") && !text.contains("sealed"), "{text}");
        assert!(sealed.iter().all(|sealed| !text.contains(sealed.as_str())));
    }
}

/// Nobody may get a signature of a key that he cannot know yet.
#[apply(async_test!)]
async fn a_planned_rotation_publishes_waits_signs_and_retires() {
    let server = TestServer::new().await;
    let (tokens, es256) = (Purpose::ClientBasedTokens, Algorithm::ES256);
    let old = sign(&server, tokens, es256);
    let rotate =
        async |body: Value| server.admin_send("POST", &format!("{MAPPINGS}/{TOKENS}?_action=rotate"), body).await;
    assert_eq!(rotate(json!({"publishSeconds": -1})).await.status, 400);
    let begun = rotate(json!({"publishSeconds": 600, "keepSeconds": 600})).await;
    assert_eq!(begun.status, 200, "{}", begun.text);
    assert_eq!(rotate(json!({})).await.status, 409, "one at a time");
    let new = begun.json["aliases"][1].clone();
    assert_eq!(begun.json["aliases"], json!(["es256test", new]));
    let later = async |seconds: u64| {
        server.consensus.clock_offset_ms.fetch_add(seconds * 1000, std::sync::atomic::Ordering::Relaxed);
        server.app.tick().await.expect("ticks");
        quorate_rest::stores::advance(&server.app).await.expect("advances");
    };
    later(300).await;
    assert_eq!(kid(&sign(&server, tokens, es256)), kid(&old));
    assert_eq!(published(&server).len(), 3);
    later(301).await;
    let next = sign(&server, tokens, es256);
    assert_ne!(kid(&next), kid(&old));
    assert!(verifies(&server, tokens, &old) && verifies(&server, tokens, &next));
    later(600).await;
    assert!(!verifies(&server, tokens, &old) && verifies(&server, tokens, &next));
    assert_eq!(server.admin_get(&format!("{MAPPINGS}/{TOKENS}")).await.json["aliases"], json!([new]));

    // What an administrator maps by hand counts.
    rotate(json!({"publishSeconds": 600})).await;
    map(&server, TOKENS, &["mine"]).await;
    later(601).await;
    assert_eq!(server.admin_get(&format!("{MAPPINGS}/{TOKENS}")).await.json["aliases"], json!(["mine"]));
}

/// G10: release 0.1 made no such key.
#[apply(async_test!)]
async fn the_key_that_decrypts_is_added_to_an_old_ring_is_rotated_and_never_signs() {
    use quorate_crypto::{
        jose::{KeySet, PublicKey, jwe::Encryption},
        keys::ring::RSA_DECRYPTION,
    };
    let server = TestServer::new().await;
    let (label, alias) = (RSA_DECRYPTION.name, RSA_DECRYPTION.alias);
    let ring = || server.app.ring().expect("keys");
    let encrypt = || {
        let keys = KeySet::of(ring().published_others().filter_map(|jwk| PublicKey::parse(&jwk)));
        Encryption::parse(Some("RSA-OAEP-256"), None)?.recipient(&keys)?.encrypt("text", None).ok()
    };
    let ring_key = quorate_raft::DocumentKey::new(&"/".into(), quorate_raft::Kind::Keys, quorate_crypto::keys::RING);
    let mut stored = server.app.views().entry(&ring_key).expect("stored").json().clone();
    stored["keys"].as_array_mut().expect("keys").retain(|key| key["alias"] != alias);
    let write = quorate_app::app::put(ring_key, quorate_raft::Precondition::Any, &stored, Vec::new(), false);
    quorate_app::testing::write(&server.app, vec![write]).await.expect("writes");
    assert_eq!(encrypt(), None);
    quorate_rest::stores::advance(&server.app).await.expect("adds it");
    let old = encrypt().expect("a key");

    assert_eq!(map(&server, label, &["rsajwtsigningkey"]).await.status, 400);
    assert_eq!(map(&server, "am.services.oauth2.oidc.signing.RSA", &[alias]).await.status, 400);
    assert_eq!(map(&server, label, &["next", alias]).await.status, 200);
    let new = encrypt().expect("a key");
    let opened = || [&old, &new].map(|jwe| ring().decrypt(jwe).is_some());
    assert_eq!(opened(), [true, true]);
    assert_eq!(map(&server, label, &["next"]).await.status, 200);
    assert_eq!(opened(), [false, true]);

    assert_eq!(server.admin("DELETE", &format!("{MAPPINGS}/{label}")).send().await.status, 200);
    quorate_rest::stores::advance(&server.app).await.expect("has nothing to do");
    assert_eq!(encrypt(), None, "a deleted label stays deleted");
}
