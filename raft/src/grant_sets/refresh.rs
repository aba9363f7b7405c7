//! Refresh tokens (RFC 6749 §6): at most one is valid for each grant.
//!
//! | source           | requirement                                                   | implemented in          |
//! |------------------|---------------------------------------------------------------|-------------------------|
//! | RFC 6749 §10.4   | bound to the client it was issued to                          | `GrantSets::refresh`    |
//! | RFC 9700 §4.14.2 | each use replaces the token; use of an old one ends the grant | `GrantSets::refresh`    |
//! | AM               | grace period: the former token still works for a moment       | `StoredRefresh::former` |
//!
//! A refresh token consists of a handle, which stays, and a secret, which each use replaces. Whoever knows the handle has
//! seen a token of this grant. So every other secret than the current one is an old one, and old tokens need no records:
//! the state has one record for each grant, however often it is refreshed (G8).

use super::{Authorization, GrantChange, GrantSets, NewToken, quota::Charged as _};
use crate::{
    ids::{ClientId, GrantId, ProposalId, RealmPath},
    limits::{MAX_OUTCOMES, PROPOSAL_WINDOW_MS},
    outcome::{Outcome, Rejection},
    time::{DurationMs, Timestamp},
    token::TokenHash,
};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// Data of a new refresh token.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewRefresh {
    /// SHA-256 of the handle, the part that stays.
    pub handle: TokenHash,
    /// SHA-256 of the whole token.
    pub token: TokenHash,
    /// Lifetime. `None`: the token does not expire.
    pub ttl: Option<DurationMs>,
}

/// Valid refresh token of a grant.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StoredRefresh {
    /// Authorization by the resource owner, with the scope that a refresh cannot exceed.
    pub authorization: Arc<Authorization>,
    /// SHA-256 of the current token.
    pub token: TokenHash,
    /// Token that was replaced by the current one, and when.
    pub former: Option<(TokenHash, Timestamp)>,
    /// Time of issue of the current token.
    pub issued: Timestamp,
    /// Expiration time. `None`: never.
    pub expires: Option<Timestamp>,
    /// Latest expiration time of the access tokens that were issued for the grant.
    pub access_until: Timestamp,
}

/// Command to issue an access token for a refresh token.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Refresh {
    /// Shard that holds the grant.
    pub hint: u8,
    /// SHA-256 of the handle.
    pub handle: TokenHash,
    /// SHA-256 of the presented token.
    pub token: TokenHash,
    /// Realm of the endpoint.
    pub realm: RealmPath,
    /// Authenticated client.
    pub client: ClientId,
    /// SHA-256 and lifetime of the token that replaces the presented one. All nodes derive the same one from the same
    /// token. `None`: the token stays.
    pub next: Option<(TokenHash, Option<DurationMs>)>,
    /// Time for which the former token still works after it was replaced.
    pub grace: DurationMs,
    /// Access token to issue.
    pub new_token: NewToken,
}

/// Command to remove refresh tokens whose realm, client, user or consent has ended. Nothing accepts them any more, so
/// their grants need no record of a revocation.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DropRefreshTokens {
    /// Shard that holds the tokens.
    pub hint: u8,
    /// Hashes of their handles; at most [`MAX_STEP_RECORDS`](crate::limits::MAX_STEP_RECORDS) count.
    pub handles: Vec<TokenHash>,
}

impl GrantSets {
    /// Issues an access token for a refresh token, and replaces the refresh token. Handles a copy of the same proposal
    /// with its first outcome: an opaque access token tells it, any other outcome is stored.
    pub(super) fn refresh(
        &mut self,
        id: ProposalId,
        refresh: Refresh,
        revoke_for: DurationMs,
        changed: &mut Vec<GrantChange>,
    ) -> Result<Outcome, Rejection> {
        if let Some(first) = self.issued_before(&refresh.new_token.hash()) {
            return Ok(first);
        }
        if let Some(first) = self.outcomes.get(id) {
            return Ok(first);
        }
        if self.outcomes.len() >= MAX_OUTCOMES {
            return Err(Rejection::Full);
        }
        let is_opaque = matches!(refresh.new_token, NewToken::Opaque(_));
        let outcome = self.refresh_once(refresh, revoke_for, changed).unwrap_or_else(Outcome::Rejected);
        if is_opaque && matches!(outcome, Outcome::Issued { .. }) {
            return Ok(outcome);
        }
        let forget = self.now + DurationMs(PROPOSAL_WINDOW_MS);
        self.outcomes.insert(id, outcome.clone(), forget);
        Ok(outcome)
    }

    fn refresh_once(
        &mut self,
        refresh: Refresh,
        revoke_for: DurationMs,
        changed: &mut Vec<GrantChange>,
    ) -> Result<Outcome, Rejection> {
        let stored = self.refresh.get(&refresh.handle).ok_or(Rejection::UnknownToken)?;
        let authorization = &stored.authorization;
        // First, so that no client can end another's grant.
        if authorization.client != refresh.client || authorization.realm != refresh.realm {
            return Err(Rejection::OtherClient);
        }
        let is_current = refresh.token == stored.token;
        let in_grace = stored.former.is_some_and(|(token, at)| refresh.token == token && self.now < at + refresh.grace);
        if !is_current && !in_grace {
            let until = self.now + refresh.new_token.ttl().max(revoke_for);
            self.revoke_replayed(authorization, until, changed);
            return Err(Rejection::Replayed);
        }
        // In the grace period, everybody gets the token that is valid now.
        if in_grace && refresh.next.map(|(token, _)| token) != Some(stored.token) {
            return Err(Rejection::UnknownToken);
        }
        self.ensure_capacity(&authorization.account())?;

        let expires = self.now + refresh.new_token.ttl();
        let mut next = StoredRefresh { access_until: stored.access_until.max(expires), ..stored.clone() };
        if let Some((token, ttl)) = refresh.next.filter(|_| is_current) {
            next.former = Some((stored.token, self.now));
            next.token = token;
            next.issued = self.now;
            next.expires = ttl.map(|ttl| self.now + ttl);
        }
        self.refresh.replace(&refresh.handle, Some(&stored), Some(&next));
        if let NewToken::Opaque(access) = refresh.new_token {
            self.store_access(authorization.grant, access, changed);
        }
        Ok(Outcome::Issued { issued: self.now, expires })
    }

    /// Stores the refresh token of a grant that was just made.
    pub(super) fn first_refresh(
        &mut self,
        new: NewRefresh,
        authorization: Arc<Authorization>,
        access_until: Timestamp,
    ) {
        let first = StoredRefresh {
            authorization,
            token: new.token,
            former: None,
            issued: self.now,
            expires: new.ttl.map(|ttl| self.now + ttl),
            access_until,
        };
        let former = self.refresh.get(&new.handle);
        former.iter().for_each(|former| self.usage.remove(former));
        self.usage.add(&first);
        self.refresh.replace(&new.handle, former.as_ref(), Some(&first));
    }

    pub(super) fn drop_refresh_tokens(&mut self, handles: &[TokenHash]) -> Outcome {
        for handle in handles.iter().take(crate::limits::MAX_STEP_RECORDS) {
            if let Some(token) = self.refresh.get(handle) {
                self.usage.remove(&token);
                self.refresh.replace(handle, Some(&token), None);
            }
        }
        Outcome::Done
    }

    /// Removes the refresh token of a revoked grant. Returns until when its access tokens could have lived.
    pub(super) fn end_refresh(&mut self, grant: GrantId) -> Option<Timestamp> {
        let (handle, token) = self.refresh.of_grant(grant)?;
        self.usage.remove(&token);
        self.refresh.replace(&handle, Some(&token), None);
        Some(token.access_until)
    }
}
