//! A single node with its own settings, and clients that send raw bytes.

use crate::harness::{ADMIN_PASSWORD, free_port, plain_command};
use std::{
    net::SocketAddr,
    path::PathBuf,
    process::{Child, Command, Stdio},
    time::{Duration, Instant},
};
use tempfile::TempDir;
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::{TcpSocket, TcpStream},
    time::{sleep, timeout},
};

/// Timeout for all conditions.
pub const PATIENCE: Duration = Duration::from_secs(60);

pub const READY: &str = "GET /readyz HTTP/1.1\r\nHost: node\r\n\r\n";

pub struct Node {
    pub http: SocketAddr,
    child: Child,
    dir: TempDir,
}

/// HTTP response.
#[derive(Debug, PartialEq)]
pub struct Answer {
    pub status: u16,
    pub head: String,
    pub body: String,
}

fn free_address() -> SocketAddr {
    SocketAddr::from(([127, 0, 0, 1], free_port()))
}

impl Node {
    /// Starts a node with these settings(environment variables without the prefix `QUORATE_`) and waits until it is ready.
    pub async fn with(settings: &[(&str, &str)]) -> Self {
        Self::limited(None, settings).await
    }

    /// Like [`with`](Self::with), with a limit on open files.
    pub async fn limited(files: Option<u32>, settings: &[(&str, &str)]) -> Self {
        let dir = tempfile::tempdir().expect("a directory");
        let (http, peer) = (free_address(), free_address());
        let plain = plain_command();
        let mut command = match files {
            None => plain,
            Some(files) => {
                let mut shell = Command::new("sh");
                shell
                    .env_clear()
                    .stdin(Stdio::null())
                    .arg("-c")
                    .arg(format!("ulimit -n {files} && exec \"$0\" \"$@\""));
                shell.arg(plain.get_program());
                shell
            }
        };
        let log = std::fs::File::create(dir.path().join("log")).expect("a log file");
        command
            .args(["serve", "--dev", "--http", &http.to_string(), "--peer", &peer.to_string(), "--data-dir"])
            .arg(dir.path().join("data"))
            .env("QUORATE_ADMIN_PASSWORD", ADMIN_PASSWORD)
            .envs(settings.iter().map(|(name, value)| (format!("QUORATE_{name}"), value)))
            .stdout(log.try_clone().expect("a second handle"))
            .stderr(log);
        let mut node = Self { http, child: command.spawn().expect("the node starts"), dir };
        let start = Instant::now();
        // These clients do not support TLS, so use the management port if there is one.
        let management = settings.iter().find(|(name, _)| *name == "MANAGEMENT");
        let clear = management.map_or(http, |(_, address)| address.parse().expect("an address"));
        loop {
            if let Ok(mut client) = Client::try_from("127.0.0.1", clear).await
                && client.ask(READY).await.is_some_and(|answer| answer.status == 200)
            {
                return node;
            }
            assert!(node.child.try_wait().expect("a child of ours").is_none(), "the node died: {}", node.log());
            assert!(start.elapsed() < PATIENCE, "the node does not get ready: {}", node.log());
            sleep(Duration::from_millis(20)).await;
        }
    }

    pub fn log(&self) -> String {
        std::fs::read_to_string(self.log_file()).unwrap_or_default()
    }

    fn log_file(&self) -> PathBuf {
        self.dir.path().join("log")
    }

    pub async fn client(&self) -> Client {
        self.client_at("127.0.0.1").await
    }

    /// Connects a client from the given loopback address.
    pub async fn client_at(&self, address: &str) -> Client {
        Client::try_from(address, self.http).await.expect("connects")
    }

    /// Returns the value of a metric with its labels, or 0 if it is missing.
    pub async fn metric(&self, name: &str) -> f64 {
        let page = self.client_at("127.0.0.9").await.ask("GET /metrics HTTP/1.1\r\nHost: node\r\n\r\n").await;
        let page = page.expect("an answer").body;
        let line = page.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(' '));
        line.map_or(0.0, |value| value.parse().expect("a number"))
    }

    /// Returns an SSO token of amAdmin.
    pub async fn admin(&self) -> String {
        let login = format!(
            "POST /am/json/realms/root/authenticate HTTP/1.1\r\nHost: node\r\nX-Requested-With: test\r\n\
             X-OpenAM-Username: amAdmin\r\nX-OpenAM-Password: {ADMIN_PASSWORD}\r\nAccept-API-Version: resource=2.1\r\n\
             Content-Type: application/json\r\nContent-Length: 2\r\n\r\n{{}}"
        );
        let answer = self.client().await.ask(&login).await.expect("an answer");
        let body: serde_json::Value = serde_json::from_str(&answer.body).expect("JSON");
        body["tokenId"].as_str().expect("a token").to_owned()
    }

    /// Sends SIGTERM to the node, without waiting.
    pub fn terminate(&self) {
        let sent = Command::new("kill").args(["-TERM", &self.child.id().to_string()]).status();
        assert!(sent.expect("kill runs").success());
    }

    /// Waits until the process has ended.
    pub async fn ended(&mut self) {
        let start = Instant::now();
        while self.child.try_wait().expect("a child of ours").is_none() {
            assert!(start.elapsed() < PATIENCE, "the node does not stop: {}", self.log());
            sleep(Duration::from_millis(5)).await;
        }
    }
}

impl Drop for Node {
    fn drop(&mut self) {
        drop(self.child.kill());
        drop(self.child.wait());
        if std::thread::panicking() {
            eprintln!("log of the node:\n{}", self.log());
        }
    }
}

/// HTTP connection.
pub struct Client {
    pub stream: TcpStream,
    read: Vec<u8>,
}

impl Client {
    pub async fn try_from(address: &str, to: SocketAddr) -> std::io::Result<Self> {
        let socket = TcpSocket::new_v4()?;
        socket.bind(SocketAddr::new(address.parse().expect("an address"), 0))?;
        let stream = timeout(PATIENCE, socket.connect(to)).await??;
        Ok(Self { stream, read: Vec::new() })
    }

    pub async fn send(&mut self, bytes: impl AsRef<[u8]>) {
        // If the node has closed the connection, this shows when the response is read.
        drop(self.stream.write_all(bytes.as_ref()).await);
    }

    /// Returns the next response, or `None` if the node closes the connection.
    pub async fn answer(&mut self) -> Option<Answer> {
        loop {
            if let Some(answer) = self.parsed() {
                return Some(answer);
            }
            let mut buffer = [0; 16 << 10];
            match timeout(PATIENCE, self.stream.read(&mut buffer)).await.expect("an answer or the end, in time") {
                Ok(0) | Err(_) => return None,
                Ok(read) => self.read.extend_from_slice(&buffer[..read]),
            }
        }
    }

    fn parsed(&mut self) -> Option<Answer> {
        let text = String::from_utf8_lossy(&self.read).into_owned();
        let (head, rest) = text.split_once("\r\n\r\n")?;
        let status = head.split(' ').nth(1)?.parse().expect("a status");
        let length =
            head.lines().find_map(|line| line.to_ascii_lowercase().strip_prefix("content-length: ")?.parse().ok());
        let length: usize = length.unwrap_or(0);
        let body = rest.get(..length)?.to_owned();
        let answer = Answer { status, head: head.to_owned(), body };
        self.read.drain(..head.len() + 4 + length);
        Some(answer)
    }

    pub async fn ask(&mut self, request: &str) -> Option<Answer> {
        self.send(request).await;
        self.answer().await
    }

    /// Waits until the node closes the connection. Returns whether it did so without a further response.
    pub async fn is_closed(&mut self) -> bool {
        self.answer().await.is_none()
    }
}
