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

/// Letter that has arrived.
#[derive(Clone, Debug, Default)]
pub struct Arrived {
    pub from: String,
    pub to: Vec<String>,
    /// Headers as they were sent.
    pub head: String,
    /// Decoded text.
    pub text: String,
    /// Answer to `AUTH PLAIN`, decoded.
    pub login: String,
    pub is_encrypted: bool,
}

/// Other replies than usual, each for one command: the first that is left of those whose beginning fits. Without a
/// reply, the server stays silent. The greeting belongs to `CONNECT`, the confirmation of a letter to `.`.
pub type Moods = Vec<(&'static str, Option<&'static str>)>;

/// Encryption that the server offers.
#[derive(Clone, Default)]
pub enum Offers {
    #[default]
    Nothing,
    Tls(TlsAcceptor),
    StartTls(TlsAcceptor),
}

#[derive(Clone)]
pub struct PostOffice {
    pub port: u16,
    letters: Arc<Mutex<Vec<Arrived>>>,
    moods: Arc<Mutex<Moods>>,
    visits: Arc<AtomicUsize>,
}

impl PostOffice {
    pub async fn open() -> Self {
        Self::with(Offers::Nothing, Vec::new()).await
    }

    pub async fn with(offers: Offers, moods: Moods) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
        let office = Self {
            port: listener.local_addr().expect("an address").port(),
            letters: Arc::default(),
            moods: Arc::new(Mutex::new(moods)),
            visits: Arc::default(),
        };
        let inner = office.clone();
        actix_web::rt::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                inner.visits.fetch_add(1, Ordering::Relaxed);
                let (office, offers) = (inner.clone(), offers.clone());
                actix_web::rt::spawn(async move {
                    // Clients that hang up are no concern of the server.
                    drop(match offers {
                        Offers::Nothing => office.talk(stream, true, false, false).await.map(drop),
                        Offers::Tls(tls) => match tls.accept(stream).await {
                            Ok(stream) => office.talk(stream, true, false, true).await.map(drop),
                            Err(error) => Err(error),
                        },
                        Offers::StartTls(tls) => match office.talk(stream, true, true, false).await {
                            Ok(Some(stream)) => match tls.accept(stream).await {
                                Ok(stream) => office.talk(stream, false, false, true).await.map(drop),
                                Err(error) => Err(error),
                            },
                            other => other.map(drop),
                        },
                    });
                });
            }
        });
        office
    }

    /// Returns the number of connections so far.
    pub fn visits(&self) -> usize {
        self.visits.load(Ordering::Relaxed)
    }

    /// Returns the letters so far.
    pub fn letters(&self) -> Vec<Arrived> {
        self.letters.lock().expect("a lock").clone()
    }

    /// Waits for letter `n`, counted from 1.
    pub async fn letter(&self, n: usize) -> Arrived {
        let arrived = async {
            loop {
                match self.letters().get(n - 1) {
                    Some(letter) => return letter.clone(),
                    None => sleep(Duration::from_millis(5)).await,
                }
            }
        };
        timeout(Duration::from_secs(10), arrived).await.expect("a letter arrives")
    }

    /// Returns the reply to a command; `None` to stay silent.
    fn reply(&self, command: &str, usual: &'static str) -> Option<&'static str> {
        let mut moods = self.moods.lock().expect("a lock");
        match moods.iter().position(|(of, _)| command.starts_with(of)) {
            Some(at) => moods.remove(at).1,
            None => Some(usual),
        }
    }

    /// Returns the stream if the client wants to encrypt it.
    async fn talk<S: AsyncRead + AsyncWrite + Unpin>(
        &self,
        stream: S,
        greets: bool,
        offers_tls: bool,
        is_encrypted: bool,
    ) -> io::Result<Option<S>> {
        let mut stream = BufReader::new(stream);
        let mut letter = Arrived { is_encrypted, ..Arrived::default() };
        let mut command = if greets { "CONNECT".to_owned() } else { String::new() };
        loop {
            let (verb, rest) = command.split_once(' ').unwrap_or((&command, ""));
            let usual = match verb {
                "CONNECT" => "220 office",
                "EHLO" if offers_tls => "250-office\r\n250 STARTTLS",
                "EHLO" => "250-office\r\n250 AUTH PLAIN",
                "STARTTLS" => "220 go on",
                "AUTH" => "235 welcome",
                "DATA" => "354 go on",
                "QUIT" => "221 bye",
                _ => "250 fine",
            };
            match verb {
                "AUTH" => {
                    let login = STANDARD.decode(rest.trim_start_matches("PLAIN ")).unwrap_or_default();
                    letter.login = String::from_utf8_lossy(&login).into_owned();
                }
                "MAIL" => letter.from = rest.to_owned(),
                "RCPT" => letter.to.push(rest.to_owned()),
                _ => {}
            }
            if !command.is_empty() {
                let Some(reply) = self.reply(&command, usual) else {
                    sleep(Duration::from_secs(60)).await;
                    return Ok(None);
                };
                stream.get_mut().write_all(format!("{reply}\r\n").as_bytes()).await?;
                match (verb, reply.as_bytes().first()) {
                    ("STARTTLS", Some(b'2')) => return Ok(Some(stream.into_inner())),
                    (".", Some(b'2')) => self.letters.lock().expect("a lock").push(std::mem::take(&mut letter)),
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
                        (letter.head, letter.text) = (head.to_owned(), String::from_utf8(text).expect("UTF-8"));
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
