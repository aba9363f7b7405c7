//! Earlier versions of a document, kept in a second document. They resemble each other, so they are compressed together.

use super::views::{Object, Views};
use crate::records::{Unreadable, changes::VersionHistory};
use base64::{Engine, engine::general_purpose::STANDARD};
use miniz_oxide::{deflate::compress_to_vec, inflate::decompress_to_vec_with_limit};
use quorate_raft::{DocumentKey, Kind};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Maximum number of earlier versions of a document (G8).
const MAX_VERSIONS: usize = 10;

/// Maximum size of all of them before compression, in bytes.
const MAX_BYTES: usize = 512 << 10;

/// Maximum size of a version of an API that is kept alone, in bytes. Every release reads that much.
const MAX_SINGLE_BYTES: usize = 2 * MAX_BYTES;

/// Content of an object before a change.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct EarlierVersion {
    /// Time of the change, in seconds since 1970.
    pub replaced_at: u64,
    /// Universal id of the user who made the change.
    pub replaced_by: String,
    /// The object as the REST API showed it.
    pub content: Object,
}

/// Returns the earlier versions of a document, newest first.
pub fn read(views: &Views, of: &DocumentKey) -> Result<Vec<EarlierVersion>, Unreadable> {
    let key = VersionHistory::key(of);
    let Some(history) = views.get(&key)? else { return Ok(Vec::new()) };

    let unpack = || -> Option<Vec<EarlierVersion>> {
        let packed = STANDARD.decode(&history.deflated).ok()?;
        serde_json::from_slice(&decompress_to_vec_with_limit(&packed, MAX_SINGLE_BYTES).ok()?).ok()
    };
    unpack().ok_or_else(|| Unreadable::logged(&key))
}

/// Returns a history with one more version, without the oldest ones beyond the limits. `None` if that
/// version alone is too large, or if the history is unreadable: that must not block a write that ends access.
pub fn extended(views: &Views, of: &DocumentKey, newest: EarlierVersion) -> Option<VersionHistory> {
    let mut versions = read(views, of).ok()?;
    versions.insert(0, newest);
    versions.truncate(MAX_VERSIONS);
    while !versions.is_empty() {
        let text = serde_json::to_vec(&versions).ok()?;
        let is_single_api = versions.len() == 1 && of.kind == Kind::Api;
        if text.len() <= if is_single_api { MAX_SINGLE_BYTES } else { MAX_BYTES } {
            let deflated = STANDARD.encode(compress_to_vec(&text, 3));
            return Some(VersionHistory { deflated });
        }
        versions.pop();
    }
    None
}
