//! The main job as it is deployed: three nodes, TLS everywhere, and 50 gateway checks for each token. Meanwhile tokens
//! are revoked and expire, rules change, and nodes take snapshots.

mod baseline;
pub mod traffic;

use std::time::Duration;

use anyhow::{Context, Result};
use tokio::time::sleep;

use crate::chart;
use crate::load::{self, Load, Plan, latencies};
use crate::machine::thread_times;
use crate::quorate::NODES;
use crate::report::{Report, goal, short};
use crate::settings::Settings;
use traffic::{Deployment, Traffic};

/// Connections of the open loop.
const CONNECTIONS: usize = 256;

/// Measures the closed loop, and the processor time of the leader's threads in it.
async fn throughput(deployment: &Deployment, settings: &Settings, report: &mut Report) -> Result<f64> {
    let Deployment { mesh, traffic, .. } = deployment;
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

async fn measure(deployment: &Deployment, settings: &Settings, report: &mut Report) -> Result<()> {
    let Deployment { mesh, traffic, .. } = deployment;
    let most = throughput(deployment, settings, report).await?;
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
    let (run, ()) = tokio::try_join!(load::run_at(traffic.clone(), &plan, Some(most / 2.0)), snapshots)?;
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
    let own = Deployment::start(settings.binary()?, settings).await?;
    let measured = async {
        match &settings.baseline {
            Some(binary) => baseline::compare(&own, binary, settings, report).await,
            None => measure(&own, settings, report).await,
        }
    };
    tokio::select! {
        measured = measured => measured,
        failed = own.change_rules() => failed,
    }
}
