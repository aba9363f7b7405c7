//! Refresh tokens at the token endpoint (RFC 6749 §6).

use super::*;

/// Client that may use refresh tokens; `over` changes its settings.
async fn client(world: &World, id: &str, over: Value) {
    let base = json!({
        "coreOAuth2ClientConfig": { "scopes": ["read", "write", "openid"] },
        "advancedOAuth2ClientConfig": { "grantTypes": ["authorization_code", "refresh_token"] },
    });
    world.client("/alpha", id, merged(base, &over)).await;
}

async fn world() -> World {
    let world = World::new().await;
    world.user("demo").await;
    client(&world, "web", json!({})).await;
    world
}

/// Returns the response to a new code.
async fn first(world: &World, client: &str, scope: &str) -> Value {
    let session = world.session("demo").await;
    let code = world.code(&session, client, scope, &[]).await;
    world.redeem(client, &code, &[]).await.json()
}

async fn refresh(world: &World, client: &str, token: &Value, more: &[(&str, &str)]) -> Reply {
    let token = token.as_str().expect("a refresh token");
    let mut pairs = vec![("grant_type", "refresh_token"), ("refresh_token", token)];
    pairs.extend([("client_id", client), ("client_secret", SECRET)]);
    pairs.extend(more);
    world.post("access_token", &pairs).await
}

fn text(value: &Value) -> &str {
    value.as_str().expect("text")
}

#[actix_web::test]
async fn a_refresh_token_gives_the_next_pair_and_an_old_one_ends_all() {
    let world = world().await;
    let first = first(&world, "web", "read write").await;
    let second = refresh(&world, "web", &first["refresh_token"], &[]).await.json();
    assert_eq!((&second["scope"], &second["token_type"]), (&json!("read write"), &json!("Bearer")));
    assert_ne!(first["refresh_token"], second["refresh_token"]);
    let third = refresh(&world, "web", &second["refresh_token"], &[]).await.json();
    for reply in [&first, &second, &third] {
        assert!(world.is_active("web", text(&reply["access_token"])).await);
    }
    let reused = refresh(&world, "web", &first["refresh_token"], &[]).await;
    assert_eq!(reused.error(), error(400, "invalid_grant", "grant is invalid"));
    for reply in [&first, &second, &third] {
        assert!(!world.is_active("web", text(&reply["access_token"])).await);
    }
    assert_eq!(refresh(&world, "web", &third["refresh_token"], &[]).await.status, 400);
}

#[actix_web::test]
async fn a_script_decides_on_the_scope_of_each_refresh() {
    const SCRIPT: &str = "6a1f2b3c-0000-4000-8000-000000000002";
    let world = world().await;
    let source = "function validateAuthorizationScope() { return requestedScopes; }
        function validateRefreshTokenScope() { requestedScopes.remove('write'); requestedScopes.add('admin'); return requestedScopes; }";
    world.script(SCRIPT, "OAUTH2_VALIDATE_SCOPE", source).await;
    let validated = json!({"overrideOAuth2ClientConfig": {"providerOverridesEnabled": true,
        "validateScopePluginType": "SCRIPTED", "validateScopeScript": SCRIPT}});
    client(&world, "web", validated).await;
    let first = first(&world, "web", "read write").await;
    assert_eq!(first["scope"], "read write");
    let second = refresh(&world, "web", &first["refresh_token"], &[]).await.json();
    assert_eq!(second["scope"], "read", "less, and nothing that nobody authorized");
}

#[actix_web::test]
async fn only_clients_that_may_use_it_get_one() {
    let world = world().await;
    world.client("/alpha", "plain", json!({})).await;
    assert_eq!(first(&world, "plain", "read").await.get("refresh_token"), None);
    client(
        &world,
        "none",
        json!({ "overrideOAuth2ClientConfig":
        { "providerOverridesEnabled": true, "issueRefreshToken": false } }),
    )
    .await;
    assert_eq!(first(&world, "none", "read").await.get("refresh_token"), None);
    let token = &first(&world, "web", "read").await["refresh_token"];
    let refused = refresh(&world, "plain", token, &[]).await;
    assert_eq!(refused.error().1, "unauthorized_client");
    client(&world, "other", json!({})).await;
    let refused = refresh(&world, "other", token, &[]).await;
    assert_eq!(refused.error(), error(400, "invalid_grant", "Token was issued to a different client"));
    assert_eq!(refresh(&world, "web", token, &[]).await.status, 200, "nobody else can end it");
}

#[actix_web::test]
async fn scope_shrinks_for_one_access_token_and_never_grows() {
    let world = world().await;
    let first = first(&world, "web", "read write").await;
    let narrow = refresh(&world, "web", &first["refresh_token"], &[("scope", "write")]).await.json();
    assert_eq!(narrow["scope"], "write");
    let wider = refresh(&world, "web", &narrow["refresh_token"], &[("scope", "read openid")]).await;
    assert_eq!(wider.error(), error(400, "invalid_scope", "Unknown/invalid scope(s): [openid]"));
    let whole = refresh(&world, "web", &narrow["refresh_token"], &[]).await.json();
    assert_eq!(whole["scope"], "read write");
}

/// Everybody who lost the response may ask again within the grace period, and gets the same next token.
#[actix_web::test]
async fn in_the_grace_period_all_get_the_same_token() {
    let world = world().await;
    let grace = json!({ "advancedOAuth2ClientConfig": { "refreshTokenGracePeriod": 10 } });
    client(&world, "spa", grace.clone()).await;
    client(&world, "jwt", merged(stateless(), &grace)).await;
    for id in ["spa", "jwt"] {
        let old = &first(&world, id, "read").await["refresh_token"];
        let next = refresh(&world, id, old, &[]).await.json();
        let again = refresh(&world, id, old, &[]).await.json();
        assert_eq!(next["refresh_token"], again["refresh_token"], "{id}");
        assert_ne!(next["access_token"], again["access_token"], "{id}");
        world.wait(11).await;
        assert_eq!(refresh(&world, id, old, &[]).await.status, 400, "{id}");
        assert!(!world.is_active(id, text(&again["access_token"])).await, "{id}");
    }
}

#[actix_web::test]
async fn a_realm_may_keep_the_token() {
    let world = world().await;
    let keeps =
        json!({ "coreOAuth2Config": { "issueRefreshTokenOnRefreshedToken": false, "refreshTokenLifetime": 60 } });
    world.write("/alpha", Kind::Service, provider::PROVIDER, keeps).await;
    let token = &first(&world, "web", "read").await["refresh_token"];
    for _ in 0..3 {
        let reply = refresh(&world, "web", token, &[]).await.json();
        assert!(reply["access_token"].is_string() && reply.get("refresh_token").is_none());
    }
    client(&world, "forever", json!({ "coreOAuth2ClientConfig": { "refreshTokenLifetime": -1 } })).await;
    let lasting = &first(&world, "forever", "read").await["refresh_token"];
    world.wait(100_000_000).await;
    assert_eq!(refresh(&world, "web", token, &[]).await.status, 400);
    assert_eq!(refresh(&world, "forever", lasting, &[]).await.status, 200);
}

/// RFC 7009 §2.1: whichever token of the grant is revoked.
#[actix_web::test]
async fn revoking_the_refresh_token_ends_its_grant() {
    let world = world().await;
    client(&world, "jwt", stateless()).await;
    for id in ["web", "jwt"] {
        let one = first(&world, id, "read").await;
        let two = refresh(&world, id, &one["refresh_token"], &[]).await.json();
        let refresh_token = text(&two["refresh_token"]);
        let seen = world.introspect(id, refresh_token).await;
        assert_eq!((&seen["active"], &seen["user_id"], &seen["scope"]), (&json!(true), &json!("demo"), &json!("read")));
        assert!(!world.is_active(id, text(&one["refresh_token"])).await, "it was replaced");
        let revoke = [("token", refresh_token), ("client_id", id), ("client_secret", SECRET)];
        assert_eq!(world.post("token/revoke", &revoke).await.status, 200);
        assert!(!world.is_active(id, text(&one["access_token"])).await, "{id}");
        assert!(!world.is_active(id, refresh_token).await, "{id}");
        assert_eq!(refresh(&world, id, &two["refresh_token"], &[]).await.status, 400, "{id}");
    }
    // An opaque access token goes alone, a client-based one takes the refresh token with it.
    for (id, lives) in [("web", 200), ("jwt", 400)] {
        let reply = first(&world, id, "read").await;
        let revoke = [("token", text(&reply["access_token"])), ("client_id", id), ("client_secret", SECRET)];
        assert_eq!(world.post("token/revoke", &revoke).await.status, 200);
        assert!(!world.is_active(id, text(&reply["access_token"])).await, "{id}");
        assert_eq!(refresh(&world, id, &reply["refresh_token"], &[]).await.status, lives, "{id}");
    }
}

/// OpenID Connect Core §12.2, and G3: whoever changes the user or the client ends it.
#[actix_web::test]
async fn id_tokens_are_renewed_until_the_user_is_gone() {
    let world = world().await;
    let first = first(&world, "web", "openid read").await;
    let second = refresh(&world, "web", &first["refresh_token"], &[]).await.json();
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
        refresh(&world, "web", &second["refresh_token"], &[("scope", "read")]).await.json().get("id_token"),
        None
    );

    let reply = self::first(&world, "web", "read").await;
    world.write("/alpha", Kind::User, "demo", json!({ "username": "demo", "inetUserStatus": ["Inactive"] })).await;
    assert_eq!(refresh(&world, "web", &reply["refresh_token"], &[]).await.status, 400);
    assert!(!world.is_active("web", text(&reply["refresh_token"])).await);
}

/// A realm may let tokens end with the session, except those for offline use.
#[actix_web::test]
async fn signing_out_ends_tokens_where_the_realm_says_so() {
    let world = world().await;
    client(
        &world,
        "jwt",
        merged(stateless(), &json!({ "coreOAuth2ClientConfig": { "scopes": ["read", "offline_access"] } })),
    )
    .await;
    client(&world, "web", json!({ "coreOAuth2ClientConfig": { "scopes": ["read", "offline_access"] } })).await;
    for (ends, scope, lives) in [(false, "read", true), (true, "read offline_access", true), (true, "read", false)] {
        let provider = json!({ "advancedOAuth2Config": { "tokensEndWithSession": ends.to_string() } });
        world.write("/alpha", Kind::Service, provider::PROVIDER, provider).await;
        for id in ["web", "jwt"] {
            let session = world.session("demo").await;
            let code = world.code(&session, id, scope, &[]).await;
            let reply = world.redeem(id, &code, &[]).await.json();
            let reply = refresh(&world, id, &reply["refresh_token"], &[]).await.json();
            assert!(world.is_active(id, text(&reply["access_token"])).await, "{id} {scope}");
            let caller = quorate_app::identity::caller::session(&world.app, &session).expect("a session");
            assert!(quorate_app::identity::sessions::end(&world.app, &caller).await.expect("decides"));
            assert_eq!(world.is_active(id, text(&reply["access_token"])).await, lives, "{id} {scope}");
            assert_eq!(world.is_active(id, text(&reply["refresh_token"])).await, lives, "{id} {scope}");
            let status = refresh(&world, id, &reply["refresh_token"], &[]).await.status;
            assert_eq!(status == 200, lives, "{id} {scope}");
        }
    }
}
