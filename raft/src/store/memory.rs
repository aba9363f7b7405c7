//! A disk in memory that can simulate faults: it loses power between any two operations, forgets everything that no
//! fsync covered, fills up, and has latency. For tests and the simulation.

use super::disk::{Change, Disk, Tree, Visit, lock, walk};
use std::{
    collections::BTreeMap,
    io,
    ops::Bound,
    sync::{Arc, Mutex, MutexGuard},
    time::Duration,
};

/// Planned faults. Shared by both disks of a node, so that their operations are counted together.
#[derive(Clone, Default)]
pub struct Faults(Arc<Mutex<Plan>>);

#[derive(Default)]
struct Plan {
    operations: u64,
    cut_at: Option<u64>,
    fail_at: Option<(u64, io::ErrorKind)>,
    history: Option<Vec<Operation>>,
    latency: Option<Box<dyn FnMut() -> Duration + Send>>,
}

/// Operation that changes or flushes a disk.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Operation {
    /// Atomic changes in the tree with this name.
    Write(String, Vec<Change>),
    /// Deletes the tree with this name.
    Drop(String),
    /// Flushes all earlier operations.
    Fsync,
}

impl Faults {
    /// Plans no faults.
    pub fn new() -> Self {
        Self::default()
    }

    /// Returns the number of writes, drops and fsyncs requested so far.
    pub fn operations(&self) -> u64 {
        lock(&self.0).operations
    }

    /// Simulates a power failure before this operation, counted from 0. This operation and all later ones fail.
    pub fn cut_at(&self, operation: u64) {
        lock(&self.0).cut_at = Some(operation);
    }

    /// Makes this operation, counted from 0, fail without any effect.
    pub fn fail_at(&self, operation: u64, kind: io::ErrorKind) {
        lock(&self.0).fail_at = Some((operation, kind));
    }

    /// Sets the latency of each fsync, in the runtime's time. Without it, fsyncs take no time.
    pub fn latency(&self, of: impl FnMut() -> Duration + Send + 'static) {
        lock(&self.0).latency = Some(Box::new(of));
    }

    /// Starts to record operations for [`Faults::history`].
    pub fn record(&self) {
        lock(&self.0).history = Some(Vec::new());
    }

    /// Returns all operations that succeeded since [`Faults::record`], in order.
    pub fn history(&self) -> Vec<Operation> {
        lock(&self.0).history.clone().unwrap_or_default()
    }

    /// Counts an operation, and fails if a fault is planned for it.
    fn step(&self, operation: impl FnOnce() -> Operation) -> io::Result<()> {
        let mut plan = lock(&self.0);
        let number = plan.operations;
        plan.operations += 1;
        if plan.cut_at.is_some_and(|cut| number >= cut) {
            return Err(io::Error::new(io::ErrorKind::BrokenPipe, "simulated power failure"));
        }
        if let Some((fatal, kind)) = plan.fail_at
            && fatal == number
        {
            return Err(io::Error::new(kind, "injected fault"));
        }
        if let Some(history) = &mut plan.history {
            history.push(operation());
        }
        Ok(())
    }
}

/// Disk in memory. See the module documentation. Clones are the same disk.
#[derive(Clone)]
pub struct MemoryDisk {
    faults: Faults,
    content: Arc<Mutex<Content>>,
}

type Records = BTreeMap<Vec<u8>, Vec<u8>>;

#[derive(Default)]
struct Content {
    /// Content that reads see.
    live: BTreeMap<String, Records>,
    /// Content that survives a crash.
    safe: BTreeMap<String, Records>,
    /// Operations since the last fsync. A crash keeps a prefix of them.
    unsynced: Vec<Operation>,
    /// Whether the process that used the disk has crashed.
    dead: bool,
}

impl MemoryDisk {
    /// Creates an empty disk.
    pub fn new(faults: &Faults) -> Self {
        Self { faults: faults.clone(), content: Arc::default() }
    }

    /// Returns the number of operations since the last fsync.
    pub fn unsynced(&self) -> usize {
        lock(&self.content).unsynced.len()
    }

    /// Simulates a crash, and returns the disk as the next process finds it: everything that the last fsync covered,
    /// and the first `keep` later operations. The previous users of the disk get errors from now on.
    pub fn crash(&self, keep: usize, faults: &Faults) -> Self {
        let mut count = 0;
        self.crash_keeping(faults, |_| {
            count += 1;
            count <= keep
        })
    }

    /// Like [`crash`](Self::crash), for trees that are files: a crash may lose data that one file has gained, but keep
    /// later data of another. After `keep` has rejected one operation of a tree, it must also reject the later ones.
    pub fn crash_keeping(&self, faults: &Faults, mut keep: impl FnMut(&Operation) -> bool) -> Self {
        let mut content = lock(&self.content);
        content.dead = true;
        let mut left = content.safe.clone();
        content.unsynced.iter().filter(|operation| keep(operation)).for_each(|operation| replay(&mut left, operation));
        let content = Content { live: left.clone(), safe: left, unsynced: Vec::new(), dead: false };
        Self { faults: faults.clone(), content: Arc::new(Mutex::new(content)) }
    }

    /// Flips one bit of a record's value, as a failing disk does. Returns whether there was such a byte.
    pub fn corrupt(&self, tree: &str, key: &[u8], byte: usize) -> bool {
        let mut content = lock(&self.content);
        let Content { live, safe, .. } = &mut *content;
        let mut found = false;
        for records in [live, safe] {
            let byte = records.get_mut(tree).and_then(|tree| tree.get_mut(key)).and_then(|value| value.get_mut(byte));
            if let Some(byte) = byte {
                *byte ^= 1;
                found = true;
            }
        }
        found
    }

    /// Returns the keys and value sizes of a tree.
    pub fn keys(&self, tree: &str) -> Vec<(Vec<u8>, usize)> {
        let content = lock(&self.content);
        content.live.get(tree).into_iter().flatten().map(|(key, value)| (key.clone(), value.len())).collect()
    }

    fn change(&self, operation: Operation) -> io::Result<()> {
        let mut content = self.alive()?;
        self.faults.step(|| operation.clone())?;
        replay(&mut content.live, &operation);
        content.unsynced.push(operation);
        Ok(())
    }

    fn alive(&self) -> io::Result<MutexGuard<'_, Content>> {
        let content = lock(&self.content);
        if content.dead {
            Err(io::Error::new(io::ErrorKind::BrokenPipe, "this process has crashed"))
        } else {
            Ok(content)
        }
    }
}

impl Disk for MemoryDisk {
    fn tree(&self, name: &str) -> io::Result<Arc<dyn Tree>> {
        self.alive()?.live.entry(name.into()).or_default();
        Ok(Arc::new(MemoryTree { disk: self.clone(), name: name.into() }))
    }

    fn trees(&self) -> io::Result<Vec<String>> {
        Ok(self.alive()?.live.keys().cloned().collect())
    }

    fn drop_tree(&self, name: &str) -> io::Result<()> {
        self.change(Operation::Drop(name.into()))
    }

    fn fsync(&self) -> io::Result<()> {
        let mut content = self.alive()?;
        self.faults.step(|| Operation::Fsync)?;
        let Content { safe, unsynced, .. } = &mut *content;
        unsynced.drain(..).for_each(|operation| replay(safe, &operation));
        Ok(())
    }

    fn check(&self) -> io::Result<()> {
        Ok(())
    }

    fn latency(&self) -> Option<Duration> {
        Some(lock(&self.faults.0).latency.as_mut().map_or(Duration::ZERO, |of| of()))
    }
}

struct MemoryTree {
    disk: MemoryDisk,
    name: String,
}

impl MemoryTree {
    /// Returns the first or last record in `range`.
    fn first(&self, range: (Bound<&[u8]>, Bound<&[u8]>), last: bool) -> io::Result<Option<(Vec<u8>, Vec<u8>)>> {
        let content = self.disk.alive()?;
        let Some(records) = content.live.get(&self.name) else { return Ok(None) };
        let mut range = records.range::<[u8], _>(range);
        let found = if last { range.next_back() } else { range.next() };
        Ok(found.map(|(key, value)| (key.clone(), value.clone())))
    }
}

impl Tree for MemoryTree {
    fn put(&self, key: &[u8], value: &[u8]) -> io::Result<()> {
        self.write(vec![Change::Put(key.into(), value.into())])
    }

    fn write(&self, changes: Vec<Change>) -> io::Result<()> {
        self.disk.change(Operation::Write(self.name.clone(), changes))
    }

    fn get(&self, key: &[u8]) -> io::Result<Option<Vec<u8>>> {
        Ok(self.disk.alive()?.live.get(&self.name).and_then(|records| records.get(key)).cloned())
    }

    fn floor(&self, key: &[u8]) -> io::Result<Option<(Vec<u8>, Vec<u8>)>> {
        self.first((Bound::Unbounded, Bound::Included(key)), true)
    }

    fn scan(&self, from: &[u8], visit: Visit<'_>) -> io::Result<()> {
        walk(from, visit, |from| self.first((from, Bound::Unbounded), false))
    }
}

fn replay(trees: &mut BTreeMap<String, Records>, operation: &Operation) {
    match operation {
        Operation::Write(name, changes) => {
            let records = trees.entry(name.clone()).or_default();
            for change in changes {
                match change {
                    Change::Put(key, value) => records.insert(key.clone(), value.clone()),
                    Change::Remove(key) => records.remove(key),
                };
            }
        }
        Operation::Drop(name) => {
            trees.remove(name);
        }
        Operation::Fsync => {}
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_crash_keeps_fsynced_writes_and_a_prefix() {
        let faults = Faults::new();
        let disk = MemoryDisk::new(&faults);
        let tree = disk.tree("t").expect("tree");
        tree.put(b"a", b"1").expect("put");
        disk.fsync().expect("barrier");
        tree.put(b"b", b"2").expect("put");
        tree.write(vec![Change::Remove(b"a".into()), Change::Put(b"c".into(), b"3".into())]).expect("write");
        assert_eq!(disk.unsynced(), 2);
        let keys = |disk: &MemoryDisk| disk.keys("t").into_iter().map(|(key, _)| key).collect::<Vec<_>>();
        assert_eq!(keys(&disk.crash(0, &faults)), [b"a"]);
        assert_eq!(keys(&disk.crash(1, &faults)), [b"a", b"b"]);
        assert_eq!(keys(&disk.crash(9, &faults)), [b"b", b"c"]);
        assert!(tree.get(b"a").is_err(), "the old process is gone");
    }

    #[test]
    fn faults_come_when_planned() {
        let faults = Faults::new();
        let disk = MemoryDisk::new(&faults);
        let tree = disk.tree("t").expect("tree");
        faults.fail_at(1, io::ErrorKind::StorageFull);
        faults.cut_at(3);
        tree.put(b"a", b"1").expect("0");
        assert_eq!(tree.put(b"b", b"2").map_err(|e| e.kind()), Err(io::ErrorKind::StorageFull));
        disk.fsync().expect("2");
        assert_eq!(tree.put(b"c", b"3").map_err(|e| e.kind()), Err(io::ErrorKind::BrokenPipe));
        assert!(disk.fsync().is_err());
        assert_eq!(faults.operations(), 5);
        assert_eq!(disk.keys("t"), [(b"a".to_vec(), 1)]);
    }
}
