//! A migration ends, and managers then look after the accounts.

use super::{
    managers::{DEPARTMENT, PASSWORD},
    *,
};

const REVIEW: &str = "users?_action=reviewImported";

impl Company {
    async fn import(&self, name: &str) {
        let address = format!("{name}@example.com");
        let user =
            json!({"username": name, "userpassword": PASSWORD, "departmentNumber": ["sales"], "mail": [address]});

        let results = self.admin("POST", "users?_action=import", json!({"items": [user]})).await;
        assert_ne!(results["results"][0]["result"], "failed", "{results}");
    }

    /// Declares an API that compares the department and the address.
    async fn compare_attributes(&self) {
        let when = json!([{"params": {"name": "user.departmentNumber"}}, {"params": {"name": "user.mail"}}]);
        let api = json!({"scopes": ["read"], "routes": [{"path": "/{name}", "scopes": ["read"], "when": when}]});

        self.admin("PUT", "apis/files", api).await;
    }

    /// Returns the facts about the first user for which only the import vouches.
    async fn facts(&self) -> Value {
        let page = self.admin("POST", REVIEW, json!({})).await;

        ["account", "password", "attributes"].map(|name| page["items"][0][name].clone()).into()
    }

    async fn patch_status(&self, user: &str, attribute: &str, value: Value) -> u16 {
        self.scim_status("PATCH", user, json!({"Operations": [{"op": "replace", "path": attribute, "value": value}]}))
            .await
    }
}

#[apply(async_test!)]
async fn scim_finds_an_imported_user_by_address_and_confirms_only_what_it_sends() {
    let company = Company::new(json!({"scimClient": "hr"})).await;
    company.compare_attributes().await;
    company.import("bob").await;

    company.admin("PUT", "users/bob", json!({"managedBy": "scim:hr"})).await;
    assert_eq!(company.facts().await, json!([true, true, ["departmentNumber", "mail"]]));

    let filter = "emails%5Btype%20eq%20%22work%22%5D.value%20eq%20%22bob@example.com%22";
    let found = company.scim("GET", &format!("Users?filter={filter}"), json!({})).await;
    let user = format!("Users/{}", found.json["Resources"][0]["id"].as_str().expect("a user"));

    company.replace(&user, "externalId", json!("00u1")).await;
    company.replace(&user, "userName", json!("bob@example.com")).await;
    assert_eq!(company.login(json!({"sub": "00u1"})).await.as_deref(), Some("bob"));
    assert_eq!(company.facts().await, json!([false, true, ["departmentNumber", "mail"]]));

    company.replace(&user, DEPARTMENT, json!("sales")).await;
    assert_eq!(company.facts().await, json!([false, true, ["mail"]]));
}

#[apply(async_test!)]
async fn before_finalization_the_facts_are_only_listed() {
    let company = Company::new(json!({})).await;
    company.server.set_format_level(7).await;
    company.import("lea").await;

    let ended = company.server.admin_send("POST", &format!("/alpha/{REVIEW}"), json!({"decision": "end"})).await;

    assert_eq!(ended.status, 409);
    assert_eq!(company.facts().await, json!([true, true, []]));
}

#[apply(async_test!)]
async fn what_has_ended_stays_ended_for_a_repeated_import_and_a_namesake() {
    let company = Company::new(json!({"scimClient": "hr"})).await;
    company.compare_attributes().await;
    company.import("lea").await;
    let session = company.server.session(&company.realm, Kind::User, "lea").await;

    company.admin("POST", REVIEW, json!({"decision": "end"})).await;
    company.import("lea").await;

    let lea = company.read("users/lea").await;
    assert_eq!(lea["blockedBy"], json!(["administrator"]));
    assert_eq!(lea["unverifiedAttributes"], json!(["departmentNumber"]));
    assert_eq!(lea["unverifiedMail"], json!(["lea@example.com"]));
    assert!(lookup_session(&company.server.app, &session).is_none());
    assert_eq!(company.risk("unfinishedMigration").await, "");

    let namesake = json!({"userName": "lea", "externalId": "00u2", "active": true});
    assert_eq!(company.scim_status("PUT", "Users/ubGVh", namesake).await, 409);

    company.admin("PUT", "users/lea", json!({"inetUserStatus": ["Active"]})).await;
    assert!(!company.has_password("lea").await);
}

#[apply(async_test!)]
async fn only_an_administrator_vouches_for_a_new_password() {
    let company = Company::new(json!({})).await;
    let helper = company.help_desk().await;
    company.import("bob").await;

    assert_eq!(
        company.status_as(&helper, "PUT", "users/bob", json!({"userpassword": "another passphrase"})).await,
        200
    );
    assert_eq!(company.facts().await, json!([true, true, []]));

    company.admin("PUT", "users/bob", json!({"userpassword": "a third passphrase"})).await;
    assert_eq!(company.facts().await, json!([true, false, []]));
}

#[apply(async_test!)]
async fn an_export_keeps_what_is_open_and_what_is_decided() {
    let former = Company::new(json!({})).await;
    let company = Company::new(json!({})).await;
    for name in ["kept", "open"] {
        former.import(name).await;
    }
    former.compare_attributes().await;
    former.admin("POST", REVIEW, json!({"users": ["kept"], "decision": "keep"})).await;

    company.compare_attributes().await;
    for path in ["users/kept", "users/open"] {
        let mut user = former.exported(path).await;
        user["userpassword"] = Value::Null;
        company.admin("PUT", &format!("{path}?asExport=true"), user).await;
    }

    assert_eq!(company.facts().await, json!([true, false, ["departmentNumber", "mail"]]));
    assert!(!company.risk("unfinishedMigration").await.contains("kept"));
}

#[apply(async_test!)]
async fn scim_looks_after_a_privileged_employee_but_cannot_give_the_account_away() {
    let company = Company::new(json!({"scimClient": "hr"})).await;
    company.admin("PUT", "realm-config/authentication", json!({"security": {"scimPasswordClients": ["hr"]}})).await;
    let user = company.provision("ada", "00u1").await;
    company.server.create_group("/alpha", "helpers", &["ada"], &["HelpDesk"]).await;

    assert_eq!(company.patch_status(&user, "externalId", json!("00u2")).await, 403);
    assert_eq!(company.patch_status(&user, DEPARTMENT, json!("payroll")).await, 403);

    assert_eq!(company.login(json!({"sub": "00u1"})).await.as_deref(), Some("ada"));
    assert_eq!(company.patch_status(&user, "externalId", json!("00u2")).await, 409);
    assert_eq!(company.patch_status(&user, "password", json!(PASSWORD)).await, 403);

    company.replace(&user, DEPARTMENT, json!("payroll")).await;
    company.replace(&user, "active", json!(false)).await;
    company.replace(&user, "active", json!(true)).await;
    company.replace(&user, "userName", json!("lovelace")).await;
    assert_eq!(company.read("users/lovelace").await["departmentNumber"], json!(["payroll"]));
    assert_eq!(company.login(json!({"sub": "00u1"})).await.as_deref(), Some("ada"));

    company.admin("PUT", PROVIDER, json!({"scimAttribute": "userName", "scimClaim": "preferred_username"})).await;
    assert_eq!(company.patch_status(&user, "userName", json!("eve")).await, 403);

    // A reset by mail would replace this password.
    company.admin("PUT", "users/lovelace", json!({"userpassword": PASSWORD})).await;
    assert_eq!(company.patch_status(&user, "emails", json!([{"value": "eve@example.com"}])).await, 403);
}

#[apply(async_test!)]
async fn a_scim_client_loses_its_powers_with_the_account() {
    for manager in ["administrator", "user"] {
        let company = Company::new(json!({"scimClient": "hr"})).await;
        let user = company.provision("ada", "00u1").await;
        company.replace(&user, "active", json!(false)).await;

        let handed_over = company.admin("PUT", "users/ada", json!({"managedBy": manager})).await;
        assert_eq!(handed_over["blockedBy"], json!(["administrator"]));
        company.admin("PUT", "users/ada", json!({"inetUserStatus": ["Active"]})).await;

        assert_eq!(company.patch_status(&user, "active", json!(false)).await, 404);
        assert_eq!(company.scim_status("DELETE", &user, json!({})).await, 404);
        assert_eq!(company.read("users/ada").await["inetUserStatus"], json!(["Active"]));

        company.admin("PUT", "users/ada", json!({"managedBy": "scim:hr"})).await;
        assert_eq!(company.scim_status("DELETE", &user, json!({})).await, 204);
    }
}

#[apply(async_test!)]
async fn a_password_that_cannot_work_alone_gives_a_warning() {
    let company = Company::new(json!({"managesUsers": true, "trustedMfaAmrValues": ["mfa"]})).await;
    company.admin("PUT", "realm-config/authentication", json!({"general": {"mfaPolicy": "optional"}})).await;
    company.login(json!({"sub": "00u1", "preferred_username": "ada", "amr": ["mfa"]})).await.expect("a new user");

    let warning = async |name: &str| {
        let password = json!({"userpassword": PASSWORD});
        let response = company.server.admin_send("PUT", &format!("/alpha/users/{name}"), password).await;
        response.header_text("warning").to_owned()
    };
    assert!(warning("ada").await.contains("without the provider employer"));
    assert!(!warning("bob").await.contains("password"));

    company.server.write("/alpha", Kind::Service, "managedUsers", json!({"passwordDirectory": "ad"})).await;
    assert!(warning("cyd").await.contains("passwordDirectory ad"));
}

#[apply(async_test!)]
async fn a_provider_that_manages_its_users_also_names_them() {
    let plan: [Plan<'_>; 3] = [
        ("provider", "SocialProviderHandlerNode", json!({}), &[("ACCOUNT_EXISTS", "SUCCESS"), ("NO_ACCOUNT", "name")]),
        ("name", "ValidatedUsernameNode", json!({}), &[("outcome", "create")]),
        ("create", "CreateObjectNode", json!({}), &[("CREATED", "SUCCESS"), ("FAILURE", "FAILURE")]),
    ];
    let eve = json!({"sub": "00u1", "preferred_username": "eve"});

    let company = Company::new(json!({"managesUsers": false})).await;
    company.server.tree_with(&company.realm, "Named", &plan, json!({})).await;
    assert_eq!(types(&company.return_from_provider("Named", eve.clone()).await), ["NameCallback"]);

    company.admin("PUT", PROVIDER, json!({"managesUsers": true})).await;
    assert_eq!(company.login_with("Named", eve).await.as_deref(), Some("eve"));
    assert_eq!(company.login_with("Named", json!({"sub": "00u2", "preferred_username": "eve"})).await, None);
    assert_eq!(company.login_with("Named", json!({"sub": "00u3"})).await.as_deref(), Some("employer-00u3"));
}
