//! Settings of a client that replace the provider's: `overrideOAuth2ClientConfig` with `providerOverridesEnabled`.
//!
//! An attribute that is not set is inherited from the provider. Releases up to 0.3 stored AM's default for each such
//! attribute, as AM's exports do, and those values count as set.

use super::{
    claims::OverridableClaims,
    config::client::OverrideConfig,
    exchange::ignores_audience,
    plugins::{Plugin, Plugins},
};
use quorate_app::state::settings::{EMPTY, SettingsGroup};
use serde_json::{Map, Value, json};
use std::sync::Arc;

/// Settings that replace the provider's. `None` inherits.
#[derive(Clone, Debug, Default)]
pub struct Overrides {
    /// Whether access tokens are signed JWTs.
    pub stateless: Option<bool>,
    /// Whether access tokens are encrypted.
    pub encrypted: Option<bool>,
    /// Whether implied consent skips the consent page.
    pub can_skip_consent: Option<bool>,
    /// Whether a remote service asks for consent.
    pub uses_remote_consent: Option<bool>,
    /// Id of that service.
    pub consent_service: Option<Box<str>>,
    /// Whether grants get a refresh token.
    pub issue_refresh: Option<bool>,
    /// Whether each use replaces the refresh token.
    pub replace_refresh: Option<bool>,
    /// Whether audiences that the client names are ignored.
    pub ignores_audience: Option<bool>,
    /// Whether policies decide on scope.
    pub uses_scope_policies: Option<bool>,
    /// Policy set that does.
    pub scope_policy_set: Option<Arc<str>>,
    /// Claims of the server that the claims script may replace.
    pub overridable: Option<OverridableClaims>,
    /// Script that says who may act for the subject of an access token.
    pub access_token_may_act: Option<Plugin>,
    /// The same for ID tokens.
    pub id_token_may_act: Option<Plugin>,
    /// Plugins for scope and tokens.
    pub plugins: Plugins,
}

impl Overrides {
    /// Compiles the overrides in a client's document; `None` if they are not enabled.
    pub(super) fn compile(document: &Value) -> Option<Self> {
        let config = Some(OverrideConfig::of_document(document)).filter(|config| config.provider_overrides_enabled)?;
        // An empty list and `[Empty]` are read like absent values, but they are set.
        let is_set = |(section, name): (&str, &str)| !document[section][name].is_null();
        let plugins = Plugins::of_client(&config);
        let accepts_audience = config.accept_audience_parameters_in_token_exchange_requests;
        Some(Self {
            stateless: config.stateless_tokens_enabled,
            encrypted: config.token_encryption_enabled,
            can_skip_consent: config.clients_can_skip_consent,
            uses_remote_consent: config.enable_remote_consent,
            consent_service: config.remote_consent_service_id,
            issue_refresh: config.issue_refresh_token,
            replace_refresh: config.issue_refresh_token_on_refreshed_token,
            ignores_audience: accepts_audience.is_some().then(|| ignores_audience(accepts_audience)),
            uses_scope_policies: config.use_policy_engine_for_scope,
            scope_policy_set: config.scopes_policy_set,
            overridable: is_set(OverrideConfig::overrideable_oidc_claims().place()).then_some(plugins.overridable),
            access_token_may_act: is_set(OverrideConfig::access_token_may_act_script().place())
                .then(|| plugins.may_act.access_token.clone()),
            id_token_may_act: is_set(OverrideConfig::oidc_may_act_script().place())
                .then(|| plugins.may_act.id_token.clone()),
            plugins,
        })
    }
}

/// Sets AM's default for each override that is not set in a client's document. Nodes of releases up to 0.3 assume these
/// values, so this keeps all nodes in agreement during an upgrade.
pub fn set_am_defaults(document: &mut Map<String, Value>) {
    let Some(Value::Object(section)) = document.get_mut(OverrideConfig::SECTION.name) else { return };
    for (name, value) in [
        (OverrideConfig::stateless_tokens_enabled().name(), json!(false)),
        (OverrideConfig::token_encryption_enabled().name(), json!(false)),
        (OverrideConfig::issue_refresh_token().name(), json!(true)),
        (OverrideConfig::issue_refresh_token_on_refreshed_token().name(), json!(true)),
        (OverrideConfig::use_policy_engine_for_scope().name(), json!(false)),
        (OverrideConfig::scopes_policy_set().name(), json!("oauth2Scopes")),
        (OverrideConfig::clients_can_skip_consent().name(), json!(false)),
        (OverrideConfig::enable_remote_consent().name(), json!(false)),
        (OverrideConfig::overrideable_oidc_claims().name(), json!([])),
        (OverrideConfig::access_token_may_act_script().name(), json!(EMPTY)),
        (OverrideConfig::oidc_may_act_script().name(), json!(EMPTY)),
        (OverrideConfig::accept_audience_parameters_in_token_exchange_requests().name(), json!(false)),
    ] {
        section.entry(name).or_insert(value);
    }
}
