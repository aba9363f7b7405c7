//! Settings of the provider for algorithms, claims and pages.

use super::*;
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use quorate_crypto::jose::jwe::Encryption;
use quorate_tokens::settings::config::provider::SCHEMA;

/// Stores the provider as the REST API does: with all defaults.
async fn provide(server: &TestServer, over: Value) {
    server.write("/alpha", Kind::Service, provider::PROVIDER, merged(SCHEMA.template().into(), &over)).await;
}

/// Creates the client `c`, and a user who is signed in.
async fn setup(client: Value) -> (TestServer, String) {
    let server = TestServer::for_oauth2().await;
    let base = json!({"coreOAuth2ClientConfig": {"scopes": ["openid", "profile|About you"]},
        "advancedOAuth2ClientConfig": {"grantTypes": ["authorization_code", "refresh_token"]}});
    server.client("/alpha", "c", merged(base, &client)).await;
    server.alpha_user("demo").await;
    let session = server.alpha_session("demo").await;
    (server, session)
}

async fn tokens(server: &TestServer, session: &str) -> Value {
    server.redeem("c", &server.code(session, "c", "openid", &[]).await, &[]).await.json()
}

async fn metadata(server: &TestServer) -> Value {
    server.get(&format!("{ALPHA}/.well-known/openid-configuration")).send().await.json()
}

fn text(value: &Value) -> &str {
    value.as_str().expect("text")
}

#[apply(async_test!)]
async fn each_list_of_algorithms_is_published_and_enforced() {
    let (plain, _) = setup(json!({})).await;
    let (alg, enc) = ("ECDH-ES", "A128CBC-HS256");
    let (server, session) = setup(json!({"signEncOAuth2ClientConfig": {
        "publicKeyLocation": "jwks", "jwkSet": plain.get(&format!("{ALPHA}/connect/jwk_uri")).send().await.text,
        "idTokenSignedResponseAlg": "EdDSA", "idTokenEncryptionEnabled": true, "idTokenEncryptionAlgorithm": alg,
        "userinfoResponseFormat": "SIGNED_THEN_ENCRYPTED_JWT", "userinfoEncryptedResponseAlg": alg,
        "tokenIntrospectionResponseFormat": "SIGNED_THEN_ENCRYPTED_JWT", "tokenIntrospectionEncryptedResponseAlg": alg,
        "authorizationResponseEncryptionAlgorithm": alg,
    }}))
    .await;
    provide(&server, json!({})).await;
    let (by_default, all) = (metadata(&server).await, metadata(&plain).await);
    let token = tokens(&server, &session).await["access_token"].take();
    let object = format!("{}....", URL_SAFE_NO_PAD.encode(json!({"alg": alg, "enc": enc}).to_string()));
    assert!(Encryption::of_jwe(&object).is_some());
    let answer = async |kind: &str| {
        let introspect = [("token", text(&token)), ("client_id", "c"), ("client_secret", SECRET)];
        let reply = match kind {
            "id_token" => server.allow(&session, "c", "openid", &[]).await,
            "userinfo" => server.post_endpoint("userinfo", &[("access_token", text(&token))]).await,
            "introspection" => server.post_endpoint("introspect", &introspect).await,
            "authorization" => server.allow(&session, "c", "profile", &[("response_mode", "jwt")]).await,
            _ => server.allow(&session, "c", "profile", &[("request", &object)]).await,
        };
        format!("{} {}", reply.header_text("location"), reply.text)
    };
    for (kind, group, name, methods) in [
        ("id_token", "coreOIDCConfig", "IDToken", "EncryptionMethods"),
        ("userinfo", "advancedOIDCConfig", "UserInfo", "EncryptionEnc"),
        ("introspection", "advancedOIDCConfig", "TokenIntrospectionResponse", "EncryptionEnc"),
        ("authorization", "advancedOIDCConfig", "AuthorizationResponse", "EncryptionEnc"),
        ("request_object", "advancedOIDCConfig", "RequestParameter", "EncryptionEnc"),
    ] {
        let lists = [
            ("SigningAlgorithms", "signing_alg", "ES512"),
            ("EncryptionAlgorithms", "encryption_alg", "ECDH-ES+A256KW"),
            (methods, "encryption_enc", "A256GCM"),
        ];
        for (list, member, other) in lists.into_iter().skip((kind == "request_object").into()) {
            let member = &format!("{kind}_{member}_values_supported");
            assert_eq!(by_default[member], all[member], "the default restricts nothing");
            let attribute = &format!("supported{name}{list}");
            provide(&server, json!({group: {attribute: ["EdDSA", "RS256", alg, enc]}})).await;
            assert!(!answer(kind).await.contains(attribute), "{attribute}");
            provide(&server, json!({group: {attribute: [other, "unknown"]}})).await;
            assert_eq!(metadata(&server).await[member], json!([other]));
            let refusal = answer(kind).await;
            assert!(refusal.contains(attribute), "{attribute}: {refusal}");
        }
    }
}

#[apply(async_test!)]
async fn a_script_replaces_only_the_claims_that_are_listed() {
    let listed = json!(["acr", "azp", "sub", "exp"]);
    let own =
        json!({"overrideOAuth2ClientConfig": {"providerOverridesEnabled": true, "overrideableOIDCClaims": listed}});
    for (client, of_provider, azp) in [(json!({}), json!([]), "c"), (json!({}), listed, "x"), (own, json!([]), "x")] {
        let (server, session) = setup(client).await;
        server.alpha_script("s", "OIDC_CLAIMS", "({azp: 'x', amr: ['otp'], sub: 'amadmin', exp: 1})").await;
        // The script is in the place of older releases.
        provide(&server, json!({"coreOIDCConfig": {"oidcClaimsScript": "s", "overrideableOIDCClaims": of_provider}}))
            .await;
        let tokens = tokens(&server, &session).await;
        let payload =
            URL_SAFE_NO_PAD.decode(text(&tokens["id_token"]).split('.').nth(1).expect("a JWT")).expect("base64");
        assert_eq!(String::from_utf8_lossy(&payload).matches("\"azp\"").count(), 1);
        let claims: Value = serde_json::from_slice(&payload).expect("JSON");
        assert_eq!((text(&claims["azp"]), text(&claims["sub"]), claims.get("amr")), (azp, "demo", None));
        assert_ne!(claims["exp"], 1);
    }
}

#[apply(async_test!)]
async fn persistent_claims_outlast_refreshes_and_cannot_be_forged() {
    for form in [stateless(), json!({})] {
        let (server, session) = setup(form.clone()).await;
        let source = "var grant = String(requestProperties.requestParams.grant_type[0]);
            accessToken.setField('by', grant);
            if (grant != 'refresh_token') { accessToken.setField('tier', 'gold'); accessToken.setField('once', 1); }";
        server.alpha_script("s", "OAUTH2_ACCESS_TOKEN_MODIFICATION", source).await;
        let provider = json!({"coreOAuth2Config": {"accessTokenModificationScript": "s"},
            "advancedOAuth2Config": {"persistentClaims": ["tier", "by"], "refreshTokenGracePeriod": 60}});
        provide(&server, provider).await;
        let refresh = async |token: &str| {
            let asked = [
                ("grant_type", "refresh_token"),
                ("refresh_token", token),
                ("client_id", "c"),
                ("client_secret", SECRET),
            ];
            server.post_endpoint("access_token", &asked).await.json()
        };
        let mut tokens = tokens(&server, &session).await;
        for _ in 0..2 {
            tokens = refresh(text(&tokens["refresh_token"])).await;
            let seen = server.introspect("c", text(&tokens["access_token"])).await;
            assert_eq!((text(&seen["tier"]), text(&seen["by"]), seen.get("once")), ("gold", "refresh_token", None));
        }
        if form != stateless() {
            let (secret, _) = text(&tokens["refresh_token"]).split_once('~').expect("claims");
            let forged = format!("{secret}~{}", URL_SAFE_NO_PAD.encode(r#"{"tier":"platinum"}"#));
            assert_eq!(refresh(&forged).await["error"], "invalid_grant");
        }
    }
}

#[apply(async_test!)]
async fn metadata_and_consent_page_show_what_is_configured() {
    let client = json!({"coreOpenIDClientConfig": {"claims": ["name|Full <name>"]}, "advancedOAuth2ClientConfig": {
        "descriptions": ["A <shop>"], "policyUri": ["https://rp.example.com/privacy|en"], "tosURI": ["javascript:run()"]}});
    let (server, session) = setup(client).await;
    let keys = "https://keys.example.com/jwks";
    let provider = json!({"advancedOIDCConfig": {"jkwsURI": keys}, "advancedOAuth2Config": {"displayNameAttribute": "givenname"},
        "coreOIDCConfig": {"supportedClaims": ["tier|Tier", "name|Name", "locale|en|Language"]}});
    provide(&server, provider).await;
    let metadata = metadata(&server).await;
    assert_eq!(metadata["jwks_uri"], keys);
    assert!(metadata["claims_supported"].as_array().expect("a list").contains(&json!("tier")));
    let query =
        form(&[("client_id", "c"), ("response_type", "code"), ("scope", "profile"), ("redirect_uri", CALLBACK)]);
    let page = server.get(&format!("{ALPHA}/authorize?{query}")).session_cookie(&session).send().await.text;
    for shown in
        ["Demo (demo)", "About you (Full &#60;name&#62;, Language)", "A &#60;shop&#62;", "rp.example.com/privacy\""]
    {
        assert!(page.contains(shown), "{shown}: {page}");
    }
    assert!(!page.contains("javascript:"));
}

#[apply(async_test!)]
async fn the_form_for_a_device_may_come_before_the_login() {
    let server = TestServer::for_oauth2().await;
    let is_page = async |query: &str| server.get(&format!("{ALPHA}/device/user{query}")).send().await.status == 200;
    assert!(!is_page("").await);
    server
        .write("/", Kind::GlobalService, provider::PROVIDER, json!({"allowUnauthorisedAccessToUserCodeForm": true}))
        .await;
    assert!(is_page("").await && !is_page("?user_code=abc").await);
    provide(&server, json!({"deviceCodeConfig": {"realmAllowUnauthorisedAccessToUserCodeForm": false}})).await;
    assert!(!is_page("").await);
}

#[apply(async_test!)]
async fn every_certificate_header_format_can_be_configured() {
    let server = TestServer::new().await;
    for (format, accepted) in
        [("URLENCODED_PEM", true), ("BASE64_ENCODED_CERT", true), ("X_FORWARDED_CLIENT_CERT", true), ("DER", false)]
    {
        let body = json!({"advancedOAuth2Config": {"tlsClientCertificateHeaderFormat": format}});
        let response = server.admin_send("PUT", "/realms/root/realm-config/services/oauth-oidc", body).await;
        assert_eq!(matches!(response.status, 200 | 201), accepted, "{format}: {}", response.status);
    }
}
