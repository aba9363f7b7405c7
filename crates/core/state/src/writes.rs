//! Constructors of writes to documents.

use quorate_raft::{Document, DocumentKey, Precondition, Write, documents::Change};
use std::sync::Arc;

/// Creates a write that creates or replaces a document.
pub fn put(
    key: DocumentKey,
    when: Precondition,
    body: &serde_json::Value,
    references: Vec<DocumentKey>,
    new_generation: bool,
) -> Write {
    let body = Arc::from(body.to_string().into_bytes());
    Write { key, when, change: Change::Put { body, references, new_generation } }
}

/// Returns the condition that a document is as it was read.
pub fn unchanged(read: Option<&Document>) -> Precondition {
    read.map_or(Precondition::Absent, |document| Precondition::Revision(document.revision))
}

/// Creates a write that deletes a document.
pub fn delete(key: DocumentKey, when: Precondition) -> Write {
    Write { key, when, change: Change::Delete }
}
