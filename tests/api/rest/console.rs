//! What the console needs besides the resources that it edits: rights, counts of checks, and relations.

use crate::support::{Response, TestServer};
use quorate_raft::Kind;
use serde_json::{Value, json};

const PROVIDER_TEST: &str = "realm-config/authentication/provider-test";

/// The realm `/alpha`. `hana` is in the team `hr`, `sam` in the team `shop`, and `desk` at the help desk.
struct Company(TestServer);

impl Company {
    async fn new() -> Self {
        let server = TestServer::new().await;
        server.create_realm("alpha").await;
        for user in ["hana", "sam", "desk", "ada"] {
            server.create_user("/alpha", user).await;
        }
        server.create_group("/alpha", "hr", &["hana"], &[]).await;
        server.create_group("/alpha", "shop", &["sam"], &[]).await;
        server.create_group("/alpha", "desk", &["desk"], &["HelpDesk"]).await;
        server.create_group("/alpha", "sales", &["ada"], &[]).await;

        let company = Self(server);
        company.put("groups/staff", json!({"subgroups": ["sales"]})).await;
        for team in ["hr", "shop"] {
            let owners = json!([{"team": team}]);
            let declared = json!({"prefix": format!("{team}-"), "members": [{"group": team}]});
            company.put(&format!("teams/{team}"), declared).await;
            company.put(&format!("apis/{team}-Data"), json!({"scopes": ["read", "write"], "owners": owners})).await;

            let client = json!({"coreOAuth2ClientConfig": {"userpassword": "secret"}, "owners": owners});
            company.put(&format!("realm-config/agents/OAuth2Client/{team}-web"), client).await;
        }
        company
    }

    async fn put(&self, path: &str, body: Value) {
        let response = self.0.admin_send("PUT", &format!("/alpha/{path}"), body).await;
        assert!([200, 201].contains(&response.status), "{path}: {}", response.text);
    }

    async fn get(&self, user: &str, path: &str) -> Response {
        let session = self.0.session_of("/alpha", Kind::User, user).await;
        self.0.rest("GET", &format!("/alpha/{path}")).session(&session).send().await
    }

    async fn post(&self, user: &str, path: &str, body: Value) -> Response {
        let session = self.0.session_of("/alpha", Kind::User, user).await;
        self.0.rest("POST", &format!("/alpha/{path}")).session(&session).json(body).send().await
    }

    async fn admin_post(&self, path: &str, body: Value) -> Response {
        self.0.admin_send("POST", &format!("/alpha/{path}"), body).await
    }
}

#[apply(async_test!)]
async fn the_listed_rights_are_those_that_are_enforced() {
    let company = Company::new().await;
    let areas = [
        ("configuration", "scripts"),
        ("platform", "groups"),
        ("users", "users"),
        ("agents", "realm-config/agents/OAuth2Client"),
        ("apis", "apis"),
        ("policies", "policies"),
        ("applications", "applications"),
        ("resourceTypes", "resourcetypes"),
    ];

    for privilege in ["RealmAdmin", "PolicyAdmin", "AgentAdmin", "ReadOnlyAdmin", "HelpDesk", "ApplicationReadAccess"] {
        let user = privilege.to_lowercase();
        company.0.create_user("/alpha", &user).await;
        company.0.create_group("/alpha", privilege, &[&user], &[privilege]).await;

        let rights = company.get(&user, "serverinfo/caller").await.json["rights"].clone();
        assert_eq!(rights["cluster"], json!([]), "{privilege}");

        for (area, collection) in areas {
            let has = |right: &str| rights[area].as_array().expect("a list").contains(&json!(right));
            let read = company.get(&user, &format!("{collection}?_queryFilter=true")).await;
            let created = company.post(&user, &format!("{collection}?_action=create"), json!({})).await;

            assert_eq!(read.status == 200, has("read"), "{privilege} reads {area}");
            assert_eq!(created.status != 403, has("modify"), "{privilege} changes {area}");
        }
    }

    let of_member = company.get("hana", "serverinfo/caller").await.json;
    assert_eq!(of_member["owns"], json!({"apis": ["hr-Data"], "clients": ["hr-web"]}));
}

#[apply(async_test!)]
async fn a_caller_learns_the_restrictions_of_only_what_it_may_read() {
    let company = Company::new().await;
    company.put("realm-config/agents/OAuth2Client/till", json!({})).await;
    let access = ["hr-web", "till"].map(|client| json!({"client": client, "scopes": ["read"]}));
    let api = json!({"scopes": ["read", "write"], "access": access, "owners": [{"team": "shop"}]});
    company.put("apis/shop-Data", api).await;
    company.put("restrictions/leak", json!({"clients": ["hr-web", "till"]})).await;
    company.put("restrictions/refunds", json!({"apis": ["shop-Data"], "routes": [{"path": "/refunds"}]})).await;

    for (user, expected) in [
        ("sam", json!({"leak": {"shop-Data": ["hr-web", "till"]}, "refunds": {"shop-Data": []}})),
        ("hana", json!({"leak": {"shop-Data": ["hr-web"]}})),
        ("desk", json!({})),
    ] {
        let caller = company.get(user, "serverinfo/caller").await;

        let mut listed = json!({});
        for restriction in caller.json["restrictions"].as_array().into_iter().flatten() {
            listed[restriction["name"].as_str().expect("a name")] = restriction["apis"].clone();
        }
        assert_eq!(listed, expected, "{user}");
    }
}

#[apply(async_test!)]
async fn an_owner_sees_the_checks_of_only_its_apis() {
    let company = Company::new().await;
    for api in ["hr-Data", "hr-Data", "shop-Data"] {
        let check = company.0.get(&format!("/am/oauth2/realms/root/realms/alpha/apis/{api}/ext-authz/items"));
        assert_eq!(check.send().await.status, 401);
    }

    for (period, intervals) in [("hour", 60), ("day", 48)] {
        let checks = company.get("hana", &format!("realm-audit/checks?period={period}")).await.json;
        let denied = checks["apis"]["hr-Data"]["denied"].as_array().expect("a list");

        assert_eq!((denied.len(), denied.iter().filter_map(Value::as_u64).sum::<u64>()), (intervals, 2));
        assert_eq!(checks["apis"].as_object().expect("a map").len(), 1);
        assert_eq!(checks["filteredByOwnership"], true);
    }

    assert!(company.0.admin_get("/alpha/realm-audit/checks").await.json["apis"]["shop-Data"].is_object());
    assert_eq!(company.get("hana", "realm-audit/checks?period=year").await.status, 400);
}

#[apply(async_test!)]
async fn the_reach_of_a_user_follows_subgroups_and_expiry() {
    let company = Company::new().await;
    let access = json!([
        {"client": "shop-web", "group": "staff", "scopes": ["read"]},
        {"client": "shop-web", "user": "ada", "scopes": ["write"], "expires": "2020-01-01"},
        {"client": "shop-web", "group": "hr", "scopes": ["write"]},
        {"client": "shop-web", "scopes": ["write"]},
    ]);
    company.put("apis/hr-Data", json!({"scopes": ["read", "write"], "access": access})).await;

    let question = json!({"user": "ada"});
    let reach = company.admin_post("apis?_action=reachable", question.clone()).await.json;
    let rows = reach["result"].as_array().expect("a list").iter();
    let found: Value = rows.map(|row| json!([row["rule"]["group"], row["granted"], row["expired"]])).collect();
    assert_eq!(found, json!([["staff", ["read"], false], [null, [], true]]));
    assert_eq!(reach["apisWithPolicies"], json!([]));

    for user in ["hana", "desk"] {
        assert_eq!(company.post(user, "apis?_action=reachable", question.clone()).await.status, 403, "{user}");
    }
    assert_eq!(company.admin_post("apis?_action=reachable", json!({"user": "nobody"})).await.status, 404);
}

#[apply(async_test!)]
async fn a_group_lists_its_members_with_their_sources() {
    let company = Company::new().await;
    company.put("groups/sales", json!({"members": {"uniqueMember": ["sam", "ada", "hana"]}})).await;

    let page = company
        .admin_post("realm-audit/groups/sales?_action=relations", json!({"filter": "A", "offset": 2}))
        .await
        .json;
    assert_eq!(page["members"], json!([{"name": "sam", "sources": ["administrator"]}]));
    assert_eq!((&page["matchingMembers"], &page["group"]["ancestors"]), (&json!(3), &json!(["staff"])));

    let all = company
        .admin_post("realm-audit/groups?_action=summarize", json!({"groups": ["staff", "gone", "desk"]}))
        .await
        .json;
    assert_eq!(all["result"][0]["subgroups"], json!([{"name": "sales", "sources": ["administrator"]}]));
    assert_eq!(all["result"][1]["privileges"], json!(["HelpDesk"]));

    assert_eq!(
        company.admin_post("realm-audit/groups?_action=summarize", json!({"groups": vec!["a"; 101]})).await.status,
        400
    );
    for user in ["hana", "desk"] {
        assert_eq!(
            company.post(user, "realm-audit/groups/sales?_action=relations", json!({})).await.status,
            403,
            "{user}"
        );
        assert_eq!(
            company.post(user, "realm-audit/groups?_action=summarize", json!({"groups": []})).await.status,
            403,
            "{user}"
        );
    }
}

#[apply(async_test!)]
async fn the_help_desk_is_told_whom_it_cannot_help() {
    let company = Company::new().await;
    for (user, is_protected) in [("ada", false), ("hana", true), ("desk", true)] {
        let state = company.post("desk", &format!("users/{user}?_action=lockout"), json!({})).await.json;
        let unlocked = company.post("desk", &format!("users/{user}?_action=unlock"), json!({})).await;

        assert_eq!((state["isProtected"] == true, unlocked.status == 403), (is_protected, is_protected), "{user}");
    }

    assert_eq!(company.get("desk", "realm-audit/failed-logins/ada").await.status, 200);
    assert_eq!(company.get("desk", "realm-audit/failed-logins/nobody").await.status, 404);
}

#[apply(async_test!)]
async fn an_approval_can_shorten_a_request_but_not_extend_it() {
    let company = Company::new().await;
    let request =
        json!({"api": "hr-Data", "client": "shop-web", "scopes": ["read"], "reason": "Why", "expires": "2098-01-01"});
    let created = company.post("sam", "access-requests?_action=create", request).await;
    assert_eq!(created.json["clientTeams"], json!(["shop"]));

    let approval = format!("access-requests/{}?_action=approve", created.field("_id"));
    for expires in [json!("2099-01-01"), json!("2020-01-01"), json!(""), json!(7)] {
        assert_eq!(company.post("hana", &approval, json!({"expires": expires})).await.status, 400, "{expires}");
    }

    let approved = company.post("hana", &approval, json!({"expires": "2097-01-01"})).await;
    assert_eq!(approved.json["rule"]["expires"], "2097-01-01T00:00:00Z");
    assert_eq!(company.get("hana", "apis/hr-Data").await.json["access"], json!([approved.json["rule"]]));
}

#[apply(async_test!)]
async fn the_test_of_a_provider_rejects_what_a_login_would_not_use() {
    let company = Company::new().await;
    let plain = json!({"wellKnownEndpoint": "http://127.0.0.1:1/.well-known/openid-configuration"});

    let discovered = company.admin_post(&format!("{PROVIDER_TEST}?_action=discover"), plain).await;
    assert!(discovered.status == 502 && discovered.text.contains("only https"), "{}", discovered.text);

    let started = company.admin_post(&format!("{PROVIDER_TEST}?_action=start"), json!({"provider": "none"})).await;
    assert_eq!(started.status, 404);
}
