//! Guards of changes: who may turn a document as it is into the proposed one (ADR 65).
//!
//! They compare the documents, so they do not depend on the route, the method or the handler of a request.
//!
//! | rule                                                              | code                    |
//! |-------------------------------------------------------------------|-------------------------|
//! | a user's own credentials change only with a recent second factor  | [`credentials`]         |
//! | a privileged object is written or deleted only with the privilege | [`privileged`]          |
//! | only an administrator opens a login beside an account's manager   | [`managers`]            |
//! | a platform client gives no more than teams can have               | `platform`              |
//! | a verified address belongs to one user, for every writer          | [`crate::app::addresses`] |
//!
//! [`AppState::write`] names no writer, so it cannot change the credentials of a user who has a second factor.

pub mod credentials;
pub mod managers;
mod platform;
pub mod privileged;

use crate::{
    app::{AppState, Payer, Purpose, WriteError, denial::Denial, user_change::UserChange},
    identity::caller::Caller,
    state::views::Views,
};
use quorate_base::boxed;
use quorate_raft::{LogPosition, Write};

/// The party that makes a change.
#[derive(Clone, Copy, Debug)]
pub enum Writer<'w> {
    /// The caller of a request, by a session or an access token.
    Caller(&'w Caller),
    /// A party without any privilege, such as a client that manages its own registration.
    Unprivileged,
    /// A journey that changes a user.
    Journey {
        /// Whether the user has verified a second factor in the journey, or recently in the session that it upgrades.
        has_recent_factor: bool,
    },
    /// The server, when it rehashes a password, or stores one that an administrator has asked the user to choose.
    PasswordRenewal,
    /// The server, when it ties a user to the directory entry with which the user could already sign in.
    DirectoryTie,
    /// The server, when it links a provisioned user to the account that the user has at the provider.
    ProviderLink,
    /// The server, when it stores what the provider or directory that manages a user says about it.
    Manager,
    /// An operator with access to a node's data directory.
    Operator,
}

fn check(views: &Views, writer: Writer<'_>, writes: &[Write]) -> Result<(), Denial> {
    for write in writes {
        privileged::check(views, writer, write)?;
    }
    for change in UserChange::all(views, writes) {
        managers::check(views, writer, &change)?;
        credentials::check(views, writer, &change)?;
    }
    Ok(())
}

impl AppState {
    /// Writes all documents or none, if `writer` may make each of the changes.
    ///
    /// # Errors
    /// [`WriteError::Denied`], or as [`write`](Self::write).
    #[boxed]
    pub async fn write_as<'a>(
        &'a self,
        writer: Writer<'a>,
        writes: Vec<Write>,
        payer: &Payer,
        purpose: Purpose,
    ) -> Result<Vec<LogPosition>, WriteError> {
        check(self.views(), writer, &writes)?;
        self.write_with_links(writes, payer, purpose).await
    }

    /// Like [`write_as`](Self::write_as), for the writes of a trial, which may exceed one log entry. The trial has
    /// already added the reservations of addresses.
    ///
    /// # Errors
    /// As [`write_as`](Self::write_as).
    #[boxed]
    pub async fn commit_trial<'a>(
        &'a self,
        writer: Writer<'a>,
        writes: Vec<Write>,
        payer: &Payer,
        purpose: Purpose,
    ) -> Result<(), WriteError> {
        check(self.views(), writer, &writes)?;
        self.write_large(writes, payer, purpose).await
    }
}
