//! Simulated TCP: ordered streams with delay, limited bandwidth, send buffers, and retransmission with backoff.

use futures_util::{FutureExt, future::BoxFuture};
use quorate_cluster::tls::{Reader, SimulatedNetwork, Writer};
use std::{
    collections::{BTreeMap, BTreeSet, VecDeque},
    io,
    pin::Pin,
    sync::{Arc, Mutex},
    task::{Context, Poll, Waker},
    time::Duration,
};
use tokio::{
    io::{AsyncRead, AsyncWrite, ReadBuf},
    sync::mpsc,
    time::sleep,
};

const SEND_BUFFER: usize = 64 << 10;
const FIRST_RETRANSMISSION: Duration = Duration::from_millis(200);
const SYN_RETRANSMISSION: Duration = Duration::from_secs(1);

#[derive(Default)]
pub struct Network {
    pub round_trip: Duration,
    /// Of each link and direction; `None` is unlimited.
    pub bytes_per_second: Option<usize>,
    /// Senders and receivers between which packets are lost.
    pub lost: BTreeSet<(u64, u64)>,
    /// Hosts that cannot open connections, as behind a firewall.
    pub cannot_connect: BTreeSet<u64>,
    /// Bytes that were sent, by sender and receiver.
    pub carried: BTreeMap<(u64, u64), usize>,
    ports: BTreeMap<u64, mpsc::UnboundedSender<(Reader, Writer)>>,
    streams: BTreeMap<(u64, u64), Vec<Arc<Mutex<Stream>>>>,
}

/// One direction of a connection.
#[derive(Default)]
struct Stream {
    unsent: Vec<u8>,
    /// Segments with their time of arrival. An empty one ends the stream.
    in_flight: VecDeque<(Duration, Vec<u8>)>,
    received: Vec<u8>,
    is_closing: bool,
    has_ended: bool,
    retry_at: Duration,
    backoff: Duration,
    waiting: [Option<Waker>; 2],
}

impl Stream {
    fn wake(&mut self, side: usize) {
        self.waiting[side].take().into_iter().for_each(Waker::wake);
    }
}

const READER: usize = 0;
const WRITER: usize = 1;

impl Network {
    /// Sends and delivers what is due in the `step` that ends at `now`.
    pub fn advance(&mut self, now: Duration, step: Duration) {
        for (link, streams) in &mut self.streams {
            let share = self.bytes_per_second.map_or(usize::MAX, |rate| {
                let senders = streams.iter().filter(|stream| !stream.lock().unwrap().unsent.is_empty()).count();
                rate * step.as_millis() as usize / 1000 / senders.max(1)
            });
            streams.retain(|stream| {
                let stream = &mut *stream.lock().unwrap();
                if (stream.is_closing || !stream.unsent.is_empty()) && now >= stream.retry_at {
                    if self.lost.contains(link) {
                        stream.backoff = (stream.backoff * 2).max(FIRST_RETRANSMISSION);
                        stream.retry_at = now + stream.backoff;
                    } else {
                        let rest = stream.unsent.split_off(share.min(stream.unsent.len()));
                        let segment = std::mem::replace(&mut stream.unsent, rest);
                        *self.carried.entry(*link).or_default() += segment.len();
                        stream.in_flight.push_back((now - step + self.round_trip / 2, segment));
                        stream.backoff = Duration::ZERO;
                        stream.wake(WRITER);
                    }
                }
                while stream.in_flight.front().is_some_and(|(arrival, _)| *arrival <= now) {
                    let (_, segment) = stream.in_flight.pop_front().unwrap();
                    stream.has_ended |= segment.is_empty();
                    stream.received.extend_from_slice(&segment);
                    stream.wake(READER);
                }
                !stream.has_ended
            });
        }
    }

    fn open(&mut self, from: u64, to: u64) -> (Reader, Writer) {
        let stream = Arc::<Mutex<Stream>>::default();
        self.streams.entry((from, to)).or_default().push(stream.clone());
        (Box::new(Receiving(stream.clone())), Box::new(Sending(stream)))
    }

    /// Makes the host reject connections, as after the end of its process.
    pub fn close_port(&mut self, id: u64) {
        self.ports.remove(&id);
    }
}

/// The sockets of one process. The address of a node is its id.
pub struct Sockets {
    id: u64,
    network: Arc<Mutex<Network>>,
    backlog: tokio::sync::Mutex<mpsc::UnboundedReceiver<(Reader, Writer)>>,
}

impl Sockets {
    pub fn listen(network: &Arc<Mutex<Network>>, id: u64) -> Arc<Self> {
        let (port, backlog) = mpsc::unbounded_channel();
        network.lock().unwrap().ports.insert(id, port);
        Arc::new(Self { id, network: network.clone(), backlog: backlog.into() })
    }

    fn round_trip_to(&self, to: u64) -> Option<Duration> {
        let network = self.network.lock().unwrap();
        let is_lost = network.lost.contains(&(self.id, to)) || network.lost.contains(&(to, self.id));
        (!is_lost && !network.cannot_connect.contains(&self.id)).then_some(network.round_trip)
    }
}

impl SimulatedNetwork for Sockets {
    fn connect(&self, addr: &str) -> BoxFuture<'_, io::Result<(Reader, Writer)>> {
        let to = addr.parse().unwrap();
        async move {
            let round_trip = loop {
                match self.round_trip_to(to) {
                    Some(round_trip) => break round_trip,
                    None => sleep(SYN_RETRANSMISSION).await,
                }
            };
            sleep(round_trip).await;
            let connection = {
                let mut network = self.network.lock().unwrap();
                let port = network.ports.get(&to).ok_or(io::ErrorKind::ConnectionRefused)?.clone();
                let ((their_reader, writer), (reader, their_writer)) =
                    (network.open(self.id, to), network.open(to, self.id));
                drop(port.send((their_reader, their_writer)));
                (reader, writer)
            };
            sleep(round_trip).await; // the TLS handshake
            Ok(connection)
        }
        .boxed()
    }

    fn accept(&self) -> BoxFuture<'_, (Reader, Writer)> {
        async { self.backlog.lock().await.recv().await.expect("the port is open while the node runs") }.boxed()
    }
}

struct Receiving(Arc<Mutex<Stream>>);

impl AsyncRead for Receiving {
    fn poll_read(self: Pin<&mut Self>, cx: &mut Context<'_>, buffer: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        let mut stream = self.0.lock().unwrap();
        if stream.received.is_empty() && !stream.has_ended {
            stream.waiting[READER] = Some(cx.waker().clone());
            return Poll::Pending;
        }
        let length = buffer.remaining().min(stream.received.len());
        buffer.put_slice(stream.received.drain(..length).as_slice());
        Poll::Ready(Ok(()))
    }
}

struct Sending(Arc<Mutex<Stream>>);

impl AsyncWrite for Sending {
    fn poll_write(self: Pin<&mut Self>, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        let mut stream = self.0.lock().unwrap();
        if stream.unsent.len() >= SEND_BUFFER {
            stream.waiting[WRITER] = Some(cx.waker().clone());
            return Poll::Pending;
        }
        let length = bytes.len().min(SEND_BUFFER);
        stream.unsent.extend_from_slice(&bytes[..length]);
        Poll::Ready(Ok(length))
    }

    fn poll_flush(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    fn poll_shutdown(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }
}

impl Drop for Sending {
    fn drop(&mut self) {
        self.0.lock().unwrap().is_closing = true;
    }
}
