//! Records the SCIM client of the users that release 0.4 has provisioned.
//!
//! While a realm has one SCIM client, these users count as its own. Without the record, a second client would end that.

use crate::profile::{Amended, amend};
use quorate_app::{
    app::{AppState, Purpose, WriteError, pace},
    maintenance::users::Search,
    state::{
        groups::SCIM,
        managers::Manager,
        providers::StoredProvider,
        provisioned::{self, Lookup},
        views::Views,
    },
};
use quorate_raft::{Document, RealmPath};
use serde_json::Value;
use std::sync::Arc;
use tokio::time::Instant;

/// Number of users that are read at once.
const BATCH: usize = 100;

/// Returns the realm's only SCIM client, if a provider names it.
pub fn only(views: &Views, realm: &RealmPath) -> Option<Arc<str>> {
    let providers = StoredProvider::all(views, realm);
    let lookups: Vec<Lookup> = providers.iter().filter_map(|provider| Lookup::of(provider.settings())).collect();
    if lookups.is_empty() {
        return None;
    }

    match provisioned::clients(views, realm).as_slice() {
        [client] if lookups.iter().any(|lookup| *lookup.client == **client) => Some(client.clone()),
        _ => None,
    }
}

fn lacks_client(user: &Document) -> bool {
    let may_lack = str::from_utf8(&user.body).is_ok_and(|body| body.contains(SCIM) && !Manager::is_mentioned_in(body));

    may_lack && provisioned::lacks_client(&serde_json::from_slice::<Value>(&user.body).unwrap_or_default())
}

/// Records `client` for each provisioned user without one.
///
/// # Errors
/// If a user was not written.
pub async fn record(app: &AppState, realm: &RealmPath, client: &str) -> Result<(), WriteError> {
    let mut search = Search::in_realm(realm, lacks_client);

    while let Some(users) = search.next(app, BATCH).await {
        for (key, _) in users {
            let started = Instant::now();
            app.views().stored.load(&key).await;

            let recorded = amend(app, &key, Purpose::SignIn, |body| {
                if Manager::of(&*body) != Manager::Scim("".into()) {
                    return Amended::Kept(());
                }

                Manager::Scim(client.into()).store_in(body, app.format_level());
                Amended::Changed { value: (), ends: false }
            });
            recorded.await?;
            pace::after_step(started).await;
        }
    }
    Ok(())
}
