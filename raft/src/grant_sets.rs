//! Grant sets: codes, access tokens and refresh tokens, grouped by grant. This type is one shard of them.
//!
//! | rule                                                                          | where                   |
//! |-------------------------------------------------------------------------------|-------------------------|
//! | RFC 6749 §4.1.2 a code works once; a replay revokes the tokens issued for it  | `redeem_code`           |
//! | RFC 6749 §4.1.3 same client, same `redirect_uri`                              | `redeem_code`           |
//! | RFC 7636 §4.6 the verifier matches the challenge                              | `redeem_code`           |
//! | RFC 7009 §2.1 only the client it was issued to may revoke a token             | `revoke_access`         |
//! | G3, G4 no copy of a proposal restores a token that was revoked or has expired | `end_access`, `advance` |
//! | revoking a grant revokes all its tokens and codes, also those still in flight | `revoke_grant`          |
//! | G8 expired items are removed automatically; each operation is O(log n)        | `advance`               |
//!
//! Refresh tokens are in [`refresh`], requests of devices in [`devices`], the command that redeems codes and refresh
//! tokens in [`redemption`], and the limits for each client in [`quota`].
//!
//! Data that many tokens share (client, owner, scope …) are stored once, as a [`Template`]. Each token has its own
//! record, so an operation costs the same for a client with a million live tokens as for one with ten (G8).

pub mod devices;
mod expiration;
pub mod quota;
pub mod redemption;
pub mod refresh;
mod refresh_outcomes;
mod refresh_tokens;

pub use refresh_tokens::RefreshTokens;

use self::{
    devices::{Device, Devices, StoredDevice},
    quota::{AccessTokens, Account, Amount, Charged as _, Usage},
    redemption::Redeem,
    refresh::{DropRefreshTokens, NewRefresh},
    refresh_outcomes::RefreshOutcomes,
};
use crate::{
    actors::{ActorState, Committed},
    buckets::Buckets,
    events::{Fact, Report, TokenName},
    expiry::Allowance,
    ids::{ClientId, GrantId, LogPosition, OwnerId, ProposalId, RealmPath},
    limits::{CODE_MARGIN_MS, MAX_CODE_SECS, MAX_LIVE_PER_SHARD, PROPOSAL_WINDOW_MS, SMALL_RECORD_BYTES},
    live_tokens::{LiveTokens, TokenId},
    outcome::{Outcome, Rejection},
    time::{DurationMs, Timestamp},
    token::{Challenge, TokenHash},
};
use serde::{Deserialize, Serialize};
use std::{
    collections::{BTreeMap, BTreeSet, btree_map::Entry},
    sync::Arc,
};

/// Data shared by the tokens of one client, owner, scope and grant type.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Template {
    /// Realm of the client.
    pub realm: RealmPath,
    /// Client that the token was issued to.
    pub client: ClientId,
    /// Generation of the client's document when the token was issued. The token becomes invalid when the generation
    /// changes (G3).
    pub client_generation: LogPosition,
    /// Resource owner. For client credentials, the client's own id.
    pub owner: OwnerId,
    /// Generation of the user's document. `None` if the owner is the client itself.
    pub owner_generation: Option<LogPosition>,
    /// Granted scope values, in order.
    pub scope: Vec<Arc<str>>,
    /// Name of the grant type in requests.
    pub grant_type: Arc<str>,
    /// Issuer at the time of the grant.
    pub issuer: Arc<str>,
    /// Id of the process that issued the token: first half of `auditTrackingId`.
    pub audit_process: u128,
    /// Fields set by token modification (`aud`, `policyResult` …), as a JSON object. Empty if there are none.
    pub extra: Arc<str>,
}

/// A live opaque access token.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AccessToken {
    /// Grant of the token, and the hash of its handle.
    pub id: TokenId,
    /// Data shared with other tokens.
    pub template: Arc<Template>,
    /// Time of issue, in log time.
    pub issued: Timestamp,
    /// Expiration time, in log time.
    pub expires: Timestamp,
    /// Time of the owner's authentication, in seconds since the epoch.
    pub auth_time: u64,
    /// Second half of `auditTrackingId`.
    pub audit_counter: u64,
}

/// Data of a new access token.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewAccess {
    /// SHA-256 of the handle.
    pub hash: TokenHash,
    /// Data shared with other tokens.
    pub template: Arc<Template>,
    /// Time of the owner's authentication, in seconds since the epoch.
    pub auth_time: u64,
    /// Second half of `auditTrackingId`.
    pub audit_counter: u64,
    /// Lifetime of the token.
    pub ttl: DurationMs,
}

/// Command to store a new opaque access token with its own grant.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct IssueAccess {
    /// Routing hint of the handle.
    pub hint: u8,
    /// Grant of the token.
    pub grant: GrantId,
    /// Data of the token.
    pub access: NewAccess,
}

/// Authorization by the resource owner, stored with the code between the authorization request and the token request.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Authorization {
    /// Realm of the client.
    pub realm: RealmPath,
    /// Client that the code was issued to.
    pub client: ClientId,
    /// Generation of the client's document.
    pub client_generation: LogPosition,
    /// Resource owner.
    pub owner: OwnerId,
    /// Generation of the user's document.
    pub owner_generation: LogPosition,
    /// Authorized scope values, in order.
    pub scope: Vec<Arc<str>>,
    /// Issuer at the time of the grant.
    pub issuer: Arc<str>,
    /// Grant of the code and its tokens.
    pub grant: GrantId,
    /// Redirect URI of the authorization response.
    pub redirect_uri: Arc<str>,
    /// Whether the authorization request contained `redirect_uri` (RFC 6749 §4.1.3).
    pub redirect_uri_sent: bool,
    /// PKCE challenge, if one was sent.
    pub challenge: Option<Challenge>,
    /// OpenID Connect `nonce`.
    pub nonce: Option<Arc<str>>,
    /// Further data for the tokens, as JSON. Its members may change without a new format version.
    pub details: Option<Arc<str>>,
    /// `acr` value of the authentication.
    pub acr: Option<Arc<str>>,
    /// Authentication level of the session.
    pub auth_level: i32,
    /// Time of the owner's authentication, in seconds since the epoch.
    pub auth_time: u64,
}

/// Command to store a new authorization code.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct IssueCode {
    /// Routing hint of the handle.
    pub hint: u8,
    /// SHA-256 of the code.
    pub hash: TokenHash,
    /// Authorization that the code stands for.
    pub authorization: Arc<Authorization>,
    /// Lifetime of the code, at most [`MAX_CODE_SECS`].
    pub ttl: DurationMs,
}

/// Token that is issued for a code.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum NewToken {
    /// Opaque token, stored in the same log entry.
    Opaque(NewAccess),
    /// Client-based token. The node that handles the request creates the JWT; only its id is stored.
    ClientBased {
        /// SHA-256 of its `jti`.
        jti: TokenHash,
        /// Lifetime of the token.
        ttl: DurationMs,
    },
}

impl NewToken {
    fn hash(&self) -> TokenHash {
        match self {
            Self::Opaque(access) => access.hash,
            Self::ClientBased { jti, .. } => *jti,
        }
    }

    fn ttl(&self) -> DurationMs {
        match self {
            Self::Opaque(access) => access.ttl,
            Self::ClientBased { ttl, .. } => *ttl,
        }
    }
}

/// Command to exchange a code for a token, once.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RedeemCode {
    /// Routing hint of the handle.
    pub hint: u8,
    /// SHA-256 of the code.
    pub code: TokenHash,
    /// Realm of the endpoint.
    pub realm: RealmPath,
    /// Authenticated client.
    pub client: ClientId,
    /// `redirect_uri` of the token request.
    pub redirect_uri: Option<Arc<str>>,
    /// SHA-256 of `code_verifier`.
    pub verifier: Option<Challenge>,
    /// Token to issue.
    pub new_token: NewToken,
}

/// Command to exchange a code for an access token and a refresh token, once.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RedeemWithRefresh {
    /// Code to redeem, and the access token to issue.
    pub redeem: RedeemCode,
    /// Refresh token to issue.
    pub refresh: NewRefresh,
}

/// Command to issue tokens for an authorization that needs no code: the person has just sent a password, or has allowed
/// a device.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StartGrant {
    /// Shard that holds the grant.
    pub hint: u8,
    /// Hash of what the tokens are issued for. It can be used once.
    pub once: TokenHash,
    /// Time for which `once` must be remembered.
    pub memory: DurationMs,
    /// Authorization by the resource owner.
    pub authorization: Arc<Authorization>,
    /// Access token to issue.
    pub new_token: NewToken,
    /// Refresh token to issue.
    pub refresh: Option<NewRefresh>,
}

/// Command to revoke one opaque access token.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RevokeAccess {
    /// Routing hint of the handle.
    pub hint: u8,
    /// SHA-256 of the handle.
    pub hash: TokenHash,
    /// Authenticated client.
    pub client: ClientId,
    /// Realm of the endpoint.
    pub realm: RealmPath,
}

/// Command to revoke a whole grant. All its opaque tokens are revoked, and unused codes become invalid. Proposals in
/// flight cannot issue anything for it. All its client-based tokens count as revoked until `until`.
/// Streams learn of it only from an [`Announce`](crate::events::Announce).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RevokeGrant {
    /// Shard that holds the grant.
    pub hint: u8,
    /// Grant to revoke.
    pub grant: GrantId,
    /// Latest time at which a client-based token of the grant could still be valid.
    pub until: Timestamp,
}

/// State of a code.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Code {
    /// The code can be redeemed.
    Live,
    /// A token was issued for the code.
    Spent {
        /// Hash of the issued token, to distinguish a retry from a replay.
        issued_token: TokenHash,
        /// Time of issue.
        issued: Timestamp,
        /// Expiration time of the issued token.
        expires: Timestamp,
    },
    /// The code was invalidated by a failed check (RFC 9700 §2.1.1: one attempt).
    Invalidated,
}

/// Stored authorization code.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StoredCode {
    /// Authorization that the code stands for.
    pub authorization: Arc<Authorization>,
    /// Expiration time, in log time.
    pub expires: Timestamp,
    /// Time at which the record is deleted. Late enough to report why a code failed, and to detect a replay during the
    /// lifetime of the token issued for it.
    pub forget: Timestamp,
    /// State of the code.
    pub state: Code,
}

/// Change of a grant set, for the publisher of read views. Readers of refresh tokens get a clone of them instead.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum GrantChange {
    /// An access token was stored, or removed (`None`).
    Access(TokenHash, Option<Arc<AccessToken>>),
    /// A code was stored or changed, or removed (`None`).
    Code(TokenHash, Option<Arc<StoredCode>>),
    /// A grant is revoked until the given time. `None` removes the record.
    Grant(GrantId, Option<Timestamp>),

    /// A device's request was stored or changed, or removed (`None`).
    Device(TokenHash, Option<Arc<StoredDevice>>),
}

/// Commands for grant sets.
#[derive(Clone, Debug, PartialEq)]
pub enum GrantCommand {
    /// See [`IssueAccess`].
    IssueAccess(IssueAccess),
    /// See [`IssueCode`].
    IssueCode(IssueCode),
    /// See [`Redeem`]. Also stands for the older commands that redeem a code or refresh token.
    Redeem(Redeem),
    /// See [`RevokeAccess`].
    RevokeAccess(RevokeAccess),
    /// See [`RevokeGrant`].
    RevokeGrant(RevokeGrant),
    /// See [`StartGrant`].
    StartGrant(StartGrant),
    /// See [`Device`].
    Device(Device),
    /// See [`DropRefreshTokens`].
    DropRefreshTokens(DropRefreshTokens),
    /// Runs a command, but stores nothing new for a client that has reached the quota.
    WithinQuota(Amount, Box<GrantCommand>),
}

/// Items that expire, other than live tokens and outcomes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Expiring {
    Ended(TokenHash),
    Code(TokenHash),
    Grant(GrantId),

    Device(TokenHash),
}

/// One shard of the grant sets.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct GrantSets {
    now: Timestamp,
    access: LiveTokens,
    /// Tokens that were revoked, or that have expired early. They are kept, until the given time, as long as a copy of
    /// the proposal that issued or revoked them can have an effect (ADR 9).
    ended: Buckets<(Arc<AccessToken>, Timestamp)>,
    codes: Buckets<Arc<StoredCode>>,
    /// Revoked grants. Needed because client-based tokens cannot be deleted.
    revoked: BTreeMap<GrantId, Timestamp>,
    /// Refresh tokens, by the hash of their handle.
    refresh: RefreshTokens,
    devices: Devices,
    /// First outcomes of refreshes that no access token tells, kept until no copy can have an effect (R-6, ADR 9).
    outcomes: RefreshOutcomes,
    /// Reports of the current task.
    reports: Vec<Report>,
    /// Quota of the current task.
    quota: Option<Amount>,
    // INVARIANT: the three below are derived from the ones above; `restore` rebuilds them.
    expirations: BTreeSet<(Timestamp, Expiring)>,

    /// Number of tokens that use each template.
    templates: BTreeMap<Arc<Template>, u64>,
    usage: Usage,
}

/// Contents of a shard, as read from a snapshot.
#[derive(Debug, Default)]
pub(crate) struct Contents {
    pub(crate) now: Timestamp,
    pub(crate) access: Vec<Arc<AccessToken>>,
    pub(crate) ended: Vec<(Arc<AccessToken>, Timestamp)>,
    pub(crate) codes: Vec<(TokenHash, StoredCode)>,
    pub(crate) revoked: Vec<(GrantId, Timestamp)>,
    pub(crate) refresh: RefreshTokens,
    pub(crate) devices: Vec<(TokenHash, StoredDevice)>,
    pub(crate) outcomes: Vec<(ProposalId, Outcome, Timestamp)>,
}

impl ActorState for GrantSets {
    type Command = GrantCommand;
    type Change = GrantChange;

    fn apply(&mut self, committed: Committed<GrantCommand>, changed: &mut Vec<GrantChange>) -> Outcome {
        self.expire_named(&committed.command, changed);
        match committed.command {
            GrantCommand::IssueAccess(issue) => self.issue_access(issue, changed),
            GrantCommand::IssueCode(issue) => self.issue_code(issue, changed),
            GrantCommand::Redeem(redeem) => self.redeem(committed.id, redeem, changed),
            GrantCommand::RevokeAccess(revoke) => self.revoke_access(&revoke, changed),
            GrantCommand::RevokeGrant(revoke) => Ok(self.revoke_grant(revoke.grant, revoke.until, changed)),
            GrantCommand::StartGrant(start) => self.start_grant(start, changed),
            GrantCommand::Device(device) => self.device(committed.id, device, changed),
            GrantCommand::DropRefreshTokens(drop) => Ok(self.drop_refresh_tokens(&drop.handles)),
            GrantCommand::WithinQuota(quota, command) => {
                self.quota = Some(quota);
                let outcome = self.apply(Committed { command: *command, ..committed }, changed);
                self.quota = None;
                Ok(outcome)
            }
        }
        .unwrap_or_else(Outcome::Rejected)
    }

    fn advance(&mut self, at: Timestamp, allowance: Allowance, changed: &mut Vec<GrantChange>) {
        self.now = self.now.max(at);
        self.expire(allowance, changed);
    }

    fn now(&self) -> Timestamp {
        self.now
    }

    fn next_expiration(&self) -> Option<Timestamp> {
        self.expirations
            .first()
            .map(|&(when, _)| when)
            .into_iter()
            .chain(self.access.next_expiration())
            .chain(self.refresh.next_expiration())
            .chain(self.outcomes.next_deletion())
            .min()
    }

    fn frozen(&self) -> Self {
        Self {
            now: self.now,
            access: self.access.frozen(),
            ended: self.ended.clone(),
            codes: self.codes.clone(),
            revoked: self.revoked.clone(),
            refresh: self.refresh.clone(),
            devices: self.devices.frozen(),
            outcomes: self.outcomes.frozen(),
            ..Self::default()
        }
    }

    fn take_reports(&mut self) -> Vec<Report> {
        std::mem::take(&mut self.reports)
    }
}

impl GrantSets {
    fn issue_access(&mut self, issue: IssueAccess, changed: &mut Vec<GrantChange>) -> Result<Outcome, Rejection> {
        if let Some(first) = self.issued_before(&issue.access.hash) {
            return Ok(first);
        }
        self.require_grant(&issue.grant)?;
        self.ensure_capacity(&issue.access.template.account())?;
        Ok(self.store_access(issue.grant, issue.access, changed))
    }

    /// Returns the first outcome of a repeated attempt to issue an access token. A handle is 160 random bits: a
    /// repeated hash means a repeated attempt.
    fn issued_before(&self, hash: &TokenHash) -> Option<Outcome> {
        let stored = self.access.get(hash).or_else(|| self.ended_token(hash))?;
        Some(Outcome::Issued { issued: stored.issued, expires: stored.expires })
    }

    fn issue_code(&mut self, issue: IssueCode, changed: &mut Vec<GrantChange>) -> Result<Outcome, Rejection> {
        let ttl = issue.ttl.min(DurationMs::from_secs(MAX_CODE_SECS));
        if let Some(stored) = self.codes.get(&issue.hash) {
            let issued = Timestamp(stored.expires.0.saturating_sub(ttl.0));
            return Ok(Outcome::Issued { issued, expires: stored.expires });
        }
        self.require_grant(&issue.authorization.grant)?;
        self.ensure_capacity(&issue.authorization.account())?;
        let expires = self.now + ttl;
        let forget = (expires + DurationMs(CODE_MARGIN_MS)).max(self.now + DurationMs(PROPOSAL_WINDOW_MS));
        self.expirations.insert((forget, Expiring::Code(issue.hash)));
        self.set_code(
            issue.hash,
            StoredCode { authorization: issue.authorization, expires, forget, state: Code::Live },
            changed,
        );
        Ok(Outcome::Issued { issued: self.now, expires })
    }

    /// RFC 6749 §4.1.2–4.1.3, RFC 7636 §4.6: a code works at most once, and a second use revokes the token issued for
    /// the first. The client is checked first, so that no client can use or revoke another's code.
    fn redeem_code(
        &mut self,
        redeem: RedeemCode,
        refresh: Option<NewRefresh>,
        revoke_for: DurationMs,
        changed: &mut Vec<GrantChange>,
    ) -> Result<Outcome, Rejection> {
        // Validate first. A replay revokes the grant; a mismatch invalidates the code.
        let stored = self.codes.get(&redeem.code).ok_or(Rejection::UnknownCode)?.clone();
        let authorization = &stored.authorization;
        if authorization.client != redeem.client || authorization.realm != redeem.realm {
            return Err(Rejection::OtherClient);
        }
        match &stored.state {
            Code::Live if stored.expires <= self.now => return Err(Rejection::Expired),
            Code::Live => self.require_grant(&authorization.grant)?,
            Code::Spent { issued_token, issued, expires } if *issued_token == redeem.new_token.hash() => {
                return Ok(Outcome::Issued { issued: *issued, expires: *expires });
            }
            Code::Spent { expires, .. } => {
                self.revoke_replayed(authorization, (self.now + revoke_for).max(*expires), changed);
                return Err(Rejection::Replayed);
            }
            Code::Invalidated => return Err(Rejection::Replayed),
        }
        if let Some(rejection) = mismatch(authorization, &redeem) {
            if rejection != Rejection::MissingVerifier {
                let burnt = StoredCode { state: Code::Invalidated, ..(*stored).clone() };
                self.set_code(redeem.code, burnt, changed);
            }
            return Err(rejection);
        }
        self.require_unused(&redeem.new_token)?;
        self.ensure_capacity(&authorization.account())?;
        self.expirations.remove(&(stored.forget, Expiring::Code(redeem.code)));
        Ok(self.issue_tokens(redeem.code, (*stored).clone(), redeem.new_token, refresh, changed))
    }

    /// Issues tokens without a code. What they are issued for becomes a used code, so that it works once.
    fn start_grant(&mut self, start: StartGrant, changed: &mut Vec<GrantChange>) -> Result<Outcome, Rejection> {
        let StartGrant { once, memory, authorization, new_token, refresh, .. } = start;
        if let Some(stored) = self.codes.get(&once) {
            return match stored.state {
                Code::Spent { issued_token, issued, expires } if issued_token == new_token.hash() => {
                    Ok(Outcome::Issued { issued, expires })
                }
                _ => Err(Rejection::Replayed),
            };
        }
        self.require_grant(&authorization.grant)?;
        self.require_unused(&new_token)?;
        self.ensure_capacity(&authorization.account())?;
        let stored = StoredCode { authorization, expires: self.now, forget: self.now + memory, state: Code::Live };
        Ok(self.issue_tokens(once, stored, new_token, refresh, changed))
    }

    /// Marks a code as used and stores the tokens that are issued for it. Cannot fail, so that this is never done by
    /// half.
    fn issue_tokens(
        &mut self,
        hash: TokenHash,
        code: StoredCode,
        new_token: NewToken,
        refresh: Option<NewRefresh>,
        changed: &mut Vec<GrantChange>,
    ) -> Outcome {
        let (issued_token, issued, expires) = (new_token.hash(), self.now, self.now + new_token.ttl());
        let forget = expires.max(code.forget).max(self.now + DurationMs(PROPOSAL_WINDOW_MS));
        let authorization = code.authorization.clone();
        self.expirations.insert((forget, Expiring::Code(hash)));
        self.set_code(
            hash,
            StoredCode { forget, state: Code::Spent { issued_token, issued, expires }, ..code },
            changed,
        );
        if let NewToken::Opaque(access) = new_token {
            self.store_access(authorization.grant, access, changed);
        }
        if let Some(refresh) = refresh {
            self.first_refresh(refresh, authorization, expires);
        }
        Outcome::Issued { issued, expires }
    }

    /// Rejects a token id that exists. Cannot happen with random ids. A revoked token must not be restored by issuing
    /// it again (G3).
    fn require_unused(&self, new_token: &NewToken) -> Result<(), Rejection> {
        if self.issued_before(&new_token.hash()).is_some() { Err(Rejection::Replayed) } else { Ok(()) }
    }

    /// RFC 7009 §2.1. An unknown token is not an error for the client, and a token of another client is not changed. A
    /// retry finds the token among the ended ones and gets its first outcome.
    fn revoke_access(&mut self, revoke: &RevokeAccess, changed: &mut Vec<GrantChange>) -> Result<Outcome, Rejection> {
        let live = self.access.get(&revoke.hash);
        let stored = live.or_else(|| self.ended_token(&revoke.hash)).ok_or(Rejection::UnknownToken)?;
        if stored.template.client != revoke.client || stored.template.realm != revoke.realm {
            return Err(Rejection::OtherClient);
        }
        if let Some(token) = live {
            let Template { realm, client, owner, owner_generation, .. } = &*token.template;
            let (client, user, grant) = (client.clone(), owner_generation.map(|_| owner.clone()), token.id.grant);
            let token = Some(TokenName::Opaque(revoke.hash));
            self.reports.push(Report::of(realm, Fact::TokenRevoked { client, user, grant, token }));
        }
        self.end_access(&revoke.hash, changed);
        Ok(Outcome::Done)
    }

    /// Revokes a grant whose code or refresh token was used twice. Only this state knows of it, so it reports it.
    fn revoke_replayed(&mut self, authorization: &Authorization, until: Timestamp, changed: &mut Vec<GrantChange>) {
        let Authorization { realm, client, owner, grant, .. } = authorization;
        if !self.is_revoked(grant) {
            let (client, user) = (client.clone(), Some(owner.clone()));
            self.reports.push(Report::of(realm, Fact::TokenRevoked { client, user, grant: *grant, token: None }));
        }
        self.revoke_grant(*grant, until, changed);
    }

    fn revoke_grant(&mut self, grant: GrantId, until: Timestamp, changed: &mut Vec<GrantChange>) -> Outcome {
        for hash in self.access.of_grant(grant) {
            self.end_access(&hash, changed);
        }
        let until = self.end_refresh(grant).map_or(until, |access_until| until.max(access_until));
        // Kept at least until its codes have expired and earlier proposals for this grant can have no effect any more.
        let until = until.max(self.now + DurationMs::from_secs(MAX_CODE_SECS));
        let until = match self.revoked.get(&grant) {
            Some(&known) => {
                self.expirations.remove(&(known, Expiring::Grant(grant)));
                known.max(until)
            }
            None => until,
        };
        self.revoked.insert(grant, until);
        self.expirations.insert((until, Expiring::Grant(grant)));
        changed.push(GrantChange::Grant(grant, Some(until)));
        Outcome::Done
    }

    /// Rejects to issue anything for a revoked grant.
    fn require_grant(&self, grant: &GrantId) -> Result<(), Rejection> {
        if self.is_revoked(grant) { Err(Rejection::Replayed) } else { Ok(()) }
    }

    fn is_revoked(&self, grant: &GrantId) -> bool {
        self.revoked.get(grant).is_some_and(|until| *until > self.now)
    }

    /// Checks the quota and the size of the shard. Every command calls this before it stores a token or a code.
    fn ensure_capacity(&self, account: &Account) -> Result<(), Rejection> {
        if let Some(quota) = self.quota {
            self.usage.check(account, quota)?;
        }
        let held = self.access.len() + self.ended.len() + self.codes.len() + self.refresh.len() + self.devices.len();
        if held < MAX_LIVE_PER_SHARD { Ok(()) } else { Err(Rejection::Full) }
    }

    fn store_access(&mut self, grant: GrantId, access: NewAccess, changed: &mut Vec<GrantChange>) -> Outcome {
        let token = Arc::new(AccessToken {
            id: TokenId { grant, hash: access.hash },
            template: self.intern(access.template, 1),
            issued: self.now,
            expires: self.now + access.ttl,
            auth_time: access.auth_time,
            audit_counter: access.audit_counter,
        });
        let outcome = Outcome::Issued { issued: token.issued, expires: token.expires };
        self.access.insert(&token);
        changed.push(GrantChange::Access(access.hash, Some(token)));
        outcome
    }

    fn ended_token(&self, hash: &TokenHash) -> Option<&Arc<AccessToken>> {
        self.ended.get(hash).map(|(token, _)| token)
    }

    /// Removes a token before it expires. The token is remembered until no copy can have an effect any more, neither of
    /// the proposal that issued it (G3) nor of this one. It is not kept longer, even if its lifetime would have
    /// been longer, so that the size of the state depends only on live items (G8).
    fn end_access(&mut self, hash: &TokenHash, changed: &mut Vec<GrantChange>) {
        if let Some(token) = self.remove_access(hash, changed) {
            self.remember(token, self.now + DurationMs(PROPOSAL_WINDOW_MS));
        }
    }

    /// Remembers an ended token until `forget`, if that time is in the future.
    fn remember(&mut self, token: Arc<AccessToken>, forget: Timestamp) {
        if forget <= self.now {
            return self.release(&token.template);
        }
        let hash = token.id.hash;
        self.expirations.insert((forget, Expiring::Ended(hash)));
        self.ended.insert(hash, (token, forget));
    }

    fn remove_access(&mut self, hash: &TokenHash, changed: &mut Vec<GrantChange>) -> Option<Arc<AccessToken>> {
        let token = self.access.remove(hash)?;
        changed.push(GrantChange::Access(*hash, None));
        Some(token)
    }

    fn set_code(&mut self, hash: TokenHash, code: StoredCode, changed: &mut Vec<GrantChange>) {
        let code = Arc::new(code);
        if self.codes.insert(hash, code.clone()).is_none() {
            self.usage.add(&*code.authorization);
        }
        changed.push(GrantChange::Code(hash, Some(code)));
    }

    /// Returns the stored template that equals `template`, so that tokens share it, and adds `count` uses.
    fn intern(&mut self, template: Arc<Template>, count: u64) -> Arc<Template> {
        let entry = self.templates.entry(template);
        let known = entry.key().clone();
        let uses = entry.or_default();
        self.usage.add(&AccessTokens { template: &known, count, owns_template: *uses == 0 });
        *uses += count;
        known
    }

    /// Decrements the use count of a template, and removes it after the last use.
    fn release(&mut self, template: &Arc<Template>) {
        if let Entry::Occupied(mut users) = self.templates.entry(template.clone()) {
            *users.get_mut() -= 1;
            self.usage.remove(&AccessTokens { template, count: 1, owns_template: *users.get() == 0 });
            if *users.get() == 0 {
                users.remove();
            }
        }
    }

    /// Returns the estimated memory of this shard, in bytes.
    pub fn bytes(&self) -> u64 {
        self.usage.bytes() + (self.revoked.len() + self.outcomes.len() + self.ended.len()) as u64 * SMALL_RECORD_BYTES
    }

    /// Returns what users, clients and realms hold in this shard.
    pub const fn usage(&self) -> &Usage {
        &self.usage
    }

    /// Returns the live access tokens, sorted by hash. They include expired ones that are not removed yet.
    pub fn access(&self) -> &LiveTokens {
        &self.access
    }

    /// Returns the ended tokens, sorted by hash. They are kept so that no copy of a proposal restores them.
    pub fn ended(&self) -> &Buckets<(Arc<AccessToken>, Timestamp)> {
        &self.ended
    }

    /// Returns all stored codes, live or not, sorted by hash.
    pub fn codes(&self) -> &Buckets<Arc<StoredCode>> {
        &self.codes
    }

    /// Returns the revoked grants, and until when each record is kept.
    pub fn revoked(&self) -> &BTreeMap<GrantId, Timestamp> {
        &self.revoked
    }

    /// Returns the refresh tokens, sorted by the hash of their handle.
    pub fn refresh_tokens(&self) -> &RefreshTokens {
        &self.refresh
    }

    /// Returns the requests of devices, sorted by the hash of the device code.
    pub fn devices(&self) -> &Buckets<Arc<StoredDevice>> {
        self.devices.all()
    }

    /// Returns the stored outcomes for copies, by proposal id.
    pub fn outcomes(&self) -> impl Iterator<Item = (ProposalId, Outcome, Timestamp)> {
        self.outcomes.iter()
    }

    /// Rebuilds a shard from the contents of a snapshot.
    pub(crate) fn restore(contents: Contents) -> Self {
        let Contents { now, access, ended, codes, revoked, refresh, devices, outcomes } = contents;
        let mut restored = Self { now, ..Self::default() };
        let mut expirations = Vec::new();
        for (hash, code) in codes {
            expirations.push((code.forget, Expiring::Code(hash)));
            restored.usage.add(&*code.authorization);
            restored.codes.insert(hash, Arc::new(code));
        }
        restored.count_templates(access.iter().chain(ended.iter().map(|(token, _)| token)));
        restored.access = access.into_iter().collect();
        for (token, forget) in ended {
            expirations.push((forget, Expiring::Ended(token.id.hash)));
            restored.ended.insert(token.id.hash, (token, forget));
        }
        for (grant, until) in revoked {
            expirations.push((until, Expiring::Grant(grant)));
            restored.revoked.insert(grant, until);
        }
        for (hash, device) in devices {
            expirations.push(restored.restore_device(hash, device));
        }
        for (id, outcome, forget) in outcomes {
            restored.outcomes.insert(id, outcome, forget);
        }
        restored.expirations = expirations.into_iter().collect();
        refresh.usage().for_each(|used| restored.usage.add(&used));
        restored.refresh = refresh;
        restored
    }

    /// Stores the templates of tokens from a snapshot. The tokens share them already, so each is looked up only once.
    fn count_templates<'t>(&mut self, tokens: impl Iterator<Item = &'t Arc<AccessToken>>) {
        let mut uses = BTreeMap::new();
        for token in tokens {
            uses.entry(Arc::as_ptr(&token.template)).or_insert((&token.template, 0)).1 += 1;
        }
        for (template, count) in uses.into_values() {
            self.intern(template.clone(), count);
        }
    }
}

/// Runs the remaining checks of a redemption, in the order of the RFCs. Returns the first rejection.
fn mismatch(authorization: &Authorization, redeem: &RedeemCode) -> Option<Rejection> {
    let same_redirect = match &redeem.redirect_uri {
        Some(sent) => *sent == authorization.redirect_uri,
        None => !authorization.redirect_uri_sent,
    };
    if !same_redirect {
        return Some(Rejection::OtherRedirect);
    }
    match (&authorization.challenge, &redeem.verifier) {
        (None, None) => None,
        (Some(challenge), Some(verifier)) if challenge == verifier => None,
        (Some(_), None) => Some(Rejection::MissingVerifier),
        // RFC 9700 §2.1.1: a verifier without a challenge is a downgrade attempt.
        (Some(_) | None, Some(_)) => Some(Rejection::WrongVerifier),
    }
}
