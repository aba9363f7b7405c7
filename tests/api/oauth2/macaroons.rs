//! Tokens as macaroons, with opaque and with client-based tokens inside.

use super::*;
use quorate_crypto::macaroon::{Macaroon, MacaroonFormat};

const API: &str = "https://api.example.com";

async fn enable(server: &TestServer, enabled: bool, format: &str) {
    let provider = json!({"coreOAuth2Config": {"macaroonTokensEnabled": enabled},
        "advancedOAuth2Config": {"macaroonTokenFormat": format}});
    server.write("/alpha", Kind::Service, provider::PROVIDER, provider).await;
}

/// Returns a realm with macaroons, and access and refresh token of a user for the client `c`.
async fn issued(over: Value) -> (TestServer, [String; 2]) {
    let server = TestServer::for_oauth2().await;
    enable(&server, true, "V2").await;
    let grants = ["authorization_code", "client_credentials", "refresh_token", EXCHANGE];
    let client = json!({"coreOAuth2ClientConfig": {"scopes": ["openid", "read", "write"]},
        "advancedOAuth2ClientConfig": {"grantTypes": grants, "allowedResourceServerAudienceValues": [API],
            "mayActClients": ["c"]}});
    server.client("/alpha", "c", merged(client, &over)).await;
    server.alpha_user("demo").await;
    let code = server.code(&server.alpha_session("demo").await, "c", "openid read write", &[("resource", API)]).await;
    let pair = tokens(&server.redeem("c", &code, &[]).await);
    (server, pair)
}

const EXCHANGE: &str = "urn:ietf:params:oauth:grant-type:token-exchange";
const CLIENT: [(&str, &str); 2] = [("client_id", "c"), ("client_secret", SECRET)];

#[track_caller]
fn tokens(reply: &Response) -> [String; 2] {
    assert_eq!(reply.status, 200, "{}", reply.text);
    ["access_token", "refresh_token"].map(|name| reply.json()[name].as_str().unwrap_or_default().to_owned())
}

fn narrowed(token: &str, caveat: Value) -> String {
    let mut macaroon = Macaroon::parse(token).expect("a macaroon");
    macaroon.add_first_party(caveat.to_string().as_bytes());
    macaroon.encode().expect("small")
}

async fn call(server: &TestServer, endpoint: &str, pairs: &[(&str, &str)]) -> Response {
    server.post_endpoint(endpoint, &[pairs, &CLIENT].concat()).await
}

fn bound(letter: &str) -> Value {
    json!({"cnf": {"x5t#S256": letter.repeat(43)}})
}

#[apply(async_test!)]
async fn caveats_narrow_a_token_wherever_it_is_accepted() {
    for over in [json!({}), stateless()] {
        let (server, [token, _]) = issued(over).await;
        server
            .client("/alpha", "rs", json!({"coreOAuth2ClientConfig": {"scopes": ["am-introspect-all-tokens"]}}))
            .await;
        let get =
            async |endpoint: &str, token: &str| server.get(&format!("{ALPHA}/{endpoint}")).bearer(token).send().await;
        let exchange = async |token: &str, scope: &str| {
            let kind = ("subject_token_type", "urn:ietf:params:oauth:token-type:access_token");
            call(&server, "access_token", &[("grant_type", EXCHANGE), ("subject_token", token), kind, ("scope", scope)])
                .await
        };
        assert_eq!((get("userinfo", &token).await.status, exchange(&token, "write").await.status), (200, 200));

        let soon = server.app.views().now().unix_secs() + 100;
        let less = narrowed(&token, json!({"scope": "read admin", "exp": soon, "aud": [API, "other"]}));
        let less = narrowed(&less, json!({"scope": "read write", "exp": u64::MAX}));
        let told = server.introspect("rs", &less).await;
        assert_eq!(
            json!([told["scope"], told["exp"], told["aud"], told["client_id"]]),
            json!(["read", soon, API, "c"])
        );
        assert_eq!(get("tokeninfo", &less).await.json()["scope"], json!(["read"]));
        assert_eq!((get("userinfo", &less).await.status, exchange(&less, "write").await.status), (403, 400));
        let [exchanged, _] = tokens(&exchange(&less, "read").await);

        let held = narrowed(&token, bound("A"));
        assert_eq!(server.introspect("rs", &held).await["cnf"], bound("A")["cnf"]);
        assert_eq!((get("userinfo", &held).await.status, exchange(&held, "read").await.status), (401, 400));
        for caveat in [bound("E"), json!({"aud": "other"}), json!({"ip": "a"}), json!({"exp": "1"}), json!("text")] {
            assert!(!server.is_active("rs", &narrowed(&held, caveat.clone())).await, "{caveat}");
        }
        let mut stripped = Macaroon::parse(&less).expect("a macaroon");
        stripped.caveats.clear();
        assert!(!server.is_active("rs", &stripped.encode().expect("small")).await);
        assert!(!server.is_active("rs", &String::from_utf8_lossy(&stripped.identifier)).await);

        server.advance_clock(110).await;
        assert!(!server.is_active("rs", &less).await && !server.is_active("rs", &exchanged).await);
        assert!(server.is_active("rs", &held).await);
        assert_eq!(call(&server, "token/revoke", &[("token", &token)]).await.status, 200);
        assert!(!server.is_active("rs", &held).await, "G3");
    }
}

#[apply(async_test!)]
async fn tokens_inherit_the_caveats_of_their_refresh_token() {
    for over in [json!({}), stateless()] {
        let (server, [_, whole]) = issued(over).await;
        let refresh = async |token: &str, scope: &str| {
            call(
                &server,
                "access_token",
                &[("grant_type", "refresh_token"), ("refresh_token", token), ("scope", scope)],
            )
            .await
        };
        assert_eq!(refresh(&narrowed(&whole, bound("A")), "").await.oauth2_error().1, "invalid_grant");
        let soon = server.app.views().now().unix_secs() + 100;
        let mut token = narrowed(&whole, json!({"scope": "openid read", "exp": soon}));
        for enabled in [true, false] {
            enable(&server, enabled, "V2").await;
            assert_eq!(refresh(&token, "write").await.oauth2_error().1, "invalid_scope");
            let reply = refresh(&token, "").await;
            assert_eq!(reply.json().get("id_token"), None);
            for next in tokens(&reply) {
                let told = server.introspect("c", &next).await;
                assert_eq!(json!([told["scope"], told["exp"]]), json!(["openid read", soon]));
                token = next;
            }
        }
        call(&server, "token/revoke", &[("token", &token)]).await;
        assert_eq!(refresh(&token, "").await.oauth2_error().1, "invalid_grant");
    }
}

#[apply(async_test!)]
async fn third_party_caveats_need_their_discharges() {
    let (server, _) = issued(json!({})).await;
    enable(&server, true, "V1").await;
    let mut token = Macaroon::parse(&server.token("c", "read write").await).expect("a macaroon");
    assert_eq!(token.format, MacaroonFormat::V1);
    enable(&server, true, "V2").await;
    token.add_third_party(b"", b"one", b"terms");
    token.add_third_party(b"", b"two", b"age");
    let token = token.encode().expect("small");
    let mint = |key: &[u8], id: &[u8]| Macaroon::new(MacaroonFormat::V2, key, id).encode().expect("small");
    let scope = async |headers: &[&str]| {
        let request = server.form_request(&format!("{ALPHA}/introspect"), &[("token", &token), CLIENT[0], CLIENT[1]]);
        let request = headers.iter().fold(request, |request, it| request.append_header("X-Discharge-Macaroon", *it));
        request.send().await.json()["scope"].take()
    };
    let (terms, age) = (mint(b"one", b"terms"), mint(b"two", b"age"));
    assert_eq!(scope(&[&terms, &age]).await, "read write");
    assert_eq!(scope(&[&format!("{terms}, {}", narrowed(&age, json!({"scope": "read"})))]).await, "read");
    for other in [String::new(), terms.clone(), mint(b"one", b"age"), narrowed(&age, json!({"exp": 1}))] {
        assert_eq!(scope(&[&terms, &other]).await, Value::Null);
    }
}
