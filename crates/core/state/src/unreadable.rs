//! The error for stored data that cannot be parsed.

use quorate_raft::DocumentKey;

/// A stored record or member does not have the form of its type.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("a stored record cannot be read: find its id in the server's log, and restore a backup")]
pub struct Unreadable;

impl Unreadable {
    /// Logs the key. The parser's message is left out, because it could quote a secret.
    pub(crate) fn logged(key: &DocumentKey) -> Self {
        tracing::error!(realm = %key.realm, id = &*key.id, "a stored record cannot be read: restore a backup");
        Self
    }
}
