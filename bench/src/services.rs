//! The main job as it is deployed: three nodes, TLS everywhere, and 50 gateway checks for each token. Meanwhile tokens
//! are revoked and expire, rules change, and nodes take snapshots.

use std::net::SocketAddr;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use anyhow::{Context, Result};
use tokio::time::sleep;

use crate::chart;
use crate::http::{Conn, Failure};
use crate::load::{self, Load, Plan, Step, Worker};
use crate::machine::{percentile, thread_times};
use crate::mesh::{Mesh, Rule};
use crate::quorate::{NODES, Tls, token};
use crate::report::{Report, goal, short};
use crate::settings::Settings;

const CHECKS_PER_TOKEN: usize = 50;
/// One in so many replaced tokens is revoked. The others expire.
const REVOKED: usize = 11;
/// Connections of the open loop.
const CONNECTIONS: usize = 256;

/// A rule with its current token, and the one before, which no check uses any more.
struct Caller {
    rule: Rule,
    tokens: Mutex<(String, Option<String>)>,
}

impl Caller {
    fn tokens(&self) -> MutexGuard<'_, (String, Option<String>)> {
        self.tokens.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[derive(Clone)]
struct Traffic {
    nodes: Vec<SocketAddr>,
    host: SocketAddr,
    callers: Arc<[Caller]>,
    requests: Arc<AtomicUsize>,
}

/// What a connection has to do with a replaced token.
enum Revocation {
    Request(Rule, String),
    Verify(Rule, String),
}

struct Connection {
    traffic: Traffic,
    conn: Conn,
    pending: Option<Revocation>,
}

impl Load for Traffic {
    type Worker = Connection;
    const OPS: &'static [&'static str] = &["gateway checks", "tokens", "revocations"];

    async fn workers(&self, clients: &[usize]) -> Result<Vec<Connection>> {
        let mut workers = Vec::new();
        for node in self.nodes.iter().cycle().take(clients.len()) {
            let mut conn = Conn::new(*node);
            conn.open().await?;
            workers.push(Connection { traffic: self.clone(), conn, pending: None });
        }
        Ok(workers)
    }
}

impl Worker for Connection {
    type Harvest = ();

    async fn step(&mut self) -> Result<Step, Failure> {
        let Traffic { host, callers, requests, .. } = &self.traffic;
        let caller = |n: usize| callers.get(n % callers.len()).ok_or(Failure::Malformed("no callers"));
        let (op, request, status) = match self.pending.take() {
            Some(Revocation::Request(rule, token)) => {
                let request = rule.client.post(*host, "token/revoke", &format!("token={token}"));
                self.pending = Some(Revocation::Verify(rule, token));
                (2, request, 200)
            }
            Some(Revocation::Verify(rule, token)) => (0, rule.check(*host, &token), 401),
            None => match requests.fetch_add(1, Ordering::Relaxed) {
                n if n % (CHECKS_PER_TOKEN + 1) == 0 => {
                    let caller = caller(n / (CHECKS_PER_TOKEN + 1))?;
                    let new =
                        token(&self.conn.send(&caller.rule.token_request(*host)).await?, "access_token")?.to_owned();
                    let (current, former) = &mut *caller.tokens();
                    let unused = former.replace(std::mem::replace(current, new)).filter(|_| n % REVOKED == 0);
                    self.pending = unused.map(|token| Revocation::Request(caller.rule.clone(), token));
                    return Ok(Step::Done(1));
                }
                n => {
                    // Pseudo-random, so that each token reaches all nodes.
                    let caller = caller(n.wrapping_mul(0x9E37_79B9) >> 7)?;
                    (0, caller.rule.check(*host, &caller.tokens().0), 200)
                }
            },
        };
        let response = self.conn.send(&request).await?;
        if response.status == status { Ok(Step::Done(op)) } else { Err(Failure::refused(&response)) }
    }

    fn harvest(self) {}
}

fn format_of(api: usize) -> &'static str {
    if api.is_multiple_of(2) { "jwt" } else { "opaque" }
}

/// Changes the rules of one API every second. Returns only after an error.
async fn change_rules(mesh: &Mesh, apis: usize) -> Result<()> {
    for scopes in [&["read", "write"][..], &["read"]].into_iter().cycle() {
        for api in 0..apis {
            sleep(Duration::from_secs(1)).await;
            mesh.declare(api, format_of(api), scopes).await?;
        }
    }
    Ok(())
}

/// Returns p50, p99, p99.9 and the maximum, in milliseconds.
fn latencies(mut samples: Vec<u32>) -> [f64; 4] {
    samples.sort_unstable();
    [0.5, 0.99, 0.999, 1.0].map(|p| f64::from(percentile(&samples, p)) / 1e3)
}

/// Measures the closed loop, and the processor time of the leader's threads in it.
async fn throughput(mesh: &Mesh, traffic: &Arc<Traffic>, settings: &Settings, report: &mut Report) -> Result<f64> {
    let plan = Plan { warmup: Duration::ZERO, measure: settings.measure * 4, ..settings.plan(mesh.cluster.pids()) };
    load::run(traffic.clone(), &settings.plan(Vec::new())).await?.rate()?;
    let leader = *mesh.cluster.pids().get(mesh.cluster.leader().await?).context("no leader")?;
    let (before, run) = (thread_times(leader), load::run(traffic.clone(), &plan).await?);
    let (rate, requests) = (run.rate()?, run.requests() as f64);
    let row = format!("{rate:.0} | {:.0} | {:.0}", run.cpu.servers * 1e6 / requests, run.cpu.client * 1e6 / requests);
    report.table("The main job, closed loop", "req/s | CPU µs, nodes | CPU µs, load generator", &[row])?;
    let threads = thread_times(leader).into_iter().filter_map(|(id, (name, nanos))| {
        let micros = (nanos - before.get(&id)?.1) as f64 / 1e3 / requests;
        (micros > 0.05).then(|| format!("{} | {}", name.replace('|', " "), short(micros)))
    });
    report.table(
        "Threads of the leader",
        "thread | CPU µs per request of the cluster",
        &threads.collect::<Vec<_>>(),
    )?;
    Ok(rate)
}

async fn measure(mesh: &Mesh, traffic: Arc<Traffic>, settings: &Settings, report: &mut Report) -> Result<()> {
    let most = throughput(mesh, &traffic, settings, report).await?;
    let (plan, mut curve) = (Plan { clients: CONNECTIONS, ..settings.plan(mesh.cluster.pids()) }, Vec::new());
    for share in [0.1, 0.25, 0.5, 0.75, 0.9, 1.0] {
        let run = load::run_at(traffic.clone(), &plan, Some(most * share)).await?;
        let [p50, p99, p999, _] = latencies(run.samples.concat());
        curve.push((run.rate()?, [p50, p99, p999]));
    }
    let rows: Vec<_> = curve.iter().map(|(rate, ms)| format!("{rate:.0} | {}", ms.map(short).join(" | "))).collect();
    report.table("Latency against request rate", "req/s | p50 ms | p99 ms | p99.9 ms", &rows)?;
    if let Some(stem) = &settings.out {
        std::fs::write(stem.with_extension("svg"), chart::latency(&curve))?;
    }

    // The log of this load is too small to cause a snapshot.
    let snapshots = async {
        for node in 0..NODES {
            sleep(settings.long / 4).await;
            mesh.cluster.back_up(node).await?;
        }
        Ok(())
    };
    let plan = Plan { measure: settings.long, ..plan };
    let (run, ()) = tokio::try_join!(load::run_at(traffic, &plan, Some(most / 2.0)), snapshots)?;
    let row = |(name, samples): (&str, Vec<u32>)| {
        let (rate, ms @ [p50, _, p999, max]) = (samples.len() as f64 / run.secs, latencies(samples));
        let goals = [goal("p99.9 ≤ 10 × p50", p999 <= 10.0 * p50), goal("max ≤ 100 ms", max <= 100.0)];
        format!("{name} | {rate:.0} | {} | {}", ms.map(short).join(" | "), goals.join("; "))
    };
    let rows: Vec<_> =
        Traffic::OPS.iter().copied().zip(run.samples.clone()).chain([("all", run.samples.concat())]).map(row).collect();
    report.table(
        "Open loop at half of the throughput",
        "requests | req/s | p50 ms | p99 ms | p99.9 ms | max ms | goals",
        &rows,
    )?;
    let [nodes, generator] = [run.cpu.servers, run.cpu.client].map(|secs| secs * 1e6 / run.requests() as f64);
    let row = format!("{:.0} | {nodes:.0} | {generator:.0}", 100.0 * (1.0 - run.cpu.idle_share));
    report.table("Processor time in that loop", "cores busy, % | CPU µs, nodes | CPU µs, load generator", &[row])?;
    run.rate().map(drop)
}

pub async fn run(settings: &Settings, report: &mut Report) -> Result<()> {
    let mesh = Mesh::start(settings.binary()?, settings, Tls::PeersAndClients).await?;
    for api in 0..settings.services {
        mesh.declare(api, format_of(api), &["read"]).await?;
    }
    let callers = mesh.rules.iter().cloned().zip(mesh.tokens(&mesh.rules).await?);
    let callers = callers.map(|(rule, token)| Caller { rule, tokens: Mutex::new((token, None)) }).collect();
    let traffic =
        Traffic { nodes: mesh.cluster.addresses(), host: mesh.cluster.first()?, callers, requests: Arc::default() };
    tokio::select! {
        measured = measure(&mesh, Arc::new(traffic), settings, report) => measured,
        failed = change_rules(&mesh, settings.services) => failed,
    }
}
