//! What large APIs behind a shared gateway cost: a check with 5 000 routes, found by its host, against a small API that
//! the gateway names.

use std::sync::Arc;

use anyhow::Result;
use serde_json::json;

use crate::comparison::Comparison;
use crate::exchange::{Exchange, Exchanges};
use crate::http::request;
use crate::mesh::{Mesh, Rule};
use crate::quorate::Tls;
use crate::report::Report;
use crate::settings::Settings;

const ROUTES: usize = 5000;

/// Number of APIs that have that many routes, and get the load. The others have two.
const LARGE_APIS: usize = 10;

/// Number of routes that each client calls.
const ROUTES_PER_CLIENT: usize = 100;

fn host(api: usize) -> String {
    format!("api{api}.example.com")
}

/// Returns the path of a route, with `values` for its two parameters.
fn path(route: usize, values: [&str; 2]) -> String {
    format!("/area{}/{}/kind{}/{}/detail{}", route / 100, values[0], route / 5 % 20, values[1], route % 5)
}

/// Declares all APIs, and returns checks of the first ones. Without `is_large`, any release accepts the declarations.
async fn checks(mesh: &Mesh, settings: &Settings, format: &str, is_large: bool) -> Result<Arc<Exchanges>> {
    for api in 0..settings.services {
        let access = mesh.rules.iter().filter(|rule| rule.api == api);
        let route = |n| json!({"methods": ["GET"], "path": path(n, ["{a}", "{b}"]), "scopes": ["read"]});
        let routes = match is_large && api < LARGE_APIS {
            true => (0..ROUTES).map(route).collect(),
            false => json!([
                {"methods": ["POST"], "path": "/items/*", "scopes": ["write"]},
                {"methods": ["GET"], "path": "/items/*", "scopes": ["read"]},
            ]),
        };
        let access: Vec<_> = access.map(|rule| json!({"client": rule.client.id, "scopes": ["read"]})).collect();
        let mut body = json!({"scopes": ["read", "write"], "access": access, "routes": routes, "tokenFormat": format});
        if let Some(fields) = body.as_object_mut().filter(|_| is_large) {
            fields.insert("hosts".into(), json!([host(api)]));
        }
        mesh.cluster.send("PUT", &format!("apis/api{api}"), &body).await?;
    }
    let rules: Vec<Rule> = mesh.rules.iter().filter(|rule| rule.api < LARGE_APIS).cloned().collect();
    let (node, tokens) = (mesh.cluster.first()?, mesh.tokens(&rules).await?);
    let check = |n: usize, rule: &Rule, token: &str| {
        let headers = [
            &format!("Authorization: Bearer {token}"),
            "X-Forwarded-Method: GET",
            "X-Forwarded-Proto: https",
            &format!("X-Forwarded-Host: {}", host(rule.api)),
            &format!("X-Forwarded-Uri: {}?fields=count", path(n * 37 % ROUTES, ["acme", "7"])),
        ];
        if is_large {
            request("GET", "/am/oauth2/gateway/forward-auth", node, &headers, "")
        } else {
            rule.check(node, token)
        }
    };
    let callers = rules.iter().zip(&tokens).cycle().take(rules.len() * ROUTES_PER_CLIENT);
    let requests = callers.enumerate().map(|(n, (rule, token))| Exchange::ok(check(n, rule, token), ""));
    Ok(Exchanges::repeating(&mesh.cluster.addresses(), requests))
}

pub async fn run(settings: &Settings, report: &mut Report) -> Result<()> {
    let (binary, mut table) = (settings.binary()?, Comparison::new(settings));
    let large = Mesh::start(binary, settings, Tls::Peers).await?;
    let small = Mesh::start(settings.baseline.as_deref().unwrap_or(binary), settings, Tls::Peers).await?;
    for format in ["jwt", "opaque"] {
        let (own, baseline) =
            (checks(&large, settings, format, true).await?, checks(&small, settings, format, false).await?);
        table.add(&format!("{format}: {ROUTES} routes, by host ÷ 2 routes, by name"), &own, &baseline, 0.9).await?;
    }
    table.finish("Large APIs", report)
}
