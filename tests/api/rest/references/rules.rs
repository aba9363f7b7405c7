//! Access rules, owners, teams, access requests and the settings of clients.

use super::*;
use crate::support::oauth2::ALPHA;
use quorate_app::app::difference::DocumentDifference;
use quorate_raft::DocumentKey;

fn stock(more: &Value) -> Value {
    merged(json!({"scopes": ["read", "write"]}), more)
}

/// Returns an API that refers to one group in every possible place.
fn stock_of_group(group: &str) -> Value {
    let rule = json!({"client": "web", "group": group, "scopes": ["read"]});
    stock(&json!({"access": [rule], "forwardGroups": [group], "owners": [{"group": group}]}))
}

impl Realm {
    /// Writes an object, and returns whether `plan` would show that as a change.
    async fn changes(&self, kind: Kind, id: &str, path: &str, body: Value) -> bool {
        let key = DocumentKey::new(&"/alpha".into(), kind, id);
        let stored = || self.server.app.views().entry(&key).expect("a document").document.body.clone();

        let before = stored();
        self.send("PUT", path, body).await;
        !DocumentDifference::between(&self.server.app, &key, Some(&*before), Some(&*stored())).is_none()
    }

    /// Signs the user with this id in to `web`. Returns the access token; `None` if the client does not admit the user.
    async fn sign_in(&self, user: &str, scope: &str) -> Option<String> {
        let session = self.server.alpha_session(user).await;
        let response = self.server.allow(&session, "web", scope, &[]).await.redirected(CALLBACK);
        if let Some(error) = response.get("error") {
            assert_eq!(error, "access_denied");
            return None;
        }
        Some(self.server.redeem("web", &response["code"], &[]).await.field("access_token"))
    }

    async fn roles(&self, user: &str) -> Value {
        let token = self.sign_in(user, "read").await.expect("the client admits the user");
        self.server.introspect("web", &token).await["roles"].take()
    }

    async fn setting(&self, name: &str) -> Value {
        self.get(&format!("{CLIENTS}/web")).await[OPENID][name]["value"].take()
    }
}

#[apply(async_test!)]
async fn an_api_stays_with_its_group_when_another_one_takes_the_name() {
    let realm = Realm::new().await;
    let former = realm.group("payroll", &realm.user("ada").await).await;
    let next = realm.group("payroll-2027", &realm.user("bob").await).await;
    realm.send("PUT", "apis/stock", stock_of_group("Payroll")).await;

    realm.rename_group(&former, "payroll-former").await;
    assert!(!realm.changes(Kind::Api, "stock", "apis/stock", stock_of_group("Payroll")).await, "the unchanged file");
    assert_eq!(realm.finding().await, "");

    realm.rename_group(&next, "payroll").await;
    assert_eq!(realm.allowed("ada").await, json!(["read"]));
    assert_eq!(realm.allowed("bob").await, json!([]));
    assert!(realm.finding().await.contains("API stock (the former group Payroll is now payroll-former)"));

    let shown = realm.get("apis/stock").await;
    for member in ["access", "forwardGroups", "owners"] {
        assert_eq!(shown[member], stock_of_group("payroll-former")[member], "{member}");
    }
    let explained = realm.send("POST", "apis/stock?_action=explain", json!({"client": "web", "user": "ada"})).await;
    assert_eq!(explained["explanations"][0]["policies"][0]["rule"], shown["access"][0]);

    let token = realm.sign_in("ada", "api://stock/read").await.expect("a token");
    let check = realm.server.get(&format!("{ALPHA}/apis/stock/forward-auth")).bearer(&token).send().await;
    assert_eq!(check.header("X-Auth-Groups"), Some("payroll-former"));

    assert!(!realm.changes(Kind::Api, "stock", "apis/stock", shown).await, "what was read");
    assert_eq!(realm.finding().await, "");

    assert!(realm.changes(Kind::Api, "stock", "apis/stock", stock_of_group("payroll")).await);
    assert_eq!(realm.allowed("ada").await, json!([]));
    assert_eq!(realm.allowed("bob").await, json!(["read"]));
}

#[apply(async_test!)]
async fn rules_and_tests_stay_with_their_user() {
    let realm = Realm::new().await;
    let api = |user: &str| {
        let rule = json!({"client": "web", "user": user, "scopes": ["read"]});
        let test = json!({"client": "web", "user": user, "method": "GET", "path": "/items", "expect": "allow"});
        stock(&json!({"access": [rule], "tests": [test], "routes": [{"path": "/*", "scopes": ["read"]}]}))
    };
    let first = realm.user("sam").await;
    realm.send("PUT", "apis/stock", api("sam")).await;

    realm.rename_user(&first, "samuel").await;
    let second = realm.user("sam").await;
    assert_eq!(realm.allowed("samuel").await, json!(["read"]));
    assert_eq!(realm.allowed("sam").await, json!([]));
    assert_eq!(realm.get("apis/stock").await["tests"], api("samuel")["tests"]);
    assert_eq!(realm.send("POST", "apis/stock?_action=test", json!({})).await["failures"], json!([]));

    // The file of a later holder also keeps its meaning through a rename.
    assert_eq!(realm.send("PUT", "apis/stock", api("sam")).await["access"], api("sam")["access"]);
    realm.rename_user(&second, "samantha").await;
    assert!(!realm.changes(Kind::Api, "stock", "apis/stock", api("sam")).await);
    assert_eq!(realm.allowed("samantha").await, json!(["read"]));
    assert_eq!(realm.allowed("samuel").await, json!([]));
}

#[apply(async_test!)]
async fn a_rule_for_a_user_who_is_renamed_to_an_asterisk_is_not_for_all_users() {
    let realm = Realm::new().await;
    let sam = realm.user("sam").await;
    realm.user("bob").await;
    let rule = json!({"client": "web", "user": "sam", "scopes": ["read"]});
    realm.send("PUT", "apis/stock", stock(&json!({"access": [rule]}))).await;

    realm.rename_user(&sam, "*").await;
    let shown = realm.get("apis/stock").await;
    assert_eq!(shown["access"][0]["user"], "sam~~1");

    realm.send("PUT", "apis/stock", shown).await;
    assert_eq!(realm.allowed("bob").await, json!([]));
}

#[apply(async_test!)]
async fn teams_and_access_requests_stay_with_their_groups() {
    let realm = Realm::new().await;
    let former = realm.group("shop", &realm.user("ada").await).await;
    realm.send("PUT", "teams/shop", json!({"prefix": "shop-", "members": [{"group": "shop"}]})).await;
    realm.send("PUT", "apis/stock", stock(&json!({}))).await;
    let request = json!({"api": "stock", "client": "web", "group": "shop", "scopes": ["read"], "reason": "Orders"});
    let request = realm.send("POST", "access-requests?_action=create", request).await;
    let path = format!("access-requests/{}", request["_id"].as_str().expect("an id"));

    realm.rename_group(&former, "store").await;
    realm.group("shop", &realm.user("bob").await).await;

    assert_eq!(realm.get("teams/shop").await["members"], json!([{"group": "store"}]));
    for (user, status) in [("ada", 200), ("bob", 403)] {
        let session = realm.server.alpha_session(user).await;
        assert_eq!(realm.server.rest("GET", "/alpha/teams/shop").session(&session).send().await.status, status);
    }

    assert_eq!(realm.get(&path).await["rule"]["group"], "store");
    realm.send("POST", &format!("{path}?_action=approve"), json!({})).await;
    assert_eq!(realm.allowed("ada").await, json!(["read"]));
    assert_eq!(realm.allowed("bob").await, json!([]));

    let finding = realm.finding().await;
    assert!(finding.contains("team shop") && !finding.contains("API stock"), "{finding}");
}

#[apply(async_test!)]
async fn the_settings_of_a_client_follow_a_rename_and_admit_no_successor() {
    let realm = Realm::new().await;
    let staff = realm.group("staff", &realm.user("ada").await).await;
    let settings = json!({"allowedGroups": ["staff"], "roleGroups": ["staff", "staff=user", "role/*"]});
    realm.put_client("web", json!({OPENID: settings})).await;
    assert_eq!(realm.roles("ada").await, json!(["staff", "user"]));

    realm.rename_group(&staff, "role/crew").await;
    assert_eq!(realm.roles("ada").await, json!(["crew", "role/crew", "user"]));
    assert_eq!(realm.setting("roleGroups").await, json!(["role/crew", "role/crew=user", "role/*"]));

    realm.scim("DELETE", &format!("Groups/{staff}"), json!({})).await;
    realm.group("staff", &realm.user("bob").await).await;
    assert_eq!(realm.sign_in("bob", "read").await, None);
    assert!(realm.finding().await.contains("client web (the former group staff is deleted)"));

    let shown = realm.setting("allowedGroups").await;
    assert_eq!(shown, json!(["staff~~0"]));
    realm.put_client("web", json!({OPENID: {"allowedGroups": shown}})).await;
    assert_eq!(realm.sign_in("bob", "read").await, None);

    realm.put_client("web", json!({OPENID: settings})).await;
    assert_eq!(realm.roles("bob").await, json!(["staff", "user"]));
    assert_eq!(realm.setting("allowedGroups").await, json!(["staff"]));
}

#[apply(async_test!)]
async fn an_inherited_setting_means_the_next_holder_of_a_name() {
    const AGENT_GROUP: &str = "realm-config/agents/groups/OAuth2Client/internal";
    let realm = Realm::new().await;
    let settings = json!({OPENID: {"allowedGroups": ["staff"]}});
    realm.send("PUT", AGENT_GROUP, settings.clone()).await;
    let heir =
        json!({"coreOAuth2ClientConfig": {"agentgroup": "internal"}, OPENID: {"allowedGroups": {"inherited": true}}});
    realm.put_client("web", heir).await;

    let crew = realm.group("crew", &realm.user("ada").await).await;
    assert_eq!(realm.sign_in("ada", "read").await, None);

    realm.rename_group(&crew, "staff").await;
    assert!(realm.sign_in("ada", "read").await.is_some());
    assert!(!realm.changes(Kind::AgentGroup, "OAuth2Client/internal", AGENT_GROUP, settings).await);

    realm.rename_group(&crew, "alumni").await;
    realm.group("staff", &realm.user("bob").await).await;
    assert!(realm.sign_in("ada", "read").await.is_some());
    assert_eq!(realm.sign_in("bob", "read").await, None);
    assert_eq!(realm.setting("allowedGroups").await, json!(["alumni"]));
    assert_eq!(realm.get(AGENT_GROUP).await[OPENID]["allowedGroups"], json!(["alumni"]));
}
