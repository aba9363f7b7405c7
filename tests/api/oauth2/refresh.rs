//! Refresh tokens at the token endpoint (RFC 6749 §6).

use super::*;
use quorate_app::testing::lookup_session;

/// Client that may use refresh tokens; `over` changes its settings.
async fn client(server: &TestServer, id: &str, over: Value) {
    let base = json!({
        "coreOAuth2ClientConfig": { "scopes": ["read", "write", "openid"] },
        "advancedOAuth2ClientConfig": { "grantTypes": ["authorization_code", "refresh_token"] },
    });
    server.client("/alpha", id, merged(base, &over)).await;
}

async fn setup() -> TestServer {
    let server = TestServer::for_oauth2().await;
    server.alpha_user("demo").await;
    client(&server, "web", json!({})).await;
    server
}

/// Returns the response to a new code.
async fn first(server: &TestServer, client: &str, scope: &str) -> Value {
    let session = server.alpha_session("demo").await;
    let code = server.code(&session, client, scope, &[]).await;
    server.redeem(client, &code, &[]).await.json()
}

async fn refresh(server: &TestServer, client: &str, token: &Value, more: &[(&str, &str)]) -> Response {
    let token = token.as_str().expect("a refresh token");
    let mut pairs = vec![("grant_type", "refresh_token"), ("refresh_token", token)];
    pairs.extend([("client_id", client), ("client_secret", SECRET)]);
    pairs.extend(more);
    server.post_endpoint("access_token", &pairs).await
}

fn text(value: &Value) -> &str {
    value.as_str().expect("text")
}

#[apply(async_test!)]
async fn a_refresh_token_gives_the_next_pair_and_an_old_one_ends_all() {
    let server = setup().await;
    let first = first(&server, "web", "read write").await;
    let second = refresh(&server, "web", &first["refresh_token"], &[]).await.json();
    assert_eq!((&second["scope"], &second["token_type"]), (&json!("read write"), &json!("Bearer")));
    assert_ne!(first["refresh_token"], second["refresh_token"]);
    let third = refresh(&server, "web", &second["refresh_token"], &[]).await.json();
    for reply in [&first, &second, &third] {
        assert!(server.is_active("web", text(&reply["access_token"])).await);
    }
    let reused = refresh(&server, "web", &first["refresh_token"], &[]).await;
    assert_eq!(reused.oauth2_error(), error(400, "invalid_grant", "grant is invalid"));
    for reply in [&first, &second, &third] {
        assert!(!server.is_active("web", text(&reply["access_token"])).await);
    }
    assert_eq!(refresh(&server, "web", &third["refresh_token"], &[]).await.status, 400);
}

#[apply(async_test!)]
async fn a_script_decides_on_the_scope_of_each_refresh() {
    const SCRIPT: &str = "6a1f2b3c-0000-4000-8000-000000000002";
    let server = setup().await;
    let source = "function validateAuthorizationScope() { return requestedScopes; }
        function validateRefreshTokenScope() { requestedScopes.remove('write'); requestedScopes.add('admin'); return requestedScopes; }";
    server.alpha_script(SCRIPT, "OAUTH2_VALIDATE_SCOPE", source).await;
    let validated = json!({"overrideOAuth2ClientConfig": {"providerOverridesEnabled": true,
        "validateScopePluginType": "SCRIPTED", "validateScopeScript": SCRIPT}});
    client(&server, "web", validated).await;
    let first = first(&server, "web", "read write").await;
    assert_eq!(first["scope"], "read write");
    let second = refresh(&server, "web", &first["refresh_token"], &[]).await.json();
    assert_eq!(second["scope"], "read", "less, and nothing that nobody authorized");
}

#[apply(async_test!)]
async fn only_clients_that_may_use_it_get_one() {
    let server = setup().await;
    server.client("/alpha", "plain", json!({})).await;
    assert_eq!(first(&server, "plain", "read").await.get("refresh_token"), None);
    client(
        &server,
        "none",
        json!({ "overrideOAuth2ClientConfig":
        { "providerOverridesEnabled": true, "issueRefreshToken": false } }),
    )
    .await;
    assert_eq!(first(&server, "none", "read").await.get("refresh_token"), None);
    let token = &first(&server, "web", "read").await["refresh_token"];
    let refused = refresh(&server, "plain", token, &[]).await;
    assert_eq!(refused.oauth2_error().1, "unauthorized_client");
    client(&server, "other", json!({})).await;
    let refused = refresh(&server, "other", token, &[]).await;
    assert_eq!(refused.oauth2_error(), error(400, "invalid_grant", "Token was issued to a different client"));
    assert_eq!(refresh(&server, "web", token, &[]).await.status, 200, "nobody else can end it");
}

#[apply(async_test!)]
async fn scope_shrinks_for_one_access_token_and_never_grows() {
    let server = setup().await;
    let first = first(&server, "web", "read write").await;
    let narrow = refresh(&server, "web", &first["refresh_token"], &[("scope", "write")]).await.json();
    assert_eq!(narrow["scope"], "write");
    let wider = refresh(&server, "web", &narrow["refresh_token"], &[("scope", "read openid")]).await;
    assert_eq!(wider.oauth2_error(), error(400, "invalid_scope", "Unknown/invalid scope(s): [openid]"));
    let whole = refresh(&server, "web", &narrow["refresh_token"], &[]).await.json();
    assert_eq!(whole["scope"], "read write");
}

/// Everybody who lost the response may ask again within the grace period, and gets the same next token.
#[apply(async_test!)]
async fn in_the_grace_period_all_get_the_same_token() {
    let server = setup().await;
    let grace = json!({ "advancedOAuth2ClientConfig": { "refreshTokenGracePeriod": 10 } });
    client(&server, "spa", grace.clone()).await;
    client(&server, "jwt", merged(stateless(), &grace)).await;
    for id in ["spa", "jwt"] {
        let old = &first(&server, id, "read").await["refresh_token"];
        let next = refresh(&server, id, old, &[]).await.json();
        let again = refresh(&server, id, old, &[]).await.json();
        assert_eq!(next["refresh_token"], again["refresh_token"], "{id}");
        assert_ne!(next["access_token"], again["access_token"], "{id}");
        server.advance_clock(11).await;
        assert_eq!(refresh(&server, id, old, &[]).await.status, 400, "{id}");
        assert!(!server.is_active(id, text(&again["access_token"])).await, "{id}");
    }
}

#[apply(async_test!)]
async fn a_realm_may_keep_the_token() {
    let server = setup().await;
    let keeps =
        json!({ "coreOAuth2Config": { "issueRefreshTokenOnRefreshedToken": false, "refreshTokenLifetime": 60 } });
    server.write("/alpha", Kind::Service, provider::PROVIDER, keeps).await;
    let token = &first(&server, "web", "read").await["refresh_token"];
    for _ in 0..3 {
        let reply = refresh(&server, "web", token, &[]).await.json();
        assert!(reply["access_token"].is_string() && reply.get("refresh_token").is_none());
    }
    client(&server, "forever", json!({ "coreOAuth2ClientConfig": { "refreshTokenLifetime": -1 } })).await;
    let lasting = &first(&server, "forever", "read").await["refresh_token"];
    server.advance_clock(100_000_000).await;
    assert_eq!(refresh(&server, "web", token, &[]).await.status, 400);
    assert_eq!(refresh(&server, "forever", lasting, &[]).await.status, 200);
}

/// RFC 7009 §2.1: whichever token of the grant is revoked.
#[apply(async_test!)]
async fn revoking_the_refresh_token_ends_its_grant() {
    let server = setup().await;
    client(&server, "jwt", stateless()).await;
    for id in ["web", "jwt"] {
        let one = first(&server, id, "read").await;
        let two = refresh(&server, id, &one["refresh_token"], &[]).await.json();
        let refresh_token = text(&two["refresh_token"]);
        let seen = server.introspect(id, refresh_token).await;
        assert_eq!((&seen["active"], &seen["user_id"], &seen["scope"]), (&json!(true), &json!("demo"), &json!("read")));
        assert!(!server.is_active(id, text(&one["refresh_token"])).await, "it was replaced");
        let revoke = [("token", refresh_token), ("client_id", id), ("client_secret", SECRET)];
        assert_eq!(server.post_endpoint("token/revoke", &revoke).await.status, 200);
        assert!(!server.is_active(id, text(&one["access_token"])).await, "{id}");
        assert!(!server.is_active(id, refresh_token).await, "{id}");
        assert_eq!(refresh(&server, id, &two["refresh_token"], &[]).await.status, 400, "{id}");
    }
    // An opaque access token goes alone, a client-based one takes the refresh token with it.
    for (id, lives) in [("web", 200), ("jwt", 400)] {
        let reply = first(&server, id, "read").await;
        let revoke = [("token", text(&reply["access_token"])), ("client_id", id), ("client_secret", SECRET)];
        assert_eq!(server.post_endpoint("token/revoke", &revoke).await.status, 200);
        assert!(!server.is_active(id, text(&reply["access_token"])).await, "{id}");
        assert_eq!(refresh(&server, id, &reply["refresh_token"], &[]).await.status, lives, "{id}");
    }
}

/// OpenID Connect Core §12.2, and G3: whoever changes the user or the client ends it.
#[apply(async_test!)]
async fn id_tokens_are_renewed_until_the_user_is_gone() {
    let server = setup().await;
    let first = first(&server, "web", "openid read").await;
    let second = refresh(&server, "web", &first["refresh_token"], &[]).await.json();
    let claims = |reply: &Value| -> Value {
        use base64::Engine;
        let payload = text(&reply["id_token"]).split('.').nth(1).expect("a JWT");
        let json = base64::engine::general_purpose::URL_SAFE_NO_PAD.decode(payload).expect("base64url");
        serde_json::from_slice(&json).expect("JSON")
    };
    let (old, new) = (claims(&first), claims(&second));
    for same in ["sub", "iss", "aud", "auth_time"] {
        assert_eq!(old[same], new[same], "{same}");
    }
    assert!(old.get("c_hash").is_some() && new.get("c_hash").is_none());
    assert_ne!(old["at_hash"], new["at_hash"]);
    assert_eq!(
        refresh(&server, "web", &second["refresh_token"], &[("scope", "read")]).await.json().get("id_token"),
        None
    );

    let reply = self::first(&server, "web", "read").await;
    server.write("/alpha", Kind::User, "demo", json!({ "username": "demo", "inetUserStatus": ["Inactive"] })).await;
    assert_eq!(refresh(&server, "web", &reply["refresh_token"], &[]).await.status, 400);
    assert!(!server.is_active("web", text(&reply["refresh_token"])).await);
}

/// A realm may let tokens end with the session, except those for offline use.
#[apply(async_test!)]
async fn signing_out_ends_tokens_where_the_realm_says_so() {
    let server = setup().await;
    client(
        &server,
        "jwt",
        merged(stateless(), &json!({ "coreOAuth2ClientConfig": { "scopes": ["read", "offline_access"] } })),
    )
    .await;
    client(&server, "web", json!({ "coreOAuth2ClientConfig": { "scopes": ["read", "offline_access"] } })).await;
    for (ends, scope, lives) in [(false, "read", true), (true, "read offline_access", true), (true, "read", false)] {
        let provider = json!({ "advancedOAuth2Config": { "tokensEndWithSession": ends.to_string() } });
        server.write("/alpha", Kind::Service, provider::PROVIDER, provider).await;
        for id in ["web", "jwt"] {
            let session = server.alpha_session("demo").await;
            let code = server.code(&session, id, scope, &[]).await;
            let reply = server.redeem(id, &code, &[]).await.json();
            let reply = refresh(&server, id, &reply["refresh_token"], &[]).await.json();
            assert!(server.is_active(id, text(&reply["access_token"])).await, "{id} {scope}");
            let caller = lookup_session(&server.app, &session).expect("a session");
            assert!(quorate_app::identity::sessions::end(&server.app, &caller).await.expect("decides"));
            assert_eq!(server.is_active(id, text(&reply["access_token"])).await, lives, "{id} {scope}");
            assert_eq!(server.is_active(id, text(&reply["refresh_token"])).await, lives, "{id} {scope}");
            let status = refresh(&server, id, &reply["refresh_token"], &[]).await.status;
            assert_eq!(status == 200, lives, "{id} {scope}");
        }
    }
}

#[apply(async_test!)]
async fn a_reusable_token_lasts_while_it_is_used() {
    let server = setup().await;
    let reusable = json!({
        "coreOAuth2ClientConfig": {"refreshTokenLifetime": 300},
        "advancedOAuth2ClientConfig": {"reusableRefreshTokens": true, "accessTokenProfile": "keycloak"},
    });
    client(&server, "sync", reusable).await;
    let first = first(&server, "sync", "read").await;

    for (idle_seconds, status) in [(200, 200), (200, 200), (200, 200), (301, 400)] {
        server.advance_clock(idle_seconds).await;

        assert_eq!(refresh(&server, "sync", &first["refresh_token"], &[]).await.status, status);
    }
}
