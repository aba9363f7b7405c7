//! Checks that the client and the user of a token are active, and are still those for which it was issued (G3).

use crate::settings::{client::Client, provider};
use quorate_app::{
    app::AppState,
    identity::{caller, consents},
    state::{inheritance::AccountState, principal::user_key},
};
use quorate_raft::{DocumentKey, GrantId, Kind, LogPosition, RealmPath};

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
    let is_withdrawn = |name| {
        app.views()
            .entry(&user_key(app.views(), realm, name))
            .is_some_and(|user| consents::is_withdrawn(&user, id, grant))
    };
    has_generation(
        app,
        &DocumentKey::new(realm, Kind::OAuth2Client, id),
        generation,
        provider::state(app.views(), realm),
    ) && owner.is_none_or(|owner| is_user_current(app, realm, owner) && !is_withdrawn(owner.0))
}

/// Whether a user is active, and still the one with this generation (G3).
pub fn is_user_current(app: &AppState, realm: &RealmPath, (name, generation): (&str, LogPosition)) -> bool {
    has_generation(app, &user_key(app.views(), realm, name), generation, AccountState::ALWAYS)
}

fn has_generation(app: &AppState, key: &DocumentKey, generation: LogPosition, outer: AccountState) -> bool {
    let account_state = app.views().entry(key).map(|entry| caller::account_state(app.views(), key, &entry).with(outer));
    account_state == Some(AccountState { active: true, generation })
}
