//! Attributes of the service `uma`, with AM's defaults.

use super::{PARTIAL_GRANTS, PCT_SECS, TICKET_SECS};
use quorate_crest::schema::{Attribute as A, Section};

/// Attributes in a realm.
pub const SECTIONS: &[Section] = &[
    Section { name: "generalSettings", title: "General", bare: false, attributes: GENERAL },
    Section { name: "claimsGathering", title: "Claims Gathering", bare: false, attributes: GATHERING },
];

/// Attributes of the cluster.
pub const GLOBAL: &[A] =
    &[A::flag("umaPolicyUpgradeCompatibilityMode", "UMA Policy Upgrade Compatibility Mode", false)];

const GENERAL: &[A] = &[
    A::int("permissionTicketLifetime", "Permission Ticket Lifetime (seconds)", 1, TICKET_SECS as i64),
    A::flag("deletePoliciesOnDeleteRS", "Delete shares with their resource server", true),
    A::flag("deleteResourceSetsOnDeleteRS", "Delete resources with their resource server", true),
    A::flag("pendingRequestsEnabled", "Pending Requests Enabled", true),
    A::flag("emailResourceOwnerOnPendingRequestCreation", "Mail the owner about a request", true),
    A::flag("emailRequestingPartyOnPendingRequestApproval", "Mail the requesting party about an approval", true),
    A::default_text("userProfileLocaleAttribute", "Attribute with the language of mails", "inetOrgPerson"),
    A::choice("resharingMode", "Re-Sharing Mode", &["IMPLICIT", "OFF"], "IMPLICIT"),
    A::list_of(
        "grantRptConditions",
        "Partial results that get an RPT",
        |it| PARTIAL_GRANTS.contains(&it),
        PARTIAL_GRANTS,
    ),
    A::flag("grantResourceOwnerImplicitConsent", "Owners have access without a share", true),
    A::text("usernameAttribute", "Username Attribute"),
];

const GATHERING: &[A] = &[
    A::flag("interactiveClaimsGatheringEnabled", "Interactive Claims Gathering Enabled", false),
    A::default_text("claimsGatheringService", "Journey that gathers claims", "[Empty]"),
    A::int("pctLifetime", "Persisted Claims Token Lifetime (seconds)", 1, PCT_SECS as i64),
];
