//! Interface of ForgeRock's identity microservices: clients get tokens for themselves, ask what a token says, and
//! exchange tokens by policy. The three services that once stood beside AM are three paths on every node.
//!
//! | path                   | was                          | file               |
//! |------------------------|------------------------------|--------------------|
//! | `service/access_token` | the authentication service   | [`authentication`] |
//! | `service/introspect`   | the token validation service | [`validation`]     |
//! | `service/tokensts`     | the token exchange service   | [`exchange`]       |
//!
//! | rule for all paths                                                       | implemented in               |
//! |--------------------------------------------------------------------------|------------------------------|
//! | a realm has them once an administrator has created the service           | [`MicroserviceSettings::of`] |
//! | `service/…` at the root is the realm of the host, else the top-level one | `serve`                      |
//! | parameters in the query or the body; an empty body may be of any type    | `parameters`                 |
//! | secrets in the URI are refused (RFC 6749 §2.3.1)                         | `parameters`                 |
//! | a security decision follows a barrier (G2)                               | `answer`                     |

pub mod authentication;
pub mod exchange;
pub mod settings;
pub mod validation;

use actix_web::{
    HttpRequest, HttpResponse,
    http::{Method, StatusCode},
    web,
};
use quorate_app::{
    app::AppState,
    audit::context,
    identity::{base_url::RealmForm, realms},
    request::reading,
};
use quorate_oauth2::{
    params::Params,
    request::{Reads, Request, is_form, receive_body},
};
use quorate_tokens::{
    error::{Code, Error, Result},
    response,
    settings::provider,
};
use serde_json::json;
use settings::MicroserviceSettings;

/// Paths that answer whether a service is alive.
const PINGS: [&str; 3] = ["authn/info/ping", "validation/info/ping", "exchange/info/ping"];

/// Service that a path leads to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Service {
    Authentication,
    Validation,
    Exchange,
}

/// Paths of the services below a realm.
pub const ENDPOINTS: [(&str, Service); 3] =
    [("access_token", Service::Authentication), ("introspect", Service::Validation), ("tokensts", Service::Exchange)];

impl Service {
    fn parse(path: &str) -> Option<Self> {
        ENDPOINTS.into_iter().find_map(|(known, service)| (known == path).then_some(service))
    }
}

/// Mounts the paths below `service`, in the scope that the caller provides, with [`AppState`] as `web::Data`.
pub fn configure(config: &mut web::ServiceConfig) {
    config.service(web::resource("/service/{tail:.*}").to(serve));
}

/// Mounts the same paths at the root of the host, where the services themselves had them.
pub fn configure_root(config: &mut web::ServiceConfig) {
    configure(config);
    for path in PINGS {
        config.route(&format!("/{path}"), reading().to(ping));
    }
}

async fn ping(app: web::Data<AppState>, http: HttpRequest) -> HttpResponse {
    let realm = realms::find(&app, &http, &realms::InPath::Nothing, None).ok();
    match realm.and_then(|realm| MicroserviceSettings::of(&app, &realm)) {
        Some(_) => response::json(StatusCode::OK, &json!({"status": "ok"})),
        None => Error::of(Code::NotFound).response(None),
    }
}

async fn serve(app: web::Data<AppState>, http: HttpRequest, payload: web::Payload) -> HttpResponse {
    let answered = answer(&app, &http, payload).await;
    answered.unwrap_or_else(|error| error.response(None))
}

async fn answer(app: &AppState, http: &HttpRequest, payload: web::Payload) -> Result<HttpResponse> {
    let path = http.match_info().query("tail");
    let addressed = realms::address(path, |rest| Service::parse(rest).is_some());
    let addressed = addressed.ok_or(Error::of(Code::NotFound))?;
    let service = Service::parse(addressed.rest).ok_or(Error::of(Code::NotFound))?;
    if http.method() != Method::POST {
        return Err(Error::method("POST", "POST", "another method"));
    }
    let body = receive_body(payload).await?;
    let params = parameters(http, &body)?;
    context::asked(|name| params.get(name));
    let reads = Reads::Confirmed(app.read_barrier().await?);
    let realm = realms::find(app, http, &addressed.realm, None)?;
    context::in_realm(&realm);
    provider::check(app.views(), &realm)?;
    let settings = MicroserviceSettings::of(app, &realm).ok_or(Error::of(Code::NotFound))?;
    let form = RealmForm::of(&addressed.realm);
    let request = Request { app, http, realm, form, params: &params, reference: None, reads };
    match service {
        Service::Authentication => authentication::handle(&request, &settings).await,
        Service::Validation => validation::handle(&request, &settings).await,
        Service::Exchange => exchange::handle(&request, &settings).await,
    }
}

/// Reads the parameters of query and body.
fn parameters<'r>(http: &'r HttpRequest, body: &'r [u8]) -> Result<Params<'r>> {
    if !body.is_empty() && !is_form(http) {
        return Err(Error::invalid_request("Send parameters as application/x-www-form-urlencoded."));
    }
    let query = Params::parse(&[http.query_string().as_bytes()])?;
    if ["client_secret", "subject_token", "actor_token", "token"].iter().any(|name| query.get(name).is_some()) {
        return Err(Error::invalid_request(
            "Secrets and tokens do not belong into the URI: send them in header or body.",
        ));
    }
    Params::parse(&[http.query_string().as_bytes(), body])
}
