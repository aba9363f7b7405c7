//! Authorizations that are granted without a redirect to the client.

use quorate_app::{app::AppState, state::consents};
use quorate_raft::{ClientId, LogPosition, OwnerId, RealmPath, grant_sets::Authorization};
use std::sync::Arc;

/// Returns the authorization of a new grant that has no authorization request behind it, and so no redirect URI. Client
/// and owner come with their generations. The optional fields are unset.
pub(crate) fn without_redirect(
    app: &AppState,
    realm: &RealmPath,
    issuer: Arc<str>,
    (client, client_generation): (ClientId, LogPosition),
    (owner, owner_generation): (OwnerId, LogPosition),
    scope: Vec<Arc<str>>,
    (auth_level, auth_time): (i32, u64),
) -> Authorization {
    let grant = consents::new_grant(app.views(), realm, (client.as_str(), client_generation), Some(owner.as_str()));
    Authorization {
        realm: realm.clone(),
        client,
        client_generation,
        owner,
        owner_generation,
        scope,
        issuer,
        grant,
        redirect_uri: "".into(),
        redirect_uri_sent: false,
        challenge: None,
        nonce: None,
        details: None,
        acr: None,
        auth_level,
        auth_time,
    }
}
