//! Attributes of OAuth 2.0 clients.

use super::values::{
    ANY_ALGORITHM, ATTESTED, AccessTokenProfile, AuthMethod, ClientPkce, ClientType, DeclaredType, DeliveryMode,
    Lifetime, METADATA_DOCUMENT, PROFILES, PluginType, Profile, Registrant, ResponseFormat, Status, SubjectType,
};
use crate::keycloak::{
    mapper::is_mapper,
    roles::{is_role, is_scope_entry},
};
use crate::settings::{
    checks::{CONTENT_ENCRYPTION, KEY_ENCRYPTION_OF_CLIENTS, SIGNATURES, SIGNATURES_OF_CLIENTS, response_type, scope},
    claim_mappings::is_claim_mapping,
    grant_type::{GrantType, GrantTypes},
    redirect_prefixes::is_prefix,
};
use quorate_app::{
    identity::{
        agent_secret::DECLARED_TYPE,
        party_keys::{PublicKeyConfig, has_no_private_key},
    },
    settings_group,
    state::{
        inheritance::CLIENT_STATUS,
        settings::{EMPTY, Form, Section, SettingsGroup},
    },
};
use quorate_base::text::uri::{document_url, https_url, link, redirect_uri, web_url};
use quorate_crest::schema::Schema;
use quorate_crypto::jose::jwe::KeyAlgorithm;
use std::sync::Arc;

/// REST schema of clients.
pub const SCHEMA: Schema = Schema {
    sections: &[
        CoreClientConfig::SECTION,
        AdvancedClientConfig::SECTION,
        OidcClientConfig::SECTION,
        SigningClientConfig::SECTION,
        UmaClientConfig::SECTION,
        Section { bare: true, ..OverrideConfig::SECTION },
    ],
    opaque: &[],
};

settings_group! {
    /// Status, secret, redirect URIs, scopes and lifetimes.
    pub struct CoreClientConfig(CLIENT_STATUS.0, "Core") {
        /// Group from which settings can be inherited.
        agentgroup: ()
            => "agentgroup", "Group", form(Form::Group);
        /// An inactive client cannot make requests. Changing the status invalidates its tokens.
        status: Status = "Active"
            => CLIENT_STATUS.1, "Status";
        /// Client secret. Changing it invalidates the client's tokens, unless the former secret has a lifetime.
        userpassword: ()
            => "userpassword", "Client secret", form(Form::Secret);
        /// In AM, refers to a client secret in a secret store. Not supported.
        secret_label_identifier: ()
            => "secretLabelIdentifier", "Secret Label Identifier", form(Form::Unset);
        /// A confidential client authenticates. A public client, such as a mobile app, cannot keep a secret.
        client_type: ClientType = "Confidential"
            => "clientType", "Client type";
        /// Accepts any port in loopback redirect URIs, as native apps require (RFC 8252).
        loopback_interface_redirection: bool = false
            => "loopbackInterfaceRedirection", "Allow wildcard ports in redirect URIs";
        /// URIs to which authorization responses may be sent.
        redirection_uris: Vec<Box<str>> = &[]
            => "redirectionUris", "Redirection URIs", check(redirect_uri);
        /// Scopes that the client may request, with optional texts for the consent page.
        scopes: Vec<Box<str>> = &[]
            => "scopes", "Scope(s)", check(scope);
        /// Scopes of a request that names none.
        default_scopes: Vec<Box<str>> = &[]
            => "defaultScopes", "Default Scope(s)", check(scope);
        /// Name on the consent page, if there is no display name.
        client_name: Vec<Box<str>> = &[]
            => "clientName", "Client Name";
        /// Time in which an authorization code must be redeemed; 0 uses the provider's value. Values above ten minutes
        /// are capped.
        authorization_code_lifetime: u64 = 0
            => "authorizationCodeLifetime", "Authorization Code Lifetime (seconds)";
        /// Lifetime of refresh tokens; -1 means that they do not expire, and 0 uses the provider's value.
        refresh_token_lifetime: Lifetime = 0
            => "refreshTokenLifetime", "Refresh Token Lifetime (seconds)";
        /// Lifetime of access tokens; 0 uses the provider's value.
        access_token_lifetime: u64 = 0
            => "accessTokenLifetime", "Access Token Lifetime (seconds)";
    }
}

settings_group! {
    /// Grants, authentication method and display texts. The attributes from `dynamicRegistration` on do not exist in
    /// AM, so they have no default and are shown only where they are set.
    pub struct AdvancedClientConfig("advancedOAuth2ClientConfig", "Advanced") {
        /// Name on the consent page, optionally one for each language.
        name: Vec<Box<str>> = &[]
            => "name", "Display name";
        /// Description on the consent page, optionally one for each language.
        descriptions: Vec<Box<str>> = &[]
            => "descriptions", "Display description";
        /// URLs from which the client's request objects may be fetched.
        request_uris: Vec<Box<str>> = &[]
            => "requestUris", "Request uris", check(document_url);
        /// Values of response_type that the client may use.
        response_types: Vec<Box<str>> = RESPONSE_TYPES
            => "responseTypes", "Response Types", check(response_type);
        /// Grant types that the client may use. The provider must also list them.
        grant_types: GrantTypes = &[GrantType::AuthorizationCode.name()]
            => "grantTypes", "Grant Types";
        /// Contacts of the people responsible for the client. For information only.
        contacts: Vec<Box<str>> = &[]
            => "contacts", "Contacts";
        /// Client authentication method.
        token_endpoint_auth_method: AuthMethod = "client_secret_basic"
            => "tokenEndpointAuthMethod", "Token Endpoint Authentication Method";
        /// URL whose host is the sector of pairwise subjects. Clients of one sector see the same subjects.
        sector_identifier_uri: Option<Box<str>>
            => "sectorIdentifierUri", "Sector Identifier URI", check(https_url);
        /// With pairwise, each sector sees a different subject for the same user.
        subject_type: SubjectType = "public"
            => "subjectType", "Subject Type";
        /// Registration access token. It is a bearer secret, so it is accepted but never stored.
        update_access_token: ()
            => "updateAccessToken", "Access Token";
        /// Home page of the client, linked on the consent page.
        client_uri: Vec<Box<str>> = &[]
            => "clientUri", "Client URI", check(link);
        /// URL of the client's logo.
        logo_uri: Vec<Box<str>> = &[]
            => "logoUri", "Logo URI", check(link),
            no_effect("pages load nothing from other servers; the service `pages` has logos of clients");
        /// Privacy policy of the client, linked on the consent page.
        policy_uri: Vec<Box<str>> = &[]
            => "policyUri", "Privacy Policy URI", check(link);
        /// Terms of service of the client, linked on the consent page.
        tos_uri: Vec<Box<str>> = &[]
            => "tosURI", "Terms of Service URI", check(link);
        /// Skips the consent page, if the provider allows that. Intended for first-party applications.
        is_consent_implied: bool = false
            => "isConsentImplied", "Implied consent";
        /// In AM, adds the issuer to authorization responses.
        mix_up_mitigation: bool = false
            => "mixUpMitigation", "OAuth 2.0 Mix-Up Mitigation enabled",
            no_effect("every authorization response names its issuer (RFC 9207)");
        /// Properties for scripts, in the form name=value.
        custom_properties: Vec<Box<str>> = &[]
            => "customProperties", "Custom Properties";
        /// Origins that may call the OAuth 2.0 endpoints from a browser (CORS).
        javascript_origins: Vec<Box<str>> = &[]
            => "javascriptOrigins", "JavaScript Origins";
        /// Identifier of the client software (RFC 7591). For information only.
        software_identity: Option<Box<str>>
            => "softwareIdentity", "Software Identity";
        /// Version of the client software (RFC 7591). For information only.
        software_version: Option<Box<str>>
            => "softwareVersion", "Software Version";
        /// Authentication level of exchanged tokens. It never exceeds that of the subject token.
        token_exchange_auth_level: u64 = 0
            => "tokenExchangeAuthLevel", "Token Exchange Auth Level";
        /// Resource servers that the client may name as the audience of its tokens.
        allowed_resource_server_audience_values: Vec<Arc<str>> = &[]
            => "allowedResourceServerAudienceValues", "Allowed Resource Server Audience Values";
        /// Time for which a rotated refresh token is still accepted; 0 uses the provider's value. Values above 120 are
        /// capped.
        refresh_token_grace_period: u64 = 0
            => "refreshTokenGracePeriod", "Refresh Token Grace Period (seconds)";
        /// Requires the client to push its authorization requests (RFC 9126).
        require_pushed_authorization_requests: bool = false
            => "require_pushed_authorization_requests", "Require Pushed Authorization Requests";
        /// How the client registered itself. With open or metadataDocument, it had no access token and counts as
        /// unverified.
        dynamic_registration: Option<Registrant>
            => "dynamicRegistration", "Dynamic Registration",
            one_of(&[Registrant::Anyone.name(), ATTESTED, Registrant::Authorized.name(), METADATA_DOCUMENT]);
        /// Clients that may exchange the tokens of this client (RFC 8693).
        may_act_clients: Vec<Box<str>>
            => "mayActClients", "Clients That May Exchange Its Tokens";
        /// Actors for which those clients may exchange the tokens: the field sub of the claim may_act.
        may_act_subjects: Vec<Box<str>>
            => "mayActSubjects", "Subjects For Whom They May Act";
        /// Policy set that decides who may exchange the tokens of this client.
        may_act_policy_set: Option<Box<str>>
            => "mayActPolicySet", "Policy Set That Says Who May Act";
        /// Lets an exchanged token have scopes that the subject token lacks.
        token_exchange_widens_scope: bool
            => "tokenExchangeWidensScope", "Token Exchange May Widen The Scope", stored_as_string();
        /// Lets an exchanged token outlive the subject token.
        token_exchange_outlives_subject: bool
            => "tokenExchangeOutlivesSubject", "Exchanged Tokens Outlive The Subject's Token", stored_as_string();
        /// FAPI profile to enforce. If provider and client both have one, the stricter applies. Each error names the
        /// violated rule.
        security_profile: Option<Profile>
            => "securityProfile", "Security Profile", one_of(PROFILES);
        /// Requires the client to sign its authorization requests (RFC 9101).
        require_signed_request_object: bool
            => "require_signed_request_object", "Require Signed Authorization Requests", stored_as_string();
        /// Values of response_mode that the client may use. If the list is empty, all are allowed.
        response_modes: Vec<Box<str>>
            => "response_modes", "Response Modes";
        /// With rfc9068, client-based access tokens have the claims and the type of that RFC. With keycloak, tokens have
        /// Keycloak's form, and the claims of protocolMappers.
        access_token_profile: Option<AccessTokenProfile>
            => "accessTokenProfile", "Form Of Client-Based Access Tokens";
        /// Types that a request may use in authorization_details (RFC 9396).
        authorization_details_types: Vec<Box<str>>
            => "authorization_details_types", "Types Of Authorization Details";
        /// Time for which the previous secret is still accepted after a change. Values above 90 days are capped.
        former_secret_lifetime: u64
            => "formerSecretLifetime", "Former Secret Lifetime (seconds)";
        /// CIBA delivery mode: the client polls for its tokens, is notified when they are ready, or receives them. If
        /// unset, it polls.
        backchannel_token_delivery_mode: Option<DeliveryMode>
            => "backchannel_token_delivery_mode", "Backchannel Token Delivery Mode";
        /// URL that receives CIBA notifications in the modes ping and push.
        backchannel_client_notification_endpoint: Option<Box<str>>
            => "backchannel_client_notification_endpoint", "Backchannel Notification URL", check(web_url);
        /// Algorithm with which the client signs backchannel requests. If unset, the provider's list applies.
        backchannel_authentication_request_signing_alg: Option<Box<str>>
            => "backchannel_authentication_request_signing_alg", "Backchannel Request Signing Algorithm",
            one_of(SIGNATURES);
        /// Accepts unsigned backchannel requests, if no signing algorithm is set.
        backchannel_unsigned_requests: bool
            => "backchannel_unsigned_requests", "Backchannel Requests May Be Unsigned", stored_as_string();
        /// Requires a DPoP proof for each token request, and binds the tokens to its key (RFC 9449).
        dpop_bound_access_tokens: bool
            => "dpop_bound_access_tokens", "Access Tokens Need A Proof Of The Key (DPoP)", stored_as_string();
        /// Requires a server nonce in DPoP proofs, so that they cannot be created in advance (RFC 9449).
        dpop_nonce_required: bool
            => "dpop_nonce_required", "Proofs Of The Key Need A Nonce", stored_as_string();
        /// Allows a token exchange without an actor token, even if the subject token names actors.
        token_exchange_needs_no_actor: bool
            => "tokenExchangeNeedsNoActor", "Token Exchange Needs No Actor Token", stored_as_string();
        /// With required, the client must use PKCE. With optional, it need not, unless the provider requires PKCE of all
        /// clients. If unset, the provider's rule applies.
        pkce: Option<ClientPkce>
            => "pkce", "PKCE";
        /// Replaces refreshTokenLifetime for grants with the scope offline_access.
        offline_refresh_token_lifetime: u64
            => "offlineRefreshTokenLifetime", "Offline Refresh Token Lifetime (seconds)";
        /// Replaces the provider's maxGrantLifetime for grants with the scope offline_access.
        offline_max_grant_lifetime: u64
            => "offlineMaxGrantLifetime", "Maximum Lifetime Of Offline Grants (seconds)";
        /// URLs that end with a slash, such as `https://shop.example.com/app/`. Each page below them may receive a code, if
        /// the request uses PKCE. Less safe than exact redirect URIs. No effect with FAPI, or for a self-registered client.
        redirect_uri_prefixes: Vec<Box<str>>
            => "redirectUriPrefixes", "Redirect URI Prefixes (URLs that end with a slash)", check(is_prefix);
        /// Like redirectUriPrefixes, for the page to which users return after logout.
        post_logout_uri_prefixes: Vec<Box<str>>
            => "postLogoutUriPrefixes", "Post Logout URI Prefixes (URLs that end with a slash)", check(is_prefix);
        /// A refresh extends the refresh token instead of replacing it. No effect with FAPI, or for a public client.
        reusable_refresh_tokens: bool
            => "reusableRefreshTokens", "Reusable Refresh Tokens";
        /// The type of a file. With it, the file states all credentials, and token responses spell scopes as they were
        /// requested.
        declared_type: Option<DeclaredType>
            => DECLARED_TYPE.1, "Declared Type";
    }
}

settings_group! {
    /// OpenID Connect.
    pub struct OidcClientConfig("coreOpenIDClientConfig", "OpenID Connect") {
        /// Texts for claims on the consent page.
        claims: Vec<Box<str>> = &[]
            => "claims", "Claim(s)";
        /// Claims from user attributes, such as `department=departmentNumber`. `roles[]=custom-roles` gives a list. A
        /// vertical bar and some of `id_token`, `userinfo` and `access_token` limit where a claim appears.
        claim_mappings: Vec<Box<str>> = &[]
            => "claimMappings", "Claim Mappings (claim=attribute)", check(is_claim_mapping);
        /// Groups whose members may sign in and use their tokens, also through subgroups. Empty allows all users.
        allowed_groups: Vec<Box<str>> = &[]
            => "allowedGroups", "Allowed Groups";
        /// Groups that give the values of the claim roles: `GROUP=ROLE`, `GROUP` for its name, or `PREFIX*` for the rest of
        /// the name of each group that starts so. An entry can end with places, as in claimMappings.
        role_groups: Vec<Box<str>> = &[]
            => "roleGroups", "Roles from Groups";
        /// Groups that give the values of the claim groups, in the form of roleGroups. Only direct memberships count. If
        /// the list is empty, the claim has the names of all groups of the user.
        claim_groups: Vec<Box<str>> = &[]
            => "claimGroups", "Groups in the Claim";
        /// ID tokens contain the claims of the granted scopes, such as email, and not only the userinfo response.
        scope_claims_in_id_token: bool = false
            => "scopeClaimsInIdToken", "Scope Claims in ID Tokens";
        /// URIs to which users may be redirected after logout.
        post_logout_redirect_uri: Vec<Box<str>> = &[]
            => "postLogoutRedirectUri", "Post Logout Redirect URIs", check(redirect_uri);
        /// URL whose origin may use the check session iframe.
        client_session_uri: Option<Box<str>>
            => "clientSessionUri", "Client Session URI", check(document_url);
        /// Value of max_age for requests without one, in seconds. It applies only if it is enabled.
        default_max_age: u64 = 600
            => "defaultMaxAge", "Default Max Age", min(1);
        /// Enables the default max age.
        default_max_age_enabled: bool = false
            => "defaultMaxAgeEnabled", "Default Max Age Enabled";
        /// Values of acr_values for requests without any.
        default_acr_values: Vec<Box<str>> = &[]
            => "defaultAcrValues", "Default ACR values";
        /// Classes of which a user's login must have one, in every grant and whatever the request says. Empty accepts
        /// any login.
        accepted_acr_values: Vec<Box<str>> = &[]
            => "acceptedAcrValues", "Accepted ACR values";
        /// Lifetime of ID tokens; 0 uses the provider's value.
        jwt_token_lifetime: u64 = 0
            => "jwtTokenLifetime", "OpenID Connect JWT Token Lifetime (seconds)";
        /// URL that receives a logout token when a user's session ends.
        backchannel_logout_uri: Option<Box<str>>
            => "backchannel_logout_uri", "Backchannel Logout URL", check(web_url);
        /// The client requires the claim sid in logout tokens.
        backchannel_logout_session_required: bool = false
            => "backchannel_logout_session_required", "Backchannel Logout Session Required";
        /// With the token profile keycloak: the claims, such as `realm_access.roles[]=realmRoles|access_token`.
        protocol_mappers: Vec<Box<str>>
            => "protocolMappers", "Protocol Mappers (claim=source)", check(is_mapper);
        /// With the token profile keycloak: the roles of a user that its tokens may have, such as `role/editor`, `role/*`,
        /// `client-role/shop/*` or `client-role/*`. Empty allows none.
        role_scope: Vec<Box<str>>
            => "roleScope", "Role Scope", check(is_scope_entry);
        /// With the token profile keycloak: roles in the tokens of every user, such as `client-role/account/view-profile`.
        fixed_roles: Vec<Box<str>>
            => "fixedRoles", "Roles Of Every User", check(is_role);
        /// With the token profile keycloak: roles in the client's own tokens, such as `role/reader`.
        service_account_roles: Vec<Box<str>>
            => "serviceAccountRoles", "Service Account Roles", check(is_role);
        /// The claim sub in the client's own tokens. Set it to keep the subject of a deleted client with the same ID. Any other
        /// value needs the token profile keycloak, and is not used for declared APIs. It is reserved for the client, and
        /// cannot be inherited.
        service_account_subject: Option<Box<str>>
            => "serviceAccountSubject", "Service Account Subject";
        /// With the token profile keycloak: scopes whose mappers apply, but which access tokens do not have.
        hidden_scopes: Vec<Box<str>>
            => "hiddenScopes", "Hidden Scopes", check(scope);
        /// With the token profile keycloak: an access token to which no mapper adds an audience has no claim aud.
        omit_default_audience: bool
            => "omitDefaultAudience", "Omit The Default Audience";
    }
}

settings_group! {
    /// Keys, certificates and algorithms. The subject alternative names do not exist in AM.
    pub struct SigningClientConfig(PublicKeyConfig::SECTION.name, PublicKeyConfig::SECTION.title) {
        ..keys: PublicKeyConfig;
        /// Algorithm with which the client signs client assertions. With any, the provider's list applies.
        token_endpoint_auth_signing_algorithm: Option<Box<str>> = "RS256"
            => "tokenEndpointAuthSigningAlgorithm", "Token Endpoint Authentication Signing Algorithm",
            one_of(&ASSERTION_SIGNATURES);
        /// Signing algorithm of ID tokens.
        id_token_signed_response_alg: Box<str> = "RS256"
            => "idTokenSignedResponseAlg", "ID Token Signing Algorithm", one_of(SIGNATURES_OF_CLIENTS);
        /// Encrypts ID tokens, so that only the client can read them.
        id_token_encryption_enabled: bool = false
            => "idTokenEncryptionEnabled", "Enable ID Token Encryption";
        /// Key encryption algorithm of ID tokens.
        id_token_encryption_algorithm: Box<str> = "RSA-OAEP-256"
            => "idTokenEncryptionAlgorithm", "ID Token Encryption Algorithm", one_of(KEY_ENCRYPTION_OF_CLIENTS),
            effective_if(encrypts_responses, UNLISTED_FOR_RESPONSES);
        /// Content encryption algorithm of ID tokens.
        id_token_encryption_method: Box<str> = "A128CBC-HS256"
            => "idTokenEncryptionMethod", "ID Token Encryption Method", one_of(CONTENT_ENCRYPTION);
        /// Algorithm with which the client signs request objects. If unset, the provider's list applies.
        request_parameter_signed_alg: Option<Box<str>>
            => "requestParameterSignedAlg", "Request parameter signing algorithm", one_of(SIGNATURES_OF_CLIENTS);
        /// Key encryption algorithm that the client registered for request objects. Only the provider's list is
        /// enforced.
        request_parameter_encrypted_alg: Option<Box<str>>
            => "requestParameterEncryptedAlg", "Request parameter encryption algorithm",
            one_of(KEY_ENCRYPTION_OF_CLIENTS), effective_if(is_key_encryption, UNLISTED_FOR_REQUESTS);
        /// Content encryption algorithm that the client registered for request objects. Only the provider's list is
        /// enforced.
        request_parameter_encrypted_encryption_algorithm: Box<str> = "A128CBC-HS256"
            => "requestParameterEncryptedEncryptionAlgorithm", "Request parameter encryption method",
            one_of(CONTENT_ENCRYPTION);
        /// Format of userinfo responses.
        userinfo_response_format: ResponseFormat = "JSON"
            => "userinfoResponseFormat", "User info response format";
        /// Signing algorithm of userinfo responses. If unset, that of ID tokens is used.
        userinfo_signed_response_alg: Option<Box<str>>
            => "userinfoSignedResponseAlg", "User info signed response algorithm", one_of(SIGNATURES_OF_CLIENTS);
        /// Key encryption algorithm of userinfo responses. If unset, RSA-OAEP-256 is used.
        userinfo_encrypted_response_alg: Option<Box<str>>
            => "userinfoEncryptedResponseAlg", "User info encrypted response algorithm",
            one_of(KEY_ENCRYPTION_OF_CLIENTS), effective_if(encrypts_responses, UNLISTED_FOR_RESPONSES);
        /// Content encryption algorithm of userinfo responses.
        userinfo_encrypted_response_encryption_algorithm: Box<str> = "A128CBC-HS256"
            => "userinfoEncryptedResponseEncryptionAlgorithm", "User info encrypted response encryption algorithm",
            one_of(CONTENT_ENCRYPTION);
        /// Format of introspection responses (RFC 9701).
        token_introspection_response_format: ResponseFormat = "JSON"
            => "tokenIntrospectionResponseFormat", "Token introspection response format";
        /// Signing algorithm of introspection responses.
        token_introspection_signed_response_alg: Box<str> = "RS256"
            => "tokenIntrospectionSignedResponseAlg", "Token introspection response signing algorithm",
            one_of(SIGNATURES_OF_CLIENTS);
        /// Key encryption algorithm of introspection responses.
        token_introspection_encrypted_response_alg: Box<str> = "RSA-OAEP-256"
            => "tokenIntrospectionEncryptedResponseAlg", "Token introspection response encryption algorithm",
            one_of(KEY_ENCRYPTION_OF_CLIENTS), effective_if(encrypts_responses, UNLISTED_FOR_RESPONSES);
        /// Content encryption algorithm of introspection responses.
        token_introspection_encrypted_response_encryption_algorithm: Box<str> = "A128CBC-HS256"
            => "tokenIntrospectionEncryptedResponseEncryptionAlgorithm",
            "Token introspection encrypted response encryption algorithm", one_of(CONTENT_ENCRYPTION);
        /// Signing algorithm of authorization responses that the client requests as JWTs (JARM).
        authorization_response_signing_algorithm: Box<str> = "RS256"
            => "authorizationResponseSigningAlgorithm", "Authorization Response JWT signing algorithm",
            one_of(SIGNATURES_OF_CLIENTS);
        /// Key encryption algorithm of JARM responses. If unset, they are not encrypted.
        authorization_response_encryption_algorithm: Option<Box<str>>
            => "authorizationResponseEncryptionAlgorithm", "Authorization Response JWT encryption algorithm",
            one_of(KEY_ENCRYPTION_OF_CLIENTS), effective_if(encrypts_responses, UNLISTED_FOR_RESPONSES);
        /// Content encryption algorithm of JARM responses. If unset, A128CBC-HS256 is used.
        authorization_response_encryption_method: Option<Box<str>>
            => "authorizationResponseEncryptionMethod", "Authorization Response JWT encryption method",
            one_of(CONTENT_ENCRYPTION);
        /// Subject that the client certificate must have, for tls_client_auth.
        mtls_subject_dn: Option<Box<str>>
            => "mTLSSubjectDN", "mTLS Subject DN";
        /// Certificate in PEM format that the client must present, for self_signed_tls_client_auth.
        mtls_trusted_cert: Option<Box<str>>
            => "mTLSTrustedCert", "mTLS Self-Signed Certificate", check(has_no_private_key);
        /// Binds access tokens to the client certificate (RFC 8705).
        mtls_certificate_bound_access_tokens: bool = false
            => "mTLSCertificateBoundAccessTokens", "Use Certificate-Bound Access Tokens";
        /// DNS name that the client certificate must have as a subject alternative name, for tls_client_auth.
        tls_client_auth_san_dns: Option<Box<str>>
            => "tls_client_auth_san_dns", "mTLS Subject Alternative Name: Host";
        /// URI that the client certificate must have as a subject alternative name, for tls_client_auth.
        tls_client_auth_san_uri: Option<Box<str>>
            => "tls_client_auth_san_uri", "mTLS Subject Alternative Name: URI";
        /// IP address that the client certificate must have as a subject alternative name, for tls_client_auth.
        tls_client_auth_san_ip: Option<Box<str>>
            => "tls_client_auth_san_ip", "mTLS Subject Alternative Name: Address";
        /// Email address that the client certificate must have as a subject alternative name, for tls_client_auth.
        tls_client_auth_san_email: Option<Box<str>>
            => "tls_client_auth_san_email", "mTLS Subject Alternative Name: Mail";
    }
}

settings_group! {
    /// User-Managed Access.
    pub struct UmaClientConfig("coreUmaClientConfig", "UMA") {
        /// URIs to which a requesting party may be redirected after claims gathering.
        claims_redirection_uris: Vec<Box<str>> = &[]
            => "claimsRedirectionUris", "Claims Redirection URIs";
    }
}

settings_group! {
    /// Settings that replace the provider's.
    pub struct OverrideConfig("overrideOAuth2ClientConfig", "OAuth2 Provider Overrides") {
        /// Lets the settings of this section replace the provider's. Those that are not set keep the provider's value.
        provider_overrides_enabled: bool = false
            => "providerOverridesEnabled", "Enable OAuth2 Provider Overrides";
        /// Issues client-based tokens: JWTs that APIs can verify themselves. Only introspection shows that one was
        /// revoked.
        stateless_tokens_enabled: Option<bool>
            => "statelessTokensEnabled", "Use Client-Based Access & Refresh Tokens", inherited();
        /// Encrypts client-based tokens, so that APIs must introspect them.
        token_encryption_enabled: Option<bool>
            => "tokenEncryptionEnabled", "Encrypt Client-Based Tokens", inherited();
        /// Issues refresh tokens to clients that have the grant type refresh_token.
        issue_refresh_token: Option<bool>
            => "issueRefreshToken", "Issue Refresh Tokens", inherited();
        /// Rotates refresh tokens: each use replaces the token.
        issue_refresh_token_on_refreshed_token: Option<bool>
            => "issueRefreshTokenOnRefreshedToken", "Issue Refresh Tokens on Refreshing Access Tokens", inherited();
        /// Lets policies grant or deny each requested scope.
        use_policy_engine_for_scope: Option<bool>
            => "usePolicyEngineForScope", "Use Policy Engine for Scope decisions", inherited();
        /// Policy set that decides on scopes, if the policy engine is used for them.
        scopes_policy_set: Option<Arc<str>>
            => "scopesPolicySet", "Scopes Policy Set", inherited();
        /// Lets clients with implied consent skip the consent page.
        clients_can_skip_consent: Option<bool>
            => "clientsCanSkipConsent", "Allow Clients to Skip Consent", inherited();
        /// Uses a remote consent service instead of the consent page.
        enable_remote_consent: Option<bool>
            => "enableRemoteConsent", "Enable Remote Consent", inherited();
        /// Remote consent agent that represents the service.
        remote_consent_service_id: Option<Box<str>>
            => "remoteConsentServiceId", "Remote Consent Service ID", inherited();
        /// In AM, reauthenticates in the existing session for max_age.
        use_force_authn_for_max_age: bool = false
            => "useForceAuthnForMaxAge", "Use Force Authentication for max_age",
            no_effect("`max_age` always asks for a new session");
        /// Standard claims of ID tokens that the claims script may replace.
        overrideable_oidc_claims: Vec<Box<str>>
            => "overrideableOIDCClaims", "Overrideable Id_Token Claims", inherited();
        /// Script that sets the claim may_act of access tokens, which says who may exchange them.
        access_token_may_act_script: Option<Arc<str>>
            => "accessTokenMayActScript", "OAuth2 Access Token May Act Script", inherited();
        /// Script that sets the claim may_act of ID tokens, which says who may exchange them.
        oidc_may_act_script: Option<Arc<str>>
            => "oidcMayActScript", "OIDC ID Token May Act Script", inherited();
        /// SCRIPTED runs a script on each new access token. POLICY derives its audience from the scopes that policies
        /// grant. PROVIDER uses the provider's plugin.
        access_token_modification_plugin_type: Option<PluginType> = "PROVIDER"
            => "accessTokenModificationPluginType", "Access Token Modification Plugin Type";
        /// Script that can modify each new access token, if the plugin type is SCRIPTED.
        access_token_modification_script: Option<Arc<str>> = EMPTY
            => "accessTokenModificationScript", "Access Token Modification Script";
        /// SCRIPTED lets a script compute the claims about users.
        oidc_claims_plugin_type: Option<PluginType> = "PROVIDER"
            => "oidcClaimsPluginType", "OIDC Claims Plugin Type", one_of(PLUGINS);
        /// Script that computes the claims of ID tokens and userinfo responses, if the plugin type is SCRIPTED.
        oidc_claims_script: Option<Arc<str>> = EMPTY
            => "oidcClaimsScript", "OIDC Claims Script";
        /// SCRIPTED lets a script validate the requested scopes. POLICY lets policies decide on scopes such as
        /// api://stock/read. PROVIDER uses the provider's plugin.
        validate_scope_plugin_type: Option<PluginType> = "PROVIDER"
            => "validateScopePluginType", "Scope Validation Plugin Type";
        /// With the plugin type JAVA, AM's own classes select the built-in behavior. Any other class makes token
        /// requests fail.
        validate_scope_class: Option<Box<str>> = "org.forgerock.oauth2.core.plugins.registry.DefaultScopeValidator"
            => "validateScopeClass", "Scope Validation Plugin Implementation Class";
        /// Script that validates the requested scopes, if the plugin type is SCRIPTED.
        validate_scope_script: Option<Arc<str>> = EMPTY
            => "validateScopeScript", "Scope Validation Script";
        /// SCRIPTED lets a script add fields to tokeninfo responses.
        evaluate_scope_plugin_type: Option<PluginType> = "PROVIDER"
            => "evaluateScopePluginType", "Scope Evaluation Plugin Type", one_of(PLUGINS);
        /// Java class that evaluates scopes in AM.
        evaluate_scope_class: Box<str> = "org.forgerock.oauth2.core.plugins.registry.DefaultScopeEvaluator"
            => "evaluateScopeClass", "Scope Evaluation Plugin Implementation Class", no_effect(NO_CLASSES);
        /// Script that adds fields to tokeninfo responses, if the plugin type is SCRIPTED.
        evaluate_scope_script: Option<Arc<str>> = EMPTY
            => "evaluateScopeScript", "Scope Evaluation Script";
        /// SCRIPTED lets a script add parameters to authorization responses.
        authorize_endpoint_data_provider_plugin_type: Option<PluginType> = "PROVIDER"
            => "authorizeEndpointDataProviderPluginType", "Authorize Endpoint Data Provider Plugin Type",
            one_of(PLUGINS);
        /// Java class that adds parameters to authorization responses in AM.
        authorize_endpoint_data_provider_class: Box<str>
            = "org.forgerock.oauth2.core.plugins.registry.DefaultEndpointDataProvider"
            => "authorizeEndpointDataProviderClass", "Authorize Endpoint Data Provider Plugin Implementation Class",
            no_effect(NO_CLASSES);
        /// Script that adds parameters to authorization responses, if the plugin type is SCRIPTED.
        authorize_endpoint_data_provider_script: Option<Arc<str>> = EMPTY
            => "authorizeEndpointDataProviderScript", "Authorize Endpoint Data Provider Script";
        /// Lets a token exchange name the audience of the new token.
        accept_audience_parameters_in_token_exchange_requests: Option<bool>
            => "acceptAudienceParametersInTokenExchangeRequests",
            "Accept Audience Parameters in Token Exchange Requests", inherited();
    }
}

const NO_CLASSES: &str = "the server loads no Java classes; scripts can do it";
const UNLISTED_FOR_RESPONSES: &str = "responses are encrypted only with the algorithms that metadata lists";
const UNLISTED_FOR_REQUESTS: &str = "requests can be encrypted only with the algorithms that metadata lists";

/// [`SIGNATURES_OF_CLIENTS`], followed by [`ANY_ALGORITHM`].
const ASSERTION_SIGNATURES: [&str; SIGNATURES_OF_CLIENTS.len() + 1] = {
    let mut all = [ANY_ALGORITHM; SIGNATURES_OF_CLIENTS.len() + 1];
    all.split_at_mut(SIGNATURES_OF_CLIENTS.len()).0.copy_from_slice(SIGNATURES_OF_CLIENTS);
    all
};

/// Plugin types of the plugin points that policies cannot serve.
const PLUGINS: &[&str] = &[PluginType::Provider.name(), PluginType::Scripted.name(), PluginType::Java.name()];

/// Response types that a client may request unless its profile lists others, supported or not.
const RESPONSE_TYPES: &[&str] = &[
    "code",
    "token",
    "id_token",
    "code token",
    "token id_token",
    "code id_token",
    "code token id_token",
    "device_code",
    "device_code id_token",
];

/// Whether the server supports this key encryption algorithm.
fn is_key_encryption(name: &str) -> bool {
    KeyAlgorithm::NAMES.contains(&name)
}

/// Also accepts `RSA1_5`, which AM writes for clients that encrypt nothing.
fn encrypts_responses(name: &str) -> bool {
    is_key_encryption(name) || name == "RSA1_5"
}
