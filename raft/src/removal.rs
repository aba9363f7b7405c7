//! Which commands are *removals*: those that may turn a permit into anything else (G16, ADR 62).
//!
//! When in doubt, a command is a removal. That costs a round trip, while the opposite mistake lets a revoked token pass.
//! A document that seems only to add is one too: a new group membership can match a denial.

#![deny(clippy::wildcard_enum_match_arm, clippy::match_wildcard_for_single_variants)]

use crate::{
    command::Command,
    documents::{Change, Write},
    grant_sets::quota::Issuance,
    outcome::{Outcome, Rejection},
};

/// When a command is a removal.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Removes {
    /// With no outcome.
    Never,
    /// Unless it issues tokens or reaches a quota. A replay revokes the grant.
    UnlessIssued,
    /// With every outcome.
    Always,
}

impl Removes {
    /// Classifies a command.
    pub fn of(command: &Command) -> Self {
        let is_bookkeeping = |write: &Write| write.key.kind.is_bookkeeping() && write.change != Change::Unpack;
        match command {
            Command::Tick
            | Command::ComputeDigest
            | Command::Spend(_)
            | Command::TouchSession(_)
            | Command::Stream(_)
            | Command::IssueAccess(_)
            | Command::IssueOnce(..)
            | Command::IssueCode(_)
            | Command::StartGrant(_)
            | Command::WithinQuota(
                _,
                Issuance::Access(_) | Issuance::Once(..) | Issuance::Code(_) | Issuance::Grant(_),
            ) => Self::Never,
            Command::Redeem(_)
            | Command::RedeemCode(_)
            | Command::RedeemWithRefresh(_)
            | Command::Refresh(_)
            | Command::WithinQuota(_, Issuance::Redeem(_)) => Self::UnlessIssued,
            Command::WriteDocuments(writes) if writes.0.iter().all(is_bookkeeping) => Self::Never,
            Command::WriteDocuments(_)
            | Command::RevokeAccess(_)
            | Command::RevokeGrant(_)
            | Command::BlacklistJti(_)
            | Command::Announce(_)
            | Command::CreateSession(_)
            | Command::StartSession(_)
            | Command::UpdateSession(_)
            | Command::DestroySession(_)
            | Command::DestroySessionsOf(_)
            | Command::NoteFailure(_)
            | Command::ClearFailures(_)
            | Command::DeleteRealm(_)
            | Command::RemoveRealm(_)
            | Command::PurgeRealm(_)
            | Command::DropRefreshTokens(_)
            | Command::Transact(_)
            | Command::Device(_)
            | Command::WithinQuota(_, Issuance::Device(_))
            | Command::Suspend(_)
            | Command::Resume(_)
            | Command::RaiseLevel(_)
            | Command::Roster(_) => Self::Always,
        }
    }

    /// Whether the command was a removal, given its outcome.
    pub const fn with(self, outcome: &Outcome) -> bool {
        match self {
            Self::Never => false,
            Self::UnlessIssued => !matches!(
                outcome,
                Outcome::Issued { .. } | Outcome::Rejected(Rejection::TokenQuota | Rejection::ByteQuota)
            ),
            Self::Always => true,
        }
    }
}
