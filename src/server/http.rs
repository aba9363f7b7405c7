//! HTTP port: routing of requests to services, health, metrics, and common handling of all responses.

use crate::server::traces::Tracer;
use actix_web::{
    App, Error, HttpRequest, HttpResponse,
    body::MessageBody,
    dev::{ServiceFactory, ServiceRequest, ServiceResponse},
    guard,
    middleware::{Next, from_fn},
    web,
};
use checks::Checks;
use metrics::{Counter, Histogram, counter, histogram};
use quorate_app::{
    app::{AppState, settling::exempted},
    bootstrap,
    identity::origin,
    request::reading,
};
use quorate_base::telemetry::{
    self, Cause, Metrics, label,
    trace::{self, RequestTrace},
};
use quorate_cluster::{Follower, Health, Reason};
use quorate_crypto::keys::KeyError;
use quorate_enforcement::{authzen, microservices, signals};
use quorate_gateway::{self as gateway, Readiness};
use quorate_oauth2::{self as oauth2, cors, request::Endpoint, routes::keycloak_endpoint, uma};
use quorate_raft::{RealmPath, Write};
use quorate_rest as rest;
use quorate_rest::{Csrf, Routes, Scope, authenticate, authorization, descriptors, environment, realms, registration};
use quorate_rest_authn::{authentication, things};
use serde_json::json;
use std::{
    cell::RefCell,
    collections::BTreeMap,
    path::Path,
    rc::Rc,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::{Duration, Instant},
};

mod apply;
pub mod bodies;
mod caller_session;
pub mod checks;
mod closed;
pub mod connections;
pub mod files;
pub mod home;
pub mod listener;
pub mod local;
pub mod memory;
pub mod relay;
mod scrape;
mod settling;
pub mod slow_endpoints;
mod transfer;
pub mod transport;

/// State for the health endpoints.
#[derive(Clone)]
pub struct Status {
    health: Arc<dyn Fn() -> Health + Send + Sync>,
    followers: Arc<dyn Fn() -> Vec<Follower> + Send + Sync>,
    round_trips: Arc<dyn Fn() -> BTreeMap<u64, Duration> + Send + Sync>,
    stopping: Arc<AtomicBool>,
    checks: Arc<Checks>,
    tracer: Option<Arc<Tracer>>,
    app: AppState,
    data_dir: Arc<Path>,
}

impl Status {
    /// Creates the state; `health` returns the health of the node.
    pub fn new(app: AppState, data_dir: &Path, health: impl Fn() -> Health + Send + Sync + 'static) -> Self {
        Self {
            health: Arc::new(health),
            followers: Arc::new(Vec::new),
            round_trips: Arc::new(BTreeMap::new),
            stopping: Arc::default(),
            checks: Arc::default(),
            tracer: None,
            app,
            data_dir: data_dir.into(),
        }
    }

    /// Sets how to find out about the other members while this node leads.
    #[must_use]
    pub fn with_followers(self, followers: impl Fn() -> Vec<Follower> + Send + Sync + 'static) -> Self {
        Self { followers: Arc::new(followers), ..self }
    }

    /// Sets the source of the round trips to the other members.
    #[must_use]
    pub fn with_round_trips(self, round_trips: impl Fn() -> BTreeMap<u64, Duration> + Send + Sync + 'static) -> Self {
        Self { round_trips: Arc::new(round_trips), ..self }
    }

    /// Sets what traces requests.
    #[must_use]
    pub fn with_tracer(self, tracer: Option<Tracer>) -> Self {
        Self { tracer: tracer.map(Arc::new), ..self }
    }

    /// Reports this node as not ready from now on.
    pub fn stop(&self) {
        self.stopping.store(true, Ordering::Release);
        self.checks.stop();
    }

    /// Waits until regular health checks have seen that this node is not ready, at most `within`.
    pub async fn noticed(&self, within: Duration) {
        self.checks.noticed(within).await;
    }

    /// Returns the reason if this node is not ready, and its health.
    fn readiness(&self) -> (Option<&'static str>, Health) {
        let health = (self.health)();
        let reason = if self.stopping.load(Ordering::Acquire) {
            Some("stopping")
        } else if !health.ready {
            Some(health.reason.map_or("not ready", Reason::label))
        } else if bootstrap::is_founded(&self.app).is_err() {
            Some("a stored record cannot be read")
        } else if !bootstrap::is_done(&self.app) {
            Some(self.app.keys().master().check().err().map_or("the cluster is being set up", KeyError::reason))
        } else {
            self.app.check_keys().err().map(KeyError::reason)
        };
        (reason, health)
    }
}

async fn live(status: web::Data<Status>) -> HttpResponse {
    match (status.health)().live {
        true => exempted(HttpResponse::Ok().json(json!({ "live": true }))),
        false => HttpResponse::ServiceUnavailable().json(json!({ "live": false })),
    }
}

async fn ready(request: HttpRequest, status: web::Data<Status>) -> HttpResponse {
    if let Some(peer) = request.peer_addr() {
        status.checks.asked(peer.ip());
    }
    let (reason, health) = status.readiness();
    let members: Vec<_> = health
        .members
        .iter()
        .map(|member| json!({ "id": member.id, "role": format!("{:?}", member.role).to_lowercase() }))
        .collect();
    let body = json!({
        "ready": reason.is_none(),
        "reason": reason,
        "id": health.id,
        "leader": health.leader,
        "term": health.term,
        "applied": health.applied,
        "lag": health.lag,
        "members": members,
    });
    let mut response = match reason {
        None => HttpResponse::Ok(),
        Some(_) => HttpResponse::ServiceUnavailable(),
    };
    exempted(response.insert_header(("Cache-Control", "no-store")).json(body))
}

/// Returns the readiness of this node for the health check of a gateway.
fn ready_for_checks(request: &HttpRequest) -> Readiness {
    let Some(status) = request.app_data::<web::Data<Status>>() else { return Readiness::OutOfService };
    if let Some(peer) = request.peer_addr() {
        status.checks.asked(peer.ip());
    }
    let (reason, health) = status.readiness();
    let lacks_quorum = matches!(health.reason, Some(Reason::NoLeader | Reason::NoQuorum | Reason::Behind));
    match reason {
        None => Readiness::Ready,
        Some(_) if lacks_quorum && !status.stopping.load(Ordering::Acquire) => Readiness::NoQuorum,
        Some(_) => Readiness::OutOfService,
    }
}

/// Returns the endpoints below `/json`.
pub fn rest_routes() -> Routes {
    let routes = realms::routes(rest::routes(), built_in);
    let routes = quorate_rest_users::routes(routes);
    let routes = quorate_rest_apis::routes(routes);
    let routes = quorate_rest_authn::routes(routes);

    authorization::routes(routes)
        .resource(Scope::Global, "global-config/transfer", transfer::Transfer)
        .resource(Scope::Realm, "files", apply::Apply)
        .plain(Scope::Realm, "authenticate", Csrf::Checked, authenticate::handle)
        .described(descriptors::authenticate())
        .completed_by(quorate_rest_apis::openapi::complete)
}

/// Returns the writes that create the built-in policy objects, journeys and chains of a new realm.
pub fn built_in(realm: &RealmPath) -> Vec<Write> {
    [authorization::built_in::writes(realm), authentication::built_in::writes(realm)].concat()
}

/// Configures everything below `/json`.
fn json(routes: Routes, cfg: &mut web::ServiceConfig) {
    // Things sign their requests. All others go to the resource `sessions`.
    let is_signed = guard::Header("content-type", "application/jose");
    cfg.service(web::resource("/sessions").guard(guard::Post()).guard(is_signed).to(things::session));
    rest::mount(routes, cfg);
}

/// Configures health and metrics endpoints at their short paths.
pub fn management(cfg: &mut web::ServiceConfig) {
    cfg.route("/livez", reading().to(live))
        .route("/readyz", reading().to(ready))
        .route("/metrics", reading().to(scrape::page));
}

/// Returns the metric label of a request: the service, not the path, because clients could create any number of paths.
fn route(path: &str, context: &str) -> &'static str {
    let keycloak = keycloak_endpoint(path).map(Endpoint::path);
    let rest = keycloak.or(path.strip_prefix(context)).unwrap_or(path);
    let last = rest.rsplit('/').next().unwrap_or_default();
    match (keycloak.is_some() || rest.starts_with("/oauth2/"), rest.starts_with("/json/"), last) {
        (true, _, "ready") if gateway::is_health_check(path, context) => "health",
        (true, _, _) if gateway::is_check(path, context) => "oauth2/gateway",
        (_, _, "livez" | "readyz" | "metrics") if path.rfind('/') == Some(0) => "health",
        (_, true, _) if rest.starts_with("/json/health/") => "health",
        (false, false, "evaluation" | "evaluations") if rest.contains("/access/v1/") => "access",
        (true, _, "access_token") => "oauth2/access_token",
        (true, _, "authorize") => "oauth2/authorize",
        (true, _, "introspect") => "oauth2/introspect",
        (true, _, "revoke") => "oauth2/token/revoke",
        (true, _, "tokeninfo") => "oauth2/tokeninfo",
        (true, _, _) => "oauth2",
        (_, true, "authenticate") => "json/authenticate",
        (_, true, "sessions") => "json/sessions",
        (_, true, _) => "json",
        (_, _, "account") => "pages",
        _ if ["/UI/", "/console", "/assets/"].iter().any(|page| rest.starts_with(page)) => "pages",
        _ if rest.starts_with("/uma/") => "uma",
        _ if rest.starts_with("/ssf/") => "ssf",
        _ if rest.starts_with("/scim/") => "scim",
        _ => "other",
    }
}

/// Metrics of responses with the same labels.
struct Meter {
    route: &'static str,
    status: &'static str,
    count: Counter,
    seconds: Histogram,
}

/// Counts a response. Each thread looks a metric up only once, because the lookup is slower than counting.
fn count(route: &'static str, status: &'static str, took: Duration) {
    thread_local! {
        static METERS: RefCell<Vec<Meter>> = const { RefCell::new(Vec::new()) };
    }
    METERS.with_borrow_mut(|meters| {
        let known = meters.iter().position(|meter| meter.route == route && meter.status == status);
        let at = known.unwrap_or_else(|| {
            let count = counter!(telemetry::HTTP_REQUESTS, label::ROUTE => route, label::STATUS => status);
            let seconds = histogram!(telemetry::HTTP_SECONDS, label::ROUTE => route);
            meters.push(Meter { route, status, count, seconds });
            meters.len() - 1
        });
        if let Some(meter) = meters.get(at) {
            meter.count.increment(1);
            meter.seconds.record(took);
        }
    });
}

/// Counts a refused request, and returns the cause. That is rare, so it may take a lookup.
fn count_refusal<B>(route: &'static str, response: &HttpResponse<B>) -> Cause {
    let said = response.extensions().get::<Cause>().copied();
    let cause = said.unwrap_or_else(|| Cause::of(response.status().as_u16()));
    counter!(telemetry::REFUSALS, label::ROUTE => route, label::CAUSE => cause.0).increment(1);
    cause
}

/// Settings of [`measure`].
struct Measuring {
    app: AppState,
    context_path: String,
    tracer: Option<Arc<Tracer>>,
}

/// Counts and times responses, and records requests in traces and in the audit.
async fn measure(
    measuring: Rc<Measuring>,
    request: ServiceRequest,
    next: Next<impl MessageBody + 'static>,
) -> Result<ServiceResponse<impl MessageBody>, Error> {
    let Measuring { app, context_path, tracer } = &*measuring;
    let route = route(request.path(), context_path);
    let is_health_check = route == "health";
    let start = Instant::now();
    let request_trace = match tracer {
        Some(tracer) if !is_health_check => tracer.begin(app, request.request(), route),
        _ => RequestTrace::none(),
    };
    let response = request_trace.scope(origin::observe(app, context_path, is_health_check, request, next)).await?;
    let span = request_trace.span();
    span.record("http.response.status_code", i64::from(response.status().as_u16()));
    let status = match response.status().as_u16() {
        200..300 => "2xx",
        300..400 => "3xx",
        400..500 => "4xx",
        _ => "5xx",
    };
    count(route, status, start.elapsed());
    if response.status().is_client_error() || response.status().is_server_error() {
        let Cause(cause) = count_refusal(route, response.response());
        span.record("quorate.refusal", cause);
        if response.status().is_server_error() {
            trace::fail(span, cause);
        }
    }
    Ok(response)
}

/// Whether a path below `/oauth2` is certainly none of those that other services have there.
fn is_only_for_oauth2(request: &guard::GuardContext<'_>) -> bool {
    let path = request.head().uri.path();
    !path.contains(['.', '%']) && !path.contains("/form_post/")
}

/// Creates the application of one worker.
pub fn service(
    app: AppState,
    status: Status,
    metrics: Option<Metrics>,
) -> App<
    impl ServiceFactory<
        ServiceRequest,
        Config = (),
        Response = ServiceResponse<impl MessageBody>,
        Error = Error,
        InitError = (),
    >,
> {
    service_with(rest_routes(), app, status, metrics)
}

/// Like [`service`], with `routes` below `/json`.
pub fn service_with(
    routes: Routes,
    app: AppState,
    status: Status,
    metrics: Option<Metrics>,
) -> App<
    impl ServiceFactory<
        ServiceRequest,
        Config = (),
        Response = ServiceResponse<impl MessageBody>,
        Error = Error,
        InitError = (),
    >,
> {
    let context = app.site().context_path.clone();
    let measuring =
        Rc::new(Measuring { app: app.clone(), context_path: context.clone(), tracer: status.tracer.clone() });
    let app = web::Data::new(app);
    let service = App::new()
        .app_data(app.clone())
        .app_data(web::Data::new(status))
        // Each further layer, and extractors, would cost every request an allocation.
        .wrap(from_fn(move |request, next| {
            settling::hold_back(app.clone(), async |app| closed::restrict(app, request, next).await)
        }))
        .wrap(from_fn(move |request, next| measure(measuring.clone(), request, next)))
        .service(gateway::service(&context, ready_for_checks))
        // Before the context path, which may be Keycloak's prefix, too.
        .service(
            web::scope("")
                .guard(guard::fn_guard(|request| keycloak_endpoint(request.head().uri.path()).is_some()))
                .wrap(from_fn(cors::middleware))
                .configure(|cfg| oauth2::routes::configure_keycloak(cfg, registration::HANDLERS)),
        )
        .service(
            web::scope(&context)
                .wrap(from_fn(cors::middleware))
                .route("/json/health/live", reading().to(live))
                .route("/json/health/ready", reading().to(ready))
                // These two come first, because each pattern that a request is held against costs it time.
                .service(web::scope("/json").configure(|cfg| json(routes, cfg)))
                .service(
                    web::scope("/oauth2")
                        .guard(guard::fn_guard(is_only_for_oauth2))
                        .configure(|cfg| oauth2::routes::configure(cfg, registration::HANDLERS)),
                )
                .configure(quorate_web::configure_posts)
                .configure(uma::configure)
                .configure(signals::configure)
                .service(web::scope("/oauth2").configure(|cfg| oauth2::routes::configure(cfg, registration::HANDLERS)))
                .configure(quorate_rest_users::tokens::configure)
                .configure(oauth2::routes::configure_webfinger)
                .configure(authzen::configure)
                .configure(microservices::configure)
                .configure(quorate_scim::configure)
                .configure(quorate_rest_users::openidm::configure)
                .configure(quorate_web::configure),
        )
        .route("/livez", reading().to(live))
        .route("/readyz", reading().to(ready))
        .route("/", reading().to(quorate_web::home))
        .configure(oauth2::routes::configure_root)
        .configure(signals::configure_root)
        .configure(authzen::configure_root)
        .configure(microservices::configure_root)
        .configure(quorate_rest_users::openidm::configure)
        .configure(environment::hosted::configure);
    match metrics {
        Some(metrics) => service.app_data(web::Data::new(metrics)).route("/metrics", reading().to(scrape::page)),
        None => service,
    }
}
