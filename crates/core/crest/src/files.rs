//! What the commands and the server exchange about files of version 2, which state their objects completely (ADR 83).

use crate::Call;
use quorate_raft::FormatLevel;
use serde::{Deserialize, Serialize};

/// Name of the parameter with the version of the file from which a request comes.
pub const VERSION: &str = "fileVersion";

/// Member of the response to a write that lists each [`OmittedEntry`].
pub const OMITTED: &str = "_omitted";

/// Member of a client that is read with `asFile=true`. It lists the fields of the short form that have a secret, or a value
/// that restricts or that only administrators can give. It also lists the settings that are held.
pub const PROTECTED_FIELDS: &str = "_protectedFields";

/// Name of the parameter with which a new realm gets the recommended settings.
pub const RECOMMENDED: &str = "recommended";

/// Member of the response to such a request that describes those settings.
pub const RECOMMENDED_SETTINGS: &str = "_recommended";

/// An entry of a list that was left out, because it names an object that does not exist.
#[derive(Debug, Deserialize, Serialize)]
pub struct OmittedEntry {
    /// Path of its list, such as `routes[2].when`.
    pub list: String,
    /// Its position in the request.
    pub index: usize,
    /// Kind and name of what does not exist.
    pub absent: String,
}

/// Whether a request comes from a file of version 2.
pub fn is_complete(call: &Call<'_>) -> bool {
    call.params.get(VERSION) == Some("2") && call.app.format_level() >= FormatLevel::L7
}
