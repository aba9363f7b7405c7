//! Claims of an access token that scripts and exchange policies cannot set.

/// Claims and introspection fields that define what a token is.
const ALWAYS: [&str; 32] = [
    "act",
    "active",
    "auditTrackingId",
    "authGrantId",
    "auth_level",
    "auth_time",
    "client_id",
    "cnf",
    "cts",
    "era",
    "exp",
    "expires_in",
    "grant_type",
    "iat",
    "iss",
    "jti",
    "nbf",
    "origins",
    "quorate_api",
    "quorate_groups",
    "quorate_login",
    "realm",
    "scope",
    "session",
    "sub",
    "sub_fence",
    "subname",
    "tokenName",
    "token_type",
    "user_id",
    "userinfo",
    "username",
];

/// Claims that only scripts may set. A rule has fields of its own for audience, scopes and actors.
const FROM_POLICIES: [&str; 6] = ["aud", "cid", "may_act", "policyResult", "scp", "tokenType"];

/// Claims that only policies may set.
const FROM_SCRIPTS: [&str; 1] = ["access_token"];

/// Whether the policy of a token exchange cannot set the claim `name`.
pub fn is_protected_from_policies(name: &str) -> bool {
    ALWAYS.contains(&name) || FROM_POLICIES.contains(&name)
}

/// Whether a script cannot set the claim `name`.
pub fn is_protected_from_scripts(name: &str) -> bool {
    ALWAYS.contains(&name) || FROM_SCRIPTS.contains(&name)
}
