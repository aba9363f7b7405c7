//! Routes of the provider. `serve_address` handles every request, and calls the endpoint.
//!
//! | rule for all endpoints                | source          | implemented in   |
//! |---------------------------------------|-----------------|------------------|
//! | three realm forms and `?realm=`       | AM              | `realm_of`       |
//! | a fourth, if the realm turns it on    | Keycloak        | `serve_keycloak` |
//! | method, media type, limits            | AM              | `serve_address`  |
//! | secrets in the URI are ignored        | RFC 6749 §2.3.1 | [`Source`]       |
//! | a security decision follows a barrier | G2              | `serve_address`  |
//! | no decision without quorum            | G7              | [`Error`]        |

use crate::{
    authorization::consent,
    endpoints::{
        authorize, backchannel, check_session, device, device_verification, discovery, end_session, idtokeninfo,
        introspect, par, revoke, token, tokeninfo, userinfo, webfinger,
    },
    keycloak::{account, cookie_probe, realm_info},
    optimistic::Optimistic,
    params::Params,
    request::{
        Address, Endpoint, Request, Source, Unconfirmed, check_provider, is_form, realm_in_issuer, realm_of,
        receive_body,
    },
};
use actix_web::{HttpRequest, HttpResponse, http::Method, web};
use futures_util::future::LocalBoxFuture;
use quorate_app::{
    app::{AppState, settling},
    audit::context,
    identity::keycloak_issuer::KeycloakPath,
    request::{answered_as, reading},
};
use quorate_raft::RealmPath;
use quorate_tokens::error::{Code, Error, Result};

/// Handlers for clients that register themselves. They write clients through their REST resource, so the caller
/// provides them.
#[derive(Clone, Copy)]
pub struct Registration {
    /// Serves the registration endpoint.
    pub register: RegistrationHandler,
    /// Makes the client of an authorization request known, if it has a client ID metadata document.
    pub resolve: for<'r> fn(&'r Request<'r>) -> LocalBoxFuture<'r, Result<()>>,
}

type RegistrationHandler = for<'r> fn(&'r Request<'r>, &'r [u8]) -> LocalBoxFuture<'r, Result<HttpResponse>>;

/// Mounts the service. The caller provides the scope `{context}/oauth2` and [`AppState`] as `web::Data`.
pub fn configure(config: &mut web::ServiceConfig, registration: Registration) {
    config.default_service(web::to(move |app, http, payload| serve(app, http, payload, registration)));
}

/// Like [`configure`], for Keycloak's paths. The caller provides a scope without a path, for the requests that
/// [`keycloak_endpoint`] accepts.
pub fn configure_keycloak(config: &mut web::ServiceConfig, registration: Registration) {
    config.default_service(web::to(move |app, http, payload| serve_keycloak(app, http, payload, registration)));
}

/// Returns the endpoint that has this path in Keycloak, whether or not its realm responds there.
pub fn keycloak_endpoint(path: &str) -> Option<Endpoint> {
    Some(Address::of_keycloak(KeycloakPath::parse(path)?)?.endpoint)
}

/// Mounts WebFinger below `{context}`, where AM has it. The caller provides that scope and [`AppState`] as `web::Data`.
pub fn configure_webfinger(config: &mut web::ServiceConfig) {
    config.route("/.well-known/webfinger", reading().to(webfinger::serve));
}

/// Mounts routes at the root of the host: metadata under the path that RFC 8414 §3.1 derives from an issuer, with the
/// well-known name between host and path, and WebFinger under that of RFC 7033 §4.
pub fn configure_root(config: &mut web::ServiceConfig) {
    configure_webfinger(config);
    config.service(web::resource("/.well-known/oauth-authorization-server{issuer:/.*}").to(serve_inserted));
}

async fn serve(
    app: web::Data<AppState>,
    http: HttpRequest,
    payload: web::Payload,
    registration: Registration,
) -> HttpResponse {
    let path = http.match_info().unprocessed();
    let address = Address::below_provider(path.strip_prefix('/').unwrap_or(path));
    serve_address(&app, &http, payload, address, Some(registration)).await
}

async fn serve_keycloak(
    app: web::Data<AppState>,
    http: HttpRequest,
    payload: web::Payload,
    registration: Registration,
) -> HttpResponse {
    let mut address = Address::of(&app, http.path());

    // The realm may have turned the paths on just now (G2).
    if address.is_none() {
        if let Err(unavailable) = app.read_barrier().await {
            return Error::from(unavailable).response(None);
        }
        address = Address::of(&app, http.path());
    }
    serve_address(&app, &http, payload, address, Some(registration)).await
}

async fn serve_inserted(app: web::Data<AppState>, http: HttpRequest, payload: web::Payload) -> HttpResponse {
    match realm_in_issuer(&app, http.match_info().query("issuer")) {
        Some(realm) => {
            let path = format!("{realm}/{}", Endpoint::AuthorizationServer.path());
            serve_address(&app, &http, payload, Address::below_provider(&path), None).await
        }
        None => Error::of(Code::NotFound).response(None),
    }
}

/// Handles every request.
async fn serve_address(
    app: &AppState,
    http: &HttpRequest,
    payload: web::Payload,
    address: Option<Address>,
    registration: Option<Registration>,
) -> HttpResponse {
    let Some(address) = address else {
        return Error::of(Code::NotFound).response(None);
    };
    let is_userinfo = address.endpoint == Endpoint::UserInfo;

    let mut response = serve_endpoint(app, http, payload, address, registration).await;
    if is_userinfo {
        userinfo::identify(http, &mut response);
    }
    response
}

async fn serve_endpoint(
    app: &AppState,
    http: &HttpRequest,
    payload: web::Payload,
    Address { endpoint, realm, form }: Address,
    registration: Option<Registration>,
) -> HttpResponse {
    let body = match receive(endpoint, http, payload).await {
        Ok(body) => body,
        Err(error) => return fail(endpoint, app, http, None, &error, None),
    };
    let sources: &[&[u8]] = match endpoint.source() {
        Source::Form => &[&body],
        Source::Query => &[http.query_string().as_bytes()],
        Source::QueryAndForm => &[http.query_string().as_bytes(), &body],
    };
    let params = match Params::parse(sources) {
        Ok(params) => params,
        Err(error) => return fail(endpoint, app, http, None, &error, None),
    };
    context::asked(|name| params.get(name));
    // The token endpoint echoes `state` in errors.
    let state = if endpoint == Endpoint::AccessToken { params.get("state") } else { None };
    if let Some(attempt) = Optimistic::of(app, endpoint, &params) {
        match attempt.handle(app, http, (&realm, form), &params).await {
            Ok(response) => return succeed(endpoint, response),
            Err(Unconfirmed::Unavailable(error)) => return error.response(state),
            Err(Unconfirmed::NeedsBarrier) => {}
        }
    }
    let (realm, reads) = match realm_of(app, endpoint, realm, http).await {
        Ok(found) => found,
        Err(error) => return fail(endpoint, app, http, None, &error, None),
    };
    context::in_realm(&realm);
    if let Err(error) = check_provider(app, endpoint, &realm).await {
        return fail(endpoint, app, http, Some(&realm), &error, None);
    }
    let request = Request { app, http, realm, form, params: &params, reference: None, reads };
    if matches!(endpoint, Endpoint::Authorize | Endpoint::PushedRequest)
        && let Some(Registration { resolve, .. }) = registration
        && let Err(error) = resolve(&request).await
    {
        return fail(endpoint, app, http, Some(&request.realm), &error, None);
    }
    // Boxed, because a future is as large as its largest branch, and every request copies it.
    let answer = match endpoint {
        Endpoint::AccessToken => Box::pin(token::handle(&request)).await,
        Endpoint::Authorize => Box::pin(authorize::handle(&request)).await,
        Endpoint::PushedRequest => Box::pin(par::handle(&request)).await,
        Endpoint::DeviceCode => Box::pin(device::handle(&request)).await,
        Endpoint::DeviceUser => Box::pin(device_verification::handle(&request)).await,
        Endpoint::Backchannel => Box::pin(backchannel::handle(&request)).await,
        Endpoint::Introspect => Box::pin(introspect::handle(&request)).await,
        Endpoint::Revoke => Box::pin(revoke::handle(&request)).await,
        Endpoint::TokenInfo => Box::pin(tokeninfo::handle(&request)).await,
        Endpoint::UserInfo => Box::pin(userinfo::handle(&request)).await,
        Endpoint::IdTokenInfo => Box::pin(idtokeninfo::handle(&request)).await,
        Endpoint::EndSession => Box::pin(end_session::handle(&request)).await,
        Endpoint::CheckSession => Ok(check_session::frame()),
        Endpoint::CookieProbe => Ok(cookie_probe::frame()),
        Endpoint::RealmInfo => realm_info::handle(&request),
        Endpoint::Account => Box::pin(account::handle(&request)).await,
        Endpoint::Register => match registration {
            Some(Registration { register, .. }) => register(&request, &body).await,
            None => Err(Error::of(Code::NotFound)),
        },
        Endpoint::Jwks | Endpoint::ConsentJwks => discovery::keys(&request),
        Endpoint::OpenIdConfiguration | Endpoint::AuthorizationServer => Ok(discovery::metadata(&request)),
    };
    match answer {
        Ok(response) => succeed(endpoint, response),
        Err(error) => fail(endpoint, app, http, Some(&request.realm), &error, state),
    }
}

/// Logins, new tokens and public metadata report no removal, so they do not wait until removals are settled (G16).
fn succeed(endpoint: Endpoint, response: HttpResponse) -> HttpResponse {
    if endpoint.is_step_of_login() {
        settling::login::note_step();
    }

    let has_tokens = endpoint == Endpoint::AccessToken && response.status().is_success();
    if has_tokens || endpoint.is_metadata() { settling::exempted(response) } else { response }
}

fn fail(
    endpoint: Endpoint,
    app: &AppState,
    http: &HttpRequest,
    realm: Option<&RealmPath>,
    error: &Error,
    state: Option<&str>,
) -> HttpResponse {
    let is_for_people = match endpoint {
        Endpoint::Authorize | Endpoint::DeviceUser => true,
        Endpoint::EndSession => end_session::wants_page(http),
        _ => false,
    };
    if is_for_people { consent::error_page(app, http, realm, error) } else { error.response(state) }
}

/// Checks method and media type, and reads the body of a form.
async fn receive(endpoint: Endpoint, http: &HttpRequest, payload: web::Payload) -> Result<web::Bytes> {
    let (required, allow) = endpoint.methods();
    let method = http.method();
    let allowed = allow.split(", ").any(|name| answered_as(http) == name);
    if !allowed {
        let found: String = method.as_str().chars().take(20).collect();
        return Err(Error::method(required, allow, &found));
    }
    // Clients register with JSON. Some name no media type, or another one.
    if endpoint == Endpoint::Register {
        return receive_body(payload).await;
    }
    if method != Method::POST {
        return Ok(web::Bytes::new());
    }
    let body = receive_body(payload).await?;
    if !body.is_empty() && !is_form(http) {
        return Err(Error::invalid_request("Invalid Content Type"));
    }
    Ok(body)
}
