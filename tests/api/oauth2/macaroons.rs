//! Tokens as macaroons, with opaque and with client-based tokens inside.

use super::*;
use quorate_crypto::macaroon::{Macaroon, MacaroonFormat};

const API: &str = "https://api.example.com";

async fn enable(world: &World, enabled: bool, format: &str) {
    let provider = json!({"coreOAuth2Config": {"macaroonTokensEnabled": enabled},
        "advancedOAuth2Config": {"macaroonTokenFormat": format}});
    world.write("/alpha", Kind::Service, provider::PROVIDER, provider).await;
}

/// Returns a realm with macaroons, and access and refresh token of a user for the client `c`.
async fn issued(over: Value) -> (World, [String; 2]) {
    let world = World::new().await;
    enable(&world, true, "V2").await;
    let grants = ["authorization_code", "client_credentials", "refresh_token", EXCHANGE];
    let client = json!({"coreOAuth2ClientConfig": {"scopes": ["openid", "read", "write"]},
        "advancedOAuth2ClientConfig": {"grantTypes": grants, "allowedResourceServerAudienceValues": [API],
            "mayActClients": ["c"]}});
    world.client("/alpha", "c", merged(client, &over)).await;
    world.user("demo").await;
    let code = world.code(&world.session("demo").await, "c", "openid read write", &[("resource", API)]).await;
    let pair = tokens(&world.redeem("c", &code, &[]).await);
    (world, pair)
}

const EXCHANGE: &str = "urn:ietf:params:oauth:grant-type:token-exchange";
const CLIENT: [(&str, &str); 2] = [("client_id", "c"), ("client_secret", SECRET)];

#[track_caller]
fn tokens(reply: &Reply) -> [String; 2] {
    assert_eq!(reply.status, 200, "{}", reply.body);
    ["access_token", "refresh_token"].map(|name| reply.json()[name].as_str().unwrap_or_default().to_owned())
}

fn narrowed(token: &str, caveat: Value) -> String {
    let mut macaroon = Macaroon::parse(token).expect("a macaroon");
    macaroon.add_first_party(caveat.to_string().as_bytes());
    macaroon.encode().expect("small")
}

async fn call(world: &World, endpoint: &str, pairs: &[(&str, &str)]) -> Reply {
    world.post(endpoint, &[pairs, &CLIENT].concat()).await
}

fn bound(letter: &str) -> Value {
    json!({"cnf": {"x5t#S256": letter.repeat(43)}})
}

#[actix_web::test]
async fn caveats_narrow_a_token_wherever_it_is_accepted() {
    for over in [json!({}), stateless()] {
        let (world, [token, _]) = issued(over).await;
        world.client("/alpha", "rs", json!({"coreOAuth2ClientConfig": {"scopes": ["am-introspect-all-tokens"]}})).await;
        let get = async |endpoint: &str, token: &str| {
            world.send(with_bearer(TestRequest::get().uri(&format!("{ALPHA}/{endpoint}")), token)).await
        };
        let exchange = async |token: &str, scope: &str| {
            let kind = ("subject_token_type", "urn:ietf:params:oauth:token-type:access_token");
            call(&world, "access_token", &[("grant_type", EXCHANGE), ("subject_token", token), kind, ("scope", scope)])
                .await
        };
        assert_eq!((get("userinfo", &token).await.status, exchange(&token, "write").await.status), (200, 200));

        let soon = world.app.views().now().unix_secs() + 100;
        let less = narrowed(&token, json!({"scope": "read admin", "exp": soon, "aud": [API, "other"]}));
        let less = narrowed(&less, json!({"scope": "read write", "exp": u64::MAX}));
        let told = world.introspect("rs", &less).await;
        assert_eq!(
            json!([told["scope"], told["exp"], told["aud"], told["client_id"]]),
            json!(["read", soon, API, "c"])
        );
        assert_eq!(get("tokeninfo", &less).await.json()["scope"], json!(["read"]));
        assert_eq!((get("userinfo", &less).await.status, exchange(&less, "write").await.status), (403, 400));
        let [exchanged, _] = tokens(&exchange(&less, "read").await);

        let held = narrowed(&token, bound("A"));
        assert_eq!(world.introspect("rs", &held).await["cnf"], bound("A")["cnf"]);
        assert_eq!((get("userinfo", &held).await.status, exchange(&held, "read").await.status), (401, 400));
        for caveat in [bound("E"), json!({"aud": "other"}), json!({"ip": "a"}), json!({"exp": "1"}), json!("text")] {
            assert!(!world.is_active("rs", &narrowed(&held, caveat.clone())).await, "{caveat}");
        }
        let mut stripped = Macaroon::parse(&less).expect("a macaroon");
        stripped.caveats.clear();
        assert!(!world.is_active("rs", &stripped.encode().expect("small")).await);
        assert!(!world.is_active("rs", &String::from_utf8_lossy(&stripped.identifier)).await);

        world.wait(110).await;
        assert!(!world.is_active("rs", &less).await && !world.is_active("rs", &exchanged).await);
        assert!(world.is_active("rs", &held).await);
        assert_eq!(call(&world, "token/revoke", &[("token", &token)]).await.status, 200);
        assert!(!world.is_active("rs", &held).await, "G3");
    }
}

#[actix_web::test]
async fn tokens_inherit_the_caveats_of_their_refresh_token() {
    for over in [json!({}), stateless()] {
        let (world, [_, whole]) = issued(over).await;
        let refresh = async |token: &str, scope: &str| {
            call(&world, "access_token", &[("grant_type", "refresh_token"), ("refresh_token", token), ("scope", scope)])
                .await
        };
        assert_eq!(refresh(&narrowed(&whole, bound("A")), "").await.error().1, "invalid_grant");
        let soon = world.app.views().now().unix_secs() + 100;
        let mut token = narrowed(&whole, json!({"scope": "openid read", "exp": soon}));
        for enabled in [true, false] {
            enable(&world, enabled, "V2").await;
            assert_eq!(refresh(&token, "write").await.error().1, "invalid_scope");
            let reply = refresh(&token, "").await;
            assert_eq!(reply.json().get("id_token"), None);
            for next in tokens(&reply) {
                let told = world.introspect("c", &next).await;
                assert_eq!(json!([told["scope"], told["exp"]]), json!(["openid read", soon]));
                token = next;
            }
        }
        call(&world, "token/revoke", &[("token", &token)]).await;
        assert_eq!(refresh(&token, "").await.error().1, "invalid_grant");
    }
}

#[actix_web::test]
async fn third_party_caveats_need_their_discharges() {
    let (world, _) = issued(json!({})).await;
    enable(&world, true, "V1").await;
    let mut token = Macaroon::parse(&world.token("c", "read write").await).expect("a macaroon");
    assert_eq!(token.format, MacaroonFormat::V1);
    enable(&world, true, "V2").await;
    token.add_third_party(b"", b"one", b"terms");
    token.add_third_party(b"", b"two", b"age");
    let token = token.encode().expect("small");
    let mint = |key: &[u8], id: &[u8]| Macaroon::new(MacaroonFormat::V2, key, id).encode().expect("small");
    let scope = async |headers: &[&str]| {
        let request = post(&format!("{ALPHA}/introspect"), &[("token", &token), CLIENT[0], CLIENT[1]]);
        let request = headers.iter().fold(request, |request, it| request.append_header(("X-Discharge-Macaroon", *it)));
        world.send(request).await.json()["scope"].take()
    };
    let (terms, age) = (mint(b"one", b"terms"), mint(b"two", b"age"));
    assert_eq!(scope(&[&terms, &age]).await, "read write");
    assert_eq!(scope(&[&format!("{terms}, {}", narrowed(&age, json!({"scope": "read"})))]).await, "read");
    for other in [String::new(), terms.clone(), mint(b"one", b"age"), narrowed(&age, json!({"exp": 1}))] {
        assert_eq!(scope(&[&terms, &other]).await, Value::Null);
    }
}
