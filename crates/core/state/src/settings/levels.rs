//! The format level that each attribute needs. A node of an earlier release rejects an attribute that it does not know, so
//! during an upgrade, responses leave out those that nobody has set (G10).

use quorate_raft::FormatLevel::{self, L3, L5, L6, L7, L8};

/// Attributes that release 0.2 does not have. `tests/released/upgrade.py` finds one that is missing here.
const INTRODUCED: &[(&str, FormatLevel)] = &[
    ("allowClientIdMetadataDocuments", L3),
    ("claimMappings", L3),
    ("commonPasswords", L3),
    ("mfaPolicy", L3),
    ("oauth2ClientId", L3),
    ("oauth2Scope", L3),
    ("oauth2TokenEndpoint", L3),
    ("sameSiteLax", L3),
    ("scopeClaimsInIdToken", L3),
    ("shareNewSecrets", L3),
    ("acceptedAcrValues", L5),
    ("accountCheckSeconds", L5),
    ("addressNamesNeedProof", L5),
    ("allowedGroups", L5),
    ("allowedMetadataDocumentHosts", L5),
    ("deniedMetadataDocumentHosts", L5),
    ("groupMappings", L5),
    ("groupsClaim", L5),
    ("maxGrantLifetime", L5),
    ("maxOpenClients", L5),
    ("openRegistrationsPerHour", L5),
    ("passwordResetJourney", L5),
    ("registrationJourney", L5),
    ("roleGroups", L5),
    ("unusedClientLifetime", L5),
    ("assumeFreshLogin", L6),
    ("claimGroups", L6),
    ("federatedPasswordReset", L6),
    ("firstFactorOutcome", L6),
    ("fixedRoles", L6),
    ("keycloakIssuerPath", L6),
    ("mfaParameters", L6),
    ("offlineMaxGrantLifetime", L6),
    ("offlineRefreshTokenLifetime", L6),
    ("pkce", L6),
    ("protocolMappers", L6),
    ("providerGroupsLifetime", L6),
    ("recentLoginNeedsAuthTime", L6),
    ("roleScope", L6),
    ("scimAttribute", L6),
    ("scimClaim", L6),
    ("scimClient", L6),
    ("scimPasswordClients", L6),
    ("scriptFactorsNeedDeclaration", L6),
    ("serviceAccountRoles", L6),
    ("serviceAccountSubject", L6),
    ("trustedMfaAcrValues", L6),
    ("trustedMfaAmrValues", L6),
    ("confirmIssuerChanges", L7),
    ("formerIssuer", L7),
    ("hiddenScopes", L7),
    ("loginJourney", L7),
    ("managedBy", L7),
    ("managesUsers", L7),
    ("omitDefaultAudience", L7),
    ("permitReuseMillis", L7),
    ("postLogoutUriPrefixes", L7),
    ("providersManageUsers", L7),
    ("redirectUriPrefixes", L7),
    ("reusableRefreshTokens", L7),
    ("upstreamGrantLifetime", L7),
    ("declaredType", L8),
];

tokio::task_local! {
    static LEVEL: FormatLevel;
}

/// Returns the level for which the current response is built.
pub fn current() -> FormatLevel {
    LEVEL.try_with(|level| *level).unwrap_or(FormatLevel::LATEST)
}

/// Builds a response for a cluster at `level`.
pub async fn scope<T>(level: FormatLevel, respond: impl Future<Output = T>) -> T {
    LEVEL.scope(level, respond).await
}

/// As [`scope`], for a part of a response that is built later.
pub fn sync_scope<T>(level: FormatLevel, render: impl FnOnce() -> T) -> T {
    LEVEL.sync_scope(level, render)
}

/// Whether some node of the cluster may not know an attribute.
pub fn is_too_new(attribute: &str) -> bool {
    let level = current();
    level < FormatLevel::LATEST && INTRODUCED.iter().any(|(name, needed)| *name == attribute && *needed > level)
}
