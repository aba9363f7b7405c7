//! Storage for openraft: the log, the vote and the snapshots. Everything is on disk before it is acknowledged (G1,
//! G10).
//!
//! Read `disk` (interface to the hardware), `records` (binary format), `log` and `writer` (one queue, one writer, one
//! fsync per group), `snapshot`, `machine` (openraft's apply → [`ActorSet::apply`]), `log_disk` over `journal`
//! (entries) and `sled_disk` with `sync` (votes and identity), `file_disk` (snapshots), `frames` (binary format of both
//! kinds of files), `memory` (a disk for tests), `layout` (versions of the directory), `history` (log ids of
//! purged entries), `growth` (when a snapshot is due), `digest` (for comparing replicas).
//!
//! | rule                                                          | held by                                               |
//! |---------------------------------------------------------------|-------------------------------------------------------|
//! | nothing is reported durable before an fsync that covered it   | `writer`; `tests/replicated/crash_points.rs`          |
//! | vote, append, truncate and purge reach the disk in call order | one queue, `writer`                                   |
//! | after a failed write or fsync: no retry, the node stops       | [`Fatal`], `tests/replicated/crash_points.rs`         |
//! | a snapshot that does not fit on the disk does no harm         | `snapshot`; `tests/replicated/crash_points.rs`        |
//! | a power cut loses nothing that an fsync covered               | `sync`; `tests/power_cuts.rs`                         |
//! | state, position, membership and log time change together      | `machine::Position`                                   |
//! | a snapshot's position and state are taken together (R-5)      | [`Machine`]                                           |
//! | a snapshot is durable before `install_snapshot` returns       | `snapshot`; `tests/replicated/crash_points.rs`        |
//! | data from the disk are checked before they are used           | `records::unseal`; `tests/replicated/crash_points.rs` |
//! | committed entries are never truncated or skipped              | [`Saved`]; `tests/replicated/divergence.rs`           |
//! | a directory belongs to one node, and to one process at a time | [`Identity`], `sled_disk::Lock`                       |
//!
//! ```text
//! <data>/LOCK        exclusive, taken before the rest is opened
//! <data>/log/          sled:  "meta"  vote, purged, history, format, node, cluster
//! <data>/log/entries/  files: "log"   entries, as `records`             "committed"  how far they are known to be committed
//! <data>/snapshots/    files: "s-<n>" parts of a snapshot, as `records` "meta"  current → number, position, membership, checksum
//! <data>/state/        sled:  "state" the tables of the actors; derived from snapshot and log (`state_dir`)
//! ```

mod applied;
mod digest;
pub mod disk;
mod fatal;
mod file_disk;
mod frames;
mod growth;
mod history;
mod journal;
mod layout;
mod log;
mod log_disk;
pub mod machine;
pub mod memory;
pub(crate) mod records;
mod runtime;
mod sled_disk;
pub mod snapshot;
mod state_dir;
#[cfg(target_os = "linux")]
mod sync;
mod writer;

pub use applied::{Applied, Applying, Removals};
pub use digest::{Digest, Digests};
pub use disk::{Disk, Disks};
pub use fatal::{Fatal, FlushTimer, Progress};
pub use growth::Growth;
pub use layout::{FORMAT, allow_new_layout};
pub use log::{Divergence, Identity, LogStore, Saved};
pub use machine::Machine;
pub use runtime::Runtime;
pub use snapshot::{SnapshotHandle, SnapshotReceiver, Snapshots, Sum};
pub use state_dir::OpenStateStore;

use crate::{actor_set::ActorSet, command::Batch, outcome::Outcome, state::StateBuilder, table::DEFAULT_CACHE_BYTES};
use fatal::FailStop;
use openraft::type_config::alias::{LogIdOf, SnapshotMetaOf, SnapshotOf, StoredMembershipOf, VoteOf};
use serde::{Deserialize, Serialize};
use sled_disk::Lock;
use std::{fmt, io, path::Path, sync::Arc, thread};
use tokio::sync::watch;

openraft::declare_raft_types!(
    /// Type configuration of openraft.
    pub TypeConfig:
        D = Batch,
        R = Outcomes,
        NodeId = u64,
        Node = Peer,
        AsyncRuntime = Runtime,
);

/// Position in the log, with the leader that wrote the entry.
pub type LogId = LogIdOf<TypeConfig>;
/// Vote of a node: the leader that it follows, and the term.
pub type Vote = VoteOf<TypeConfig>;
/// One entry of the log.
pub type Entry = <TypeConfig as openraft::RaftTypeConfig>::Entry;
/// Members of the cluster, and the log position of that membership.
pub type Membership = StoredMembershipOf<TypeConfig>;
/// Log position and membership of a snapshot.
pub type SnapshotMeta = SnapshotMetaOf<TypeConfig>;
/// Snapshot: its metadata, and a handle to its parts.
pub type Snapshot = SnapshotOf<TypeConfig, SnapshotHandle>;

/// Outcomes of an entry: one per proposal, in order. Empty for openraft's own entries.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Outcomes(pub Vec<Outcome>);

/// Addresses of a node.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Peer {
    /// `HOST:PORT` of the peer port.
    pub addr: String,
    /// URL for clients.
    pub http: String,
}

impl fmt::Display for Peer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.addr)
    }
}

impl fmt::Display for Batch {
    /// Used in openraft's log lines. Shows no content, so no personal data.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} proposals at {}", self.proposals.len(), self.at.0)
    }
}

/// Open store, split into the parts that a node needs.
pub struct Opened {
    /// Log storage for `Raft::new`.
    pub log: LogStore,
    /// State machine for `Raft::new`. It has already loaded the current snapshot; openraft replays the log from there.
    pub machine: Machine,
    /// Receives snapshots, and returns the current one.
    pub snapshots: Snapshots,
    /// Node and cluster that the data belong to.
    pub identity: Identity,
    /// Set to the cause when the store has failed for good. The node must then stop, because it can neither write nor
    /// respond.
    pub fatal: watch::Receiver<Option<Fatal>>,
    /// Position up to which the log is applied. Changes after the read views, and before proposers get their outcomes.
    pub applied: watch::Receiver<Applied>,
    /// Size of the log since the current snapshot.
    pub growth: Arc<Growth>,
    /// Progress of the log's writer. The caller has to watch it, because this crate has no clock.
    pub progress: Progress,
    /// Tells when all parts are dropped and the directory is free again.
    pub released: Released,
}

/// See [`Opened::released`].
pub struct Released(Option<watch::Receiver<()>>);

impl Released {
    /// Waits until everything that used the directory has released it.
    pub async fn wait(self) {
        if let Some(mut lock) = self.0 {
            while lock.changed().await.is_ok() {}
        }
    }
}

/// Opens the store in `dir`, or creates one, and puts the state of its snapshot into `actors`.
///
/// # Errors
/// `ResourceBusy` if another process uses the directory. `InvalidData` if the data are damaged or newer than this
/// build: then the node has to join again with a new id and an empty directory.
pub async fn open(dir: &Path, actors: Arc<dyn ActorSet>) -> io::Result<Opened> {
    open_with_cache(dir, DEFAULT_CACHE_BYTES, actors).await
}

/// As [`open`], with the size of the state store's cache.
///
/// # Errors
/// See [`open`].
pub async fn open_with_cache(dir: &Path, cache_bytes: u64, actors: Arc<dyn ActorSet>) -> io::Result<Opened> {
    let dir = dir.to_path_buf();
    let opening = move || {
        let lock = Arc::new(Lock::take(&dir)?);
        let released = lock.released();
        let disks = layout::open(&dir, &lock)?;
        // Both read all their files.
        let (resident, state) = thread::scope(|scope| {
            let reading = scope.spawn(|| snapshot::read_resident(&*disks.snap));
            let state = OpenStateStore::open(&dir, &lock, cache_bytes);
            (reading.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic)), state)
        });
        Ok::<_, io::Error>((disks, resident?, state?, released))
    };
    let (disks, resident, state, released) = tokio::task::spawn_blocking(opening).await.map_err(io::Error::other)??;
    let opened = open_parts(disks, state, resident, actors).await?;
    Ok(Opened { released: Released(Some(released)), ..opened })
}

/// Opens a store on the given disks, for the simulation and tests. Its state store is rebuilt in memory.
///
/// # Errors
/// See [`open`].
pub async fn open_on(disks: Disks, actors: Arc<dyn ActorSet>) -> io::Result<Opened> {
    open_parts(disks, OpenStateStore::in_memory()?, None, actors).await
}

async fn open_parts(
    disks: Disks,
    state: OpenStateStore,
    resident: Option<StateBuilder>,
    actors: Arc<dyn ActorSet>,
) -> io::Result<Opened> {
    let stop = FailStop::default();
    let growth = Arc::new(Growth::default());
    let (snapshots, restored) = Snapshots::open(disks.snap, state, resident, stop.clone(), growth.clone()).await?;
    let (log, identity, progress) = log::open(disks.log, stop.clone(), growth.clone(), &snapshots, &restored).await?;
    let (machine, applied) = Machine::start(actors, snapshots.clone(), restored, Progress::new(stop.clone())).await;
    let fatal = stop.watch();
    Ok(Opened { log, machine, snapshots, identity, fatal, applied, growth, progress, released: Released(None) })
}
