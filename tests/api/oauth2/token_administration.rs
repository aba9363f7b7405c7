//! `/frrest/oauth2/token`.

use super::*;

const TOKENS: &str = "/am/frrest/oauth2/token";

/// Returns a realm with a client, and sessions of `demo` and of the administrator.
async fn world() -> (World, String, String) {
    let world = World::new().await;
    let grants = ["authorization_code", "refresh_token", "client_credentials"];
    world.client("/alpha", "c", json!({"advancedOAuth2ClientConfig": {"grantTypes": grants}})).await;
    world.user("demo").await;
    let (demo, admin) = (world.session("demo").await, world.session_of("/", Kind::User, "amadmin").await);
    (world, demo, admin)
}

/// Returns the access token and the refresh token of a new grant.
async fn grant(world: &World, session: &str) -> [String; 2] {
    let tokens = world.redeem("c", &world.code(session, "c", "read", &[]).await, &[]).await.json();
    ["access_token", "refresh_token"].map(|name| tokens[name].as_str().expect(name).to_owned())
}

async fn ask(world: &World, request: TestRequest, session: &str, rest: &str) -> Reply {
    world.send(request.uri(&format!("{TOKENS}/{rest}")).insert_header(("iplanetDirectoryPro", session))).await
}

#[actix_web::test]
async fn tokens_are_read_and_listed_without_being_revealed() {
    let (world, demo, admin) = world().await;
    let [access, refresh] = grant(&world, &demo).await;
    let get = async |session: &str, rest: &str| ask(&world, TestRequest::get(), session, rest).await;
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
        assert!(!listed.body.contains(&access) && !listed.body.contains(&refresh));
    }
    for (session, query) in [(&admin, "access_token"), (&demo, "userName=demo"), (&admin, "userName=demo,x=y")] {
        assert_eq!(get(session, &format!("?_queryId={query}")).await.status, 400, "{query}");
    }
    let listed = get(&admin, "?_queryId=userName=demo").await.json();
    let reference = listed["result"][0]["_id"].as_str().expect("a reference");
    assert!(!world.is_active("c", reference).await);
    assert_eq!(ask(&world, TestRequest::delete(), &admin, reference).await.json()["success"], "true");
    assert!(!world.is_active("c", &access).await);
    assert_eq!(get(&admin, &access).await.json()["message"], "Token Not Found");
}

#[actix_web::test]
async fn each_revocation_ends_what_it_should() {
    let (world, demo, admin) = world().await;
    let of = |client: &str| TestRequest::post().set_json(json!({"client_id": client}));
    for (request, which, action, status, left) in [
        (TestRequest::delete(), 0, "", 200, [false, true]),
        (TestRequest::delete(), 1, "", 200, [false, false]),
        (TestRequest::post(), 0, "?_action=revoke", 200, [false, false]),
        (of("c"), 0, "?_action=revokeTokens", 200, [false, false]),
        (of("other"), 0, "?_action=revokeTokens", 403, [true, true]),
    ] {
        let tokens = grant(&world, &demo).await;
        assert_eq!(ask(&world, request, &demo, &format!("{}{action}", tokens[which])).await.status, status);
        assert_eq!([world.is_active("c", &tokens[0]).await, world.is_active("c", &tokens[1]).await], left, "{action}");
    }
    let own = world.token("c", "read").await;
    assert_eq!(ask(&world, TestRequest::delete(), &admin, &own).await.status, 200);
    assert!(!world.is_active("c", &own).await);
    world.cut_off(true);
    assert_eq!(ask(&world, TestRequest::get(), &admin, &own).await.status, 503);
}

#[actix_web::test]
async fn tokens_are_closed_to_everybody_else() {
    let (world, demo, _) = world().await;
    let [access, _] = grant(&world, &demo).await;
    world.user("eve").await;
    for name in ["demo", "boss"] {
        world.write("/beta", Kind::User, name, json!({"username": name})).await;
    }
    world.write("/beta", Kind::Group, "admins", json!({"uniqueMember": ["boss"], "privileges": ["RealmAdmin"]})).await;
    for (realm, name, query) in
        [("/alpha", "eve", "access_token"), ("/beta", "demo", "access_token"), ("/beta", "boss", "userName=demo")]
    {
        let session = world.session_of(realm, Kind::User, name).await;
        for request in [TestRequest::get(), TestRequest::delete()] {
            assert_eq!(ask(&world, request, &session, &access).await.status, 401, "{name}");
        }
        let listed = ask(&world, TestRequest::get(), &session, &format!("?_queryId={query}")).await;
        assert_eq!(listed.json()["resultCount"], 0, "{name}");
    }
    assert_eq!(world.get(&format!("{TOKENS}/{access}")).await.status, 401);
    let forged = with_session(TestRequest::post().uri(&format!("{TOKENS}/{access}?_action=revoke")), &demo);
    assert_eq!(world.send(forged).await.status, 403);
    assert!(world.is_active("c", &access).await);
}
