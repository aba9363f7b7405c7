//! A search through the users of all realms, in steps that leave room for requests (G8).

use crate::{
    app::{AppState, pace},
    state::views::offload_administrative,
};
use quorate_base::boxed;
use quorate_raft::{Document, DocumentKey, Kind, RealmPath};
use serde_json::Value;
use std::sync::Arc;
use tokio::time::Instant;

/// Maximum number of users that one step reads.
const STEP: usize = 2000;

/// Maximum number of users that are parsed between two steps.
const PARSED_AT_ONCE: usize = 100;

/// Position of a search.
pub struct Search {
    /// Realms that remain; the last one is being read.
    realms: Vec<RealmPath>,
    /// Id at which the next step starts.
    from: Arc<str>,
    fits: fn(&Document) -> bool,
}

impl Search {
    /// Starts a search in one realm.
    pub fn in_realm(realm: &RealmPath, fits: fn(&Document) -> bool) -> Self {
        Self { realms: vec![realm.clone()], from: Arc::default(), fits }
    }

    /// Starts a search in all realms.
    pub fn new(app: &AppState, fits: fn(&Document) -> bool) -> Self {
        Self { realms: app.views().realms(), from: Arc::default(), fits }
    }

    /// Returns the ids of the first `most` users that fit, and that `selects` accepts with their parsed body.
    pub async fn first(
        mut self,
        app: &AppState,
        most: usize,
        selects: impl Fn(&DocumentKey, &Value) -> bool,
    ) -> Vec<String> {
        let mut ids = Vec::new();

        while ids.len() < most
            && let Some(users) = self.next(app, PARSED_AT_ONCE).await
        {
            for (key, user) in users {
                if serde_json::from_slice::<Value>(&user.body).is_ok_and(|body| selects(&key, &body)) {
                    ids.push(key.id.to_string());
                }
            }
        }

        ids.truncate(most);
        ids
    }

    /// Returns the next users that fit, at least one and at most `most`; `None` at the end.
    #[boxed]
    pub async fn next(&mut self, app: &AppState, most: usize) -> Option<Vec<(DocumentKey, Arc<Document>)>> {
        loop {
            let (realm, started) = (self.realms.last()?.clone(), Instant::now());
            let (rows, from, fits) = (app.views().stored_rows(&realm, Kind::User), self.from.clone(), self.fits);
            let (found, next) = offload_administrative(move || {
                let mut found = Vec::new();
                for (count, row) in rows.since(&from).enumerate() {
                    if count == STEP || found.len() == most {
                        return (found, Some(row.id));
                    }
                    if fits(&row.entry.document) {
                        found.push((DocumentKey::new(&realm, Kind::User, &row.id), row.entry.document.clone()));
                    }
                }
                (found, None)
            })
            .await;
            match next {
                Some(_) => pace::after_step(started).await,
                None => drop(self.realms.pop()),
            }
            self.from = next.unwrap_or_default();
            if !found.is_empty() {
                return Some(found);
            }
        }
    }
}
