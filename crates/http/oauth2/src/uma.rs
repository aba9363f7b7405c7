//! User-Managed Access 2.0: people share what resource servers keep for them. "Grant" and "FedAuthz" in these files are
//! Kantara's recommendations "UMA 2.0 Grant" and "Federated Authorization for UMA 2.0". ADR 33 has the design.
//!
//! | endpoint                             | source       | file             |
//! |--------------------------------------|--------------|------------------|
//! | `uma/.well-known/uma2-configuration` | Grant §2     | `metadata`       |
//! | `uma/resource_set`                   | FedAuthz §3  | [`registration`] |
//! | `uma/permission_request`             | FedAuthz §4  | [`permission`]   |
//! | `uma/claims_gathering`               | Grant §3.3.2 | [`gathering`]    |
//! | `oauth2/access_token`                | Grant §3.3   | [`grant`]        |
//! | `oauth2/introspect`                  | FedAuthz §5  | [`rpt`]          |
//!
//! Start with [`resource`](quorate_app::state::records::uma::resource), then [`store`], [`policies`] and [`sharing`]. Owners use
//! `rest::users::uma` or the account page.

mod error;
pub mod gathering;
pub mod grant;
pub mod notice;
pub mod party;
pub mod pat;
mod paths;
pub mod permission;
pub mod policies;
pub mod registration;
pub mod removal;
pub mod rpt;
pub mod sharing;
pub mod store;
pub mod ticket;

use crate::{
    authorization::consent,
    endpoints::discovery,
    params::Params,
    request::{Reads, Request},
};
use actix_web::{HttpRequest, HttpResponse, http::StatusCode, web};
use error::error_response;
use paths::{GATHERING, METADATA, PERMISSIONS, RESOURCES, url};
use quorate_app::{
    app::AppState,
    audit::context,
    identity::{
        base_url::RealmForm,
        realms::{self, InPath},
    },
};
use quorate_tokens::{
    error::{Code, Error, Result},
    response,
    settings::{
        provider,
        uma::{UNSUPPORTED, UmaSettings},
    },
};
use serde_json::json;

/// Paths of the endpoints below a realm.
pub const ENDPOINTS: [&str; 4] = [METADATA, RESOURCES, PERMISSIONS, GATHERING];

/// Adds the routes. The caller provides the scope `{context}`. The second path is the one that clients derive from the
/// issuer (Grant §2), so this comes before the OAuth 2.0 endpoints.
pub fn configure(config: &mut web::ServiceConfig) {
    config
        .service(web::resource("/uma/{tail:.*}").to(serve))
        .service(web::resource(r"/oauth2/{tail:.*\.well-known/uma2-configuration}").to(serve));
}

/// Splits a path below the realm into the endpoint and the id of a resource.
fn endpoint(path: &str) -> Option<(&str, Option<&str>)> {
    match path.split_once('/') {
        Some((RESOURCES, id)) => Some((RESOURCES, Some(id).filter(|id| !id.is_empty()))),
        _ => ENDPOINTS.contains(&path).then_some((path, None)),
    }
}

async fn serve(app: web::Data<AppState>, http: HttpRequest, payload: web::Payload) -> HttpResponse {
    dispatch(&app, &http, payload).await.unwrap_or_else(|error| match http.path().ends_with(GATHERING) {
        true => consent::error_page(&app, &http, None, &error),
        false => error.response(None),
    })
}

async fn dispatch(app: &AppState, http: &HttpRequest, payload: web::Payload) -> Result<HttpResponse> {
    let addressed = realms::address(http.match_info().query("tail"), |rest| endpoint(rest).is_some());
    let addressed = addressed.filter(|it| !matches!(it.realm, InPath::Relative(_))).ok_or(Error::of(Code::NotFound))?;
    let (endpoint, id) = endpoint(addressed.rest).ok_or(Error::of(Code::NotFound))?;
    let body = crate::request::receive_body(payload).await?;
    let form: &[u8] = if endpoint == GATHERING && crate::request::is_form(http) { &body } else { &[] };
    let params = Params::parse(&[http.query_string().as_bytes(), form])?;
    let reads = Reads::Confirmed(app.read_barrier().await?);
    let realm = realms::find(app, http, &addressed.realm, params.get("realm"))?;
    context::in_realm(&realm);
    provider::check(app.views(), &realm)?;
    let settings = UmaSettings::of(app, &realm).ok_or_else(|| Error::new(Code::NotFound, UNSUPPORTED))?;
    let form = RealmForm::of(&addressed.realm);
    let request = Request { app, http, realm, form, params: &params, reference: None, reads };
    match (endpoint, http.method().as_str(), id) {
        (METADATA, "GET" | "HEAD", _) => Ok(metadata(&request, &settings)),
        (METADATA, ..) => Ok(other_method("GET, HEAD")),
        (PERMISSIONS, "POST", _) => permission::handle(&request, &settings, &body).await,
        (PERMISSIONS, ..) => Ok(other_method("POST")),
        (GATHERING, "GET" | "POST", _) => gathering::handle(&request, &settings).await,
        (RESOURCES, "GET" | "HEAD", None) => registration::list(&request).await,
        (RESOURCES, "POST", None) => registration::create(&request, &body).await,
        (RESOURCES, "GET" | "HEAD", Some(id)) => registration::read(&request, id).await,
        (RESOURCES, "PUT", Some(id)) => registration::replace(&request, id, &body).await,
        (RESOURCES, "DELETE", Some(id)) => registration::delete(&request, id).await,
        (_, _, None) => Ok(other_method("GET, POST")),
        (_, _, Some(_)) => Ok(other_method("GET, PUT, DELETE")),
    }
}

fn metadata(request: &Request<'_>, settings: &UmaSettings) -> HttpResponse {
    let mut document = discovery::document(request);
    document["dynamic_client_endpoint"] = document["registration_endpoint"].clone();
    document["resource_registration_endpoint"] = url(request, RESOURCES).into();
    document["permission_endpoint"] = url(request, PERMISSIONS).into();
    if settings.gathers_claims {
        document["claims_interaction_endpoint"] = url(request, GATHERING).into();
    }
    response::metadata(request.http, &document)
}

fn other_method(allowed: &'static str) -> HttpResponse {
    let mut response = error_response(StatusCode::METHOD_NOT_ALLOWED, "unsupported_method_type", json!({}));
    Error::method(allowed, allowed, "").amend(&mut response);
    response
}
