//! The place of backups. A backup is two files: itself, and `NAME.sha256` in the format of `sha256sum`. The second is
//! written after the first was read back, so the place alone tells which backups are whole.

use super::{folder::Folder, s3::Bucket};
use crate::server::config::{Backups, Outbound, backups::Destination};
use aws_lc_rs::digest::{Context, SHA256};
use bytes::Bytes;
use futures_util::{
    StreamExt, TryStreamExt,
    stream::{self, LocalBoxStream},
};
use quorate_app::state::records::backups::name::{Name, PREFIX};
use quorate_base::text::hex;
use quorate_cluster::backup::BackupStream;
use std::{
    collections::{BTreeMap, BTreeSet},
    fmt,
    fs::File,
    io::{self, Write as _},
};

/// Size of the pieces in which a backup is written and read, in bytes.
pub(super) const PIECE: usize = 8 << 20;

/// End of the name of a file with a checksum.
pub(super) const CHECKSUM: &str = ".sha256";

/// Content of a file, piece by piece.
pub(super) type Pieces<'p> = LocalBoxStream<'p, io::Result<Bytes>>;

/// Place of backups.
pub struct BackupTarget(Store);

enum Store {
    Folder(Folder),
    Bucket(Box<Bucket>),
}

/// Backup in a place.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Found {
    /// Its name.
    pub name: Name,
    /// Its size.
    pub bytes: u64,
    /// Whether it passed its check when it was written. Otherwise its node is at work, or was interrupted.
    pub is_checked: bool,
}

/// Checksum and size of what has passed by.
struct Tally(Context, u64);

impl Tally {
    fn new() -> Self {
        Self(Context::new(&SHA256), 0)
    }

    fn add(&mut self, piece: &[u8]) {
        self.0.update(piece);
        self.1 += piece.len() as u64;
    }

    /// Returns the content of the file with the checksum.
    fn line(&self, name: Name) -> String {
        format!("{}  {name}\n", hex::encode(self.0.clone().finish().as_ref()))
    }
}

impl BackupTarget {
    /// Prepares the place that the settings name. Does not reach it yet.
    ///
    /// # Errors
    /// If the CA certificates cannot be read.
    pub fn open(settings: &Backups, outbound: &Outbound) -> io::Result<Self> {
        Ok(Self(match &settings.destination {
            Destination::Folder(path) => Store::Folder(Folder(path.clone())),
            Destination::Bucket(bucket) => {
                Store::Bucket(Box::new(Bucket::new(bucket, outbound.egress(bucket.ca.as_deref())?)?))
            }
        }))
    }

    /// Returns the backups of all clusters, oldest first.
    ///
    /// # Errors
    /// Errors of the place.
    pub async fn list(&self) -> io::Result<Vec<Found>> {
        let files = match &self.0 {
            Store::Folder(folder) => folder.list(PREFIX).await?,
            Store::Bucket(bucket) => bucket.list(PREFIX).await?,
        };
        let backups: BTreeMap<Name, u64> =
            files.iter().filter_map(|(file, bytes)| Some((file.parse().ok()?, *bytes))).collect();
        let checked: BTreeSet<Name> =
            files.iter().filter_map(|(file, _)| file.strip_suffix(CHECKSUM)?.parse().ok()).collect();
        Ok(backups
            .into_iter()
            .map(|(name, bytes)| Found { name, bytes, is_checked: checked.contains(&name) })
            .collect())
    }

    /// Writes a backup, reads it back, and marks it as checked. Returns its size.
    pub(super) async fn store(&self, name: Name, backup: BackupStream) -> io::Result<u64> {
        let written = self.write_and_compare(name, backup).await;
        // A file that was there before is not this attempt's. One with a checksum stays: another node may count on it.
        if written.as_ref().is_err_and(|error| error.kind() != io::ErrorKind::AlreadyExists) {
            drop(self.remove(name).await); // the first error is the one to report
        }
        let written = written?;
        self.write(&format!("{name}{CHECKSUM}"), stream::iter([Ok(written.line(name).into())]).boxed_local()).await?;
        Ok(written.1)
    }

    async fn write_and_compare(&self, name: Name, backup: BackupStream) -> io::Result<Tally> {
        let mut written = Tally::new();
        let pieces = stream::try_unfold(backup, |mut backup| async move {
            let piece = backup.piece(PIECE).await?;
            Ok((!piece.is_empty()).then(|| (Bytes::from(piece), backup)))
        });
        self.write(&name.to_string(), pieces.inspect_ok(|piece| written.add(piece)).boxed_local()).await?;
        match self.tally(name, None).await?.line(name) == written.line(name) {
            true => Ok(written),
            false => Err(io::Error::new(io::ErrorKind::InvalidData, "the copy differs from what was written")),
        }
    }

    /// Reads a backup, into `copy` if there is one, and compares it with its checksum. Returns its size.
    ///
    /// # Errors
    /// Errors of the place and of `copy`; `InvalidData` if the backup has changed.
    pub async fn check(&self, name: Name, copy: Option<&File>) -> io::Result<u64> {
        let stated = self.read(&format!("{name}{CHECKSUM}")).try_next().await?.unwrap_or_default();
        let found = self.tally(name, copy).await?;
        match found.line(name).as_bytes() == stated {
            true => Ok(found.1),
            false => Err(io::Error::new(io::ErrorKind::InvalidData, format!("{name} does not match its checksum"))),
        }
    }

    /// Removes a backup: the checksum first, so that nothing stays behind that [`list`](Self::list) does not show.
    pub(super) async fn remove(&self, name: Name) -> io::Result<()> {
        for file in [format!("{name}{CHECKSUM}"), name.to_string()] {
            match &self.0 {
                Store::Folder(folder) => folder.remove(&file).await?,
                Store::Bucket(bucket) => bucket.remove(&file).await?,
            }
        }
        Ok(())
    }

    async fn tally(&self, name: Name, mut copy: Option<&File>) -> io::Result<Tally> {
        let (mut tally, mut pieces) = (Tally::new(), self.read(&name.to_string()));
        while let Some(piece) = pieces.try_next().await? {
            tally.add(&piece);
            if let Some(copy) = &mut copy {
                copy.write_all(&piece)?;
            }
        }
        Ok(tally)
    }

    async fn write(&self, file: &str, pieces: Pieces<'_>) -> io::Result<()> {
        match &self.0 {
            Store::Folder(folder) => folder.write(file, pieces).await,
            Store::Bucket(bucket) => bucket.write(file, pieces).await,
        }
    }

    fn read(&self, file: &str) -> Pieces<'_> {
        match &self.0 {
            Store::Folder(folder) => folder.read(file),
            Store::Bucket(bucket) => bucket.read(file),
        }
    }
}

impl fmt::Display for BackupTarget {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.0 {
            Store::Folder(Folder(path)) => path.display().fmt(f),
            Store::Bucket(bucket) => bucket.fmt(f),
        }
    }
}
