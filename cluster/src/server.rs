//! Server side of the peer port.
//!
//! One task per connection reads requests, processes up to [`AT_ONCE`] of them concurrently, and writes the answers as
//! they become ready. If a caller does not read its answers, no more requests are read from it. A malformed or
//! unexpected message closes the connection, and has no other effect.

use crate::{
    Shared,
    membership::PATIENCE,
    peers::flush_queue,
    tls::{Reader, Writer},
    types::{AppendResponse, Vote},
    wire::{self, Answer, Blob, Frames, Hello, MAX_DRAFTS, MAX_FRAME, MAX_HELLO, Purpose, Refused, Request},
    write::Written,
};
use bytes::Bytes;
use futures_util::{FutureExt, StreamExt, future::BoxFuture, stream::FuturesUnordered};
use quorate_raft::{
    FormatLevel, Owners,
    state::Part,
    store::{Snapshot, SnapshotReceiver},
    vote_check::FollowerVote,
};
use std::{fmt::Display, io, sync::Arc, time::Duration};
use tokio::{
    net::TcpListener,
    sync::{Semaphore, mpsc},
    time::timeout,
};
use tokio_util::codec::FramedRead;

/// Timeout for a caller to identify itself.
const GREETING: Duration = Duration::from_secs(5);

/// Maximum number of requests of one connection that are processed concurrently.
const AT_ONCE: usize = 64;

/// Maximum number of answers of one connection that wait to be written.
const OUTBOX: usize = 256;

/// Maximum size of an operator's request, in bytes.
const MAX_OPERATION: usize = 64 << 10;

/// Timeout for this node, as leader, to commit the proposals of another node.
const COMMIT: Duration = Duration::from_secs(5);

/// Size of the backup data in one answer, in bytes.
const PART: usize = 512 << 10;

/// Answer if this node cannot serve a request now.
const FAILED: Answer = Answer::Refused(Refused::Unavailable);

type Requests = FramedRead<Reader, Frames<Request>>;

/// Accepts connections until the node stops.
pub(crate) async fn run<O: Owners>(shared: Arc<Shared<O>>, listener: TcpListener) {
    let (shared, listener) = (&shared, &listener);
    let accept = || async move {
        let ((stream, from), shared) = (listener.accept().await?, shared.clone());
        Ok((async move { shared.peers.caller.transport.accept(stream).await }, from))
    };
    serve(shared, accept).await;
}

/// Serves the connections that `accept` yields, each as its handshake and its origin.
pub(crate) async fn serve<O: Owners, A, H, F>(shared: &Arc<Shared<O>>, accept: impl Fn() -> A)
where
    A: Future<Output = io::Result<(H, F)>>,
    H: Future<Output = io::Result<(Reader, Writer)>> + Send + 'static,
    F: Display + Send + 'static,
{
    let room = Arc::new(Semaphore::new(shared.settings.limits.connections));
    loop {
        let Ok(permit) = room.clone().acquire_owned().await else { return };
        match accept().await {
            Ok((handshake, from)) => {
                let shared = shared.clone();
                tokio::spawn(async move {
                    let stop = shared.stop.clone();
                    let served = async { connection(shared, handshake.await?).await };
                    if let Some(Err(e)) = stop.run_until_cancelled(served).await {
                        tracing::debug!(%from, error = &e as &dyn std::error::Error, "peer connection ended");
                    }
                    drop(permit);
                });
            }
            Err(e) => {
                // No free file descriptors, or the caller has closed the connection. An immediate retry does not help.
                tracing::warn!(error = &e as &dyn std::error::Error, "cannot accept a peer connection");
                tokio::time::sleep(Duration::from_millis(50)).await;
            }
        }
    }
}

fn invalid(e: impl Into<Box<dyn std::error::Error + Send + Sync>>) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, e)
}

async fn connection<O: Owners>(shared: Arc<Shared<O>>, (reader, writer): (Reader, Writer)) -> io::Result<()> {
    let mut requests = FramedRead::new(reader, Frames::<Request>::new(MAX_HELLO));
    let (id, hello) = match timeout(GREETING, requests.next()).await? {
        Some(Ok((id, Request::Hello(hello)))) => (id, hello),
        Some(Ok(_)) => return Err(invalid(Refused::OutOfPlace)),
        Some(Err(e)) => return Err(invalid(e)),
        None => return Ok(()),
    };
    let answers = Answers::start(writer);
    if let Err(why) = shared.welcome(&hello) {
        tracing::warn!(from = hello.from, reason = %why, "peer rejected");
        return answers.give(id, &Answer::Refused(why)).await;
    }
    let me = Hello {
        cluster: shared.peers.caller.cluster(),
        from: Some(shared.settings.node_id),
        to: hello.from,
        purpose: hello.purpose,
    };
    answers.give(id, &Answer::Welcome(me)).await?;
    requests.decoder_mut().raise(if hello.purpose == Purpose::Operator { MAX_OPERATION } else { MAX_FRAME });
    match hello.purpose {
        Purpose::Control => {
            let ended = side_by_side(shared.clone(), hello.from, requests, answers).await;
            if let Some(peer) = hello.from
                && shared.excluded().is_none()
            {
                let _ = shared.departed.try_send(peer); // if the queue is full, there are enough checks to do
            }
            ended
        }
        Purpose::Append => side_by_side(shared, hello.from, requests, answers).await,
        Purpose::Snapshot => snapshot(shared, hello.from, requests, answers).await,
        Purpose::Operator => operator(shared, requests, answers).await,
    }
}

/// Sends answers to the caller. After it is dropped, the remaining answers are still written.
struct Answers(mpsc::Sender<Bytes>);

impl Answers {
    fn start(mut writer: Writer) -> Self {
        let (outbox, mut queue) = mpsc::channel(OUTBOX);
        tokio::spawn(async move { flush_queue(&mut writer, &mut queue).await });
        Self(outbox)
    }

    async fn give(&self, id: u64, answer: &Answer) -> io::Result<()> {
        let frame = wire::frame(id, answer).map_err(invalid)?;
        self.0.send(frame).await.map_err(|_| io::ErrorKind::BrokenPipe.into())
    }
}

async fn side_by_side<O: Owners>(
    shared: Arc<Shared<O>>,
    from: Option<u64>,
    mut requests: Requests,
    answers: Answers,
) -> io::Result<()> {
    let mut work = FuturesUnordered::<BoxFuture<'_, (u64, Answer)>>::new();
    loop {
        tokio::select! {
            Some((id, answer)) = work.next() => answers.give(id, &answer).await?,
            request = requests.next(), if work.len() < AT_ONCE => {
                let Some(request) = request else { return Ok(()) };
                let (id, request) = request.map_err(invalid)?;
                // Checked before the next request is read. If requests waited for this check concurrently, entries
                // could overtake each other.
                if request.is_raft() && !shared.admits(from, &request).await {
                    answers.give(id, &FAILED).await?;
                    continue;
                }
                // The most frequent requests under load need neither the raft core nor a future of their own.
                if let Some(answer) = shared.answer_read(from, &request) {
                    answers.give(id, &answer).await?;
                    continue;
                }
                // Futures are first polled in the order of arrival, which keeps appended entries in order.
                work.push(shared.answer(from, request).map(move |answer| (id, answer)).boxed());
            }
        }
    }
}

async fn snapshot<O: Owners>(
    shared: Arc<Shared<O>>,
    from: Option<u64>,
    mut requests: Requests,
    answers: Answers,
) -> io::Result<()> {
    let mut begun: Option<(Vote, SnapshotReceiver)> = None;
    while let Some(request) = requests.next().await {
        let (id, request) = request.map_err(invalid)?;
        if request.is_raft() && !shared.admits(from, &request).await {
            answers.give(id, &FAILED).await?;
            continue;
        }
        let answer = match (request, begun.take()) {
            (Request::SnapshotBegin { vote, meta, sum }, None) => {
                let Some(snapshots) = shared.snapshots() else { return Ok(()) };
                begun = Some((vote, snapshots.receive(meta, sum).await?));
                Answer::Continue
            }
            (Request::SnapshotParts(parts), Some((vote, mut receiver))) => {
                receiver.push(parts.into_iter().map(|blob| Part(blob.0)).collect()).await?;
                shared.pulse.hear();
                begun = Some((vote, receiver));
                Answer::Continue
            }
            (Request::SnapshotEnd, Some((vote, receiver))) => {
                let snapshot = receiver.finish().await?;
                // Checked again, because another leader may have committed entries during the transfer.
                if !shared.agrees_with_snapshot(vote, &snapshot.meta).await {
                    return answers.give(id, &FAILED).await;
                }
                let response = shared.raft.install_full_snapshot(vote, snapshot).await.map_err(io::Error::other)?;
                Answer::Installed(response.vote)
            }
            _ => return Err(invalid(Refused::OutOfPlace)),
        };
        answers.give(id, &answer).await?;
    }
    Ok(())
}

async fn operator<O: Owners>(shared: Arc<Shared<O>>, mut requests: Requests, answers: Answers) -> io::Result<()> {
    let mut backup: Option<(Snapshot, u64)> = None;
    // Whether the caller has requested a read barrier, and so knows whether a backup may be stale.
    let mut knows_freshness = false;
    while let Some(request) = requests.next().await {
        let (id, request) = request.map_err(invalid)?;
        let answer = match request {
            Request::Admin(operation) => Answer::Admin(shared.admin(operation, true).await),
            Request::Inquiry(question) => shared.respond(question).await.map_or(FAILED, Answer::Inquiry),
            Request::ReadIndex => {
                knows_freshness = true;
                shared.read_barrier().await.map_or(FAILED, |()| Answer::ReadIndex(shared.health().applied))
            }
            Request::BackupOpen if !knows_freshness && shared.read_barrier().await.is_err() => {
                tracing::warn!(
                    node = shared.settings.node_id,
                    "backup rejected: no quorum confirms that this node is current. Back up another node, or use \
                     `quorate cluster backup --allow-stale` of this release"
                );
                FAILED
            }
            Request::BackupOpen => match shared.take_snapshot().await {
                Some(snapshot) => {
                    let (meta, sum) = (snapshot.meta.clone(), snapshot.snapshot.sum());
                    backup = Some((snapshot, 0));
                    Answer::Backup { meta, sum }
                }
                None => FAILED,
            },
            Request::BackupParts => {
                let Some((snapshot, next)) = &mut backup else { return Err(invalid(Refused::OutOfPlace)) };
                let parts = snapshot.snapshot.read(*next, PART).await?;
                *next += parts.len() as u64;
                Answer::BackupParts(parts.into_iter().map(|part| Blob(part.0)).collect())
            }
            _ => return Err(invalid(Refused::OutOfPlace)),
        };
        answers.give(id, &answer).await?;
    }
    Ok(())
}

impl<O: Owners> Shared<O> {
    /// Checks that the caller wants to reach this node and this cluster.
    fn welcome(&self, hello: &Hello) -> Result<(), Refused> {
        let me = self.settings.node_id;
        if hello.to.is_some_and(|to| to != me) || hello.from == Some(me) {
            return Err(Refused::OtherNode);
        }
        if hello.from.is_none() && hello.purpose != Purpose::Operator {
            return Err(Refused::OutOfPlace);
        }
        match (self.peers.caller.cluster(), hello.cluster) {
            (Some(ours), Some(theirs)) if ours != theirs => Err(Refused::OtherCluster),
            _ => Ok(()),
        }
    }

    /// Whether a raft message of the node `from` may be passed to openraft.
    async fn admits(&self, from: Option<u64>, request: &Request) -> bool {
        if !self.follows(from).await {
            return false;
        }
        match request {
            Request::Append(rpc) => {
                self.agrees_with(rpc.vote, [rpc.prev_log_id, rpc.leader_commit], &rpc.entries).await
            }
            Request::SnapshotBegin { vote, meta, .. } => self.agrees_with_snapshot(*vote, meta).await,
            Request::Vote(rpc) | Request::PreVote(rpc) => self.restart.allows_election(rpc),
            _ => true,
        }
    }

    /// Answers a request for a read, if votes decide it.
    fn answer_read(&self, from: Option<u64>, request: &Request) -> Option<Answer> {
        match *request {
            Request::ReadIndexFor(vote) if self.shares_log_with(from?) => {
                self.index_by_vote(FollowerVote { id: from?, vote }).map(Answer::ReadIndex)
            }
            Request::SavedVote => self.vote_for(from?).map(Answer::SavedVote),
            _ => None,
        }
    }

    /// Answers any other request of a node.
    async fn answer(&self, from: Option<u64>, request: Request) -> Answer {
        let returns_index = matches!(request, Request::Propose(_) | Request::ReadIndex | Request::ReadIndexFor(_));
        if returns_index && !self.wait_for_shared_log(from).await {
            return Answer::NotLeader(self.leader.borrow().filter(|leader| *leader != self.settings.node_id));
        }
        match request {
            // Heartbeats are still accepted. The leader sends the entries again later.
            Request::Append(rpc) if self.room.is_used_up() && !rpc.entries.is_empty() => FAILED,
            Request::Append(rpc) => match self.raft.append_entries(rpc).await {
                Ok(response) => {
                    if !matches!(response, AppendResponse::HigherVote(_)) {
                        self.pulse.hear();
                    }
                    Answer::Append(response)
                }
                Err(_) => FAILED,
            },
            Request::Vote(rpc) => self.raft.vote(rpc).await.map_or(FAILED, Answer::Vote),
            Request::PreVote(rpc) => self.raft.pre_vote(rpc).await.map_or(FAILED, Answer::Vote),
            Request::TransferLeader(rpc) => {
                self.raft.handle_transfer_leader(rpc).await.map_or(FAILED, Answer::TransferLeader)
            }
            Request::Propose(drafts) if !drafts.iter().all(|draft| self.room.allows(&draft.command)) => FAILED,
            Request::Propose(drafts) if (1..=MAX_DRAFTS).contains(&drafts.len()) => {
                let Ok(bytes) = wire::encoded_len(&*drafts) else { return FAILED };
                match timeout(COMMIT, self.write(Arc::unwrap_or_clone(drafts), bytes)).await {
                    Ok(Written::Done { index, outcomes }) => Answer::Proposed { index, outcomes },
                    Ok(Written::NotLeader(leader)) => Answer::NotLeader(leader),
                    Ok(Written::Unknown) | Err(_) => Answer::Unknown,
                }
            }
            Request::ReadIndex | Request::ReadIndexFor(_) => {
                self.read_index().await.map_or_else(Answer::NotLeader, Answer::ReadIndex)
            }
            Request::SavedVote => FAILED,
            Request::Admin(operation) => Answer::Admin(Box::pin(self.admin(operation, false)).await),
            Request::Clock => Answer::Clock((self.settings.clock)()),
            Request::SupportedLevel => Answer::SupportedLevel(FormatLevel::LATEST.into()),
            Request::Digests => Answer::Digests(self.digests()),
            Request::Volume => Answer::Volume(self.report(from).await),
            Request::Flushed(mark) => match from.and_then(|id| self.peers.get(id)) {
                Some(leader) => {
                    leader.raise_mark(mark);
                    Answer::Continue
                }
                None => FAILED,
            },
            Request::Invite { cluster, run } => self.accept_invitation(cluster, run).await,
            Request::Hello(_)
            | Request::Propose(_)
            | Request::SnapshotBegin { .. }
            | Request::SnapshotParts(_)
            | Request::SnapshotEnd
            | Request::Inquiry(_)
            | Request::BackupOpen
            | Request::BackupParts => Answer::Refused(Refused::OutOfPlace),
        }
    }

    /// Takes a snapshot of everything that this node has applied. It is current only after a read barrier.
    pub async fn take_snapshot(&self) -> Option<Snapshot> {
        if self.excluded().is_some() {
            return None;
        }
        let wanted = self.applied.borrow().log_id;
        self.raft.trigger().snapshot().await.ok()?;
        let mut progress = self.raft.watch_snapshot_progress();
        timeout(PATIENCE, progress.wait_until_ge(&wanted)).await.ok()?.ok()?;
        self.snapshots()?.current()
    }
}
