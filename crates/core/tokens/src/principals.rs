//! Checks that the client and the user of a token are active, and are still those for which it was issued (G3).

use crate::settings::{client::Client, provider};
use quorate_app::{
    app::AppState,
    identity::caller,
    state::{consents, inheritance::AccountState, principal::user_key, views::Entry},
};
use quorate_raft::{DocumentKey, GrantId, Kind, LogPosition, RealmPath};
use std::sync::Arc;

/// Whether client and owner are active, and still the ones for which the token was issued (G3), and the owner has
/// not withdrawn its grant (G14).
pub fn are_current(
    app: &AppState,
    realm: &RealmPath,
    client: (&str, LogPosition),
    owner: Option<(&str, LogPosition)>,
    grant: &GrantId,
) -> bool {
    let (id, generation) = client;
    // The provider's settings can stop a client that has a metadata document.
    if id.starts_with("https://") && Client::find(app, realm, id).is_none() {
        return false;
    }
    let has_consent = |user: Arc<Entry>| !consents::is_withdrawn(&user, id, grant);
    let key = DocumentKey::new(realm, Kind::OAuth2Client, id);
    let is_client_current =
        |entry: Arc<Entry>| is_current(app, &key, &entry, generation, provider::state(app.views(), realm));

    app.views().client_at(&key).is_some_and(is_client_current)
        && owner.is_none_or(|owner| current_user(app, realm, owner).is_some_and(has_consent))
}

/// Returns a user that is active, and still the one with this generation (G3).
pub fn current_user(app: &AppState, realm: &RealmPath, (name, generation): (&str, LogPosition)) -> Option<Arc<Entry>> {
    let key = user_key(app.views(), realm, name);
    app.views().entry(&key).filter(|entry| is_current(app, &key, entry, generation, AccountState::ALWAYS))
}

fn is_current(app: &AppState, key: &DocumentKey, entry: &Entry, generation: LogPosition, outer: AccountState) -> bool {
    let expected = AccountState { active: true, generation };
    caller::account_state(app.views(), key, entry).with(outer) == expected
}
