//! Tests of `par`, and of `authorize` with the references that it issues.

use super::{authorize::inputs, *};

const LOGIN: &str = "https://am.example.com:8443/am/UI/Login";

async fn world() -> (World, String) {
    let world = World::new().await;
    world.client("/alpha", "c", json!({})).await;
    world.user("demo").await;
    let session = world.session("demo").await;
    (world, session)
}

/// Pushes a valid request; `more` adds or replaces parameters, and an empty value removes one.
async fn push(world: &World, more: &[(&str, &str)]) -> Reply {
    let base = [
        ("response_type", "code"),
        ("client_id", "c"),
        ("client_secret", SECRET),
        ("redirect_uri", CALLBACK),
        ("scope", "read"),
        ("state", "s t&1"),
        ("code_challenge", CHALLENGE),
        ("code_challenge_method", "S256"),
    ];
    let mut pairs: Vec<(&str, &str)> =
        base.into_iter().filter(|(name, _)| !more.iter().any(|(other, _)| other == name)).collect();
    pairs.extend(more.iter().filter(|(_, value)| !value.is_empty()));
    world.post("par", &pairs).await
}

async fn pushed(world: &World, more: &[(&str, &str)]) -> String {
    let reply = push(world, more).await;
    assert_eq!(reply.status, 201, "{}", reply.body);
    reply.json()["request_uri"].as_str().expect("a reference").to_owned()
}

/// Opens the authorization endpoint as a browser that the client has sent there.
async fn open(world: &World, session: &str, pairs: &[(&str, &str)]) -> Reply {
    visit(world, session, &format!("{ALPHA}/authorize?{}", form(pairs))).await
}

async fn visit(world: &World, session: &str, uri: &str) -> Reply {
    let request = TestRequest::get().uri(uri);
    world.send(if session.is_empty() { request } else { with_session(request, session) }).await
}

/// Returns where the login page leads back to.
fn back(reply: &Reply) -> String {
    let goto = reply.redirected(LOGIN)["goto"].clone();
    goto.strip_prefix("https://am.example.com:8443").expect("this server").to_owned()
}

/// Sends the form of a consent page.
async fn decide(world: &World, session: &str, page: &Reply, decision: &str) -> Reply {
    let inputs = inputs(&page.body);
    let mut pairs: Vec<(&str, &str)> = inputs.iter().map(|(name, value)| (&**name, &**value)).collect();
    pairs.push(("decision", decision));
    world.send(with_session(post(&format!("{ALPHA}/authorize"), &pairs), session)).await
}

#[track_caller]
fn assert_refused(reply: &Reply) {
    assert_eq!((reply.status, reply.header("location")), (400, ""), "{}", reply.body);
    assert!(reply.body.contains("message: \"invalid_request_uri\""), "{}", reply.body);
}

#[actix_web::test]
async fn a_pushed_request_survives_login_and_consent_and_gets_one_response() {
    let (world, session) = world().await;
    let reply = push(&world, &[]).await;
    assert_eq!((reply.status, reply.json()["expires_in"].as_u64()), (201, Some(90)));
    let uri = reply.json()["request_uri"].as_str().expect("a reference").to_owned();
    assert!(uri.starts_with("urn:ietf:params:oauth:request_uri:"));
    let asked = [("client_id", "c"), ("request_uri", &*uri)];
    let back = back(&open(&world, "", &asked).await);
    let names: Vec<String> = parameters(back.split_once('?').expect("a query").1).into_keys().collect();
    assert_eq!(names, ["client_id", "request_uri"], "nothing of the request shows");

    // The login takes longer than the client may wait before it sends the browser.
    world.wait(400).await;
    assert_refused(&open(&world, &session, &asked).await);
    let page = visit(&world, &session, &back).await;
    assert!(page.status == 200 && page.body.contains("<li>read</li>"), "{}", page.body);
    let answer = decide(&world, &session, &page, "allow").await.redirected(CALLBACK);
    assert_eq!((&*answer["state"], &*answer["iss"]), ("s t&1", ISSUER));
    let tokens = world.redeem("c", &answer["code"], &[("code_verifier", VERIFIER)]).await;
    assert_eq!(tokens.status, 200, "{}", tokens.body);
    assert_refused(&decide(&world, &session, &page, "allow").await);
    assert_refused(&decide(&world, &session, &visit(&world, &session, &back).await, "allow").await);
}

#[actix_web::test]
async fn errors_use_up_a_pushed_request_too() {
    let (world, session) = world().await;
    let uri = pushed(&world, &[("prompt", "none")]).await;
    let asked = [("client_id", "c"), ("request_uri", &*uri)];
    assert_eq!(open(&world, &session, &asked).await.redirected(CALLBACK)["error"], "consent_required");
    assert_refused(&open(&world, &session, &asked).await);
}

#[actix_web::test]
async fn only_what_was_pushed_counts() {
    let (world, session) = world().await;
    let uri = pushed(&world, &[]).await;
    let beside = [
        ("client_id", "c"),
        ("request_uri", &*uri),
        ("scope", "read write"),
        ("redirect_uri", "https://evil.example/cb"),
        ("response_mode", "fragment"),
        ("state", "other"),
        ("nonce", "other"),
    ];
    let page = open(&world, &session, &beside).await;
    assert!(page.body.contains("<li>read</li>") && !page.body.contains("<li>write</li>"), "{}", page.body);
    let reply = decide(&world, &session, &page, "deny").await;
    let answer = reply.redirected(CALLBACK);
    assert_eq!((&*answer["error"], &*answer["state"]), ("access_denied", "s t&1"));
}

#[actix_web::test]
async fn a_pushed_request_belongs_to_its_client_and_realm() {
    let (world, session) = world().await;
    world.client("/alpha", "other", json!({})).await;
    world.client("/beta", "c", json!({})).await;
    let uri = pushed(&world, &[]).await;
    let altered = format!("{}{}", &uri[..uri.len() - 1], if uri.ends_with('A') { 'B' } else { 'A' });
    for asked in [
        [("client_id", "other"), ("request_uri", &*uri)],
        [("client_id", "c"), ("request_uri", &*altered)],
        [("client_id", "c"), ("request_uri", "urn:ietf:params:oauth:request_uri:")],
    ] {
        assert_refused(&open(&world, &session, &asked).await);
    }
    let query = form(&[("client_id", "c"), ("request_uri", &uri)]);
    assert_refused(&visit(&world, "", &format!("/am/oauth2/realms/root/realms/beta/authorize?{query}")).await);
    let nobody = open(&world, &session, &[("request_uri", &uri)]).await;
    assert!(nobody.status == 400 && nobody.body.contains("Missing parameter, client_id"), "{}", nobody.body);
}

#[actix_web::test]
async fn a_pushed_request_is_checked_when_it_is_pushed() {
    let (world, _) = world().await;
    let long = "s".repeat(4096);
    type Case<'c> = (&'c [(&'c str, &'c str)], u16, &'c str);
    let cases: [Case<'_>; 11] = [
        (&[("client_secret", "wrong")], 400, "invalid_client"),
        (&[("client_secret", "")], 400, "invalid_client"),
        (&[("request_uri", "urn:ietf:params:oauth:request_uri:x")], 400, "invalid_request"),
        (&[("redirect_uri", "https://evil.example/cb")], 400, "redirect_uri_mismatch"),
        (&[("response_type", "")], 400, "invalid_request"),
        (&[("response_type", "token")], 400, "unsupported_response_type"),
        (&[("response_mode", "web_message")], 400, "invalid_request"),
        (&[("scope", "read nope")], 400, "invalid_scope"),
        (&[("max_age", "soon")], 400, "invalid_request"),
        (&[("prompt", "select_account")], 400, "bad_request"),
        (&[("state", &long), ("nonce", &long[..2048])], 413, "invalid_request"),
    ];
    for (more, status, code) in cases {
        let reply = push(&world, more).await;
        assert_eq!((reply.status, reply.json()["error"].as_str()), (status, Some(code)), "{more:?}");
    }
    assert_eq!(world.get(&format!("{ALPHA}/par")).await.status, 405);
    let header = [("response_type", "code"), ("scope", "read")];
    let reply = world.send(with_basic(post(&format!("{ALPHA}/par"), &header), "c", SECRET)).await;
    assert_eq!(reply.status, 201, "the header names the client: {}", reply.body);
}

#[actix_web::test]
async fn provider_or_client_insist_on_pushed_requests() {
    let (world, session) = world().await;
    let direct = [("response_type", "code"), ("client_id", "c"), ("redirect_uri", CALLBACK), ("scope", "read")];
    let must = async |world: &World| {
        let reply = open(world, &session, &direct).await;
        assert!(reply.status == 400 && reply.body.contains("message: \"invalid_request\""), "{}", reply.body);
        let uri = pushed(world, &[]).await;
        assert_eq!(open(world, &session, &[("client_id", "c"), ("request_uri", &uri)]).await.status, 200);
    };
    assert_eq!(open(&world, &session, &direct).await.status, 200);
    let by_client = json!({ "advancedOAuth2ClientConfig": { "require_pushed_authorization_requests": true } });
    world.client("/alpha", "c", by_client).await;
    must(&world).await;
    world.client("/alpha", "c", json!({})).await;
    let by_provider =
        json!({ "advancedOAuth2Config": { "requirePushedAuthorizationRequests": true, "parRequestUriLifetime": 30 } });
    world.write("/alpha", Kind::Service, provider::PROVIDER, by_provider).await;
    must(&world).await;
    assert_eq!(push(&world, &[]).await.json()["expires_in"], 30);
    let metadata = world.get(&format!("{ALPHA}/.well-known/oauth-authorization-server")).await.json();
    assert_eq!(metadata["pushed_authorization_request_endpoint"], format!("{ISSUER}/par"));
    assert_eq!(metadata["require_pushed_authorization_requests"], true);
}

#[actix_web::test]
async fn a_pushed_request_can_demand_a_fresh_login() {
    let (world, old) = world().await;
    let uri = pushed(&world, &[("prompt", "login")]).await;
    let back = back(&open(&world, &old, &[("client_id", "c"), ("request_uri", &uri)]).await);
    assert!(visit(&world, &old, &back).await.redirected(LOGIN).contains_key("goto"), "the old session is not enough");
    world.wait(1).await;
    let fresh = world.session("demo").await;
    let page = visit(&world, &fresh, &back).await;
    assert!(decide(&world, &fresh, &page, "allow").await.redirected(CALLBACK).contains_key("code"));
}
