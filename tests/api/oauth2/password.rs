//! The password grant (RFC 6749 §4.3), for realms that turn it on.

use super::*;

async fn setup() -> TestServer {
    prepared(TestServer::for_oauth2().await).await
}

async fn prepared(server: TestServer) -> TestServer {
    let password = server.app.passwords().hash("Ch4ng31t!").await.expect("hashes");
    let body = json!({ "username": "Zoë", "uid": ["Zoë"], "inetUserStatus": ["Active"], "userpassword": password });
    server.write("/", Kind::User, "zoë", body).await;
    let provider = json!({ "advancedOAuth2Config": { "grantTypes": ["password", "refresh_token"] } });
    server.write("/", Kind::Service, provider::PROVIDER, provider).await;
    server.client("/", "old", json!({ "advancedOAuth2ClientConfig": { "grantTypes": ["password"] } })).await;
    server
}

async fn login(server: &TestServer, user: &str, password: &str) -> Response {
    let pairs = [("grant_type", "password"), ("username", user), ("password", password), ("scope", "read")];
    let client = [("client_id", "old"), ("client_secret", SECRET)];
    server.form_request("/am/oauth2/access_token", &[&pairs[..], &client[..]].concat()).send().await
}

#[apply(async_test!)]
async fn a_password_gives_a_token_and_no_session() {
    let server = setup().await;
    let sessions_before = server.app.views().sessions.len();
    let reply = login(&server, "zoë", "Ch4ng31t!").await;
    assert_eq!(reply.status, 200, "{}", reply.text);
    let tokens = reply.json();
    assert!(tokens.get("refresh_token").is_none(), "the client may not use one");
    let token = tokens["access_token"].as_str().expect("a token");
    let asked = [("token", token), ("client_id", "old"), ("client_secret", SECRET)];
    let seen = server.form_request("/am/oauth2/introspect", &asked).send().await.json();
    assert_eq!((&seen["user_id"], &seen["scope"]), (&json!("Zoë"), &json!("read")));
    assert_eq!(server.app.views().sessions.len(), sessions_before);
}

#[apply(async_test!)]
async fn a_wrong_password_and_an_unknown_user_look_the_same() {
    let server = setup().await;
    let wrong = login(&server, "zoë", "x").await;
    assert_eq!(wrong.oauth2_error(), error(400, "invalid_grant", INVALID_GRANT));
    assert_eq!(wrong.oauth2_error(), login(&server, "nobody", "x").await.oauth2_error());
    server.cut_off(true);
    assert_eq!(login(&server, "zoë", "Ch4ng31t!").await.status, 503);
}

/// RFC 9700 §2.4: nobody gets this grant without asking for it.
#[apply(async_test!)]
async fn it_is_off_by_default() {
    let server = setup().await;
    server.write("/", Kind::Service, provider::PROVIDER, json!({})).await;
    assert_eq!(login(&server, "zoë", "Ch4ng31t!").await.oauth2_error().1, "unsupported_grant_type");
}

#[apply(async_test!)]
async fn another_chain_than_the_usual_one_needs_a_switch() {
    let by = async |server: &TestServer, chain: &str| {
        let user = [("grant_type", "password"), ("username", "zoë"), ("password", "Ch4ng31t!"), ("scope", "read")];
        let client = [("client_id", "old"), ("client_secret", SECRET), ("auth_chain", chain)];
        server.form_request("/am/oauth2/access_token", &[&user[..], &client[..]].concat()).send().await
    };
    let strict = setup().await;
    assert_eq!(by(&strict, "ldapService").await.status, 200);
    let (status, code, says) = by(&strict, "Example").await.oauth2_error();
    assert_eq!((status, &*code), (400, "invalid_request"));
    assert!(says.contains("compat.auth_chain_any"), "{says}");
    let provider = json!({ "grantTypes": ["password"], "passwordGrantAuthService": "Example" });
    strict.write("/", Kind::Service, provider::PROVIDER, json!({ "advancedOAuth2Config": provider })).await;
    assert_eq!((by(&strict, "Example").await.status, by(&strict, "ldapService").await.status), (200, 400));

    let mut front = testing::site_settings();
    front.compat.auth_chain_any = true;
    let lax = prepared(TestServer::for_oauth2_with(Options { site: front, ..Options::default() }).await).await;
    assert_eq!(by(&lax, "Example").await.status, 200);
    assert_eq!(by(&lax, "nosuch").await.status, 400, "the named one is asked, and no other");
}
