//! The services over HTTP, as their clients call them.

use crate::support::TestServer;
use base64::{
    Engine,
    engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD},
};
use quorate_app::{state::views::set_id, testing::lookup_session};
use quorate_raft::Kind;
use quorate_tokens::session_reference::SessionReference;
use serde_json::{Value, json};

mod issuers;

const EXCHANGE: &str = "urn:ietf:params:oauth:grant-type:token-exchange";
const URL_TYPE: &str = quorate_policy::model::built_in::URL;

/// Starts a server with the clients `orders` and `portal`, two users, and these settings of the services.
async fn setup(settings: Value) -> TestServer {
    let server = TestServer::new().await;
    let verifier = server.app.passwords().hash("orders").await.expect("hashes");
    let client = |scopes: Value, more: Value| {
        json!({"_verifier": verifier, "coreOAuth2ClientConfig": {"scopes": scopes},
                "advancedOAuth2ClientConfig": {"grantTypes": ["client_credentials"], "customProperties": ["costCentre=4711"],
                    "mayActClients": more["clients"], "mayActSubjects": more["subjects"]}})
    };
    let both = json!(["exchange", "introspect"]);
    server.write("/", Kind::OAuth2Client, "orders", client(both, json!({}))).await;
    server
        .write(
            "/",
            Kind::OAuth2Client,
            "portal",
            client(json!(["openid"]), json!({"clients": ["orders"], "subjects": ["bob"]})),
        )
        .await;
    for name in ["alice", "bob"] {
        server.write("/", Kind::User, name, json!({"username": name, "inetUserStatus": ["Active"]})).await;
    }
    server.write("/", Kind::Service, "microservices", settings).await;
    server
}

/// Requests a token as the clients of that time do: parameters in the query, no body, and a meaningless media type.
async fn own_token(server: &TestServer) -> Value {
    let request =
        server.request("POST", "/service/access_token?grant_type=client_credentials").basic("orders", "orders");
    let response = request.header("Content-Type", "multipart/form-data").send().await;
    assert_eq!(response.status, 200, "{}", response.text);
    response.json
}

async fn post_with_token(server: &TestServer, path: &str, token: &str, form: &[(&str, &str)]) -> (u16, Value) {
    server.request("POST", path).bearer(token).form(form).send().await.status_and_json()
}

async fn user_session(server: &TestServer, name: &str) -> String {
    server.session(&"/".into(), Kind::User, name).await
}

fn claims(token: &Value) -> Value {
    let payload = token.as_str().and_then(|token| token.split('.').nth(1)).expect("a JWT");
    serde_json::from_slice(&URL_SAFE_NO_PAD.decode(payload).expect("base64")).expect("JSON")
}

#[apply(async_test!)]
async fn a_client_gets_the_token_that_it_always_got() {
    let server = setup(json!({"issuer": "https://old.example.com", "audience": ["https://api.example.com"],
        "additionalClaims": ["costCentre"]}))
    .await;
    let answer = own_token(&server).await;
    assert_eq!((&answer["scope"], &answer["token_type"]), (&json!("exchange introspect"), &json!("Bearer")));
    let claims = claims(&answer["access_token"]);
    let both = json!(["exchange", "introspect"]);
    for (name, value) in [
        ("sub", json!("orders")),
        ("cid", json!("orders")),
        ("scp", both.clone()),
        ("scope", both),
        ("iss", json!("https://old.example.com")),
        ("aud", json!(["https://api.example.com", "orders"])),
        ("tokenName", json!("access_token")),
        ("token_type", json!("Bearer")),
        ("expires_in", json!(3600)),
        ("costCentre", json!("4711")),
    ] {
        assert_eq!(claims[name], value, "{name}");
    }
    let token = answer["access_token"].as_str().expect("a token");
    let (status, told) = post_with_token(
        &server,
        "/service/introspect",
        token,
        &[("token", token), ("token_type_hint", "access_token")],
    )
    .await;
    assert_eq!((status, &told["active"], &told["scope"]), (200, &json!(true), &claims["scope"]), "{told}");
    assert_eq!(
        post_with_token(&server, "/service/introspect", token, &[("token", "x")]).await.1,
        json!({"active": false})
    );
    let session = user_session(&server, "alice").await;
    let (_, told) =
        post_with_token(&server, "/service/introspect", token, &[("token", &session), ("token_type_hint", "ssotoken")])
            .await;
    assert_eq!((&told["active"], &told["uid"]), (&json!(true), &json!("alice")));
    assert_eq!(post_with_token(&server, "/service/introspect", "x", &[("token", token)]).await.0, 401);
}

#[apply(async_test!)]
async fn a_realm_without_the_service_has_no_such_paths() {
    let server = TestServer::new().await;
    let request = server.post("/service/access_token?grant_type=client_credentials");
    assert_eq!(request.send().await.status, 404);
    assert_eq!(server.get("/exchange/info/ping").send().await.status, 404);
    let secret = server.post("/service/access_token?client_secret=x");
    assert_eq!(secret.send().await.status, 400, "secrets in the URI");
}

/// The same exchange by each back end that needs no other server.
#[apply(async_test!)]
async fn policies_of_all_kinds_exchange_tokens_alike() {
    let rules = json!({"resources": [{"patterns": ["https://invoices.example.com/*"], "audience": "invoices",
        "scopes": ["read", "write"], "expirationSeconds": 600, "allowedActors": ["orders", "bob"]}]});
    // The syntax and the function of modules from the time of the microservices.
    let module = "package forgerock.exchange
        match[rule] { rule := data.resources[_]; re_match(rule.patterns[_], input.resources[_]) }";
    let server = setup(json!({"rules": rules.to_string(), "rego": module, "regoTimeout": 5000,
        "expiresInAttribute": "expiresIn"}))
    .await;
    server
        .write(
            "/",
            Kind::PolicySet,
            &set_id("resource_policies"),
            json!({"name": "resource_policies",
        "applicationType": "iPlanetAMWebAgentService", "resourceTypeUuids": [URL_TYPE]}),
        )
        .await;
    let attribute =
        |name: &str, values: Value| json!({"type": "Static", "propertyName": name, "propertyValues": values});
    server.write("/", Kind::Policy, "invoices", json!({"name": "invoices", "applicationName": "resource_policies",
        "resourceTypeUuid": URL_TYPE, "resources": ["https://invoices.example.com:443/*"], "actionValues": {"GET": true},
        "subject": {"type": "JwtClaim", "claimName": "sub", "claimValue": "orders"},
        "resourceAttributes": [attribute("aud", json!(["invoices"])), attribute("scp", json!(["read", "write"])),
            attribute("allowedActors", json!(["orders", "bob"])), attribute("expiresIn", json!(["600"]))]})).await;
    let stored = server.app.document(&"/".into(), Kind::Service, "microservices").expect("exists").json().clone();
    for policy in ["policySet", "rules", "rego"] {
        let mut settings = stored.clone();
        settings["exchangePolicies"] = json!([policy]);
        server.write("/", Kind::Service, "microservices", settings).await;
        let own = own_token(&server).await["access_token"].as_str().expect("a token").to_owned();
        let asked = [
            ("grant_type", EXCHANGE),
            ("subject_token", &*own),
            ("subject_token_type", "whatever"),
            ("resource", "https://invoices.example.com/2026"),
            ("scope", "read"),
        ];
        let (status, answer) = post_with_token(&server, "/service/tokensts", &own, &asked).await;
        assert_eq!(
            (status, &answer["scope"], &answer["expires_in"]),
            (200, &json!("read"), &json!(600)),
            "{policy}: {answer}"
        );
        let claims = claims(&answer["access_token"]);
        assert_eq!(
            (&claims["sub"], &claims["aud"], &claims["scp"]),
            (&json!("orders"), &json!("invoices"), &json!(["read"])),
            "{policy}"
        );
        let elsewhere = [asked[0], asked[1], ("resource", "https://other.example.com/")];
        let (status, answer) = post_with_token(&server, "/service/tokensts", &own, &elsewhere).await;
        assert_eq!((status, &answer["error"]), (400, &json!("invalid_target")), "{policy}");
        let (_, answer) = post_with_token(&server, "/service/tokensts", &own, &asked[..2]).await;
        assert_eq!(answer["error"], "invalid_request", "{policy}: no resource");
        let more = [asked[0], asked[1], asked[3], ("scope", "admin")];
        assert_eq!(
            post_with_token(&server, "/service/tokensts", &own, &more).await.1["error"],
            "invalid_scope",
            "{policy}"
        );
    }
}

#[apply(async_test!)]
async fn only_a_module_without_a_match_lets_the_next_back_end_decide() {
    let server = setup(json!({})).await;
    let own = own_token(&server).await["access_token"].as_str().expect("a token").to_owned();
    let slow = "match contains a if { all := numbers.range(1, 9999); some a in all; some b in all; a + b < 0 }";
    for (rule, milliseconds, status) in [
        ("match := []", 5000, 200),
        (r#"match := [1] if input.client == "other""#, 5000, 200),
        (r#"match := [{"audience": "a", "allowedActors": []}] if input.subject.sub == "orders""#, 5000, 400),
        (r#"match := [{"audience": "a", "additionalClaims": {"sub": "amadmin"}}]"#, 5000, 503),
        ("match := true", 5000, 503),
        ("match := [1 / 0]", 5000, 503),
        ("other := []", 5000, 503),
        (slow, 20, 503),
    ] {
        let settings = json!({"exchangePolicies": ["rego", "rules"], "rules": r#"{"resources": [{"audience": "a"}]}"#,
            "rego": format!("package p\n{rule}"), "regoTimeout": milliseconds});
        server.write("/", Kind::Service, "microservices", settings).await;
        let asked = [("grant_type", EXCHANGE), ("subject_token", &*own), ("audience", "a")];
        assert_eq!(post_with_token(&server, "/service/tokensts", &own, &asked).await.0, status, "{rule}");
    }
}

#[apply(async_test!)]
async fn advice_does_not_hide_a_policy_that_forbids() {
    let server = setup(json!({"policySet": "iPlanetAMWebAgentService"})).await;
    let own = own_token(&server).await["access_token"].as_str().expect("a token").to_owned();
    let (session, resource) = (user_session(&server, "alice").await, "https://invoices.example.com:443/a");
    let step_up = json!({"type": "AuthLevel", "authLevel": 9});
    for (name, allows, condition, status) in
        [("allow", true, Value::Null, 200), ("deny", false, Value::Null, 400), ("advise", true, step_up, 400)]
    {
        let policy = json!({"name": name, "applicationName": "iPlanetAMWebAgentService", "resourceTypeUuid": URL_TYPE,
            "resources": [resource], "actionValues": {"GET": allows}, "subject": {"type": "AuthenticatedUsers"},
            "resourceAttributes": [{"type": "Static", "propertyName": "aud", "propertyValues": ["invoices"]}],
            "condition": condition});
        server.write("/", Kind::Policy, name, policy).await;
        let asked = [("grant_type", EXCHANGE), ("subject_token", &*session), ("resource", resource)];
        assert_eq!(post_with_token(&server, "/service/tokensts", &own, &asked).await.0, status, "{name}");
    }
}

#[apply(async_test!)]
async fn a_policy_that_cannot_be_evaluated_lets_nothing_be_exchanged() {
    let server = setup(json!({"policySet": "iPlanetAMWebAgentService"})).await;
    let own = own_token(&server).await["access_token"].as_str().expect("a token").to_owned();
    let (session, resource) = (user_session(&server, "alice").await, "https://invoices.example.com:443/a");
    let broken = json!({"type": "Script", "scriptId": "missing"});
    for (name, allows, condition, status) in [("allow", true, Value::Null, 200), ("deny", false, broken, 503)] {
        let policy = json!({"name": name, "applicationName": "iPlanetAMWebAgentService", "resourceTypeUuid": URL_TYPE,
            "resources": [resource], "actionValues": {"GET": allows}, "subject": {"type": "AuthenticatedUsers"},
            "resourceAttributes": [{"type": "Static", "propertyName": "aud", "propertyValues": ["invoices"]}],
            "condition": condition});
        server.write("/", Kind::Policy, name, policy).await;
        let asked = [("grant_type", EXCHANGE), ("subject_token", &*session), ("resource", resource)];
        assert_eq!(post_with_token(&server, "/service/tokensts", &own, &asked).await.0, status, "{name}");
    }
}

/// Also in a realm whose other tokens are macaroons.
#[apply(async_test!)]
async fn a_token_comes_again_with_its_claims_and_no_more_scope() {
    let server = setup(json!({"additionalClaims": ["costCentre"], "exchangeIssuer": "https://sts.example.com"})).await;
    server.write("/", Kind::Service, "oauth-oidc", json!({"coreOAuth2Config": {"macaroonTokensEnabled": true}})).await;
    let own = own_token(&server).await["access_token"].as_str().expect("a token").to_owned();
    let again = async |scope: &str| {
        let asked =
            [("grant_type", EXCHANGE), ("subject_token", &*own), ("requested_token_type", "jwt"), ("scope", scope)];
        post_with_token(&server, "/service/tokensts", &own, &asked).await.1
    };
    let answer = again("introspect").await;
    let jwt = answer["access_token"].as_str().expect("a token");
    let (_, told) = post_with_token(&server, "/service/introspect", &own, &[("token", jwt)]).await;
    let token = claims(&answer["access_token"]);
    assert_eq!([&told["iss"], &token["iss"]], ["https://sts.example.com"; 2]);
    assert_eq!(
        json!([token["scope"], token["scp"], token["costCentre"]]),
        json!([["introspect"], ["introspect"], "4711"])
    );
    assert_eq!(again("introspect admin").await["error"], "invalid_scope");
}

/// G3
#[apply(async_test!)]
async fn a_token_ends_with_the_session_of_its_actor() {
    let rules = json!({"resources": [{"audience": "invoices", "allowedActors": ["(usr!bob)", "orders"]}]});
    let server = setup(json!({"exchangePolicies": ["rules"], "rules": rules.to_string()})).await;
    let own = own_token(&server).await["access_token"].as_str().expect("a token").to_owned();
    let alice = id_token(&server, "alice").await;
    let asked = [("grant_type", EXCHANGE), ("audience", "invoices")];
    for by in ["logout", "deactivation"] {
        let bob = user_session(&server, "bob").await;
        let form = [asked[0], asked[1], ("subject_token", &alice), ("actor_token", &bob)];
        let (_, answer) = post_with_token(&server, "/service/tokensts", &own, &form).await;
        let token = [("token", answer["access_token"].as_str().unwrap_or_else(|| panic!("{answer}")))];
        assert_eq!(post_with_token(&server, "/service/introspect", &own, &token).await.1["act"], json!({"sub": "bob"}));
        if by == "logout" {
            let caller = lookup_session(&server.app, &bob).expect("a session");
            let owner = (caller.realm(), quorate_raft::events::Whose::User(caller.name().into()));
            assert!(SessionReference::of(&caller).end(&server.app, owner).await.expect("decides"));
        } else {
            server.write("/", Kind::User, "bob", json!({"username": "bob", "inetUserStatus": ["Inactive"]})).await;
        }
        assert_eq!(
            post_with_token(&server, "/service/introspect", &own, &token).await.1,
            json!({"active": false}),
            "{by}"
        );
    }
    let of_client = server.session(&"/".into(), Kind::OAuth2Client, "portal").await;
    assert!(lookup_session(&server.app, &of_client).is_some());
    let form = [asked[0], asked[1], ("subject_token", &of_client)];
    assert_eq!(post_with_token(&server, "/service/tokensts", &own, &form).await.0, 400, "not a user");
}

/// Alice lets Bob act for her: her token says so, and the policy, too.
#[apply(async_test!)]
async fn the_actor_must_be_named_by_token_and_policy() {
    let rules = |actors: Value| {
        json!({"exchangePolicies": ["rules"], "rules": json!({"resources": [{"patterns": ["delegate"],
        "audience": "invoices", "scopes": ["read"], "allowedActors": actors}]}).to_string()})
    };
    let server = setup(rules(json!(["bob"]))).await;
    let own = own_token(&server).await["access_token"].as_str().expect("a token").to_owned();
    let (alice, bob) = (id_token(&server, "alice").await, id_token(&server, "bob").await);
    let session = user_session(&server, "alice").await;
    let asked = |subject: &str, actor: Option<&str>| {
        let tokens = [("subject_token", Some(subject)), ("actor_token", actor)];
        let tokens = tokens.into_iter().filter_map(|(name, token)| Some((name.to_owned(), token?.to_owned())));
        tokens
            .chain([("grant_type".to_owned(), EXCHANGE.to_owned()), ("resource".to_owned(), "delegate".to_owned())])
            .collect::<Vec<_>>()
    };
    let exchange = async |subject: &str, actor: Option<&str>| {
        let form = asked(subject, actor);
        let form: Vec<(&str, &str)> = form.iter().map(|(name, value)| (&**name, &**value)).collect();
        post_with_token(&server, "/service/tokensts", &own, &form).await
    };
    let (status, answer) = exchange(&alice, Some(&bob)).await;
    assert_eq!(status, 200, "{answer}");
    let token = claims(&answer["access_token"]);
    assert_eq!(
        (&token["sub"], &token["act"], &token["aud"]),
        (&json!("alice"), &json!({"sub": "bob"}), &json!("invoices"))
    );
    for (subject, actor) in [(&alice, None), (&alice, Some(&*alice)), (&session, Some(&*bob)), (&session, None)] {
        let (status, answer) = exchange(subject, actor).await;
        assert_eq!((status, &answer["error_description"]), (400, &json!("Invalid token exchange.")));
    }
    for (subject, status) in [(&own, 200), (&session, 400), (&alice, 400)] {
        let again = [("grant_type", EXCHANGE), ("subject_token", subject), ("requested_token_type", "jwt")];
        assert_eq!(
            post_with_token(&server, "/service/tokensts", &own, &again).await.0,
            status,
            "only access tokens come again"
        );
    }
    server.write("/", Kind::Service, "microservices", rules(json!(["carol"]))).await;
    assert_eq!(exchange(&alice, Some(&bob)).await.0, 400, "the policy was changed a moment ago");
    server.write("/", Kind::Service, "microservices", rules(json!(["orders"]))).await;
    assert_eq!(exchange(&session, None).await.0, 200, "the client itself stands for her");
}

/// Signs a user in at the portal by the authorization endpoint.
async fn id_token(server: &TestServer, name: &str) -> String {
    let session = user_session(server, name).await;
    let callback = "https://portal.example.com/cb";
    let portal = server.app.document(&"/".into(), Kind::OAuth2Client, "portal").expect("exists").json().clone();
    let mut portal = portal;
    portal["coreOAuth2ClientConfig"]["redirectionUris"] = json!([callback]);
    portal["advancedOAuth2ClientConfig"]["grantTypes"] = json!(["implicit"]);
    server.write("/", Kind::OAuth2Client, "portal", portal).await;
    server
        .write(
            "/",
            Kind::Service,
            "oauth-oidc",
            json!({"advancedOAuth2Config": {"grantTypes": ["implicit", "client_credentials", EXCHANGE]}}),
        )
        .await;
    let mut form = form_urlencoded::Serializer::new(String::new());
    form.extend_pairs([
        ("response_type", "id_token"),
        ("scope", "openid"),
        ("client_id", "portal"),
        ("redirect_uri", callback),
        ("nonce", "n"),
        ("decision", "allow"),
        ("csrf", &session),
    ]);
    let request = server.request("POST", "/am/oauth2/authorize").session_cookie(&session);
    let response = request.content("application/x-www-form-urlencoded", &form.finish()).send().await;
    let location = format!("{}{}", response.header_text("location"), response.header_text("refresh"));
    let start = location.find("id_token=").unwrap_or_else(|| panic!("no ID token: {} {location}", response.status));
    location[start + 9..].split('&').next().expect("a token").to_owned()
}
