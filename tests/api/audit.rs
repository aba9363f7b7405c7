//! Tests of the events recorded for real requests, and that they contain no secrets.

use crate::support::rest::{Rig, observed};
use actix_web::{
    App,
    body::MessageBody,
    dev::Service,
    middleware::from_fn,
    test::{TestRequest, init_service},
    web,
};
use quorate_app::audit::{Audit, Share, Topic, TopicSettings, redact};
use quorate_oauth2 as oauth2;
use quorate_raft::{DocumentKey, Kind, Precondition, RealmPath};
use quorate_rest::{self as rest, registration};
use serde_json::{Value, json};
use std::{collections::BTreeSet, sync::mpsc::Receiver, time::Duration};

fn everything() -> TopicSettings {
    TopicSettings { topics: Topic::ALL.into(), ..TopicSettings::default() }
}

/// Cluster of one node with the complete HTTP port, whose events are captured.
struct Stage {
    rig: Rig,
    heard: Receiver<Value>,
}

impl Stage {
    async fn with(settings: TopicSettings) -> Self {
        let (audit, heard) = Audit::recording(settings);
        let stage = Self { rig: Rig::under(audit, &Default::default()).await, heard };
        stage.events();
        stage
    }

    /// Returns the events recorded since the last call.
    fn events(&self) -> Vec<Value> {
        assert!(self.rig.app.audit().settle(Duration::from_secs(10)), "all is written");
        self.heard.try_iter().collect()
    }

    async fn send(&self, request: TestRequest) -> (u16, String) {
        let (status, _, body) = self.answer(request).await;
        (status, body)
    }

    /// Returns status, redirect target and body of the response.
    async fn answer(&self, request: TestRequest) -> (u16, String, String) {
        let app = web::Data::new(self.rig.app.clone());
        let json = web::scope("/am/json").configure(|config| {
            let routes = rest::routes().resource(rest::Scope::Realm, "sessions", rest::sessions::Sessions).plain(
                rest::Scope::Realm,
                "authenticate",
                rest::Csrf::Checked,
                rest::authenticate::handle,
            );
            rest::mount(rest::authorization::routes(routes), config);
        });
        let service = App::new()
            .app_data(app)
            .wrap(from_fn(observed))
            .service(web::scope("/am/oauth2").configure(oauth2::routes::configure(registration::handle)))
            .service(json);
        let service = init_service(service).await;
        let response = service.call(request.to_request()).await.expect("an answer");
        let status = response.status().as_u16();
        let location = response.headers().get("Location").and_then(|value| value.to_str().ok()).unwrap_or_default();
        let location = location.to_owned();
        let body = response.into_body().try_into_bytes().ok().expect("a body in one piece");
        (status, location, String::from_utf8_lossy(&body).into_owned())
    }

    fn admin(&self, method: &str, path: &str) -> TestRequest {
        ask(method, path).insert_header(("iPlanetDirectoryPro", self.rig.admin.as_str()))
    }
}

fn ask(method: &str, path: &str) -> TestRequest {
    TestRequest::with_uri(&format!("/am{path}"))
        .method(method.parse().expect("a method"))
        .peer_addr("192.0.2.7:50000".parse().expect("an address"))
        .insert_header(("Accept-API-Version", "protocol=2.1"))
        .insert_header(("Host", "am.example.com"))
}

fn names(events: &[Value]) -> Vec<&str> {
    events.iter().map(|event| event["eventName"].as_str().unwrap_or_default()).collect()
}

const ADMIN: &str = "id=amadmin,ou=user,ou=am-config";

/// Members of `access`, and one transaction id for all events of a request.
#[actix_web::test]
async fn requests_are_recorded_before_and_after() {
    let stage = Stage::with(everything()).await;
    let (status, _) =
        stage.send(stage.admin("GET", "/json/realms/root/users/amadmin?_fields=cn&_queryFilter=true")).await;
    assert_ne!(status, 401);
    let events = stage.events();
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

    let (status, _) = stage.send(stage.admin("GET", "/json/realms/root/users/nobody")).await;
    assert_eq!(status, 404);
    let outcome = stage.events().pop().expect("an outcome");
    let response = &outcome["response"];
    assert_eq!((&response["status"], &response["statusCode"]), (&json!("FAILED"), &json!("404")));
    assert_eq!(response["detail"], json!({"reason": "Not Found"}));
    assert!(response["elapsedTime"].is_u64() && response["elapsedTimeUnits"] == "MILLISECONDS", "{response}");
    // OAuth 2.0: client and requested scope, from the request's parameters.
    let form = "grant_type=client_credentials&client_id=web&client_secret=planted&scope=api";
    stage
        .send(
            ask("POST", "/oauth2/access_token")
                .insert_header(("Content-Type", "application/x-www-form-urlencoded"))
                .set_payload(form),
        )
        .await;
    let outcome = stage.events().pop().expect("an outcome");
    let expected = json!({"grant_type": "client_credentials", "client_id": "web", "scope": "api"});
    assert_eq!((&outcome["component"], &outcome["request"]["detail"]), (&json!("OAuth"), &expected));
}

/// Members of `config` and `activity`. Only changes that happened are recorded, with the state before and after.
#[actix_web::test]
async fn changes_are_recorded_once_they_are_acknowledged() {
    let stage = Stage::with(TopicSettings::default()).await;
    let client = "/json/realms/root/realm-config/agents/OAuth2Client/web";
    let body = |status: &str| json!({"coreOAuth2ClientConfig": {"userpassword": "planted", "status": status, "scopes": ["api"]}});
    let put = |status: &str| stage.admin("PUT", client).set_json(body(status));
    assert_eq!(stage.send(put("Active")).await.0, 201);
    let events = stage.events();
    assert_eq!(names(&events), ["AM-CONFIG-CHANGE"]);
    let event = &events[0];
    assert_eq!((&event["operation"], &event["objectId"]), (&json!("CREATE"), &json!("/OAuth2Client/web")));
    assert_eq!((&event["userId"], &event["runAs"], &event["realm"]), (&json!(ADMIN), &json!(ADMIN), &json!("/")));
    assert_eq!((&event["before"], &event["topic"]), (&Value::Null, &json!("config")));
    assert_eq!(event["after"]["coreOAuth2ClientConfig"]["scopes"], json!(["api"]));
    assert!(event["revision"].as_str().is_some_and(|revision| revision != "0"), "{event}");
    // A new status and a new secret: recorded by name.
    assert_eq!(stage.send(put("Inactive")).await.0, 200);
    let event = stage.events().pop().expect("an event");
    assert_eq!(event["changedFields"], json!(["coreOAuth2ClientConfig/status"]));
    let status = |state: &str| event[state]["coreOAuth2ClientConfig"]["status"].clone();
    assert_eq!((status("before"), status("after")), (json!("Active"), json!("Inactive")));
    let mut other = body("Inactive");
    other["coreOAuth2ClientConfig"]["userpassword"] = json!("planted as well");
    assert_eq!(stage.send(stage.admin("PUT", client).set_json(other)).await.0, 200);
    let event = stage.events().pop().expect("an event");
    assert_eq!((&event["operation"], &event["changedFields"]), (&json!("UPDATE"), &json!(["userpassword"])));
    assert!(!event.to_string().contains("planted") && !event.to_string().contains("argon2"), "{event}");
    // Rejected changes are not recorded.
    assert_eq!(
        stage.send(stage.admin("PUT", client).insert_header(("If-Match", "1")).set_json(body("Active"))).await.0,
        412
    );
    assert_eq!(stage.send(stage.admin("PUT", client).set_json(json!({"nonsense": 1}))).await.0, 400);
    assert_eq!(names(&stage.events()), [""; 0]);
    assert_eq!(stage.send(stage.admin("DELETE", client)).await.0, 200);
    let event = stage.events().pop().expect("an event");
    assert_eq!((&event["operation"], &event["after"]), (&json!("DELETE"), &Value::Null));

    // Changes of users belong to `activity`.
    let user = json!({"username": "Demo", "userpassword": "correct horse planted", "mail": ["d@example.com"]});
    assert_eq!(stage.send(stage.admin("POST", "/json/realms/root/users?_action=create").set_json(user)).await.0, 201);
    let event = stage.events().pop().expect("an event");
    assert_eq!((&event["eventName"], &event["topic"]), (&json!("AM-IDENTITY-CHANGE"), &json!("activity")));
    assert_eq!((&event["component"], &event["objectId"]), (&json!("Users"), &json!("id=demo,ou=user,ou=am-config")));
    assert_eq!(event["after"]["mail"], json!(["d@example.com"]));
    assert!(event["changedFields"].as_array().is_some_and(|names| names.contains(&json!("userpassword"))), "{event}");
    assert!(!event.to_string().contains("planted"), "{event}");
    // Creating a realm with its objects is one request, so it has one transaction id.
    let realm = json!({"name": "alpha", "parentPath": "/", "active": true, "aliases": []});
    assert_eq!(
        stage.send(stage.admin("POST", "/json/global-config/realms?_action=create").set_json(realm)).await.0,
        201
    );
    let events = stage.events();
    let transactions: BTreeSet<&str> = events.iter().filter_map(|event| event["transactionId"].as_str()).collect();
    assert!(transactions.len() == 1 && events.len() > 1, "{events:?}");
    assert_eq!((&events[0]["objectId"], &events[0]["component"]), (&json!("/alpha"), &json!("Realms")));
    assert_eq!(stage.send(stage.admin("DELETE", "/json/global-config/realms/L2FscGhh")).await.0, 200);
    assert_eq!(stage.events().len(), 1);
}

/// Logins and sessions.
#[actix_web::test]
async fn logins_and_sessions_are_recorded() {
    let stage = Stage::with(TopicSettings::default()).await;
    let login = |password: &str| {
        ask("POST", "/json/realms/root/authenticate")
            .insert_header(("X-OpenAM-Username", "amAdmin"))
            .insert_header(("X-OpenAM-Password", password))
    };
    let named = |events: &[Value], name: &str| {
        let found: Vec<&Value> = events.iter().filter(|event| event["eventName"] == name).collect();
        assert_eq!(found.len(), 1, "{name}: {events:?}");
        found[0].clone()
    };
    assert_eq!(stage.send(login("planted")).await.0, 401);
    let events = stage.events();
    let failed = named(&events, "AM-LOGIN-COMPLETED");
    assert_eq!((&failed["result"], &failed["principal"]), (&json!("FAILED"), &json!(["amAdmin"])));
    let info = &failed["entries"][0]["info"];
    assert_eq!((&info["failureReason"], &info["ipAddress"]), (&json!("LOGIN_FAILED"), &json!("192.0.2.7")));
    assert!(!format!("{events:?}").contains("planted"));

    let (status, body) = stage.send(login(quorate_app::testing::PASSWORD)).await;
    assert_eq!(status, 200);
    let token = serde_json::from_str::<Value>(&body).expect("JSON")["tokenId"].as_str().expect("a token").to_owned();
    let events = stage.events();
    let (done, session) = (named(&events, "AM-LOGIN-COMPLETED"), named(&events, "AM-SESSION-CREATED"));
    assert_eq!(done["transactionId"], session["transactionId"]);
    assert_eq!((&done["result"], &done["userId"]), (&json!("SUCCESSFUL"), &json!(ADMIN)));
    assert_eq!(done["principal"], json!(["amadmin"]));
    assert_eq!((&session["component"], &session["operation"]), (&json!("Session"), &json!("CREATE")));
    assert_eq!(session["trackingIds"], json!([session["objectId"]]));
    assert_eq!(session["before"], Value::Null);
    assert!(events.iter().all(|event| !event.to_string().contains(&token)));

    let logout = ask("POST", "/json/realms/root/sessions?_action=logout").insert_header(("iPlanetDirectoryPro", token));
    assert_eq!(stage.send(logout).await.0, 200);
    let ended = named(&stage.events(), "AM-SESSION-LOGGED_OUT");
    assert_eq!((&ended["userId"], &ended["operation"]), (&json!(ADMIN), &json!("DELETE")));
}

/// Operators learn that a code was stolen or that a client used a wrong secret, and from which address.
#[actix_web::test]
async fn abuse_that_is_refused_is_recorded_with_its_cause() {
    let stage = Stage::with(TopicSettings::default()).await;
    let client = json!({"coreOAuth2ClientConfig": {"userpassword": "planted secret", "scopes": ["api"],
        "redirectionUris": ["https://rp.example.com/cb"]}});
    let path = "/json/realms/root/realm-config/agents/OAuth2Client/web";
    assert_eq!(stage.send(stage.admin("PUT", path).set_json(client)).await.0, 201);
    let form = |path: &str, body: String| {
        ask("POST", path).insert_header(("Content-Type", "application/x-www-form-urlencoded")).set_payload(body)
    };
    let admin = stage.rig.admin.as_str();
    let body = format!("response_type=code&client_id=web&scope=api&decision=allow&csrf={admin}");
    let allow = form("/oauth2/authorize", body).insert_header(("iPlanetDirectoryPro", admin));
    let (_, location, _) = stage.answer(allow).await;
    let code = location.split(['?', '&']).find_map(|part| part.strip_prefix("code=")).expect("a code").to_owned();
    let redeem = |code: &str, secret: &str| {
        let about = "grant_type=authorization_code&client_id=web&redirect_uri=https://rp.example.com/cb";
        form("/oauth2/access_token", format!("{about}&code={code}&client_secret={secret}"))
    };
    assert_eq!(stage.send(redeem(&code, "planted secret")).await.0, 200);
    stage.events();
    for (code, secret, cause) in [
        (code.as_str(), "planted secret", "a second time"),
        ("none", "planted secret", "does not exist"),
        (code.as_str(), "planted guess", "the secret is wrong"),
    ] {
        assert_eq!(stage.send(redeem(code, secret)).await.0, 400);
        let events = stage.events();
        let event = events.iter().find(|event| event["eventName"] == "AM-LOGIN-COMPLETED").expect("an event");
        let info = &event["entries"][0]["info"];
        assert!(info["cause"].as_str().is_some_and(|text| text.contains(cause)), "{event}");
        assert_eq!((&event["principal"], &info["ipAddress"]), (&json!(["web"]), &json!("192.0.2.7")));
        let text = format!("{events:?}");
        assert!(!text.contains("planted") && !text.contains(code) || code == "none", "{text}");
    }
}

/// Sessions end by idle timeout, by maximum lifetime, or by a request.
#[actix_web::test]
async fn sessions_that_time_out_are_told_apart_from_those_that_are_ended() {
    let stage = Stage::with(TopicSettings::default()).await;
    let audit = stage.rig.app.audit().clone();
    stage.rig.app.views().watch_sessions(move |ended| audit.session_timed_out(ended));
    let root = RealmPath::root();
    let idle = stage.rig.session(&root, Kind::User, "amadmin").await;
    assert_eq!(names(&stage.events()), ["AM-SESSION-CREATED"]);
    let end = stage.admin("POST", "/json/realms/root/sessions?_action=logout").set_json(json!({"tokenId": idle}));
    assert_eq!(stage.send(end).await.0, 200);
    assert_eq!(names(&stage.events()), ["AM-SESSION-LOGGED_OUT"]);
    stage.rig.session(&root, Kind::User, "amadmin").await;
    stage.events();
    // Half an hour later, both sessions exceed the idle timeout: the test administrator's and this one.
    stage.rig.alone.later.store(1801 * 1000, std::sync::atomic::Ordering::Relaxed);
    stage.rig.app.propose(quorate_raft::Command::Tick).await.expect("ticks");
    let events = stage.events();
    assert_eq!(names(&events), ["AM-SESSION-IDLE_TIMED_OUT"; 2]);
    assert_eq!((&events[0]["userId"], &events[0]["operation"]), (&json!(ADMIN), &json!("DELETE")));
    assert_eq!(events[0]["runAs"], "id=dsameuser,ou=user,ou=am-config");
}

/// Agents and administrators may report events; users and unauthenticated callers may not, nor agents for other realms.
#[actix_web::test]
async fn agents_report_events() {
    let stage = Stage::with(everything()).await;
    stage.rig.realm("alpha").await;
    let gateway = json!({"userpassword": "secret12", "status": "Active"});
    for realm in ["", "/realms/alpha"] {
        let path = format!("/realms/root{realm}/realm-config/agents/IdentityGateway/ig");
        assert_eq!(stage.rig.send("PUT", &path, gateway.clone()).await.status, 201);
    }
    let alpha = RealmPath::from("/alpha");
    let of_root = stage.rig.session(&RealmPath::root(), Kind::IdentityGateway, "ig").await;
    let of_alpha = stage.rig.session(&alpha, Kind::IdentityGateway, "ig").await;
    stage
        .rig
        .send("POST", "/realms/root/users?_action=create", json!({"username": "u", "userpassword": "correct horse"}))
        .await;
    let user = stage.rig.session(&RealmPath::root(), Kind::User, "u").await;
    let event = json!({"eventName": "AM-ACCESS-OUTCOME", "transactionId": "ig-1", "component": "Policy Agent"});
    for (path, token, expected) in [
        ("/json/global-audit/access", Some(&stage.rig.admin), 201),
        ("/json/global-audit/activity", Some(&of_root), 201),
        ("/json/global-audit/authentication", Some(&of_alpha), 403),
        ("/json/global-audit/config", Some(&user), 403),
        ("/json/global-audit/access", None, 401),
        ("/json/realms/root/realms/alpha/realm-audit/access", Some(&of_alpha), 201),
        ("/json/realms/root/realms/alpha/realm-audit/activity", Some(&stage.rig.admin), 201),
        ("/json/realms/root/realms/alpha/realm-audit/authentication", Some(&of_root), 403),
        ("/json/realms/root/realm-audit/config", Some(&of_alpha), 403),
        ("/json/realms/root/realm-audit/config", Some(&of_root), 201),
        ("/json/realms/root/realm-audit/config", None, 401),
    ] {
        let mut request = ask("POST", &format!("{path}?_action=create")).set_json(event.clone());
        if let Some(token) = token {
            request = request.insert_header(("iPlanetDirectoryPro", token.as_str()));
        }
        stage.events();
        let (status, body) = stage.send(request).await;
        assert_eq!(status, expected, "{path}: {body}");
        let reported: Vec<Value> =
            stage.events().into_iter().filter(|event| event["transactionId"] == "ig-1").collect();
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
    let read = stage.send(stage.admin("GET", "/json/global-audit/access?_queryFilter=true")).await;
    assert_eq!(read.0, 501, "{}", read.1);
}

/// No line contains a secret, wherever the request contained it.
#[actix_web::test]
async fn no_secret_is_recorded() {
    let mut settings = everything();
    settings.whitelist = ["/access/http/request/headers/x-trace-id", "/access/http/request/queryParameters/goto"]
        .map(|field| redact::allowed(field).expect("a field"))
        .into();
    let stage = Stage::with(settings).await;
    let secret = "planted-S3cr3t";
    let form = |text: String| {
        ask("POST", "/oauth2/access_token")
            .insert_header(("Content-Type", "application/x-www-form-urlencoded"))
            .set_payload(text)
    };
    let jwt = format!("eyJhbGciOiJub25lIn0.{secret}.c2ln");
    let requests = [
        ask("GET", &format!("/json/realms/root/users/x?userpassword={secret}&code={secret}&access_token={secret}&_queryFilter={secret}"))
            .insert_header(("Authorization", format!("Bearer {secret}")))
            .insert_header(("Cookie", format!("iPlanetDirectoryPro={secret}; other={secret}")))
            .insert_header(("iPlanetDirectoryPro", secret))
            .insert_header(("X-OpenAM-Password", secret))
            .insert_header(("X-Custom", secret))
            .insert_header(("Referer", format!("https://a/?code={secret}")))
            .insert_header(("DPoP", jwt.as_str()))
            .insert_header(("X-Trace-Id", jwt.as_str()))
            .insert_header(("X-ForgeRock-TransactionId", "not-trusted")),
        ask("POST", &format!("/json/realms/root/authenticate?goto=https%3A%2F%2Fu%3A{secret}%40a%2F"))
            .insert_header(("X-OpenAM-Username", "demo"))
            .insert_header(("X-OpenAM-Password", secret))
            .set_json(json!({"callbacks": [{"input": [{"value": secret}]}], "authId": jwt})),
        ask("POST", &format!("/json/sessions/{secret}?_action=logout")).set_json(json!({"tokenId": secret})),
        form(format!("grant_type=client_credentials&client_id=web&client_secret={secret}&scope=api&state={secret}")),
        form(format!("grant_type=authorization_code&code={secret}&code_verifier={secret}&client_id={jwt}")),
        ask("GET", &format!("/oauth2/authorize?client_id=web&response_type=code&scope=api&state={secret}&nonce={secret}&login_hint={secret}&request={jwt}&id_token_hint={jwt}")),
        ask("GET", &format!("/oauth2/tokeninfo?access_token={secret}")),
        stage.admin("PUT", "/json/realms/root/realm-config/agents/OAuth2Client/web").set_json(
            json!({"coreOAuth2ClientConfig": {"userpassword": secret}, "signEncOAuth2ClientConfig": {"jwkSet": format!("{{\"keys\":[{{\"kty\":\"oct\",\"k\":\"{secret}\"}}]}}")}}),
        ),
        stage.admin("POST", "/json/realms/root/users?_action=create").set_json(
            json!({"username": "demo", "userpassword": secret, "postalAddress": [secret]}),
        ),
        stage.admin("PUT", "/json/realms/root/users/demo").set_json(json!({"userpassword": format!("{secret}-2")})),
        stage.admin("PUT", "/json/realms/root/realm-config/services/oauth-oidc").set_json(
            json!({"advancedOAuth2Config": {"hashSalt": secret}}),
        ),
        stage.admin("POST", "/json/realms/root/realm-config/services/oauth-oidc?_action=create").set_json(
            json!({"advancedOAuth2Config": {"hashSalt": secret}}),
        ),
        stage.admin("POST", "/json/global-audit/access?_action=create").set_json(json!({
            "eventName": "x", "transactionId": "t",
            "http": {"request": {"headers": {"authorization": [secret], "Cookie": [secret]}, "cookies": {"a": secret}}},
            "request": {"detail": {"password": secret, "client_secret": secret}},
        })),
    ];
    let count = requests.len();
    for request in requests {
        stage.send(request).await;
    }
    let events = stage.events();
    assert!(events.len() > 2 * count, "{} events", events.len());
    for event in events {
        let line = event.to_string();
        assert!(!line.contains(secret) && !line.contains("argon2"), "{line}");
        assert!(!line.contains(&stage.rig.admin), "{line}");
        assert_ne!(event["transactionId"], "not-trusted");
    }
}

/// All events of a request have one transaction id, which untrusted callers cannot choose.
#[actix_web::test]
async fn the_events_of_a_request_carry_its_transaction() {
    let stage = Stage::with(everything()).await;
    let mut told = Vec::new();
    for _ in 0..2 {
        let request = stage.admin("GET", "/json/serverinfo/*").insert_header(("X-ForgeRock-TransactionId", "mine"));
        stage.send(request).await;
        let events = stage.events();
        let ids: std::collections::BTreeSet<String> =
            events.iter().map(|event| event["transactionId"].to_string()).collect();
        assert_eq!(ids.len(), 1, "{events:?}");
        told.extend(ids);
    }
    assert!(told[0] != told[1] && !told.concat().contains("mine"), "{told:?}");
}

/// Disabled topics record nothing, and a share of requests is respected.
#[actix_web::test]
async fn topics_and_shares_are_obeyed() {
    let only = |topic| TopicSettings { topics: [topic].into(), ..TopicSettings::default() };
    let stage = Stage::with(only(Topic::Authentication)).await;
    stage.send(stage.admin("PUT", "/json/realms/root/realm-config/agents/OAuth2Client/web").set_json(json!({}))).await;
    assert_eq!(stage.events(), [Value::Null; 0]);
    let none = TopicSettings { access_share: Share::NONE, ..only(Topic::Access) };
    let stage = Stage::with(none).await;
    stage.send(stage.admin("GET", "/json/serverinfo/*")).await;
    assert_eq!(stage.events(), [Value::Null; 0]);
    let off = Audit::start(quorate_app::audit::AuditSettings::default(), quorate_base::telemetry::log::LogFormat::Text)
        .expect("a thread");
    assert!(off.topics().is_none());
}

/// If events must not be lost, actions that cannot be recorded are rejected.
#[actix_web::test]
async fn what_cannot_be_recorded_is_refused_if_that_is_wanted() {
    let settings = TopicSettings { queue: 64, when_full: quorate_app::audit::WhenFull::Refuse, ..everything() };
    let stage = Stage::with(settings).await;
    let path = "/realms/root/realm-config/agents/OAuth2Client/web";
    let client = || stage.admin("PUT", &format!("/json{path}")).set_json(json!({}));
    stage.events();
    let topics = stage.rig.app.audit().topics().expect("recorded");
    let rooms: Vec<_> = std::iter::from_fn(|| topics.reserve(Topic::Config).ok().flatten()).collect();
    assert_eq!(rooms.len(), 64);
    // Applies to requests, and to changes made outside of requests.
    assert_eq!(stage.send(client()).await.0, 503);
    let key = DocumentKey::new(&RealmPath::root(), Kind::OAuth2Client, "web");
    let write = quorate_app::app::put(key, Precondition::Any, &json!({}), Vec::new(), false);
    assert!(stage.rig.app.write(vec![write]).await.is_err());
    drop(rooms);
    assert_eq!(stage.send(stage.admin("GET", &format!("/json{path}"))).await.0, 404);
    assert_eq!(stage.send(client()).await.0, 201);
}
