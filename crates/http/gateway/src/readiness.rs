//! The route `ready`, by which a gateway chooses the nodes that get its checks.
//!
//! `/readyz` fails on all nodes while a leader hangs, so a gateway would drop them all, although they can still permit.

use crate::address::Address;
use actix_web::{
    HttpRequest, HttpResponse,
    http::{Method, header},
};
use quorate_app::{
    app::{AppState, settling},
    state::views::DeclaredApi,
};
use serde_json::json;

/// Whether a node takes requests.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Readiness {
    /// It serves all of them.
    Ready,
    /// It cannot pass the read barrier.
    NoQuorum,
    /// It is stopping, has failed, or lacks its data or its keys.
    OutOfService,
}

/// Responds to a health check of a gateway. It does not reveal which APIs exist while the node is ready.
pub(crate) fn serve(app: &AppState, http: &HttpRequest, address: &Address<'_>, node: Readiness) -> HttpResponse {
    if ![Method::GET, Method::HEAD].contains(http.method()) {
        return HttpResponse::MethodNotAllowed().insert_header((header::ALLOW, "GET, HEAD")).finish();
    }
    let is_ready = match node {
        Readiness::Ready => true,
        Readiness::NoQuorum => app.has_lease() || awaits_election(app) || may_serve_stale(app, address),
        Readiness::OutOfService => false,
    };
    let mut response = if is_ready { HttpResponse::Ok() } else { HttpResponse::ServiceUnavailable() };
    settling::exempted(response.insert_header((header::CACHE_CONTROL, "no-store")).json(json!({"ready": is_ready})))
}

/// Whether checks still wait for a new leader. All nodes do so together, and the gateway must keep them.
fn awaits_election(app: &AppState) -> bool {
    app.election_grace().is_some_and(|grace| !grace.is_zero())
}

/// Whether stale state may be used for the API that the address names, or else for any API of its realm.
fn may_serve_stale(app: &AppState, address: &Address<'_>) -> bool {
    let allows = |api: &DeclaredApi| api.api.gateway.max_stale.and_then(|max_age| app.stale(max_age)).is_some();
    address.realm(app).is_some_and(|realm| match address.api {
        Some(name) => app.views().apis.named(&realm, name).is_some_and(|api| allows(&api)),
        None => app.views().apis.in_realm(&realm).iter().any(|api| allows(api)),
    })
}
