//! Where an API is served.

use super::{FromOpenApi, document::Document};
use quorate_policy::api::{Api, MAX_HOSTS, host_key};
use serde_json::{Value, json};
use std::net::IpAddr;

/// Hosts and base path of an API.
pub(super) struct Place {
    pub hosts: Vec<String>,
    /// Without a final slash.
    pub base_path: String,
    /// Path of the document's first server, which `base_path` replaces.
    pub server_path: String,
    /// The part of that path which cannot be a base path, and so goes in front of each route.
    pub route_prefix: String,
}

/// URL of a server.
pub(super) struct Server {
    host: Option<String>,
    /// Without a final slash.
    pub path: String,
}

impl Server {
    /// Reads a Server Object. A variable gets its default; one without a default stays a parameter.
    pub fn parse(server: &Value) -> Option<Self> {
        let mut url = server["url"].as_str()?.trim().to_owned();
        for (name, variable) in server["variables"].as_object().into_iter().flatten() {
            let default = variable["default"]
                .as_str()
                .map(str::to_owned)
                .or_else(|| Some(variable["default"].as_number()?.to_string()));
            url = default.map_or_else(|| url.clone(), |default| url.replace(&format!("{{{name}}}"), &default));
        }
        let after_scheme =
            url.split_once("//").filter(|(scheme, _)| scheme.is_empty() || scheme.ends_with(':')).map(|(_, rest)| rest);
        // People leave out the scheme, and write a variable for the whole origin.
        let without_scheme = Some(url.as_str())
            .filter(|url| url.split('/').next().is_some_and(|first| first.trim_matches('.').contains(['.', ':', '{'])));
        let (authority, path) = match after_scheme.or(without_scheme) {
            Some(rest) => rest.split_at(rest.find('/').unwrap_or(rest.len())),
            None => ("", url.trim_start_matches('.')),
        };
        Some(Self { host: host_key(authority), path: normalized(path) })
    }
}

/// Returns a path with one slash before each segment, and none at the end.
fn normalized(path: &str) -> String {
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
            let parse = |(index, server)| {
                let field = format!("servers[{index}]");
                Server::parse(server)
                    .ok_or_else(|| document.error(&field, "needs a `url`"))
                    .map(|server| (field, server))
            };
            servers.iter().enumerate().map(parse).collect::<Result<_, _>>()?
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
    let (base_path, route_prefix) = match &options.base_path {
        Some(path) => (normalized(path), String::new()),
        None => (base.to_owned(), rest.to_owned()),
    };
    Ok(Place { hosts, base_path, server_path, route_prefix })
}
