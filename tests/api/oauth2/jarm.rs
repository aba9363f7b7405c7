//! Tests of signed authorization responses.

use super::*;

async fn setup() -> (TestServer, String) {
    let server = TestServer::for_oauth2().await;
    let provider = json!({ "advancedOAuth2Config": { "grantTypes": ["authorization_code", "implicit"] } });
    server.write("/alpha", Kind::Service, provider::PROVIDER, provider).await;
    server.client("/alpha", "c", signed_with("ES256", "")).await;
    server.alpha_user("demo").await;
    let session = server.alpha_session("demo").await;
    (server, session)
}

fn signed_with(algorithm: &str, encryption: &str) -> Value {
    json!({ "advancedOAuth2ClientConfig": { "grantTypes": ["authorization_code", "implicit"] },
        "signEncOAuth2ClientConfig": { "authorizationResponseSigningAlgorithm": algorithm,
            "authorizationResponseEncryptionAlgorithm": encryption } })
}

/// Returns the algorithm and the claims of the only parameter of a response.
fn opened(server: &TestServer, answer: &BTreeMap<String, String>) -> (String, Value) {
    assert_eq!(answer.keys().collect::<Vec<_>>(), ["response"], "nothing beside the JWT");
    let jwt = &answer["response"];
    let claims = quorate_crypto::keys::verify(&server.app.ring().expect("keys"), jwt).expect("verifies");
    let header = jwt.split('.').next().expect("a header");
    let header = base64::Engine::decode(&base64::engine::general_purpose::URL_SAFE_NO_PAD, header).expect("base64");
    let header: Value = serde_json::from_slice(&header).expect("JSON");
    (header["alg"].as_str().expect("alg").to_owned(), claims)
}

#[apply(async_test!)]
async fn the_client_gets_its_response_as_a_jwt() {
    let (server, session) = setup().await;
    for mode in ["jwt", "query.jwt"] {
        let reply = server.allow(&session, "c", "read", &[("response_mode", mode), ("state", "s t&1")]).await;
        assert!(reply.header_text("location").starts_with("https://rp.example.com/cb?response="), "{mode}");
        let (algorithm, claims) = opened(&server, &reply.redirected(CALLBACK));
        assert_eq!(algorithm, "ES256");
        assert_eq!((&claims["iss"], &claims["aud"], &claims["state"]), (&json!(ISSUER), &json!("c"), &json!("s t&1")));
        let left = claims["exp"].as_u64().expect("exp") - server.app.views().now().unix_secs();
        assert!((1..=600).contains(&left));
        let code = claims["code"].as_str().expect("a code");
        assert_eq!(server.redeem("c", code, &[]).await.status, 200);
    }
    let page = server.allow(&session, "c", "read", &[("response_mode", "form_post.jwt")]).await;
    let inputs = super::authorize::inputs(&page.text).into_iter().collect();
    assert!(opened(&server, &inputs).1["code"].is_string());
}

#[apply(async_test!)]
async fn tokens_and_errors_are_signed_too() {
    let (server, session) = setup().await;
    let token = [("response_type", "token"), ("response_mode", "jwt")];
    let reply = server.allow(&session, "c", "read", &token).await;
    assert!(reply.header_text("location").starts_with("https://rp.example.com/cb#response="));
    let (_, claims) = opened(&server, &reply.redirected(CALLBACK));
    assert!(server.is_active("c", claims["access_token"].as_str().expect("a token")).await);

    let in_query = [("response_type", "token"), ("response_mode", "query.jwt")];
    let reply = server.allow(&session, "c", "read", &in_query).await;
    assert!(reply.header_text("location").starts_with("https://rp.example.com/cb#response="), "no token in a query");
    assert_eq!(opened(&server, &reply.redirected(CALLBACK)).1["error"], "invalid_request");
    let reply = server.allow(&session, "c", "nope", &[("response_mode", "jwt")]).await;
    let (_, claims) = opened(&server, &reply.redirected(CALLBACK));
    assert_eq!((&claims["error"], &claims["aud"]), (&json!("invalid_scope"), &json!("c")));
}

#[apply(async_test!)]
async fn what_cannot_be_signed_as_configured_is_not_sent() {
    let (server, session) = setup().await;
    for settings in [signed_with("HS256", ""), signed_with("RS256", "RSA-OAEP-256")] {
        server.client("/alpha", "c", settings).await;
        let reply = server.allow(&session, "c", "read", &[("response_mode", "jwt")]).await;
        assert_eq!((reply.status, reply.header_text("location")), (500, ""));
        assert!(server.allow(&session, "c", "read", &[]).await.redirected(CALLBACK).contains_key("code"));
    }
}
