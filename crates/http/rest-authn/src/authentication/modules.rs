//! `/json/{realm}/realm-config/authentication/modules`: authentication modules. Types that are not listed here are
//! stored unchanged, for imports.

use super::{
    catalogue::{ConfigType, ORDINARY, Outcomes, attributes},
    instances::Family,
};
use quorate_authn::upstream_groups;
use quorate_crest::{
    Version,
    schema::{Attribute as A, Schema},
};
use quorate_raft::Kind;

/// Authentication modules.
pub static MODULES: Family = Family {
    path: "realm-config/authentication/modules",
    kind: Kind::AuthenticationModule,
    types: || TYPES.iter().collect(),
    versions: &[Version(1, 0), Version(2, 0)],
    nodes: false,
};

/// AM keeps the attributes of these modules in sections, which are stored as they are.
const SOCIAL: Schema = attributes![A::secret("clientSecret", "Client Secret")];

const TYPES: &[ConfigType] = &[
    ConfigType {
        id: "datastore",
        name: "Data Store",
        help: "Verifies user name and password.",
        outcomes: Outcomes::None,
        schema: attributes![A::int("authenticationLevel", "Authentication Level", 0, 0)],
        ..ORDINARY
    },
    ConfigType {
        id: "amster",
        name: "ForgeRock Amster",
        help: "Verifies a signed JWT with one of the authorized keys.",
        outcomes: Outcomes::None,
        schema: attributes![
            A::text("authorizedKeys", "Authorized Keys"),
            A::flag("enabled", "Enabled", true),
            A::int("authenticationLevel", "Authentication Level", 0, 0),
        ],
        ..ORDINARY
    },
    ConfigType {
        id: "oauth2",
        name: "Legacy OAuth 2.0 / OpenID Connect",
        help: "Lets another provider say who somebody is.",
        outcomes: Outcomes::None,
        schema: attributes![
            A::text("clientId", "Client Id"),
            A::secret("clientSecret", "Client Secret"),
            A::text("authenticationEndpointUrl", "Authentication Endpoint URL"),
            A::text("accessTokenEndpointUrl", "Access Token Endpoint URL"),
            A::text("userProfileServiceUrl", "User Profile Service URL"),
            A::text("scope", "Scope"),
            A::text("ssoProxyUrl", "Proxy URL"),
            A::list("accountMapperConfiguration", "Account Mapper Configuration"),
            A::list("attributeMapperConfiguration", "Attribute Mapper Configuration"),
            A::flag("createAccount", "Create account if it does not exist", true),
            A::int("authenticationLevel", "Authentication Level", 0, 0),
        ],
        open: true,
        ..ORDINARY
    },
    ConfigType {
        id: "authSocialOAuth2",
        name: "Social Auth OAuth2",
        help: "Authenticates users at another provider.",
        outcomes: Outcomes::None,
        schema: SOCIAL,
        open: true,
        ..ORDINARY
    },
    ConfigType {
        id: "authSocialOpenID",
        name: "Social Auth OpenID",
        help: "Authenticates users at another provider.",
        outcomes: Outcomes::None,
        schema: SOCIAL,
        open: true,
        ..ORDINARY
    },
    ConfigType {
        id: "ldap",
        name: "LDAP",
        help: "Verifies user name and password against a directory.",
        outcomes: Outcomes::None,
        schema: attributes![
            A::list("primaryLdapServer", "Primary LDAP Server"),
            A::list("secondaryLdapServer", "Secondary LDAP Server"),
            A::list("userSearchStartDN", "DN to Start User Search"),
            A::text("userBindDN", "Bind User DN"),
            A::secret("userBindPassword", "Bind User Password"),
            A::default_text("userProfileRetrievalAttribute", "Attribute Used to Retrieve User Profile", "uid"),
            A::list("userSearchAttributes", "Attributes Used to Search for a User to be Authenticated"),
            A::text("userSearchFilter", "User Search Filter"),
            // Like the length below, these are plain texts in AM's schema.
            A::default_text("searchScope", "Search Scope", "SUBTREE"),
            A::default_text("openam-auth-ldap-connection-mode", "LDAP Connection Mode", "LDAP"),
            A::flag("returnUserDN", "Return User DN to DataStore", true),
            A::list("profileAttributeMappings", "User Creation Attributes"),
            A::default_text("minimumPasswordLength", "Minimum Password Length", "8"),
            A::list("groupMappings", "Group Mappings (DN=group)").check(upstream_groups::is_mapping),
            A::int("accountCheckSeconds", "Account Check Interval (seconds)", 0, 0),
            A::flag("beheraPasswordPolicySupportEnabled", "LDAP Behera Password Policy Support", true),
            A::flag("trustAllServerCertificates", "Trust All Server Certificates", false),
            A::int("connectionHeartbeatInterval", "LDAP Connection Heartbeat Interval", i32::MIN as i64, 10),
            A::default_text("connectionHeartbeatTimeUnit", "LDAP Connection Heartbeat Time Unit", "SECONDS"),
            A::int("operationTimeout", "LDAP operations timeout", 0, 0),
            A::flag("stopLdapbindAfterInmemoryLockedEnabled", "Stop LDAP Binds after in-memory lockout", false),
            A::int("authenticationLevel", "Authentication Level", 0, 0),
        ],
        open: true,
        ..ORDINARY
    },
];
