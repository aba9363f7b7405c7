//! Mail server on loopback for tests.

use base64::{Engine, engine::general_purpose::STANDARD};
use std::{
    io,
    sync::{
        Arc, Mutex,
        atomic::{AtomicUsize, Ordering},
    },
    time::Duration,
};
use tokio::{
    io::{AsyncBufReadExt, AsyncRead, AsyncWrite, AsyncWriteExt, BufReader},
    net::TcpListener,
    time::{sleep, timeout},
};
use tokio_rustls::TlsAcceptor;

/// A received message.
#[derive(Clone, Debug, Default)]
pub struct ReceivedMail {
    pub from: String,
    pub to: Vec<String>,
    /// Headers as they were sent.
    pub head: String,
    /// Decoded text.
    pub text: String,
    /// Response to `AUTH PLAIN`, decoded.
    pub login: String,
    pub is_encrypted: bool,
}

/// Replies that replace the default once each, by the prefix of the command; the first match applies. Without a
/// reply, the server stays silent. The greeting belongs to `CONNECT`, the confirmation of a message to `.`.
pub type ReplyOverrides = Vec<(&'static str, Option<&'static str>)>;

/// Encryption that the server offers.
#[derive(Clone, Default)]
pub enum TlsMode {
    #[default]
    Plain,
    Tls(TlsAcceptor),
    StartTls(TlsAcceptor),
}

#[derive(Clone)]
pub struct MockSmtpServer {
    pub port: u16,
    messages: Arc<Mutex<Vec<ReceivedMail>>>,
    overrides: Arc<Mutex<ReplyOverrides>>,
    connections: Arc<AtomicUsize>,
}

impl MockSmtpServer {
    pub async fn start() -> Self {
        Self::with(TlsMode::Plain, Vec::new()).await
    }

    pub async fn with(tls_mode: TlsMode, overrides: ReplyOverrides) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
        let smtp = Self {
            port: listener.local_addr().expect("an address").port(),
            messages: Arc::default(),
            overrides: Arc::new(Mutex::new(overrides)),
            connections: Arc::default(),
        };
        let inner = smtp.clone();
        tokio::task::spawn_local(async move {
            while let Ok((stream, _)) = listener.accept().await {
                inner.connections.fetch_add(1, Ordering::Relaxed);
                let (smtp, tls_mode) = (inner.clone(), tls_mode.clone());
                tokio::task::spawn_local(async move {
                    // A client that disconnects is not an error.
                    drop(match tls_mode {
                        TlsMode::Plain => smtp.serve(stream, true, false, false).await.map(drop),
                        TlsMode::Tls(tls) => match tls.accept(stream).await {
                            Ok(stream) => smtp.serve(stream, true, false, true).await.map(drop),
                            Err(error) => Err(error),
                        },
                        TlsMode::StartTls(tls) => match smtp.serve(stream, true, true, false).await {
                            Ok(Some(stream)) => match tls.accept(stream).await {
                                Ok(stream) => smtp.serve(stream, false, false, true).await.map(drop),
                                Err(error) => Err(error),
                            },
                            other => other.map(drop),
                        },
                    });
                });
            }
        });
        smtp
    }

    /// Returns the number of connections so far.
    pub fn connections(&self) -> usize {
        self.connections.load(Ordering::Relaxed)
    }

    /// Returns the messages so far.
    pub fn messages(&self) -> Vec<ReceivedMail> {
        self.messages.lock().expect("a lock").clone()
    }

    /// Waits for message `n`, counted from 1.
    pub async fn message(&self, n: usize) -> ReceivedMail {
        let arrived = async {
            loop {
                match self.messages().get(n - 1) {
                    Some(message) => return message.clone(),
                    None => sleep(Duration::from_millis(5)).await,
                }
            }
        };
        timeout(Duration::from_secs(10), arrived).await.expect("a message arrives")
    }

    /// Returns the reply to a command; `None` to stay silent.
    fn reply(&self, command: &str, default_reply: &'static str) -> Option<&'static str> {
        let mut overrides = self.overrides.lock().expect("a lock");
        match overrides.iter().position(|(of, _)| command.starts_with(of)) {
            Some(at) => overrides.remove(at).1,
            None => Some(default_reply),
        }
    }

    /// Returns the stream if the client wants to encrypt it.
    async fn serve<S: AsyncRead + AsyncWrite + Unpin>(
        &self,
        stream: S,
        greets: bool,
        offers_tls: bool,
        is_encrypted: bool,
    ) -> io::Result<Option<S>> {
        let mut stream = BufReader::new(stream);
        let mut mail = ReceivedMail { is_encrypted, ..ReceivedMail::default() };
        let mut command = if greets { "CONNECT".to_owned() } else { String::new() };
        loop {
            let (verb, rest) = command.split_once(' ').unwrap_or((&command, ""));
            let default_reply = match verb {
                "CONNECT" => "220 mock",
                "EHLO" if offers_tls => "250-mock\r\n250 STARTTLS",
                "EHLO" => "250-mock\r\n250 AUTH PLAIN",
                "STARTTLS" => "220 go on",
                "AUTH" => "235 welcome",
                "DATA" => "354 go on",
                "QUIT" => "221 bye",
                _ => "250 fine",
            };
            match verb {
                "AUTH" => {
                    let login = STANDARD.decode(rest.rsplit(' ').next().unwrap_or_default()).unwrap_or_default();
                    mail.login = String::from_utf8_lossy(&login).into_owned();
                }
                "MAIL" => mail.from = rest.to_owned(),
                "RCPT" => mail.to.push(rest.to_owned()),
                _ => {}
            }
            if !command.is_empty() {
                let Some(reply) = self.reply(&command, default_reply) else {
                    sleep(Duration::from_secs(60)).await;
                    return Ok(None);
                };
                stream.get_mut().write_all(format!("{reply}\r\n").as_bytes()).await?;
                match (verb, reply.as_bytes().first()) {
                    ("STARTTLS", Some(b'2')) => return Ok(Some(stream.into_inner())),
                    (".", Some(b'2')) => self.messages.lock().expect("a lock").push(std::mem::take(&mut mail)),
                    ("QUIT", _) => return Ok(None),
                    ("DATA", Some(b'3')) => {
                        let mut message = String::new();
                        while !message.ends_with("\r\n.\r\n") {
                            if stream.read_line(&mut message).await? == 0 {
                                return Ok(None);
                            }
                        }
                        let (head, text) = message.trim_end_matches(".\r\n").split_once("\r\n\r\n").expect("a message");
                        let text = STANDARD.decode(text.replace("\r\n", "")).expect("base64");
                        (mail.head, mail.text) = (head.to_owned(), String::from_utf8(text).expect("UTF-8"));
                        command = ".".to_owned();
                        continue;
                    }
                    _ => {}
                }
            }
            command.clear();
            if stream.read_line(&mut command).await? == 0 {
                return Ok(None);
            }
            command.truncate(command.trim_end().len());
        }
    }
}
