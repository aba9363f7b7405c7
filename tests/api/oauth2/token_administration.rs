//! `/frrest/oauth2/token`.

use super::*;

const TOKENS: &str = "/am/frrest/oauth2/token";

/// Returns a realm with a client, and sessions of `demo` and of the administrator.
async fn setup() -> (TestServer, String, String) {
    let server = TestServer::for_oauth2().await;
    let grants = ["authorization_code", "refresh_token", "client_credentials"];
    server.client("/alpha", "c", json!({"advancedOAuth2ClientConfig": {"grantTypes": grants}})).await;
    server.alpha_user("demo").await;
    let (demo, admin) = (server.alpha_session("demo").await, server.session_of("/", Kind::User, "amadmin").await);
    (server, demo, admin)
}

/// Returns the access token and the refresh token of a new grant.
async fn grant(server: &TestServer, session: &str) -> [String; 2] {
    let tokens = server.redeem("c", &server.code(session, "c", "read", &[]).await, &[]).await.json();
    ["access_token", "refresh_token"].map(|name| tokens[name].as_str().expect(name).to_owned())
}

fn token_request(server: &TestServer, method: &str, session: &str, rest: &str) -> Request {
    server.request(method, &format!("{TOKENS}/{rest}")).header("iplanetDirectoryPro", session)
}

#[apply(async_test!)]
async fn tokens_are_read_and_listed_without_being_revealed() {
    let (server, demo, admin) = setup().await;
    let [access, refresh] = grant(&server, &demo).await;
    let get = async |session: &str, rest: &str| token_request(&server, "GET", session, rest).send().await;
    let read = get(&demo, &access).await.json();
    for (name, value) in [("id", access.as_str()), ("userName", "demo"), ("realm", "/alpha"), ("scope", "read")] {
        assert_eq!(read[name], json!([value]), "{read}");
    }
    assert_eq!(get(&admin, &refresh).await.json()["tokenName"], json!(["refresh_token"]));
    let own = get(&demo, "?_queryId=access_token").await.json();
    assert_eq!((&own["resultCount"], &own["result"][0]["scopes"]), (&json!(2), &json!("read")));
    assert_eq!(own["result"][0].get("id"), None);
    for (more, count) in [("", 2), (",tokenName=access_token", 1), (",realm=/beta", 0), (",clientID=other", 0)] {
        let listed = get(&admin, &format!("?_queryId=userName=Demo{more}")).await;
        assert_eq!(listed.json()["resultCount"], count, "{more}");
        assert!(!listed.text.contains(&access) && !listed.text.contains(&refresh));
    }
    for (session, query) in [(&admin, "access_token"), (&demo, "userName=demo"), (&admin, "userName=demo,x=y")] {
        assert_eq!(get(session, &format!("?_queryId={query}")).await.status, 400, "{query}");
    }
    let listed = get(&admin, "?_queryId=userName=demo").await.json();
    let reference = listed["result"][0]["_id"].as_str().expect("a reference");
    assert!(!server.is_active("c", reference).await);
    assert_eq!(token_request(&server, "DELETE", &admin, reference).send().await.json()["success"], "true");
    assert!(!server.is_active("c", &access).await);
    assert_eq!(get(&admin, &access).await.json()["message"], "Token Not Found");
}

#[apply(async_test!)]
async fn each_revocation_ends_what_it_should() {
    let (server, demo, admin) = setup().await;
    for (method, client, which, action, status, left) in [
        ("DELETE", None, 0, "", 200, [false, true]),
        ("DELETE", None, 1, "", 200, [false, false]),
        ("POST", None, 0, "?_action=revoke", 200, [false, false]),
        ("POST", Some("c"), 0, "?_action=revokeTokens", 200, [false, false]),
        ("POST", Some("other"), 0, "?_action=revokeTokens", 403, [true, true]),
    ] {
        let tokens = grant(&server, &demo).await;
        let mut request = token_request(&server, method, &demo, &format!("{}{action}", tokens[which]));
        if let Some(client) = client {
            request = request.json(json!({"client_id": client}));
        }
        assert_eq!(request.send().await.status, status);
        assert_eq!(
            [server.is_active("c", &tokens[0]).await, server.is_active("c", &tokens[1]).await],
            left,
            "{action}"
        );
    }
    let own = server.token("c", "read").await;
    assert_eq!(token_request(&server, "DELETE", &admin, &own).send().await.status, 200);
    assert!(!server.is_active("c", &own).await);
    server.cut_off(true);
    assert_eq!(token_request(&server, "GET", &admin, &own).send().await.status, 503);
}

#[apply(async_test!)]
async fn tokens_are_closed_to_everybody_else() {
    let (server, demo, _) = setup().await;
    let [access, _] = grant(&server, &demo).await;
    server.alpha_user("eve").await;
    for name in ["demo", "boss"] {
        server.write("/beta", Kind::User, name, json!({"username": name})).await;
    }
    server.write("/beta", Kind::Group, "admins", json!({"uniqueMember": ["boss"], "privileges": ["RealmAdmin"]})).await;
    for (realm, name, query) in
        [("/alpha", "eve", "access_token"), ("/beta", "demo", "access_token"), ("/beta", "boss", "userName=demo")]
    {
        let session = server.session_of(realm, Kind::User, name).await;
        for method in ["GET", "DELETE"] {
            assert_eq!(token_request(&server, method, &session, &access).send().await.status, 401, "{name}");
        }
        let listed = token_request(&server, "GET", &session, &format!("?_queryId={query}")).send().await;
        assert_eq!(listed.json()["resultCount"], 0, "{name}");
    }
    assert_eq!(server.get(&format!("{TOKENS}/{access}")).send().await.status, 401);
    let forged = server.post(&format!("{TOKENS}/{access}?_action=revoke")).session_cookie(&demo);
    assert_eq!(forged.send().await.status, 403);
    assert!(server.is_active("c", &access).await);
}
