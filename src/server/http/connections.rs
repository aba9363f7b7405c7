//! Management of this node's open HTTP connections: their maximum number, which ones are closed when it is reached, and
//! timeouts for slow clients.
//!
//! | stage of a connection    | limit                                                                | afterwards  |
//! |--------------------------|----------------------------------------------------------------------|-------------|
//! | TLS handshake            | `limits.request_head_ms`                                             | closed      |
//! | request head             | `limits.request_head_ms` from its first byte, enforced by actix-http | 408, closed |
//! | body ([`super::bodies`]) | `limits.stall_ms` slower than [`MIN_RATE`]                           | 408, closed |
//! | unread response          | `limits.stall_ms` slower than [`MIN_RATE`]                           | closed      |
//! | idle                     | [`KEEP_ALIVE`]                                                       | closed      |
//!
//! A connection is closed by dropping its future, and with it the socket. No other code accesses the socket, so its
//! file descriptor can never refer to a connection that was opened later.

use metrics::{counter, gauge};
use quorate_base::{
    telemetry::{self, label},
    text::network::owner_of,
};
use std::{
    cmp::Reverse,
    collections::{BinaryHeap, HashMap},
    net::IpAddr,
    sync::{
        Arc, Mutex, MutexGuard, PoisonError,
        atomic::{AtomicBool, AtomicU8, AtomicU32, AtomicU64, Ordering::Relaxed},
    },
    time::{Duration, Instant},
};
use tokio::sync::Notify;

/// Idle time after which a connection is closed.
pub const KEEP_ALIVE: Duration = Duration::from_secs(75);

/// Minimum transfer rate in bytes per second; a slower transfer counts as stalled.
pub const MIN_RATE: u64 = 240;

/// Time for a client to read a response before its connection may be closed in favour of others, in milliseconds.
const PAUSE: u64 = 1000;

/// Minimum time between two warnings about too many connections.
const WARN_EVERY: Duration = Duration::from_secs(60);

/// Marks a time that is not set.
const NEVER: u64 = u64::MAX;

/// Limits for connections.
#[derive(Clone, Copy, Debug)]
pub struct Bounds {
    /// Maximum number of open connections.
    pub most: usize,
    /// Timeout for a request head and for a TLS handshake.
    pub head: Duration,
    /// Time for which a transfer may stall.
    pub stall: Duration,
}

/// Returns the time allowed for transferring `bytes`. It extends a deadline, but never beyond `limits.stall_ms` from
/// now, so that a fast transfer does not allow a long pause later.
pub fn time_for(bytes: usize) -> Duration {
    Duration::from_millis((bytes as u64).saturating_mul(1000) / MIN_RATE)
}

/// All HTTP connections of this process; cheap to clone.
#[derive(Clone, Debug)]
pub struct Connections(Arc<Shared>);

#[derive(Debug)]
struct Shared {
    bounds: Bounds,
    start: Instant,
    draining: AtomicBool,
    table: Mutex<Table>,
}

#[derive(Debug, Default)]
struct Table {
    open: HashMap<u64, Arc<Connection>>,
    next: u64,
    /// Number of connections in `open` that are closing.
    leaving: usize,
    warned: Option<Instant>,
}

/// Reason why the server closes a connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u8)]
enum End {
    /// Space is needed for others, or the node is stopping.
    Room = 1,
    /// The client does not read its response, or does not complete its request.
    Stalled = 2,
}

/// One connection. Written by its own task, read by others.
#[derive(Debug)]
pub struct Connection {
    shared: Arc<Shared>,
    id: u64,
    holder: IpAddr,
    /// Whether there was a request.
    asked: AtomicBool,
    /// Whether a response has announced the end of the connection.
    is_finished: AtomicBool,
    /// Number of requests whose response is not yet written to the connection.
    requests: AtomicU32,
    /// Number of responses that are being written.
    answers: AtomicU32,
    /// End of the last request. All times are in milliseconds since the start.
    idle_since: AtomicU64,
    /// Time at which a handler began to wait for a request body.
    body_since: AtomicU64,
    /// Time at which the client began to delay a response, and deadline for its next progress.
    unread_since: AtomicU64,
    unread_until: AtomicU64,
    end: AtomicU8,
    ended: Notify,
}

fn millis(time: Duration) -> u64 {
    u64::try_from(time.as_millis()).unwrap_or(NEVER - 1)
}

impl Connections {
    /// Creates an empty set of connections.
    pub fn new(bounds: Bounds) -> Self {
        gauge!(telemetry::HTTP_CONNECTIONS_LIMIT).set(bounds.most as f64);
        let (draining, table) = (AtomicBool::new(false), Mutex::default());
        Self(Arc::new(Shared { bounds, start: Instant::now(), draining, table }))
    }

    /// Returns the limits.
    pub fn bounds(&self) -> Bounds {
        self.0.bounds
    }

    /// Returns the number of open connections.
    pub fn count(&self) -> usize {
        self.0.table().open.len()
    }

    /// Returns the maximum number of connections that may exist for a short time, including those that are closing.
    pub fn ceiling(&self) -> usize {
        self.0.bounds.most + 2 * self.0.batch()
    }

    /// Admits a new connection. If there is no space, closes connections of the address that has most, those with the
    /// longest wait first. `None` if none can be closed: then the new one must be rejected.
    pub fn admit(&self, address: IpAddr) -> Option<Ticket> {
        let mut table = self.0.table();
        let holder = owner_of(address);
        if table.open.len() - table.leaving >= self.0.bounds.most && self.0.make_room(&mut table, holder) == 0 {
            counter!(telemetry::HTTP_CONNECTIONS_CLOSED, label::OUTCOME => "refused").increment(1);
            return None;
        }
        let id = table.next;
        table.next += 1;
        let connection = Arc::new(Connection {
            shared: self.0.clone(),
            id,
            holder,
            asked: AtomicBool::new(false),
            is_finished: AtomicBool::new(false),
            requests: AtomicU32::new(0),
            answers: AtomicU32::new(0),
            idle_since: AtomicU64::new(self.0.now()),
            body_since: AtomicU64::new(NEVER),
            unread_since: AtomicU64::new(NEVER),
            unread_until: AtomicU64::new(NEVER),
            end: AtomicU8::new(0),
            ended: Notify::new(),
        });
        table.open.insert(id, connection.clone());
        Some(Ticket(connection))
    }

    /// Closes connections of clients that exceed their timeouts. Call this about once per second.
    pub fn sweep(&self) {
        let mut table = self.0.table();
        let now = self.0.now();
        let late: Vec<_> =
            table.open.values().filter_map(|one| one.overdue(now).map(|end| (one.clone(), end))).collect();
        for (connection, end) in late {
            table.end(&connection, end);
        }
        gauge!(telemetry::HTTP_CONNECTIONS).set(table.open.len() as f64);
    }

    /// From now on, closes each connection after its next response.
    pub fn wind_down(&self) {
        self.0.draining.store(true, Relaxed);
    }

    /// Closes idle connections.
    pub fn close_idle(&self) {
        let mut table = self.0.table();
        let idle: Vec<_> = table.open.values().filter(|one| one.is_idle()).cloned().collect();
        for connection in idle {
            table.end(&connection, End::Room);
        }
    }
}

impl Shared {
    fn table(&self) -> MutexGuard<'_, Table> {
        self.table.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns the milliseconds since the start.
    fn now(&self) -> u64 {
        millis(self.start.elapsed())
    }

    /// Returns the number of connections to close at once. Closing them in batches avoids a scan over all connections
    /// for each new one during a flood.
    fn batch(&self) -> usize {
        self.bounds.most.div_ceil(32)
    }

    /// Closes a batch of connections for a new one of `holder`; returns their number.
    fn make_room(&self, table: &mut Table, holder: IpAddr) -> usize {
        let (largest, chosen) = table.expendable(self.batch(), holder, self.now());
        for connection in &chosen {
            table.end(connection, End::Room);
        }
        if table.warned.is_none_or(|warned| warned.elapsed() >= WARN_EVERY) {
            table.warned = Some(Instant::now());
            let (address, held) = largest;
            tracing::warn!(
                limit = self.bounds.most,
                %address,
                held,
                "too many HTTP connections: closing the longest idle ones, starting with the IP address that has the most. If these are \
                 your clients, raise the limit of open files (ulimit -n) and limits.connections; if not, block the address"
            );
        }
        chosen.len()
    }
}

/// Client address and its number of connections.
type Holder = (IpAddr, usize);

/// Number of connections of a client, and those that may be closed.
type ClientConnections<'t> = (usize, Vec<(Rank, &'t Arc<Connection>)>);

/// Order in which connections are closed, lowest first: kind, start of the wait, id.
type Rank = (Waiting, u64, u64);

/// Reason for waiting for a client.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Waiting {
    /// Waiting for another request.
    Idle,
    /// Waiting for the first request, which should arrive soon.
    New,
    /// Waiting for the rest of a request body, or for the client to read its response.
    Halfway,
}

impl Table {
    /// Selects up to `most` connections to close in favour of a new one of `newcomer`. Takes them one by one from the
    /// client that has most at that point, the longest idle first. Clients with fewer connections than the newcomer
    /// lose none. Also returns the client that has most now.
    fn expendable(&self, most: usize, newcomer: IpAddr, now: u64) -> (Holder, Vec<Arc<Connection>>) {
        let mut holders: HashMap<IpAddr, ClientConnections<'_>> = HashMap::new();
        holders.entry(newcomer).or_default().0 = 1;
        for connection in self.open.values().filter(|one| !one.is_leaving()) {
            let (held, waiting) = holders.entry(connection.holder).or_default();
            *held += 1;
            waiting.extend(connection.rank(now).map(|rank| (rank, connection)));
        }
        let largest = holders.iter().map(|(holder, (held, _))| (*holder, *held)).max_by_key(|(_, held)| *held);
        let largest = largest.unwrap_or((newcomer, 1));
        let least = holders.get(&newcomer).map_or(1, |(held, _)| *held);
        // Among clients with equally many connections, the one with the longest wait comes first.
        let mut queue = BinaryHeap::new();
        for (holder, (held, waiting)) in &mut holders {
            waiting.sort_unstable_by_key(|(rank, _)| Reverse(*rank));
            queue.extend(waiting.last().map(|(rank, _)| (*held, Reverse(*rank), *holder)));
        }
        let mut chosen = Vec::with_capacity(most);
        while chosen.len() < most
            && let Some((held, _, holder)) = queue.pop()
            && (held >= least || holder == newcomer)
        {
            let Some((_, waiting)) = holders.get_mut(&holder) else { break };
            chosen.extend(waiting.pop().map(|(_, connection)| connection.clone()));
            queue.extend(waiting.last().map(|(rank, _)| (held - 1, Reverse(*rank), holder)));
        }
        (largest, chosen)
    }

    fn end(&mut self, connection: &Connection, end: End) {
        if connection.end.compare_exchange(0, end as u8, Relaxed, Relaxed).is_ok() {
            self.leaving += 1;
            let outcome = match end {
                End::Room => "room",
                End::Stalled => "stalled",
            };
            counter!(telemetry::HTTP_CONNECTIONS_CLOSED, label::OUTCOME => outcome).increment(1);
            connection.ended.notify_one();
        }
    }
}

impl Connection {
    /// Waits until the connection has to close.
    pub async fn ended(&self) {
        self.ended.notified().await;
    }

    /// Whether to close the connection after this response.
    pub fn is_draining(&self) -> bool {
        self.shared.draining.load(Relaxed)
    }

    /// Closes the connection shortly after the current response, even if the rest of the request never arrives.
    pub fn finish(&self) {
        self.is_finished.store(true, Relaxed);
    }

    fn allowed(&self) -> u64 {
        self.shared.now().saturating_add(millis(self.shared.bounds.stall))
    }

    /// Records that the socket accepted `bytes`.
    pub fn sent(&self, bytes: usize) {
        let until = self.unread_until.load(Relaxed);
        if until != NEVER {
            self.unread_until.store(until.saturating_add(millis(time_for(bytes))).min(self.allowed()), Relaxed);
        }
    }

    /// Records that the socket cannot accept more data until the client reads.
    pub fn blocked(&self) {
        if self.unread_since.load(Relaxed) == NEVER {
            self.unread_since.store(self.shared.now(), Relaxed);
            self.unread_until.store(self.allowed(), Relaxed);
        }
    }

    /// Records that the socket accepted all data.
    pub fn flushed(&self) {
        if self.answers.load(Relaxed) == 0 && self.unread_since.load(Relaxed) != NEVER {
            self.unread_since.store(NEVER, Relaxed);
            self.unread_until.store(NEVER, Relaxed);
            self.idle_since.store(self.shared.now(), Relaxed);
        }
    }

    fn is_leaving(&self) -> bool {
        self.end.load(Relaxed) != 0
    }

    fn is_idle(&self) -> bool {
        self.requests.load(Relaxed) == 0 && self.unread_since.load(Relaxed) == NEVER
    }

    /// Returns the closing order of this connection; `None` while the server is working for the client.
    fn rank(&self, now: u64) -> Option<Rank> {
        let (unread, body) = (self.unread_since.load(Relaxed), self.body_since.load(Relaxed));
        let (waiting, since) = match self.requests.load(Relaxed) {
            _ if unread != NEVER => (Waiting::Halfway, (now.saturating_sub(unread) > PAUSE).then_some(unread)?),
            0 if self.asked.load(Relaxed) => (Waiting::Idle, self.idle_since.load(Relaxed)),
            0 => (Waiting::New, self.idle_since.load(Relaxed)),
            _ => (Waiting::Halfway, (body != NEVER).then_some(body)?),
        };
        Some((waiting, since, self.id))
    }

    /// Returns the reason to close the connection now, if there is one.
    fn overdue(&self, now: u64) -> Option<End> {
        // Adds to the timeouts of actix-http, which has none for the rest of a chunked body that its handler did not
        // read.
        let allowed = if self.is_finished.load(Relaxed) { PAUSE } else { millis(KEEP_ALIVE + self.shared.bounds.head) };
        let idle = self.idle_since.load(Relaxed).saturating_add(allowed);
        let is_late = now > self.unread_until.load(Relaxed) || self.is_idle() && now > idle;
        (is_late && !self.is_leaving()).then_some(End::Stalled)
    }
}

/// Slot of an open connection. Drop it after the socket, so that there are never more descriptors than slots.
#[derive(Debug)]
pub struct Ticket(Arc<Connection>);

impl Ticket {
    /// Returns the connection.
    pub fn connection(&self) -> &Arc<Connection> {
        &self.0
    }
}

impl Drop for Ticket {
    fn drop(&mut self) {
        let mut table = self.0.shared.table();
        if table.open.remove(&self.0.id).is_some() && self.0.is_leaving() {
            table.leaving -= 1;
        }
    }
}

/// Request in progress, from its complete head until its response is written.
#[derive(Debug)]
pub struct Working {
    connection: Arc<Connection>,
    answering: bool,
}

impl Working {
    /// Starts when the request head is complete.
    pub fn begin(connection: &Arc<Connection>) -> Self {
        connection.requests.fetch_add(1, Relaxed);
        connection.asked.store(true, Relaxed);
        Self { connection: connection.clone(), answering: false }
    }

    /// Marks the response as ready. From now on, the client has to read it.
    pub fn answer(&mut self) {
        self.answering = true;
        self.connection.answers.fetch_add(1, Relaxed);
        self.connection.blocked();
    }
}

impl Drop for Working {
    fn drop(&mut self) {
        let connection = &self.connection;
        // The response may still be in a buffer; `flushed` records when the socket has accepted it.
        if self.answering {
            connection.answers.fetch_sub(1, Relaxed);
        }
        connection.idle_since.store(connection.shared.now(), Relaxed);
        connection.requests.fetch_sub(1, Relaxed);
    }
}

/// Handler that waits for a request body.
#[derive(Debug)]
pub struct AwaitedBody(Arc<Connection>);

impl AwaitedBody {
    /// Starts the wait.
    pub fn begin(connection: &Arc<Connection>) -> Self {
        connection.body_since.store(connection.shared.now(), Relaxed);
        Self(connection.clone())
    }
}

impl Drop for AwaitedBody {
    fn drop(&mut self) {
        self.0.body_since.store(NEVER, Relaxed);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::net::Ipv4Addr;

    fn room_for(most: usize) -> Connections {
        Connections::new(Bounds { most, head: Duration::from_secs(5), stall: Duration::from_secs(10) })
    }

    fn admit(connections: &Connections, address: &str) -> Ticket {
        connections.admit(address.parse().expect("an address")).expect("there is room")
    }

    fn is_told(ticket: &Ticket) -> bool {
        ticket.0.is_leaving()
    }

    #[test]
    fn who_holds_most_loses_what_was_idle_longest() {
        let connections = room_for(4);
        let quiet = admit(&connections, "192.0.2.1");
        let crowd: Vec<Ticket> = (0..3).map(|_| admit(&connections, "192.0.2.2")).collect();
        let working = Working::begin(crowd[0].connection());
        let new = admit(&connections, "192.0.2.3");
        assert_eq!(crowd.iter().map(is_told).collect::<Vec<_>>(), [false, true, false], "the first one works");
        assert!(connections.admit(IpAddr::V4(Ipv4Addr::new(192, 0, 2, 2))).is_some_and(|_| is_told(&crowd[2])));
        assert!(!is_told(&quiet) && !is_told(&new));
        drop(working);
        drop(crowd);
        assert_eq!(connections.count(), 2);
        let more: Vec<Ticket> = (4..6).map(|n| admit(&connections, &format!("192.0.2.{n}"))).collect();
        let one_more = admit(&connections, "192.0.2.6");
        assert!(is_told(&quiet), "all hold one: the longest idle goes");
        assert!(!more.iter().chain([&new, &one_more]).any(is_told));
    }

    #[test]
    fn nobody_is_cut_off_at_work_and_a_network_is_one_holder() {
        let connections = room_for(2);
        let one = admit(&connections, "2001:db8::1");
        let works = [Working::begin(one.connection())];
        let other = admit(&connections, "2001:db8::2:2");
        assert_eq!(one.0.holder, other.0.holder);
        let more = Working::begin(other.connection());
        assert!(connections.admit(IpAddr::V4(Ipv4Addr::LOCALHOST)).is_none(), "refused at once");
        drop((works, more));
        admit(&connections, "127.0.0.1");
        assert!(is_told(&one) && !is_told(&other));
    }

    /// A response is complete when the socket has accepted it. Until then, the client has to read.
    #[test]
    fn an_answer_is_owed_until_the_socket_has_it() {
        let connections = room_for(2);
        let ticket = admit(&connections, "192.0.2.1");
        let connection = ticket.connection();
        let mut working = Working::begin(connection);
        working.answer();
        connection.flushed();
        assert_ne!(connection.unread_since.load(Relaxed), NEVER, "there is more to come");
        drop(working);
        assert!(!connection.is_idle(), "its end may be in a buffer");
        let later = connection.shared.now() + 10_001;
        assert_eq!(connection.overdue(later), Some(End::Stalled));
        connection.sent(10_000_000);
        assert_eq!(connection.overdue(later + 1_000_000), Some(End::Stalled), "nobody saves up for a pause");
        connection.flushed();
        assert!(connection.is_idle());
        assert_eq!(connection.overdue(later), None);
    }
}
