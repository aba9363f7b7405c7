//! How often a user's email addresses and second factors have changed. Links and journeys record the counts, so they stay
//! ended when the earlier values return (G14).

use serde::{Deserialize, Serialize};
use serde_json::Value;

/// Member of a user's document. It is absent until the first change.
pub const CHANGE_COUNTS: &str = crate::members::CHANGE_COUNTS.name;

/// Numbers of the changes of one user.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ChangeCounts {
    /// Writes that have added, removed or replaced an email address.
    pub addresses: u64,
    /// Writes that have added, removed or replaced a second factor.
    pub factors: u64,
}

impl ChangeCounts {
    /// Reads the counts in a user's document.
    pub fn of(user: &Value) -> Self {
        crate::members::CHANGE_COUNTS.read_or_default(user)
    }
}
