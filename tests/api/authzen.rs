//! Tests of the specification's rules, over HTTP.

use crate::support::{Response, TestServer};
use quorate_crest::revision;
use quorate_raft::{Kind, RealmPath};
use quorate_tokens::settings::client::EVALUATE;
use serde_json::{Value, json};

const WELL_KNOWN: &str = "/.well-known/authzen-configuration";

/// Creates realm `alpha` with policy set `docs`: users in sales may read everything, mona may write one document.
async fn setup() -> TestServer {
    let server = TestServer::new().await;
    server.create_realm("alpha").await;
    let send = |path: &'static str, body: Value| {
        let request = server.admin("POST", &format!("/realms/root/realms/alpha/{path}?_action=create"));
        async move { assert_eq!(request.json(&body).send().await.status, 201) }
    };
    send(
        "resourcetypes",
        json!({"uuid": "D", "name": "D", "patterns": ["*"], "actions": {"can_read": true, "can_write": true}}),
    )
    .await;
    send(
        "applications",
        json!({"name": "docs", "applicationType": "iPlanetAMWebAgentService", "resourceTypeUuids": ["D"]}),
    )
    .await;
    let policy = |name: &str, resource: &str, action: &str, claim: &str, value: &str| {
        json!({"name": name, "applicationName": "docs", "resourceTypeUuid": "D", "resources": [resource],
            "actionValues": {action: true}, "subject": {"type": "JwtClaim", "claimName": claim, "claimValue": value},
            "resourceAttributes": [{"type": "Static", "propertyName": "by", "propertyValues": [name]}]})
    };
    send("policies", policy("sales read", "*", "can_read", "department", "Sales")).await;
    send("policies", policy("mona writes", "1", "can_write", "sub", "mona")).await;
    let mut dated = policy("from home", "home", "can_read", "department", "Sales");
    dated["condition"] = json!({"type": "IPv4", "startIp": "198.51.100.1", "endIp": "198.51.100.9"});
    dated["actionValues"] = json!({"can_write": true});
    send("policies", dated).await;
    server
}

pub(crate) async fn call(
    server: &TestServer,
    method: &str,
    path: &str,
    headers: &[(&str, &str)],
    body: &str,
) -> Response {
    let request =
        headers.iter().fold(server.request(method, path), |request, (name, value)| request.header(name, value));
    request.body(body.to_owned()).send().await
}

async fn ask(server: &TestServer, api: &str, body: Value) -> Response {
    let path = format!("/am/realms/root/realms/alpha/access/v1/{api}");
    let headers = [("iPlanetDirectoryPro", server.admin.as_str()), ("Content-Type", "application/json")];
    call(server, "POST", &path, &headers, &body.to_string()).await
}

fn alice() -> Value {
    json!({"type": "user", "id": "alice", "properties": {"department": "Sales"}})
}

/// A denial holds for every JSON form of the value that it is about.
#[apply(async_test!)]
async fn properties_of_every_type_reach_policies() {
    let server = setup().await;
    let claim = |name: &str| json!({"type": "JwtClaim", "claimName": name, "claimValue": "7"});
    let block = |name: &str, subject: Value, condition: Value| {
        json!({"name": name, "applicationName": "docs", "resourceTypeUuid": "D", "resources": ["*"],
            "actionValues": {"can_read": false}, "subject": subject, "condition": condition})
    };
    let everybody = json!({"type": "NOT", "subject": {"type": "NONE"}});
    for policy in [
        block("held", json!({"type": "OR", "subjects": [claim("holds"), claim("lock.by")]}), Value::Null),
        block("scope", everybody, json!({"type": "OAuth2Scope", "requiredScopes": ["7"]})),
    ] {
        let create = server.admin("POST", "/realms/root/realms/alpha/policies?_action=create");
        assert_eq!(create.json(&policy).send().await.status, 201);
    }
    for (value, decision) in [
        (json!(8), true),
        (json!([8, false]), true),
        (json!(7), false),
        (json!([7.0]), false),
        (json!(["x", [7], null]), false),
        (json!({"id": 7}), false),
    ] {
        let (mut by_subject, mut by_context) = (question("1", "can_read"), question("1", "can_read"));
        by_subject["subject"]["properties"]["holds"] = value.clone();
        by_context["context"] = json!({"scope": value});
        for mut body in [by_subject, by_context] {
            assert_eq!(ask(&server, "evaluation", body.clone()).await.json["decision"], decision, "{body}");
            body["evaluations"] = json!([{}, {"context": null}]);
            let batch = ask(&server, "evaluations", body.clone()).await.json;
            assert_eq!([0, 1].map(|n| batch["evaluations"][n]["decision"].as_bool()), [Some(decision); 2], "{body}");
        }
    }
    let mut nested = question("1", "can_read");
    nested["subject"]["properties"]["lock"] = json!({"by": 7});
    assert_eq!(ask(&server, "evaluation", nested).await.json["decision"], false);
    for entity in ["subject", "resource", "action"] {
        let mut body = question("1", "can_read");
        body[entity]["properties"] = json!({"a.b": 1, "a": {"b": 2}});
        let answer = ask(&server, "evaluation", body).await;
        assert_eq!(answer.status, 400);
        assert!(answer.text.starts_with(&format!("{entity}.properties: ")), "{}", answer.text);
    }
}

fn question(id: &str, action: &str) -> Value {
    json!({"subject": alice(), "action": {"name": action}, "resource": {"type": "docs", "id": id}})
}

#[apply(async_test!)]
async fn one_evaluation() {
    let server = setup().await;
    let answer = ask(&server, "evaluation", question("1", "can_read")).await;
    let granted = json!({"decision": true, "context": {"attributes": {"by": ["sales read"]}}});
    assert_eq!((answer.status, answer.json), (200, granted));
    assert_eq!(ask(&server, "evaluation", question("1", "can_write")).await.json["decision"], false);
    let with = |member: &str, value: Value| {
        let mut body = question("home", "can_write");
        body[member] = value;
        body
    };
    // `context` becomes the environment of conditions.
    for (context, decision) in [
        (json!({"requestIp": "198.51.100.5"}), true),
        (json!({"requestIp": ["198.51.100.5"], "time": {"zone": 1}, "n": 1}), true),
        (json!({"requestIp": "203.0.113.5"}), false),
        (json!({}), false),
    ] {
        assert_eq!(ask(&server, "evaluation", with("context", context)).await.json["decision"], decision);
    }
    // Properties cannot replace the subject's id. Unknown policy sets and invalid resources permit nothing.
    let forged = json!({"type": "user", "id": "alice", "properties": {"sub": "mona", "subject": "mona"}});
    let body = json!({"subject": forged, "action": {"name": "can_write"}, "resource": {"type": "docs", "id": "1"}});
    assert_eq!(ask(&server, "evaluation", body).await.json, json!({"decision": false}));
    let unknown = ask(&server, "evaluation", with("resource", json!({"type": "nope", "id": "1"}))).await;
    assert_eq!((unknown.status, unknown.json), (200, json!({"decision": false})));
    // Unknown members are ignored. A session can be the subject.
    assert_eq!(ask(&server, "evaluation", with("colour", json!("red"))).await.status, 200);
    let session = json!({"type": "session", "id": server.admin});
    assert_eq!(ask(&server, "evaluation", with("subject", session)).await.json["decision"], false);
    for (member, value, message) in [
        ("subject", Value::Null, "subject is missing"),
        ("action", Value::Null, "action is missing"),
        ("resource", Value::Null, "resource is missing"),
        ("subject", json!("alice"), "subject must be an object"),
        ("subject", json!({"type": "user"}), "subject.id must be a string"),
        ("subject", json!({"id": "alice"}), "subject.type must be a string"),
        ("subject", json!({"type": "user", "id": "a", "properties": 1}), "subject.properties must be an object"),
        ("subject", json!({"type": "session", "id": "no such"}), "subject is no live session"),
        ("action", json!({}), "action.name must be a string"),
        ("resource", json!({"type": "docs"}), "resource.id must be a string"),
        ("resource", json!({"type": "docs", "id": "http://h:80x/"}), "Invalid port 80x"),
        ("context", json!([]), "context must be an object"),
    ] {
        let answer = ask(&server, "evaluation", with(member, value)).await;
        assert_eq!((answer.status, answer.text.as_str()), (400, message));
    }
}

#[apply(async_test!)]
async fn several_evaluations() {
    let server = setup().await;
    let resource = |id: &str| json!({"resource": {"type": "docs", "id": id}});
    let with_defaults = |semantic: &str, evaluations: Value| {
        json!({"subject": alice(), "action": {"name": "can_write"}, "context": {"requestIp": "198.51.100.5"},
            "evaluations": evaluations, "options": {"evaluations_semantic": semantic, "other": 1}})
    };
    let decisions = |answer: &Response| -> Vec<bool> {
        let all = answer.json["evaluations"].as_array().expect("decisions").iter();
        all.map(|decision| decision["decision"].as_bool().expect("a truth")).collect()
    };
    // Defaults, and an evaluation that overrides them.
    let own = json!({"resource": {"type": "docs", "id": "1"}, "action": {"name": "can_read"}});
    let three = json!([resource("1"), resource("home"), own]);
    for (semantic, expected) in [
        ("execute_all", vec![false, true, true]),
        ("deny_on_first_deny", vec![false]),
        ("permit_on_first_permit", vec![false, true]),
    ] {
        let answer = ask(&server, "evaluations", with_defaults(semantic, three.clone())).await;
        assert_eq!((answer.status, decisions(&answer)), (200, expected), "{semantic}");
        assert_eq!(answer.json.get("decision"), None);
    }
    // An error in one evaluation denies that evaluation only.
    let bad = json!([resource("home"), {"resource": {"type": "docs"}}, resource("home")]);
    let answer = ask(&server, "evaluations", with_defaults("execute_all", bad.clone())).await;
    assert_eq!(decisions(&answer), [true, false, true]);
    let error = json!({"status": 400, "message": "resource.id must be a string"});
    assert_eq!(answer.json["evaluations"][1]["context"]["error"], error);
    assert_eq!(decisions(&ask(&server, "evaluations", with_defaults("deny_on_first_deny", bad)).await), [true, false]);
    // Without `evaluations`, the request is a single evaluation.
    let mut none = question("1", "can_read");
    assert_eq!(ask(&server, "evaluations", none.clone()).await.json["decision"], true);
    none["evaluations"] = json!([]);
    assert_eq!(ask(&server, "evaluations", none).await.json["decision"], true);
    // Errors in the request itself are reported before any evaluation.
    let many = json!(vec![resource("1"); 1001]);
    for (body, message) in [
        (with_defaults("some", three), "options.evaluations_semantic is none of the three"),
        (with_defaults("execute_all", json!({})), "evaluations must be an array"),
        (with_defaults("execute_all", json!([1])), "an evaluation must be an object"),
        (with_defaults("execute_all", many), "more than 1000 evaluations"),
        (json!({"evaluations": [resource("1")], "options": 1}), "options must be an object"),
    ] {
        let answer = ask(&server, "evaluations", body).await;
        assert_eq!((answer.status, answer.text.as_str()), (400, message));
    }
}

#[apply(async_test!)]
async fn who_may_ask() {
    let server = setup().await;
    let path = "/am/realms/root/realms/alpha/access/v1/evaluation";
    let body = question("1", "can_read").to_string();
    let json = ("Content-Type", "application/json");
    let root = RealmPath::root();
    let admin = |path: &'static str, body: Value| {
        let request = server.admin("PUT", path);
        async move { assert_eq!(request.json(&body).send().await.status, 201) }
    };
    admin("/realms/root/users/demo", json!({"userpassword": "correct horse"})).await;
    admin("/realms/root/realms/alpha/realm-config/agents/IdentityGateway/gw", json!({"userpassword": "gateway pass"}))
        .await;
    let client = |scopes: Value| {
        json!({"coreOAuth2ClientConfig": {"userpassword": "secret of app", "scopes": scopes, "defaultScopes": scopes},
            "advancedOAuth2ClientConfig": {"grantTypes": ["client_credentials"]}})
    };
    admin("/realms/root/realms/alpha/realm-config/agents/OAuth2Client/pep", client(json!([EVALUATE]))).await;
    admin("/realms/root/realms/alpha/realm-config/agents/OAuth2Client/app", client(json!(["read"]))).await;
    admin("/realms/root/realm-config/agents/OAuth2Client/pep", client(json!([EVALUATE]))).await;
    let token = |realm: &'static str, client: &'static str| {
        let server = &server;
        async move {
            let form = format!("grant_type=client_credentials&client_id={client}&client_secret=secret%20of%20app");
            let headers = [("Content-Type", "application/x-www-form-urlencoded")];
            let answer = call(server, "POST", &format!("/am/oauth2{realm}/access_token"), &headers, &form).await;
            format!("Bearer {}", answer.json["access_token"].as_str().unwrap_or_else(|| panic!("{}", answer.text)))
        }
    };
    let alpha = "/realms/root/realms/alpha";
    let (pep, service, elsewhere) = (token(alpha, "pep").await, token(alpha, "app").await, token("", "pep").await);
    let demo = server.session(&root, Kind::User, "demo").await;
    let gateway = server.session(&"/alpha".into(), Kind::IdentityGateway, "gw").await;
    let bearer = format!("Bearer {gateway}");
    let cookie = format!("iPlanetDirectoryPro={gateway}");
    for (header, status) in [
        (("X-Nothing", ""), 401),
        (("Authorization", "Bearer no.such.token"), 401),
        (("Authorization", "Basic cGVwOnNlY3JldA=="), 401),
        (("Cookie", cookie.as_str()), 401),
        (("Authorization", elsewhere.as_str()), 401),
        (("Authorization", service.as_str()), 403),
        (("iPlanetDirectoryPro", demo.as_str()), 403),
        (("Authorization", pep.as_str()), 200),
        (("Authorization", bearer.as_str()), 200),
        (("iPlanetDirectoryPro", gateway.as_str()), 200),
    ] {
        let answer = call(&server, "POST", path, &[header, json], &body).await;
        assert_eq!(answer.status, status, "{header:?}: {}", answer.text);
        assert_eq!(answer.headers.contains_key("WWW-Authenticate"), status == 401);
    }
}

#[apply(async_test!)]
async fn transport() {
    let server = setup().await;
    let admin = ("iPlanetDirectoryPro", server.admin.as_str());
    let json = ("Content-Type", "application/json");
    let body = question("1", "can_read").to_string();
    let path = "/am/realms/root/realms/alpha/access/v1/evaluation";
    let identified = call(&server, "POST", path, &[admin, json, ("X-Request-ID", "bfe9eb29")], &body).await;
    let header =
        |answer: &Response, name: &str| answer.headers.get(name).and_then(|v| v.to_str().ok()).map(str::to_owned);
    assert_eq!(header(&identified, "X-Request-ID").as_deref(), Some("bfe9eb29"));
    assert_eq!(header(&identified, "Content-Type").as_deref(), Some("application/json"));
    let refused = call(&server, "POST", path, &[("X-Request-ID", "1"), json], &body).await;
    assert_eq!((refused.status, header(&refused, "X-Request-ID").as_deref()), (401, Some("1")));
    for (method, path, headers, body, status) in [
        ("GET", path, vec![admin], "", 405),
        ("POST", path, vec![admin], body.as_str(), 400),
        ("POST", path, vec![admin, ("Content-Type", "text/plain")], body.as_str(), 400),
        ("POST", path, vec![admin, json], "", 400),
        ("POST", path, vec![admin, json], "[]", 400),
        ("POST", path, vec![admin, json], "{\"subject\":1,\"subject\":2}", 400),
        ("POST", "/am/realms/root/realms/nope/access/v1/evaluation", vec![admin, json], body.as_str(), 404),
        ("POST", "/am/realms/alpha/access/v1/evaluation", vec![admin, json], body.as_str(), 404),
        ("POST", "/access/v1/search", vec![admin, json], body.as_str(), 404),
        // The top-level realm has no such policy set.
        ("POST", "/access/v1/evaluation", vec![admin, json], body.as_str(), 200),
        ("POST", "/am/access/v1/evaluation", vec![admin, json], body.as_str(), 200),
        ("POST", path, vec![admin, json, (revision::AT_LEAST_HEADER, "1")], body.as_str(), 200),
        ("POST", path, vec![admin, json, (revision::AT_LEAST_HEADER, "x")], body.as_str(), 400),
        ("POST", path, vec![admin, json, (revision::AT_LEAST_HEADER, "99999999999999")], body.as_str(), 412),
    ] {
        let answer = call(&server, method, path, &headers, body).await;
        assert_eq!(answer.status, status, "{method} {path} {headers:?} {body}: {}", answer.text);
    }
    server.consensus.cut_off.store(true, std::sync::atomic::Ordering::Relaxed);
    let cut_off = call(&server, "POST", path, &[admin, json], &body).await;
    assert_eq!((cut_off.status, header(&cut_off, "Retry-After").as_deref()), (503, Some("1")));
}

#[apply(async_test!)]
async fn metadata_names_its_endpoints() {
    let server = setup().await;
    for (path, pdp) in [
        ("", "https://am.example.com:8443"),
        ("/am", "https://am.example.com:8443/am"),
        ("/am/realms/root/realms/alpha", "https://am.example.com:8443/am/realms/root/realms/alpha"),
    ] {
        let answer = call(&server, "GET", &format!("{WELL_KNOWN}{path}"), &[], "").await;
        assert_eq!(answer.status, 200, "{path}: {}", answer.text);
        assert_eq!(
            answer.json,
            json!({
                "policy_decision_point": pdp,
                "access_evaluation_endpoint": format!("{pdp}/access/v1/evaluation"),
                "access_evaluations_endpoint": format!("{pdp}/access/v1/evaluations"),
            })
        );
    }
    for path in ["/am/realms/root/realms/nope", "/other", "/amx", "/am/x"] {
        assert_eq!(call(&server, "GET", &format!("{WELL_KNOWN}{path}"), &[], "").await.status, 404, "{path}");
    }
}

#[apply(async_test!)]
async fn a_policy_set_can_match_ids_exactly() {
    let server = setup().await;
    let set = json!({"applicationType": "iPlanetAMWebAgentService", "resourceTypeUuids": ["D"],
        "resourceComparator": "com.sun.identity.entitlement.ExactMatchResourceName"});
    let policy = json!({"applicationName": "ids", "resourceTypeUuid": "D", "resources": ["Doc-AbC", "a?b"], "active": true,
        "actionValues": {"can_read": true}, "subject": {"type": "JwtClaim", "claimName": "sub", "claimValue": "alice"}});
    for (path, body) in [("/alpha/applications/ids", set), ("/alpha/policies/exact", policy)] {
        let created = server.admin_send("PUT", path, body).await;
        assert_eq!(created.status, 201, "{}", created.text);
    }
    for (id, decision) in [("Doc-AbC", true), ("a?b", true), ("doc-abc", false), ("x/../Doc-AbC", false), ("*", false)]
    {
        let request =
            json!({"subject": alice(), "action": {"name": "can_read"}, "resource": {"type": "ids", "id": id}});
        assert_eq!(ask(&server, "evaluation", request).await.json["decision"], decision, "{id}");
    }
}
