//! Tests of resource indicators.

use super::*;

const STOCK: &str = "https://stock.example.com/";
const ORDERS: &str = "https://orders.example.com/";

fn may_name(resources: &[&str]) -> Value {
    json!({ "advancedOAuth2ClientConfig": { "allowedResourceServerAudienceValues": resources,
        "grantTypes": ["authorization_code", "client_credentials", "refresh_token"] } })
}

async fn world() -> World {
    let world = World::new().await;
    world.client("/alpha", "c", may_name(&[STOCK, ORDERS])).await;
    world.user("demo").await;
    world
}

impl World {
    /// Returns the addressees of the access token in a token response.
    async fn audience(&self, reply: &Reply) -> Value {
        assert_eq!(reply.status, 200, "{}", reply.body);
        self.introspect("c", reply.json()["access_token"].as_str().expect("a token")).await["aud"].clone()
    }

    async fn refresh(&self, before: &Reply, more: &[(&str, &str)]) -> Reply {
        let token = before.json()["refresh_token"].as_str().expect("a refresh token").to_owned();
        let base = [("grant_type", "refresh_token"), ("refresh_token", &token), ("client_id", "c")];
        self.post("access_token", &[&base[..], &[("client_secret", SECRET)], more].concat()).await
    }
}

#[actix_web::test]
async fn a_client_says_where_it_uses_its_token() {
    let world = world().await;
    let ask = async |resources: &[&str]| {
        let mut pairs = vec![("grant_type", "client_credentials"), ("scope", "read"), ("client_id", "c")];
        pairs.push(("client_secret", SECRET));
        pairs.extend(resources.iter().map(|resource| ("resource", *resource)));
        world.post("access_token", &pairs).await
    };
    assert_eq!(world.audience(&ask(&[STOCK, ORDERS]).await).await, json!(["c", STOCK, ORDERS]));
    assert_eq!(world.audience(&ask(&[]).await).await, Value::Null, "as without this parameter");
    for foreign in ["https://other.example.com/", "https://stock.example.com"] {
        assert_eq!(ask(&[STOCK, foreign]).await.error(), error(400, "invalid_target", "Invalid resource requested."));
    }
}

#[actix_web::test]
async fn tokens_of_a_grant_are_for_the_services_that_were_authorized_or_some_of_them() {
    let world = world().await;
    let session = world.session("demo").await;
    let code = world.code(&session, "c", "read", &[("resource", STOCK), ("resource", ORDERS)]).await;
    let first = world.redeem("c", &code, &[("resource", STOCK)]).await;
    assert_eq!(world.audience(&first).await, json!(["c", STOCK]));
    let second = world.refresh(&first, &[]).await;
    assert_eq!(world.audience(&second).await, json!(["c", STOCK, ORDERS]), "the grant itself is not narrowed");

    let code = world.code(&session, "c", "read", &[("resource", STOCK)]).await;
    let refused = error(400, "invalid_target", "Invalid resource requested.");
    assert_eq!(world.redeem("c", &code, &[("resource", ORDERS)]).await.error(), refused);
    let third = world.redeem("c", &code, &[]).await;
    assert_eq!(world.refresh(&third, &[("resource", ORDERS)]).await.error(), refused);
    world.client("/alpha", "c", may_name(&[ORDERS])).await;
    assert_eq!(world.audience(&world.refresh(&third, &[]).await).await, Value::Null, "no longer allowed");
}

#[actix_web::test]
async fn the_authorization_endpoint_refuses_foreign_services() {
    let world = world().await;
    let session = world.session("demo").await;
    let foreign = ("resource", "https://other.example.com/");
    let answer = world.allow(&session, "c", "read", &[foreign]).await.redirected(CALLBACK);
    assert_eq!(answer["error"], "invalid_target");
    let pairs = [("response_type", "code"), ("client_id", "c"), ("client_secret", SECRET), ("scope", "read"), foreign];
    assert_eq!(world.post("par", &pairs).await.error().1, "invalid_target");
}
