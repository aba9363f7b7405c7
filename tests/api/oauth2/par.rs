//! Tests of `par`, and of `authorize` with the references that it issues.

use super::{authorize::inputs, *};
use crate::support::{Response, TestServer};

const LOGIN: &str = "https://am.example.com:8443/am/UI/Login";

async fn setup() -> (TestServer, String) {
    let server = TestServer::for_oauth2().await;
    server.client("/alpha", "c", json!({})).await;
    server.alpha_user("demo").await;
    let session = server.alpha_session("demo").await;
    (server, session)
}

/// Pushes a valid request; `more` adds or replaces parameters, and an empty value removes one.
async fn push(server: &TestServer, more: &[(&str, &str)]) -> Response {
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
    server.post_endpoint("par", &pairs).await
}

async fn pushed(server: &TestServer, more: &[(&str, &str)]) -> String {
    let reply = push(server, more).await;
    assert_eq!(reply.status, 201, "{}", reply.text);
    reply.json()["request_uri"].as_str().expect("a reference").to_owned()
}

/// Opens the authorization endpoint as a browser that the client has sent there.
async fn open(server: &TestServer, session: &str, pairs: &[(&str, &str)]) -> Response {
    visit(server, session, &format!("{ALPHA}/authorize?{}", form(pairs))).await
}

async fn visit(server: &TestServer, session: &str, uri: &str) -> Response {
    let request = server.get(uri);
    (if session.is_empty() { request } else { request.session_cookie(session) }).send().await
}

/// Returns where the login page leads back to.
fn back(reply: &Response) -> String {
    let goto = reply.redirected(LOGIN)["goto"].clone();
    goto.strip_prefix("https://am.example.com:8443").expect("this server").to_owned()
}

/// Sends the form of a consent page.
async fn decide(server: &TestServer, session: &str, page: &Response, decision: &str) -> Response {
    let inputs = inputs(&page.text);
    let mut pairs: Vec<(&str, &str)> = inputs.iter().map(|(name, value)| (&**name, &**value)).collect();
    pairs.push(("decision", decision));
    server.form_request(&format!("{ALPHA}/authorize"), &pairs).session_cookie(session).send().await
}

#[track_caller]
fn assert_refused(reply: &Response) {
    assert_eq!((reply.status, reply.header_text("location")), (400, ""), "{}", reply.text);
    assert!(reply.text.contains("message: \"invalid_request_uri\""), "{}", reply.text);
}

#[apply(async_test!)]
async fn a_pushed_request_survives_login_and_consent_and_gets_one_response() {
    let (server, session) = setup().await;
    let reply = push(&server, &[]).await;
    assert_eq!((reply.status, reply.json()["expires_in"].as_u64()), (201, Some(90)));
    let uri = reply.json()["request_uri"].as_str().expect("a reference").to_owned();
    assert!(uri.starts_with("urn:ietf:params:oauth:request_uri:"));
    let asked = [("client_id", "c"), ("request_uri", &*uri)];
    let back = back(&open(&server, "", &asked).await);
    let names: Vec<String> = parameters(back.split_once('?').expect("a query").1).into_keys().collect();
    assert_eq!(names, ["client_id", "request_uri"], "nothing of the request shows");

    // The login takes longer than the client may wait before it sends the browser.
    server.advance_clock(400).await;
    assert_refused(&open(&server, &session, &asked).await);
    let page = visit(&server, &session, &back).await;
    assert!(page.status == 200 && page.text.contains("<li>read</li>"), "{}", page.text);
    let answer = decide(&server, &session, &page, "allow").await.redirected(CALLBACK);
    assert_eq!((&*answer["state"], &*answer["iss"]), ("s t&1", ISSUER));
    let tokens = server.redeem("c", &answer["code"], &[("code_verifier", VERIFIER)]).await;
    assert_eq!(tokens.status, 200, "{}", tokens.text);
    assert_refused(&decide(&server, &session, &page, "allow").await);
    assert_refused(&decide(&server, &session, &visit(&server, &session, &back).await, "allow").await);
}

#[apply(async_test!)]
async fn errors_use_up_a_pushed_request_too() {
    let (server, session) = setup().await;
    let uri = pushed(&server, &[("prompt", "none")]).await;
    let asked = [("client_id", "c"), ("request_uri", &*uri)];
    assert_eq!(open(&server, &session, &asked).await.redirected(CALLBACK)["error"], "consent_required");
    assert_refused(&open(&server, &session, &asked).await);
}

#[apply(async_test!)]
async fn only_what_was_pushed_counts() {
    let (server, session) = setup().await;
    let uri = pushed(&server, &[]).await;
    let beside = [
        ("client_id", "c"),
        ("request_uri", &*uri),
        ("scope", "read write"),
        ("redirect_uri", "https://evil.example/cb"),
        ("response_mode", "fragment"),
        ("state", "other"),
        ("nonce", "other"),
    ];
    let page = open(&server, &session, &beside).await;
    assert!(page.text.contains("<li>read</li>") && !page.text.contains("<li>write</li>"), "{}", page.text);
    let reply = decide(&server, &session, &page, "deny").await;
    let answer = reply.redirected(CALLBACK);
    assert_eq!((&*answer["error"], &*answer["state"]), ("access_denied", "s t&1"));
}

#[apply(async_test!)]
async fn a_pushed_request_belongs_to_its_client_and_realm() {
    let (server, session) = setup().await;
    server.client("/alpha", "other", json!({})).await;
    server.client("/beta", "c", json!({})).await;
    let uri = pushed(&server, &[]).await;
    let altered = format!("{}{}", &uri[..uri.len() - 1], if uri.ends_with('A') { 'B' } else { 'A' });
    for asked in [
        [("client_id", "other"), ("request_uri", &*uri)],
        [("client_id", "c"), ("request_uri", &*altered)],
        [("client_id", "c"), ("request_uri", "urn:ietf:params:oauth:request_uri:")],
    ] {
        assert_refused(&open(&server, &session, &asked).await);
    }
    let query = form(&[("client_id", "c"), ("request_uri", &uri)]);
    assert_refused(&visit(&server, "", &format!("/am/oauth2/realms/root/realms/beta/authorize?{query}")).await);
    let nobody = open(&server, &session, &[("request_uri", &uri)]).await;
    assert!(nobody.status == 400 && nobody.text.contains("Missing parameter, client_id"), "{}", nobody.text);
}

#[apply(async_test!)]
async fn a_pushed_request_is_checked_when_it_is_pushed() {
    let (server, _) = setup().await;
    let long = "s".repeat(4096);
    type Case<'c> = (&'c [(&'c str, &'c str)], u16, &'c str);
    let cases: [Case<'_>; 11] = [
        (&[("client_secret", "wrong")], 400, "invalid_client"),
        (&[("client_secret", "")], 400, "invalid_client"),
        (&[("request_uri", "urn:ietf:params:oauth:request_uri:x")], 400, "invalid_request"),
        (&[("redirect_uri", "https://evil.example/cb")], 400, "invalid_request"),
        (&[("response_type", "")], 400, "invalid_request"),
        (&[("response_type", "token")], 400, "unsupported_response_type"),
        (&[("response_mode", "web_message")], 400, "invalid_request"),
        (&[("scope", "read nope")], 400, "invalid_scope"),
        (&[("max_age", "soon")], 400, "invalid_request"),
        (&[("prompt", "create")], 400, "invalid_request"),
        (&[("state", &long), ("nonce", &long[..2048])], 413, "invalid_request"),
    ];
    for (more, status, code) in cases {
        let reply = push(&server, more).await;
        assert_eq!((reply.status, reply.json()["error"].as_str()), (status, Some(code)), "{more:?}");
    }
    assert_eq!(server.get(&format!("{ALPHA}/par")).send().await.status, 405);
    let header = [("response_type", "code"), ("scope", "read")];
    let reply = server.form_request(&format!("{ALPHA}/par"), &header).basic("c", SECRET).send().await;
    assert_eq!(reply.status, 201, "the header names the client: {}", reply.text);
}

#[apply(async_test!)]
async fn provider_or_client_insist_on_pushed_requests() {
    let (server, session) = setup().await;
    let direct = [("response_type", "code"), ("client_id", "c"), ("redirect_uri", CALLBACK), ("scope", "read")];
    let must = async |server: &TestServer| {
        let reply = open(server, &session, &direct).await;
        assert!(reply.status == 400 && reply.text.contains("message: \"invalid_request\""), "{}", reply.text);
        let uri = pushed(server, &[]).await;
        assert_eq!(open(server, &session, &[("client_id", "c"), ("request_uri", &uri)]).await.status, 200);
    };
    assert_eq!(open(&server, &session, &direct).await.status, 200);
    let by_client = json!({ "advancedOAuth2ClientConfig": { "require_pushed_authorization_requests": true } });
    server.client("/alpha", "c", by_client).await;
    must(&server).await;
    server.client("/alpha", "c", json!({})).await;
    let by_provider =
        json!({ "advancedOAuth2Config": { "requirePushedAuthorizationRequests": true, "parRequestUriLifetime": 30 } });
    server.write("/alpha", Kind::Service, provider::PROVIDER, by_provider).await;
    must(&server).await;
    assert_eq!(push(&server, &[]).await.json()["expires_in"], 30);
    let metadata = server.get(&format!("{ALPHA}/.well-known/oauth-authorization-server")).send().await.json();
    assert_eq!(metadata["pushed_authorization_request_endpoint"], format!("{ISSUER}/par"));
    assert_eq!(metadata["require_pushed_authorization_requests"], true);
}

#[apply(async_test!)]
async fn a_pushed_request_can_demand_a_fresh_login() {
    let (server, old) = setup().await;
    let uri = pushed(&server, &[("prompt", "login")]).await;
    let back = back(&open(&server, &old, &[("client_id", "c"), ("request_uri", &uri)]).await);
    assert!(visit(&server, &old, &back).await.redirected(LOGIN).contains_key("goto"), "the old session is not enough");
    server.advance_clock(1).await;
    let fresh = server.alpha_session("demo").await;
    let page = visit(&server, &fresh, &back).await;
    assert!(decide(&server, &fresh, &page, "allow").await.redirected(CALLBACK).contains_key("code"));
}
