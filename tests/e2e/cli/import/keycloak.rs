//! An import of a Keycloak realm grants no more than Keycloak did.

use super::{fixture, run, text};
use crate::harness::{Cluster, merge, shared::OwnRealm};
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use reqwest::{Method, Url};
use serde_json::{Value, json};
use std::{fs, process::Output};

const PASSWORD: &str = "correct horse";
const CALLBACK: &str = "https://wiki.example.com/cb";
const PROVIDER: &str = "realm-config/services/oauth-oidc";
const WIKI: &str = "realm-config/agents/OAuth2Client/wiki";

/// Realm that receives the imports.
struct Realm {
    cluster: Cluster,
    admin: String,
    /// Value for `--realm`.
    name: String,
    /// Its part of a URL.
    path: String,
}

impl Realm {
    async fn top_level() -> Self {
        let cluster = Cluster::single().await;
        let admin = cluster.admin(0).await;
        Self { cluster, admin, name: "/".into(), path: "root".into() }
    }

    async fn new() -> Self {
        let OwnRealm { cluster, admin, name } = OwnRealm::new().await;
        Self { cluster, admin, path: format!("root/realms/{name}"), name }
    }

    /// Imports a directory with these files.
    fn import(&self, files: &[&Value], options: &[&str]) -> Output {
        let directory = tempfile::tempdir().unwrap();
        for (number, content) in files.iter().enumerate() {
            fs::write(directory.path().join(format!("{number}.json")), content.to_string()).unwrap();
        }

        let command = ["import", "--realm", &self.name, directory.path().to_str().unwrap()];
        run(&self.cluster, 0, &[&command[..], options].concat())
    }

    fn import_successfully(&self, files: &[&Value], options: &[&str]) -> String {
        let output = self.import(files, options);
        assert!(output.status.success(), "{}", text(&output));
        text(&output)
    }

    async fn send(&self, method: Method, resource: &str, body: Value) -> Value {
        self.cluster.administer(0, &self.admin, method, &format!("/json/realms/{}/{resource}", self.path), body).await
    }

    async fn read(&self, resource: &str) -> Value {
        self.send(Method::GET, resource, json!({})).await
    }

    async fn session(&self, user: &str) -> Option<String> {
        self.cluster.login(0, &self.path, user, PASSWORD).await
    }

    fn endpoint(&self, method: Method, name: &str) -> reqwest::RequestBuilder {
        self.cluster.request(0, method, &format!("/oauth2/realms/{}/{name}", self.path))
    }

    async fn as_wiki(&self, endpoint: &str, form: &[(&str, &str)]) -> Value {
        let request = self.endpoint(Method::POST, endpoint).basic_auth("wiki", Some("wiki-secret"));
        request.form(form).send().await.unwrap().json().await.unwrap()
    }

    /// Signs a user in to the client `wiki`.
    async fn tokens(&self, user: &str, scope: &str) -> Value {
        let session = self.session(user).await.expect("the user signs in");
        let form = [
            ("client_id", "wiki"),
            ("response_type", "code"),
            ("redirect_uri", CALLBACK),
            ("scope", scope),
            ("decision", "allow"),
            ("csrf", &session),
        ];
        let request =
            self.endpoint(Method::POST, "authorize").header("Cookie", format!("iPlanetDirectoryPro={session}"));
        let response = request.form(&form).send().await.unwrap();

        let location = Url::parse(response.headers()["location"].to_str().unwrap()).unwrap();
        let (_, code) = location.query_pairs().find(|(name, _)| name == "code").expect("a code");
        let form = [("grant_type", "authorization_code"), ("code", &code), ("redirect_uri", CALLBACK)];
        self.as_wiki("access_token", &form).await
    }

    /// Returns a claim of the ID token, of userinfo and of the access token.
    async fn claim(&self, tokens: &Value, name: &str) -> Value {
        let access_token = tokens["access_token"].as_str().unwrap();
        let userinfo = self.endpoint(Method::GET, "userinfo").bearer_auth(access_token).send().await.unwrap();
        let userinfo: Value = userinfo.json().await.unwrap();
        let introspection = self.as_wiki("introspect", &[("token", access_token)]).await;
        json!([id_token(tokens)[name], userinfo[name], introspection[name]])
    }

    async fn lifetime(&self, token: &Value) -> u64 {
        let introspection = self.as_wiki("introspect", &[("token", token.as_str().unwrap())]).await;
        let now = std::time::UNIX_EPOCH.elapsed().unwrap().as_secs();
        introspection["exp"].as_u64().unwrap() - now
    }
}

fn id_token(tokens: &Value) -> Value {
    let payload = tokens["id_token"].as_str().unwrap().split('.').nth(1).unwrap();
    serde_json::from_slice(&URL_SAFE_NO_PAD.decode(payload).unwrap()).unwrap()
}

fn merged(mut base: Value, more: Value) -> Value {
    merge(&mut base, more);
    base
}

/// Returns a user with the hash of [`PASSWORD`].
fn user(name: &str, more: Value) -> Value {
    let sample: Value = serde_json::from_slice(&fs::read(fixture("users/keycloak.json")).unwrap()).unwrap();
    merged(json!({"username": name, "enabled": true, "credentials": sample["users"][0]["credentials"]}), more)
}

fn wiki(more: Value) -> Value {
    merged(json!({"clientId": "wiki", "secret": "wiki-secret", "redirectUris": [CALLBACK]}), more)
}

fn export(more: Value) -> Value {
    merged(json!({"realm": "shop", "enabled": true}), more)
}

/// Returns an export whose built-in flow requires a one-time password of everybody.
fn export_with_otp() -> Value {
    let executions = ["auth-username-password-form", "auth-otp-form"]
        .map(|authenticator| json!({"authenticator": authenticator, "requirement": "REQUIRED"}));
    let alternatives = json!([
        {"authenticator": "auth-cookie", "requirement": "ALTERNATIVE"},
        {"flowAlias": "forms", "requirement": "ALTERNATIVE"},
    ]);
    export(json!({"authenticationFlows": [
        {"alias": "browser", "builtIn": true, "authenticationExecutions": alternatives},
        {"alias": "forms", "builtIn": true, "authenticationExecutions": executions},
    ]}))
}

#[actix_web::test]
async fn a_second_factor_of_the_built_in_flow_is_required() {
    let realm = Realm::new().await;
    let users = json!({"realm": "shop", "users": [user("ann", json!({}))]});
    let policy = async || realm.read("realm-config/authentication").await["general"]["mfaPolicy"].clone();

    let report = realm.import_successfully(&[&users, &export_with_otp()], &["--dry-run"]);
    assert!(report.contains("setting mfaPolicy: required"), "{report}");
    assert_eq!(policy().await, "off");

    realm.import_successfully(&[&users, &export_with_otp()], &["--strict"]);
    assert_eq!(policy().await, "required");
    assert_eq!(realm.session("ann").await, None);

    realm.import_successfully(&[&users, &export(json!({}))], &["--strict"]);
    assert_eq!(policy().await, "required", "a later import does not lower it");
}

#[actix_web::test]
async fn in_the_top_level_realm_only_the_imported_users_need_the_factor() {
    let realm = Realm::top_level().await;
    let users = json!({"realm": "shop", "users": [user("ann", json!({}))]});

    let output = realm.import(&[&users, &export_with_otp()], &["--strict"]);
    let report = text(&output);
    assert!(!output.status.success() && report.contains("set mfaPolicy to required"), "{report}");
    assert!(report.contains(" 0 failed"), "{report}");
    assert_eq!(realm.session("ann").await, None);
    realm.cluster.admin(0).await;
}

#[actix_web::test]
async fn required_actions_hold_until_they_are_done() {
    let realm = Realm::new().await;
    let with_action = |name, action| user(name, json!({"requiredActions": [action]}));
    let users = [
        user("ann", json!({})),
        with_action("bob", "CONFIGURE_TOTP"),
        with_action("cyd", "VERIFY_EMAIL"),
        with_action("dee", "UPDATE_PASSWORD"),
    ];

    realm.import_successfully(&[&export(json!({"users": users}))], &[]);
    assert!(realm.session("ann").await.is_some());
    for name in ["bob", "cyd", "dee"] {
        assert_eq!(realm.session(name).await, None, "{name}");
    }

    realm.import_successfully(&[&export(json!({"users": [user("cyd", json!({"emailVerified": true}))]}))], &[]);
    assert!(realm.session("cyd").await.is_some());
}

#[actix_web::test]
async fn claims_have_only_the_roles_and_groups_of_their_mappers() {
    let realm = Realm::new().await;
    let mappers = json!([
        {"protocolMapper": "oidc-usermodel-client-role-mapper",
            "config": {"claim.name": "roles", "usermodel.clientRoleMapping.clientId": "wiki", "id.token.claim": "true"}},
        {"protocolMapper": "oidc-group-membership-mapper",
            "config": {"claim.name": "groups", "full.path": "true", "access.token.claim": "true"}},
    ]);
    let export = export(json!({
        "roles": {"realm": [{"name": "admin"}], "client": {"wiki": [{"name": "admin"}]}},
        "groups": [{"name": "staff", "subGroups": [{"name": "sales"}]}],
        "users": [
            user("ann", json!({"realmRoles": ["admin"], "groups": ["/staff/sales"]})),
            user("bob", json!({"clientRoles": {"wiki": ["admin"]}})),
        ],
        "clients": [wiki(json!({"protocolMappers": mappers}))],
    }));
    realm.import_successfully(&[&export], &["--no-token-profile"]);

    let ann = realm.tokens("ann", "openid groups").await;
    assert_eq!(realm.claim(&ann, "roles").await, json!([[], [], null]));
    assert_eq!(realm.claim(&ann, "groups").await, json!([null, null, ["/staff/sales"]]));
    let bob = realm.tokens("bob", "openid").await;
    assert_eq!(realm.claim(&bob, "roles").await, json!([["admin"], ["admin"], null]));
}

#[actix_web::test]
async fn the_default_lifetimes_of_keycloak_apply() {
    let realm = Realm::new().await;
    let export = export(json!({"users": [user("ann", json!({}))], "clients": [wiki(json!({}))]}));

    let output = realm.import(&[&export], &["--strict", "--no-token-profile"]);
    assert!(!output.status.success() && text(&output).contains("a logout does not revoke"), "{}", text(&output));

    let tokens = realm.tokens("ann", "openid").await;
    let claims = id_token(&tokens);
    assert_eq!(claims["exp"].as_u64().unwrap() - claims["iat"].as_u64().unwrap(), 300);
    assert!((240..=301).contains(&realm.lifetime(&tokens["access_token"]).await));
    assert!((1740..=1801).contains(&realm.lifetime(&tokens["refresh_token"]).await));
    assert_eq!(realm.read(PROVIDER).await["coreOAuth2Config"]["maxGrantLifetime"], 36_000);

    realm.send(Method::PUT, PROVIDER, json!({"advancedOAuth2Config": {"tokensEndWithSession": "true"}})).await;
    let report = realm.import_successfully(&[&export], &["--strict"]);
    assert!(report.contains(" 0 created, 0 updated"), "{report}");
}

#[actix_web::test]
async fn an_import_loosens_neither_the_realm_nor_a_client() {
    let realm = Realm::new().await;
    let limits = json!({"accessTokenLifetime": 100, "maxGrantLifetime": 900});
    realm.send(Method::PUT, PROVIDER, json!({"coreOAuth2Config": limits})).await;
    let lockout = json!({"loginFailureLockoutMode": true, "loginFailureCount": 3, "lockoutDuration": 0});
    realm.send(Method::PUT, "realm-config/authentication", json!({"accountlockout": lockout})).await;
    let export =
        export(json!({"bruteForceProtected": true, "ssoSessionIdleTimeout": 600, "clients": [wiki(json!({}))]}));

    realm.import_successfully(&[&export], &[]);
    let mut client = realm.read(WIKI).await;
    assert_eq!(client["coreOAuth2ClientConfig"]["accessTokenLifetime"]["value"], 100);
    client["coreOAuth2ClientConfig"]["refreshTokenLifetime"] = json!(50);
    client["coreOpenIDClientConfig"]["allowedGroups"] = json!(["staff"]);
    client.as_object_mut().unwrap().remove("_rev");
    realm.send(Method::PUT, WIKI, client).await;

    let report = realm.import_successfully(&[&export], &[]);
    assert!(report.contains(" 0 updated") && report.contains("from the file in refreshTokenLifetime"), "{report}");
    assert_eq!(realm.read(WIKI).await["coreOpenIDClientConfig"]["allowedGroups"]["value"], json!(["staff"]));
    assert_eq!(realm.read(PROVIDER).await["coreOAuth2Config"]["maxGrantLifetime"], 900);

    let session = realm.read("realm-config/services/session").await;
    assert_eq!([&session["dynamic"]["maxIdleTime"], &session["dynamic"]["maxSessionTime"]], [10, 120]);
    let lockout = realm.read("realm-config/authentication").await["accountlockout"].clone();
    let values = ["loginFailureCount", "loginFailureDuration", "lockoutDuration"].map(|name| lockout[name].clone());
    assert_eq!(values, [3, 720, 0]);
}

#[actix_web::test]
async fn an_activation_does_not_outlast_a_new_reason_to_close_the_account() {
    let realm = Realm::new().await;
    let import = |more: Value| {
        let tom = merged(user("tom", json!({"requiredActions": ["TERMS_AND_CONDITIONS"]})), more);
        realm.import_successfully(&[&export(json!({"users": [tom]}))], &[])
    };
    import(json!({}));

    for change in [json!({"enabled": false}), json!({"requiredActions": ["VERIFY_EMAIL"]})] {
        realm.send(Method::PUT, "users/tom", json!({"inetUserStatus": "Active"})).await;
        let report = import(json!({}));
        assert!(report.contains("it stays active") && !report.contains("it is inactive"), "{report}");
        assert!(realm.session("tom").await.is_some());

        import(change);
        assert_eq!(realm.session("tom").await, None);
        import(json!({}));
    }
}

#[actix_web::test]
async fn an_import_activates_only_a_user_whose_status_nobody_has_changed() {
    let realm = Realm::new().await;
    let import = |more: Value| {
        let users = ["leaver", "untouched"].map(|name| user(name, more.clone()));
        realm.import_successfully(&[&export(json!({"users": users}))], &[])
    };
    import(json!({"requiredActions": ["TERMS_AND_CONDITIONS"]}));
    for status in ["Active", "Inactive"] {
        realm.send(Method::PUT, "users/leaver", json!({"inetUserStatus": status})).await;
    }

    // The second round closes both in the export first.
    for _ in 0..2 {
        let report = import(json!({}));
        assert_eq!(report.matches("it stays inactive").count(), 1, "{report}");
        assert_eq!(realm.session("leaver").await, None);
        assert!(realm.session("untouched").await.is_some());
        import(json!({"enabled": false}));
    }
}

#[actix_web::test]
async fn a_password_that_keycloak_no_longer_accepts_is_removed() {
    let realm = Realm::new().await;
    let names = ["unused", "rehashed", "own"];
    let import = |users: [Value; 3]| realm.import_successfully(&[&export(json!({"users": users}))], &[]);
    import(names.map(|name| user(name, json!({}))));
    realm.send(Method::PUT, "users/own", json!({"userPassword": "Set-in-this-realm-7"})).await;

    // This export says nothing about credentials.
    import(names.map(|name| json!({"username": name, "enabled": true})));
    assert!(realm.session("rehashed").await.is_some());

    let report = import(names.map(|name| json!({"username": name, "enabled": true, "credentials": []})));
    assert_eq!(report.matches("the password of an earlier import is removed").count(), 2, "{report}");
    assert_eq!(realm.session("unused").await, None);
    assert_eq!(realm.session("rehashed").await, None);
    assert!(realm.cluster.login(0, &realm.path, "own", "Set-in-this-realm-7").await.is_some());

    import(names.map(|name| user(name, json!({}))));
    assert!(realm.session("rehashed").await.is_some());
}

#[actix_web::test]
async fn a_rotated_secret_and_a_removed_grant_do_not_come_back() {
    let realm = Realm::new().await;
    let export = export(json!({"clients": [wiki(json!({"serviceAccountsEnabled": true}))]}));
    realm.import_successfully(&[&export], &[]);

    let mut client = realm.read(WIKI).await;
    client["coreOAuth2ClientConfig"]["userpassword"] = json!("a-rotated-secret");
    client["advancedOAuth2ClientConfig"]["grantTypes"] = json!(["authorization_code"]);
    client.as_object_mut().unwrap().remove("_rev");
    realm.send(Method::PUT, WIKI, client).await;

    // The shorter lifetime makes the import write the client.
    let report = realm.import_successfully(&[&merged(export, json!({"accessTokenLifespan": 60}))], &[]);
    assert!(report.contains("it keeps its secret") && report.contains("from the file in grantTypes"), "{report}");
    assert_eq!(realm.read(WIKI).await["coreOAuth2ClientConfig"]["accessTokenLifetime"]["value"], 60);

    for (secret, error) in [("wiki-secret", "invalid_client"), ("a-rotated-secret", "unauthorized_client")] {
        let request = realm.endpoint(Method::POST, "access_token").basic_auth("wiki", Some(secret));
        let response = request.form(&[("grant_type", "client_credentials")]).send().await.unwrap();
        assert_eq!(response.json::<Value>().await.unwrap()["error"], error);
    }
}

#[actix_web::test]
async fn an_existing_client_that_is_kept_out_is_reported_or_deactivated() {
    let realm = Realm::new().await;
    let import = |client: Value| realm.import_successfully(&[&export(json!({"clients": [wiki(client)]}))], &[]);
    realm.send(Method::PUT, WIKI, json!({"coreOAuth2ClientConfig": {"userpassword": "wiki-secret"}})).await;

    let restricted = json!({"authenticationFlowBindingOverrides": {"browser": "missing"}});
    let report = import(restricted.clone());
    assert!(report.contains("it exists here and keeps working"), "{report}");

    import(merged(restricted, json!({"enabled": false})));
    assert_eq!(realm.read(WIKI).await["coreOAuth2ClientConfig"]["status"]["value"], "Inactive");
}

#[actix_web::test]
async fn the_lockout_of_administrators_is_left_to_them() {
    let realm = Realm::top_level().await;
    let lockout = async || realm.read("realm-config/authentication").await["accountlockout"].clone();
    let before = lockout().await;

    let export = export(json!({"bruteForceProtected": true, "permanentLockout": true, "failureFactor": 3}));
    let report = realm.import_successfully(&[&export], &[]);
    assert!(report.contains("set the account lockout (loginFailureCount 3"), "{report}");
    assert_eq!(lockout().await, before);
}

#[actix_web::test]
async fn a_required_enrollment_can_be_withdrawn() {
    let realm = Realm::new().await;
    let users = [user("bob", json!({"id": "7", "requiredActions": ["CONFIGURE_TOTP"]}))];
    realm.import_successfully(&[&export(json!({"users": users}))], &[]);
    assert_eq!(realm.session("bob").await, None);

    let items = json!({"items": [{"username": "bob", "subject": "7", "secondFactorRequired": false}]});
    assert_eq!(realm.send(Method::POST, "users?_action=import", items).await["results"][0]["result"], "updated");
    assert!(realm.session("bob").await.is_some());
}

#[actix_web::test]
async fn a_deleted_provider_stays_deleted() {
    let realm = Realm::new().await;
    let export = export(json!({"loginWithEmailAllowed": true}));
    realm.import_successfully(&[&export], &["--strict"]);
    realm.send(Method::DELETE, PROVIDER, json!({})).await;

    let report = realm.import_successfully(&[&export], &[]);
    assert!(report.contains("create the realm's OAuth 2.0 provider"), "{report}");
    assert_eq!(realm.endpoint(Method::GET, ".well-known/openid-configuration").send().await.unwrap().status(), 404);
}

#[actix_web::test]
async fn files_that_contradict_each_other_are_rejected() {
    let realm = Realm::new().await;
    let files = [true, false].map(|is_on| export(json!({"verifyEmail": is_on})));

    let output = realm.import(&[&files[0], &files[1]], &[]);
    assert!(!output.status.success() && text(&output).contains("`verifyEmail` differs"), "{}", text(&output));
}
