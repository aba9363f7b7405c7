//! Tests of `authorize`.

use super::*;

/// Additional parameters, and the expected error code and text.
type Case<'c> = (&'c [(&'c str, &'c str)], &'c str, &'c str);

async fn setup() -> (TestServer, String) {
    let server = TestServer::for_oauth2().await;
    server.client("/alpha", "c", json!({})).await;
    server.alpha_user("demo").await;
    let session = server.alpha_session("demo").await;
    (server, session)
}

/// Sends a GET request with valid parameters. `more` adds or replaces parameters; an empty value removes one.
async fn get(server: &TestServer, session: &str, more: &[(&str, &str)]) -> Response {
    let base = [
        ("response_type", "code"),
        ("client_id", "c"),
        ("redirect_uri", CALLBACK),
        ("scope", "read"),
        ("state", "s t&1"),
    ];
    let mut pairs: Vec<(&str, &str)> =
        base.into_iter().filter(|(name, _)| !more.iter().any(|(other, _)| other == name)).collect();
    pairs.extend(more.iter().filter(|(_, value)| !value.is_empty()));
    let request = server.get(&format!("{ALPHA}/authorize?{}", form(&pairs)));
    (if session.is_empty() { request } else { request.session_cookie(session) }).send().await
}

#[track_caller]
fn assert_page(reply: &Response, status: u16, code: &str, says: &str) {
    assert_eq!((reply.status, reply.header_text("location")), (status, ""), "{}", reply.text);
    assert!(reply.header_text("content-type").starts_with("text/html"));
    let csp = reply.header_text("content-security-policy");
    assert!(csp.contains("default-src 'none'") && csp.contains("frame-ancestors 'self'"), "{csp}");
    assert_eq!(reply.header_text("referrer-policy"), "no-referrer");
    assert!(reply.text.contains(&format!("message: \"{code}\"")), "{}", reply.text);
    assert!(unescaped(&reply.text).contains(says), "{}", reply.text);
}

#[track_caller]
fn assert_sent(reply: &Response, code: &str, says: &str) {
    let answer = reply.redirected(CALLBACK);
    let get = |name: &str| answer.get(name).map_or("", String::as_str);
    assert_eq!((get("error"), get("error_description")), (code, says));
    // Errors also contain `iss`, and never a code.
    assert_eq!((get("state"), get("iss"), get("code")), ("s t&1", ISSUER, ""));
}

#[apply(async_test!)]
async fn nothing_is_redirected_before_client_and_uri_are_known_good() {
    let (server, session) = setup().await;
    let two = json!({ "coreOAuth2ClientConfig": { "redirectionUris": [CALLBACK, "https://rp.example.com/2"] } });
    server.client("/alpha", "two", two).await;
    server.client("/alpha", "off", json!({ "coreOAuth2ClientConfig": { "status": "Inactive" } })).await;
    let failed = "Client authentication failed";
    let mismatch = "The redirection URI provided does not match a pre-registered value.";
    let evil = ("redirect_uri", "https://evil.example/cb");
    let cases: [Case<'_>; 10] = [
        (&[("client_id", "")], "invalid_request", "Missing parameter, client_id"),
        (&[("response_type", "")], "invalid_request", "Missing parameter, response_type"),
        (&[("client_id", "nobody")], "invalid_client", failed),
        (&[("client_id", "off")], "invalid_client", failed),
        (&[("client_id", "C")], "invalid_client", failed),
        (&[("client_id", "two"), ("redirect_uri", "")], "invalid_request", "Missing parameter: redirect_uri"),
        (&[("redirect_uri", "https://rp.example.com/c\u{e9}")], "invalid_request", "Invalid parameter: redirect_uri"),
        (&[evil], "redirect_uri_mismatch", mismatch),
        (&[evil, ("response_type", "token"), ("scope", "unknown")], "redirect_uri_mismatch", mismatch),
        (&[evil, ("prompt", "none"), ("client_id", "nobody")], "invalid_client", failed),
    ];
    for (more, code, says) in cases {
        assert_page(&get(&server, &session, more).await, 400, code, says);
    }
    let long = "s".repeat(4097);
    assert_page(&get(&server, &session, &[("state", &long)]).await, 400, "invalid_request", "Invalid parameter: state");
    let twice = "/am/oauth2/alpha/authorize?client_id=c&scope=a&scope=b";
    let says = "Invalid Request, duplicate request parameter found : scope";
    assert_page(&server.get(twice).send().await, 400, "invalid_request", says);
    // The same parameter in the query and in the body.
    let both = server.form_request("/am/oauth2/alpha/authorize?scope=a", &[("scope", "a")]);
    assert_page(&both.send().await, 400, "invalid_request", says);
}

#[apply(async_test!)]
async fn what_the_client_did_wrong_is_told_to_the_client() {
    let (server, session) = setup().await;
    let only_code = json!({ "advancedOAuth2ClientConfig": { "responseTypes": ["code"] } });
    server.client("/alpha", "only", only_code).await;
    server
        .client("/alpha", "cc", json!({ "advancedOAuth2ClientConfig": { "grantTypes": ["client_credentials"] } }))
        .await;
    let unsupported = "Response type is not supported.";
    let long = "n".repeat(3000);
    let cases: [Case<'_>; 14] = [
        (&[("response_type", "token")], "unsupported_response_type", unsupported),
        (&[("response_type", "code id_token")], "unsupported_response_type", unsupported),
        (&[("response_type", "nonsense")], "unsupported_response_type", unsupported),
        (&[("response_type", " ")], "unsupported_response_type", unsupported),
        (
            &[("response_type", "token"), ("client_id", "only")],
            "unsupported_response_type",
            "Client does not support this response type.",
        ),
        (
            &[("client_id", "cc")],
            "unauthorized_client",
            "The client is not authorized to request an authorization code using this method.",
        ),
        (&[("response_mode", "web_message")], "invalid_request", "Invalid parameter: response_mode"),
        (&[("request", "x.y.z")], "request_not_supported", "Request objects have to be signed."),
        (&[("request_uri", "https://x")], "invalid_request_uri", "The client has not registered this request_uri."),
        (&[("code_challenge", CHALLENGE)], "invalid_request", pkce::NO_PLAIN),
        (&[("scope", "read nope")], "invalid_scope", "Unknown/invalid scope(s): [nope]"),
        (&[("scope", "")], "invalid_scope", "No scope requested and no default scope configured"),
        (&[("max_age", "soon")], "invalid_request", "Invalid parameter: max_age"),
        (&[("nonce", &long)], "invalid_request", "Invalid parameter: nonce"),
    ];
    for (more, code, says) in cases {
        assert_sent(&get(&server, &session, more).await, code, says);
    }
    let says = "Prompt parameter create is invalid or unsupported";
    assert_sent(&get(&server, &session, &[("prompt", "create")]).await, "invalid_request", says);
}

#[apply(async_test!)]
async fn the_headless_form_gives_a_code() {
    let (server, session) = setup().await;
    let reply = server.allow(&session, "c", "read", &[("state", "é &=\"<x>")]).await;
    assert_eq!(reply.status, 302);
    let answer = reply.redirected(CALLBACK);
    let names: Vec<&str> = answer.keys().map(String::as_str).collect();
    assert_eq!(names, ["client_id", "code", "iss", "state"]);
    assert_eq!((answer["client_id"].as_str(), answer["iss"].as_str()), ("c", ISSUER));
    assert_eq!(answer["state"], "é &=\"<x>");
    assert_eq!(reply.header_text("cache-control"), "no-store");
    let long = "é".repeat(2048);
    let answer = server.allow(&session, "c", "read", &[("state", &long)]).await.redirected(CALLBACK);
    assert_eq!(answer["state"], long);
    let fragment = server.allow(&session, "c", "read", &[("response_mode", "fragment")]).await;
    assert!(fragment.header_text("location").starts_with("https://rp.example.com/cb#code="));

    // The SSO token can also be sent in the header named like the cookie.
    let pairs = [
        ("scope", "read"),
        ("response_type", "code"),
        ("client_id", "c"),
        ("decision", "Allow"),
        ("csrf", session.as_str()),
    ];
    let request =
        server.form_request(&format!("{ALPHA}/authorize"), &pairs).header("iPlanetDirectoryPro", session.as_str());
    let answer = request.send().await.redirected(CALLBACK);
    assert!(answer.contains_key("code"));
}

#[apply(async_test!)]
async fn a_decision_needs_proof_of_the_session() {
    let (server, session) = setup().await;
    server.alpha_user("eve").await;
    let eve = server.alpha_session("eve").await;
    let decide = |cookie: String, csrf: String, decision: &'static str| {
        let pairs = [
            ("scope", "read"),
            ("response_type", "code"),
            ("client_id", "c"),
            ("redirect_uri", CALLBACK),
            ("state", "s t&1"),
            ("decision", decision),
            ("csrf", csrf.as_str()),
        ];
        let request = server.form_request(&format!("{ALPHA}/authorize"), &pairs);
        let request = if cookie.is_empty() { request } else { request.session_cookie(&cookie) };
        async move { request.send().await }
    };
    let none = String::new;
    for (cookie, csrf) in [
        (session.clone(), none()),
        (session.clone(), eve.clone()),
        (session.clone(), "x".to_owned()),
        (none(), session.clone()),
        (session.clone(), session.to_lowercase()),
    ] {
        assert_page(&decide(cookie, csrf, "allow").await, 400, "bad_request", "");
    }
    let denied = "Resource Owner did not authorize the request";
    for decision in ["deny", "", "allowed"] {
        assert_sent(&decide(session.clone(), session.clone(), decision).await, "access_denied", denied);
    }
    assert!(server.app.views().codes.pin().is_empty());
    assert!(decide(session.clone(), session, "allow").await.redirected(CALLBACK).contains_key("code"));
}

#[apply(async_test!)]
async fn without_a_session_of_this_realm_people_log_in() {
    let (server, session) = setup().await;
    let login = "https://am.example.com:8443/am/UI/Login";
    server.write("/alpha", Kind::IdentityGateway, "gateway", json!({ "status": "Active" })).await;
    server.write("/beta", Kind::User, "demo", json!({ "username": "demo" })).await;
    let gateway = server.session_of("/alpha", Kind::IdentityGateway, "gateway").await;
    let elsewhere = server.session_of("/beta", Kind::User, "demo").await;
    let top = server.session_of("/", Kind::User, "amAdmin").await;
    for session in ["", "nonsense", &gateway, &elsewhere, &top] {
        let reply = get(&server, session, &[("ui_locales", "de"), ("service", "Tree")]).await;
        assert_eq!(reply.status, 302);
        let names: Vec<&str> =
            reply.header_text("location").split(['?', '&']).skip(1).filter_map(|p| p.split('=').next()).collect();
        assert_eq!(names, ["realm", "locale", "service", "goto"]);
        let answer = reply.redirected(login);
        assert_eq!((answer["realm"].as_str(), answer["locale"].as_str()), ("/alpha", "de"));
        let (path, query) = answer["goto"].split_once('?').expect("a query");
        assert_eq!(path, format!("{ISSUER}/authorize"));
        let asked = parameters(query);
        assert_eq!((asked["state"].as_str(), asked["redirect_uri"].as_str()), ("s t&1", CALLBACK));
        // `prompt=none` without a valid session.
        assert_sent(
            &get(&server, session, &[("prompt", "none")]).await,
            "login_required",
            "The request requires login.",
        );
    }
    // The session has expired: the CSRF token is valid, but the user must log in again.
    server.advance_clock(7300).await;
    let reply = server.allow(&session, "c", "read", &[]).await;
    let goto = reply.redirected(login)["goto"].clone();
    assert!(!goto.contains("csrf") && !goto.contains(&session) && !goto.contains("decision"));
}

#[apply(async_test!)]
async fn consent_is_asked_for_unless_client_and_provider_imply_it() {
    let (server, session) = setup().await;
    let implied = json!({ "advancedOAuth2ClientConfig": { "isConsentImplied": true } });
    server.client("/alpha", "c", implied).await;
    assert_eq!(get(&server, &session, &[]).await.status, 200, "the provider does not allow it");
    server.write("/alpha", Kind::Service, "oauth-oidc", json!({ "consent": { "clientsCanSkipConsent": true } })).await;
    assert!(get(&server, &session, &[]).await.redirected(CALLBACK).contains_key("code"));
    assert!(get(&server, &session, &[("prompt", "none")]).await.redirected(CALLBACK).contains_key("code"));
    assert_eq!(get(&server, &session, &[("prompt", "consent")]).await.status, 200);
    server.client("/alpha", "c", json!({})).await;
    let reply = get(&server, &session, &[("prompt", "none")]).await;
    assert_sent(&reply, "consent_required", "The request requires consent.");
}

/// Reads text of a page as a browser does.
fn unescaped(text: &str) -> String {
    let pairs = [("&#60;", "<"), ("&#62;", ">"), ("&#34;", "\""), ("&#39;", "'"), ("&#38;", "&")];
    pairs.into_iter().fold(text.to_owned(), |text, (from, to)| text.replace(from, to))
}

/// Returns the form fields of a consent page, as a browser would send them.
pub(super) fn inputs(page: &str) -> Vec<(String, String)> {
    let mut inputs = Vec::new();
    for input in page.split("<input ").skip(1) {
        let quoted: Vec<&str> = input.split('"').collect();
        inputs.push((unescaped(quoted[3]), unescaped(quoted[5])));
    }
    inputs
}

#[apply(async_test!)]
async fn the_consent_page_is_safe_and_posts_back() {
    let (server, session) = setup().await;
    let named = json!({ "advancedOAuth2ClientConfig": { "name": ["en|<img src=x>"] } });
    server.client("/alpha", "c", named).await;
    let hostile = "\"><script>alert(1)</script>'&amp;";
    let page = get(&server, &session, &[("state", hostile), ("realm", "/alpha")]).await;
    assert_eq!(page.status, 200);
    assert!(!page.text.contains("<script>") && !page.text.contains("<img"), "{}", page.text);
    assert!(page.text.contains("&#60;img src=x&#62;") && page.text.contains("<li>read</li>"));
    let csp = page.header_text("content-security-policy");
    assert!(csp.contains("form-action 'self';") && csp.contains("frame-ancestors 'self'"), "{csp}");
    assert!(!page.text.contains(&session));

    assert!(page.text.contains("action=\"/am/oauth2/realms/root/realms/alpha/authorize\""));
    let inputs = inputs(&page.text);
    let send = |inputs: Vec<(String, String)>, session: String, decision: &'static str| {
        let mut pairs: Vec<(&str, &str)> = inputs.iter().map(|(name, value)| (name.as_str(), value.as_str())).collect();
        pairs.push(("decision", decision));
        let request = server.form_request(&format!("{ALPHA}/authorize"), &pairs).session_cookie(&session);
        async move { request.send().await }
    };
    let allowed = send(inputs.clone(), session.clone(), "allow").await;
    // A redirect would be held against `form-action`, and so would all redirects after it.
    assert_eq!((allowed.status, allowed.header_text("location")), (200, ""));
    let answer = allowed.redirected(CALLBACK);
    assert!(answer.contains_key("code"));
    assert_eq!(answer["state"], hostile);
    let denied = send(inputs.clone(), session.clone(), "deny").await.redirected(CALLBACK);
    assert_eq!(denied["error"], "access_denied");

    // The CSRF token is not valid for another request, for another session, or later.
    let mut wider = inputs.clone();
    wider.iter_mut().filter(|(name, _)| name == "scope").for_each(|(_, value)| value.push_str(" write"));
    let asks_again =
        |reply: Response| assert!(reply.status == 200 && reply.text.contains("name=\"decision\""), "{}", reply.text);
    assert_page(&send(wider, session.clone(), "allow").await, 400, "bad_request", "");
    let other = server.alpha_session("demo").await;
    asks_again(send(inputs.clone(), other, "allow").await);
    server.advance_clock(601).await;
    asks_again(send(inputs, session, "allow").await);
}

#[apply(async_test!)]
async fn the_consent_page_says_what_scopes_mean() {
    let (server, session) = setup().await;
    let scopes = ["read|en|Read things", "read|de|Dinge lesen", "write|", "profile", "email|Mail address"];
    let named = json!({ "coreOAuth2ClientConfig": { "scopes": scopes }, "advancedOAuth2ClientConfig": { "name": ["en|Shop", "de|Laden"] } });
    server.client("/alpha", "c", named).await;
    let provider = json!({ "advancedOAuth2Config": { "supportedScopes": ["profile|en|Your profile", "email|Other"] } });
    server.write("/alpha", Kind::Service, provider::PROVIDER, provider).await;
    let all = ("scope", "read write profile email");
    let page = get(&server, &session, &[all]).await.text;
    let items: Vec<&str> = page.split("<li>").skip(1).filter_map(|rest| rest.split("</li>").next()).collect();
    assert_eq!(items, ["Read things", "Your profile", "Mail address"], "what has no text is not shown");
    let page = get(&server, &session, &[all, ("ui_locales", "de-AT en")]).await.text;
    assert!(page.contains("<li>Dinge lesen</li>") && page.contains("Darf \u{2068}Laden\u{2069} das sehen?"), "{page}");
}

#[apply(async_test!)]
async fn a_post_that_decides_nothing_is_a_request() {
    let (server, session) = setup().await;
    let pairs = [("scope", "read"), ("response_type", "code"), ("client_id", "c"), ("redirect_uri", CALLBACK)];
    let page = server.form_request(&format!("{ALPHA}/authorize"), &pairs).session_cookie(&session).send().await;
    assert_eq!(page.status, 200);
    assert!(page.text.contains("<form"));
}

#[apply(async_test!)]
async fn a_fresh_login_is_demanded_and_noticed() {
    let (server, session) = setup().await;
    server.client("/alpha", "c", json!({ "advancedOAuth2ClientConfig": { "isConsentImplied": true } })).await;
    server.write("/alpha", Kind::Service, "oauth-oidc", json!({ "consent": { "clientsCanSkipConsent": true } })).await;
    server.advance_clock(100).await;
    let login = "https://am.example.com:8443/am/UI/Login";
    for more in [("prompt", "login"), ("max_age", "0"), ("max_age", "60")] {
        let reply = get(&server, &session, &[more]).await;
        let goto = reply.redirected(login)["goto"].clone();
        assert!(!goto.contains("prompt"));
        let back = goto.strip_prefix("https://am.example.com:8443").expect("ours").to_owned();
        let return_with = |session: String| server.get(&back).session_cookie(&session).send();
        // With the old session, the user must log in again. A new session is accepted.
        assert!(return_with(session.clone()).await.redirected(login).contains_key("goto"), "{more:?}");
        server.advance_clock(1).await;
        let fresh = server.alpha_session("demo").await;
        assert!(return_with(fresh).await.redirected(CALLBACK).contains_key("code"), "{more:?}");
        // A forged marker is ignored.
        let forged = get(&server, &session, &[more, ("login_after", "e30.e30.x")]).await;
        assert!(forged.redirected(login).contains_key("goto"));
    }
    assert!(get(&server, &session, &[("max_age", "3600")]).await.redirected(CALLBACK).contains_key("code"));
    let default = json!({ "advancedOAuth2ClientConfig": { "isConsentImplied": true },
        "coreOpenIDClientConfig": { "defaultMaxAgeEnabled": true, "defaultMaxAge": 50 } });
    server.client("/alpha", "c", default).await;
    assert!(get(&server, &session, &[]).await.redirected(login).contains_key("goto"));
}

#[apply(async_test!)]
async fn the_only_registered_uri_need_not_be_named() {
    let (server, session) = setup().await;
    let pairs =
        [("scope", "read"), ("response_type", "code"), ("client_id", "c"), ("decision", "allow"), ("csrf", &session)];
    let reply = server.form_request(&format!("{ALPHA}/authorize"), &pairs).session_cookie(&session).send().await;
    let code = reply.redirected(CALLBACK).remove("code").expect("a code");
    assert_eq!(server.redeem("c", &code, &[]).await.status, 200);
}

#[apply(async_test!)]
async fn the_security_review_names_public_clients_with_optional_pkce() {
    let server = TestServer::for_oauth2().await;
    let with_pkce = |value: &str| json!({"advancedOAuth2ClientConfig": {"pkce": value}});
    let reported_risk = async || {
        let review = server.admin_get("/global-config/security-review").await.json;
        let findings = review["findings"].as_array().expect("findings");
        let finding = findings.iter().find(|it| it["setting"] == "pkce" && it["realm"] == "/alpha");

        finding.map(|it| it["risk"].to_string())
    };

    server.client("/alpha", "confidential", with_pkce("optional")).await;
    server.client("/alpha", "strict", merged(public(), &with_pkce("required"))).await;
    server.client("/alpha", "unset", public()).await;
    assert_eq!(reported_risk().await, None);

    server.client("/alpha", "legacy", merged(public(), &with_pkce("optional"))).await;
    let risk = reported_risk().await.expect("a finding");
    assert!(risk.contains("public clients: legacy."), "{risk}");
}
