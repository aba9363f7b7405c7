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

/// Whether a caller may remove the link between a user and an account at a provider.
pub fn may_unlink(views: &Views, caller: &Caller, realm: &RealmPath, user: &impl Document, account: &str) -> bool {
    is_exempt(views, caller, realm) || !is_link_of_manager(views, realm, user, account)
}

fn is_exempt(views: &Views, caller: &Caller, realm: &RealmPath) -> bool {
    views.format_level() < FormatLevel::L7 || caller.administers(realm)
}

/// Whether the manager signs the user in through a link, or writes the attributes through it.
fn is_link_of_manager(views: &Views, realm: &RealmPath, user: &impl Document, account: &str) -> bool {
    let needs_link = !logins::has_password(user) || matches!(Manager::of(user), Manager::Provider(_));

    needs_link
        && logins::is_account_of_manager(views, realm, user, account)
        && logins::relies_on_upstream(views, realm, user)
}

/// Whether a change removes a link of the manager.
fn unlinks_manager(views: &Views, change: &UserChange) -> bool {
    let before = change.before();
    let mut removed = ALIASES.all(before).filter(|account| ALIASES.all(&change.after).all(|kept| kept != *account));

    removed.any(|account| is_link_of_manager(views, &change.user.realm, before, account))
}

pub(super) fn check(views: &Views, writer: Writer<'_>, change: &UserChange) -> Result<(), Denial> {
    let realm = &change.user.realm;
    let Writer::Caller(caller) = writer else { return Ok(()) };
    if is_exempt(views, caller, realm) {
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
