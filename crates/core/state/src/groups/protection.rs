//! Groups whose imported memberships end only if an administrator names the group or the member.

use super::nesting;
use crate::{policy_identities, privileges::Privilege, views::Views};
use quorate_raft::{DocumentKey, Kind};
use serde::{Deserialize, Serialize};

/// Why a fact from an import is not ended together with all others.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum Protection {
    /// The realm could lose its last administrator.
    Administrator,
    /// A policy restricts the members, who would gain access.
    Restriction,
    /// Employees could lose their only login.
    UpstreamLogin,
    /// SCIM does not confirm the link, so it may be another person's.
    UnconfirmedLink,
    /// The rightful user may have added the factor.
    Factor,
}

impl Protection {
    /// Returns that of a group's memberships. Blocks on the disk.
    pub fn of_group(views: &Views, group: &DocumentKey) -> Option<Self> {
        let realm = &group.realm;
        if views.group(realm, &group.id).is_some_and(|it| it.privileges.has(Privilege::RealmAdmin)) {
            return Some(Self::Administrator);
        }

        let all = nesting::with_ancestors(&views.stored.current(), realm, std::slice::from_ref(&group.id));
        let policies = views.rows(realm, Kind::Policy);
        let restricted = |policy: &serde_json::Value| policy_identities::restricted_groups(views, realm, policy);
        let mut restricted = policies.iter().flat_map(|row| row.entry.glance(restricted));

        restricted.any(|key| key.realm == *realm && all.contains(&key.id)).then_some(Self::Restriction)
    }
}
