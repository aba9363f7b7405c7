//! The token profile `keycloak`, with which a client's tokens have the form and the claims that they had in Keycloak
//! (ADR 81). This module has the claims; each other rule of the profile is where the usual rule is.
//!
//! | rule                                                        | implemented in                         |
//! |-------------------------------------------------------------|----------------------------------------|
//! | claims come from protocol mappers                           | [`mapper`], [`claims`]                 |
//! | roles and groups of Keycloak are groups here                | [`roles`]                              |
//! | access tokens are JWTs with RS256                           | `Provider::settings`                   |
//! | tokens end with their session, and a refresh keeps it alive | `Details::by`, `grants::refresh_token` |
//! | default scopes are added to each request                    | `quorate_oauth2::keycloak::scope`      |
//! | a secret is accepted in the header and in the body          | `quorate_oauth2::client_auth`          |
//! | clients with the profile introspect each other's tokens     | `endpoints::introspect`                |

pub mod claims;
pub mod mapper;
pub mod roles;

use crate::settings::config::{
    client::{AdvancedClientConfig, OidcClientConfig},
    values::AccessTokenProfile,
};
use mapper::Mapper;
use roles::{Role, RoleScope};

/// Settings of a client with the profile.
#[derive(Clone, Debug, Default)]
pub struct KeycloakProfile {
    /// Sources of the claims.
    pub mappers: Vec<Mapper>,
    /// Roles of a user that the tokens may have.
    role_scope: RoleScope,
    /// Roles in the tokens of every user.
    fixed_roles: Vec<Role>,
    /// Roles in the client's own tokens.
    service_roles: Vec<Role>,
    /// The claim `sub` in the client's own tokens, instead of its id.
    pub service_subject: Option<Box<str>>,
    /// Scopes whose mappers apply, but which access tokens do not have.
    hidden_scopes: Vec<Box<str>>,
    /// Whether an access token without any other audience has no claim `aud`, instead of the client.
    pub omits_default_audience: bool,
}

impl KeycloakProfile {
    /// Compiles a client's settings; `None` if it does not have the profile.
    pub(crate) fn compile(advanced: &AdvancedClientConfig, oidc: &OidcClientConfig) -> Option<Self> {
        let roles = |names: &[Box<str>]| names.iter().filter_map(|name| Role::of_group(name)).collect();

        (advanced.access_token_profile == Some(AccessTokenProfile::Keycloak)).then(|| Self {
            mappers: oidc.protocol_mappers.iter().filter_map(|row| row.parse().ok()).collect(),
            role_scope: RoleScope::new(&oidc.role_scope),
            fixed_roles: roles(&oidc.fixed_roles),
            service_roles: roles(&oidc.service_account_roles),
            service_subject: oidc.service_account_subject.clone().filter(|subject| !subject.is_empty()),
            hidden_scopes: oidc.hidden_scopes.clone(),
            omits_default_audience: oidc.omit_default_audience,
        })
    }

    /// Whether access tokens lack this scope, although its mappers apply.
    pub fn hides(&self, scope: &str) -> bool {
        self.hidden_scopes.iter().any(|hidden| **hidden == *scope)
    }

    /// Whether the client's own tokens have this role.
    pub fn gives_service_account(&self, role: &Role) -> bool {
        self.service_roles.contains(role)
    }

    /// Whether the tokens of every user have this role.
    pub fn gives_all_users(&self, role: &Role) -> bool {
        self.fixed_roles.contains(role)
    }
}
