//! Texts of the report that the assessment of applications looks for.

/// Name of the entry for the passwords that are left out.
pub(super) const PLAIN_PASSWORDS: &str = "plain text passwords";

/// Note on a user that concerns no application.
pub(super) const ADMINISTERS: &str = "it administers Keycloak, and gets no privilege here";

/// Note for a client that manages Keycloak.
pub(super) const USES_ADMIN_API: &str = "its service account has roles for Keycloak's Admin REST API, which is missing";
