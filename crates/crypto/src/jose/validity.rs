//! Times in JWTs (RFC 7519 §4.1).

use serde_json::{Map, Value};

/// Time by which the clocks of others may differ, seconds.
pub const SKEW: u64 = 60;

/// Time for which a JWT is valid: `nbf` and `exp`, seconds since the epoch.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Validity {
    /// Begin, if it is named.
    pub begin: Option<u64>,
    /// End, if it is named.
    pub end: Option<u64>,
}

impl Validity {
    /// Reads the claims; `None` if they are no times.
    pub fn of(claims: &Map<String, Value>) -> Option<Self> {
        Some(Self { begin: time(claims, "nbf")?, end: time(claims, "exp")? })
    }

    /// Whether the JWT has expired.
    pub fn has_ended(self, now: u64) -> bool {
        self.end.is_some_and(|end| end + SKEW <= now)
    }

    /// Whether the JWT is not valid yet.
    pub fn is_to_come(self, now: u64) -> bool {
        self.begin.is_some_and(|begin| begin > now + SKEW)
    }
}

/// Reads a claim with a time, which may have a fraction (RFC 7519 §2). `None` if it is something else.
pub fn time(claims: &Map<String, Value>, name: &str) -> Option<Option<u64>> {
    let Some(time) = claims.get(name) else { return Some(None) };
    let seconds = time.as_f64().filter(|seconds| (0.0..1e11).contains(seconds))?;
    #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "the range is checked")]
    Some(Some(seconds as u64))
}
