//! Tests of resource indicators.

use super::*;

const STOCK: &str = "https://stock.example.com/";
const ORDERS: &str = "https://orders.example.com/";

fn may_name(resources: &[&str]) -> Value {
    json!({ "advancedOAuth2ClientConfig": { "allowedResourceServerAudienceValues": resources,
        "grantTypes": ["authorization_code", "client_credentials", "refresh_token"] } })
}

async fn setup() -> TestServer {
    let server = TestServer::for_oauth2().await;
    server.client("/alpha", "c", may_name(&[STOCK, ORDERS])).await;
    server.alpha_user("demo").await;
    server
}

impl TestServer {
    /// Returns the addressees of the access token in a token response.
    async fn audience(&self, reply: &Response) -> Value {
        assert_eq!(reply.status, 200, "{}", reply.text);
        self.introspect("c", reply.json()["access_token"].as_str().expect("a token")).await["aud"].clone()
    }

    async fn refresh(&self, before: &Response, more: &[(&str, &str)]) -> Response {
        let token = before.json()["refresh_token"].as_str().expect("a refresh token").to_owned();
        let base = [("grant_type", "refresh_token"), ("refresh_token", &token), ("client_id", "c")];
        self.post_endpoint("access_token", &[&base[..], &[("client_secret", SECRET)], more].concat()).await
    }
}

#[apply(async_test!)]
async fn a_client_says_where_it_uses_its_token() {
    let server = setup().await;
    let ask = async |resources: &[&str]| {
        let mut pairs = vec![("grant_type", "client_credentials"), ("scope", "read"), ("client_id", "c")];
        pairs.push(("client_secret", SECRET));
        pairs.extend(resources.iter().map(|resource| ("resource", *resource)));
        server.post_endpoint("access_token", &pairs).await
    };
    assert_eq!(server.audience(&ask(&[STOCK, ORDERS]).await).await, json!(["c", STOCK, ORDERS]));
    assert_eq!(server.audience(&ask(&[]).await).await, Value::Null, "as without this parameter");
    for foreign in ["https://other.example.com/", "https://stock.example.com"] {
        assert_eq!(
            ask(&[STOCK, foreign]).await.oauth2_error(),
            error(400, "invalid_target", "Invalid resource requested.")
        );
    }
}

#[apply(async_test!)]
async fn tokens_of_a_grant_are_for_the_services_that_were_authorized_or_some_of_them() {
    let server = setup().await;
    let session = server.alpha_session("demo").await;
    let code = server.code(&session, "c", "read", &[("resource", STOCK), ("resource", ORDERS)]).await;
    let first = server.redeem("c", &code, &[("resource", STOCK)]).await;
    assert_eq!(server.audience(&first).await, json!(["c", STOCK]));
    let second = server.refresh(&first, &[]).await;
    assert_eq!(server.audience(&second).await, json!(["c", STOCK, ORDERS]), "the grant itself is not narrowed");

    let code = server.code(&session, "c", "read", &[("resource", STOCK)]).await;
    let refused = error(400, "invalid_target", "Invalid resource requested.");
    assert_eq!(server.redeem("c", &code, &[("resource", ORDERS)]).await.oauth2_error(), refused);
    let third = server.redeem("c", &code, &[]).await;
    assert_eq!(server.refresh(&third, &[("resource", ORDERS)]).await.oauth2_error(), refused);
    server.client("/alpha", "c", may_name(&[ORDERS])).await;
    assert_eq!(server.audience(&server.refresh(&third, &[]).await).await, Value::Null, "no longer allowed");
}

#[apply(async_test!)]
async fn the_authorization_endpoint_refuses_foreign_services() {
    let server = setup().await;
    let session = server.alpha_session("demo").await;
    let foreign = ("resource", "https://other.example.com/");
    let answer = server.allow(&session, "c", "read", &[foreign]).await.redirected(CALLBACK);
    assert_eq!(answer["error"], "invalid_target");
    let pairs = [("response_type", "code"), ("client_id", "c"), ("client_secret", SECRET), ("scope", "read"), foreign];
    assert_eq!(server.post_endpoint("par", &pairs).await.oauth2_error().1, "invalid_target");
}
