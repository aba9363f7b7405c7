//! The service `uma` in exports of AM up to 7.1, whose attributes are not in groups.

use quorate_crest::Object;
use serde_json::Value;

/// Id of the service.
pub const SERVICE: &str = "uma";

/// Today's groups, with the attributes that those exports have.
const GROUPS: [(&str, &[&str]); 2] = [
    (
        "generalSettings",
        &[
            "permissionTicketLifetime",
            "deletePoliciesOnDeleteRS",
            "deleteResourceSetsOnDeleteRS",
            "pendingRequestsEnabled",
            "emailResourceOwnerOnPendingRequestCreation",
            "emailRequestingPartyOnPendingRequestApproval",
            "userProfileLocaleAttribute",
            "resharingMode",
            "grantRptConditions",
            "grantResourceOwnerImplicitConsent",
            "usernameAttribute",
        ],
    ),
    ("claimsGathering", &["interactiveClaimsGatheringEnabled", "claimsGatheringService", "pctLifetime"]),
];

/// Moves attributes into their groups.
pub fn group(service: &mut Object) {
    for (group, attributes) in GROUPS {
        let loose: Object = attributes.iter().filter_map(|name| service.remove_entry(*name)).collect();
        if !loose.is_empty()
            && let Value::Object(group) = service.entry(group).or_insert_with(|| Object::new().into())
        {
            group.extend(loose);
        }
    }
}
