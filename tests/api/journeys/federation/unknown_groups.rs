//! A membership that its provider has neither confirmed nor ended grants nothing, and still restricts.

use super::*;
use base64::{Engine, engine::general_purpose::STANDARD};
use quorate_policy::model::built_in::OAUTH2_SCOPE;
use quorate_rest::security_review::finalization;

const LIFETIME: u64 = 100;

/// What a contractor may do, and what a user may do who is known to be none.
const AS_MEMBER: &str = "members";
const AS_OUTSIDER: &str = "advised denied denied-above not not-by-condition";

/// Returns a company whose API `wiki` has a scope for each way in which a policy can name the group `contractors`.
async fn with_policies() -> Company {
    let company = Company::new(json!({"groupsClaim": "groups", "groupMappings": ["ext=contractors"]})).await;
    let lifetime = json!({"security": {"providerGroupsLifetime": LIFETIME}});
    company.admin("PUT", "realm-config/authentication", lifetime).await;

    company.admin("PUT", "groups/contractors", json!({})).await;
    company.admin("PUT", "groups/externals", json!({"subgroups": ["contractors"]})).await;
    company.admin("PUT", "apis/wiki", json!({"scopes": scopes()})).await;

    let id = |group: &str| format!("id={group},ou=group,o=alpha,ou=services,ou=am-config");
    let members = |group: &str| json!({"type": "Identity", "subjectValues": [id(group)]});
    let everybody = json!({"type": "AuthenticatedUsers"});
    let is_member = json!({"type": "AMIdentityMembership", "amIdentityName": [id("contractors")]});

    let policies = [
        ("members", true, members("contractors"), Value::Null),
        ("denied*", true, everybody.clone(), Value::Null),
        ("denied", false, members("contractors"), Value::Null),
        ("denied-above", false, members("externals"), Value::Null),
        ("not", true, json!({"type": "NOT", "subject": members("contractors")}), Value::Null),
        ("not-by-condition", true, everybody.clone(), json!({"type": "NOT", "condition": is_member})),
        ("advised", true, everybody, Value::Null),
        ("advised", true, members("contractors"), json!({"type": "AuthLevel", "authLevel": 50})),
    ];
    for (number, (scope, grants, subject, condition)) in policies.into_iter().enumerate() {
        let policy = json!({"name": format!("p{number}"), "active": true, "applicationName": "wiki",
            "resourceTypeUuid": OAUTH2_SCOPE, "resources": [format!("api://wiki/{scope}")],
            "actionValues": {"GRANT": grants}, "subject": subject, "condition": condition});
        company.admin("PUT", &format!("policies/p{number}"), policy).await;
    }
    company
}

fn scopes() -> Vec<&'static str> {
    AS_OUTSIDER.split(' ').chain([AS_MEMBER]).collect()
}

impl Company {
    async fn login_ada(&self, mut claims: Value) {
        claims["sub"] = json!("7");
        claims["preferred_username"] = json!("ada");

        assert_eq!(self.login(claims).await.as_deref(), Some("ada"));
    }

    /// Returns the scopes that the policies grant to a session of `ada`, separated by spaces.
    async fn granted(&self) -> String {
        let session = self.server.session(&self.realm, Kind::User, "ada").await;
        let mut granted = scopes();

        for scope in scopes() {
            let question = json!({"application": "wiki", "resources": [format!("api://wiki/{scope}")],
                "subject": {"ssoToken": session},
                "environment": {"invocatorPrincipalUuid": ["id=ada,ou=user,o=alpha,ou=services,ou=am-config"]}});
            let rows = self.admin("POST", "policies?_action=evaluate", question).await;

            granted.retain(|other| *other != scope || rows[0]["actions"]["GRANT"] == true);
        }
        granted.join(" ")
    }

    async fn let_groups_expire(&self) {
        self.server.advance_clock(LIFETIME + 1).await;
        self.sweep().await;
    }

    /// Checks that `ada` has the restrictions of a contractor, but not the rights.
    async fn assert_unknown(&self) {
        assert_eq!(self.groups("ada"), "");
        assert_eq!(self.granted().await, "");

        let listed = self.read("users/ada/groups?_queryFilter=true&unknown=true").await;
        assert_eq!(listed["result"][0]["groupname"], "contractors", "{listed}");
        assert_eq!(listed["result"][0]["sources"], json!(["provider:employer"]));
    }
}

#[apply(async_test!)]
async fn waiting_adds_no_access() {
    let company = with_policies().await;
    company.login_ada(json!({"groups": ["ext"]})).await;
    assert_eq!(company.granted().await, AS_MEMBER);

    company.let_groups_expire().await;
    company.assert_unknown().await;

    company.login_ada(json!({"hasgroups": true})).await;
    company.assert_unknown().await;

    company.login_ada(json!({"groups": ["ext"]})).await;
    assert_eq!(company.granted().await, AS_MEMBER);

    company.login_ada(json!({"groups": []})).await;
    company.let_groups_expire().await;
    assert_eq!(company.granted().await, AS_OUTSIDER);
}

#[apply(async_test!)]
async fn unlinking_adds_no_access() {
    let company = with_policies().await;
    company.login_ada(json!({"groups": ["ext"]})).await;

    company.admin("PUT", "users/ada", json!({(ALIASES.name): []})).await;
    company.assert_unknown().await;

    company.sweep().await;
    company.assert_unknown().await;
}

#[apply(async_test!)]
async fn groups_that_were_never_readable_are_all_unknown() {
    let company = with_policies().await;

    company.login_ada(json!({"_claim_names": {"groups": "src1"}})).await;
    company.assert_unknown().await;

    company.login_ada(json!({"groups": []})).await;
    assert_eq!(company.granted().await, AS_OUTSIDER);
}

#[apply(async_test!)]
async fn an_administrator_ends_an_unknown_membership_for_good() {
    let company = with_policies().await;
    company.login_ada(json!({"groups": ["ext"]})).await;
    company.let_groups_expire().await;

    company.admin("POST", "users/ada/groups?_action=updateMemberships", json!({"groups": []})).await;
    company.assert_unknown().await;

    company.admin("POST", "users/ada/groups?_action=editMemberships", json!({"remove": ["contractors"]})).await;
    company.sweep().await;
    assert_eq!(company.granted().await, AS_OUTSIDER);
}

#[apply(async_test!)]
async fn unknown_memberships_follow_the_present_mappings() {
    for (claims, unlinks) in
        [(json!({"hasgroups": true}), false), (json!({"groups": ["ext"]}), false), (json!({"groups": ["ext"]}), true)]
    {
        let company = with_policies().await;
        company.login_ada(claims).await;
        if unlinks {
            company.admin("PUT", "users/ada", json!({(ALIASES.name): []})).await;
        }
        company.let_groups_expire().await;

        company.admin("PUT", PROVIDER, json!({"groupMappings": []})).await;
        company.sweep().await;
        assert_eq!(company.granted().await, AS_OUTSIDER);

        company.admin("PUT", PROVIDER, json!({"groupMappings": ["ext=contractors"]})).await;
        company.sweep().await;
        company.assert_unknown().await;
    }
}

#[apply(async_test!)]
async fn another_claim_adds_no_access() {
    let company = with_policies().await;
    company.login_ada(json!({"groups": ["ext"]})).await;

    company.admin("PUT", PROVIDER, json!({"groupsClaim": "roles"})).await;
    company.sweep().await;
    company.assert_unknown().await;
}

#[apply(async_test!)]
async fn an_unknown_membership_ends_with_its_group() {
    let company = with_policies().await;
    company.login_ada(json!({"hasgroups": true})).await;

    company.delete("groups/contractors").await;
    assert_eq!(company.granted().await, AS_OUTSIDER);
}

#[apply(async_test!)]
async fn a_removal_by_the_providers_scim_client_holds_before_and_after_expiry() {
    for expires_first in [false, true] {
        let company = with_policies().await;
        company.admin("PUT", PROVIDER, json!({"scimClient": "hr"})).await;
        let user = company.provision("ada", "7").await;
        company.login_ada(json!({"groups": ["ext"]})).await;
        if expires_first {
            company.let_groups_expire().await;
        }

        let groups = company.scim("GET", "Groups?filter=displayName+eq+%22contractors%22", Value::Null).await;
        let group = format!("Groups/{}", groups.json["Resources"][0]["id"].as_str().expect("an id"));
        let removal =
            json!({"op": "remove", "path": "members", "value": [{"value": user.trim_start_matches("Users/")}]});
        company.scim("PATCH", &group, json!({"Operations": [removal]})).await;

        company.let_groups_expire().await;
        assert_eq!(company.granted().await, AS_OUTSIDER);
    }
}

#[apply(async_test!)]
async fn the_help_desk_cannot_take_over_an_absent_administrator() {
    let company = with_policies().await;
    company.server.create_group("/alpha", "contractors", &[], &["RealmAdmin"]).await;
    company.server.create_user("/alpha", "hal").await;
    company.server.create_group("/alpha", "desk", &["hal"], &["HelpDesk"]).await;

    let set_password = async || {
        let session = company.server.session(&company.realm, Kind::User, "hal").await;
        let request = company.server.rest("PUT", "/alpha/users/ada").session(&session);
        request.json(json!({"userpassword": "chosen by the help desk"})).send().await.status
    };

    company.login_ada(json!({"groups": ["ext"]})).await;
    company.let_groups_expire().await;
    assert_eq!(set_password().await, 403);

    let session = company.server.session(&company.realm, Kind::User, "hal").await;
    let lock =
        company.server.rest("PUT", "/alpha/users/ada").session(&session).json(json!({"inetUserStatus": ["Inactive"]}));
    assert_eq!(lock.send().await.status, 200);
    company.admin("PUT", "users/ada", json!({"inetUserStatus": ["Active"]})).await;

    company.login_ada(json!({"groups": []})).await;
    assert_eq!(set_password().await, 200);
}

#[apply(async_test!)]
async fn scim_can_only_deactivate_a_user_who_may_be_an_administrator() {
    let deactivation = json!({"Operations": [{"op": "replace", "path": "active", "value": false}]});

    for (method, body, status) in [("PATCH", deactivation, 200), ("DELETE", Value::Null, 403)] {
        let company = with_policies().await;
        company.server.create_group("/alpha", "contractors", &[], &["RealmAdmin"]).await;
        company.login_ada(json!({"_claim_names": {"groups": "src1"}})).await;

        let users = company.scim("GET", "Users", Value::Null).await;
        let user = format!("Users/{}", users.json["Resources"][0]["id"].as_str().expect("an id"));

        assert_eq!(company.scim_status(method, &user, body).await, status, "{method}");
        assert_eq!(company.scim("GET", &user, Value::Null).await.json["active"], false, "{method}");

        let activation = json!({"Operations": [{"op": "replace", "path": "active", "value": true}]});
        assert_eq!(company.scim_status("PATCH", &user, activation).await, 403, "{method}");
    }
}

#[apply(async_test!)]
async fn finalization_announces_whose_memberships_become_unknown() {
    let company = with_policies().await;
    company.admin("PUT", PROVIDER, json!({"scopes": ["openid", "email", "groups"]})).await;
    company.server.set_format_level(6).await;
    company.login_ada(json!({"groups": ["ext"]})).await;
    assert!(finalization::changes(&company.server.app).await.is_empty());

    company.let_groups_expire().await;
    assert_eq!(company.granted().await, AS_OUTSIDER);

    for level in [6, 5] {
        company.server.set_format_level(level).await;

        let findings = finalization::changes(&company.server.app).await;
        assert!(findings.iter().any(|finding| finding.risk.contains("never readable: ada")), "{findings:?}");
    }

    company.server.set_format_level(7).await;
    company.sweep().await;
    company.assert_unknown().await;
}

#[apply(async_test!)]
async fn a_first_login_that_asks_for_a_name_keeps_the_response() {
    let overage = json!({"sub": "7", "_claim_names": {"groups": "src1"}});

    for (claims, granted) in [(overage, ""), (json!({"sub": "7", "groups": []}), AS_OUTSIDER)] {
        let company = with_policies().await;
        let plan: [Plan<'_>; 3] = [
            (
                "provider",
                "SocialProviderHandlerNode",
                json!({}),
                &[("ACCOUNT_EXISTS", "SUCCESS"), ("NO_ACCOUNT", "name")],
            ),
            ("name", "ValidatedUsernameNode", json!({}), &[("outcome", "create")]),
            ("create", "CreateObjectNode", json!({}), &[("CREATED", "SUCCESS"), ("FAILURE", "FAILURE")]),
        ];
        company.server.tree_with(&company.realm, "Asking", &plan, json!({})).await;

        let step = company.return_from_provider("Asking", claims).await;
        let answers = crate::support::journeys::filled_in(&step, &[json!("ada")]);
        assert_eq!(company.server.authenticate_in(REALM, "").json(answers).send().await.status, 200);

        company.let_groups_expire().await;
        assert_eq!(company.granted().await, granted);
    }
}

#[apply(async_test!)]
async fn a_script_reads_unknown_memberships() {
    let company = with_policies().await;
    // These are `contractors`, and `externals`, which contains it.
    let source =
        "authorized = identity.getUnknownMemberships().size() === 2 && identity.getMemberships('GROUP').isEmpty()";
    let script = json!({"name": "unknown", "context": "POLICY_CONDITION", "language": "JAVASCRIPT", "script": STANDARD.encode(source)});
    let script = company.admin("POST", "scripts?_action=create", script).await;

    let mut policy = company.read("policies/p0").await;
    policy["subject"] = json!({"type": "AuthenticatedUsers"});
    policy["condition"] = json!({"type": "Script", "scriptId": script["_id"]});
    company.admin("PUT", "policies/p0", policy).await;

    company.login_ada(json!({"groups": ["ext"]})).await;
    assert_eq!(company.granted().await, "");

    company.let_groups_expire().await;
    assert_eq!(company.granted().await, AS_MEMBER);
}
