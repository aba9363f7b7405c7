//! Each account has one manager, which writes its attributes and decides how it signs in.

use super::*;
use crate::support::browser::Browser;
use quorate_rest::security_review::finalization;

pub(super) const PASSWORD: &str = "a long passphrase 7";
pub(super) const DEPARTMENT: &str = "urn:ietf:params:scim:schemas:extension:enterprise:2.0:User:department";

fn ada() -> Value {
    json!({"sub": "00u1", "preferred_username": "ada"})
}

impl Company {
    /// Returns a session of a new user with the privilege `HelpDesk`.
    pub(super) async fn help_desk(&self) -> String {
        self.server.create_user("/alpha", "helper").await;
        self.server.create_group("/alpha", "helpers", &["helper"], &["HelpDesk"]).await;

        self.server.session(&self.realm, Kind::User, "helper").await
    }

    pub(super) async fn status_as(&self, session: &str, method: &str, path: &str, body: Value) -> u16 {
        self.server.rest(method, &format!("/alpha/{path}")).session(session).json(body).send().await.status
    }

    pub(super) async fn risk(&self, setting: &str) -> String {
        let review = self.server.admin_get("/global-config/security-review").await.json;
        let findings = review["findings"].as_array().expect("findings").iter();

        findings.filter(|finding| finding["setting"] == setting).map(|finding| finding["risk"].to_string()).collect()
    }

    pub(super) async fn signs_in_upstream(&self, name: &str) -> bool {
        self.admin("POST", &format!("users/{name}?_action=lockout"), json!({})).await["signsInUpstream"] == true
    }

    pub(super) async fn has_password(&self, name: &str) -> bool {
        self.server.sign_in(REALM, "ldapService", name, PASSWORD).await.status == 200
    }
}

#[apply(async_test!)]
async fn scim_overwrites_local_edits_of_what_it_maps() {
    let company = Company::new(json!({})).await;
    let user = company.provision("ada", "00u1").await;
    company.replace(&user, DEPARTMENT, json!("sales")).await;
    let edit = json!({"departmentNumber": ["payroll"], "title": ["Countess"]});

    for (attribute, value) in [(DEPARTMENT, "sales"), ("displayName", "Ada")] {
        company.admin("PUT", "users/ada", edit.clone()).await;
        company.replace(&user, attribute, json!(value)).await;

        let profile = company.read("users/ada").await;
        assert_eq!(profile["managedBy"], "scim:hr");
        assert_eq!(
            (&profile["departmentNumber"], &profile["title"]),
            (&json!(["sales"]), &edit["title"]),
            "{attribute}"
        );
    }
}

#[apply(async_test!)]
async fn a_rejected_update_leaves_the_replaced_values_unverified() {
    let company = Company::new(json!({})).await;
    company.provision("taken", "0").await;
    let rename = json!({"op": "replace", "path": "userName", "value": "taken"});
    let moves = json!({"op": "replace", "path": DEPARTMENT, "value": "payroll"});

    for (name, operations, status) in [("ada", json!([moves, rename]), 409), ("bob", json!([moves]), 403)] {
        let user = company.provision(name, name).await;
        company.replace(&user, DEPARTMENT, json!("sales")).await;
        company.replace(&user, "title", json!("Clerk")).await;
        if name == "bob" {
            company.server.create_group("/alpha", "helpers", &[name], &["HelpDesk"]).await;
        }

        assert_eq!(company.scim_status("PATCH", &user, json!({"Operations": operations})).await, status);
        let profile = company.read(&format!("users/{name}")).await;
        assert_eq!(profile["unverifiedAttributes"], json!(["departmentNumber"]), "{name}");
    }

    company.replace("Users/uYWRh", DEPARTMENT, json!("payroll")).await;
    assert_eq!(company.read("users/ada").await["unverifiedAttributes"], Value::Null);
}

#[apply(async_test!)]
async fn a_provider_writes_the_attributes_of_its_users_only_if_it_manages_them() {
    for (manages, manager, surname) in [(true, "provider:employer", "King"), (false, "user", "Byron")] {
        let company = Company::new(json!({"managesUsers": manages})).await;
        for (name, family_name) in [("ada", "Byron"), ("countess", "King")] {
            let claims = json!({"sub": "00u1", "preferred_username": name, "family_name": family_name});
            assert_eq!(company.login(claims).await.as_deref(), Some("ada"));
        }

        let profile = company.read("users/ada").await;
        assert_eq!((&profile["managedBy"], &profile["sn"]), (&json!(manager), &json!([surname])));
        assert_eq!(company.risk("managesUsers").await.contains("employer"), !manages);
    }
}

#[apply(async_test!)]
async fn only_a_new_realm_lets_new_providers_manage_their_users() {
    let company = Company::new(json!({})).await;
    let create = async |name: &str| {
        let path = PROVIDER.replace("employer", name);
        company.admin("PUT", &path, json!({"clientId": "us"})).await["managesUsers"].clone()
    };
    assert_eq!(create("first").await, true);

    company.admin("PUT", "realm-config/authentication", json!({"security": {"providersManageUsers": false}})).await;
    assert_eq!(create("second").await, false);
}

#[apply(async_test!)]
async fn only_an_administrator_gives_a_password_to_an_upstream_account() {
    let company = Company::new(json!({"scimClient": "hr"})).await;
    let user = company.provision("ada", "00u1").await;
    let helper = company.help_desk().await;
    let password = json!({"userpassword": PASSWORD});

    assert_eq!(company.status_as(&helper, "PUT", "users/ada", password.clone()).await, 403);
    assert_eq!(company.status_as(&helper, "POST", "users/ada?_action=invite", json!({})).await, 403);

    let removals = [
        ("PATCH", json!({"Operations": [{"op": "remove", "path": "password"}]})),
        ("PUT", json!({"userName": "ada", "password": null})),
    ];
    for (method, removal) in removals {
        company.admin("PUT", "users/ada", password.clone()).await;
        assert!(company.has_password("ada").await);
        assert!(company.risk("userPassword").await.contains("ada"));

        company.scim(method, &user, removal).await;
        assert!(!company.has_password("ada").await, "{method}");
    }

    company.admin("PUT", "users/ada", password).await;
    company.admin("PUT", "users/ada", json!({"userpassword": null})).await;
    assert!(!company.has_password("ada").await);
    assert_eq!(company.risk("userPassword").await, "");
}

#[apply(async_test!)]
async fn wrong_passwords_do_not_lock_out_a_user_who_has_none() {
    let company = Company::new(json!({"managesUsers": true})).await;
    let lockout = json!({"accountlockout": {"loginFailureLockoutMode": true, "loginFailureCount": 2}});
    company.admin("PUT", "realm-config/authentication", lockout).await;
    company.login(ada()).await.expect("a new user");

    for _ in 0..3 {
        assert!(!company.has_password("ada").await);
    }
    assert_eq!(company.login(ada()).await.as_deref(), Some("ada"));
}

#[apply(async_test!)]
async fn scim_adopts_the_user_of_its_provider_whatever_its_name() {
    let company = Company::new(json!({"managesUsers": true})).await;
    company.login(ada()).await.expect("a new user");
    company.admin("PUT", PROVIDER, json!({"scimClient": "hr"})).await;

    company.provision("ada@example.com", "00u1").await;
    assert_eq!(company.login(ada()).await.as_deref(), Some("ada"));
    assert_eq!(company.read("users/ada@example.com").await["managedBy"], "scim:hr");
}

#[apply(async_test!)]
async fn no_login_creates_an_account_for_a_person_whom_scim_has_or_had() {
    let company = Company::new(json!({"managesUsers": true})).await;
    let user = company.provision("ada@example.com", "00u1").await;
    assert_eq!(company.login(ada()).await, None);

    company.scim("DELETE", &user, json!({})).await;
    assert_eq!(company.login(ada()).await, None);
    assert_eq!(company.user("ada"), None);
}

#[apply(async_test!)]
async fn an_address_passes_to_its_next_holder_when_scim_deletes_the_former() {
    let company = Company::new(json!({})).await;
    let leaver = company.provision("ada", "1").await;
    let successor = company.provision("bob", "2").await;
    for user in [&leaver, &successor] {
        company.replace(user, "emails", json!([{"value": "ceo@example.com"}])).await;
    }
    assert_eq!(company.read("users/bob").await["unverifiedMail"], json!(["ceo@example.com"]));

    company.scim("DELETE", &leaver, json!({})).await;
    assert_eq!(company.read("users/bob").await["unverifiedMail"], Value::Null);
}

#[apply(async_test!)]
async fn only_an_administrator_chooses_the_manager() {
    let company = Company::new(json!({})).await;
    company.login(ada()).await.expect("a new user");
    let own = company.server.session(&company.realm, Kind::User, "ada").await;
    let helper = company.help_desk().await;
    let admin = &company.server.admin;

    for (session, manager, status) in [
        (&own, "user", 200),
        (&own, "administrator", 403),
        (&helper, "administrator", 403),
        (admin, "somebody", 400),
        (admin, "scim:other", 400),
        (admin, "provider:other", 400),
        (admin, "provider:employer", 200),
    ] {
        let got = company.status_as(session, "PUT", "users/ada", json!({"managedBy": manager})).await;
        assert_eq!(got, status, "{manager}");
    }

    let found = company.read("users?_queryFilter=managedBy+eq+%22provider:employer%22").await;
    assert_eq!((&found["resultCount"], &found["result"][0]["_id"]), (&json!(1), &json!("ada")));
}

#[apply(async_test!)]
async fn the_help_desk_locks_a_member_of_a_team_and_changes_nothing_else() {
    let company = Company::new(json!({})).await;
    let helper = company.help_desk().await;
    for (name, group, privileges) in [("dev", "developers", &[][..]), ("boss", "admins", &["RealmAdmin"])] {
        company.server.create_user("/alpha", name).await;
        company.server.create_group("/alpha", group, &[name], privileges).await;
    }
    company.admin("PUT", "teams/shop", json!({"prefix": "shop-", "members": [{"group": "developers"}]})).await;
    let lock = json!({"inetUserStatus": ["Inactive"]});

    for (method, path, body, status) in [
        ("PUT", "users/dev", json!({"inetUserStatus": ["Inactive"], "userpassword": PASSWORD}), 403),
        ("PUT", "users/dev", json!({"inetUserStatus": ["Inactive"], "sn": ["Other"]}), 403),
        ("POST", "sessions?_action=logoutByUser", json!({"username": "dev"}), 200),
        ("PUT", "users/dev", lock.clone(), 200),
        ("PUT", "users/dev", json!({"inetUserStatus": ["Active"]}), 403),
        ("PUT", "users/boss", lock, 403),
        ("POST", "sessions?_action=logoutByUser", json!({"username": "boss"}), 403),
    ] {
        assert_eq!(company.status_as(&helper, method, path, body.clone()).await, status, "{path} {body}");
    }
}

#[apply(async_test!)]
async fn the_button_of_a_provider_stands_beside_the_default_journey() {
    let company = Company::new(json!({"loginJourney": "Social", "uiConfig": {"buttonDisplayName": "A <b>"}})).await;
    let browser = Browser::new(&company.server);

    let page = browser.open("/am/UI/Login?realm=/alpha").await;
    assert!(page.text.contains("service=Social") && page.text.contains("idp=employer"), "{}", page.text);
    assert!(page.text.contains(r#"type="password""#) && !page.text.contains("<b>"), "{}", page.text);

    let named = browser.open("/am/UI/Login?realm=/alpha&service=ldapService").await;
    assert!(!named.text.contains("idp=employer"), "{}", named.text);
}

#[apply(async_test!)]
async fn a_file_maps_no_namesake_of_its_group() {
    let company = Company::new(json!({})).await;
    company.admin("PUT", "groups/sales", json!({})).await;
    company.delete("groups/sales").await;
    company.admin("PUT", "groups/sales", json!({})).await;

    for (mapping, status) in [("all=sales", 400), ("all=sales~~2", 200)] {
        let path = format!("{PROVIDER}?reusedNames=reject");
        let got = company.status_as(&company.server.admin, "PUT", &path, json!({"groupMappings": [mapping]})).await;
        assert_eq!(got, status, "{mapping}");
    }
}

#[apply(async_test!)]
async fn finalization_waits_for_lost_logins_and_edited_values() {
    let company = Company::new(json!({"scimClient": "hr"})).await;
    company.server.set_format_level(6).await;
    let user = company.provision("ada", "00u1").await;
    company.replace(&user, "title", json!("Clerk")).await;
    assert_eq!(finalization::changes(&company.server.app).await.len(), 0);

    company.admin("PUT", "users/ada", json!({"title": ["Countess"]})).await;
    company.replace(&user, "title", json!("Clerk")).await;
    let profile = company.read("users/ada").await;
    assert_eq!((&profile["title"], profile.get("managedBy")), (&json!(["Countess"]), None));

    let mut bob = json!({"username": "bob", "inetUserStatus": ["Active"], "_scim": {}, "_scimClient": "hr"});
    bob["_webauthnDeviceProfiles"] = json!([{}]);
    company.server.write("/alpha", Kind::User, "bob", bob).await;

    let risks = company.risk("finalization").await;
    assert!(risks.contains("edited here: ada.") && risks.contains("another provider: bob."), "{risks}");
}

#[apply(async_test!)]
async fn only_the_managing_provider_signs_in_a_user_without_a_password() {
    let company = Company::new(json!({})).await;
    company.login(ada()).await.expect("a new user");
    company.provider.join(&company.server, "/alpha", "company", json!({"managesUsers": true})).await;
    company.admin("PUT", "users/ada", json!({(ALIASES.name): ["employer-00u1", "company-7"]})).await;
    company.admin("PUT", "users/ada", json!({"managedBy": "provider:company"})).await;

    company.delete(&PROVIDER.replace("employer", "company")).await;
    assert_eq!(company.login(ada()).await, None);
}

#[apply(async_test!)]
async fn an_account_relies_on_its_provider_before_the_first_login_there() {
    let company = Company::new(json!({"managesUsers": true})).await;
    company.admin("PUT", "users/lee", json!({"userpassword": null, (ALIASES.name): ["employer-9"]})).await;

    let helper = company.help_desk().await;
    assert_eq!(company.status_as(&helper, "PUT", "users/lee", json!({"userpassword": PASSWORD})).await, 403);

    company.admin("PUT", "users/lee", json!({"userpassword": PASSWORD})).await;
    assert!(company.risk("userPassword").await.contains("lee"));
    assert_eq!(company.login(json!({"sub": "9"})).await.as_deref(), Some("lee"));
}

#[apply(async_test!)]
async fn an_outdated_copy_changes_neither_the_manager_nor_the_password() {
    let company = Company::new(json!({"managesUsers": true})).await;
    company.login(ada()).await.expect("a new user");
    company.admin("PUT", PROVIDER, json!({"scimClient": "hr"})).await;
    company.provision("ada", "00u1").await;
    company.admin("PUT", "users/ada", json!({"userpassword": PASSWORD})).await;

    let copy = json!({"title": ["Clerk"], "managedBy": "provider:employer"});
    assert_eq!(company.admin("PUT", "users/ada", copy).await["managedBy"], "scim:hr");

    let file = json!({"title": ["Clerk"], "userpassword": null});
    assert_eq!(company.status_as(&company.server.admin, "PUT", "users/ada", file).await, 400);
}

#[apply(async_test!)]
async fn the_users_of_a_replaced_or_deleted_scim_client_sign_in_upstream() {
    let company = Company::new(json!({"scimClient": "hr", "managesUsers": true})).await;
    company.provision("ada", "00u1").await;
    company.login(ada()).await.expect("the provisioned user");

    company.admin("PUT", PROVIDER, json!({"scimClient": "successor"})).await;
    assert!(company.signs_in_upstream("ada").await);
    assert!(company.risk("managedBy").await.contains("ada"));

    company.admin("PUT", PROVIDER, json!({"scimClient": ""})).await;
    assert!(company.signs_in_upstream("ada").await);
    assert!(company.risk("managedBy").await.contains("ada"));

    company.admin("PUT", PROVIDER, json!({"scimClient": "hr"})).await;
    assert_eq!(company.risk("managedBy").await, "");
    company.admin("PUT", PROVIDER, json!({"scimClient": ""})).await;

    company.delete("realm-config/agents/OAuth2Client/hr").await;
    assert!(company.signs_in_upstream("ada").await);
    assert!(company.risk("managedBy").await.contains("ada"));
    assert_eq!(company.login(ada()).await.as_deref(), Some("ada"));
}

#[apply(async_test!)]
async fn links_pass_to_another_issuer_only_with_a_confirmation() {
    const SETTING: &str = "security.confirmIssuerChanges";
    let company = Company::new(json!({"issuer": "https://mistyped.example"})).await;
    let update = async |body: Value| company.status_as(&company.server.admin, "PUT", PROVIDER, body).await;

    assert_eq!(update(json!({"issuer": company.provider.url})).await, 200, "nobody is linked yet");
    company.login(ada()).await.expect("a new user");

    assert_eq!(update(json!({"issuer": "https://moved.example"})).await, 409);
    assert_eq!(update(json!({"issuer": "https://moved.example", "formerIssuer": company.provider.url})).await, 200);
    assert_eq!(update(json!({"issuer": "https://other.example"})).await, 409);
    assert_eq!(company.links("ada"), json!(["employer-00u1"]));
    assert_eq!(company.risk(SETTING).await, "");

    company.admin("PUT", "realm-config/authentication", json!({"security": {"confirmIssuerChanges": false}})).await;
    assert_eq!(update(json!({"issuer": "https://other.example"})).await, 200);
    assert!(company.risk(SETTING).await.contains("employer"));
}

#[apply(async_test!)]
async fn scim_gives_a_linked_account_only_to_the_person_of_that_link() {
    let company = Company::new(json!({"scimClient": "hr"})).await;
    company.admin("PUT", "users/ada", json!({"userpassword": null, (ALIASES.name): ["employer-00u1"]})).await;

    for (external_id, status) in [(Some("00u2"), 409), (None, 200), (Some("00u2"), 409), (Some("00u1"), 200)] {
        let user = json!({"userName": "ada", "externalId": external_id, "active": true});
        assert_eq!(company.scim_status("PUT", "Users/uYWRh", user).await, status, "{external_id:?}");
    }

    assert_eq!(company.login(json!({"sub": "00u2", "preferred_username": "ada"})).await, None);
    assert_eq!(company.login(ada()).await.as_deref(), Some("ada"));
}

#[apply(async_test!)]
async fn neither_a_new_issuer_nor_an_inactive_scim_client_opens_a_login() {
    let company = Company::new(json!({"scimClient": "hr"})).await;
    company.provision("ada", "00u1").await;

    company.delete(PROVIDER).await;
    company.admin("PUT", PROVIDER, json!({"clientId": "us", "issuer": "https://other.example"})).await;
    assert!(company.signs_in_upstream("ada").await);

    let company = Company::new(json!({})).await;
    company.provision("ada", "00u1").await;

    let inactive = json!({"coreOAuth2ClientConfig": {"status": "Inactive", "scopes": ["quorate:scim"]}});
    company.admin("PUT", "realm-config/agents/OAuth2Client/hr", inactive).await;
    assert!(company.signs_in_upstream("ada").await);
    assert!(company.risk("managedBy").await.contains("ada"));
}

#[apply(async_test!)]
async fn doctor_names_the_employees_whom_no_system_has_adopted() {
    let company = Company::new(json!({})).await;
    company.login(ada()).await.expect("a new user");
    company.server.write("/alpha", Kind::User, "lee", json!({"username": "lee", "_imported": "a digest"})).await;
    assert_eq!(company.risk("unadoptedUsers").await, "");

    company.admin("PUT", PROVIDER, json!({"managesUsers": true})).await;
    assert!(company.risk("unadoptedUsers").await.contains("ada"));
    assert!(company.risk("unfinishedMigration").await.contains("lee"));

    company.admin("PUT", "users/ada", json!({"managedBy": "provider:employer"})).await;
    company.admin("PUT", "users/lee", json!({"managedBy": "administrator"})).await;
    assert_eq!([company.risk("unadoptedUsers").await, company.risk("unfinishedMigration").await], ["", ""]);
}

#[apply(async_test!)]
async fn no_login_replaces_the_link_of_an_account_that_scim_has_found_by_name() {
    let company = Company::new(json!({"managesUsers": true})).await;
    company.admin("PUT", "users/ada", json!({"userpassword": null, (ALIASES.name): ["employer-leaver"]})).await;

    let newcomer = json!({"userName": "ada", "externalId": "00u1", "active": true});
    company.scim("PUT", "Users/uYWRh", newcomer.clone()).await;
    company.admin("PUT", PROVIDER, json!({"scimClient": "hr"})).await;
    company.scim("PUT", "Users/uYWRh", newcomer).await;
    assert_eq!(company.login(ada()).await, None);

    company.admin("PUT", "users/ada", json!({"scimAdoption": "allow"})).await;
    company.replace("Users/uYWRh", "title", json!("Clerk")).await;
    assert_eq!(company.login(ada()).await.as_deref(), Some("ada"));
}
