//! The realm's service `uma`. A realm serves UMA if it has the service.

pub mod schema;

use quorate_app::{app::AppState, state::settings::Attributes};
use quorate_raft::{DurationMs, Kind, LogPosition, RealmPath};
use serde_json::Value;
use std::sync::Arc;

/// Id of the service.
pub const SERVICE: &str = "uma";

/// Scope of protection API tokens.
pub const PROTECTION_SCOPE: &str = "uma_protection";

/// Message in a realm without the service.
pub const UNSUPPORTED: &str = "UMA is not supported in this realm";

/// Default lifetime of tickets, seconds.
pub const TICKET_SECS: u32 = 120;

/// Maximum lifetime of tickets, seconds. Used ones are remembered for that long.
const MAX_TICKET_SECS: u64 = 3600;

/// Default lifetime of persisted claims tokens, seconds.
pub const PCT_SECS: u32 = 604_800;

/// Values of `grantRptConditions`; by default, all apply.
pub const PARTIAL_GRANTS: &[&str] = &[REQUEST_PARTIAL, REQUEST_NONE, TICKET_PARTIAL];
/// Some of the scopes that the client has requested are not granted.
pub const REQUEST_PARTIAL: &str = "REQUEST_PARTIAL";
/// None of the scopes that the client has requested is granted.
pub const REQUEST_NONE: &str = "REQUEST_NONE";
/// Some of the ticket's scopes are not granted.
pub const TICKET_PARTIAL: &str = "TICKET_PARTIAL";

/// UMA settings of a realm.
#[derive(Debug)]
pub struct UmaSettings {
    /// Log position at which the service was created.
    pub created: LogPosition,
    /// Log position of its last change.
    pub revision: LogPosition,
    /// Lifetime of tickets.
    pub ticket_ttl: DurationMs,
    /// Whether shares are deleted with their resource server.
    pub deletes_shares: bool,
    /// Whether resources are deleted with their resource server.
    pub deletes_resources: bool,
    /// Whether a refused party asks the owner.
    pub takes_requests: bool,
    /// Whether the owner gets a mail about a request.
    pub mails_owner: bool,
    /// Whether the party gets a mail about an approval.
    pub mails_party: bool,
    /// Attribute of profiles with the language of mails.
    pub locale_attribute: String,
    /// Whether users may pass on what was shared with them.
    pub resharing: bool,
    /// Cases in which an RPT is issued for less than was wanted.
    pub partial_grants: Vec<String>,
    /// Whether owners have access without a share.
    pub admits_owner: bool,
    /// Whether parties identify themselves in a browser, instead of by an ID token.
    pub gathers_claims: bool,
    /// Journey for that; `None` if any will do.
    pub journey: Option<String>,
    /// Lifetime of persisted claims tokens.
    pub pct_ttl: DurationMs,
}

impl UmaSettings {
    /// Returns the settings; `None` if the realm does not serve UMA.
    pub fn of(app: &AppState, realm: &RealmPath) -> Option<Arc<Self>> {
        let entry = app.document(realm, Kind::Service, SERVICE)?;
        Some(entry.typed(|json| Self::compile(json, entry.document.generation, entry.document.revision)))
    }

    fn compile(document: &Value, created: LogPosition, revision: LogPosition) -> Self {
        let general = Attributes::group(document, "generalSettings");
        let claims = Attributes::group(document, "claimsGathering");
        let ticket_secs = general.number("permissionTicketLifetime").unwrap_or(TICKET_SECS.into());
        let partial_grants = general.list("grantRptConditions").unwrap_or_else(|| PARTIAL_GRANTS.to_vec());
        Self {
            created,
            revision,
            ticket_ttl: DurationMs::from_secs(ticket_secs.min(MAX_TICKET_SECS)),
            deletes_shares: general.flag("deletePoliciesOnDeleteRS", true),
            deletes_resources: general.flag("deleteResourceSetsOnDeleteRS", true),
            takes_requests: general.flag("pendingRequestsEnabled", true),
            mails_owner: general.flag("emailResourceOwnerOnPendingRequestCreation", true),
            mails_party: general.flag("emailRequestingPartyOnPendingRequestApproval", true),
            locale_attribute: general.text("userProfileLocaleAttribute").unwrap_or_default().to_owned(),
            resharing: general.text("resharingMode").is_none_or(|mode| mode == "IMPLICIT"),
            partial_grants: partial_grants.into_iter().map(str::to_owned).collect(),
            admits_owner: general.flag("grantResourceOwnerImplicitConsent", true),
            gathers_claims: claims.flag("interactiveClaimsGatheringEnabled", false),
            journey: claims.text("claimsGatheringService").map(str::to_owned),
            pct_ttl: DurationMs::from_secs(claims.number("pctLifetime").unwrap_or(PCT_SECS.into())),
        }
    }
}
