//! Accounts at other providers, and the users whose they are.
//!
//! | rule                                                                | implemented in            |
//! |---------------------------------------------------------------------|---------------------------|
//! | a user has them as `{provider}-{subject}` in an attribute of AM     | [`user_profile::ALIASES`] |
//! | only journeys write them, for whoever has signed in at the provider | [`can_link`]              |
//! | an account belongs to one user                                      | [`owner`], [`can_link`]   |
//!
//! Nobody gets an account here because of a mail address or a name that a provider tells: people choose these, and some
//! providers do not check them. The exception is a provider with a SCIM client: see [`provisioning`](super::provisioning).

use quorate_app::{
    app::{AppState, Payer},
    state::{consensus::Unavailable, links, user_profile, views::Entry},
};
use quorate_crest::scan;
use quorate_crypto::secrets::{HandleKind, hash};
use quorate_raft::{DocumentKey, DurationMs, Kind, RealmPath};
use std::sync::Arc;

/// Time in which only one journey can link an account. No write takes longer.
const LINKING: DurationMs = DurationMs::from_secs(60);

/// Maximum number of users with one account that are read.
const MAX_HOLDERS: usize = 8;

/// Returns the name of an account; `None` if another provider could have one with the same name: because the providers have
/// the same name, or because `a-b` with `c` gives the same as `a` with `b-c`. Then the longer name of a provider goes first.
pub fn named(app: &AppState, realm: &RealmPath, provider: &str, subject: &str) -> Option<String> {
    let account = format!("{provider}-{subject}");
    let own = format!("{provider}-");
    let is_of = |other: &str| other.starts_with(&own) && account.starts_with(&format!("{other}-"));
    let names = super::names(app, realm);
    let is_clear = names.iter().filter(|name| *name == provider).count() < 2 && !names.iter().any(|name| is_of(name));
    is_clear.then_some(account)
}

/// Returns the user whose account this is; `None` if it is nobody's, or if several users have it.
///
/// # Errors
/// If users could not be searched.
pub async fn owner(
    app: &AppState,
    realm: &RealmPath,
    account: &str,
) -> Result<Option<(DocumentKey, Arc<Entry>)>, Unavailable> {
    Ok(match holders(app, realm, account).await?.as_slice() {
        [only] => Some(only.clone()),
        [] => None,
        [..] => {
            tracing::warn!(
                %realm, account,
                "several users are linked to the same provider account; rejecting its logins"
            );
            None
        }
    })
}

/// Returns the users who are linked to an account. Links to a former provider with the same name do not count.
pub(super) async fn holders(
    app: &AppState,
    realm: &RealmPath,
    account: &str,
) -> Result<Vec<(DocumentKey, Arc<Entry>)>, Unavailable> {
    let users = app.views().stored_rows(realm, Kind::User);
    let found = scan::with_exactly(users, user_profile::ALIASES.name, account, MAX_HOLDERS).await;
    let found = found.map_err(|_| Unavailable::Overloaded)?;

    let linked = found.into_iter().filter(|row| links::is_linked(app.views(), realm, row.entry.json(), account));
    Ok(linked.map(|row| (DocumentKey::new(realm, Kind::User, &row.id), row.entry)).collect())
}

/// Whether `user` may get the account now. Of several journeys that ask at the same time, one gets it.
///
/// # Errors
/// Without a decision.
pub async fn can_link(
    app: &AppState,
    realm: &RealmPath,
    account: &str,
    user: &DocumentKey,
) -> Result<bool, Unavailable> {
    let id = hash(HandleKind::Account, &format!("{realm} {account}"));
    if !app.consume(id, app.views().now() + LINKING, &Payer::subject(user)).await? {
        return Ok(false);
    }
    // An earlier journey has finished its write by now.
    app.read_barrier().await?;
    Ok(holders(app, realm, account).await?.iter().all(|(holder, _)| holder == user))
}
