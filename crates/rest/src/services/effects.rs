//! Effect of each attribute of each service: honoured, with the file that reads it; or only stored, with the reason.
//! All attributes that AM's tools send are stored and returned unchanged. `docs/reference/am-services.md` is generated
//! from this table. Tests compare it with the schemas (every attribute has one row) and with the sources (an honoured
//! attribute is read in the named file, an attribute that is only stored is read nowhere).

use super::PROVIDER;
use crate::warnings;
use quorate_crest::{
    Call, Object,
    schema::{Place, Schema},
};
use quorate_oauth2::settings::plugins;
use serde_json::Value;
use std::fmt::Write as _;

/// Effect of an attribute.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Effect {
    /// Changes the server's behaviour; read in this file below `src/`.
    Honoured(&'static str),
    /// Only stored and shown, for this reason.
    Kept(&'static str),
}

use Effect::{Honoured, Kept};

/// Attributes of one section of a service with the same effect.
#[derive(Debug)]
pub struct Row {
    /// Id of the service; for its instances, followed by a slash and their type.
    pub service: &'static str,
    /// Section; empty for top-level attributes.
    pub section: &'static str,
    /// Names of the attributes.
    pub names: &'static [&'static str],
    /// Their effect.
    pub effect: Effect,
}

const fn row(service: &'static str, section: &'static str, names: &'static [&'static str], effect: Effect) -> Row {
    Row { service, section, names, effect }
}

const OF_PROVIDER: Effect = Honoured("crates/oauth2/src/settings/provider.rs");
const OF_OPENID: Effect = Honoured("crates/oauth2/src/settings/openid.rs");
const OF_EXCHANGE: Effect = Honoured("crates/oauth2/src/settings/exchange.rs");
const OF_MACAROONS: Effect = Honoured("crates/oauth2/src/settings/macaroon.rs");
const OF_REGISTRATION: Effect = Honoured("crates/rest/src/registration/rules.rs");
const OF_OBJECTS: Effect = Honoured("crates/oauth2/src/settings/request_object.rs");
const OF_PLUGINS: Effect = Honoured("crates/oauth2/src/settings/plugins.rs");
const NO_CLASSES: Effect = Kept("the server loads no Java classes");
const OF_ALGORITHMS: Effect = Honoured("crates/oauth2/src/settings/algorithms.rs");
const OF_CODE_FORM: Effect = Honoured("crates/oauth2/src/endpoints/device_verification.rs");
const OF_FOREIGN_JWTS: Effect = Honoured("crates/oauth2/src/external_jwt.rs");
const REVOKED_AT_ONCE: Effect =
    Kept("what is revoked is dead on all nodes when that is answered; there is nothing to poll or purge");
const OF_SESSIONS: Effect = Honoured("crates/app/src/identity/sessions/settings.rs");

/// Attributes of a realm's look, and of its draft.
const LOOK: &[&str] = &[
    "name",
    "logo",
    "colour",
    "darkColour",
    "helpLink",
    "privacyLink",
    "termsLink",
    "troubleLink",
    "texts",
    "clients",
];
const OF_MAIL: Effect = Honoured("crates/authn/src/mail/settings.rs");
const ALWAYS_SEALED: Effect =
    Kept("client-based sessions are always signed (HS256) and encrypted (A256GCM) with keys of the cluster");
const OF_NODES: Effect =
    Kept("what is recorded is the configuration of each node (`audit.*`): who administers a realm cannot turn it off");
const SAMPLE_RCS: Effect = Kept(
    "they configure AM's own example of a consent service, which is not meant for production; `docs/guides/remote-consent.md` has a sample",
);

/// The table, in the order of [`TABLE`](super::TABLE).
pub const EFFECTS: &[Row] = &[
    row(
        PROVIDER,
        "coreOAuth2Config",
        &[
            "statelessTokensEnabled",
            "codeLifetime",
            "accessTokenLifetime",
            "usePolicyEngineForScope",
            "scopesPolicySet",
        ],
        OF_PROVIDER,
    ),
    row(
        PROVIDER,
        "coreOAuth2Config",
        &["refreshTokenLifetime", "issueRefreshToken", "issueRefreshTokenOnRefreshedToken"],
        OF_PROVIDER,
    ),
    row(PROVIDER, "coreOAuth2Config", &["accessTokenMayActScript", "oidcMayActScript"], OF_PLUGINS),
    row(PROVIDER, "coreOAuth2Config", &["macaroonTokensEnabled"], OF_MACAROONS),
    row(PROVIDER, "coreOAuth2Config", &["accessTokenModificationScript"], OF_PLUGINS),
    row(
        PROVIDER,
        "advancedOAuth2Config",
        &[
            "responseTypeClasses",
            "supportedScopes",
            "codeVerifierEnforced",
            "grantTypes",
            "tokenSigningAlgorithm",
            "tokenEncryptionEnabled",
            "includeSubnameInTokenClaims",
            "includeClientIdClaimInStatelessTokens",
        ],
        OF_PROVIDER,
    ),
    row(
        PROVIDER,
        "advancedOAuth2Config",
        &[
            "customLoginUrlTemplate",
            "supportedSubjectTypes",
            "hashSalt",
            "displayNameAttribute",
            "modifiedTimestampAttribute",
            "createdTimestampAttribute",
        ],
        OF_OPENID,
    ),
    row(
        PROVIDER,
        "advancedOAuth2Config",
        &["authenticationAttributes"],
        Honoured("crates/app/src/state/views/login_names.rs"),
    ),
    row(PROVIDER, "advancedOAuth2Config", &["defaultScopes"], Honoured("crates/rest/src/registration/rules.rs")),
    row(
        PROVIDER,
        "advancedOAuth2Config",
        &["passwordGrantAuthService", "moduleMessageEnabledInPasswordGrant"],
        OF_PROVIDER,
    ),
    row(PROVIDER, "advancedOAuth2Config", &["tokenCompressionEnabled"], OF_PROVIDER),
    row(
        PROVIDER,
        "advancedOAuth2Config",
        &[
            "tlsClientCertificateTrustedHeader",
            "tlsClientCertificateHeaderFormat",
            "tlsCertificateBoundAccessTokensEnabled",
        ],
        OF_PROVIDER,
    ),
    row(PROVIDER, "advancedOAuth2Config", &["tlsCertificateRevocationCheckingEnabled"], OF_PROVIDER),
    row(PROVIDER, "advancedOAuth2Config", &["refreshTokenGracePeriod", "tokensEndWithSession"], OF_PROVIDER),
    row(
        PROVIDER,
        "advancedOAuth2Config",
        &["allowClientCredentialsInTokenRequestQueryParameters"],
        Kept("secrets in a URI are never looked at (RFC 6749 §2.3.1)"),
    ),
    row(PROVIDER, "advancedOAuth2Config", &["macaroonTokenFormat"], OF_MACAROONS),
    row(
        PROVIDER,
        "advancedOAuth2Config",
        &[
            "requestObjectProcessing",
            "nbfClaimRequiredInRequestObject",
            "expClaimRequiredInRequestObject",
            "maxAgeOfRequestObjectNbfClaim",
            "maxDifferenceBetweenRequestObjectNbfAndExp",
        ],
        OF_OBJECTS,
    ),
    row(
        PROVIDER,
        "advancedOAuth2Config",
        &["requirePushedAuthorizationRequests", "parRequestUriLifetime"],
        Honoured("crates/oauth2/src/settings/par.rs"),
    ),
    row(PROVIDER, "advancedOAuth2Config", &["tokenExchangeClasses", "tokenValidatorClasses"], OF_EXCHANGE),
    row(PROVIDER, "advancedOAuth2Config", &["acceptAudienceParametersInTokenExchangeRequests"], OF_PROVIDER),
    row(
        PROVIDER,
        "advancedOAuth2Config",
        &["allowedAudienceValues", "authorization_details_types", "accessTokenProfile"],
        OF_PROVIDER,
    ),
    row(
        PROVIDER,
        "advancedOAuth2Config",
        &["securityProfile"],
        Honoured("crates/oauth2/src/settings/security_profile.rs"),
    ),
    row(
        PROVIDER,
        "advancedOAuth2Config",
        &["persistentClaims"],
        Honoured("crates/oauth2/src/settings/persistent_claims.rs"),
    ),
    row(
        PROVIDER,
        "advancedOAuth2Config",
        &["enableApplicationContext"],
        Kept("journeys do not depend on the authorization request, so their scripts have no `oauthApplication`"),
    ),
    row(PROVIDER, "advancedOAuth2Config", &["scopeImplementationClass"], NO_CLASSES),
    row(
        PROVIDER,
        "clientDynamicRegistrationConfig",
        &[
            "allowDynamicRegistration",
            "generateRegistrationAccessTokens",
            "dynamicClientRegistrationScope",
            "dynamicClientRegistrationSoftwareStatementRequired",
            "requiredSoftwareStatementAttestedAttributes",
        ],
        OF_REGISTRATION,
    ),
    row(PROVIDER, "clientDynamicRegistrationConfig", &["dynamicClientRegistrationScript"], OF_REGISTRATION),
    row(PROVIDER, "coreOIDCConfig", &["supportedIDTokenSigningAlgorithms"], OF_ALGORITHMS),
    row(
        PROVIDER,
        "coreOIDCConfig",
        &["supportedIDTokenEncryptionAlgorithms", "supportedIDTokenEncryptionMethods"],
        OF_ALGORITHMS,
    ),
    row(PROVIDER, "coreOIDCConfig", &["supportedClaims"], OF_OPENID),
    row(PROVIDER, "coreOIDCConfig", &["jwtTokenLifetime"], OF_PROVIDER),
    row(PROVIDER, "coreOIDCConfig", &["oidcDiscoveryEndpointEnabled"], OF_OPENID),
    row(PROVIDER, "coreOIDCConfig", &["overrideableOIDCClaims"], Honoured("crates/oauth2/src/settings/claims.rs")),
    row(PROVIDER, "coreOIDCConfig", &["oidcClaimsScript"], OF_PLUGINS),
    row(PROVIDER, "advancedOIDCConfig", &["jkwsURI"], OF_OPENID),
    row(
        PROVIDER,
        "advancedOIDCConfig",
        &[
            "idTokenInfoClientAuthenticationEnabled",
            "claimsParameterSupported",
            "loaMapping",
            "defaultACR",
            "amrMappings",
            "storeOpsTokens",
            "includeAllKtyAlgCombinationsInJwksUri",
        ],
        OF_OPENID,
    ),
    row(PROVIDER, "advancedOIDCConfig", &["alwaysAddClaimsToToken", "minMaxAge"], OF_PROVIDER),
    row(
        PROVIDER,
        "advancedOIDCConfig",
        &["jwtSigningKidHeaderMappings"],
        Kept("all realms share the cluster's keys, so no realm can rename one"),
    ),
    row(
        PROVIDER,
        "advancedOIDCConfig",
        &["authorisedOpenIdConnectSSOClients", "authorisedIdmDelegationClients"],
        Kept("a token never stands for a session: its holder could do all that the user can"),
    ),
    row(
        PROVIDER,
        "advancedOIDCConfig",
        &["useForceAuthnForPromptLogin", "useForceAuthnForMaxAge"],
        Kept("`prompt=login` and `max_age` always ask for a session that is newer than the request"),
    ),
    row(
        PROVIDER,
        "advancedOIDCConfig",
        &["supportedRequestParameterEncryptionAlgorithms", "supportedRequestParameterEncryptionEnc"],
        OF_ALGORITHMS,
    ),
    row(PROVIDER, "advancedOIDCConfig", &["supportedRequestParameterSigningAlgorithms"], OF_OBJECTS),
    row(PROVIDER, "advancedOIDCConfig", &["supportedTokenEndpointAuthenticationSigningAlgorithms"], OF_PROVIDER),
    row(PROVIDER, "advancedOIDCConfig", &["supportedUserInfoSigningAlgorithms"], OF_ALGORITHMS),
    row(
        PROVIDER,
        "advancedOIDCConfig",
        &[
            "supportedUserInfoEncryptionAlgorithms",
            "supportedUserInfoEncryptionEnc",
            "supportedTokenIntrospectionResponseEncryptionAlgorithms",
            "supportedTokenIntrospectionResponseEncryptionEnc",
            "supportedAuthorizationResponseEncryptionAlgorithms",
            "supportedAuthorizationResponseEncryptionEnc",
        ],
        OF_ALGORITHMS,
    ),
    row(PROVIDER, "advancedOIDCConfig", &["supportedTokenIntrospectionResponseSigningAlgorithms"], OF_ALGORITHMS),
    row(PROVIDER, "advancedOIDCConfig", &["supportedAuthorizationResponseSigningAlgorithms"], OF_ALGORITHMS),
    row(
        PROVIDER,
        "deviceCodeConfig",
        &[
            "deviceUserCodeLength",
            "deviceUserCodeCharacterSet",
            "deviceCodeLifetime",
            "devicePollInterval",
            "verificationUrl",
            "completionUrl",
        ],
        Honoured("crates/oauth2/src/settings/device.rs"),
    ),
    row(PROVIDER, "deviceCodeConfig", &["realmAllowUnauthorisedAccessToUserCodeForm"], OF_CODE_FORM),
    row(PROVIDER, "consent", &["savedConsentAttribute"], OF_OPENID),
    row(PROVIDER, "consent", &["clientsCanSkipConsent"], OF_PROVIDER),
    row(
        PROVIDER,
        "consent",
        &[
            "enableRemoteConsent",
            "remoteConsentServiceId",
            "supportedRcsRequestSigningAlgorithms",
            "supportedRcsRequestEncryptionAlgorithms",
            "supportedRcsRequestEncryptionMethods",
            "supportedRcsResponseSigningAlgorithms",
            "supportedRcsResponseEncryptionAlgorithms",
            "supportedRcsResponseEncryptionMethods",
        ],
        Honoured("crates/oauth2/src/settings/remote_consent.rs"),
    ),
    row(
        PROVIDER,
        "cibaConfig",
        &["cibaAuthReqIdLifetime", "cibaMinimumPollingInterval", "supportedCibaSigningAlgorithms"],
        Honoured("crates/oauth2/src/settings/backchannel.rs"),
    ),
    row(
        PROVIDER,
        "pluginsConfig",
        &[
            "accessTokenModificationPluginType",
            "accessTokenModificationScript",
            "accessTokenModifierClass",
            "validateScopePluginType",
            "validateScopeClass",
            "validateScopeScript",
            "oidcClaimsPluginType",
            "oidcClaimsScript",
            "evaluateScopePluginType",
            "evaluateScopeScript",
            "authorizeEndpointDataProviderPluginType",
            "authorizeEndpointDataProviderScript",
        ],
        OF_PLUGINS,
    ),
    row(
        PROVIDER,
        "pluginsConfig",
        &[
            "accessTokenEnricherClass",
            "oidcClaimsClass",
            "evaluateScopeClass",
            "authorizeEndpointDataProviderClass",
            "userCodeGeneratorClass",
        ],
        NO_CLASSES,
    ),
    row(PROVIDER, "", &["blacklistCacheSize", "blacklistPollInterval", "blacklistPurgeDelay"], REVOKED_AT_ONCE),
    row(
        PROVIDER,
        "",
        &["statelessGrantTokenUpgradeCompatibilityMode"],
        Kept("client-based tokens have one form; there is none to be compatible with"),
    ),
    row(PROVIDER, "", &["storageScheme"], Kept("tokens are kept as grant sets, in replicated memory")),
    row(
        PROVIDER,
        "",
        &["jwtTokenLifetimeValidationEnabled", "jwtTokenUnreasonableLifetime", "jwtTokenRequiredClaims"],
        OF_FOREIGN_JWTS,
    ),
    row(PROVIDER, "", &["allowUnauthorisedAccessToUserCodeForm"], OF_CODE_FORM),
    row("oauth-oidc/scriptedJwtIssuers", "", &["script"], Honoured("crates/oauth2/src/scripts/jwt_issuer.rs")),
    row("session", "general", &["latestAccessTimeUpdateFrequency"], OF_SESSIONS),
    row(
        "session",
        "general",
        &["dnRestrictionOnly", "timeoutHandlers"],
        Kept("sessions are not bound to agents, and no Java class runs at their end"),
    ),
    row("session", "search", &["maxSessionListSize"], OF_SESSIONS),
    row(
        "session",
        "search",
        &["sessionListRetrievalTimeout"],
        Kept("listings cost what they find, and end in two seconds"),
    ),
    row(
        "session",
        "notifications",
        &["propertyChangeNotifications", "notificationPropertyList"],
        Kept("agents are not notified; each answer is up to date"),
    ),
    row(
        "session",
        "quotas",
        &["iplanet-am-session-enable-session-constraint", "behaviourWhenQuotaExhausted"],
        OF_SESSIONS,
    ),
    row(
        "session",
        "quotas",
        &["quotaConstraintMaxWaitTime", "denyLoginWhenRepoDown"],
        Kept("the log decides about quotas in the entry that starts a session; without quorum nobody signs in"),
    ),
    row(
        "session",
        "stateless",
        &[
            "statelessSigningType",
            "statelessSigningHmacSecret",
            "statelessEncryptionType",
            "statelessEncryptionAesKey",
            "statelessCompressionType",
        ],
        ALWAYS_SEALED,
    ),
    row(
        "session",
        "stateless",
        &[
            "openam-session-stateless-enable-session-blacklisting",
            "openam-session-stateless-blacklist-cache-size",
            "openam-session-stateless-blacklist-poll-interval",
            "openam-session-stateless-blacklist-purge-delay",
            "openam-session-stateless-logout-poll-interval",
            "statelessLogoutByUser",
        ],
        REVOKED_AT_ONCE,
    ),
    row("session", "dynamic", &["maxSessionTime", "maxIdleTime", "quotaLimit"], OF_SESSIONS),
    row("session", "dynamic", &["maxCachingTime"], Kept("sessions are not cached: reads are linearizable")),
    row("amSessionPropertyWhitelist", "", &["sessionPropertyWhitelist", "whitelistedQueryProperties"], OF_SESSIONS),
    row("pages", "", LOOK, Honoured("crates/pages/src/theme.rs")),
    row("pagesDraft", "", LOOK, Honoured("crates/pages/src/theme.rs")),
    row(
        "managedUsers",
        "",
        &[
            "termsVersion",
            "termsDate",
            "terms",
            "questions",
            "answersToDefine",
            "answersToVerify",
            "answerAttempts",
            "writableAttributes",
            "passwordDirectory",
        ],
        Honoured("crates/authn/src/journey/objects/settings.rs"),
    ),
    row(
        "microservices",
        "",
        &[
            "issuer",
            "exchangeIssuer",
            "audience",
            "tokenLifetime",
            "additionalClaims",
            "introspectScope",
            "exchangeScope",
            "exchangePolicies",
            "policySet",
            "audienceAttribute",
            "scopeAttribute",
            "subjectAttribute",
            "allowedActorsAttribute",
            "expiresInAttribute",
            "copyAttributes",
            "rules",
            "opaUrl",
            "opaTimeout",
            "opaInput",
            "rego",
            "regoData",
            "regoTimeout",
        ],
        Honoured("crates/oauth2/src/microservices/settings.rs"),
    ),
    row(
        "email",
        "",
        &[
            "hostname",
            "port",
            "username",
            "password",
            "sslState",
            "transportType",
            "from",
            "emailAddressAttribute",
            "subject",
            "message",
        ],
        OF_MAIL,
    ),
    row("email", "", &["emailImplClassName"], NO_CLASSES),
    row("email/smtpTransports", "", &["hostname", "port", "username", "password", "sslState"], OF_MAIL),
    row(
        "email/templates",
        "",
        &["enabled", "from", "defaultLocale", "mimeType", "subject", "message", "html", "styles"],
        Honoured("crates/authn/src/mail/templates.rs"),
    ),
    row(
        "SocialIdentityProviders",
        "",
        &["enabled", "acceptVerifiedMail"],
        Honoured("crates/authn/src/providers/settings.rs"),
    ),
    row(
        "SocialIdentityProviders/oidcConfig",
        "",
        &[
            "enabled",
            "clientId",
            "clientSecret",
            "clientAuthenticationMethod",
            "privateKeyJwtExpTime",
            "authenticationIdKey",
            "wellKnownEndpoint",
            "issuer",
            "issuerComparisonCheckType",
            "authorizationEndpoint",
            "tokenEndpoint",
            "userInfoEndpoint",
            "introspectEndpoint",
            "jwksUriEndpoint",
            "redirectURI",
            "redirectAfterFormPostURI",
            "responseMode",
            "scopes",
            "scopeDelimiter",
            "pkceMethod",
            "acrValues",
            "claims",
            "transform",
            "uiConfig",
        ],
        Honoured("crates/authn/src/providers/settings.rs"),
    ),
    row(
        "iot",
        "",
        &["oauthClientName", "attributeAllowlist", "certificateAuthorities"],
        Honoured("crates/authn/src/things.rs"),
    ),
    row(
        "iot",
        "",
        &["createOAuthClient", "createOAuthJwtIssuer", "oauthJwtIssuerName"],
        Kept("the client is created like any other; things get their tokens without an issuer"),
    ),
    row("iot", "", &["oauthSubjectAttribute"], Kept("the subject of a token is always the name of the thing")),
    row(
        "uma",
        "generalSettings",
        &[
            "permissionTicketLifetime",
            "deletePoliciesOnDeleteRS",
            "deleteResourceSetsOnDeleteRS",
            "pendingRequestsEnabled",
            "emailResourceOwnerOnPendingRequestCreation",
            "emailRequestingPartyOnPendingRequestApproval",
            "userProfileLocaleAttribute",
            "resharingMode",
            "grantRptConditions",
            "grantResourceOwnerImplicitConsent",
        ],
        Honoured("crates/oauth2/src/uma/settings.rs"),
    ),
    row(
        "uma",
        "generalSettings",
        &["usernameAttribute"],
        Kept("shares name users by their user name: other attributes can change, and need not be unique"),
    ),
    row(
        "uma",
        "claimsGathering",
        &["interactiveClaimsGatheringEnabled", "claimsGatheringService", "pctLifetime"],
        Honoured("crates/oauth2/src/uma/settings.rs"),
    ),
    row("uma", "", &["umaPolicyUpgradeCompatibilityMode"], Kept("shares have only ever had one format here")),
    row("validation", "", &["validGotoDestinations"], Honoured("crates/authn/src/journey/goto.rs")),
    row("audit", "", &["auditEnabled", "whitelistFieldFilters", "blacklistFieldFilters"], OF_NODES),
    row("platform", "", &["cookieDomains", "locale"], OF_SESSIONS),
    row("dashboard", "", &["assignedDashboard"], Honoured("crates/rest/src/dashboard.rs")),
    row(
        "dashboard/instances",
        "",
        &["className", "name", "displayName", "icon", "login", "icfIdentifier"],
        Honoured("crates/rest/src/dashboard.rs"),
    ),
    row("baseurl", "", &["source", "fixedValue", "contextPath"], Honoured("crates/app/src/identity/base_url.rs")),
    row("baseurl", "", &["extensionClassName"], Kept("no Java class runs here; the cluster's base URL holds")),
    row(
        "RemoteConsentService",
        "",
        &[
            "clientId",
            "signingKeyAlias",
            "encryptionKeyAlias",
            "jwksUriAS",
            "jwkStoreCacheTimeout",
            "jwkStoreCacheMissCacheTime",
            "consentResponseTimeLimit",
        ],
        SAMPLE_RCS,
    ),
    row("CorsService", "", &["enabled"], Honoured("crates/oauth2/src/cors.rs")),
    row(
        "CorsService/configuration",
        "",
        &[
            "enabled",
            "acceptedOrigins",
            "acceptedMethods",
            "acceptedHeaders",
            "exposedHeaders",
            "maxAge",
            "allowCredentials",
        ],
        Honoured("crates/oauth2/src/cors.rs"),
    ),
    row(
        "rest",
        "",
        &["defaultVersion", "defaultProtocolVersion", "warningHeader", "csrfFilterEnabled", "descriptionsState"],
        Honoured("crates/crest/src/settings.rs"),
    ),
];

/// Returns the effect of an attribute; `None` if no service has it.
pub fn effect(service: &str, section: &str, name: &str) -> Option<Effect> {
    let is_it = |row: &&Row| row.service == service && row.section == section && row.names.contains(&name);
    EFFECTS.iter().find(is_it).map(|row| row.effect)
}

/// Returns the reason why an attribute is only stored.
pub fn only_kept(service: &str, (section, name): Place) -> Option<&'static str> {
    match effect(service, section, name) {
        Some(Kept(reason)) => Some(reason),
        Some(Honoured(_)) | None => None,
    }
}

/// Warns the caller of attributes that are only stored.
pub fn warn(call: &Call<'_>, service: &str, schema: &Schema, content: &Object, stored: &Object) {
    let why = |place: Place, _: &Value| only_kept(service, place);
    warnings::of_settings(call.request, schema, content, stored, why);
    if service == PROVIDER {
        let document = Value::Object(stored.clone());
        warnings::of_plugins(call, "pluginsConfig", &plugins::of_provider(&document));
        for name in ["coreOAuth2Config", "coreOIDCConfig"] {
            warnings::of_plugins(call, name, &document[name]);
        }
    }
}

/// Returns the text of `docs/reference/am-services.md`.
pub fn document() -> String {
    let mut text = String::from(
        "# AM service attributes\n\n\
         <!-- Generated from the code by `QUORATE_WRITE_DOCS=1 cargo test effects`. Do not edit. -->\n\n\
         Quorate validates, stores and returns every attribute of the services below, as AM's tools expect. The tables show\n\
         which attributes take effect, and why the others do not.\n\n\
         A realm's value overrides the cluster's `defaults`, which override the built-in default. For `session`, a user's own\n\
         service overrides both.\n",
    );
    let mut service = "";
    for row in EFFECTS {
        if row.service != service {
            service = row.service;
            // Writing to a string cannot fail.
            let _ = write!(text, "\n## `{service}`\n\n| attributes | effect |\n|---|---|\n");
        }
        let place = if row.section.is_empty() { String::new() } else { format!("{}.", row.section) };
        let names: Vec<String> = row.names.iter().map(|name| format!("`{place}{name}`")).collect();
        let _ = match row.effect {
            Honoured(file) => writeln!(text, "| {} | takes effect (`{file}`) |", names.join(", ")),
            Kept(reason) => writeln!(text, "| {} | stored without effect: {reason} |", names.join(", ")),
        };
    }
    text
}

#[cfg(test)]
mod tests;
