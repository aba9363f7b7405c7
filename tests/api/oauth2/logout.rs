//! Tests of `connect/endSession` and `connect/checkSession`.

use super::*;
use quorate_app::testing::lookup_session;

const HOME: &str = "https://rp.example.com/bye?x=1";
const END: &str = "connect/endSession";

/// Returns an ID token for the session.
async fn signed_in(server: &TestServer, session: &str) -> String {
    let code = server.code(session, "c", "openid", &[]).await;
    server.redeem("c", &code, &[]).await.json()["id_token"].as_str().expect("one").to_owned()
}

async fn setup() -> TestServer {
    let server = TestServer::for_oauth2().await;
    let client = json!({ "coreOAuth2ClientConfig": { "scopes": ["openid"] },
        "coreOpenIDClientConfig": { "postLogoutRedirectUri": [HOME] } });
    server.client("/alpha", "c", client).await;
    server.client("/alpha", "other", json!({})).await;
    server.alpha_user("demo").await;
    server
}

fn end(server: &TestServer, pairs: &[(&str, &str)], session: &str) -> Request {
    let request = server.get(&format!("{ALPHA}/{END}?{}", form(pairs)));
    if session.is_empty() { request } else { request.session_cookie(session) }
}

impl TestServer {
    fn is_alive(&self, session: &str) -> bool {
        lookup_session(&self.app, session).is_some()
    }
}

/// `oidcc-rp-initiated-logout`, `oidcc-rp-initiated-logout-no-state`
#[apply(async_test!)]
async fn the_client_of_the_session_ends_it_and_gets_the_browser_back() {
    let server = setup().await;
    for (state, more) in [("", ""), ("a b", "&state=a%20b")] {
        let session = server.alpha_session("demo").await;
        let hint = signed_in(&server, &session).await;
        let pairs = [("id_token_hint", hint.as_str()), ("post_logout_redirect_uri", HOME), ("state", state)];
        let reply = end(&server, &pairs, &session).send().await;
        assert_eq!((reply.status, reply.header_text("location")), (302, &*format!("{HOME}{more}")));
        assert!(reply.header_text("set-cookie").starts_with("iPlanetDirectoryPro=;"), "{:?}", reply.headers);
        assert!(!server.is_alive(&session));
        // The session is gone already: the browser still gets back.
        assert_eq!(end(&server, &pairs, &session).send().await.status, 302);
    }
}

/// An ID token may have expired, but only this realm can have issued it.
#[apply(async_test!)]
async fn a_client_without_browser_ends_the_session_of_its_token() {
    let server = setup().await;
    let session = server.alpha_session("demo").await;
    let hint = signed_in(&server, &session).await;
    server.advance_clock(3700).await;
    let session = server.alpha_session("demo").await;
    let fresh = signed_in(&server, &session).await;
    assert_eq!(end(&server, &[("id_token_hint", &hint)], "").send().await.status, 204, "expired is fine");
    assert!(server.is_alive(&session), "another session");
    assert_eq!(end(&server, &[("id_token_hint", &fresh)], "").send().await.status, 204);
    assert!(!server.is_alive(&session));
}

/// `oidcc-rp-initiated-logout-bad-post-logout-redirect-uri`,
/// `oidcc-rp-initiated-logout-query-added-to-post-logout-redirect-uri`,
/// `oidcc-rp-initiated-logout-bad-id-token-hint`, `oidcc-rp-initiated-logout-modified-id-token-hint`
#[apply(async_test!)]
async fn nothing_ends_before_the_request_is_known_good() {
    let server = setup().await;
    let session = server.alpha_session("demo").await;
    let hint = signed_in(&server, &session).await;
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
        let reply = end(&server, &pairs, &session).send().await;
        assert_eq!((reply.status, &reply.json()["error"]), (400, &json!(code)), "{pairs:?}");
        assert!(server.is_alive(&session));
        let page = end(&server, &pairs, &session).header("accept", "text/html").send().await;
        assert_eq!(page.status, if code == "bad_request" { 200 } else { 400 }, "{pairs:?}");
        assert!(page.header_text("content-type").starts_with("text/html") && server.is_alive(&session));
    }
}

#[apply(async_test!)]
async fn a_browser_with_an_invalid_hint_signs_out_after_a_confirmation_and_stays() {
    let server = setup().await;
    let session = server.alpha_session("demo").await;
    let pairs = [("id_token_hint", "of.another.server"), ("client_id", "c"), ("post_logout_redirect_uri", HOME)];

    let page = end(&server, &pairs, &session).header("accept", "text/html").send().await;
    let fields = authorize::inputs(&page.text);
    let fields: Vec<(&str, &str)> = fields.iter().map(|(name, value)| (name.as_str(), value.as_str())).collect();
    assert!(server.is_alive(&session));

    let confirmation = server.form_request(&format!("{ALPHA}/{END}"), &fields).session_cookie(&session);
    let reply = confirmation.header("accept", "text/html").send().await;
    assert!(reply.status == 200 && !server.is_alive(&session), "{}", reply.text);
    assert!(!reply.text.contains("rp.example.com"), "{}", reply.text);
}

/// `oidcc-rp-initiated-logout-no-id-token-hint`, `oidcc-rp-initiated-logout-no-params`,
/// `oidcc-rp-initiated-logout-only-state`
#[apply(async_test!)]
async fn without_a_hint_at_this_session_the_user_is_asked() {
    let server = setup().await;
    let elsewhere = server.alpha_session("demo").await;
    let hint = signed_in(&server, &elsewhere).await;
    for pairs in [
        vec![],
        vec![("state", "x")],
        vec![("client_id", "c"), ("post_logout_redirect_uri", HOME)],
        vec![("id_token_hint", hint.as_str()), ("post_logout_redirect_uri", HOME), ("state", "<s>")],
    ] {
        let session = server.alpha_session("demo").await;
        let page = end(&server, &pairs, &session).send().await;
        assert!(page.status == 200 && page.text.contains("<form method=\"post\""), "{}", page.text);
        assert!(server.is_alive(&session) && server.is_alive(&elsewhere), "a link ends nothing");
        let fields = authorize::inputs(&page.text);
        let fields: Vec<(&str, &str)> = fields.iter().map(|(name, value)| (name.as_str(), value.as_str())).collect();
        let send = |session: &str, fields: &[(&str, &str)]| {
            server.form_request(&format!("{ALPHA}/{END}"), fields).session_cookie(session).header("accept", "text/html")
        };
        // The proof is for this session only, and for this destination.
        let other = server.alpha_session("demo").await;
        assert!(send(&other, &fields).send().await.text.contains("<form") && server.is_alive(&other));
        let reply = send(&session, &fields).send().await;
        assert!(reply.status == 200 && !server.is_alive(&session), "{}", reply.text);
        let onward = reply.header_text("refresh");
        assert_eq!(onward.starts_with(&format!("0;url={HOME}")), pairs.len() > 1, "{onward}");
    }
    assert!(!server.is_alive(&elsewhere), "the user has confirmed a request with its token");
}

/// OpenID Connect Session Management §2, §3: the state changes with the session.
#[apply(async_test!)]
async fn clients_that_name_an_origin_can_observe_the_session() {
    let server = setup().await;
    let session = server.alpha_session("demo").await;
    let answer = server.allow(&session, "c", "openid", &[]).await;
    assert!(!answer.redirected(CALLBACK).contains_key("session_state") && answer.header_text("set-cookie").is_empty());
    let watching = json!({ "coreOAuth2ClientConfig": { "scopes": ["openid"] },
        "coreOpenIDClientConfig": { "clientSessionUri": "https://rp.example.com/app/" } });
    server.client("/alpha", "c", watching).await;
    let answer = server.allow(&session, "c", "openid", &[]).await;
    assert!(answer.redirected(CALLBACK)["session_state"].contains('.'));
    let cookie = answer.header_text("set-cookie").to_owned();
    assert!(cookie.starts_with("browser_state=") && !cookie.contains("HttpOnly"), "{cookie}");
    assert!(!cookie.contains(&session));

    let hint = signed_in(&server, &session).await;
    let request = server.get(&format!("{ALPHA}/{END}?{}", form(&[("id_token_hint", &hint)])));
    let cookies = format!("iPlanetDirectoryPro={session}; {}", cookie.split(';').next().expect("a value"));
    let reply = request.header(header::COOKIE, cookies).send().await;
    assert!(
        reply.status == 204 && reply.header_text("set-cookie").starts_with("browser_state=;"),
        "{:?}",
        reply.headers
    );

    let frame = server.get("/am/oauth2/connect/checkSession").send().await;
    assert!(frame.status == 200 && frame.text.contains("postMessage"));
    assert!(!frame.headers.contains_key("x-frame-options"), "clients load it in a frame");
    assert!(frame.header_text("content-security-policy").contains("script-src 'sha256-"));
}
