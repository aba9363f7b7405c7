//! The password grant (RFC 6749 §4.3), for realms that turn it on.

use super::*;

async fn world() -> World {
    prepared(World::new().await).await
}

async fn prepared(world: World) -> World {
    let password = world.app.passwords().hash("Ch4ng31t!").await.expect("hashes");
    let body = json!({ "username": "Zoë", "uid": ["Zoë"], "inetUserStatus": ["Active"], "userpassword": password });
    world.write("/", Kind::User, "zoë", body).await;
    let provider = json!({ "advancedOAuth2Config": { "grantTypes": ["password", "refresh_token"] } });
    world.write("/", Kind::Service, provider::PROVIDER, provider).await;
    world.client("/", "old", json!({ "advancedOAuth2ClientConfig": { "grantTypes": ["password"] } })).await;
    world
}

async fn login(world: &World, user: &str, password: &str) -> Reply {
    let pairs = [("grant_type", "password"), ("username", user), ("password", password), ("scope", "read")];
    let client = [("client_id", "old"), ("client_secret", SECRET)];
    world.send(post("/am/oauth2/access_token", &[&pairs[..], &client[..]].concat())).await
}

#[actix_web::test]
async fn a_password_gives_a_token_and_no_session() {
    let world = world().await;
    let reply = login(&world, "zoë", "Ch4ng31t!").await;
    assert_eq!(reply.status, 200, "{}", reply.body);
    let tokens = reply.json();
    assert!(tokens.get("refresh_token").is_none(), "the client may not use one");
    let token = tokens["access_token"].as_str().expect("a token");
    let asked = [("token", token), ("client_id", "old"), ("client_secret", SECRET)];
    let seen = world.send(post("/am/oauth2/introspect", &asked)).await.json();
    assert_eq!((&seen["user_id"], &seen["scope"]), (&json!("Zoë"), &json!("read")));
    assert_eq!(world.app.views().sessions.len(), 0);
}

#[actix_web::test]
async fn a_wrong_password_and_an_unknown_user_look_the_same() {
    let world = world().await;
    let wrong = login(&world, "zoë", "x").await;
    assert_eq!(wrong.error(), error(400, "invalid_grant", INVALID_GRANT));
    assert_eq!(wrong.error(), login(&world, "nobody", "x").await.error());
    world.cut_off(true);
    assert_eq!(login(&world, "zoë", "Ch4ng31t!").await.status, 503);
}

/// RFC 9700 §2.4: nobody gets this grant without asking for it.
#[actix_web::test]
async fn it_is_off_by_default() {
    let world = world().await;
    world.write("/", Kind::Service, provider::PROVIDER, json!({})).await;
    assert_eq!(login(&world, "zoë", "Ch4ng31t!").await.error().1, "unsupported_grant_type");
}

#[actix_web::test]
async fn another_chain_than_the_usual_one_needs_a_switch() {
    let by = async |world: &World, chain: &str| {
        let user = [("grant_type", "password"), ("username", "zoë"), ("password", "Ch4ng31t!"), ("scope", "read")];
        let client = [("client_id", "old"), ("client_secret", SECRET), ("auth_chain", chain)];
        world.send(post("/am/oauth2/access_token", &[&user[..], &client[..]].concat())).await
    };
    let strict = world().await;
    assert_eq!(by(&strict, "ldapService").await.status, 200);
    let (status, code, says) = by(&strict, "Example").await.error();
    assert_eq!((status, &*code), (400, "invalid_request"));
    assert!(says.contains("compat.auth_chain_any"), "{says}");
    let provider = json!({ "grantTypes": ["password"], "passwordGrantAuthService": "Example" });
    strict.write("/", Kind::Service, provider::PROVIDER, json!({ "advancedOAuth2Config": provider })).await;
    assert_eq!((by(&strict, "Example").await.status, by(&strict, "ldapService").await.status), (200, 400));

    let mut front = testing::front();
    front.compat.auth_chain_any = true;
    let lax = prepared(World::with_front(front).await).await;
    assert_eq!(by(&lax, "Example").await.status, 200);
    assert_eq!(by(&lax, "nosuch").await.status, 400, "the named one is asked, and no other");
}
