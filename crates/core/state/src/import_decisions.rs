//! The stored form of the decisions that finish a migration.

use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// What an administrator has decided about an imported user.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Decisions {
    /// Whether the account is kept.
    pub account: bool,
    /// Whether the password is kept, or was replaced by an administrator.
    pub password: bool,
    /// Whether the password was ended, and the user has had none since.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub password_ended: bool,
    /// The ids of the factors that can sign in alone, and are kept, or were added when no imported login worked.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub factors: BTreeSet<String>,
    /// Whether sessions may remain from an imported login that was removed since.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub open_sessions: bool,
    /// The accounts at providers whose links are kept, or were added by an administrator, or by a login that SCIM's data matched.
    pub links: BTreeSet<String>,
    /// The attributes that are kept or have no imported value, in lower case. It also has `mail` once that is ended, so
    /// that an unchanged import does not verify it again.
    pub attributes: BTreeSet<String>,
}
