//! Tests of introspection by the API that a token is addressed to.

use super::*;
use quorate_crypto::macaroon::Macaroon;
use quorate_tokens::settings::grant_type::GrantType;

const EXCHANGE: &str = GrantType::TokenExchange.name();

fn standard() -> Value {
    merged(stateless(), &json!({ "advancedOAuth2ClientConfig": { "accessTokenProfile": "rfc9068" } }))
}

fn encrypted() -> Value {
    merged(standard(), &json!({ "overrideOAuth2ClientConfig": { "tokenEncryptionEnabled": true } }))
}

/// Creates the APIs `stock` and `hr`, and the client `orders`, which policies allow to read from `stock`.
async fn setup(format: &Value, macaroons: bool) -> TestServer {
    let server = TestServer::for_oauth2().await;
    let provider = json!({ "coreOAuth2Config": { "macaroonTokensEnabled": macaroons } });
    server.write("/alpha", Kind::Service, provider::PROVIDER, provider).await;
    let orders = json!({ "advancedOAuth2ClientConfig": { "allowedResourceServerAudienceValues": ["stock", "hr"],
        "grantTypes": ["authorization_code", "client_credentials", "refresh_token", EXCHANGE],
        "mayActClients": ["orders"] } });
    server.client("/alpha", "orders", merged(merged(orders, &by_policy()), format)).await;
    for (realm, api) in [("/alpha", "stock"), ("/alpha", "hr"), ("/alpha", "Stock"), ("/beta", "stock")] {
        server.client(realm, api, json!({})).await;
    }
    server.grant_by_policy("stock", "api://stock/read", "client", "orders").await;
    server.alpha_user("demo").await;
    server
}

async fn send(server: &TestServer, client: &str, endpoint: &str, pairs: &[(&str, &str)]) -> Response {
    server.post_endpoint(endpoint, &[pairs, &[("client_id", client), ("client_secret", SECRET)]].concat()).await
}

#[apply(async_test!)]
async fn the_audience_and_the_requesting_client_introspect_a_token_and_no_other_client() {
    for (format, macaroons) in
        [(json!({}), false), (standard(), false), (encrypted(), false), (json!({}), true), (standard(), true)]
    {
        let server = setup(&format, macaroons).await;
        let code = server.code(&server.alpha_session("demo").await, "orders", "api://stock/read", &[]).await;
        let first = server.redeem("orders", &code, &[]).await;
        let refresh = [("grant_type", "refresh_token"), ("refresh_token", &first.field("refresh_token"))];
        let second = send(&server, "orders", "access_token", &refresh).await;
        let own = server.token("orders", "api://stock/read").await;
        for token in [own, first.field("access_token"), second.field("access_token")] {
            for client in ["stock", "orders"] {
                let body = server.introspect(client, &token).await;
                let seen = json!([body["active"], body["client_id"], body["aud"], body["scope"]]);
                assert_eq!(seen, json!([true, "orders", "stock", "read"]), "{client} {format} {macaroons}");
            }
            for client in ["hr", "Stock"] {
                assert_eq!(server.introspect(client, &token).await, json!({ "active": false }), "{client} {format}");
            }
            let asked = [("token", &*token), ("client_id", "stock"), ("client_secret", SECRET)];
            assert_eq!(
                server.form_request("/am/oauth2/beta/introspect", &asked).send().await.json(),
                json!({ "active": false })
            );
        }
        let refresh_token = second.field("refresh_token");
        assert!(server.is_active("orders", &refresh_token).await && !server.is_active("stock", &refresh_token).await);
    }
}

#[apply(async_test!)]
async fn each_of_several_audiences_introspects_a_token() {
    for format in [json!({}), standard()] {
        let server = setup(&format, false).await;
        let asked = [("grant_type", "client_credentials"), ("scope", "api://stock/read"), ("resource", "hr")];
        let both = send(&server, "orders", "access_token", &asked).await.field("access_token");
        for client in ["stock", "hr", "orders"] {
            let body = server.introspect(client, &both).await;
            assert_eq!(json!([body["client_id"], body["aud"]]), json!(["orders", ["stock", "hr"]]), "{format}");
        }
        let kind = ("subject_token_type", "urn:ietf:params:oauth:token-type:access_token");
        let asked = [("grant_type", EXCHANGE), ("subject_token", &both), kind, ("audience", "hr")];
        let exchanged = send(&server, "orders", "access_token", &asked).await.field("access_token");
        assert!(server.is_active("hr", &exchanged).await && !server.is_active("stock", &exchanged).await);
    }
}

#[apply(async_test!)]
async fn a_caveat_removes_an_audience() {
    for format in [json!({}), standard()] {
        let server = setup(&format, true).await;
        let asked = [("grant_type", "client_credentials"), ("scope", "api://stock/read"), ("resource", "hr")];
        let token = send(&server, "orders", "access_token", &asked).await.field("access_token");
        let mut macaroon = Macaroon::parse(&token).expect("a macaroon");
        macaroon.add_first_party(br#"{"aud":"hr"}"#);
        let narrowed = macaroon.encode().expect("small");
        let body = server.introspect("hr", &narrowed).await;
        assert_eq!(json!([body["client_id"], body["aud"]]), json!(["orders", "hr"]), "{format}");
        assert!(!server.is_active("stock", &narrowed).await);
    }
}

#[apply(async_test!)]
async fn a_standard_token_without_another_audience_names_its_client_in_aud() {
    let server = setup(&standard(), false).await;
    let token = server.token("orders", "read").await;
    let body = server.introspect("orders", &token).await;
    assert_eq!(json!([body["client_id"], body["aud"]]), json!(["orders", "orders"]));
    assert!(!server.is_active("stock", &token).await);
}

#[apply(async_test!)]
async fn the_audience_cannot_revoke_an_opaque_token() {
    let server = setup(&json!({}), false).await;
    let token = server.token("orders", "api://stock/read").await;
    assert_eq!(send(&server, "stock", "token/revoke", &[("token", &token)]).await.oauth2_error().1, "invalid_grant");
    assert!(server.is_active("stock", &token).await);
    assert_eq!(send(&server, "orders", "token/revoke", &[("token", &token)]).await.status, 200);
    assert!(!server.is_active("stock", &token).await);
}
