//! Nothing else in a SCIM request prevents its removals.

use super::*;

#[apply(async_test!)]
async fn a_removal_takes_effect_beside_any_invalid_operation() {
    let it = Company::new().await;
    let staff = it.group("staff", &[]).await;
    let parent = it.group("parent", &[&staff]).await;

    for other in [
        add(&["ubm9ib2R5"]),
        add(&["not an id"]),
        add(&[&parent]),
        rename("Parent"),
        rename(&"x".repeat(3000)),
        json!({"op": "replace", "path": "description", "value": "unknown here"}),
        json!({"op": "remove", "path": "displayName"}),
        json!({"op": "move", "path": "members"}),
        json!({"op": "replace", "path": "members", "value": [{"display": "no id"}]}),
    ] {
        it.change(&staff, &[json!({"op": "replace", "path": "members", "value": members(&[&it.ann, &it.bob])})]).await;

        let response = it.patch(&staff, &[other.clone(), remove(&[&it.ann]), add(&[&it.cyd])]).await;
        assert_eq!(response.status, 204, "{other}: {}", response.text);
        assert!(response.header("Warning").is_some(), "{other}");
        assert_eq!(it.member_names("staff").await, json!(["bob", "cyd"]), "{other}");
    }
}

#[apply(async_test!)]
async fn a_replacement_removes_although_it_names_a_deleted_user_and_a_taken_name() {
    let it = Company::new().await;
    it.group("taken", &[]).await;
    let staff = it.group("staff", &[&it.ann, &it.bob, &it.cyd]).await;
    assert_eq!(it.request("DELETE", &format!("Users/{}", it.cyd)).send().await.status, 204);

    let replacement = json!({"displayName": "taken", "description": "x", "members": members(&[&it.bob, &it.cyd])});
    let response = it.scim("PUT", &format!("Groups/{staff}"), replacement.clone()).await;
    assert_eq!((response.status, &response.json["displayName"]), (200, &json!("staff")), "{}", response.text);
    assert_eq!(it.member_names("staff").await, json!(["bob"]));

    // Without a removal, the conflict is an error.
    assert_eq!(it.scim("PUT", &format!("Groups/{staff}"), replacement).await.status, 409);
}

#[apply(async_test!)]
async fn a_stale_version_prevents_a_removal() {
    let it = Company::new().await;
    let staff = it.group("staff", &[&it.ann]).await;
    let version = it.read(&staff).await["meta"]["version"].as_str().expect("a version").to_owned();
    let exchange = |version: &str| {
        let operations = json!({"Operations": [remove(&[&it.ann]), add(&[&it.bob])]});
        it.request("PATCH", &format!("Groups/{staff}")).header("If-Match", version).json(operations).send()
    };

    assert_eq!(exchange("W/\"1\"").await.status, 412);
    assert_eq!(it.member_names("staff").await, json!(["ann"]));
    assert_eq!(exchange(&version).await.status, 204);
    assert_eq!(it.member_names("staff").await, json!(["bob"]));
}

#[apply(async_test!)]
async fn the_ordinary_scope_only_withdraws_its_own_members_from_a_privileged_group() {
    let it = Company::new().await;
    let desk = it.group("desk", &[&it.ann]).await;
    it.server.create_group("/alpha", "desk", &["ann", "bob"], &["HelpDesk"]).await;

    for operation in [add(&[&it.cyd]), rename("other")] {
        assert_eq!(it.patch(&desk, &[operation]).await.status, 403);
    }

    it.change(&desk, &[remove(&[&it.ann, &it.bob]), add(&[&it.cyd]), rename("other")]).await;
    let group = it.by_rest("desk").await.json;
    assert_eq!(group["members"]["uniqueMember"], json!(["bob"]));
    assert_eq!(group["privileges"]["HelpDesk"], true);

    // Naming an administrator's member does not make it the client's.
    it.change(&desk, &[add(&[&it.bob])]).await;
    assert_eq!(it.sources("bob").await, json!(["administrator"]));
}
