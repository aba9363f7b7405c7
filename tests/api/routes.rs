//! Walks every route that the server mounts, and checks that it is closed unless it is listed as an exception.
//!
//! `inventory` derives the requests from actix's resource map and from the endpoint tables behind it. The exceptions
//! are in `routes/*.txt`, one list for each kind of caller; an entry that no response matches fails the test, too.

mod delegates;
mod exceptions;
mod inventory;
mod resource_map;

pub(crate) use exceptions::alternatives;

use crate::support::{
    Options, Response, TestServer,
    journeys::{PASSWORD, token},
    oauth2::CALLBACK,
};
use actix_web::{
    App,
    test::{TestRequest, call_service, init_service},
};
use exceptions::Exceptions;
use inventory::{CLIENT, OTHER_USER, Probe};
use quorate::server::http;
use quorate_base::telemetry::Metrics;
use quorate_tokens::settings::grant_type::GrantType;
use serde_json::json;
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{LazyLock, atomic::Ordering},
};

/// Starts a server whose optional services are enabled, so that no route is closed merely because it is off.
async fn setup() -> TestServer {
    static METRICS: LazyLock<Metrics> =
        LazyLock::new(|| Metrics::install("test", String::new()).expect("the only recorder"));
    let server = TestServer::with(Options { metrics: Some(METRICS.clone()), ..Options::default() }).await;
    let grant_types = GrantType::ALL.map(GrantType::name);
    let provider = json!({"advancedOAuth2Config": {"grantTypes": grant_types},
        "coreOIDCConfig": {"oidcDiscoveryEndpointEnabled": true}});
    let client = json!({
        "coreOAuth2ClientConfig":
            {"userpassword": "client-secret", "scopes": ["openid", "read"], "redirectionUris": [CALLBACK]},
        "advancedOAuth2ClientConfig": {"grantTypes": grant_types},
        "coreUmaClientConfig": {"claimsRedirectionUris": [CALLBACK]},
    });
    for (path, body) in [
        ("services/oauth-oidc".to_owned(), provider),
        ("services/uma".to_owned(), json!({"claimsGathering": {"interactiveClaimsGatheringEnabled": true}})),
        ("services/microservices".to_owned(), json!({})),
        (format!("agents/OAuth2Client/{CLIENT}"), client),
    ] {
        let response = server.admin_send("PUT", &format!("/realm-config/{path}"), body).await;
        assert_eq!(response.status, 201, "{path}: {}", response.text);
    }
    server.create_user("", OTHER_USER).await;
    server
}

/// Returns the path of every route, with example values for its parameters.
pub(crate) async fn all() -> BTreeSet<String> {
    inventory::probes(&setup().await).await.into_iter().map(|probe| probe.route).collect()
}

/// The results of a walk.
struct Walk {
    exceptions: Exceptions,
    failures: Vec<String>,
    /// For each path, whether any request reached a handler.
    reached: BTreeMap<String, bool>,
}

impl Walk {
    fn new(exceptions: Exceptions) -> Self {
        Self { exceptions, failures: Vec::new(), reached: BTreeMap::new() }
    }

    fn check(&mut self, probe: &Probe, response: &Response) {
        // For a method without a route, actix responds with 405 or an empty 404, and the REST framework with 501.
        let is_unsupported = matches!((response.status, response.text.as_str()), (405 | 501, _) | (404, ""));
        let is_handled = matches!(response.status, 401 | 403) || self.exceptions.allows(probe, response);
        *self.reached.entry(probe.route.clone()).or_default() |= is_handled;
        if !is_handled && (probe.is_declared || !is_unsupported) {
            let detail: String = exceptions::detail(response).chars().take(160).collect();
            self.failures.push(format!("open: {} {} {} {detail:?}", probe.method, probe.target, response.status));
        }
    }

    fn finish(mut self) {
        let unreached = self.reached.iter().filter(|(_, is_reached)| !**is_reached);
        self.failures.extend(unreached.map(|(route, _)| format!("no request reached a handler: {route}")));
        self.failures.extend(self.exceptions.unused().map(|entry| format!("stale exception: {entry}")));
        self.failures.dedup();
        assert!(self.failures.is_empty(), "see tests/api/routes/*.txt:\n{}", self.failures.join("\n"));
    }
}

#[apply(async_test!)]
async fn every_route_rejects_requests_without_credentials_unless_it_is_listed() {
    let server = setup().await;
    let mut walk = Walk::new(Exceptions::read("anonymous.txt"));
    for probe in inventory::probes(&server).await {
        walk.check(&probe, &probe.request(&server).send().await);
    }
    walk.finish();
}

#[apply(async_test!)]
async fn every_rest_route_rejects_a_user_without_privileges_unless_it_is_listed() {
    let server = setup().await;
    server.create_user("", "nobody").await;
    let sign_in = async || token(&server.login_with_headers("", "nobody", PASSWORD).await);
    let mut session = sign_in().await;
    let mut walk = Walk::new(Exceptions::read("unprivileged.txt").or(Exceptions::read("anonymous.txt")));
    for probe in inventory::probes(&server).await.iter().filter(|probe| probe.is_rest) {
        let response = probe.request(&server).session(&session).send().await;
        // A session that has ended would make every later route look closed. The id of a session is its token.
        let names_other_session = probe.target.contains("/sessions/");
        assert!(response.status != 401 || names_other_session, "{} {}: {}", probe.method, probe.target, response.text);
        walk.check(probe, &response);
        if probe.target.ends_with("_action=logout") {
            session = sign_in().await;
        }
    }
    walk.finish();
}

#[apply(async_test!)]
async fn every_route_treats_a_session_without_the_required_factor_as_none_unless_it_is_listed() {
    let server = setup().await;
    server.create_user("", "operator").await;
    server.create_group("", "operators", &["operator"], &["RealmAdmin"]).await;
    let probes = inventory::probes(&server).await;
    let policy = json!({"general": {"mfaPolicy": "required"}});
    assert_eq!(server.admin_send("PUT", "/realm-config/authentication", policy).await.status, 200);
    let mut walk = Walk::new(Exceptions::read("without-factor.txt").or(Exceptions::read("anonymous.txt")));
    for probe in &probes {
        // A new one each time, because some routes end it.
        let session = server.session(&"/".into(), quorate_raft::Kind::User, "operator").await;
        walk.check(probe, &probe.request(&server).session(&session).session_cookie(&session).send().await);
    }
    walk.finish();
}

#[apply(async_test!)]
async fn every_response_waits_until_removals_are_settled_unless_it_is_listed() {
    let server = setup().await;
    let (probes, mut exceptions) = (inventory::probes(&server).await, Exceptions::read("unsettled.txt"));
    server.consensus.is_unsettled.store(true, Ordering::Relaxed);
    let mut failures = Vec::new();
    for probe in &probes {
        let response = probe.request(&server).send().await;
        if response.status != 503 && !exceptions.allows(probe, &response) {
            failures.push(format!("does not wait: {} {} {}", probe.method, probe.target, response.status));
        }
    }
    failures.extend(exceptions.unused().map(|entry| format!("stale exception: {entry}")));
    assert!(failures.is_empty(), "see tests/api/routes/unsettled.txt:\n{}", failures.join("\n"));
}

#[apply(async_test!)]
async fn every_described_action_has_a_right_that_a_realm_administrator_can_have() {
    let server = setup().await;
    server.create_user("", "operator").await;
    server.create_group("", "operators", &["operator"], &["RealmAdmin"]).await;
    let sign_in = async || token(&server.login_with_headers("", "operator", PASSWORD).await);
    let (mut session, mut unmapped) = (sign_in().await, Vec::new());
    let probes = inventory::probes(&server).await;
    let actions: Vec<_> =
        probes.iter().filter(|probe| probe.is_declared && probe.target.contains("_action=")).collect();
    for probe in &actions {
        let response = probe.request(&server).session(&session).send().await;
        unmapped.extend(response.text.contains("No privilege mapping").then_some(&probe.target));
        if probe.target.contains("_action=logout") {
            session = sign_in().await;
        }
    }
    assert!(actions.len() > 100 && unmapped.is_empty(), "{unmapped:#?}");
}

/// The management port has no route of its own, so the walk covers it.
#[apply(async_test!)]
async fn the_management_port_serves_only_walked_routes() {
    let management = init_service(App::new().configure(http::management)).await;
    let response = call_service(&management, TestRequest::default().to_request()).await;
    let own = resource_map::patterns(response.request().resource_map());
    let walked = resource_map::patterns(&setup().await.resource_map().await);
    assert!(!own.is_empty() && own.iter().all(|pattern| walked.contains(pattern)), "{own:?}");
}
