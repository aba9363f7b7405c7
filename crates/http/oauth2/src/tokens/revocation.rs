//! Writes revocations of tokens and grants to the log.

use crate::{client_auth::authenticated::AuthenticatedClient, exchange::id_token_grant, request::Request};
use quorate_app::{
    app::{Payer, Purpose, WriteError},
    state::{consents, principal::user_key},
};
use quorate_authn::profile::{Amended, amend};
use quorate_crypto::secrets::grant_generation;
use quorate_raft::{
    ClientId, GrantId, LogPosition, Outcome, OwnerId, Timestamp,
    events::{Event, Fact, Revocation},
    formats::FormatLevel,
    grant_sets::RevokeGrant,
};
use quorate_tokens::error::{Result, unexpected};

/// Revokes all tokens of a client's grant. `until` is the time at which the last of its client-based access tokens
/// expires.
pub(crate) async fn grant(
    request: &Request<'_>,
    (client, user): (&ClientId, &OwnerId),
    (hint, grant): (u8, GrantId),
    until: Timestamp,
) -> Result<()> {
    let until = id_token_grant::retained_until(request.app, &request.realm, client.as_str(), until);
    let fact = Fact::TokenRevoked { client: client.clone(), user: Some(user.clone()), grant, token: None };
    let payer = Payer::of_token(&request.realm, client.as_str(), Some(user.as_str()));
    decide(request, Revocation::Grant(RevokeGrant { hint, grant, until }), fact, &payer).await
}

/// Ends a grant without a record in memory, by withdrawing all grants of its user to the client (G8). RFC 7009 §2.1 allows
/// revoking related tokens. Returns whether the grant has ended.
pub(crate) async fn withdraw(
    request: &Request<'_>,
    client: &AuthenticatedClient,
    (owner, owner_generation): (&str, LogPosition),
    grant: &GrantId,
) -> Result<bool> {
    // Older nodes would create grants without the tag.
    if request.app.format_level() < FormatLevel::L4 {
        return Ok(false);
    }

    let views = request.app.views();
    views.load_user(&request.realm, owner).await;
    let key = user_key(views, &request.realm, owner);

    // A token that has ended must not end later grants.
    let has_user_ended = views.entry(&key).is_none_or(|user| {
        user.document.generation > owner_generation || consents::is_withdrawn(&user, client.id.as_str(), grant)
    });
    if has_user_ended || client.generation > grant_generation(grant) {
        return Ok(true);
    }

    let withdrawn = amend(request.app, &key, Purpose::EndAccess, |user| {
        // A client must not end the user's sessions, or its tokens at other clients.
        let needs_new_generation = consents::withdraw(user, client.id.as_str());
        if needs_new_generation { Amended::Kept(false) } else { Amended::Changed { value: true, ends: false } }
    });
    match withdrawn.await {
        Ok(has_ended) => Ok(has_ended.unwrap_or(true)),
        Err(WriteError::Unavailable(unavailable)) => Err(unavailable.into()),
        Err(error) => {
            tracing::warn!(%error, "the grants of a client were not withdrawn");
            Ok(false)
        }
    }
}

pub(crate) async fn decide(request: &Request<'_>, revocation: Revocation, fact: Fact, payer: &Payer) -> Result<()> {
    match request.app.revoke(revocation, Event { realm: request.realm.clone(), fact }, payer).await? {
        Outcome::Done => Ok(()),
        Outcome::Rejected(rejection) => Err(rejection.into()),
        Outcome::Issued { .. } | Outcome::Written(_) => Err(unexpected()),
    }
}
