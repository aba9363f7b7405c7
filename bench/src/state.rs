//! A node with millions of users, each in a group and with a refresh grant, compared with one that has a tenth of them.

mod seed;

use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use anyhow::{Context, Result};
use serde_json::json;

use crate::comparison::Comparison;
use crate::exchange::{Exchange, Exchanges};
use crate::http::{Conn, Failure, request};
use crate::load::{self, Load, Plan, Step, Worker};
use crate::machine::{disk_usage, peak_resident, resident};
use crate::quorate::{Cluster, OAuthClient, PASSWORD, READY_LIMIT, REFRESH, token};
use crate::report::{Report, short};
use crate::settings::Settings;

/// Number of prepared lookups.
const LOOKUPS: usize = 200_000;

/// Refreshes all grants, one after the other. This is the worst case for every cache.
#[derive(Clone)]
struct Refreshes {
    node: SocketAddr,
    client: OAuthClient,
    /// The current token of each grant that was refreshed.
    tokens: Arc<[Mutex<Option<String>>]>,
    done: Arc<AtomicUsize>,
}

impl Load for Refreshes {
    type Worker = (Self, Conn);
    const OPS: &'static [&'static str] = &["refresh"];

    async fn workers(&self, clients: &[usize]) -> Result<Vec<Self::Worker>> {
        Ok(clients.iter().map(|_| (self.clone(), Conn::new(self.node))).collect())
    }
}

impl Worker for (Refreshes, Conn) {
    type Harvest = ();

    async fn step(&mut self) -> Result<Step, Failure> {
        let (Refreshes { node, client, tokens, done }, conn) = self;
        let n = done.fetch_add(1, Ordering::Relaxed) % tokens.len();
        let Some(slot) = tokens.get(n) else { return Ok(Step::Exhausted) };
        let current =
            slot.lock().unwrap_or_else(PoisonError::into_inner).take().unwrap_or_else(|| seed::refresh_token(n));
        let response = conn.send(&client.post(*node, "access_token", &format!("{REFRESH}{current}"))).await?;
        *slot.lock().unwrap_or_else(PoisonError::into_inner) = Some(token(&response, "refresh_token")?.to_owned());
        Ok(Step::Done(0))
    }

    fn harvest(self) {}
}

struct Node {
    cluster: Cluster,
    dir: PathBuf,
    users: usize,
    refreshes: Arc<Refreshes>,
}

impl Node {
    async fn start(settings: &Settings, users: usize) -> Result<Self> {
        let variables = [("QUORATE_SHUTDOWN_SECONDS", "60".to_owned())];
        let mut cluster = Cluster::start_with(settings.binary()?, &settings.work, 1, &variables).await?;
        let (node, client, name) = (cluster.first()?, cluster.register("bench").await?, seed::ORIGINAL);
        cluster.let_log_in(&client).await?;
        let provider = json!({
            "coreOAuth2Config": {"statelessTokensEnabled": true},
            "advancedOAuth2Config": {"grantTypes": ["password", "refresh_token"], "authenticationAttributes": ["mail"]},
        });
        cluster.send("PUT", "realm-config/services/oauth-oidc", &provider).await?;
        let user =
            json!({"userpassword": PASSWORD, "mail": format!("{name}@example.com"), "givenName": name, "sn": name});
        cluster.send("PUT", &format!("users/{name}"), &user).await?;
        cluster
            .ask(
                node,
                &client.post(node, "access_token", &format!("grant_type=password&username={name}&password={PASSWORD}")),
            )
            .await?;
        cluster.back_up(0).await?;
        cluster.stop(0).await?;
        let (dir, started) = (cluster.data().next().context("no node")?.to_owned(), Instant::now());
        let bytes = seed::multiply(&dir, users).await?;
        eprintln!("{users} users: {} MiB, stored in {:.0?}", bytes >> 20, started.elapsed());
        cluster.restart(&[0], READY_LIMIT).await?;
        let refreshes =
            Refreshes { node, client, tokens: (0..users).map(|_| Mutex::default()).collect(), done: Arc::default() };
        let node = Self { cluster, dir, users, refreshes: Arc::new(refreshes) };
        // Fills the caches, and lets the merges of the new runs finish.
        node.churn(settings, settings.long.min(Duration::from_secs(20))).await?;
        Ok(node)
    }

    /// Returns the rate of refreshes, and the longest one in milliseconds.
    async fn churn(&self, settings: &Settings, measure: Duration) -> Result<(f64, u32)> {
        let run =
            load::run(self.refreshes.clone(), &Plan { warmup: Duration::ZERO, measure, ..settings.plan(Vec::new()) })
                .await?;
        Ok((run.rate()?, run.samples.iter().flatten().max().map_or(0, |micros| micros / 1000)))
    }

    fn lookups(&self, path: fn(String) -> String) -> Arc<Exchanges> {
        let node = self.refreshes.node;
        let lookup = |n| Exchange::ok(self.cluster.reads_as_admin(node, &path(seed::name(n))), r#""resultCount":1,"#);
        Exchanges::repeating(&[node], (0..self.users.min(LOOKUPS)).map(lookup))
    }

    fn logins(&self) -> Arc<Exchanges> {
        let node = self.refreshes.node;
        let login = |n| {
            let [name, password] =
                [format!("X-OpenAM-Username: {}@example.com", seed::name(n)), format!("X-OpenAM-Password: {PASSWORD}")];
            let headers = [&name, &password, "Accept-API-Version: resource=2.1", "Content-Type: application/json"];
            Exchange::ok(request("POST", "/am/json/authenticate", node, &headers, "{}"), "tokenId")
        };
        Exchanges::repeating(&[node], (0..self.users).step_by(seed::WITH_PASSWORD).map(login))
    }

    /// Returns the resident memory now and at its peak, and the sizes of the snapshots, the state store and everything.
    fn sizes(&self, phase: &str) -> String {
        let memory = [resident, peak_resident].map(|read| self.cluster.pids().into_iter().find_map(read).unwrap_or(0));
        let disk = ["snapshots", "state", ""].map(|part| disk_usage(&self.dir.join(part)));
        let cells: Vec<_> = memory.into_iter().chain(disk).map(|bytes| (bytes >> 20).to_string()).collect();
        let row = format!("{} | {phase} | {}", self.users, cells.join(" | "));
        eprintln!("{row}");
        row
    }
}

pub async fn run(settings: &Settings, report: &mut Report) -> Result<()> {
    let (small, mut large) =
        (Node::start(settings, settings.stored_users / 10).await?, Node::start(settings, settings.stored_users).await?);
    let mut table = Comparison::new(settings);
    let by_email = |name| format!("/am/json/users?_queryFilter=mail+eq+%22{name}@example.com%22");
    let grants = |name| format!("/am/json/users/{name}/oauth2/applications?_queryFilter=true");
    table.add("refresh", &large.refreshes, &small.refreshes, 0.67).await?;
    table.add("search by email", &large.lookups(by_email), &small.lookups(by_email), 0.67).await?;
    table.add("a user's grant list", &large.lookups(grants), &small.lookups(grants), 0.67).await?;
    table.add("login by email", &large.logins(), &small.logins(), 0.67).await?;
    table.finish("Ten times as many users", report)?;

    let mut rows = vec![small.sizes("after the lookups"), large.sizes("after the lookups")];
    drop(small);
    let (started, backup) = (Instant::now(), large.cluster.back_up(0));
    let (took, (_, longest)) = tokio::try_join!(
        async { backup.await.map(|()| started.elapsed()) },
        large.churn(settings, settings.measure * 5)
    )?;
    rows.push(large.sizes(&format!("backup in {took:.0?}; longest refresh {longest} ms")));
    for _ in 0..10 {
        let (rate, longest) = large.churn(settings, settings.long / 10).await?;
        let turns = short(large.refreshes.done.load(Ordering::Relaxed) as f64 / large.users as f64);
        rows.push(large.sizes(&format!("each grant refreshed {turns} times; {rate:.0} req/s, longest {longest} ms")));
    }
    for (phase, is_lost) in [("restart", false), ("rebuild", true)] {
        let stopped = large.cluster.stop(0).await?;
        if is_lost {
            std::fs::remove_dir_all(large.dir.join("state"))?;
        }
        let ready = large.cluster.restart(&[0], READY_LIMIT * 10).await?;
        // The grants that were refreshed last must have kept their tokens.
        let done = &large.refreshes.done;
        done.store(done.load(Ordering::Relaxed).saturating_sub(1000), Ordering::Relaxed);
        large.churn(settings, settings.measure).await?;
        rows.push(large.sizes(&format!("{phase}: stopped in {stopped:.1?}, ready in {ready:.1?}")));
    }
    report.table("Memory and disk, MiB", "users | phase | resident | peak | snapshots | state store | all files", &rows)
}
