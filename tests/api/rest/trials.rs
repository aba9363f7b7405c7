use crate::support::TestServer;
use quorate_app::app::staging_copy::{ENDED, PATH};
use quorate_raft::{Kind, RealmPath};
use serde_json::{Value, json};

async fn begin(server: &TestServer) -> String {
    let begun = server.admin_send("POST", "/global-config/trials?_action=create", json!({})).await;
    assert_eq!(begun.status, 201, "{}", begun.text);
    format!("/global-config/trials/{}", begun.json["_id"].as_str().expect("an id"))
}

#[apply(async_test!)]
async fn a_trial_decides_as_in_earnest_and_changes_nothing() {
    let server = TestServer::new().await;
    server.create_realm("alpha").await;
    let trial = begin(&server).await;
    let beta = json!({"name": "beta", "parentPath": "/alpha", "active": true, "aliases": []});
    let create = format!("{trial}/global-config/realms?_action=create");
    assert_eq!(server.admin_send("POST", &create, beta.clone()).await.status, 201);
    assert_eq!(server.admin_send("POST", &create, beta).await.status, 409, "it is there now");
    // The policy refers to an unknown policy set, so it is refused as usual.
    let policy = json!({"name": "p", "applicationName": "nowhere", "resources": ["*"], "actionValues": {}});
    let path = "/realms/root/realms/alpha/realms/beta/policies/p";
    let tried = server.admin_send("PUT", &format!("{trial}{path}"), policy.clone()).await;
    assert!(tried.status == 400 || tried.status == 404, "{}", tried.text);
    let user = json!({"username": "ann", "userpassword": "correct horse"});
    let ann = "/realms/root/realms/alpha/users/ann";
    assert_eq!(server.admin_send("PUT", &format!("{trial}{ann}"), user.clone()).await.status, 201);
    assert_eq!(server.admin_get(&format!("{trial}{ann}")).await.json["username"], "ann");
    assert_eq!(server.admin_get(ann).await.status, 404, "nobody else sees it");
    assert_eq!(server.admin_get("/global-config/realms?_queryFilter=true").await.json["resultCount"], 2);
    assert_eq!(server.admin_send("PUT", ann, user).await.status, 201);

    assert_eq!(server.admin_get(&format!("{trial}/node-designer/node-type?_queryFilter=true")).await.status, 200);

    // Logins, decisions and deletions are not supported.
    for (method, path) in [
        ("POST", "/realms/root/authenticate"),
        ("POST", "/realms/root/users?_action=idFromSession"),
        ("POST", "/realms/root/users/amAdmin?_action=changePassword"),
        ("POST", "/realms/root/policies?_action=evaluate"),
        ("DELETE", "/realms/root/realms/alpha/users/ann"),
        ("GET", "/serverinfo/*"),
    ] {
        let refused = server.admin_send(method, &format!("{trial}{path}"), json!({})).await;
        assert!([404, 501].contains(&refused.status), "{method} {path}: {}", refused.text);
    }
    assert_eq!(server.admin("DELETE", &trial).send().await.status, 200);
    assert_eq!(server.admin_get(&format!("{trial}{ann}")).await.error(), (404, ENDED));
}

async fn begin_for(server: &TestServer, purpose: &str) -> String {
    let begun = server.admin_send("POST", &format!("{PATH}?_action=create&purpose={purpose}"), json!({})).await;
    format!("{PATH}/{}", begun.json["_id"].as_str().expect("an id"))
}

#[apply(async_test!)]
async fn a_commit_makes_all_changes_or_none() {
    let server = TestServer::new().await;
    server.create_user("/realms/root", "ann").await;
    let mail = |address: &str| json!({"mail": [address]});
    let commit = async |purpose: &str, meanwhile: Option<Value>| {
        let trial = begin_for(&server, purpose).await;
        let bob = json!({"username": "bob", "userpassword": "correct horse"});
        assert_eq!(server.admin_send("PUT", &format!("{trial}/users/bob"), bob).await.status, 201);
        assert_eq!(
            server.admin_send("PUT", &format!("{trial}/users/ann"), mail("files@example.com")).await.status,
            200
        );
        if let Some(change) = meanwhile {
            assert_eq!(server.admin_send("PUT", "/users/ann", change).await.status, 200);
        }
        let status = server.admin_send("POST", &format!("{trial}?_action=commit"), json!({})).await.status;
        server.admin("DELETE", &trial).send().await;
        (
            status,
            server.admin_get("/users/bob").await.status,
            server.admin_get("/users/ann").await.json["mail"][0].clone(),
        )
    };
    assert_eq!(commit("apply", Some(mail("hand@example.com"))).await, (409, 404, json!("hand@example.com")));
    for purpose in ["plan", "dryRun"] {
        assert_eq!(commit(purpose, None).await, (501, 404, json!("hand@example.com")));
    }
    assert_eq!(commit("apply", None).await, (200, 200, json!("files@example.com")));
}

#[apply(async_test!)]
async fn trials_are_few_and_their_owners_own() {
    let server = TestServer::new().await;
    server.create_user("/realms/root", "ann").await;
    server.create_user("/realms/root", "bob").await;
    server.create_group("/realms/root", "helpers", &["ann"], &["PolicyAdmin"]).await;
    let root = quorate_raft::RealmPath::root();
    let [ann, bob] = ["ann", "bob"].map(|name| server.session(&root, quorate_raft::Kind::User, name));
    let (ann, bob) = (ann.await, bob.await);
    let create = |session: String| {
        let request = server.rest("POST", "/global-config/trials?_action=create").session(&session);
        request.json(json!({})).send()
    };
    assert_eq!(create(bob.clone()).await.status, 403, "he administers nothing");
    server.create_realm("alpha").await;
    server.create_user("/realms/root/realms/alpha", "cleo").await;
    server.create_group("/realms/root/realms/alpha", "helpers", &["cleo"], &["RealmAdmin"]).await;
    let cleo = server.session(&"/alpha".into(), quorate_raft::Kind::User, "cleo").await;
    let hers = create(cleo.clone()).await;
    assert_eq!(hers.status, 201, "administrators of other realms have trials, too: {}", hers.text);
    let path = format!("/global-config/trials/{}", hers.json["_id"].as_str().expect("an id"));
    assert_eq!(server.rest("DELETE", &path).session(&cleo).send().await.status, 200);
    let of_files = |session| {
        server.rest("POST", "/global-config/trials?_action=create&purpose=plan").session(session).json(json!({})).send()
    };
    assert_eq!(of_files(&ann).await.status, 403, "it would compare secrets");
    let path = format!("/global-config/trials/{}", of_files(&cleo).await.field("_id"));
    let own_user = server.rest("PUT", &format!("{path}/realms/root/realms/alpha/users/cleo")).session(&cleo);
    let compared = own_user.json(json!({"userpassword": "a guess at it"})).send().await;
    assert_eq!(compared.status, 403, "she may apply only what API files declare");
    assert_eq!(server.rest("DELETE", &path).session(&cleo).send().await.status, 200);
    let begun = create(ann.clone()).await;
    assert_eq!(begun.status, 201, "{}", begun.text);
    let trial = format!("/global-config/trials/{}", begun.json["_id"].as_str().expect("an id"));
    let users = format!("{trial}/realms/root/users?_queryFilter=true");
    assert_eq!(server.rest("GET", &users).session(&ann).send().await.status, 403, "she may no more than outside");
    let sets = format!("{trial}/realms/root/applications?_queryFilter=true");
    assert_eq!(server.rest("GET", &sets).session(&ann).send().await.status, 200);
    assert_eq!(server.admin_get(&sets).await.error(), (404, ENDED), "it is hers");
    assert_eq!(server.rest("GET", &sets).send().await.status, 401);
    assert_eq!(server.admin("DELETE", &trial).send().await.error(), (404, ENDED));
    assert_eq!(create(cleo.clone()).await.status, 201);
    // Lesser administrators cannot take the dry runs of amAdmin.
    begin(&server).await;
    let second = server.session(&RealmPath::root(), Kind::User, "ann").await;
    assert_eq!(create(second).await.status, 201, "nor those of each other");
    let third = server.session(&RealmPath::root(), Kind::User, "ann").await;
    let full = server.rest("POST", "/global-config/trials?_action=create").session(&third).json(json!({})).send().await;
    let apply = server.admin_send("POST", "/global-config/trials?_action=create&purpose=apply", json!({})).await;
    assert_eq!(apply.status, 201, "dry runs never block an apply");
    assert_eq!(full.error(), (503, "Too many trials are running on this node: wait for one to end"));
    assert_eq!(full.json["result"], Value::Null);
}
