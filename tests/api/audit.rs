//! Tests of the events recorded for real requests, and that they contain no secrets.

use crate::support::{Request, Response, TestServer};
use quorate_app::audit::{Audit, Share, Topic, TopicSettings, redact};
use quorate_raft::{DocumentKey, Kind, Precondition, RealmPath};
use serde_json::{Value, json};
use std::collections::BTreeSet;

fn everything() -> TopicSettings {
    TopicSettings { topics: Topic::ALL.into(), ..TopicSettings::default() }
}

/// Creates a request from a client. `path` is relative to the context path.
fn client_request(server: &TestServer, method: &str, path: &str) -> Request {
    let request = server.request(method, &format!("/am{path}")).peer_ip("192.0.2.7");
    request.header("Accept-API-Version", "protocol=2.1").header("Host", "am.example.com")
}

fn admin_request(server: &TestServer, method: &str, path: &str) -> Request {
    client_request(server, method, path).session(&server.admin)
}

fn names(events: &[Value]) -> Vec<&str> {
    events.iter().map(|event| event["eventName"].as_str().unwrap_or_default()).collect()
}

const ADMIN: &str = "id=amadmin,ou=user,ou=am-config";

/// Members of `access`, and one transaction id for all events of a request.
#[apply(async_test!)]
async fn requests_are_recorded_before_and_after() {
    let server = TestServer::capturing_audit(everything()).await;
    let Response { status, .. } =
        admin_request(&server, "GET", "/json/realms/root/users/amadmin?_fields=cn&_queryFilter=true").send().await;
    assert_ne!(status, 401);
    let events = server.audit_events();
    assert_eq!(names(&events), ["AM-ACCESS-ATTEMPT", "AM-ACCESS-OUTCOME"]);
    let [attempt, outcome] = &events[..] else { panic!("{events:?}") };
    assert_eq!(attempt["transactionId"], outcome["transactionId"]);
    assert_ne!(attempt["_id"], outcome["_id"]);
    assert_eq!((&attempt["userId"], &outcome["userId"]), (&Value::Null, &json!(ADMIN)));
    assert_eq!(
        (&outcome["realm"], &outcome["component"], &outcome["topic"]),
        (&json!("/"), &json!("Users"), &json!("access"))
    );
    assert_eq!((&outcome["source"], &outcome["level"]), (&json!("audit"), &json!("INFO")));
    assert_eq!(outcome["client"], json!({"ip": "192.0.2.7", "port": 50000}));
    assert_eq!(outcome["request"], json!({"protocol": "CREST", "operation": "QUERY", "detail": null}));
    let http = &outcome["http"]["request"];
    assert_eq!(http["path"], "http://am.example.com/am/json/realms/root/users/amadmin");
    assert_eq!((&http["method"], &http["secure"]), (&json!("GET"), &json!(false)));
    assert_eq!(http["queryParameters"], json!({"_fields": ["cn"]}));
    assert_eq!(http["headers"], json!({"accept-api-version": ["protocol=2.1"], "host": ["am.example.com"]}));
    assert_eq!(http["cookies"], json!({}));
    assert_eq!(attempt["response"], Value::Null);

    let Response { status, .. } = admin_request(&server, "GET", "/json/realms/root/users/nobody").send().await;
    assert_eq!(status, 404);
    let outcome = server.audit_events().pop().expect("an outcome");
    let response = &outcome["response"];
    assert_eq!((&response["status"], &response["statusCode"]), (&json!("FAILED"), &json!("404")));
    assert_eq!(response["detail"], json!({"reason": "Not Found"}));
    assert!(response["elapsedTime"].is_u64() && response["elapsedTimeUnits"] == "MILLISECONDS", "{response}");
    // OAuth 2.0: client and requested scope, from the request's parameters.
    let form = "grant_type=client_credentials&client_id=web&client_secret=planted&scope=api";
    client_request(&server, "POST", "/oauth2/access_token")
        .header("Content-Type", "application/x-www-form-urlencoded")
        .body(form)
        .send()
        .await;
    let outcome = server.audit_events().pop().expect("an outcome");
    let expected = json!({"grant_type": "client_credentials", "client_id": "web", "scope": "api"});
    assert_eq!((&outcome["component"], &outcome["request"]["detail"]), (&json!("OAuth"), &expected));
}

#[apply(async_test!)]
async fn health_checks_are_not_recorded() {
    let server = TestServer::capturing_audit(everything()).await;

    for (path, events) in [
        ("/livez", 0),
        ("/readyz", 0),
        ("/metrics", 0),
        ("/am/json/health/ready", 0),
        ("/am/oauth2/apis/stock/ready", 0),
        ("/am/oauth2/alpha/gateway/ready", 0),
        // A gateway's caller chooses the end of these paths.
        ("/am/oauth2/apis/stock/ext-authz/apis/stock/ready", 2),
        ("/am/oauth2/apis/stock/ext-authz/livez", 2),
        ("/am/oauth2/apis/stock/.well-known/oauth-protected-resource/gateway/ready", 2),
    ] {
        server.request("GET", path).send().await;

        assert_eq!(server.audit_events().len(), events, "{path}");
    }
}

/// Members of `config` and `activity`. Only changes that happened are recorded, with the state before and after.
#[apply(async_test!)]
async fn changes_are_recorded_once_they_are_acknowledged() {
    let server = TestServer::capturing_audit(TopicSettings::default()).await;
    let client = "/json/realms/root/realm-config/agents/OAuth2Client/web";
    let body = |status: &str| json!({"coreOAuth2ClientConfig": {"userpassword": "planted", "status": status, "scopes": ["api"]}});
    let put = |status: &str| admin_request(&server, "PUT", client).json(body(status));
    assert_eq!(put("Active").send().await.status, 201);
    let events = server.audit_events();
    assert_eq!(names(&events), ["AM-CONFIG-CHANGE"]);
    let event = &events[0];
    assert_eq!((&event["operation"], &event["objectId"]), (&json!("CREATE"), &json!("/OAuth2Client/web")));
    assert_eq!((&event["userId"], &event["runAs"], &event["realm"]), (&json!(ADMIN), &json!(ADMIN), &json!("/")));
    assert_eq!((&event["before"], &event["topic"]), (&Value::Null, &json!("config")));
    assert_eq!(event["after"]["coreOAuth2ClientConfig"]["scopes"], json!(["api"]));
    assert!(event["revision"].as_str().is_some_and(|revision| revision != "0"), "{event}");
    // A new status and a new secret: recorded by name.
    assert_eq!(put("Inactive").send().await.status, 200);
    let event = server.audit_events().pop().expect("an event");
    assert_eq!(event["changedFields"], json!(["coreOAuth2ClientConfig/status"]));
    let status = |state: &str| event[state]["coreOAuth2ClientConfig"]["status"].clone();
    assert_eq!((status("before"), status("after")), (json!("Active"), json!("Inactive")));
    assert_eq!(put("Active").send().await.status, 200);
    let mut other = body("Active");
    other["coreOAuth2ClientConfig"]["userpassword"] = json!("planted as well");
    assert_eq!(admin_request(&server, "PUT", client).json(other).send().await.status, 200);
    let event = server.audit_events().pop().expect("an event");
    assert_eq!((&event["operation"], &event["changedFields"]), (&json!("UPDATE"), &json!(["userpassword"])));
    assert!(!event.to_string().contains("planted") && !event.to_string().contains("argon2"), "{event}");
    // Rejected changes are not recorded.
    assert_eq!(
        admin_request(&server, "PUT", client).header("If-Match", "1").json(body("Active")).send().await.status,
        412
    );
    assert_eq!(admin_request(&server, "PUT", client).json(json!({"nonsense": 1})).send().await.status, 400);
    assert_eq!(names(&server.audit_events()), [""; 0]);
    assert_eq!(admin_request(&server, "DELETE", client).send().await.status, 200);
    let event = server.audit_events().pop().expect("an event");
    assert_eq!((&event["operation"], &event["after"]), (&json!("DELETE"), &Value::Null));

    // Changes of users belong to `activity`.
    let user = json!({"username": "Demo", "userpassword": "correct horse planted", "mail": ["d@example.com"]});
    assert_eq!(
        admin_request(&server, "POST", "/json/realms/root/users?_action=create").json(user).send().await.status,
        201
    );
    let event = server.audit_events().pop().expect("an event");
    assert_eq!((&event["eventName"], &event["topic"]), (&json!("AM-IDENTITY-CHANGE"), &json!("activity")));
    assert_eq!((&event["component"], &event["objectId"]), (&json!("Users"), &json!("id=demo,ou=user,ou=am-config")));
    assert_eq!(event["after"]["mail"], json!(["d@example.com"]));
    assert!(event["changedFields"].as_array().is_some_and(|names| names.contains(&json!("userpassword"))), "{event}");
    assert!(!event.to_string().contains("planted"), "{event}");
    // Creating a realm with its objects is one request, so it has one transaction id.
    let realm = json!({"name": "alpha", "parentPath": "/", "active": true, "aliases": []});
    assert_eq!(
        admin_request(&server, "POST", "/json/global-config/realms?_action=create").json(realm).send().await.status,
        201
    );
    let events = server.audit_events();
    let transactions: BTreeSet<&str> = events.iter().filter_map(|event| event["transactionId"].as_str()).collect();
    assert!(transactions.len() == 1 && events.len() > 1, "{events:?}");
    assert_eq!((&events[0]["objectId"], &events[0]["component"]), (&json!("/alpha"), &json!("Realms")));
    assert_eq!(admin_request(&server, "DELETE", "/json/global-config/realms/L2FscGhh").send().await.status, 200);
    assert_eq!(server.audit_events().len(), 1);
}

/// Logins and sessions.
#[apply(async_test!)]
async fn logins_and_sessions_are_recorded() {
    let server = TestServer::capturing_audit(TopicSettings::default()).await;
    let login = |password: &str| {
        client_request(&server, "POST", "/json/realms/root/authenticate")
            .header("X-OpenAM-Username", "amAdmin")
            .header("X-OpenAM-Password", password)
    };
    let named = |events: &[Value], name: &str| {
        let found: Vec<&Value> = events.iter().filter(|event| event["eventName"] == name).collect();
        assert_eq!(found.len(), 1, "{name}: {events:?}");
        found[0].clone()
    };
    assert_eq!(login("planted").send().await.status, 401);
    let events = server.audit_events();
    let failed = named(&events, "AM-LOGIN-COMPLETED");
    assert_eq!((&failed["result"], &failed["principal"]), (&json!("FAILED"), &json!(["amAdmin"])));
    let info = &failed["entries"][0]["info"];
    assert_eq!((&info["failureReason"], &info["ipAddress"]), (&json!("LOGIN_FAILED"), &json!("192.0.2.7")));
    assert!(!format!("{events:?}").contains("planted"));

    let Response { status, text: body, .. } = login(quorate_app::testing::PASSWORD).send().await;
    assert_eq!(status, 200);
    let token = serde_json::from_str::<Value>(&body).expect("JSON")["tokenId"].as_str().expect("a token").to_owned();
    let events = server.audit_events();
    let (done, session) = (named(&events, "AM-LOGIN-COMPLETED"), named(&events, "AM-SESSION-CREATED"));
    assert_eq!(done["transactionId"], session["transactionId"]);
    assert_eq!((&done["result"], &done["userId"]), (&json!("SUCCESSFUL"), &json!(ADMIN)));
    assert_eq!(done["principal"], json!(["amadmin"]));
    assert_eq!((&session["component"], &session["operation"]), (&json!("Session"), &json!("CREATE")));
    assert_eq!(session["trackingIds"], json!([session["objectId"]]));
    assert_eq!(session["before"], Value::Null);
    assert!(events.iter().all(|event| !event.to_string().contains(&token)));

    let logout = client_request(&server, "POST", "/json/realms/root/sessions?_action=logout")
        .header("iPlanetDirectoryPro", token);
    assert_eq!(logout.send().await.status, 200);
    let ended = named(&server.audit_events(), "AM-SESSION-LOGGED_OUT");
    assert_eq!((&ended["userId"], &ended["operation"]), (&json!(ADMIN), &json!("DELETE")));
}

#[apply(async_test!)]
async fn a_warning_of_a_lockout_is_not_recorded_as_one() {
    let server = TestServer::capturing_audit(TopicSettings::default()).await;
    let lockout = json!({"loginFailureLockoutMode": true, "loginFailureCount": 2, "lockoutWarnUserCount": 1});
    server.store_user("demo", json!({})).await;
    server.authentication_settings(json!({ "accountlockout": lockout })).await;

    for (message, reason) in [("You will be locked out", "LOGIN_FAILED"), ("has been locked", "LOCKED_OUT")] {
        let reply = server.login_with_headers("", "demo", "wrong").await;
        assert!(reply.text.contains(message), "{}", reply.text);

        let events = server.audit_events();
        let failed = events.iter().find(|event| event["eventName"] == "AM-LOGIN-COMPLETED").expect("an event");
        assert_eq!(failed["entries"][0]["info"]["failureReason"], reason);
    }
}

/// Operators learn that a code was stolen or that a client used a wrong secret, and from which address.
#[apply(async_test!)]
async fn abuse_that_is_refused_is_recorded_with_its_cause() {
    let server = TestServer::capturing_audit(TopicSettings::default()).await;
    let client = json!({"coreOAuth2ClientConfig": {"userpassword": "planted secret", "scopes": ["api"],
        "redirectionUris": ["https://rp.example.com/cb"]}});
    let path = "/json/realms/root/realm-config/agents/OAuth2Client/web";
    assert_eq!(admin_request(&server, "PUT", path).json(client).send().await.status, 201);
    let form = |path: &str, body: String| {
        client_request(&server, "POST", path).header("Content-Type", "application/x-www-form-urlencoded").body(body)
    };
    let admin = server.admin.as_str();
    let body = format!("response_type=code&client_id=web&scope=api&decision=allow&csrf={admin}");
    let allow = form("/oauth2/authorize", body).header("iPlanetDirectoryPro", admin);
    let allowed = allow.send().await;
    let location = allowed.header_text("Location");
    let code = location.split(['?', '&']).find_map(|part| part.strip_prefix("code=")).expect("a code").to_owned();
    let redeem = |code: &str, secret: &str| {
        let about = "grant_type=authorization_code&client_id=web&redirect_uri=https://rp.example.com/cb";
        form("/oauth2/access_token", format!("{about}&code={code}&client_secret={secret}"))
    };
    assert_eq!(redeem(&code, "planted secret").send().await.status, 200);
    server.audit_events();
    for (code, secret, cause) in [
        (code.as_str(), "planted secret", "a second time"),
        ("none", "planted secret", "does not exist"),
        (code.as_str(), "planted guess", "the secret is wrong"),
    ] {
        assert_eq!(redeem(code, secret).send().await.status, 400);
        let events = server.audit_events();
        let event = events.iter().find(|event| event["eventName"] == "AM-LOGIN-COMPLETED").expect("an event");
        let info = &event["entries"][0]["info"];
        assert!(info["cause"].as_str().is_some_and(|text| text.contains(cause)), "{event}");
        assert_eq!((&event["principal"], &info["ipAddress"]), (&json!(["web"]), &json!("192.0.2.7")));
        let text = format!("{events:?}");
        assert!(!text.contains("planted") && !text.contains(code) || code == "none", "{text}");
    }
}

/// Sessions end by idle timeout, by maximum lifetime, or by a request.
#[apply(async_test!)]
async fn sessions_that_time_out_are_told_apart_from_those_that_are_ended() {
    let server = TestServer::capturing_audit(TopicSettings::default()).await;
    let audit = server.app.audit().clone();
    server.app.views().watch_sessions(move |ended| audit.session_timed_out(ended));
    let root = RealmPath::root();
    let idle = server.session(&root, Kind::User, "amadmin").await;
    assert_eq!(names(&server.audit_events()), ["AM-SESSION-CREATED"]);
    let end =
        admin_request(&server, "POST", "/json/realms/root/sessions?_action=logout").json(json!({"tokenId": idle}));
    assert_eq!(end.send().await.status, 200);
    assert_eq!(names(&server.audit_events()), ["AM-SESSION-LOGGED_OUT"]);
    server.session(&root, Kind::User, "amadmin").await;
    server.audit_events();
    // Half an hour later, both sessions exceed the idle timeout: the test administrator's and this one.
    server.consensus.clock_offset_ms.store(1801 * 1000, std::sync::atomic::Ordering::Relaxed);
    server.app.tick().await.expect("ticks");
    let events = server.audit_events();
    assert_eq!(names(&events), ["AM-SESSION-IDLE_TIMED_OUT"; 2]);
    assert_eq!((&events[0]["userId"], &events[0]["operation"]), (&json!(ADMIN), &json!("DELETE")));
    assert_eq!(events[0]["runAs"], "id=dsameuser,ou=user,ou=am-config");
}

/// Agents and administrators may report events; users and unauthenticated callers may not, nor agents for other realms.
#[apply(async_test!)]
async fn agents_report_events() {
    let server = TestServer::capturing_audit(everything()).await;
    server.create_realm("alpha").await;
    let gateway = json!({"userpassword": "secret12", "status": "Active"});
    for realm in ["", "/realms/alpha"] {
        let path = format!("/realms/root{realm}/realm-config/agents/IdentityGateway/ig");
        assert_eq!(server.admin_send("PUT", &path, gateway.clone()).await.status, 201);
    }
    let alpha = RealmPath::from("/alpha");
    let of_root = server.session(&RealmPath::root(), Kind::IdentityGateway, "ig").await;
    let of_alpha = server.session(&alpha, Kind::IdentityGateway, "ig").await;
    server
        .admin_send(
            "POST",
            "/realms/root/users?_action=create",
            json!({"username": "u", "userpassword": "correct horse"}),
        )
        .await;
    let user = server.session(&RealmPath::root(), Kind::User, "u").await;
    let event = json!({"eventName": "AM-ACCESS-OUTCOME", "transactionId": "ig-1", "component": "Policy Agent"});
    for (path, token, expected) in [
        ("/json/global-audit/access", Some(&server.admin), 201),
        ("/json/global-audit/activity", Some(&of_root), 201),
        ("/json/global-audit/authentication", Some(&of_alpha), 403),
        ("/json/global-audit/config", Some(&user), 403),
        ("/json/global-audit/access", None, 401),
        ("/json/realms/root/realms/alpha/realm-audit/access", Some(&of_alpha), 201),
        ("/json/realms/root/realms/alpha/realm-audit/activity", Some(&server.admin), 201),
        ("/json/realms/root/realms/alpha/realm-audit/authentication", Some(&of_root), 403),
        ("/json/realms/root/realm-audit/config", Some(&of_alpha), 403),
        ("/json/realms/root/realm-audit/config", Some(&of_root), 201),
        ("/json/realms/root/realm-audit/config", None, 401),
    ] {
        let mut request = client_request(&server, "POST", &format!("{path}?_action=create")).json(event.clone());
        if let Some(token) = token {
            request = request.header("iPlanetDirectoryPro", token.as_str());
        }
        server.audit_events();
        let Response { status, text: body, .. } = request.send().await;
        assert_eq!(status, expected, "{path}: {body}");
        let reported: Vec<Value> =
            server.audit_events().into_iter().filter(|event| event["transactionId"] == "ig-1").collect();
        assert_eq!(reported.len(), usize::from(status == 201), "{path}");
        if let [reported] = &reported[..] {
            let realm = if path.contains("alpha") {
                json!("/alpha")
            } else if path.contains("realm-audit") {
                json!("/")
            } else {
                Value::Null
            };
            assert_eq!((&reported["realm"], &reported["component"]), (&realm, &json!("Policy Agent")), "{path}");
            assert!(reported["userId"].as_str().is_some_and(|user| user.starts_with("id=")), "{reported}");
        }
    }
    let read = admin_request(&server, "GET", "/json/global-audit/access?_queryFilter=true").send().await;
    assert_eq!(read.status, 501, "{}", read.text);
}

/// No line contains a secret, wherever the request contained it.
#[apply(async_test!)]
async fn no_secret_is_recorded() {
    let mut settings = everything();
    settings.whitelist = ["/access/http/request/headers/x-trace-id", "/access/http/request/queryParameters/goto"]
        .map(|field| redact::allowed(field).expect("a field"))
        .into();
    let server = TestServer::capturing_audit(settings).await;
    let secret = "planted-S3cr3t";
    let form = |text: String| {
        client_request(&server, "POST", "/oauth2/access_token")
            .header("Content-Type", "application/x-www-form-urlencoded")
            .body(text)
    };
    let jwt = format!("eyJhbGciOiJub25lIn0.{secret}.c2ln");
    let requests = [
        client_request(&server, "GET", &format!("/json/realms/root/users/x?userpassword={secret}&code={secret}&access_token={secret}&_queryFilter={secret}"))
            .header("Authorization", format!("Bearer {secret}"))
            .header("Cookie", format!("iPlanetDirectoryPro={secret}; other={secret}"))
            .header("iPlanetDirectoryPro", secret)
            .header("X-OpenAM-Password", secret)
            .header("X-Custom", secret)
            .header("Referer", format!("https://a/?code={secret}"))
            .header("DPoP", jwt.as_str())
            .header("X-Trace-Id", jwt.as_str())
            .header("X-ForgeRock-TransactionId", "not-trusted"),
        client_request(&server, "POST", &format!("/json/realms/root/authenticate?goto=https%3A%2F%2Fu%3A{secret}%40a%2F"))
            .header("X-OpenAM-Username", "demo")
            .header("X-OpenAM-Password", secret)
            .json(json!({"callbacks": [{"input": [{"value": secret}]}], "authId": jwt})),
        client_request(&server, "POST", &format!("/json/sessions/{secret}?_action=logout")).json(json!({"tokenId": secret})),
        form(format!("grant_type=client_credentials&client_id=web&client_secret={secret}&scope=api&state={secret}")),
        form(format!("grant_type=authorization_code&code={secret}&code_verifier={secret}&client_id={jwt}")),
        client_request(&server, "GET", &format!("/oauth2/authorize?client_id=web&response_type=code&scope=api&state={secret}&nonce={secret}&login_hint={secret}&request={jwt}&id_token_hint={jwt}")),
        client_request(&server, "GET", &format!("/oauth2/tokeninfo?access_token={secret}")),
        admin_request(&server, "PUT", "/json/realms/root/realm-config/agents/OAuth2Client/web").json(
            json!({"coreOAuth2ClientConfig": {"userpassword": secret}, "signEncOAuth2ClientConfig": {"jwkSet": format!("{{\"keys\":[{{\"kty\":\"oct\",\"k\":\"{secret}\"}}]}}")}}),
        ),
        admin_request(&server, "POST", "/json/realms/root/users?_action=create").json(
            json!({"username": "demo", "userpassword": secret, "postalAddress": [secret]}),
        ),
        admin_request(&server, "PUT", "/json/realms/root/users/demo").json(json!({"userpassword": format!("{secret}-2")})),
        admin_request(&server, "PUT", "/json/realms/root/realm-config/services/oauth-oidc").json(
            json!({"advancedOAuth2Config": {"hashSalt": secret}}),
        ),
        admin_request(&server, "POST", "/json/realms/root/realm-config/services/oauth-oidc?_action=create").json(
            json!({"advancedOAuth2Config": {"hashSalt": secret}}),
        ),
        admin_request(&server, "POST", "/json/global-audit/access?_action=create").json(json!({
            "eventName": "x", "transactionId": "t",
            "http": {"request": {"headers": {"authorization": [secret], "Cookie": [secret]}, "cookies": {"a": secret}}},
            "request": {"detail": {"password": secret, "client_secret": secret}},
        })),
    ];
    let count = requests.len();
    for request in requests {
        request.send().await;
    }
    let events = server.audit_events();
    assert!(events.len() > 2 * count, "{} events", events.len());
    for event in events {
        let line = event.to_string();
        assert!(!line.contains(secret) && !line.contains("argon2"), "{line}");
        assert!(!line.contains(&server.admin), "{line}");
        assert_ne!(event["transactionId"], "not-trusted");
    }
}

/// All events of a request have one transaction id, which untrusted callers cannot choose.
#[apply(async_test!)]
async fn the_events_of_a_request_carry_its_transaction() {
    let server = TestServer::capturing_audit(everything()).await;
    let mut told = Vec::new();
    for _ in 0..2 {
        let request = admin_request(&server, "GET", "/json/serverinfo/*").header("X-ForgeRock-TransactionId", "mine");
        request.send().await;
        let events = server.audit_events();
        let ids: std::collections::BTreeSet<String> =
            events.iter().map(|event| event["transactionId"].to_string()).collect();
        assert_eq!(ids.len(), 1, "{events:?}");
        told.extend(ids);
    }
    assert!(told[0] != told[1] && !told.concat().contains("mine"), "{told:?}");
}

/// Disabled topics record nothing, and a share of requests is respected.
#[apply(async_test!)]
async fn topics_and_shares_are_obeyed() {
    let only = |topic| TopicSettings { topics: [topic].into(), ..TopicSettings::default() };
    let server = TestServer::capturing_audit(only(Topic::Authentication)).await;
    admin_request(&server, "PUT", "/json/realms/root/realm-config/agents/OAuth2Client/web")
        .json(json!({}))
        .send()
        .await;
    assert_eq!(server.audit_events(), [Value::Null; 0]);
    let none = TopicSettings { access_share: Share::NONE, ..only(Topic::Access) };
    let server = TestServer::capturing_audit(none).await;
    admin_request(&server, "GET", "/json/serverinfo/*").send().await;
    assert_eq!(server.audit_events(), [Value::Null; 0]);
    let off = Audit::start(quorate_app::audit::AuditSettings::default(), quorate_base::telemetry::log::LogFormat::Text)
        .expect("a thread");
    assert!(off.topics().is_none());
}

/// If events must not be lost, actions that cannot be recorded are rejected.
#[apply(async_test!)]
async fn what_cannot_be_recorded_is_refused_if_that_is_wanted() {
    let settings = TopicSettings { queue: 64, when_full: quorate_app::audit::WhenFull::Refuse, ..everything() };
    let server = TestServer::capturing_audit(settings).await;
    let path = "/realms/root/realm-config/agents/OAuth2Client/web";
    let client = || admin_request(&server, "PUT", &format!("/json{path}")).json(json!({}));
    server.audit_events();
    let topics = server.app.audit().topics().expect("recorded");
    let rooms: Vec<_> = std::iter::from_fn(|| topics.reserve(Topic::Config).ok().flatten()).collect();
    assert_eq!(rooms.len(), 64);
    // Applies to requests, and to changes made outside of requests.
    assert_eq!(client().send().await.status, 503);
    let key = DocumentKey::new(&RealmPath::root(), Kind::OAuth2Client, "web");
    let write = quorate_app::app::put(key, Precondition::Any, &json!({}), Vec::new(), false);
    assert!(quorate_app::testing::write(&server.app, vec![write]).await.is_err());
    drop(rooms);
    assert_eq!(admin_request(&server, "GET", &format!("/json{path}")).send().await.status, 404);
    assert_eq!(client().send().await.status, 201);
}
