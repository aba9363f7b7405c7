//! The rules that every new password of a user passes.

use quorate_app::{
    app::AppState,
    state::{
        authentication::{CommonPasswords, Security},
        layers::{AUTHENTICATION, Layers},
        principal::{name_of, user_id},
    },
};
use quorate_crypto::passwords::{MIN_PASSWORD, is_common, is_long_enough, is_secret};
use quorate_raft::{DocumentKey, RealmPath};

/// Message for a common password. Pages translate it.
pub const TOO_COMMON: &str = "This password is too common. Choose one that is harder to guess.";

/// Who has chosen a password.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ChosenBy {
    /// Its user.
    User,
    /// An administrator.
    Administrator,
}

/// Reason why a password is rejected.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Violation {
    /// It is too short, or too long to be hashed.
    #[error("Minimum password length is {MIN_PASSWORD}.")]
    Length,
    /// It is common.
    #[error("{TOO_COMMON}")]
    Common,
}

/// Checks a new password of the user `username`.
///
/// # Errors
/// The rule that it violates.
pub fn check(app: &AppState, realm: &RealmPath, username: &str, password: &str, by: ChosenBy) -> Result<(), Violation> {
    if !is_secret(password) || !is_long_enough(password) {
        return Err(Violation::Length);
    }
    let applies = match Layers::of(app.views(), realm, AUTHENTICATION).get(&Security::common_passwords()) {
        CommonPasswords::Allow => false,
        CommonPasswords::RejectForUsers => by == ChosenBy::User,
        CommonPasswords::Reject => true,
    };
    if applies && is_common(password, username) { Err(Violation::Common) } else { Ok(()) }
}

/// Like [`check`], for the user with this key, who need not exist yet.
///
/// # Errors
/// As [`check`].
pub fn check_for(app: &AppState, user: &DocumentKey, password: &str, by: ChosenBy) -> Result<(), Violation> {
    check(app, &user.realm, &user_id(&name_of(app.views(), user)), password, by)
}
