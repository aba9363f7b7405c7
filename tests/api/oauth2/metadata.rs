//! Tests of discovery and keys.

use super::*;

#[apply(async_test!)]
async fn metadata_is_the_same_whatever_the_request_says() {
    let server = TestServer::for_oauth2().await;
    let mut bodies = Vec::new();
    for uri in [
        "/am/oauth2/realms/root/realms/alpha/.well-known/openid-configuration",
        "/am/oauth2/.well-known/openid-configuration?realm=/alpha",
        "/am/oauth2/realms/root/realms/alpha/.well-known/oauth-authorization-server",
        "/.well-known/oauth-authorization-server/am/oauth2/realms/root/realms/alpha",
    ] {
        let request = server.get(uri).header("host", "evil.example");
        let reply = request.header("x-forwarded-host", "evil.example").send().await;
        assert_eq!(reply.status, 200);
        assert_eq!(reply.header_text("access-control-allow-origin"), "*");
        bodies.push(reply.text);
    }
    bodies.dedup();
    assert_eq!(bodies.len(), 1);
    let document: Value = serde_json::from_str(&bodies[0]).expect("JSON");
    assert_eq!(document["issuer"], ISSUER);
    for (member, path) in [
        ("registration_endpoint", "register"),
        ("authorization_endpoint", "authorize"),
        ("token_endpoint", "access_token"),
        ("introspection_endpoint", "introspect"),
        ("revocation_endpoint", "token/revoke"),
        ("userinfo_endpoint", "userinfo"),
        ("device_authorization_endpoint", "device/code"),
        ("jwks_uri", "connect/jwk_uri"),
    ] {
        assert_eq!(document[member], format!("{ISSUER}/{path}"));
    }
    assert_eq!(document["code_challenge_methods_supported"], json!(["S256"]));
    assert_eq!(document["authorization_response_iss_parameter_supported"], true);
    let device = "urn:ietf:params:oauth:grant-type:device_code";
    let ciba = "urn:openid:params:grant-type:ciba";
    let exchange = "urn:ietf:params:oauth:grant-type:token-exchange";
    let issuer = "urn:ietf:params:oauth:grant-type:jwt-bearer";
    let saml = "urn:ietf:params:oauth:grant-type:saml2-bearer";
    let grants =
        json!(["authorization_code", "client_credentials", "refresh_token", device, ciba, exchange, issuer, saml]);
    assert_eq!(document["grant_types_supported"], grants);
    let root = server.get("/am/oauth2/.well-known/openid-configuration").send().await.json();
    assert_eq!(root["issuer"], "https://am.example.com:8443/am/oauth2");
    let inserted = server.get("/.well-known/oauth-authorization-server/am/oauth2").send().await.json();
    assert_eq!(inserted, root);
    for uri in ["", "/", "/am", "/am/oauth2x", "/other/oauth2"] {
        assert_eq!(
            server.get(&format!("/.well-known/oauth-authorization-server{uri}")).send().await.status,
            404,
            "{uri}"
        );
    }
    assert_eq!(server.get("/am/oauth2/nowhere/.well-known/openid-configuration").send().await.status, 400);
}

/// RFC 8414 §3.3: clients reject metadata whose issuer differs from the requested URL. So a request with the short form
/// of a realm's path gets this form in all URLs.
#[apply(async_test!)]
async fn the_issuer_is_named_as_the_path_names_the_realm() {
    let server = TestServer::for_oauth2().await;
    server.client("/alpha", "c", json!({ "coreOAuth2ClientConfig": { "scopes": ["openid"] } })).await;
    server.client("/alpha", "jwt", stateless()).await;
    server.alpha_user("demo").await;
    let session = server.alpha_session("demo").await;
    let short = "https://am.example.com:8443/am/oauth2/alpha";
    for uri in
        ["/am/oauth2/alpha/.well-known/openid-configuration", "/.well-known/oauth-authorization-server/am/oauth2/alpha"]
    {
        let document = server.get(uri).send().await.json();
        assert_eq!(
            (&document["issuer"], &document["token_endpoint"]),
            (&json!(short), &json!(format!("{short}/access_token")))
        );
    }
    let pairs = [
        ("scope", "openid"),
        ("response_type", "code"),
        ("client_id", "c"),
        ("redirect_uri", CALLBACK),
        ("decision", "allow"),
        ("csrf", &session),
    ];
    let reply = server.form_request("/am/oauth2/alpha/authorize", &pairs).session_cookie(&session).send().await;
    let answer = reply.redirected(CALLBACK);
    assert_eq!(answer["iss"], short);
    let tokens = server.redeem("c", &answer["code"], &[]).await.json();
    let ring = server.app.ring().expect("keys");
    let issuer = |token: &str| quorate_crypto::keys::verify(&ring, token).expect("verifies")["iss"].clone();
    assert_eq!(issuer(tokens["id_token"].as_str().expect("one")), short);
    let asked =
        [("grant_type", "client_credentials"), ("scope", "read"), ("client_id", "jwt"), ("client_secret", SECRET)];
    let token = server.form_request("/am/oauth2/alpha/access_token", &asked).send().await.json();
    let token = token["access_token"].as_str().expect("a token");
    assert_eq!(issuer(token), short);
    assert!(server.is_active("jwt", token).await, "either form asks about it");
}

#[apply(async_test!)]
async fn keys_are_public_ones_and_can_be_cached() {
    let server = TestServer::for_oauth2().await;
    let reply = server.get(&format!("{ALPHA}/connect/jwk_uri")).send().await;
    let document = reply.json();
    let keys = document["keys"].as_array().expect("keys");
    let kinds: Vec<_> = keys.iter().map(|key| key["kty"].as_str().expect("kty")).collect();
    assert_eq!(kinds, ["RSA", "EC", "EC", "EC", "OKP", "EC", "EC", "EC", "RSA"], "no symmetric key");
    let uses: Vec<_> = keys.iter().map(|key| key["use"].as_str().expect("use")).collect();
    assert_eq!(uses, ["sig", "sig", "sig", "sig", "sig", "sig", "sig", "enc", "enc"]);
    assert!(keys.iter().all(|key| key.get("d").is_none() && key.get("k").is_none()));
    let request = server.get(&format!("{ALPHA}/connect/jwk_uri"));
    let again = request.header(header::IF_NONE_MATCH, reply.header_text("etag")).send().await;
    assert_eq!((again.status, again.text.as_str()), (304, ""));
    assert!(reply.header_text("cache-control").starts_with("public"));
}
