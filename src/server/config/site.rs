//! Settings about the external appearance: paths, base URL, proxies and cookies.

use super::reader::Reader;
use actix_web::cookie::SameSite;
use quorate_app::app::site::CookieSecure;
use quorate_base::text::{
    network::Network,
    web::{self, Origin, is_token},
};

/// Parses one or more networks, separated by spaces.
pub(super) fn networks(text: &str) -> Result<Vec<Network>, String> {
    let text = text.split('/').map(str::trim).collect::<Vec<_>>().join("/");
    text.split_whitespace().map(str::parse).collect()
}

/// Settings about the external appearance.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Site {
    /// Context path: starts with a slash and does not end with one.
    pub context_path: String,
    /// Base URL for a new cluster; `None` means the `http` address, see [`super::Config::base_url`].
    pub base_url: Option<Origin>,
    /// Whether realms may derive their base URL from requests, if the host is a known name of this server.
    pub base_url_from_request: bool,
    /// Proxies whose `X-Forwarded-*` and `Forwarded` headers are trusted.
    pub trusted_proxies: Vec<Network>,
    /// Name of the session cookie and header.
    pub cookie_name: String,
    /// Use of the cookie attribute `Secure`.
    pub cookie_secure: CookieSecure,
    /// Cookie attribute `SameSite`; `None` omits it.
    pub cookie_same_site: Option<SameSite>,
    /// Allowed hosts of requests, in addition to the host of the base URL and DNS aliases of realms. Empty allows all.
    pub valid_hosts: Vec<String>,
    /// Whether callers may set `X-ForgeRock-TransactionId`.
    pub trust_transaction_ids: bool,
    /// Whether the administration console is served.
    pub console: bool,
}

impl Site {
    pub(super) fn read(reader: &mut Reader<'_>) -> Option<Self> {
        let context_path = reader.required("context_path", web::context_path);
        let base_url = reader.optional("base_url", str::parse::<Origin>);
        let base_url_from_request = reader.switch("base_url_from_request");
        let trusted_proxies = reader.list("trusted_proxies", networks);
        let cookie_name = reader.required("cookie_name", cookie_name);
        let cookie_secure = reader.required("cookie_secure", |text| match text {
            "auto" => Ok(CookieSecure::Auto),
            "true" => Ok(CookieSecure::Always),
            "false" => Ok(CookieSecure::Never),
            _ => Err("must be auto, true or false"),
        });
        let cookie_same_site = reader.required("cookie_same_site", |text| match text {
            "unset" => Ok(None),
            "none" => Ok(Some(SameSite::None)),
            "lax" => Ok(Some(SameSite::Lax)),
            "strict" => Ok(Some(SameSite::Strict)),
            _ => Err("must be unset, none, lax or strict"),
        });
        if cookie_same_site == Some(Some(SameSite::None)) && cookie_secure == Some(CookieSecure::Never) {
            reader.reject("cookie_same_site", "`none` needs `cookie_secure`: browsers drop such cookies otherwise");
            return None;
        }
        let valid_hosts = reader.list("valid_hosts", host);
        let trust_transaction_ids = reader.switch("trust_transaction_ids");
        let console = reader.switch("console");
        Some(Self {
            context_path: context_path?,
            base_url: base_url?,
            base_url_from_request: base_url_from_request?,
            trusted_proxies: trusted_proxies?.concat(),
            cookie_name: cookie_name?,
            cookie_secure: cookie_secure?,
            cookie_same_site: cookie_same_site?,
            valid_hosts: valid_hosts?,
            trust_transaction_ids: trust_transaction_ids?,
            console: console?,
        })
    }
}

/// Parses a host as used in requests, without a port.
fn host(text: &str) -> Result<String, &'static str> {
    let fine = text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-._".contains(&byte));
    if fine && (1..=253).contains(&text.len()) || text.parse::<std::net::Ipv6Addr>().is_ok() {
        Ok(text.to_ascii_lowercase())
    } else {
        Err("must be a host name or an address, without a port")
    }
}

/// Parses the name of the session cookie. It must be a token, because it is also used as a header name.
fn cookie_name(text: &str) -> Result<String, &'static str> {
    if is_token(text) && text.len() <= 64 {
        Ok(text.to_owned())
    } else {
        Err("must be a cookie name: up to 64 letters, digits or !#$%&'*+-.^_`|~")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn networks_stand_side_by_side() {
        let two = |text: &str| networks(text).unwrap().len();
        assert_eq!((two("10.0.0.1 10.0.0.2"), two("10.0.0.0 /8  ::1"), two("10.0.0.1")), (2, 2, 1));
    }

    #[test]
    fn hosts_have_no_port() {
        assert_eq!(host("AM.example.com").as_deref(), Ok("am.example.com"));
        assert_eq!(host("::1").as_deref(), Ok("::1"));
        for text in ["", "am.example.com:8443", "http://a", "a b", "[::1]"] {
            assert!(host(text).is_err(), "{text}");
        }
    }

    #[test]
    fn cookie_names() {
        for (name, fine) in [
            ("iPlanetDirectoryPro", true),
            ("__Host-sso", true),
            ("", false),
            ("a b", false),
            ("a=b", false),
            ("a;", false),
        ] {
            assert_eq!(cookie_name(name).is_ok(), fine, "{name}");
        }
    }
}
