//! Snapshots: written while writes to the log continue, received from a leader, and sent in parts to followers that are
//! far behind.
//!
//! ```text
//! write or receive parts → fsync → "current" points to them → fsync → the former ones go, once nobody reads them
//! ```
//! A snapshot is a separate tree, `s-<n>`. Its parts are packed as described in `records`. Only the snapshot that
//! "current" points to survives a restart. Two snapshots of the same position differ in number, not in content (G9).
//!
//! The current snapshot has a checkpoint in the state store, with the same documents, refresh tokens and blacklist. A
//! start uses it instead of those parts. Without it, the start rebuilds it from them.

use super::{
    LogId, Snapshot, SnapshotMeta,
    disk::{Disk, Tree, lock, run_blocking, run_low_priority},
    fatal::{FailStop, is_shortage},
    growth::Growth,
    records::{self, Packer, corrupt, seal, setting},
    state_dir::OpenStateStore,
};
use crate::{
    actor_set::Clock,
    codec,
    state::{Frozen, Part, State, StateBuilder},
    table::{Checkpoint, StateStore, Table},
};
use serde::{Deserialize, Serialize};
use std::{
    fmt, io,
    ops::ControlFlow,
    sync::{
        Arc, Mutex, Weak,
        atomic::{AtomicBool, AtomicU64, Ordering},
    },
};

/// Key of the pointer to the current snapshot, in the tree "meta".
const CURRENT: &[u8] = b"current";
/// Key of the id of the node that these snapshots belong to, in the tree "meta".
const NODE: &[u8] = b"node";
/// Prefix of the names of snapshot trees.
const PREFIX: &str = "s-";

/// Size and checksum of a snapshot, used by the receiver and at the next start.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Sum {
    /// Number of parts.
    pub parts: u64,
    /// Total size of the parts, in bytes.
    pub bytes: u64,
    /// CRC-32 over each part's length (u64, big-endian) and content, in order.
    pub crc: u32,
}

impl Sum {
    fn add(&mut self, part: &[u8]) {
        let length = part.len() as u64;
        let mut hasher = crc32fast::Hasher::new_with_initial(self.crc);
        hasher.update(&length.to_be_bytes());
        hasher.update(part);
        *self = Self { parts: self.parts + 1, bytes: self.bytes + length, crc: hasher.finalize() };
    }
}

/// Pointer to the current snapshot.
#[derive(Serialize, Deserialize)]
struct Pointer {
    number: u64,
    meta: SnapshotMeta,
    sum: Sum,
}

/// Handle of a snapshot on disk. Cheap to clone. The parts are kept as long as a handle exists.
#[derive(Clone)]
pub struct SnapshotHandle(Arc<Stored>);

struct Stored {
    disk: Arc<dyn Disk>,
    tree: Arc<dyn Tree>,
    number: Number,
    sum: Sum,
    /// State that was decoded while the snapshot was received, so that it need not be read again.
    decoded: Mutex<Option<(State, Clock)>>,
    is_damaged: AtomicBool,
}

impl Stored {
    /// Returns the result of a read, and notes an error that is the fault of the file.
    fn checked<T>(&self, result: io::Result<T>) -> io::Result<T> {
        let is_unreadable = |error: &io::Error| error.raw_os_error() == Some(rustix::io::Errno::IO.raw_os_error());
        if let Err(error) = &result
            && (error.kind() == io::ErrorKind::InvalidData || is_unreadable(error))
            && !self.is_damaged.swap(true, Ordering::Relaxed)
        {
            let file = format!("snapshots/{}", name(self.number.number));
            tracing::error!(%error, file, "a snapshot is damaged; this node writes a new one. Check its disk");
        }
        result
    }
}

/// Number of a tree that is in use. On drop, the tree is only marked as unused. A thread that may block deletes it later.
struct Number {
    number: u64,
    unused: Arc<Mutex<Vec<u64>>>,
}

impl Drop for Number {
    fn drop(&mut self) {
        lock(&self.unused).push(self.number);
    }
}

impl fmt::Debug for SnapshotHandle {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("SnapshotHandle").field("number", &self.0.number.number).field("sum", &self.0.sum).finish()
    }
}

impl SnapshotHandle {
    /// Returns the size and checksum of the parts.
    pub fn sum(&self) -> Sum {
        self.0.sum
    }

    /// Reads parts, starting at number `from`: about `most` bytes, and at least one part. Empty after the last part.
    ///
    /// # Errors
    /// Errors of the disk; `InvalidData` if a part is damaged.
    pub async fn read(&self, from: u64, most: usize) -> io::Result<Vec<Part>> {
        let stored = self.0.clone();
        run_blocking(&self.0.disk, move || {
            let (mut parts, mut bytes) = (Vec::new(), 0);
            stored.checked(records::read(&*stored.tree, from, &mut |_, part| {
                if bytes >= most && !parts.is_empty() {
                    return Ok(ControlFlow::Break(()));
                }
                bytes += part.len();
                parts.push(Part(part.to_vec()));
                Ok(ControlFlow::Continue(()))
            }))?;
            let ends_early = parts.is_empty() && from < stored.sum.parts;
            stored.checked(if ends_early { Err(corrupt(format_args!("part {from} is missing"))) } else { Ok(parts) })
        })
        .await
    }

    /// Reads all parts, and compares them with the checksum.
    ///
    /// # Errors
    /// See [`for_each_part`](Self::for_each_part).
    pub async fn verify(&self) -> io::Result<()> {
        let this = self.clone();
        run_low_priority(&self.0.disk, move || this.for_each_part(&mut |_| Ok(()))).await
    }

    /// Whether a read has found the snapshot damaged.
    pub fn is_damaged(&self) -> bool {
        self.0.is_damaged.load(Ordering::Relaxed)
    }

    /// Calls `visit` for every part in order, and checks at the end that none is missing. Blocks on disk access.
    ///
    /// # Errors
    /// Errors of `visit` or of the disk; `InvalidData` if a part is damaged or missing.
    pub fn for_each_part(&self, visit: &mut dyn FnMut(Part) -> io::Result<()>) -> io::Result<()> {
        self.0.checked(for_each_part(&*self.0.tree, self.0.sum, visit))
    }

    /// Returns the state in the snapshot. Blocks on disk access.
    fn state(&self, mut builder: StateBuilder) -> io::Result<(State, Clock)> {
        if let Some(decoded) = lock(&self.0.decoded).take() {
            return Ok(decoded);
        }

        self.for_each_part(&mut |part| Ok(builder.push(&part)?))?;
        Ok(builder.finish())
    }
}

/// All snapshots of a node: the current one, those being received or written, and those that are still read.
#[derive(Clone)]
pub struct Snapshots(Arc<Inner>);

/// See [`Snapshots::downgrade`].
#[derive(Clone)]
pub(super) struct WeakSnapshots(Weak<Inner>);

impl WeakSnapshots {
    pub fn upgrade(&self) -> Option<Snapshots> {
        self.0.upgrade().map(Snapshots)
    }
}

struct Inner {
    disk: Arc<dyn Disk>,
    meta: Arc<dyn Tree>,
    stop: FailStop,
    growth: Arc<Growth>,
    current: Mutex<Option<Snapshot>>,
    next: AtomicU64,
    /// Numbers of trees that are no longer used.
    unused: Arc<Mutex<Vec<u64>>>,
    state_store: StateStore,
    /// Locked while "current" and the checkpoint are switched.
    switching: Mutex<OpenStateStore>,
}

/// State that a node starts from.
pub(super) struct Restored {
    pub meta: SnapshotMeta,
    pub state: State,
    pub clock: Clock,
    /// Id of the node that the snapshots belong to, as stored with them.
    pub node: Option<u64>,
}

impl Restored {
    /// Returns the last entry that the state includes.
    pub fn covers(&self) -> Option<LogId> {
        self.meta.last_log_id
    }
}

impl Snapshots {
    /// Opens the snapshots on `disk` and loads the current one. Without a snapshot, the state is empty.
    /// `resident` is the result of [`read_resident`]; without it, the state store is rebuilt.
    pub(super) async fn open(
        disk: Arc<dyn Disk>,
        state: OpenStateStore,
        resident: Option<StateBuilder>,
        stop: FailStop,
        growth: Arc<Growth>,
    ) -> io::Result<(Self, Restored)> {
        let opening = disk.clone();
        run_blocking(&disk, move || {
            let meta = opening.tree("meta")?;
            let pointer = setting::<Pointer>(&*meta, CURRENT)?;
            let node = setting(&*meta, NODE)?;
            let number = pointer.as_ref().map(|pointer| pointer.number);
            let unused = Arc::default();
            let snapshots = Self(Arc::new(Inner {
                disk: opening.clone(),
                meta,
                stop,
                growth,
                current: Mutex::default(),
                next: AtomicU64::new(number.map_or(0, |number| number + 1)),
                unused,
                state_store: state.store.clone(),
                switching: Mutex::new(state),
            }));
            let restored = match pointer {
                None => {
                    let (state, clock) = snapshots.builder().finish();
                    Restored { meta: SnapshotMeta::default(), state, clock, node }
                }
                Some(Pointer { number, meta, sum }) => {
                    let handle = snapshots.stored(snapshots.number(number), sum, None)?;
                    let snapshot = Snapshot { meta: meta.clone(), snapshot: handle };
                    let (state, clock) = snapshots.restore(&snapshot, resident)?;
                    snapshots.0.growth.snapshot(0, sum.bytes);
                    *lock(&snapshots.0.current) = Some(snapshot);
                    Restored { meta, state, clock, node }
                }
            };
            // Delete leftovers only now: if the current snapshot is damaged, all data are still there for an investigation.
            let keep = number.map(name);
            for leftover in opening.trees()?.into_iter().filter(|name| name.starts_with(PREFIX)) {
                if Some(&leftover) != keep.as_ref() {
                    opening.drop_tree(&leftover)?;
                }
            }
            opening.fsync()?;
            Ok((snapshots, restored))
        })
        .await
    }

    fn builder(&self) -> StateBuilder {
        StateBuilder::new(&self.0.state_store)
    }

    /// Returns the state of the current snapshot at a start.
    fn restore(&self, current: &Snapshot, resident: Option<StateBuilder>) -> io::Result<(State, Clock)> {
        let (mut opened, position) = (lock(&self.0.switching), position(current)?);
        let checkpoint = opened.checkpoint().filter(|checkpoint| checkpoint.position() == position);
        if let Some((resident, checkpoint)) = resident.zip(checkpoint) {
            return Ok(resident.with_checkpoint(checkpoint).finish());
        }
        tracing::info!(
            snapshot_mb = current.snapshot.sum().bytes >> 20,
            "rebuilding the state store from the snapshot and the log"
        );
        let (state, clock) = current.snapshot.state(self.builder())?;
        opened.commit(Checkpoint::prepare(&self.0.state_store, position, &state.tables()));
        Ok((state, clock))
    }

    /// Returns the store of the actors' tables.
    pub fn state_store(&self) -> &StateStore {
        &self.0.state_store
    }

    /// Returns the current snapshot, which a restart would begin with.
    pub fn current(&self) -> Option<Snapshot> {
        lock(&self.0.current).clone()
    }

    /// Stores the id of the node that these snapshots belong to, so that a lost log is detected.
    pub(super) async fn mark(&self, node: u64) -> io::Result<()> {
        let this = self.clone();
        run_blocking(&self.0.disk, move || {
            this.0.stop.check()?;
            let put = this.0.meta.put(NODE, &seal(NODE, &codec::encode(&node)?));
            this.0.stop.guard("saving the identity", put.and_then(|()| this.0.disk.fsync()))
        })
        .await
    }

    /// Returns a handle that does not keep the disk open.
    pub(super) fn downgrade(&self) -> WeakSnapshots {
        WeakSnapshots(Arc::downgrade(&self.0))
    }

    pub(super) fn growth(&self) -> &Growth {
        &self.0.growth
    }

    /// Prepares to receive a snapshot from a peer, which has announced `meta` and `sum`.
    ///
    /// # Errors
    /// The disk is full, or the store has failed.
    pub async fn receive(&self, meta: SnapshotMeta, sum: Sum) -> io::Result<SnapshotReceiver> {
        let this = self.clone();
        let incoming = run_blocking(&self.0.disk, move || this.survive("receiving a snapshot", this.begin())).await?;
        let incoming = Some((incoming, self.builder()));
        Ok(SnapshotReceiver { snapshots: self.clone(), meta, announced: sum, incoming })
    }

    /// Writes a frozen state as a snapshot, and makes it the current one, unless there is a newer one by then.
    pub(super) async fn write(
        &self,
        meta: SnapshotMeta,
        clock: Clock,
        frozen: Frozen,
        covered: u64,
    ) -> io::Result<Snapshot> {
        let this = self.clone();
        run_low_priority(&self.0.disk, move || {
            let written = this.begin().and_then(|mut incoming| {
                frozen.write(clock, &mut |part| incoming.write(&part))?;
                let snapshot = Snapshot { meta, snapshot: this.seal(incoming, None)? };
                this.switch(&snapshot, &frozen.tables(), covered)?;
                Ok(snapshot)
            });
            match this.survive("writing a snapshot", written) {
                Err(error) if this.0.stop.check().is_ok() => {
                    tracing::error!(%error, "cannot write a snapshot, so the log keeps growing: free disk space");
                    this.former()
                }
                other => other,
            }
        })
        .await
    }

    /// Returns `result`. An error stops the store, unless the disk is full: then the unfinished snapshot is deleted,
    /// and the current one stays.
    fn survive<T>(&self, doing: &'static str, result: io::Result<T>) -> io::Result<T> {
        match result {
            Err(error) if is_shortage(&error) && self.0.stop.check().is_ok() => {
                self.0.stop.guard(doing, self.drop_unused())?;
                Err(error)
            }
            other => self.0.stop.guard(doing, other),
        }
    }

    /// Returns the current snapshot, or an empty one. openraft treats both as "no new snapshot".
    fn former(&self) -> io::Result<Snapshot> {
        if let Some(current) = self.current() {
            return Ok(current);
        }
        let nothing = self.number(self.0.next.fetch_add(1, Ordering::Relaxed));
        Ok(Snapshot { meta: SnapshotMeta::default(), snapshot: self.stored(nothing, Sum::default(), None)? })
    }

    /// Makes a snapshot the current one, durably, and decodes it.
    pub(super) async fn install(&self, meta: SnapshotMeta, handle: SnapshotHandle) -> io::Result<(State, Clock)> {
        let this = self.clone();
        run_blocking(&self.0.disk, move || {
            let installed = this.adopt(handle).and_then(|handle| {
                let decoded = handle.state(this.builder())?;
                this.switch(&Snapshot { meta, snapshot: handle }, &decoded.0.tables(), this.0.growth.appended())?;
                Ok(decoded)
            });
            this.0.stop.guard("installing a snapshot", installed)
        })
        .await
    }

    /// Copies a snapshot to this store's disk, unless it is there already.
    fn adopt(&self, handle: SnapshotHandle) -> io::Result<SnapshotHandle> {
        if Arc::ptr_eq(&handle.0.number.unused, &self.0.unused) {
            return Ok(handle);
        }
        let mut incoming = self.begin()?;
        handle.for_each_part(&mut |part| incoming.write(&part))?;
        self.seal(incoming, None)
    }

    fn begin(&self) -> io::Result<Incoming> {
        self.0.stop.check()?;
        let number = self.number(self.0.next.fetch_add(1, Ordering::Relaxed));
        let tree = self.0.disk.tree(&name(number.number))?;
        Ok(Incoming { number, tree, packer: Packer::default(), sum: Sum::default() })
    }

    /// Flushes the written parts to the disk.
    fn seal(&self, incoming: Incoming, decoded: Option<(State, Clock)>) -> io::Result<SnapshotHandle> {
        let Incoming { number, tree, mut packer, sum } = incoming;
        packer.flush(&*tree)?;
        self.0.disk.fsync()?;
        self.stored(number, sum, decoded)
    }

    fn stored(&self, number: Number, sum: Sum, decoded: Option<(State, Clock)>) -> io::Result<SnapshotHandle> {
        let (disk, tree) = (self.0.disk.clone(), self.0.disk.tree(&name(number.number))?);
        Ok(SnapshotHandle(Arc::new(Stored {
            disk,
            tree,
            number,
            sum,
            decoded: Mutex::new(decoded),
            is_damaged: false.into(),
        })))
    }

    fn number(&self, number: u64) -> Number {
        Number { number, unused: self.0.unused.clone() }
    }

    /// Points "current" to a snapshot whose parts are flushed, and stores its `tables` as the checkpoint.
    fn switch(&self, snapshot: &Snapshot, tables: &[&Table], covered: u64) -> io::Result<()> {
        let checkpoint = Checkpoint::prepare(&self.0.state_store, position(snapshot)?, tables);
        let mut state_store = lock(&self.0.switching);
        let current = self.current();
        let is_old = |current: &Snapshot| {
            current.meta.last_log_id > snapshot.meta.last_log_id
                || Arc::ptr_eq(&current.snapshot.0, &snapshot.snapshot.0)
        };
        if !current.as_ref().is_some_and(is_old) {
            let (number, sum) = (snapshot.snapshot.0.number.number, snapshot.snapshot.0.sum);
            let pointer = Pointer { number, meta: snapshot.meta.clone(), sum };
            self.0.meta.put(CURRENT, &seal(CURRENT, &codec::encode(&pointer)?))?;
            // It must be certain that the pointer was switched. Otherwise the wrong snapshot could be deleted.
            self.0.stop.guard("switching to a new snapshot", self.0.disk.fsync())?;
            state_store.commit(checkpoint);
            *lock(&self.0.current) = Some(snapshot.clone());
            self.0.growth.snapshot(covered, sum.bytes);
        }
        drop(current);
        self.drop_unused()
    }

    fn drop_unused(&self) -> io::Result<()> {
        let unused = std::mem::take(&mut *lock(&self.0.unused));
        unused.into_iter().try_for_each(|number| self.0.disk.drop_tree(&name(number)))?;
        self.0.disk.check()
    }
}

fn for_each_part(tree: &dyn Tree, expected: Sum, visit: &mut dyn FnMut(Part) -> io::Result<()>) -> io::Result<()> {
    let mut sum = Sum::default();
    records::read(tree, 0, &mut |_, part| {
        sum.add(part);
        visit(Part(part.to_vec()))?;
        Ok(ControlFlow::Continue(()))
    })?;
    if sum == expected { Ok(()) } else { Err(corrupt("snapshot checksum mismatch")) }
}

/// Verifies the current snapshot, if there is one, and decodes the state that a checkpoint does not have.
pub(super) fn read_resident(disk: &dyn Disk) -> io::Result<Option<StateBuilder>> {
    let Some(pointer) = setting::<Pointer>(&*disk.tree("meta")?, CURRENT)? else { return Ok(None) };
    let mut builder = StateBuilder::without_tables();
    let file = name(pointer.number);
    for_each_part(&*disk.tree(&file)?, pointer.sum, &mut |part| Ok(builder.push(&part)?)).map_err(|error| {
        let advice = r#"see "Damaged snapshot or log" in docs/operations/troubleshooting.md"#;
        io::Error::new(error.kind(), format!("{error} in snapshots/{file}: {advice}"))
    })?;
    Ok(Some(builder))
}

/// Returns the names of the trees on `disk` that are needed for a start.
pub(super) fn needed(disk: &dyn Disk) -> io::Result<Vec<String>> {
    let pointer = setting::<Pointer>(&*disk.tree("meta")?, CURRENT)?;
    Ok(std::iter::once("meta".into()).chain(pointer.map(|pointer| name(pointer.number))).collect())
}

/// Returns what a checkpoint stores to name its snapshot: the last applied entry, and the checksum.
fn position(snapshot: &Snapshot) -> io::Result<Vec<u8>> {
    Ok(codec::encode(&(snapshot.meta.last_log_id, snapshot.snapshot.sum()))?)
}

fn name(number: u64) -> String {
    format!("{PREFIX}{number}")
}

/// A snapshot that is being written.
struct Incoming {
    number: Number,
    tree: Arc<dyn Tree>,
    packer: Packer,
    sum: Sum,
}

impl Incoming {
    fn write(&mut self, part: &Part) -> io::Result<()> {
        self.packer.push(&*self.tree, self.sum.parts, &part.0)?;
        self.sum.add(&part.0);
        Ok(())
    }
}

/// Receives a snapshot from a peer. If it is dropped before [`SnapshotReceiver::finish`], nothing is kept.
pub struct SnapshotReceiver {
    snapshots: Snapshots,
    meta: SnapshotMeta,
    announced: Sum,
    /// `None` after an error.
    incoming: Option<(Incoming, StateBuilder)>,
}

impl SnapshotReceiver {
    /// Returns the number of the next expected part.
    pub fn next(&self) -> u64 {
        self.incoming.as_ref().map_or(0, |(incoming, _)| incoming.sum.parts)
    }

    /// Accepts the next parts, in order. Each is decoded at once, so that invalid data are rejected early.
    ///
    /// # Errors
    /// `InvalidData` if the parts differ from the announcement, or are not parts of a snapshot: this is the sender's
    /// fault, and this node continues to work. Any other error means that the disk is full or the store has failed.
    /// After any error, the receiver cannot be used any more.
    pub async fn push(&mut self, parts: Vec<Part>) -> io::Result<()> {
        let (mut incoming, mut builder) = self.incoming.take().ok_or_else(abandoned)?;
        let (snapshots, announced) = (self.snapshots.clone(), self.announced);
        let taken = run_blocking(&self.snapshots.0.disk, move || {
            for part in parts {
                builder.push(&part)?;
                if let Err(error) = incoming.write(&part) {
                    drop(incoming);
                    return snapshots.survive("receiving a snapshot", Err(error));
                }
                if incoming.sum.parts > announced.parts || incoming.sum.bytes > announced.bytes {
                    return Err(invalid("more parts than announced"));
                }
            }
            Ok((incoming, builder))
        })
        .await?;
        self.incoming = Some(taken);
        Ok(())
    }

    /// Returns the complete snapshot: on disk, decoded, and ready to be installed.
    ///
    /// # Errors
    /// See [`SnapshotReceiver::push`].
    pub async fn finish(mut self) -> io::Result<Snapshot> {
        let (incoming, builder) = self.incoming.take().ok_or_else(abandoned)?;
        if incoming.sum != self.announced {
            return Err(invalid("the parts do not match the announced size and checksum"));
        }
        let snapshots = self.snapshots.clone();
        let finished = run_blocking(&self.snapshots.0.disk, move || {
            let sealed = snapshots.seal(incoming, Some(builder.finish()));
            snapshots.survive("receiving a snapshot", sealed)
        });
        Ok(Snapshot { meta: self.meta, snapshot: finished.await? })
    }
}

fn abandoned() -> io::Error {
    invalid("an earlier part was rejected")
}

fn invalid(what: &str) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, format!("snapshot from a peer: {what}"))
}
