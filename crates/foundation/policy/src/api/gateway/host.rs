//! The hosts at which an API is served.

use super::parse_base_path;
use crate::api::field::{Field, Result, distinct};
use crate::api::wire;
use std::{net::Ipv6Addr, sync::Arc};

/// Maximum number of hosts of an API.
pub const MAX_HOSTS: usize = 20;

/// Start of a name that stands for any first label.
const WILDCARD: &str = "*.";

/// An entry of `hosts`.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct ApiHost {
    /// Name in lower case, without a port. A first label `*` stands for exactly one label.
    pub name: Arc<str>,
    /// Base path that replaces the API's at this host, without a final slash; empty for `/`.
    pub base_path: Option<Box<str>>,
}

impl ApiHost {
    pub(super) fn parse_list(field: &Field<'_>) -> Result<Vec<Self>> {
        let hosts = field.list(MAX_HOSTS, Self::parse)?;

        // Read again, so that the error names the entry.
        field.list(MAX_HOSTS, |entry| {
            let host = Self::parse(entry)?;
            match hosts.iter().find(|first| first.name == host.name) {
                Some(first) if *first != host => {
                    entry.invalid(format!("an earlier entry gives `{}` another base path; keep one", host.name))
                }
                _ => Ok(()),
            }
        })?;

        Ok(distinct(hosts))
    }

    fn parse(field: &Field<'_>) -> Result<Self> {
        if !field.value.is_object() {
            return Ok(Self { name: parse_name(field)?, base_path: None });
        }

        field.object(wire::fields::<wire::HostWithBasePath>(), &[])?;
        let name = parse_name(&field.member("host"))?;
        let base_path = field.restriction("basePath", "use the basePath of the API")?.optional();

        Ok(Self { name, base_path: base_path.map(|field| parse_base_path(&field)).transpose()? })
    }

    pub(super) fn to_wire(&self) -> wire::Host {
        let host = self.name.clone();
        let base_path = match self.base_path.as_deref() {
            None => return wire::Host::Name(host),
            Some("") => "/",
            Some(base_path) => base_path,
        };

        wire::Host::WithBasePath(wire::HostWithBasePath { host, base_path: Some(base_path.into()) })
    }

    /// Whether its first label is `*`.
    pub fn is_wildcard(&self) -> bool {
        self.name.starts_with(WILDCARD)
    }

    /// Whether it stands for a [host](host_key).
    pub fn matches(&self, host: &str) -> bool {
        let is_below = |domain: &str| host.split_once('.').is_some_and(|(_, parent)| parent == domain);

        *self.name == *host || self.name.strip_prefix(WILDCARD).is_some_and(is_below)
    }

    /// Returns the name of the wildcard that could stand for a [host](host_key); `None` if `host` is a wildcard itself,
    /// or if no wildcard can stand for it.
    pub fn wildcard_for(host: &str) -> Option<String> {
        let (label, domain) = host.split_once('.')?;

        (label != "*" && can_have_wildcard(domain)).then(|| [WILDCARD, domain].concat())
    }
}

/// Returns the form in which hosts are compared: in lower case, without port and final dot. Gateways choose a backend
/// without the port, so a port must not select an API either. Returns `None` if `authority` is not a host.
pub fn host_key(authority: &str) -> Option<String> {
    let is_port = |port: &str| port.bytes().all(|byte| byte.is_ascii_digit());
    let host = authority.rsplit_once(':').filter(|(_, port)| is_port(port)).map_or(authority, |(host, _)| host);
    if let Some(address) = host.strip_prefix('[') {
        return Some(format!("[{}]", address.strip_suffix(']')?.parse::<Ipv6Addr>().ok()?));
    }
    let name = host.strip_suffix('.').unwrap_or(host);
    let is_label =
        |label: &str| !label.is_empty() && label.bytes().all(|b| b.is_ascii_alphanumeric() || b"-_".contains(&b));
    (name.len() <= 253 && name.split('.').all(is_label)).then(|| name.to_ascii_lowercase())
}

/// Whether a name is below a top-level domain, and is not the end of an IP address.
fn can_have_wildcard(domain: &str) -> bool {
    domain.rsplit_once('.').is_some_and(|(_, last)| !last.bytes().all(|byte| byte.is_ascii_digit()))
}

fn parse_name(field: &Field<'_>) -> Result<Arc<str>> {
    let text = field.text()?;
    let (prefix, authority) = text.strip_prefix(WILDCARD).map_or(("", text), |domain| (WILDCARD, domain));

    if authority.contains('*') {
        return field.invalid("a wildcard must be the whole first label, as in *.tenants.example.com");
    }
    let Some(host) = host_key(authority) else {
        return field.invalid(
            "must be a host name in ASCII, such as stock.example.com, without scheme or path; for a path, write \
             {host: api.example.com, basePath: /stock}",
        );
    };
    if authority.contains(':') && !authority.ends_with(']') {
        return field.invalid(format!("a host stands for all its ports; write `{prefix}{host}`"));
    }
    if !prefix.is_empty() && !can_have_wildcard(&host) {
        return field.invalid("a wildcard needs a domain of at least two labels, as in *.example.com");
    }

    Ok([prefix, &host].concat().into())
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{Value, json};

    fn parsed(hosts: &Value) -> Result<Vec<ApiHost>> {
        ApiHost::parse_list(&Field::root(&json!({"hosts": hosts})).member("hosts"))
    }

    #[test]
    fn hosts_are_compared_without_case_port_and_final_dot() {
        for authority in ["stock.example.com", "Stock.Example.com.", "stock.example.com:8443", "stock.example.com:"] {
            assert_eq!(host_key(authority).as_deref(), Some("stock.example.com"), "{authority}");
        }
        assert_eq!(host_key("[0:0::1]:80").as_deref(), Some("[::1]"));
        for authority in ["", "a@b", "a:b", "a/b", "a, b", "a..", "*.a", "[::1", "a:1:2"] {
            assert_eq!(host_key(authority), None, "{authority}");
        }
    }

    #[test]
    fn a_wildcard_stands_for_exactly_one_label() {
        let wildcard = parsed(&json!(["*.Tenants.example.com."])).unwrap().remove(0);

        assert!(wildcard.matches("a.tenants.example.com"));
        assert_eq!(ApiHost::wildcard_for("a.tenants.example.com").as_deref(), Some(&*wildcard.name));
        for host in ["tenants.example.com", "a.b.tenants.example.com", "a.xtenants.example.com"] {
            assert!(!wildcard.matches(host), "{host}");
        }
        for host in ["localhost", "example.com", "10.0.0.1", "*.example.com"] {
            assert_eq!(ApiHost::wildcard_for(host), None, "{host}");
        }
    }

    #[test]
    fn entries_keep_their_form() {
        let hosts = json!(["a.internal", {"host": "b.example.com", "basePath": "/b"}, {"host": "c", "basePath": "/"}]);

        assert_eq!(parsed(&hosts).unwrap().iter().map(|host| wire::to_json(&host.to_wire())).collect::<Value>(), hosts);
        assert_eq!(parsed(&json!(["a", {"host": "A"}])), parsed(&json!(["a"])));
    }

    #[test]
    fn errors_name_the_entry() {
        for name in ["*", "*.com", "*.0.0.1", "*.[::1]", "a.*.example.com", "a*.example.com", "*.*.example.com", "a/b"]
        {
            assert_eq!(parsed(&json!(["a", name])).unwrap_err().field, "hosts[1]", "{name}");
        }
        for (entry, field) in [
            (json!({"basePath": "/b"}), "hosts[1].host"),
            (json!({"host": "b", "basePath": null}), "hosts[1].basePath"),
            (json!({"host": "b", "basePath": "/../b"}), "hosts[1].basePath"),
            (json!({"host": "b", "path": "/b"}), "hosts[1].path"),
            (json!({"host": "a", "basePath": "/b"}), "hosts[1]"),
        ] {
            assert_eq!(parsed(&json!(["a", entry])).unwrap_err().field, field);
        }
    }
}
