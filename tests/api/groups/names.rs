//! A group's identity is never reused, and its name follows a rename.

use super::*;
use crate::support::oauth2::form;

impl Company {
    /// Returns the names of the groups that a query finds.
    async fn found(&self, parameter: &str, value: &str) -> String {
        let listed = self.server.admin_get(&format!("/alpha/groups?{}", form(&[(parameter, value)]))).await.json;
        let names = listed["result"].as_array().expect("a list").iter().filter_map(|group| group["_id"].as_str());
        names.collect::<Vec<_>>().join(" ")
    }
}

#[apply(async_test!)]
async fn no_way_to_create_a_group_reuses_an_identity() {
    let it = Company::new().await;
    let first = it.group("Ops", &[]).await;
    assert_eq!(it.request("DELETE", &format!("Groups/{first}")).send().await.status, 204);

    let by_rest = it.administer("PUT", "groups/Ops", json!({})).await;
    assert_eq!(by_rest["_id"], "Ops");
    assert_eq!(by_rest["universalid"], json!(["id=ops~~2,ou=group,o=alpha,ou=services,ou=am-config"]));
    assert_eq!(by_rest["dn"], json!(["cn=ops,ou=groups,o=alpha,ou=services,ou=am-config"]));
    assert_eq!(it.server.admin("DELETE", "/alpha/groups/ops").send().await.status, 200);

    let import = json!({"items": [{"name": "ops", "members": ["ann"]}, {"name": "other"}]});
    let imported = it.administer("POST", "groups?_action=import", import.clone()).await;
    assert_eq!(imported["results"], json!([{"result": "created"}, {"result": "created"}]));
    assert_eq!(it.read(&scim_id("ops~~3")).await["displayName"], "ops");
    assert_eq!(it.server.admin("DELETE", "/alpha/groups/ops").send().await.status, 200);
    assert_eq!(it.administer("POST", "groups?_action=import", import).await["results"][0]["result"], "deleted");

    assert_eq!(it.group("Ops", &[&it.bob]).await, scim_id("ops~~4"));
    assert_eq!(it.request("DELETE", &format!("Groups/{first}")).send().await.status, 404);
    assert_eq!(it.claim("bob"), "Ops");
    assert_eq!(it.found("_queryFilter", "_id eq \"ops\"").await, "Ops");
}

#[apply(async_test!)]
async fn a_rename_shows_everywhere_and_frees_the_name() {
    let it = Company::new().await;
    let former = it.group("payroll", &[&it.ann]).await;
    let present = it.group("payroll-2027", &[&it.bob]).await;
    it.group("finance", &[&present]).await;

    assert_eq!(it.patch(&present, &[rename("Payroll")]).await.status, 409);
    it.change(&former, &[rename("former")]).await;
    assert_eq!(it.by_rest("payroll").await.status, 404);
    it.change(&present, &[rename("Payroll")]).await;

    let shown = it.by_rest("payroll").await.json;
    assert_eq!([&shown["_id"], &shown["username"], &shown["cn"][0]], ["Payroll"; 3]);
    assert_eq!(shown["dn"][0], "cn=payroll,ou=groups,o=alpha,ou=services,ou=am-config");
    assert_eq!(shown["members"]["uniqueMember"], json!(["bob"]));
    assert_eq!(it.by_rest("finance").await.json["subgroups"], json!(["payroll"]));
    assert_eq!(it.memberships("bob").await[0]["groupname"], "Payroll");
    assert_eq!([it.claim("ann"), it.claim("bob")], ["former", "finance Payroll"]);
    assert_eq!(it.found("_queryFilter", "_id sw \"pay\" or username eq \"nothing\"").await, "Payroll");
    assert_eq!(it.found("_queryId", "f*").await, "finance former");

    // What was read can be written back, and the group still follows the next rename.
    it.administer("PUT", "groups/payroll", shown).await;
    it.administer("PUT", "groups/finance", it.by_rest("finance").await.json).await;
    it.change(&present, &[rename("Wages")]).await;
    assert_eq!(it.by_rest("wages").await.json["cn"], json!(["Wages"]));
    assert_eq!(it.claim("bob"), "finance Wages");

    // The group that had the name by a rename was its second holder.
    assert_eq!(it.group("payroll", &[]).await, scim_id("payroll~~3"));
    assert_eq!(it.scim("POST", "Groups", json!({"displayName": "WAGES"})).await.status, 409);
    assert_eq!(it.patch(&former, &[rename("AllAuthenticatedUsers ")]).await.status, 409);

    assert_eq!(it.request("DELETE", &format!("Groups/{former}")).send().await.status, 204);
    assert_eq!([it.by_rest("former").await.status, it.by_rest("payroll").await.status], [404, 200]);
}

#[apply(async_test!)]
async fn only_one_of_concurrent_requests_gets_a_name() {
    let it = Company::new().await;
    let one = it.group("one", &[]).await;
    let two = it.group("two", &[]).await;

    for round in 0..10 {
        let name = format!("wanted-{round}");
        let operations = [rename(&name)];
        let responses = tokio::join!(
            it.patch(&one, &operations),
            it.scim("POST", "Groups", json!({"displayName": name})),
            it.patch(&two, &operations),
            it.server.admin_send("POST", "/alpha/groups?_action=create", json!({"username": name})),
        );

        let mut statuses = [responses.0.status, responses.1.status, responses.2.status, responses.3.status];
        statuses.sort_unstable();
        assert!(statuses[0] < 300 && statuses[1..] == [409; 3], "{statuses:?}");
    }
}

#[apply(async_test!)]
async fn groups_that_release_0_4_renamed_keep_their_names_until_the_next_rename() {
    let it = Company::new().await;
    it.group_of_0_4("sales", "sales", &["ann"]).await;
    it.group_of_0_4("field", "sales", &["bob"]).await;
    it.group_of_0_4("north", "sales", &["cyd"]).await;
    it.group_of_0_4("other", "north", &[]).await;
    it.group_of_0_4("staff", "allauthenticatedusers", &[]).await;

    assert_eq!(it.found("_queryFilter", "true").await, "field north other sales staff");
    assert_eq!([it.claim("ann"), it.claim("bob")], ["sales", "field"]);
    assert_eq!(it.member_names("north").await, json!(["cyd"]));

    let review = it.server.admin_get("/global-config/security-review").await.text;
    assert!(review.contains("other names than the directory: field, north, other, staff"), "{review}");

    let emptied = it.scim("PUT", &format!("Groups/{}", scim_id("field")), json!({"displayName": "sales"})).await;
    assert_eq!((emptied.status, emptied.header("Warning")), (200, None), "{}", emptied.text);
    assert_eq!(it.member_names("field").await, json!([]));

    it.change(&scim_id("north"), &[rename("Nordics")]).await;
    assert_eq!(it.claim("cyd"), "Nordics");
}

#[apply(async_test!)]
async fn renames_take_effect_once_no_node_of_release_0_4_is_left() {
    let it = Company::new().await;
    it.set_format_level(5).await;
    let group = it.group("field", &[&it.ann]).await;

    it.change(&group, &[rename("sales")]).await;
    assert_eq!(it.claim("ann"), "field");
    assert_eq!(it.memberships("ann").await[0]["source"], "scim");
    assert!(it.server.app.document(&"/alpha".into(), Kind::Group, "field").unwrap().json()["_memberSources"].is_null());

    it.set_format_level(6).await;
    assert_eq!(it.claim("ann"), "field");

    it.change(&group, &[rename("Sales")]).await;
    assert_eq!(it.claim("ann"), "Sales");
}

#[apply(async_test!)]
async fn a_display_name_is_any_text() {
    let it = Company::new().await;
    for (display_name, name) in [
        ("Sales ", "Sales"),
        ("Sales\u{a0}EMEA", "Sales EMEA"),
        ("We \u{2764}\u{fe0f} support", "We \u{2764} support"),
        ("CN=Ops,OU=Groups,DC=example", "[CN=Ops,OU=Groups,DC=example]"),
    ] {
        let group = it.group(display_name, &[&it.ann]).await;
        assert_eq!(it.read(&group).await["displayName"], display_name);
        assert_eq!(it.claim("ann"), name);

        let filter = format!("displayName eq \"{display_name}\"");
        let found = it.request("GET", &format!("Groups?{}", form(&[("filter", filter.as_str())]))).send().await;
        assert_eq!(found.json["totalResults"], 1, "{display_name}");
        it.change(&group, &[remove(&[&it.ann])]).await;
    }
}

#[apply(async_test!)]
async fn members_are_shown_and_accepted_by_their_present_names() {
    let it = Company::new().await;
    it.group("staff", &[&it.ann]).await;
    let listed = async || it.server.admin_get("/alpha/groups?_queryFilter=true").await.json["result"][0].clone();

    for name in ["ann", "anna", "annika"] {
        let operations = json!({"Operations": [{"op": "replace", "path": "userName", "value": name}]});
        assert_eq!(it.scim("PATCH", &format!("Users/{}", it.ann), operations).await.status, 200);

        let names = listed().await["uniqueMember"].clone();
        assert_eq!(names, json!([format!("uid={name},ou=people,o=alpha,ou=services,ou=am-config")]));
        it.administer("PUT", "groups/staff", json!({"uniqueMember": names})).await;
        assert_eq!(it.member_names("staff").await, json!([name]));
        assert_eq!(it.sources(name).await, json!(["scim"]));
    }

    let by_former_name = it.server.admin_send("PUT", "/alpha/groups/staff", json!({"uniqueMember": ["ann"]})).await;
    assert_eq!(by_former_name.error(), (400, "Identity ann of type user not found."));
}

#[apply(async_test!)]
async fn an_incremental_read_finds_a_changed_group() {
    let it = Company::new().await;
    it.group_of_0_4("old", "old", &[]).await;
    let new = it.read(&it.group("new", &[]).await).await;
    assert!(new["meta"]["created"].as_str().is_some_and(|time| time.ends_with('Z')), "{new}");

    let query = format!("Groups?{}", form(&[("filter", "meta.lastModified gt \"2020-01-01T00:00:00Z\"")]));
    assert_eq!(it.request("GET", &query).send().await.json["totalResults"], 1);
    it.administer("PUT", "groups/old", json!({"uniqueMember": ["ann"]})).await;
    assert_eq!(it.request("GET", &query).send().await.json["totalResults"], 2);
}
