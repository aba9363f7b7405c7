//! Error responses of the OAuth 2.0 endpoints.
//!
//! | RFC           | requirement                                                | implemented in             |
//! |---------------|------------------------------------------------------------|----------------------------|
//! | 6749 §5.2     | `error`, `error_description` as JSON, status 400           | [`Error::response`]        |
//! | 6749 §5.2     | 401 and `WWW-Authenticate` after an `Authorization` header | [`Error::unauthenticated`] |
//! | 6750 §3       | `WWW-Authenticate: Bearer` at protected resources          | [`Error::bearer`]          |
//! | 6749 §4.1.2.1 | codes of the authorization endpoint                        | [`Code`]                   |
//! | AM            | status, code and default text per condition                | [`Code`]                   |
//!
//! Messages to the client are fixed texts. Internal causes go to the log only.

use crate::response;
use actix_web::{
    HttpResponse,
    http::{
        StatusCode,
        header::{self, HeaderName, HeaderValue},
    },
};
use quorate_app::{identity::realms::NoRealm, state::consensus::Unavailable};
use quorate_base::telemetry::Cause;
use quorate_crypto::{
    keys::{KeyError, SignError},
    passwords::Overloaded,
};
use quorate_raft::{DurationMs, RealmPath, Rejection};
use serde::Serialize;
use std::borrow::Cow;

/// Error codes, each with one status and one default description.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Code {
    /// The resource owner denied the request.
    AccessDenied,
    /// The person refused the device's request, or there is none (RFC 8628 §3.5, in AM's words).
    AuthorizationDeclined,
    /// The person has not decided yet (RFC 8628 §3.5).
    AuthorizationPending,
    /// Malformed request for which OAuth has no code, or a failed CSRF check.
    BadRequest,
    /// `prompt=none`, but the owner's consent is needed.
    ConsentRequired,
    /// The token that names the user has expired (CIBA Core §13).
    ExpiredLoginHintToken,
    /// The device code has expired (RFC 8628 §3.5).
    ExpiredToken,
    /// The token lacks a scope.
    InsufficientScope,
    /// The client may not ask for these authorization details (RFC 9396 §5).
    InvalidAuthorizationDetails,
    /// The binding message cannot be shown (CIBA Core §13).
    InvalidBindingMessage,
    /// Client authentication failed.
    InvalidClient,
    /// The proof of a key is not valid (RFC 9449 §5).
    InvalidDpopProof,
    /// The metadata of a client are not valid (RFC 7591 §3.2.2).
    InvalidClientMetadata,
    /// The authorization code, or the grant behind it, is not valid.
    InvalidGrant,
    /// A redirection URI of a client that registers is not valid (RFC 7591 §3.2.2).
    InvalidRedirectUri,
    /// A parameter is missing, wrong or repeated.
    InvalidRequest,
    /// The client has not signed the authorization request, or not for this server (RFC 9101 §7).
    InvalidRequestObject,
    /// The reference to an authorization request is unknown, used, expired, or another client's (RFC 9101 §7).
    InvalidRequestUri,
    /// The scope cannot be granted.
    InvalidScope,
    /// The client may not name this audience or resource (RFC 8693 §2.2.2).
    InvalidTarget,
    /// A software statement is not valid (RFC 7591 §3.2.2).
    InvalidSoftwareStatement,
    /// The access token is not valid.
    InvalidToken,
    /// `prompt=none`, but the owner is not logged in.
    LoginRequired,
    /// Another HTTP method is required.
    MethodNotAllowed,
    /// No such endpoint.
    NotFound,
    /// The redirection URI is not one of the client's.
    RedirectUriMismatch,
    /// The redirection URI is not absolute.
    RelativeRedirectUri,
    /// OpenID Connect Core §6: unsigned request objects are not supported.
    RequestNotSupported,
    /// Internal error.
    ServerError,
    /// The device asks too often (RFC 8628 §3.5).
    SlowDown,
    /// No decision was made; the client may retry.
    TemporarilyUnavailable,
    /// The realm does not accept software statements of this issuer (RFC 7591 §3.2.2).
    UnapprovedSoftwareStatement,
    /// The client may not use this grant or response type.
    UnauthorizedClient,
    /// The grant type is not supported.
    UnsupportedGrantType,
    /// The response type is not supported, or not allowed for this client.
    UnsupportedResponseType,
    /// The proof of a key needs another nonce (RFC 9449 §8).
    UseDpopNonce,
    /// An essential authentication context class cannot be reached (OpenID Connect Core Unmet Authentication
    /// Requirements 1.0 §2).
    UnmetAuthenticationRequirements,
    /// RFC 9470 §3.
    InsufficientUserAuthentication,
}

impl Code {
    /// Code as it appears in the response.
    pub const fn name(self) -> &'static str {
        match self {
            Self::AccessDenied => "access_denied",
            Self::AuthorizationDeclined => "authorization_declined",
            Self::AuthorizationPending => "authorization_pending",
            Self::BadRequest => "bad_request",
            Self::ConsentRequired => "consent_required",
            Self::ExpiredLoginHintToken => "expired_login_hint_token",
            Self::ExpiredToken => "expired_token",
            Self::InsufficientScope => "insufficient_scope",
            Self::InvalidAuthorizationDetails => "invalid_authorization_details",
            Self::InvalidBindingMessage => "invalid_binding_message",
            Self::InvalidClient => "invalid_client",
            Self::InvalidDpopProof => "invalid_dpop_proof",
            Self::InvalidClientMetadata => "invalid_client_metadata",
            Self::InvalidGrant => "invalid_grant",
            Self::InvalidRedirectUri => "invalid_redirect_uri",
            Self::InvalidRequest => "invalid_request",
            Self::InvalidRequestObject => "invalid_request_object",
            Self::InvalidRequestUri => "invalid_request_uri",
            Self::InvalidScope => "invalid_scope",
            Self::InvalidSoftwareStatement => "invalid_software_statement",
            Self::InvalidTarget => "invalid_target",
            Self::InvalidToken => "invalid_token",
            Self::LoginRequired => "login_required",
            Self::MethodNotAllowed => "method_not_allowed",
            Self::NotFound => "not_found",
            Self::RedirectUriMismatch => "redirect_uri_mismatch",
            Self::RelativeRedirectUri => "relative_redirect_uri",
            Self::RequestNotSupported => "request_not_supported",
            Self::ServerError => "server_error",
            Self::SlowDown => "slow_down",
            Self::TemporarilyUnavailable => "temporarily_unavailable",
            Self::UnapprovedSoftwareStatement => "unapproved_software_statement",
            Self::UnauthorizedClient => "unauthorized_client",
            Self::UseDpopNonce => "use_dpop_nonce",
            Self::UnsupportedGrantType => "unsupported_grant_type",
            Self::UnsupportedResponseType => "unsupported_response_type",
            Self::UnmetAuthenticationRequirements => "unmet_authentication_requirements",
            Self::InsufficientUserAuthentication => "insufficient_user_authentication",
        }
    }

    const fn status(self) -> StatusCode {
        match self {
            Self::AuthorizationDeclined | Self::InsufficientScope => StatusCode::FORBIDDEN,
            Self::InvalidToken => StatusCode::UNAUTHORIZED,
            Self::MethodNotAllowed => StatusCode::METHOD_NOT_ALLOWED,
            Self::NotFound => StatusCode::NOT_FOUND,
            Self::ServerError => StatusCode::INTERNAL_SERVER_ERROR,
            Self::TemporarilyUnavailable => StatusCode::SERVICE_UNAVAILABLE,
            _ => StatusCode::BAD_REQUEST,
        }
    }

    const fn default_text(self) -> &'static str {
        match self {
            Self::AccessDenied => "Resource Owner did not authorize the request",
            Self::AuthorizationDeclined => "The user has declined authorization",
            Self::AuthorizationPending => "The user has not yet completed authorization",
            Self::BadRequest => "",
            Self::ConsentRequired => "The request requires consent.",
            Self::ExpiredLoginHintToken => "The login_hint_token has expired.",
            Self::ExpiredToken => "The request contains a token no longer valid.",
            Self::InsufficientScope => "The resource requested requires scope: openid",
            Self::InvalidAuthorizationDetails => "The authorization details are unknown, or not allowed.",
            Self::InvalidBindingMessage => "binding_message must be one line of at most 100 characters.",
            Self::InvalidClient => "Client authentication failed",
            Self::InvalidDpopProof => "The proof of the key is not valid.",
            Self::InvalidClientMetadata => "The request contains invalid metadata.",
            Self::InvalidGrant => "The provided access grant is invalid, expired, or revoked.",
            Self::InvalidRedirectUri => "One or more redirect_uri values are invalid.",
            Self::InvalidRequest => {
                "The request is missing a required parameter, includes an invalid parameter value, or is otherwise malformed."
            }
            Self::InvalidRequestObject => "Invalid request object",
            Self::InvalidRequestUri => "The request_uri is unknown, has expired, or is another client's.",
            Self::InvalidScope => "Unknown/invalid scope(s)",
            Self::InvalidSoftwareStatement => "The software statement is not valid.",
            Self::InvalidTarget => "The requested resource is unknown, or not allowed.",
            Self::InvalidToken => {
                "The access token provided is expired, revoked, malformed, or invalid for other reasons."
            }
            Self::LoginRequired => "The request requires login.",
            Self::MethodNotAllowed => "Method not allowed",
            Self::NotFound => "Invalid URL",
            Self::RedirectUriMismatch => "The redirection URI provided does not match a pre-registered value.",
            Self::RelativeRedirectUri => "The redirection URI provided is not absolute.",
            Self::RequestNotSupported => "Request objects have to be signed.",
            Self::ServerError => "The server failed to process the request.",
            Self::SlowDown => "The polling interval has not elapsed since the last request",
            Self::TemporarilyUnavailable => "The service is temporarily unavailable, try again later.",
            Self::UnapprovedSoftwareStatement => "The realm accepts no software statements of this issuer.",
            Self::UnauthorizedClient => {
                "The client is not authorized to request an authorization code using this method."
            }
            Self::UseDpopNonce => "The proof must contain the nonce of the header DPoP-Nonce.",
            Self::UnsupportedGrantType => "Grant type is not supported",
            Self::UnsupportedResponseType => "Response type is not supported.",
            Self::UnmetAuthenticationRequirements => "The request requires an authentication that is not available.",
            Self::InsufficientUserAuthentication => "The request requires a stronger or more recent login.",
        }
    }
}

/// Status and headers that an error needs beyond the defaults.
#[derive(Clone, Debug, PartialEq, Eq)]
enum Head {
    Plain,
    /// 401 with this challenge.
    Challenge(String),
    /// 503 with `Retry-After`, seconds.
    RetryAfter(u32),
    /// As `RetryAfter`, because memory, the disk or a queue is full.
    OverCapacity(u32),
    /// 429 with `Retry-After`, seconds.
    Paused(u32),
    /// The same, because of a quota.
    OverQuota(u32),
    /// 405 with the allowed methods.
    Allow(&'static str),
    /// 413.
    TooLarge,
    /// The next nonce for a proof, and a challenge if it was for a protected resource (RFC 9449 §7.1, §8, §9).
    Unproved {
        nonce: Option<String>,
        at_resource: bool,
    },
}

/// Error response (RFC 6749 §5.2).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Error {
    code: Code,
    description: Cow<'static, str>,
    head: Head,
}

/// Result of endpoint functions.
pub type Result<T> = std::result::Result<T, Error>;

#[derive(Serialize)]
struct Body<'a> {
    #[serde(skip_serializing_if = "str::is_empty")]
    error_description: &'a str,
    error: &'static str,
    #[serde(skip_serializing_if = "Option::is_none")]
    state: Option<&'a str>,
}

impl Error {
    /// Returns the error for a caller who has failed too often, and may retry after `pause`.
    pub fn paused(pause: DurationMs) -> Self {
        let seconds = u32::try_from(pause.0.div_ceil(1000)).unwrap_or(u32::MAX).max(1);
        let description = "Too many failed attempts, try again later.";
        Self { head: Head::Paused(seconds), ..Self::new(Code::TemporarilyUnavailable, description) }
    }

    /// Creates an error with the default text of `code`.
    pub const fn of(code: Code) -> Self {
        Self { code, description: Cow::Borrowed(code.default_text()), head: Head::Plain }
    }

    /// Creates an error with its own text.
    pub fn new(code: Code, description: impl Into<Cow<'static, str>>) -> Self {
        Self { code, description: description.into(), head: Head::Plain }
    }

    /// Creates an `invalid_request` with its own text.
    pub fn invalid_request(description: impl Into<Cow<'static, str>>) -> Self {
        Self::new(Code::InvalidRequest, description)
    }

    /// Error for failed client authentication. RFC 6749 §5.2: one text for every reason, and 401 if the client used the
    /// `Authorization` header.
    pub fn unauthenticated(realm: &RealmPath, used_header: bool) -> Self {
        Self::of(Code::InvalidClient).challenged(realm, used_header)
    }

    /// Error for a client that authenticates with another method than the registered one.
    pub fn other_method(realm: &RealmPath, used_header: bool) -> Self {
        Self::new(Code::InvalidClient, "Invalid authentication method for accessing this endpoint.")
            .challenged(realm, used_header)
    }

    /// Returns the same error with another text.
    #[must_use]
    pub fn with_description(self, description: &'static str) -> Self {
        Self { description: description.into(), ..self }
    }

    /// Returns the error with status 401 and a challenge, if that is `wanted`.
    #[must_use]
    pub fn challenged(mut self, realm: &RealmPath, wanted: bool) -> Self {
        if wanted {
            self.head = Head::Challenge(format!("Basic realm=\"{}\"", quotable(realm.as_str())));
        }
        self
    }

    /// Error for an invalid or insufficient bearer token (RFC 6750 §3.1).
    pub fn bearer(code: Code, realm: &RealmPath) -> Self {
        let challenge = format!("Bearer realm=\"{}\", error=\"{}\"", quotable(realm.as_str()), code.name());
        Self { head: Head::Challenge(challenge), ..Self::of(code) }
    }

    /// Error for a token without the scope that a request needs (RFC 6750 §3.1).
    pub fn lacks_scope(realm: &RealmPath, scope: &str) -> Self {
        let challenge =
            format!("Bearer realm=\"{}\", error=\"insufficient_scope\", scope=\"{scope}\"", quotable(realm.as_str()));
        let description = format!("The resource requested requires scope: {scope}");
        Self { head: Head::Challenge(challenge), ..Self::new(Code::InsufficientScope, description) }
    }

    /// Error for a request without a token. RFC 6750 §3.1: the challenge then contains no error code.
    pub fn no_bearer(realm: &RealmPath) -> Self {
        let challenge = format!("Bearer realm=\"{}\"", quotable(realm.as_str()));
        Self { head: Head::Challenge(challenge), ..Self::of(Code::InvalidToken) }
    }

    /// Error for a token in the query, where it does not count.
    pub fn bearer_in_query(realm: &RealmPath) -> Self {
        let description = "Send the access token in the header Authorization. The server takes it from the query with its setting \
                    compat.tokeninfo_query_token.";
        Self { head: Self::no_bearer(realm).head, ..Self::new(Code::InvalidToken, description) }
    }

    pub fn method(required: &'static str, allow: &'static str, found: &str) -> Self {
        let description = format!("Required Method: {required} found: {found}");
        Self { head: Head::Allow(allow), ..Self::new(Code::MethodNotAllowed, description) }
    }

    pub fn realm(named: &str) -> Self {
        Self::invalid_request(format!("Invalid realm, {named}"))
    }

    /// Error for a request that exceeds the size limit (RFC 9110 §15.5.14).
    pub fn too_large() -> Self {
        Self { head: Head::TooLarge, ..Self::invalid_request("The request is too large.") }
    }

    /// Error for a body that exceeds its configured limit.
    pub fn body_too_large() -> Self {
        let description =
            "The request is too large: limits.form_bytes is the limit of forms, limits.json_bytes that of JSON.";
        Self { head: Head::TooLarge, ..Self::invalid_request(description) }
    }

    /// Error for an attempt that was not decided: 429 with the time to wait, otherwise 503.
    pub fn undecided(status: u16, retry_after: Option<u32>) -> Self {
        let seconds = retry_after.unwrap_or(1);
        let head = if status == 429 { Head::Paused(seconds) } else { Head::RetryAfter(seconds) };
        Self { head, ..Self::of(Code::TemporarilyUnavailable) }
    }

    /// Error for a proof without a current nonce (RFC 9449 §8).
    pub fn wants_nonce(nonce: String) -> Self {
        let head = Head::Unproved { nonce: Some(nonce), at_resource: false };
        Self { head, ..Self::of(Code::UseDpopNonce) }
    }

    /// Returns the error for a proof that came with an access token (RFC 9449 §7.1).
    #[must_use]
    pub fn at_resource(mut self) -> Self {
        if matches!(self.code, Code::InvalidDpopProof | Code::UseDpopNonce) {
            let nonce = if let Head::Unproved { nonce, .. } = self.head { nonce } else { None };
            self.head = Head::Unproved { nonce, at_resource: true };
        }
        self
    }

    /// Error for a caller that has exhausted a quota: 429 with the time to wait, seconds.
    pub fn too_many(seconds: u32, description: impl Into<Cow<'static, str>>) -> Self {
        Self { head: Head::Paused(seconds), ..Self::new(Code::TemporarilyUnavailable, description) }
    }

    /// Error for a grant that needs a higher format level than the cluster has.
    pub fn upgrading() -> Self {
        let description = "The server is being upgraded: this works after `quorate cluster upgrade`.";
        Self { head: Head::RetryAfter(60), ..Self::new(Code::TemporarilyUnavailable, description) }
    }

    /// The OAuth error code.
    pub fn code(&self) -> Code {
        self.code
    }

    /// The `error_description`; may be empty.
    pub fn description(&self) -> &str {
        &self.description
    }

    /// Whether the request cannot be served now: no decision was made, or a quota is reached.
    pub fn is_unavailable(&self) -> bool {
        self.status() == StatusCode::SERVICE_UNAVAILABLE || matches!(self.head, Head::OverQuota(_))
    }

    /// Whether the request was rejected because memory, the disk or a queue is full.
    pub const fn is_over_capacity(&self) -> bool {
        matches!(self.head, Head::OverCapacity(_))
    }

    /// The HTTP status.
    pub fn status(&self) -> StatusCode {
        match (&self.head, self.code) {
            (Head::Challenge(_), Code::InvalidClient) => StatusCode::UNAUTHORIZED,
            (Head::Unproved { at_resource: true, .. }, _) => StatusCode::UNAUTHORIZED,
            (Head::TooLarge, _) => StatusCode::PAYLOAD_TOO_LARGE,
            (Head::Paused(_) | Head::OverQuota(_), _) => StatusCode::TOO_MANY_REQUESTS,
            (_, code) => code.status(),
        }
    }

    /// Returns the JSON response; `state` is echoed by endpoints that promise it.
    pub fn response(&self, state: Option<&str>) -> HttpResponse {
        let body = Body { error_description: &self.description, error: self.code.name(), state };
        let mut response = response::json(self.status(), &body);
        self.amend(&mut response);
        response
    }

    /// Adds the headers of this error to a response that renders the error in another format.
    /// Notes its cause for metrics.
    pub fn amend(&self, response: &mut HttpResponse) {
        let cause = match self.head {
            Head::Paused(_) | Head::OverQuota(_) | Head::TooLarge => Cause::of(self.status().as_u16()),
            _ => Cause(self.code.name()),
        };
        response.extensions_mut().insert(cause);
        let (name, value) = match &self.head {
            Head::Plain | Head::TooLarge => return,
            Head::Challenge(challenge) => (header::WWW_AUTHENTICATE, HeaderValue::from_str(challenge)),
            Head::RetryAfter(seconds)
            | Head::OverCapacity(seconds)
            | Head::Paused(seconds)
            | Head::OverQuota(seconds) => (header::RETRY_AFTER, Ok(HeaderValue::from(*seconds))),
            Head::Unproved { nonce, at_resource } => {
                let nonce = nonce.as_deref().and_then(|nonce| HeaderValue::from_str(nonce).ok());
                if let Some(nonce) = nonce {
                    response.headers_mut().insert(HeaderName::from_static("dpop-nonce"), nonce);
                }
                if !at_resource {
                    return;
                }
                (header::WWW_AUTHENTICATE, HeaderValue::from_str(&format!("DPoP error=\"{}\"", self.code.name())))
            }
            Head::Allow(methods) => (header::ALLOW, Ok(HeaderValue::from_static(methods))),
        };
        if let Ok(value) = value {
            response.headers_mut().insert(name, value);
        }
    }
}

/// Returns the realm with characters replaced that a quoted-string must not contain (RFC 9110 §5.6.4).
fn quotable(realm: &str) -> String {
    realm.chars().map(|c| if c.is_ascii_graphic() && c != '"' && c != '\\' { c } else { '?' }).collect()
}

/// G7: without a decision, the answer is an error and never stale data. A request that is too large can never be
/// decided, so it gets 413.
impl From<Overloaded> for Error {
    fn from(overloaded: Overloaded) -> Self {
        Unavailable::from(overloaded).into()
    }
}

impl From<Unavailable> for Error {
    fn from(unavailable: Unavailable) -> Self {
        if !unavailable.is_temporary() {
            return Self::too_large();
        }
        tracing::debug!(%unavailable, "no decision");
        let error = match unavailable {
            Unavailable::DiskFull => Self::new(Code::TemporarilyUnavailable, "The disk of the server is nearly full"),
            Unavailable::Closed => Self::new(Code::TemporarilyUnavailable, unavailable.to_string()),
            Unavailable::FormatLevel => Self::upgrading(),
            Unavailable::Memory(limit) => Self::new(Code::TemporarilyUnavailable, limit.to_string()),
            _ => Self::of(Code::TemporarilyUnavailable),
        };
        let head = match unavailable {
            Unavailable::Memory(limit) if limit.is_caused_by_caller() => Head::OverQuota,
            Unavailable::Memory(_) | Unavailable::DiskFull | Unavailable::Overloaded => Head::OverCapacity,
            _ => Head::RetryAfter,
        };
        Self { head: head(unavailable.retry_after()), ..error }
    }
}

/// RFC 6585 §4: the request fails while login is paused, even if the secret is correct.
impl From<KeyError> for Error {
    fn from(error: KeyError) -> Self {
        tracing::error!(%error, "cannot sign");
        Self::of(Code::ServerError)
    }
}

impl From<SignError> for Error {
    fn from(error: SignError) -> Self {
        match error {
            SignError::Key(error) => error.into(),
            SignError::Issuer => Self::new(
                Code::ServerError,
                "The issuer of the token belongs to another realm or is not a string. Correct the realm's settings",
            ),
        }
    }
}

/// The only place that maps refusals of the cluster to OAuth errors.
impl From<Rejection> for Error {
    fn from(rejection: Rejection) -> Self {
        use Rejection::*;
        tracing::debug!(rejection = rejection.label(), "refused");
        match rejection {
            // One text for many reasons: an attacker must not learn which check failed. The log has the reason.
            UnknownCode | OtherClient | Replayed | OtherRedirect | WrongVerifier => Self::of(Code::InvalidGrant),
            // Only the client to which the code was issued can get these two.
            Expired => Self::new(Code::InvalidGrant, "Authorization code expired."),
            MissingVerifier => Self::invalid_request("code_verifier parameter required"),
            Full | Untimely => {
                Self { head: Head::RetryAfter(1), ..Self::of(Code::TemporarilyUnavailable) } // nothing is evicted
            }
            UnknownToken | UnknownSession | Quota | TokenQuota | ByteQuota | Paused => Self::of(Code::ServerError),
            Exists(_) | Missing(_) | Stale { .. } | Referenced { .. } | Dangling(_) | Protected(_) => {
                Self::of(Code::ServerError)
            }
        }
    }
}

/// Error for an outcome that the command cannot have. This is a bug in the server; nothing was promised to the client.
pub fn unexpected() -> Error {
    tracing::error!("unexpected command outcome");
    Error::of(Code::ServerError)
}

/// Returns the error for an invalid member (RFC 7591 §3.2.2).
pub fn invalid_metadata(name: &str) -> Error {
    match name {
        "redirect_uris" => Error::new(Code::InvalidRedirectUri, "One or more redirect_uri values are invalid."),
        _ => Error::new(Code::InvalidClientMetadata, format!("Invalid {name} requested.")),
    }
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_header_user_is_challenged_and_a_form_user_is_not() {
        let realm = RealmPath::from("/al\"pha\u{e4}");
        assert_eq!(Error::unauthenticated(&realm, false).status(), 400);
        let response = Error::unauthenticated(&realm, true).response(None);
        assert_eq!(response.status(), 401);
        assert_eq!(response.headers().get("www-authenticate").expect("a challenge"), "Basic realm=\"/al?pha?\"");
    }

    #[test]
    fn every_reason_why_a_code_fails_sounds_the_same() {
        let description: Vec<_> =
            [Rejection::UnknownCode, Rejection::OtherClient, Rejection::Replayed, Rejection::OtherRedirect]
                .into_iter()
                .chain([Rejection::WrongVerifier])
                .map(Error::from)
                .collect();
        assert!(description.iter().all(|error| *error == Error::of(Code::InvalidGrant)));
        let full = Error::from(Rejection::Full).response(None);
        assert_eq!((full.status().as_u16(), full.headers().contains_key("retry-after")), (503, true));
    }
}
