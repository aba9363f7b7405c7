//! Node types for other providers at which people sign in ([`quorate_authn::providers`]).

use super::{ConfigType, ORDINARY, Outcome, Outcomes, attributes, flag, node};
use quorate_app::state::user_profile;
use quorate_crest::{Object, schema::Attribute as A};

const GROUP: &[&str] = &["federation"];

/// AM's script that makes a user of a profile.
const TO_USER: &str = "58c824ae-84ed-4724-82cd-db128fc3f6c";

const MET: Outcomes = Outcomes::Fixed(&[("ACCOUNT_EXISTS", "Account exists"), ("NO_ACCOUNT", "No account exists")]);

/// Local login is a choice unless it is switched off.
fn select_idp(config: &Object) -> Vec<Outcome> {
    let social = Outcome::new("socialAuthentication", "Social Authentication");
    let local = Outcome::new("localAuthentication", "Local Authentication");
    let is_included = !config.contains_key(LOCAL) || flag(config, LOCAL);
    std::iter::once(social).chain(is_included.then_some(local)).collect()
}

const LOCAL: &str = "includeLocalAuthentication";

/// Creates a node type that sends people to a provider of the realm.
macro_rules! handler {
    ($id:literal, $help:literal, $outcomes:expr) => {
        node!(
            $id,
            "Social Provider Handler Node",
            GROUP,
            $help,
            $outcomes,
            [
                A::default_text("script", "Transformation Script", TO_USER),
                A::default_text("usernameAttribute", "Username Attribute", "userName"),
                A::choice("clientType", "Client Type", &["BROWSER", "NATIVE"], "BROWSER"),
                A::flag("storeTokens", "Store Tokens", false),
            ],
            open: true
        )
    };
}

/// Creates a node type that has its provider in it.
macro_rules! social {
    ($id:literal, $name:literal, $help:literal) => {
        node!(
            $id,
            $name,
            GROUP,
            $help,
            MET,
            [
                A::text("clientId", "Client ID"),
                A::secret("clientSecret", "Client Secret"),
                A::map("cfgAccountMapperConfiguration", "Account Mapper Configuration"),
                A::map("cfgAttributeMappingConfiguration", "Attribute Mapper Configuration"),
            ],
            open: true
        )
    };
}

/// Node types, in AM's order.
pub const TYPES: &[ConfigType] = &[
    node!(
        "SelectIdPNode",
        "Select Identity Provider",
        GROUP,
        "Lets the user choose a provider.",
        Outcomes::Of(select_idp),
        [
            A::flag(LOCAL, "Include local authentication", true),
            A::flag("offerOnlyExisting", "Offer only existing providers", false),
            A::default_text("passwordAttribute", "Password attribute", "password"),
            A::default_text("identityAttribute", "Identity Attribute", user_profile::MAIL.name),
            A::list("filteredProviders", "Filter Enabled Providers"),
        ],
        open: true
    ),
    handler!("SocialProviderHandlerNode", "Lets a social provider authenticate.", MET),
    handler!(
        "SocialProviderHandlerNodeV2",
        "Lets a social provider authenticate, and tells when it did not.",
        Outcomes::Fixed(&[
            ("ACCOUNT_EXISTS", "Account exists"),
            ("NO_ACCOUNT", "No account exists"),
            ("SOCIAL_AUTH_INTERRUPTED", "Social auth interrupted"),
        ])
    ),
    social!("SocialGoogleNode", "Social Google", "Lets Google authenticate."),
    social!("SocialFacebookNode", "Social Facebook", "Lets Facebook authenticate."),
    social!("SocialNode", "OAuth 2.0", "Lets a provider with OAuth 2.0 authenticate."),
    social!("SocialOpenIdConnectNode", "OpenID Connect", "Lets a provider with OpenID Connect authenticate."),
    node!(
        "ProvisionDynamicAccountNode",
        "Provision Dynamic Account",
        GROUP,
        "Creates the identity that another provider has described.",
        Outcomes::One,
        [A::text("accountProviderClass", "Account Provider")],
        open: true
    ),
];
