//! Migration of the values that journeys may have written under release 0.4 (ADR 69).
//!
//! It lists the [`unrecorded`] attributes of a realm as [`unverified`] in each user who has a value. Nobody knows who
//! wrote a value, so this includes those from administrators. The users of other realms are not read.

use quorate_app::{
    app::{AppState, Payer, Purpose, WriteError, pace, put},
    maintenance::users::Search,
    state::{
        attributes::{unrecorded, unverified},
        records::migrations::{AttributesRecorded, UnrecordedAttributes},
        views::{Object, offload_administrative},
    },
};
use quorate_raft::{Document, DocumentKey, FormatLevel, Precondition, RealmPath, Write};
use std::{sync::Arc, time::Duration};
use tokio::time::{Instant, sleep};

/// Maximum number of users in one step.
const BATCH: usize = 200;

/// Size of the users in one log entry, in bytes, unless one alone is larger.
const ENTRY_BYTES: usize = 256 << 10;

/// Maximum number of attempts to write a user who keeps changing.
const ATTEMPTS: usize = 5;

/// Interval at which a node looks at the settings, and the leader whether the migration is due.
const INTERVAL: Duration = Duration::from_secs(5);

/// Runs on every node. Any of them may be the only one of this release.
pub async fn run(app: AppState, leads: impl Fn() -> bool) {
    loop {
        sleep(INTERVAL).await;

        if let Err(error) = advance(&app, &leads).await {
            tracing::debug!(%error, "the migration of writable attributes is postponed");
        }
    }
}

/// Does all that the format level and the node's role allow. It can be repeated after an error.
///
/// # Errors
/// Without a decision, or if a document has changed meanwhile.
pub async fn advance(app: &AppState, leads: &impl Fn() -> bool) -> Result<(), WriteError> {
    let migrates = leads() && app.format_level() >= FormatLevel::L6;

    if !unrecorded::is_closed(app.views()) {
        collect(app, migrates).await?;
    }

    if migrates {
        for realm in app.views().realms() {
            migrate(app, &realm, leads).await?;
        }
    }
    Ok(())
}

/// Adds the present settings to the collections. A node of release 0.4 would replace them without that.
async fn collect(app: &AppState, closes: bool) -> Result<(), WriteError> {
    app.read_barrier().await?;

    for realm in app.views().realms() {
        if let Some(addition) = unrecorded::addition(app.views(), &realm)? {
            let is_open = AttributesRecorded::key().require(Precondition::Absent);
            write(app, vec![addition, is_open]).await?;
        }
    }

    if closes {
        write(app, vec![unrecorded::closing()]).await?;
    }
    Ok(())
}

/// Migrates the users of a realm that has a collection, and then deletes that.
async fn migrate(app: &AppState, realm: &RealmPath, leads: &impl Fn() -> bool) -> Result<(), WriteError> {
    let key = UnrecordedAttributes::key(realm);
    let Some(collection) = app.views().entry(&key) else { return Ok(()) };
    let attributes: Arc<[String]> = key.parse(&collection.document)?.attributes.into();

    // A new leader may not yet have applied the deletion.
    app.read_barrier().await?;
    let is_due = || leads() && app.views().entry(&key).is_some();

    let mut search = Search::in_realm(realm, |_| true);
    while let Some(users) = search.next(app, BATCH).await {
        if !is_due() {
            return Ok(());
        }

        let attributes_of_step = attributes.clone();
        for writes in offload_administrative(move || entries(users, &attributes_of_step)).await {
            let started = Instant::now();
            store(app, writes, &attributes).await?;
            pace::after_step(started).await;
        }
    }

    write(app, vec![key.delete(Precondition::Revision(collection.document.revision))]).await?;
    tracing::info!(%realm, ?attributes, "users list the attributes that journeys could write in `unverifiedAttributes`");
    Ok(())
}

/// Returns the writes for these users, divided into log entries.
fn entries(users: Vec<(DocumentKey, Arc<Document>)>, attributes: &[String]) -> Vec<Vec<Write>> {
    let mut entries: Vec<Vec<Write>> = Vec::new();
    let mut bytes = 0;

    for (key, user) in users {
        let Some(write) = migrated(key, &user, attributes) else { continue };

        bytes += user.body.len();
        match entries.last_mut() {
            Some(last) if bytes <= ENTRY_BYTES => last.push(write),
            _ => {
                bytes = user.body.len();
                entries.push(vec![write]);
            }
        }
    }
    entries
}

/// Returns the write that migrates a user; `None` if nothing changes. It ends no session or token.
fn migrated(key: DocumentKey, user: &Document, attributes: &[String]) -> Option<Write> {
    let mut body: Object = serde_json::from_slice(&user.body).ok()?;
    if !unverified::list_those_with_values(&mut body, attributes) {
        return None;
    }

    Some(put(key, Precondition::Revision(user.revision), &body.into(), user.references.clone(), false))
}

/// Writes users in one entry, or one by one if any of them has changed, as a login does.
async fn store(app: &AppState, writes: Vec<Write>, attributes: &[String]) -> Result<(), WriteError> {
    let keys: Vec<DocumentKey> = writes.iter().map(|write| write.key.clone()).collect();

    match write(app, writes).await {
        Err(WriteError::Rejected(_)) => {}
        result => return result,
    }

    for key in keys {
        store_present(app, &key, attributes).await?;
    }
    Ok(())
}

/// Migrates the present version of a user.
async fn store_present(app: &AppState, key: &DocumentKey, attributes: &[String]) -> Result<(), WriteError> {
    let mut attempt = 1;
    loop {
        app.views().load_user(&key.realm, &key.id).await;
        let user = app.views().entry(key);
        let Some(change) = user.and_then(|user| migrated(key.clone(), &user.document, attributes)) else {
            return Ok(());
        };

        match write(app, vec![change]).await {
            Err(WriteError::Rejected(_)) if attempt < ATTEMPTS => attempt += 1,
            result => return result,
        }
    }
}

async fn write(app: &AppState, writes: Vec<Write>) -> Result<(), WriteError> {
    app.write(writes, &Payer::Server, Purpose::Upkeep).await.map(drop)
}

#[cfg(test)]
mod tests {
    use super::*;
    use quorate_app::testing;
    use quorate_raft::Kind;
    use serde_json::{Value, json};

    fn key(id: &str) -> DocumentKey {
        DocumentKey::new(&RealmPath::root(), Kind::User, id)
    }

    async fn stored(app: &AppState, id: &str, body: &Value) -> (DocumentKey, Arc<Document>) {
        write(app, vec![put(key(id), Precondition::Any, body, Vec::new(), false)]).await.unwrap();
        (key(id), app.views().entry(&key(id)).unwrap().document.clone())
    }

    #[actix_web::test]
    async fn large_users_take_several_entries_and_a_changed_one_is_read_again() {
        let (app, _) = testing::app().await;
        let attributes = ["title".to_owned()];
        let large = json!({"title": ["Buyer"], "custom-notes": ["x".repeat(ENTRY_BYTES / 3)]});

        let mut users = vec![stored(&app, "without", &json!({})).await];
        for id in ["ada", "bob", "eve"] {
            users.push(stored(&app, id, &large).await);
        }
        let entries = entries(users, &attributes);
        assert_eq!(entries.iter().map(Vec::len).collect::<Vec<_>>(), [2, 1]);

        stored(&app, "bob", &json!({"title": ["Director"]})).await;
        for writes in entries {
            store(&app, writes, &attributes).await.unwrap();
        }

        let user = |id: &str| app.views().entry(&key(id)).unwrap().json().clone();
        assert!(["ada", "bob", "eve"].into_iter().all(|id| unverified::is_listed(&user(id), "title")));
        assert_eq!(user("bob")["title"], json!(["Director"]));
    }
}
