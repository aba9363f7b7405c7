//! Which scripts the plugin settings select for a request, and whether the realm has them.

use super::{access_token, claims, evaluate, may_act, response, scope};
use crate::request::Request;
use quorate_app::{app::AppState, state::settings::SettingsGroup};
use quorate_raft::{Kind, RealmPath};
use quorate_scripts::find;
use quorate_tokens::settings::{
    claims::is_fixed,
    config::{
        client::OverrideConfig,
        provider::{CoreConfig, OidcConfig, PluginsConfig, ProviderConfig},
    },
    grant_type::GrantType,
    plugins::{Plugin, Plugins, is_default_script},
    provider::TokenSettings,
};
use serde_json::Value;

/// Whether a realm runs a script as it was shipped. These do what the server does anyway, so they need not run.
fn is_shipped(request: &Request<'_>, script: &str) -> bool {
    let is_changed = || request.app.document(&request.realm, Kind::Script, script).is_some();
    is_default_script(script) && !is_changed()
}

impl Request<'_> {
    /// Returns the id of the script that has to run for `plugin`; `None` if the server itself decides.
    pub fn script_of<'p>(&self, plugin: &'p Plugin) -> Option<&'p str> {
        match plugin {
            Plugin::Script(id) if !is_shipped(self, id) => Some(id),
            _ => None,
        }
    }

    /// Whether what a client with these settings gets by `grant_type` depends on scripts.
    pub fn runs_scripts(&self, settings: &TokenSettings, grant_type: GrantType) -> bool {
        let of_access_tokens = [&settings.validate_scope, &settings.modify_access, &settings.may_act.access_token];
        // Without a user, there is no ID token.
        let of_id_tokens = [&settings.claims, &settings.may_act.id_token].into_iter();
        let of_id_tokens = of_id_tokens.filter(|_| grant_type != GrantType::ClientCredentials);
        of_access_tokens.into_iter().chain(of_id_tokens).any(|plugin| self.script_of(plugin).is_some())
    }
}

/// Requests that need a script which the realm does not have.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Missing<'p> {
    /// The requests, for people.
    requests: &'static str,
    /// Id of the script.
    script: &'p str,
}

/// Returns the selected scripts that `realm` does not have, or only for another purpose.
fn missing<'p>(plugins: &'p Plugins, app: &AppState, realm: &RealmPath) -> Vec<Missing<'p>> {
    const TOKENS: &str = "requests for tokens";
    let points = [
        (plugins.validate_scope.as_ref(), scope::CONTEXTS, TOKENS),
        (plugins.modify_access.as_ref(), access_token::CONTEXTS, TOKENS),
        (plugins.claims.as_ref(), claims::CONTEXTS, "requests for claims"),
        (plugins.evaluate_scope.as_ref(), evaluate::CONTEXTS, "requests for token information"),
        (plugins.response_data.as_ref(), response::CONTEXTS, "authorization requests"),
        (Some(&plugins.may_act.access_token), may_act::CONTEXTS, TOKENS),
        (Some(&plugins.may_act.id_token), may_act::CONTEXTS, "requests for ID tokens"),
    ];
    let missing = points.into_iter().filter_map(|(plugin, contexts, requests)| {
        let Some(Plugin::Script(script)) = plugin else { return None };
        let is_for = |context: &str| contexts.contains(&context);
        let is_there = is_default_script(script) || find(app, realm, script).is_some_and(|it| is_for(&it.context));
        (!is_there).then_some(Missing { requests, script })
    });
    missing.collect()
}

/// Returns warnings for a provider's plugin settings with which requests will fail, or that scripts cannot use.
pub fn provider_warnings(app: &AppState, realm: &RealmPath, document: &Value) -> Vec<String> {
    let config = ProviderConfig::of(document);
    let mut plugins = Plugins::of_provider(&config);
    let may_act = Plugins { may_act: std::mem::take(&mut plugins.may_act), ..Plugins::default() };
    [
        warnings(app, realm, PluginsConfig::SECTION.name, &plugins, &[]),
        warnings(app, realm, CoreConfig::SECTION.name, &may_act, &[]),
        warnings(app, realm, OidcConfig::SECTION.name, &Plugins::default(), &config.oidc.overrideable_oidc_claims),
    ]
    .concat()
}

/// Like [`provider_warnings`], for the overrides of a client.
pub fn client_warnings(app: &AppState, realm: &RealmPath, config: &OverrideConfig) -> Vec<String> {
    warnings(app, realm, OverrideConfig::SECTION.name, &Plugins::of_client(config), &config.overrideable_oidc_claims)
}

fn warnings(
    app: &AppState,
    realm: &RealmPath,
    section: &str,
    plugins: &Plugins,
    overridden: &[Box<str>],
) -> Vec<String> {
    let mut warnings = Vec::new();
    if !plugins.are_served() {
        let text = "requests for tokens will fail: the server loads no Java classes; select a script, or POLICY";
        warnings.push(format!("{section}: {text}"));
    }
    let attribute = OidcConfig::overrideable_oidc_claims().name();
    for claim in overridden.iter().filter(|claim| is_fixed(claim)) {
        warnings.push(format!("{section}.{attribute}: no script can replace the claim {claim}"));
    }
    for Missing { requests, script } in missing(plugins, app, realm) {
        warnings.push(format!("{section}: {requests} will fail: the realm has no script {script} for them"));
    }
    warnings
}
