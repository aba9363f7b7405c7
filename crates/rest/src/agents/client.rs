//! Attributes of OAuth 2.0 clients, with their labels in the console.

use super::AgentType;
use quorate_crest::schema::{Attribute as A, Attribute, Default, EMPTY, Form, Schema, Section, any};
use quorate_oauth2::settings::{
    backchannel::DeliveryMode,
    checks::{
        CONTENT_ENCRYPTION, KEY_ENCRYPTION_OF_CLIENTS, SIGNATURES, SIGNATURES_OF_CLIENTS, grant_type, https_url,
        jwk_set, link, pem, redirect_uri, response_type, scope, web_url,
    },
    client::RESPONSE_TYPES,
    provider::RFC_9068,
    security_profile::Profile,
};
use quorate_raft::Kind;

/// Agent type of OAuth 2.0 clients.
pub static OAUTH2_CLIENT: AgentType = AgentType {
    kind: Kind::OAuth2Client,
    id: "OAuth2Client",
    listed: "OAuth2 Client Agents",
    name: "OAuth2 Clients",
    schema: Schema { sections: SECTIONS, opaque: &[] },
    shows_password: false,
    unique: None,
};

/// `POLICY` does not exist in AM: the policy engine decides on audience scopes.
const BY_POLICY: &[&str] = &["PROVIDER", "SCRIPTED", "JAVA", "POLICY"];
const PLUGINS: &[&str] = &["PROVIDER", "SCRIPTED", "JAVA"];

const RESPONSE_FORMATS: &[&str] = &["JSON", "SIGNED_JWT", "ENCRYPTED_JWT", "SIGNED_THEN_ENCRYPTED_JWT"];

const fn section(name: &'static str, title: &'static str, attributes: &'static [A]) -> Section {
    Section { name, title, bare: false, attributes }
}

const SECTIONS: &[Section] = &[
    section("coreOAuth2ClientConfig", "Core", CORE),
    section("advancedOAuth2ClientConfig", "Advanced", ADVANCED),
    section("coreOpenIDClientConfig", "OpenID Connect", OPENID),
    section("signEncOAuth2ClientConfig", "Signing and Encryption", SIGNING),
    section("coreUmaClientConfig", "UMA", &[A::list("claimsRedirectionUris", "Claims Redirection URIs")]),
    Section {
        name: "overrideOAuth2ClientConfig",
        title: "OAuth2 Provider Overrides",
        bare: true,
        attributes: OVERRIDES,
    },
];

const CORE: &[A] = &[
    A::group("agentgroup", "Group"),
    A::choice("status", "Status", &["Active", "Inactive"], "Active"),
    A::secret("userpassword", "Client secret"),
    A::unset("secretLabelIdentifier", "Secret Label Identifier"),
    A::choice("clientType", "Client type", &["Confidential", "Public"], "Confidential"),
    A::flag("loopbackInterfaceRedirection", "Allow wildcard ports in redirect URIs", false),
    A::list_of("redirectionUris", "Redirection URIs", redirect_uri, &[]),
    A::list_of("scopes", "Scope(s)", scope, &[]),
    A::list_of("defaultScopes", "Default Scope(s)", scope, &[]),
    A::list("clientName", "Client Name"),
    A::int("authorizationCodeLifetime", "Authorization Code Lifetime (seconds)", 0, 0),
    A::int("refreshTokenLifetime", "Refresh Token Lifetime (seconds)", -1, 0),
    A::int("accessTokenLifetime", "Access Token Lifetime (seconds)", 0, 0),
];

const ADVANCED: &[A] = &[
    A::list("name", "Display name"),
    A::list("descriptions", "Display description"),
    A::list_of("requestUris", "Request uris", web_url, &[]),
    A::list_of("responseTypes", "Response Types", response_type, RESPONSE_TYPES),
    A::list_of("grantTypes", "Grant Types", grant_type, &["authorization_code"]),
    A::list("contacts", "Contacts"),
    A::choice(
        "tokenEndpointAuthMethod",
        "Token Endpoint Authentication Method",
        &[
            "client_secret_basic",
            "client_secret_post",
            "client_secret_jwt",
            "private_key_jwt",
            "tls_client_auth",
            "self_signed_tls_client_auth",
            "none",
        ],
        "client_secret_basic",
    ),
    A::checked("sectorIdentifierUri", "Sector Identifier URI", https_url),
    A::choice("subjectType", "Subject Type", &["public", "pairwise"], "public"),
    // The registration access token is a bearer secret, so it is not stored (G5).
    A::dropped("updateAccessToken", "Access Token"),
    A::list_of("clientUri", "Client URI", link, &[]),
    A::list_of("logoUri", "Logo URI", link, &[]),
    A::list_of("policyUri", "Privacy Policy URI", link, &[]),
    A::list_of("tosURI", "Terms of Service URI", link, &[]),
    A::flag("isConsentImplied", "Implied consent", false),
    A::flag("mixUpMitigation", "OAuth 2.0 Mix-Up Mitigation enabled", false),
    A::list("customProperties", "Custom Properties"),
    A::list("javascriptOrigins", "JavaScript Origins"),
    A::text("softwareIdentity", "Software Identity"),
    A::text("softwareVersion", "Software Version"),
    A::int("tokenExchangeAuthLevel", "Token Exchange Auth Level", 0, 0),
    A::list("allowedResourceServerAudienceValues", "Allowed Resource Server Audience Values"),
    A::int("refreshTokenGracePeriod", "Refresh Token Grace Period (seconds)", 0, 0),
    A::flag("require_pushed_authorization_requests", "Require Pushed Authorization Requests", false),
    // Not attributes of AM, so they are shown only where they are set.
    A::choice("dynamicRegistration", "Dynamic Registration", &["open", "attested", "authorized"], ""),
    newer_list("mayActClients", "Clients That May Exchange Its Tokens"),
    newer_list("mayActSubjects", "Subjects For Whom They May Act"),
    A::text("mayActPolicySet", "Policy Set That Says Who May Act"),
    A::choice("tokenExchangeWidensScope", "Token Exchange May Widen The Scope", &["true", "false"], ""),
    A::choice("tokenExchangeOutlivesSubject", "Exchanged Tokens Outlive The Subject's Token", &["true", "false"], ""),
    A::choice("securityProfile", "Security Profile", &Profile::NAMES, ""),
    A::choice("require_signed_request_object", "Require Signed Authorization Requests", &["true", "false"], ""),
    newer_list("response_modes", "Response Modes"),
    A::choice("accessTokenProfile", "Form Of Client-Based Access Tokens", &[RFC_9068], ""),
    newer_list("authorization_details_types", "Types Of Authorization Details"),
    Attribute::new("formerSecretLifetime", "Former Secret Lifetime (seconds)", Form::Int(0), Default::None),
    A::choice("backchannel_token_delivery_mode", "Backchannel Token Delivery Mode", &DeliveryMode::NAMES, ""),
    A {
        default: Default::None,
        ..A::checked("backchannel_client_notification_endpoint", "Backchannel Notification URL", web_url)
    },
    A::choice(
        "backchannel_authentication_request_signing_alg",
        "Backchannel Request Signing Algorithm",
        SIGNATURES,
        "",
    ),
    A::choice("backchannel_unsigned_requests", "Backchannel Requests May Be Unsigned", &["true", "false"], ""),
    A::choice("dpop_bound_access_tokens", "Access Tokens Need A Proof Of The Key (DPoP)", &["true", "false"], ""),
    A::choice("dpop_nonce_required", "Proofs Of The Key Need A Nonce", &["true", "false"], ""),
    A::choice("tokenExchangeNeedsNoActor", "Token Exchange Needs No Actor Token", &["true", "false"], ""),
];

/// Creates a list that AM does not have, or only newer releases. It is shown once it is set.
const fn newer_list(name: &'static str, label: &'static str) -> A {
    A::new(name, label, Form::List(any), Default::None)
}

const OPENID: &[A] = &[
    A::list("claims", "Claim(s)"),
    A::list_of("postLogoutRedirectUri", "Post Logout Redirect URIs", redirect_uri, &[]),
    A::checked("clientSessionUri", "Client Session URI", web_url),
    A::int("defaultMaxAge", "Default Max Age", 1, 600),
    A::flag("defaultMaxAgeEnabled", "Default Max Age Enabled", false),
    A::list("defaultAcrValues", "Default ACR values"),
    A::int("jwtTokenLifetime", "OpenID Connect JWT Token Lifetime (seconds)", 0, 0),
    A::checked("backchannel_logout_uri", "Backchannel Logout URL", web_url),
    A::flag("backchannel_logout_session_required", "Backchannel Logout Session Required", false),
];

const SIGNING: &[A] = &[
    A::choice("publicKeyLocation", "Public key selector", &["x509", "jwks", "jwks_uri"], "jwks_uri"),
    A::checked("jwksUri", "Json Web Key URI", web_url),
    A::int("jwksCacheTimeout", "JWKs URI content cache timeout in ms", 0, 3_600_000),
    A::int("jwkStoreCacheMissCacheTime", "JWKs URI content cache miss cache time", 0, 60_000),
    A::checked("jwkSet", "Json Web Key", jwk_set),
    A::checked("clientJwtPublicKey", "Client JWT Bearer Public Key Certificate", pem),
    A::checked("idTokenPublicEncryptionKey", "Client ID Token Public Encryption Key", pem),
    A::choice(
        "tokenEndpointAuthSigningAlgorithm",
        "Token Endpoint Authentication Signing Algorithm",
        SIGNATURES_OF_CLIENTS,
        "RS256",
    ),
    A::choice("idTokenSignedResponseAlg", "ID Token Signing Algorithm", SIGNATURES_OF_CLIENTS, "RS256"),
    A::flag("idTokenEncryptionEnabled", "Enable ID Token Encryption", false),
    A::choice("idTokenEncryptionAlgorithm", "ID Token Encryption Algorithm", KEY_ENCRYPTION_OF_CLIENTS, "RSA-OAEP-256"),
    A::choice("idTokenEncryptionMethod", "ID Token Encryption Method", CONTENT_ENCRYPTION, "A128CBC-HS256"),
    A::choice("requestParameterSignedAlg", "Request parameter signing algorithm", SIGNATURES_OF_CLIENTS, ""),
    A::choice("requestParameterEncryptedAlg", "Request parameter encryption algorithm", KEY_ENCRYPTION_OF_CLIENTS, ""),
    A::choice(
        "requestParameterEncryptedEncryptionAlgorithm",
        "Request parameter encryption method",
        CONTENT_ENCRYPTION,
        "A128CBC-HS256",
    ),
    A::choice("userinfoResponseFormat", "User info response format", RESPONSE_FORMATS, "JSON"),
    A::choice("userinfoSignedResponseAlg", "User info signed response algorithm", SIGNATURES_OF_CLIENTS, ""),
    A::choice("userinfoEncryptedResponseAlg", "User info encrypted response algorithm", KEY_ENCRYPTION_OF_CLIENTS, ""),
    A::choice(
        "userinfoEncryptedResponseEncryptionAlgorithm",
        "User info encrypted response encryption algorithm",
        CONTENT_ENCRYPTION,
        "A128CBC-HS256",
    ),
    A::choice("tokenIntrospectionResponseFormat", "Token introspection response format", RESPONSE_FORMATS, "JSON"),
    A::choice(
        "tokenIntrospectionSignedResponseAlg",
        "Token introspection response signing algorithm",
        SIGNATURES_OF_CLIENTS,
        "RS256",
    ),
    A::choice(
        "tokenIntrospectionEncryptedResponseAlg",
        "Token introspection response encryption algorithm",
        KEY_ENCRYPTION_OF_CLIENTS,
        "RSA-OAEP-256",
    ),
    A::choice(
        "tokenIntrospectionEncryptedResponseEncryptionAlgorithm",
        "Token introspection encrypted response encryption algorithm",
        CONTENT_ENCRYPTION,
        "A128CBC-HS256",
    ),
    A::choice(
        "authorizationResponseSigningAlgorithm",
        "Authorization Response JWT signing algorithm",
        SIGNATURES_OF_CLIENTS,
        "RS256",
    ),
    A::choice(
        "authorizationResponseEncryptionAlgorithm",
        "Authorization Response JWT encryption algorithm",
        KEY_ENCRYPTION_OF_CLIENTS,
        "",
    ),
    A::choice(
        "authorizationResponseEncryptionMethod",
        "Authorization Response JWT encryption method",
        CONTENT_ENCRYPTION,
        "",
    ),
    A::text("mTLSSubjectDN", "mTLS Subject DN"),
    A::checked("mTLSTrustedCert", "mTLS Self-Signed Certificate", pem),
    A::flag("mTLSCertificateBoundAccessTokens", "Use Certificate-Bound Access Tokens", false),
    // Not attributes of AM, so they are shown only where they are set.
    A::text("tls_client_auth_san_dns", "mTLS Subject Alternative Name: Host"),
    A::text("tls_client_auth_san_uri", "mTLS Subject Alternative Name: URI"),
    A::text("tls_client_auth_san_ip", "mTLS Subject Alternative Name: Address"),
    A::text("tls_client_auth_san_email", "mTLS Subject Alternative Name: Mail"),
];

const OVERRIDES: &[A] = &[
    A::flag("providerOverridesEnabled", "Enable OAuth2 Provider Overrides", false),
    A::flag("statelessTokensEnabled", "Use Client-Based Access & Refresh Tokens", false),
    A::flag("tokenEncryptionEnabled", "Encrypt Client-Based Tokens", false),
    A::flag("issueRefreshToken", "Issue Refresh Tokens", true),
    A::flag("issueRefreshTokenOnRefreshedToken", "Issue Refresh Tokens on Refreshing Access Tokens", true),
    A::flag("usePolicyEngineForScope", "Use Policy Engine for Scope decisions", false),
    A::default_text("scopesPolicySet", "Scopes Policy Set", "oauth2Scopes"),
    A::flag("clientsCanSkipConsent", "Allow Clients to Skip Consent", false),
    A::flag("enableRemoteConsent", "Enable Remote Consent", false),
    A::text("remoteConsentServiceId", "Remote Consent Service ID"),
    A::flag("useForceAuthnForMaxAge", "Use Force Authentication for max_age", false),
    A::list("overrideableOIDCClaims", "Overrideable Id_Token Claims"),
    A::default_text("accessTokenMayActScript", "OAuth2 Access Token May Act Script", EMPTY),
    A::default_text("oidcMayActScript", "OIDC ID Token May Act Script", EMPTY),
    A::choice("accessTokenModificationPluginType", "Access Token Modification Plugin Type", BY_POLICY, "PROVIDER"),
    A::default_text("accessTokenModificationScript", "Access Token Modification Script", EMPTY),
    A::choice("oidcClaimsPluginType", "OIDC Claims Plugin Type", PLUGINS, "PROVIDER"),
    A::default_text("oidcClaimsScript", "OIDC Claims Script", EMPTY),
    A::choice("validateScopePluginType", "Scope Validation Plugin Type", BY_POLICY, "PROVIDER"),
    A::default_text(
        "validateScopeClass",
        "Scope Validation Plugin Implementation Class",
        "org.forgerock.oauth2.core.plugins.registry.DefaultScopeValidator",
    ),
    A::default_text("validateScopeScript", "Scope Validation Script", EMPTY),
    A::choice("evaluateScopePluginType", "Scope Evaluation Plugin Type", PLUGINS, "PROVIDER"),
    A::default_text(
        "evaluateScopeClass",
        "Scope Evaluation Plugin Implementation Class",
        "org.forgerock.oauth2.core.plugins.registry.DefaultScopeEvaluator",
    ),
    A::default_text("evaluateScopeScript", "Scope Evaluation Script", EMPTY),
    A::choice(
        "authorizeEndpointDataProviderPluginType",
        "Authorize Endpoint Data Provider Plugin Type",
        PLUGINS,
        "PROVIDER",
    ),
    A::default_text(
        "authorizeEndpointDataProviderClass",
        "Authorize Endpoint Data Provider Plugin Implementation Class",
        "org.forgerock.oauth2.core.plugins.registry.DefaultEndpointDataProvider",
    ),
    A::default_text("authorizeEndpointDataProviderScript", "Authorize Endpoint Data Provider Script", EMPTY),
    A::flag(
        "acceptAudienceParametersInTokenExchangeRequests",
        "Accept Audience Parameters in Token Exchange Requests",
        false,
    ),
];
