//! Writes from files, which may still have the name of a leaver (G17).

use super::{
    policies::{claim, policy},
    *,
};

fn api_of_user(user: &str, scope: &str) -> Value {
    json!({"scopes": ["read", "write"], "access": [{"client": "web", "user": user, "scopes": [scope]}]})
}

/// Returns an object for each place in which a group gets something.
pub(super) fn places(group: &str) -> Vec<(String, Value)> {
    let api = |name: &str, more: Value| (format!("apis/{name}"), merged(json!({"scopes": ["read"]}), &more));
    let subject =
        json!({"type": "Identity", "subjectValues": [format!("id={group},ou=group,o=alpha,ou=services,ou=am-config")]});
    let policy = json!({"active": true, "applicationName": "iPlanetAMWebAgentService", "subject": subject,
        "resourceTypeUuid": "76656a38-5f8e-401b-83aa-4ccb74ce88d2", "resources": ["https://example.com:443/*"],
        "actionValues": {"GET": true}});

    vec![
        api("rule", json!({"access": [{"client": "web", "group": group, "scopes": ["read"]}]})),
        api("route", json!({"routes": [{"path": "/*", "scopes": ["read"], "when": [{"group": group}]}]})),
        api("owned", json!({"owners": [{"group": group}]})),
        api("forwarding", json!({"forwardGroups": [group]})),
        ("teams/one".into(), json!({"prefix": "one-", "members": [{"group": group}]})),
        ("teams/two".into(), json!({"prefix": "two-", "allowedGroups": [group]})),
        (format!("{CLIENTS}/owned-client"), client(&json!({"owners": [{"group": group}]}))),
        (format!("{CLIENTS}/portal"), client(&json!({OPENID: {"roleGroups": [format!("{group}=admin")]}}))),
        ("realm-config/agents/groups/OAuth2Client/internal".into(), json!({OPENID: {"allowedGroups": [group]}})),
        ("groups/parent".into(), json!({"subgroups": [group]})),
        ("policies/reports".into(), policy),
    ]
}

impl Realm {
    async fn put_from_file(&self, path: &str, body: Value) -> Response {
        self.server.admin_send("PUT", &format!("/alpha/{path}?asFile=true&reusedNames=reject"), body).await
    }

    /// Returns the holders for which a write from a file is rejected.
    async fn rejected_holders(&self, path: &str, body: Value) -> Value {
        let response = self.put_from_file(path, body).await;
        assert_eq!(response.status, 400, "{path}: {}", response.json());
        response.json()["detail"]["reusedNames"].clone()
    }
}

#[apply(async_test!)]
async fn a_new_group_gets_nothing_by_the_name_of_a_deleted_one() {
    let realm = Realm::new().await;
    let staff = realm.group("staff", &realm.user("ada").await).await;
    for (path, body) in places("staff") {
        succeeds(realm.put_from_file(&path, body).await);
    }

    // Where a name need not exist, this apply succeeds. It must not reserve anything for the next holder.
    realm.scim("DELETE", &format!("Groups/{staff}"), json!({})).await;
    for (path, body) in places("staff") {
        realm.put_from_file(&path, body).await;
    }

    realm.group("staff", &realm.user("bob").await).await;
    for (path, body) in places("staff") {
        assert_eq!(realm.rejected_holders(&path, body).await, json!([{"group": "staff~~2"}]), "{path}");
    }
    for (path, body) in places("staff~~2") {
        succeeds(realm.put_from_file(&path, body).await);
    }
}

#[apply(async_test!)]
async fn a_name_that_a_leaver_got_by_a_rename_counts() {
    let realm = Realm::new().await;
    let leaver = realm.user("jdoe").await;
    realm.rename_user(&leaver, "jsmith").await;
    succeeds(realm.put_from_file("apis/stock", api_of_user("jsmith", "read")).await);

    realm.delete("users/jsmith").await;
    realm.user("jsmith").await;
    assert_eq!(realm.rejected_holders("apis/stock", api_of_user("jsmith", "read")).await, json!([{"user": "jsmith"}]));

    succeeds(realm.put_from_file("apis/stock", api_of_user("jsmith~~1", "read")).await);
    assert_eq!(realm.allowed("jsmith").await, json!(["read"]));
}

#[apply(async_test!)]
async fn a_rule_of_its_own_does_not_give_a_namesake_that_of_the_former_holder() {
    let realm = Realm::new().await;
    realm.rename_user(&realm.user("sam").await, "samuel").await;
    realm.user("sam").await;
    realm.send("PUT", "apis/stock", api_of_user("sam", "read")).await;

    let mut stricter = api_of_user("Sam", "read");
    stricter["access"][0]["mfa"] = true.into();
    succeeds(realm.put_from_file("apis/stock", stricter).await);
    assert_eq!(realm.rejected_holders("apis/stock", api_of_user("sam", "write")).await, json!([{"user": "sam~~2"}]));
}

#[apply(async_test!)]
async fn renames_of_one_identity_make_no_name_ambiguous() {
    let realm = Realm::new().await;
    let user = realm.user("ada").await;
    let group = realm.group("crew", &user).await;
    for name in ["staff", "other", "staff"] {
        realm.rename_user(&user, name).await;
        realm.rename_group(&group, name).await;
    }

    succeeds(realm.put_from_file("apis/stock", api_of_user("staff", "read")).await);
    for (path, body) in places("staff") {
        succeeds(realm.put_from_file(&path, body).await);
    }
}

#[apply(async_test!)]
async fn the_name_of_a_leaver_does_not_fall_back_to_a_renamed_earlier_holder() {
    let realm = Realm::new().await;
    let ada = realm.user("ada").await;
    realm.rename_group(&realm.group("ops", &ada).await, "earlier").await;
    let leaver = realm.group("ops", &ada).await;
    realm.scim("DELETE", &format!("Groups/{leaver}"), json!({})).await;

    // The value in a policy is an id, and that is the earlier holder's own.
    for (path, body) in places("ops").into_iter().filter(|(path, _)| !path.starts_with("policies")) {
        let response = realm.put_from_file(&path, body).await;
        assert!(
            response.status == 400 || response.json().to_string().contains("ops~~0"),
            "{path}: {}",
            response.json()
        );
    }
}

#[apply(async_test!)]
async fn a_new_object_reserves_nothing_for_the_successor_of_a_leaver() {
    let realm = Realm::new().await;
    let ada = realm.user("ada").await;
    let leaver = realm.group("staff", &ada).await;
    realm.scim("DELETE", &format!("Groups/{leaver}"), json!({})).await;
    for (path, body) in places("staff") {
        realm.put_from_file(&path, body).await;
    }

    realm.group("staff", &ada).await;
    for (path, body) in places("staff") {
        assert_eq!(realm.rejected_holders(&path, body).await, json!([{"group": "staff~~2"}]), "{path}");
    }
}

#[apply(async_test!)]
async fn a_policy_that_names_a_namesake_does_not_give_it_what_the_former_holder_had() {
    let realm = Realm::new().await;
    realm.send("PUT", "apis/stock", json!({"scopes": ["read", "write"]})).await;
    realm.user("sam").await;
    realm.delete("users/sam").await;
    realm.user("sam").await;

    let sam = claim("sub", "sam");
    let with_client = json!({"type": "AND", "subjects": [sam, claim("client", "web")]});
    let changed = |change: Value| merged(policy("read", &sam), &change);

    for stored in [
        policy("write", &sam),
        policy("read", &with_client),
        changed(json!({"active": false})),
        changed(json!({"actionValues": {"GRANT": false}})),
        changed(json!({"condition": {"type": "AuthLevel", "authLevel": 2}})),
    ] {
        realm.send("PUT", "policies/own", stored.clone()).await;
        succeeds(realm.put_from_file("policies/own", merged(stored.clone(), &json!({"description": "new"}))).await);

        let holders = realm.rejected_holders("policies/own", policy("read", &sam)).await;
        assert_eq!(holders, json!([{"user": "sam~~2"}]), "{stored}");
    }
}
