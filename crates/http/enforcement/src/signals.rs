//! Shared Signals: revocations, ended sessions and changed policies are told to resource servers and agents. "SSF" in
//! these files is the OpenID Shared Signals Framework 1.0. ADR 34 has the design.
//!
//! | endpoint                        | source     | file         |
//! |---------------------------------|------------|--------------|
//! | `.well-known/ssf-configuration` | SSF §7     | `metadata`   |
//! | `ssf/stream`                    | SSF §8.1.1 | `management` |
//! | `ssf/status`                    | SSF §8.1.2 | `management` |
//! | `ssf/verify`                    | SSF §8.1.4 | `management` |
//! | `ssf/poll`                      | RFC 8936   | `poll`       |
//! | `ssf/events`                    | (our own)  | `cursor`     |
//! | the receiver's                  | RFC 8935   | [`push`]     |
//!
//! Start with `receiver` (who may see what), then `reader` (what a stream has not got yet) and `event` (how it is told).

mod cursor;
mod event;
mod management;
mod poll;
pub mod push;
mod reader;
mod receiver;
mod reencryption;
mod settings;

pub use reencryption::reencrypt;

pub use management::{close, overview};

use actix_web::{HttpRequest, HttpResponse, web};
use quorate_app::{
    app::AppState,
    audit::context,
    identity::{
        base_url::RealmForm,
        realms::{self, InPath},
    },
    request::answered_as,
};
use quorate_base::text::json;
use quorate_oauth2 as oauth2;
use quorate_oauth2::{
    params::Params,
    request::{Endpoint, Reads, Request},
};
use quorate_tokens::{
    error::{Code, Error, Result},
    response,
    settings::provider,
};
use receiver::{Access, Receiver};
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

const SERVICE: &str = "ssf";
const METADATA: &str = ".well-known/ssf-configuration";
const STREAM: &str = "stream";
const STATUS: &str = "status";
const VERIFY: &str = "verify";
const POLL: &str = "poll";
const EVENTS: &str = "events";

/// Endpoints, and the methods that they allow.
pub const ENDPOINTS: [(&str, &str); 6] = [
    (METADATA, "GET, HEAD"),
    (STREAM, "GET, POST, PUT, PATCH, DELETE"),
    (STATUS, "GET, POST"),
    (VERIFY, "POST"),
    (POLL, "POST"),
    (EVENTS, "GET"),
];

/// Maximum number of values in the JSON of a request.
const MAX_VALUES: usize = 10_000;

/// Adds the routes. The caller provides the scope `{context}`. The second path is for balancers that forward nothing
/// else; it comes before the OAuth 2.0 endpoints.
pub fn configure(config: &mut web::ServiceConfig) {
    config
        .service(web::resource("/ssf/{tail:.*}").to(serve))
        .service(web::resource(r"/oauth2/{tail:.*\.well-known/ssf-configuration}").to(serve));
}

/// Adds the metadata at the root of the host, with the well-known name between host and path of the issuer (SSF §7.2).
pub fn configure_root(config: &mut web::ServiceConfig) {
    config.service(web::resource("/.well-known/ssf-configuration{issuer:/.*}").to(serve_inserted));
}

async fn serve(app: web::Data<AppState>, http: HttpRequest, payload: web::Payload) -> HttpResponse {
    let path = http.match_info().query("tail");
    dispatch(&app, &http, payload, path).await.unwrap_or_else(|error| error.response(None))
}

async fn serve_inserted(app: web::Data<AppState>, http: HttpRequest, payload: web::Payload) -> HttpResponse {
    let answer = match oauth2::request::realm_in_issuer(&app, http.match_info().query("issuer")) {
        Some(realm) => dispatch(&app, &http, payload, &format!("{realm}/{METADATA}")).await,
        None => Err(Error::of(Code::NotFound)),
    };
    answer.unwrap_or_else(|error| error.response(None))
}

async fn dispatch(app: &AppState, http: &HttpRequest, payload: web::Payload, path: &str) -> Result<HttpResponse> {
    let named = |path: &str| ENDPOINTS.into_iter().find(|(endpoint, _)| *endpoint == path);
    let addressed = realms::address(path, |rest| named(rest).is_some());
    let addressed = addressed.filter(|it| !matches!(it.realm, InPath::Relative(_))).ok_or(Error::of(Code::NotFound))?;
    let (endpoint, allowed) = named(addressed.rest).ok_or(Error::of(Code::NotFound))?;
    let method = answered_as(http).as_str();
    if !allowed.split(", ").any(|name| name == method) {
        return Err(Error::method(allowed, allowed, &method.chars().take(20).collect::<String>()));
    }
    let body = oauth2::request::receive_body(payload).await?;
    let params = Params::parse(&[http.query_string().as_bytes()])?;
    let reads = Reads::Confirmed(app.read_barrier().await?);
    let realm = realms::find(app, http, &addressed.realm, params.get("realm"))?;
    context::in_realm(&realm);
    provider::check(app.views(), &realm)?;
    let form = RealmForm::of(&addressed.realm);
    let request = &Request { app, http, realm, form, params: &params, reference: None, reads };
    if endpoint == METADATA {
        return Ok(metadata(request));
    }
    let receiver =
        &Receiver::authenticate(request, if method == "GET" { Access::Read } else { Access::Manage }).await?;
    match (endpoint, method) {
        (STREAM, "GET") => management::read(request, receiver),
        (STREAM, "POST") => management::create(request, receiver, parse(&body)?).await,
        (STREAM, "DELETE") => management::delete(request, receiver).await,
        (STREAM, _) => management::update(request, receiver, parse(&body)?, method == "PUT").await,
        (STATUS, "GET") => management::status(request, receiver),
        (STATUS, _) => management::set_status(request, receiver, parse(&body)?).await,
        (VERIFY, _) => management::verify(request, receiver, parse(&body)?).await,
        (POLL, _) => poll::handle(request, receiver, parse(&body)?).await,
        _ => cursor::handle(request, receiver).await,
    }
}

/// Reads the JSON object in a body. An empty body has no members.
fn parse<T: DeserializeOwned>(body: &[u8]) -> Result<T> {
    let object = json::object(if body.is_empty() { b"{}" } else { body }, MAX_VALUES);
    let invalid = || Error::invalid_request(format!("Send a JSON object with at most {MAX_VALUES} values."));
    serde_json::from_value(Value::Object(object.ok_or_else(invalid)?)).map_err(|error| {
        // The parser's message would repeat a wrong value, which may be a secret.
        let message = error.to_string();
        let description =
            if message.starts_with("missing field") { &message } else { "a member has a wrong type or value" };
        Error::invalid_request(format!("Invalid request: {description}."))
    })
}

fn metadata(request: &Request<'_>) -> HttpResponse {
    let issuer = request.issuer();
    let document = json!({
        "spec_version": "1_0",
        "issuer": issuer,
        "jwks_uri": format!("{issuer}/{}", Endpoint::Jwks.path()),
        "delivery_methods_supported": [settings::PUSH, settings::POLL],
        "configuration_endpoint": request.url_at(SERVICE, STREAM),
        "status_endpoint": request.url_at(SERVICE, STATUS),
        "verification_endpoint": request.url_at(SERVICE, VERIFY),
        "events_endpoint": request.url_at(SERVICE, EVENTS),
        "authorization_schemes": [{ "spec_urn": "urn:ietf:rfc:6749" }],
        "default_subjects": "ALL",
    });
    response::metadata(request.http, &document)
}
