//! The stored form of an access request. The writes of APIs read it too, so it does not depend on them.

use quorate_policy::api::AccessRule;
use quorate_raft::DocumentKey;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(rename = "AccessRequestStatus")]
#[serde(rename_all = "lowercase")]
pub(crate) enum Status {
    Pending,
    Approved,
    Rejected,
}

/// A stored request.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct AccessRequest {
    pub api: String,
    pub client: String,
    /// It names its user or group by id.
    pub rule: AccessRule,
    pub status: Status,
    pub requested_by: String,
    pub requested_at: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub decision: Option<Decision>,
    /// Only a pending request has it, unless release 0.4 has stored it. It is never shown.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub basis: Option<Basis>,
    /// Whether its client was deleted. The owners of a new client with that id are no party to it.
    #[serde(skip_deserializing, skip_serializing_if = "std::ops::Not::not")]
    pub client_deleted: bool,
}

/// What was true when a request was made, and must still be true for its approval.
#[derive(Serialize, Deserialize)]
pub(crate) struct Basis {
    /// The user or group of its rule. The request references it, so that a namesake cannot take its place. Absent below
    /// format level 6, because release 0.4 takes a request with a third reference for void.
    pub identity: Option<DocumentKey>,
    /// Digest of the rules that it weakens.
    pub weakened: String,
}

/// Who has decided a request, and when.
#[derive(Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(rename = "AccessRequestDecision")]
pub(crate) struct Decision {
    /// Universal id of the caller.
    pub by: String,
    #[schemars(extend("format" = "date-time"))]
    pub at: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub comment: Option<String>,
    /// Source of the file that manages the API of an approved request; empty for the files of the whole realm.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub source: Option<String>,
    /// The rule as a line for that file.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub line: Option<String>,
    /// Whether an administrator has chosen the `expires` of the rule. It is then held like that of a declared rule.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub shortened_by_administrator: bool,
}
