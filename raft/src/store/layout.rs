//! Versions of the data directory, and the upgrade from older ones.
//!
//! | version | log                                                   | snapshots                                       | first written by |
//! |---------|-------------------------------------------------------|-------------------------------------------------|------------------|
//! | 1       | `log/`, a sled database                               | `snap/`, a sled database                        | 0.1.0            |
//! | 2       | the same, with entries in `log/entries/`, plain files | `snapshots/`, plain files with the same records | 0.2.0            |
//!
//! The version is stored in the log's tree "meta", under "format". An older build rejects a newer version. So a
//! directory keeps version 1, and with it the way back, until [`allow_new_layout`] was called (ADR 35).

use super::{
    disk::{Disk, Disks, Tree},
    file_disk::FileDisk,
    log_disk::LogDisk,
    records::{corrupt, seal, setting},
    sled_disk::{Lock, SledDisk},
    snapshot,
    writer::{COMMITTED, meta},
};
use crate::codec;
use std::{fs, io, ops::ControlFlow, path::Path, sync::Arc};

/// Version that this build writes.
pub const FORMAT: u32 = 2;

const LOG: &str = "log";
const SNAPSHOTS: &str = "snapshots";
/// Directory of the snapshots in version 1.
const SLED_SNAPSHOTS: &str = "snap";
/// Temporary directories of an upgrade: new ones that are being filled, and the old log.
const NEW_LOG: &str = "log.new";
const NEW_SNAPSHOTS: &str = "snapshots.new";
const OLD_LOG: &str = "log.old";
/// Empty file that allows the upgrade.
const ALLOWED: &str = "UPGRADE";

/// Returns the version of a log, or `None` for a new one.
pub fn version(meta: &dyn Tree) -> io::Result<Option<u32>> {
    match setting(meta, meta::FORMAT.as_bytes())? {
        Some(other) if !(1..=FORMAT).contains(&other) => {
            Err(corrupt(format_args!("the data directory has version {other}, which this build does not support")))
        }
        known => Ok(known),
    }
}

/// Marks the directory with the current version.
pub fn mark(log: &dyn Disk, meta: &dyn Tree) -> io::Result<()> {
    let key = meta::FORMAT.as_bytes();
    meta.put(key, &seal(key, &codec::encode(&FORMAT)?))?;
    log.fsync()
}

/// Lets the data directory `dir` change to the current version when it is opened next, if it has an older one.
///
/// # Errors
/// Errors of the file system.
pub fn allow_new_layout(dir: &Path) -> io::Result<()> {
    if dir.join(SLED_SNAPSHOTS).exists() {
        fs::File::create(dir.join(ALLOWED))?;
        fs::File::open(dir)?.sync_all()?;
    }
    Ok(())
}

/// Opens the data directory `dir`. Upgrades version 1 first if that is allowed. An interrupted upgrade starts again.
pub fn open(dir: &Path, lock: &Arc<Lock>) -> io::Result<Disks> {
    let (log, new) = (dir.join(LOG), dir.join(NEW_LOG));
    if !log.exists() && new.exists() {
        // Interrupted between two renames: the new log is complete.
        fs::rename(&new, &log)?;
    }
    remove(&new)?;
    remove(&dir.join(OLD_LOG))?;
    let mut sled = SledDisk::open(&log, lock.clone())?;
    if version(&*sled.tree("meta")?)? == Some(1) {
        if !dir.join(ALLOWED).exists() {
            let snap = Arc::new(SledDisk::open(&dir.join(SLED_SNAPSHOTS), lock.clone())?);
            return Ok(Disks { log: Arc::new(LogDisk::of_version_1(sled)), snap });
        }
        tracing::info!("copying the log and snapshots to plain files (version 2 of the data directory)");
        copy_snapshots(dir, lock)?;
        copy_log(sled, dir, lock)?;
        sled = SledDisk::open(&log, lock.clone())?;
    }
    let log: Arc<dyn Disk> = Arc::new(LogDisk::open(&log, sled, lock)?);
    // A build that only knows version 1 creates this directory, empty, before it rejects the log.
    remove(&dir.join(SLED_SNAPSHOTS))?;
    if dir.join(ALLOWED).exists() {
        fs::remove_file(dir.join(ALLOWED))?;
    }
    let snap: Arc<dyn Disk> = Arc::new(FileDisk::open(&dir.join(SNAPSHOTS), Some(lock.clone()))?);
    // This directory contains the entries of both directories and of the lock.
    fs::File::open(dir)?.sync_all()?;
    Ok(Disks { log, snap })
}

/// Replaces `old` with a log of the current version.
fn copy_log(old: SledDisk, dir: &Path, lock: &Arc<Lock>) -> io::Result<()> {
    let aside = dir.join(NEW_LOG);
    let new = LogDisk::open(&aside, SledDisk::open(&aside, lock.clone())?, lock)?;
    let (entries, committed, settings) = (new.tree("log")?, new.tree(COMMITTED)?, new.tree("meta")?);
    copy(&*old.tree("log")?, &*entries)?;
    old.tree("meta")?.scan(b"", &mut |key, value| {
        let place = if key == COMMITTED.as_bytes() { &committed } else { &settings };
        place.put(key, value)?;
        Ok(ControlFlow::Continue(()))
    })?;
    mark(&new, &*settings)?;
    drop((entries, committed, settings));
    // sled writes some files by name, so close both before the directories are renamed.
    new.close()?;
    old.close()?;
    fs::rename(dir.join(LOG), dir.join(OLD_LOG))?;
    fs::rename(&aside, dir.join(LOG))?;
    fs::File::open(dir)?.sync_all()?;
    remove(&dir.join(OLD_LOG))
}

/// Copies the snapshots of version 1, which are kept.
fn copy_snapshots(dir: &Path, lock: &Arc<Lock>) -> io::Result<()> {
    let (old, aside, new) = (dir.join(SLED_SNAPSHOTS), dir.join(NEW_SNAPSHOTS), dir.join(SNAPSHOTS));
    remove(&aside)?;
    remove(&new)?;
    if old.exists() {
        let (from, to) = (SledDisk::open(&old, lock.clone())?, FileDisk::open(&aside, None)?);
        // Only the pointer to the current snapshot and its parts are needed.
        for name in snapshot::needed(&from)? {
            copy(&*from.tree(&name)?, &*to.tree(&name)?)?;
        }
        to.fsync()?;
        from.close()?;
        fs::rename(&aside, &new)?;
    }
    fs::File::open(dir)?.sync_all()
}

fn copy(from: &dyn Tree, to: &dyn Tree) -> io::Result<()> {
    from.scan(b"", &mut |key, value| {
        to.put(key, value)?;
        Ok(ControlFlow::Continue(()))
    })
}

fn remove(dir: &Path) -> io::Result<()> {
    match fs::remove_dir_all(dir) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
        _ => Ok(()),
    }
}
