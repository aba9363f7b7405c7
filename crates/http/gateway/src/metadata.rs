//! Protected resource metadata (RFC 9728), with which a client such as an MCP agent finds the authorization server.
//!
//! The document belongs at the API's own origin. So the gateway forwards that path here, without a check.

use crate::{address::Address, original::OriginalRequest};
use actix_web::{
    HttpRequest, HttpResponse,
    http::{Method, header},
};
use quorate_app::{
    app::AppState,
    identity::base_url::{BaseUrl, RealmForm},
    request::single_header,
};
use quorate_policy::api::{Api, SenderConstraint, host_key};
use quorate_raft::RealmPath;
use quorate_tokens::{
    error::{Code, Error},
    response,
};
use serde_json::{Value, json};

/// Path of the document, in front of the path of the resource.
pub const WELL_KNOWN: &str = "/.well-known/oauth-protected-resource";

/// A resource indicator that is a web URL without a query.
struct Resource<'a> {
    url: &'a str,
    origin: &'a str,
    host: Option<String>,
    /// Without a final slash.
    path: &'a str,
}

fn resources(api: &Api) -> impl DoubleEndedIterator<Item = Resource<'_>> {
    api.resources.iter().filter(|url| !url.contains('?')).filter_map(|url| {
        let (scheme, rest) = url.split_once("://")?;
        let authority =
            rest.split('/').next().filter(|_| ["http", "https"].contains(&&*scheme.to_ascii_lowercase()))?;
        let (origin, path) = url.split_at(scheme.len() + "://".len() + authority.len());
        Some(Resource { url, origin, host: host_key(authority), path: path.trim_end_matches('/') })
    })
}

/// Returns the URL of the document for the resource that is closest to a request (RFC 9728 §3.1).
pub(crate) fn url(api: &Api, request: &OriginalRequest<'_>) -> Option<String> {
    let (host, path) = (request.host(), request.path.unwrap_or_default());
    let closeness = |resource: &Resource<'_>| {
        let is_below = path.strip_prefix(resource.path).is_some_and(|rest| rest.is_empty() || rest.starts_with('/'));
        (resource.host == host, is_below.then_some(resource.path.len()))
    };
    resources(api).rev().max_by_key(closeness).map(|it| format!("{}{WELL_KNOWN}{}", it.origin, it.path))
}

/// Responds to a request for the document of the resource at `path`.
pub(crate) async fn serve(app: &AppState, http: &HttpRequest, address: &Address<'_>, path: &str) -> HttpResponse {
    if http.method() == Method::OPTIONS {
        let allowed = [header::ACCESS_CONTROL_ALLOW_ORIGIN, header::ACCESS_CONTROL_ALLOW_HEADERS];
        let mut response = HttpResponse::NoContent();
        allowed.into_iter().for_each(|name| _ = response.insert_header((name, "*")));
        return response.finish();
    }
    if ![Method::GET, Method::HEAD].contains(http.method()) {
        return HttpResponse::MethodNotAllowed().insert_header((header::ALLOW, "GET, HEAD, OPTIONS")).finish();
    }
    if let Err(unavailable) = app.read_barrier().await {
        return Error::from(unavailable).response(None);
    }
    let authority =
        [header::X_FORWARDED_HOST, header::HOST].iter().find_map(|name| single_header(http.headers(), name));
    let host = authority.or_else(|| Some(http.uri().authority()?.as_str())).and_then(host_key);
    match address.realm(app).and_then(|realm| find(app, &realm, address.api, host, path.trim_end_matches('/'))) {
        Some(document) => response::metadata(http, &document),
        None => Error::new(Code::NotFound, "No API has this URL in its resources.").response(None),
    }
}

fn find(app: &AppState, realm: &RealmPath, name: Option<&str>, host: Option<String>, path: &str) -> Option<Value> {
    let apis = &app.views().apis;
    let declared = match name {
        Some(name) => apis.named(realm, name)?,
        None => apis.serving(realm, host.as_deref()?, path)?,
    };
    let api = &declared.api;
    let resource = resources(api).rev().filter(|it| it.path == path).max_by_key(|it| it.host == host)?;
    // The request's host is the API's, so it says nothing about the issuer.
    let base = BaseUrl::fixed(app, realm).unwrap_or_else(|| BaseUrl::of(app));
    let mut document = json!({
        "resource": resource.url,
        "resource_name": &*api.name,
        "authorization_servers": [base.issuer(realm, RealmForm::Long)],
        "scopes_supported": api.scopes.keys().collect::<Vec<_>>(),
        "bearer_methods_supported": ["header"],
    });
    match api.gateway.sender_constraint {
        Some(SenderConstraint::Dpop) => document["dpop_bound_access_tokens_required"] = true.into(),
        Some(_) => document["tls_client_certificate_bound_access_tokens"] = true.into(),
        None => {}
    }
    Some(document)
}
