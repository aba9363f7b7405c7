//! Remote consent. `tests/browser/consent.test.js` tries the algorithms against another implementation.

use super::{
    assertions::{jwk, signed},
    backchannel::changed,
    *,
};
use crate::support::{Response, TestServer};
use quorate_crypto::{
    jose::{
        KeySet,
        jwe::{DecryptionKey, Encryption},
    },
    keys::{self, Algorithm},
};

const SERVICE: &str = "https://consent.example.com/ask";

/// A realm with a consent service, and a user.
struct Company {
    server: TestServer,
    session: String,
    key: DecryptionKey,
}

impl Company {
    async fn new() -> Self {
        let (server, key) = (TestServer::for_oauth2().await, DecryptionKey::new(&[5; 32]).expect("a key"));
        let client = json!({
            "coreOAuth2ClientConfig": { "scopes": ["read|Read things", "write", "openid", "email"], "clientName": ["Shop"] },
            "advancedOAuth2ClientConfig": { "descriptions": ["Sells things"], "authorization_details_types": ["pay"] } });
        server.client("/alpha", "c", client).await;
        let keys = json!({ "keys": [key.jwk(), jwk(&server, Algorithm::RS256)] }).to_string();
        let agent = json!({ quorate_app::identity::agents::TYPE: "RemoteConsentAgent", "remoteConsentRedirectUrl": SERVICE,
            "remoteConsentRequestEncryptionAlgorithm": "ECDH-ES", "remoteConsentResponseEncryptionAlgorithm": "ECDH-ES",
            "publicKeyLocation": "jwks", "jwkSet": keys });
        server.write("/alpha", Kind::Agent, "rcs", agent).await;
        server.alpha_user("demo").await;
        let company = Self { session: server.alpha_session("demo").await, server, key };
        company.configure(&json!({})).await;
        company
    }

    async fn configure(&self, over: &Value) {
        let consent = json!({ "enableRemoteConsent": true, "remoteConsentServiceId": "rcs", "savedConsentAttribute": "description" });
        let provider = json!({ "consent": merged(consent, over), "advancedOIDCConfig": { "claimsParameterSupported": true },
            "advancedOAuth2Config": { "authorization_details_types": ["pay"] } });
        self.server.write("/alpha", Kind::Service, provider::PROVIDER, provider).await;
    }

    async fn authorize(&self, scope: &str, more: &[(&str, &str)]) -> Response {
        let pairs = [("client_id", "c"), ("response_type", "code"), ("redirect_uri", CALLBACK), ("scope", scope)];
        let uri = format!("{ALPHA}/authorize?{}", form(&[&pairs, more].concat()));
        self.server.get(&uri).session_cookie(&self.session).send().await
    }

    /// Returns the claims of the consent request that an authorization request leads to.
    async fn asked(&self, scope: &str, more: &[(&str, &str)]) -> Value {
        let sent = self.authorize(scope, more).await.redirected(SERVICE);
        let inner = self.key.decrypt(&sent["consent_request"]).expect("decrypts");
        keys::verify(&self.server.app.ring().expect("keys"), &inner).expect("verifies")
    }

    fn sign(&self, asked: &Value, over: &Value, algorithm: Algorithm) -> String {
        let own = json!({ "iss": "rcs", "aud": ISSUER, "decision": true, "scopes": ["read"] });
        signed(&self.server, algorithm, &changed(merged(asked.clone(), &own), over))
    }

    async fn encrypt(&self, text: &str, method: &str) -> String {
        let keys = self.server.get(&format!("{ALPHA}/consent_agents/jwk_uri")).send().await;
        let keys = KeySet::parse(keys.text.as_bytes()).expect("keys");
        let how = Encryption::parse(Some("ECDH-ES"), Some(method)).expect("served");
        how.recipient(&keys).expect("a key").encrypt(text, Some("JWT")).expect("encrypts")
    }

    async fn post(&self, session: &str, asked: &Value, response: &str) -> Response {
        let uri = asked["consentApprovalRedirectUri"].as_str().and_then(|uri| uri.strip_prefix(ISSUER));
        let request = self
            .server
            .form_request(&format!("{ALPHA}{}", uri.expect("this realm")), &[("consent_response", response)]);
        request.session_cookie(session).send().await
    }

    async fn answer(&self, asked: &Value, over: Value) -> Response {
        self.post(&self.session, asked, &self.encrypt(&self.sign(asked, &over, Algorithm::RS256), "A128GCM").await)
            .await
    }

    async fn tokens(&self, asked: &Value, over: Value) -> Value {
        self.server.redeem("c", &self.answer(asked, over).await.redirected(CALLBACK)["code"], &[]).await.json()
    }
}

/// G4: neither a copy nor another decision follows the first response.
#[apply(async_test!)]
async fn the_service_learns_what_a_self_registered_client_requests_of_an_api() {
    let company = Company::new().await;
    let registered = json!({ "advancedOAuth2ClientConfig": { "dynamicRegistration": "authorized" } });
    company.server.client("/alpha", "c", registered).await;
    let api = json!({ "scopes": { "read": "Read your notes" },
        "access": [{ "selfRegistered": true, "user": "*", "scopes": ["read"] }] });
    let created = company.server.admin_send("PUT", "/realms/root/realms/alpha/apis/notes", api).await;
    assert_eq!(created.status, 201, "{}", created.text);
    let asked =
        company.asked("api://notes/read", &[("code_challenge", CHALLENGE), ("code_challenge_method", "S256")]).await;
    assert_eq!(asked["scopes"], json!({ "api://notes/read": "notes: Read your notes" }));
    let shown = json!([asked["client_verified"], asked["redirect_uri"], asked["save_consent_enabled"]]);
    assert_eq!(shown, json!([false, CALLBACK, false]));
}

#[apply(async_test!)]
async fn the_service_is_asked_and_its_response_counts_once() {
    let company = Company::new().await;
    let asked = company.asked("read write", &[]).await;
    let expected = json!({ "iss": ISSUER, "aud": "rcs", "clientId": "c", "client_name": "Shop", "username": "demo",
        "client_description": "Sells things", "scopes": { "read": "Read things", "write": null }, "claims": {},
        "save_consent_enabled": true, "exp": asked["iat"].as_u64().map(|iat| iat + 180) });
    assert_eq!(merged(asked.clone(), &expected), asked);
    assert_eq!(company.tokens(&asked, json!({ "scopes": "[read, write]" })).await["scope"], "read write");
    assert_eq!(company.answer(&asked, json!({})).await.status, 400);
    for denial in [json!({ "decision": false }), json!({ "scopes": [] })] {
        let asked = company.asked("read", &[]).await;
        assert_eq!(company.answer(&asked, denial).await.redirected(CALLBACK)["error"], "access_denied");
        assert_eq!(company.answer(&asked, json!({})).await.status, 400);
    }
    let pushed = [
        ("client_id", "c"),
        ("client_secret", SECRET),
        ("response_type", "code"),
        ("redirect_uri", CALLBACK),
        ("scope", "read"),
    ];
    let pushed = company.server.post_endpoint("par", &pushed).await.json();
    let asked = company.asked("ignored", &[("request_uri", pushed["request_uri"].as_str().expect("a URI"))]).await;
    assert_eq!(company.tokens(&asked, json!({})).await["scope"], "read");
}

#[apply(async_test!)]
async fn only_what_the_user_has_chosen_is_granted_and_saved() {
    let company = Company::new().await;
    let payments = json!([{ "type": "pay", "amount": 1 }, { "type": "pay", "amount": 2 }]);
    let more = [("claims", r#"{"id_token":{"email":null}}"#), ("authorization_details", &payments.to_string())];
    let asked = company.asked("openid read write", &more).await;
    assert_eq!(asked["authorization_details"], payments);
    let chosen = json!({ "scopes": "openid read", "authorization_details": [payments[1]], "save_consent": true });
    let tokens = company.tokens(&asked, chosen).await;
    assert_eq!((&tokens["scope"], &tokens["authorization_details"]), (&json!("openid read"), &json!([payments[1]])));
    assert_eq!(company.server.id_token_of(&tokens).get("email"), None);
    assert!(company.authorize("read", &[]).await.redirected(CALLBACK).contains_key("code"));
    for more in [json!({ "scopes": ["read", "email"] }), json!({ "authorization_details": payments })] {
        assert_eq!(company.answer(&company.asked("read write", &[]).await, more).await.status, 400);
    }
}

#[apply(async_test!)]
async fn a_response_is_the_services_own_for_this_session_and_request() {
    let company = Company::new().await;
    let (asked, session) = (company.asked("read", &[]).await, &company.session);
    for over in [
        json!({ "iss": "other" }),
        json!({ "aud": "rcs" }),
        json!({ "exp": 1000 }),
        json!({ "exp": null }),
        json!({ "csrf": session }),
        json!({ "csrf": format!("0{}", asked["csrf"].as_str().expect("text")) }),
        json!({ "clientId": "other" }),
        json!({ "username": "eve" }),
        json!({ "decision": "false" }),
    ] {
        assert_eq!(company.answer(&asked, over.clone()).await.status, 400, "{over}");
    }
    let plain = company.sign(&asked, &json!({}), Algorithm::RS256);
    for (fault, response) in [
        ("not encrypted", plain.clone()),
        ("another encryption", company.encrypt(&plain, "A256GCM").await),
        ("another signature", company.encrypt(&company.sign(&asked, &json!({}), Algorithm::PS256), "A128GCM").await),
        ("forged", company.encrypt(&format!("{}.AAAA", plain.rsplit_once('.').expect("a JWS").0), "A128GCM").await),
    ] {
        assert_eq!(company.post(session, &asked, &response).await.status, 400, "{fault}");
    }
    let good = company.encrypt(&plain, "A128GCM").await;
    let other = company.asked("read", &[("code_challenge", CHALLENGE), ("code_challenge_method", "S256")]).await;
    assert_eq!(company.post(session, &other, &good).await.status, 400);
    assert_eq!(company.post(&company.server.alpha_session("demo").await, &asked, &good).await.status, 400);
    assert_eq!(company.server.allow(session, "c", "read", &[]).await.status, 400, "nobody goes around the service");
    assert!(company.post(session, &asked, &good).await.redirected(CALLBACK).contains_key("code"));
}

#[apply(async_test!)]
async fn provider_and_client_choose_the_service_and_no_page_stands_in_for_it() {
    let company = Company::new().await;
    for over in
        [json!({ "remoteConsentServiceId": null }), json!({ "supportedRcsRequestSigningAlgorithms": ["ES256"] })]
    {
        company.configure(&over).await;
        assert_eq!(company.authorize("read", &[]).await.status, 500, "{over}");
    }
    let metadata = company.server.get(&format!("{ALPHA}/.well-known/openid-configuration")).send().await.json();
    assert_eq!(metadata["rcs_request_signing_alg_values_supported"], json!(["ES256"]));
    for (is_remote, status) in [(true, 302), (false, 200)] {
        company.configure(&json!({ "enableRemoteConsent": !is_remote })).await;
        let own = json!({ "providerOverridesEnabled": true, "enableRemoteConsent": is_remote, "remoteConsentServiceId": "rcs" });
        company.server.client("/alpha", "c", json!({ "overrideOAuth2ClientConfig": own })).await;
        assert_eq!(company.authorize("read", &[]).await.status, status);
    }
}
