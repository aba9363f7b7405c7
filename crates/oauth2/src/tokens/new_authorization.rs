//! Authorizations that are granted without a redirect to the client.

use quorate_crypto::secrets::new_grant_id;
use quorate_raft::{ClientId, OwnerId, RealmPath, Seq, grant_sets::Authorization};
use std::sync::Arc;

/// Returns the authorization of a new grant that has no authorization request behind it, and so no redirect URI. Client
/// and owner come with their fences. The optional fields are unset.
pub(crate) fn without_redirect(
    realm: &RealmPath,
    issuer: Arc<str>,
    (client, client_fence): (ClientId, Seq),
    (owner, owner_fence): (OwnerId, Seq),
    scope: Vec<Arc<str>>,
    (auth_level, auth_time): (i32, u64),
) -> Authorization {
    Authorization {
        realm: realm.clone(),
        client,
        client_fence,
        owner,
        owner_fence,
        scope,
        issuer,
        grant: new_grant_id(client_fence),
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
