//! Tests of secrets that serve as keys, and of changes of a secret.

use super::{
    assertions::{TYPE, claims},
    *,
};
use crate::support::{Response, TestServer};
use quorate_app::clock;
use quorate_crypto::jose::{Mac, jwe::Encryption, jws::sign_with_secret};

const LONG: &str = "a long secret, which is at least as long as the longest hash: 64.";

/// Creates a client that uses [`LONG`] as a key.
async fn client(server: &TestServer, id: &str, over: Value) {
    let verifier = server.app.passwords().hash(LONG).await.expect("hashes");
    let sealed = quorate_app::identity::agent_secret::seal(server.app.keys(), &verifier, LONG).expect("seals");
    let secret = json!({ "_verifier": verifier, "_sealed": sealed,
        "coreOAuth2ClientConfig": { "scopes": ["openid", "read"] },
        "advancedOAuth2ClientConfig": { "tokenEndpointAuthMethod": "client_secret_jwt" },
        "signEncOAuth2ClientConfig": { "tokenEndpointAuthSigningAlgorithm": "RS256" } });
    server.client("/alpha", id, merged(secret, &over)).await;
}

fn by_secret(mac: Mac, secret: &str, claims: &Value) -> String {
    sign_with_secret(mac, secret.as_bytes(), "JWT", claims).expect("signs")
}

async fn ask(server: &TestServer, assertion: &str) -> Response {
    let pairs = [("grant_type", "client_credentials"), ("scope", "read"), ("client_assertion_type", TYPE)];
    server.post_endpoint("access_token", &[&pairs[..], &[("client_assertion", assertion)]].concat()).await
}

#[apply(async_test!)]
async fn a_secret_that_cannot_be_decrypted_does_not_block_its_client() {
    let server = TestServer::for_oauth2().await;
    let of_another_place = server.app.keys().encrypt("another label", LONG.as_bytes()).expect("encrypts");
    client(&server, "c", json!({ "_sealed": of_another_place })).await;

    for attempt in 0..10 {
        let response = ask(&server, &by_secret(Mac::HS256, LONG, &claims("c", &attempt.to_string()))).await;
        assert_eq!(response.oauth2_error(), error(400, "invalid_client", "Client authentication failed"));
    }

    let review = server.admin_get("/global-config/security-review").await.text;
    assert!(review.contains("clients sign or encrypt: 1 (c in realm /alpha)"), "{review}");
}

#[apply(async_test!)]
async fn setting_the_same_secret_again_repairs_one_that_cannot_be_decrypted() {
    let server = TestServer::for_oauth2().await;
    let of_another_place = server.app.keys().encrypt("another label", LONG.as_bytes()).expect("encrypts");
    client(&server, "c", json!({ "_sealed": of_another_place })).await;

    let path = "/realms/root/realms/alpha/realm-config/agents/OAuth2Client/c";
    let settings = json!({
        "coreOAuth2ClientConfig": { "userpassword": LONG, "scopes": ["read"] },
        "advancedOAuth2ClientConfig": { "tokenEndpointAuthMethod": "client_secret_jwt", "grantTypes": ["client_credentials"] },
    });
    let repaired = server.admin_send("PUT", path, settings.clone()).await;
    assert_eq!(repaired.status, 200, "{}", repaired.text);

    let response = ask(&server, &by_secret(Mac::HS256, LONG, &claims("c", "1"))).await;
    assert_eq!(response.status, 200, "{}", response.text);

    // A readable copy is kept.
    assert_eq!(server.admin_send("PUT", path, settings).await.json["_rev"], repaired.json["_rev"]);
}

#[apply(async_test!)]
async fn a_client_signs_with_its_secret() {
    let server = TestServer::for_oauth2().await;
    client(&server, "c", json!({})).await;
    let strict = json!({ "signEncOAuth2ClientConfig": { "tokenEndpointAuthSigningAlgorithm": "HS512" } });
    client(&server, "strict", strict).await;
    let by_key = json!({ "advancedOAuth2ClientConfig": { "tokenEndpointAuthMethod": "private_key_jwt" } });
    client(&server, "by-key", by_key).await;
    server
        .client(
            "/alpha",
            "hashed",
            json!({ "advancedOAuth2ClientConfig": { "tokenEndpointAuthMethod": "client_secret_jwt" } }),
        )
        .await;
    let mut assertion = None;
    for mac in Mac::ALL {
        let signed = by_secret(mac, LONG, &claims("c", mac.name()));
        let reply = ask(&server, &signed).await;
        assert_eq!(reply.status, 200, "{} {}", mac.name(), reply.text);
        assertion = Some(signed);
    }
    let failed = error(400, "invalid_client", "Client authentication failed");
    assert_eq!(ask(&server, &assertion.expect("one")).await.oauth2_error(), failed, "G4: an assertion counts once");
    for (client, mac, secret) in [
        ("c", Mac::HS256, "another secret, which is at least as long as the longest hash: 64"),
        ("strict", Mac::HS256, LONG),
        ("by-key", Mac::HS256, LONG),
        ("hashed", Mac::HS256, LONG),
        ("nobody", Mac::HS256, LONG),
    ] {
        let signed = by_secret(mac, secret, &claims(client, client));
        assert_eq!(ask(&server, &signed).await.oauth2_error(), failed, "{client}");
    }
    assert_eq!(ask(&server, &by_secret(Mac::HS512, LONG, &claims("strict", "x"))).await.status, 200);
}

/// Secrets that sign can be guessed, so wrong ones count as with a password.
#[apply(async_test!)]
async fn guesses_of_a_secret_that_signs_are_stopped() {
    let server = TestServer::for_oauth2().await;
    client(&server, "c", json!({})).await;
    let guess = "a guess that is at least as long as the hash";
    let mut last = 0;
    for attempt in 0..20 {
        let signed = by_secret(Mac::HS256, guess, &claims("c", &attempt.to_string()));
        let pairs = [("grant_type", "client_credentials"), ("client_assertion_type", TYPE)];
        let request = server
            .form_request(&format!("{ALPHA}/access_token"), &[&pairs[..], &[("client_assertion", &signed)]].concat());
        last = request.peer_addr("192.0.2.7:1234".parse().expect("an address")).send().await.status;
    }
    assert_eq!(last, 429);
}

/// The client knows the key, so only the mark of the cluster shows what the cluster has signed.
#[apply(async_test!)]
async fn id_tokens_signed_with_a_secret_come_back_only_from_here() {
    let server = TestServer::for_oauth2().await;
    let over = json!({ "advancedOAuth2ClientConfig": { "tokenEndpointAuthMethod": "client_secret_post" },
        "signEncOAuth2ClientConfig": { "idTokenSignedResponseAlg": "HS256" } });
    client(&server, "c", over).await;
    server.alpha_user("demo").await;
    let session = server.alpha_session("demo").await;
    let code = server.code(&session, "c", "openid", &[]).await;
    let tokens = server.redeem("c", &code, &[("client_secret", LONG)]).await.json();
    let hint = tokens["id_token"].as_str().expect("an ID token");
    let signed = quorate_crypto::jose::UnverifiedJwt::parse(hint).expect("a JWT");
    let said = Value::Object(signed.verify_with_secret(LONG.as_bytes()).expect("the client can verify it").clone());
    let ask = async |hint: &str| {
        let more = [("id_token_hint", hint), ("prompt", "none")];
        server.allow(&session, "c", "openid", &more).await.redirected(CALLBACK).get("error").cloned()
    };
    assert_eq!(ask(hint).await, None);
    let mut forged = said.clone();
    forged["sub"] = json!("somebody");
    let mut unmarked = said.clone();
    unmarked.as_object_mut().expect("an object").remove("forgerock").expect("a mark");
    for own in [forged, unmarked] {
        assert_eq!(ask(&by_secret(Mac::HS256, LONG, &own)).await.as_deref(), Some("invalid_request"), "{own}");
    }
    assert_eq!(ask(&by_secret(Mac::HS256, LONG, &said)).await, None, "it is the same token");
}

#[apply(async_test!)]
async fn a_client_signs_its_requests_with_its_secret() {
    let server = TestServer::for_oauth2().await;
    client(&server, "c", json!({})).await;
    server.alpha_user("demo").await;
    let session = server.alpha_session("demo").await;
    let now = clock::now().unix_secs();
    let said = json!({ "iss": "c", "aud": ISSUER, "exp": now + 60, "scope": "read", "state": "inside" });
    for (secret, expected) in
        [(LONG, None), ("another secret that is long enough for HS256", Some("invalid_request_object"))]
    {
        let object = by_secret(Mac::HS256, secret, &said);
        let answer = server.allow(&session, "c", "read", &[("request", &object)]).await.redirected(CALLBACK);
        assert_eq!(answer.get("error").map(String::as_str), expected, "{answer:?}");
    }
}

#[apply(async_test!)]
async fn a_former_secret_counts_until_its_time() {
    let server = TestServer::for_oauth2().await;
    let former = server.app.passwords().hash("former").await.expect("hashes");
    let until = server.app.views().now() + DurationMs::from_secs(600);
    server.client("/alpha", "c", json!({ "_former": { "verifier": former, "until": until } })).await;
    let ask = async |secret: &str| {
        let pairs = [("grant_type", "client_credentials"), ("scope", "read"), ("client_id", "c")];
        server.post_endpoint("access_token", &[&pairs[..], &[("client_secret", secret)]].concat()).await.status
    };
    // Twice: the second time, the answer comes from the cache.
    for _ in 0..2 {
        assert_eq!([ask(SECRET).await, ask("former").await, ask("other").await], [200, 200, 400]);
    }
    server.advance_clock(601).await;
    assert_eq!([ask(SECRET).await, ask("former").await], [200, 400]);
}

#[apply(async_test!)]
async fn a_client_encrypts_its_requests_with_its_secret() {
    let server = TestServer::for_oauth2().await;
    client(&server, "c", json!({})).await;
    let said = json!({ "iss": "c", "aud": ISSUER, "client_id": "c", "response_type": "code", "scope": "read" });
    let object = by_secret(Mac::HS256, LONG, &said);
    for (wrapping, secret, status) in [("dir", LONG, 201), ("A256KW", LONG, 201), ("A128KW", &LONG[1..], 400)] {
        let how = Encryption::parse(Some(wrapping), None).expect("served");
        let jwe = how.recipient_with_secret(secret.as_bytes()).expect("a key").encrypt(&object, Some("JWT"));
        let (jwe, assertion) = (jwe.expect("encrypts"), by_secret(Mac::HS256, LONG, &claims("c", wrapping)));
        let pairs = [("request", &*jwe), ("client_assertion_type", TYPE), ("client_assertion", &assertion)];
        let reply = server.post_endpoint("par", &pairs).await;
        assert_eq!(reply.status, status, "{wrapping} {}", reply.text);
    }
}
