//! Changes of a user's own credentials. Without this guard, a password or an old session would be enough to replace
//! the second factor (G13).

use super::Writer;
use crate::{
    app::{denial::Denial, user_change::UserChange},
    identity::{caller::Caller, mfa},
    state::views::Views,
};

/// Checks that a caller may change its own credentials. A handler asks this before it verifies a password, so that the
/// response does not tell whether the password was correct.
///
/// # Errors
/// [`Denial::FactorTooOld`].
pub fn check_recent_factor(views: &Views, caller: &Caller) -> Result<(), Denial> {
    if !caller.has_recent_factor(views) && mfa::guards_changes(views, &caller.session.data.subject) {
        return Err(Denial::FactorTooOld);
    }
    Ok(())
}

pub(super) fn check(views: &Views, writer: Writer<'_>, change: &UserChange) -> Result<(), Denial> {
    match writer {
        Writer::Caller(caller) if caller.session.data.subject == change.user && change.alters_credentials() => {
            check_recent_factor(views, caller)
        }
        Writer::Journey { has_recent_factor: false }
            if change.alters_credentials() && mfa::guards_changes(views, &change.user) =>
        {
            Err(Denial::FactorTooOld)
        }
        Writer::PasswordRenewal | Writer::ProviderLink | Writer::DirectoryTie
            if change.alters_factors() || change.alters_addresses() =>
        {
            Err(Denial::FactorTooOld)
        }
        Writer::Manager if change.alters_factors() => Err(Denial::FactorTooOld),
        Writer::Unprivileged => change.check_keeps_credentials(),
        Writer::Caller(_)
        | Writer::Journey { .. }
        | Writer::PasswordRenewal
        | Writer::ProviderLink
        | Writer::DirectoryTie
        | Writer::Manager
        | Writer::Operator => Ok(()),
    }
}
