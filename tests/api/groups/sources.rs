//! A membership lasts while one of its sources gives it.

use super::*;
use quorate_authn::upstream_groups::{Response as DirectoryResponse, synchronize};
use quorate_raft::DocumentKey;

const DIRECTORY: &str = "directory:ldap/corp";

impl Company {
    /// Sets the groups that a directory gives to a user. It maps `staff`.
    async fn upstream(&self, user: &str, groups: &[&str]) {
        let user = DocumentKey::new(&"/alpha".into(), Kind::User, user);
        let groups = groups.iter().map(|id| (*id).to_owned()).collect();
        let response =
            DirectoryResponse { groups, covered: ["staff".to_owned()].into(), ..DirectoryResponse::default() };
        synchronize(&self.server.app, &user, DIRECTORY, response).await.expect("is stored");
    }

    async fn import(&self, group: Value) {
        self.administer("POST", "groups?_action=import", json!({"items": [group]})).await;
    }

    async fn update_memberships(&self, user: &str, content: Value) {
        self.administer("POST", &format!("users/{user}/groups?_action=updateMemberships"), content).await;
    }
}

#[apply(async_test!)]
async fn each_source_ends_only_its_own_membership() {
    let it = Company::new().await;
    let staff = it.group("staff", &[]).await;

    it.upstream("ann", &["staff"]).await;
    it.change(&staff, &[add(&[&it.ann])]).await;
    assert_eq!(it.sources("ann").await, json!([DIRECTORY, "scim"]));
    it.upstream("ann", &[]).await;
    assert_eq!(it.sources("ann").await, json!(["scim"]));

    it.upstream("ann", &["staff"]).await;
    it.change(&staff, &[remove(&[&it.ann])]).await;
    assert_eq!(it.memberships("ann").await[0]["source"], DIRECTORY);
    it.upstream("ann", &[]).await;
    assert_eq!(it.memberships("ann").await, json!([]));
}

#[apply(async_test!)]
async fn scim_leaves_what_an_administrator_has_given() {
    let it = Company::new().await;
    it.administer("PUT", "groups/team", json!({})).await;
    it.administer("PUT", "groups/staff", json!({"uniqueMember": ["ann"], "subgroups": ["team"]})).await;
    let staff = scim_id("staff");

    it.change(&staff, &[add(&[&it.bob])]).await;
    let membership = it.memberships("ann").await[0].clone();
    assert_eq!((membership.get("source"), &membership["sources"]), (None, &json!(["administrator"])));

    let replacement = json!({"displayName": "staff", "members": members(&[&it.cyd])});
    assert_eq!(it.scim("PUT", &format!("Groups/{staff}"), replacement).await.status, 200);
    assert_eq!(it.member_names("staff").await, json!(["ann", "cyd"]));

    let removal = it.patch(&staff, &[remove(&[&it.ann, &scim_id("team")])]).await;
    assert!(removal.header_text("Warning").contains("another source"), "{}", removal.text);
    it.change(&staff, &[json!({"op": "remove", "path": "members"})]).await;
    assert_eq!(it.member_names("staff").await, json!(["ann"]));
    assert_eq!(it.by_rest("staff").await.json["subgroups"], json!(["team"]));
}

#[apply(async_test!)]
async fn a_list_that_is_written_back_changes_no_source() {
    let it = Company::new().await;
    let staff = it.group("staff", &[&it.ann]).await;
    it.update_memberships("bob", json!({"groups": ["staff"]})).await;
    it.upstream("cyd", &["staff"]).await;

    it.administer("PUT", "groups/staff", it.by_rest("staff").await.json).await;
    assert_eq!(it.scim("PUT", &format!("Groups/{staff}"), it.read(&staff).await).await.status, 200);
    for (user, source) in [("ann", "scim"), ("bob", "administrator"), ("cyd", DIRECTORY)] {
        it.update_memberships(user, json!({"groups": ["staff"]})).await;
        assert_eq!(it.sources(user).await, json!([source]), "{user}");
    }

    let own_list = json!({"displayName": "staff", "members": members(&[&it.ann, &it.cyd])});
    assert_eq!(it.scim("PUT", &format!("Groups/{staff}"), own_list).await.status, 200);
    assert_eq!(it.sources("cyd").await, json!([DIRECTORY, "scim"]));
}

#[apply(async_test!)]
async fn an_administrator_keeps_or_ends_any_membership() {
    let it = Company::new().await;
    let staff = it.group("staff", &[&it.ann, &it.bob]).await;

    it.update_memberships("ann", json!({"groups": ["staff"], "keep": ["staff"]})).await;
    assert_eq!(it.sources("ann").await, json!(["scim", "administrator"]));
    it.change(&staff, &[remove(&[&it.ann])]).await;
    assert_eq!(it.sources("ann").await, json!(["administrator"]));

    it.upstream("bob", &["staff"]).await;
    it.update_memberships("bob", json!({"groups": []})).await;
    assert_eq!(it.member_names("staff").await, json!(["ann"]));
    it.change(&staff, &[add(&[&it.bob])]).await;
    assert_eq!(it.sources("bob").await, json!(["scim"]));
}

#[apply(async_test!)]
async fn an_import_withdraws_only_its_own_membership() {
    let it = Company::new().await;
    it.group("staff", &[&it.ann]).await;

    it.import(json!({"name": "staff", "members": ["ann", "bob"]})).await;
    assert_eq!(it.sources("ann").await, json!(["scim"]));
    assert_eq!(it.sources("bob").await, json!(["import"]));

    it.administer("POST", "groups?_action=withdrawImported", json!({"name": "staff", "members": ["ann", "bob"]})).await;
    assert_eq!(it.member_names("staff").await, json!(["ann"]));
    assert_eq!(it.sources("ann").await, json!(["scim"]));
}

#[apply(async_test!)]
async fn scim_replaces_an_import_for_the_members_that_it_speaks_of() {
    let it = Company::new().await;
    let imported = json!({"name": "staff", "members": ["ann", "bob", "cyd"], "subgroups": ["team"]});
    it.import(json!({"name": "team"})).await;
    it.import(imported.clone()).await;
    let staff = scim_id("staff");

    it.change(&staff, &[add(&[&it.ann])]).await;
    assert_eq!(it.sources("ann").await, json!(["scim"]));
    assert_eq!(it.sources("bob").await, json!(["import"]));

    it.change(&staff, &[remove(&[&it.ann, &it.bob])]).await;
    it.import(imported).await;
    assert_eq!(it.member_names("staff").await, json!(["cyd"]));

    it.change(&staff, &[json!({"op": "replace", "path": "members", "value": members(&[&it.bob])})]).await;
    assert_eq!(it.member_names("staff").await, json!(["bob"]));
    assert!(it.by_rest("staff").await.json["subgroups"][0].is_null());
}

#[apply(async_test!)]
async fn a_directory_replaces_an_import_in_the_groups_that_it_maps() {
    let it = Company::new().await;
    it.import(json!({"name": "staff", "members": ["ann", "bob", "cyd"]})).await;
    it.import(json!({"name": "unmapped", "members": ["bob"]})).await;
    it.update_memberships("cyd", json!({"groups": ["staff"], "keep": ["staff"]})).await;

    it.upstream("ann", &["staff"]).await;
    assert_eq!(it.sources("ann").await, json!([DIRECTORY]));

    for user in ["ann", "bob", "cyd"] {
        it.upstream(user, &[]).await;
    }
    assert_eq!(it.member_names("staff").await, json!(["cyd"]));
    assert_eq!(it.member_names("unmapped").await, json!(["bob"]));
}

#[apply(async_test!)]
async fn an_import_below_level_7_counts_as_an_administrator() {
    let it = Company::new().await;
    it.set_format_level(6).await;
    it.import(json!({"name": "staff", "members": ["ann"]})).await;
    it.set_format_level(7).await;

    it.change(&scim_id("staff"), &[add(&[&it.ann])]).await;
    let removal = it.patch(&scim_id("staff"), &[remove(&[&it.ann])]).await;
    assert!(removal.header_text("Warning").contains("another source"), "{}", removal.text);
    assert_eq!(it.sources("ann").await, json!(["administrator"]));

    it.administer("POST", "groups?_action=withdrawImported", json!({"name": "staff", "members": ["ann"]})).await;
    assert_eq!(it.memberships("ann").await, json!([]));
}

#[apply(async_test!)]
async fn memberships_of_release_0_4_end_as_they_did() {
    let it = Company::new().await;
    it.group_of_0_4("staff", "staff", &["ann", "bob"]).await;
    it.set_format_level(5).await;
    it.upstream("cyd", &["staff"]).await;
    it.set_format_level(6).await;

    let membership = it.memberships("ann").await[0].clone();
    assert_eq!([&membership["source"], &membership["sources"][0]], ["scim", "unknown"]);

    for user in ["bob", "cyd"] {
        it.upstream(user, &["staff"]).await;
        it.upstream(user, &[]).await;
    }
    assert_eq!(it.member_names("staff").await, json!(["ann", "bob"]));

    it.change(&scim_id("staff"), &[json!({"op": "replace", "path": "members", "value": members(&[&it.bob])})]).await;
    assert_eq!(it.member_names("staff").await, json!(["bob"]));
    assert_eq!(it.sources("bob").await, json!(["scim"]));
}

#[apply(async_test!)]
async fn sources_move_with_their_members_into_segments() {
    let it = Company::new().await;
    let names: Vec<String> = (0..200).map(|number| format!("{number:0200}")).collect();
    let mut ids = Vec::new();
    for name in &names {
        ids.push(it.create("Users", json!({"userName": name})).await);
    }

    let local: Vec<&String> = names.iter().step_by(2).collect();
    it.administer("PUT", "groups/all", json!({"uniqueMember": local})).await;
    let all = scim_id("all");
    it.change(&all, &[add(&Vec::from_iter(ids.iter().map(String::as_str)))]).await;
    assert_eq!(it.sources(&names[0]).await, json!(["scim", "administrator"]));

    it.change(&all, &[json!({"op": "remove", "path": "members"})]).await;
    assert_eq!(it.member_names("all").await, json!(local));
}

#[apply(async_test!)]
async fn an_api_file_leaves_the_memberships_of_other_systems_also_from_release_0_4() {
    let it = Company::new().await;
    let nobody = json!({"uniqueMember": []});

    it.group_of_0_4("staff", "staff", &["ann"]).await;
    it.set_format_level(5).await;
    it.administer("PUT", "groups/local", json!({"uniqueMember": ["ann"]})).await;
    it.upstream("bob", &["local"]).await;
    assert_eq!(it.server.admin_send("PUT", "/alpha/groups/local?asFile=true", nobody.clone()).await.status, 409);

    it.set_format_level(6).await;
    it.administer("PUT", "groups/new?asFile=true", json!({"uniqueMember": ["ann"]})).await;
    assert_eq!(it.server.admin_get("/alpha/groups/new?asFile=true").await.json["prunable"], true);
    it.upstream("cyd", &["new"]).await;

    for (group, staying) in [("staff", "ann"), ("local", "bob"), ("new", "cyd")] {
        let path = format!("groups/{group}?asFile=true");
        it.administer("PUT", &path, json!({"uniqueMember": ["ann", "bob", "cyd"]})).await;
        it.administer("PUT", &path, nobody.clone()).await;

        assert_eq!(it.member_names(group).await, json!([staying]), "{group}");
        assert_eq!(it.server.admin_get(&format!("/alpha/{path}")).await.json["prunable"], false, "{group}");
    }
}
