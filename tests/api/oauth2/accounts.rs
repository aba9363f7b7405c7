//! Rules that hold on every path to a session or token: MFA (G13), the state of the account (G14), and realms (G15).

mod addresses;
mod blocks;
mod challenges;
mod changes;
mod claims;
mod email;
mod flows;
mod identities;
mod imports;
mod mfa;
mod names;
mod notices;
mod own_credentials;
mod privileged;
mod proofs;
mod quotas;
mod removals;
mod requirements;
mod scripted_factors;
mod second_factor;
mod step_up;
mod tenants;
mod upstream;

use super::{
    assertions::{jwk, trust},
    *,
};
use crate::support::{
    browser::{Browser, LOGIN, Page},
    journeys::{PASSWORD, filled_in, named, output, token},
    oath::{from_base32, totp, uri_parameter},
};
use quorate_commands::transfer::frodo;
use quorate_crypto::keys::Algorithm;
use quorate_outbound::mail::mock_smtp::MockSmtpServer;
use quorate_tokens::settings::grant_type::GrantType;

const MAIL: &str = "demo@example.com";

/// The realm `alpha` with the shipped journeys, a mail server, the user `demo`, and the client `c` with all grants.
struct Realm {
    server: TestServer,
    smtp: MockSmtpServer,
}

impl std::ops::Deref for Realm {
    type Target = TestServer;

    fn deref(&self) -> &TestServer {
        &self.server
    }
}

impl Realm {
    async fn new() -> Self {
        Self::on(TestServer::new().await).await
    }

    async fn on(server: TestServer) -> Self {
        let realm = Self { server, smtp: MockSmtpServer::start().await };
        realm.create_realm("alpha").await;
        for journeys in [
            include_str!("../../../deploy/journeys/self-service.json"),
            include_str!("../../../deploy/journeys/mfa.json"),
        ] {
            for item in frodo::read(&serde_json::from_str(journeys).expect("well-formed"), "/alpha", &[])
                .expect("well-formed")
                .items
            {
                let stored = realm.admin_send("PUT", &item.path(), item.body.into()).await;
                assert_eq!(stored.status, 201, "{}", stored.text);
            }
        }
        let mail =
            json!({"hostname": "127.0.0.1", "port": realm.smtp.port, "sslState": "Non SSL", "from": "us@example.com"});
        realm.set("realm-config/services/email", mail).await;
        realm.set("realm-config/services/uma", json!({})).await;
        realm
            .set(
                "realm-config/services/oauth-oidc",
                json!({"advancedOAuth2Config": {"grantTypes": GrantType::ALL.map(GrantType::name),
                    "responseTypeClasses": ["code|a", "token|b"]}}),
            )
            .await;
        realm.configure_client(json!({})).await;
        trust(&realm, json!({"samlCertificates": [include_str!("saml/rsa.crt")]})).await;
        realm.create_demo().await;
        realm
    }

    async fn configure_client(&self, more: Value) {
        let client = json!({
                    "coreOAuth2ClientConfig": {"scopes": ["openid", "profile", "email", "groups", "read", "uma_protection"]},
                    "advancedOAuth2ClientConfig": {"grantTypes": GrantType::ALL.map(GrantType::name), "mayActClients": ["c"],
                        "responseTypes": ["code", "token"]},
                    "signEncOAuth2ClientConfig":
                        {"publicKeyLocation": "jwks", "jwkSet": json!({"keys": [jwk(self, Algorithm::ES256)]}).to_string()},
        });
        self.client("/alpha", "c", merged(client, &more)).await;
    }

    async fn set(&self, path: &str, body: Value) {
        let response = self.admin_send("PUT", &format!("/alpha/{path}"), body).await;
        assert!(response.status < 300, "{path}: {}", response.text);
    }

    async fn create_demo(&self) {
        self.set("users/demo", json!({"userpassword": PASSWORD, "mail": MAIL})).await;
    }

    async fn mfa_policy(&self, policy: &str) {
        self.set("realm-config/authentication", json!({"general": {"mfaPolicy": policy}})).await;
    }

    async fn set_security(&self, setting: &str, value: bool) {
        self.set("realm-config/authentication", json!({"security": {setting: value}})).await;
    }

    /// Returns the risk that the security review reports for a setting of this realm.
    async fn finding(&self, setting: &str) -> Option<String> {
        let review = self.admin_get("/global-config/security-review").await.json;
        let mut findings = review["findings"].as_array().expect("findings").iter();
        findings.find(|it| it["setting"] == setting && it["realm"] == "/alpha").map(|it| it["risk"].to_string())
    }

    async fn answer(&self, step: &Response, values: &[&str]) -> Response {
        let values: Vec<Value> = values.iter().map(|value| json!(value)).collect();
        self.authenticate_in("/alpha", "").json(filled_in(step, &values)).send().await
    }

    async fn with_password(&self, query: &str) -> Response {
        self.authenticate_in("/alpha", query)
            .header("X-OpenAM-Username", "demo")
            .header("X-OpenAM-Password", PASSWORD)
            .send()
            .await
    }

    async fn as_client(&self, endpoint: &str, pairs: &[(&str, &str)]) -> Response {
        self.post_endpoint(endpoint, &[pairs, &[("client_id", "c"), ("client_secret", SECRET)]].concat()).await
    }

    async fn issued(&self, session: &str, scope: &str) -> Response {
        self.redeem("c", &self.code(session, "c", scope, &[]).await, &[]).await
    }

    fn browser(&self, session: &str) -> Browser<'_> {
        let browser = Browser::new(self);
        browser.cookies.borrow_mut().insert("iPlanetDirectoryPro".into(), session.into());
        browser
    }

    /// Returns the link in the `n`th mail.
    async fn link(&self, n: usize) -> String {
        let text = self.smtp.message(n).await.text;
        text.split_once("https://am.example.com:8443")
            .expect("well-formed")
            .1
            .split('"')
            .next()
            .expect("well-formed")
            .replace("&#38;", "&")
    }

    async fn request_reset(&self, address: &str) {
        let browser = Browser::new(self);
        let page = browser.open(&format!("{LOGIN}?realm=/alpha&service=ForgottenPassword")).await;
        browser.fill(&page, &[("IDToken1", address)]).await.assert_says("Check your mail");
    }

    /// Returns a code that was not used before.
    async fn otp(&self, secret: &[u8]) -> String {
        self.advance_clock(30).await;
        totp(secret, self.app.views().now().unix_secs() / 30)
    }

    /// Signs in with the password and the authenticator app, and returns the session.
    async fn with_code(&self, query: &str, secret: &[u8]) -> String {
        let code = self.otp(secret).await;
        token(&self.answer(&self.with_password(query).await, &[&code]).await)
    }

    async fn refresh(&self, tokens: &Response) -> Response {
        let pairs = [("grant_type", "refresh_token"), ("refresh_token", &tokens.field("refresh_token"))];
        self.as_client("access_token", &pairs).await
    }

    /// Requires MFA, and enrols an authenticator app at the next login. Returns its secret, and the session.
    async fn enrol(&self) -> (Vec<u8>, String) {
        self.mfa_policy("required").await;
        let step = self.with_password("").await;
        assert_eq!(output(&step, "prompt"), "Set up a second factor to continue");
        let step = self.answer(&step, &[]).await;
        let uri = step.text.split('"').find(|text| text.starts_with("otpauth://")).expect("well-formed");
        assert_eq!(uri_parameter(uri, "issuer"), "alpha");
        let secret = from_base32(uri_parameter(uri, "secret").trim_end_matches("%3D").trim_end_matches('='));
        let step = self.answer(&step, &[]).await;
        let recovery_codes = self.answer(&step, &[&self.otp(&secret).await]).await;
        (secret, token(&self.answer(&recovery_codes, &[]).await))
    }
}

/// Submits a page with its form, if it has one.
async fn proceed(browser: &Browser<'_>, page: Page, values: &[(&str, &str)]) -> Page {
    if page.action.is_empty() { page } else { browser.fill(&page, values).await }
}
