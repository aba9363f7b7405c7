//! Requests through nginx, with the configuration that Quorate ships. Only the authorizer differs between the loads.

use std::net::SocketAddr;
use std::path::Path;
use std::process::Command;

use anyhow::{Context, Result, anyhow, ensure};
use serde_json::Value;
use tempfile::TempDir;

use crate::comparison::Comparison;
use crate::exchange::{Exchange, Exchanges};
use crate::http::{Conn, request};
use crate::mesh::Mesh;
use crate::peer::started;
use crate::process::{Process, free_addresses};
use crate::quorate::Tls;
use crate::report::Report;
use crate::settings::Settings;

const SHIPPED: &str = include_str!("../../deploy/gateways/nginx.conf");

/// Starts one nginx process for each core. They share the port, and have no master whose workers could outlive the run.
async fn nginx(dir: &Path, config: &str, address: SocketAddr) -> Result<Vec<Process>> {
    let (file, mut processes) = (dir.canonicalize()?.join(format!("{}.conf", address.port())), Vec::new());
    let config = config
        .replace("listen 127.0.0.1:8000", &format!("listen {address} reuseport"))
        .replace("access_log access.log", "access_log off");
    std::fs::write(&file, format!("daemon off; master_process off; {config}"))?;
    for _ in 0..std::thread::available_parallelism()?.get() {
        processes.push(
            started(
                "nginx",
                Command::new("nginx").args(["-e", "stderr", "-p"]).arg(dir).arg("-c").arg(&file),
                address,
                dir,
            )
            .await?,
        );
    }
    Ok(processes)
}

fn gateway(api: SocketAddr, authorizers: &[SocketAddr], path: &str) -> String {
    let config =
        SHIPPED.replace("127.0.0.1:9000", &api.to_string()).replace("/am/oauth2/apis/stock/forward-auth", path);
    (8080..=8082)
        .zip(authorizers.iter().cycle())
        .fold(config, |config, (port, to)| config.replace(&format!("127.0.0.1:{port}"), &to.to_string()))
}

pub async fn run(settings: &Settings, report: &mut Report) -> Result<()> {
    let (mesh, work) = (
        Mesh::start(settings.binary()?, settings, Tls::Peers).await?,
        TempDir::with_prefix_in("nginx-", &settings.work)?,
    );
    let (dir, cluster) = (work.path(), &mesh.cluster);
    let [api, proxy, by_quorate, by_no_op, by_proxy] =
        free_addresses(5)?.try_into().map_err(|_| anyhow!("no free ports"))?;

    let discovery = cluster.reads_as_admin(cluster.first()?, "/am/oauth2/.well-known/openid-configuration");
    let discovery = cluster.ask(cluster.first()?, &discovery).await?;
    let mut command = Command::new("oauth2-proxy");
    command.args([
        "--provider=oidc",
        "--client-id=api0",
        "--client-secret=unused",
        "--cookie-secret=0123456789abcdef0123456789abcdef",
    ]);
    command.args([
        "--skip-jwt-bearer-tokens",
        "--email-domain=*",
        "--oidc-email-claim=sub",
        "--skip-claims-from-profile-url",
    ]);
    command.args(["--request-logging=false", "--auth-logging=false", "--http-address", &proxy.to_string()]);
    command.args(["--oidc-issuer-url", discovery.get("issuer").and_then(Value::as_str).context("no issuer")?]);
    let _proxy = started("oauth2-proxy", &mut command, proxy, dir).await.context("oauth2-proxy must be on the PATH")?;
    let _servers = [
        // The API, which is also the no-op authorizer.
        nginx(dir, &SHIPPED.replace("auth_request /_quorate;", "return 200;"), api).await?,
        nginx(dir, &gateway(api, &cluster.addresses(), "/am/oauth2/apis/api0/forward-auth"), by_quorate).await?,
        nginx(dir, &gateway(api, &[api], "/"), by_no_op).await?,
        nginx(dir, &gateway(api, &[proxy], "/oauth2/auth"), by_proxy).await?,
    ];

    let call = |token: &str| request("GET", "/items/7", api, &[&format!("Authorization: Bearer {token}")], "");
    for gateway in [by_quorate, by_proxy] {
        ensure!(
            matches!(Conn::new(gateway).send(&call("invalid")).await?.status, 401 | 403),
            "a gateway accepts any token"
        );
    }
    let rules: Vec<_> =
        mesh.rules.iter().filter(|rule| rule.api == 0).cycle().take(mesh.rules.len()).cloned().collect();
    let (mut table, mut offline) = (Comparison::new(settings), None);
    for format in ["jwt", "opaque"] {
        mesh.declare(0, format, &["read"]).await?;
        let tokens = mesh.tokens(&rules).await?;
        let through =
            |gateway| Exchanges::repeating(&[gateway], tokens.iter().map(|token| Exchange::ok(call(token), "")));
        table.add(&format!("{format} ÷ no-op authorizer"), &through(by_quorate), &through(by_no_op), 0.6).await?;
        let offline = offline.get_or_insert_with(|| through(by_proxy));
        table.add(&format!("{format} ÷ oauth2-proxy with JWTs"), &through(by_quorate), offline, 1.0).await?;
    }
    table.finish("Through nginx", report)
}
