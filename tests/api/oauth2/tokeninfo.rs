//! Tests of `tokeninfo`.

use super::*;

async fn info(server: &TestServer, token: &str) -> Response {
    server.get("/am/oauth2/tokeninfo").bearer(token).send().await
}

#[apply(async_test!)]
async fn an_opaque_token_says_what_it_is_and_its_scopes_show_attributes() {
    let server = TestServer::for_oauth2().await;
    let scopes = json!({ "coreOAuth2ClientConfig": { "scopes": ["mail", "cn", "userpassword", "inetUserStatus", "realm", "x"] } });
    server.client("/alpha", "c", scopes).await;
    server.alpha_user("demo").await;
    let session = server.alpha_session("demo").await;
    let code = server.code(&session, "c", "mail cn userpassword inetUserStatus realm x", &[]).await;
    let token = server.redeem("c", &code, &[]).await.json()["access_token"].as_str().expect("a token").to_owned();
    let reply = info(&server, &token).await;
    assert_eq!(reply.status, 200, "any realm's endpoint: {}", reply.text);
    let body = reply.json();
    for (name, value) in [
        ("access_token", json!(token)),
        ("token_type", json!("Bearer")),
        ("scope", json!(["mail", "cn", "userpassword", "inetUserStatus", "realm", "x"])),
        ("client_id", json!("c")),
        ("grant_type", json!("authorization_code")),
        ("realm", json!("/alpha")),
        ("mail", json!("demo@example.com,d@example.com")),
        ("cn", json!("Demo User")),
        ("userpassword", json!("")),
        ("inetUserStatus", json!("")),
        ("x", json!("")),
    ] {
        assert_eq!(body[name], value, "{name}");
    }
    assert!((3590..=3600).contains(&body["expires_in"].as_u64().expect("seconds")));
}

#[apply(async_test!)]
async fn a_client_based_token_shows_its_claims() {
    let server = TestServer::for_oauth2().await;
    server.client("/alpha", "c", stateless()).await;
    let token = server.token("c", "read").await;
    let body = info(&server, &token).await.json();
    assert_eq!((&body["cts"], &body["aud"]), (&json!("OAUTH2_STATELESS_GRANT"), &json!("c")));
    assert_eq!((&body["scope"], &body["read"]), (&json!(["read"]), &json!("")));
    assert_eq!((&body["access_token"], body.get("sub_fence")), (&json!(token), None));
    server.advance_clock(100).await;
    let left = info(&server, &token).await.json()["expires_in"].as_u64().expect("seconds");
    assert!((3490..=3500).contains(&left), "{left}");
}

#[apply(async_test!)]
async fn what_is_not_presented_properly_is_invalid() {
    let server = TestServer::for_oauth2().await;
    server.client("/alpha", "c", json!({})).await;
    let token = server.token("c", "read").await;
    let invalid = error(401, "invalid_token", INVALID_TOKEN);
    for presented in ["AAAAAAAAAAAAAAAAAAAAAAAAAAAA", "x", "a.b.c"] {
        let reply = info(&server, presented).await;
        assert_eq!(reply.oauth2_error(), invalid, "{presented}");
        assert_eq!(reply.header_text("www-authenticate"), "Bearer realm=\"/\", error=\"invalid_token\"");
    }
    let uri = format!("/am/oauth2/tokeninfo?access_token={token}");
    let (status, code, says) = server.get(&uri).send().await.oauth2_error();
    assert_eq!((status, &*code), (401, "invalid_token"), "not from the URI");
    assert!(says.contains("compat.tokeninfo_query_token"), "{says}");
    let both = server.get(&uri).bearer(&token).send().await;
    let says = "Access Token cannot be provided in both query and header";
    assert_eq!(both.oauth2_error(), error(400, "invalid_request", says));
    assert_eq!(info(&server, &token).await.status, 200);
    let client = DocumentKey::new(&RealmPath::from("/alpha"), Kind::OAuth2Client, "c");
    quorate_app::testing::write(&server.app, vec![quorate_app::app::delete(client, Precondition::Any)])
        .await
        .expect("deletes");
    assert_eq!(info(&server, &token).await.oauth2_error(), invalid);
}

#[apply(async_test!)]
async fn a_switch_allows_the_token_in_the_query() {
    let mut front = testing::site_settings();
    front.compat.tokeninfo_query_token = true;
    let server = TestServer::for_oauth2_with(Options { site: front, ..Options::default() }).await;
    server.client("/alpha", "c", json!({})).await;
    let uri = format!("/am/oauth2/tokeninfo?access_token={}", server.token("c", "read").await);
    assert_eq!(server.get(&uri).send().await.json()["client_id"], "c");
}
