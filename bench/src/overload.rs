//! Three nodes with the memory budget of a 512 MiB container: all clients return after a restart, and one floods them.

use std::sync::Arc;
use std::time::Instant;

use anyhow::{Result, ensure};
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use serde_json::json;

use crate::exchange::{Exchange, Exchanges, each_once};
use crate::load::{self, Plan};
use crate::machine::peak_resident;
use crate::quorate::{Cluster, ISSUE, NODES, OAuthClient, READY_LIMIT};
use crate::report::{Ratio, Report};
use crate::settings::Settings;

/// More large tokens than the quota allows.
const FLOOD: usize = 40_000;

/// Returns a public key (RFC 7517 A.1) with a long id of its own, so that tokens share no memory.
fn large_key(n: usize) -> String {
    let jwk = json!({
        "kty": "EC", "crv": "P-256", "kid": format!("{n:k<2800}"),
        "x": "MKBCTNIcKUSDii11ySs3526iDZ8AiTo7Tu6KPAqv7D4", "y": "4Etl6SRW2YiLUrN5vfvVHuhp7x8PxltmWWlbbM4IFyM",
    });
    URL_SAFE_NO_PAD.encode(json!({"jwk": jwk}).to_string())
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

    let large =
        Exchanges::repeating(&nodes, (0..FLOOD).map(|n| token(&greedy, &format!("{ISSUE}&cnf_key={}", large_key(n)))));
    let (plan, started) = (Plan { measure: settings.long, ..settings.plan(cluster.pids()) }, Instant::now());
    let flood = async {
        let mut rejected = 0;
        while started.elapsed() < settings.long {
            let run = load::run(large.clone(), &settings.plan(Vec::new())).await?;
            ensure!(run.first_error.as_ref().is_none_or(|error| error.starts_with("429")), "{:?}", run.first_error);
            rejected += run.errors;
        }
        Ok(rejected)
    };
    let (rejected, others) = tokio::try_join!(flood, load::run_at(Arc::clone(&modest), &plan, Some(50.0)))?;
    rows.push(format!("rejected requests of the flooding client | {rejected}"));
    rows.push(format!("errors of the other clients | {} in {}", others.errors, others.requests()));
    rows.push(format!(
        "peak resident memory, MiB | {}",
        cluster.pids().into_iter().filter_map(peak_resident).max().unwrap_or(0) >> 20
    ));
    report.table("Overload", "what | measured", &rows)
}
