//! The validity period of a JWT (RFC 7519 §4.1.4, §4.1.5). Callers pass log time as `now` (G6).

/// Allowed clock skew of other parties, in seconds.
pub const SKEW: u64 = 60;

/// Period in which a JWT is valid, in seconds since the epoch.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Validity {
    /// `nbf`, if present.
    pub begin: Option<u64>,
    /// `exp`, if present.
    pub end: Option<u64>,
}

impl Validity {
    /// Whether the JWT has expired.
    pub fn is_expired(self, now: u64) -> bool {
        self.end.is_some_and(|end| end + SKEW <= now)
    }

    /// Whether the JWT is not valid yet.
    pub fn is_not_yet_valid(self, now: u64) -> bool {
        self.begin.is_some_and(|begin| begin > now + SKEW)
    }

    /// Whether the JWT is valid at `now`.
    pub fn contains(self, now: u64) -> bool {
        !self.is_expired(now) && !self.is_not_yet_valid(now)
    }
}
