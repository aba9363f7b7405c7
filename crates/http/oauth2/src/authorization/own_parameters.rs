//! The parameters that this server adds to an authorization request during login and consent.

/// Parameter with the signed time of the redirect to the login page.
pub const MARKER: &str = "login_after";

/// Parameter with the response of a remote consent service.
pub const CONSENT_RESPONSE: &str = "consent_response";

/// Parameter that marks a consent response which this server's own page has posted again.
pub const REPOSTED: &str = "consent_reposted";

/// Parameters of the consent decision.
pub const DECISION: [&str; 5] = ["decision", "csrf", "save_consent", CONSENT_RESPONSE, REPOSTED];

/// Whether a parameter belongs to the authorization request, and not to the consent decision or the login.
pub fn is_from_client(name: &str) -> bool {
    !DECISION.contains(&name) && !["realm", MARKER].contains(&name)
}
