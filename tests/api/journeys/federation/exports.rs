//! An export keeps managers and sources, and an import only seeds.

use super::*;

impl Company {
    /// Returns an object in the form of an export, without the members that no file has.
    pub(super) async fn exported(&self, path: &str) -> Value {
        let mut object = self.read(&format!("{path}?asExport=true")).await;
        let computed = ["_rev", "createTimestamp", "modifyTimestamp", "objectClass", "universalid", "dn", "realm"];

        object.as_object_mut().expect("an object").retain(|name, _| !computed.contains(&name.as_str()));
        object
    }

    async fn sources(&self, user: &str) -> Value {
        self.read(&format!("users/{user}/groups?_queryFilter=true")).await["result"][0]["sources"].clone()
    }

    /// Provisions `ada` as a member of `payroll`, to which an administrator adds `bob`.
    async fn fill_payroll(&self) -> (String, String) {
        let user = self.provision("ada", "00u1").await;
        let group = json!({"displayName": "payroll", "members": [{"value": user.trim_start_matches("Users/")}]});
        let group = format!("Groups/{}", self.scim("POST", "Groups", group).await.field("id"));

        self.server.create_user("/alpha", "bob").await;
        self.admin("POST", "users/bob/groups?_action=editMemberships", json!({"add": ["payroll"]})).await;
        (user, group)
    }
}

#[apply(async_test!)]
async fn new_objects_get_their_managers_and_sources() {
    let former = Company::new(json!({"scimClient": "hr"})).await;
    let (user, group) = former.fill_payroll().await;
    former.replace(&user, "active", json!(false)).await;

    let company = Company::new(json!({"scimClient": "hr"})).await;
    for path in ["users/ada", "users/bob", "groups/payroll"] {
        let mut object = former.exported(path).await;
        if path.starts_with("users") {
            object["userpassword"] = Value::Null;
        }
        company.admin("PUT", &format!("{path}?asExport=true"), object).await;
    }
    assert_eq!(company.read("users/ada").await["blockedBy"], json!(["scim:hr"]));
    assert_eq!(
        [company.sources("ada").await, company.sources("bob").await],
        [json!(["scim"]), json!(["administrator"])]
    );

    company.replace(&user, "active", json!(true)).await;
    assert_eq!(company.login(json!({"sub": "00u1"})).await.as_deref(), Some("ada"));

    company.replace(&group, "members", json!([])).await;
    assert_eq!([company.groups("ada"), company.groups("bob")], ["", "payroll"]);
}

#[apply(async_test!)]
async fn an_existing_group_gets_only_what_administrators_have_given() {
    let company = Company::new(json!({})).await;
    let (_, group) = company.fill_payroll().await;
    let file = company.exported("groups/payroll").await;

    let newcomer = company.provision("cyd", "3").await;
    company.replace(&group, "members", json!([{"value": newcomer.trim_start_matches("Users/")}])).await;
    company.admin("POST", "users/bob/groups?_action=editMemberships", json!({"remove": ["payroll"]})).await;

    company.admin("PUT", "groups/payroll?asExport=true", file).await;
    assert_eq!(["ada", "bob", "cyd"].map(|user| company.groups(user)), ["", "payroll", "payroll"]);

    // The export of an earlier release has no sources.
    company.server.create_user("/alpha", "dee").await;
    company.admin("PUT", "groups/payroll", json!({"description": ["Changed after she was created"]})).await;
    company.admin("PUT", "groups/payroll?asExport=true", json!({"members": {"uniqueMember": ["ada", "dee"]}})).await;
    assert_eq!([company.sources("ada").await, company.sources("dee").await], [Value::Null, json!(["import"])]);
}

#[apply(async_test!)]
async fn a_restored_user_joins_a_group_that_was_there_before() {
    let former = Company::new(json!({})).await;
    former.fill_payroll().await;

    let company = Company::new(json!({})).await;
    company.admin("PUT", "groups/payroll", json!({})).await;
    for path in ["users/ada", "users/bob"] {
        let mut user = former.exported(path).await;
        user["userpassword"] = Value::Null;
        company.admin("PUT", path, user).await;
    }

    company.admin("PUT", "groups/payroll?asExport=true", former.exported("groups/payroll").await).await;
    assert_eq!(company.sources("ada").await, json!(["scim"]));
}

#[apply(async_test!)]
async fn a_user_who_loses_a_second_factor_arrives_blocked() {
    let company = Company::new(json!({})).await;
    let user = json!({"userpassword": null, "sources": {"hasSecondFactor": true}});
    assert_eq!(company.admin("PUT", "users/ada", user).await["blockedBy"], json!(["import"]));

    let invalid = json!({"userpassword": null, "sources": {"userpassword": "x"}});
    assert_eq!(company.server.admin_send("PUT", "/alpha/users/bob", invalid).await.status, 400);
}

#[apply(async_test!)]
async fn an_administrator_decides_about_the_memberships_that_release_0_5_has_imported() {
    let company = Company::new(json!({})).await;
    company.server.set_format_level(6).await;
    let decisions = [("convert", json!(["import"])), ("keep", json!(["administrator"])), ("end", Value::Null)];
    for (name, _) in &decisions {
        company.server.create_user("/alpha", &format!("to-{name}")).await;
        let group = json!({"name": name, "members": [format!("to-{name}")]});
        company.admin("POST", "groups?_action=import", json!({"items": [group]})).await;
    }

    company.server.set_format_level(7).await;
    company.server.create_user("/alpha", "own").await;
    company.admin("POST", "users/own/groups?_action=editMemberships", json!({"add": ["end"]})).await;
    assert!(company.risk("unfinishedMigration").await.contains("convert, end, keep."));

    for (name, sources) in decisions {
        let report =
            company.admin("POST", "groups?_action=reviewImported", json!({"group": name, "decision": name})).await;
        assert_eq!(report["members"], json!([format!("to-{name}")]));
        assert_eq!(company.sources(&format!("to-{name}")).await, sources, "{name}");
    }
    assert_eq!(company.groups("own"), "end");
    assert!(company.risk("unfinishedMigration").await.contains("groups: convert."));
}

#[apply(async_test!)]
async fn an_export_opens_no_login_for_the_users_of_a_deleted_provider() {
    let former = Company::new(json!({"scimClient": "hr"})).await;
    former.provision("ada", "00u1").await;
    former.delete(PROVIDER).await;

    let mut user = former.exported("users/ada").await;
    user["userpassword"] = Value::Null;

    let company = Company::new(json!({})).await;
    company.admin("PUT", "users/ada?asExport=true", user).await;
    assert!(company.signs_in_upstream("ada").await);
}

#[apply(async_test!)]
async fn an_unreadable_member_never_counts_as_empty() {
    let company = Company::new(json!({"managesUsers": true})).await;
    let unknown = json!({"provider:employer": {"groups": "contractors"}});

    let file = json!({"userpassword": null, "sources": {"unknownGroups": unknown}});
    assert_eq!(company.server.admin_send("PUT", "/alpha/users/ada", file).await.status, 400);

    // Release 0.6 has accepted that file.
    let stored = json!({"username": "ada", (ALIASES.name): ["employer-00u1"], "_unknownGroups": unknown});
    company.server.write("/alpha", Kind::User, "ada", stored).await;
    assert_eq!(company.login(json!({"sub": "00u1"})).await, None);

    let unlinking = json!({(ALIASES.name): []});
    assert_eq!(company.server.admin_send("PUT", "/alpha/users/ada", unlinking).await.status, 503);
    company.delete("users/ada").await;
}

#[apply(async_test!)]
async fn no_write_replaces_unreadable_holds() {
    let company = Company::new(json!({})).await;
    let stored = json!({"scopes": ["read"], "_held": {"limits": {}, "removals": 7}});
    company.server.write("/alpha", Kind::OAuth2Client, "shop", stored).await;

    let settings = json!({"coreOAuth2ClientConfig": {"scopes": ["write"]}});
    let path = "realm-config/agents/OAuth2Client/shop";
    assert_eq!(company.server.admin_send("PUT", &format!("/alpha/{path}"), settings).await.status, 503);
    company.delete(path).await;
}
