//! Processes of the demo. [`Nodes`] stops all three when it is dropped, for whatever reason the demo ends.

use super::{Broken, talk::Talk};
use crate::server::config::settings::PREFIX;
use quorate_base::secret::{MasterKey, Secret};
use std::{
    fs::{File, OpenOptions},
    io::{Read, Seek, SeekFrom},
    net::{Ipv4Addr, SocketAddr, TcpListener},
    ops::Range,
    os::unix::process::CommandExt,
    path::{Path, PathBuf},
    process::{Child, Command, Stdio},
    time::{Duration, Instant},
};
use tempfile::TempDir;

/// Range in which free ports are searched if none are given: first 8081 to 8083, with peer ports 8091 to 8093. All are
/// below the ports that systems use for outgoing connections, which could otherwise take one while its node is down.
const BASES: Range<u16> = 8080..30_000;
/// Difference between a peer port and its HTTP port.
const PEERS_ABOVE: u16 = 10;
/// Length of the log excerpt that is shown after a failure, in bytes.
const TAIL: u64 = 3000;
/// Interval between readiness checks.
const POLL: Duration = Duration::from_millis(20);

/// One node of the demo.
pub(super) struct Node {
    pub(super) id: u64,
    pub(super) http: SocketAddr,
    pub(super) log: PathBuf,
    peer: SocketAddr,
    child: Option<Child>,
}

impl Drop for Node {
    fn drop(&mut self) {
        if let Some(mut child) = self.child.take() {
            // Either it has already ended, or this ends it. Errors cannot be handled here.
            let _ = child.kill();
            let _ = child.wait();
        }
    }
}

/// The three nodes with their files.
pub(super) struct Nodes {
    // Dropped in this order, so that no node writes to the directory while it is removed.
    nodes: Vec<Node>,
    admin_password: Secret,
    master_key: Secret,
    dir: TempDir,
}

impl Nodes {
    /// Chooses ports and creates a directory. Does not start the nodes yet.
    pub(super) fn prepare(port_base: Option<u16>) -> Result<Self, Broken> {
        let dir = tempfile::Builder::new()
            .prefix("quorate-demo-")
            .tempdir()
            .map_err(Broken::system("temporary directory"))?;
        let nodes = ports(port_base)?
            .into_iter()
            .zip(1..)
            .map(|((http, peer), id)| Node {
                id,
                http: SocketAddr::from((Ipv4Addr::LOCALHOST, http)),
                peer: SocketAddr::from((Ipv4Addr::LOCALHOST, peer)),
                log: dir.path().join(format!("node-{id}.log")),
                child: None,
            })
            .collect();
        let master_key = MasterKey::generate().map_err(Broken::system("master key"))?.to_base64();
        Ok(Self { nodes, admin_password: random()?, master_key, dir })
    }

    pub(super) fn admin_password(&self) -> &Secret {
        &self.admin_password
    }

    pub(super) fn dir(&self) -> &Path {
        self.dir.path()
    }

    pub(super) fn all(&self) -> &[Node] {
        &self.nodes
    }

    pub(super) fn node(&self, id: u64) -> Result<&Node, Broken> {
        self.nodes.iter().find(|node| node.id == id).ok_or_else(|| Broken::Step(format!("there is no node {id}")))
    }

    /// Returns the nodes whose process is running.
    pub(super) fn alive(&self) -> Vec<u64> {
        self.nodes.iter().filter(|node| node.child.is_some()).map(|node| node.id).collect()
    }

    /// Starts `quorate serve` as node `id`, with its existing data, if any.
    pub(super) fn start(&mut self, id: u64) -> Result<(), Broken> {
        let members: Vec<String> = self.nodes.iter().map(|node| format!("{}={}", node.id, node.peer)).collect();
        let base_url = format!("http://{}", self.node(1)?.http);
        let data_dir = self.dir.path().join(id.to_string());
        let node = self.node(id)?;
        let what = || Broken::system(format!("starting node {id}"));
        let log = OpenOptions::new().create(true).append(true).open(&node.log).map_err(what())?;
        let mut command = Command::new(std::env::current_exe().map_err(what())?);
        for (name, _) in std::env::vars_os().filter(|(name, _)| name.to_string_lossy().starts_with(PREFIX)) {
            command.env_remove(name); // the demo's nodes are configured by the demo alone
        }
        command
            .arg("serve")
            .args(["--node-id", &id.to_string()])
            .arg("--data-dir")
            .arg(data_dir)
            .args(["--http", &node.http.to_string()])
            .args(["--peer", &node.peer.to_string()])
            .args(["--cluster", &members.join(",")])
            .arg("--dev")
            .env("QUORATE_ADMIN_PASSWORD", self.admin_password.expose())
            .env("QUORATE_MASTER_KEY", self.master_key.expose())
            .env("QUORATE_BASE_URL", base_url)
            .stdin(Stdio::null())
            .stdout(log.try_clone().map_err(what())?)
            .stderr(log)
            // Uses a separate process group: Ctrl-C reaches only the demo, which then stops its nodes.
            .process_group(0);
        let child = command.spawn().map_err(what())?;
        if let Some(node) = self.nodes.iter_mut().find(|node| node.id == id) {
            node.child = Some(child);
        }
        Ok(())
    }

    /// Kills a node with SIGKILL.
    pub(super) fn kill(&mut self, id: u64) -> Result<u32, Broken> {
        let child = self.nodes.iter_mut().find(|node| node.id == id).and_then(|node| node.child.take());
        let mut child = child.ok_or_else(|| Broken::Step(format!("node {id} does not run")))?;
        let what = || Broken::system(format!("killing node {id}"));
        child.kill().map_err(what())?;
        child.wait().map_err(what())?;
        Ok(child.id())
    }

    /// Waits until a node reports that it is ready.
    pub(super) async fn ready(&mut self, talk: &Talk, id: u64, within: Duration) -> Result<Duration, Broken> {
        let began = Instant::now();
        let url = format!("http://{}/am/json/health/ready", self.node(id)?.http);
        loop {
            if talk.probe(&url).await.is_ok_and(|answer| answer.status == 200) {
                return Ok(began.elapsed());
            }
            let node = self.nodes.iter_mut().find(|node| node.id == id);
            let ended = node.and_then(|node| node.child.as_mut()).and_then(|child| child.try_wait().ok().flatten());
            if let Some(status) = ended {
                return Err(Broken::Step(format!("node {id} ended by itself: {status}")));
            }
            if began.elapsed() > within {
                return Err(Broken::Step(format!("node {id} was not ready within {} s", within.as_secs())));
            }
            tokio::time::sleep(POLL).await;
        }
    }

    /// Returns the end of each log.
    pub(super) fn log_tails(&self) -> Vec<(u64, String)> {
        self.nodes.iter().filter_map(|node| Some((node.id, tail(&node.log).ok()?))).collect()
    }
}

fn tail(path: &Path) -> std::io::Result<String> {
    let mut file = File::open(path)?;
    let length = file.metadata()?.len();
    file.seek(SeekFrom::Start(length.saturating_sub(TAIL)))?;
    let mut bytes = Vec::new();
    file.take(TAIL).read_to_end(&mut bytes)?;
    Ok(String::from_utf8_lossy(&bytes).into_owned())
}

/// Creates a random secret for this run.
pub(super) fn random() -> Result<Secret, Broken> {
    use base64::Engine;
    let mut bytes = [0; 18];
    aws_lc_rs::rand::fill(&mut bytes).map_err(|_| Broken::Step("the operating system has no randomness".into()))?;
    Ok(Secret::new(base64::engine::general_purpose::URL_SAFE_NO_PAD.encode(bytes)))
}

/// Returns three pairs of HTTP and peer ports: the requested ones, or else the first free ones.
fn ports(base: Option<u16>) -> Result<Vec<(u16, u16)>, Broken> {
    let from = |base: u16| (1..=3).map(|n| (base + n, base + n + PEERS_ABOVE)).collect::<Vec<_>>();
    let is_free = |port: u16| TcpListener::bind((Ipv4Addr::LOCALHOST, port)).is_ok();
    match base {
        Some(base) => Ok(from(base)),
        None => BASES
            .step_by(20)
            .map(from)
            .find(|ports| ports.iter().all(|(http, peer)| is_free(*http) && is_free(*peer)))
            .ok_or_else(|| Broken::Step("no free ports; name some with --port-base".into())),
    }
}
