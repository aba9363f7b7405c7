//! What the import knows of an export: each name that is converted, reported in its own words, or known to restrict
//! nothing. Any other name may be a restriction, even if its value is `false`, so the report has it.

use super::{
    export::Export,
    types::{REALM_NUMBERS, is_listed},
};
use crate::users::json::{list, text};
use serde_json::Value;
use std::collections::BTreeSet;

/// The known members of a kind of object, as words for [`is_listed`].
struct Known {
    /// Those that may have any value.
    always: &'static [&'static str],
    /// Features that restrict nothing while they are off.
    if_off: &'static str,
    /// Pairs `NAME=VALUE`, separated by commas, that ask for no more than is done here.
    values: &'static str,
}

const REALM: Known = Known {
    always: &[
        REALM_NUMBERS,
        // Converted, or reported with the user, client or task that they affect.
        "enabled roles loginWithEmailAllowed revokeRefreshToken offlineSessionMaxLifespanEnabled permanentLockout \
         bruteForceStrategy minimumQuickLoginWaitSeconds waitIncrementSeconds quickLoginCheckMilliSeconds browserFlow \
         directGrantFlow clientAuthenticationFlow authenticationFlows authenticatorConfig requiredActions clientScopes \
         defaultDefaultClientScopes defaultOptionalClientScopes scopeMappings clientScopeMappings attributes components \
         clientPolicies clientProfiles identityProviders identityProviderMappers sslRequired smtpServer passwordPolicy \
         bruteForceProtected verifyEmail registrationAllowed resetPasswordAllowed",
        // They describe Keycloak itself, its own tokens and pages, or features that the import does not turn on.
        "id keycloakVersion notBefore privateKey publicKey defaultRole defaultRoles requiredCredentials eventsListeners \
         browserSecurityHeaders accessTokenLifespanForImplicitFlow actionTokenGeneratedByAdminLifespan \
         dockerAuthenticationFlow otpSupportedApplications otpPolicyInitialCounter webAuthnPolicyRpEntityName \
         webAuthnPolicySignatureAlgorithms",
    ],
    if_off: "refreshTokenMaxReuse ssoSessionIdleTimeoutRememberMe ssoSessionMaxLifespanRememberMe rememberMe \
        registrationEmailAsUsername duplicateEmailsAllowed editUsernameAllowed otpPolicyCodeReusable \
        otpPolicyLookAheadWindow webAuthnPolicyCreateTimeout webAuthnPolicyAvoidSameAuthenticatorRegister \
        webAuthnPolicyPasskeysEnabled eventsEnabled eventsExpiration adminEventsEnabled adminEventsDetailsEnabled \
        internationalizationEnabled userManagedAccessAllowed maxTemporaryLockouts organizationsEnabled \
        verifiableCredentialsEnabled adminPermissionsEnabled",
    // Flows of features that are off are reviewed with those features.
    values: "defaultSignatureAlgorithm=RS256, otpPolicyType=totp, otpPolicyAlgorithm=HmacSHA1, otpPolicyDigits=6, \
        otpPolicyPeriod=30, otpPolicyLookAheadWindow=1, webAuthnPolicyAttestationConveyancePreference=not specified, \
        webAuthnPolicyAuthenticatorAttachment=not specified, webAuthnPolicyRequireResidentKey=not specified, \
        webAuthnPolicyUserVerificationRequirement=not specified, registrationFlow=registration, \
        resetCredentialsFlow=reset credentials, firstBrokerLoginFlow=first broker login",
};

const REALM_ATTRIBUTES: Known = Known {
    always: &[
        REALM_NUMBERS,
        "actionTokenGeneratedByUserLifespan.* cibaBackchannelTokenDeliveryMode cibaExpiresIn cibaInterval \
         cibaAuthRequestedUserHint realmReusableOtpCode frontendUrl shortVerificationUri userProfileEnabled darkMode \
         adminEventsExpiration _browser_header.* saml.signature.algorithm CreateDefaultClientScopes",
    ],
    if_off: "organizationsEnabled verifiableCredentialsEnabled adminPermissionsEnabled acr.loa.map",
    values: "",
};

const COMPONENTS: Known = Known {
    always: &["org.keycloak.keys.KeyProvider org.keycloak.storage.UserStorageProvider \
        org.keycloak.userprofile.UserProfileProvider \
        org.keycloak.services.clientregistration.policy.ClientRegistrationPolicy"],
    if_off: "",
    values: "",
};

const CLIENT: Known = Known {
    always: &[
        "clientId name description enabled protocol secret clientAuthenticatorType publicClient bearerOnly rootUrl \
         redirectUris webOrigins consentRequired standardFlowEnabled directAccessGrantsEnabled serviceAccountsEnabled \
         fullScopeAllowed defaultClientScopes optionalClientScopes protocolMappers authenticationFlowBindingOverrides \
         attributes",
        "id baseUrl adminUrl alwaysDisplayInConsole notBefore frontchannelLogout nodeReRegistrationTimeout \
         registeredNodes registrationAccessToken defaultRoles access",
    ],
    if_off: "implicitFlowEnabled authorizationServicesEnabled surrogateAuthRequired",
    values: "",
};

const CLIENT_ATTRIBUTES: Known = Known {
    always: &[
        "access.token.lifespan client.session.idle.timeout client.session.max.lifespan \
         client.offline.session.idle.timeout client.offline.session.max.lifespan client.secret.expiration.time \
         backchannel.logout.url backchannel.logout.session.required post.logout.redirect.uris \
         oauth2.device.authorization.grant.enabled oauth2.device.code.lifespan oauth2.device.polling.interval \
         use.refresh.tokens pkce.code.challenge.method dpop.bound.access.tokens require.pushed.authorization.requests \
         user.info.response.signature.alg id.token.signed.response.alg jwks.url use.jwks.url \
         client.use.lightweight.access.token.enabled",
        "client.secret.creation.time client.secret.rotated client.secret.rotated.* realm_client saml.* saml_* \
         frontchannel.logout.session.required display.on.consent.screen",
    ],
    if_off: "oidc.ciba.grant.enabled standard.token.exchange.enabled oauth2.jwt.authorization.grant.enabled \
        backchannel.logout.revoke.offline.tokens client_credentials.use_refresh_token id.token.as.detached.signature \
        tls.client.certificate.bound.access.tokens exclude.session.state.from.auth.response acr.loa.map \
        exclude.issuer.from.auth.response token.response.type.bearer.lower-case access.token.header.type.rfc9068 \
        client.introspection.response.allow.jwt.claim.enabled x509.allow.regex.pattern.comparison minimum.acr.value \
        logout.confirmation.enabled",
    values: "request.object.required=not required, request.object.signature.alg=any, \
        request.object.encryption.alg=any, request.object.encryption.enc=any, access.token.signed.response.alg=RS256",
};

const MAPPER: Known = Known {
    always: &["claim.name claim.value jsonType.label multivalued aggregate.attrs full.path role user.attribute \
        user.attribute.* user.session.note usermodel.* included.client.audience included.custom.audience id.token.claim \
        access.token.claim userinfo.token.claim introspection.token.claim lightweight.claim"],
    if_off: "access.tokenResponse.claim",
    values: "",
};

/// Settings of a realm that are not imported, and that no application notices: they concern pages, events and credentials.
const INVISIBLE_TO_APPLICATIONS: &str = "displayName* loginTheme accountTheme adminTheme emailTheme localizationTexts \
    internationalizationEnabled supportedLocales defaultLocale events* enabledEventTypes adminEvents* adminPermissions* \
    otpPolicy* webAuthnPolicy* rememberMe editUsernameAllowed registrationEmailAsUsername maxTemporaryLockouts \
    maxSecondaryAuthFailures scimApiEnabled";

/// Authenticators, each with the known keys of its configuration.
const AUTHENTICATORS: [(&str, &str); 11] = [
    // Those that `flows` evaluates.
    (
        "auth-cookie auth-spnego organization auth-username-password-form auth-password-form auth-username-form \
         basic-auth basic-auth-otp http-basic-authenticator direct-grant-validate-username \
         direct-grant-validate-password direct-grant-validate-otp auth-otp-form auth-recovery-authn-code-form \
         webauthn-authenticator webauthn-authenticator-passwordless auth-x509-client-username-form \
         direct-grant-auth-x509-username allow-access-authenticator user-session-limits conditional-user-configured \
         client-secret client-jwt client-secret-jwt client-x509",
        "",
    ),
    ("deny-access-authenticator", "denyErrorMessage"),
    ("identity-provider-redirector", "defaultProvider"),
    (
        "auth-conditional-otp-form",
        "otpControlAttribute skipOtpRole forceOtpRole noOtpRequiredForHeaderPattern forceOtpForHeaderPattern \
         defaultOtpOutcome",
    ),
    ("conditional-user-role", "condUserRole negate"),
    ("conditional-user-attribute", "attribute_name attribute_expected_value not regex include_group_attributes"),
    ("conditional-level-of-authentication", "loa-condition-level loa-max-age loa-store-in-user-session"),
    // Both outcomes of these are tried.
    ("conditional-client-scope conditional-credential conditional-sub-flow-executed", "*"),
    // Keycloak's defaults for features that the import does not turn on.
    (
        "idp-confirm-link idp-email-verification idp-username-password-form idp-add-organization-member \
         reset-credentials-choose-user reset-credential-email reset-password reset-otp registration-page-form \
         registration-user-creation registration-profile-action registration-password-action no-cookie-redirect \
         docker-http-basic-authenticator",
        "",
    ),
    ("idp-review-profile", "update.profile.on.first.login"),
    ("idp-create-user-if-unique", "require.password.update.after.registration"),
];

/// Keys that any authenticator can have. They only fill the claim `amr`.
const REFERENCE_KEYS: &str = "default.reference.value default.reference.maxAge";

/// Returns the members of an object that have a value.
fn members(object: &Value) -> impl Iterator<Item = (&str, &Value)> {
    let is_set = |value: &Value| match value {
        Value::Null => false,
        Value::String(text) => !text.is_empty(),
        Value::Array(elements) => !elements.is_empty(),
        Value::Object(members) => !members.is_empty(),
        Value::Bool(_) | Value::Number(_) => true,
    };
    let all = object.as_object().into_iter().flatten();
    all.filter(move |(_, value)| is_set(value)).map(|(name, value)| (name.as_str(), value))
}

impl Known {
    fn has(&self, name: &str, value: &Value) -> bool {
        // The two policies for passkeys have the same settings.
        let name = name.replace("webAuthnPolicyPasswordless", "webAuthnPolicy");
        let value = value.as_str().map_or_else(|| value.to_string(), str::to_owned);
        let pair = format!("{name}={value}");

        self.always.iter().any(|words| is_listed(words, &name))
            || (is_listed(self.if_off, &name) && ["false", "0", "{}", "[]"].contains(&value.as_str()))
            || self.values.split(", ").any(|known| known == pair)
    }

    fn others_in<'v>(&self, object: &'v Value) -> Vec<&'v str> {
        members(object).filter(|(name, value)| !self.has(name, value)).map(|(name, _)| name).collect()
    }
}

/// Returns the unknown members and attributes of a client.
pub(super) fn of_client(client: &Value) -> Vec<&str> {
    [CLIENT.others_in(client), CLIENT_ATTRIBUTES.others_in(&client["attributes"])].concat()
}

/// Returns the unknown members, attributes and kinds of components of a realm.
pub(super) fn of_realm(realm: &Value) -> Vec<&str> {
    // Older releases repeat members of the realm in its attributes.
    let mut attributes = REALM_ATTRIBUTES.others_in(&realm["attributes"]);
    attributes.retain(|name| realm[*name].is_null());

    let of_actions = list(&realm["requiredActions"]).iter().flat_map(|action| members(&action["config"]));
    let of_actions = Vec::from_iter(of_actions.map(|(name, _)| name));
    [REALM.others_in(realm), attributes, COMPONENTS.others_in(&realm["components"]), of_actions].concat()
}

/// Returns those unknown settings of a realm on which an application may depend.
pub(super) fn for_applications(realm: &Value) -> Vec<&str> {
    let mut names = of_realm(realm);

    // Default groups are named at the applications whose tokens have them.
    names.retain(|name| !is_listed(INVISIBLE_TO_APPLICATIONS, name) && *name != "defaultGroups");
    names
}

/// Returns the unknown settings of a protocol mapper.
pub(super) fn of_mapper(mapper: &Value) -> Vec<&str> {
    MAPPER.others_in(&mapper["config"])
}

/// Returns the unknown authenticators of all flows, and the unknown keys in the configuration of the others.
pub(super) fn of_flows(export: &Export) -> BTreeSet<String> {
    let flows = list(&export.settings["authenticationFlows"]).iter();
    let executions = flows.flat_map(|flow| list(&flow["authenticationExecutions"]));

    let mut unknown = BTreeSet::new();
    for execution in executions.filter(|execution| execution["requirement"] != "DISABLED") {
        let Some(authenticator) = execution["authenticator"].as_str().filter(|name| !name.is_empty()) else { continue };
        let Some((_, keys)) = AUTHENTICATORS.iter().find(|(names, _)| is_listed(names, authenticator)) else {
            unknown.insert(authenticator.to_owned());
            continue;
        };

        let config = &export.find("authenticatorConfig", "alias", text(&execution["authenticatorConfig"]))["config"];
        let others = members(config).filter(|(key, _)| !is_listed(keys, key) && !is_listed(REFERENCE_KEYS, key));
        unknown.extend(others.map(|(key, _)| format!("{key} of {authenticator}")));
    }
    unknown
}
