//! Endpoints at which gateways check each request to a declared API: `forward-auth`, `auth-url` and `ext-authz`.
//!
//! | step                                                       | implemented in     |
//! |------------------------------------------------------------|--------------------|
//! | pass the read barrier (G2), or respond with 503 (G7)       | `serve`            |
//! | read the request that the gateway received                 | `original`         |
//! | find the API by the URL of the check, or by host and path  | `address`          |
//! | find the token, and check its proof of possession          | `caller`           |
//! | find the routes of every reading of the path               | `routes`, `path`   |
//! | decide, as [`explanation`] also does                       | `decision`         |
//! | count and record the decision                              | `record`           |
//! | respond with the caller's identity, or with a challenge    | `identity`, `denial` |
//!
//! `metadata` serves the document to which a challenge points (RFC 9728).
//!
//! The gateway's caller controls the query, the body and the end of the path. None of them selects the realm, or an API
//! that the gateway has named. Failures are not rate limited, because all checks come from the gateway's address.

mod address;
mod caller;
mod decision;
mod denial;
pub mod explanation;
mod identity;
mod metadata;
mod original;
mod path;
mod record;
mod routes;

pub use address::ext_authz_path;
pub use identity::HEADERS as IDENTITY_HEADERS;
pub use metadata::WELL_KNOWN as METADATA_PATH;
pub use original::HEADERS as REQUEST_HEADERS;

use actix_web::{HttpRequest, HttpResponse, dev::HttpServiceFactory, guard, web};
use address::{Address, Target};
use caller::Caller;
use denial::Denial;
use original::OriginalRequest;
use quorate_app::{
    app::{AppState, consistent::Consistent},
    audit::context,
    state::views::DeclaredApi,
};
use quorate_raft::RealmPath;
use record::Record;

/// Returns the service of all endpoints. Mount it before all others and outside the CORS middleware: the end of an
/// `ext-authz` path can look like any other route.
pub fn service(context_path: &str) -> impl HttpServiceFactory + use<> {
    let context = context_path.to_owned();
    web::scope(&format!("{context_path}/oauth2"))
        .guard(guard::fn_guard(move |request| is_check(request.head().uri.path(), &context)))
        .default_service(web::to(serve))
}

/// Whether the raw path of a request belongs to one of the endpoints.
pub fn is_check(path: &str, context_path: &str) -> bool {
    Address::parse(path, context_path).is_some()
}

async fn serve(app: web::Data<AppState>, http: HttpRequest) -> HttpResponse {
    let Some(address) = Address::parse(http.path(), &app.site().context_path) else {
        return HttpResponse::NotFound().finish();
    };
    let endpoint = match address.target {
        Target::Check(endpoint) => endpoint,
        Target::Metadata(path) => return Box::pin(metadata::serve(&app, &http, &address, path)).await,
    };
    let original = OriginalRequest::of(&http, endpoint);
    let denial = match app.read_barrier().await {
        Err(unavailable) => Denial::Undecided(unavailable.into()),
        Ok(state) => match address.find_api(&app, &original) {
            Ok((realm, api)) => return check(state, &realm, &api, &original).await,
            // An unknown realm or name is treated like any other API for which the token was not issued.
            Err(Denial::OtherAudience) => Box::pin(Caller::rejection_without_api(state, &http)).await,
            Err(denial) => denial,
        },
    };
    record::without_api(&original, &denial);
    denial.response(&http, address.api.unwrap_or_default(), None)
}

/// Decides on a request to an API, and records the decision.
async fn check(
    state: Consistent<'_>,
    realm: &RealmPath,
    api: &DeclaredApi,
    original: &OriginalRequest<'_>,
) -> HttpResponse {
    let app = state.app();
    context::in_realm(realm);
    let caller = Caller::of(state, realm, api, original).await;
    let reached = routes::reached(api, original);
    let decided =
        decision::decide(app, api, &reached, &caller).and_then(|()| identity::allow(app, realm, api, &caller));
    let record = Record { app, realm, api, original, caller: &caller, reached: reached.as_ref().ok() };
    match decided {
        Ok(response) => {
            record.allowed();
            response
        }
        Err(denial) if decision::is_only_reported(&api.api, original.path) => {
            record.denied(&denial, true);
            identity::allow(app, realm, api, &caller).unwrap_or_else(|_| identity::allow_anonymous())
        }
        Err(denial) => {
            record.denied(&denial, false);
            let metadata = metadata::url(&api.api, original);
            let mut response = denial.response(original.check, &api.api.name, metadata.as_deref());
            if api.api.gateway.allows_preflight {
                denial::expose_to_pages(&mut response);
            }
            response
        }
    }
}
