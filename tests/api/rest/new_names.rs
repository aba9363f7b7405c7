//! Names that could be taken for those of other identities.

use crate::support::{
    TestServer,
    journeys::{PASSWORD, Plan, token},
};
use quorate_base::text::percent;
use serde_json::json;

const MISLEADING: [&str; 14] = [
    "uid=erin,ou=people,x",
    "UID=erin, OU=People,x",
    "id=erin,ou=user,ou=am-config",
    "id=ops,ou=group,ou=am-config",
    "(usr!erin)",
    "(AGE!orders)",
    "erin\u{200b}",
    "\u{202e}nire",
    "er\u{200c}in",
    "er\u{200d}in",
    "er\u{ad}in",
    "erin\u{3164}",
    "erin\u{e0041}",
    "Ann\u{a0}Lee",
];

const ORDINARY: [&str; 10] = [
    "Ann.Lee",
    "o'brien",
    "ann+shop@example.com",
    "Åström",
    "Ann Lee",
    "Lee, Ann (sales)",
    "CN=sensor,OU=plant,O=example",
    "علی\u{200c}رضا",
    "ශ්\u{200d}රී",
    "山田\u{3000}太郎",
];

/// Creates a user, a group and a client with this name, and returns the statuses. The client is in another realm.
async fn create(server: &TestServer, name: &str) -> [u16; 3] {
    let user = json!({"username": name, "userpassword": PASSWORD});
    let client = format!("/realms/root/realms/alpha/realm-config/agents/OAuth2Client/{}", percent::encode(name));
    [
        server.admin_send("POST", "/users?_action=create", user).await.status,
        server.admin_send("POST", "/groups?_action=create", json!({"username": name})).await.status,
        server.admin_send("PUT", &client, json!({})).await.status,
    ]
}

#[apply(async_test!)]
async fn new_identities_cannot_have_misleading_names() {
    let server = TestServer::for_journeys().await;
    server.create_realm("alpha").await;
    let plan: [Plan<'_>; 2] = [
        ("name", "ValidatedUsernameNode", json!({}), &[("outcome", "create")]),
        ("create", "CreateObjectNode", json!({}), &[("CREATED", "SUCCESS"), ("FAILURE", "FAILURE")]),
    ];
    server.tree("Join", &plan).await;
    for name in MISLEADING {
        assert_eq!(create(&server, name).await, [400; 3], "{name:?}");
        let path = format!("/users/{}", percent::encode(name));
        assert_eq!(server.admin_send("PUT", &path, json!({"userpassword": PASSWORD})).await.status, 400, "{name:?}");
        assert_eq!(server.submit(&server.start_journey("Join").await, &[json!(name)]).await.status, 401, "{name:?}");
        assert_eq!(server.admin_get(&path).await.status, 404, "{name:?}");
    }
    for name in ORDINARY {
        assert_eq!(create(&server, name).await, [201; 3], "{name:?}");
    }
}

#[apply(async_test!)]
async fn an_existing_user_with_a_misleading_name_is_not_taken_for_the_other() {
    let server = TestServer::for_journeys().await;
    let (name, canonical) = ("uid=erin,ou=people,x", "id=erin,ou=user,ou=am-config");
    for name in ["erin", name, canonical] {
        server.store_user(name, json!({})).await;
    }
    let source = r#"
        var user = idRepository.getIdentity(nodeState.get("username"));
        user.setAttribute("mail", ["changed@example.com"]);
        user.store();
        action.goTo("true");"#;
    server.script("Writes", "AUTHENTICATION_TREE_DECISION_NODE", "2.0", source).await;
    let plan: [Plan<'_>; 2] = [
        ("name", "UsernameCollectorNode", json!({}), &[("outcome", "write")]),
        ("write", "ScriptedDecisionNode", json!({"script": "Writes", "outcomes": ["true"]}), &[("true", "SUCCESS")]),
    ];
    server.tree("Writes", &plan).await;
    token(&server.submit(&server.start_journey("Writes").await, &[json!(name)]).await);
    assert_eq!(
        server.submit(&server.start_journey("Writes").await, &[json!(canonical)]).await.status,
        401,
        "it is ambiguous"
    );
    assert_eq!(
        (server.profile("erin").get("mail"), &server.profile(name)["mail"]),
        (None, &json!(["changed@example.com"]))
    );

    server.create_group("", "staff", &[name], &[]).await;
    let groups = |user: &str| server.app.views().groups_of(&"/".into(), user).len();
    assert_eq!((groups("erin"), groups(name)), (0, 1));
    for name in [name, canonical] {
        let path = format!("/users/{}", percent::encode(name));
        assert_eq!(server.admin_send("PUT", &path, json!({"sn": "Changed"})).await.status, 200);
        assert_eq!(server.admin_get(&path).await.json["username"], name);
        assert_eq!(server.admin("DELETE", &path).send().await.status, 200);
    }
    assert_eq!(server.admin_get("/users/erin").await.status, 200);
}

#[apply(async_test!)]
async fn a_script_does_not_verify_the_address_of_another_user() {
    let server = TestServer::for_journeys().await;
    server.store_user("owner", json!({"mail": ["taken@example.com"]})).await;
    server.store_user("erin", json!({})).await;
    let source = r#"
        var user = idRepository.getIdentity("erin");
        user.setAttribute("mail", ["taken@example.com", "free@example.com"]);
        user.setAttribute("unverifiedMail", []);
        user.store();
        action.goTo("true");"#;
    server.script("Writes", "AUTHENTICATION_TREE_DECISION_NODE", "2.0", source).await;
    let plan: [Plan<'_>; 2] = [
        ("name", "UsernameCollectorNode", json!({}), &[("outcome", "write")]),
        ("write", "ScriptedDecisionNode", json!({"script": "Writes", "outcomes": ["true"]}), &[("true", "SUCCESS")]),
    ];
    server.tree("Writes", &plan).await;

    token(&server.submit(&server.start_journey("Writes").await, &[json!("erin")]).await);
    assert_eq!(server.profile("erin")["unverifiedMail"], json!(["taken@example.com"]));
}
