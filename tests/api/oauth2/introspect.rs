//! Tests of `introspect`.

use super::*;

#[apply(async_test!)]
async fn who_does_not_authenticate_learns_nothing() {
    let server = TestServer::for_oauth2().await;
    server.client("/alpha", "c", json!({})).await;
    server.client("/alpha", "app", public()).await;
    let token = server.token("c", "read").await;
    for (id, secret) in [("", ""), ("c", "wrong"), ("c", ""), ("app", ""), ("nobody", SECRET)] {
        let asked = [("token", token.as_str()), ("client_id", id), ("client_secret", secret)];
        let reply = server.post_endpoint("introspect", &asked).await;
        assert_eq!(reply.oauth2_error(), error(400, "invalid_client", "Client authentication failed"), "{id}");
    }
    let request = server.form_request(&format!("{ALPHA}/introspect"), &[("token", token.as_str())]);
    assert_eq!(request.basic("c", "wrong").send().await.status, 401);
    let reply = server.post_endpoint("introspect", &[("client_id", "c"), ("client_secret", SECRET)]).await;
    assert_eq!(reply.oauth2_error(), error(400, "invalid_request", "Missing parameter: token"));
}

#[apply(async_test!)]
async fn inactive_is_one_answer_whatever_the_reason() {
    let server = TestServer::for_oauth2().await;
    for client in ["c", "other"] {
        server.client("/alpha", client, json!({})).await;
    }
    server.client("/alpha", "js", stateless()).await;
    server.client("/beta", "c", json!({})).await;
    server.alpha_user("demo").await;
    let session = server.alpha_session("demo").await;
    let opaque = server.token("c", "read").await;
    let jwt = server.token("js", "read").await;
    let code = server.code(&session, "c", "read", &[]).await;
    let tampered = jwt.replacen('.', ".A", 1);
    let unsigned = format!("{}.", jwt.rsplit_once('.').expect("a JWS").0);
    let long = format!("{}.{}.x", "A".repeat(20_000), "B".repeat(20_000));
    for (client, token) in [
        ("other", opaque.as_str()),
        ("other", &jwt),
        ("c", &jwt),
        ("c", "AAAAAAAAAAAAAAAAAAAAAAAAAAAA"),
        ("c", "x"),
        ("c", &code),    // a handle of another kind
        ("c", &session), // the same
        ("js", &tampered),
        ("js", &unsigned),
        ("js", &long),
        ("js", "..."),
        ("js", "a.b.c"),
    ] {
        let asked = [("token", token), ("client_id", client), ("client_secret", SECRET)];
        let reply = server.post_endpoint("introspect", &asked).await;
        assert_eq!((reply.status, reply.text.as_str()), (200, "{\"active\":false}"), "{client}");
    }
    // The token must belong to the realm of the endpoint.
    let asked = [("token", opaque.as_str()), ("client_id", "c"), ("client_secret", SECRET)];
    let reply = server.form_request("/am/oauth2/beta/introspect", &asked).send().await;
    assert_eq!(reply.json(), json!({ "active": false }));
}

#[apply(async_test!)]
async fn privileged_clients_introspect_what_is_not_theirs() {
    let server = TestServer::for_oauth2().await;
    server.client("/alpha", "c", json!({})).await;
    server.client("/alpha", "js", stateless()).await;
    let scopes = |scope: &str| json!({ "coreOAuth2ClientConfig": { "scopes": [scope] } });
    server.client("/alpha", "all", scopes("am-introspect-all-tokens")).await;
    server.client("/beta", "all", scopes("am-introspect-all-tokens")).await;
    server.client("/beta", "any", scopes("am-introspect-all-tokens-any-realm")).await;
    server.client("/", "any", scopes("am-introspect-all-tokens-any-realm")).await;
    server.write("/", Kind::Service, quorate_tokens::settings::provider::PROVIDER, json!({})).await;
    for client in ["c", "js"] {
        let token = server.token(client, "read").await;
        assert!(server.is_active("all", &token).await);
        for (realm, id, active) in [("/beta", "all", false), ("/beta", "any", false), ("", "any", true)] {
            let asked = [("token", token.as_str()), ("client_id", id), ("client_secret", SECRET)];
            let reply = server.form_request(&format!("/am/oauth2{realm}/introspect"), &asked).send().await;
            assert_eq!(reply.json()["active"], active, "{client} {id}");
        }
    }
}

#[apply(async_test!)]
async fn a_client_based_token_belongs_to_its_audience() {
    let server = TestServer::for_oauth2().await;
    let more = json!({ "overrideOAuth2ClientConfig": { "statelessTokensEnabled": true } });
    server.client("/alpha", "consumer", merged(by_policy(), &more)).await;
    server.client("/alpha", "svc", json!({})).await;
    server.grant_by_policy("svc", "api://svc/read", "client", "consumer").await;
    let token = server.token("consumer", "api://svc/read").await;
    let body = server.introspect("svc", &token).await;
    assert_eq!((&body["client_id"], &body["user_id"]), (&json!("svc"), &json!("consumer")));
    assert_eq!((&body["policyResult"], body.get("aud")), (&json!(true), None));
    assert!(!server.is_active("consumer", &token).await);
    // With this setting, the client to which the token was issued may introspect it, too.
    let provider = json!({ "advancedOAuth2Config": { "includeClientIdClaimInStatelessTokens": true } });
    server.write("/alpha", Kind::Service, "oauth-oidc", provider).await;
    assert!(server.is_active("consumer", &token).await);
    // The token becomes invalid for all when its client is deactivated (G3).
    let off = json!({ "coreOAuth2ClientConfig": { "status": "Inactive" } });
    server.client("/alpha", "consumer", merged(merged(by_policy(), &more), &off)).await;
    assert!(!server.is_active("svc", &token).await);
}

#[apply(async_test!)]
async fn a_token_dies_with_its_client_and_its_owner() {
    let server = TestServer::for_oauth2().await;
    for mode in [json!({}), stateless()] {
        server.client("/alpha", "c", mode.clone()).await;
        server
            .client("/alpha", "all", json!({ "coreOAuth2ClientConfig": { "scopes": ["am-introspect-all-tokens"] } }))
            .await;
        server.alpha_user("Demo").await;
        let session = server.alpha_session("Demo").await;
        let redeem = || async {
            let code = server.code(&session, "c", "read", &[]).await;
            server.redeem("c", &code, &[]).await.json()["access_token"].as_str().expect("a token").to_owned()
        };
        let user = DocumentKey::new(&RealmPath::from("/alpha"), Kind::User, "demo");
        let client = DocumentKey::new(&RealmPath::from("/alpha"), Kind::OAuth2Client, "c");

        let (own, users) = (server.token("c", "read").await, redeem().await);
        assert!(server.is_active("all", &own).await && server.is_active("all", &users).await);
        let body = server.introspect("all", &users).await;
        assert_eq!((&body["sub"], &body["username"]), (&json!("Demo"), &json!("Demo")));

        // After the owner was deactivated, or deleted and created again, the token stays invalid.
        server.write("/alpha", Kind::User, "demo", json!({ "username": "Demo", "inetUserStatus": ["Inactive"] })).await;
        assert!(server.is_active("all", &own).await && !server.is_active("all", &users).await);
        quorate_app::testing::write(&server.app, vec![quorate_app::app::delete(user, Precondition::Any)])
            .await
            .expect("deletes");
        assert!(!server.is_active("all", &users).await);
        server.alpha_user("Demo").await;
        assert!(!server.is_active("all", &users).await);

        // The same for the client.
        let off = json!({ "coreOAuth2ClientConfig": { "status": "Inactive" } });
        server.client("/alpha", "c", merged(mode.clone(), &off)).await;
        assert!(!server.is_active("all", &own).await);
        quorate_app::testing::write(&server.app, vec![quorate_app::app::delete(client, Precondition::Any)])
            .await
            .expect("deletes");
        server.client("/alpha", "c", mode).await;
        assert!(!server.is_active("all", &own).await);
    }
}

#[apply(async_test!)]
async fn a_token_ends_in_log_time() {
    let server = TestServer::for_oauth2().await;
    let short = json!({ "coreOAuth2ClientConfig": { "accessTokenLifetime": 60 } });
    for mode in [json!({}), stateless()] {
        server.client("/alpha", "c", merged(mode, &short)).await;
        let token = server.token("c", "read").await;
        server.advance_clock(57).await;
        assert!(server.is_active("c", &token).await);
        server.advance_clock(4).await;
        assert!(!server.is_active("c", &token).await);
    }
}

/// The clock was a year ahead, and a new era has corrected it. Tokens of the earlier era are invalid, revoked or not.
/// New tokens have the correct time, can be revoked, and expire.
#[apply(async_test!)]
async fn the_tokens_of_a_former_era_are_dead() {
    const YEAR: u64 = 365 * 24 * 3600;
    let server = TestServer::for_oauth2().await;
    server.client("/alpha", "c", json!({})).await;
    server.client("/alpha", "js", stateless()).await;
    server.advance_clock(YEAR).await;
    let (opaque, jwt) = (server.token("c", "read").await, server.token("js", "read").await);
    assert!(server.is_active("c", &opaque).await && server.is_active("js", &jwt).await);
    server.consensus.clock_offset_ms.store(1 << 48, Ordering::Relaxed);
    server.advance_clock(0).await;
    assert!(!server.is_active("c", &opaque).await && !server.is_active("js", &jwt).await);
    for client in ["c", "js"] {
        let (token, other) = (server.token(client, "read").await, server.token(client, "read").await);
        let asked = [("token", token.as_str()), ("client_id", client), ("client_secret", SECRET)];
        let exp = server.post_endpoint("introspect", &asked).await.json()["exp"].as_u64().expect("a time");
        let day = quorate_app::clock::now().0 + server.consensus.clock_offset_ms.load(Ordering::Relaxed) % (1 << 48);
        assert!(exp.abs_diff(day / 1000 + 3600) < 60, "{exp}");
        assert_eq!(server.post_endpoint("token/revoke", &asked).await.status, 200);
        assert!(!server.is_active(client, &token).await && server.is_active(client, &other).await);
        server.advance_clock(3700).await;
        assert!(!server.is_active(client, &other).await);
    }
}

#[apply(async_test!)]
async fn no_other_jwt_of_ours_is_an_access_token() {
    let server = TestServer::for_oauth2().await;
    let openid = json!({ "coreOAuth2ClientConfig": { "scopes": ["openid"] } });
    server.client("/alpha", "c", openid).await;
    server.alpha_user("demo").await;
    let session = server.alpha_session("demo").await;
    let code = server.code(&session, "c", "openid", &[]).await;
    let reply = server.redeem("c", &code, &[]).await.json();
    let id_token = reply["id_token"].as_str().expect("an ID token");
    assert!(!server.is_active("c", id_token).await);
    for endpoint in ["userinfo", "tokeninfo"] {
        let request = server.get(&format!("{ALPHA}/{endpoint}"));
        assert_eq!(request.bearer(id_token).send().await.status, 401);
    }
}
