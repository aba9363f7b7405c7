//! Connections to other nodes: one [`Link`] for each peer and purpose. It connects when needed, and again after the
//! connection breaks.
//!
//! A [`Connection`] carries many requests at once; each response has the id of its request. Errors tell exactly whether
//! a request may have reached the peer: [`CallError::NotSent`] means that it certainly did not.

use crate::{
    sync::lock,
    tls::{Reader, Transport, Writer},
    types::{ClusterId, LogId, Vote},
    wire::{
        self, Frames, Hello, MAX_FRAME, MAX_HELLO, PeerRejection, PeerResponse, Purpose, Request, WireError,
        volumes::Mark,
    },
};
use bytes::Bytes;
use futures_util::StreamExt;
use quorate_raft::{FormatLevel, formats::Leveled};
use std::{
    collections::HashMap,
    io,
    sync::{
        Arc, Mutex, PoisonError, RwLock,
        atomic::{AtomicU32, AtomicU64, Ordering},
    },
    time::Duration,
};
use tokio::{
    io::AsyncWriteExt,
    runtime::Handle,
    sync::{mpsc, oneshot, watch},
    time::{Instant, timeout},
};
use tokio_util::{codec::FramedRead, sync::CancellationToken};

/// Timeout to open a connection, including the handshakes.
const DIAL: Duration = Duration::from_secs(2);

/// Number of requests that may wait for the socket. Further callers have to wait.
const OUTBOX: usize = 256;

/// Number of consecutive timeouts without any response after which a connection is closed.
const MAX_TIMEOUTS: u32 = 4;

/// First and longest pause after a failed connection attempt. The pause doubles each time.
const FIRST_PAUSE: Duration = Duration::from_millis(20);
const LONGEST_PAUSE: Duration = Duration::from_millis(500);

/// Time for which a peer that closed the connection gets no request that older builds do not know.
const HUNG_UP: Duration = Duration::from_secs(10);

/// Error of a call without a response.
#[derive(Debug, thiserror::Error)]
pub(crate) enum CallError {
    /// The request was not sent.
    #[error("the peer is unreachable")]
    NotSent(#[source] io::Error),
    /// The connection broke; the request may have arrived.
    #[error("the connection was lost")]
    Lost,
    /// No response in time; the request may have arrived.
    #[error("the request timed out")]
    Late,
}

/// Requests that wait for their responses.
#[derive(Default)]
struct Waiting(Mutex<HashMap<u64, oneshot::Sender<PeerResponse>>>);

/// Open connection to a peer.
pub(crate) struct Connection {
    outbox: mpsc::Sender<Bytes>,
    waiting: Arc<Waiting>,
    next: AtomicU64,
    timeouts: Arc<AtomicU32>,
    gone: CancellationToken,
}

/// Request in flight.
pub(crate) struct Pending {
    id: u64,
    response: oneshot::Receiver<PeerResponse>,
    waiting: Arc<Waiting>,
    timeouts: Arc<AtomicU32>,
    gone: CancellationToken,
}

impl Connection {
    /// Connects to `addr` and exchanges [`Hello`] messages.
    pub async fn open(transport: &Transport, addr: &str, hello: Hello) -> io::Result<(Self, Hello)> {
        Self::over(transport.dial(addr), hello).await
    }

    /// Exchanges [`Hello`] messages on the stream that `dial` opens.
    pub async fn over(
        dial: impl Future<Output = io::Result<(Reader, Writer)>>,
        hello: Hello,
    ) -> io::Result<(Self, Hello)> {
        timeout(DIAL, async { Self::greet(dial.await?, hello).await }).await?
    }

    async fn greet((reader, mut writer): (Reader, Writer), hello: Hello) -> io::Result<(Self, Hello)> {
        let broken = |e: WireError| io::Error::new(io::ErrorKind::InvalidData, e);
        writer.write_all(&wire::frame(0, &Request::Hello(hello)).map_err(broken)?).await?;
        writer.flush().await?;
        let mut frames = FramedRead::new(reader, Frames::<PeerResponse>::new(MAX_HELLO));
        let welcome = match frames.next().await {
            Some(Ok((0, PeerResponse::Welcome(welcome)))) => welcome,
            Some(Ok((_, PeerResponse::Rejected(why)))) => {
                return Err(io::Error::new(io::ErrorKind::PermissionDenied, why));
            }
            Some(Ok(_)) => return Err(io::Error::new(io::ErrorKind::InvalidData, PeerRejection::OutOfPlace)),
            Some(Err(e)) => return Err(broken(e)),
            None => return Err(io::ErrorKind::UnexpectedEof.into()),
        };
        frames.decoder_mut().raise(MAX_FRAME);

        let (outbox, queue) = mpsc::channel(OUTBOX);
        let gone = CancellationToken::new();
        let waiting = Arc::<Waiting>::default();
        let timeouts = Arc::<AtomicU32>::default();
        tokio::spawn(gone.clone().run_until_cancelled_owned(send(writer, queue, gone.clone())));
        tokio::spawn(receive(frames, waiting.clone(), timeouts.clone(), gone.clone()));
        Ok((Self { outbox, waiting, next: AtomicU64::new(1), timeouts, gone }, welcome))
    }

    /// Whether the stream is known to be broken.
    pub fn is_gone(&self) -> bool {
        self.gone.is_cancelled()
    }

    /// Sends a request. Requests are sent in the order of these calls.
    pub async fn send(&self, request: &Request) -> Result<Pending, CallError> {
        let id = self.next.fetch_add(1, Ordering::Relaxed);
        let frame =
            wire::frame(id, request).map_err(|e| CallError::NotSent(io::Error::new(io::ErrorKind::InvalidInput, e)))?;
        let (sender, response) = oneshot::channel();
        lock(&self.waiting.0).insert(id, sender);
        // From here on `pending` removes the entry in any case.
        let pending = Pending {
            id,
            response,
            waiting: self.waiting.clone(),
            timeouts: self.timeouts.clone(),
            gone: self.gone.clone(),
        };
        let sent = self.gone.run_until_cancelled(self.outbox.send(frame)).await;
        match sent {
            Some(Ok(())) => Ok(pending),
            Some(Err(_)) | None => Err(CallError::NotSent(io::ErrorKind::ConnectionReset.into())),
        }
    }

    /// Sends a request and waits for its response.
    pub async fn call(&self, request: &Request, time_limit: Duration) -> Result<PeerResponse, CallError> {
        self.send(request).await?.wait(time_limit).await
    }
}

impl Drop for Connection {
    fn drop(&mut self) {
        self.gone.cancel();
    }
}

impl Pending {
    /// Waits for the response.
    pub async fn wait(mut self, time_limit: Duration) -> Result<PeerResponse, CallError> {
        match timeout(time_limit, &mut self.response).await {
            Ok(Ok(response)) => Ok(response),
            Ok(Err(_)) => Err(CallError::Lost),
            Err(_) => {
                if self.timeouts.fetch_add(1, Ordering::Relaxed) + 1 >= MAX_TIMEOUTS {
                    self.gone.cancel();
                }
                Err(CallError::Late)
            }
        }
    }
}

impl Drop for Pending {
    fn drop(&mut self) {
        lock(&self.waiting.0).remove(&self.id);
    }
}

/// Writes queued frames to the connection.
async fn send(mut writer: Writer, mut queue: mpsc::Receiver<Bytes>, gone: CancellationToken) {
    let _end = gone.drop_guard();
    flush_queue(&mut writer, &mut queue).await;
}

/// Writes frames, many at a time, until the queue is closed or the stream breaks.
pub(crate) async fn flush_queue(writer: &mut Writer, queue: &mut mpsc::Receiver<Bytes>) {
    const MANY: usize = 64;
    const SMALL: usize = 16 << 10;
    let mut frames = Vec::with_capacity(MANY);
    let mut together = Vec::with_capacity(SMALL);
    while queue.recv_many(&mut frames, MANY).await > 0 {
        for frame in frames.drain(..) {
            if together.len() + frame.len() > SMALL && !together.is_empty() {
                if writer.write_all(&together).await.is_err() {
                    return;
                }
                together.clear();
            }
            if frame.len() > SMALL {
                if writer.write_all(&frame).await.is_err() {
                    return;
                }
            } else {
                together.extend_from_slice(&frame);
            }
        }
        if writer.write_all(&together).await.is_err() || writer.flush().await.is_err() {
            return;
        }
        together.clear();
    }
}

/// Passes responses to the callers that wait for them.
async fn receive(
    mut frames: FramedRead<Reader, Frames<PeerResponse>>,
    waiting: Arc<Waiting>,
    timeouts: Arc<AtomicU32>,
    gone: CancellationToken,
) {
    let _end = gone.clone().drop_guard();
    while let Some(Some(frame)) = gone.run_until_cancelled(frames.next()).await {
        match frame {
            Ok((id, response)) => {
                timeouts.store(0, Ordering::Relaxed);
                let waiter = lock(&waiting.0).remove(&id);
                if let Some(waiter) = waiter {
                    let _ = waiter.send(response); // the caller has stopped waiting
                }
            }
            // A peer that stops or dies ends its connections, in one way or another. If it stays away, that is told.
            Err(WireError::Io(error)) => {
                tracing::debug!(%error, "peer connection lost");
                break;
            }
            Err(e) => {
                tracing::warn!(error = &e as &dyn std::error::Error, "peer connection closed");
                break;
            }
        }
    }
    gone.cancel();
    lock(&waiting.0).clear(); // dropping the senders wakes all waiting callers
}

/// Connection to one peer for one purpose, opened when needed.
pub(crate) struct Link {
    target: u64,
    purpose: Purpose,
    /// Level of the requests that this connection always carries. The peer may close it if it does not support that level.
    level: FormatLevel,
    caller: Arc<Caller>,
    /// Runtime that serves the connection, so that votes and heartbeats never wait for the thread that has opened it.
    runtime: Handle,
    addr: RwLock<String>,
    open: RwLock<Option<Arc<Connection>>>,
    dialing: tokio::sync::Mutex<Pause>,
    reachability: Arc<Reachability>,
    /// When the peer last closed the connection in [`call_if_known`](Self::call_if_known).
    hung_up: Mutex<Option<Instant>>,
}

/// How long a peer must be unreachable before this is logged. Restarts take less time.
const ABSENCE: Duration = Duration::from_secs(5);

/// Whether a peer can be reached, according to all links to it. Each absence is logged once.
#[derive(Default)]
struct Reachability(Mutex<Option<Absence>>);

struct Absence {
    since: Instant,
    last: Instant,
    logged: bool,
}

impl Reachability {
    fn missed(&self, id: u64, addr: &str, error: &io::Error) {
        let (mut absence, now) = (lock(&self.0), Instant::now());
        // Two failures far apart, without an attempt between them, may be two separate restarts.
        let known = absence.take().filter(|absence| absence.logged || now - absence.last < ABSENCE);
        let mut known = known.unwrap_or(Absence { since: now, last: now, logged: false });
        known.last = now;
        if !known.logged && now - known.since >= ABSENCE {
            known.logged = true;
            tracing::warn!(
                peer = id,
                address = addr,
                error = error as &dyn std::error::Error,
                "peer unreachable: check that it is running and that its peer port is open; `quorate cluster status` \
                 shows how many more failures the cluster tolerates"
            );
        }
        *absence = Some(known);
    }

    fn found(&self, id: u64) {
        if lock(&self.0).take().is_some_and(|absence| absence.logged) {
            tracing::info!(peer = id, "peer reachable again");
        }
    }
}

/// Time before which a peer is not contacted again, and the length of that pause.
#[derive(Default)]
struct Pause {
    until: Option<Instant>,
    length: Duration,
}

/// Identity of this node, shared by all links.
pub(crate) struct Caller {
    pub id: u64,
    pub cluster: RwLock<Option<ClusterId>>,
    /// Returns the format level of the cluster.
    pub level: Box<dyn Fn() -> FormatLevel + Send + Sync>,
    pub transport: Transport,
}

impl Caller {
    /// Returns this node's cluster, if it already belongs to one.
    pub fn cluster(&self) -> Option<ClusterId> {
        *self.cluster.read().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Link {
    /// Returns the peer's address.
    pub fn addr(&self) -> String {
        self.addr.read().unwrap_or_else(PoisonError::into_inner).clone()
    }

    fn is_at(&self, addr: &str) -> bool {
        *self.addr.read().unwrap_or_else(PoisonError::into_inner) == addr
    }

    fn move_to(&self, addr: &str) {
        *self.addr.write().unwrap_or_else(PoisonError::into_inner) = addr.into();
        self.renew();
    }

    /// Lets the next call open a new connection. Calls in flight keep the present one.
    pub fn renew(&self) {
        *self.open.write().unwrap_or_else(PoisonError::into_inner) = None;
    }

    fn usable(&self) -> Option<Arc<Connection>> {
        self.open.read().unwrap_or_else(PoisonError::into_inner).clone().filter(|open| !open.is_gone())
    }

    /// Returns the open connection, or opens one. Fails at once during the pause after a failed attempt.
    pub async fn connection(&self) -> Result<Arc<Connection>, CallError> {
        if let Some(open) = self.usable() {
            return Ok(open);
        }
        let mut pause = self.dialing.lock().await;
        if let Some(open) = self.usable() {
            return Ok(open); // another caller connected meanwhile
        }
        if pause.until.is_some_and(|until| Instant::now() < until) {
            return Err(CallError::NotSent(io::ErrorKind::NotConnected.into()));
        }
        // Boxed, because every call would copy a future of this size.
        match Box::pin(self.dial()).await {
            Ok(open) => {
                *pause = Pause::default();
                self.reachability.found(self.target);
                let open = Arc::new(open);
                *self.open.write().unwrap_or_else(PoisonError::into_inner) = Some(open.clone());
                Ok(open)
            }
            Err(e) => {
                pause.length = (pause.length * 2).clamp(FIRST_PAUSE, LONGEST_PAUSE);
                pause.until = Some(Instant::now() + pause.length);
                self.reachability.missed(self.target, &self.addr(), &e);
                Err(CallError::NotSent(e))
            }
        }
    }

    /// Opens a separate connection for the caller alone.
    pub async fn dial(&self) -> io::Result<Connection> {
        let (addr, caller) = (self.addr(), self.caller.clone());
        let hello = Hello {
            cluster: self.caller.cluster(),
            from: Some(self.caller.id),
            to: Some(self.target),
            purpose: self.purpose,
        };
        let opened = self.runtime.spawn(async move { Connection::open(&caller.transport, &addr, hello).await });
        let (connection, welcome) = opened.await??;
        if welcome.from != Some(self.target) {
            return Err(io::Error::new(io::ErrorKind::AddrNotAvailable, PeerRejection::OtherNode));
        }
        Ok(connection)
    }

    /// Sends a request and waits for its response. Connects first if necessary. A request that the peer may not know
    /// gets a separate connection, because the peer would close this one.
    pub async fn call(&self, request: &Request, time_limit: Duration) -> Result<PeerResponse, CallError> {
        let start = Instant::now();
        let is_known = request.level() <= self.level || request.level() <= (self.caller.level)();
        let connect = async {
            match is_known {
                true => self.connection().await,
                false => Box::pin(self.dial()).await.map(Arc::new).map_err(CallError::NotSent),
            }
        };
        let open =
            timeout(time_limit, connect).await.map_err(|_| CallError::NotSent(io::ErrorKind::TimedOut.into()))??;
        open.call(request, time_limit.saturating_sub(start.elapsed())).await
    }

    /// Whether the peer has recently closed the connection, as older builds do on a request that they do not know.
    pub fn has_hung_up(&self) -> bool {
        lock(&self.hung_up).is_some_and(|at| at.elapsed() < HUNG_UP)
    }

    /// As [`call`](Self::call), for a request that older builds do not know. `None` if the peer may be one of them.
    pub async fn call_if_known(
        &self,
        request: &Request,
        time_limit: Duration,
    ) -> Option<Result<PeerResponse, CallError>> {
        if self.has_hung_up() {
            return None;
        }
        match self.call(request, time_limit).await {
            Err(CallError::Lost) => {
                *lock(&self.hung_up) = Some(Instant::now());
                None
            }
            response => Some(response),
        }
    }
}

/// Links to one peer.
pub(crate) struct Peer {
    /// Heartbeats, votes, questions of operators.
    pub control: Link,
    /// Log entries.
    pub append: Link,
    /// Snapshots, each on a new connection.
    pub snapshot: Link,
    /// Requests that release 0.1 does not know. It closes the connection, which must not disturb `control`.
    pub news: Link,
    /// `Flushed` messages. Builds that know the requests on `news` may still close this connection.
    pub flushes: Link,
    /// Vote checks. Older builds close this connection; they are asked on `control`.
    pub reads: Link,
    /// Forwarded proposals.
    pub proposals: Link,
    /// Newest vote and entry that the peer has confirmed to this node, since this process started.
    mark: Mutex<Option<Mark>>,
    /// Newest term of which the peer has confirmed an entry, while this node led that term.
    matched_term: watch::Sender<Option<u64>>,
}

impl Peer {
    fn forwarding_links(&self) -> [&Link; 2] {
        [&self.reads, &self.proposals]
    }

    /// Records that the peer has accepted this node's `vote`, and has saved the log up to `last`.
    pub fn confirm(&self, vote: Vote, last: Option<LogId>) {
        self.raise_mark(Mark { vote, last });
        let term = last.filter(|last| last.leader_id == vote.leader_id).map(|last| last.leader_id.term);
        if term > *self.matched_term.borrow() {
            self.matched_term.send_modify(|matched| *matched = term.max(*matched));
        }
    }

    /// Whether the peer has confirmed an entry that this node wrote under its `vote`.
    pub fn has_entry_of(&self, vote: Vote) -> bool {
        *self.matched_term.borrow() == Some(vote.leader_id.term)
    }

    /// Waits until [`has_entry_of`](Self::has_entry_of) holds.
    pub async fn wait_for_entry_of(&self, vote: Vote) {
        let mut matched = self.matched_term.subscribe();
        let _ = matched.wait_for(|term| *term == Some(vote.leader_id.term)).await; // `self` keeps the channel open
    }

    /// Records a vote and an entry that the peer has on its disk.
    pub fn raise_mark(&self, confirmed: Mark) {
        let mut mark = lock(&self.mark);
        if (*mark).is_none_or(|mark| confirmed.is_after(&mark)) {
            *mark = Some(confirmed);
        }
    }

    /// Returns the peer's newest confirmed vote and entry.
    pub fn mark(&self) -> Option<Mark> {
        *lock(&self.mark)
    }

    /// Forgets what the peer has confirmed, because it starts again with an empty data directory.
    pub fn forget(&self) {
        *lock(&self.mark) = None;
    }
}

/// Peers of this node, by id.
pub(crate) struct Peers {
    pub caller: Arc<Caller>,
    runtime: Handle,
    known: RwLock<HashMap<u64, Arc<Peer>>>,
}

impl Peers {
    /// Creates an empty list of peers, whose connections the current runtime will serve.
    pub fn new(caller: Caller) -> Self {
        Self { caller: Arc::new(caller), runtime: Handle::current(), known: RwLock::default() }
    }

    /// Returns the peer, if [`place`](Self::register) was called for it.
    pub fn get(&self, id: u64) -> Option<Arc<Peer>> {
        self.known.read().unwrap_or_else(PoisonError::into_inner).get(&id).cloned()
    }

    /// Returns the peer, and adds it if necessary. If its address has changed, its links are moved to the new one.
    pub fn register(&self, id: u64, addr: &str) -> Arc<Peer> {
        if let Some(peer) = self.get(id) {
            let shared = [&peer.control, &peer.append, &peer.snapshot, &peer.news, &peer.flushes];
            for link in shared.into_iter().chain(peer.forwarding_links()) {
                if !link.is_at(addr) {
                    link.move_to(addr);
                }
            }
            return peer;
        }
        let reachability = Arc::<Reachability>::default();
        let link = |purpose| Link {
            target: id,
            purpose,
            level: FormatLevel::L1,
            caller: self.caller.clone(),
            runtime: self.runtime.clone(),
            addr: RwLock::new(addr.into()),
            open: RwLock::default(),
            dialing: tokio::sync::Mutex::default(),
            reachability: reachability.clone(),
            hung_up: Mutex::default(),
        };
        let peer = Arc::new(Peer {
            control: link(Purpose::Control),
            append: link(Purpose::Append),
            snapshot: link(Purpose::Snapshot),
            news: Link { level: FormatLevel::L2, ..link(Purpose::Control) },
            flushes: Link { level: FormatLevel::L3, ..link(Purpose::Control) },
            reads: Link { level: FormatLevel::L2, ..link(Purpose::Control) },
            proposals: link(Purpose::Control),
            mark: Mutex::default(),
            matched_term: watch::Sender::new(None),
        });
        let mut known = self.known.write().unwrap_or_else(PoisonError::into_inner);
        known.entry(id).or_insert(peer).clone()
    }

    /// Renews the connections for reads and proposals. Nothing checks them while they are idle: one to an earlier
    /// leader may lead to a machine that is gone.
    pub fn renew_forwarding_links(&self) {
        let known = self.known.read().unwrap_or_else(PoisonError::into_inner);
        known.values().flat_map(|peer| peer.forwarding_links()).for_each(Link::renew);
    }

    /// Closes every connection.
    pub fn close(&self) {
        self.known.write().unwrap_or_else(PoisonError::into_inner).clear();
    }
}
