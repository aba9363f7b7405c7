//! Three nodes with the memory budget of a 512 MiB container: all clients return after a restart, and one floods them.

use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use anyhow::{Result, ensure};
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use serde_json::json;

use crate::exchange::{Exchange, Exchanges, each_once};
use crate::http::{Conn, Failure};
use crate::load::{self, Load, Plan, Step, Worker, latencies};
use crate::machine::peak_resident;
use crate::quorate::{Cluster, ISSUE, NODES, OAuthClient, READY_LIMIT};
use crate::report::{Ratio, Report, short};
use crate::settings::Settings;

/// Returns a public key (RFC 7517 A.1) with a long id of its own, so that tokens share no memory.
fn large_key(n: usize) -> String {
    let jwk = json!({
        "kty": "EC", "crv": "P-256", "kid": format!("{n:k<2800}"),
        "x": "MKBCTNIcKUSDii11ySs3526iDZ8AiTo7Tu6KPAqv7D4", "y": "4Etl6SRW2YiLUrN5vfvVHuhp7x8PxltmWWlbbM4IFyM",
    });
    URL_SAFE_NO_PAD.encode(json!({"jwk": jwk}).to_string())
}

/// One client that requests tokens with a new large key each, and ignores `Retry-After`.
#[derive(Clone)]
struct Flood {
    nodes: Vec<SocketAddr>,
    host: SocketAddr,
    client: OAuthClient,
    keys: Arc<AtomicUsize>,
}

impl Load for Flood {
    type Worker = Connection;
    const OPS: &'static [&'static str] = &["issued", "rejected with 429"];

    async fn workers(&self, clients: &[usize]) -> Result<Vec<Connection>> {
        let nodes = self.nodes.iter().cycle().take(clients.len());
        Ok(nodes.map(|node| Connection { flood: self.clone(), conn: Conn::new(*node) }).collect())
    }
}

struct Connection {
    flood: Flood,
    conn: Conn,
}

impl Worker for Connection {
    type Harvest = ();

    async fn step(&mut self) -> Result<Step, Failure> {
        let Flood { host, client, keys, .. } = &self.flood;
        let form = format!("{ISSUE}&cnf_key={}", large_key(keys.fetch_add(1, Ordering::Relaxed)));
        let response = self.conn.send(&client.post(*host, "access_token", &form)).await?;
        match response.status {
            200 if response.contains(b"access_token") => Ok(Step::Done(0)),
            429 if response.contains(b"limits.client_bytes") => Ok(Step::Done(1)),
            _ => Err(Failure::refused(&response)),
        }
    }

    fn harvest(self) {}
}

pub async fn run(settings: &Settings, report: &mut Report) -> Result<()> {
    let budget = [("QUORATE_LIMITS_STATE_BYTES", (192 << 20).to_string())];
    let mut cluster = Cluster::start_with(settings.binary()?, &settings.work, NODES, &budget).await?;
    let (host, nodes, mut clients) = (cluster.first()?, cluster.addresses(), Vec::new());
    let token =
        |client: &OAuthClient, form: &str| Exchange::ok(client.post(host, "access_token", form), "access_token");
    for n in 0..settings.services {
        clients.push(token(&cluster.register(&format!("service{n}")).await?, ISSUE));
    }
    let (greedy, modest, mut times) =
        (cluster.register("greedy").await?, Exchanges::repeating(&nodes, clients), Vec::new());
    for _ in 0..settings.runs {
        cluster.kill(&[0, 1, 2])?;
        cluster.restart(&[0, 1, 2], READY_LIMIT).await?;
        let round = || each_once(modest.shares.clone(), settings.services, settings.threads);
        times.push((round().await?, round().await?));
    }
    let mut rows = Vec::from_iter(
        Ratio::of(times).map(|ratio| format!("time for all clients' tokens, after a restart ÷ warm | {ratio}")),
    );

    let flood = Arc::new(Flood { nodes, host, client: greedy, keys: Arc::default() });
    let plan = Plan { warmup: Duration::ZERO, measure: settings.long, ..settings.plan(cluster.pids()) };
    let (flood, others) = tokio::try_join!(load::run(flood, &plan), load::run_at(modest, &plan, Some(50.0)))?;
    for (outcome, samples) in Flood::OPS.iter().zip(&flood.samples) {
        rows.push(format!("tokens of the flooding client, {outcome} | {}", samples.len()));
    }
    let [p50, p99, _, max] = latencies(others.samples.concat()).map(short);
    rows.push(format!("latency of the other clients: p50, p99, max, in ms | {p50}, {p99}, {max}"));
    rows.push(format!("errors of the other clients | {} in {}", others.errors, others.requests()));
    rows.push(format!(
        "peak resident memory, MiB | {}",
        cluster.pids().into_iter().filter_map(peak_resident).max().unwrap_or(0) >> 20
    ));
    report.table("Overload", "what | measured", &rows)?;
    flood.rate()?;
    others.rate()?;
    ensure!(
        flood.samples.iter().all(|samples| !samples.is_empty()),
        "the flooding client did not reach its quota; raise --minutes"
    );
    Ok(())
}
