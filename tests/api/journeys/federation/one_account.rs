//! A provider finds the users of its SCIM client, and no others.

use super::*;
use crate::support::{journeys::filled_in, provider::SECRET};

fn ada() -> Value {
    json!({"sub": "00u1", "preferred_username": "ada"})
}

#[apply(async_test!)]
async fn only_the_provisioned_user_signs_in() {
    let company = Company::new(json!({"scimClient": "hr"})).await;
    assert_eq!(company.login(ada()).await, None, "before provisioning");

    let user = company.provision("ada@example.com", "00u1").await;
    assert_eq!(company.login(ada()).await.as_deref(), Some("ada@example.com"));
    assert_eq!(company.links("ada@example.com"), json!(["employer-00u1"]));

    company.replace(&user, "active", json!(false)).await;
    assert_eq!(company.login(ada()).await, None, "after the deactivation");

    company.scim("DELETE", &user, json!({})).await;
    assert_eq!(company.login(ada()).await, None, "after the deletion");
    assert_eq!(company.user("ada"), None);
}

#[apply(async_test!)]
async fn a_node_with_its_own_settings_follows_the_provider_of_its_name() {
    let company = Company::new(json!({"scimClient": "hr"})).await;
    let at = |path: &str| format!("{}/{path}", company.provider.url);
    let node = json!({"provider": "employer", "clientId": "us", "clientSecret": SECRET, "basicAuth": false,
        "authorizeEndpoint": at("authorize"), "tokenEndpoint": at("token"), "userInfoEndpoint": at("userinfo"),
        "scopeString": "profile"});
    company.journey("Older", "SocialNode", json!({})).await;
    company.admin("PUT", "realm-config/authentication/authenticationtrees/nodes/SocialNode/Older-provider", node).await;

    assert_eq!(company.login_with("Older", ada()).await, None);

    company.provision("ada@example.com", "00u1").await;
    assert_eq!(company.login_with("Older", ada()).await.as_deref(), Some("ada@example.com"));
}

#[apply(async_test!)]
async fn the_link_of_a_duplicate_moves_to_the_provisioned_user() {
    let company = Company::new(json!({})).await;
    assert_eq!(company.login(ada()).await.as_deref(), Some("ada"));

    company.admin("PUT", PROVIDER, json!({"scimClient": "hr"})).await;
    assert_eq!(company.login(ada()).await, None, "the duplicate was not provisioned");

    company.provision("ada@example.com", "00u1").await;
    assert_eq!(company.login(ada()).await.as_deref(), Some("ada@example.com"));
    assert_eq!(company.links("ada"), Value::Null);
}

#[apply(async_test!)]
async fn a_user_name_that_passes_to_another_person_opens_no_former_account() {
    let settings = json!({"scimClient": "hr", "scimAttribute": "userName", "scimClaim": "preferred_username"});
    let company = Company::new(settings).await;
    let person = |subject: &str| json!({"sub": subject, "preferred_username": "Sam"});

    let first = company.provision("sam", "1").await;
    assert_eq!(company.login(person("first")).await.as_deref(), Some("sam"));
    assert_eq!(company.login(person("second")).await, None, "SCIM has not reported the change yet");
    assert_eq!(company.login(json!({"sub": "third"})).await, None, "without the claim");

    company.replace(&first, "userName", json!("sam.former")).await;
    company.provision("sam", "2").await;
    assert_eq!(company.login(person("second")).await.as_deref(), Some("sam~~2"));
    assert_eq!(company.login(person("first")).await.as_deref(), Some("sam"));
}

#[apply(async_test!)]
async fn a_provider_with_another_issuer_inherits_no_links() {
    let mut company = Company::new(json!({})).await;
    assert_eq!(company.login(ada()).await.as_deref(), Some("ada"));
    company
        .admin("PUT", "users/lee", json!({"userpassword": "a long passphrase 7", (ALIASES.name): ["employer-9"]}))
        .await;
    let other_person = json!({"sub": "00u1", "preferred_username": "eve"});

    company.delete(PROVIDER).await;
    company.provider.join(&company.server, "/alpha", "employer", json!({})).await;
    assert_eq!(company.login(other_person.clone()).await.as_deref(), Some("ada"), "the same issuer");

    company.delete(PROVIDER).await;
    company.provider = FakeProvider::open(&company.server).await;
    company.provider.join(&company.server, "/alpha", "employer", json!({})).await;
    // The first link has reserved the account.
    company.server.advance_clock(121).await;
    assert_eq!(company.login(other_person.clone()).await.as_deref(), Some("eve"));
    assert_eq!(company.login(json!({"sub": "9", "preferred_username": "kim"})).await.as_deref(), Some("kim"));

    company.sweep().await;
    assert_eq!(company.links("ada"), Value::Null);
    assert_eq!(company.links("lee"), Value::Null);
    assert_eq!(company.login(other_person).await.as_deref(), Some("eve"));
}

#[apply(async_test!)]
async fn a_journey_gives_a_federated_user_no_password_unless_the_realm_allows_it() {
    let company = Company::new(json!({})).await;
    company.login(ada()).await.expect("a new user");

    let plan: [Plan<'_>; 3] = [
        ("provider", "SocialProviderHandlerNode", json!({}), &[("ACCOUNT_EXISTS", "ask"), ("NO_ACCOUNT", "FAILURE")]),
        ("ask", "ValidatedPasswordNode", json!({}), &[("outcome", "patch")]),
        ("patch", "PatchObjectNode", json!({}), &[("PATCHED", "SUCCESS"), ("FAILURE", "FAILURE")]),
    ];
    company.server.tree_with(&company.realm, "Password", &plan, json!({})).await;
    let set_password = async |claims: Value| {
        let step = company.return_from_provider("Password", claims).await;
        let answers = filled_in(&step, &[json!("a long passphrase 7")]);
        company.server.authenticate_in(REALM, "").json(answers).send().await
    };
    let has_password = |id: &str| company.user(id).expect("a user").get("userpassword").is_some();

    let rejected = set_password(ada()).await;
    assert!(rejected.text.contains("has no password here"), "{}", rejected.text);
    assert!(!has_password("ada"));

    company.admin("PUT", "realm-config/authentication", json!({"security": {"federatedPasswordReset": true}})).await;
    assert_eq!(set_password(ada()).await.status, 200);
    assert!(has_password("ada"));

    let review = company.server.admin_get("/global-config/security-review").await;
    assert!(review.text.contains("security.federatedPasswordReset"), "{}", review.text);
}

impl Company {
    async fn review(&self) -> String {
        let review = self.server.admin_get("/global-config/security-review").await.json;
        let findings = review["findings"].as_array().expect("findings").iter();
        findings
            .filter(|finding| finding["setting"] == "scimClient")
            .map(|finding| finding["risk"].to_string())
            .collect()
    }

    pub(super) async fn scim_status(&self, method: &str, path: &str, body: Value) -> u16 {
        let token = self.server.token("hr", "quorate:scim").await;
        let request = self.server.request(method, &format!("/am/scim/v2{REALM}/{path}")).bearer(&token);
        request.json(body).send().await.status
    }

    /// Stores a user as the SCIM service of release 0.4 did. Its `externalId` is its name.
    async fn provision_without_client(&self, name: &str) {
        let user = json!({"username": name, "inetUserStatus": ["Active"], "_scimUserName": name,
            "_scimExternalId": name, "_scim": {"userName": name, "externalId": name}});
        self.server.write("/alpha", Kind::User, name, user).await;
    }
}

#[apply(async_test!)]
async fn scim_adopts_the_account_from_a_first_login_of_the_same_person() {
    let company = Company::new(json!({})).await;
    company.login(ada()).await.expect("a new user");
    company.admin("PUT", PROVIDER, json!({"scimClient": "hr"})).await;
    assert!(company.review().await.contains("leaves: ada."));

    let other_person = json!({"userName": "ada", "externalId": "00u2"});
    assert_eq!(company.scim_status("POST", "Users", other_person.clone()).await, 409);

    let user = company.provision("ada", "00u1").await;
    assert_eq!(company.login(ada()).await.as_deref(), Some("ada"));
    assert_eq!(company.review().await, "");
    assert_eq!(company.scim_status("PUT", &user, other_person).await, 409, "she has signed in with the first value");
}

#[apply(async_test!)]
async fn a_second_scim_client_does_not_lock_out_users_of_an_earlier_release() {
    let company = Company::new(json!({"scimClient": "hr"})).await;
    company.provision_without_client("recorded").await;
    company.sweep().await;

    company.provision_without_client("linked").await;
    company.provision_without_client("late").await;
    company.login(json!({"sub": "linked"})).await.expect("a login");

    company.server.client("/alpha", "other", json!({"coreOAuth2ClientConfig": {"scopes": ["quorate:scim"]}})).await;
    for name in ["recorded", "linked"] {
        assert_eq!(company.login(json!({"sub": name})).await.as_deref(), Some(name));
    }
    assert_eq!(company.login(json!({"sub": "late"})).await, None);
    assert!(company.review().await.contains("them: late, linked."));
}

#[apply(async_test!)]
async fn a_mistyped_scim_client_is_reported() {
    let company = Company::new(json!({"scimClient": "rh"})).await;
    assert!(company.review().await.contains("employer (rh)"));
}

#[apply(async_test!)]
async fn a_removal_by_scim_ends_what_its_own_provider_has_given() {
    let settings = json!({"scimClient": "hr", "groupsClaim": "groups", "groupMappings": ["all=staff", "all=payroll"]});
    let company = Company::new(settings).await;
    let create = async |name: &str| {
        format!("Groups/{}", company.scim("POST", "Groups", json!({"displayName": name})).await.field("id"))
    };
    let staff = create("staff").await;
    let payroll = create("payroll").await;

    let user = company.provision("ada", "00u1").await;
    company.login(json!({"sub": "00u1", "groups": ["all"]})).await;
    assert_eq!(company.groups("ada"), "payroll staff");

    let removal = json!({"op": "remove", "path": "members", "value": [{"value": user.trim_start_matches("Users/")}]});
    company.scim("PATCH", &payroll, json!({"Operations": [removal]})).await;
    assert_eq!(company.groups("ada"), "staff");

    company.replace(&staff, "members", json!([])).await;
    assert_eq!(company.groups("ada"), "staff", "SCIM has never listed her");

    company.replace(&staff, "members", json!([{"value": user.trim_start_matches("Users/")}])).await;
    company.replace(&staff, "members", json!([])).await;
    assert_eq!(company.groups("ada"), "");
}
