//! The logins that `quorate login` has stored, in a file that only its user can read.

use super::options::{Target, variable};
use quorate_base::text::file;
use serde::{Deserialize, Serialize};
use std::{
    collections::BTreeMap,
    fs::{self, DirBuilder, OpenOptions},
    io::{self, ErrorKind},
    os::unix::fs::{DirBuilderExt, OpenOptionsExt, PermissionsExt},
    path::PathBuf,
};
use tempfile::NamedTempFile;

const FILE: &str = "contexts.json";
const MAX_FILE_BYTES: u64 = 4 << 20;

/// What proves a login. It has no `Debug`, so it cannot end up in a message.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", rename_all_fields = "camelCase")]
pub enum Proof {
    /// A session token.
    Session(String),
    /// OAuth 2.0 tokens.
    Tokens {
        /// Client to which they were issued.
        client: String,
        /// The latest access token.
        access: String,
        /// The latest refresh token, if the client gets one.
        refresh: Option<String>,
    },
}

/// A stored login.
#[derive(Clone, Serialize, Deserialize)]
pub struct Login {
    /// Server and realm.
    #[serde(flatten)]
    pub target: Target,
    /// Name of the user.
    pub user: String,
    /// Its session or tokens.
    pub proof: Proof,
}

/// All stored logins.
#[derive(Default, Serialize, Deserialize)]
pub struct Contexts {
    /// Name of the login that commands use by default.
    pub current: Option<String>,
    /// Logins by name.
    pub logins: BTreeMap<String, Login>,
}

/// Returns the directory of the file, by the XDG Base Directory Specification.
fn directory() -> Option<PathBuf> {
    let home = || variable("HOME").map(|home| PathBuf::from(home).join(".config"));
    let base = variable("XDG_CONFIG_HOME").map(PathBuf::from).filter(|path| path.is_absolute()).or_else(home);
    base.map(|base| base.join("quorate"))
}

impl Contexts {
    /// Reads the file; without one, there are no logins.
    ///
    /// # Errors
    /// If it is damaged, or if other users can read it.
    pub fn read() -> io::Result<Self> {
        let Some(path) = directory().map(|directory| directory.join(FILE)) else { return Ok(Self::default()) };
        let failed = |problem: String| io::Error::other(format!("{}: {problem}", path.display()));
        match fs::metadata(&path) {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(Self::default()),
            Err(error) => return Err(failed(error.to_string())),
            Ok(metadata) if metadata.permissions().mode() & 0o077 != 0 => {
                return Err(failed("other users can read it: run `chmod 600` on it, and log in again".to_owned()));
            }
            Ok(_) => {}
        }
        let bytes = file::read_bytes(&path, MAX_FILE_BYTES).map_err(|error| failed(error.to_string()))?;
        // The parser's message could quote a token.
        serde_json::from_slice(&bytes)
            .map_err(|error| failed(format!("line {} is damaged: delete the file, and log in again", error.line())))
    }

    /// Changes the file. Other commands wait meanwhile, so that no two use the same refresh token.
    ///
    /// # Errors
    /// That of `change`, which leaves the file as it is; or if the file cannot be written.
    pub fn update<T, E: From<io::Error>>(change: impl FnOnce(&mut Self) -> Result<T, E>) -> Result<T, E> {
        let directory = directory().ok_or_else(|| io::Error::other("set HOME or XDG_CONFIG_HOME to store a login"))?;
        let failed = |error: io::Error| io::Error::other(format!("{}: {error}", directory.display()));
        DirBuilder::new().recursive(true).mode(0o700).create(&directory).map_err(failed)?;
        let lock =
            OpenOptions::new().create(true).append(true).mode(0o600).open(directory.join("lock")).map_err(failed)?;
        lock.lock().map_err(failed)?;
        let mut contexts = Self::read()?;
        let result = change(&mut contexts)?;
        let store = || {
            // A temporary file has the mode 600.
            let file = NamedTempFile::new_in(&directory)?;
            serde_json::to_writer_pretty(&file, &contexts)?;
            file.as_file().sync_all()?;
            file.persist(directory.join(FILE)).map_err(|error| error.error)
        };
        store().map_err(failed)?;
        Ok(result)
    }
}
