//! Where an API is served.

use super::{document::Document, options::FromOpenApi};
use quorate_policy::api::{Api, MAX_HOSTS, host_key};
use serde_json::{Value, json};
use std::{collections::BTreeSet, iter, net::IpAddr};

/// Maximum number of URLs that the variables of a server give.
const MAX_URLS: usize = 64;

/// Hosts and base path of an API.
#[derive(Clone)]
pub(super) struct Place {
    pub hosts: Vec<String>,
    /// Without a final slash.
    pub base_path: String,
    /// The hosts of the document's servers.
    pub server_hosts: Vec<String>,
    /// Path of the document's first server.
    pub server_path: String,
    /// The start of an operation's whole path that `base_path` and `route_prefix` replace.
    replaced: String,
    /// The part of it which cannot be a base path, and so goes in front of each route.
    route_prefix: String,
}

impl Place {
    /// Returns the path of an operation below the base path; `None` if its own `server` is elsewhere.
    pub fn path_of(&self, server: Option<&Server>, path: &str) -> Option<String> {
        let start = server.map_or(&self.server_path, |server| &server.path);
        let whole = format!("{start}/{}", path.trim_start_matches('/'));

        match whole.strip_prefix(&self.replaced)? {
            "" => Some(format!("{}/", self.route_prefix)),
            below => below.starts_with('/').then(|| format!("{}{below}", self.route_prefix)),
        }
    }

    /// Returns the place with another base path, at which each operation keeps its whole path.
    pub fn with_base_path(&self, path: &str) -> Self {
        Self { base_path: path.to_owned(), replaced: path.to_owned(), route_prefix: String::new(), ..self.clone() }
    }
}

/// URL of a server.
pub(super) struct Server {
    host: Option<String>,
    /// Without a final slash.
    path: String,
}

impl Server {
    /// Reads a Server Object, with each value of its variables. The first has their defaults, and a variable without a
    /// value stays a parameter. There is none without a `url`.
    pub fn all_of(server: &Value) -> Vec<Self> {
        let text = |value: &Value| value.as_str().map(str::to_owned).or_else(|| Some(value.as_number()?.to_string()));
        let mut urls = Vec::from_iter(server["url"].as_str().map(|url| url.trim().to_owned()));

        for (name, variable) in server["variables"].as_object().into_iter().flatten() {
            let Some(default) = text(&variable["default"]) else { continue };
            let listed = variable["enum"].as_array().into_iter().flatten().filter_map(text);
            let values: Vec<String> =
                iter::once(default.clone()).chain(listed.filter(|value| *value != default)).collect();

            let placeholder = &format!("{{{name}}}");
            let filled = values.iter().flat_map(|value| urls.iter().map(move |url| url.replace(placeholder, value)));
            urls = filled.take(MAX_URLS).collect();
        }
        urls.iter().map(|url| Self::parse(url)).collect()
    }

    fn parse(url: &str) -> Self {
        let after_scheme =
            url.split_once("//").filter(|(scheme, _)| scheme.is_empty() || scheme.ends_with(':')).map(|(_, rest)| rest);
        // People leave out the scheme, and write a variable for the whole origin.
        let without_scheme = Some(url)
            .filter(|url| url.split('/').next().is_some_and(|first| first.trim_matches('.').contains(['.', ':', '{'])));
        let (authority, path) = match after_scheme.or(without_scheme) {
            Some(rest) => rest.split_at(rest.find('/').unwrap_or(rest.len())),
            None => ("", url.trim_start_matches('.')),
        };
        Self { host: host_key(authority), path: normalized(path) }
    }
}

/// Returns a path with one slash before each segment, and none at the end.
pub(super) fn normalized(path: &str) -> String {
    let path = path.split(['?', '#']).next().unwrap_or_default();
    path.split('/').filter(|segment| !segment.is_empty()).flat_map(|segment| ["/", segment]).collect()
}

/// Every developer's document has such a host, so it identifies no API.
fn is_local(host: &str) -> bool {
    host == "localhost"
        || host.trim_matches(['[', ']']).parse().is_ok_and(|ip: IpAddr| ip.is_loopback() || ip.is_unspecified())
}

/// Returns the place that the options and the document's servers give.
pub(super) fn place(document: &Document<'_>, options: &FromOpenApi) -> Result<Place, String> {
    let root = &document.root;
    let servers: Vec<(String, Server)> = match &root["servers"] {
        Value::Array(servers) => {
            let mut all = Vec::new();
            for (index, server) in servers.iter().enumerate() {
                let field = format!("servers[{index}]");
                let urls = Server::all_of(server);
                if urls.is_empty() {
                    return Err(document.error(&field, "needs a `url`"));
                }
                all.extend(urls.into_iter().map(|url| (field.clone(), url)));
            }
            all
        }
        Value::Null => {
            let (host, path) =
                (root["host"].as_str().and_then(host_key), normalized(root["basePath"].as_str().unwrap_or_default()));
            vec![("basePath".to_owned(), Server { host, path })]
        }
        _ => return Err(document.error("servers", "must be a list")),
    };
    let server_path = servers.first().map(|(_, server)| server.path.clone()).unwrap_or_default();
    let mut hosts = options.hosts.clone();
    for (field, server) in servers.iter().filter(|_| options.hosts.is_empty()) {
        match server.host.as_ref().filter(|host| !is_local(host) && !hosts.contains(host)) {
            _ if server.path != server_path => {
                document.note(field, "Left out: a server with another path than the first; see --base-path")
            }
            Some(_) if hosts.len() == MAX_HOSTS => {
                document.note(field, "Left out: a server beyond the limit of hosts; see --host")
            }
            host => hosts.extend(host.cloned()),
        }
    }
    let is_base_path = |path: &str| Api::parse("a", &json!({"scopes": ["a"], "basePath": format!("{path}/")})).is_ok();
    let ends = server_path.match_indices('/').map(|(at, _)| at).chain([server_path.len()]);
    let (base, rest) =
        server_path.split_at(ends.rev().find(|end| is_base_path(&server_path[..*end])).unwrap_or_default());
    let (base_path, route_prefix) = match &options.settings.base_path {
        Some(path) => (normalized(path), String::new()),
        None => (base.to_owned(), rest.to_owned()),
    };

    let named: BTreeSet<&String> = servers.iter().filter_map(|(_, server)| server.host.as_ref()).collect();
    let server_hosts = named.into_iter().filter(|host| !is_local(host)).cloned().collect();
    Ok(Place { hosts, base_path, server_hosts, replaced: server_path.clone(), server_path, route_prefix })
}
