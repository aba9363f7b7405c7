//! Plugin points of the provider: what scripts or policies may decide instead of the server.
//!
//! | attributes of AM                 | decide on                             | implemented in         |
//! |----------------------------------|---------------------------------------|------------------------|
//! | `validateScope…`                 | requested scope                       | `scope`                |
//! | `accessTokenModification…`       | scope and content of access tokens    | `tokens::modification` |
//! | `oidcClaims…`                    | claims about users                    | `endpoints::userinfo`  |
//! | `evaluateScope…`                 | further members of `tokeninfo`        | `endpoints::tokeninfo` |
//! | `authorizeEndpointDataProvider…` | parameters of authorization responses | `scripts::response`    |
//! | `…MayActScript`                  | who may act for a token's subject     | `scripts::may_act`     |

use super::{
    claims::OverridableClaims,
    config::{client::OverrideConfig, provider::ProviderConfig, values::PluginType},
};
use quorate_scripts::built_in;
use std::sync::Arc;

/// Value of an attribute that selects a script.
type Script = Option<Arc<str>>;

/// Implementation behind a plugin point.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Plugin {
    /// The server's standard behaviour.
    #[default]
    BuiltIn,
    /// The policy engine decides on audience scopes (see `quorate_oauth2::scope::audience`).
    Policy,
    /// The script with this id. One that the realm has as it was shipped is the standard behaviour.
    Script(Arc<str>),
    /// Not supported here. Its use fails: a request must not succeed as if nothing were configured.
    Unsupported,
}

impl Plugin {
    fn selected(script: &Script) -> Self {
        script.clone().map_or(Self::BuiltIn, Self::Script)
    }
}

/// Scripts that say who may act for the subject of a token (RFC 8693 §4.4).
#[derive(Clone, Debug, Default)]
pub struct MayAct {
    /// For access tokens.
    pub access_token: Plugin,
    /// For ID tokens.
    pub id_token: Plugin,
}

/// Plugins of a provider or of a client; `None` inherits from the provider.
#[derive(Clone, Debug, Default)]
pub struct Plugins {
    /// Validates requested scope.
    pub validate_scope: Option<Plugin>,
    /// Modifies access tokens.
    pub modify_access: Option<Plugin>,
    /// Computes the claims about users.
    pub claims: Option<Plugin>,
    /// Claims of the server that it may replace.
    pub overridable: OverridableClaims,
    /// Adds to the information about access tokens.
    pub evaluate_scope: Option<Plugin>,
    /// Adds parameters to authorization responses.
    pub response_data: Option<Plugin>,
    /// Says who may act for the subject of a token.
    pub may_act: MayAct,
}

impl Plugins {
    pub fn of_provider(config: &ProviderConfig) -> Self {
        let ProviderConfig { core, oidc, plugins, .. } = config;
        let (modify_type, modify_script) = or_legacy(
            plugins.access_token_modification_plugin_type,
            &plugins.access_token_modification_script,
            &core.access_token_modification_script,
        );
        let (claims_type, claims_script) =
            or_legacy(plugins.oidc_claims_plugin_type, &plugins.oidc_claims_script, &oidc.oidc_claims_script);
        Self {
            validate_scope: plugin(
                plugins.validate_scope_plugin_type,
                plugins.validate_scope_class.as_deref(),
                &plugins.validate_scope_script,
            ),
            modify_access: plugin(modify_type, plugins.access_token_modifier_class.as_deref(), modify_script),
            claims: scripted(claims_type, claims_script),
            overridable: OverridableClaims::compile(&oidc.overrideable_oidc_claims),
            evaluate_scope: scripted(plugins.evaluate_scope_plugin_type, &plugins.evaluate_scope_script),
            response_data: scripted(
                plugins.authorize_endpoint_data_provider_plugin_type,
                &plugins.authorize_endpoint_data_provider_script,
            ),
            may_act: MayAct {
                access_token: Plugin::selected(&core.access_token_may_act_script),
                id_token: Plugin::selected(&core.oidc_may_act_script),
            },
        }
    }

    pub fn of_client(config: &OverrideConfig) -> Self {
        Self {
            validate_scope: plugin(
                config.validate_scope_plugin_type,
                config.validate_scope_class.as_deref(),
                &config.validate_scope_script,
            ),
            modify_access: plugin(
                config.access_token_modification_plugin_type,
                None,
                &config.access_token_modification_script,
            ),
            claims: scripted(config.oidc_claims_plugin_type, &config.oidc_claims_script),
            overridable: OverridableClaims::compile(&config.overrideable_oidc_claims),
            evaluate_scope: scripted(config.evaluate_scope_plugin_type, &config.evaluate_scope_script),
            response_data: scripted(
                config.authorize_endpoint_data_provider_plugin_type,
                &config.authorize_endpoint_data_provider_script,
            ),
            may_act: MayAct {
                access_token: Plugin::selected(&config.access_token_may_act_script),
                id_token: Plugin::selected(&config.oidc_may_act_script),
            },
        }
    }

    /// Whether tokens can be issued with these plugins.
    pub fn are_served(&self) -> bool {
        ![&self.validate_scope, &self.modify_access].contains(&&Some(Plugin::Unsupported))
    }
}

/// Returns type and script of a plugin point. Older releases of AM store the script in another section: that `legacy`
/// script applies if the plugin point has its default.
fn or_legacy<'s>(kind: Option<PluginType>, script: &'s Script, legacy: &'s Script) -> (Option<PluginType>, &'s Script) {
    let is_default =
        kind.is_none_or(|kind| kind == PluginType::Scripted) && script.as_deref().is_none_or(is_default_script);
    if is_default && legacy.is_some() { (Some(PluginType::Scripted), legacy) } else { (kind, script) }
}

fn plugin(kind: Option<PluginType>, class: Option<&str>, script: &Script) -> Option<Plugin> {
    match kind? {
        PluginType::Provider => None,
        PluginType::Policy => Some(Plugin::Policy),
        PluginType::Scripted => Some(Plugin::selected(script)),
        // AM's own classes are the built-in behavior.
        PluginType::Java if class.is_none_or(|class| class.starts_with("org.forgerock.o")) => Some(Plugin::BuiltIn),
        PluginType::Java | PluginType::Other => Some(Plugin::Unsupported),
    }
}

/// Compiles a plugin point at which only a script replaces the standard behavior.
fn scripted(kind: Option<PluginType>, script: &Script) -> Option<Plugin> {
    match kind? {
        PluginType::Provider => None,
        PluginType::Scripted => Some(Plugin::selected(script)),
        PluginType::Java | PluginType::Policy | PluginType::Other => Some(Plugin::BuiltIn),
    }
}

/// Whether every realm has a script with this id.
pub fn is_default_script(script: &str) -> bool {
    built_in::find(script).is_some() || script == NEXT_MODIFICATION
}

/// Script that newer releases of AM select for the modification of access tokens. It is empty.
const NEXT_MODIFICATION: &str = "39c08084-1238-43e8-857f-2e11005eac49";

#[cfg(test)]
mod tests {
    use super::*;
    use quorate_app::state::settings::SettingsGroup;
    use serde_json::{Value, json};

    #[test]
    fn a_plugin_that_is_not_served_is_never_taken_for_the_standard_one() {
        let modify = |group: Value| Plugins::of_client(&OverrideConfig::of_section(&group)).modify_access;
        let of = |kind: &str, script: &str| {
            modify(json!({ "accessTokenModificationPluginType": kind, "accessTokenModificationScript": script }))
        };
        assert_eq!(of("POLICY", "[Empty]"), Some(Plugin::Policy));
        assert_eq!(of("PROVIDER", "x"), None);
        assert_eq!(of("SCRIPTED", "[Empty]"), Some(Plugin::BuiltIn));
        assert_eq!(of("SCRIPTED", "some-id"), Some(Plugin::Script("some-id".into())));
        assert_eq!(of("GROOVY", "[Empty]"), Some(Plugin::Unsupported));
    }
}
