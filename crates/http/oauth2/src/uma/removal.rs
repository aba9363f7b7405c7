//! Removal of resources and shares together with their users and resource servers (G8). It takes one log entry for each
//! resource, and can be repeated after a failure.

use super::store::UmaStore;
use futures_util::{TryStreamExt, stream};
use quorate_app::{
    app::{AppState, Payer, Purpose, delete},
    state::{
        consensus::Unavailable,
        records::uma::{RegistrationsGuard, Relation, UserLabels, resource::ProtectedResource},
    },
};
use quorate_raft::{DocumentKey, Kind, Precondition};
use quorate_tokens::settings::{
    client::Client,
    uma::{PROTECTION_SCOPE, UmaSettings},
};

/// Number of resources that are written at the same time.
const AT_ONCE: usize = 32;

async fn each(
    store: UmaStore<'_>,
    ids: Vec<String>,
    make: &dyn Fn(&mut Option<ProtectedResource>),
) -> Result<(), Unavailable> {
    let write = |id: String| async move {
        let made = |resource: &mut Option<ProtectedResource>| {
            make(resource);
            Ok(())
        };
        store.write(&id, None, &Payer::Server, Purpose::EndAccess, made).await
    };
    stream::iter(ids.into_iter().map(Ok)).try_for_each_concurrent(AT_ONCE, write).await
}

/// Removes the resources, shares, requests and labels of a user who is about to be deleted.
///
/// # Errors
/// Without a decision.
pub async fn of_user(app: &AppState, user: &DocumentKey) -> Result<(), Unavailable> {
    let (store, user) = (UmaStore::of(app, &user.realm), &*user.id);
    each(store, store.ids(Relation::Owner, user), &|resource| *resource = None).await?;
    for relation in [Relation::Party, Relation::Requester] {
        each(store, store.ids(relation, user), &|resource| resource.iter_mut().for_each(|it| it.forget(user))).await?;
    }
    for key in [UserLabels::key(store.realm, user).untyped(), RegistrationsGuard::key(store.realm, user).untyped()] {
        if app.views().entry(&key).is_some() {
            store.commit(vec![delete(key, Precondition::Any)], &Payer::Server, Purpose::EndAccess).await?;
        }
    }
    Ok(())
}

/// Removes what a client has registered, as far as the realm wants that, if the client does not exist or is no resource
/// server any more.
///
/// # Errors
/// Without a decision.
pub async fn of_server(app: &AppState, client: &DocumentKey) -> Result<(), Unavailable> {
    let (store, views) = (UmaStore::of(app, &client.realm), app.views());
    let ids = store.ids(Relation::Server, &client.id);
    let serves = || {
        views
            .entry(client)
            .is_some_and(|entry| Client::of(views, store.realm, &client.id, &entry).0.scope(PROTECTION_SCOPE).is_some())
    };
    if client.kind != Kind::OAuth2Client || ids.is_empty() || serves() {
        return Ok(());
    }
    let unshared = |it| ProtectedResource { shares: Vec::new(), requests: Vec::new(), keeps_policy: false, ..it };
    match UmaSettings::of(app, store.realm).filter(|settings| !settings.deletes_resources) {
        None => each(store, ids, &|resource| *resource = None).await,
        Some(settings) if settings.deletes_shares => each(store, ids, &|it| *it = it.take().map(unshared)).await,
        Some(_) => Ok(()),
    }
}
