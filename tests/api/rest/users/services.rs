use crate::support::TestServer;
use quorate_app::{
    identity::sessions::{self, New},
    testing::lookup_session,
};
use quorate_crest::Object;
use quorate_raft::{DocumentKey, DurationMs, Kind, RealmPath};
use serde_json::{Value, json};

const OF_DEMO: &str = "/realms/root/users/demo/services";
const SESSION: &str = "/realms/root/users/demo/services/session";
const DASHBOARD: &str = "/realms/root/users/demo/services/dashboard";

async fn setup() -> (TestServer, String) {
    let server = TestServer::new().await;
    server.create_user("/realms/root", "demo").await;
    let demo = server.session(&RealmPath::root(), Kind::User, "demo").await;
    (server, demo)
}

fn new(server: &TestServer, max_life: Option<DurationMs>) -> New {
    let root = RealmPath::root();
    let entry = server.app.document(&root, Kind::User, "demo").expect("a user");
    New {
        realm: root.clone(),
        subject: DocumentKey::new(&root, Kind::User, "demo"),
        entry,
        service: "Example".into(),
        proofs: Default::default(),
        auth_level: 0,
        properties: Default::default(),
        from: None,
        max_life,
        max_idle: None,
        upgraded: None,
        is_reauthentication: false,
    }
}

/// Returns maximum lifetime and idle time, in minutes, of a new session for which a node requests 45 minutes.
async fn limits(server: &TestServer) -> (u64, u64) {
    let token =
        sessions::start(&server.app, new(server, Some(DurationMs::from_secs(45 * 60)))).await.expect("starts").reveal();
    let caller = lookup_session(&server.app, &token).expect("lives");
    let data = &caller.session.data;
    (data.max_life.0 / 60_000, data.max_idle.0 / 60_000)
}

/// The user's settings override the node's, and these override the realm's.
#[apply(async_test!)]
async fn a_users_own_limits_win() {
    let (server, _) = setup().await;
    assert_eq!(limits(&server).await, (45, 30));
    let global = json!({"dynamic": {"maxIdleTime": 20}, "quotas": {"iplanet-am-session-enable-session-constraint": "ON",
        "behaviourWhenQuotaExhausted": "org.forgerock.openam.session.service.DenyAccessAction"}});
    assert_eq!(server.admin_send("PUT", "/global-config/services/session", global).await.status, 200);
    let template = server.admin_send("POST", &format!("{SESSION}?_action=template"), json!({})).await;
    assert_eq!(template.json["dynamic"]["maxIdleTime"], 20, "{}", template.text);
    let created = server.admin_send("PUT", SESSION, json!({"dynamic": {"maxSessionTime": 7, "quotaLimit": 3}})).await;
    assert_eq!((created.status, &created.json["dynamic"]["maxIdleTime"]), (201, &json!(20)), "{}", created.text);
    assert_eq!(created.json["_type"], json!({"_id": "session", "name": "Session", "collection": false}));
    assert_eq!(limits(&server).await, (7, 20));
    // The realm allows five sessions, the user three: one from the set-up and two from this test.
    assert!(sessions::start(&server.app, new(&server, None)).await.is_err(), "the user's quota");
    let updated = server.admin_send("PUT", SESSION, json!({"dynamic": {"maxIdleTime": 3, "quotaLimit": 100}})).await;
    assert_eq!((updated.status, &updated.json["dynamic"]["maxSessionTime"]), (200, &json!(7)), "{}", updated.text);
    assert_eq!(limits(&server).await, (7, 3));
    let gone = server.admin("DELETE", SESSION).send().await;
    assert_eq!((gone.status, &gone.json["dynamic"]["quotaLimit"]), (200, &json!(100)));
    assert_eq!(server.admin_get(SESSION).await.error(), (404, "Not Found"));
    assert_eq!(server.admin("DELETE", SESSION).send().await.status, 404);
    let entry = server.app.document(&RealmPath::root(), Kind::User, "demo").expect("a user");
    assert_eq!(entry.json().get("_services"), None);
}

#[apply(async_test!)]
async fn services_of_a_user_are_listed_and_taken_away() {
    let (server, _) = setup().await;
    let act = async |action: &str, body: Value| {
        server.admin_send("POST", &format!("{OF_DEMO}?_action={action}"), body).await.json["result"].clone()
    };
    let ids = |result: &Value| -> Vec<String> {
        let all = result.as_array().into_iter().flatten();
        all.filter_map(|one| Some(one["_id"].as_str()?.to_owned())).collect()
    };
    assert_eq!(ids(&act("getAllTypes", json!({})).await), ["session", "dashboard"]);
    assert_eq!(act("nextdescendents", json!({})).await, json!([]));
    let created =
        server.admin_send("POST", &format!("{DASHBOARD}?_action=create"), json!({"assignedDashboard": ["Mail"]})).await;
    assert_eq!(created.status, 201, "{}", created.text);
    let again = server.admin_send("POST", &format!("{DASHBOARD}?_action=create"), json!({})).await;
    assert_eq!(again.error(), (409, "Unable to save config: Service already exists"));
    // The setting is an attribute of the profile.
    let profile = server.admin_get("/realms/root/users/demo").await.json;
    assert_eq!(profile["assignedDashboard"], json!(["Mail"]));
    assert_eq!(ids(&act("getCreatableTypes", json!({})).await), ["session"]);
    let below = act("nextdescendents", json!({})).await;
    assert_eq!((&below[0]["_id"], &below[0]["assignedDashboard"]), (&json!("dashboard"), &json!(["Mail"])));
    let listed = server.admin_get(&format!("{OF_DEMO}?_queryFilter=true")).await.json;
    assert_eq!((&listed["resultCount"], &listed["result"][0]["name"]), (&json!(1), &json!("Dashboard")));
    server.admin_send("PUT", SESSION, json!({})).await;
    for wrong in [json!({}), json!({"serviceNames": ["platform"]}), json!({"serviceNames": [7]})] {
        let refused = server.admin_send("POST", &format!("{OF_DEMO}?_action=unassignServices"), wrong).await;
        assert_eq!(refused.status, 400, "{}", refused.text);
    }
    let both = json!({"serviceNames": ["dashboard", "session"]});
    let taken = server.admin_send("POST", &format!("{OF_DEMO}?_action=unassignServices"), both).await;
    assert_eq!((taken.status, taken.text.as_str()), (200, "{}"));
    assert_eq!(act("nextdescendents", json!({})).await, json!([]));
    assert_eq!(server.admin_get("/realms/root/users/demo").await.json.get("assignedDashboard"), None);
    assert_eq!(server.admin_get("/realms/root/users/nobody/services/session").await.status, 404);
    let nobody = server.admin_send("PUT", "/realms/root/users/nobody/services/session", json!({})).await;
    assert_eq!(nobody.error(), (404, "Resource cannot be found."));
    for (body, label) in [
        (json!({"dynamic": {"maxIdleTime": 0}}), "Maximum Idle Time"),
        (json!({"dynamic": {"quotaLimit": "many"}}), "Active User Sessions"),
    ] {
        let refused = server.admin_send("PUT", SESSION, body).await;
        assert_eq!(refused.error(), (400, format!("Data validation failed for the attribute, {label}").as_str()));
    }
}

/// Owners can only read. Writing needs at least the privileges of the user.
#[apply(async_test!)]
async fn owners_look_and_administrators_write() {
    let (server, demo) = setup().await;
    server.create_user("/realms/root", "other").await;
    server.create_user("/realms/root", "boss").await;
    server.create_group("/realms/root", "bosses", &["boss"], &["RealmAdmin"]).await;
    server.create_user("/realms/root", "policies").await;
    server.create_group("/realms/root", "editors", &["policies"], &["PolicyAdmin"]).await;
    let session = async |name: &str| server.session(&RealmPath::root(), Kind::User, name).await;
    let (other, boss, policies) = (session("other").await, session("boss").await, session("policies").await);
    let send = async |token: &str, method: &str, path: &str, body: Value| {
        let path = format!("/realms/root/users/{path}");
        server.rest(method, &path).session(token).json(&body).send().await
    };
    assert_eq!(send(&demo, "PUT", "demo/services/session", json!({})).await.status, 403, "nobody lengthens their own");
    assert_eq!(send(&boss, "PUT", "demo/services/session", json!({})).await.status, 201);
    for path in ["demo/services/session", "demo/services?_queryFilter=true"] {
        assert_eq!(send(&demo, "GET", path, Value::Null).await.status, 200, "{path}");
        let foreign = send(&other, "GET", path, Value::Null).await;
        assert_eq!(foreign.error(), (403, "User, other, not authorized."), "{path}");
        assert_eq!(send(&policies, "GET", path, Value::Null).await.status, 403, "{path}");
        assert_eq!(server.rest("GET", &format!("/realms/root/users/{path}")).send().await.status, 401, "{path}");
    }
    let names = json!({"serviceNames": ["session"]});
    for (method, path, body) in [
        ("PUT", "demo/services/session", json!({"dynamic": {"maxIdleTime": 10_000}})),
        ("DELETE", "demo/services/session", Value::Null),
        ("POST", "demo/services?_action=unassignServices", names),
        ("PUT", "demo/services/dashboard", json!({})),
    ] {
        for token in [&demo, &other, &policies] {
            let refused = send(token, method, path, body.clone()).await;
            assert_eq!(refused.error(), (403, "The user has insufficient privileges"), "{method} {path}");
        }
    }
    // Not even an administrator of the realm can change a user with more privileges.
    server.create_realm("alpha").await;
    let above = send(&boss, "PUT", "amAdmin/services/session", json!({"dynamic": {"maxIdleTime": 1}})).await;
    assert_eq!(above.error(), (403, "User does not have enough privileges."));
    let kept = server.admin_get("/realms/root/users/demo/services/session").await.json;
    assert_eq!(kept["dynamic"]["maxIdleTime"], 30);
}

/// Concurrent writes both succeed, unless one demands an outdated revision.
#[apply(async_test!)]
async fn writes_at_once_lose_nothing() {
    let (server, _) = setup().await;
    let (a, b) = futures_util::join!(
        server.admin_send("PUT", SESSION, json!({"dynamic": {"maxIdleTime": 4}})),
        server.admin_send("PUT", DASHBOARD, json!({"assignedDashboard": ["Mail"]}))
    );
    assert_eq!((a.status, b.status), (201, 201), "{} {}", a.text, b.text);
    let entry = server.app.document(&RealmPath::root(), Kind::User, "demo").expect("a user");
    let body: &Object = entry.json().as_object().expect("a body");
    assert_eq!(body["_services"]["session"]["dynamic"]["maxIdleTime"], 4);
    assert_eq!(body["assignedDashboard"], json!(["Mail"]));
    let stale = server
        .admin("PUT", SESSION)
        .header("If-Match", "\"1\"")
        .json(json!({"dynamic": {"maxIdleTime": 5}}))
        .send()
        .await;
    assert_eq!(stale.status, 412, "{}", stale.text);
    let tag = server.admin_get(SESSION).await.header("ETag").expect("a tag").to_owned();
    let fits =
        server.admin("PUT", SESSION).header("If-Match", &tag).json(json!({"dynamic": {"maxIdleTime": 5}})).send().await;
    assert_eq!(fits.status, 200, "{}", fits.text);
}
