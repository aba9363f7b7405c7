//! Test support: requests to all resources on a single-node cluster.

use actix_web::{
    App, Error,
    body::{MessageBody, to_bytes},
    dev::{Service, ServiceRequest, ServiceResponse},
    http::{Method, StatusCode, header::HeaderMap},
    middleware::{Next, from_fn},
    test::{TestRequest, init_service},
    web,
};
pub(crate) use quorate_app::testing::session;
use quorate_app::{
    app::{AppState, rules, site::SiteSettings},
    audit::Audit,
    identity::origin,
    state::principal::ADMINISTRATOR_ID,
    testing::{Alone, app_of, front},
};
use quorate_base::telemetry::log::LogFormat;
use quorate_raft::{Kind, RealmPath};
use quorate_rest::{Csrf, Routes, Scope, authenticate, mount, routes};
use serde_json::Value;
use std::sync::Arc;

/// Single-node cluster with a session of the administrator.
pub(crate) struct Rig {
    pub app: AppState,
    pub alone: Arc<Alone>,
    pub admin: String,
}

/// Wraps a request like the HTTP server does.
pub(crate) async fn observed(
    app: web::Data<AppState>,
    request: ServiceRequest,
    next: Next<impl MessageBody + 'static>,
) -> Result<ServiceResponse<impl MessageBody>, Error> {
    origin::observe(&app, "/am", request, next).await
}

/// Response.
pub(crate) struct Reply {
    pub status: u16,
    pub headers: HeaderMap,
    pub json: Value,
    pub text: String,
}

impl Reply {
    pub fn header(&self, name: &str) -> Option<&str> {
        self.headers.get(name).and_then(|value| value.to_str().ok())
    }

    /// Returns status and message of an error.
    pub fn error(&self) -> (u16, &str) {
        let (code, message) = (&self.json["code"], &self.json["message"]);
        assert_eq!(code.as_u64(), Some(u64::from(self.status)), "{}", self.text);
        (self.status, message.as_str().unwrap_or_default())
    }
}

/// Request builder.
pub(crate) struct Ask<'r> {
    rig: &'r Rig,
    request: TestRequest,
    routes: Option<Routes>,
}

impl Rig {
    pub async fn new() -> Self {
        Self::under(Audit::start(Default::default(), LogFormat::Text).expect("a thread"), &Default::default()).await
    }

    /// Starts a cluster with other settings for the audit and for decisions.
    pub async fn under(audit: Audit, decisions: &rules::RuleSettings) -> Self {
        Self::with(audit, decisions, front()).await
    }

    /// Starts a cluster with other settings for its public address.
    pub async fn looking(front: SiteSettings) -> Self {
        let audit = Audit::start(Default::default(), LogFormat::Text).expect("a thread");
        Self::with(audit, &Default::default(), front).await
    }

    async fn with(audit: Audit, decisions: &rules::RuleSettings, front: SiteSettings) -> Self {
        let (app, alone) = app_of(audit, decisions, Default::default(), front, quorate_rest::built_in).await;
        let mut rig = Self { app, alone, admin: String::new() };
        rig.admin = rig.session(&RealmPath::root(), Kind::User, ADMINISTRATOR_ID).await;
        rig
    }

    /// Creates a session of the subject with this document.
    pub async fn session(&self, realm: &RealmPath, kind: Kind, id: &str) -> String {
        session(&self.app, realm, kind, id).await
    }

    /// Creates a request with only the version header.
    pub fn ask(&self, method: &str, path: &str) -> Ask<'_> {
        self.bare(method, path).header("Accept-API-Version", "protocol=2.1")
    }

    /// Creates a request without the version header.
    pub fn bare(&self, method: &str, path: &str) -> Ask<'_> {
        let method = Method::from_bytes(method.as_bytes()).expect("a method");
        Ask { rig: self, request: TestRequest::default().method(method).uri(&format!("/am/json{path}")), routes: None }
    }

    /// Creates a request as the administrator.
    pub fn admin(&self, method: &str, path: &str) -> Ask<'_> {
        self.ask(method, path).session(&self.admin)
    }

    /// Sends a request with a JSON body as the administrator.
    pub async fn send(&self, method: &str, path: &str, body: Value) -> Reply {
        self.admin(method, path).json(&body).await
    }

    /// Sends a GET as the administrator.
    pub async fn get(&self, path: &str) -> Reply {
        self.admin("GET", path).go().await
    }

    /// Creates a user in the realm at `base`.
    pub async fn user(&self, base: &str, name: &str) {
        let body = serde_json::json!({"username": name, "userpassword": "correct horse"});
        let reply = self.send("POST", &format!("{base}/users?_action=create"), body).await;
        assert_eq!(reply.status, 201, "{}", reply.text);
    }

    /// Creates a group with these users and privileges in the realm at `base`.
    pub async fn group(&self, base: &str, name: &str, members: &[&str], privileges: &[&str]) {
        let given: serde_json::Map<String, Value> = privileges.iter().map(|p| ((*p).to_owned(), true.into())).collect();
        let body = serde_json::json!({"members": {"uniqueMember": members}, "privileges": given});
        let reply = self.send("PUT", &format!("{base}/groups/{name}"), body).await;
        assert!(reply.status == 201 || reply.status == 200, "{}", reply.text);
    }

    /// Signs in with name and password in headers, with the tree `service` of a realm such as `/realms/root`.
    pub async fn sign_in(&self, realm: &str, service: &str, name: &str, password: &str) -> Reply {
        let path = format!("{realm}/authenticate?authIndexType=service&authIndexValue={service}");
        let table = routes().plain(Scope::Realm, "authenticate", Csrf::Checked, authenticate::handle);
        let request = self.ask("POST", &path).header("X-OpenAM-Username", name).header("X-OpenAM-Password", password);
        request.at(table).go().await
    }

    /// Creates a realm below the top-level realm.
    pub async fn realm(&self, name: &str) {
        let body = serde_json::json!({"name": name, "parentPath": "/", "active": true, "aliases": []});
        let reply = self.send("POST", "/global-config/realms?_action=create", body).await;
        assert_eq!(reply.status, 201, "{}", reply.text);
    }
}

impl Ask<'_> {
    pub fn session(self, token: &str) -> Self {
        self.header("iPlanetDirectoryPro", token)
    }

    pub fn header(mut self, name: &str, value: &str) -> Self {
        self.request = self.request.insert_header((name, value));
        self
    }

    /// Sets the client's address.
    pub fn from(mut self, address: &str) -> Self {
        self.request = self.request.peer_addr(std::net::SocketAddr::new(address.parse().expect("an address"), 50_000));
        self
    }

    /// Replaces the routes.
    pub fn at(mut self, routes: Routes) -> Self {
        self.routes = Some(routes);
        self
    }

    pub async fn json(self, body: &Value) -> Reply {
        self.raw("application/json", &body.to_string()).await
    }

    /// Like [`json`](Self::json), for temporary bodies.
    pub async fn json_owned(self, body: Value) -> Reply {
        self.json(&body).await
    }

    /// Returns headers and body; the body need not be text.
    pub async fn bytes(self) -> (HeaderMap, Vec<u8>) {
        let (_, headers, body) = self.answer().await;
        (headers, body.to_vec())
    }

    pub async fn raw(mut self, content_type: &str, body: &str) -> Reply {
        self.request = self.request.insert_header(("Content-Type", content_type)).set_payload(body.to_owned());
        self.go().await
    }

    async fn answer(self) -> (StatusCode, HeaderMap, web::Bytes) {
        let table = self.routes.unwrap_or_else(|| quorate_rest::authorization::routes(routes()));
        let scope = web::scope("/am/json").configure(|config| mount(table, config));
        let service = App::new().app_data(web::Data::new(self.rig.app.clone())).wrap(from_fn(observed)).service(scope);
        let service = init_service(service).await;
        let response = service.call(self.request.to_request()).await.expect("an answer");
        let (status, headers) = (response.status(), response.headers().clone());
        (status, headers, to_bytes(response.into_body()).await.ok().expect("a whole body"))
    }

    pub async fn go(self) -> Reply {
        let (status, headers, body) = self.answer().await;
        let text = String::from_utf8(body.to_vec()).expect("UTF-8");
        if status != StatusCode::NO_CONTENT {
            for (name, value) in [("X-Content-Type-Options", "nosniff"), ("X-Frame-Options", "SAMEORIGIN")] {
                assert_eq!(headers.get(name).and_then(|v| v.to_str().ok()), Some(value), "{text}");
            }
        }
        let json = serde_json::from_str(&text).unwrap_or(Value::Null);
        Reply { status: status.as_u16(), headers, json, text }
    }
}
