//! Earlier versions of APIs and clients. An update keeps `owners` and `workloads` if it omits them.

use super::Manager;
use quorate_app::state::owners::OWNERS;
use quorate_crest::Object;
use quorate_policy::api::WORKLOADS;
use serde_json::json;

impl Manager<'_> {
    /// Adds an empty list to `version` for each of the two that only `current` has.
    pub fn complete_version(&self, version: &mut Object, current: &Object) {
        // An owner cannot remove the last owner, and could then not revert at all.
        let removable: &[&str] = if self.memberships.is_none() { &[OWNERS, WORKLOADS] } else { &[WORKLOADS] };

        for name in removable.iter().filter(|name| current.contains_key(**name)) {
            version.entry(*name).or_insert_with(|| json!([]));
        }
    }
}
