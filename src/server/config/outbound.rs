//! Settings for all outbound connections: forward proxy, further CAs, and private networks.

use super::{Secret, reader::Reader, tls::check_certificates};
use quorate_base::text::egress::{AllowedHost, EgressPolicy};
use quorate_outbound::{
    tls::roots,
    web_client::{Egress, Options, proxy::Proxy},
};
use std::{
    convert::Infallible,
    io,
    path::{Path, PathBuf},
};
use url::Url;

/// Settings for outbound connections.
#[derive(Clone, Debug, Default)]
pub struct Outbound {
    /// URLs of the proxies for https and http. They can contain a password.
    proxies: [Option<Secret>; 2],
    no_proxy: String,
    proxy_resolves_names: bool,
    ca: Option<PathBuf>,
    /// Whether URLs that clients and realms supply may lead to private networks.
    pub private_networks: bool,
    allowed_hosts: Vec<AllowedHost>,
}

fn is_http_proxy(proxy: &Secret) -> bool {
    let text = proxy.expose();
    let url = if text.contains("://") { text.to_owned() } else { format!("http://{text}") };
    url.parse::<hyper::Uri>().is_ok() && Url::parse(&url).is_ok_and(|url| url.scheme() == "http" && url.path() == "/")
}

impl Outbound {
    pub(super) fn read(reader: &mut Reader<'_>) -> Option<Self> {
        let no_proxy = reader.list("outbound.no_proxy", |text| Ok::<_, Infallible>(text.to_owned()));
        let proxy_resolves_names = reader.switch("outbound.proxy_resolves_names");
        let private_networks = reader.switch("outbound.private_networks");
        let allowed_hosts = reader.list("outbound.allowed_hosts", str::parse::<AllowedHost>);
        let ca = reader.path("outbound.ca")?;
        if let Some(ca) = &ca {
            check_certificates(reader, "outbound.ca", ca)?;
        }
        let proxies = match reader.secret("outbound.proxy")? {
            Some(proxy) if proxy.expose() == "none" => [None, None],
            Some(proxy) if is_http_proxy(&proxy) => [Some(proxy.clone()), Some(proxy)],
            Some(_) => {
                reader.reject(
                    "outbound.proxy",
                    "must be `none` or http://[USER:PASSWORD@]HOST:PORT, with the password percent-encoded",
                );
                return None;
            }
            None => [["HTTPS_PROXY", "https_proxy"], ["HTTP_PROXY", "http_proxy"]].map(|[upper, lower]| {
                reader.variable(&[upper, lower, "ALL_PROXY", "all_proxy"]).map(|url| Secret::new(&url))
            }),
        };
        let listed = Some(no_proxy?.join(",")).filter(|hosts| !hosts.is_empty());
        Some(Self {
            proxies,
            no_proxy: listed.or_else(|| reader.variable(&["NO_PROXY", "no_proxy"])).unwrap_or_default(),
            proxy_resolves_names: proxy_resolves_names?,
            ca,
            private_networks: private_networks?,
            allowed_hosts: allowed_hosts?,
        })
    }

    /// Logs whether a proxy is in use. An environment variable that was meant for other programs does not stop the node.
    pub fn log(&self) {
        if !self.proxies.iter().flatten().all(is_http_proxy) {
            tracing::warn!("ignoring a proxy variable that is not an http:// URL; set `outbound.proxy`");
        } else if self.proxies.iter().any(Option::is_some) {
            tracing::info!(no_proxy = self.no_proxy, "outbound HTTP uses a proxy");
        }
    }

    /// Returns the proxy, and the CAs of the system, of `outbound.ca` and of one feature's own file `ca`.
    ///
    /// # Errors
    /// If a file is unusable.
    pub fn egress(&self, ca: Option<&Path>) -> io::Result<Egress> {
        let mut roots = roots::system_and(ca)?;
        if let Some(ca) = &self.ca {
            roots::add_file(&mut roots, ca)?;
        }
        let [https, http] = self
            .proxies
            .each_ref()
            .map(|proxy| proxy.as_ref().filter(|it| is_http_proxy(it)).map_or("", Secret::expose));
        Ok(Egress { proxy: Proxy::new(https, http, &self.no_proxy, self.proxy_resolves_names), ..roots.into() })
    }

    /// Returns the options for URLs that clients and realms supply. `reach` applies while private networks are allowed.
    pub fn for_supplied_urls(&self, egress: Egress, reach: EgressPolicy) -> Options {
        let (reach, blocked_message) = match self.private_networks {
            true => (reach, "the host has only loopback or link-local addresses; see `compat.backchannel_to_loopback`"),
            false => (EgressPolicy::Public, "the host has no public address; name it in `outbound.allowed_hosts`"),
        };
        Options { reach, blocked_message, private_hosts: self.allowed_hosts.clone(), ..Options::trusting(egress) }
    }
}
