//! The REST resource `workload-issuers`.

use super::{platform::Authority, *};
use quorate_raft::{Write, formats};

#[apply(async_test!)]
async fn it_is_a_collection_with_revisions_and_history() {
    let server = setup().await;
    let (path, body) = (format!("{ISSUERS}/k8s"), issuer(CLUSTER, &json!({"jwkSet": Key::new("one").set()})));
    let create = format!("{ISSUERS}?_action=create");
    let named = merged(body.clone(), &json!({"_id": "k8s"}));
    let created = server.admin_send("POST", &create, named.clone()).await;
    assert_eq!((created.status, changed(created.json(), &json!({"_rev": null}))), (201, named.clone()));
    assert_eq!(server.admin_get(&path).await.json, created.json);
    assert_eq!(server.admin_send("POST", &create, named).await.status, 409);
    assert_eq!(server.admin_send("POST", &create, body.clone()).await.status, 400);

    let binding = json!({"client": "billing", "claims": {"sub": "billing"}});
    let patch = json!([{"operation": "add", "field": "/clients/-", "value": binding}]);
    assert_eq!(server.admin_send("PATCH", &path, patch).await.json["clients"][1], binding);
    let stale = server.admin("PUT", &path).header("If-Match", created.field("_rev")).json(&body);
    assert_eq!(stale.send().await.status, 412);
    let history = server.admin_send("POST", &format!("{path}?_action=history"), json!({})).await;
    assert_eq!(history.json["result"][0]["content"], body);
    assert_eq!(store(&server, "k8s", created.json()).await.json["clients"], body["clients"]);

    store(&server, "other", json!({"issuer": "https://other.example"})).await;
    let found = server.admin_get(&format!("{ISSUERS}?_queryFilter=issuer%20co%20%22other%22")).await;
    assert_eq!((&found.json["resultCount"], &found.json["result"][0]["clients"]), (&json!(1), &json!([])));
    assert_eq!(server.admin("DELETE", &path).send().await.status, 200);
    assert_eq!(server.admin_get(&path).await.status, 404);
}

#[apply(async_test!)]
async fn bad_input_names_its_field_and_changes_nothing() {
    let server = setup_with(testing::site_settings()).await;
    let (path, key, ca) = (format!("{ISSUERS}/k8s"), Key::new("one"), Authority::new().pem);
    let stored = store(&server, "k8s", issuer(CLUSTER, &json!({}))).await.json;
    let claims = |claims: Value| json!({"clients": [{"client": "orders", "claims": claims}]});
    let with_key = |over: Value| json!({"jwkSet": {"keys": [merged(key.jwk("sig"), &over)]}});
    let private_key = rcgen::KeyPair::generate().expect("a key").serialize_pem();
    for (over, field) in [
        (json!({"jwks_uri": "https://a.example"}), "jwks_uri"),
        (json!({"bearerToken-encrypted": "x"}), "bearerToken-encrypted"),
        (json!({"issuer": null}), "issuer"),
        (json!({"issuer": 7}), "issuer"),
        (json!({"issuer": "https://a.example "}), "issuer"),
        (json!({"issuer": "http://a.example"}), "issuer"),
        (json!({"issuer": "kubernetes/serviceaccount"}), "issuer"),
        (json!({"issuer": "spiffe://example.org"}), "issuer"),
        (json!({"issuer": "spiffe://example.org/ns", "jwkSet": key.set()}), "issuer"),
        (json!({"issuer": ISSUER}), "issuer"),
        (json!({"issuer": ISSUER.replace("alpha", "beta")}), "issuer"),
        (json!({"clients": {}}), "clients"),
        (json!({"clients": ["orders"]}), "clients[0]"),
        (json!({"clients": [{"client": "orders"}]}), "clients[0].claims"),
        (json!({"clients": [{"client": "orders", "sub": "x"}]}), "clients[0].sub"),
        (json!({"clients": [{"client": "absent", "claims": {"sub": "x"}}]}), "clients[0].client"),
        (claims(json!({})), "clients[0].claims"),
        (claims(json!({"aud": ISSUER})), "clients[0].claims"),
        (claims(json!({"sub": null})), r#"clients[0].claims["sub"]"#),
        (claims(json!({"/a~2": "x"})), r#"clients[0].claims["/a~2"]"#),
        (claims(json!({"/a//b": "x"})), r#"clients[0].claims["/a//b"]"#),
        (json!({"jwksUri": "http://a.example/keys"}), "jwksUri"),
        (json!({"jwksUri": "https://user:planted@a.example/keys"}), "jwksUri"),
        (json!({"jwksUri": "https://a.example/keys", "jwkSet": key.set()}), "jwksUri"),
        (json!({"jwkSet": "{"}), "jwkSet"),
        (json!({"jwkSet": key.jwk("sig")}), "jwkSet"),
        (with_key(json!({"use": "x509-svid"})), "jwkSet"),
        (with_key(json!({"d": "planted"})), "jwkSet.keys[0]"),
        (with_key(json!({"x": "AAAA"})), "jwkSet.keys[0]"),
        (json!({"jwkSet": {"keys": [{"kty": "oct", "k": "planted"}]}}), "jwkSet.keys[0]"),
        (json!({"ca": "planted"}), "ca"),
        (json!({"ca": "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----"}), "ca"),
        (json!({"ca": format!("{ca}{private_key}")}), "ca"),
        (json!({"bearerToken": ""}), "bearerToken"),
        (json!({"bearerToken": "planted\r\nHost: x"}), "bearerToken"),
        (json!({"jwksCacheTimeout": 0}), "jwksCacheTimeout"),
    ] {
        let response = server.admin_send("PUT", &path, issuer(CLUSTER, &over)).await;
        assert_eq!(response.status, 400, "{over}");
        let message = response.error().1;
        assert!(message.starts_with(&format!("{field}: ")) && !message.contains("planted"), "{over}: {message}");
    }
    assert_eq!(server.admin_get(&path).await.json, stored);
}

#[apply(async_test!)]
async fn it_needs_realm_admin() {
    let server = TestServer::new().await;
    server.create_user("", "ann").await;
    let ann = server.session(&RealmPath::root(), Kind::User, "ann").await;
    for (privileges, statuses) in [(&["AgentAdmin", "PolicyAdmin"][..], (403, 403)), (&["RealmAdmin"], (201, 200))] {
        server.create_group("", "staff", &["ann"], privileges).await;
        let request = |method: &str| server.rest(method, "/workload-issuers/k8s").session(&ann);
        let written = request("PUT").json(json!({"issuer": CLUSTER})).send().await;
        assert_eq!((written.status, request("GET").send().await.status), statuses);
    }
}

#[apply(async_test!)]
async fn writes_wait_for_format_level_4() {
    let server = setup().await;
    let level_2 = Write { when: Precondition::Any, ..formats::raise_to_level_2() };
    quorate_app::testing::write(&server.app, vec![level_2]).await.expect("is written");
    let response = server.admin_send("PUT", &format!("{ISSUERS}/k8s"), issuer(CLUSTER, &json!({}))).await;
    assert!(response.status == 503 && response.header("Retry-After").is_some(), "{}", response.text);
}
