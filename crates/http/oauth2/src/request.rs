//! The provider's endpoints, and a request as they see it.

use crate::{authorization::reference::Reference, params::Params};
use actix_web::{HttpRequest, error::PayloadError, http::header, web};
use quorate_app::{
    app::{AppState, consistent::Consistent},
    identity::{
        base_url::{BaseUrl, RealmForm},
        keycloak_issuer::{self, KeycloakPath},
        realms::{self, InPath},
    },
};
use quorate_crest::body;
use quorate_raft::RealmPath;
use quorate_tokens::{
    error::{Code, Error, Result},
    settings::provider,
};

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
    /// `account`, only at Keycloak's paths
    Account,
    /// `3p-cookies/step1.html`, only at Keycloak's paths
    CookieProbe,
    /// The issuer's own URL, only at Keycloak's paths
    RealmInfo,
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
    /// All endpoints below `oauth2`.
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
            Self::Account => "account",
            Self::CookieProbe => "protocol/openid-connect/3p-cookies/step1.html",
            Self::RealmInfo => "",
        }
    }

    /// Path below an issuer of this form.
    pub const fn path_in(self, form: RealmForm) -> &'static str {
        if !matches!(form, RealmForm::Keycloak) {
            return self.path();
        }
        match self {
            Self::AccessToken => "protocol/openid-connect/token",
            Self::Authorize => "protocol/openid-connect/auth",
            Self::PushedRequest => "protocol/openid-connect/ext/par/request",
            Self::DeviceCode => "protocol/openid-connect/auth/device",
            Self::DeviceUser => "device",
            Self::Backchannel => "protocol/openid-connect/ext/ciba/auth",
            Self::Introspect => "protocol/openid-connect/token/introspect",
            Self::Revoke => "protocol/openid-connect/revoke",
            Self::UserInfo => "protocol/openid-connect/userinfo",
            Self::EndSession => "protocol/openid-connect/logout",
            Self::Register => "clients-registrations/openid-connect",
            Self::Jwks => "protocol/openid-connect/certs",
            other => other.path(),
        }
    }

    fn parse(path: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|endpoint| endpoint.path() == path)
    }

    /// Allowed methods, as text for the error message and for the `Allow` header.
    pub const fn methods(self) -> (&'static str, &'static str) {
        match self {
            Self::AccessToken
            | Self::PushedRequest
            | Self::DeviceCode
            | Self::Backchannel
            | Self::Introspect
            | Self::Revoke
            | Self::IdTokenInfo => ("POST", "POST"),
            Self::Authorize | Self::DeviceUser | Self::UserInfo | Self::EndSession => ("GET or POST", "GET, POST"),
            Self::TokenInfo | Self::Account => ("GET", "GET"),
            Self::Register => ("GET, POST, PUT or DELETE", "GET, POST, PUT, DELETE"),
            Self::CheckSession
            | Self::CookieProbe
            | Self::RealmInfo
            | Self::Jwks
            | Self::ConsentJwks
            | Self::OpenIdConfiguration
            | Self::AuthorizationServer => ("GET", "GET, HEAD"),
        }
    }

    pub(crate) const fn source(self) -> Source {
        match self {
            Self::Authorize | Self::DeviceUser | Self::EndSession => Source::QueryAndForm,
            Self::TokenInfo | Self::Register => Source::Query,
            _ => Source::Form,
        }
    }

    /// Whether browsers only navigate to the endpoint. Scripts of other origins then have no reason to call it (RFC 9700
    /// §2.6). The end of a session is also requested by scripts, AM's SDK for one.
    pub const fn is_navigation_only(self) -> bool {
        matches!(self, Self::Authorize | Self::DeviceUser | Self::CheckSession | Self::CookieProbe)
    }

    /// Whether a user's login at an application goes through the endpoint, beside the token endpoint.
    pub(crate) const fn is_step_of_login(self) -> bool {
        matches!(
            self,
            Self::Authorize
                | Self::PushedRequest
                | Self::DeviceCode
                | Self::DeviceUser
                | Self::Backchannel
                | Self::UserInfo
        )
    }

    /// Whether the endpoint serves public metadata, which involves no security decision.
    pub(crate) const fn is_metadata(self) -> bool {
        matches!(
            self,
            Self::CheckSession
                | Self::CookieProbe
                | Self::RealmInfo
                | Self::Jwks
                | Self::ConsentJwks
                | Self::OpenIdConfiguration
                | Self::AuthorizationServer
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
    pub reads: Reads<'r>,
}

impl<'r> Request<'r> {
    /// Returns the same request with the parameters to which it refers.
    pub fn with(&self, params: &'r Params<'r>, reference: &'r Reference) -> Self {
        Self { params, reference: Some(reference), realm: self.realm.clone(), ..*self }
    }

    /// Returns the proof of the read barrier, after passing it if the request has not.
    ///
    /// # Errors
    /// 503 without a quorum.
    pub async fn consistent(&self) -> Result<Consistent<'r>> {
        match self.reads {
            Reads::Confirmed(state) => Ok(state),
            // Boxed, because few requests need this future.
            Reads::Unconfirmed => Ok(Box::pin(self.app.read_barrier()).await?),
        }
    }

    /// Base URL of the realm as this request addresses it; used for issuer and links.
    pub fn base_url(&self) -> BaseUrl {
        BaseUrl::in_realm(self.app, &self.realm, self.http)
    }

    /// Issuer of the realm, in the form in which the request names the realm.
    pub fn issuer(&self) -> String {
        issuer(self.app, &self.base_url(), &self.realm, self.form)
    }

    /// URL of an endpoint of the realm, in the form in which the request names the realm.
    pub fn url(&self, endpoint: Endpoint) -> String {
        format!("{}/{}", self.issuer(), endpoint.path_in(self.form))
    }

    /// URL of an endpoint of another service, such as `uma`, in the form in which the request names the realm.
    pub fn url_at(&self, service: &str, endpoint: &str) -> String {
        format!("{}/{endpoint}", self.base_url().of_realm(&format!("/{service}"), &self.realm, self.form))
    }

    /// Path of an endpoint of the realm on this server, for forms.
    pub fn path(&self, endpoint: Endpoint) -> String {
        if self.form == RealmForm::Keycloak
            && let Some(issuer) = keycloak_issuer::path_of(self.app, &self.realm)
        {
            return format!("{issuer}/{}", endpoint.path_in(self.form));
        }

        let base_url = self.base_url();
        let issuer = base_url.issuer(&self.realm, self.form);
        let below = issuer.strip_prefix(&base_url.deployment()).unwrap_or("/oauth2");
        format!("{}{below}/{}", self.app.site().context_path, endpoint.path())
    }
}

/// Returns the issuer of a realm in a form. Keycloak's becomes the long one if the realm has just turned it off.
pub fn issuer(app: &AppState, base_url: &BaseUrl, realm: &RealmPath, form: RealmForm) -> String {
    let of_keycloak = (form == RealmForm::Keycloak).then(|| base_url.keycloak_issuer(app, realm)).flatten();
    of_keycloak.unwrap_or_else(|| base_url.issuer(realm, form))
}

/// Freshness of the data behind a response (G2).
#[derive(Clone, Copy)]
pub enum Reads<'r> {
    /// The read barrier was passed: the views are up to date.
    Confirmed(Consistent<'r>),
    /// The views may be stale, so no session or bearer token is accepted. The response is public metadata, or
    /// the module `optimistic` confirms the reads afterwards (ADR 8).
    Unconfirmed,
}

impl<'r> Reads<'r> {
    /// Returns the proof of the read barrier, if it was passed.
    pub const fn consistent(self) -> Option<Consistent<'r>> {
        match self {
            Self::Confirmed(state) => Some(state),
            Self::Unconfirmed => None,
        }
    }

    /// Whether the read barrier was passed.
    pub const fn are_confirmed(self) -> bool {
        matches!(self, Self::Confirmed(_))
    }
}

/// Reason why a request that was handled without the read barrier has no response (ADR 8).
#[derive(Debug)]
pub(crate) enum Unconfirmed {
    /// The request must be handled again, behind the read barrier.
    NeedsBarrier,
    /// The cluster made no decision, or a quota is reached. A second attempt would only delay the same error.
    Unavailable(Error),
}

/// A rejection may rest on stale data, so it is never final.
impl From<Error> for Unconfirmed {
    fn from(error: Error) -> Self {
        if error.is_unavailable() { Self::Unavailable(error) } else { Self::NeedsBarrier }
    }
}

/// Returns the part of an issuer's path that names the realm; `None` if no issuer has such a path.
pub fn realm_in_issuer<'p>(app: &AppState, path: &'p str) -> Option<&'p str> {
    let realm = path.strip_prefix(app.site().context_path.as_str())?.strip_prefix("/oauth2")?;
    (realm.is_empty() || realm.starts_with('/')).then(|| realm.trim_end_matches('/'))
}

/// Endpoint and realm that a path names.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Address {
    /// The endpoint.
    pub endpoint: Endpoint,
    /// The realm, which may not exist.
    pub realm: InPath,
    /// Form in which the path names it.
    pub form: RealmForm,
}

impl Address {
    /// Reads a path that is relative to `oauth2`.
    pub fn below_provider(path: &str) -> Option<Self> {
        let addressed = realms::address(path, |rest| Endpoint::parse(rest).is_some())?;
        // Below `oauth2`, `realms/` is always followed by `root` first.
        if matches!(addressed.realm, InPath::Relative(_)) {
            return None;
        }

        let endpoint = Endpoint::parse(addressed.rest)?;
        let form = RealmForm::of(&addressed.realm);
        Some(Self { endpoint, realm: addressed.realm, form })
    }

    /// Reads a path of Keycloak, whether or not its realm responds there.
    pub fn of_keycloak(path: KeycloakPath<'_>) -> Option<Self> {
        let form = RealmForm::Keycloak;
        let rest = path.rest.strip_prefix('/').unwrap_or(path.rest);
        let rest = rest.strip_suffix('/').unwrap_or(rest);

        let mut endpoints =
            Endpoint::ALL.into_iter().chain([Endpoint::Account, Endpoint::CookieProbe, Endpoint::RealmInfo]);
        let endpoint = endpoints.find(|endpoint| endpoint.path_in(form) == rest)?;
        Some(Self { endpoint, realm: InPath::Absolute(path.named_realm()?), form })
    }

    /// Reads the whole path of a request, if this node serves it.
    pub fn of(app: &AppState, path: &str) -> Option<Self> {
        match KeycloakPath::parse(path) {
            Some(keycloak) => Self::of_keycloak(keycloak).filter(|_| keycloak.realm(app).is_some()),
            None => {
                Self::below_provider(path.strip_prefix(app.site().context_path.as_str())?.strip_prefix("/oauth2/")?)
            }
        }
    }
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
pub(crate) async fn realm_of<'a>(
    app: &'a AppState,
    endpoint: Endpoint,
    in_path: InPath,
    http: &HttpRequest,
) -> Result<(RealmPath, Reads<'a>)> {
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
        return Ok((realm, Reads::Unconfirmed));
    }
    let state = app.read_barrier().await?.with_caller(http).await;
    Ok((realms::find(app, http, &in_path, parameter)?, Reads::Confirmed(state)))
}

/// Rejects requests to a realm that is inactive or has no provider. Metadata needs the barrier only before a rejection.
pub(crate) async fn check_provider(app: &AppState, endpoint: Endpoint, realm: &RealmPath) -> Result<()> {
    let checked = provider::check(app.views(), realm);
    if checked.is_ok() || !endpoint.is_metadata() {
        return checked;
    }
    app.read_barrier().await?;
    provider::check(app.views(), realm)
}
