//! Files in a folder. The folder is never created: it may be on a volume that is not mounted.

use super::place::{CHECKSUM, PIECE, Pieces};
use futures_util::{StreamExt, TryStreamExt, stream};
use std::{
    io,
    path::{Path, PathBuf},
    time::Duration,
};
use tokio::{
    fs::{self, File},
    io::{AsyncReadExt, AsyncWriteExt},
    time::timeout,
};

/// Time for one step. A network file system that is away reports no error.
const PATIENCE: Duration = Duration::from_secs(300);

/// Folder.
pub struct Folder(pub PathBuf);

/// Runs one step. Its error names the path.
async fn step<T>(path: &Path, work: impl Future<Output = io::Result<T>>) -> io::Result<T> {
    let done = timeout(PATIENCE, work).await.unwrap_or_else(|_| Err(io::ErrorKind::TimedOut.into()));
    done.map_err(|error| io::Error::new(error.kind(), format!("{}: {error}", path.display())))
}

impl Folder {
    /// Returns the names that begin with `prefix`, each with the size in bytes.
    pub async fn list(&self, prefix: &str) -> io::Result<Vec<(String, u64)>> {
        step(&self.0, async {
            let (mut entries, mut names) = (fs::read_dir(&self.0).await?, Vec::new());
            while let Some(entry) = entries.next_entry().await? {
                let Some(name) = entry.file_name().into_string().ok().filter(|name| name.starts_with(prefix)) else {
                    continue;
                };
                let bytes = fs::metadata(entry.path()).await.map_or(0, |file| file.len());

                // A node that dies between creating a checksum and writing it leaves an empty one.
                if !name.ends_with(CHECKSUM) || bytes > 0 {
                    names.push((name, bytes));
                }
            }
            Ok(names)
        })
        .await
    }

    /// Writes a new file that only its owner can read, and flushes it.
    pub async fn write(&self, name: &str, mut pieces: Pieces<'_>) -> io::Result<()> {
        let path = self.0.join(name);
        let mut file = step(&path, File::options().write(true).create_new(true).mode(0o600).open(&path)).await?;
        while let Some(piece) = pieces.try_next().await? {
            step(&path, file.write_all(&piece)).await?;
        }
        step(&path, file.flush()).await?;
        step(&path, file.sync_all()).await?;
        // The check shall read the disk, not the cache. That is only advice.
        #[cfg(target_os = "linux")]
        let _ = rustix::fs::fadvise(&file, 0, None, rustix::fs::Advice::DontNeed);
        step(&self.0, async { File::open(&self.0).await?.sync_all().await }).await
    }

    /// Reads a file.
    pub fn read(&self, name: &str) -> Pieces<'static> {
        let next = |(path, file): (PathBuf, Option<File>)| async move {
            let mut file = match file {
                Some(file) => file,
                None => step(&path, File::open(&path)).await?,
            };
            let mut piece = Vec::new();
            step(&path, (&mut file).take(PIECE as u64).read_to_end(&mut piece)).await?;
            Ok((!piece.is_empty()).then(|| (piece.into(), (path, Some(file)))))
        };
        stream::try_unfold((self.0.join(name), None), next).boxed_local()
    }

    /// Removes a file, if it is there.
    pub async fn remove(&self, name: &str) -> io::Result<()> {
        let path = self.0.join(name);
        match step(&path, fs::remove_file(&path)).await {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
            removed => removed,
        }
    }
}
