//! The protocols that depend on this server's URLs, at its own paths and at Keycloak's, with each kind of base URL.

use super::{
    assertions::{IDP, TYPE, claims, jwk, signed, trust, with_keys},
    dpop::{Holder, ath},
    *,
};
use quorate_app::identity::base_url;
use quorate_base::host;
use quorate_crypto::keys::Algorithm;
use quorate_tokens::settings::grant_type::GrantType;
use reqwest::Url;

const TOKEN: &str = "token_endpoint";

/// A client that takes all URLs from discovery. It authenticates with assertions, and sends DPoP proofs.
struct Application<'s> {
    server: &'s TestServer,
    metadata: Response,
}

impl Application<'_> {
    fn url(&self, name: &str) -> String {
        self.metadata.field(name)
    }

    /// Returns the path of an endpoint behind a proxy that replaces the context path `/sso`.
    fn path(&self, endpoint: &str) -> String {
        Url::parse(&self.url(endpoint)).expect("a URL").path().replace("/sso/", "/am/")
    }

    fn jwt(&self, issuer: &str, more: &Value) -> String {
        let claims = merged(claims(issuer, &host::random_id().to_string()), more);
        signed(self.server, Algorithm::ES256, &claims)
    }

    async fn send(&self, endpoint: &str, audience: &str, htu: &str, pairs: &[(&str, &str)]) -> Response {
        let assertion = self.jwt("c", &json!({"aud": audience}));
        let credentials = [("client_id", "c"), ("client_assertion_type", TYPE), ("client_assertion", &assertion)];
        let proof = Holder::new(1).proof("POST", "", &json!({"htu": htu}));

        let request = self.server.form_request(&self.path(endpoint), &[pairs, &credentials].concat());
        request.header("DPoP", proof).send().await
    }

    /// Sends a request that must succeed.
    async fn post(&self, endpoint: &str, pairs: &[(&str, &str)]) -> Response {
        let url = self.url(endpoint);
        let response = self.send(endpoint, &url, &url, pairs).await;

        assert!(response.status < 300, "{url}: {}", response.text);
        response
    }

    fn request_object(&self) -> String {
        let object = json!({"aud": self.url("issuer"), "sub": "demo", "client_id": "c", "response_type": "code",
            "redirect_uri": CALLBACK, "scope": "openid", "login_hint": "demo"});
        self.jwt("c", &object)
    }

    async fn sign_in(&self) -> Response {
        let pushed = self.post("pushed_authorization_request_endpoint", &[("request", &self.request_object())]).await;
        let session = self.server.alpha_session("demo").await;
        let uri = pushed.field("request_uri");

        let decision = [("client_id", "c"), ("request_uri", &uri), ("decision", "allow"), ("csrf", &session)];
        let request = self.server.form_request(&self.path("authorization_endpoint"), &decision);
        let response = request.session_cookie(&session).send().await.redirected(CALLBACK);
        assert_eq!(response["iss"], self.url("issuer"));

        let redemption =
            [("grant_type", "authorization_code"), ("code", &response["code"]), ("redirect_uri", CALLBACK)];
        self.post(TOKEN, &redemption).await
    }

    async fn check_tokens(&self, tokens: &Response) {
        let refresh = [("grant_type", "refresh_token"), ("refresh_token", &tokens.field("refresh_token"))];
        let token = self.post(TOKEN, &refresh).await.field("access_token");

        let target = merged(ath(&token), &json!({"htu": self.url("userinfo_endpoint")}));
        let userinfo =
            self.server.get(&self.path("userinfo_endpoint")).header("Authorization", format!("DPoP {token}"));
        let userinfo = userinfo.header("DPoP", Holder::new(1).proof("GET", "", &target)).send().await;
        assert_eq!(userinfo.field("sub"), "demo");

        let named = [("token", &*token)];
        assert_eq!(self.post("introspection_endpoint", &named).await.json["token_type"], "DPoP");

        self.post("revocation_endpoint", &named).await;
        assert_eq!(self.post("introspection_endpoint", &named).await.json["active"], false);

        self.post("end_session_endpoint", &[("id_token_hint", &tokens.field("id_token"))]).await;
    }

    async fn check_other_grants(&self) {
        let assertion = self.jwt(IDP, &json!({"sub": "demo", "aud": self.url(TOKEN)}));
        let bearer = [("grant_type", GrantType::JwtBearer.name()), ("assertion", &assertion), ("scope", "read")];

        self.post(TOKEN, &bearer).await;
        self.post("device_authorization_endpoint", &[("scope", "read")]).await;
        self.post("backchannel_authentication_endpoint", &[("request", &self.request_object())]).await;

        // A user has a limited number of open requests.
        self.server.answer_request(&self.server.alpha_session("demo").await, "deny").await;
    }

    async fn check_wrong_urls(&self) {
        let url = self.url(TOKEN);
        let pairs = [("grant_type", "client_credentials"), ("scope", "read")];
        assert_eq!(self.send(TOKEN, &self.url("issuer"), &url, &pairs).await.json["token_type"], "DPoP");

        for wrong in [url.replace("alpha", "beta"), url.replace(".com", ".org"), self.url("userinfo_endpoint")] {
            assert_eq!(self.send(TOKEN, &url, &wrong, &pairs).await.json["error"], "invalid_dpop_proof", "{wrong}");
            assert_eq!(self.send(TOKEN, &wrong, &url, &pairs).await.json["error"], "invalid_client", "{wrong}");
        }
    }
}

async fn check_protocols(base_url_source: Value) {
    let server = TestServer::for_oauth2().await;
    server.write("/alpha", Kind::Service, base_url::SERVICE, base_url_source).await;
    server.alpha_user("demo").await;

    let key = jwk(&server, Algorithm::ES256);
    trust(&server, json!({"jwkSet": json!({"keys": [key]}).to_string()})).await;

    let grants = GrantType::ALL.map(GrantType::name);
    let client = json!({"coreOAuth2ClientConfig": {"scopes": ["openid", "read"]},
        "advancedOAuth2ClientConfig": {"grantTypes": grants, "dpop_bound_access_tokens": "true"}});
    server.client("/alpha", "c", merged(client, &with_keys(&[key]))).await;

    for issuer in [ALPHA, "/am/oauth2/alpha", "/realms/alpha", "/auth/realms/alpha"] {
        let keycloak_path = (!issuer.starts_with("/am/")).then_some(issuer);
        let settings = json!({"coreOAuth2Config": {"statelessTokensEnabled": true},
            "advancedOAuth2Config": {"grantTypes": grants, "keycloakIssuerPath": keycloak_path}});
        server.write("/alpha", Kind::Service, provider::PROVIDER, settings).await;

        let metadata = server.get(&format!("{issuer}/.well-known/openid-configuration")).send().await;
        let application = Application { server: &server, metadata };
        assert_eq!(application.path("issuer"), issuer);

        let tokens = application.sign_in().await;
        application.check_tokens(&tokens).await;
        application.check_other_grants().await;
        application.check_wrong_urls().await;
    }
}

#[apply(async_test!)]
async fn protocols_work_at_all_paths_of_the_clusters_base_url() {
    check_protocols(json!({})).await;
}

#[apply(async_test!)]
async fn protocols_work_at_all_paths_of_a_fixed_base_url() {
    check_protocols(json!({"source": "FIXED_VALUE", "fixedValue": "https://login.example.com:443/sso"})).await;
}

#[apply(async_test!)]
async fn protocols_work_at_all_paths_of_a_realm_with_its_own_context_path() {
    check_protocols(json!({"contextPath": "/sso"})).await;
}
