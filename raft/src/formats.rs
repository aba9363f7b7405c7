//! Switch from the formats of release 0.1 to those of this one (G10, ADR 35).
//!
//! A cluster that was upgraded writes only what the former release can read, until its formats are switched. The switch
//! is a document, so it takes effect at the same entry on every node, and is never undone.

use crate::{
    command::Command,
    documents::{Change, DocumentKey, Kind, Precondition, Write},
    ids::RealmPath,
};
use std::sync::Arc;

/// Returns the key of the document that exists once the formats are switched.
pub fn key() -> DocumentKey {
    DocumentKey::new(&RealmPath::root(), Kind::Settings, "formats")
}

/// Returns the write that switches the formats. It is refused if they are switched already.
pub fn switch() -> Write {
    let body = Arc::from(br#"{"release":"0.2"}"#.as_slice());
    Write { key: key(), when: Precondition::Absent, change: Change::Put { body, references: Vec::new(), fence: false } }
}

/// Whether release 0.1 can read `command`. Its nodes stop at the first command that they cannot read.
pub const fn is_old(command: &Command) -> bool {
    matches!(
        command,
        Command::Tick
            | Command::IssueAccess(_)
            | Command::IssueCode(_)
            | Command::RedeemCode(_)
            | Command::RevokeAccess(_)
            | Command::RevokeGrant(_)
            | Command::BlacklistJti(_)
            | Command::CreateSession(_)
            | Command::TouchSession(_)
            | Command::DestroySession(_)
            | Command::WriteDocuments(_)
            | Command::DeleteRealm(_)
            | Command::Spend(_)
            | Command::StartSession(_)
            | Command::UpdateSession(_)
            | Command::DestroySessionsOf(_)
            | Command::NoteFailure(_)
            | Command::ClearFailures(_)
            | Command::RemoveRealm(_)
            | Command::Transact(_)
    )
}
