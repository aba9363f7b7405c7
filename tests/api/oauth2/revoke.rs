//! Tests of `token/revoke`.

use super::*;

async fn revoke(server: &TestServer, client: &str, token: &str) -> Response {
    server.post_endpoint("token/revoke", &[("token", token), ("client_id", client), ("client_secret", SECRET)]).await
}

#[apply(async_test!)]
async fn a_revoked_token_stays_revoked_and_an_unknown_one_is_no_error() {
    let server = TestServer::for_oauth2().await;
    for mode in [json!({}), stateless()] {
        server.client("/alpha", "c", mode).await;
        let (token, other) = (server.token("c", "read").await, server.token("c", "read").await);
        for _ in 0..2 {
            let reply = revoke(&server, "c", &token).await;
            assert_eq!((reply.status, reply.text.as_str()), (200, "{}"));
            assert!(!server.is_active("c", &token).await);
        }
        assert!(server.is_active("c", &other).await, "only that token");
        server.advance_clock(3500).await;
        assert!(!server.is_active("c", &token).await);
    }
    for unknown in ["AAAAAAAAAAAAAAAAAAAAAAAAAAAA", "x", "a.b.c", "aaaaaaaaaaaaaaaaaaaaaaaaaaaaa.b.c"] {
        let reply = revoke(&server, "c", unknown).await;
        assert_eq!((reply.status, reply.text.as_str()), (200, "{}"), "{unknown}");
    }
}

#[apply(async_test!)]
async fn another_clients_token_is_left_alone() {
    let server = TestServer::for_oauth2().await;
    server.client("/alpha", "other", json!({})).await;
    server.client("/beta", "c", json!({})).await;
    let refused = error(400, "invalid_grant", "The provided token belongs to different access grant.");
    for mode in [json!({}), stateless()] {
        server.client("/alpha", "c", mode).await;
        let token = server.token("c", "read").await;
        assert_eq!(revoke(&server, "other", &token).await.oauth2_error(), refused);
        let asked = [("token", token.as_str()), ("client_id", "c"), ("client_secret", SECRET)];
        assert_eq!(server.form_request("/am/oauth2/beta/token/revoke", &asked).send().await.oauth2_error(), refused);
        assert!(server.is_active("c", &token).await);
    }
}

#[apply(async_test!)]
async fn issued_to_and_audience_may_both_end_a_client_based_token() {
    let server = TestServer::for_oauth2().await;
    let more = json!({ "overrideOAuth2ClientConfig": { "statelessTokensEnabled": true } });
    server.client("/alpha", "consumer", merged(by_policy(), &more)).await;
    server.client("/alpha", "svc", json!({})).await;
    server.client("/alpha", "other", json!({})).await;
    server.grant_by_policy("svc", "api://svc/read", "client", "consumer").await;
    for client in ["consumer", "svc"] {
        let token = server.token("consumer", "api://svc/read").await;
        assert_eq!(revoke(&server, "other", &token).await.status, 400);
        assert!(server.is_active("svc", &token).await);
        assert_eq!(revoke(&server, client, &token).await.status, 200);
        assert!(!server.is_active("svc", &token).await);
    }
}

#[apply(async_test!)]
async fn what_is_no_access_token_is_refused() {
    let server = TestServer::for_oauth2().await;
    let openid = json!({ "coreOAuth2ClientConfig": { "scopes": ["openid"] } });
    server.client("/alpha", "c", openid).await;
    server.client("/alpha", "app", public()).await;
    server.alpha_user("demo").await;
    let session = server.alpha_session("demo").await;
    let code = server.code(&session, "c", "openid", &[]).await;
    let named = |name: &str| error(400, "invalid_request", &format!("Invalid token name: {name}"));
    assert_eq!(revoke(&server, "c", &code).await.oauth2_error(), named("access_code"));
    let id_token = server.redeem("c", &code, &[]).await.json()["id_token"].as_str().expect("one").to_owned();
    assert_eq!(revoke(&server, "c", &id_token).await.oauth2_error(), named("id_token"));
    let reply = server.post_endpoint("token/revoke", &[("client_id", "c"), ("client_secret", SECRET)]).await;
    assert_eq!(reply.oauth2_error(), error(400, "invalid_request", "Missing parameter: token"));
    let reply =
        server.post_endpoint("token/revoke", &[("token", "x"), ("client_id", "c"), ("client_secret", "wrong")]).await;
    assert_eq!(reply.oauth2_error(), error(400, "invalid_client", "Client authentication failed"));

    // Public clients only send their id.
    let code =
        server.code(&session, "app", "read", &[("code_challenge", CHALLENGE), ("code_challenge_method", "S256")]).await;
    let reply = server.redeem("app", &code, &[("client_secret", ""), ("code_verifier", VERIFIER)]).await.json();
    let token = reply["access_token"].as_str().expect("a token");
    server
        .client("/alpha", "all", json!({ "coreOAuth2ClientConfig": { "scopes": ["am-introspect-all-tokens"] } }))
        .await;
    assert!(server.is_active("all", token).await);
    assert_eq!(server.post_endpoint("token/revoke", &[("token", token), ("client_id", "app")]).await.status, 200);
    assert!(!server.is_active("all", token).await);
}
