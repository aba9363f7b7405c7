//! Types of other providers at which people sign in: the instances of AM's service `SocialIdentityProviders`. They have the
//! same attributes, and the types of well-known providers have their addresses as defaults.

use super::instances::{InstanceType, anything};
use crate::{issuer_changes::FORMER_ISSUER, routes::Scope};
use quorate_app::state::providers::MANAGES_USERS;
use quorate_authn::providers::settings::{SERVICE, is_mfa_parameter};
use quorate_authn::{settings::AuthenticationSettings, upstream_groups};
use quorate_base::text::uri::web_url;
use quorate_crest::schema::{Attribute as A, Default, Form, Schema, Section};
use quorate_crest::{Call, Object};
use quorate_raft::FormatLevel;

/// Ways in which this server authenticates at a provider.
const METHODS: &[&str] = &["CLIENT_SECRET_POST", "CLIENT_SECRET_BASIC", "PRIVATE_KEY_JWT", "NONE"];

/// Creates a URL with a default, which may be empty.
const fn url(name: &'static str, label: &'static str, usual: &'static str) -> A {
    let default = if usual.is_empty() { Default::None } else { Default::Text(usual) };
    A::new(name, label, Form::Text(web_url), default)
}

/// Creates a type from its id, its name and, for known providers, the id of an account and the addresses.
macro_rules! provider {
    ($id:literal, $name:literal, $account:literal, [$known:literal, $authorize:literal, $token:literal, $profile:literal]) => {
        InstanceType {
            scope: Scope::Realm,
            service: SERVICE,
            id: $id,
            like: "oidcConfig",
            name: $name,
            schema: Schema {
                sections: &[Section {
                    name: "",
                    title: "",
                    bare: false,
                    attributes: &[
                        A::flag("enabled", "Enabled", true),
                        A::text("clientId", "Client ID"),
                        A::secret("clientSecret", "Client Secret"),
                        A::choice(
                            "clientAuthenticationMethod",
                            "Client Authentication Method",
                            METHODS,
                            "CLIENT_SECRET_POST",
                        ),
                        A::int("privateKeyJwtExpTime", "Private Key JWT Expiration Time (seconds)", 1, 600),
                        A::default_text("authenticationIdKey", "Auth ID Key", $account),
                        url("wellKnownEndpoint", "Well Known Endpoint", $known),
                        A::text("issuer", "Issuer"),
                        A::text(FORMER_ISSUER, "Former Issuer")
                            .help("When the same provider moves to another issuer, name the former one here to keep its links."),
                        A::choice("issuerComparisonCheckType", "Issuer Comparison Check", &["EXACT", "REGEX"], "EXACT"),
                        url("authorizationEndpoint", "Authentication Endpoint URL", $authorize),
                        url("tokenEndpoint", "Access Token Endpoint URL", $token),
                        url("userInfoEndpoint", "User Profile Service URL", $profile),
                        A::flag("useUserInfo", "Request the User Profile", true),
                        url("introspectEndpoint", "Token Introspection Endpoint URL", ""),
                        url("jwksUriEndpoint", "JWKS URI Endpoint", ""),
                        url("redirectURI", "Redirect URL", ""),
                        url("redirectAfterFormPostURI", "Redirect after form post URL", ""),
                        A::choice("responseMode", "Response Mode", &["DEFAULT", "FORM_POST"], "DEFAULT"),
                        A::list("scopes", "OAuth Scopes"),
                        A::default_text("scopeDelimiter", "Scope Delimiter", " "),
                        A::choice("pkceMethod", "PKCE Method", &["S256", "PLAIN", "NONE"], "S256"),
                        A::list("acrValues", "ACR Values"),
                        A::text("claims", "Claims"),
                        A::list("trustedMfaAmrValues", "Trusted MFA: amr Values")
                            .help("A login counts as MFA if the ID token's amr has one of these values, such as mfa."),
                        A::list("trustedMfaAcrValues", "Trusted MFA: acr Values").help(
                            "A login counts as MFA if the ID token's acr is one of these. They are requested when MFA is needed.",
                        ),
                        A::list("mfaParameters", "Parameters that Request MFA (name=value)")
                            .check(is_mfa_parameter)
                            .help("Sent when trusted MFA is needed. The name is acr_values, amr_values or claims."),
                        A::flag("assumeFreshLogin", "Count Logins Without auth_time as New", false).help(
                            "A login without auth_time then meets max_age, although the provider may not have verified the user again.",
                        ),
                        A::flag("managesUsers", "Manages Its Users", false).help(
                            "Each login updates the user's attributes, and a user without a password signs in only here.",
                        ),
                        A::text("loginJourney", "Journey of Its Button")
                            .help("If it is set, the login page has a button for this provider, which starts that journey."),
                        A::text("scimClient", "SCIM Client").help(
                            "The client that provisions this provider's users. Only they sign in, and no login creates a user.",
                        ),
                        A::choice("scimAttribute", "SCIM Attribute", &["externalId", "userName"], "externalId")
                            .help("The attribute of a provisioned user that equals scimClaim."),
                        A::text("scimClaim", "SCIM Claim")
                            .help("The claim that finds a provisioned user. By default, it is the authenticationIdKey."),
                        A::text("groupsClaim", "Groups Claim"),
                        A::list("groupMappings", "Group Mappings (value=group)").check(upstream_groups::is_mapping),
                        A::text("transform", "Transform Script"),
                        A::map("uiConfig", "UI Config Properties"),
                        A::others("Others"),
                    ],
                }],
                opaque: &[],
            },
            check: anything,
        }
    };
}

/// Returns the content of a new instance, with `managesUsers` if that is the realm's default for its type.
pub(super) fn with_defaults(call: &Call<'_>, of_type: &InstanceType, content: &Object) -> Object {
    let is_default = of_type.id == "oidcConfig"
        && call.app.format_level() >= FormatLevel::L7
        && AuthenticationSettings::of(call.app, call.realm).security.providers_manage_users;

    let mut content = content.clone();
    if is_default {
        content.entry(MANAGES_USERS).or_insert(true.into());
    }
    content
}

/// All types.
pub static TYPES: [InstanceType; 13] = [
    provider!(
        "oidcConfig",
        "Client configuration for providers that implement the OpenID Connect specification.",
        "sub",
        ["", "", "", ""]
    ),
    provider!(
        "oauth2Config",
        "Client configuration for providers that implement the OAuth2 specification.",
        "id",
        ["", "", "", ""]
    ),
    provider!(
        "googleConfig",
        "Client configuration for Google.",
        "sub",
        ["https://accounts.google.com/.well-known/openid-configuration", "", "", ""]
    ),
    provider!(
        "appleConfig",
        "Client configuration for Apple.",
        "sub",
        ["https://appleid.apple.com/.well-known/openid-configuration", "", "", ""]
    ),
    provider!(
        "microsoftConfig",
        "Client configuration for Microsoft.",
        "id",
        [
            "",
            "https://login.microsoftonline.com/common/oauth2/v2.0/authorize",
            "https://login.microsoftonline.com/common/oauth2/v2.0/token",
            "https://graph.microsoft.com/v1.0/me"
        ]
    ),
    provider!(
        "githubConfig",
        "Client configuration for GitHub.",
        "id",
        [
            "",
            "https://github.com/login/oauth/authorize",
            "https://github.com/login/oauth/access_token",
            "https://api.github.com/user"
        ]
    ),
    provider!(
        "facebookConfig",
        "Client configuration for Facebook.",
        "id",
        [
            "",
            "https://www.facebook.com/dialog/oauth",
            "https://graph.facebook.com/v2.7/oauth/access_token",
            "https://graph.facebook.com/me?fields=id,name,picture,email,first_name,last_name,locale"
        ]
    ),
    provider!(
        "linkedInConfig",
        "Client configuration for LinkedIn.",
        "sub",
        ["https://www.linkedin.com/oauth/.well-known/openid-configuration", "", "", ""]
    ),
    provider!(
        "amazonConfig",
        "Client configuration for Amazon.",
        "user_id",
        [
            "",
            "https://www.amazon.com/ap/oa",
            "https://api.amazon.com/auth/o2/token",
            "https://api.amazon.com/user/profile"
        ]
    ),
    provider!(
        "salesforceConfig",
        "Client configuration for Salesforce.",
        "user_id",
        ["https://login.salesforce.com/.well-known/openid-configuration", "", "", ""]
    ),
    provider!(
        "yahooConfig",
        "Client configuration for Yahoo.",
        "sub",
        ["https://api.login.yahoo.com/.well-known/openid-configuration", "", "", ""]
    ),
    provider!(
        "itsmeConfig",
        "Client configuration for Itsme.",
        "sub",
        ["https://idp.prd.itsme.services/v2/.well-known/openid-configuration", "", "", ""]
    ),
    provider!(
        "instagramConfig",
        "Client configuration for Instagram.",
        "id",
        [
            "",
            "https://api.instagram.com/oauth/authorize",
            "https://api.instagram.com/oauth/access_token",
            "https://graph.instagram.com/me?fields=id,username"
        ]
    ),
];
