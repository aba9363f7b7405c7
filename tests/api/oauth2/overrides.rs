//! A client's overrides replace only the settings that are set.

use super::*;
use quorate_tokens::settings::overrides::set_am_defaults;

const CLIENTS: &str = "/realms/root/realms/alpha/realm-config/agents/OAuth2Client";
const OVERRIDES: &str = "overrideOAuth2ClientConfig";
const RESOURCE: &str = "https://api.example";

async fn provide_jwts(server: &TestServer, is_enabled: bool) {
    let body = json!({"coreOAuth2Config": {"statelessTokensEnabled": is_enabled}});
    server.write("/alpha", Kind::Service, provider::PROVIDER, body).await;
}

/// Starts a server whose provider issues JWTs, and creates the client `c` over REST.
async fn setup(overrides: Value) -> TestServer {
    let server = TestServer::for_oauth2().await;
    provide_jwts(&server, true).await;
    let client = json!({
        "coreOAuth2ClientConfig": {"userpassword": SECRET, "scopes": ["read"]},
        "advancedOAuth2ClientConfig": {"grantTypes": ["client_credentials"],
            "tokenEndpointAuthMethod": "client_secret_post", "allowedResourceServerAudienceValues": [RESOURCE]},
        OVERRIDES: overrides,
    });
    assert_eq!(server.admin_send("PUT", &format!("{CLIENTS}/c"), client).await.status, 201);
    server
}

/// Reads the client, changes these overrides and writes it back, as the console does.
async fn change(server: &TestServer, overrides: Value) -> Response {
    let path = format!("{CLIENTS}/c");
    let client = merged(server.admin_get(&path).await.json(), &json!({OVERRIDES: overrides}));
    let response = server.admin_send("PUT", &path, client).await;
    assert_eq!(response.status, 200, "{}", response.text);
    response
}

async fn gets_jwts(server: &TestServer) -> bool {
    server.token("c", "read").await.starts_with("eyJ")
}

#[apply(async_test!)]
async fn enabling_overrides_keeps_token_format_and_resource_indicators() {
    let server = setup(json!({"providerOverridesEnabled": true})).await;
    assert!(gets_jwts(&server).await);
    for (resource, status) in [(RESOURCE, 200), ("https://no.example", 400)] {
        let client = [("client_id", "c"), ("client_secret", SECRET), ("scope", "read")];
        let form = [&client[..], &[("grant_type", "client_credentials"), ("resource", resource)]].concat();
        assert_eq!(server.post_endpoint("access_token", &form).await.status, status, "{resource}");
    }
}

#[apply(async_test!)]
async fn a_round_trip_freezes_nothing_and_a_written_value_wins() {
    let server = setup(json!({})).await;
    let enabled = change(&server, json!({"providerOverridesEnabled": true})).await;
    assert!(!enabled.header("Warning").unwrap_or_default().contains("overrides"));
    assert!(gets_jwts(&server).await);
    provide_jwts(&server, false).await;
    assert!(!gets_jwts(&server).await);

    change(&server, json!({"statelessTokensEnabled": false})).await;
    provide_jwts(&server, true).await;
    assert!(!gets_jwts(&server).await);
    change(&server, json!({"statelessTokensEnabled": null})).await;
    assert!(gets_jwts(&server).await);

    let template = server.admin_send("POST", &format!("{CLIENTS}?_action=template"), json!({})).await.json();
    assert_eq!(template[OVERRIDES].get("statelessTokensEnabled"), Some(&Value::Null));
}

#[apply(async_test!)]
async fn values_of_earlier_releases_and_of_am_apply_with_a_warning() {
    let mut exported = json!({OVERRIDES: {}});
    set_am_defaults(exported.as_object_mut().expect("an object"));
    let server = setup(exported[OVERRIDES].take()).await;
    let enabled = change(&server, json!({"providerOverridesEnabled": true})).await;
    let names = ": statelessTokensEnabled, acceptAudienceParametersInTokenExchangeRequests";
    assert!(enabled.header_text("Warning").contains(names), "{:?}", enabled.header("Warning"));
    assert!(!gets_jwts(&server).await);
}

#[apply(async_test!)]
async fn an_unset_script_is_shown_as_the_providers_and_stays_unset() {
    const SCRIPT: &str = "accessTokenMayActScript";
    let server = setup(json!({"providerOverridesEnabled": true})).await;
    let path = format!("{CLIENTS}/c");
    let shown = async || {
        let listed = server.admin_get(&format!("{CLIENTS}?_queryFilter=true")).await.json();
        let one = server.admin_get(&path).await.json();
        assert_eq!(listed["result"][0][OVERRIDES][SCRIPT], one[OVERRIDES][SCRIPT]);
        one[OVERRIDES][SCRIPT].clone()
    };
    let stored = async || {
        server.admin("GET", &path).header("X-Requested-With", "quorate").send().await.json[OVERRIDES][SCRIPT].clone()
    };
    assert_eq!(shown().await, "[Empty]");
    change(&server, json!({})).await;
    assert_eq!(stored().await, Value::Null);

    server.write("/alpha", Kind::Service, provider::PROVIDER, json!({"coreOAuth2Config": {SCRIPT: "s1"}})).await;
    assert_eq!(shown().await, "s1");
    change(&server, json!({})).await;
    assert_eq!(stored().await, Value::Null);
    change(&server, json!({SCRIPT: "[Empty]"})).await;
    assert_eq!([shown().await, stored().await], ["[Empty]", "[Empty]"]);

    // An earlier version does not have the script that its writer was shown.
    let history = server.admin_send("POST", &format!("{path}?_action=history"), json!({})).await.json();
    server.admin_send("PUT", &path, history["result"][0]["content"].clone()).await;
    assert_eq!(stored().await, Value::Null);
}
