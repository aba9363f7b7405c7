//! Self-registered clients, such as those of MCP: what tools register, and how they get the scopes of an API.

mod agents;

use super::{
    assertions::{self, BEARER, jwk, signed},
    register::{register, registrar},
    *,
};
use crate::support::browser;
use quorate_crypto::keys::Algorithm;
use quorate_tokens::settings::client::Client;

pub(super) const REALM: &str = "/realms/root/realms/alpha";
pub(super) const RESOURCE: &str = "https://notes.example.com/mcp";
pub(super) const WARNING: &str = "We have not checked this application";
const DESCRIBED: &str = "notes: Read &#60;your&#62; notes";
const DEVICE: &str = "urn:ietf:params:oauth:grant-type:device_code";
/// Scope that belongs to no API.
const PLAIN: &str = "https://plain.example/use";

/// Redirect URI of authorization requests. Clients register it with another port.
pub(super) const LOOPBACK: &str = "http://localhost:50123/callback";

/// A realm with the API `notes`, the client that stands for it, and a signed-in user.
pub(super) struct Realm {
    pub server: TestServer,
    pub session: String,
}

impl Realm {
    pub async fn new(site: SiteSettings, provider: Value) -> Self {
        let server = TestServer::with_site(site).await;
        server.create_realm("alpha").await;
        server.alpha_user("demo").await;
        server.client("/alpha", "notes", json!({})).await;
        let api = json!({ "resources": [RESOURCE], "scopes": { "read": "Read <your> notes", "write": "" },
            "tokenFormat": "opaque", "access": [{ "selfRegistered": true, "user": "*", "scopes": ["read"] }] });
        let created = server.admin_send("PUT", &format!("{REALM}/apis/notes"), api).await;
        assert_eq!(created.status, 201, "{}", created.text);
        let realm = Self { session: server.alpha_session("demo").await, server };
        realm.configure(provider).await;
        realm
    }

    async fn open(more: Value) -> Self {
        let provider = json!({ "clientDynamicRegistrationConfig": { "allowDynamicRegistration": true } });
        Self::new(testing::site_settings(), merged(provider, &more)).await
    }

    pub async fn configure(&self, provider: Value) {
        self.server.write("/alpha", Kind::Service, provider::PROVIDER, provider).await;
    }

    /// Registers a tool without an access token.
    async fn register(&self, over: Value) -> Response {
        let metadata = json!({ "client_name": "Tool", "redirect_uris": ["http://localhost:1/callback"],
            "grant_types": ["authorization_code", "refresh_token"], "token_endpoint_auth_method": "none" });
        register(&self.server, "", merged(metadata, &over)).await
    }

    /// Creates an authorization request for the API, without a session. `more` replaces parameters.
    pub fn authorization(&self, client: &str, more: &[(&str, &str)]) -> Request {
        self.server.get(&format!("{ALPHA}/authorize?{}", form(&authorization_parameters(client, more))))
    }

    pub async fn authorize(&self, client: &str, more: &[(&str, &str)]) -> Response {
        self.authorization(client, more).session_cookie(&self.session).send().await
    }

    /// Allows the request on a consent page, and returns the code.
    pub async fn allow(&self, page: &Response) -> String {
        assert_eq!(page.status, 200, "{} {}", page.header_text("location"), page.text);
        let (action, mut fields) = browser::form(&page.text);
        fields.extend(
            [("decision", "allow"), ("save_consent", "on")].map(|(name, value)| (name.to_owned(), value.to_owned())),
        );
        let response = self.server.post(&action).form(fields).session_cookie(&self.session).send().await;
        response.redirected(LOOPBACK).remove("code").expect("a code")
    }

    /// Sends a token request for a code; `more` authenticates the client.
    pub async fn redeem(&self, client: &str, code: &str, more: &[(&str, &str)]) -> Response {
        let pairs = [
            ("grant_type", "authorization_code"),
            ("client_id", client),
            ("code", code),
            ("redirect_uri", LOOPBACK),
            ("code_verifier", VERIFIER),
        ];
        self.server.post_endpoint("access_token", &[&pairs, more].concat()).await
    }

    /// Takes a public client through consent, and returns the token response.
    pub async fn sign_in(&self, client: &str, more: &[(&str, &str)]) -> Response {
        let code = self.allow(&self.authorize(client, more).await).await;
        self.redeem(client, &code, &[]).await
    }

    pub async fn refresh(&self, client: &str, tokens: &Response, more: &[(&str, &str)]) -> Response {
        let token = tokens.field("refresh_token");
        let pairs = [("grant_type", "refresh_token"), ("client_id", client), ("refresh_token", &token)];
        self.server.post_endpoint("access_token", &[&pairs, more].concat()).await
    }

    pub fn client(&self, id: &str) -> Option<Arc<Client>> {
        Client::find(&self.server.app, &"/alpha".into(), id).map(|(client, _)| client)
    }
}

/// Returns the parameters of an authorization request; an empty value in `more` removes one.
pub(super) fn authorization_parameters<'p>(client: &'p str, more: &[(&'p str, &'p str)]) -> Vec<(&'p str, &'p str)> {
    let mut pairs = vec![
        ("client_id", client),
        ("response_type", "code"),
        ("redirect_uri", LOOPBACK),
        ("scope", "read"),
        ("resource", RESOURCE),
        ("code_challenge", CHALLENGE),
        ("code_challenge_method", "S256"),
    ];
    pairs.retain(|(name, _)| more.iter().all(|(other, _)| other != name));
    pairs.extend(more.iter().filter(|(_, value)| !value.is_empty()));
    pairs
}

/// Returns the settings of a confidential client that has registered with an access token.
fn registered(advanced: Value) -> Value {
    json!({ "coreOAuth2ClientConfig": { "redirectionUris": [LOOPBACK], "scopes": ["openid", PLAIN, "api://notes/read|Nothing"] },
        "advancedOAuth2ClientConfig": merged(json!({ "dynamicRegistration": "authorized" }), &advanced) })
}

#[apply(async_test!)]
async fn a_tool_registers_signs_in_and_refreshes() {
    let realm = Realm::open(json!({})).await;
    let scope = "read write offline_access";
    let created = realm.register(json!({ "scope": scope })).await;
    assert_eq!(created.field("scope"), "read write offline_access openid");
    let id = created.field("client_id");
    let page = realm.authorize(&id, &[("scope", scope)]).await;
    for text in [DESCRIBED, WARNING, "localhost:50123"] {
        assert!(page.text.contains(text), "{text}: {}", page.text);
    }
    assert!(!page.text.contains("notes: write"), "no rule grants it");
    let tokens = realm.redeem(&id, &realm.allow(&page).await, &[("resource", RESOURCE)]).await;
    assert_eq!(tokens.field("scope"), "read");
    let refreshed = realm.refresh(&id, &tokens, &[("scope", scope), ("resource", RESOURCE)]).await;
    let seen = realm.server.introspect("notes", &refreshed.field("access_token")).await;
    assert_eq!((&seen["aud"], &seen["scope"], &seen["client_id"]), (&json!(RESOURCE), &json!("read"), &json!(id)));

    let listed = realm.server.admin_get(&format!("{REALM}/users/demo/oauth2/applications?_queryFilter=true")).await;
    assert_eq!(listed.json()["result"][0]["scopes"], json!({ "api://notes/read": "notes: Read <your> notes" }));
    assert!(realm.server.account_page(&realm.session).await.contains(DESCRIBED));
}

#[apply(async_test!)]
async fn registered_scopes_of_an_api_grant_nothing() {
    let realm = Realm::open(json!({})).await;
    let id = realm.register(json!({ "scope": "write api://notes/write offline_access" })).await.field("client_id");
    assert_eq!(realm.client(&id).expect("stored").scopes, [Arc::<str>::from("openid")]);
    for (scope, resource) in [("write", RESOURCE), ("api://notes/write", ""), ("write", ""), ("offline_access", "")] {
        let response = realm.authorize(&id, &[("scope", scope), ("resource", resource)]).await;
        assert_eq!(response.redirected(LOOPBACK)["error"], "invalid_scope", "{scope} {resource}");
    }
    let tokens = realm.sign_in(&id, &[("scope", "openid offline_access"), ("resource", "")]).await;
    assert_eq!(realm.refresh(&id, &tokens, &[("scope", "openid offline_access")]).await.field("scope"), "openid");
    for scope in ["read nothing", "api://notes/nothing", "read|Harmless", "read am-introspect-all-tokens"] {
        assert_eq!(realm.register(json!({ "scope": scope })).await.oauth2_error().1, "invalid_client_metadata");
    }
}

#[apply(async_test!)]
async fn what_tools_send_is_accepted() {
    let realm = Realm::open(json!({})).await;
    let editor = realm.register(json!({ "grant_types": ["authorization_code", "refresh_token", DEVICE, "x"] })).await;
    assert_eq!((editor.status, &editor.json()["grant_types"]), (201, &json!(["authorization_code", "refresh_token"])));
    let device = realm.register(json!({ "grant_types": [DEVICE, "refresh_token"] })).await;
    assert!(device.oauth2_error().2.contains(DEVICE), "{}", device.text);

    let empty = json!({ "scope": "", "jwks_uri": "", "jwks": { "keys": [] }, "request_uris": [], "logo_uri": null,
        "contacts": [], "response_types": [], "grant_types": [], "software_statement": "", "application_type": "",
        "backchannel_logout_uri": "", "sector_identifier_uri": null, "id_token_encrypted_response_alg": "" });
    let id = realm.register(empty).await.field("client_id");
    assert_eq!(realm.sign_in(&id, &[]).await.field("scope"), "read");

    let metadata = json!({ "token_endpoint_auth_method": "client_secret_post", "application_type": "native" });
    let confidential = realm.register(metadata).await;
    let (id, secret) = (confidential.field("client_id"), confidential.field("client_secret"));
    let code = realm.allow(&realm.authorize(&id, &[]).await).await;
    assert_eq!(realm.redeem(&id, &code, &[("client_secret", &secret)]).await.field("scope"), "read");

    for uri in ["com.example.tool:/callback", "cursor://anysphere.cursor-mcp/oauth/callback"] {
        let id = realm.register(json!({ "redirect_uris": [uri] })).await.field("client_id");
        let page = realm.authorize(&id, &[("redirect_uri", uri)]).await;
        assert!(page.text.split("</form>").nth(1).is_some_and(|below| below.contains(uri)), "{}", page.text);
    }
    let (_, code, description) = realm.register(json!({ "redirect_uris": ["tool://callback"] })).await.oauth2_error();
    assert!(code == "invalid_redirect_uri" && description.contains("must contain a dot"), "{description}");
}

#[apply(async_test!)]
async fn only_the_port_of_a_loopback_uri_may_differ() {
    let realm = Realm::open(json!({})).await;
    let uris = ["http://localhost/callback", "http://127.0.0.1:1/", "http://[::1]:1/", "https://tool.example:1/"];
    let id = realm.register(json!({ "redirect_uris": uris, "application_type": "web" })).await.field("client_id");
    for (uri, matches) in [
        (LOOPBACK, true),
        ("http://127.0.0.1:2/", true),
        ("http://[::1]:2/", true),
        ("http://127.0.0.1:2/callback", false),
        ("http://localhost.evil.example:2/callback", false),
        ("https://tool.example:2/", false),
    ] {
        let page = realm.authorize(&id, &[("redirect_uri", uri)]).await;
        let pushed = realm.server.post_endpoint("par", &authorization_parameters(&id, &[("redirect_uri", uri)])).await;
        assert_eq!((page.status, pushed.status), if matches { (200, 201) } else { (400, 400) }, "{uri}");
    }
    let code = realm.allow(&realm.authorize(&id, &[]).await).await;
    let other_port =
        [("client_secret", ""), ("redirect_uri", "http://localhost:2/callback"), ("code_verifier", VERIFIER)];
    assert_eq!(realm.server.redeem(&id, &code, &other_port).await.oauth2_error().1, "invalid_grant");
}

#[apply(async_test!)]
async fn a_registration_without_an_algorithm_allows_all() {
    let realm = Realm::open(json!({})).await;
    let (server, token) = (&realm.server, registrar(&realm.server).await);
    let metadata = json!({ "grant_types": ["client_credentials"], "token_endpoint_auth_method": "private_key_jwt",
        "scope": "profile", "jwks": { "keys": [jwk(server, Algorithm::RS256), jwk(server, Algorithm::ES256)] } });
    for named in [json!(null), json!("ES256")] {
        let metadata = merged(metadata.clone(), &json!({ "token_endpoint_auth_signing_alg": named }));
        let created = register(server, &token, metadata).await;
        assert_eq!(created.json()["token_endpoint_auth_signing_alg"], named);
        for algorithm in [Algorithm::RS256, Algorithm::PS256, Algorithm::ES256] {
            let assertion =
                signed(server, algorithm, &assertions::claims(&created.field("client_id"), algorithm.name()));
            let pairs = [
                ("grant_type", "client_credentials"),
                ("scope", "profile"),
                ASSERTION,
                ("client_assertion", &assertion),
            ];
            let is_allowed = named.is_null() || named == algorithm.name();
            assert_eq!(
                server.post_endpoint("access_token", &pairs).await.status == 200,
                is_allowed,
                "{named} {algorithm:?}"
            );
        }
    }
}

pub(super) const ASSERTION: (&str, &str) =
    ("client_assertion_type", "urn:ietf:params:oauth:client-assertion-type:jwt-bearer");

#[apply(async_test!)]
async fn a_client_stays_self_registered() {
    let realm =
        Realm::open(json!({ "clientDynamicRegistrationConfig": { "dynamicClientRegistrationScript": "s" } })).await;
    let source = "clientIdentity.setAttribute('dynamicRegistration', []).store()";
    realm.server.alpha_script("s", "OAUTH2_DYNAMIC_CLIENT_REGISTRATION", source).await;
    let created = realm.register(json!({ "client_id": "notes", "dynamicRegistration": null })).await;
    let id = created.field("client_id");
    assert!(id != "notes" && realm.client(&id).is_some_and(|client| client.is_self_registered && client.is_unknown));

    let update = json!({ "client_id": id, "redirect_uris": [LOOPBACK], "token_endpoint_auth_method": "none",
        "advancedOAuth2ClientConfig": { "dynamicRegistration": null } });
    let request = realm.server.request("PUT", &format!("{ALPHA}/register?client_id={id}"));
    assert_eq!(request.bearer(&created.field("registration_access_token")).json(update).send().await.status, 200);
    assert!(realm.client(&id).is_some_and(|client| client.is_self_registered && client.is_unknown));

    let path = format!("{REALM}/realm-config/agents/OAuth2Client/{id}");
    assert_eq!(realm.server.admin_send("PUT", &path, json!({})).await.status, 200);
    assert!(realm.client(&id).is_some_and(|client| client.is_self_registered));
}

#[apply(async_test!)]
async fn nothing_skips_the_consent_page() {
    let consent = json!({ "savedConsentAttribute": "description", "clientsCanSkipConsent": true });
    let realm = Realm::open(json!({ "consent": consent })).await;
    let server = &realm.server;
    server.client("/alpha", "saved", registered(json!({}))).await;
    server.client("/alpha", "implied", registered(json!({ "isConsentImplied": true }))).await;
    let policies = json!({ "overrideOAuth2ClientConfig": { "providerOverridesEnabled": true,
        "usePolicyEngineForScope": true, "scopesPolicySet": "granting" } });
    server.client("/alpha", "granted", merged(registered(json!({})), &policies)).await;
    for scope in [PLAIN, "api://notes/read"] {
        server.grant_by_policy("granting", scope, "client", "granted").await;
    }
    let user = json!({ "username": "demo", "uid": ["demo"], "inetUserStatus": ["Active"],
        "description": [format!("saved {PLAIN} api://notes/read")] });
    server.write("/alpha", Kind::User, "demo", user).await;
    let realm = Realm { session: server.alpha_session("demo").await, ..realm };
    for client in ["saved", "implied", "granted"] {
        let without_api = realm.authorize(client, &[("scope", PLAIN), ("resource", "")]).await;
        assert!(without_api.redirected(LOOPBACK).contains_key("code"), "{client}");
        for _ in 0..2 {
            let page = realm.authorize(client, &[]).await;
            let shows = |text| page.text.contains(text);
            assert!(shows(DESCRIBED) && shows(WARNING) && !shows("Nothing") && !shows("save_consent"), "{}", page.text);
            realm.allow(&page).await;
        }
        let silent = realm.authorize(client, &[("prompt", "none")]).await;
        assert_eq!(silent.redirected(LOOPBACK)["error"], "consent_required", "{client}");
    }
}

#[apply(async_test!)]
async fn grants_without_a_consent_page_give_no_scopes_of_an_api() {
    let realm =
        Realm::open(json!({ "advancedOAuth2Config": { "grantTypes": ["password", "client_credentials", BEARER] } }))
            .await;
    let server = &realm.server;
    server.create_user(REALM, "kim").await;
    server.client("/alpha", "c", registered(json!({ "grantTypes": ["password", "client_credentials", BEARER] }))).await;
    assertions::trust(server, json!({})).await;
    for (scope, status) in [("openid", 200), ("api://notes/read", 400)] {
        let claims = merged(assertions::claims("demo", scope), &json!({ "iss": assertions::IDP }));
        let assertion = signed(server, Algorithm::ES384, &claims);
        for grant in [
            &[("grant_type", "password"), ("username", "kim"), ("password", "correct horse")][..],
            &[("grant_type", BEARER), ("assertion", assertion.as_str())],
            &[("grant_type", "client_credentials")],
        ] {
            let pairs = [grant, &[("client_id", "c"), ("client_secret", SECRET), ("scope", scope)]].concat();
            let response = server.post_endpoint("access_token", &pairs).await;
            assert_eq!(response.status, status, "{grant:?}: {}", response.text);
            assert!(status == 200 || response.oauth2_error().1 == "invalid_scope", "{}", response.text);
        }
    }
}

#[apply(async_test!)]
async fn device_and_backchannel_pages_describe_the_scopes_of_an_api() {
    let realm = Realm::open(json!({})).await;
    let server = &realm.server;
    let grants = json!({ "grantTypes": [DEVICE, backchannel::GRANT], "backchannel_unsigned_requests": "true" });
    server.client("/alpha", "c", registered(grants)).await;
    let send = async |endpoint: &str, pairs: &[(&str, &str)]| {
        server.post_endpoint(endpoint, &[pairs, &[("client_id", "c"), ("client_secret", SECRET)]].concat()).await
    };
    let device = send("device/code", &[("scope", "api://notes/read")]).await;
    let page = server.get(&format!("{ALPHA}/device/user?{}", form(&[("user_code", &device.field("user_code"))])));
    let page = page.session_cookie(&realm.session).send().await.text;
    assert!(page.contains(DESCRIBED) && page.contains(WARNING), "{page}");

    let started = send("bc-authorize", &[("scope", "openid api://notes/read"), ("login_hint", "demo")]).await;
    let page = server.account_page(&realm.session).await;
    assert!(page.contains(DESCRIBED) && page.contains(WARNING), "{page}");
    server.answer_request(&realm.session, "allow").await;
    let poll = [("grant_type", backchannel::GRANT), ("auth_req_id", &started.field("auth_req_id"))];
    assert_eq!(send("access_token", &poll).await.field("scope"), "openid read");
}

#[apply(async_test!)]
async fn the_scopes_of_an_api_need_oauth_2_1() {
    let provider = json!({"advancedOAuth2Config": {"grantTypes": ["authorization_code", "refresh_token", "implicit"],
        "responseTypeClasses": ["code|a", "token|b"]}});
    let realm = Realm::open(provider).await;
    let plain_http = "http://agent.example.org/cb";
    let lenient = json!({"coreOAuth2ClientConfig": {"redirectionUris": [LOOPBACK, plain_http]},
        "advancedOAuth2ClientConfig": {"grantTypes": ["authorization_code", "implicit"], "responseTypes": ["code", "token"]}});
    realm.server.client("/alpha", "tool", merged(registered(json!({})), &lenient)).await;
    assert_eq!(realm.authorize("tool", &[]).await.status, 200);
    for (more, needed) in [
        (&[("response_type", "token")][..], "response_type=code"),
        (&[("redirect_uri", plain_http)], "a redirect URI with https"),
        (&[("code_challenge", ""), ("code_challenge_method", "")], "PKCE"),
    ] {
        let uri = more.iter().find(|(name, _)| *name == "redirect_uri").map_or(LOOPBACK, |(_, uri)| uri);
        let response = realm.authorize("tool", more).await.redirected(uri);
        assert!(response["error_description"].contains(needed), "{response:?}");
    }
}

#[apply(async_test!)]
async fn no_list_offers_a_privileged_scope_for_registration() {
    let scopes = ["openid", "introspect", "trade", "uma_protection", "am-introspect-all-tokens", "ssf.manage"];
    let realm = Realm::open(json!({"advancedOAuth2Config": {"supportedScopes": scopes}})).await;
    realm.server.write("/alpha", Kind::Service, "microservices", json!({"exchangeScope": "trade"})).await;
    for scope in scopes {
        let registered = realm.register(json!({"scope": scope})).await.json();
        let has_it = registered["scope"].as_str().is_some_and(|all| all.split(' ').any(|one| one == scope));
        assert_eq!(has_it, scope == "openid", "{registered}");
    }
}
