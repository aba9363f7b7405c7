//! Tests of `usePolicyEngineForScope` over HTTP.

use super::*;
use quorate_app::state::views::set_id;

/// Sets up policies for scope in `/alpha`: `read` is granted to users with a session and to client `c`, `write` is
/// denied to all, and no policy covers `mail`.
async fn setup() -> (TestServer, String) {
    let server = TestServer::for_oauth2().await;
    let provider = json!({ "coreOAuth2Config": { "usePolicyEngineForScope": true, "scopesPolicySet": "Scopes" },
        "consent": { "clientsCanSkipConsent": true } });
    server.write("/alpha", Kind::Service, "oauth-oidc", provider).await;
    let set = json!({ "name": "Scopes", "applicationType": "iPlanetAMWebAgentService", "resourceTypeUuids": ["S"] });
    server.write("/alpha", Kind::PolicySet, &set_id("Scopes"), set).await;
    let policy = |name: &str, resource: &str, grant: bool, subject: Value| {
        json!({ "name": name, "applicationName": "Scopes", "resourceTypeUuid": "S", "resources": [resource],
            "actionValues": { "GRANT": grant }, "subject": subject })
    };
    let signed_in = json!({ "type": "AuthenticatedUsers" });
    let is_c = json!({ "type": "JwtClaim", "claimName": "client", "claimValue": "c" });
    let everybody = json!({ "type": "NOT", "subject": { "type": "NONE" } });
    for (name, body) in [
        ("a", policy("a", "read", true, json!({ "type": "OR", "subjects": [signed_in, is_c] }))),
        ("b", policy("b", "write", false, everybody)),
    ] {
        server.write("/alpha", Kind::Policy, name, body).await;
    }
    let scopes = json!({ "coreOAuth2ClientConfig": { "scopes": ["read", "write", "mail"] } });
    server.client("/alpha", "c", scopes.clone()).await;
    let implied = json!({ "advancedOAuth2ClientConfig": { "isConsentImplied": true } });
    server.client("/alpha", "implied", merged(scopes.clone(), &implied)).await;
    let off =
        json!({ "overrideOAuth2ClientConfig": { "providerOverridesEnabled": true, "usePolicyEngineForScope": false } });
    server.client("/alpha", "off", merged(scopes, &off)).await;
    server.alpha_user("demo").await;
    let session = server.alpha_session("demo").await;
    (server, session)
}

async fn granted(server: &TestServer, client: &str, scope: &str) -> Option<String> {
    let asked =
        [("grant_type", "client_credentials"), ("scope", scope), ("client_id", client), ("client_secret", SECRET)];
    let reply = server.post_endpoint("access_token", &asked).await;
    assert_eq!(reply.status, 200, "{}", reply.text);
    reply.json()["scope"].as_str().map(str::to_owned)
}

#[apply(async_test!)]
async fn clients_get_what_policy_grants() {
    let (server, _) = setup().await;
    for (client, scope, expected) in [
        ("c", "read write mail", Some("read")),
        ("c", "write", None),
        ("c", "mail", None),
        // With implied consent, undecided scopes are granted and denied ones are not.
        ("implied", "read write mail", Some("read mail")),
        // The client's override disables policies for this client.
        ("off", "read write mail", Some("read write mail")),
    ] {
        assert_eq!(granted(&server, client, scope).await.as_deref(), expected, "{client}: {scope}");
    }
    // Policies can restrict the scopes in the client's profile, but not extend them.
    let asked =
        [("grant_type", "client_credentials"), ("scope", "read other"), ("client_id", "c"), ("client_secret", SECRET)];
    assert_eq!(
        server.post_endpoint("access_token", &asked).await.oauth2_error(),
        error(400, "invalid_scope", "Unknown/invalid scope(s): [other]")
    );
    // If the policy set is missing, nothing is granted.
    let key = DocumentKey::new(&"/alpha".into(), Kind::PolicySet, &set_id("Scopes"));
    quorate_app::testing::write(&server.app, vec![quorate_app::app::delete(key, Precondition::Any)])
        .await
        .expect("deletes");
    let asked =
        [("grant_type", "client_credentials"), ("scope", "read"), ("client_id", "implied"), ("client_secret", SECRET)];
    assert_eq!(server.post_endpoint("access_token", &asked).await.oauth2_error().1, "server_error");
}

#[apply(async_test!)]
async fn owners_are_asked_about_what_policy_leaves_open() {
    let (server, session) = setup().await;
    let get = |scope: &str| {
        let query =
            form(&[("response_type", "code"), ("client_id", "c"), ("redirect_uri", CALLBACK), ("scope", scope)]);
        server.get(&format!("{ALPHA}/authorize?{query}")).session_cookie(&session)
    };
    // Granted scope needs no consent. Denied scope is dropped silently.
    for scope in ["read", "read write"] {
        let reply = get(scope).send().await;
        let code = reply.redirected(CALLBACK).remove("code").expect("a code");
        assert_eq!(server.redeem("c", &code, &[]).await.json()["scope"], "read", "{scope}");
    }
    // The owner is asked about undecided scope only.
    let page = get("read write mail").send().await;
    assert_eq!(page.status, 200, "{}", page.text);
    assert!(
        page.text.contains("<li>mail</li>")
            && !page.text.contains("<li>read</li>")
            && !page.text.contains("<li>write</li>")
    );
    let code = server.code(&session, "c", "read write mail", &[]).await;
    assert_eq!(server.redeem("c", &code, &[]).await.json()["scope"], "read mail");
    // If all scope is denied, the code has no scope.
    let code = server.code(&session, "c", "write", &[]).await;
    assert_eq!(server.redeem("c", &code, &[]).await.json().get("scope"), None);
}

/// A claim that is requested by name gets the same decision as its scope.
#[apply(async_test!)]
async fn policies_also_decide_on_single_claims() {
    let (server, session) = setup().await;
    let provider = json!({ "coreOAuth2Config": { "usePolicyEngineForScope": true, "scopesPolicySet": "Scopes" },
        "advancedOIDCConfig": { "claimsParameterSupported": true } });
    server.write("/alpha", Kind::Service, "oauth-oidc", provider).await;
    for (scope, grant) in [("openid", true), ("profile", true), ("email", false)] {
        let policy = json!({ "name": scope, "applicationName": "Scopes", "resourceTypeUuid": "S", "resources": [scope],
            "actionValues": { "GRANT": grant }, "subject": { "type": "AuthenticatedUsers" } });
        server.write("/alpha", Kind::Policy, scope, policy).await;
    }
    let scopes = json!({ "coreOAuth2ClientConfig": { "scopes": ["openid", "profile", "email"] } });
    server.client("/alpha", "c", scopes).await;
    let claims = json!({ "id_token": { "name": null, "email": null } }).to_string();
    let code = server.code(&session, "c", "openid", &[("claims", &claims)]).await;
    let tokens = server.redeem("c", &code, &[]).await.json();
    let id_token = tokens["id_token"].as_str().expect("one");
    let claims = quorate_crypto::keys::verify(&server.app.ring().expect("keys"), id_token).expect("verifies");
    assert_eq!((&claims["name"], claims.get("email")), (&json!("Demo User"), None));
    assert_eq!(tokens["scope"], "openid", "the claim is granted, not its scope");
}
