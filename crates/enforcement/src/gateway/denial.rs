//! Reasons why a request may not pass, and their responses.
//!
//! nginx turns every status but 401 and 403 into 500, and drops the body. So a denial has one of these two, and its
//! description is also in `WWW-Authenticate` (RFC 6750 §3, RFC 9449 §7.1).

use actix_web::{
    HttpRequest, HttpResponse,
    http::{
        StatusCode,
        header::{self, HeaderValue},
    },
};
use quorate_base::text::web::is_token;
use quorate_oauth2::{
    bearer,
    error::{Code, Error},
};
use std::{collections::BTreeSet, sync::Arc};

/// Reason why a request may not pass.
#[derive(Debug)]
pub(super) enum Denial {
    NoToken,
    InvalidToken,
    /// The token is active, but not for this API.
    OtherAudience,
    /// The key to which the token is bound was not presented, or a bearer token was sent with the scheme `DPoP`.
    NotHeld {
        needs_dpop: bool,
    },
    InvalidProof(Error),
    /// Holds all scopes that the request needs.
    InsufficientScope(BTreeSet<Arc<str>>),
    NoRoute,
    /// The API might read the request differently. Holds the description.
    Ambiguous(&'static str),
    /// The API has routes, but the gateway did not report method and path.
    UnknownRequest,
    /// This node has no quorum or no keys.
    Undecided(Error),
    /// There is no capacity to record a DPoP proof. Callers can cause that, and gateways take a 503 for a failure of the
    /// node, so the status is 429.
    OverCapacity(Error),
}

/// Maximum length of the scopes in a description, in bytes. The challenge has all of them in `scope`, and must fit into
/// the gateway's buffer.
const MAX_DESCRIBED_BYTES: usize = 1024;

impl Denial {
    /// Returns the denial for an error in checking a DPoP proof.
    pub fn of_proof(error: Error) -> Self {
        if error.is_over_capacity() {
            Self::OverCapacity(error)
        } else if error.status().is_server_error() {
            Self::Undecided(error)
        } else {
            Self::InvalidProof(error)
        }
    }

    /// Returns the label for metrics.
    pub const fn outcome(&self) -> &'static str {
        match self {
            Self::NoToken => "no_token",
            Self::InvalidToken => "invalid_token",
            Self::OtherAudience => "other_audience",
            Self::NotHeld { .. } | Self::InvalidProof(_) => "invalid_proof",
            Self::InsufficientScope(_) => "insufficient_scope",
            Self::NoRoute => "no_route",
            Self::Ambiguous(_) => "ambiguous_request",
            Self::UnknownRequest => "unknown_request",
            Self::Undecided(_) | Self::OverCapacity(_) => "unavailable",
        }
    }

    /// Returns the response to a check for the API with this name.
    pub fn response(&self, http: &HttpRequest, api: &str) -> HttpResponse {
        let (status, error) = self.error();
        let mut response = error.response(None);
        *response.status_mut() = status;
        if matches!(status, StatusCode::UNAUTHORIZED | StatusCode::FORBIDDEN)
            && let Ok(challenge) = HeaderValue::try_from(self.challenge(http, api, &error))
        {
            response.headers_mut().insert(header::WWW_AUTHENTICATE, challenge);
        }
        response
    }

    fn error(&self) -> (StatusCode, Error) {
        let unauthorized = |text: &'static str| (StatusCode::UNAUTHORIZED, Error::new(Code::InvalidToken, text));
        let forbidden = |text: &'static str| (StatusCode::FORBIDDEN, Error::new(Code::AccessDenied, text));
        match self {
            Self::NoToken => unauthorized("Send an access token in the Authorization header."),
            Self::InvalidToken => (StatusCode::UNAUTHORIZED, Error::of(Code::InvalidToken)),
            Self::OtherAudience => unauthorized(
                "The access token is not for this API. Check the token request, and the realm and API in the gateway's URL.",
            ),
            Self::NotHeld { needs_dpop: true } => unauthorized(
                "The access token is bound to a key. Send it with the scheme DPoP and a proof of that key.",
            ),
            Self::NotHeld { needs_dpop: false } => unauthorized(
                "Send the access token with the scheme Bearer and, if it is bound to a client certificate, with that certificate.",
            ),
            Self::InvalidProof(error) => (StatusCode::UNAUTHORIZED, error.clone()),
            Self::InsufficientScope(scopes) => {
                let description = match joined(scopes) {
                    names if names.len() <= MAX_DESCRIBED_BYTES => format!("The request requires the scopes: {names}"),
                    _ => format!("The request requires the {} scopes in WWW-Authenticate.", scopes.len()),
                };
                (StatusCode::FORBIDDEN, Error::new(Code::InsufficientScope, description))
            }
            Self::NoRoute => forbidden("No route of the API matches the method and path."),
            Self::Ambiguous(description) => forbidden(description),
            Self::UnknownRequest => forbidden(
                "The gateway must send X-Forwarded-Method and X-Forwarded-Uri once each, or append the path to ext-authz. For ingress-nginx, use auth-url.",
            ),
            Self::Undecided(error) => (error.status(), error.clone()),
            Self::OverCapacity(error) => (StatusCode::TOO_MANY_REQUESTS, error.clone()),
        }
    }

    fn challenge(&self, http: &HttpRequest, api: &str, error: &Error) -> String {
        let is_dpop = match self {
            Self::NotHeld { needs_dpop } => *needs_dpop,
            _ => bearer::is_with_proof(http),
        };
        let scheme = if is_dpop { "DPoP" } else { "Bearer" };
        let mut challenge = format!("{scheme} realm=\"{}\"", if is_token(api) { api } else { "" });
        let mut add = |name: &str, value: &str| challenge.extend([", ", name, "=\"", value, "\""]);
        // RFC 6750 §3.1: a request without a token gets no error code.
        if !matches!(self, Self::NoToken) {
            add("error", error.code().name());
            add("error_description", error.description());
        }
        if let Self::InsufficientScope(scopes) = self {
            add("scope", &joined(scopes));
        }
        challenge
    }
}

fn joined(scopes: &BTreeSet<Arc<str>>) -> String {
    scopes.iter().map(|scope| &**scope).collect::<Vec<_>>().join(" ")
}
