//! Tests that every endpoint which issues access tokens applies the rules of the token endpoint.

use super::{
    dpop::{Holder, ath},
    user_policies::{PLATFORM, Realm, by_scope_policy, everyone, identity, scope_of},
    *,
};
use quorate_oauth2::{microservices, settings::grant_type::GrantType};

const SERVICE: &str = "/am/service/realms/root/realms/alpha";
const EXCHANGE: &str = GrantType::TokenExchange.name();

/// Creates a realm with the microservices, whose rules give `read` and `write` in every exchange.
async fn realm(over: &Value) -> Realm {
    let realm = Realm::new(&json!({})).await;
    configure_client(&realm, over).await;
    let rules =
        json!({ "resources": [{ "audience": "invoices", "scopes": ["read", "write"], "allowedActors": ["app"] }] });
    let settings = json!({ "exchangePolicies": ["rules"], "rules": rules.to_string() });
    realm.0.write("/alpha", Kind::Service, "microservices", settings).await;
    realm
}

async fn configure_client(realm: &Realm, over: &Value) {
    let scopes = json!({ "coreOAuth2ClientConfig": { "scopes": ["read", "write", "exchange"] } });
    realm.client("app", &merged(scopes, over)).await;
}

fn token_request(scope: Option<&str>) -> TestRequest {
    let mut pairs = vec![("grant_type", "client_credentials"), ("client_id", "app"), ("client_secret", SECRET)];
    pairs.extend(scope.map(|scope| ("scope", scope)));
    post(&format!("{SERVICE}/access_token"), &pairs)
}

fn exchange_request(subject: &str) -> TestRequest {
    post(
        &format!("{SERVICE}/tokensts"),
        &[("grant_type", EXCHANGE), ("subject_token", subject), ("audience", "invoices")],
    )
}

async fn send(realm: &Realm, request: TestRequest) -> Value {
    realm.0.send_with(microservices::configure, request).await.json()
}

/// Exchanges a session of `user` at `tokensts`, with the bearer token `own`.
async fn exchange(realm: &Realm, own: &str, user: &str) -> Value {
    send(realm, with_bearer(exchange_request(&realm.0.session(user).await), own)).await
}

#[actix_web::test]
async fn scope_policies_apply_to_the_microservices() {
    let realm = realm(&by_scope_policy()).await;
    for scope in ["read", "write", "exchange"] {
        realm.policy(scope, (scope, true), everyone(), Value::Null).await;
    }
    let own = realm.0.token("app", "exchange").await;
    realm.policy("deny", ("write", false), identity(PLATFORM), Value::Null).await;
    assert_eq!(scope_of(&exchange(&realm, &own, "ada").await), "read");
    assert_eq!(scope_of(&exchange(&realm, &own, "bob").await), "read write");
    realm.policy("deny", ("write", false), everyone(), Value::Null).await;
    assert_eq!(scope_of(&send(&realm, token_request(Some("read write"))).await), "read");
    let tokens = send(&realm, token_request(None)).await;
    let claims = realm.0.introspect("app", tokens["access_token"].as_str().expect("a token")).await;
    assert_eq!((scope_of(&tokens), &claims["scp"]), ("read exchange", &json!(["read", "exchange"])));
}

#[actix_web::test]
async fn audience_policies_apply_to_the_microservices() {
    let realm = realm(&by_policy()).await;
    realm.policy("p", ("api://stock/read", true), everyone(), Value::Null).await;
    assert_eq!(scope_of(&send(&realm, token_request(Some("api://stock/read api://stock/write"))).await), "read");
    assert_eq!(scope_of(&send(&realm, token_request(Some("api://stock/write"))).await), "");
}

#[actix_web::test]
async fn the_scope_script_applies_to_the_microservices() {
    let realm = realm(&json!({ "overrideOAuth2ClientConfig": { "providerOverridesEnabled": true,
        "validateScopePluginType": "SCRIPTED", "validateScopeScript": "s" } }))
    .await;
    let source = "function validateAccessTokenScope() { requestedScopes.remove('write'); return requestedScopes; }";
    realm.0.script("s", "OAUTH2_VALIDATE_SCOPE", source).await;
    assert_eq!(scope_of(&send(&realm, token_request(Some("read write"))).await), "read");
    assert_eq!(scope_of(&send(&realm, token_request(None)).await), "read exchange");
    assert_eq!(scope_of(&exchange(&realm, &realm.0.token("app", "exchange").await, "ada").await), "read");
}

#[actix_web::test]
async fn the_providers_grant_types_apply_to_the_microservices() {
    let realm = realm(&json!({})).await;
    let own = realm.0.token("app", "exchange").await;
    let provider = json!({ "advancedOAuth2Config": { "grantTypes": ["authorization_code"] } });
    realm.0.write("/alpha", Kind::Service, provider::PROVIDER, provider).await;
    assert_eq!(send(&realm, token_request(None)).await["error"], "unsupported_grant_type");
    assert_eq!(exchange(&realm, &own, "ada").await["error"], "unsupported_grant_type");
}

#[actix_web::test]
async fn a_client_that_must_bind_its_tokens_gets_no_bearer_token() {
    let realm = realm(&json!({})).await;
    let own = realm.0.token("app", "exchange").await;
    for (binding, error) in [
        (json!({ "signEncOAuth2ClientConfig": { "mTLSCertificateBoundAccessTokens": true } }), "invalid_request"),
        (json!({ "advancedOAuth2ClientConfig": { "dpop_bound_access_tokens": "true" } }), "invalid_dpop_proof"),
    ] {
        configure_client(&realm, &binding).await;
        assert_eq!(send(&realm, token_request(None)).await["error"], error);
        assert_eq!(exchange(&realm, &own, "ada").await["error"], error);
        assert_eq!(realm.tokens(GrantType::Implicit, "ada", "read").await["error"], "unauthorized_client");
    }
    let holder = Holder::new(1);
    let proof = |endpoint: &str, more: &Value| {
        let url = json!({ "htu": format!("https://am.example.com:8443{SERVICE}/{endpoint}") });
        ("DPoP", holder.proof("POST", endpoint, &merged(url, more)))
    };
    let bound = send(&realm, token_request(None).insert_header(proof("access_token", &json!({})))).await;
    assert_eq!(bound["token_type"], "DPoP", "{bound}");
    let own = bound["access_token"].as_str().expect("a token");
    let request =
        exchange_request(&realm.0.session("ada").await).insert_header(("Authorization", format!("DPoP {own}")));
    let exchanged = send(&realm, request.insert_header(proof("tokensts", &ath(own)))).await;
    assert_eq!(exchanged["token_type"], "DPoP", "{exchanged}");
}

#[actix_web::test]
async fn exchange_policies_of_the_microservices_see_the_user_of_a_token() {
    let realm = realm(&json!({})).await;
    realm.0.write("/alpha", Kind::Service, "microservices", json!({ "policySet": "Scopes" })).await;
    let policy = json!({ "name": "p", "applicationName": "Scopes", "resourceTypeUuid": "S", "resources": ["invoices"],
        "actionValues": { "GRANT": true }, "subject": identity(PLATFORM),
        "resourceAttributes": [{ "type": "Static", "propertyName": "aud", "propertyValues": ["invoices"] }] });
    realm.0.write("/alpha", Kind::Policy, "p", policy).await;
    realm.client("ada", &json!({})).await;
    let own = realm.0.token("app", "exchange").await;
    let of_user = realm.tokens(GrantType::AuthorizationCode, "ada", "read").await;
    let of_user = of_user["access_token"].as_str().expect("a token").to_owned();
    for (subject, error) in [(of_user, Value::Null), (realm.0.token("ada", "read").await, json!("invalid_target"))] {
        assert_eq!(send(&realm, with_bearer(exchange_request(&subject), &own)).await["error"], error);
    }
}
