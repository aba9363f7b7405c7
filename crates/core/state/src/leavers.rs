//! The deactivation of a user. SCIM makes this change, and the guard of privileged users must recognize it.

use crate::{
    privileges, provisioned,
    sources::{Source, blocks},
    user_profile::SCIM_ADOPTION,
    views::{Object, Views},
};
use quorate_raft::DocumentKey;
use serde_json::Value;

/// Whether a user has privileges, and SCIM has not provisioned it. Such a user must be able to sign in when the identity
/// provider fails. Unknown memberships do not count, because they grant nothing.
pub fn is_local_administrator(views: &Views, key: &DocumentKey, user: &Value) -> bool {
    !provisioned::is_provisioned(user) && privileges::has_own_now(views, key)
}

/// Deactivates a user on behalf of `source`. Returns false if that source had done so already.
pub fn deactivate(user: &mut Object, source: &Source) -> bool {
    if !blocks::add(user, source) {
        return false;
    }

    // A permission that was not used must not give the account of this leaver to the next person.
    if matches!(source, Source::Scim(_)) && provisioned::is_provisioned(user) {
        user.remove(SCIM_ADOPTION.name);
    }
    true
}
