//! A verified address belongs to one user, whoever writes it.

use super::*;
use quorate_app::{
    app::addresses,
    state::{email, login_names},
};
use quorate_raft::{Command, documents::WriteDocuments};

const TRIALS: &str = "/global-config/trials";

fn profile(realm: &Realm, user: &str) -> Value {
    realm.app.document(&"/alpha".into(), Kind::User, user).expect("a user").json().clone()
}

fn verified(realm: &Realm, user: &str) -> Vec<String> {
    email::verified(&profile(realm, user)).map(str::to_owned).collect()
}

async fn put_user(realm: &Realm, user: &str, addresses: &[&str]) -> Response {
    let body = json!({"userpassword": PASSWORD, "mail": addresses});
    let response = realm.admin_send("PUT", &format!("/alpha/users/{user}"), body).await;
    assert!(response.status < 300, "{}", response.text);
    response
}

async fn scim(realm: &Realm, method: &str, path: &str, body: Value) -> Response {
    realm.client("/alpha", "entra", json!({"coreOAuth2ClientConfig": {"scopes": ["quorate:scim"]}})).await;
    let token = realm.token("entra", "quorate:scim").await;
    let request = realm.request(method, &format!("/am/scim/v2/realms/root/realms/alpha/{path}"));
    request.bearer(&token).json(body).send().await
}

async fn sign_in_by_mail(realm: &Realm) {
    let provider = json!({"advancedOAuth2Config": {"authenticationAttributes": ["uid", "mail"]}});
    realm.set("realm-config/services/oauth-oidc", provider).await;
}

/// Returns the user who signs in with a value that is no document's id.
async fn login_owner(realm: &Realm, typed: &str) -> Option<String> {
    login_names::owner(realm.app.views(), &"/alpha".into(), typed).await.map(|id| id.to_string())
}

/// Creates a user by SCIM, and returns its path.
async fn provision(realm: &Realm, user: Value) -> String {
    let created = scim(realm, "POST", "Users", user).await;
    assert_eq!(created.status, 201, "{}", created.text);
    format!("Users/{}", created.field("id"))
}

async fn import_one(realm: &Realm, name: &str, address: &str) -> Value {
    let body = json!({"items": [{"username": name, "userpassword": null, "mail": [address]}]});
    realm.admin_send("POST", "/alpha/users?_action=import", body).await.json["results"][0].clone()
}

async fn shared_addresses(realm: &Realm) -> Option<String> {
    let review = realm.admin_get("/global-config/security-review").await.json;
    let finding = review["findings"].as_array().expect("findings").iter().find(|finding| finding["setting"] == "mail");
    finding.map(|finding| finding["risk"].to_string())
}

#[apply(async_test!)]
async fn an_administrator_cannot_verify_the_address_of_another_user() {
    let realm = Realm::new().await;
    put_user(&realm, "zoe", &["zo\u{eb}@example.com"]).await;
    put_user(&realm, "named@example.com", &[]).await;
    sign_in_by_mail(&realm).await;

    for taken in [MAIL, "Demo@Example.com", " demo@example.com", "zoe\u{308}@example.com", "named@example.com"] {
        let response = put_user(&realm, "mallory", &[taken, "own@example.com"]).await;
        assert_eq!(response.json["unverifiedMail"], json!([taken]));
        assert!(response.header_text("warning").contains("belongs to another user"), "{taken}");
        assert_eq!(verified(&realm, "mallory"), ["own@example.com"]);
    }

    realm.set("users/mallory", json!({"unverifiedMail": []})).await;
    assert_eq!(verified(&realm, "mallory"), ["own@example.com"]);
    assert_eq!(verified(&realm, "demo"), [MAIL]);
}

#[apply(async_test!)]
async fn an_address_is_free_once_its_user_has_lost_it() {
    let realm = Realm::new().await;
    realm.set("users/demo", json!({"inetUserStatus": "Inactive"})).await;
    put_user(&realm, "ann", &[MAIL]).await;
    assert!(verified(&realm, "ann").is_empty(), "an inactive user keeps its address");

    put_user(&realm, "demo", &[]).await;
    put_user(&realm, "ann", &[MAIL]).await;
    assert_eq!(verified(&realm, "ann"), [MAIL]);

    assert_eq!(realm.admin("DELETE", "/alpha/users/ann").send().await.status, 200);
    let user = DocumentKey::new(&"/alpha".into(), Kind::User, "bob");
    let condition = addresses::require_free(realm.app.views(), &user, MAIL).await.expect("it is free");
    assert_eq!(condition.when, Precondition::Absent, "no reservation remains");
}

#[apply(async_test!)]
async fn scim_deactivates_a_user_although_its_new_address_is_taken() {
    let realm = Realm::new().await;
    let created = scim(&realm, "POST", "Users", json!({"userName": "ann", "emails": [{"value": MAIL}]})).await;
    assert_eq!(created.status, 201, "{}", created.text);
    assert!(created.header_text("warning").contains("belongs to another user"));
    assert!(verified(&realm, "ann").is_empty());

    let path = format!("Users/{}", created.field("id"));
    let leaver = json!({"userName": "ann", "active": false, "emails": [{"value": "DEMO@example.com"}]});
    assert_eq!(scim(&realm, "PUT", &path, leaver).await.status, 200);
    assert_eq!(profile(&realm, "ann")["inetUserStatus"], json!(["Inactive"]));
    assert!(verified(&realm, "ann").is_empty());

    realm.request_reset(MAIL).await;
    assert!(realm.link(1).await.contains("suspendedId"), "the owner still gets the mail");
}

#[apply(async_test!)]
async fn an_import_reports_each_address_that_stays_unverified() {
    let realm = Realm::new().await;
    let import = async |addresses: &[(&str, &str)], is_dry_run: bool| {
        let item = |(name, mail): &(&str, &str)| json!({"username": name, "userpassword": null, "mail": [mail]});
        let body = json!({"items": Value::from_iter(addresses.iter().map(item)), "dryRun": is_dry_run});
        let results = realm.admin_send("POST", "/alpha/users?_action=import", body).await.json["results"].clone();

        let message = |result: &Value| result["message"].as_str().unwrap_or_default().to_owned();
        results.as_array().expect("results").iter().map(message).collect::<Vec<_>>()
    };

    for is_dry_run in [true, false] {
        let items = [("ann", "a@example.com"), ("bob", "b@example.com"), ("eve", "A@example.com"), ("kim", MAIL)];
        let messages = import(&items, is_dry_run).await;
        assert_eq!(messages[..2], ["", ""]);
        assert!(messages[2].contains("the user ann") && messages[3].contains("the user demo"), "{messages:?}");
    }
    assert_eq!(["ann", "bob", "eve", "kim"].map(|user| verified(&realm, user).len()), [1, 1, 0, 0]);

    let swapped = [("ann", "b@example.com"), ("bob", "a@example.com")];
    assert_eq!(import(&swapped, false).await, ["", ""]);
    assert_eq!([verified(&realm, "ann"), verified(&realm, "bob")], [["b@example.com"], ["a@example.com"]]);
}

#[apply(async_test!)]
async fn of_concurrent_writers_one_gets_the_address() {
    let realm = Realm::new().await;
    let users: Vec<String> = (0..8).map(|number| format!("user{number}")).collect();
    let create = async |user: &String| {
        let body = json!({"userpassword": null, "mail": "wanted@example.com"});
        realm.admin_send("PUT", &format!("/alpha/users/{user}"), body).await.status
    };

    assert_eq!(futures_util::future::join_all(users.iter().map(create)).await, [201; 8]);
    assert_eq!(users.iter().flat_map(|user| verified(&realm, user)).count(), 1);
}

#[apply(async_test!)]
async fn the_log_decides_for_a_node_that_has_not_seen_the_holder() {
    let realm = Realm::new().await;
    let creation = |name: &str| {
        let key = DocumentKey::new(&"/alpha".into(), Kind::User, name);
        put(key, Precondition::Absent, &json!({"username": name, "mail": ["late@example.com"]}), Vec::new(), false)
    };
    let first = creation("ann");
    let condition = addresses::require_free(realm.app.views(), &first.key, "late@example.com").await.expect("free");
    let reservation = put(condition.key, condition.when, &json!({}), Vec::new(), false);
    *realm.consensus.missed.lock().await = Some(Command::WriteDocuments(WriteDocuments(vec![first, reservation])));

    quorate_app::testing::write(&realm.app, vec![creation("bob")]).await.expect("is written");
    assert_eq!(["ann", "bob"].map(|user| verified(&realm, user).len()), [1, 0]);
}

#[apply(async_test!)]
async fn a_trial_is_not_committed_if_its_address_was_taken_meanwhile() {
    let realm = Realm::new().await;
    let commit = async |user: &str, rival: Option<&str>| {
        let address = format!("{user}@example.com");
        let begun = realm.admin_send("POST", &format!("{TRIALS}?_action=create&purpose=apply"), json!({})).await;
        let trial = format!("{TRIALS}/{}", begun.field("_id"));
        let body = json!({"userpassword": PASSWORD, "mail": address});
        assert_eq!(realm.admin_send("PUT", &format!("{trial}/alpha/users/{user}"), body).await.status, 201);

        if let Some(rival) = rival {
            put_user(&realm, rival, &[&address]).await;
        }
        realm.admin_send("POST", &format!("{trial}?_action=commit"), json!({})).await.status
    };

    assert_eq!(commit("ann", None).await, 200);
    assert_eq!(verified(&realm, "ann"), ["ann@example.com"]);
    assert_eq!(commit("bob", Some("eve")).await, 409);
}

#[apply(async_test!)]
async fn users_who_already_share_an_address_keep_it_and_are_named() {
    let realm = Realm::new().await;
    realm.store_user_in(&"/alpha".into(), "twin", json!({"mail": ["Demo@example.com"]})).await;

    realm.set("users/twin", json!({"mail": [MAIL, "twin@example.com"], "inetUserStatus": "Inactive"})).await;
    assert_eq!(verified(&realm, "twin"), [MAIL, "twin@example.com"]);
    put_user(&realm, "third", &[MAIL]).await;

    let risk = shared_addresses(&realm).await.expect("a finding");
    assert!(risk.contains("(demo@example.com: demo, twin)"), "{risk}");

    realm.set("users/twin", json!({"unverifiedMail": [MAIL]})).await;
    assert_eq!(shared_addresses(&realm).await, None);
    assert_eq!(verified(&realm, "demo"), [MAIL]);
}

#[apply(async_test!)]
async fn no_name_takes_the_address_that_another_user_signs_in_with() {
    let realm = Realm::new().await;
    sign_in_by_mail(&realm).await;
    let ann = provision(&realm, json!({"userName": "ann"})).await;

    assert_eq!(scim(&realm, "POST", "Users", json!({"userName": "Demo@example.com"})).await.status, 409);
    assert_eq!(scim(&realm, "POST", "Users", json!({"userName": MAIL, "active": false})).await.status, 409);
    assert_eq!(scim(&realm, "PUT", &ann, json!({"userName": MAIL})).await.status, 409);
    let by_rest = realm.admin_send("PUT", &format!("/alpha/users/{MAIL}"), json!({"userpassword": PASSWORD})).await;
    assert_eq!(by_rest.status, 409, "{}", by_rest.text);
    assert_eq!(import_one(&realm, MAIL, "other@example.com").await["result"], "failed");

    assert_eq!(scim(&realm, "PUT", &ann, json!({"userName": MAIL, "active": false})).await.status, 200);
    assert_eq!(profile(&realm, "ann")["inetUserStatus"], json!(["Inactive"]));
    assert_eq!(scim(&realm, "PUT", &ann, json!({"userName": MAIL, "active": true})).await.status, 409);
    assert_eq!(login_owner(&realm, MAIL).await.as_deref(), Some("demo"));
}

#[apply(async_test!)]
async fn of_a_name_and_an_address_that_are_written_at_once_one_counts() {
    let realm = Realm::new().await;
    sign_in_by_mail(&realm).await;

    let by_name = realm.admin_send("PUT", "/alpha/users/x@example.com", json!({"userpassword": PASSWORD}));
    let (named, _) = futures_util::future::join(by_name, put_user(&realm, "ann", &["x@example.com"])).await;
    assert_eq!(named.status, if verified(&realm, "ann").is_empty() { 201 } else { 409 });
}

#[apply(async_test!)]
async fn only_the_current_name_of_a_renamed_user_blocks_an_address() {
    let realm = Realm::new().await;
    sign_in_by_mail(&realm).await;
    let renamed = provision(&realm, json!({"userName": "sales@example.com"})).await;
    assert_eq!(scim(&realm, "PUT", &renamed, json!({"userName": "ann@example.com"})).await.status, 200);

    put_user(&realm, "bob", &["ann@example.com", "sales@example.com"]).await;
    assert_eq!(verified(&realm, "bob"), ["sales@example.com"]);
    assert_eq!(login_owner(&realm, "ann@example.com").await.as_deref(), Some("sales@example.com"));
}

#[apply(async_test!)]
async fn a_name_and_an_address_do_not_compete_where_addresses_sign_nobody_in() {
    let realm = Realm::new().await;
    provision(&realm, json!({"userName": MAIL})).await;
    provision(&realm, json!({"userName": "ann@example.com"})).await;

    put_user(&realm, "ann-admin", &["ann@example.com"]).await;
    assert_eq!(verified(&realm, "ann-admin"), ["ann@example.com"]);
    assert_eq!(verified(&realm, "demo"), [MAIL]);
}

#[apply(async_test!)]
async fn scim_verifies_a_withheld_address_when_it_writes_it_again() {
    let realm = Realm::new().await;
    let ann = json!({"userName": "ann", "emails": [{"value": MAIL}]});
    let path = provision(&realm, ann.clone()).await;

    let repeated = scim(&realm, "PUT", &path, ann.clone()).await;
    assert!(repeated.header_text("warning").contains("belongs to another user"));
    assert!(verified(&realm, "ann").is_empty());

    assert_eq!(realm.admin("DELETE", "/alpha/users/demo").send().await.status, 200);
    assert_eq!(scim(&realm, "PUT", &path, ann).await.status, 200);
    assert_eq!(verified(&realm, "ann"), [MAIL]);
}

#[apply(async_test!)]
async fn scim_does_not_verify_an_address_that_it_only_echoes() {
    let realm = Realm::new().await;
    realm.set("users/demo", json!({"mail": "typed@example.com", "unverifiedMail": "typed@example.com"})).await;
    let mut demo =
        scim(&realm, "GET", "Users?filter=userName%20eq%20%22demo%22", json!({})).await.json["Resources"][0].take();
    let path = format!("Users/{}", demo["id"].as_str().expect("an id"));

    assert!(demo["emails"].is_null(), "{demo}");
    assert_eq!(scim(&realm, "PUT", &path, demo.clone()).await.status, 200);
    assert!(verified(&realm, "demo").is_empty());

    demo["emails"] = json!([{"value": "new@example.com"}]);
    assert_eq!(scim(&realm, "PUT", &path, demo).await.status, 200);
    assert_eq!(verified(&realm, "demo"), ["new@example.com"]);
}

#[apply(async_test!)]
async fn a_repeated_import_verifies_a_withheld_address_once_it_is_free() {
    let realm = Realm::new().await;
    import_one(&realm, "ann", MAIL).await;

    let repeated = import_one(&realm, "ann", MAIL).await;
    assert_eq!(repeated["result"], "unchanged");
    assert!(repeated["message"].to_string().contains("stays unverified"), "{repeated}");

    put_user(&realm, "demo", &[]).await;
    assert_eq!(import_one(&realm, "ann", MAIL).await["result"], "updated");
    assert_eq!(verified(&realm, "ann"), [MAIL]);
}
