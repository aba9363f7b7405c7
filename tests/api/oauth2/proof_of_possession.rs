//! Tests of tokens that are bound to a key (RFC 7800, RFC 8705).

use super::*;
use base64::{Engine, engine::general_purpose::STANDARD};

/// Client that may do everything with tokens; `over` changes its settings.
async fn client(server: &TestServer, id: &str, over: &Value) {
    let base = json!({
        "coreOAuth2ClientConfig": { "scopes": ["read", "openid"] },
        "advancedOAuth2ClientConfig": {
            "grantTypes": ["authorization_code", "client_credentials", "refresh_token", EXCHANGE],
            "mayActClients": [id],
        },
    });
    server.client("/alpha", id, merged(base, over)).await;
}

const EXCHANGE: &str = "urn:ietf:params:oauth:grant-type:token-exchange";
const ACCESS: &str = "urn:ietf:params:oauth:token-type:access_token";

fn key((x, y): (&str, &str)) -> Value {
    json!({"jwk": {"kty": "EC", "crv": "P-256", "x": x, "y": y}})
}

fn text(value: &Value) -> &str {
    value.as_str().expect("text")
}

#[apply(async_test!)]
async fn a_token_keeps_the_key_that_its_client_names() {
    let server = TestServer::for_oauth2().await;
    server.alpha_user("demo").await;
    // RFC 7517 appendix A.1, RFC 7515 appendix A.3
    let [first, second] = [
        ("MKBCTNIcKUSDii11ySs3526iDZ8AiTo7Tu6KPAqv7D4", "4Etl6SRW2YiLUrN5vfvVHuhp7x8PxltmWWlbbM4IFyM"),
        ("f83OJ3D2xF1Bg8vub9tLe1gHMzV76e8Tus9uPHvRVEU", "x_FEzRu9m36HLN_tue659LNpXW6pCyStikYjKIWI5a0"),
    ]
    .map(key);
    let [named, renamed] = [&first, &second].map(|key| STANDARD.encode(key.to_string()));
    for (id, over) in [("opaque", json!({})), ("jwt", stateless())] {
        client(&server, id, &over).await;
        let code = server.code(&server.alpha_session("demo").await, id, "openid read", &[]).await;
        let refused = server.redeem(id, &code, &[("cnf_key", "e30")]).await;
        assert_eq!(refused.oauth2_error(), error(400, "invalid_request", "Invalid cnf_key parameter"));
        let reply = server.redeem(id, &code, &[("cnf_key", &named)]).await.json();
        assert_eq!(reply["token_type"], "Bearer");
        let token = text(&reply["access_token"]);
        assert_eq!(server.introspect(id, token).await["cnf"], first, "{id}");

        // Nobody proves to have the key.
        for endpoint in ["userinfo", "tokeninfo"] {
            let request = server.get(&format!("{ALPHA}/{endpoint}")).bearer(token);
            assert_eq!(request.send().await.oauth2_error(), error(401, "invalid_token", INVALID_TOKEN), "{endpoint}");
        }
        let secret = [("client_id", id), ("client_secret", SECRET)];
        let exchange = [("grant_type", EXCHANGE), ("subject_token", token), ("subject_token_type", ACCESS)];
        let refused = server.post_endpoint("access_token", &[&secret[..], &exchange].concat()).await;
        assert_eq!(refused.oauth2_error(), error(400, "invalid_request", "Invalid token exchange."));

        let mut refresh_token = text(&reply["refresh_token"]).to_owned();
        for (more, expected) in [(None, &first), (Some(("cnf_key", &*renamed)), &second), (None, &first)] {
            let refresh = [("grant_type", "refresh_token"), ("refresh_token", &*refresh_token)];
            let pairs: Vec<_> = secret.into_iter().chain(refresh).chain(more).collect();
            let reply = server.post_endpoint("access_token", &pairs).await.json();
            assert_eq!(server.introspect(id, text(&reply["access_token"])).await["cnf"], *expected, "{id}");
            refresh_token = text(&reply["refresh_token"]).to_owned();
        }

        let own = [("grant_type", "client_credentials"), ("scope", "read"), ("cnf_key", &*named)];
        let reply = server.post_endpoint("access_token", &[&secret[..], &own].concat()).await.json();
        assert_eq!(server.introspect(id, text(&reply["access_token"])).await["cnf"], first, "{id}");
        assert_eq!(server.introspect(id, &server.token(id, "read").await).await.get("cnf"), None);
    }
}
