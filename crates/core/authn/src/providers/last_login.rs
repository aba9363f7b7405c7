//! What a provider said about a user's groups at the last login. It decides which memberships outlast a change of the
//! mappings, and when they expire.

use super::{claims::Incomplete, settings::ProviderSettings};
use crate::profile::{Amended, amend};
use quorate_app::{
    app::{AppState, Purpose, WriteError},
    state::{links::PROVIDER_LOGINS, user_profile::Document},
};
use quorate_raft::{DocumentKey, FormatLevel, Timestamp};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::collections::BTreeSet;

/// Maximum number of values without a mapping that are kept.
const MAX_UNMAPPED: usize = 100;

/// Maximum size of these values together, in bytes.
const MAX_UNMAPPED_BYTES: usize = 4 << 10;

/// The values of a provider's claim for groups: all that have a mapping, and a bounded number of others.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReceivedValues {
    /// Name of the claim.
    pub claim: String,
    /// The values that were kept.
    pub values: BTreeSet<String>,
    /// Number of the others.
    pub omitted: usize,
}

impl ReceivedValues {
    /// Selects the values to keep.
    pub fn new(settings: &ProviderSettings, all: Vec<String>) -> Self {
        let mapped: BTreeSet<&str> = settings.group_mappings.upstream().collect();
        let (mut values, unmapped): (BTreeSet<String>, BTreeSet<String>) =
            all.into_iter().partition(|value| mapped.contains(value.as_str()));

        let mut omitted = unmapped.len();
        let mut room = MAX_UNMAPPED_BYTES;
        for value in unmapped.into_iter().take(MAX_UNMAPPED) {
            if value.len() <= room {
                room -= value.len();
                omitted -= 1;
                values.insert(value);
            }
        }
        Self { claim: settings.groups_claim.clone(), values, omitted }
    }

    /// Leaves out the values without a mapping.
    #[must_use]
    pub fn only_mapped(mut self, settings: &ProviderSettings) -> Self {
        let mapped: BTreeSet<&str> = settings.group_mappings.upstream().collect();
        let count = self.values.len();

        self.values.retain(|value| mapped.contains(value.as_str()));
        self.omitted += count - self.values.len();
        self
    }
}

/// A user's record for one provider.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct LastLogin {
    /// Time of the last login that has updated the user's memberships.
    pub time: Option<Timestamp>,
    /// The values of the last complete response.
    pub received: Option<ReceivedValues>,
    /// Why the last response was incomplete, if it was.
    pub incomplete: Option<String>,
}

impl LastLogin {
    /// Returns a user's record. It is empty before the first login.
    pub fn of(user: &impl Document, provider: &str) -> Self {
        let stored = user.field(PROVIDER_LOGINS).and_then(|logins| logins.get(provider));
        stored.and_then(|stored| Self::deserialize(stored).ok()).unwrap_or_default()
    }

    /// Notes a response of the provider.
    pub fn receive(&mut self, response: &Result<ReceivedValues, Incomplete>) {
        self.incomplete = response.as_ref().err().map(Incomplete::to_string);
        if let Ok(received) = response {
            self.received = Some(received.clone());
        }
    }

    /// Changes a user's record. Writes nothing if it stays the same.
    ///
    /// # Errors
    /// If it was not written.
    pub async fn update(
        app: &AppState,
        user: &DocumentKey,
        provider: &str,
        change: impl Fn(&mut Self),
    ) -> Result<(), WriteError> {
        // Logins at nodes of release 0.4 would leave the record outdated.
        if app.format_level() < FormatLevel::L6 {
            return Ok(());
        }

        let amended = amend(app, user, Purpose::SignIn, |body| {
            let former = Self::of(&*body, provider);
            let mut next = former.clone();
            change(&mut next);
            if next == former {
                return Amended::Kept(());
            }

            let mut logins = body.get(PROVIDER_LOGINS).and_then(Value::as_object).cloned().unwrap_or_default();
            logins.insert(provider.to_owned(), json!(next));
            body.insert(PROVIDER_LOGINS.to_owned(), logins.into());
            Amended::Changed { value: (), ends: false }
        });
        Box::pin(amended).await.map(drop)
    }
}
