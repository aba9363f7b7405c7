//! Records about declared APIs, teams and access requests.

use crate::records::key::Key;
use quorate_policy::api::audience_key;
use quorate_raft::RealmPath;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// Base paths by the name of their API.
pub type BasePaths = BTreeMap<String, String>;

/// The APIs on a host, or on a wildcard.
#[derive(Debug, Serialize, Deserialize)]
pub struct HostClaims(pub BasePaths);

impl HostClaims {
    /// Returns its key.
    pub fn key(realm: &RealmPath, host: &str) -> Key<Self> {
        Key::new(realm, host)
    }
}

/// What a notice reports.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub enum NoticeType {
    #[serde(rename = "accessRequested")]
    Requested,
    #[serde(rename = "accessApproved")]
    Approved,
    #[serde(rename = "accessRejected")]
    Rejected,
    #[serde(rename = "accessExpiring")]
    Expiring,
}

impl NoticeType {
    /// Returns its name in events, which is also that of its mail template.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Requested => "accessRequested",
            Self::Approved => "accessApproved",
            Self::Rejected => "accessRejected",
            Self::Expiring => "accessExpiring",
        }
    }
}

/// The content of a notice. It has no reason or comment, so that no team writes the mail that another one gets.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Notice {
    #[serde(rename = "type")]
    pub kind: NoticeType,
    pub api: String,
    pub client: String,
    /// Id of the access request.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub request: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub expires: Option<String>,
}

/// A notice that is due. Its creation is the audit event (ADR 74).
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct NoticeRecord {
    /// Its content.
    #[serde(flatten)]
    pub notice: Notice,
    /// Whether its mails are in the outbox.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub done: bool,
}

impl NoticeRecord {
    /// Returns its key.
    pub fn key(realm: &RealmPath, id: &str) -> Key<Self> {
        Key::new(realm, id)
    }
}

/// Reserves a resource indicator.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ResourceReservation {
    /// Name of the API that it identifies.
    pub api: String,
}

impl ResourceReservation {
    /// Returns its key.
    pub fn key(realm: &RealmPath, resource: &str) -> Key<Self> {
        Key::new(realm, &audience_key(resource))
    }
}

/// Holds the name of an API that an administrator has deleted.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ApiTombstone {}

impl ApiTombstone {
    /// Returns its key.
    pub fn key(realm: &RealmPath, name: &str) -> Key<Self> {
        Key::new(realm, &name.to_lowercase())
    }
}

/// Written with a team, so that the log rejects a write that did not see all other teams.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct TeamsGuard {
    /// Its previous revision.
    pub after: Option<u64>,
}

impl TeamsGuard {
    /// Returns its key.
    pub fn key(realm: &RealmPath) -> Key<Self> {
        Key::new(realm, "")
    }
}

/// Counts the deletions of a workload issuer that teams have named.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct IssuerDeletions {
    /// Number of deletions.
    pub count: u64,
}

impl IssuerDeletions {
    /// Returns its key.
    pub fn key(realm: &RealmPath, issuer: &str) -> Key<Self> {
        Key::new(realm, issuer)
    }
}
