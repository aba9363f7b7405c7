//! Forward proxy for outbound HTTP.
//!
//! The egress filter checks IP addresses. So where it applies, the node resolves the name itself and asks the proxy for a
//! tunnel to the address that it has checked. Operators can leave names to the proxy, which then has to filter them.

use hyper::{Uri, header::HeaderValue};
use hyper_util::client::{
    legacy::connect::{HttpConnector, proxy::Tunnel},
    proxy::matcher::{Intercept, Matcher},
};
use quorate_base::text::egress::EgressPolicy;
use std::{io, sync::Arc};
use tokio::net::TcpStream;
use tower_service::Service;

/// Which requests go through which proxy. By default, none do.
#[derive(Clone, Default)]
pub struct Proxy {
    matcher: Option<Arc<Matcher>>,
    resolves_names: bool,
}

/// Way of one request through a proxy.
pub(super) struct Route {
    intercept: Intercept,
    /// Whether the proxy gets the host name instead of a checked address.
    pub(super) is_by_name: bool,
    /// Whether the connection starts with `CONNECT`. Otherwise the proxy forwards each request.
    pub(super) is_tunnel: bool,
}

impl Proxy {
    /// Uses the proxies with these URLs, if they are not empty. `exceptions` has the syntax of `NO_PROXY`.
    pub fn new(for_https: &str, for_http: &str, exceptions: &str, resolves_names: bool) -> Self {
        let matcher = Matcher::builder().https(for_https).http(for_http).no(exceptions).build();
        Self { matcher: (exceptions.trim() != "*").then(|| Arc::new(matcher)), resolves_names }
    }

    /// Returns the way to `server`; `None` for a direct connection.
    pub(super) fn route(&self, server: &Uri, reach: EgressPolicy) -> Option<Route> {
        let intercept = self.matcher.as_ref()?.intercept(server)?;
        let is_by_name = self.resolves_names || reach == EgressPolicy::Anywhere;
        Some(Route { intercept, is_by_name, is_tunnel: !is_by_name || server.scheme_str() == Some("https") })
    }
}

impl Route {
    pub(super) fn credentials(&self) -> Option<&HeaderValue> {
        self.intercept.basic_auth()
    }

    /// Connects to the proxy, and through it to `target` (`host:port`) if this is a tunnel.
    pub(super) async fn connect(&self, target: &str) -> io::Result<TcpStream> {
        let proxy = self.intercept.uri();
        let failed = |error: &(dyn std::error::Error + 'static)| {
            io::Error::other(format!("the proxy {proxy} gave no connection to {target}: {}", super::root_cause(error)))
        };
        if !self.is_tunnel {
            return Ok(HttpConnector::new().call(proxy.clone()).await.map_err(|error| failed(&error))?.into_inner());
        }
        let mut tunnel = Tunnel::new(proxy.clone(), HttpConnector::new());
        if let Some(credentials) = self.credentials() {
            tunnel = tunnel.with_auth(credentials.clone());
        }
        Ok(tunnel.call(target.parse().map_err(io::Error::other)?).await.map_err(|error| failed(&error))?.into_inner())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::web_client::{Egress, WebClient, testing::scripted_server};

    #[tokio::test]
    async fn the_proxy_has_exceptions_and_keeps_the_egress_filter() {
        let server = |response| scripted_server(vec![vec![response]]).unwrap();
        for (exceptions, by_name, reach, expected) in [
            ("", false, EgressPolicy::Anywhere, Ok("proxy")),
            ("example.com, 127.0.0.0/8", false, EgressPolicy::Anywhere, Ok("plain")),
            ("", false, EgressPolicy::Outside, Err("blocked")),
            ("", true, EgressPolicy::Public, Err("blocked")),
        ] {
            let (proxy, _at_proxy) = server("HTTP/1.1 200 OK\r\ncontent-length: 5\r\n\r\nproxy");
            let (origin, _at_origin) = server("HTTP/1.1 200 OK\r\ncontent-length: 5\r\n\r\nplain");
            let egress = Egress {
                roots: rustls::RootCertStore::empty(),
                gate: Default::default(),
                proxy: Proxy::new("", &proxy, exceptions, by_name),
            };
            let body = WebClient::new(egress, reach, "blocked").fetch(&origin, "*/*", 16).await;
            assert_eq!(body, expected.map(Into::into).map_err(Into::into));
        }
    }
}
