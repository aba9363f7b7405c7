//! Checks that the client and the user of a token are active, and are still those for which it was issued (G3).

use crate::settings::provider;
use quorate_app::{
    app::AppState,
    identity::caller,
    state::{inheritance::Standing, principal::user_key},
};
use quorate_raft::{DocumentKey, Kind, RealmPath, Seq};

/// Whether client and owner are active, and still the ones for which the token was issued (G3).
pub fn principals_stand(app: &AppState, realm: &RealmPath, client: (&str, Seq), owner: Option<(&str, Seq)>) -> bool {
    let (id, fence) = client;
    has_fence(app, &DocumentKey::new(realm, Kind::OAuth2Client, id), fence, provider::standing(app.views(), realm))
        && owner.is_none_or(|owner| user_stands(app, realm, owner))
}

/// Whether a user is active, and still the one with this fence (G3).
pub fn user_stands(app: &AppState, realm: &RealmPath, (name, fence): (&str, Seq)) -> bool {
    has_fence(app, &user_key(app.views(), realm, name), fence, Standing::ALWAYS)
}

fn has_fence(app: &AppState, key: &DocumentKey, fence: Seq, outer: Standing) -> bool {
    let standing = app.views().entry(key).map(|entry| caller::standing(app.views(), key, &entry).with(outer));
    standing == Some(Standing { active: true, fence })
}
