//! The server's real HTTP application, in process, on an in-memory cluster of one node.

use super::request::{Application, Request};
use actix_web::{
    dev::{ResourceMap, Service},
    test::{TestRequest, init_service},
};
use quorate::server::http::{self, Status};
use quorate_app::{
    app::{AppState, login_limits::LoginLimits, memory::MemoryLimits, put, rules::RuleSettings, site::SiteSettings},
    audit::{Audit, TopicSettings},
    state::principal::ADMINISTRATOR_ID,
    testing::{self, TestConsensus},
};
use quorate_base::telemetry::Metrics;
use quorate_cluster::Health;
use quorate_crypto::secrets::{HandleKind, Presented};
use quorate_raft::{
    Command, DocumentKey, Kind, Outcome, Precondition, RealmPath, Timestamp, documents::WriteDocuments,
};
use quorate_rest::Routes;
use quorate_scripts::http::HttpClient;
use serde_json::Value;
use std::{
    path::Path,
    rc::Rc,
    sync::{Arc, atomic::Ordering, mpsc::Receiver},
    time::Duration,
};

/// Settings in which a server differs from the default.
pub(crate) struct Options {
    pub site: SiteSettings,
    pub login_limits: LoginLimits,
    pub memory: MemoryLimits,
    pub rules: RuleSettings,
    pub audit: Option<Audit>,
    /// Serves `/metrics`.
    pub metrics: Option<Metrics>,
    /// Creates the HTTP client of scripts.
    pub script_client: Option<fn(&AppState) -> HttpClient>,
    /// Adds resources to the server's REST routes, for tests of the framework.
    pub extra_routes: fn(Routes) -> Routes,
}

impl Default for Options {
    fn default() -> Self {
        Self {
            site: testing::site_settings(),
            login_limits: LoginLimits::default(),
            memory: MemoryLimits::unlimited(),
            rules: RuleSettings::default(),
            audit: None,
            metrics: None,
            script_client: None,
            extra_routes: |routes| routes,
        }
    }
}

/// A bootstrapped server.
pub(crate) struct TestServer {
    pub app: AppState,
    pub consensus: Arc<TestConsensus>,
    /// Session token of the administrator.
    pub admin: String,
    application: Application,
    audit_events: Option<Receiver<Value>>,
}

impl TestServer {
    pub async fn new() -> Self {
        Self::with(Options::default()).await
    }

    pub async fn with_site(site: SiteSettings) -> Self {
        Self::with(Options { site, ..Options::default() }).await
    }

    pub async fn with_audit(audit: Audit) -> Self {
        Self::with(Options { audit: Some(audit), ..Options::default() }).await
    }

    /// Starts a server whose [`audit_events`](Self::audit_events) are captured, from the end of its setup.
    pub async fn capturing_audit(settings: TopicSettings) -> Self {
        let (audit, events) = Audit::recording(settings);
        let server = Self { audit_events: Some(events), ..Self::with_audit(audit).await };
        server.audit_events();
        server
    }

    pub async fn with(options: Options) -> Self {
        let Options { site, login_limits, memory, rules, audit, metrics, script_client, extra_routes } = options;
        let audit = audit.unwrap_or_else(testing::audit);
        let (app, consensus) = testing::app_of(audit, &rules, login_limits, memory, site, http::built_in).await;
        let admin = testing::session(&app, &RealmPath::root(), Kind::User, ADMINISTRATOR_ID).await;

        let status = Status::new(app.clone(), Path::new("/nonexistent"), health);
        let mut service = http::service_with(extra_routes(http::rest_routes()), app.clone(), status, metrics);
        if let Some(client) = script_client {
            service = service.app_data(client(&app));
        }
        let service = init_service(service).await;
        let application: Application = Rc::new(move |request: TestRequest| {
            let response = service.call(request.to_request());
            Box::pin(async move { response.await.expect("a response").map_into_boxed_body() })
        });
        Self { app, consensus, admin, application, audit_events: None }
    }

    /// Creates a request without headers. `uri` starts at the root of the host.
    pub fn request(&self, method: impl AsRef<str>, uri: &str) -> Request {
        Request::new(self.application.clone(), method.as_ref(), uri)
    }

    pub fn get(&self, uri: &str) -> Request {
        self.request("GET", uri)
    }

    pub fn post(&self, uri: &str) -> Request {
        self.request("POST", uri)
    }

    /// Returns actix's map of everything that the application mounts.
    pub async fn resource_map(&self) -> ResourceMap {
        (self.application)(TestRequest::default()).await.request().resource_map().clone()
    }

    /// Stores a document, without the validation of the REST API and the guards of changes.
    pub async fn write(&self, realm: &str, kind: Kind, id: &str, body: Value) {
        let key = DocumentKey::new(&realm.into(), kind, id);
        // A group references its members.
        let members = body["uniqueMember"].as_array().into_iter().flatten().filter_map(Value::as_str);
        let references = members.map(|id| DocumentKey::new(&key.realm, Kind::User, id)).collect();
        let writes = WriteDocuments(vec![put(key, Precondition::Any, &body, references, false)]);
        let outcome = testing::propose(&self.app, Command::WriteDocuments(writes)).await;
        assert!(matches!(outcome, Ok(Outcome::Written(_))), "{outcome:?}");
    }

    /// Stores a document of the top-level realm.
    pub async fn put(&self, kind: Kind, id: &str, body: &Value) {
        self.write("/", kind, id, body.clone()).await;
    }

    /// Creates a session of the subject with this document.
    pub async fn session(&self, realm: &RealmPath, kind: Kind, id: &str) -> String {
        testing::session(&self.app, realm, kind, id).await
    }

    /// Advances log time.
    pub async fn advance_clock(&self, seconds: u64) {
        self.consensus.clock_offset_ms.fetch_add(seconds * 1000, Ordering::Relaxed);
        self.app.tick().await.expect("ticks");
    }

    /// Lets an opaque access token expire while the log is idle, so that log time stays before its expiry. Returns the expiry.
    pub async fn expire_while_idle(&self, token: &str) -> Timestamp {
        const IDLE_MS: u64 = 500;

        let hash = Presented::parse(HandleKind::Access, token).expect("an opaque token").hash;
        let expires = self.app.views().access(&hash).expect("an active token").expires;
        let remaining = expires.0 - self.app.views().now().0;

        self.consensus.clock_offset_ms.fetch_add(remaining - IDLE_MS, Ordering::Relaxed);
        self.app.tick().await.expect("ticks");

        tokio::time::sleep(Duration::from_millis(2 * IDLE_MS)).await;
        expires
    }

    /// Takes the quorum away, or restores it.
    pub fn cut_off(&self, is_cut_off: bool) {
        self.consensus.cut_off.store(is_cut_off, Ordering::Relaxed);
    }

    /// Returns the names of the commands that were removals since the last call (G16).
    pub async fn take_removals(&self) -> Vec<&'static str> {
        std::mem::take(&mut *self.consensus.removals.lock().await)
    }

    /// Returns the audit events recorded since the last call.
    pub fn audit_events(&self) -> Vec<Value> {
        assert!(self.app.audit().settle(Duration::from_secs(10)), "all is written");
        self.audit_events.as_ref().expect("a server that captures audit events").try_iter().collect()
    }
}

/// Returns the health of a node that works.
pub(crate) fn health() -> Health {
    Health {
        live: true,
        ready: true,
        reason: None,
        id: 1,
        leader: Some(1),
        term: 1,
        last_log: 1,
        committed: 1,
        applied: 1,
        lag: 0,
        snapshot: 0,
        purged: 0,
        members: Vec::new(),
    }
}
