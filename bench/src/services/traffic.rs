//! The requests of the main job: gateway checks, tokens, revocations and changes of rules.

use std::net::SocketAddr;
use std::path::Path;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use anyhow::Result;
use tokio::time::sleep;

use crate::http::{Conn, Failure};
use crate::load::{Load, Step, Worker};
use crate::mesh::{Mesh, Rule};
use crate::quorate::{Tls, token};
use crate::settings::Settings;

const CHECKS_PER_TOKEN: usize = 50;
/// One in so many replaced tokens is revoked. The others expire.
const REVOKED: usize = 11;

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
pub struct Traffic {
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

pub struct Connection {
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

/// A cluster with declared APIs, and callers that each have a token.
pub struct Deployment {
    pub mesh: Mesh,
    pub traffic: Arc<Traffic>,
    apis: usize,
}

impl Deployment {
    pub async fn start(binary: &Path, settings: &Settings) -> Result<Self> {
        let mesh = Mesh::start(binary, settings, Tls::PeersAndClients).await?;
        for api in 0..settings.services {
            mesh.declare(api, format_of(api), &["read"]).await?;
        }
        let callers = mesh.rules.iter().cloned().zip(mesh.tokens(&mesh.rules).await?);
        let callers = callers.map(|(rule, token)| Caller { rule, tokens: Mutex::new((token, None)) }).collect();
        let traffic =
            Traffic { nodes: mesh.cluster.addresses(), host: mesh.cluster.first()?, callers, requests: Arc::default() };

        Ok(Self { mesh, traffic: Arc::new(traffic), apis: settings.services })
    }

    /// Changes the rules of one API every second. Returns only after an error.
    pub async fn change_rules(&self) -> Result<()> {
        for scopes in [&["read", "write"][..], &["read"]].into_iter().cycle() {
            for api in 0..self.apis {
                sleep(Duration::from_secs(1)).await;
                self.mesh.declare(api, format_of(api), scopes).await?;
            }
        }
        Ok(())
    }
}
