//! Declaration of a realm's authentication settings (ADR 39). The REST schema, the template and the reference page
//! derive from it.

use super::settings::{AttributeType, Form, Section, SettingsGroup, any};
use crate::settings_group;
use serde_json::Value;
use std::ops::Deref;

/// All sections, in the console's order.
pub const SECTIONS: &[Section] = &[
    Core::SECTION,
    Profiles::SECTION,
    Lockout::SECTION,
    General::SECTION,
    Security::SECTION,
    Trees::SECTION,
    PostAuthentication::SECTION,
];

const NO_JAVA: &str = "Java classes are not loaded";
const FIXED_STORAGE: &str = "lockouts are always stored with the user, in fixed attributes";
const OWN_KEYS: &str = "the cluster's own keys are used";
const ZERO_PAGE: &str = "the Zero Page Login Collector node has its own settings";

crate::settings_enum! {
    /// Who needs a second factor.
    pub enum MfaPolicy {
        /// Each journey decides.
        Off = "off",
        /// Users who have one.
        Optional = "optional",
        /// All users.
        Required = "required",
    }
}

crate::settings_enum! {
    /// Handling of new passwords that are common.
    pub enum CommonPasswords {
        /// Accepted.
        Allow = "allow",
        /// Accepted from administrators only.
        RejectForUsers = "rejectForUsers",
        /// Rejected.
        Reject = "reject",
    }
}

/// Name of a journey or chain. `[Empty]` is read as a name that nothing has, so it never falls back to the default.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ServiceName(String);

impl Deref for ServiceName {
    type Target = str;

    fn deref(&self) -> &str {
        &self.0
    }
}

impl AttributeType for ServiceName {
    type Literal = &'static str;
    const FORM: Form = Form::Text(any);

    fn parse(value: &Value) -> Option<Self> {
        value.as_str().map(|name| Self(name.to_owned()))
    }

    fn unset() -> Self {
        Self(String::new())
    }
}

settings_group! {
    /// Default journeys.
    #[derive(Clone, Debug, PartialEq, Eq)]
    pub struct Core("core", "Core") {
        /// Journey or chain that runs for the service name adminconsoleservice.
        admin_auth_module: ServiceName = "ldapService"
            => "adminAuthModule", "Administrator Authentication Configuration";
        /// Journey or chain that runs if a request names none; `[Empty]` for no default.
        org_config: ServiceName = "ldapService"
            => "orgConfig", "Organization Authentication Configuration";
    }
}

settings_group! {
    /// Profiles of users whom a directory authenticates.
    #[derive(Clone, Debug, PartialEq, Eq)]
    pub struct Profiles("userprofile", "User Profile") {
        /// With true or createAlias, a directory user gets a profile at the first login. Otherwise it must exist.
        dynamic_profile_creation: String = "false"
            => "dynamicProfileCreation", "User Profile", one_of(&["false", "true", "createAlias", "ignore"]);
        /// Roles of a profile that is created at login.
        default_role: Vec<String> = &[]
            => "defaultRole", "User Profile Dynamic Creation Default Roles", no_effect("new profiles get no roles");
        /// Attributes that are searched for a login name.
        alias_attribute_name: Vec<String> = &["uid"]
            => "aliasAttributeName", "Alias Search Attribute Name",
            no_effect("the OAuth 2.0 provider's authenticationAttributes selects login names");
    }
}

impl Profiles {
    /// Whether a directory user gets a profile at the first login.
    pub fn are_created(&self) -> bool {
        ["true", "createAlias"].contains(&self.dynamic_profile_creation.as_str())
    }
}

settings_group! {
    /// Account lockout.
    #[derive(Clone, Debug, PartialEq, Eq)]
    pub struct Lockout("accountlockout", "Account Lockout") {
        /// Whether failed logins are counted and lock the account.
        login_failure_lockout_mode: bool = false
            => "loginFailureLockoutMode", "Login Failure Lockout Mode";
        /// Number of failed logins after which an account is locked.
        login_failure_count: u32 = 5
            => "loginFailureCount", "Login Failure Lockout Count", min(1);
        /// Period in which failed logins are counted, in minutes.
        login_failure_duration: u64 = 300
            => "loginFailureDuration", "Login Failure Lockout Interval", min(1);
        /// Recipient of lockout notifications.
        lockout_email_address: Option<String>
            => "lockoutEmailAddress", "Email Address to Send Lockout Notification",
            no_effect("no notification is sent");
        /// Number of failed logins after which the user is warned; 0 for no warning.
        lockout_warn_user_count: u32 = 0
            => "lockoutWarnUserCount", "Warn User After N Failures";
        /// Duration of a lockout, in minutes; 0 locks the account until an administrator unlocks it.
        lockout_duration: u64 = 0
            => "lockoutDuration", "Login Failure Lockout Duration";
        /// Factor by which the duration grows with each lockout.
        lockout_duration_multiplier: u64 = 1
            => "lockoutDurationMultiplier", "Lockout Duration Multiplier", min(1);
        /// Profile attribute that marks a locked account.
        lockout_attribute_name: Option<String>
            => "lockoutAttributeName", "Lockout Attribute Name", no_effect(FIXED_STORAGE);
        /// Value that marks a locked account.
        lockout_attribute_value: Option<String>
            => "lockoutAttributeValue", "Lockout Attribute Value", no_effect(FIXED_STORAGE);
        /// Profile attribute with the count of failed logins.
        invalid_attempts_data_attribute_name: Option<String>
            => "invalidAttemptsDataAttributeName", "Invalid Attempts Data Attribute Name", no_effect(FIXED_STORAGE);
        /// Whether the count of failed logins is stored with the user.
        store_invalid_attempts_in_data_store: bool = true
            => "storeInvalidAttemptsInDataStore", "Store Invalid Attempts in Data Store", no_effect(FIXED_STORAGE);
    }
}

settings_group! {
    /// General settings.
    #[derive(Clone, Debug, PartialEq, Eq)]
    pub struct General("general", "General") {
        /// Default locale of logins.
        locale: String = "en_US"
            => "locale", "Default Authentication Locale", no_effect("the request selects the language");
        /// Types of identities that can authenticate.
        identity_type: Vec<String> = &["agent", "user"]
            => "identityType", "Identity Types", no_effect("the journey decides which identities authenticate");
        /// Classes that are notified of lockouts and password changes.
        user_status_callback_plugins: Vec<String> = &[]
            => "userStatusCallbackPlugins", "Pluggable User Status Event Classes", no_effect(NO_JAVA);
        /// Whether new sessions are client-based: the token contains the session.
        stateless_sessions_enabled: bool = false
            => "statelessSessionsEnabled", "Use Client-Side Sessions";
        /// Who needs a second factor, whatever the journey. With optional, users who have one. With required, all users;
        /// those without one enrol at their next login. With off, each journey decides.
        mfa_policy: MfaPolicy = "off" => "mfaPolicy", "MFA Policy";
        /// Whether users of AM's OATH and push modules can skip registration.
        two_factor_required: bool = false
            => "twoFactorRequired", "Two Factor Authentication Mandatory",
            no_effect("set general.mfaPolicy to required instead");
        /// Authentication level of modules that have none.
        default_auth_level: u32 = 0
            => "defaultAuthLevel", "Default Authentication Level", no_effect("nodes and modules set the level");
        /// URL of a login page on another server.
        external_login_page_url: Option<String>
            => "externalLoginPageUrl", "External Login Page URL",
            no_effect("the OAuth 2.0 provider's customLoginUrlTemplate selects another page");
    }
}

settings_group! {
    /// Restrictions for callers.
    #[derive(Clone, Debug, PartialEq, Eq)]
    pub struct Security("security", "Security") {
        /// SCIM clients that can set passwords; * stands for all. A password from any other is ignored. New realms start
        /// with none.
        scim_password_clients: Vec<String> = &["*"] => "scimPasswordClients", "SCIM Clients That Set Passwords";
        /// Whether a request may select a single module, by name or by authentication level.
        module_based_auth_enabled: bool = true
            => "moduleBasedAuthEnabled", "Module Based Authentication";
        /// Whether common passwords are rejected: never, when users choose them, or also when administrators set them.
        /// New realms start with rejectForUsers.
        common_passwords: CommonPasswords = "allow" => "commonPasswords", "Common Passwords";
        /// Whether the session cookie has SameSite=Lax while the node's cookie_same_site is unset. New realms start
        /// with true.
        same_site_lax: bool = false => "sameSiteLax", "SameSite=Lax on the Session Cookie";
        /// Whether self-registration accepts a user name in the form of an email address only after that address was
        /// confirmed. New realms start with true.
        address_names_need_proof: bool = false => "addressNamesNeedProof", "Addresses as User Names Need Proof";
        /// Whether a login at a provider, or an assertion, without auth_time has an unknown time. Otherwise it counts as
        /// new. New realms start with true.
        recent_login_needs_auth_time: bool = false => "recentLoginNeedsAuthTime", "Recent Logins Need auth_time";
        /// Seconds after a user's last login at an identity provider after which the groups from that provider end. With 0,
        /// they do not expire. New realms start with 604800.
        provider_groups_lifetime: u64 = 0 => "providerGroupsLifetime", "Lifetime of Groups from Providers (seconds)";
        /// Seconds after a login at a provider or directory from which its grants are no longer refreshed, unless SCIM or an
        /// account check reports leavers. With 0, there is no limit. New realms start with 604800.
        upstream_grant_lifetime: u64 = 0 => "upstreamGrantLifetime", "Lifetime of Grants from Upstream Logins (seconds)";
        /// Whether a journey, such as a password reset, can give a first password to a user of an identity provider, a
        /// directory or a SCIM client, and whether such a user can sign in without that system. New realms start with false.
        federated_password_reset: bool = true => "federatedPasswordReset", "Password Reset for Federated Users";
        /// Whether a new provider of the type oidcConfig has managesUsers unless it says otherwise. New realms start with true.
        providers_manage_users: bool = false => "providersManageUsers", "New Providers Manage Their Users";
        /// Whether a provider with linked users gets another issuer only if its formerIssuer names the present one. New realms
        /// start with true.
        confirm_issuer_changes: bool = false => "confirmIssuerChanges", "Confirm Changes of a Provider's Issuer";
        /// Whether a script verifies a first factor only if its node has firstFactorOutcome. Otherwise every script that
        /// gets a password does. New realms start with true.
        script_factors_need_declaration: bool = false
            => "scriptFactorsNeedDeclaration", "Scripts Need a Declared First Factor";
        /// Whether scripts of all realms can read a new secret of the top-level realm unless it says otherwise. New
        /// clusters start with false.
        share_new_secrets: bool = true => "shareNewSecrets", "Share New Secrets with Other Realms";
        /// Alias of the key that encrypts persistent cookies.
        key_alias: Option<String>
            => "keyAlias", "Persistent Cookie Encryption Certificate Alias", no_effect(OWN_KEYS);
        /// Whether a GET request may carry credentials.
        zero_page_login_enabled: bool = false
            => "zeroPageLoginEnabled", "Zero Page Login", no_effect(ZERO_PAGE);
        /// Referers from which zero page login is allowed.
        zero_page_login_referrer_white_list: Vec<String> = &[]
            => "zeroPageLoginReferrerWhiteList", "Zero Page Login Referer Whitelist", no_effect(ZERO_PAGE);
        /// Whether zero page login is allowed without a Referer header.
        zero_page_login_allowed_without_referrer: bool = true
            => "zeroPageLoginAllowedWithoutReferrer", "Zero Page Login Allowed without Referer?", no_effect(ZERO_PAGE);
        /// Secret that signs the state of a login. It is stored encrypted.
        shared_secret: ()
            => "sharedSecret", "Organization Authentication Signing Secret", form(Form::Secret), no_effect(OWN_KEYS);
        /// Whether the response to a logout has the header Clear-Site-Data.
        add_clear_site_data_header: bool = true
            => "addClearSiteDataHeader", "Add clear-site-data Header on Logout";
    }
}

settings_group! {
    /// Settings of journeys.
    #[derive(Clone, Debug, PartialEq, Eq)]
    pub struct Trees("trees", "Trees") {
        /// Where the state of a journey is kept. In-memory state is rejected: no other node could continue the login.
        authentication_sessions_state_management: String = "JWT"
            => "authenticationSessionsStateManagement", "Authentication session state management scheme",
            one_of(&["JWT", "CTS"]), no_effect("the client always carries the encrypted state");
        /// Maximum duration of a journey, in minutes.
        authentication_sessions_max_duration: u64 = 5
            => "authenticationSessionsMaxDuration", "Max duration (minutes)", min(1);
        /// Time for which the link of a suspended journey is valid, in minutes.
        suspended_authentication_timeout: u64 = 5
            => "suspendedAuthenticationTimeout", "Suspended authentication duration (minutes)", min(1);
        /// Whether replayed steps of a journey are rejected.
        authentication_sessions_whitelist: bool = false
            => "authenticationSessionsWhitelist", "Enable allowlisting", no_effect("each step is always single-use");
        /// Whether responses to a caller with an existing session omit the session token.
        authentication_tree_cookie_http_only: bool = true
            => "authenticationTreeCookieHttpOnly", "Enforce HttpOnly Protection of the Session Cookie";
    }
}

settings_group! {
    /// Redirects after authentication.
    #[derive(Clone, Debug, PartialEq, Eq)]
    pub struct PostAuthentication("postauthprocess", "Post Authentication Processing") {
        /// Redirect URL after a successful login; only the first is used. While unset, it is the console.
        login_success_url: Option<Vec<String>> = &["/am/console"]
            => "loginSuccessUrl", "Default Success Login URL";
        /// Redirect URL after a failed login; only the first is used.
        login_failure_url: Vec<String> = &[]
            => "loginFailureUrl", "Default Failure Login URL";
        /// Classes that run after a login.
        login_post_process_class: Vec<String> = &[]
            => "loginPostProcessClass", "Authentication Post Processing Classes", no_effect(NO_JAVA);
        /// Whether self-registration suggests user names.
        username_generator_enabled: bool = true
            => "usernameGeneratorEnabled", "Generate UserID Mode", no_effect("no user names are generated");
        /// Class that suggests user names.
        username_generator_class: String = "com.sun.identity.authentication.spi.DefaultUserIDGenerator"
            => "usernameGeneratorClass", "Pluggable User Name Generator Class", no_effect(NO_JAVA);
        /// Profile attributes that are copied to the session.
        user_attribute_session_mapping: Vec<String> = &[]
            => "userAttributeSessionMapping", "User Attribute Mapping to Session Attribute",
            no_effect("nodes and scripts set session properties");
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn deselected_default_journey_does_not_fall_back() {
        assert_eq!(&*Core::default().org_config, "ldapService");
        for deselected in ["[Empty]", ""] {
            assert_eq!(&*Core::of_section(&json!({"orgConfig": deselected})).org_config, deselected);
        }
    }
}
