//! Callers of the administrative API that present an access token instead of a session (ADR 57).
//!
//! The OAuth 2.0 layer verifies the token. Its subject has the rights that it would have with a session, within the
//! token's scope. No function that looks up sessions knows such a caller.

use super::caller::{Caller, SessionStorage, account_state};
use crate::{app::consistent::Consistent, audit::context, state::agent_identity};
use quorate_raft::{DocumentKey, DurationMs, Session, SessionData, Timestamp, TokenHash};
use std::sync::Arc;

/// Session property with the [`VerifiedToken::tracking_id`].
const TRACKING_ID: &str = "AMCtxId";

/// Start of the tracking id of a workload's token.
pub const WORKLOAD_PREFIX: &str = "workload:";

/// What an access token allows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TokenRights {
    /// Only requests that change nothing.
    Read,
    /// All requests that its subject may make.
    Write,
    /// Only SCIM, which acts as an administrator of the realm's users and groups.
    Provision {
        /// Whether it may change users and groups that have privileges.
        is_privileged: bool,
    },
}

/// An administrative access token that has been verified after the read barrier.
pub struct VerifiedToken {
    /// The user, or the client if it acts for itself.
    pub subject: DocumentKey,
    /// Name of the subject.
    pub name: Arc<str>,
    /// Stays the same when the token is refreshed.
    pub grant: TokenHash,
    /// What it allows.
    pub rights: TokenRights,
    /// Time of the user's login, if it had a second factor.
    pub factor_time: Option<Timestamp>,
    /// End of a user's grant, or of a client's token.
    pub expires: Timestamp,
    /// Names the workload or the client in audit events.
    pub tracking_id: Arc<str>,
}

impl Caller {
    /// Returns `ISSUER:SUBJECT` of the workload that has requested the caller's access token.
    pub fn workload(&self) -> Option<&str> {
        let tracking_id = self.session.data.properties.get(TRACKING_ID).filter(|_| self.token.is_some())?;
        tracking_id.strip_prefix(WORKLOAD_PREFIX)
    }
}

impl Consistent<'_> {
    /// Returns the caller that a token stands for, and names it in the audit record.
    pub fn authenticate_token(self, token: VerifiedToken) -> Option<Caller> {
        let VerifiedToken { subject, name, grant, rights, factor_time, expires, tracking_id } = token;
        let views = self.app().views();
        let now = views.now();

        let data = SessionData {
            realm: subject.realm.clone(),
            generation: account_state(views, &subject, &*views.entry(&subject)?).generation,
            universal_id: agent_identity::universal_id(views, &subject.realm, &subject).into(),
            subject,
            name,
            auth_level: 0,
            max_life: DurationMs(expires.unix_millis().saturating_sub(now.unix_millis())),
            max_idle: DurationMs(0),
            properties: [(TRACKING_ID.into(), tracking_id)].into(),
        };
        let session = Session { data: Arc::new(data), created: now, used: now };
        let caller = self.caller(grant, Arc::new(session), SessionStorage::ByClient, Some(rights))?;
        context::called_by(&caller.hash, &caller.session.data);
        Some(caller.with_token_factor_time(factor_time))
    }
}
