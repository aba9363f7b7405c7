//! An owner loosens only what no administrator has tightened.

mod addresses;
mod removals;
mod routes;
mod rules;

use super::*;
use quorate_app::audit::{Audit, TopicSettings};
use quorate_raft::formats;

const CORE: &str = "coreOAuth2ClientConfig";
const ADVANCED: &str = "advancedOAuth2ClientConfig";
const API: &str = "apis/shop-api";
const APP: &str = "realm-config/agents/OAuth2Client/shop-app";
const RESTORES: &str = "restores what an administrator has removed";

/// An object with a loose and with a strict value of one setting.
struct Case {
    path: &'static str,
    name: &'static str,
    loose: Value,
    strict: Value,
}

fn cases() -> Vec<Case> {
    let of_client = |section: &str, name: &'static str, values: Value| {
        let [loose, strict] = [0, 1].map(|index| client(&json!({section: {name: values[index]}})));
        Case { path: APP, name, loose, strict }
    };
    let of_api = |name: &'static str, values: Value| {
        let [loose, strict] = [0, 1].map(|index| api(&json!({name: values[index]})));
        Case { path: API, name, loose, strict }
    };

    vec![
        of_client(CORE, "status", json!(["Active", "Inactive"])),
        of_client(CORE, "clientType", json!(["Public", "Confidential"])),
        of_client(CORE, "loopbackInterfaceRedirection", json!([true, false])),
        of_client(ADVANCED, "tokenEndpointAuthMethod", json!(["client_secret_post", "private_key_jwt"])),
        of_client(ADVANCED, "require_pushed_authorization_requests", json!([false, true])),
        of_client(ADVANCED, "dpop_bound_access_tokens", json!(["false", "true"])),
        of_client(ADVANCED, "dpop_nonce_required", json!(["false", "true"])),
        of_client(ADVANCED, "refreshTokenGracePeriod", json!([60, 5])),
        of_client(ADVANCED, "formerSecretLifetime", json!([3600, 0])),
        of_client("signEncOAuth2ClientConfig", "mTLSCertificateBoundAccessTokens", json!([false, true])),
        of_api("enforcement", json!(["report", "enforce"])),
        Case { loose: api(&json!({})), ..of_api("senderConstraint", json!([null, "dpop"])) },
        Case { strict: api(&json!({})), ..of_api("server", json!(["express", null])) },
        of_api("requireSecondPerson", json!([false, true])),
        of_api("tokenFormat", json!(["jwt", "opaque"])),
        of_api("tokenLifetime", json!([300, 60])),
        of_api("maxStaleSeconds", json!([30, 0])),
        of_api("allowPreflight", json!([true, false])),
        of_api("allowEncodedSlashes", json!([true, false])),
        of_api("allowEncodedDelimiters", json!([true, false])),
    ]
}

async fn as_owner(company: &Company, path: &str, body: &Value) -> Response {
    company.send(&company.sam, "PUT", path, body.clone()).await
}

async fn as_admin(company: &Company, path: &str, body: &Value) -> Response {
    succeeds(company.send(&company.server.admin, "PUT", path, body.clone()).await)
}

fn with_rule(more: Value) -> Value {
    api(&json!({"access": [merged(json!({"client": "hr-app", "scopes": ["read"]}), &more)]}))
}

fn with_routes(routes: &[Value]) -> Value {
    let routes = [routes, &[json!({"path": "/*", "scopes": ["read"]})]].concat();
    api(&json!({"routes": routes}))
}

fn public(path: &str) -> Value {
    json!({"path": path, "public": true})
}

/// Lets the owner write `before`, and an administrator `after`.
async fn remove(company: &Company, path: &str, before: &Value, after: &Value) {
    succeeds(as_owner(company, path, before).await);
    as_admin(company, path, after).await;
}

async fn held(company: &Company, path: &str) -> Value {
    succeeds(company.get(&company.sam, &format!("{path}/holds")).await).json["held"].clone()
}

async fn act(company: &Company, session: &str, path: &str, action: &str, setting: &str) -> Response {
    company.send(session, "POST", &format!("{path}/holds?_action={action}"), json!({"settings": [setting]})).await
}

async fn rotate(company: &Company, session: &str, secret: &str, seconds: u64) -> Response {
    let rotation = json!({"secret": secret, "keepFormerSeconds": seconds});
    company.send(session, "POST", &format!("{APP}/secret?_action=rotate"), rotation).await
}

async fn authenticates(company: &Company, secret: &str) -> bool {
    let form = [("client_id", "shop-app"), ("client_secret", secret), ("token", "none")];
    company.server.post_endpoint("introspect", &form).await.status == 200
}

fn with_secret(secret: &str, overlap: u64) -> Value {
    client(&json!({CORE: {"userpassword": secret}, ADVANCED: {"formerSecretLifetime": overlap}}))
}

pub(super) async fn set_level(server: &TestServer, level: u16) {
    let write = put(formats::key().clone(), Precondition::Any, &json!({"level": level}), Vec::new(), false);
    testing::write(&server.app, vec![write]).await.expect("is written");
}

#[apply(async_test!)]
async fn each_setting_is_loosened_only_by_who_tightened_it() {
    for Case { path, name, loose, strict } in cases() {
        let company = Company::new().await;
        succeeds(as_owner(&company, path, &loose).await);
        succeeds(as_owner(&company, path, &strict).await);
        as_admin(&company, path, &strict).await;
        if name == "status" {
            fails(&as_owner(&company, path, &loose).await, 403, name);
            succeeds(act(&company, &company.server.admin, path, "release", name).await);
        }
        succeeds(as_owner(&company, path, &loose).await);

        as_admin(&company, path, &strict).await;
        let shown = succeeds(company.get(&company.sam, path).await);
        succeeds(as_owner(&company, path, &shown.json).await);
        assert!(!shown.text.contains("_held") && held(&company, path).await.get(name).is_some(), "{name}");
        fails(&as_owner(&company, path, &loose).await, 403, name);
        fails(&company.send(&company.sam, "DELETE", path, Value::Null).await, 403, name);

        as_admin(&company, path, &loose).await;
        succeeds(as_owner(&company, path, &strict).await);
        succeeds(as_owner(&company, path, &loose).await);
        succeeds(company.send(&company.sam, "DELETE", path, Value::Null).await);
    }
}

#[apply(async_test!)]
async fn an_owner_moves_freely_within_a_limit() {
    let company = Company::new().await;
    let with = |lifetime: u64, key: &str| api(&json!({"tokenLifetime": lifetime, "senderConstraint": key}));
    as_admin(&company, API, &with(120, "any")).await;

    succeeds(as_owner(&company, API, &with(60, "dpop")).await);
    succeeds(as_owner(&company, API, &with(120, "any")).await);
    fails(&as_owner(&company, API, &with(121, "any")).await, 403, "holds it at 120");

    as_admin(&company, API, &with(200, "dpop")).await;
    assert_eq!(held(&company, API).await, json!({"tokenLifetime": 200, "senderConstraint": "dpop"}));
    for key in ["any", "mtls"] {
        fails(&as_owner(&company, API, &with(200, key)).await, 403, "senderConstraint");
    }
}

#[apply(async_test!)]
async fn no_other_form_of_a_write_ends_a_hold() {
    let company = Company::new().await;
    let inactive = client(&json!({CORE: {"status": "Inactive"}}));
    let short = api(&json!({"tokenLifetime": 60}));
    as_admin(&company, APP, &inactive).await;
    as_admin(&company, API, &short).await;

    for (path, body) in [(APP, inactive), (API, short)] {
        let forged = merged(body.clone(), &json!({"_held": {"limits": {}}}));
        assert_eq!(as_owner(&company, path, &forged).await.status, 400);

        for owners in [json!([]), json!([{"team": "shop"}])] {
            as_admin(&company, path, &merged(body.clone(), &json!({"owners": owners}))).await;
        }
    }
    succeeds(rotate(&company, &company.sam, "another secret", 0).await);
    succeeds(company.send(&company.sam, "DELETE", &format!("{APP}/tokens"), Value::Null).await);

    fails(&as_owner(&company, APP, &client(&json!({}))).await, 403, "status");
    let patch = json!([{"operation": "remove", "field": "/tokenLifetime"}]);
    fails(&company.send(&company.sam, "PATCH", API, patch).await, 403, "tokenLifetime");
}

#[apply(async_test!)]
async fn an_apply_that_began_before_a_hold_is_not_committed() {
    let company = Company::new().await;
    let send = async |method: &str, path: &str, body: Value| {
        company.server.rest(method, path).session(&company.sam).json(body).send().await
    };
    let begun = succeeds(send("POST", "/global-config/trials?_action=create&purpose=apply", json!({})).await);
    let trial = format!("/global-config/trials/{}", begun.field("_id"));
    let reporting = api(&json!({"enforcement": "report"}));
    succeeds(send("PUT", &format!("{trial}/realms/root/realms/alpha/{API}"), reporting).await);

    succeeds(act(&company, &company.server.admin, API, "hold", "enforcement").await);
    assert_eq!(send("POST", &format!("{trial}?_action=commit"), json!({})).await.status, 409);
}

#[apply(async_test!)]
async fn only_an_administrator_holds_and_releases_a_value() {
    let company = Company::new().await;
    let admin = &company.server.admin;
    fails(&act(&company, admin, APP, "hold", "status").await, 409, "loosest");
    fails(&act(&company, admin, APP, "hold", "enforcement").await, 400, "use status");

    succeeds(as_owner(&company, APP, &client(&json!({CORE: {"status": "Inactive"}}))).await);
    assert_eq!(succeeds(act(&company, admin, APP, "hold", "status").await).json["held"], json!({"status": "Inactive"}));
    for action in ["hold", "release"] {
        assert_eq!(act(&company, &company.sam, APP, action, "status").await.status, 403);
    }
    assert_eq!(company.get(&company.hana, &format!("{APP}/holds")).await.status, 403);
    fails(&as_owner(&company, APP, &client(&json!({}))).await, 403, "status");

    succeeds(act(&company, admin, APP, "release", "status").await);
    succeeds(as_owner(&company, APP, &client(&json!({}))).await);

    succeeds(act(&company, admin, APP, "hold", "formerSecretLifetime").await);
    fails(&rotate(&company, &company.sam, "another secret", 60).await, 403, "keepFormerSeconds");
}

#[apply(async_test!)]
async fn the_suspension_of_an_agent_group_holds() {
    let company = Company::new().await;
    let group = "realm-config/agents/groups/OAuth2Client/all";
    let with_status = |status: Value| client(&json!({CORE: {"agentgroup": "all", "status": status}}));
    as_admin(&company, group, &json!({})).await;
    as_admin(&company, APP, &with_status(json!({"inherited": true}))).await;

    as_admin(&company, group, &json!({CORE: {"status": "Inactive"}})).await;
    fails(&as_owner(&company, APP, &with_status(json!("Active"))).await, 403, "status");
    succeeds(as_owner(&company, APP, &with_status(json!({"inherited": true}))).await);

    as_admin(&company, group, &json!({})).await;
    assert_eq!(held(&company, APP).await, json!({}));
}

#[apply(async_test!)]
async fn a_client_keeps_following_its_agent_group() {
    let company = Company::new().await;
    let group = "realm-config/agents/groups/OAuth2Client/all";
    let with = |scopes: &Value, status: &Value| {
        client(&json!({CORE: {"agentgroup": "all", "scopes": scopes, "status": status}}))
    };
    let inherited = json!({"inherited": true});
    as_admin(&company, group, &json!({CORE: {"scopes": ["payroll"]}})).await;
    as_admin(&company, APP, &with(&inherited, &inherited)).await;

    fails(&as_owner(&company, APP, &with(&json!(["payroll", "email"]), &inherited)).await, 403, "agent group");
    succeeds(as_owner(&company, APP, &with(&json!(["payroll"]), &json!("Active"))).await);

    as_admin(&company, group, &json!({CORE: {"status": "Inactive"}})).await;
    assert!(!company.get(&company.sam, APP).await.text.contains("payroll"));
    assert!(!authenticates(&company, SECRET).await);

    // An owner can still suspend the client, which is no way to a status of its own.
    as_admin(&company, group, &json!({})).await;
    succeeds(as_owner(&company, APP, &with(&inherited, &json!("Inactive"))).await);
    fails(&as_owner(&company, APP, &with(&inherited, &json!("Active"))).await, 403, "status");

    // Nor does it get what the group gets later.
    as_admin(&company, APP, &with(&json!([]), &inherited)).await;
    succeeds(as_owner(&company, APP, &with(&inherited, &inherited)).await);
    as_admin(&company, group, &json!({CORE: {"scopes": ["payroll"]}})).await;
    assert!(!company.get(&company.sam, APP).await.text.contains("payroll"));
}

#[apply(async_test!)]
async fn inherited_numbers_and_the_uris_of_a_trusted_client_stay_with_the_group() {
    let company = Company::new().await;
    let own = "https://www.shop.example.com/cb";
    let with = |uris: Value, overlap: Value| {
        client(&json!({
            CORE: {"agentgroup": "all", "redirectionUris": uris},
            ADVANCED: {"isConsentImplied": true, "formerSecretLifetime": overlap},
        }))
    };
    let group = json!({CORE: {"redirectionUris": [CALLBACK, own]}, ADVANCED: {"formerSecretLifetime": 3600}});
    as_admin(&company, "realm-config/agents/groups/OAuth2Client/all", &group).await;
    as_admin(&company, APP, &with(json!({"inherited": true}), json!({"inherited": true}))).await;

    succeeds(as_owner(&company, APP, &with(json!([own, CALLBACK]), json!(3600))).await);
    fails(&as_owner(&company, APP, &with(json!([CALLBACK]), json!(3600))).await, 403, "redirectionUris");
    fails(&as_owner(&company, APP, &with(json!([CALLBACK, own]), json!(3599))).await, 403, "inherits 3600");
}

#[apply(async_test!)]
async fn an_owner_does_not_reset_a_client_by_creating_it_again() {
    for settings in [json!({"accessTokenLifetime": 60}), json!({"agentgroup": "all"})] {
        let company = Company::new().await;
        as_admin(&company, "realm-config/agents/groups/OAuth2Client/all", &json!({})).await;
        as_admin(&company, APP, &client(&json!({CORE: settings}))).await;

        succeeds(company.send(&company.sam, "DELETE", APP, Value::Null).await);
        fails(&as_owner(&company, APP, &client(&json!({}))).await, 403, "has had this name");
    }
}

#[apply(async_test!)]
async fn a_client_that_must_use_a_key_stays_confidential() {
    let company = Company::new().await;
    let with_key = client(&json!({ADVANCED: {"tokenEndpointAuthMethod": "private_key_jwt"}}));
    as_admin(&company, APP, &with_key).await;

    let public = merged(with_key, &json!({CORE: {"clientType": "Public"}}));
    fails(&as_owner(&company, APP, &public).await, 403, "clientType");
}

#[apply(async_test!)]
async fn a_public_client_that_must_use_a_key_has_to_become_confidential() {
    let company = Company::new().await;
    let with_key = client(&json!({ADVANCED: {"tokenEndpointAuthMethod": "private_key_jwt"}}));
    let public = merged(with_key.clone(), &json!({CORE: {"clientType": "Public"}}));
    assert!(as_admin(&company, APP, &public).await.header_text("warning").contains("set clientType to Confidential"));

    fails(&as_owner(&company, APP, &public).await, 403, "clientType");
    succeeds(as_owner(&company, APP, &merged(public, &json!({CORE: {"status": "Inactive"}}))).await);
    succeeds(as_owner(&company, APP, &with_key).await);
}

#[apply(async_test!)]
async fn the_grace_period_of_the_provider_does_not_replace_a_held_one() {
    let company = Company::new().await;
    let with = |seconds: u64| client(&json!({ADVANCED: {"refreshTokenGracePeriod": seconds}}));
    as_admin(&company, APP, &with(5)).await;

    fails(&as_owner(&company, APP, &with(0)).await, 403, "holds it at 5");
    succeeds(as_owner(&company, APP, &with(1)).await);
}

#[apply(async_test!)]
async fn a_secret_that_an_administrator_replaced_ends_and_does_not_return() {
    let (audit, events) = Audit::recording(TopicSettings::default());
    let company =
        Company::on(TestServer::for_oauth2_with(Options { audit: Some(audit), ..Options::default() }).await).await;
    succeeds(as_owner(&company, APP, &with_secret("second secret", 3600)).await);
    assert!(authenticates(&company, SECRET).await);

    let replaced = as_admin(&company, APP, &with_secret("third secret", 3600)).await;
    assert!(replaced.header_text("warning").contains("has ended at once"));
    assert!(!authenticates(&company, SECRET).await && !authenticates(&company, "second secret").await);

    succeeds(as_owner(&company, APP, &with_secret("fourth secret", 3600)).await);
    assert!(authenticates(&company, "third secret").await);
    succeeds(company.send(&company.server.admin, "POST", &format!("{APP}/secret?_action=endFormer"), json!({})).await);
    succeeds(rotate(&company, &company.server.admin, "fifth secret", 0).await);

    for secret in [SECRET, "second secret", "third secret", "fourth secret"] {
        fails(&as_owner(&company, APP, &with_secret(secret, 3600)).await, 403, "has replaced this secret");
        fails(&rotate(&company, &company.sam, secret, 0).await, 403, "has replaced this secret");
    }
    assert_eq!(held(&company, APP).await, json!({"replacedSecrets": 4}));

    succeeds(act(&company, &company.server.admin, APP, "release", "replacedSecrets").await);
    assert_eq!(held(&company, APP).await, json!({}));
    succeeds(company.send(&company.sam, "DELETE", APP, Value::Null).await);

    assert!(company.server.app.audit().settle(std::time::Duration::from_secs(60)));
    let logged = Value::from_iter(events.try_iter()).to_string();
    assert!(logged.contains("shop-app") && !logged.contains("$argon2"));
}

#[apply(async_test!)]
async fn the_overlap_that_an_administrator_has_chosen_applies() {
    let company = Company::new().await;
    as_admin(&company, APP, &with_secret(SECRET, 3600)).await;
    succeeds(as_owner(&company, APP, &with_secret(SECRET, 1800)).await);

    as_admin(&company, APP, &with_secret("second secret", 1800)).await;
    assert!(authenticates(&company, SECRET).await);
}

#[apply(async_test!)]
async fn the_codes_of_a_client_that_skips_consent_stay_with_its_team() {
    let company = Company::new().await;
    let trusted = |core: Value| client(&json!({CORE: core, ADVANCED: {"isConsentImplied": true}}));
    let with_uri = |uri: &str| trusted(json!({"redirectionUris": [CALLBACK, uri]}));
    as_admin(&company, APP, &trusted(json!({"redirectionUris": [CALLBACK]}))).await;

    for uri in [
        "https://www.hr.example.com/cb",
        "https://other.example?.shop.example.com/cb",
        "https://api.example.com/shop/../hr",
        "http://127.0.0.1/cb",
        "com.example.app:/cb",
    ] {
        fails(&as_owner(&company, APP, &with_uri(uri)).await, 403, "redirectionUris");
    }
    fails(&as_owner(&company, APP, &trusted(json!({"clientType": "Public"}))).await, 403, "clientType");
    succeeds(as_owner(&company, APP, &with_uri("https://www.shop.example.com/cb")).await);
}

#[apply(async_test!)]
async fn values_of_unknown_authors_are_held_in_clients_and_at_level_6_in_apis() {
    let server = TestServer::for_oauth2().await;
    set_level(&server, 5).await;
    let company = Company::on(server).await;
    succeeds(as_owner(&company, API, &api(&json!({"senderConstraint": "dpop"}))).await);
    succeeds(as_owner(&company, APP, &with_secret(SECRET, 3600)).await);

    let stored = company.server.app.document(&"/alpha".into(), Kind::Api, "shop-api").expect("a document");
    assert!(stored.json().get("_held").is_none(), "release 0.4 would ignore the API");
    assert_eq!(act(&company, &company.server.admin, API, "hold", "enforcement").await.status, 503);

    set_level(&company.server, 6).await;
    assert_eq!(held(&company, API).await, json!({"senderConstraint": "dpop"}));
    fails(&as_owner(&company, API, &api(&json!({"tokenLifetime": 301}))).await, 403, "senderConstraint");

    let review = company.server.admin_get("/global-config/security-review").await;
    assert!(review.text.contains("author is not recorded: shop-api (senderConstraint)"), "{}", review.text);
    assert!(!review.text.contains("Owners can loosen"), "{}", review.text);

    set_level(&company.server, 7).await;
    let review = company.server.admin_get("/global-config/security-review").await;
    assert!(review.text.contains("chosen them: shop-api (senderConstraint)"), "{}", review.text);

    assert_eq!(held(&company, API).await, json!({}));
    succeeds(as_owner(&company, API, &api(&json!({"tokenLifetime": 301}))).await);

    as_admin(&company, APP, &with_secret("second secret", 3600)).await;
    assert!(!authenticates(&company, SECRET).await);
}

#[apply(async_test!)]
async fn a_replaced_secret_prevents_a_deletion_only_below_level_8() {
    let server = TestServer::for_oauth2().await;
    set_level(&server, 7).await;
    let company = Company::on(server).await;
    succeeds(rotate(&company, &company.server.admin, "second secret", 0).await);

    fails(&company.send(&company.sam, "DELETE", APP, Value::Null).await, 403, "replacedSecrets");

    set_level(&company.server, 8).await;
    succeeds(company.send(&company.sam, "DELETE", APP, Value::Null).await);
}

#[apply(async_test!)]
async fn a_hold_that_is_added_at_level_6_outlasts_finalization() {
    let server = TestServer::for_oauth2().await;
    set_level(&server, 5).await;
    let company = Company::on(server).await;
    succeeds(as_owner(&company, API, &api(&json!({"senderConstraint": "dpop"}))).await);

    set_level(&company.server, 6).await;
    succeeds(act(&company, &company.server.admin, API, "hold", "senderConstraint").await);

    let review = company.server.admin_get("/global-config/security-review").await;
    assert!(!review.text.contains("Finalizing"), "{}", review.text);

    set_level(&company.server, 7).await;
    assert_eq!(held(&company, API).await, json!({"senderConstraint": "dpop"}));
}

#[apply(async_test!)]
async fn an_owner_only_tightens_consent_and_lifetimes() {
    for (section, name, loose, strict, others) in [
        (ADVANCED, "isConsentImplied", json!(true), json!(false), vec![]),
        (CORE, "accessTokenLifetime", json!(600), json!(60), vec![json!(0), json!(601)]),
        (CORE, "refreshTokenLifetime", json!(-1), json!(3600), vec![json!(0)]),
    ] {
        let company = Company::new().await;
        let with = |value: &Value| client(&json!({section: {name: value}}));
        remove(&company, APP, &client(&json!({})), &with(&loose)).await;

        for value in &others {
            fails(&as_owner(&company, APP, &with(value)).await, 403, name);
        }
        succeeds(as_owner(&company, APP, &with(&strict)).await);
        fails(&as_owner(&company, APP, &with(&loose)).await, 403, name);
    }
}

#[apply(async_test!)]
async fn a_later_team_with_the_same_name_does_not_get_the_names_of_deleted_clients() {
    let company = Company::new().await;
    let team = json!({"prefix": "shop-", "members": [{"group": "shop"}]});
    for _ in 0..2 {
        succeeds(as_owner(&company, APP, &client(&json!({}))).await);
        succeeds(company.send(&company.sam, "DELETE", APP, Value::Null).await);
        as_admin(&company, "teams/shop", &team).await;
    }

    succeeds(company.send(&company.server.admin, "DELETE", "teams/shop", Value::Null).await);
    as_admin(&company, "teams/shop", &team).await;
    fails(&as_owner(&company, APP, &client(&json!({}))).await, 403, "has had this name");

    succeeds(act(&company, &company.server.admin, APP, "release", "deleted").await);
    succeeds(as_owner(&company, APP, &client(&json!({}))).await);
}
