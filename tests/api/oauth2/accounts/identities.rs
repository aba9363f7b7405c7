//! A name only looks a user up: a rename keeps the identity, and a successor with the same name has another (G17).

use super::*;
use futures_util::future::join_all;
use quorate_app::{
    app::{Payer, Purpose},
    maintenance::renamed_users,
};
use quorate_raft::{Command, documents::WriteDocuments};

impl Realm {
    /// Sends a request as the SCIM client `client`, which must exist.
    pub(super) async fn as_scim(&self, client: &str, method: &str, path: &str, body: Value) -> Response {
        let token = self.token(client, "quorate:scim").await;
        let request = self.request(method, &format!("/am/scim/v2/realms/root/realms/alpha/{path}"));
        request.bearer(&token).json(body).send().await
    }

    pub(super) async fn create_scim_client(&self, client: &str) {
        self.client("/alpha", client, json!({"coreOAuth2ClientConfig": {"scopes": ["quorate:scim"]}})).await;
    }

    /// Returns the SCIM path of the user with this name.
    pub(super) async fn scim_path(&self, client: &str, name: &str) -> String {
        let found = self.as_scim(client, "GET", &format!("Users?filter=userName%20eq%20%22{name}%22"), json!({})).await;
        format!("Users/{}", found.json["Resources"][0]["id"].as_str().unwrap_or_else(|| panic!("{}", found.text)))
    }

    pub(super) async fn scim_replace(&self, client: &str, user: &str, attribute: &str, value: Value) -> Response {
        let patch = json!({"Operations": [{"op": "replace", "path": attribute, "value": value}]});
        self.as_scim(client, "PATCH", user, patch).await
    }
}

async fn with_scim() -> Realm {
    let realm = Realm::new().await;
    realm.create_scim_client("entra").await;
    realm
}

async fn rename(realm: &Realm, name: &str, new_name: &str) {
    let user = realm.scim_path("entra", name).await;
    let renamed = realm.scim_replace("entra", &user, "userName", new_name.into()).await;
    assert_eq!(renamed.status, 200, "{}", renamed.text);
}

async fn sign_in(realm: &Realm, name: &str, password: &str) -> Response {
    let request = realm.authenticate_in("/alpha", "");
    request.header("X-OpenAM-Username", name).header("X-OpenAM-Password", password).send().await
}

async fn introspect(realm: &Realm, tokens: &Response) -> Value {
    realm.as_client("introspect", &[("token", &tokens.field("access_token"))]).await.json
}

async fn subject_of(realm: &Realm, name: &str, password: &str) -> Value {
    let session = token(&sign_in(realm, name, password).await);
    introspect(realm, &realm.issued(&session, "openid").await).await["sub"].clone()
}

async fn names_found(realm: &Realm, query: &str) -> Vec<String> {
    let found = realm.admin_get(&format!("/alpha/users?{query}")).await;
    let users = found.json["result"].as_array().unwrap_or_else(|| panic!("{}", found.text));
    users.iter().map(|user| user["username"].as_str().expect("a name").to_owned()).collect()
}

#[apply(async_test!)]
async fn each_holder_of_a_name_has_another_subject() {
    let realm = Realm::new().await;

    let mut subjects = Vec::new();
    for _ in 0..4 {
        subjects.push(subject_of(&realm, "demo", PASSWORD).await);
        assert_eq!(realm.admin("DELETE", "/alpha/users/demo").send().await.status, 200);
        realm.create_demo().await;
    }
    assert_eq!(subjects, ["demo", "demo~~2", "demo~~3", "demo~~4"]);

    let user = realm.admin_get("/alpha/users/demo").await.json;
    assert_eq!([&user["_id"], &user["username"], &user["subject"]], ["demo", "demo", "demo~~5"]);
    assert_eq!(realm.admin_send("PUT", "/alpha/users/demo", user).await.status, 200, "it can be written back");

    assert_eq!(sign_in(&realm, "demo~~5", PASSWORD).await.status, 401, "an id is no login name");
    let imitation = realm.admin_send("PUT", "/alpha/users/demo~~6", json!({"userpassword": PASSWORD})).await;
    assert_eq!(imitation.status, 400);
}

#[apply(async_test!)]
async fn an_administrator_restores_a_user_by_its_subject() {
    let realm = Realm::new().await;
    realm.admin("DELETE", "/alpha/users/demo").send().await;

    let other = realm.admin_send("PUT", "/alpha/users/eve", json!({"userpassword": PASSWORD, "subject": "demo"})).await;
    assert_eq!(other.status, 409, "{}", other.text);

    realm.set("users/demo", json!({"userpassword": PASSWORD, "subject": "demo"})).await;
    assert_eq!(subject_of(&realm, "demo", PASSWORD).await, "demo");
}

#[apply(async_test!)]
async fn a_rename_keeps_sessions_tokens_and_the_subject() {
    let realm = with_scim().await;
    let session = token(&sign_in(&realm, "demo", PASSWORD).await);
    let tokens = realm.issued(&session, "openid profile").await;

    rename(&realm, "demo", "Dora").await;

    let facts = introspect(&realm, &tokens).await;
    assert_eq!([&facts["sub"], &facts["username"]], ["demo", "Dora"]);

    let refreshed = realm.refresh(&tokens).await;
    let userinfo = realm.request("GET", "/am/oauth2/alpha/userinfo").bearer(&refreshed.field("access_token"));
    let claims = userinfo.send().await.json;
    assert_eq!([&claims["sub"], &claims["preferred_username"]], ["demo", "Dora"]);

    realm.browser(&session).open("/am/account").await.assert_says("Dora");
    assert_eq!(subject_of(&realm, "dora", PASSWORD).await, "demo");
    assert_eq!(sign_in(&realm, "demo", PASSWORD).await.status, 401);
    assert_eq!(realm.admin_get("/alpha/users/demo").await.status, 404);
}

#[apply(async_test!)]
async fn a_former_name_addresses_only_its_new_holder() {
    const OTHER_PASSWORD: &str = "the newcomer's own password";
    let realm = with_scim().await;
    let renamed = token(&sign_in(&realm, "demo", PASSWORD).await);
    let tokens = realm.issued(&renamed, "openid").await;

    rename(&realm, "demo", "dora").await;
    realm.set("users/demo", json!({"userpassword": OTHER_PASSWORD})).await;

    assert_eq!(sign_in(&realm, "demo", PASSWORD).await.status, 401);
    assert_eq!(subject_of(&realm, "demo", OTHER_PASSWORD).await, "demo~~2");

    let newcomer = token(&sign_in(&realm, "demo", OTHER_PASSWORD).await);
    for path in ["", "/groups?_queryFilter=true", "/oauth2/applications?_queryFilter=true"] {
        let status = async |session: &str, name: &str| {
            let request = realm.request("GET", &format!("/am/json/alpha/users/{name}{path}"));
            request.header("iPlanetDirectoryPro", session).send().await.status
        };
        assert_eq!([status(&renamed, "dora").await, status(&renamed, "demo").await], [200, 403], "{path}");
        assert_eq!([status(&newcomer, "demo").await, status(&newcomer, "dora").await], [200, 403], "{path}");
    }

    let inspection = json!({"token": tokens.field("access_token")});
    assert_eq!(realm.admin_send("POST", "/alpha/apis?_action=inspectToken", inspection).await.json["user"], "dora");

    realm.set("users/demo", json!({"inetUserStatus": "Inactive"})).await;
    assert_eq!(introspect(&realm, &tokens).await["active"], true, "the lock is the newcomer's");
}

#[apply(async_test!)]
async fn searches_find_users_by_their_present_name() {
    let realm = with_scim().await;
    rename(&realm, "demo", "zoe").await;
    realm.set("users/demo", json!({"userpassword": PASSWORD})).await;

    for name in ["zoe", "demo"] {
        let start = &name[..2];
        let queries = [
            format!("_queryFilter=_id%20eq%20%22{name}%22"),
            format!("_queryFilter=username%20sw%20%22{start}%22"),
            format!("_queryFilter=username%20co%20%22{start}%22"),
            format!("_queryId={name}"),
            format!("_queryId={start}*"),
        ];
        for query in queries {
            assert_eq!(names_found(&realm, &query).await, [name], "{query}");
        }
    }
    assert_eq!(names_found(&realm, "_queryFilter=true&_sortKeys=username").await, ["demo", "zoe"]);
}

#[apply(async_test!)]
async fn one_of_many_concurrent_writers_gets_a_name() {
    let realm = with_scim().await;
    let mut users = Vec::new();
    for name in ["ann", "bob", "eve", "kim"] {
        realm.set(&format!("users/{name}"), json!({"userpassword": null})).await;
        users.push(realm.scim_path("entra", name).await);
    }

    for name in ["first", "second", "third"] {
        let renames = join_all(users.iter().map(|user| realm.scim_replace("entra", user, "userName", name.into())));
        let creation = realm.as_scim("entra", "POST", "Users", json!({"userName": name}));
        let (renames, creation) = futures_util::join!(renames, creation);

        let statuses: Vec<u16> = renames.iter().chain([&creation]).map(|response| response.status).collect();
        assert_eq!(statuses.iter().filter(|status| **status == 409).count(), users.len(), "{statuses:?}");
        assert_eq!(names_found(&realm, &format!("_queryId={name}")).await, [name]);
    }
}

#[apply(async_test!)]
async fn an_import_does_not_recreate_a_user_who_was_renamed() {
    let realm = with_scim().await;
    let import = async || {
        let body = json!({"items": [{"username": "sam", "userpassword": PASSWORD}]});
        realm.admin_send("POST", "/alpha/users?_action=import", body).await
    };

    import().await;
    rename(&realm, "sam", "left-sam").await;
    import().await;

    assert_eq!(sign_in(&realm, "sam", PASSWORD).await.status, 401);
}

#[apply(async_test!)]
async fn an_import_deactivates_a_user_who_was_renamed() {
    let realm = with_scim().await;
    for (name, more) in [("sam", json!({})), ("dee", json!({"subject": "u-2"}))] {
        let import = async |status: &str| {
            let item = merged(json!({"username": name, "userpassword": PASSWORD, "inetUserStatus": [status]}), &more);
            realm.admin_send("POST", "/alpha/users?_action=import", json!({"items": [item]})).await
        };
        let new_name = format!("{name}.married");

        import("Active").await;
        rename(&realm, name, &new_name).await;
        realm.set(&format!("users/{name}"), json!({"userpassword": PASSWORD})).await;
        let report = import("Inactive").await;

        assert_eq!(sign_in(&realm, &new_name, PASSWORD).await.status, 401, "{}", report.text);
        assert_eq!(sign_in(&realm, name, PASSWORD).await.status, 200, "the name's new holder is another user");
    }
}

#[apply(async_test!)]
async fn an_import_does_not_change_a_user_who_was_renamed_to_the_name_of_an_item() {
    let realm = with_scim().await;
    let import = async |name: &str, password: &str| {
        let body = json!({"items": [{"username": name, "userpassword": password}]});
        realm.admin_send("POST", "/alpha/users?_action=import", body).await
    };

    import("bob", PASSWORD).await;
    rename(&realm, "bob", "ann").await;
    let report = import("ann", "the password of another person").await;

    assert!(report.text.contains("was renamed to this name"), "{}", report.text);
    assert_eq!(subject_of(&realm, "ann", PASSWORD).await, "bob");
}

/// Stores `demo` as release 0.4 did after a rename to `Zoe`.
async fn rename_as_release_0_4(realm: &Realm) {
    let key = DocumentKey::new(&"/alpha".into(), Kind::User, "demo");
    let mut user = realm.app.views().entry(&key).expect("a user").json().clone();
    user["_scimUserName"] = "Zoe".into();
    user["_scim"] = json!({"userName": "Zoe"});

    let write = quorate_app::app::put(key, Precondition::Any, &user, Vec::new(), false);
    let command = Command::WriteDocuments(WriteDocuments(vec![write]));
    realm.app.propose(command, &Payer::Server, Purpose::Upkeep).await.expect("stored");
}

#[apply(async_test!)]
async fn a_user_whose_new_name_release_0_4_gave_out_twice_keeps_the_original_one() {
    let realm = Realm::new().await;
    realm.set("users/zoe", json!({"userpassword": PASSWORD})).await;
    rename_as_release_0_4(&realm).await;

    renamed_users::migrate(&realm.app).await.expect("migrated");

    assert_eq!(subject_of(&realm, "demo", PASSWORD).await, "demo");
    assert_eq!(subject_of(&realm, "zoe", PASSWORD).await, "zoe");
}

#[apply(async_test!)]
async fn a_user_that_release_0_4_renamed_keeps_its_subject_and_is_migrated() {
    let realm = Realm::new().await;
    rename_as_release_0_4(&realm).await;

    let session = token(&sign_in(&realm, "zoe", PASSWORD).await);
    assert_eq!(names_found(&realm, "_queryId=zoe").await, ["Zoe"]);
    assert_eq!(names_found(&realm, "_queryId=z*").await, [""; 0]);

    renamed_users::migrate(&realm.app).await.expect("migrated");

    assert_eq!(names_found(&realm, "_queryId=z*").await, ["Zoe"]);
    assert_eq!(introspect(&realm, &realm.issued(&session, "openid").await).await["sub"], "demo");
}
