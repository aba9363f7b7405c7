//! Session cookies.
//!
//! | attribute  | here                                                                                                |
//! |------------|-----------------------------------------------------------------------------------------------------|
//! | name       | setting `cookie_name`; also `amlbcookie=01`, for load balancers that expect it                      |
//! | `Path`     | `/`                                                                                                 |
//! | `Domain`   | none, or one cookie for each of `cookieDomains` (global service `platform`) that the request is for |
//! | `Secure`   | setting `cookie_secure`; `auto`: if the client uses https                                           |
//! | `HttpOnly` | always                                                                                              |
//! | `SameSite` | setting `cookie_same_site`, else the realm's `sameSiteLax`                                          |
//! | logout     | an empty, expired value for the host and its domains; `Clear-Site-Data` if the realm configures it  |

use super::{
    browser_state,
    settings::{self, cookie_domains},
};
use crate::{
    app::{AppState, site::CookieSecure},
    identity::origin::outside,
    state::{
        authentication::Security,
        layers::{AUTHENTICATION, Layers},
    },
};
use actix_web::{
    HttpMessage, HttpRequest, HttpResponse,
    cookie::{Cookie, Expiration, SameSite, time::OffsetDateTime},
    http::header::{COOKIE, HeaderName, HeaderValue},
};
use quorate_raft::RealmPath;
use std::net::IpAddr;

/// Cookie that load balancers for AM expect, with its value.
const BALANCER: (&str, &str) = ("amlbcookie", "01");

/// Returns names and values of a request's cookies, in order. Other applications on the domain can set any name and
/// any bytes, so a cookie that cannot be read is skipped, and a name can occur more than once.
pub fn received(request: &HttpRequest) -> impl Iterator<Item = (String, String)> {
    let pairs = request.headers().get_all(COOKIE).flat_map(|line| line.as_bytes().split(|byte| *byte == b';'));
    let cookies = pairs.filter_map(|pair| Cookie::parse_encoded(str::from_utf8(pair).ok()?).ok());
    cookies.map(|cookie| (cookie.name().to_owned(), cookie.value().to_owned()))
}

/// Returns the values of all cookies with this name. Callers use the one that is valid.
pub fn values(request: &HttpRequest, name: &str) -> impl Iterator<Item = String> {
    received(request).filter(move |(known, _)| known == name).map(|(_, value)| value)
}

/// Whether the realm wants `SameSite=Lax`. A browser would drop such a cookie if a script of another site signs in.
fn is_lax(app: &AppState, request: &HttpRequest, realm: &RealmPath) -> bool {
    let is = |name: &str, value: &str| request.headers().get(name).is_some_and(|sent| sent == value);
    app.site().cookie_same_site.is_none()
        && Layers::of(app.views(), realm, AUTHENTICATION).get(&Security::same_site_lax())
        && (!is("Sec-Fetch-Site", "cross-site") || is("Sec-Fetch-Dest", "document"))
}

/// Returns the cookies that set a session token.
pub fn grant(app: &AppState, request: &HttpRequest, realm: &RealmPath, token: &str) -> Vec<Cookie<'static>> {
    let front = app.site();
    let mut cookies = cookie(app, request, &front.cookie_name, token);
    if is_lax(app, request, realm) {
        cookies.iter_mut().for_each(|cookie| cookie.set_same_site(SameSite::Lax));
    }
    cookies.extend(cookie(app, request, BALANCER.0, BALANCER.1));
    cookies.extend(browser_state::changed(app, request));
    cookies
}

/// Whether cookies in the response to `request` have the attribute `Secure`.
pub fn is_secure(app: &AppState, request: &HttpRequest) -> bool {
    match app.site().cookie_secure {
        CookieSecure::Always => true,
        CookieSecure::Never => false,
        CookieSecure::Auto => outside::is_secure(app, request),
    }
}

/// Returns the cookies that delete the session token. This includes a cookie for the host alone, which a browser may
/// have from before `cookieDomains` was configured.
pub fn withdraw(app: &AppState, request: &HttpRequest) -> Vec<Cookie<'static>> {
    let name = &app.site().cookie_name;
    let mut cookies = cookie(app, request, name, "");
    if cookies.iter().all(|cookie| cookie.domain().is_some()) {
        cookies.push(plain(app, request, name, ""));
    }
    for cookie in &mut cookies {
        cookie.set_expires(Expiration::DateTime(OffsetDateTime::UNIX_EPOCH));
    }
    cookies.extend(browser_state::changed(app, request));
    cookies
}

/// Cookies and data to delete with the response to a request.
struct Withdrawn {
    cookies: Vec<Cookie<'static>>,
    clear_site_data: bool,
}

/// Deletes the session token with the response to `request`, and clears browser data if the realm configures it
/// (`security.addClearSiteDataHeader`). Applies only to successful responses.
pub fn withdraw_with_answer(app: &AppState, request: &HttpRequest, realm: &RealmPath) {
    let withdrawn =
        Withdrawn { cookies: withdraw(app, request), clear_site_data: settings::clears_site_data(app, realm) };
    request.extensions_mut().insert(withdrawn);
}

/// Adds the headers requested by [`withdraw_with_answer`] to a response.
pub fn amend(request: &HttpRequest, response: &mut HttpResponse) {
    let Some(withdrawn) = request.extensions_mut().remove::<Withdrawn>().filter(|_| response.status().is_success())
    else {
        return;
    };
    for cookie in &withdrawn.cookies {
        // Invalid cookie names are rejected when the configuration is read.
        let _ = response.add_cookie(cookie);
    }
    if withdrawn.clear_site_data {
        let value = HeaderValue::from_static(r#""cache", "cookies", "storage", "executionContexts""#);
        response.headers_mut().insert(HeaderName::from_static("clear-site-data"), value);
    }
}

/// Creates a cookie for the host alone.
fn plain(app: &AppState, request: &HttpRequest, name: &str, value: &str) -> Cookie<'static> {
    let mut cookie = Cookie::build(name.to_owned(), value.to_owned());
    cookie = cookie.path("/").http_only(true).secure(is_secure(app, request));
    if let Some(same_site) = app.site().cookie_same_site {
        cookie = cookie.same_site(same_site);
    }
    cookie.finish()
}

fn cookie(app: &AppState, request: &HttpRequest, name: &str, value: &str) -> Vec<Cookie<'static>> {
    let plain = || plain(app, request, name, value);
    let host = outside::host(app, request);
    let matching = cookie_domains(app).into_iter().filter(|domain| is_within(&host, domain));
    let cookies: Vec<_> = matching
        .map(|domain| {
            let mut cookie = plain();
            cookie.set_domain(domain);
            cookie
        })
        .collect();
    if cookies.is_empty() { vec![plain()] } else { cookies }
}

/// Matches a domain (RFC 6265 §5.1.3); a leading dot is ignored.
fn is_within(host: &str, domain: &str) -> bool {
    let domain = domain.trim_start_matches('.').to_ascii_lowercase();
    let is_name = || host.parse::<IpAddr>().is_err();
    let below = || host.strip_suffix(&domain).is_some_and(|rest| rest.ends_with('.')) && is_name();
    !domain.is_empty() && (host == domain || below())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        app::{login_limits::LoginLimits, put, site::SiteSettings},
        testing::{app_with, site_settings},
    };
    use actix_web::test::TestRequest;
    use quorate_raft::Precondition;
    use serde_json::json;

    /// App that trusts the proxy at 10.0.0.1.
    async fn behind_proxy(cookie_secure: CookieSecure) -> AppState {
        let guard =
            LoginLimits { trusted_proxies: vec!["10.0.0.1/32".parse().expect("a network")], ..LoginLimits::default() };
        app_with(guard, SiteSettings { cookie_secure, ..site_settings() }).await.0
    }

    fn request(peer: &str) -> HttpRequest {
        let peer = std::net::SocketAddr::new(peer.parse().expect("an address"), 50_000);
        let headers = [("Host", "node:8080"), ("X-Forwarded-Proto", "https"), ("X-Forwarded-Host", "am.example.com")];
        let request = TestRequest::default().peer_addr(peer);
        headers.into_iter().fold(request, TestRequest::insert_header).to_http_request()
    }

    #[actix_web::test]
    async fn cookies_are_secure_when_the_user_came_over_https() {
        for (setting, proxy, stranger) in
            [(CookieSecure::Auto, true, false), (CookieSecure::Always, true, true), (CookieSecure::Never, false, false)]
        {
            let app = behind_proxy(setting).await;
            for (peer, secure) in [("10.0.0.1", proxy), ("192.0.2.1", stranger)] {
                let cookies = grant(&app, &request(peer), &RealmPath::root(), "x");
                assert!(cookies.iter().all(|cookie| cookie.secure() == Some(secure)), "{peer}: {cookies:?}");
            }
        }
    }

    #[actix_web::test]
    async fn logout_takes_back_what_was_set_before_there_were_domains() {
        let app = behind_proxy(CookieSecure::Auto).await;
        let domains = |cookies: &[Cookie<'_>]| -> Vec<Option<String>> {
            cookies.iter().map(|cookie| cookie.domain().map(str::to_owned)).collect()
        };
        assert_eq!(domains(&withdraw(&app, &request("10.0.0.1"))), [None]);
        let key = crate::state::layers::cluster_key("platform");
        let write = put(key, Precondition::Any, &json!({"cookieDomains": ["example.com"]}), Vec::new(), false);
        crate::testing::write(&app, vec![write]).await.expect("writes");
        assert_eq!(domains(&withdraw(&app, &request("10.0.0.1"))), [Some("example.com".to_owned()), None]);
    }

    #[test]
    fn a_cookie_goes_to_the_domains_that_the_host_lies_in() {
        for (host, domain, within) in [
            ("am.example.com", "example.com", true),
            ("am.example.com", ".example.com", true),
            ("example.com", "EXAMPLE.com", true),
            ("badexample.com", "example.com", false),
            ("example.com", "am.example.com", false),
            ("example.com", "", false),
            ("example.com", ".", false),
            ("10.0.0.1", "0.0.1", false), // an address has no domains
        ] {
            assert_eq!(is_within(host, domain), within, "{host} {domain}");
        }
    }
}
