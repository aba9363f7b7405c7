//! One node: issue, refresh, introspect and revoke at several numbers of clients, beside node-oidc-provider with Redis and beside what
//! the machine allows. No answer to a write can come before its flush, and none at all before a [bare answer](crate::echo): with
//! `n` clients that makes at most `n ÷ (flush + bare answer)` writes, and never more than bare answers.
//!
//! The other server and the echo run all the time, and are loaded in turn with the node.

use std::num::NonZeroUsize;
use std::sync::Arc;

use anyhow::{Context, Result};
use tempfile::TempDir;

use crate::compare::fill_by;
use crate::echo::Echo;
use crate::exchange::{Exchange, Exchanges};
use crate::http::request;
use crate::load::{self, Plan};
use crate::machine::{Pids, fdatasync};
use crate::peer::Peer;
use crate::quorate::{Api, Cluster, Job, OAuthClient, Token};
use crate::report::{Label, MEDIAN_COLUMNS, Measured, Medians, Ratio, Report, goal, median, short};
use crate::settings::Settings;

const OPS: [(&str, usize); 4] =
    [("issue", Api::ISSUE), ("refresh", Api::REFRESH), ("introspect", Api::INTROSPECT), ("revoke", Api::REVOKE)];

/// A server under load, with tokens to ask for.
struct Side {
    system: &'static str,
    server: Server,
    pool: Arc<[Token]>,
    threads: usize,
    /// The rate of the last issue run, to guess how many tokens a revoke run needs.
    issue_rate: f64,
}

enum Server {
    Quorate(Cluster, Arc<[OAuthClient]>),
    Peer(Peer),
}

impl Side {
    async fn new(system: &'static str, server: Server, settings: &Settings) -> Result<Self> {
        let mut side = Self { system, server, pool: Arc::default(), threads: settings.threads, issue_rate: 0.0 };
        side.pool = side.fill(settings.pool as u64).await?;
        // The peer's just-in-time compiler has to see every operation.
        let warmup = settings.warmup * if matches!(side.server, Server::Peer(_)) { 10 } else { 1 };
        let plan = Plan { clients: 16, warmup, ..settings.plan(side.pids()) };
        for op in OPS {
            side.measure(op, &plan, 0).await?;
        }
        Ok(side)
    }

    fn load(&self, job: Job) -> Arc<Api> {
        match &self.server {
            Server::Quorate(cluster, clients) => cluster.load(&[0], clients, job),
            Server::Peer(peer) => peer.load(job),
        }
    }

    fn pids(&self) -> Vec<u32> {
        match &self.server {
            Server::Quorate(cluster, _) => cluster.pids(),
            Server::Peer(peer) => peer.pids(),
        }
    }

    async fn fill(&self, tokens: u64) -> Result<Arc<[Token]>> {
        fill_by(self.load(Job::issue_exactly(tokens, 1)), tokens, self.threads).await
    }

    async fn measure(&mut self, op: (&str, usize), plan: &Plan, run: usize) -> Result<Measured> {
        let job = match op.1 {
            Api::ISSUE => Job::issue(),
            Api::REFRESH => Job::Refresh,
            Api::INTROSPECT => Job::Introspect(Arc::clone(&self.pool)),
            _ => {
                let seconds = (plan.warmup + plan.measure).as_secs_f64();
                Job::revoke(self.fill((self.issue_rate * seconds * 2.0) as u64 + 1000).await?)
            }
        };
        let done = load::run(self.load(job), plan).await?;
        let label = Label {
            suite: "one",
            system: self.system,
            route: "alone",
            clients: plan.clients,
            run,
            state: String::new(),
        };
        let measured = Measured::of(&label, op.0, op.1, &done);
        if op.1 == Api::ISSUE {
            self.issue_rate = measured.rps;
        }
        Ok(measured)
    }
}

/// All runs of one operation with one number of clients.
struct Row {
    clients: usize,
    op: (&'static str, usize),
    ours: Vec<Measured>,
    peer: Vec<Measured>,
    /// The most requests a second that the machine allows.
    limit: f64,
    /// For introspection, the rate of the echo in each run.
    echoes: Vec<f64>,
}

pub async fn run(settings: &Settings, report: &mut Report) -> Result<()> {
    let Some(binary) = &settings.quorate else {
        eprintln!("one: nothing to do without quorate");
        return Ok(());
    };
    let cluster = Cluster::start_with(binary, &settings.work, 1, &[]).await?;
    let client = cluster.register("bench").await?;
    cluster.let_log_in(&client).await?;
    let clients = Arc::from([client]);
    let mut ours = Side::new("quorate", Server::Quorate(cluster, clients), settings).await?;
    let mut peer = match &settings.peer {
        Some(installed) => {
            let peer = Peer::start(installed, &settings.work).await?;
            Some(Side::new("oidc", Server::Peer(peer), settings).await?)
        }
        None => None,
    };
    let bare = Bare::start(settings).await?;
    let flush = f64::from(fdatasync(&settings.work)?.0) / 1e6;
    let mut rows = Vec::new();
    let mut answer = None;
    for &clients in &settings.one_clients {
        let plan = |servers: Vec<u32>| Plan {
            clients,
            threads: settings.threads,
            warmup: settings.warmup,
            measure: settings.measure,
            pids: Pids { servers, idle: Vec::new() },
        };
        let echoed = bare.measure(&plan(bare.pids()), report).await?;
        // With the fewest clients nobody waits for another.
        let answer = *answer.get_or_insert(f64::from(echoed.p50_us) / 1e6);
        for op in OPS {
            let writes = clients as f64 / (flush + answer);
            let limit = if op.1 == Api::INTROSPECT { echoed.rps } else { echoed.rps.min(writes) };
            rows.push(Row { clients, op, ours: Vec::new(), peer: Vec::new(), limit, echoes: Vec::new() });
        }
        for run in 0..settings.runs {
            for row in rows.iter_mut().filter(|row| row.clients == clients) {
                if row.op.1 == Api::INTROSPECT {
                    row.echoes.push(bare.measure(&plan(bare.pids()), report).await?.rps);
                }
                for turn in 0..2 {
                    let is_ours = (turn + run) % 2 == 0;
                    let (side, runs) = match (&mut peer, is_ours) {
                        (_, true) => (&mut ours, &mut row.ours),
                        (Some(peer), false) => (peer, &mut row.peer),
                        (None, false) => continue,
                    };
                    let measured = side.measure(row.op, &plan(side.pids()), run).await?;
                    report.measured(&measured)?;
                    runs.push(measured);
                }
            }
        }
    }
    let first = |op: usize| {
        let least = rows.iter().find(|row| row.op.1 == op)?;
        (least.clients == 1).then(|| Medians::of(&least.ours).p50_ms)
    };
    let issues = |clients: usize| {
        let row = rows.iter().find(|row| row.clients == clients && row.op.1 == Api::ISSUE);
        row.map_or(&[][..], |row| &row.ours)
    };
    let cells: Vec<String> = rows.iter().map(|row| row.cells(first(row.op.1), issues(row.clients))).collect();
    let columns = format!(
        "clients | op | {MEDIAN_COLUMNS} | idle % | machine allows | of that | node-oidc-provider req/s | p50 ms | ratio | \
         p50 ÷ that of 1 client | goal"
    );
    report.table("One node", &columns, &cells)
}

impl Row {
    fn cells(&self, first_p50: Option<f64>, issues: &[Measured]) -> String {
        let (ours, peer) = (Medians::of(&self.ours), Medians::of(&self.peer));
        let ratio = Ratio::of(self.ours.iter().zip(&self.peer).map(|(ours, peer)| (ours.rps, peer.rps)));
        let idle = median(self.ours.iter().map(|run| run.idle_cpu_share * 100.0));
        let slower = first_p50.filter(|first| *first > 0.0).map(|first| ours.p50_ms / first);
        let or_dash = |text: Option<String>| text.unwrap_or_else(|| "–".to_owned());
        let is_read = self.op.1 == Api::INTROSPECT;
        let mut goals = Vec::new();
        if let (64, Some(ratio)) =
            (self.clients, Ratio::of(self.ours.iter().zip(&self.echoes).map(|(ours, echo)| (ours.rps, *echo))))
        {
            goals.push(goal(&format!("≥ 0.6 × echo ({ratio})"), ratio.median >= 0.6));
        }
        if let (16 | 64, Some(ratio)) = (self.clients, ratio) {
            let wanted = if is_read { 10.0 } else { 5.0 };
            goals.push(goal(&format!("≥ {wanted} ×"), ratio.median >= wanted));
        }
        if let (16, false, Some(slower)) = (self.clients, is_read, slower) {
            goals.push(goal("p50 ≤ 3 × that of 1 client", slower <= 3.0));
        }
        if let (64, Api::REFRESH) = (self.clients, self.op.1) {
            let beside = Ratio::of(self.ours.iter().zip(issues).map(|(refresh, issue)| (refresh.rps, issue.rps)));
            goals.extend(beside.map(|ratio| goal(&format!("≥ issue ({ratio})"), ratio.median >= 1.0)));
        }
        format!(
            "{} | {} | {} | {idle:.0} | {:.0} | {} | {} | {} | {} | {} | {}",
            self.clients,
            self.op.0,
            ours.cells(),
            self.limit,
            short(ours.rps / self.limit.max(1.0)),
            or_dash(ratio.map(|_| format!("{:.0}", peer.rps))),
            or_dash(ratio.map(|_| short(peer.p50_ms))),
            or_dash(ratio.map(|ratio| ratio.to_string())),
            or_dash(slower.map(short)),
            goals.join("; "),
        )
    }
}

/// The echo, asked for the shortest answer.
struct Bare {
    echo: Echo,
    exchanges: Arc<[Exchange]>,
    _dir: TempDir,
}

impl Bare {
    async fn start(settings: &Settings) -> Result<Self> {
        let dir = TempDir::with_prefix_in("echo-", &settings.work)?;
        let workers = std::thread::available_parallelism().unwrap_or(NonZeroUsize::MIN);
        let echo = Echo::start(workers, dir.path()).await?;
        let headers = ["Content-Type: application/json"];
        let exchange = Exchange {
            request: request("POST", "/", echo.http, &headers, "{}"),
            status: 200,
            expected: (*b"{}").into(),
        };
        Ok(Self { echo, exchanges: Arc::from([exchange]), _dir: dir })
    }

    fn pids(&self) -> Vec<u32> {
        vec![self.echo.pid()]
    }

    async fn measure(&self, plan: &Plan, report: &mut Report) -> Result<Measured> {
        let load = Exchanges { shares: vec![(self.echo.http, Arc::clone(&self.exchanges))], once: None };
        let done = load::run(Arc::new(load), plan).await.context("the echo")?;
        let label =
            Label { suite: "one", system: "echo", route: "alone", clients: plan.clients, run: 0, state: String::new() };
        let measured = Measured::of(&label, "bare answer", 0, &done);
        report.measured(&measured)?;
        Ok(measured)
    }
}
