//! Changes that would let an account sign in without its manager (ADR 84). Only an administrator makes them.

use super::Writer;
use crate::{
    app::{denial::Denial, user_change::UserChange},
    identity::caller::Caller,
    state::{
        managers::{Manager, logins},
        user_profile::{ALIASES, Document},
        views::Views,
    },
};
use quorate_raft::{FormatLevel, RealmPath};

/// Checks that a caller may give a password to a user, or send a link for one.
///
/// # Errors
/// [`Denial::FirstPassword`].
pub fn check_new_password(
    views: &Views,
    caller: &Caller,
    realm: &RealmPath,
    user: &impl Document,
) -> Result<(), Denial> {
    if !caller.administers(realm) && logins::signs_in_upstream(views, realm, user) {
        return Err(Denial::FirstPassword);
    }
    Ok(())
}

/// Whether a change removes a link through which the manager signs the user in, or writes the attributes.
fn unlinks_manager(views: &Views, change: &UserChange) -> bool {
    let realm = &change.user.realm;
    let before = change.before();

    let mut removed = ALIASES.all(before).filter(|account| ALIASES.all(&change.after).all(|kept| kept != *account));
    let needs_link = !logins::has_password(before) || matches!(Manager::of(before), Manager::Provider(_));

    needs_link
        && removed.any(|account| logins::is_account_of_manager(views, realm, before, account))
        && logins::relies_on_upstream(views, realm, before)
}

pub(super) fn check(views: &Views, writer: Writer<'_>, change: &UserChange) -> Result<(), Denial> {
    let realm = &change.user.realm;
    let Writer::Caller(caller) = writer else { return Ok(()) };
    if views.format_level() < FormatLevel::L7 || caller.administers(realm) {
        return Ok(());
    }

    if logins::has_password(&change.after) {
        check_new_password(views, caller, realm, change.before())?;
    }
    if unlinks_manager(views, change) {
        return Err(Denial::ManagedLink);
    }
    Ok(())
}
