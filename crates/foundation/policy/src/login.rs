//! What an access rule or a route requires of the user's login (RFC 9470).

use serde_json::{Value, json};

/// Largest value of `maxAge`: a year, in seconds.
pub const MAX_AGE: u64 = 365 * 24 * 3600;

/// Requirement for a login. The default requires nothing.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct LoginRequirement {
    /// Whether it must have a second factor.
    pub mfa: bool,
    /// Maximum time since all its factors were verified, in seconds.
    pub max_age: Option<u64>,
}

impl LoginRequirement {
    /// Whether it requires nothing.
    pub fn is_empty(self) -> bool {
        self == Self::default()
    }

    /// Returns the weakest requirement that includes both.
    #[must_use]
    pub fn and(self, other: Self) -> Self {
        Self { mfa: self.mfa || other.mfa, max_age: self.max_age.into_iter().chain(other.max_age).min() }
    }

    /// Whether a login of this age, in seconds, meets it.
    pub fn is_met_by(self, has_second_factor: bool, age: u64) -> bool {
        (has_second_factor || !self.mfa) && self.max_age.is_none_or(|max_age| age < max_age)
    }

    /// Returns it in words, such as `a login with a second factor within 300 seconds`.
    pub fn description(self) -> String {
        let factor = if self.mfa { " with a second factor" } else { "" };
        let age = self.max_age.map(|seconds| format!(" within {seconds} seconds")).unwrap_or_default();
        format!("a login{factor}{age}")
    }

    /// Returns the members of the declaration.
    pub(crate) fn members(self) -> impl Iterator<Item = (&'static str, Value)> {
        let mfa = self.mfa.then_some(("mfa", Value::Bool(true)));
        mfa.into_iter().chain(self.max_age.map(|seconds| ("maxAge", json!(seconds))))
    }
}
