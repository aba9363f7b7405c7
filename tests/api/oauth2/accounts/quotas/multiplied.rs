//! A party gets no more memory by creating further payers or documents.

use super::*;

const COMMON_QUOTA: &str = "have reached their common quota";

/// Requests tokens by client credentials until that is rejected.
async fn flood_tokens(server: &TestServer, client: &str, secret: &str, scope: &str) -> (usize, Response) {
    let form =
        [("grant_type", "client_credentials"), ("client_id", client), ("client_secret", secret), ("scope", scope)];
    flood(async |_| server.post_endpoint("access_token", &form).await).await
}

#[track_caller]
fn assert_is_over_common_quota(response: &Response) {
    assert!(response.status == 429 && response.text.contains(COMMON_QUOTA), "{} {}", response.status, response.text);
}

#[apply(async_test!)]
async fn the_clients_of_a_team_have_one_quota_also_after_their_deletion() {
    let company = Company::on(TestServer::for_oauth2_with(small_options()).await).await;
    let settings = json!({"coreOAuth2ClientConfig": {"userpassword": SECRET, "scopes": ["profile"]},
        "advancedOAuth2ClientConfig": {"grantTypes": ["client_credentials"], "tokenEndpointAuthMethod": "client_secret_post"}});

    for n in 0..4 {
        let id = format!("shop-{n}");
        let path = format!("{CLIENTS}/{id}");
        assert_succeeds(&company.send(&company.sam, "PUT", &path, settings.clone()).await);

        let flooded = flood_tokens(&company.server, &id, SECRET, "profile").await;
        match n {
            0 => assert_stopped(&flooded, 429, "The client has reached its quota"),
            1 => assert_stopped(&flooded, 429, COMMON_QUOTA),
            _ => assert_is_over_common_quota(&flooded.1),
        }
        assert_succeeds(&company.send(&company.sam, "DELETE", &path, Value::Null).await);
    }

    assert_succeeds(&company.send(&company.hana, "PUT", &format!("{CLIENTS}/hr-new"), settings).await);
    company.server.token("hr-new", "profile").await;
    company.server.alpha_session("hana").await;
}

#[apply(async_test!)]
async fn a_member_of_ten_teams_leaves_room_for_other_clients() {
    let company = Company::on(TestServer::for_oauth2_with(small_options()).await).await;
    let server = &company.server;
    server.client("/alpha", "good", json!({})).await;
    let settings = json!({"coreOAuth2ClientConfig": {"userpassword": SECRET, "scopes": ["profile"]},
        "advancedOAuth2ClientConfig": {"grantTypes": ["client_credentials"], "tokenEndpointAuthMethod": "client_secret_post"}});

    let teams: Vec<String> = (0..10).map(|n| format!("team{n}")).collect();
    for team in &teams {
        let body = json!({"prefix": format!("{team}-"), "members": [{"group": "shop"}]});
        assert_succeeds(&server.admin_send("PUT", &format!("/alpha/teams/{team}"), body).await);
        assert_succeeds(&company.send(&company.sam, "PUT", &format!("{CLIENTS}/{team}-app"), settings.clone()).await);
    }

    for team in &teams {
        let flooded = flood_tokens(server, &format!("{team}-app"), SECRET, "profile").await;
        assert_stopped(&flooded, 429, "limits.client_bytes");
    }
    assert_succeeds(&company.send(&company.hana, "PUT", &format!("{CLIENTS}/hr-new"), settings).await);

    let api = json!({"scopes": {"read": ""}, "description": "x".repeat(1000)});
    for team in &teams {
        flood(async |n| company.send(&company.sam, "PUT", &format!("apis/{team}-{n}"), api.clone()).await).await;
    }

    server.token("hr-new", "profile").await;
    for _ in 0..100 {
        server.token("good", "read").await;
    }
    let code = server.code(&company.hana, "good", "read", &[]).await;
    assert_succeeds(&server.redeem("good", &code, &[]).await);
}

#[apply(async_test!)]
async fn a_team_that_fills_its_share_does_not_stop_a_smaller_team() {
    let company = Company::on(TestServer::for_oauth2_with(small_options()).await).await;
    let server = &company.server;
    let settings = json!({"coreOAuth2ClientConfig": {"userpassword": SECRET, "scopes": ["profile"]},
        "advancedOAuth2ClientConfig": {"grantTypes": ["client_credentials"], "tokenEndpointAuthMethod": "client_secret_post"}});
    for (session, id) in [(&company.hana, "hr-0"), (&company.sam, "shop-0"), (&company.sam, "shop-1")] {
        assert_succeeds(&company.send(session, "PUT", &format!("{CLIENTS}/{id}"), settings.clone()).await);
    }

    // These take 5 % of the budget.
    for _ in 0..300 {
        server.token("hr-0", "profile").await;
    }

    assert_stopped(&flood_tokens(server, "shop-0", SECRET, "profile").await, 429, "The client has reached its quota");
    assert_stopped(&flood_tokens(server, "shop-1", SECRET, "profile").await, 429, COMMON_QUOTA);
    let api = json!({"scopes": {"read": ""}, "description": "x".repeat(1000)});
    let create = async |n: usize| company.send(&company.sam, "PUT", &format!("apis/shop-{n}"), api.clone()).await;
    assert_stopped(&flood(create).await, 429, "An owner of this object has reached its quota");

    for _ in 0..50 {
        server.token("hr-0", "profile").await;
    }
    assert_succeeds(&company.send(&company.hana, "PUT", "apis/hr-new", api).await);
}

/// Requests codes of 2 KB until that is rejected, and returns their number.
async fn flood_codes(server: &TestServer, session: &str, client: &str) -> usize {
    for count in 0..100 {
        let nonce = format!("{count:x>1000}");
        let response = server.allow(session, client, "profile", &[("nonce", nonce.as_str())]).await;
        if response.status >= 400 || !response.header_text("location").contains("code=") {
            return count;
        }
    }
    panic!("no limit was reached");
}

#[apply(async_test!)]
async fn the_clients_of_a_team_have_one_share_of_a_users_quota() {
    let company = Company::on(TestServer::for_oauth2_with(small_options()).await).await;
    let server = &company.server;
    let settings = json!({
        "coreOAuth2ClientConfig": {"userpassword": SECRET, "scopes": ["profile"], "redirectionUris": [CALLBACK]},
        "advancedOAuth2ClientConfig": {"grantTypes": ["authorization_code"], "tokenEndpointAuthMethod": "client_secret_post"}});
    for (session, id) in [(&company.hana, "hr-0"), (&company.sam, "shop-0"), (&company.sam, "shop-1")] {
        assert_succeeds(&company.send(session, "PUT", &format!("{CLIENTS}/{id}"), settings.clone()).await);
    }

    assert!(flood_codes(server, &company.hana, "shop-0").await > 10);
    assert_eq!(flood_codes(server, &company.hana, "shop-1").await, 0);
    assert!(flood_codes(server, &company.hana, "hr-0").await > 5);
}

#[apply(async_test!)]
async fn a_user_gets_first_tokens_after_many_parties_have_filled_their_shares() {
    let realm = Realm::small().await;
    let session = token(&realm.with_password("").await);

    for n in 0..10 {
        let id = format!("app-{n}");
        realm.client("/alpha", &id, json!({"coreOAuth2ClientConfig": {"scopes": ["profile"]}})).await;
        assert!(flood_codes(&realm, &session, &id).await > 0, "{id}");
    }

    realm.access_token(&session, "other", "read").await;
}

#[apply(async_test!)]
async fn a_client_that_shrinks_its_users_quota_leaves_other_clients_a_share() {
    let realm = Realm::small().await;
    realm.second_client("third").await;
    let session = token(&realm.with_password("").await);
    assert_stopped(&realm.flood_refreshes(&session).await, 429, SHARE_OF_TOKENS);

    // The user's quota shrinks to about half of what `c` holds for the user.
    for client in ["c", "third"] {
        assert_stopped(&flood_tokens(&realm, client, SECRET, "read").await, 429, "The client has reached its quota");
    }

    realm.access_token(&session, "other", "read").await;
    token(&realm.with_password("").await);
}

#[apply(async_test!)]
async fn registered_clients_have_one_quota_for_their_own_tokens() {
    let realm = Realm::small().await;
    let registrar = realm.token("other", REGISTRATION_SCOPE).await;
    let metadata = json!({"grant_types": ["client_credentials"], "response_types": [], "scope": "profile",
        "token_endpoint_auth_method": "client_secret_post"});

    for n in 0..3 {
        let client = register(&realm, &registrar, metadata.clone()).await;
        let flooded = flood_tokens(&realm, &client.field("client_id"), &client.field("client_secret"), "profile").await;
        if n > 0 {
            assert_is_over_common_quota(&flooded.1);
        }
    }

    realm.access_token(&token(&realm.with_password("").await), "c", "read").await;
}

#[apply(async_test!)]
async fn in_a_full_realm_users_sign_in_and_administrative_clients_get_tokens() {
    let realm = Realm::small().await;
    realm.administrative_token("boss").await;
    let (leaver, _) = realm.provision("leaver").await;
    let session = token(&realm.with_password("").await);

    let padding = "x".repeat(usize::try_from(BUDGET * 7 / 8 - realm.app.views().state_bytes()).expect("fits") / 3);
    realm.write("/alpha", Kind::Settings, "padding", json!(padding)).await;
    let flooded = flood_tokens(&realm, "other", SECRET, "read").await.1;
    assert!(flooded.status == 503 && flooded.text.contains("limits.realm_bytes"), "{}", flooded.text);

    // Neither the sessions of one user nor the tokens of one client take the room that is left.
    let logins = flood(async |_| realm.with_password("").await).await;
    assert_stopped(&logins, 429, "limits.user_bytes");
    assert!(logins.0 > 3, "a user with a few sessions signs in again");
    assert!(!realm.allow(&session, "cli", "quorate:write", &[]).await.header_text("location").contains("code="));
    let scim_token = realm.token("entra", "quorate:scim").await;
    assert_stopped(&flood_tokens(&realm, "entra", SECRET, "quorate:scim").await, 503, "limits.realm_bytes");

    assert_succeeds(&realm.deactivate_by_scim(&scim_token, &leaver).await);
    realm.access_token(&realm.alpha_session("boss").await, "cli", "quorate:write").await;
    realm.create_user("/alpha", "late").await;
    token(&realm.sign_in("/alpha", "ldapService", "late", PASSWORD).await);
}

#[apply(async_test!)]
async fn the_hosts_and_resources_of_an_api_count_for_its_team() {
    let company = Company::on(TestServer::for_oauth2_with(small_options()).await).await;
    let before = company.server.app.views().state_bytes();

    let create = async |n: usize| {
        let hosts: Vec<String> = (0..8).map(|host| format!("h{host}-{n}.shop.example.com")).collect();
        let resources: Vec<String> = hosts.iter().map(|host| format!("https://{host}")).collect();
        let api = json!({"scopes": {"read": ""}, "hosts": hosts, "resources": resources});
        company.send(&company.sam, "PUT", &format!("apis/shop-{n}"), api).await
    };
    assert_stopped(&flood(create).await, 429, "An owner of this object has reached its quota");

    assert!(company.server.app.views().state_bytes() - before < BUDGET / 4);
    assert_succeeds(&company.send(&company.hana, "PUT", "apis/hr-new", json!({"scopes": {"read": ""}})).await);
}
