//! Endpoints at which gateways check each request to a declared API: `forward-auth`, `auth-url` and `ext-authz`.
//! Middleware asks `recheck` about a stream that may outlast its token, for an opaque one with its `ticket`.
//!
//! | step                                                       | implemented in     |
//! |------------------------------------------------------------|--------------------|
//! | try the steps below from a read lease, for a permit (G16)  | `local`            |
//! | else pass the read barrier (G2), or respond with 503 (G7)  | `decide`           |
//! | read the request that the gateway received                 | `original`         |
//! | find the API by the URL of the check, or by host and path  | `address`          |
//! | find the token, and check its proof of possession          | `credentials`, `caller` |
//! | or find the client of a workload issuer's token            | `foreign`          |
//! | find the routes of every reading of the path               | `routes`, `base_paths` |
//! | deny the routes that an administrator has restricted       | `restrictions`     |
//! | deny what may belong to a nested API                       | `nesting`          |
//! | decide, as [`explanation`] also does                       | `check`, `decision`, `holder`, `conditions`, `upgrade` |
//! | count and record the decision                              | `record`, `known_callers` |
//! | respond with the API and the caller, or with a challenge   | `identity`, `denial` |
//! | say whether the gateway may reuse a permit (G18)           | `reuse`            |
//! | hold a denial back until what it reports is settled (G16)  | `settled`          |
//! | respond with 429 before the gateway gives up               | `deadline`         |
//!
//! `metadata` serves the document to which a challenge points (RFC 9728), and `readiness` the health checks of gateways.
//!
//! The gateway's caller controls the query, the body and the end of the path. None of them selects the realm, or an API
//! that the gateway has named. Failures are not rate limited, because all checks come from the gateway's address.

mod address;
mod base_paths;
mod caller;
mod check;
mod conditions;
mod credentials;
mod deadline;
mod decision;
mod denial;
pub mod explanation;
mod foreign;
mod holder;
mod identity;
mod known_callers;
mod local;
mod metadata;
mod nesting;
mod original;
mod outcome;
mod readiness;
mod record;
mod restrictions;
mod reuse;
mod routes;
mod ticket;
mod upgrade;

pub use address::ext_authz_path;
pub use deadline::{TIMEOUT_HEADER, is_at_deadline};
pub use foreign::ForeignCaller;
pub use identity::HEADERS as IDENTITY_HEADERS;
pub use metadata::WELL_KNOWN as METADATA_PATH;
pub use original::HEADERS as REQUEST_HEADERS;
pub use outcome::Outcome;
pub use readiness::Readiness;

use actix_web::{HttpRequest, HttpResponse, dev::HttpServiceFactory, guard, web};
use address::{Address, Target};
use caller::Caller;
use check::Check;
use deadline::Deadline;
use denial::Denial;
use original::OriginalRequest;
use quorate_app::{
    app::{AppState, consistent::Consistent, leased::Basis, settling},
    state::consensus::Unavailable,
};
use quorate_policy::api::Enforcement;
use tokio::time::{Instant, timeout, timeout_at};

/// Returns the service of all endpoints. Mount it before all others and outside the CORS middleware: the end of an
/// `ext-authz` path can look like any other route. `readiness` is called for each health check of a gateway.
pub fn service(context_path: &str, readiness: fn(&HttpRequest) -> Readiness) -> impl HttpServiceFactory + use<> {
    let context = context_path.to_owned();
    web::scope(&format!("{context_path}/oauth2"))
        .guard(guard::fn_guard(move |request| is_check(request.head().uri.path(), &context)))
        .default_service(web::to(move |app, http| serve(app, http, readiness)))
}

/// Whether the raw path of a request belongs to one of the endpoints.
pub fn is_check(path: &str, context_path: &str) -> bool {
    Address::parse(path, context_path).is_some()
}

/// Whether the raw path of a request is that of the route `ready`.
pub fn is_health_check(path: &str, context_path: &str) -> bool {
    path.ends_with("/ready") && Address::parse(path, context_path).is_some_and(|it| it.target == Target::Ready)
}

async fn serve(app: web::Data<AppState>, http: HttpRequest, readiness: fn(&HttpRequest) -> Readiness) -> HttpResponse {
    let Some(address) = Address::parse(http.path(), &app.site().context_path) else {
        return HttpResponse::NotFound().finish();
    };
    let endpoint = match address.target {
        Target::Check(endpoint) => endpoint,
        Target::Metadata(path) => return Box::pin(metadata::serve(&app, &http, &address, path)).await,
        Target::Ready => return readiness::serve(&app, &http, &address, readiness(&http)),
    };
    let arrival = Instant::now();
    let original = OriginalRequest::of(&http, endpoint);
    if let Some(permit) = local::permit(&app, &address, &original).await {
        return permit;
    }

    // Boxed, so that a permit by the lease does not copy this large future.
    Box::pin(respond_after_barrier(&app, &address, &original, Deadline::of(&http, arrival))).await
}

async fn respond_after_barrier(
    app: &AppState,
    address: &Address<'_>,
    original: &OriginalRequest<'_>,
    deadline: Deadline,
) -> HttpResponse {
    let response = tokio::select! {
        biased;
        response = decide(app, address, original, Some(deadline.of_key())) => response,
        response = deadline.of_decision() => return response,
    };
    tokio::select! {
        biased;
        response = settled(app, original.check, response) => response,
        response = deadline.of_denial() => response,
    }
}

/// Decides behind the read barrier. Until `key_deadline`, it may wait for the key of a workload issuer, and then starts
/// again.
async fn decide(
    app: &AppState,
    address: &Address<'_>,
    original: &OriginalRequest<'_>,
    key_deadline: Option<Instant>,
) -> HttpResponse {
    let barrier = tokio::select! {
        biased;
        barrier = barrier(app) => barrier,
        Some(permit) = local::permit_after_wait(app, address, original) => return permit,
    };
    let applied = app.views().applied();
    let denial = match barrier {
        Err(unavailable) => Denial::Undecided(unavailable.into()),
        Ok(state) => match address.find_api(app, original) {
            Ok((realm, api)) => {
                api.compile().await;
                let caller = Caller::of(state, &realm, &api, original).await;

                let unknown_key = caller.foreign_token().and_then(|token| token.unknown_key.as_ref());
                if let Some((key, deadline)) = unknown_key.zip(key_deadline) {
                    let is_reporting = api.api.gateway.enforcement == Enforcement::Report;
                    let end = if is_reporting { Instant::now() } else { deadline };

                    _ = timeout_at(end, Box::pin(key.fetch(app))).await;
                    return Box::pin(decide(app, address, original, None)).await;
                }
                return Check::decide(app, &realm, &api, original, &caller).respond(Basis::Barrier, applied);
            }
            // An unknown realm or name is treated like any other API for which the token was not issued.
            Err(Denial::OtherAudience) => {
                known_callers::count_unmatched(app, original.check);
                Box::pin(Caller::rejection_without_api(state, original.check)).await
            }
            Err(Denial::UnknownApi) => {
                known_callers::count_unmatched(app, original.check);
                if let Some(realm) = address.realm(app) {
                    record::unmatched(app, &realm, original);
                }
                Denial::UnknownApi
            }
            Err(denial) => denial,
        },
    };
    record::without_api(original, &denial);
    denial.response(original.check, address.api.unwrap_or_default(), None)
}

/// Passes the read barrier. A node that has lost its quorum fails at once, so that the gateway asks another one.
async fn barrier(app: &AppState) -> Result<Consistent<'_>, Unavailable> {
    match app.election_grace() {
        Some(grace) => timeout(grace, app.read_barrier()).await.unwrap_or(Err(Unavailable::NoQuorum)),
        None => app.read_barrier().await,
    }
}

/// Returns the response when the removals that it may report are settled.
async fn settled(app: &AppState, http: &HttpRequest, response: HttpResponse) -> HttpResponse {
    if !app.is_settled()
        && !settling::is_exempt(&response)
        && !response.status().is_server_error()
        && let Err(unavailable) = app.settled_from(caller::least_reported_removal(app, http)).await
    {
        return Denial::Undecided(unavailable.into()).response(http, "", None);
    }
    settling::exempted(response)
}
