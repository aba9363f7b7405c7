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
    /// Whether the factors that can sign in alone are kept.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub factors: bool,
    /// Those that the user still has from the time when an imported password or link worked.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub open_factors: BTreeSet<String>,
    /// The accounts at providers whose links are kept.
    pub links: BTreeSet<String>,
    /// The attributes that are kept. It also has `mail` once that is ended, so that no import verifies it again.
    pub attributes: BTreeSet<String>,
}
