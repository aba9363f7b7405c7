//! Notices of new requests, of decisions, and of rules that expire soon (ADR 74).
//!
//! The leader derives them from the stored requests and rules, so no request waits for one, and a dry run causes none.
//! It stores a record of each notice, which is the audit event; puts the mails into the outbox; and then notes that in the
//! record. A record is deleted when its notice is no longer due.

mod due;
mod mail;

use due::Due;
use quorate_app::{
    app::{AppState, Payer, Purpose, WriteError},
    state::{
        consensus::Unavailable,
        records::{Unreadable, apis::NoticeRecord},
        views::Views,
    },
};
use quorate_raft::{Precondition, RealmPath, Write};
use std::{
    collections::{HashMap, HashSet},
    time::Duration,
};

/// Time between two rounds.
const INTERVAL: Duration = Duration::from_secs(10);

/// Maximum number of notices of a realm in one round, and of those with one [origin](Due::origin). Others wait.
const MAX_OF_REALM: usize = 25;
const MAX_OF_ORIGIN: usize = 5;

/// Maximum number of records of a realm that one round deletes.
const MAX_DELETIONS: usize = 200;

/// What one round does in a realm.
struct Work {
    notices: Vec<Due>,
    deletions: Vec<Write>,
}

/// Runs rounds while this node is the leader. Never returns.
pub async fn run(app: AppState, leads: impl Fn() -> bool) {
    loop {
        tokio::time::sleep(INTERVAL).await;
        if leads() {
            round(&app).await;
        }
    }
}

/// Sends some of the notices that are due in each realm. What fails is left for the next round.
pub async fn round(app: &AppState) {
    for realm in app.views().realms() {
        if let Err(error) = in_realm(app, &realm).await {
            tracing::warn!(%realm, %error, "notices of access requests and expiring rules are postponed");
        }
    }
}

async fn in_realm(app: &AppState, realm: &RealmPath) -> Result<(), WriteError> {
    let Work { notices, deletions } = on_other_thread(app, realm, survey).await??;
    if notices.is_empty() && deletions.is_empty() {
        return Ok(());
    }

    // A new leader may not have applied the last records of the former one.
    app.read_barrier().await?;
    let Work { notices, deletions } = on_other_thread(app, realm, survey).await??;

    let unrecorded = notices.iter().filter(|due| app.views().entry(&NoticeRecord::key(realm, &due.id)).is_none());
    let writes: Vec<Write> = unrecorded.map(|due| record(realm, due, false)).chain(deletions).collect();
    if !writes.is_empty() {
        app.write(writes, &Payer::Server, Purpose::Upkeep).await?;
    }

    for due in notices {
        let done = record(realm, &due, true);
        mail::send(app, realm, due).await?;
        app.write(vec![done], &Payer::Server, Purpose::Upkeep).await?;
    }
    Ok(())
}

/// Runs a function that reads many documents, or reads from the disk.
async fn on_other_thread<T: Send + 'static>(
    app: &AppState,
    realm: &RealmPath,
    read: impl FnOnce(&Views, &RealmPath) -> T + Send + 'static,
) -> Result<T, Unavailable> {
    let views = app.views().clone();
    let realm = realm.clone();

    tokio::task::spawn_blocking(move || read(&views, &realm)).await.map_err(|_| Unavailable::Overloaded)
}

fn survey(views: &Views, realm: &RealmPath) -> Result<Work, Unreadable> {
    let mut notices = due::all(views, realm);
    let mut keys: HashSet<String> = HashSet::new();
    notices.retain(|due| keys.insert(due.id.clone()));

    let records = views.list::<NoticeRecord>(realm);
    let outdated = records.iter().filter(|(key, _)| !keys.contains(key.name())).take(MAX_DELETIONS);
    let deletions = outdated.map(|(key, _)| key.delete(Precondition::Any)).collect();

    let mut unsent = Vec::new();
    for due in notices {
        if views.get(&NoticeRecord::key(realm, &due.id))?.is_none_or(|record| !record.done) {
            unsent.push(due);
        }
    }

    let mut counts: HashMap<String, usize> = HashMap::new();
    let has_turn = |due: &Due| {
        let count = counts.entry(due.origin.clone()).or_default();
        *count += 1;
        *count <= MAX_OF_ORIGIN
    };
    let notices = unsent.into_iter().filter(has_turn).take(MAX_OF_REALM).collect();

    Ok(Work { notices, deletions })
}

fn record(realm: &RealmPath, due: &Due, done: bool) -> Write {
    let when = if done { Precondition::Present } else { Precondition::Absent };
    let record = NoticeRecord { notice: due.notice.clone(), done };

    NoticeRecord::key(realm, &due.id).put(when, &record)
}
