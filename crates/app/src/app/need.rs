//! Which commands a node still accepts when its disk or its memory is nearly full. Both limits ask [`Need::of`], so that
//! access can always be removed, and an administrator can always sign in (ADR 58).

use crate::state::{privileges, views::Views};
use quorate_raft::{Command, Kind, Write, documents::Change, grant_sets::devices::DeviceStep, signals::StreamStep};
use serde_json::Value;

/// Growth up to which a change of existing documents may be meant to end access, in bytes: a status, a new secret, the tag
/// of a withdrawal or the expiry of a rule.
const SMALL_GROWTH: usize = 4 << 10;

/// How much a command needs to be accepted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Need {
    /// It ends or removes something, or is a step towards that.
    Removal,
    /// It adds a little to the configuration, and may end access by that.
    SmallChange,
    /// It creates the session of an administrator.
    AdministratorLogin,
    /// It adds to a part of the state that has a fixed limit of its own.
    Bounded,
    /// It adds tokens, sessions or documents.
    Growth,
}

impl Need {
    /// Classifies a command by the state of this node. The leader does so again for the commands of other nodes.
    pub fn of(views: &Views, command: &Command) -> Self {
        let login = |subject| {
            if privileges::is_administrator(views, subject) { Self::AdministratorLogin } else { Self::Growth }
        };
        match command {
            Command::IssueAccess(_)
            | Command::IssueOnce(..)
            | Command::IssueCode(_)
            | Command::StartGrant(_)
            | Command::Redeem(_)
            | Command::RedeemCode(_)
            | Command::RedeemWithRefresh(_)
            | Command::Refresh(_)
            | Command::WithinQuota(..) => Self::Growth,
            Command::Device(device) if matches!(device.step, DeviceStep::Open(..)) => Self::Growth,
            Command::CreateSession(create) => login(&create.data.subject),
            Command::StartSession(start) => login(&start.data.subject),
            Command::WriteDocuments(writes) => Self::of_writes(views, &writes.0),
            Command::Stream(stream) if matches!(stream.step, StreamStep::Close | StreamStep::Acknowledge { .. }) => {
                Self::Removal
            }
            Command::Device(_)
            | Command::Stream(_)
            | Command::Transact(_)
            | Command::Suspend(_)
            | Command::Resume(_) => Self::Bounded,
            // Logins, client assertions and DPoP proofs need these.
            Command::Spend(_) | Command::TouchSession(_) | Command::UpdateSession(_) => Self::Removal,
            Command::Tick
            | Command::ComputeDigest
            | Command::RaiseLevel(_)
            | Command::Roster(_)
            | Command::RevokeAccess(_)
            | Command::RevokeGrant(_)
            | Command::BlacklistJti(_)
            | Command::Announce(_)
            | Command::DestroySession(_)
            | Command::DestroySessionsOf(_)
            | Command::DeleteRealm(_)
            | Command::RemoveRealm(_)
            | Command::PurgeRealm(_)
            | Command::DropRefreshTokens(_)
            | Command::NoteFailure(_)
            | Command::ClearFailures(_) => Self::Removal,
        }
    }

    /// Whether the command is accepted on a nearly full disk.
    pub const fn is_essential(self) -> bool {
        matches!(self, Self::Removal | Self::SmallChange | Self::AdministratorLogin)
    }

    fn of_writes(views: &Views, writes: &[Write]) -> Self {
        // History, reserved names and the like only accompany another write.
        let accompanies = |write: &&Write| write.key.kind == Kind::Settings || write.key.kind.is_bookkeeping();
        let has_others = !writes.iter().all(|write| accompanies(&write));
        let (mut before, mut after) = (0, 0);
        for write in writes.iter().filter(|write| write.change == Change::Unpack || !(has_others && accompanies(write)))
        {
            match &write.change {
                Change::Put { body, .. } => {
                    match views.entry(&write.key) {
                        Some(former) => before += former.document.body.len(),
                        None if write.key.kind == Kind::Policy && only_denies(body) => {}
                        None => return Self::Growth,
                    }
                    after += body.len();
                }
                Change::Unpack => return Self::Growth,
                Change::Delete | Change::Keep => {}
            }
        }
        match after.saturating_sub(before) {
            0 => Self::Removal,
            1..=SMALL_GROWTH => Self::SmallChange,
            _ => Self::Growth,
        }
    }
}

fn only_denies(policy: &[u8]) -> bool {
    let policy: Value = serde_json::from_slice(policy).unwrap_or_default();
    policy["actionValues"]
        .as_object()
        .is_some_and(|actions| !actions.is_empty() && actions.values().all(|it| it == false))
}
