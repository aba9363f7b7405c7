//! The requests of AI agents, and the expiry of their registrations.

use super::*;
use quorate_rest::registration::expiry;

const DAY: u64 = 24 * 3600;

/// The registrations and authorization requests of agents, in the shapes that their vendors document.
#[apply(async_test!)]
async fn agents_register_sign_in_and_refresh() {
    let realm = Realm::open(json!({})).await;
    let device = ["authorization_code", "refresh_token", DEVICE];
    for (agent, registration, scope, resource) in [
        ("ChatGPT", json!({"response_types": ["code"]}), "openid email profile read", RESOURCE),
        ("Claude", json!({"response_types": ["code"], "scope": "read write"}), "read write", RESOURCE),
        ("Claude Code", json!({"scope": "read offline_access"}), "read offline_access", RESOURCE),
        (
            "Visual Studio Code",
            json!({"grant_types": device, "application_type": "native", "client_uri": "https://code.visualstudio.com"}),
            "read",
            RESOURCE,
        ),
        ("Cursor", json!({"redirect_uris": ["cursor://anysphere.cursor-mcp/oauth/callback", LOOPBACK]}), "", RESOURCE),
        ("a browser's URL parser", json!({}), "read", "https://Notes.example.com/mcp/"),
    ] {
        let id = realm.register(merged(registration, &json!({"client_name": agent}))).await.field("client_id");
        let request = [("scope", scope), ("resource", resource)];
        let tokens = realm.sign_in(&id, &request).await;
        let again: Vec<_> = request.into_iter().filter(|(_, value)| !value.is_empty()).collect();
        for tokens in [realm.refresh(&id, &tokens, &again).await, tokens] {
            let token = realm.server.introspect("notes", &tokens.field("access_token")).await;
            let scopes: Vec<&str> =
                token["scope"].as_str().expect(agent).split(' ').filter(|it| *it != "openid").collect();
            assert_eq!((&token["aud"], scopes), (&json!(RESOURCE), vec!["read"]), "{agent}");
        }
    }
    let id = realm.register(json!({})).await.field("client_id");
    assert_eq!(realm.sign_in(&id, &[("scope", "openid email"), ("resource", "")]).await.field("scope"), "openid");
}

#[apply(async_test!)]
async fn an_agent_in_a_browser_reaches_its_endpoints_only_where_anyone_may_register() {
    let realm = Realm::open(json!({})).await;
    let allowed = async |endpoint: &str| {
        let preflight =
            realm.server.request("OPTIONS", &format!("{ALPHA}/{endpoint}")).header("Origin", "https://agent.example");
        let preflight = preflight
            .header("Access-Control-Request-Method", "POST")
            .header("Access-Control-Request-Headers", "content-type");
        let response = preflight.send().await;
        assert_eq!(response.header("access-control-allow-credentials"), None);
        response.header("access-control-allow-origin") == Some("*")
    };
    for (endpoint, expected) in
        [("register", true), ("access_token", true), ("authorize", false), ("introspect", false)]
    {
        assert_eq!(allowed(endpoint).await, expected, "{endpoint}");
    }
    realm.configure(json!({})).await;
    assert!(!allowed("register").await && !allowed("access_token").await);
}

#[apply(async_test!)]
async fn unused_clients_expire_and_make_room() {
    let limits = json!({"maxOpenClients": 4, "unusedClientLifetime": 10 * DAY});
    let mut realm = Realm::open(
        json!({"clientDynamicRegistrationConfig": limits, "coreOAuth2Config": {"refreshTokenLifetime": 15 * DAY}}),
    )
    .await;
    let mut ids = Vec::new();
    for grants in [
        &["authorization_code"][..],
        &["authorization_code"],
        &["authorization_code", "refresh_token"],
        &["authorization_code"],
    ] {
        ids.push(realm.register(json!({"grant_types": grants})).await.field("client_id"));
    }
    assert_eq!(realm.register(json!({})).await.status, 429);
    let [_unused, used, with_grant, with_rule] = &ids[..] else { panic!("four clients") };
    let rule = json!([{"operation": "add", "field": "/access/-", "value": {"client": with_rule, "user": "*", "scopes": ["read"]}}]);
    assert_eq!(realm.server.admin_send("PATCH", &format!("{REALM}/apis/notes"), rule).await.status, 200);
    realm.sign_in(with_grant, &[]).await.field("refresh_token");
    let after = async |realm: &Realm, days: u64| {
        realm.server.advance_clock(days * DAY).await;
        expiry::round(&realm.server.app).await.expect("a round");
        ids.iter().map(|id| realm.client(id).is_some()).collect::<Vec<_>>()
    };
    assert_eq!(after(&realm, 0).await, [true; 4]);
    assert_eq!(after(&realm, 9).await, [true; 4]);
    realm.session = realm.server.alpha_session("demo").await;
    realm.sign_in(used, &[]).await.field("access_token");
    assert_eq!(after(&realm, 3).await, [false, true, true, true]);
    assert_eq!(realm.register(json!({})).await.status, 201);
    assert_eq!(after(&realm, 12).await, [false, false, false, true]);
    assert!(realm.client("notes").is_some());
}
