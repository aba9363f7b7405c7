//! The OAuth 2.0 / OpenID Connect provider: every endpoint below `{context}/oauth2`.
//!
//! Start with `serve_path`, which handles every request, then read one file per endpoint. The grants are in [`grants`].
//!
//! | endpoint                                 | RFC                         | file              |
//! |------------------------------------------|-----------------------------|-------------------|
//! | `access_token`                           | 6749 §3.2, 7636             | [`token`]         |
//! | `authorize`                              | 6749 §3.1, OIDC Core §3.1.2 | [`authorize`]     |
//! | `par`                                    | 9126                        | [`par`]           |
//! | `device/code`                            | 8628                        | [`device`]        |
//! | `device/user`                            | 8628 §3.3                   | [`verification`]  |
//! | `bc-authorize`                           | OIDC CIBA Core §7           | [`backchannel`]   |
//! | `introspect`                             | 7662                        | [`introspect`]    |
//! | `token/revoke`                           | 7009                        | [`revoke`]        |
//! | `tokeninfo`                              | (AM)                        | [`tokeninfo`]     |
//! | `userinfo`                               | OIDC Core §5.3, 6750        | [`userinfo`]      |
//! | `idtokeninfo`                            | (AM)                        | [`idtokeninfo`]   |
//! | `connect/endSession`                     | OIDC RP-Initiated Logout §2 | [`end_session`]   |
//! | `connect/checkSession`                   | OIDC Session Management §3  | [`check_session`] |
//! | `register`                               | 7591, 7592                  | [`register`]      |
//! | `connect/jwk_uri`                        | 7517                        | [`discovery`]     |
//! | `consent_agents/jwk_uri`                 | (AM)                        | [`discovery`]     |
//! | `.well-known/openid-configuration`       | OIDC Discovery §4           | [`discovery`]     |
//! | `.well-known/oauth-authorization-server` | 8414                        | [`discovery`]     |
//!
//! | rule for all endpoints                | source          | implemented in |
//! |---------------------------------------|-----------------|----------------|
//! | three realm forms and `?realm=`       | AM              | `realm_of`     |
//! | method, media type, limits            | AM              | `serve_path`   |
//! | secrets in the URI are ignored        | RFC 6749 §2.3.1 | [`Source`]     |
//! | a security decision follows a barrier | G2              | `serve_path`   |
//! | no decision without quorum            | G7              | [`error`]      |

pub mod acr;
pub mod active;
pub mod addressees;
pub mod algorithms;
pub mod answer;
pub mod artifacts;
pub mod audience;
pub mod authenticate;
pub mod authorization_details;
pub mod authorize;
pub mod backchannel;
pub mod basis;
pub mod bearer;
pub mod caveats;
pub mod check_session;
pub mod claims;
pub mod client;
pub mod client_based;
pub mod client_secret;
pub mod confirmation;
pub mod consent;
pub mod details;
pub mod device;
pub mod discovery;
pub mod dpop;
pub mod end_session;
pub mod error;
pub mod exchange;
pub mod foreign_jwt;
pub mod grant_type;
pub mod grants;
pub mod holder;
pub mod id_token;
pub mod idtokeninfo;
pub mod introspect;
pub mod issue;
pub mod jarm;
pub mod login;
pub mod login_template;
pub mod logout_token;
pub mod macaroon;
pub mod modification;
pub mod openid;
pub mod par;
pub mod params;
pub mod persistent_claims;
pub mod pkce;
pub mod plugins;
pub mod prompt;
pub mod protected;
pub mod provider;
mod reassessment;
mod redeem;
pub mod redirect;
pub mod refresh;
pub mod register;
pub mod remote_consent;
pub mod request_object;
pub mod request_uri;
pub mod resources;
pub mod response_type;
pub mod revoke;
pub mod saved_consent;
pub mod scope;
pub mod scope_policy;
pub mod scripts;
pub mod security_profile;
pub mod session_reference;
pub mod signer;
pub mod single_use;
pub mod texts;
pub mod token;
pub mod token_subject;
pub mod tokeninfo;
mod trusted_issuer;
pub mod user_tokens;
pub mod userinfo;
pub mod verification;
pub mod webfinger;

#[cfg(test)]
mod tests;

pub use crate::{identity::party_keys as client_keys, state::settings as attributes};

use crate::{
    app::AppState,
    audit::context,
    crest::body,
    identity::{
        base_url::{BaseUrl, RealmForm},
        realms::{self, InPath, NoRealm},
    },
    text::web::answered_as,
    text::web::reading,
};
use actix_web::{
    HttpRequest, HttpResponse,
    error::PayloadError,
    http::{Method, header},
    web,
};
use error::{Code, Error, Result};
use grant_type::GrantType;
use params::Params;
use quorate_raft::RealmPath;
use request_uri::Reference;

/// An endpoint.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Endpoint {
    /// `access_token`
    AccessToken,
    /// `authorize`
    Authorize,
    /// `par`
    PushedRequest,
    /// `device/code`
    DeviceCode,
    /// `device/user`
    DeviceUser,
    /// `bc-authorize`
    Backchannel,
    /// `introspect`
    Introspect,
    /// `token/revoke`
    Revoke,
    /// `tokeninfo`
    TokenInfo,
    /// `userinfo`
    UserInfo,
    /// `idtokeninfo`
    IdTokenInfo,
    /// `connect/endSession`
    EndSession,
    /// `connect/checkSession`
    CheckSession,
    /// `register`
    Register,
    /// `connect/jwk_uri`
    Jwks,
    /// `consent_agents/jwk_uri`
    ConsentJwks,
    /// `.well-known/openid-configuration`
    OpenIdConfiguration,
    /// `.well-known/oauth-authorization-server`
    AuthorizationServer,
}

/// Source of an endpoint's parameters. All endpoints read `realm` from the query string.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Source {
    /// Body of a POST; the query string is ignored.
    Form,
    /// Query string and POST body, merged.
    QueryAndForm,
    /// The query string.
    Query,
}

impl Endpoint {
    /// All endpoints.
    pub const ALL: [Self; 18] = [
        Self::AccessToken,
        Self::Authorize,
        Self::PushedRequest,
        Self::DeviceCode,
        Self::DeviceUser,
        Self::Backchannel,
        Self::Introspect,
        Self::Revoke,
        Self::TokenInfo,
        Self::UserInfo,
        Self::IdTokenInfo,
        Self::EndSession,
        Self::CheckSession,
        Self::Register,
        Self::Jwks,
        Self::ConsentJwks,
        Self::OpenIdConfiguration,
        Self::AuthorizationServer,
    ];

    /// Path below the realm.
    pub const fn path(self) -> &'static str {
        match self {
            Self::AccessToken => "access_token",
            Self::Authorize => "authorize",
            Self::PushedRequest => "par",
            Self::DeviceCode => "device/code",
            Self::DeviceUser => "device/user",
            Self::Backchannel => "bc-authorize",
            Self::Introspect => "introspect",
            Self::Revoke => "token/revoke",
            Self::TokenInfo => "tokeninfo",
            Self::UserInfo => "userinfo",
            Self::IdTokenInfo => "idtokeninfo",
            Self::EndSession => "connect/endSession",
            Self::CheckSession => "connect/checkSession",
            Self::Register => "register",
            Self::Jwks => "connect/jwk_uri",
            Self::ConsentJwks => "consent_agents/jwk_uri",
            Self::OpenIdConfiguration => ".well-known/openid-configuration",
            Self::AuthorizationServer => ".well-known/oauth-authorization-server",
        }
    }

    fn parse(path: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|endpoint| endpoint.path() == path)
    }

    /// Allowed methods, as text for the error message and for the `Allow` header.
    const fn methods(self) -> (&'static str, &'static str) {
        match self {
            Self::AccessToken
            | Self::PushedRequest
            | Self::DeviceCode
            | Self::Backchannel
            | Self::Introspect
            | Self::Revoke
            | Self::IdTokenInfo => ("POST", "POST"),
            Self::Authorize | Self::DeviceUser | Self::UserInfo | Self::EndSession => ("GET or POST", "GET, POST"),
            Self::TokenInfo => ("GET", "GET"),
            Self::Register => ("GET, POST, PUT or DELETE", "GET, POST, PUT, DELETE"),
            Self::CheckSession
            | Self::Jwks
            | Self::ConsentJwks
            | Self::OpenIdConfiguration
            | Self::AuthorizationServer => ("GET", "GET, HEAD"),
        }
    }

    const fn source(self) -> Source {
        match self {
            Self::Authorize | Self::DeviceUser | Self::EndSession => Source::QueryAndForm,
            Self::TokenInfo | Self::Register => Source::Query,
            _ => Source::Form,
        }
    }

    /// Whether browsers only navigate to the endpoint. Scripts of other origins then have no reason to call it (RFC 9700
    /// §2.6). The end of a session is also requested by scripts, AM's SDK for one.
    pub const fn is_visited(self) -> bool {
        matches!(self, Self::Authorize | Self::DeviceUser | Self::CheckSession)
    }

    /// Whether the endpoint serves public metadata, which involves no security decision.
    const fn is_metadata(self) -> bool {
        matches!(
            self,
            Self::CheckSession | Self::Jwks | Self::ConsentJwks | Self::OpenIdConfiguration | Self::AuthorizationServer
        )
    }
}

/// Request as endpoints see it. Method, media type, size limits, read barrier and realm are already checked.
pub struct Request<'r> {
    /// Shared application state.
    pub app: &'r AppState,
    /// HTTP request without its body.
    pub http: &'r HttpRequest,
    /// Realm; it exists.
    pub realm: RealmPath,
    /// Form in which the path names the realm.
    pub form: RealmForm,
    /// Parameters; none is repeated.
    pub params: &'r Params<'r>,
    /// Reference by which the browser carries the parameters, if it does.
    pub reference: Option<&'r Reference>,
    /// Whether the read barrier has been passed.
    pub reads: Reads,
}

impl<'r> Request<'r> {
    /// Returns the same request with the parameters to which it refers.
    pub fn with(&self, params: &'r Params<'r>, reference: &'r Reference) -> Self {
        Self { params, reference: Some(reference), realm: self.realm.clone(), ..*self }
    }

    /// Base URL of the realm as this request addresses it; used for issuer and links.
    pub fn base_url(&self) -> BaseUrl {
        BaseUrl::in_realm(self.app, &self.realm, self.http)
    }

    /// Issuer of the realm, in the form in which the request names the realm.
    pub fn issuer(&self) -> String {
        self.base_url().issuer(&self.realm, self.form)
    }

    /// URL of an endpoint of another service, such as `uma`, in the form in which the request names the realm.
    pub fn url_at(&self, service: &str, endpoint: &str) -> String {
        let (deployment, issuer) = (self.base_url().deployment(), self.issuer());
        let realm = issuer.strip_prefix(&format!("{deployment}/oauth2")).unwrap_or_default();
        format!("{deployment}/{service}{realm}/{endpoint}")
    }

    /// Path of an endpoint of the realm on this server, for forms.
    pub fn path(&self, endpoint: Endpoint) -> String {
        let base_url = self.base_url();
        let issuer = base_url.issuer(&self.realm, self.form);
        let below = issuer.strip_prefix(&base_url.deployment()).unwrap_or("/oauth2");
        format!("{}{below}/{}", self.app.front().context_path, endpoint.path())
    }
}

/// Freshness of the data behind an answer (G2).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reads {
    /// The barrier was passed: views are up to date.
    Confirmed,
    /// The barrier was not passed, so views may be stale. The endpoint must commit a log entry or pass the barrier.
    /// After that, the caller checks that nothing it read has changed (ADR 8).
    ToBeConfirmed,
}

/// Mounts the service. The caller provides the scope `{context}/oauth2` and [`AppState`] as `web::Data`.
pub fn configure(config: &mut web::ServiceConfig) {
    config.default_service(web::to(serve));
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

async fn serve(app: web::Data<AppState>, http: HttpRequest, payload: web::Payload) -> HttpResponse {
    let path = http.match_info().unprocessed();
    serve_path(&app, &http, payload, path.strip_prefix('/').unwrap_or(path)).await
}

async fn serve_inserted(app: web::Data<AppState>, http: HttpRequest, payload: web::Payload) -> HttpResponse {
    match realm_in_issuer(&app, http.match_info().query("issuer")) {
        Some(realm) => {
            let path = format!("{realm}/{}", Endpoint::AuthorizationServer.path());
            serve_path(&app, &http, payload, &path).await
        }
        None => Error::of(Code::NotFound).response(None),
    }
}

/// Returns the part of an issuer's path that names the realm; `None` if no issuer has such a path.
pub fn realm_in_issuer<'p>(app: &AppState, path: &'p str) -> Option<&'p str> {
    let realm = path.strip_prefix(app.front().context_path.as_str())?.strip_prefix("/oauth2")?;
    (realm.is_empty() || realm.starts_with('/')).then(|| realm.trim_end_matches('/'))
}

/// Returns the endpoint at `path` (relative to the mount point) and the realm that the path names.
pub fn addressed(path: &str) -> Option<(Endpoint, InPath)> {
    let addressed = realms::address(path, |rest| Endpoint::parse(rest).is_some())?;
    // Below `oauth2`, `realms/` is always followed by `root` first.
    let fits = !matches!(addressed.realm, InPath::Relative(_));
    fits.then_some((Endpoint::parse(addressed.rest)?, addressed.realm))
}

/// Handles every request; `path` is relative to the mount point.
async fn serve_path(app: &AppState, http: &HttpRequest, payload: web::Payload, path: &str) -> HttpResponse {
    let Some((endpoint, realm)) = addressed(path) else {
        return Error::of(Code::NotFound).response(None);
    };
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
    if writes_anyway(app, endpoint, &params)
        && let Some(answer) = Box::pin(answer_at_once(app, endpoint, http, &realm, &params)).await
    {
        return answer;
    }
    let form = RealmForm::of(&realm);
    let realm = match realm_of(app, endpoint, realm, http).await {
        Ok(realm) => realm,
        Err(error) => return fail(endpoint, app, http, None, &error, None),
    };
    context::in_realm(&realm);
    if let Err(error) = check_provider(app, endpoint, &realm).await {
        return fail(endpoint, app, http, Some(&realm), &error, None);
    }
    let request = Request { app, http, realm, form, params: &params, reference: None, reads: Reads::Confirmed };
    // Boxed, because a future is as large as its largest branch, and every request copies it.
    let answer = match endpoint {
        Endpoint::AccessToken => Box::pin(token::answer(&request)).await,
        Endpoint::Authorize => Box::pin(authorize::answer(&request)).await,
        Endpoint::PushedRequest => Box::pin(par::answer(&request)).await,
        Endpoint::DeviceCode => Box::pin(device::answer(&request)).await,
        Endpoint::DeviceUser => Box::pin(verification::answer(&request)).await,
        Endpoint::Backchannel => Box::pin(backchannel::answer(&request)).await,
        Endpoint::Introspect => introspect::answer(&request).await,
        Endpoint::Revoke => Box::pin(revoke::answer(&request)).await,
        Endpoint::TokenInfo => Box::pin(tokeninfo::answer(&request)).await,
        Endpoint::UserInfo => Box::pin(userinfo::answer(&request)).await,
        Endpoint::IdTokenInfo => Box::pin(idtokeninfo::answer(&request)).await,
        Endpoint::EndSession => Box::pin(end_session::answer(&request)).await,
        Endpoint::CheckSession => Ok(check_session::frame()),
        Endpoint::Register => Box::pin(register::answer(&request, &body)).await,
        Endpoint::Jwks | Endpoint::ConsentJwks => discovery::keys(&request),
        Endpoint::OpenIdConfiguration | Endpoint::AuthorizationServer => Ok(discovery::metadata(&request)),
    };
    // The token endpoint echoes `state` in errors.
    let state = if endpoint == Endpoint::AccessToken { params.get("state") } else { None };
    answer.unwrap_or_else(|error| fail(endpoint, app, http, Some(&request.realm), &error, state))
}

/// Whether a request, if it succeeds, writes an entry that can confirm its reads, and can be handled twice without harm.
fn writes_anyway(app: &AppState, endpoint: Endpoint, params: &Params<'_>) -> bool {
    let is_grant = |grant: GrantType| params.get("grant_type") == Some(grant.name());
    match endpoint {
        Endpoint::AccessToken => is_grant(GrantType::ClientCredentials) || is_grant(GrantType::TokenExchange),
        Endpoint::Revoke => revoke::is_for_stored_token(app, params),
        _ => false,
    }
}

/// Issues or revokes a token without waiting for the read barrier first.
///
/// The log entry that does it comes after everything that was acknowledged before the request. If no document has
/// changed by the time this node has applied the entry, then client, provider and policies were read as they were at
/// that entry (ADR 8). Returns `None` if a document has changed, or if the request would be refused: the caller then
/// handles the request again, after the barrier.
async fn answer_at_once(
    app: &AppState,
    endpoint: Endpoint,
    http: &HttpRequest,
    in_path: &InPath,
    params: &Params<'_>,
) -> Option<HttpResponse> {
    if *in_path == InPath::Nothing && !http.query_string().is_empty() {
        return None;
    }
    let epoch = app.views().documents_epoch();
    let realm = realms::find(app, http, in_path, None).ok()?;
    provider::check(app.views(), &realm).ok()?;
    context::in_realm(&realm);
    let (form, reads) = (RealmForm::of(in_path), Reads::ToBeConfirmed);
    let request = Request { app, http, realm, form, params, reference: None, reads };
    let (answer, state) = match endpoint {
        Endpoint::Revoke => (revoke::answer(&request).await, None),
        _ => (token::answer(&request).await, params.get("state")),
    };
    match answer {
        Ok(answer) if app.views().documents_epoch() == epoch => Some(answer),
        // Without quorum, a second attempt would only delay the same error.
        Err(error) if error.is_unavailable() => Some(error.response(state)),
        Ok(_) | Err(_) => None,
    }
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

/// Returns the body of a request.
///
/// # Errors
/// `invalid_request`, with 413 if the body is too large.
pub async fn receive_body(payload: web::Payload) -> Result<web::Bytes> {
    body::receive(payload).await.map_err(|error| match error {
        PayloadError::Overflow => Error::body_too_large(),
        _ => Error::of(Code::InvalidRequest),
    })
}

/// Whether the body of a request is said to be a form.
pub fn is_form(http: &HttpRequest) -> bool {
    let media_type = http.headers().get(header::CONTENT_TYPE).and_then(|value| value.to_str().ok()).unwrap_or_default();
    let essence = media_type.split(';').next().unwrap_or_default();
    essence.trim().eq_ignore_ascii_case("application/x-www-form-urlencoded")
}

/// Returns the realm that the request names, if it exists. Order of precedence: path, query, host, top-level realm.
/// Passes the read barrier; metadata endpoints need it only before they answer that a realm does not exist.
async fn realm_of(app: &AppState, endpoint: Endpoint, in_path: InPath, http: &HttpRequest) -> Result<RealmPath> {
    let query = http.query_string();
    let read = match in_path {
        InPath::Nothing if !query.is_empty() => Some(Params::parse(&[query.as_bytes()])?),
        _ => None,
    };
    let parameter = read.as_ref().and_then(|params| params.get("realm"));
    let is_named = in_path != InPath::Nothing || parameter.is_some();
    if endpoint.is_metadata()
        && (is_named || realms::is_certain(app, http, &in_path, parameter))
        && let Ok(realm) = realms::find(app, http, &in_path, parameter)
    {
        return Ok(realm);
    }
    app.barrier().await?;
    realms::find(app, http, &in_path, parameter).map_err(Error::from)
}

/// Rejects requests to a realm that is inactive or has no provider. Metadata needs the barrier only before a rejection.
async fn check_provider(app: &AppState, endpoint: Endpoint, realm: &RealmPath) -> Result<()> {
    let checked = provider::check(app.views(), realm);
    if checked.is_ok() || !endpoint.is_metadata() {
        return checked;
    }
    app.barrier().await?;
    provider::check(app.views(), realm)
}

impl From<NoRealm> for Error {
    fn from(none: NoRealm) -> Self {
        match none {
            NoRealm::Absent(realm) => Self::realm(realm.as_str()),
            NoRealm::Parameter(value) => Self::realm(&value),
            NoRealm::Host(host) => Self::invalid_request(format!("FQDN \"{host}\" is not valid.")),
            NoRealm::Unavailable(unavailable) => unavailable.into(),
        }
    }
}
