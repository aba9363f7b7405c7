//! Scheme and host of the URL that the client opened. Determined in one place for cookies, base URLs and audit records.
//!
//! Read from `X-Forwarded-Proto` and `X-Forwarded-Host`, or from `Forwarded` (RFC 7239), if a trusted proxy sent them.
//! Behind several trusted proxies, the values of the outermost one are used. Headers from other senders are ignored.

use super::{client, forwarded};
use crate::{app::AppState, identity::realms};
use actix_web::{
    HttpRequest,
    http::header::{FORWARDED, HeaderName},
};
use std::str;

const PROTO: HeaderName = HeaderName::from_static("x-forwarded-proto");
const HOST: HeaderName = HeaderName::from_static("x-forwarded-host");

/// Scheme and host according to trusted proxies; each may be missing.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ForwardedOrigin<'r> {
    /// `https`, in any letter case.
    pub scheme: Option<&'r str>,
    /// Includes the port, if there is one.
    pub host: Option<&'r str>,
}

/// Returns scheme and host from the `X-Forwarded-…` headers of trusted proxies.
pub fn x_forwarded<'r>(app: &AppState, request: &'r HttpRequest) -> ForwardedOrigin<'r> {
    let Some(proxies) = client::proxies(app, request) else { return ForwardedOrigin::default() };
    let told = |name| {
        let element = nth(forwarded::elements(request.headers(), name), proxies)?;
        str::from_utf8(element).ok()
    };
    ForwardedOrigin { scheme: told(PROTO), host: told(HOST) }
}

/// Returns scheme and host from the `Forwarded` header of trusted proxies.
pub fn forwarded<'r>(app: &AppState, request: &'r HttpRequest) -> ForwardedOrigin<'r> {
    let Some(proxies) = client::proxies(app, request) else { return ForwardedOrigin::default() };
    let Some(hop) = nth(forwarded::elements(request.headers(), FORWARDED), proxies) else {
        return ForwardedOrigin::default();
    };
    ForwardedOrigin { scheme: forwarded::parameter(hop, "proto"), host: forwarded::parameter(hop, "host") }
}

/// Returns the element written by the outermost of `proxies` proxies, in a list that is read from its end. If a proxy
/// passes the header on unchanged, the list is shorter; then its first element is used.
fn nth<'h>(elements: impl Iterator<Item = &'h [u8]>, proxies: usize) -> Option<&'h [u8]> {
    elements.take(proxies).last()
}

/// Whether the client uses https, with this server or with the outermost trusted proxy.
pub fn is_secure(app: &AppState, request: &HttpRequest) -> bool {
    match x_forwarded(app, request).scheme.or_else(|| forwarded(app, request).scheme) {
        Some(scheme) => scheme.eq_ignore_ascii_case("https"),
        None => request.app_config().secure(),
    }
}

/// Returns the host that the client opened, in lower case and without port.
pub fn host(app: &AppState, request: &HttpRequest) -> String {
    match x_forwarded(app, request).host.or_else(|| forwarded(app, request).host) {
        Some(host) => realms::bare_host(host).to_ascii_lowercase(),
        None => realms::host(request).into_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{app::login_limits::LoginLimits, testing};
    use actix_web::test::TestRequest;
    use std::net::SocketAddr;

    /// Peer address, headers, whether it is https, and the host.
    type Row<'r> = (&'r str, &'r [(&'r str, &'r str)], bool, &'r str);

    #[actix_web::test]
    async fn the_proxy_that_the_user_talked_to_counts() {
        let trusted = ["10.0.0.0/8".parse().expect("a network")].to_vec();
        let (app, _) =
            testing::app_with_limits(LoginLimits { trusted_proxies: trusted, ..LoginLimits::default() }).await;
        let rows: &[Row<'_>] = &[
            ("10.0.0.1", &[("X-Forwarded-Proto", "https")], true, "node"),
            (
                "10.0.0.1",
                &[("X-Forwarded-Proto", "HTTPS"), ("X-Forwarded-Host", "AM.example.com:443")],
                true,
                "am.example.com",
            ),
            ("10.0.0.1", &[("X-Forwarded-Proto", "http")], false, "node"),
            ("10.0.0.1", &[], false, "node"),
            // The client's own value comes before that of the proxy.
            ("10.0.0.1", &[("X-Forwarded-For", "192.0.2.1"), ("X-Forwarded-Proto", "https, http")], false, "node"),
            // The outer proxy terminated TLS; the inner one received plain http.
            (
                "10.0.0.1",
                &[
                    ("X-Forwarded-For", "192.0.2.1, 10.0.0.2"),
                    ("X-Forwarded-Proto", "https, http"),
                    ("X-Forwarded-Host", "am.example.com, inner"),
                ],
                true,
                "am.example.com",
            ),
            ("10.0.0.1", &[("X-Forwarded-For", "192.0.2.1, 10.0.0.2"), ("X-Forwarded-Proto", "https")], true, "node"),
            (
                "10.0.0.1",
                &[("Forwarded", "for=192.0.2.1;proto=https;host=\"am.example.com:8443\"")],
                true,
                "am.example.com",
            ),
            (
                "10.0.0.1",
                &[("Forwarded", "for=192.0.2.1;proto=https;host=am.example.com, for=10.0.0.2;proto=http;host=inner")],
                true,
                "am.example.com",
            ),
            // Sender that is not trusted.
            ("192.0.2.7", &[("X-Forwarded-Proto", "https"), ("X-Forwarded-Host", "evil.example")], false, "node"),
            ("192.0.2.7", &[("Forwarded", "proto=https;host=evil.example")], false, "node"),
        ];
        for (peer, headers, secure, named) in rows {
            let peer = SocketAddr::new(peer.parse().expect("an address"), 50_000);
            let request = TestRequest::default().peer_addr(peer).insert_header(("Host", "node:8080"));
            let add = |request: TestRequest, header: &(&str, &str)| request.append_header(*header);
            let request = headers.iter().fold(request, add).to_http_request();
            assert_eq!((is_secure(&app, &request), &*host(&app, &request)), (*secure, *named), "{headers:?}");
        }
    }
}
