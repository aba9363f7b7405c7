//! An API keeps the audiences and scopes that a client's mappers would otherwise grant to all its users.

use super::{expect, setup};
use crate::support::TestServer;
use serde_json::{Value, json};

const PAY: &str = "https://pay.example.com";

async fn write_client(server: &TestServer, scopes: &[&str], mapper: &str) {
    let client = json!({
        "coreOAuth2ClientConfig": {"scopes": scopes},
        "advancedOAuth2ClientConfig": {"accessTokenProfile": "keycloak"},
        "coreOpenIDClientConfig": {"protocolMappers": [mapper]},
    });
    server.client("/alpha", "wiki", client).await;
}

async fn assert_conflict(server: &TestServer, method: &str, body: Value) {
    let error = expect(server, 409, method, "apis/pay", body).await;

    assert!(error["message"].as_str().expect("a message").contains("among them `wiki`."), "{error}");
}

#[apply(async_test!)]
async fn a_mapped_scope_stays_until_the_client_loses_it() {
    let server = setup().await;
    let mapper = "aud[]=text:pay|access_token|scope=send";
    write_client(&server, &["openid", "send"], mapper).await;
    expect(&server, 201, "PUT", "apis/pay", json!({"scopes": ["send", "other"], "resources": [PAY]})).await;

    assert_conflict(&server, "PUT", json!({"scopes": ["other"]})).await;
    assert_conflict(&server, "PATCH", json!([{"operation": "replace", "field": "/scopes", "value": ["other"]}])).await;
    assert_conflict(&server, "DELETE", Value::Null).await;
    expect(&server, 200, "PUT", "apis/pay", json!({"scopes": ["send"]})).await;

    write_client(&server, &["openid"], mapper).await;
    expect(&server, 200, "PUT", "apis/pay", json!({"scopes": ["other"]})).await;
    expect(&server, 200, "DELETE", "apis/pay", Value::Null).await;
}

#[apply(async_test!)]
async fn a_mapped_audience_stays_until_the_client_loses_it() {
    let server = setup().await;
    write_client(&server, &["openid"], "aud[]=text:https://PAY.example.com/|access_token").await;
    expect(&server, 201, "PUT", "apis/pay", json!({"scopes": ["send"], "resources": [PAY]})).await;

    assert_conflict(&server, "PUT", json!({"scopes": ["send"]})).await;
    assert_conflict(&server, "DELETE", Value::Null).await;
    expect(&server, 200, "PUT", "apis/pay", json!({"scopes": ["other"], "resources": [PAY]})).await;

    write_client(&server, &["openid"], "aud[]=text:undeclared|access_token").await;
    expect(&server, 200, "DELETE", "apis/pay", Value::Null).await;
}
