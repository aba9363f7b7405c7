//! Variables and secrets over HTTP: below a realm, and in the forms of the hosted service.

use crate::support::{Response, TestServer};
use base64::{Engine, engine::general_purpose::STANDARD};
use quorate_raft::RealmPath;
use quorate_scripts::variables::property;
use serde_json::{Value, json};

const ALPHA: &str = "/realms/root/realms/alpha/realm-config/environment";

fn encoded(value: &str) -> Value {
    STANDARD.encode(value).into()
}

/// Sends a request to `/environment` as the hosted service's tools do.
async fn hosted(server: &TestServer, token: &str, method: &str, path: &str, body: Value) -> (u16, Value) {
    let request = server.request(method, &format!("/environment/{path}")).session(token);
    let request = request.header("Accept-API-Version", "protocol=1.0,resource=1.0");
    let response = if body.is_null() { request } else { request.json(body) }.send().await;
    assert!(response.status != 200 || response.text.is_empty() || response.text.starts_with(['{', '[']));
    response.status_and_json()
}

fn without_dates(mut value: Value) -> Value {
    for name in ["lastChangeDate", "createDate", "_rev", "_id"] {
        let date = value.as_object_mut().expect("an object").remove(name);
        assert!(
            !name.ends_with("Date") || date.is_none_or(|date| date.as_str().is_some_and(|date| date.ends_with('Z')))
        );
    }
    value
}

#[apply(async_test!)]
async fn tools_of_the_hosted_service_set_variables() {
    let server = TestServer::new().await;
    let ask = async |method: &str, path: &str, body: Value| hosted(&server, &server.admin, method, path, body).await;
    let fqdn = "variables/esv-tenant-env-fqdn";
    let absent = (404, json!("The variable does not exist"));
    let error = |(status, body): (u16, Value)| (status, body["message"].clone());
    assert_eq!(error(ask("GET", fqdn, Value::Null).await), absent);
    let untyped = ask("PUT", fqdn, json!({"valueBase64": encoded("a")})).await;
    assert!(untyped.0 == 400 && untyped.1["message"].as_str().is_some_and(|text| text.contains("expressionType")));
    let body = json!({"valueBase64": encoded("am.example.com"), "description": "Host", "expressionType": "string"});
    let shown = json!({
        "valueBase64": encoded("am.example.com"), "description": "Host", "expressionType": "string", "loaded": true,
        "lastChangedBy": "amAdmin",
    });
    let (status, created) = ask("PUT", fqdn, body.clone()).await;
    assert_eq!((status, created["_id"].as_str()), (200, Some("esv-tenant-env-fqdn")));
    assert_eq!(without_dates(created), shown);
    assert_eq!(ask("PUT", fqdn, body).await.0, 200, "again");
    assert_eq!(
        ask("POST", &format!("{fqdn}?_action=setDescription"), json!({"description": "x"})).await,
        (200, Value::Null)
    );
    let (_, all) = ask("GET", "variables", Value::Null).await;
    assert_eq!((&all["resultCount"], &all["result"][0]["description"]), (&json!(1), &json!("x")));
    assert_eq!(ask("GET", "variables?_onlyPending=true", Value::Null).await.1["resultCount"], 0);
    assert_eq!(ask("GET", "count", Value::Null).await.1["variables"], 1);
    for (method, path) in [("GET", "startup"), ("POST", "startup?_action=restart")] {
        assert_eq!(ask(method, path, Value::Null).await.1["restartStatus"], "ready");
    }
    let found = property(&server.app, &RealmPath::root(), "esv.tenant.env.fqdn").expect("a property");
    assert_eq!(found.text(), "am.example.com");
    assert_eq!(ask("DELETE", fqdn, Value::Null).await.0, 200);
    assert_eq!(error(ask("DELETE", fqdn, Value::Null).await), absent);
}

#[apply(async_test!)]
async fn tools_of_the_hosted_service_set_secrets_and_read_no_value() {
    let server = TestServer::new().await;
    let answers = std::cell::RefCell::new(String::new());
    let ask = async |method: &str, path: &str, body: Value| {
        let answer = hosted(&server, &server.admin, method, path, body).await;
        answers.borrow_mut().push_str(&answer.1.to_string());
        answer
    };
    let value = |text: &str| json!({"valueBase64": encoded(text)});
    let text = || property(&server.app, &RealmPath::root(), "esv.key").map(|found| found.text().to_owned());
    let mut body = value("planted-1");
    body["encoding"] = json!("generic");
    body["useInPlaceholders"] = json!(true);
    let (status, secret) = ask("PUT", "secrets/esv-key", body.clone()).await;
    let shown = json!({
        "activeVersion": "1", "description": "", "encoding": "generic", "lastChangedBy": "amAdmin", "loaded": true,
        "loadedVersion": "1", "useInPlaceholders": true, "shared": true,
    });
    assert_eq!((status, without_dates(secret)), (200, shown));
    let (status, again) = ask("PUT", "secrets/esv-key", body).await;
    assert_eq!((status, &again["message"]), (400, &json!("Failed to create secret, the secret already exists")));
    let (status, second) = ask("POST", "secrets/esv-key/versions?_action=create", value("planted-2")).await;
    let shown = json!({"loaded": true, "status": "ENABLED", "version": "2"});
    assert_eq!((status, without_dates(second)), (200, shown));
    assert_eq!(text().as_deref(), Some("planted-2"), "the new version is in use");
    let status_of = |version: &str| format!("secrets/esv-key/versions/{version}?_action=changestatus");
    let (status, latest) = ask("POST", &status_of("2"), json!({"status": "DISABLED"})).await;
    assert_eq!((status, &latest["message"]), (400, &json!("Cannot disable latest secret version")));
    assert_eq!(ask("POST", &status_of("1"), json!({"status": "DISABLED"})).await.1["status"], "DISABLED");
    assert_eq!(ask("DELETE", "secrets/esv-key/versions/1", Value::Null).await.1["status"], "DESTROYED");
    let (_, versions) = ask("GET", "secrets/esv-key/versions", Value::Null).await;
    let versions = versions.as_array().expect("a bare list");
    assert_eq!(versions.iter().map(|one| &one["version"]).collect::<Vec<_>>(), ["2", "1"]);
    assert_eq!(ask("GET", "secrets/esv-key/versions/7", Value::Null).await.0, 404);
    assert_eq!(ask("GET", "secrets/esv-none/versions", Value::Null).await.0, 404);
    assert_eq!(ask("GET", "secrets", Value::Null).await.1["result"][0]["activeVersion"], "2");
    assert_eq!(ask("GET", "variables/esv-key", Value::Null).await.0, 404, "it is no variable");
    let taken = json!({"valueBase64": encoded("a"), "expressionType": "string"});
    assert_eq!(ask("PUT", "variables/esv-key", taken).await.0, 400);
    assert_eq!(ask("DELETE", "secrets/esv-key", Value::Null).await.0, 200);
    assert_eq!(text(), None);
    let answers = answers.into_inner();
    assert!(
        !answers.contains("planted") && !answers.contains(encoded("planted-1").as_str().expect("text")),
        "{answers}"
    );
}

#[apply(async_test!)]
async fn administrators_of_a_realm_set_its_own_values() {
    let server = TestServer::new().await;
    server.create_realm("alpha").await;
    let alpha = "/realms/root/realms/alpha";
    for name in ["ann", "bob"] {
        server.create_user(alpha, name).await;
    }
    server.create_group(alpha, "admins", &["ann"], &["RealmAdmin"]).await;
    let realm = RealmPath::from("/alpha");
    let ann = server.session(&realm, quorate_raft::Kind::User, "ann").await;
    let bob = server.session(&realm, quorate_raft::Kind::User, "bob").await;
    let body = json!({"valueBase64": encoded("1"), "expressionType": "int"});
    let put = async |token: &str| -> Response {
        server.rest("PUT", &format!("{ALPHA}/variables/esv-limit")).session(token).json(&body).send().await
    };
    assert_eq!(put(&bob).await.status, 403);
    assert_eq!(put("").await.status, 401);
    assert_eq!(put(&ann).await.status, 201);
    assert_eq!(put(&ann).await.status, 200);
    let all = server.rest("GET", &format!("{ALPHA}/variables?_queryFilter=true")).session(&ann).send().await;
    assert_eq!((all.status, &all.json["resultCount"]), (200, &json!(1)));
    for token in [ann.as_str(), bob.as_str()] {
        assert_eq!(hosted(&server, token, "GET", "variables", Value::Null).await.0, 403, "it is the cluster's");
        assert_eq!(hosted(&server, token, "PUT", "variables/esv-limit", body.clone()).await.0, 403);
    }
    assert_eq!(hosted(&server, "", "GET", "secrets", Value::Null).await.0, 401);
    let secret =
        server.admin_send("PUT", &format!("{ALPHA}/secrets/esv-key"), json!({"valueBase64": encoded("a")})).await;
    assert_eq!(secret.status, 201, "{}", secret.text);
    let versions = server.admin_get(&format!("{ALPHA}/secrets/esv-key/versions?_queryFilter=true")).await;
    assert_eq!(versions.json["result"][0]["status"], "ENABLED", "{}", versions.text);
}

#[apply(async_test!)]
async fn bad_input_is_refused_without_repeating_it() {
    let server = TestServer::new().await;
    let base = "/realms/root/realm-config/environment";
    let long = STANDARD.encode("x".repeat(65_536));
    for (path, body) in [
        ("variables/tenant", json!({"valueBase64": encoded("planted"), "expressionType": "string"})),
        ("variables/esv-A", json!({"valueBase64": encoded("planted"), "expressionType": "string"})),
        ("variables/esv-a", json!({"valueBase64": "planted!", "expressionType": "string"})),
        ("variables/esv-a", json!({"valueBase64": encoded("planted"), "expressionType": "int"})),
        ("variables/esv-a", json!({"valueBase64": encoded("planted"), "expressionType": "planted"})),
        ("variables/esv-a", json!({"valueBase64": long, "expressionType": "string"})),
        ("variables/esv-a", json!({"value": "planted", "expressionType": "string"})),
        ("secrets/esv-a", json!({"valueBase64": "planted!"})),
        ("secrets/esv-a", json!({"valueBase64": encoded("planted"), "encoding": "pem"})),
        ("secrets/esv-a", json!({"description": "planted"})),
    ] {
        let reply = server.admin_send("PUT", &format!("{base}/{path}"), body.clone()).await;
        assert_eq!(reply.status, 400, "{path} {body}: {}", reply.text);
        assert!(!reply.text.contains("planted"), "{}", reply.text);
    }
    assert_eq!(server.admin_get(&format!("{base}/variables?_queryFilter=true")).await.json["resultCount"], 0);
}
