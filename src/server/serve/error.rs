//! Why a node did not start, or had to stop.

use std::io;

/// Reason why a node did not start or had to stop.
#[derive(Debug, thiserror::Error)]
pub enum ServeError {
    /// Error of the operating system or the disk.
    #[error("{what}: {source}")]
    Io {
        /// Operation that failed.
        what: &'static str,
        /// Cause.
        source: io::Error,
    },
    /// The cluster component did not start.
    #[error(transparent)]
    Cluster(#[from] quorate_cluster::StartError),
    /// This user may not use the data directory.
    #[error("cannot use the data directory {}: {source}. It must belong to the user of the node: run chown -R on it", path.display())]
    NotOwner {
        /// The directory.
        path: std::path::PathBuf,
        /// Cause.
        source: io::Error,
    },
    /// Keys are unusable.
    #[error(transparent)]
    Keys(#[from] quorate_crypto::keys::KeyError),
    /// Telemetry did not start.
    #[error(transparent)]
    Telemetry(#[from] quorate_base::telemetry::Error),
    /// TLS files are unusable.
    #[error("TLS: {0}")]
    Tls(String),
    /// Fatal error; the node cannot continue.
    #[error("stopped: {0}")]
    Fatal(String),
}

/// Names the operation that an I/O error comes from.
pub(super) trait During<T> {
    fn during(self, what: &'static str) -> Result<T, ServeError>;
}

impl<T> During<T> for io::Result<T> {
    fn during(self, what: &'static str) -> Result<T, ServeError> {
        self.map_err(|source| ServeError::Io { what, source })
    }
}
