//! Redemption of authorization codes and refresh tokens in the log.
//!
//! A replay revokes the grant. The revocation must outlast the grant's ID tokens, because those can be exchanged (G3).

use crate::{exchange::id_token_grant, request::Request, tokens::revocation};
use quorate_app::app::{Payer, Purpose};
use quorate_crypto::secrets::grant_set_hint;
use quorate_raft::{
    Command, FormatLevel, Outcome, Rejection, Timestamp,
    grant_sets::{
        Authorization,
        redemption::{Redeem, Redemption},
    },
};
use quorate_tokens::error::Result;

/// Redeems a code or refresh token of `authorization`.
///
/// # Errors
/// 503 if the cluster reaches no decision. A rejection is an outcome.
pub async fn propose(request: &Request<'_>, authorization: &Authorization, redemption: Redemption) -> Result<Outcome> {
    let (app, Authorization { realm, client, owner, scope, grant, .. }) = (request.app, authorization);
    let payer = Payer::of_grant(authorization);
    if !scope.iter().any(|scope| **scope == *"openid") {
        return Ok(app.propose(redemption.into(), &payer, Purpose::Add).await?);
    }
    if app.format_level() >= FormatLevel::L3 {
        let revoke_for = id_token_grant::retention(app, realm, client.as_str());
        return Ok(app
            .propose(Command::Redeem(Box::new(Redeem { redemption, revoke_for })), &payer, Purpose::Add)
            .await?);
    }
    // Until an upgrade is finalized, a second entry has to extend the revocation.
    let outcome = app.propose(redemption.into(), &payer, Purpose::Add).await?;
    let revoked_until = app.views().revoked.pin().get(grant).copied();
    if let (Outcome::Rejected(Rejection::Replayed), Some(until)) = (&outcome, revoked_until) {
        let hint = grant_set_hint(realm, client, owner);
        Box::pin(revocation::grant(request, (client, owner), (hint, *grant), until)).await?;
    }
    Ok(outcome)
}

/// Revokes the grant of a code or refresh token that was used before, although the request has failed for another
/// reason. That reason may pass, such as a withdrawal, and a thief's tokens would then work again.
///
/// # Errors
/// 503 if the cluster reaches no decision.
pub async fn revoke_replayed(request: &Request<'_>, authorization: &Authorization, until: Timestamp) -> Result<()> {
    let Authorization { realm, client, owner, grant, .. } = authorization;
    if request.app.views().revoked.pin().contains_key(grant) {
        return Ok(());
    }
    Box::pin(revocation::grant(request, (client, owner), (grant_set_hint(realm, client, owner), *grant), until)).await
}
