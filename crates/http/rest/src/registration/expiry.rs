//! Deletes clients that nobody has vouched for when they are no longer used. Each installation of an editor or agent
//! registers one, and none removes it, so a realm would otherwise reach its [quota](super::quota) for good.
//!
//! The period of a client starts when it is first seen here, and again with each [authorization](last_use). A client
//! with a live grant, an inactive or administrative one, and one that an access rule names all stay.

use quorate_app::{
    app::{AppState, Payer, Purpose, WriteError, delete},
    state::{
        administrative_clients::is_administrative,
        consensus::Unavailable,
        records::{changes::VersionHistory, registration::ClientUse},
    },
};
use quorate_base::boxed;
use quorate_oauth2::authorization::last_use;
use quorate_raft::{DocumentKey, DurationMs, FormatLevel, Kind, Precondition, RealmPath, Write};
use quorate_tokens::{
    active,
    settings::{client::Client, provider::Provider},
};
use std::{
    collections::{BTreeSet, HashSet},
    sync::Arc,
    time::Duration,
};

/// Time between two rounds.
const INTERVAL: Duration = Duration::from_secs(10);

/// Maximum number of clients of a realm that one round marks, and that it deletes.
const BATCH: usize = 200;

/// Runs rounds while this node is the leader. Never returns.
pub async fn run(app: AppState, leads: impl Fn() -> bool) {
    loop {
        tokio::time::sleep(INTERVAL).await;
        if leads()
            && let Err(error) = round(&app).await
        {
            tracing::debug!(%error, "the expiry of unused clients is postponed");
        }
    }
}

/// Deletes the clients that are due in all realms that admit anyone.
///
/// # Errors
/// If the log did not accept a write.
#[boxed(?Send)]
pub async fn round(app: &AppState) -> Result<(), WriteError> {
    // Nodes of earlier releases record no use.
    if app.format_level() < FormatLevel::L5 {
        return Ok(());
    }
    let rows = app.rows(&RealmPath::root(), Kind::Realm);
    let realms: BTreeSet<RealmPath> =
        rows.iter().map(|row| RealmPath::from(&*row.id)).chain([RealmPath::root()]).collect();
    for realm in realms {
        let rules = &Provider::of(app, &realm).registration;
        if let Some(lifetime) = rules.unused_lifetime.filter(|_| rules.admits_anyone()) {
            in_realm(app, &realm, lifetime).await?;
        }
    }
    Ok(())
}

/// A client whose period is over, with the writes that delete it unless it was changed or used meanwhile.
struct Due {
    id: Arc<str>,
    deletion: Vec<Write>,
}

async fn in_realm(app: &AppState, realm: &RealmPath, lifetime: DurationMs) -> Result<(), WriteError> {
    let (mut writes, due) = survey(app, realm, lifetime);
    let ids = due.iter().map(|due| due.id.clone()).collect();
    let in_use = if due.is_empty() { HashSet::new() } else { with_live_grants(app, realm, ids).await? };
    for Due { id, deletion } in due {
        if !in_use.contains(&id) && try_delete(app, deletion).await? {
            tracing::info!(%realm, client = &*id, "an unused client was deleted");
        } else {
            // Something still needs it, so its period starts again.
            writes.push(last_use::mark(app, realm, &id));
        }
    }
    if !writes.is_empty() {
        app.write(writes, &Payer::Server, Purpose::Upkeep).await?;
    }
    Ok(())
}

/// Proposes the deletion of a client. Returns false if it is rejected.
async fn try_delete(app: &AppState, deletion: Vec<Write>) -> Result<bool, WriteError> {
    match app.write(deletion, &Payer::Server, Purpose::Upkeep).await {
        Ok(_) => Ok(true),
        Err(WriteError::Rejected(_) | WriteError::Denied(_)) => Ok(false),
        Err(error @ WriteError::Unavailable(_)) => Err(error),
    }
}

/// Returns the writes that start the periods of new clients and drop those of deleted ones, and the clients that are due.
fn survey(app: &AppState, realm: &RealmPath, lifetime: DurationMs) -> (Vec<Write>, Vec<Due>) {
    let (views, mut writes, mut due) = (app.views(), Vec::new(), Vec::new());
    for row in app.rows(realm, Kind::OAuth2Client).iter() {
        let (client, _) = Client::of(views, realm, &row.id, &row.entry);
        if !client.is_unknown
            || !client.active
            || views.apis.has_rule_for(realm, &row.id)
            || row.entry.glance(is_administrative)
        {
            continue;
        }
        let (key, use_key) = (DocumentKey::new(realm, Kind::OAuth2Client, &row.id), ClientUse::key(realm, &row.id));
        // A client whose last use is unreadable stays.
        let Ok(recorded) = views.cached_with_revision(&use_key) else { continue };
        match recorded.map(|(revision, used)| (last_use::latest(&used, lifetime), revision)) {
            None if writes.len() < BATCH => writes.push(last_use::mark(app, realm, &row.id)),
            Some((latest, revision)) if latest.0.saturating_add(lifetime.0) < views.now().0 && due.len() < BATCH => {
                let history = Some(VersionHistory::key(&key)).filter(|key| views.entry(key).is_some());
                let mut deletion = vec![
                    delete(key, Precondition::Revision(row.entry.document.revision)),
                    use_key.delete(Precondition::Revision(revision)),
                ];
                deletion.extend(history.map(|key| key.delete(Precondition::Any)));
                due.push(Due { id: row.id.clone(), deletion });
            }
            _ => {}
        }
    }
    let marked = views.list::<ClientUse>(realm);
    let gone = marked.iter().filter(|(key, _)| app.document(realm, Kind::OAuth2Client, key.name()).is_none());
    writes.extend(gone.take(BATCH).map(|(key, _)| key.delete(Precondition::Any)));
    (writes, due)
}

/// Returns those of some clients that have a stored token which is still valid. Reads all tokens, on another thread.
async fn with_live_grants(
    app: &AppState,
    realm: &RealmPath,
    clients: HashSet<Arc<str>>,
) -> Result<HashSet<Arc<str>>, Unavailable> {
    app.read_barrier().await?;
    let (app, realm) = (app.clone(), realm.clone());
    let scan = move || {
        let (views, now, mut live) = (app.views(), app.views().log_time(), HashSet::new());
        let find = |of: &RealmPath, id: &str| clients.get(id).filter(|_| *of == realm).cloned();
        for token in views.access.iter().filter(|token| token.expires > now) {
            live.extend(
                find(&token.template.realm, token.template.client.as_str()).filter(|_| active::is_valid(&app, &token)),
            );
        }
        for (_, token) in views.refresh.shards().flat_map(|shard| shard.iter()) {
            let of = &token.authorization;
            let client = find(&of.realm, of.client.as_str()).filter(|_| token.expires.is_none_or(|end| end > now));
            live.extend(client.filter(|_| active::authorized(&app, of).is_some()));
        }
        live
    };
    actix_web::web::block(scan).await.map_err(|_| Unavailable::Overloaded)
}
