//! Directory server on loopback for tests. It can also misbehave.

pub use super::ber::element;
use super::ber::{Element, elements, message, split};
use std::{
    io,
    sync::{Arc, Mutex},
    time::Duration,
};
use tokio::{
    io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt},
    net::TcpListener,
    task::JoinHandle,
    time::sleep,
};
use tokio_rustls::TlsAcceptor;

/// Service account, with its password.
pub const SERVICE: (&str, &str) = ("cn=quorate,dc=example,dc=com", "service password");

/// Password of all users.
pub const PASSWORD: &str = "password in the directory";

/// Parent entry of all users.
pub const PEOPLE: &str = "ou=people,dc=example,dc=com";

/// Entry of a user.
#[derive(Clone, Debug)]
pub struct Entry {
    pub dn: String,
    pub attributes: Vec<(String, String)>,
    pub password: String,
    /// Result of a bind with the right password: code, message and content of the password policy control.
    pub bind_result: (u8, &'static str, Vec<u8>),
}

impl Entry {
    pub fn new(uid: &str) -> Self {
        let attributes = [("uid", uid), ("mail", &*format!("{uid}@example.com")), ("givenName", "Ada")];
        Self {
            dn: format!("uid={uid},{PEOPLE}"),
            attributes: attributes.map(|(name, value)| (name.to_owned(), value.to_owned())).to_vec(),
            password: PASSWORD.to_owned(),
            bind_result: (0, "", Vec::new()),
        }
    }

    pub fn with(mut self, name: &str, value: &str) -> Self {
        self.attributes.push((name.to_owned(), value.to_owned()));
        self
    }

    pub fn with_bind_result(mut self, code: u8, message: &'static str, policy: Vec<u8>) -> Self {
        self.bind_result = (code, message, policy);
        self
    }
}

/// Fault that replaces a response.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum InjectedFault {
    /// The connection is closed.
    Disconnect,
    /// No response is sent.
    NoResponse,
    /// These bytes are sent.
    Bytes(&'static [u8]),
    /// A message with 20 000 levels.
    DeepNesting,
    /// The result has this code.
    Code(u8),
}

/// Encryption that the server offers.
#[derive(Clone, Default)]
pub enum TlsMode {
    #[default]
    Plain,
    Tls(TlsAcceptor),
    StartTls(TlsAcceptor),
}

#[derive(Clone)]
pub struct MockLdapServer {
    pub port: u16,
    users: Arc<Mutex<Vec<Entry>>>,
    /// Faults, each for one request: the first that is left for this kind of request.
    faults: Arc<Mutex<Vec<(&'static str, InjectedFault)>>>,
    /// Requests so far, with the number of their connection.
    seen: Arc<Mutex<Vec<(usize, String)>>>,
    tasks: Arc<Mutex<Vec<JoinHandle<()>>>>,
}

fn text(element: Option<Element<'_>>) -> String {
    String::from_utf8_lossy(element.map(|element| element.content).unwrap_or_default()).into_owned()
}

/// Whether an entry matches a filter (RFC 4511 §4.5.1.7).
fn matches(entry: &Entry, filter: Element<'_>) -> bool {
    let mut parts = elements(filter.content);
    match filter.tag {
        0xa0 => parts.all(|part| matches(entry, part)),
        0xa1 => parts.any(|part| matches(entry, part)),
        0xa2 => !parts.any(|part| matches(entry, part)),
        0xa3 => {
            let (name, value) = (text(parts.next()), text(parts.next()));
            entry.attributes.iter().any(|(own, said)| *own == name && said.eq_ignore_ascii_case(&value))
        }
        0x87 => true,
        other => panic!("a filter of kind {other:x}"),
    }
}

fn result(tag: u8, code: u8, said: &str) -> Vec<u8> {
    element(tag, &[element(10, &[code]), element(4, b""), element(4, said.as_bytes())].concat())
}

impl MockLdapServer {
    pub async fn start(users: &[Entry]) -> Self {
        Self::with(TlsMode::Plain, users, &[]).await
    }

    pub async fn with(tls_mode: TlsMode, users: &[Entry], faults: &[(&'static str, InjectedFault)]) -> Self {
        let server = Self {
            port: 0,
            users: Arc::new(Mutex::new(users.to_vec())),
            faults: Arc::new(Mutex::new(faults.to_vec())),
            seen: Arc::default(),
            tasks: Arc::default(),
        };
        server.at(0, tls_mode).await
    }

    /// Starts the server again, at the same port.
    pub async fn restart(&self) {
        self.clone().at(self.port, TlsMode::Plain).await;
    }

    async fn at(mut self, port: u16, tls_mode: TlsMode) -> Self {
        let listener = TcpListener::bind(("127.0.0.1", port)).await.expect("a port");
        self.port = listener.local_addr().expect("an address").port();
        let server = self.clone();
        let accepting = async move {
            while let Ok((stream, _)) = listener.accept().await {
                let (server, tls_mode) = (server.clone(), tls_mode.clone());
                let tasks = server.tasks.clone();
                let talking = async move {
                    server.note(usize::MAX, "connect".to_owned());
                    let number = server.seen("connect").len();
                    // A client that disconnects is not an error.
                    drop(match tls_mode {
                        TlsMode::Plain => server.serve(stream, number).await.map(drop),
                        TlsMode::Tls(tls) => match tls.accept(stream).await {
                            Ok(stream) => server.serve(stream, number).await.map(drop),
                            Err(error) => Err(error),
                        },
                        TlsMode::StartTls(tls) => match server.serve(stream, number).await {
                            Ok(Some(stream)) => match tls.accept(stream).await {
                                Ok(stream) => server.serve(stream, number).await.map(drop),
                                Err(error) => Err(error),
                            },
                            other => other.map(drop),
                        },
                    });
                };
                tasks.lock().expect("a lock").push(tokio::spawn(talking));
            }
        };
        self.tasks.lock().expect("a lock").push(tokio::spawn(accepting));
        self
    }

    /// Ends the server and all connections.
    pub async fn close(&self) {
        let tasks = std::mem::take(&mut *self.tasks.lock().expect("a lock"));
        for task in tasks {
            task.abort();
            drop(task.await);
        }
    }

    pub fn inject(&self, of: &'static str, fault: InjectedFault) {
        self.faults.lock().expect("a lock").push((of, fault));
    }

    fn note(&self, connection: usize, request: String) {
        self.seen.lock().expect("a lock").push((connection, request));
    }

    /// Returns the requests that begin with `beginning`, with the numbers of their connections.
    pub fn seen(&self, beginning: &str) -> Vec<(usize, String)> {
        let seen = self.seen.lock().expect("a lock");
        seen.iter().filter(|(_, request)| request.starts_with(beginning)).cloned().collect()
    }

    /// Returns the stream if the client wants to encrypt it.
    async fn serve<S: AsyncRead + AsyncWrite + Unpin>(&self, mut stream: S, number: usize) -> io::Result<Option<S>> {
        let (mut read, mut who) = (Vec::new(), String::new());
        loop {
            let size = loop {
                match message(&read)? {
                    Some(size) => break size,
                    None if stream.read_buf(&mut read).await? == 0 => return Ok(None),
                    None => {}
                }
            };
            let request: Vec<u8> = read.drain(..size).collect();
            let (request, _) = split(&request).expect("a message");
            let mut parts = elements(request.content);
            let (id, operation) = (parts.next().expect("an id"), parts.next().expect("an operation"));
            let mut parts = elements(operation.content);
            let is_start_tls = operation.tag == 0x77 && text(elements(operation.content).next()).ends_with("20037");
            let (kind, replies) = match operation.tag {
                0x60 => {
                    let (dn, password) = (text(parts.nth(1)), text(parts.next()));
                    self.note(number, format!("bind {dn} {password}"));
                    let (code, said, policy) = self.bind(&dn, &password);
                    who = if code == 0 { dn } else { String::new() };
                    ("bind", vec![(result(0x61, code, said), policy)])
                }
                0x63 => {
                    let (base, filter) = (text(parts.next()), parts.nth(5).expect("a filter"));
                    self.note(number, format!("search {base} as {who}"));
                    let mut replies = Vec::new();
                    for entry in self.users.lock().expect("a lock").iter().filter(|entry| matches(entry, filter)) {
                        let attribute = |(name, value): &(String, String)| {
                            let values = element(0x31, &element(4, value.as_bytes()));
                            element(0x30, &[element(4, name.as_bytes()), values].concat())
                        };
                        let attributes: Vec<u8> = entry.attributes.iter().flat_map(attribute).collect();
                        let found = [element(4, entry.dn.as_bytes()), element(0x30, &attributes)].concat();
                        replies.push((element(0x64, &found), Vec::new()));
                    }
                    // Users may not search.
                    let is_person = who.contains(PEOPLE);
                    if is_person {
                        replies.clear();
                    }
                    replies.push((result(0x65, if is_person { 50 } else { 0 }, ""), Vec::new()));
                    ("search", replies)
                }
                0x77 if is_start_tls => {
                    self.note(number, "starttls".to_owned());
                    ("starttls", vec![(result(0x78, 0, ""), Vec::new())])
                }
                0x77 => {
                    let value = elements(operation.content).nth(1).expect("a value");
                    let (value, _) = split(value.content).expect("a sequence");
                    let new = text(elements(value.content).find(|part| part.tag == 0x82));
                    self.note(number, format!("change of {who} to {new}"));
                    let (code, policy) = match new.len() {
                        ..12 => (19, element(0x81, &[6])),
                        _ => (0, Vec::new()),
                    };
                    if let Some(entry) = self.users.lock().expect("a lock").iter_mut().find(|entry| entry.dn == who)
                        && code == 0
                    {
                        entry.password = new;
                        entry.bind_result = (0, "", Vec::new());
                    }
                    ("change", vec![(result(0x78, code, ""), policy)])
                }
                _ => return Ok(None),
            };
            let fault = {
                let mut faults = self.faults.lock().expect("a lock");
                faults.iter().position(|(of, _)| *of == kind).map(|at| faults.remove(at).1)
            };
            let answer = |operation: Vec<u8>, policy: Vec<u8>| {
                let control = [element(4, b"1.3.6.1.4.1.42.2.27.8.5.1"), element(4, &element(0x30, &policy))].concat();
                let controls = element(0xa0, &element(0x30, &control));
                let controls = if policy.is_empty() { Vec::new() } else { controls };
                element(0x30, &[element(2, id.content), operation, controls].concat())
            };
            let bytes = match fault {
                None => replies.into_iter().flat_map(|(operation, policy)| answer(operation, policy)).collect(),
                Some(InjectedFault::Disconnect) => return Ok(None),
                Some(InjectedFault::NoResponse) => {
                    sleep(Duration::from_secs(60)).await;
                    return Ok(None);
                }
                Some(InjectedFault::Bytes(bytes)) => bytes.to_vec(),
                Some(InjectedFault::DeepNesting) => (0..20_000).fold(Vec::new(), |inner, _| element(0x30, &inner)),
                Some(InjectedFault::Code(code)) => {
                    answer(result(operation.tag + 1 + u8::from(kind == "search"), code, ""), Vec::new())
                }
            };
            stream.write_all(&bytes).await?;
            stream.flush().await?;
            if kind == "starttls" {
                return Ok(Some(stream));
            }
        }
    }

    fn bind(&self, dn: &str, password: &str) -> (u8, &'static str, Vec<u8>) {
        if dn.is_empty() || password.is_empty() || (dn, password) == SERVICE {
            return (0, "", Vec::new());
        }
        let users = self.users.lock().expect("a lock");
        match users.iter().find(|entry| entry.dn == dn) {
            Some(entry) if entry.password == password => entry.bind_result.clone(),
            _ => (49, "", Vec::new()),
        }
    }
}
