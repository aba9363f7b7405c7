//! The request that the gateway received.
//!
//! | part   | `forward-auth`       | `ext-authz`                |
//! |--------|----------------------|----------------------------|
//! | method | `X-Forwarded-Method` | that of the check          |
//! | path   | `X-Forwarded-Uri`    | the end of the check's path |
//! | host   | `X-Forwarded-Host`   | that of the check          |
//! | scheme | `X-Forwarded-Proto`  | `X-Forwarded-Proto`        |
//!
//! A header that is repeated or holds a list counts as missing, because one of its values may be the caller's. The
//! sender need not be a trusted proxy: only the sender acts on the result.

use super::{address::Endpoint, denial::Denial};
use actix_web::{
    HttpRequest,
    http::header::{self, HeaderName},
};
use quorate_base::text::{
    percent,
    web::{Origin, is_token, single_header},
};
use quorate_oauth2::tokens::dpop::ProofTarget;
use url::Url;

static METHOD: HeaderName = HeaderName::from_static("x-forwarded-method");
static URI: HeaderName = HeaderName::from_static("x-forwarded-uri");

/// Headers with which web frameworks let a request replace its method.
static METHOD_OVERRIDES: [HeaderName; 3] = [
    HeaderName::from_static("x-http-method-override"),
    HeaderName::from_static("x-http-method"),
    HeaderName::from_static("x-method-override"),
];

/// The original request, as far as the check reveals it.
pub(super) struct OriginalRequest<'r> {
    check: &'r HttpRequest,
    endpoint: Endpoint<'r>,
    pub method: Option<&'r str>,
    /// Raw path, without the query.
    pub path: Option<&'r str>,
}

impl<'r> OriginalRequest<'r> {
    pub fn of(check: &'r HttpRequest, endpoint: Endpoint<'r>) -> Self {
        let (method, path) = match endpoint {
            Endpoint::ExtAuthz(path) => (Some(check.method().as_str()), Some(path)),
            Endpoint::ForwardAuth => {
                let method = single_header(check.headers(), &METHOD).filter(|method| is_token(method));
                let uri = single_header(check.headers(), &URI).filter(|uri| !uri.contains([' ', '\t']));
                (method, uri.and_then(|uri| uri.split('?').next()))
            }
        };
        Self { check, endpoint, method, path: path.filter(|path| !path.is_empty()) }
    }

    /// Returns the methods in override headers. The API may use one of them in place of the request's method.
    pub fn method_overrides(&self) -> impl Iterator<Item = Result<&'r str, Denial>> {
        let headers = self.check.headers();
        METHOD_OVERRIDES.iter().flat_map(move |name| headers.get_all(name)).map(|value| {
            let method = value.to_str().ok().filter(|method| is_token(method));
            method.ok_or(Denial::Ambiguous("A method override header must name exactly one method."))
        })
    }

    /// Returns the URL without its query. `default_scheme` applies if the gateway reports none.
    fn url(&self, default_scheme: &str) -> Option<Url> {
        let headers = self.check.headers();
        let scheme = match headers.contains_key(header::X_FORWARDED_PROTO) {
            false => default_scheme,
            // Traefik reports the schemes of WebSockets.
            true => match single_header(headers, header::X_FORWARDED_PROTO)? {
                "ws" => "http",
                "wss" => "https",
                scheme => scheme,
            },
        };
        let host = match (self.endpoint, self.check.uri().authority()) {
            (Endpoint::ForwardAuth, _) => single_header(headers, header::X_FORWARDED_HOST)?,
            (Endpoint::ExtAuthz(_), Some(authority)) => authority.as_str(),
            (Endpoint::ExtAuthz(_), None) => single_header(headers, header::HOST)?,
        };
        let origin: Origin = format!("{scheme}://{host}").parse().ok()?;
        let path = self.path.filter(|path| path.starts_with('/'))?;
        Url::parse(&format!("{origin}{path}")).ok()
    }
}

impl ProofTarget for OriginalRequest<'_> {
    fn method(&self) -> Option<&str> {
        self.method
    }

    /// Compares after normalization (RFC 9449 §4.3), because clients and gateways escape different characters.
    fn has_url(&self, htu: &Url) -> bool {
        let segments = |url: &Url| url.path().split('/').map(percent::decode_all).collect::<Vec<_>>();
        self.url(htu.scheme()).is_some_and(|url| url.origin() == htu.origin() && segments(&url) == segments(htu))
    }
}
