//! Tests of `connect/endSession` and `connect/checkSession`.

use super::*;

const HOME: &str = "https://rp.example.com/bye?x=1";
const END: &str = "connect/endSession";

/// Returns an ID token for the session.
async fn signed_in(world: &World, session: &str) -> String {
    let code = world.code(session, "c", "openid", &[]).await;
    world.redeem("c", &code, &[]).await.json()["id_token"].as_str().expect("one").to_owned()
}

async fn world() -> World {
    let world = World::new().await;
    let client = json!({ "coreOAuth2ClientConfig": { "scopes": ["openid"] },
        "coreOpenIDClientConfig": { "postLogoutRedirectUri": [HOME] } });
    world.client("/alpha", "c", client).await;
    world.client("/alpha", "other", json!({})).await;
    world.user("demo").await;
    world
}

fn end(pairs: &[(&str, &str)], session: &str) -> TestRequest {
    let request = TestRequest::get().uri(&format!("{ALPHA}/{END}?{}", form(pairs)));
    if session.is_empty() { request } else { with_session(request, session) }
}

impl World {
    fn is_alive(&self, session: &str) -> bool {
        quorate_app::identity::caller::session(&self.app, session).is_some()
    }
}

/// `oidcc-rp-initiated-logout`, `oidcc-rp-initiated-logout-no-state`
#[actix_web::test]
async fn the_client_of_the_session_ends_it_and_gets_the_browser_back() {
    let world = world().await;
    for (state, more) in [("", ""), ("a b", "&state=a%20b")] {
        let session = world.session("demo").await;
        let hint = signed_in(&world, &session).await;
        let pairs = [("id_token_hint", hint.as_str()), ("post_logout_redirect_uri", HOME), ("state", state)];
        let reply = world.send(end(&pairs, &session)).await;
        assert_eq!((reply.status, reply.header("location")), (302, &*format!("{HOME}{more}")));
        assert!(reply.header("set-cookie").starts_with("iPlanetDirectoryPro=;"), "{:?}", reply.headers);
        assert!(!world.is_alive(&session));
        // The session is gone already: the browser still gets back.
        assert_eq!(world.send(end(&pairs, &session)).await.status, 302);
    }
}

/// An ID token may have expired, but only this realm can have issued it.
#[actix_web::test]
async fn a_client_without_browser_ends_the_session_of_its_token() {
    let world = world().await;
    let session = world.session("demo").await;
    let hint = signed_in(&world, &session).await;
    world.wait(3700).await;
    let session = world.session("demo").await;
    let fresh = signed_in(&world, &session).await;
    assert_eq!(world.send(end(&[("id_token_hint", &hint)], "")).await.status, 204, "expired is fine");
    assert!(world.is_alive(&session), "another session");
    assert_eq!(world.send(end(&[("id_token_hint", &fresh)], "")).await.status, 204);
    assert!(!world.is_alive(&session));
}

/// `oidcc-rp-initiated-logout-bad-post-logout-redirect-uri`,
/// `oidcc-rp-initiated-logout-query-added-to-post-logout-redirect-uri`,
/// `oidcc-rp-initiated-logout-bad-id-token-hint`, `oidcc-rp-initiated-logout-modified-id-token-hint`
#[actix_web::test]
async fn nothing_ends_before_the_request_is_known_good() {
    let world = world().await;
    let session = world.session("demo").await;
    let hint = signed_in(&world, &session).await;
    let modified = format!("{}x", &hint[..hint.len() - 1]);
    let mismatch = "redirect_uri_mismatch";
    for (pairs, code) in [
        (vec![("id_token_hint", hint.as_str()), ("post_logout_redirect_uri", "https://evil.example/")], mismatch),
        (vec![("id_token_hint", &hint), ("post_logout_redirect_uri", "https://rp.example.com/bye?x=1&y")], mismatch),
        (vec![("id_token_hint", &hint), ("post_logout_redirect_uri", "/bye")], "relative_redirect_uri"),
        (vec![("post_logout_redirect_uri", HOME)], mismatch),
        (vec![("client_id", "other"), ("post_logout_redirect_uri", HOME)], mismatch),
        (vec![("id_token_hint", &hint), ("client_id", "other")], "invalid_request"),
        (vec![("id_token_hint", &modified)], "bad_request"),
        (vec![("id_token_hint", "x")], "bad_request"),
    ] {
        let reply = world.send(end(&pairs, &session)).await;
        assert_eq!((reply.status, &reply.json()["error"]), (400, &json!(code)), "{pairs:?}");
        assert!(world.is_alive(&session));
        let page = world.send(end(&pairs, &session).insert_header(("accept", "text/html"))).await;
        assert!(page.status == 400 && page.header("content-type").starts_with("text/html"));
    }
}

/// `oidcc-rp-initiated-logout-no-id-token-hint`, `oidcc-rp-initiated-logout-no-params`,
/// `oidcc-rp-initiated-logout-only-state`
#[actix_web::test]
async fn without_a_hint_at_this_session_the_user_is_asked() {
    let world = world().await;
    let elsewhere = world.session("demo").await;
    let hint = signed_in(&world, &elsewhere).await;
    for pairs in [
        vec![],
        vec![("state", "x")],
        vec![("client_id", "c"), ("post_logout_redirect_uri", HOME)],
        vec![("id_token_hint", hint.as_str()), ("post_logout_redirect_uri", HOME), ("state", "<s>")],
    ] {
        let session = world.session("demo").await;
        let page = world.send(end(&pairs, &session)).await;
        assert!(page.status == 200 && page.body.contains("<form method=\"post\""), "{}", page.body);
        assert!(world.is_alive(&session) && world.is_alive(&elsewhere), "a link ends nothing");
        let fields = authorize::inputs(&page.body);
        let fields: Vec<(&str, &str)> = fields.iter().map(|(name, value)| (name.as_str(), value.as_str())).collect();
        let send = |session: &str, fields: &[(&str, &str)]| {
            with_session(post(&format!("{ALPHA}/{END}"), fields), session).insert_header(("accept", "text/html"))
        };
        // The proof is for this session only, and for this destination.
        let other = world.session("demo").await;
        assert!(world.send(send(&other, &fields)).await.body.contains("<form") && world.is_alive(&other));
        let reply = world.send(send(&session, &fields)).await;
        assert!(reply.status == 200 && !world.is_alive(&session), "{}", reply.body);
        let onward = reply.header("refresh");
        assert_eq!(onward.starts_with(&format!("0;url={HOME}")), pairs.len() > 1, "{onward}");
    }
    assert!(!world.is_alive(&elsewhere), "the user has confirmed a request with its token");
}

/// OpenID Connect Session Management §2, §3: the state changes with the session.
#[actix_web::test]
async fn clients_that_name_an_origin_can_observe_the_session() {
    let world = world().await;
    let session = world.session("demo").await;
    let answer = world.allow(&session, "c", "openid", &[]).await;
    assert!(!answer.redirected(CALLBACK).contains_key("session_state") && answer.header("set-cookie").is_empty());
    let watching = json!({ "coreOAuth2ClientConfig": { "scopes": ["openid"] },
        "coreOpenIDClientConfig": { "clientSessionUri": "https://rp.example.com/app/" } });
    world.client("/alpha", "c", watching).await;
    let answer = world.allow(&session, "c", "openid", &[]).await;
    assert!(answer.redirected(CALLBACK)["session_state"].contains('.'));
    let cookie = answer.header("set-cookie").to_owned();
    assert!(cookie.starts_with("browser_state=") && !cookie.contains("HttpOnly"), "{cookie}");
    assert!(!cookie.contains(&session));

    let hint = signed_in(&world, &session).await;
    let request = TestRequest::get().uri(&format!("{ALPHA}/{END}?{}", form(&[("id_token_hint", &hint)])));
    let cookies = format!("iPlanetDirectoryPro={session}; {}", cookie.split(';').next().expect("a value"));
    let reply = world.send(request.insert_header((header::COOKIE, cookies))).await;
    assert!(reply.status == 204 && reply.header("set-cookie").starts_with("browser_state=;"), "{:?}", reply.headers);

    let frame = world.get("/am/oauth2/connect/checkSession").await;
    assert!(frame.status == 200 && frame.body.contains("postMessage"));
    assert!(!frame.headers.contains_key("x-frame-options"), "clients load it in a frame");
    assert!(frame.header("content-security-policy").contains("script-src 'sha256-"));
}
