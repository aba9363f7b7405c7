//! Writes the [`LastLogin`] of a user.

use super::{claims::Incomplete, settings::ProviderSettings};
use crate::profile::{Amended, amend};
pub use quorate_app::state::provider_logins::{LastLogin, ReceivedValues};
use quorate_app::{
    app::{AppState, Purpose, WriteError},
    state::members::PROVIDER_LOGINS,
};
use quorate_raft::{DocumentKey, FormatLevel};
use serde_json::json;
use std::collections::BTreeSet;

/// Maximum number of values without a mapping that are kept.
const MAX_UNMAPPED: usize = 100;

/// Maximum size of these values together, in bytes.
const MAX_UNMAPPED_BYTES: usize = 4 << 10;

/// Selects the values to keep.
pub fn received_values(settings: &ProviderSettings, all: Vec<String>) -> ReceivedValues {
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
    ReceivedValues { claim: settings.groups_claim.clone(), values, omitted }
}

/// Leaves out the values without a mapping.
pub fn only_mapped(settings: &ProviderSettings, mut received: ReceivedValues) -> ReceivedValues {
    let mapped: BTreeSet<&str> = settings.group_mappings.upstream().collect();
    let count = received.values.len();

    received.values.retain(|value| mapped.contains(value.as_str()));
    received.omitted += count - received.values.len();
    received
}

/// Notes a response of the provider.
pub fn receive(last: &mut LastLogin, response: &Result<ReceivedValues, Incomplete>) {
    last.incomplete = response.as_ref().err().map(Incomplete::to_string);
    if let Ok(received) = response {
        last.received = Some(received.clone());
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
    change: impl Fn(&mut LastLogin),
) -> Result<(), WriteError> {
    // Logins at nodes of release 0.4 would leave the record outdated.
    if app.format_level() < FormatLevel::L6 {
        return Ok(());
    }

    let amended = amend(app, user, Purpose::SignIn, |body| {
        let mut logins = PROVIDER_LOGINS.read_or_default(&*body);
        let last = logins.entry(provider.to_owned()).or_default();

        let former = last.clone();
        change(last);
        if *last == former {
            return Amended::Kept(());
        }

        body.insert(PROVIDER_LOGINS.name.to_owned(), json!(logins));
        Amended::Changed { value: (), ends: false }
    });
    Box::pin(amended).await.map(drop)
}
