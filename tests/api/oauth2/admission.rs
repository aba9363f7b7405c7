//! Tests that every endpoint which issues access tokens applies the rules of the token endpoint.

use super::{
    dpop::{Holder, ath},
    user_policies::{PLATFORM, Realm, by_scope_policy, everyone, identity, scope_of},
    *,
};
use crate::support::{Request, TestServer};
use quorate_tokens::settings::grant_type::GrantType;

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

fn token_request(server: &TestServer, scope: Option<&str>) -> Request {
    let mut pairs = vec![("grant_type", "client_credentials"), ("client_id", "app"), ("client_secret", SECRET)];
    pairs.extend(scope.map(|scope| ("scope", scope)));
    server.form_request(&format!("{SERVICE}/access_token"), &pairs)
}

fn exchange_request(server: &TestServer, subject: &str) -> Request {
    server.form_request(
        &format!("{SERVICE}/tokensts"),
        &[("grant_type", EXCHANGE), ("subject_token", subject), ("audience", "invoices")],
    )
}

/// Exchanges a session of `user` at `tokensts`, with the bearer token `own`.
async fn exchange(realm: &Realm, own: &str, user: &str) -> Value {
    exchange_request(&realm.0, &realm.0.alpha_session(user).await).bearer(own).send().await.json()
}

#[apply(async_test!)]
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
    assert_eq!(scope_of(&token_request(&realm.0, Some("read write")).send().await.json()), "read");
    let tokens = token_request(&realm.0, None).send().await.json();
    let claims = realm.0.introspect("app", tokens["access_token"].as_str().expect("a token")).await;
    assert_eq!((scope_of(&tokens), &claims["scp"]), ("read exchange", &json!(["read", "exchange"])));
}

#[apply(async_test!)]
async fn audience_policies_apply_to_the_microservices() {
    let realm = realm(&by_policy()).await;
    realm.policy("p", ("api://stock/read", true), everyone(), Value::Null).await;
    assert_eq!(
        scope_of(&token_request(&realm.0, Some("api://stock/read api://stock/write")).send().await.json()),
        "read"
    );
    assert_eq!(scope_of(&token_request(&realm.0, Some("api://stock/write")).send().await.json()), "");
}

#[apply(async_test!)]
async fn the_scope_script_applies_to_the_microservices() {
    let realm = realm(&json!({ "overrideOAuth2ClientConfig": { "providerOverridesEnabled": true,
        "validateScopePluginType": "SCRIPTED", "validateScopeScript": "s" } }))
    .await;
    let source = "function validateAccessTokenScope() { requestedScopes.remove('write'); return requestedScopes; }";
    realm.0.alpha_script("s", "OAUTH2_VALIDATE_SCOPE", source).await;
    assert_eq!(scope_of(&token_request(&realm.0, Some("read write")).send().await.json()), "read");
    assert_eq!(scope_of(&token_request(&realm.0, None).send().await.json()), "read exchange");
    assert_eq!(scope_of(&exchange(&realm, &realm.0.token("app", "exchange").await, "ada").await), "read");
}

#[apply(async_test!)]
async fn the_providers_grant_types_apply_to_the_microservices() {
    let realm = realm(&json!({})).await;
    let own = realm.0.token("app", "exchange").await;
    let provider = json!({ "advancedOAuth2Config": { "grantTypes": ["authorization_code"] } });
    realm.0.write("/alpha", Kind::Service, provider::PROVIDER, provider).await;
    assert_eq!(token_request(&realm.0, None).send().await.json()["error"], "unsupported_grant_type");
    assert_eq!(exchange(&realm, &own, "ada").await["error"], "unsupported_grant_type");
}

#[apply(async_test!)]
async fn a_client_that_must_bind_its_tokens_gets_no_bearer_token() {
    let realm = realm(&json!({})).await;
    let own = realm.0.token("app", "exchange").await;
    for (binding, error) in [
        (json!({ "signEncOAuth2ClientConfig": { "mTLSCertificateBoundAccessTokens": true } }), "invalid_request"),
        (json!({ "advancedOAuth2ClientConfig": { "dpop_bound_access_tokens": "true" } }), "invalid_dpop_proof"),
    ] {
        configure_client(&realm, &binding).await;
        assert_eq!(token_request(&realm.0, None).send().await.json()["error"], error);
        assert_eq!(exchange(&realm, &own, "ada").await["error"], error);
        assert_eq!(realm.tokens(GrantType::Implicit, "ada", "read").await["error"], "unauthorized_client");
    }
    let holder = Holder::new(1);
    let proof = |endpoint: &str, more: &Value| {
        let url = json!({ "htu": format!("https://am.example.com:8443{SERVICE}/{endpoint}") });
        holder.proof("POST", endpoint, &merged(url, more))
    };
    let bound = token_request(&realm.0, None).header("DPoP", proof("access_token", &json!({}))).send().await.json();
    assert_eq!(bound["token_type"], "DPoP", "{bound}");
    let own = bound["access_token"].as_str().expect("a token");
    let request =
        exchange_request(&realm.0, &realm.0.alpha_session("ada").await).header("Authorization", format!("DPoP {own}"));
    let exchanged = request.header("DPoP", proof("tokensts", &ath(own))).send().await.json();
    assert_eq!(exchanged["token_type"], "DPoP", "{exchanged}");
}

#[apply(async_test!)]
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
        assert_eq!(exchange_request(&realm.0, &subject).bearer(&own).send().await.json()["error"], error);
    }
}
