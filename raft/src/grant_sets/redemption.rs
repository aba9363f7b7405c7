//! Redemption of a code or refresh token, with the time for which a replay revokes the grant (G3).
//!
//! A replay revokes the grant at least until its access tokens have expired, which the state knows. ID tokens may live
//! longer and can be exchanged. Only the proposer knows their lifetime, so the command carries it.

use super::{
    GrantChange, GrantSets, RedeemCode,
    refresh::{NewRefresh, Refresh},
};
use crate::{
    ids::ProposalId,
    outcome::{Outcome, Rejection},
    time::DurationMs,
};
use serde::{Deserialize, Serialize};

/// Credential to redeem, and the tokens to issue for it. The order of the variants is part of the log format.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Redemption {
    /// An authorization code, and the refresh token to issue with the access token.
    Code(RedeemCode, Option<NewRefresh>),
    /// A refresh token.
    Refresh(Refresh),
}

/// Command to redeem a code or refresh token.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Redeem {
    /// What to redeem.
    pub redemption: Redemption,
    /// Minimum time for which the grant stays revoked if this is a replay.
    pub revoke_for: DurationMs,
}

impl Redemption {
    /// Returns the shard that holds the grant.
    pub(crate) const fn hint(&self) -> u8 {
        match self {
            Self::Code(redeem, _) => redeem.hint,
            Self::Refresh(refresh) => refresh.hint,
        }
    }
}

impl From<Redemption> for Redeem {
    fn from(redemption: Redemption) -> Self {
        Self { redemption, revoke_for: DurationMs(0) }
    }
}

impl GrantSets {
    pub(super) fn redeem(
        &mut self,
        id: ProposalId,
        Redeem { redemption, revoke_for }: Redeem,
        changed: &mut Vec<GrantChange>,
    ) -> Result<Outcome, Rejection> {
        match redemption {
            Redemption::Code(redeem, refresh) => self.redeem_code(redeem, refresh, revoke_for, changed),
            Redemption::Refresh(refresh) => self.refresh(id, refresh, revoke_for, changed),
        }
    }
}
