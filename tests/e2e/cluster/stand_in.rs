//! A small HTTP server on loopback that stands in for a store, a collector or a script's service. It runs on threads
//! of its own, so a test may block.

use std::{
    collections::BTreeMap,
    io::{self, BufRead, BufReader, Read, Write},
    net::{TcpListener, TcpStream},
    sync::Arc,
    thread,
    time::{Duration, Instant},
};

pub struct Asked {
    pub method: String,
    pub path: String,
    pub query: BTreeMap<String, String>,
    /// By names in lower case.
    pub headers: BTreeMap<String, String>,
    pub body: Vec<u8>,
}

/// Status, header lines and body.
pub type Answer = (u16, String, Vec<u8>);

pub fn answer(status: u16, body: impl Into<Vec<u8>>) -> Answer {
    (status, String::new(), body.into())
}

/// Answers requests until the tests end. Returns `127.0.0.1:PORT`.
pub fn serve(respond: impl Fn(Asked) -> Answer + Send + Sync + 'static) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
    let (address, respond) = (listener.local_addr().expect("an address"), Arc::new(respond));
    thread::spawn(move || {
        for stream in listener.incoming().flatten() {
            let respond = respond.clone();
            thread::spawn(move || exchange(&stream, &*respond));
        }
    });
    address.to_string()
}

fn exchange(mut stream: &TcpStream, respond: &impl Fn(Asked) -> Answer) -> io::Result<()> {
    let mut reader = BufReader::new(stream);
    let head: Vec<_> = (&mut reader).lines().map_while(Result::ok).take_while(|line| !line.is_empty()).collect();
    let Some((first, lines)) = head.split_first() else { return Ok(()) };
    let mut words = first.split(' ');
    let (method, target) = (words.next().unwrap_or_default(), words.next().unwrap_or_default());
    let (path, query) = target.split_once('?').unwrap_or((target, ""));
    let headers = lines.iter().filter_map(|line| line.split_once(": "));
    let headers: BTreeMap<_, _> = headers.map(|(name, value)| (name.to_lowercase(), value.to_owned())).collect();
    let mut body = vec![0; headers.get("content-length").map_or(0, |length| length.parse().expect("a length"))];
    reader.read_exact(&mut body)?;
    let query = form_urlencoded::parse(query.as_bytes()).into_owned().collect();
    let (status, lines, body) = respond(Asked { method: method.into(), path: path.into(), query, headers, body });
    write!(stream, "HTTP/1.1 {status} -\r\n{lines}Connection: close\r\nContent-Length: {}\r\n\r\n", body.len())?;
    stream.write_all(&body)
}

/// Waits for a condition, at most a minute.
pub async fn until(what: &str, mut holds: impl AsyncFnMut() -> bool) {
    let start = Instant::now();
    while !holds().await {
        assert!(start.elapsed() < Duration::from_secs(60), "waited in vain: {what}");
        tokio::time::sleep(Duration::from_millis(25)).await;
    }
}

/// Returns the value of the first series on a page of metrics that begins like this; NaN if there is none.
pub fn value(page: &str, series: &str) -> f64 {
    let line = page.lines().find(|line| line.starts_with(series));
    line.and_then(|line| line.rsplit(' ').next()?.parse().ok()).unwrap_or(f64::NAN)
}
