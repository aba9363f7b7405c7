//! Claims that scripts and settings may change, and those that they may not.

/// Name of the claim and of the request parameter of RFC 9396.
pub const AUTHORIZATION_DETAILS: &str = "authorization_details";

/// Claims that say who, for whom, from whom and how long, or on which the server relies when a token comes back.
const FIXED: [&str; 18] = [
    "act",
    "at_hash",
    "aud",
    "authGrant",
    "c_hash",
    "cnf",
    "exp",
    "iat",
    "iss",
    "nonce",
    "org.forgerock.openidconnect.ops",
    "quorate_groups",
    "realm",
    "s_hash",
    "sid",
    "sub",
    "tokenName",
    "tokenType",
];

/// Other claims of the server. Scripts may set those that are listed in `overrideableOIDCClaims`.
pub const OVERRIDABLE: [&str; 9] =
    ["acr", "amr", "auditTrackingId", "auth_time", "azp", "jti", "may_act", "nbf", "subname"];

/// Whether no script can set a claim, whatever the settings say.
pub fn is_fixed(claim: &str) -> bool {
    FIXED.contains(&claim)
}

/// Claims of the server that a script may set.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct OverridableClaims([bool; OVERRIDABLE.len()]);

impl OverridableClaims {
    /// Returns those among the `listed` claims.
    pub(super) fn compile(listed: &[Box<str>]) -> Self {
        Self(OVERRIDABLE.map(|claim| listed.iter().any(|name| **name == *claim)))
    }

    /// Whether there are none.
    pub fn is_empty(self) -> bool {
        !self.0.contains(&true)
    }

    /// Whether `claim` is one of them.
    pub fn contains(self, claim: &str) -> bool {
        OVERRIDABLE.into_iter().zip(self.0).any(|entry| entry == (claim, true))
    }
}
