//! Tests of the OpenID flow from the view of a relying party. An independent library verifies the ID token with the
//! published keys.

use super::*;
use jsonwebtoken::{Algorithm, DecodingKey, Validation, decode, decode_header, jwk::JwkSet};

async fn keys(server: &TestServer) -> JwkSet {
    let reply = server.get(&format!("{ALPHA}/connect/jwk_uri")).send().await;
    serde_json::from_str(&reply.text).expect("a key set")
}

fn verified(keys: &JwkSet, jwt: &str, algorithm: Algorithm) -> Value {
    let header = decode_header(jwt).expect("a header");
    assert_eq!(header.alg, algorithm);
    let key = keys.find(&header.kid.expect("a kid")).expect("published");
    let mut validation = Validation::new(algorithm);
    validation.set_audience(&["c"]);
    validation.set_issuer(&[ISSUER]);
    decode::<Value>(jwt, &DecodingKey::from_jwk(key).expect("a key"), &validation).expect("verifies").claims
}

async fn flow(server: &TestServer, over: Value, more: &[(&str, &str)]) -> (Value, String) {
    let base = json!({ "coreOAuth2ClientConfig": { "scopes": ["openid", "profile"] } });
    server.client("/alpha", "c", merged(base, &over)).await;
    server.alpha_user("demo").await;
    let session = server.alpha_session("demo").await;
    let code = server.code(&session, "c", "openid profile", more).await;
    let reply = server.redeem("c", &code, &[]).await;
    assert_eq!(reply.status, 200, "{}", reply.text);
    (reply.json(), code)
}

#[apply(async_test!)]
async fn an_id_token_is_bound_to_nonce_code_and_access_token() {
    let server = TestServer::for_oauth2().await;
    let (reply, code) = flow(&server, json!({}), &[("nonce", "n-0S6_WzA2Mj é")]).await;
    let access = reply["access_token"].as_str().expect("a token");
    let claims = verified(&keys(&server).await, reply["id_token"].as_str().expect("one"), Algorithm::RS256);
    for (name, value) in [
        ("sub", json!("demo")),
        ("subname", json!("demo")),
        ("aud", json!("c")),
        ("azp", json!("c")),
        ("iss", json!(ISSUER)),
        ("nonce", json!("n-0S6_WzA2Mj é")),
        ("tokenName", json!("id_token")),
        ("tokenType", json!("JWTToken")),
        ("realm", json!("/alpha")),
        ("at_hash", json!(quorate_crypto::keys::Algorithm::RS256.half_hash(access))),
        ("c_hash", json!(quorate_crypto::keys::Algorithm::RS256.half_hash(&code))),
    ] {
        assert_eq!(claims[name], value, "{name}");
    }
    let seconds = |name: &str| claims[name].as_u64().expect("seconds");
    assert_eq!(seconds("exp") - seconds("iat"), 3600);
    assert!(seconds("auth_time") <= seconds("iat"));
    assert!(claims.get("name").is_none() && claims.get("acr").is_none());
}

#[apply(async_test!)]
async fn the_vectors_of_the_reference_hold() {
    assert_eq!(
        quorate_crypto::keys::Algorithm::RS256.half_hash("sbQZuveFumUDV5R1vVBl6QAGNB8"),
        "XdRLm5qEHEd3FHTa0W-lGA"
    );
    assert_eq!(
        quorate_crypto::keys::Algorithm::RS256.half_hash("18mxu6ACkxVRJdmW6QjpUL01h8c"),
        "ZUIELeRL-dKw-D1UGNCOqA"
    );
}

#[apply(async_test!)]
async fn client_and_provider_shape_the_id_token() {
    let server = TestServer::for_oauth2().await;
    let provider = json!({ "advancedOIDCConfig": { "alwaysAddClaimsToToken": true },
        "advancedOAuth2Config": { "includeSubnameInTokenClaims": false } });
    server.write("/alpha", Kind::Service, "oauth-oidc", provider).await;
    let over = json!({ "signEncOAuth2ClientConfig": { "idTokenSignedResponseAlg": "ES256" },
        "coreOpenIDClientConfig": { "jwtTokenLifetime": 60 } });
    let (reply, _) = flow(&server, over, &[("acr_values", "urn:mace:gold")]).await;
    let claims = verified(&keys(&server).await, reply["id_token"].as_str().expect("one"), Algorithm::ES256);
    assert_eq!((&claims["name"], &claims["acr"], claims.get("nonce")), (&json!("Demo User"), &json!("0"), None));
    assert_eq!(claims.get("subname"), None);
    assert_eq!(claims["exp"].as_u64().zip(claims["iat"].as_u64()).map(|(exp, iat)| exp - iat), Some(60));
}

/// OpenID Connect Core §3.1.2.1: a client that expects a certain user must not get another one.
#[apply(async_test!)]
async fn a_hint_at_another_user_asks_for_a_login() {
    let server = TestServer::for_oauth2().await;
    let (reply, _) = flow(&server, json!({}), &[]).await;
    let hint = reply["id_token"].as_str().expect("one");
    server.alpha_user("other").await;
    let (demo, other) = (server.alpha_session("demo").await, server.alpha_session("other").await);
    let ask = async |session: &str, hint: &str, more: &[(&str, &str)]| {
        let more = [&[("id_token_hint", hint)], more].concat();
        server.allow(session, "c", "openid", &more).await.redirected(CALLBACK)
    };
    assert!(ask(&demo, hint, &[]).await.contains_key("code"));
    for more in [&[][..], &[("prompt", "none")]] {
        let answer = ask(&other, hint, more).await;
        assert_eq!((answer.get("error").map(String::as_str), answer.get("code")), (Some("login_required"), None));
    }
    let access = reply["access_token"].as_str().expect("one");
    for unreadable in ["x", access, &hint[..hint.len() - 8]] {
        assert_eq!(ask(&demo, unreadable, &[]).await["error"], "invalid_request", "{unreadable}");
    }
    server.advance_clock(7000).await;
    let late = server.alpha_session("demo").await;
    assert!(ask(&late, hint, &[]).await.contains_key("code"), "an expired token still says who is meant");
}

#[apply(async_test!)]
async fn a_client_based_access_token_verifies_with_the_published_keys() {
    let server = TestServer::for_oauth2().await;
    let (reply, _) = flow(&server, stateless(), &[]).await;
    let claims = verified(&keys(&server).await, reply["access_token"].as_str().expect("one"), Algorithm::ES256);
    assert_eq!((&claims["auth_level"], &claims["grant_type"]), (&json!(5), &json!("authorization_code")));
    assert_eq!(claims["scope"], json!(["openid", "profile"]));
}

#[apply(async_test!)]
async fn an_algorithm_that_is_not_served_fails_before_a_code_exists() {
    let server = TestServer::for_oauth2().await;
    for algorithm in ["HS256", "HS512", "none"] {
        let over = json!({ "coreOAuth2ClientConfig": { "scopes": ["openid"] },
            "signEncOAuth2ClientConfig": { "idTokenSignedResponseAlg": algorithm } });
        server.client("/alpha", "c", over).await;
        server.alpha_user("demo").await;
        let session = server.alpha_session("demo").await;
        let answer = server.allow(&session, "c", "openid", &[]).await.redirected(CALLBACK);
        assert_eq!(answer.get("error").map(String::as_str), Some("server_error"), "{algorithm}");
    }
    assert!(server.app.views().codes.pin().is_empty());
}

/// One RSA key serves six algorithms; the keys for the others are derived.
#[apply(async_test!)]
async fn each_algorithm_verifies_with_the_published_keys() {
    let server = TestServer::for_oauth2().await;
    for (name, algorithm) in [
        ("RS384", Algorithm::RS384),
        ("RS512", Algorithm::RS512),
        ("PS256", Algorithm::PS256),
        ("PS384", Algorithm::PS384),
        ("PS512", Algorithm::PS512),
        ("ES384", Algorithm::ES384),
        ("EdDSA", Algorithm::EdDSA),
    ] {
        let over = json!({ "signEncOAuth2ClientConfig": { "idTokenSignedResponseAlg": name } });
        let (reply, code) = flow(&server, over, &[]).await;
        let claims = verified(&keys(&server).await, reply["id_token"].as_str().expect("one"), algorithm);
        let own = quorate_crypto::keys::Algorithm::parse(name).expect("known");
        assert_eq!(claims["c_hash"], own.half_hash(&code), "{name}");
    }
    // The library does not know ES512.
    let over = json!({ "signEncOAuth2ClientConfig": { "idTokenSignedResponseAlg": "ES512" } });
    let (reply, _) = flow(&server, over, &[]).await;
    let ring = server.app.ring().expect("keys");
    let id_token = reply["id_token"].as_str().expect("one");
    assert!(ring.verify(quorate_crypto::keys::Purpose::OpenId, id_token).is_some());
    assert_eq!(ring.verify(quorate_crypto::keys::Purpose::ClientBasedTokens, id_token), None);
}

/// RFC 9068: resource servers see by the type that it is an access token, and read scopes as words.
#[apply(async_test!)]
async fn client_based_tokens_have_the_standard_form_if_wanted() {
    let server = TestServer::for_oauth2().await;
    let over = merged(stateless(), &json!({ "advancedOAuth2ClientConfig": { "accessTokenProfile": "rfc9068" } }));
    let (reply, _) = flow(&server, over, &[]).await;
    let token = reply["access_token"].as_str().expect("one");
    let header = jsonwebtoken::decode_header(token).expect("a header");
    assert_eq!(header.typ.as_deref(), Some("at+jwt"));
    let claims = verified(&keys(&server).await, token, Algorithm::ES256);
    assert_eq!(claims["scope"], "openid profile");
    let userinfo = server.get(&format!("{ALPHA}/userinfo"));
    assert_eq!(userinfo.bearer(token).send().await.status, 200);
}
