//! Switch from the formats of release 0.1 to those of this one (G10, ADR 35).
//!
//! A cluster that was upgraded writes only what the former release can read, until its formats are switched. The switch
//! is a document, so it takes effect at the same entry on every node, and is never undone.

use crate::{
    command::Command,
    documents::{Change, DocumentKey, Kind, Precondition, Write, WriteDocuments},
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
pub fn is_old(command: &Command) -> bool {
    if let Command::WriteDocuments(WriteDocuments(writes)) = command {
        return writes.iter().all(|write| matches!(write.change, Change::Put { .. } | Change::Delete | Change::Keep));
    }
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

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{journeys::Suspend, time::Span, token::TokenHash};

    #[test]
    fn later_commands_and_changes_are_not_old() {
        let write = |change| Command::WriteDocuments(WriteDocuments(vec![switch(), Write { change, ..switch() }]));
        let suspend = Suspend { hash: TokenHash([0; 32]), state: Vec::new().into(), life: Span(1) };
        let commands = [Command::Tick, write(Change::Keep), write(Change::Unpack), Command::Suspend(suspend)];
        assert_eq!(commands.map(|command| is_old(&command)), [true, true, false, false]);
    }
}
