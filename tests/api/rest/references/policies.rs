//! Universal ids and claims in hand-written policies, and in requests for decisions.

use super::*;
use quorate_policy::model::built_in::OAUTH2_SCOPE;

const DEMO: &str = "id=demo,ou=user,o=alpha,ou=services,ou=am-config";

pub(super) fn claim(name: &str, value: &str) -> Value {
    json!({"type": "JwtClaim", "claimName": name, "claimValue": value})
}

fn identity(id: &str) -> Value {
    json!({"type": "Identity", "subjectValues": [id]})
}

/// Returns a policy that grants a scope of the API `stock`.
pub(super) fn policy(scope: &str, subject: &Value) -> Value {
    json!({"active": true, "applicationName": "stock", "resourceTypeUuid": OAUTH2_SCOPE, "resources": [format!("api://stock/{scope}")],
        "actionValues": {"GRANT": true}, "subject": subject})
}

async fn with_demo() -> Realm {
    let realm = Realm::new().await;
    realm.send("PUT", "apis/stock", json!({"scopes": ["read", "write"]})).await;
    realm.server.create_user("/alpha", "demo").await;
    realm
}

#[apply(async_test!)]
async fn a_value_means_the_holder_of_the_name_at_the_time_when_the_policy_got_it() {
    let member = json!({"type": "AMIdentityMembership", "amIdentityName": [DEMO]});
    for about_demo in [
        json!({"subject": identity(DEMO)}),
        json!({"subject": {"type": "AND", "subjects": [claim("sub", "demo")]}}),
        json!({"subject": identity("id=ops,ou=group,o=alpha,ou=services,ou=am-config")}),
        json!({"subject": {"type": "AuthenticatedUsers"}, "condition": member}),
    ] {
        let realm = with_demo().await;
        let granting = |scope: &str| merged(policy(scope, &json!({})), &about_demo);
        realm.server.create_group("/alpha", "ops", &["demo"], &[]).await;
        realm.send("PUT", "policies/earlier", granting("read")).await;
        assert_eq!(realm.allowed("demo").await, json!(["read"]), "{about_demo}");

        realm.delete("users/demo").await;
        realm.delete("groups/ops").await;
        realm.server.create_user("/alpha", "demo").await;
        realm.server.create_group("/alpha", "ops", &["demo"], &[]).await;

        let later = realm.send("PUT", "policies/later", granting("write")).await;
        assert_eq!(later["subject"], about_demo["subject"], "the text stays as it was written");

        for name in ["earlier", "later"] {
            let path = format!("policies/{name}");
            realm.send("PUT", &path, realm.get(&path).await).await;
            realm.send("POST", &format!("{path}?_action=move"), json!({"to": {"name": format!("{name}-moved")}})).await;
        }
        assert_eq!(realm.allowed("demo").await, json!(["write"]), "{about_demo}");

        let finding = realm.finding().await;
        assert!(finding.contains("policy earlier-moved") && !finding.contains("policy later"), "{finding}");
    }
}

#[apply(async_test!)]
async fn a_denial_that_is_written_before_the_next_holder_exists_applies_to_it() {
    let realm = with_demo().await;
    realm.send("PUT", "policies/all", policy("*", &json!({"type": "AuthenticatedUsers"}))).await;
    realm.delete("users/demo").await;

    let denial = merged(policy("write", &identity(DEMO)), &json!({"actionValues": {"GRANT": false}}));
    realm.send("PUT", "policies/not-demo", denial).await;
    realm.server.create_user("/alpha", "demo").await;

    assert_eq!(realm.allowed("demo").await, json!(["read"]));
}

#[apply(async_test!)]
async fn the_subject_of_a_request_is_an_existing_id_or_else_a_name() {
    let realm = with_demo().await;
    let sam = realm.user("sam").await;
    let is_allowed = async |sub: &str, scope: &str| {
        let resource = format!("api://stock/{scope}");
        let request = json!({"application": "stock", "resources": [resource], "subject": {"claims": {"sub": sub}}});
        let by_rest = realm.send("POST", "policies?_action=evaluate", request).await[0]["actions"]["GRANT"] == true;

        let request = json!({"subject": {"type": "user", "id": sub}, "action": {"name": "GRANT"},
            "resource": {"type": "stock", "id": resource}});
        let endpoint = realm.server.post("/am/realms/root/realms/alpha/access/v1/evaluation");
        assert_eq!(succeeds(endpoint.session(&realm.server.admin).json(request).send().await)["decision"], by_rest);
        by_rest
    };

    let either = json!({"type": "OR", "subjects": [claim("sub", "demo"), claim("sub", "sam")]});
    realm.send("PUT", "policies/earlier", policy("read", &either)).await;

    realm.delete("users/demo").await;
    realm.server.create_user("/alpha", "demo").await;
    realm.send("PUT", "policies/later", policy("write", &claim("sub", "demo"))).await;
    for sub in ["demo", "demo~~2"] {
        assert!(is_allowed(sub, "write").await && !is_allowed(sub, "read").await, "{sub}");
    }

    // The tokens of the renamed user still have the subject `sam`.
    realm.rename_user(&sam, "samuel").await;
    realm.user("sam").await;
    for (sub, expected) in [("sam", true), ("samuel", true), ("sam~~2", false)] {
        assert_eq!(is_allowed(sub, "read").await, expected, "{sub}");
    }
}

#[apply(async_test!)]
async fn a_restriction_also_matches_later_holders_of_the_name() {
    let ops = identity("id=ops,ou=group,o=alpha,ou=services,ou=am-config");
    for named in [identity(DEMO), claim("sub", "demo"), ops] {
        let others = json!({"type": "NOT", "subject": named});
        for (granted, actions) in [("*", json!({"GRANT": false})), ("read", json!({"GRANT": true}))] {
            let realm = with_demo().await;
            realm.server.create_group("/alpha", "ops", &["demo"], &[]).await;
            realm.send("PUT", "policies/all", policy(granted, &json!({"type": "AuthenticatedUsers"}))).await;

            let subject = if actions["GRANT"] == true { &others } else { &named };
            realm
                .send(
                    "PUT",
                    "policies/restriction",
                    merged(policy("write", subject), &json!({"actionValues": actions})),
                )
                .await;

            realm.delete("users/demo").await;
            realm.delete("groups/ops").await;
            realm.server.create_user("/alpha", "demo").await;
            realm.server.create_group("/alpha", "ops", &["demo"], &[]).await;

            assert_eq!(realm.allowed("demo").await, json!(["read"]), "{subject}");
        }
    }
}

#[apply(async_test!)]
async fn a_later_holder_gets_the_denials_of_a_policy_but_not_its_grants() {
    let realm = with_demo().await;
    let mixed = json!({"active": true, "applicationName": "iPlanetAMWebAgentService", "subject": claim("sub", "demo"),
        "resourceTypeUuid": "76656a38-5f8e-401b-83aa-4ccb74ce88d2", "resources": ["https://example.com:443/*"],
        "actionValues": {"GET": true, "POST": false}});
    realm.send("PUT", "policies/mixed", mixed).await;

    realm.delete("users/demo").await;
    realm.server.create_user("/alpha", "demo").await;

    let request = json!({"resources": ["https://example.com:443/a"], "subject": {"claims": {"sub": "demo~~2"}}});
    assert_eq!(realm.send("POST", "policies?_action=evaluate", request).await[0]["actions"], json!({"POST": false}));
}

#[apply(async_test!)]
async fn a_file_shows_a_deleted_identity_and_binds_its_name_anew() {
    const PATH: &str = "policies/demo?asFile=true";
    let realm = with_demo().await;
    realm.send("PUT", PATH, policy("read", &claim("sub", "demo"))).await;

    realm.delete("users/demo").await;
    realm.server.create_user("/alpha", "demo").await;
    assert_eq!(realm.get(PATH).await["subject"], claim("sub", "demo~~0"));
    assert_eq!(realm.allowed("demo").await, json!([]));

    realm.send("PUT", PATH, policy("read", &claim("sub", "demo"))).await;
    assert_eq!(realm.get(PATH).await["subject"], claim("sub", "demo"));
    assert_eq!(realm.allowed("demo").await, json!(["read"]));
}

#[apply(async_test!)]
async fn a_user_who_was_renamed_and_deleted_is_restored_by_universal_id_and_subject() {
    let realm = with_demo().await;
    let id = "id=sam,ou=user,o=alpha,ou=services,ou=am-config";
    realm.rename_user(&realm.user("sam").await, "samuel").await;
    realm.send("PUT", "policies/sam", policy("read", &identity(id))).await;
    realm.delete("users/samuel").await;

    let user = json!({"universalid": [id], "userpassword": null});
    assert_eq!(realm.server.admin_send("PUT", "/alpha/users/samuel", user.clone()).await.status, 400);

    realm.send("PUT", "users/samuel", merged(user, &json!({"subject": "sam"}))).await;
    assert_eq!(realm.allowed("samuel").await, json!(["read"]));
}

#[apply(async_test!)]
async fn the_file_of_a_policy_keeps_the_denials_for_a_deleted_identity() {
    const PATH: &str = "policies/mixed?asFile=true";
    let mixed = json!({"active": true, "applicationName": "iPlanetAMWebAgentService", "subject": claim("sub", "demo"),
        "resourceTypeUuid": "76656a38-5f8e-401b-83aa-4ccb74ce88d2", "resources": ["https://example.com:443/*"],
        "actionValues": {"GET": true, "POST": false}});

    let source = with_demo().await;
    source.send("PUT", PATH, mixed.clone()).await;
    source.delete("users/demo").await;
    source.server.create_user("/alpha", "demo").await;

    let subject = source.get(PATH).await["subject"].clone();
    assert_eq!(subject, claim("sub", "demo~~0"));

    // In the copy, `demo` is the first holder of the name.
    for realm in [source, with_demo().await] {
        realm.send("PUT", PATH, merged(mixed.clone(), &json!({"subject": subject}))).await;

        let request = json!({"resources": ["https://example.com:443/a"], "subject": {"claims": {"sub": "demo"}}});
        let decisions = realm.send("POST", "policies?_action=evaluate", request).await;
        assert_eq!(decisions[0]["actions"], json!({"POST": false}));
    }
}

#[apply(async_test!)]
async fn a_denial_for_a_deleted_identity_is_a_finding() {
    let realm = with_demo().await;
    let denial = merged(policy("write", &claim("sub", "sam")), &json!({"actionValues": {"GRANT": false}}));
    let sam = realm.user("sam").await;
    realm.send("PUT", "policies/not-sam", denial).await;

    realm.rename_user(&sam, "samuel").await;
    assert_eq!(realm.finding().await, "");

    realm.delete("users/samuel").await;
    let finding = realm.finding().await;
    assert!(finding.contains("policy not-sam (the restricted sam is deleted)"), "{finding}");
}
