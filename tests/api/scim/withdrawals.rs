//! A deactivation takes effect whatever else its request contains, and operators learn what was not applied.

use super::*;

const CUSTOM: &str = "urn:example:params:scim:schemas:extension:hr:2.0:User";

fn set(path: &str, value: impl Into<Value>) -> Value {
    let value: Value = value.into();
    json!({"op": "replace", "path": path, "value": value})
}

impl Provider {
    /// Returns the sources that block a user.
    async fn blocks(&self, name: &str) -> Value {
        self.server.admin_get(&format!("/alpha/users/{name}")).await.json["blockedBy"].take()
    }

    async fn set_status_as_administrator(&self, name: &str, status: &str) {
        let body = json!({"inetUserStatus": status});
        assert_eq!(self.server.admin_send("PUT", &format!("/alpha/users/{name}"), body).await.status, 200);
    }
}

#[apply(async_test!)]
async fn a_deactivation_takes_effect_although_the_rest_of_its_request_fails() {
    let it = Provider::new().await;
    it.allow_passwords(&["entra"]).await;
    it.create("Users", json!({"userName": "taken"})).await;
    let ann = it.create("Users", json!({"userName": "ann"})).await;

    let patch = |other: Value| ("PATCH", json!({"Operations": [other, set("active", false), set("title", "Left")]}));
    let mut too_many = vec![set("title", "Left"); 10_000];
    too_many.push(set("active", false));
    let requests = [
        patch(set("name", 7)),
        patch(set("emails[type eq].value", "x")),
        patch(set("emails[type", "x")),
        patch(set("id", "x")),
        patch(set("userName", "taken")),
        patch(set("userName", " padded")),
        patch(set("password", "short")),
        patch(set("nickName", "x".repeat(40_000))),
        patch(json!({"op": "move"})),
        patch(json!("no operation")),
        ("PATCH", json!({"Operations": too_many})),
        ("PUT", json!({"active": false, "title": "Left"})),
        ("PUT", json!({"active": "False", "userName": "ann", "title": "Left", "emails": [true]})),
    ];

    for (number, (method, body)) in requests.into_iter().enumerate() {
        let session = it.server.alpha_session("ann").await;
        let read_profile = || it.server.rest("GET", "/alpha/users/ann").session(&session).send();
        assert_eq!(read_profile().await.status, 200, "{number}");

        let response = it.send(method, &ann, body).await;
        assert_eq!((response.status, &response.json["active"]), (200, &json!(false)), "{number}: {}", response.text);
        assert!(response.header_text("warning").contains("Only the deactivation was applied"), "{number}");
        assert!(response.json["title"].is_null(), "{number}");
        assert_eq!(it.blocks("ann").await, json!(["scim:entra"]), "{number}");

        assert_eq!(it.patch(&ann, json!([set("active", true)])).await.json["active"], true);
        assert_eq!(read_profile().await.status, 401, "{number}: the session has ended for good");
    }

    let risk = it.finding("scimWrites").await.expect("a finding");
    assert!(risk.contains("client entra") && risk.contains("Count: 13") && risk.contains("emails must be"), "{risk}");
}

#[apply(async_test!)]
async fn unknown_attributes_are_ignored_and_reported() {
    let it = Provider::new().await;
    let user = json!({"userName": "ann", "name": {"givenName": "Ann", "initials": "A"}, (CUSTOM): {"badge": "7"},
        (ENTERPRISE): {"manager": {"managerId": "7"}}});
    let ann = it.create("Users", user).await;
    let staff = it.create("Groups", json!({"displayName": "staff", "description": "All of us"})).await;
    assert_eq!(it.get(&ann).await["name"], json!({"givenName": "Ann"}));

    let leaving_date = format!("{CUSTOM}:leavingDate");
    let operations = json!([set(&leaving_date, "2026-12-31"), set("title", "Left"), set("active", false)]);
    let changed = it.patch(&ann, operations).await;
    assert_eq!([&changed.json["title"], &changed.json["active"]], [&json!("Left"), &json!(false)]);
    assert!(changed.header_text("warning").contains(&leaving_date));

    let join = json!({"op": "add", "path": "members", "value": [{"value": id(&ann)}]});
    assert_eq!(it.patch(&staff, json!([set("description", "Some of us"), join])).await.status, 204);
    assert_eq!(it.members(&staff).await, [id(&ann)]);

    let risk = it.finding("scimAttributes").await.expect("a finding");
    for name in ["description", "manager.managerId", "name.initials", &leaving_date] {
        assert!(risk.contains(name), "{name}: {risk}");
    }
    assert_eq!(it.finding("scimWrites").await, None);

    assert_eq!(it.send("POST", "Groups", json!({"displayName": "staff"})).await.status, 409);
    assert!(it.finding("scimWrites").await.expect("a finding").contains("POST"));
}

#[apply(async_test!)]
async fn the_ordinary_scope_only_deactivates_a_privileged_user_whom_scim_has_provisioned() {
    let it = Provider::new().await;
    let ann = it.create("Users", json!({"userName": "ann"})).await;
    let bob = it.create("Users", json!({"userName": "bob"})).await;
    it.server.create_user("/alpha", "local").await;
    let local = it.find("local").await.expect("a user");
    it.server.create_group("/alpha", "support", &["ann", "bob", "local"], &["HelpDesk"]).await;

    let takeover = json!([set("active", false), set("emails", json!([{"value": "thief@example.com"}]))]);
    let response = it.patch(&ann, takeover).await;
    assert_eq!((response.status, response.json.get("emails")), (200, None), "{}", response.text);
    assert_eq!(it.patch(&ann, json!([set("active", true)])).await.status, 403);
    assert_eq!(it.blocks("ann").await, json!(["scim:entra"]));

    assert_eq!(it.send("DELETE", &bob, Value::Null).await.status, 403);
    assert_eq!(it.blocks("bob").await, json!(["scim:entra"]));

    assert_eq!(it.patch(&local, json!([set("active", false)])).await.status, 403);
    assert_eq!(it.send("DELETE", &local, Value::Null).await.status, 403);
    assert_eq!(it.blocks("local").await, Value::Null);
}

#[apply(async_test!)]
async fn the_ordinary_scope_deactivates_a_privileged_user_whose_adoption_is_allowed() {
    let it = Provider::new().await;
    let ann = it.create("Users", json!({"userName": "ann", "externalId": "1", "active": true})).await;
    it.server.create_group("/alpha", "admins", &["ann"], &["RealmAdmin"]).await;
    assert_eq!(it.server.admin_send("PUT", "/alpha/users/ann", json!({"scimAdoption": "allow"})).await.status, 200);

    let response = it.patch(&ann, json!([set("active", false)])).await;

    assert_eq!((response.status, &response.json["active"]), (200, &json!(false)), "{}", response.text);
    assert_eq!(it.blocks("ann").await, json!(["scim:entra"]));
    assert!(it.server.admin_get("/alpha/users/ann").await.json["scimAdoption"].is_null());
}

#[apply(async_test!)]
async fn active_is_the_block_of_one_client() {
    let mut it = Provider::new().await;
    let ann = it.create("Users", json!({"userName": "ann", "externalId": "1"})).await;

    it.set_status_as_administrator("ann", "Inactive").await;
    assert_eq!(it.get(&ann).await["active"], true);
    it.patch(&ann, json!([set("active", false)])).await;
    it.set_status_as_administrator("ann", "Active").await;
    assert_eq!(it.blocks("ann").await, json!(["scim:entra"]));

    it.server.client("/alpha", "hr", json!({"coreOAuth2ClientConfig": {"scopes": ["quorate:scim"]}})).await;
    it.token = it.server.token("hr", "quorate:scim").await;
    let by_other = it.send("PUT", &ann, json!({"userName": "ann", "externalId": "2", "active": true})).await;
    assert_eq!((by_other.status, &by_other.json["externalId"]), (200, &json!("1")));
    assert_eq!(it.blocks("ann").await, json!(["scim:entra"]));
}

#[apply(async_test!)]
async fn a_stale_version_prevents_a_deactivation() {
    let it = Provider::new().await;
    let ann = it.create("Users", json!({"userName": "ann"})).await;

    let stale = it.request("PUT", &ann).header("If-Match", "W/\"1\"").json(json!({"userName": "ann", "active": false}));
    assert_eq!(stale.send().await.status, 412);
    assert_eq!(it.blocks("ann").await, Value::Null);
}

#[apply(async_test!)]
async fn members_are_removed_in_every_form() {
    let it = Provider::new().await;
    let mut users = Vec::new();
    for name in ["ann", "bob", "cat"] {
        users.push(it.create("Users", json!({"userName": name})).await);
    }
    let ann = id(&users[0]);
    let bob = id(&users[1]);
    let cat = id(&users[2]);
    let group = it.create("Groups", json!({"displayName": "staff"})).await;
    let remove = |path: &str| json!({"op": "remove", "path": path});

    for (operation, remaining) in [
        (remove(&format!(r#"members[value eq "{ann}" or value eq "{bob}"]"#)), vec![cat]),
        (remove(&format!(r#"members[value eq "{ann}" and type eq "User"]"#)), vec![bob, cat]),
        (remove(&format!(r#"members[value eq "{ann}" and type eq "Group"]"#)), vec![ann, bob, cat]),
        (remove(&format!(r#"members[value eq "{ann}" and display eq "Ann"]"#)), vec![bob, cat]),
        (remove(&format!(r#"members[value eq "{ann}"].value"#)), vec![bob, cat]),
        (remove(&format!(r#"members[value ne "{ann}"]"#)), vec![ann]),
        (json!({"op": "replace", "value": {"members": [{"value": bob}], "bad name": 1}}), vec![bob]),
    ] {
        it.patch(&group, json!([set("members", json!([{"value": ann}, {"value": bob}, {"value": cat}]))])).await;

        let response = it.patch(&group, json!([operation])).await;
        assert_eq!(response.status, 204, "{operation}: {}", response.text);
        assert_eq!(it.members(&group).await, remaining, "{operation}");
    }
}

#[apply(async_test!)]
async fn a_privileged_group_that_cannot_be_deleted_loses_the_members_from_scim() {
    let it = Provider::new().await;
    let ann = it.create("Users", json!({"userName": "ann"})).await;
    let bob = it.create("Users", json!({"userName": "bob"})).await;
    let group = it.create("Groups", json!({"displayName": "support", "members": [{"value": id(&ann)}]})).await;
    it.server.create_group("/alpha", "support", &["ann", "bob"], &["HelpDesk"]).await;

    assert_eq!(it.send("DELETE", &group, Value::Null).await.status, 403);
    assert_eq!(it.members(&group).await, [id(&bob)]);
}
