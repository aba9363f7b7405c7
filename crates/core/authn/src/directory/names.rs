//! The name of a user follows the login name of its entry. A leaver keeps its name until another entry needs it.

use super::{
    LoginError, Source,
    account::{Account, Cause},
    account_check::progress,
    lookup::{ask_each_server, locate_one},
    relation::Relation,
};
use quorate_app::{
    app::{AppState, WriteError},
    state::{
        consensus::Unavailable,
        principal::{NewName, user_id, user_named},
    },
};
use quorate_base::host;
use quorate_outbound::ldap::Person;

/// Number of characters of a name that stay when a user gives it up.
const KEPT_CHARACTERS: usize = 40;

/// Renames a user whose entry has another login name. If that name cannot be used here, the user keeps the former one.
pub(super) async fn follow(
    app: &AppState,
    source: &Source,
    account: &Account,
    person: &Person,
) -> Result<(), LoginError> {
    let Some(name) = source.user_name(person).filter(|name| user_id(name) != user_id(&account.name)) else {
        return Ok(());
    };
    if !account.follows_directory(app) || !account.is_tied_to(person) || source.has_rival_names(app) {
        return Ok(());
    }

    if Box::pin(is_name_kept_elsewhere(app, source, account)).await {
        return Ok(());
    }

    if !(release(app, source, name).await? && try_rename(app, account, name).await?) {
        tracing::warn!(
            realm = %source.realm, source = source.name, user = account.name, login_name = name,
            "a user keeps its former name, because its new login name in the directory is taken or not valid here: \
             change one of the two names"
        );
    }
    Ok(())
}

/// Whether another directory of the same domain may still give the user its present name. They would rename it in turns.
async fn is_name_kept_elsewhere(app: &AppState, source: &Source, account: &Account) -> bool {
    if account.ids(source).len() < 2 {
        return false;
    }

    for other in source.siblings(app) {
        if account.ids(&other).is_empty() {
            continue;
        }

        let is_kept = match locate_one(app, &other, account).await {
            Relation::Tied(own) | Relation::Named(own) => {
                other.user_name(&own).is_some_and(|name| user_id(name) == user_id(&account.name))
            }
            Relation::Unknown(_) => true,
            Relation::Unlinked(_) | Relation::Elsewhere(_) | Relation::Undecided | Relation::Missing => false,
        };
        if is_kept {
            return true;
        }
    }
    false
}

/// Takes a name from the user who has it, if the directory no longer gives it to that user. Returns whether it is free.
pub(super) async fn release(app: &AppState, source: &Source, name: &str) -> Result<bool, LoginError> {
    let holder = || Account::read(app.views(), &user_named(app.views(), &source.realm, name));

    app.views().load_named(&source.realm, name).await;
    let Some(account) = holder() else { return Ok(true) };
    if !account.follows_directory(app) || !account.belongs_to(source) {
        return Ok(false);
    }

    let is_renamed = match locate_holder(app, source, &account).await {
        Relation::Missing => {
            account.block(app, source, Cause::Missing).await?;
            false
        }
        Relation::Tied(person) | Relation::Named(person) => match source.user_name(&person) {
            Some(own) if user_id(own) != user_id(name) => try_rename(app, &account, own).await?,
            _ => return Ok(false),
        },
        Relation::Unknown(cause) => {
            tracing::warn!(
                realm = %source.realm, source = source.name, user = account.name, cause,
                "another entry has a user's name, and it is unknown whether the user has left: correct the cause"
            );
            return Err(Unavailable::NoDirectory.into());
        }
        Relation::Unlinked(_) | Relation::Elsewhere(_) | Relation::Undecided => return Ok(false),
    };

    if !is_renamed {
        let start: String = account.name.chars().take(KEPT_CHARACTERS).collect();
        let former = format!("{start}-former-{:08x}", host::random_id() & 0xffff_ffff);

        try_rename(app, &account, &former).await?;
        tracing::info!(
            realm = %source.realm, source = source.name, user = account.name, new_name = former,
            "a user gives up its name to another directory entry"
        );
    }
    Ok(holder().is_none())
}

/// Searches for the entry of a user who may lose its name. Unlike a block, that is not undone, so it needs more evidence.
async fn locate_holder(app: &AppState, source: &Source, account: &Account) -> Relation {
    match locate_one(app, source, account).await {
        Relation::Missing if progress::lacks_most_accounts(app, source) => {
            Relation::Unknown(progress::LACKS_MOST_ACCOUNTS.to_owned())
        }
        Relation::Missing => Box::pin(ask_each_server(app, source, account)).await,
        relation => relation,
    }
}

/// Renames a user. Returns `false` if the name is taken or not valid.
async fn try_rename(app: &AppState, account: &Account, name: &str) -> Result<bool, LoginError> {
    if NewName::parse(name).is_err() {
        return Ok(false);
    }

    match account.rename(app, name).await {
        // The write of an inactive user succeeds, and keeps the former name.
        Ok(()) => Ok(user_named(app.views(), &account.key.realm, name) == account.key),
        Err(WriteError::Denied(_) | WriteError::Rejected(_)) => Ok(false),
        Err(WriteError::Unavailable(unavailable)) => Err(unavailable.into()),
    }
}
