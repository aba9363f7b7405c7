//! The policy set of a declared API. The API's document references it, so it exists as long as the API does.

use super::{created, policy_sets, resource_types};
use quorate_app::app::delete;
use quorate_crest::{Call, Error};
use quorate_policy::{
    api::InvalidApi,
    model::{Audit, PolicySet, built_in::OAUTH2_SCOPE},
};
use quorate_raft::{Precondition, Write, documents::Change};

/// Returns the policy set that is created for an API. Its description distinguishes it from a hand-written set, also
/// after an export and import.
fn generated(name: &str, resource_type_uuids: Vec<String>, audit: Audit) -> PolicySet {
    PolicySet {
        name: name.to_owned(),
        display_name: None,
        description: Some(format!("Created for the API {name}. Its access rules apply together with these policies.")),
        application_type: PolicySet::DEFAULT.to_owned(),
        resource_type_uuids,
        conditions: Vec::new(),
        subjects: Vec::new(),
        attribute_names: Vec::new(),
        resource_comparator: None,
        save_index: None,
        search_index: None,
        audit,
    }
}

/// Returns the write that creates the policy set of a new API, or that checks that the adopted set has not changed.
///
/// # Errors
/// 400 if a set with this name cannot be adopted.
pub fn attach(call: &Call<'_>, name: &str) -> Result<Write, Error> {
    let Some((set, revision)) = policy_sets::find(call, name) else {
        // If the type was deleted, the set has none. Its policies may then have any resource and action.
        let types = resource_types::find(call, OAUTH2_SCOPE).map(|of_type| of_type.uuid).into_iter().collect();
        return Ok(policy_sets::write(call, &generated(name, types, created(call)?), Precondition::Absent));
    };
    let problem = match set.member_unsuitable_for_api() {
        _ if set.name != name => {
            format!(
                "differs from that of the policy set `{}` only in letter case; use that spelling to adopt it",
                set.name
            )
        }
        Some(member) => format!(
            "the policy set `{name}` cannot hold access rules because of its `{member}`; change that, or choose another \
             name"
        ),
        None => {
            let key = policy_sets::key_in(call.realm, name);
            return Ok(Write { key, when: Precondition::Revision(revision), change: Change::Keep });
        }
    };
    Err(Error::bad_request(InvalidApi { field: "name".to_owned(), problem }.to_string()))
}

/// Returns the write that deletes the policy set of an API, if it was created for an API and has not been edited. The
/// log rejects it while the set has policies or saved questions.
pub fn detach(call: &Call<'_>, name: &str) -> Option<Write> {
    let (set, revision) = policy_sets::find(call, name)?;
    let is_generated = set == generated(name, set.resource_type_uuids.clone(), set.audit.clone());
    is_generated.then(|| delete(policy_sets::key_in(call.realm, name), Precondition::Revision(revision)))
}
