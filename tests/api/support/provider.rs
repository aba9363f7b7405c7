//! A provider on this machine, with people who have accounts there.

use crate::support::TestServer;
use actix_web::{App, HttpRequest, HttpResponse, HttpServer, web};
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use quorate_app::{
    app::{
        AppState,
        site::{Compat, SiteSettings},
    },
    testing,
};
use quorate_authn::providers::settings::SERVICE;
use quorate_crypto::{
    keys::{Algorithm, Purpose, issuer::AnyIssuer},
    secrets::s256,
};
use reqwest::Url;
use serde_json::{Map, Value, json};
use std::{
    collections::BTreeMap,
    net::TcpListener,
    sync::{Arc, Mutex},
};

/// Secret of this server at the provider.
pub(crate) const SECRET: &str = "a secret that both know, long enough";

/// Claim of a user for whom the request for the profile fails.
pub(crate) const USER_INFO_FAILS: &str = "userinfo_fails";

/// Returns a deployment that may call servers on this machine.
pub(crate) async fn setup() -> TestServer {
    let compat = Compat { backchannel_to_loopback: true, ..Compat::default() };
    TestServer::for_journeys_with(SiteSettings { compat, ..testing::site_settings() }).await
}

/// The provider's record of somebody who has signed in.
#[derive(Clone, Default)]
struct Grant {
    request: BTreeMap<String, String>,
    claims: Map<String, Value>,
    /// Claims that only the ID token has.
    of_token: Map<String, Value>,
}

/// The provider.
pub(crate) struct FakeProvider {
    /// Its issuer.
    pub url: String,
    grants: Arc<Mutex<BTreeMap<String, Grant>>>,
}

type Shared = web::Data<(AppState, String, Arc<Mutex<BTreeMap<String, Grant>>>)>;

fn sign(app: &AppState, claims: &Value) -> String {
    let ring = app.ring().expect("keys");
    let key = ring.signer(Purpose::OpenId, Algorithm::RS256).expect("a key");
    key.sign_with(&AnyIssuer, Algorithm::RS256, claims).expect("signs")
}

async fn metadata(shared: Shared) -> HttpResponse {
    let url = &shared.1;
    HttpResponse::Ok().json(json!({
        "issuer": url, "authorization_endpoint": format!("{url}/authorize"), "token_endpoint": format!("{url}/token"),
        "userinfo_endpoint": format!("{url}/userinfo"), "jwks_uri": format!("{url}/keys"), "introspection_endpoint": null,
        "scopes_supported": ["openid", "email", "groups"],
    }))
}

async fn keys(shared: Shared) -> HttpResponse {
    let keys: Vec<Value> = shared.0.ring().expect("keys").published().collect();
    HttpResponse::Ok().json(json!({ "keys": keys }))
}

/// Exchanges a code once, for whoever knows the secret and the verifier.
async fn token(shared: Shared, form: web::Form<BTreeMap<String, String>>) -> HttpResponse {
    let (app, url, grants) = &**shared;
    let refuse = |error: &str| HttpResponse::BadRequest().json(json!({ "error": error }));
    let said = |name: &str| form.get(name).cloned().unwrap_or_default();
    if said("client_id") != "us" || said("client_secret") != SECRET {
        return refuse("invalid_client");
    }
    let Some(grant) = grants.lock().expect("a lock").remove(&said("code")) else { return refuse("invalid_grant") };
    let asked = |name: &str| grant.request.get(name).cloned().unwrap_or_default();
    let challenge = URL_SAFE_NO_PAD.encode(s256(&said("code_verifier")).0);
    let has_pkce = grant.request.contains_key("code_challenge") || form.contains_key("code_verifier");
    if (has_pkce && challenge != asked("code_challenge")) || said("redirect_uri") != asked("redirect_uri") {
        return refuse("invalid_grant");
    }
    let now = app.views().now().unix_secs();
    let mut claims = grant.claims.clone();
    let ours = json!({ "iss": url, "aud": "us", "exp": now + 60, "iat": now, "nonce": asked("nonce") });
    claims.extend(ours.as_object().cloned().expect("an object"));
    claims.extend(grant.of_token.clone());
    let access = format!("access {}", said("code"));
    grants.lock().expect("a lock").insert(access.clone(), grant);
    HttpResponse::Ok()
        .json(json!({ "access_token": access, "id_token": sign(app, &claims.into()), "token_type": "Bearer" }))
}

async fn profile(shared: Shared, request: HttpRequest) -> HttpResponse {
    let header = request.headers().get("authorization").and_then(|value| value.to_str().ok()).unwrap_or_default();
    let token = header.strip_prefix("Bearer ").unwrap_or_default();
    match shared.2.lock().expect("a lock").get(token) {
        Some(grant) if grant.claims.contains_key(USER_INFO_FAILS) => HttpResponse::TooManyRequests().finish(),
        Some(grant) => HttpResponse::Ok().json(&grant.claims),
        None => HttpResponse::Unauthorized().finish(),
    }
}

impl FakeProvider {
    /// Starts a provider that signs with the keys of `am`.
    pub async fn open(server: &TestServer) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
        let url = format!("http://{}", listener.local_addr().expect("an address"));
        let grants = Arc::new(Mutex::new(BTreeMap::new()));
        let shared: Shared = web::Data::new((server.app.clone(), url.clone(), grants.clone()));
        let http_server = HttpServer::new(move || {
            App::new()
                .app_data(shared.clone())
                .route("/.well-known/openid-configuration", web::get().to(metadata))
                .route("/keys", web::get().to(keys))
                .route("/token", web::post().to(token))
                .route("/userinfo", web::get().to(profile))
        });
        let http_server = http_server.workers(1).disable_signals().listen(listener).expect("listens").run();
        actix_web::rt::spawn(http_server);
        Self { url, grants }
    }

    /// Lets a realm use it under this name, with more attributes.
    pub async fn join(&self, server: &TestServer, realm: &str, name: &str, more: Value) {
        let mut body = json!({ "clientId": "us", "clientSecret": SECRET, "scopes": ["openid", "email"], "managesUsers": false,
            "wellKnownEndpoint": format!("{}/.well-known/openid-configuration", self.url) });
        for (name, value) in more.as_object().expect("an object") {
            body[name] = value.clone();
        }
        let path = format!("{realm}/realm-config/services/{SERVICE}/oidcConfig/{name}");
        let reply = server.admin_send("PUT", &path, body).await;
        assert_eq!(reply.status, 201, "{}", reply.text);
    }

    /// Signs somebody in who was sent here, and returns the address to which the browser goes back. `of_token` are claims
    /// that only the ID token has.
    pub fn sign_in_as(&self, address: &str, claims: &Value, of_token: &Value) -> String {
        let address = Url::parse(address).expect("an address");
        assert!(address.as_str().starts_with(&self.url), "{address}");
        let request: BTreeMap<String, String> = address.query_pairs().into_owned().collect();
        assert_eq!((request["response_type"].as_str(), request["client_id"].as_str()), ("code", "us"));
        let object = |value: &Value| value.as_object().cloned().expect("an object");
        let mut grants = self.grants.lock().expect("a lock");
        let code = format!("code-{}", grants.len());
        let back = format!("{}?code={code}&state={}", request["redirect_uri"], request["state"]);
        grants.insert(code, Grant { request, claims: object(claims), of_token: object(of_token) });
        back
    }

    /// Returns an ID token for this server, as an app gets it from the provider's own SDK.
    pub fn id_token(&self, server: &TestServer, claims: &Value) -> String {
        let now = server.app.views().now().unix_secs();
        let mut all = json!({ "iss": self.url, "aud": "us", "exp": now + 60, "iat": now });
        for (name, value) in claims.as_object().expect("an object") {
            all[name] = value.clone();
        }
        sign(&server.app, &all)
    }

    /// As [`sign_in_as`](Self::sign_in_as), with an ID token as it should be.
    pub fn sign_in(&self, address: &str, claims: &Value) -> String {
        self.sign_in_as(address, claims, &json!({}))
    }
}
