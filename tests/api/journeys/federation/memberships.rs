//! Memberships and addresses from a provider end with the link, the provider, the mapping, or their lifetime.

use super::*;
use crate::support::provider::USER_INFO_FAILS;
use quorate_authn::upstream_groups::{GroupIds, Response as DirectoryResponse, synchronize};
use quorate_raft::DocumentKey;

const MAPPINGS: [&str; 3] = ["it=admins", "all=staff", "old=missing"];

/// Returns a company in which the provider has created `ada`, and put her into `admins` and `staff`.
async fn with_member() -> Company {
    let company = Company::new(json!({"groupsClaim": "groups", "groupMappings": MAPPINGS})).await;
    for group in ["admins", "staff"] {
        company.server.create_group("/alpha", group, &[], &[]).await;
    }

    assert_eq!(groups_after_login(&company, json!({"groups": ["it", "all", "other"]})).await, "admins staff");
    company
}

async fn groups_after_login(company: &Company, mut claims: Value) -> String {
    claims["sub"] = json!("7");
    claims["preferred_username"] = json!("ada");

    assert_eq!(company.login(claims).await.as_deref(), Some("ada"));
    company.groups("ada")
}

#[apply(async_test!)]
async fn memberships_and_addresses_end_with_the_link() {
    let names: Vec<String> = (0..9).map(|number| format!("g{number}")).collect();
    let mappings: Vec<String> = names.iter().map(|name| format!("all={name}")).collect();
    let company = Company::new(json!({"groupsClaim": "groups", "groupMappings": mappings})).await;
    company.admin("PUT", "realm-config/services/SocialIdentityProviders", json!({"acceptVerifiedMail": true})).await;
    for name in &names {
        company.server.create_group("/alpha", name, &[], &[]).await;
    }

    let claims = json!({"groups": ["all"], "email": "ada@example.com", "email_verified": true});
    assert_eq!(groups_after_login(&company, claims).await, names.join(" "));
    assert_eq!(company.read("users/ada").await["unverifiedMail"], Value::Null);
    company.server.create_group("/alpha", "local", &["ada"], &[]).await;

    let written = company.admin("PUT", "users/ada", json!({(ALIASES.name): []})).await;
    assert_eq!(company.groups("ada"), "local");

    let user = company.read("users/ada").await;
    assert_eq!(user["unverifiedMail"], json!(["ada@example.com"]));
    assert_eq!(user["_rev"], written["_rev"]);
}

#[apply(async_test!)]
async fn memberships_end_with_their_mapping_and_their_provider() {
    let company = with_member().await;
    company.sweep().await;
    assert_eq!(company.groups("ada"), "admins staff");

    company.admin("PUT", PROVIDER, json!({"groupMappings": ["ops=admins", "other=staff"]})).await;
    company.sweep().await;
    assert_eq!(company.groups("ada"), "staff");

    company.delete(PROVIDER).await;
    company.sweep().await;
    assert_eq!(company.groups("ada"), "");
}

#[apply(async_test!)]
async fn a_login_ends_the_memberships_of_a_provider_that_decides_none() {
    let company = with_member().await;
    company.admin("PUT", PROVIDER, json!({"groupsClaim": null, "groupMappings": []})).await;

    assert_eq!(groups_after_login(&company, json!({"groups": ["it"]})).await, "");
}

#[apply(async_test!)]
async fn memberships_from_a_directory_end_with_its_mapping_or_its_alias() {
    const MODULE: &str = "ldap/Staff";
    let company = with_member().await;
    let module = |mappings: &[&str]| json!({"groupMappings": mappings});
    let kind = Kind::AuthenticationModule;
    company.server.write("/alpha", kind, MODULE, module(&["cn=it,o=x=admins", "cn=all,o=x=staff"])).await;
    company.server.store_user_in(&company.realm, "lee", json!({(ALIASES.name): ["ou=people,o=x"]})).await;

    let user = DocumentKey::new(&company.realm, Kind::User, "lee");
    let groups = GroupIds::from(["admins".to_owned(), "staff".to_owned()]);
    let source = format!("directory:{MODULE}");
    synchronize(&company.server.app, &user, &source, DirectoryResponse { groups, ..Default::default() })
        .await
        .expect("written");

    company.server.write("/alpha", kind, MODULE, module(&["cn=all,o=x=staff"])).await;
    company.sweep().await;
    assert_eq!(company.groups("lee"), "staff");

    company.admin("PUT", "users/lee", json!({(ALIASES.name): []})).await;
    assert_eq!(company.groups("lee"), "");
}

#[apply(async_test!)]
async fn memberships_expire_without_a_complete_login() {
    let company = with_member().await;
    company.admin("PUT", "realm-config/authentication", json!({"security": {"providerGroupsLifetime": 100}})).await;

    company.server.advance_clock(70).await;
    groups_after_login(&company, json!({"groups": ["it"]})).await;
    company.server.advance_clock(70).await;
    company.sweep().await;
    assert_eq!(groups_after_login(&company, json!({"hasgroups": true})).await, "admins");

    company.server.advance_clock(40).await;
    company.sweep().await;
    assert_eq!(company.groups("ada"), "");
    assert_eq!(groups_after_login(&company, json!({"groups": ["it"]})).await, "admins");
}

#[apply(async_test!)]
async fn an_incomplete_response_changes_no_membership() {
    let company = with_member().await;

    for claims in [
        json!({(USER_INFO_FAILS): true}),
        json!({"_claim_names": {"groups": "src1"}}),
        json!({"hasgroups": true}),
        json!({"groups": [{"id": "it"}]}),
    ] {
        assert_eq!(groups_after_login(&company, claims.clone()).await, "admins staff", "{claims}");
    }

    assert_eq!(groups_after_login(&company, json!({(USER_INFO_FAILS): true, "groups": ["all"]})).await, "staff");
    assert_eq!(groups_after_login(&company, json!({})).await, "");
}

#[apply(async_test!)]
async fn only_a_complete_response_replaces_an_import() {
    let company = Company::new(json!({"groupsClaim": "groups", "groupMappings": MAPPINGS})).await;
    groups_after_login(&company, json!({})).await;
    let items = ["admins", "staff", "unmapped"].map(|name| json!({"name": name, "members": ["ada"]}));
    company.admin("POST", "groups?_action=import", json!({"items": items})).await;

    assert_eq!(groups_after_login(&company, json!({"hasgroups": true})).await, "admins staff unmapped");
    assert_eq!(groups_after_login(&company, json!({"groups": ["all"]})).await, "staff unmapped");
    assert_eq!(groups_after_login(&company, json!({"groups": []})).await, "unmapped");
}

#[apply(async_test!)]
async fn a_mapping_stays_with_its_group() {
    let company = Company::new(json!({"groupsClaim": "groups"})).await;
    let create = async |name: &str| {
        format!("Groups/{}", company.scim("POST", "Groups", json!({"displayName": name})).await.field("id"))
    };
    let mappings = async || company.read(PROVIDER).await["groupMappings"].clone();
    let claims = json!({"groups": ["pay"]});

    let first = create("payroll").await;
    company.admin("PUT", PROVIDER, json!({"groupMappings": ["pay=payroll"]})).await;
    company.replace(&first, "displayName", json!("payroll-former")).await;
    create("payroll").await;
    assert_eq!(mappings().await, json!(["pay=payroll-former"]));
    assert_eq!(groups_after_login(&company, claims.clone()).await, "payroll");

    company.scim("DELETE", &first, json!({})).await;
    assert_eq!(mappings().await, json!(["pay=payroll~~0"]));
    company.admin("PUT", PROVIDER, json!({"groupMappings": mappings().await})).await;
    assert_eq!(groups_after_login(&company, claims.clone()).await, "");

    company.admin("PUT", PROVIDER, json!({"groupMappings": ["pay=payroll"]})).await;
    assert_eq!(mappings().await, json!(["pay=payroll"]));
    assert_eq!(groups_after_login(&company, claims).await, "payroll~~2");
}

#[apply(async_test!)]
async fn a_mapping_can_be_tried() {
    const ACTION: &str = "users?_action=tryMapping";
    let company = with_member().await;

    let report = company.admin("POST", ACTION, json!({"source": "provider:employer", "user": "Ada"})).await;
    let values = json!([{"value": "all", "groups": ["staff"]}, {"value": "it", "groups": ["admins"]},
        {"value": "other", "groups": []}]);
    assert_eq!(report["values"], values);
    assert_eq!(report["groups"], json!(["admins", "staff"]));
    assert_eq!(report["mappingsWithoutGroup"], json!([{"value": "old", "group": "missing"}]));

    let with_claims = async |claims: Value| {
        company.admin("POST", ACTION, json!({"source": "provider:employer", "claims": claims})).await
    };
    assert_eq!(with_claims(json!({"groups": {"it": {}}})).await["groups"], json!(["admins"]));
    assert!(with_claims(json!({"hasgroups": true})).await["incomplete"].is_string());

    for (request, status) in [
        (json!({"source": "provider:employer", "user": "nobody"}), 404),
        (json!({"source": "provider:other", "user": "ada"}), 404),
        (json!({"source": "directory:ldap/Other", "user": "ada"}), 404),
        (json!({"source": "provider:employer"}), 400),
    ] {
        let response = company.server.admin_send("POST", &format!("/alpha/{ACTION}"), request.clone()).await;
        assert_eq!(response.status, status, "{request}: {}", response.text);
    }
}

#[apply(async_test!)]
async fn addresses_become_unverified_when_their_provider_is_deleted() {
    let company = Company::new(json!({})).await;
    company.admin("PUT", "realm-config/services/SocialIdentityProviders", json!({"acceptVerifiedMail": true})).await;
    groups_after_login(&company, json!({"email": "ada@example.com", "email_verified": true})).await;

    company.sweep().await;
    assert_eq!(company.read("users/ada").await["unverifiedMail"], Value::Null);

    company.delete(PROVIDER).await;
    company.sweep().await;
    assert_eq!(company.read("users/ada").await["unverifiedMail"], json!(["ada@example.com"]));
}

#[apply(async_test!)]
async fn a_null_in_the_profile_does_not_override_the_groups_of_the_id_token() {
    let company = with_member().await;
    let step = company.server.authenticate_in(REALM, &named("Social")).send().await;
    let address = step.json["callbacks"][0]["output"][0]["value"].as_str().expect("an address");

    let profile = json!({"sub": "7", "groups": null});
    let back = company.provider.sign_in_as(address, &profile, &json!({"sub": "7", "groups": ["all"]}));
    let query = format!("?{}", Url::parse(&back).expect("an address").query().expect("a query"));

    assert_eq!(company.server.authenticate_in(REALM, &query).json(&step.json).send().await.status, 200);
    assert_eq!(company.groups("ada"), "staff");
}

#[apply(async_test!)]
async fn the_claim_groups_is_requested_by_its_scope() {
    for (claim, scope) in [("groups", "scope=openid+email+groups&"), ("roles", "scope=openid+email&")] {
        let company = Company::new(json!({"groupsClaim": claim})).await;

        let step = company.server.authenticate_in(REALM, &named("Social")).send().await;
        assert!(step.text.contains(scope), "{}", step.text);
    }
}
