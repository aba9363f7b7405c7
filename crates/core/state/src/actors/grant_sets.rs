//! Publishes a shard of grant sets: valid tokens, codes in any state, revoked grants, requests of devices.

use super::state_actor::{Published, replaced};
use crate::views::Views;
use quorate_raft::{AccessToken, GrantSets, grant_sets::GrantChange};

impl Published for GrantSets {
    fn publish(changed: Vec<GrantChange>, views: &Views) {
        let codes = views.codes.pin();
        let revoked = views.revoked.pin();

        for change in changed {
            match change {
                GrantChange::Access(hash, token) => {
                    let index = |token: &AccessToken, is_stored| {
                        if token.template.owner_generation.is_some() {
                            views.by_owner.set(token.template.owner.as_str(), hash, is_stored);
                        }
                    };
                    token.iter().for_each(|token| index(token, true));
                    views.access.set(hash, token).iter().for_each(|removed| index(removed, false));
                }
                GrantChange::Code(hash, Some(code)) => {
                    views.by_owner.set(code.authorization.owner.as_str(), hash, true);
                    codes.insert(hash, code);
                }
                GrantChange::Code(hash, None) => {
                    if let Some(code) = codes.remove(&hash) {
                        views.by_owner.set(code.authorization.owner.as_str(), hash, false);
                    }
                }
                GrantChange::Grant(grant, Some(until)) => drop(revoked.insert(grant, until)),
                GrantChange::Grant(grant, None) => drop(revoked.remove(&grant)),

                GrantChange::Device(hash, device) => views.devices.set(hash, device),
            }
        }
    }

    fn publish_tables(&self, shard: usize, views: &Views) {
        views.refresh.publish(shard, self.refresh_tokens());
        views.charges.publish_tokens(shard, self.usage());
    }

    fn memory(&self) -> u64 {
        self.bytes()
    }

    fn instead_of(&self, gone: &Self) -> Vec<GrantChange> {
        let (access, codes, revoked) = (self.access(), self.codes(), self.revoked());
        let tokens = replaced(
            gone.access().iter().map(|(hash, _)| *hash),
            |hash| access.get(hash).is_some(),
            access.iter().map(|(hash, token)| (*hash, token.clone())),
        );
        let codes = replaced(
            gone.codes().iter().map(|(hash, _)| *hash),
            |hash| codes.get(hash).is_some(),
            codes.iter().map(|(hash, code)| (*hash, code.clone())),
        );
        let grants = replaced(
            gone.revoked().keys().copied(),
            |grant| revoked.contains_key(grant),
            revoked.iter().map(|(grant, until)| (*grant, *until)),
        );

        let devices = replaced(
            gone.devices().iter().map(|(hash, _)| *hash),
            |hash| self.devices().get(hash).is_some(),
            self.devices().iter().map(|(hash, device)| (*hash, device.clone())),
        );
        let tokens = tokens.map(|(hash, token)| GrantChange::Access(hash, token));
        tokens
            .chain(codes.map(|(hash, code)| GrantChange::Code(hash, code)))
            .chain(grants.map(|(grant, until)| GrantChange::Grant(grant, until)))
            .chain(devices.map(|(hash, device)| GrantChange::Device(hash, device)))
            .collect()
    }
}
