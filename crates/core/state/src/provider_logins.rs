//! What a provider said about a user's groups at the last login. It decides which memberships outlast a change of the
//! mappings, and when they expire.

use crate::{members::PROVIDER_LOGINS, user_profile::Document};
use quorate_raft::Timestamp;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// The values of a provider's claim for groups: all that have a mapping, and a bounded number of others.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReceivedValues {
    /// Name of the claim.
    pub claim: String,
    /// The values that were kept.
    pub values: BTreeSet<String>,
    /// Number of the others.
    pub omitted: usize,
}

/// A user's record for one provider.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct LastLogin {
    /// Time of the last login that has updated the user's memberships.
    pub time: Option<Timestamp>,
    /// The values of the last complete response.
    pub received: Option<ReceivedValues>,
    /// Why the last response was incomplete, if it was.
    pub incomplete: Option<String>,
}

impl LastLogin {
    /// Returns a user's record. It is empty before the first login.
    pub fn of(user: &impl Document, provider: &str) -> Self {
        PROVIDER_LOGINS.read_or_default(user).remove(provider).unwrap_or_default()
    }
}
