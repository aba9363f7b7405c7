//! Removal of a shard's expired records: in the order of their times, and ahead of it for those that a command names.

use super::{
    Expiring, GrantChange, GrantCommand, GrantSets,
    devices::{Device, DeviceStep},
    redemption::Redemption,
};
use crate::{expiry::Allowance, limits::PROPOSAL_WINDOW_MS, time::DurationMs, token::TokenHash};

impl GrantSets {
    /// Removes expired records until the allowance is used up.
    pub(super) fn expire(&mut self, mut allowance: Allowance, changed: &mut Vec<GrantChange>) {
        self.refresh.expire(self.now, &mut allowance, |token| self.usage.remove(token));

        while let Some(token) = self.access.first_to_expire().filter(|token| token.expires <= self.now)
            && allowance.spend(1)
        {
            let hash = token.id.hash;
            self.expire_access(&hash, changed);
        }

        // All releases must remove the same records in each step (G9): by their times, and outcomes last among equal ones.
        loop {
            let next_outcome = self.outcomes.next_deletion().filter(|when| *when <= self.now);

            if let Some(record) = allowance.pop_due(&mut self.expirations, next_outcome.unwrap_or(self.now)) {
                self.forget(record, changed);
            } else if next_outcome.is_some() && allowance.spend(1) {
                self.outcomes.remove_first();
            } else {
                break;
            }
        }
    }

    /// Removes the expired records that `command` would find. The hashes of new tokens and codes are random, and so are
    /// the ids of proposals: only a timely copy finds one of those, and gets the same outcome in any case.
    pub(super) fn expire_named(&mut self, command: &GrantCommand, changed: &mut Vec<GrantChange>) {
        match command {
            GrantCommand::Redeem(redeem) => match &redeem.redemption {
                Redemption::Code(redeem, _) => self.forget_if_due(Expiring::Code(redeem.code), changed),
                Redemption::Refresh(refresh) => self.expire_refresh_if_due(&refresh.handle),
            },
            GrantCommand::StartGrant(start) => self.forget_if_due(Expiring::Code(start.once), changed),
            GrantCommand::RevokeAccess(revoke) => {
                if self.access.get(&revoke.hash).is_some_and(|token| token.expires <= self.now) {
                    self.expire_access(&revoke.hash, changed);
                }
                self.forget_if_due(Expiring::Ended(revoke.hash), changed);
            }
            GrantCommand::Device(Device { hash, step, .. }) => {
                self.forget_if_due(Expiring::Device(*hash), changed);

                if let DeviceStep::Open(user_code, _) = step
                    && let Some(holder) = self.devices.of_user_code(user_code)
                {
                    self.forget_if_due(Expiring::Device(holder), changed);
                }
            }
            // The inner command of `WithinQuota` is applied by a call of its own.
            GrantCommand::IssueAccess(_)
            | GrantCommand::IssueCode(_)
            | GrantCommand::RevokeGrant(_)
            | GrantCommand::DropRefreshTokens(_)
            | GrantCommand::WithinQuota(..) => {}
        }
    }

    fn expire_access(&mut self, hash: &TokenHash, changed: &mut Vec<GrantChange>) {
        if let Some(token) = self.remove_access(hash, changed) {
            let forget = token.issued + DurationMs(PROPOSAL_WINDOW_MS);
            self.remember(token, forget);
        }
    }

    fn expire_refresh_if_due(&mut self, handle: &TokenHash) {
        // Saves each refresh a read of the table while no token is due.
        if self.refresh.next_expiration().is_none_or(|next| next > self.now) {
            return;
        }

        if let Some(token) = self.refresh.get(handle)
            && token.expires.is_some_and(|expires| expires <= self.now)
        {
            self.usage.remove(&token);
            self.refresh.replace(handle, Some(&token), None);
        }
    }

    fn forget_if_due(&mut self, record: Expiring, changed: &mut Vec<GrantChange>) {
        let kept_until = match &record {
            Expiring::Ended(hash) => self.ended.get(hash).map(|(_, until)| *until),
            Expiring::Code(hash) => self.codes.get(hash).map(|code| code.forget),
            Expiring::Grant(grant) => self.revoked.get(grant).copied(),
            Expiring::Device(hash) => self.devices.all().get(hash).map(|device| device.forgotten()),
        };

        if let Some(until) = kept_until.filter(|until| *until <= self.now) {
            self.expirations.remove(&(until, record));
            self.forget(record, changed);
        }
    }

    /// Removes a record that is no longer in the queue of expirations.
    fn forget(&mut self, record: Expiring, changed: &mut Vec<GrantChange>) {
        match record {
            Expiring::Ended(hash) => {
                if let Some((token, _)) = self.ended.remove(&hash) {
                    self.release(&token.template);
                }
            }
            Expiring::Code(hash) => {
                if let Some(code) = self.codes.remove(&hash) {
                    self.usage.remove(&*code.authorization);
                }
                changed.push(GrantChange::Code(hash, None));
            }
            Expiring::Grant(grant) => {
                self.revoked.remove(&grant);
                changed.push(GrantChange::Grant(grant, None));
            }
            Expiring::Device(hash) => {
                if let Some(device) = self.devices.remove(&hash) {
                    self.usage.remove(&*device.request);
                }
                changed.push(GrantChange::Device(hash, None));
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{GrantId, Outcome, ProposalId, Timestamp, expiry::Expiry, grant_sets::Contents};

    #[test]
    fn outcomes_and_other_records_expire_in_one_order() {
        let now = Timestamp(10);
        let revoked = [2, 3, 4].map(|at| (GrantId([at; 20]), Timestamp(at.into()))).into_iter().collect();
        let outcomes = [1, 2, 3, 11].map(|at: u64| (ProposalId(at.into()), Outcome::Done, Timestamp(at))).into();
        let mut shard = GrantSets::restore(Contents { now, revoked, outcomes, ..Contents::default() });

        let mut after_step = || {
            shard.expire(Expiry::InSteps.allowance(now, now), &mut Vec::new());
            let revoked = Vec::from_iter(shard.revoked.values().map(|until| until.0));
            (revoked, Vec::from_iter(shard.outcomes().map(|(.., until)| until.0)))
        };
        assert_eq!(after_step(), (vec![4], vec![3, 11]));
        assert_eq!(after_step(), (vec![], vec![11]));
    }
}
