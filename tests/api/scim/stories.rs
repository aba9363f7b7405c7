//! An employee's whole life, with the requests that Entra ID and Okta document.

use super::*;
use crate::support::{
    browser::Browser,
    journeys::Plan,
    oauth2::{CALLBACK, merged},
    provider::{self, FakeProvider},
};

const ORIGIN: &str = "https://am.example.com:8443";
const USER: &str = "urn:ietf:params:scim:schemas:core:2.0:User";
const GROUP: &str = "urn:ietf:params:scim:schemas:core:2.0:Group";
const ADA: &str = "ada@example.com";
const RENAMED: &str = "lovelace@example.com";

/// A realm whose users come from one identity provider. The groups `sales` and `finance` each have an API of their name.
struct Company {
    scim: Provider,
    login: FakeProvider,
}

/// A person at the provider, with the claims of the ID token. Its profile endpoint knows only `sub`.
struct Person(Value);

impl Company {
    async fn new(client: &str, settings: Value) -> Self {
        let scim = Provider::on(provider::setup().await, client).await;
        let server = &scim.server;
        let login = FakeProvider::open(server).await;
        login.join(server, "/alpha", "employer", settings).await;

        let plan: [Plan<'_>; 2] = [
            ("idp", "SocialProviderHandlerNode", json!({}), &[("ACCOUNT_EXISTS", "SUCCESS"), ("NO_ACCOUNT", "create")]),
            ("create", "CreateObjectNode", json!({}), &[("CREATED", "SUCCESS"), ("FAILURE", "FAILURE")]),
        ];
        server.tree_with(&"/alpha".into(), "Employees", &plan, json!({})).await;
        server.client("/alpha", "web", json!({"coreOAuth2ClientConfig": {"scopes": ["openid", "profile"]}})).await;

        let company = Self { scim, login };
        company.set("realm-config/authentication", json!({"core": {"orgConfig": "Employees"}})).await;
        company
    }

    async fn set(&self, path: &str, body: Value) {
        let response = self.scim.server.admin_send("PUT", &format!("/alpha/{path}"), body).await;
        assert!(response.status < 300, "{path}: {}", response.text);
    }

    async fn profile(&self, name: &str) -> Value {
        self.scim.server.admin_get(&format!("/alpha/users/{name}")).await.json
    }

    /// Creates a group and its API, and returns the group's path.
    async fn department(&self, name: &str) -> String {
        assert_eq!(self.scim.count("Groups", &format!("displayName eq \"{name}\"")).await, 0);
        let group = self.scim.create("Groups", json!({"schemas": [GROUP], "displayName": name, "members": []})).await;

        let api = json!({"scopes": ["read"], "access": [{"client": "web", "group": name, "scopes": ["read"]}]});
        self.set(&format!("apis/{name}"), api).await;
        group
    }

    async fn patch(&self, path: &str, operations: Value) {
        let response = self.scim.patch(path, operations).await;
        assert!(response.status < 300 && response.header("warning").is_none(), "{}", response.text);
    }

    /// Signs in through the provider in a new browser. Returns the access token, if the application gets one.
    async fn sign_in(&self, person: &Person, scope: &str) -> Option<String> {
        let server = &self.scim.server;
        let browser = Browser::new(server);
        let request = [("client_id", "web"), ("response_type", "code"), ("redirect_uri", CALLBACK), ("scope", scope)];
        let mut page = browser.open(&format!("{ALPHA}/authorize?{}", form(&request))).await;
        let mut has_visited_provider = false;

        for _ in 0..20 {
            let target = page.leads_to().to_owned();
            page = if target.starts_with(CALLBACK) {
                let code = page.redirected(CALLBACK).remove("code")?;
                let tokens = server.redeem("web", &code, &[]).await;
                return tokens.json["access_token"].as_str().map(str::to_owned);
            } else if target.starts_with(&self.login.url) {
                has_visited_provider = true;
                let back = self.login.sign_in_as(&target, &json!({"sub": person.0["sub"]}), &person.0);
                browser.open(back.trim_start_matches(ORIGIN)).await
            } else if !target.is_empty() {
                browser.open(target.trim_start_matches(ORIGIN)).await
            } else if page.action.contains("/authorize") {
                browser.fill(&page, &[("decision", "allow")]).await
            } else {
                assert!(has_visited_provider, "{}", page.shown());
                return None;
            };
        }
        panic!("the redirects do not end");
    }

    /// Returns the `sub` and the name under which applications know a person.
    async fn identity(&self, person: &Person) -> Option<(String, String)> {
        let token = self.sign_in(person, "openid profile").await?;
        let claims = self.scim.server.get(&format!("{ALPHA}/userinfo")).bearer(&token).send().await;
        Some((claims.field("sub"), claims.field("preferred_username")))
    }

    async fn passes_gateway(&self, token: &str, api: &str) -> bool {
        let check = self.scim.server.get(&format!("{ALPHA}/apis/{api}/ext-authz/")).bearer(token).send().await;
        assert!([200, 401, 403].contains(&check.status), "{}", check.text);
        check.status == 200
    }

    /// Returns a token with which a person has passed the gateway of an API.
    async fn enter(&self, person: &Person, api: &str) -> Option<String> {
        let token = self.sign_in(person, &format!("api://{api}/read")).await?;
        self.passes_gateway(&token, api).await.then_some(token)
    }

    async fn set_status(&self, name: &str, status: &str) {
        self.set(&format!("users/{name}"), json!({"inetUserStatus": status})).await;
    }

    /// Checks that the successor of the leaver at the path `leaver` has inherited nothing but the name.
    async fn assert_is_another_person(&self, successor: &Person, leaver: &str, leaver_sub: &str) {
        assert_ne!(self.scim.find(RENAMED).await.expect("a user"), leaver);
        let (sub, name) = self.identity(successor).await.expect("a login");
        assert_ne!(sub, leaver_sub);
        assert_eq!(name, RENAMED);
        assert_eq!(self.enter(successor, "finance").await, None);
    }

    /// Checks that late requests for a deleted leaver do not reach the successor.
    async fn assert_is_gone(&self, leaver: &str, successor: &Person) {
        let late = self.scim.patch(leaver, json!([{"op": "replace", "path": "active", "value": false}])).await;
        assert_eq!(late.status, 404);
        assert_eq!(self.scim.send("DELETE", leaver, Value::Null).await.status, 404);
        assert!(self.identity(successor).await.is_some());
    }
}

#[apply(async_test!)]
async fn an_employee_in_entra_id_joins_moves_and_leaves() {
    const OID: &str = "6f1c2b7e-41d9-4a53-8c0e-2d7b9a35e614";
    const NEXT_OID: &str = "b83d04a9-7c15-4e62-9f38-51a6c0e7d2f4";

    let it = Company::new("entra", json!({"scimClient": "entra", "authenticationIdKey": "oid"})).await;
    let person = |oid: &str| Person(json!({"sub": format!("pairwise-{oid}"), "oid": oid, "preferred_username": "ada"}));
    let user = |oid: &str, name: &str| {
        json!({"schemas": [USER, ENTERPRISE], "externalId": oid, "userName": name, "active": true, "roles": [],
            "emails": [{"primary": true, "type": "work", "value": name}], "meta": {"resourceType": "User"},
            "name": {"familyName": "Byron", "givenName": "Ada"}, (ENTERPRISE): {"department": "Sales"}})
    };
    let replace = |path: &str, value: &str| json!({"op": "Replace", "path": path, "value": value});
    let rename = |name: &str| [replace("userName", name), replace("emails[type eq \"work\"].value", name)];
    let ada = person(OID);

    // Ada joins. A login before that creates no account.
    assert_eq!(it.identity(&ada).await, None);
    assert_eq!(it.scim.find(ADA).await, None);
    let path = it.scim.create("Users", user(OID, ADA)).await;
    let sales = it.department("sales").await;
    let finance = it.department("finance").await;
    let member = |op: &str| json!([{"op": op, "path": "members", "value": [{"$ref": null, "value": id(&path)}]}]);
    it.patch(&sales, member("Add")).await;

    let (sub, name) = it.identity(&ada).await.expect("a login");
    assert_eq!(name, ADA);
    let token = it.enter(&ada, "sales").await.expect("access");
    assert_eq!(it.scim.get("Users").await["totalResults"], 1);

    // She moves to another department.
    it.patch(&path, json!([replace(&format!("{ENTERPRISE}:department"), "Finance")])).await;
    it.patch(&sales, member("Remove")).await;
    it.patch(&finance, member("Add")).await;
    assert_eq!(it.profile(ADA).await["departmentNumber"], json!(["Finance"]));
    assert!(!it.passes_gateway(&token, "sales").await);
    let token = it.enter(&ada, "finance").await.expect("access");

    // Her name changes.
    it.patch(&path, json!(rename(RENAMED))).await;
    assert_eq!(it.identity(&ada).await, Some((sub.clone(), RENAMED.to_owned())));
    assert!(it.passes_gateway(&token, "finance").await);
    assert_eq!(it.scim.find(ADA).await, None);
    assert_ne!(it.scim.create("Users", user("another", ADA)).await, path);

    // An administrator's lock outlasts a routine update.
    it.set_status(RENAMED, "Inactive").await;
    it.patch(&path, json!([replace("title", "Controller"), replace("active", "True")])).await;
    assert!(!it.passes_gateway(&token, "finance").await);
    assert_eq!(it.identity(&ada).await, None);
    it.set_status(RENAMED, "Active").await;
    let token = it.enter(&ada, "finance").await.expect("access");

    // She leaves. Entra ID puts the object id before the name of a deleted user.
    let [name, address] = rename(&format!("{}{RENAMED}", OID.replace('-', "")));
    it.patch(&path, json!([replace("active", "False"), name, address])).await;
    assert!(!it.passes_gateway(&token, "finance").await);
    assert_eq!(it.identity(&ada).await, None);

    // A new employee gets her name, before Entra ID deletes her for good.
    let successor = person(NEXT_OID);
    assert_eq!(it.scim.find(RENAMED).await, None);
    it.scim.create("Users", user(NEXT_OID, RENAMED)).await;
    it.assert_is_another_person(&successor, &path, &sub).await;

    assert_eq!(it.scim.send("DELETE", &path, Value::Null).await.status, 204);
    assert_eq!(it.scim.finding("scimWrites").await, None);
    it.assert_is_gone(&path, &successor).await;
    assert_eq!(it.identity(&ada).await, None);
}

#[apply(async_test!)]
async fn an_employee_in_okta_joins_moves_and_leaves() {
    let it = Company::new("okta", json!({"scimClient": "okta"})).await;
    let person = |id: &str| Person(json!({"sub": id, "preferred_username": "ada"}));
    let user = |id: &str, name: &str| {
        json!({"schemas": [USER], "userName": name, "name": {"givenName": "Ada", "familyName": "Byron"},
            "emails": [{"primary": true, "value": name, "type": "work"}], "displayName": "Ada Byron", "locale": "en-US",
            "externalId": id, "groups": [], "password": PASSWORD, "active": true})
    };
    let set_active = |active: bool| json!([{"op": "replace", "value": {"active": active}}]);
    let ada = person("00u1");

    // Ada joins. The placeholder in `password` does not sign her in.
    assert_eq!(it.scim.find(ADA).await, None);
    let path = it.scim.create("Users", user("00u1", ADA)).await;
    assert_eq!(it.scim.server.sign_in("/alpha", "ldapService", ADA, PASSWORD).await.status, 401);
    let sales = it.department("sales").await;
    let finance = it.department("finance").await;
    let join = json!([{"op": "add", "path": "members", "value": [{"value": id(&path), "display": ADA}]}]);
    it.patch(&sales, join.clone()).await;

    let (sub, name) = it.identity(&ada).await.expect("a login");
    assert_eq!(name, ADA);
    let token = it.enter(&ada, "sales").await.expect("access");
    assert_eq!(it.scim.get("Users?startIndex=1&count=100").await["totalResults"], 1);

    // Okta reads a user, and sends it back with its changes.
    let update = async |changes: Value| {
        let response = it.scim.send("PUT", &path, merged(it.scim.get(&path).await, &changes)).await;
        assert!(response.status == 200 && response.header("warning").is_none(), "{}", response.text);
    };

    // She moves to another department.
    update(json!({(ENTERPRISE): {"department": "Finance"}})).await;
    it.patch(&sales, json!([{"op": "remove", "path": format!("members[value eq \"{}\"]", id(&path))}])).await;
    it.patch(&finance, json!([{"op": "replace", "value": {"id": id(&finance), "displayName": "finance"}}])).await;
    it.patch(&finance, join).await;
    assert_eq!(it.profile(ADA).await["departmentNumber"], json!(["Finance"]));
    assert!(!it.passes_gateway(&token, "sales").await);
    let token = it.enter(&ada, "finance").await.expect("access");

    // Her name changes.
    update(json!({"userName": RENAMED, "emails": [{"primary": true, "value": RENAMED, "type": "work"}]})).await;
    assert_eq!(it.identity(&ada).await, Some((sub.clone(), RENAMED.to_owned())));
    assert!(it.passes_gateway(&token, "finance").await);
    assert_eq!(it.scim.find(ADA).await, None);

    // An administrator's lock outlasts routine updates, and they do not outlast the lock.
    it.set_status(RENAMED, "Inactive").await;
    update(json!({"title": "Controller", "active": true})).await;
    update(json!({"locale": "en-GB"})).await;
    assert!(!it.passes_gateway(&token, "finance").await);
    assert_eq!(it.identity(&ada).await, None);
    it.set_status(RENAMED, "Active").await;
    let token = it.enter(&ada, "finance").await.expect("access");

    // She leaves.
    it.patch(&path, set_active(false)).await;
    assert!(!it.passes_gateway(&token, "finance").await);
    assert_eq!(it.identity(&ada).await, None);

    // Okta deletes no users, so it finds her account for a new employee with her name.
    let successor = person("00u2");
    assert_eq!(it.scim.find(RENAMED).await.as_ref(), Some(&path));
    assert_eq!(it.scim.send("PUT", &path, user("00u2", RENAMED)).await.status, 409);
    it.patch(&path, set_active(true)).await;
    assert_eq!(it.scim.send("PUT", &path, user("00u2", RENAMED)).await.status, 409);
    assert_eq!(it.identity(&successor).await, None);
    assert!(it.scim.finding("scimWrites").await.expect("a finding").contains("another externalId"));

    // An administrator deletes that account, and assigns the new employee again.
    assert_eq!(it.scim.server.admin("DELETE", &format!("/alpha/users/{RENAMED}")).send().await.status, 200);
    assert_eq!(it.scim.find(RENAMED).await, None);
    it.scim.create("Users", user("00u2", RENAMED)).await;
    it.assert_is_another_person(&successor, &path, &sub).await;
    it.assert_is_gone(&path, &successor).await;
}
