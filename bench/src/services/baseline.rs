//! The main job on two builds in turn: throughput, and latency at the same request rate.

use std::path::Path;

use anyhow::{Context, Result};

use super::{CONNECTIONS, traffic::Deployment};
use crate::comparison::{in_turn, medians};
use crate::load::{self, Plan, latencies};
use crate::report::{Ratio, Report, short};
use crate::settings::Settings;

/// The figures of an open loop.
const FIGURES: [&str; 5] = ["p50 ms", "p99 ms", "p99.9 ms", "max ms", "CPU µs, nodes"];

fn row(name: &str, pairs: Vec<(f64, f64)>) -> Result<String> {
    let (own, other) = medians(&pairs);
    let ratio = Ratio::of(pairs).with_context(|| format!("{name} was not measured; raise --secs"))?;
    Ok(format!("{name} | {} | {} | {ratio}", short(own), short(other)))
}

async fn measure(own: &Deployment, other: &Deployment, settings: &Settings) -> Result<Vec<String>> {
    let closed_loop = async |on: &Deployment| load::run(on.traffic.clone(), &settings.plan(Vec::new())).await?.rate();
    let rates = in_turn(settings, own, other, closed_loop).await?;
    let rate = medians(&rates).1 / 2.0;

    let open_loop = async |on: &Deployment| {
        let plan = Plan { clients: CONNECTIONS, ..settings.plan(on.mesh.cluster.pids()) };
        let run = load::run_at(on.traffic.clone(), &plan, Some(rate)).await?;
        run.rate()?;
        let [p50, p99, p999, max] = latencies(run.samples.concat());
        Ok([p50, p99, p999, max, run.cpu.servers * 1e6 / run.requests() as f64])
    };
    let runs = in_turn(settings, own, other, open_loop).await?;

    let mut rows = vec![row("closed loop, req/s", rates)?];
    for (n, name) in FIGURES.into_iter().enumerate() {
        let pairs = runs.iter().filter_map(|(own, other)| Some((*own.get(n)?, *other.get(n)?)));
        rows.push(row(&format!("at {rate:.0} req/s: {name}"), pairs.collect())?);
    }
    Ok(rows)
}

/// Compares `own` with a cluster of `binary`. Both open loops run at half of the latter's throughput.
pub async fn compare(own: &Deployment, binary: &Path, settings: &Settings, report: &mut Report) -> Result<()> {
    let other = Deployment::start(binary, settings).await?;
    tokio::select! {
        rows = measure(own, &other, settings) => {
            report.table("The main job on two builds", "median of the runs | this build | baseline | ratio", &rows?)
        }
        failed = other.change_rules() => failed,
    }
}
