//! Resources and actions for administrators that AM does not have.

use crate::support::TestServer;
use quorate_app::{
    audit::{Audit, AuditSettings, TopicSettings, files::Directory},
    state::history,
};
use quorate_base::telemetry::log::LogFormat;
use quorate_crest::schema::Form;
use quorate_raft::{DocumentKey, Kind, RealmPath};
use quorate_rest::services::Service;
use quorate_tokens::settings::config::{client, provider};
use serde_json::{Value, json};

const SHOP: &str = "/realm-config/agents/OAuth2Client/shop";
const TRAIL: &str = "/realm-audit/trail?_action=search";
const CORE: &str = "coreOAuth2ClientConfig";

async fn results(server: &TestServer, path: &str, body: Value) -> Vec<Value> {
    let reply = server.admin_send("POST", path, body).await;
    assert_eq!(reply.status, 200, "{}", reply.text);
    reply.json["result"].as_array().expect("a list").clone()
}

#[apply(async_test!)]
async fn edits_are_kept_from_one_apply_to_the_next() {
    const APPLIED: &str = "/realm-config/applied";
    let server = TestServer::new().await;
    let edited = async || {
        let all = server.admin_get(APPLIED).await.json["edited"].as_array().expect("a list").clone();
        let edits = |it: &Value| it["edits"].as_array().expect("edits").clone();
        all.iter().map(|it| (it["document"].clone(), edits(it).len())).collect::<Vec<_>>()
    };
    let scope = async |name: String| server.admin_send("PUT", SHOP, json!({CORE: {"scopes": [name]}})).await;
    scope("before".into()).await;
    assert_eq!(edited().await, [], "nothing is kept in a realm that was never applied");

    let objects = json!({"objects": {"user": ["ann"]}});
    assert_eq!(server.admin_send("PUT", APPLIED, objects.clone()).await.status, 200);
    scope("before".into()).await;
    assert_eq!(edited().await, [], "a write that changes nothing is no edit");
    for n in 0..12 {
        scope(format!("s{n}")).await;
    }
    for name in ["ann", "bob"] {
        server.create_user("/realms/root", name).await;
    }
    assert_eq!(edited().await, [(json!("OAuth2Client shop"), 10), (json!("User ann"), 1)]);
    assert_eq!(server.admin("DELETE", "/users/ann").send().await.status, 200);
    assert_eq!(edited().await.len(), 1, "what came and went leaves nothing behind");

    let bob = server.session(&RealmPath::root(), Kind::User, "bob").await;
    assert_eq!(server.rest("GET", APPLIED).session(&bob).send().await.status, 403);
    assert_eq!(server.rest("PUT", APPLIED).session(&bob).json(&objects).send().await.status, 403);
    assert_eq!(server.admin_send("PUT", APPLIED, json!({"objects": ["ann"]})).await.status, 400);
    assert_eq!(server.admin_send("PUT", APPLIED, objects).await.status, 200);
    assert_eq!(edited().await, []);
}

#[apply(async_test!)]
async fn going_back_revives_nothing() {
    let server = TestServer::new().await;
    let key = DocumentKey::new(&RealmPath::root(), Kind::OAuth2Client, "shop");
    let first = json!({
        CORE: {"userpassword": "first secret", "scopes": ["old"]},
        "signEncOAuth2ClientConfig": {"jwksUri": "https://lost.example.com/keys"},
    });
    assert_eq!(server.admin_send("PUT", SHOP, first).await.status, 201);
    server.admin_send("PUT", SHOP, json!({CORE: {"userpassword": "second secret", "status": "Inactive"}})).await;
    let stored = format!("{:?}", history::read(server.app.views(), &key).expect("readable"));
    for hidden in ["first secret", "argon2", "lost.example.com"] {
        assert!(!stored.contains(hidden), "{hidden}");
    }
    let before = server.app.views().entry(&key).expect("a client");
    let versions = results(&server, &format!("{SHOP}?_action=history"), json!({})).await;
    assert_eq!(versions[0]["replacedBy"], "id=amadmin,ou=user,ou=am-config");
    let back = server.admin_send("PUT", SHOP, versions[0]["content"].clone()).await;
    assert_eq!(back.json[CORE]["scopes"]["value"], json!(["old"]), "{}", back.text);
    assert_eq!(back.json[CORE]["status"]["value"], "Inactive");
    let after = server.app.views().entry(&key).expect("a client");
    assert_eq!(after.json()["_verifier"].as_str(), Some(before.json()["_verifier"].as_str().expect("a verifier")));
    assert_eq!(after.document.generation, before.document.generation);
}

#[apply(async_test!)]
async fn reverting_a_service_unsets_an_attribute_that_was_set_later() {
    let server = TestServer::for_oauth2().await;
    let section = |template: Value| json!({"advancedOAuth2Config": {"customLoginUrlTemplate": template}});
    let template = json!("https://login.example.com/?goto=${goto}");

    for (path, change, pointer) in [
        ("/alpha/realm-config/services/oauth-oidc", section(template.clone()), ""),
        ("/global-config/services/oauth-oidc", json!({"defaults": section(template.clone())}), "/defaults"),
    ] {
        let pointer = format!("{pointer}/advancedOAuth2Config/customLoginUrlTemplate");
        server.admin_send("PUT", path, json!({})).await;
        let changed = server.admin_send("PUT", path, change).await;
        assert_eq!(changed.json.pointer(&pointer), Some(&template), "{}", changed.text);

        let versions = results(&server, &format!("{path}?_action=history"), json!({})).await;
        let reverted = server.admin_send("PUT", path, versions[0]["content"].clone()).await;
        assert_eq!((reverted.status, reverted.json.pointer(&pointer)), (200, None), "{}", reverted.text);
    }
}

#[apply(async_test!)]
async fn history_is_bounded_and_ends_with_its_object() {
    let server = TestServer::new().await;
    let path = format!("{SHOP}?_action=history");
    for seconds in (1..=13).chain([13]) {
        server.admin_send("PUT", SHOP, json!({CORE: {"accessTokenLifetime": seconds}})).await;
    }
    let versions = results(&server, &path, json!({})).await;
    assert_eq!(versions.len(), 10);
    assert_eq!(versions[0]["content"][CORE]["accessTokenLifetime"]["value"], 12);
    assert_eq!(server.admin("DELETE", SHOP).send().await.status, 200);
    server.admin_send("PUT", SHOP, json!({CORE: {}})).await;
    assert!(results(&server, &path, json!({})).await.is_empty());
}

#[apply(async_test!)]
async fn the_trail_is_searched_across_rotated_files_within_one_realm() {
    let folder = tempfile::tempdir().expect("a directory");
    let directory = Directory { path: folder.path().into(), max_file_bytes: 4096, max_files: 100, fsync: false };
    let topics = Some(TopicSettings { directory: Some(directory), ..TopicSettings::default() });
    let audit = Audit::start(AuditSettings { topics, ..AuditSettings::default() }, LogFormat::Text).expect("a thread");
    let server = TestServer::with_audit(audit).await;
    server.create_realm("alpha").await;
    for number in 0..55 {
        server.create_group("/alpha", &format!("team{number}"), &[], &[]).await;
    }
    assert!(server.app.audit().settle(std::time::Duration::from_secs(10)));
    let path = format!("/alpha{TRAIL}");
    let first = server.admin_send("POST", &path, json!({"topics": ["activity"]})).await.json;
    assert!(first["result"][0]["objectId"].as_str().expect("an id").starts_with("id=team54,"));
    for (search, count) in [
        (json!({"topics": ["activity"], "cursor": first["cursor"]}), 5),
        (json!({"object": "team1"}), 1),
        (json!({"object": "team1", "person": "amAdmin", "from": "2020-01-01T00:00:00+01:00"}), 1),
        (json!({"person": "amAdm"}), 0),
        (json!({"to": "2020-01-01T00:00:00Z"}), 0),
        (json!({"transactionId": first["result"][0]["transactionId"]}), 1),
    ] {
        assert_eq!(results(&server, &path, search.clone()).await.len(), count, "{search}");
    }
    assert!(results(&server, TRAIL, json!({"realm": "/alpha", "object": "team1"})).await.is_empty());
    for wrong in [json!({"from": "today"}), json!({"topics": ["../x"]}), json!({"who": "x"})] {
        assert_eq!(server.admin_send("POST", TRAIL, wrong).await.status, 400);
    }

    let cursor = first["cursor"].as_str().expect("a cursor");
    for wrong in ["2", &cursor[..cursor.len() - 1], &cursor.replace("Z ", "+01:00 ")] {
        assert_eq!(server.admin_send("POST", &path, json!({"cursor": wrong})).await.status, 400, "{wrong}");
    }
}

#[apply(async_test!)]
async fn saved_questions_show_what_a_change_turns() {
    let server = TestServer::new().await;
    let path = "/applications/stock/questions";
    let of_type = json!({"name": "Stock", "patterns": ["api://stock/*"], "actions": {"GRANT": true}});
    server.admin_send("PUT", "/resourcetypes/stock", of_type).await;
    let set = json!({"applicationType": "iPlanetAMWebAgentService", "resourceTypeUuids": ["stock"]});
    server.admin_send("PUT", "/applications/stock", set).await;
    let mut question =
        json!({"claims": {"sub": "shop"}, "resource": "api://stock/read", "action": "GRANT", "expected": false});
    let body = json!({"questions": [question]});
    assert_eq!(server.admin("PUT", path).header("If-Match", "0").json(&body).send().await.status, 200);
    assert_eq!(server.admin("PUT", path).header("If-Match", "0").json(&body).send().await.status, 412);
    let policy = json!({
        "name": "read", "active": true, "resourceTypeUuid": "stock", "resources": ["api://stock/read"],
        "actionValues": {"GRANT": true}, "subject": {"type": "JwtClaim", "claimName": "sub", "claimValue": "shop"},
    });
    let rows = results(&server, "/policies?_action=check", json!({"application": "stock", "policies": [policy]})).await;
    assert_eq!((&rows[0]["allowed"], &rows[0]["allowedAfter"]), (&json!(false), &json!(true)));
    question["ssoToken"] = json!("a token");
    assert_eq!(server.admin_send("PUT", path, json!({"questions": [question]})).await.status, 400);
    assert_eq!(server.admin("DELETE", "/applications/stock").send().await.status, 200);
    assert_eq!(server.admin_get(path).await.status, 404);
}

#[apply(async_test!)]
async fn each_needs_its_privilege() {
    let server = TestServer::new().await;
    server.create_user("", "ann").await;
    server.admin_send("PUT", SHOP, json!({CORE: {}})).await;
    let ann = server.session(&RealmPath::root(), Kind::User, "ann").await;
    for (method, path, enough, status) in [
        ("POST", TRAIL.to_owned(), "RealmAdmin", 200),
        ("GET", "/global-config/cluster".to_owned(), "RealmAdmin", 501), // the test server has no peers
        ("POST", format!("{SHOP}?_action=history"), "AgentAdmin", 200),
        ("GET", format!("{SHOP}/tokens"), "AgentAdmin", 200),
        ("DELETE", format!("{SHOP}/tokens"), "AgentAdmin", 200),
        ("GET", "/realm-config/agents/streams?_queryFilter=true".to_owned(), "AgentAdmin", 200),
        ("GET", "/applications/oauth2Scopes/questions".to_owned(), "PolicyAdmin", 200),
        ("POST", "/policies?_action=check".to_owned(), "PolicyAdmin", 400),
    ] {
        assert_eq!(server.rest(method, &path).send().await.status, 401, "{path}");
        let mut others = vec!["AgentAdmin", "PolicyAdmin", "EntitlementRestAccess", "LogRead"];
        others.retain(|name| *name != enough);
        server.create_group("", "staff", &["ann"], &others).await;
        assert_eq!(server.rest(method, &path).session(&ann).send().await.status, 403, "{path}");
        server.create_group("", "staff", &["ann"], &[enough]).await;
        assert_eq!(server.rest(method, &path).session(&ann).send().await.status, status, "{path}");
        assert_eq!(server.admin("DELETE", "/groups/staff").send().await.status, 200);
    }
}

#[apply(async_test!)]
async fn schemas_have_every_help_text_and_tell_what_has_no_effect() {
    let server = TestServer::new().await;
    let mut all = String::new();
    for path in ["agents/OAuth2Client", "services/oauth-oidc", "services/session"] {
        all += &server.admin_send("POST", &format!("/realm-config/{path}?_action=schema"), json!({})).await.text;
    }
    let session = Service::find("session").and_then(|service| service.realm).expect("a schema");
    let sections = [client::SCHEMA, provider::SCHEMA, session].into_iter().flat_map(|schema| schema.sections);
    let shown =
        sections.flat_map(|section| section.attributes).filter(|it| !matches!(it.form, Form::Dropped | Form::Unset));
    let texts: Vec<&str> = shown.map(|attribute| attribute.help).filter(|help| !help.is_empty()).collect();
    assert!(texts.len() > 250);
    for text in texts {
        assert!(all.contains(&format!(r#""description":{}"#, json!(text))), "{text}");
    }
    assert!(all.contains(r#""noEffect":"every authorization response names its issuer"#));
    assert!(all.contains(r#""noEffect":"the server loads no Java classes""#));
}

#[apply(async_test!)]
async fn schemas_of_groups_of_agents_offer_nothing_that_is_refused() {
    let server = TestServer::new().await;
    for of_type in ["OAuth2Client", "IdentityGatewayAgent"] {
        let path = format!("/realm-config/agents/groups/{of_type}?_action=schema");
        let schema = server.admin_send("POST", &path, json!({})).await.text;
        let has = |name: &str| schema.contains(&format!("\"{name}\":"));
        assert_eq!(["status", "userpassword", "agentgroup"].map(has), [true, false, false], "{of_type}");
    }
}
