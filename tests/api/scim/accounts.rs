//! Which person an account belongs to, and who can set its password.

use super::*;
use crate::support::provider::{self, FakeProvider};
use quorate_raft::Kind;

impl Provider {
    /// Returns a client whose users sign in through an identity provider, by their `externalId`.
    async fn with_login() -> Self {
        let it = Self::on(provider::setup().await, "entra").await;
        FakeProvider::open(&it.server)
            .await
            .join(&it.server, "/alpha", "employer", json!({"scimClient": "entra"}))
            .await;
        it
    }

    async fn login_status(&self, name: &str) -> u16 {
        self.server.sign_in("/alpha", "ldapService", name, PASSWORD).await.status
    }
}

#[apply(async_test!)]
async fn only_listed_clients_set_passwords() {
    let it = Provider::new().await;
    let ann = it.create("Users", json!({"userName": "ann", "password": PASSWORD})).await;
    it.create("Users", json!({"userName": "bob", "password": "short"})).await;
    assert_eq!(it.finding("scimAttributes").await, None, "a placeholder for a new user is normal");

    let set_password = json!([{"op": "replace", "value": {"password": PASSWORD}}]);
    it.allow_passwords(&["another"]).await;
    assert!(it.patch(&ann, set_password.clone()).await.header_text("warning").contains("password was ignored"));
    assert_eq!(it.login_status("ann").await, 401);
    assert!(it.finding("scimAttributes").await.expect("a finding").contains("password"));
    assert_eq!(it.get("ServiceProviderConfig").await["changePassword"]["supported"], false);

    it.allow_passwords(&["entra"]).await;
    assert_eq!(it.patch(&ann, set_password).await.status, 200);
    assert_eq!(it.login_status("ann").await, 200);
    assert_eq!(it.finding("security.scimPasswordClients").await, None);
}

#[apply(async_test!)]
async fn clients_in_a_realm_of_an_earlier_release_set_passwords_and_are_reported() {
    let it = Provider::new().await;
    it.server.write("/alpha", Kind::Service, "authentication", json!({})).await;

    it.create("Users", json!({"userName": "ann", "password": PASSWORD})).await;
    assert_eq!(it.login_status("ann").await, 200);
    assert!(it.finding("security.scimPasswordClients").await.expect("a finding").contains("entra"));
}

#[apply(async_test!)]
async fn a_client_adopts_the_account_that_an_administrator_has_created() {
    let it = Provider::new().await;
    it.server.create_user("/alpha", "ann").await;
    let ann = it.find("ann").await.expect("a user");

    assert_eq!(it.send("PUT", &ann, json!({"userName": "ann", "externalId": "1"})).await.status, 200);
    let stored = it.server.app.document(&"/alpha".into(), Kind::User, "ann").expect("a user");
    assert_eq!(quorate_app::state::provisioned::client_of(stored.json()).as_deref(), Some("entra"));
    assert_eq!(it.login_status("ann").await, 200);
}

#[apply(async_test!)]
async fn an_unverified_address_matches_no_filter() {
    let it = Provider::new().await;
    let typed = json!({"userpassword": PASSWORD, "mail": "new@example.com", "unverifiedMail": "new@example.com"});
    assert_eq!(it.server.admin_send("PUT", "/alpha/users/ann", typed).await.status, 201);

    // The second of these addresses stays unverified.
    let emails = json!([{"type": "work", "value": "team@example.com"}]);
    it.create("Users", json!({"userName": "bob", "emails": emails})).await;
    it.create("Users", json!({"userName": "cat", "emails": emails})).await;

    for (filter, count) in [
        (r#"emails.value eq "new@example.com""#, 0),
        (r#"emails co "new@""#, 0),
        (r#"emails[type eq "work"].value eq "team@example.com""#, 1),
        ("emails pr", 1),
    ] {
        assert_eq!(it.count("Users", filter).await, count, "{filter}");
    }
}

#[apply(async_test!)]
async fn a_leaver_gets_another_external_id_only_if_an_administrator_allows_it() {
    let it = Provider::new().await;
    let ann = it.create("Users", json!({"userName": "ann", "externalId": "nickname"})).await;
    let put = async |body: Value| it.send("PUT", &ann, body).await;

    assert_eq!(put(json!({"userName": "ann", "externalId": "1"})).await.json["externalId"], "1");
    assert_eq!(put(json!({"userName": "ann", "active": false})).await.json["externalId"], "1");

    let rehired = json!({"userName": "ann", "externalId": "2", "active": true});
    assert_eq!(put(rehired.clone()).await.status, 409);
    assert_eq!(it.patch(&ann, json!([{"op": "remove", "path": "externalId"}])).await.status, 200);
    assert_eq!(put(rehired.clone()).await.status, 409);

    assert_eq!(it.server.admin_send("PUT", "/alpha/users/ann", json!({"scimAdoption": "allow"})).await.status, 200);
    assert_eq!(put(rehired).await.json["externalId"], "2");
    assert!(it.server.admin_get("/alpha/users/ann").await.json["scimAdoption"].is_null());
}

#[apply(async_test!)]
async fn a_blocked_user_gets_no_other_external_id_even_if_it_had_none() {
    let it = Provider::new().await;
    let set_active = |active: bool| json!([{"op": "replace", "path": "active", "value": active}]);
    let reuse = async |path: &str, name: &str| {
        it.send("PUT", path, json!({"userName": name, "externalId": "next", "active": true})).await.status
    };

    it.server.create_user("/alpha", "local").await;
    it.create("Users", json!({"userName": "provisioned"})).await;
    for name in ["local", "provisioned"] {
        let path = it.find(name).await.expect("a user");
        it.patch(&path, set_active(false)).await;
        assert_eq!(reuse(&path, name).await, 409, "{name}");

        assert_eq!(it.patch(&path, set_active(true)).await.json["active"], true, "{name}");
        assert_eq!(reuse(&path, name).await, 409, "{name}, after a separate activation");
    }

    let locked = it.create("Users", json!({"userName": "locked", "externalId": "1"})).await;
    it.server.admin_send("PUT", "/alpha/users/locked", json!({"inetUserStatus": "Inactive"})).await;
    assert_eq!(reuse(&locked, "locked").await, 409);

    // Release 0.4 recorded no source of a block.
    let earlier = json!({"username": "earlier", "inetUserStatus": ["Inactive"], "_scim": {"userName": "earlier"}});
    it.server.write("/alpha", Kind::User, "earlier", earlier).await;
    let path = it.find("earlier").await.expect("a user");
    assert_eq!(reuse(&path, "earlier").await, 409);

    it.server.admin_send("PUT", "/alpha/users/earlier", json!({"scimAdoption": "allow"})).await;
    it.patch(&path, set_active(true)).await;
    assert_eq!(reuse(&path, "earlier").await, 200, "the activation has not used up the permission");
}

#[apply(async_test!)]
async fn another_external_id_ends_the_sessions() {
    let it = Provider::new().await;
    let ann = it.create("Users", json!({"userName": "ann", "externalId": "1"})).await;
    let session = it.server.alpha_session("ann").await;

    for (external_id, status) in [("1", 200), ("2", 401)] {
        let user = json!({"userName": "ann", "externalId": external_id, "title": "Clerk"});
        assert_eq!(it.send("PUT", &ann, user).await.status, 200);
        assert_eq!(it.server.rest("GET", "/alpha/users/ann").session(&session).send().await.status, status);
    }
}

#[apply(async_test!)]
async fn users_share_an_external_id_if_no_provider_signs_them_in_by_it() {
    let it = Provider::new().await;
    for name in ["john@example.com", "john@example.net"] {
        it.create("Users", json!({"userName": name, "externalId": "john"})).await;
    }
}

#[apply(async_test!)]
async fn a_person_returns_under_a_new_name_if_an_administrator_allows_it() {
    let it = Provider::with_login().await;
    let ann = it.create("Users", json!({"userName": "ann", "externalId": "1", "active": false})).await;

    let returned = json!({"userName": "ann.married", "externalId": "1", "active": true});
    assert!(it.send("POST", "Users", returned.clone()).await.text.contains("The user ann signs in"));

    it.server.admin_send("PUT", "/alpha/users/ann", json!({"scimAdoption": "allow"})).await;
    assert_eq!(it.create("Users", returned).await, ann);
    assert_eq!(it.server.admin_get("/alpha/users/ann.married").await.json["inetUserStatus"], json!(["Active"]));
}

#[apply(async_test!)]
async fn a_deactivation_ends_an_unused_permission_to_adopt() {
    let it = Provider::new().await;
    let ann = it.create("Users", json!({"userName": "ann", "externalId": "1"})).await;
    it.server.admin_send("PUT", "/alpha/users/ann", json!({"scimAdoption": "allow"})).await;

    it.patch(&ann, json!([{"op": "replace", "path": "active", "value": false}])).await;

    assert_eq!(it.send("PUT", &ann, json!({"userName": "ann", "externalId": "2", "active": true})).await.status, 409);
}

#[apply(async_test!)]
async fn two_users_do_not_get_the_external_id_by_which_they_sign_in() {
    let it = Provider::with_login().await;
    it.create("Users", json!({"userName": "ann", "externalId": "1"})).await;
    let bob = it.create("Users", json!({"userName": "bob", "externalId": "2"})).await;

    let duplicate = json!({"userName": "cat", "externalId": "1"});
    assert_eq!(error(&it.send("POST", "Users", duplicate.clone()).await), (409, "uniqueness"));
    assert_eq!(it.send("PUT", &bob, duplicate).await.status, 409);

    let leaver = it.send("PUT", &bob, json!({"userName": "bob", "externalId": "1", "active": false})).await.json;
    assert_eq!([&leaver["active"], &leaver["externalId"]], [&json!(false), &json!("2")]);

    let earlier = json!({"username": "dan", "_scim": {"userName": "dan", "externalId": "1"}, "_scimExternalId": "1"});
    it.server.write("/alpha", Kind::User, "dan", earlier).await;
    let dan = it.find("dan").await.expect("a user");
    assert_eq!(it.send("PUT", &dan, json!({"userName": "dan", "externalId": "1", "title": "Clerk"})).await.status, 200);
}
